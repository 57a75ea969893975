// A client that is a table of HTTP requests.

#include <set>

#include "adapters/live/http/connection.hpp"
#include "adapters/live/secrets/masking.hpp"
#include "channel.hpp"
#include "replies.hpp"
#include "unreadable.hpp"

namespace faultline::systems {
namespace {

// Where a Location header leads from this path: "host:port", or nothing for the same server; and the new path.
std::pair<std::string, std::string> redirection(const std::string& path, const std::string& location) {
  if (location.starts_with("http://") || location.starts_with("https://") || location.starts_with("//")) {
    const std::size_t begin = location.find("//") + 2, end = location.find('/', begin);
    return {location.substr(begin, end - begin), end == std::string::npos ? path : location.substr(end)};
  }
  if (location.starts_with('/')) return {"", location};
  const std::string plain = path.substr(0, path.find('?'));
  return {"", (location.starts_with('?') ? plain : plain.substr(0, plain.rfind('/') + 1)) + location};
}

class Requests final : public Channel {
 public:
  Requests(asio::any_io_executor executor, const Description& system, Site site, FindSite find)
      : executor_(std::move(executor)), client_(system.client), site_(std::move(site)), find_(std::move(find)) {}

  asio::awaitable<Answer> ask(Question question, Deadline deadline) override {
    const bool needs_read = question.f == "cas" && client_.compares_revisions;
    return needs_read ? compare_and_set(std::move(question), deadline) : send(std::move(question), deadline);
  }

 private:
  // Reads the value and its revision, and writes if the revision is still that.
  asio::awaitable<Answer> compare_and_set(Question question, Deadline deadline) {
    Question read = question;
    read.f = "read";
    read.value = Value();
    Answer found = co_await send(std::move(read), deadline);
    if (!found.is_ok()) {
      found.type = EventType::fail;  // nothing was written
      co_return found;
    }
    if (found.value != question.value.as_list()[0]) {
      Answer unsent{.type = EventType::fail, .error = "precondition-failed", .is_own = true};
      unsent.served_by = std::move(found.served_by);
      unsent.was_redirected = found.was_redirected;
      unsent.is_unsent = true;
      co_return unsent;
    }
    if (found.revision.is_null()) co_return Answer{.mistake = "the reply to a read has nothing at `revision`"};
    question.revision = found.revision;
    Answer answer = co_await send(std::move(question), deadline);
    // The same value may have been written again, so this does not show that it differs.
    if (answer.error == "precondition-failed") answer.error = "conflict";
    co_return answer;
  }

  asio::awaitable<Answer> send(Question question, Deadline deadline) {
    using End = http::Exchange::End;
    constexpr int most_redirections = 3;
    const auto mapping = client_.http.find(question.f);
    if (mapping == client_.http.end())
      co_return Answer{.type = EventType::fail, .error = "unsupported", .is_own = true};
    HttpRequest request = request_of(mapping->second, question, site_.values);
    auto connection = connection_to(site_);
    std::string served_by;  // empty until a redirection leads to another node
    std::string pathless;
    for (int redirections = 0;; ++redirections) {
      std::string bytes = request.bytes(http::host_header(connection->server()));
      const http::Exchange exchange = co_await http::Connection::exchange(connection, std::move(bytes), deadline);
      if (exchange.end != End::replied) {
        Answer silence{.type = exchange.end == End::not_sent ? EventType::fail : EventType::info,
                       .error = exchange.error};
        silence.was_redirected = !served_by.empty();
        silence.served_by = std::move(served_by);
        co_return silence;
      }
      // These say "not here"; 302 and 303 may say "done, look there".
      const unsigned status = exchange.reply.status;
      const bool moves = redirections < most_redirections && (status == 301 || status == 307 || status == 308);
      const auto [authority, path] = redirection(request.path, exchange.location);
      const auto next = moves && !authority.empty() ? find_(authority) : std::nullopt;
      if (!moves || exchange.location.empty() || (!authority.empty() && !next)) {
        Answer answer = answer_of(exchange, question, mapping->second);
        answer.was_redirected = !served_by.empty();
        answer.served_by = std::move(served_by);
        answer.pathless_location = std::move(pathless);
        if (moves && !next) answer.location = authority;
        co_return answer;
      }
      if (next && next->node == question.avoids) {
        Answer unsent{.type = EventType::fail, .error = "not sent on to " + next->node, .is_own = true};
        unsent.served_by = std::move(served_by);
        co_return unsent;
      }
      request.path = path;
      if (!authority.empty() && exchange.location.ends_with("//" + authority)) pathless = exchange.location;
      if (!next) continue;
      connection = connection_to(*next);
      served_by = next->node;
    }
  }

  // Whether a broken connection may have taken away the part of a 2xx that says that a change was refused.
  bool may_have_lost_error(const http::Exchange& exchange, const Question& question, const Mapping& mapping) {
    const std::string& body = exchange.reply.body;
    if (exchange.reply.status / 100 != 2 || has_result(question)) return false;
    if (body.empty()) return exchange.may_be_cut && (!mapping.error.empty() || replied_with_body_.contains(question.f));
    replied_with_body_.insert(question.f);
    return exchange.may_be_cut && (body.starts_with('{') || body.starts_with('[')) && may_be_beginning(body);
  }

  Answer answer_of(const http::Exchange& exchange, const Question& question, const Mapping& mapping) {
    const http::Reply& reply = exchange.reply;
    if (may_have_lost_error(exchange, question, mapping))
      return {.error =
                  "the server closed the connection before the body of a reply without Content-Length was complete"};
    // Unless an empty body is how this server says that a key is absent.
    if (exchange.may_be_cut && reply.body.empty() && reply.status / 100 == 2 && has_result(question) &&
        !mapping.absent.empty() && !mapping.absent.contains(reply.status))
      return {.error = "the server closed the connection before the body of its reply"};
    if (question.f == "delete" && is_absent_as_for_read(reply.status, mapping, client_))
      return {.type = EventType::ok, .is_own = true};
    Answer answer = systems::answer_of(reply, question, mapping, client_.certainly_not);
    answer = with_patterns(std::move(answer), reply, question, mapping.replies);
    if (exchange.may_be_cut && may_be_beginning(reply.body)) answer.unreadable = Answer::Unreadable::no;
    answer.error = live::mask_error(std::move(answer.error));
    return answer;
  }

  std::shared_ptr<http::Connection> connection_to(const Site& site) {
    constexpr std::size_t longest_reply = 16 << 20;
    auto& connection = connections_[site.route.to.to_string()];
    if (connection) return connection;
    const http::Server server{.endpoint = site.route.to, .host = site.host, .tls = site.tls};
    return connection = std::make_shared<http::Connection>(executor_, server, longest_reply,
                                                           http::LocalEnd{site.route.from, site.route.ports});
  }

  const asio::any_io_executor executor_;
  const ClientDescription& client_;
  const Site site_;
  const FindSite find_;
  std::map<std::string, std::shared_ptr<http::Connection>> connections_;
  std::set<std::string> replied_with_body_;  // the changes for which a 2xx has had one
};

}  // namespace

std::shared_ptr<Channel> http_channel(asio::any_io_executor executor, const Description& system, Site site,
                                      FindSite find) {
  return std::make_shared<Requests>(std::move(executor), system, std::move(site), std::move(find));
}

}  // namespace faultline::systems
