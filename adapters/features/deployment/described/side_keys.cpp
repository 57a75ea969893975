#include "side_keys.hpp"

#include <fmt/format.h>

#include <thread>

#include <faultline/formats.hpp>
#include <faultline/text.hpp>

#include "adapters/features/stores/clients/removal.hpp"
#include "history/base/parse_number.hpp"
#include "history/base/phrases.hpp"
#include "workloads/proposed.hpp"

namespace faultline::systems {
namespace {

constexpr const char* shared_lock_key = "faultline-striking";

Error error_in_answer(const Answer& answer) {
  return Error::environment(answer.mistake.empty() ? escape_controls(answer.error) : answer.mistake);
}

bool is_forbidden(const Answer& answer) {
  const bool names_permission = answer.error.find("ermission denied") != std::string::npos;
  return answer.is_own && !answer.is_ok() && (answer.error.starts_with("HTTP 403") || names_permission);
}

// The remedy tells the lock that asking again would not help.
Error error_for_key(const Answer& answer, const std::string& key) {
  Error error = error_in_answer(answer);
  if (answer.is_fatal && key == shared_lock_key) error.remedy = "allow this user to read, write and delete that key";
  return error;
}

// As by a follower. A client program also answers by itself when it cannot connect.
bool is_turned_away(const Answer& answer) {
  return answer.type == EventType::fail && answer.is_own && answer.error.find("onnect") == std::string::npos;
}

}  // namespace

class SideKeys::Client final : public live::KeyClient {
 public:
  Client(SideKeys& all, NodeName node)
      : all_(all), options_(uninterrupted(all.clients_.options())), home_(std::move(node)) {}

  Result<std::int64_t> put(const std::string& key, std::int64_t value) override {
    const bool is_own = key != shared_lock_key && !all_.clients_.system().client.has_setup;
    if (is_own) options_.on_new_key(key);
    const Question write =
        all_.has_texts_ ? Question{"put", key, fmt::format("{},", value)} : Question{"write", key, value};
    node_ = home_;
    Answer answer = ask_until_allowed(write);
    if (answer.is_fatal && !answer.is_ok() && key == shared_lock_key) return error_for_key(answer, key);
    // The caller takes an error for news of its own node.
    const bool is_of_other_node = answer.was_redirected && !answer.is_own;
    const Error error = is_of_other_node ? Error::environment("the leader gave no answer") : error_in_answer(answer);
    for (std::size_t tried = 1; tried < options_.nodes.size() && is_turned_away(answer); ++tried) answer = ask(write);
    const std::scoped_lock lock(all_.mutex_);
    if (is_own && answer.type != EventType::fail) all_.keys_.insert(key);
    if (!answer.is_ok()) return error;
    return std::int64_t{0};
  }

  Result<std::int64_t> get(const std::string& key) override {
    const Answer answer = ask_until_allowed({all_.has_texts_ ? "get" : "read", key});
    if (!answer.is_ok()) return error_for_key(answer, key);
    const std::string text = answer.value.is_string() ? std::string(answer.value.as_text()) : to_json(answer.value);
    return leading_number<std::int64_t>(text).value_or(0);
  }

  Result<void> remove(const std::string& key) override {
    const Answer answer = ask({"delete", key});
    if (!answer.is_ok() && answer.error != "precondition-failed") return error_in_answer(answer);
    const std::scoped_lock lock(all_.mutex_);
    all_.keys_.erase(key);
    return {};
  }

  // A key that is missing is read once more. A stale read is the workload's to report, and no lost write.
  Result<Names> find(const Names& wanted, const std::function<bool()>& is_stopping) override {
    Names found;
    for (int round = 0; round < 2 && found.size() < wanted.size(); ++round) {
      if (round > 0) std::this_thread::sleep_for(std::chrono::seconds(1));
      for (const std::string& key : wanted) {
        if (found.contains(key)) continue;
        if (is_stopping()) return Error::environment("the run was ended");
        auto value = get(key);
        for (std::size_t attempt = 0; !value && attempt < options_.nodes.size(); ++attempt) value = get(key);
        if (!value) return value.error();
        if (value.value() == live::write_once_value) found.insert(key);
      }
    }
    return found;
  }

