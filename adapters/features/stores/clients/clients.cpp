#include "clients.hpp"

#include <boost/asio/co_spawn.hpp>

#include <fmt/format.h>

#include <faultline/formats.hpp>
#include <faultline/live/daemon.hpp>
#include <faultline/systems/needs.hpp>
#include <faultline/text.hpp>

#include "adapters/description/pattern.hpp"
#include "adapters/live/local/spawn.hpp"
#include "adapters/live/secrets/secrets.hpp"
#include "history/base/phrases.hpp"
#include "removal.hpp"

namespace faultline::systems {

namespace {

Error refusal_in(const Answer& answer) {
  return Error::environment(
      "the client cannot use the cluster: " + escape_controls(answer.error),
      "correct that and run again; it was not retried, because failed logins can lock an account");
}

// Makes each request without a number the first of a new process, so that no store takes it for a duplicate.
class NumberedChannel final : public Channel {
 public:
  NumberedChannel(std::shared_ptr<Channel> plain, std::atomic<Process>& last_process)
      : plain_(std::move(plain)), last_process_(last_process) {}

  asio::awaitable<Answer> ask(Question question, Deadline deadline) override {
    if (question.sequence == 0) {
      question.process = ++last_process_;
      question.sequence = 1;
    }
    return plain_->ask(std::move(question), deadline);
  }