  Result<void> remove_before(const std::string& key, const std::function<bool()>& is_stopping) override {
    std::unique_lock lock(all_.mutex_);
    const Names older(all_.keys_.begin(), all_.keys_.lower_bound(key));
    lock.unlock();
    for (const std::string& old : older) {
      if (is_stopping()) return Error::environment("the run was ended");
      if (auto removed = remove(old); !removed) return removed;
    }
    return {};
  }

 private:
  struct Link {
    live::Endpoint address;
    std::shared_ptr<Channel> channel;
  };

  // A single node may forbid a request because it does not lead. If all do, a permission is missing.
  Answer ask_until_allowed(const Question& question) {
    Answer answer = ask(question);
    for (std::size_t tried = 1; tried < options_.nodes.size() && is_forbidden(answer) && !answer.is_fatal; ++tried)
      answer = ask(question);
    answer.is_fatal = answer.is_fatal || is_forbidden(answer);
    return answer;
  }

  Answer ask(const Question& question) {
    if (all_.is_refused_) return {.type = EventType::fail, .error = "not sent: access was refused"};
    const ClientDescription& client = all_.clients_.system().client;
    if (is_read_only(question) ? client.reads_at_leader : client.writes_at_leader) {
      if (const auto leaders = all_.leaders_(); !leaders.empty()) node_ = leaders.front();
    }
    Link& link = links_[node_];
    if (!link.channel || link.address != options_.address(node_, 0)) {
      const Site site = options_.site(node_, 0);
      link = {site.route.to, all_.clients_.channel(desk_.executor(), site, options_.concurrency)};
    }
    // A program may have to start first.
    const Duration limit = std::chrono::seconds(client.run.empty() ? 2 : 5);
    Answer answer = desk_.finish(desk_.begin(link.channel, question, limit));
    if (all_.clients_.is_refusal(answer)) all_.is_refused_ = true;
    if (answer.is_served()) return answer;
    if (answer.type == EventType::info && !client.reconnects) link.channel.reset();
    if (!client.run.empty() && !is_turned_away(answer)) std::this_thread::sleep_for(rest_after_trouble);
    const auto next = std::next(std::ranges::find(options_.nodes, node_));
    node_ = next == options_.nodes.end() ? options_.nodes.front() : *next;
    return answer;
  }

  SideKeys& all_;
  const ClientsOptions options_;
  Desk desk_{options_};
  const NodeName home_;
  NodeName node_ = home_;
  std::map<NodeName, Link> links_;
};

Result<live::KeyPlan> SideKeys::plan() {
  const Description& system = clients_.system();
  const WorkloadInfo& workload = clients_.options().workload;
  if (!system.is_keyed || is_proposed(workload))
    return Error::environment("that needs a system with keys, and a workload without a model program");
  // A program is only known to support the operations of the workload.
  const auto knows = [&](const char* f) {
    if (system.client.run.empty()) return system.client.requests().contains(f);
    return workload.objects == Objects::values && std::ranges::count(split(workload.functions, '|'), f) > 0;
  };
  has_texts_ = !knows("read") || !knows("write");
  if (has_texts_ && !(knows("get") && knows("put")))
    return Error::environment(system.client.run.empty() ? "add `read` and `write` to the client"
                                                        : "use the workload register or kv-append");
  live::KeyPlan plan{.prefix = clients_.options().key_prefix + "once-", .most_kept = 1000};
  if (system.client.has_setup) return plan;
  if (delete_keys(clients_, {plan.prefix + "0"}).is_unsupported())
    return Error::environment("add `delete` to the client, so that further keys can be removed");
  // If `doctor --heal` removes the key while another run holds it, that run writes it again in time.
  plan.lock = shared_lock_key;
  clients_.options().on_new_key(plan.lock);
  return plan;
}

std::unique_ptr<live::KeyClient> SideKeys::open(const NodeName& node) { return std::make_unique<Client>(*this, node); }

Result<void> SideKeys::remove_all() {
  const Answer last = delete_keys(clients_, std::exchange(keys_, {}));
  if (last.is_ok()) return {};
  return Error::environment("the keys that were written once remain in the cluster; `delete`: " +
                            error_in_answer(last).message);
}

}  // namespace faultline::systems