 private:
  const std::shared_ptr<Channel> plain_;
  std::atomic<Process>& last_process_;
};

// "a=1, b=off"
std::string settings_in(const Answer& answer) {
  if (!answer.is_ok() || !answer.value.is_map()) return "not known";
  std::vector<std::string> pairs;
  for (const auto& [name, value] : answer.value.as_map())
    pairs.push_back(fmt::format("{}={}", name.as_text(), value.is_string() ? value.as_text() : to_json(value)));
  return escape_controls(clip(live::mask_secrets(join(pairs, ", ")), 1000));
}

}  // namespace

ClientsOptions uninterrupted(ClientsOptions options) {
  options.is_stopping = [] { return false; };
  return options;
}

Desk::Pending Desk::begin(std::shared_ptr<Channel> channel, Question question, std::optional<Duration> limit) {
  auto pending = std::make_shared<std::optional<Answer>>();
  asio::co_spawn(loop_, channel->ask(std::move(question), Steady::now() + limit.value_or(options_.timeout)),
                 [pending, channel](const std::exception_ptr&, Answer answer) { *pending = std::move(answer); });
  return pending;
}

void Desk::run_until(const std::function<bool()>& is_so) {
  loop_.restart();
  while (!is_so() && !options_.is_stopping() && !loop_.stopped()) loop_.run_one_for(std::chrono::milliseconds(50));
}

Answer Desk::finish(const Pending& pending) {
  run_until([&] { return pending->has_value(); });
  return pending->value_or(Answer{.error = "the run was ended"});
}

Result<std::string> run_beside(const Description& system, const Command& command, Duration limit,
                               const std::function<bool()>& is_stopping) {
  return live::output_of(live::run_command(live::within(system.file.parent_path(), live::as_command({}), command), "",
                                           "", limit, is_stopping),
                         command.front());
}

Clients::~Clients() {
  std::error_code ignored;
  if (has_built_) std::filesystem::remove_all(options_.folder / "build", ignored);
}

void Clients::replace_options(ClientsOptions options) {
  options_ = std::move(options);
  servers_ = WriteServers(options_.nodes.size());
}

Result<void> Clients::build() {
  if (system_.client.run.empty()) return {};
  std::error_code error;
  has_built_ = std::filesystem::create_directories(options_.folder / "build", error);
  if (error) return Error::environment("cannot create " + options_.folder.string() + ": " + error.message());
  for (const Command& command : system_.client.build) {
    Texts values = need_values(system_);
    values.insert({{"build", options_.folder / "build"}, {"here", system_.file.parent_path()}});
    const auto built = run_beside(system_, filled(command, values), std::chrono::minutes(10), options_.is_stopping);
    if (!built) return Error::environment("the client cannot be built: " + built.error().message);
  }
  return {};
}

std::filesystem::path Clients::log_of(std::size_t worker) const {
  return options_.folder / fmt::format("{}.log", worker);
}

Error Clients::failure(const std::string& what, std::size_t worker, std::string remedy) const {
  std::string log;
  for (const std::string& line : split(live::tail_of(log_of(worker), 10), '\n'))
    log += line.empty() ? "" : "\n  | " + line;
  return Error::environment(what + (log.empty() ? "" : "\n  log: " + log_of(worker).string() + log), std::move(remedy));
}

std::optional<Error> Clients::mistake_in(const Answer& answer, const Question& question, std::size_t worker) const {
  if (!answer.mistake.empty()) return failure("the client does not work: " + answer.mistake, worker, {});
  if (is_refusal(answer)) return refusal_in(answer);
  if (!answer.is_unsupported()) return std::nullopt;
  if (question.is_probe)
    return Error::environment(
        fmt::format("the client does not support `{}`, which the description requires", question.f));
  return Error::environment(
      fmt::format("the client does not support `{}`, which the workload {} needs", question.f, options_.workload.name),
      "implement it, or choose another --workload; [workloads] lists those that the client supports");
}

// A client that gives up a little earlier can say what it knows, and need not be restarted.
Site Clients::completed(Site site, std::size_t worker, Duration limit) const {
  site.values.insert({{"build", options_.folder / "build"},
                      {"worker", std::to_string(worker)},
                      {"workload", std::string(options_.workload.name)},
                      {"timeout", fmt::format("{:.3f}", 0.8 * std::chrono::duration<double>(limit).count())}});
  return site;
}

std::shared_ptr<Channel> Clients::probe_channel(asio::any_io_executor executor, Site site, const std::string& log,
                                                Duration limit) const {
  return program_channel(std::move(executor), system_, completed(std::move(site), options_.concurrency, limit),
                         options_.folder / (log + ".log"));
}

std::optional<NodeName> Clients::node_named(const std::string& text) {
  if (text.empty()) return std::nullopt;
  if (std::ranges::count(options_.nodes, text) > 0) return text;
  for (const NodeName& node : options_.nodes) {
    auto& [route, aliases] = aliases_[node];
    if (!aliases.empty() && (!options_.address || options_.address(node, 0) == route)) continue;
    const Site site = options_.site(node, 0);
    route = site.route.to;
    aliases.clear();
    for (const char* name :
         {"index", "host", "client", "peer", "advertise", "client.port", "peer.port", "advertise.port"}) {
      if (site.values.contains(name)) aliases.insert(site.values.at(name));
    }
  }
  const std::size_t scheme_end = text.find("//");
  const std::size_t begin = scheme_end == std::string::npos ? 0 : scheme_end + 2;
  const std::string authority = text.substr(begin, text.find('/', begin) - begin);
  const std::size_t colon = authority.rfind(':');
  // A server may call the loopback address by another name, and then its port still tells.
  for (const std::string& alias : {authority, authority.substr(colon + 1)}) {
    const auto has_alias = [&](const auto& node) { return node.second.second.contains(alias); };
    if (std::ranges::count_if(aliases_, has_alias) == 1) return std::ranges::find_if(aliases_, has_alias)->first;
  }
  return std::nullopt;
}

std::vector<NodeName> Clients::inferred_leaders() {
  const std::lock_guard lock(servers_mutex_);
  const auto leader = servers_.leader();
  if (!leader) return {};
  has_inferred_leader_ = true;
  return {*leader};
}

std::shared_ptr<Channel> Clients::channel(asio::any_io_executor executor, Site site, std::size_t worker) const {
  auto plain = unnumbered_channel(std::move(executor), std::move(site), worker);
  if (!system_.client.numbers_requests) return plain;
  return std::make_shared<NumberedChannel>(std::move(plain), last_own_process_);
}

std::shared_ptr<Channel> Clients::unnumbered_channel(asio::any_io_executor executor, Site site,
                                                     std::size_t worker) const {
  site = completed(std::move(site), worker, options_.timeout);
  if (!system_.client.lines.empty()) return lines_channel(std::move(executor), system_, std::move(site));
  if (system_.client.http.empty())
    return program_channel(std::move(executor), system_, std::move(site), log_of(worker));
  return http_channel(
      std::move(executor), system_, std::move(site), [this, worker](std::string_view authority) -> std::optional<Site> {
        for (const NodeName& node : options_.nodes) {
          Site other = options_.site(node, worker);
          other.node = node;
          if (authority == other.values.at("client") || authority == node + ":" + other.values.at("client.port"))
            return other;
        }
        return std::nullopt;
      });
}

Result<void> Clients::set_up(const StartFailure& start_failure) {
  if (!system_.client.has_setup) return greet_nodes();
  needs_teardown_ = true;  // also after an attempt whose answer is lost
  const auto note = [this](const Answer& answer) {
    may_be_set_up_ = may_be_set_up_ || answer.type != EventType::fail;
    if (is_refusal(answer)) needs_teardown_ = may_be_set_up_;
  };
  const auto done = ask_until_served({.next = [] { return Question{.f = "setup", .is_probe = true}; },
                                      .what = "`setup`",
                                      .on_answer = note,
                                      .start_failure = start_failure});
  return done ? greet_nodes() : done.error();
}

// One node after the other, so that one which refuses the login is not tried by all workers at once.
Result<void> Clients::greet_nodes() {
  const bool asks_for_settings = system_.client.has_settings;
  if (!asks_for_settings && !(options_.stops_at_refusal && options_.nodes.size() > 1)) return {};
  Desk desk(options_);
  std::map<std::string, std::vector<NodeName>> nodes_by_settings;
  for (const NodeName& node : options_.nodes) {
    const Question question = asks_for_settings ? Question{.f = "settings", .is_probe = true} : first_question();
    const Answer answer = desk.ask(channel(desk.executor(), options_.site(node, 0), 0), question);
    if (auto mistake = mistake_in(answer, question, 0)) return *mistake;
    if (asks_for_settings) nodes_by_settings[settings_in(answer)].push_back(node);
  }
  std::vector<std::string> parts;
  parts.reserve(nodes_by_settings.size());
  for (const auto& [settings, nodes] : nodes_by_settings)
    parts.push_back(nodes_by_settings.size() == 1 ? settings : join(nodes, ", ") + ": " + settings);
  settings_ = join(parts, "; ");
  return {};
}

Texts Clients::facts() const {
  Texts facts;
  if (!settings_.empty()) facts["server settings"] = settings_;
  if (has_inferred_leader_)
    facts["leader"] = "inferred from the node that serves writes, since there is no status probe";
  return facts;
}

std::string Clients::key(std::string_view name) {
  if (options_.key_prefix.empty() || system_.client.has_setup) return options_.key_prefix + std::string(name);
  const auto [key, is_new] = keys_.insert(options_.key_prefix + std::string(name));
  if (is_new && options_.on_new_key) options_.on_new_key(*key);
  return *key;
}

Result<void> Clients::tear_down() {
  if (!std::exchange(needs_teardown_, false)) return {};
  const Answer last = send_teardown(*this);
  if (last.is_ok() || !may_be_set_up_) return {};
  return Error::environment(
      fmt::format("the data that `setup` created for the run {} may remain in the cluster; `teardown`: {}",
                  options_.site(options_.nodes.front(), 0).values.at("run"), escape_controls(last.error)));
}

Result<void> Clients::remove_keys() {
  if (system_.client.has_setup) return tear_down();
  const std::set<std::string> keys = std::exchange(keys_, {});
  if (keys.empty()) return {};
  const Answer last = delete_keys(*this, keys);
  lacks_delete_ = last.is_unsupported();
  if (!last.is_ok())
    return Error::environment(fmt::format("keys that begin with {} remain in the cluster; `delete`: {}",
                                          options_.key_prefix, escape_controls(last.error)));
  // These were only read, and a client need not be able to delete a key that is missing.
  delete_keys(*this, std::exchange(unused_keys_, {}));
  return {};
}

}  // namespace faultline::systems
