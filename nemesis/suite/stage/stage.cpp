#include "stage.hpp"

#include <fmt/format.h>

#include <algorithm>
#include <utility>

#include "history/base/phrases.hpp"

namespace faultline::suite {

using Reach = composed::TestResult::Reach;

namespace {

// Whether the message shows nothing of its sender that this status lacks.
bool agrees_with(const NodeStatus& sender, const Message& message) {
  const RaftMessage* meaning = message.meaning();
  if (meaning == nullptr || meaning->kind == RaftMessage::Kind::pre_vote || !meaning->term) return false;
  return meaning->term == sender.term && meaning->is_of_leader() == sender.leads() && meaning->commit <= sender.commit;
}

}  // namespace

std::string listed(Nodes nodes) {
  std::ranges::sort(nodes);
  return join_as_prose(nodes);
}

std::string several(int count, std::string_view noun) {
  return count == 1 ? fmt::format("one {}", noun) : fmt::format("{} {}s", count, noun);
}

void Stage::begin(Setting setting) {
  setting_ = std::move(setting);
  state_ = {};
  is_attempting_ = false;
  to_ask_.clear();
  if (!setting_.episode.is_scripted()) return;
  state_.has_learner = !setting_.spare.empty() && !setting_.is_spare_free;
  state_.keys.push_back(setting_.overwritten_key);
  filter_.finish();  // These came while the gate was opening, and have passed.
  filter_.forget_seen();
  filter_.set_election_time(setting_.election_time);
  connect_all();
  state_.gate = inject(composed::fault_on(setting_.nodes, "gate"));
}

void Stage::resume() {
  state_.absences.clear();
  state_.strikes.clear();
  state_.partitioned.clear();
  state_.background.clear();
  state_.is_resumed = true;
  state_.result = {Reach::reached};
  is_attempting_ = false;
  filter_.finish();
  connect_all();
  state_.gate = inject(composed::fault_on(setting_.nodes, "gate"));
}

// A step may change the rule, and the rule may end a step's wait. Each sees the other's result without delay.
bool Stage::advance(Instant now) {
  now_ = now;
  for (const auto& [node, view] : parts_.views) {
    if (view.status && view.status->leads()) last_led_term_ = std::max(last_led_term_, view.status->term.value_or(0));
  }
  const MessageFilter::IsSampled is_known = [this](const Message& message, Instant since) {
    return agrees_with(status(message.from), message) || is_sampled(message.from, since);
  };
  filter_.advance(now, is_known);
  script_.advance(now);
  filter_.advance(now, is_known);
  if (now >= next_background_) {
    next_background_ = now + elections(0.15);
    for (const auto& send : state_.background) send();
  }
  return script_.is_done();
}

void Stage::release_gate() {
  filter_.finish();
  connect_all();
  nemesis().stop(state_.gate);
}

void Stage::end() {
  clients().give_up();
  clients().hang_up();
  release_gate();
  for (const Id id : state_.faults) nemesis().stop(id);
}

GateOrders Stage::take_orders() {
  GateOrders orders = filter_.take_orders();
  orders.ask = std::exchange(to_ask_, {});
  return orders;
}

Duration Stage::elections(double count) const {
  return std::chrono::duration_cast<Duration>(count * setting_.election_time);
}

Duration Stage::patience(double count) const {
  if (!is_attempting_) return elections(count) + std::chrono::seconds(1);
  // A node may have crashed, or may be waiting for its disk.
  return state_.strikes.empty() ? elections(std::min(count, 8.0)) + std::chrono::milliseconds(300)
                                : elections(std::min(count, 3.0));
}

void Stage::await(Condition holds, Duration limit, composed::Script::Outcome next) {
  script_.await(std::move(holds), limit, std::move(next));
}

void Stage::require(Condition holds, Duration limit, std::string otherwise) {
  script_.await(std::move(holds), limit, [this, otherwise = std::move(otherwise)](bool has_happened) {
    if (!has_happened) miss(otherwise);
  });
}

void Stage::conclude(composed::TestResult result) {
  state_.result = std::move(result);
  script_.abandon();
}

void Stage::miss(std::string step, bool is_refused) {
  if (!is_attempting_) return conclude({Reach::missed, std::move(step), is_refused});
  tell("A step is given up: " + step.substr(0, step.find('\n')) + ".");
  clients().give_up();
  filter_.set_rule({});
  filter_.set_observer({});
  filter_.unselect_all();
  script_.give_up_attempt();
}

void Stage::rule_out(std::string reason, bool has_lease) {
  if (is_attempting_) return miss(std::move(reason));
  conclude({.reach = Reach::inapplicable, .detail = std::move(reason), .has_lease = has_lease});
}

void Stage::attempt(const std::function<void()>& steps, const composed::Script::Outcome& next) {
  script_.attempt(
      [this, steps] {
        is_attempting_ = true;
        steps();
      },
      [this, next](bool was_taken) {
        is_attempting_ = false;
        next(was_taken);
      });
}

void Stage::doubt(std::string reason) {
  if (state_.doubt.empty()) state_.doubt = std::move(reason);
}

void Stage::begin_decisive_step(Fact fact) {
  if (state_.facts.empty()) {
    parts_.notes.push_back(composed::test_phase_note(composed::TestPhase::decisive));
    state_.tally_at_decisive_step = tally_;
  }
  state_.facts.try_emplace(fact, false);
}

void Stage::see(Fact fact) {
  if (state_.facts.contains(fact)) state_.facts[fact] = true;
}

bool Stage::has_met_situation() const {
  const auto is_met = [this](RaftSituationId id) {
    return tally_.at(id.row) > state_.tally_at_decisive_step.at(id.row);
  };
  return state_.situations.empty() || !calibration_.reads_messages || std::ranges::any_of(state_.situations, is_met);
}

void Stage::conclude_by_facts(bool is_control) {
  if (is_control) return conclude({Reach::reached});
  FL_ASSERT(!state_.facts.empty());
  for (const auto& check : state_.last_checks) check();
  if (!state_.lack.empty()) return conclude({Reach::inapplicable, state_.lack});
  for (const auto& [fact, was_seen] : state_.facts) {
    if (was_seen) continue;
    if (state_.obstacles.contains(fact)) doubt(state_.obstacles.at(fact));
    doubt(fmt::format("it was not seen that {}", text_of(fact)));
  }
  doubt(calibration_.bypass);
  conclude({.reach = state_.doubt.empty() ? Reach::reached : Reach::missed,
            .detail = state_.doubt,
            .seems_broken = state_.seems_broken});
}

// Under the gate nothing is owed, because its rules may be what keeps the group from working.
void Stage::miss_or_stall(const Nodes& group, const std::string& step) {
  Nodes voting = voters();
  const std::size_t all = voting.size();
  std::erase_if(voting, [&](const NodeName& node) { return std::ranges::count(group, node) == 0; });
  const auto is_impaired = [this](const NodeName& node) {
    return state_.absences.contains(node) || state_.doubtful.contains(node);
  };
  const bool knows_voters = state_.joining == 0 && (is_attempting_ || state_.member_changes.empty());
  const bool may_owe = !state_.is_resumed && state_.strikes.empty() && knows_voters;
  // The audit judges a whole cluster.
  if (!may_owe || 2 * voting.size() <= all || voting.size() == all || std::ranges::any_of(group, is_impaired))
    return miss(step);
  tell(step + ".");
  demand_progress(voting, [this, step](bool) { miss(step); });
}

// A partition would drop the resets, and a node without a timeout would wait on its end of such a connection for ever.
// So they come first, and no connection is opened or lost until the gate is released.
void Stage::reset_held_connections() {
  constexpr Duration time_for_first_message = std::chrono::milliseconds(20);
  constexpr Duration time_for_resets = std::chrono::milliseconds(80);  // The relay delays some by up to 50 ms.
  filter_.prepare_for_partition();
  sleep(time_for_first_message);
  then([this] {
    filter_.lose_waiting();
    filter_.lose_kept();
  });
  sleep(time_for_resets);
}

// The run's ServiceWatch knows what is owed under a partition, and makes the finding.
void Stage::demand_progress(const Nodes& majority, const composed::Script::Outcome& next) {
  clients().give_up();
  clients().hang_up();
  insist();
  state_.background.clear();
  for (const NodeName& node : voters()) {
    if (std::ranges::count(majority, node) == 0) state_.partitioned.insert(node);
  }
  const Nodes others(state_.partitioned.begin(), state_.partitioned.end());
  reset_held_connections();
  then(
      [=, this] { inject({.kind = "partition", .nodes = {}, .grudge = isolate(voters(), others), .parameters = {}}); });
  then([this] {
    release_gate();
    await_fault(state_.gate);
  });
  then([=, this] {
    tell(fmt::format("{} can talk freely, without {}.", listed(majority), listed(others)), {Changed::cut_off, others});
    const std::uint64_t key = state_.keys.emplace_back(clients().fresh_key());
    clients().send({.kind = composed::ClientRequest::Kind::put, .key = key, .stays = true});
    const service::Duty& duty = parts_.watch.duty();
    const Duration owed_within = std::max(duty.grace_until - now_, Duration()) + duty.limit + service::time_for_proof;
    await([this] { return clients().is_done(); }, duty.is_promised ? owed_within : patience(8), next);
  });
}

void Stage::tell(const std::string& sentence, const StepChange& change) {
  if (setting_.episode.is_scripted()) note(composed::test_step_note(sentence, change));
}

Nodes Stage::voters() const {
  Nodes all = setting_.nodes;
  if (state_.has_voter) all.push_back(setting_.spare);
  return all;
}

bool Stage::is_down(const NodeName& node) const { return parts_.views.contains(node) && !parts_.views.at(node).is_up; }

bool Stage::is_joining(const NodeName& node) const {
  return parts_.views.contains(node) && parts_.views.at(node).is_joining;
}

void Stage::connect(const Nodes& group) {
  for (const NodeName& from : group) {
    for (const NodeName& to : group) filter_.set_link({from, to}, Fate::pass);
  }
}

void Stage::connect_only(const Nodes& group) {
  filter_.cut_all();
  connect(group);
}

void Stage::connect_all() {
  Nodes all = setting_.nodes;
  if (!setting_.spare.empty()) all.push_back(setting_.spare);
  connect_only(all);
}

Nodes Stage::connected_to(const NodeName& node) const {
  Nodes group = voters();
  std::erase_if(group, [&](const NodeName& other) {
    const bool is_open = filter_.fate_of({node, other}) == Fate::pass && filter_.fate_of({other, node}) == Fate::pass;
    return other != node && (!is_open || state_.absences.contains(other));
  });
  return group;
}

// The world bounds each of its steps.
void Stage::await_fault(Id id) {
  await([this, id] { return nemesis().is_settled(id); }, Duration::max());
}

Stage::Id Stage::inject(const Fault& fault) {
  const Id id = state_.faults.emplace_back(nemesis().start(fault));
  await_fault(id);
  then([this, id, kind = fault.kind] {
    if (nemesis().has_succeeded(id)) return;
    std::string reason = nemesis().refusal(id);
    if (const std::size_t remedy = reason.find("\n "); remedy != std::string::npos) reason.replace(remedy, 2, ";");
    miss(fmt::format("the fault '{}' could not be injected: {}", kind, reason), nemesis().is_refused_by_system(id));
  });
  return id;
}

Stage::Id Stage::start_action(const std::string& name, const NodeName& node) {
  return nemesis().start(composed::fault_on({node}, "action", {{"name", name}}), Duration());
}

// Each write that stays indeterminate doubles the states that a check must keep for its key. Without appends, one write
// of a key hides the loss of another, so the writes that are audited get a key each.
std::shared_ptr<composed::Receipt> Stage::send_writes(const NodeName& node, int count,
                                                      composed::ClientRequest::Effort effort,
                                                      composed::ClientRequest::Counts counts) {
  constexpr int most_per_key = 3, most_audited = 12;
  using Request = composed::ClientRequest;
  // Retries of refused writes would leave too many that are indeterminate.
  if (effort == Request::Effort::until_ok) counts = Request::Counts::any_answer;
  auto receipt = std::make_shared<composed::Receipt>();
  std::uint64_t key = 0;
  for (int n = 0; n < count; ++n) {
    if (n % most_per_key == 0 || (n < most_audited && !clients().has_appends())) {
      key = clients().fresh_key();
      if (n < most_audited || n + most_per_key >= count) state_.keys.push_back(key);
    }
    clients().send({.kind = Request::Kind::append,
                    .key = key,
                    .node = node,
                    .effort = effort,
                    .receipt = receipt,
                    .stays = true,
                    .counts = counts});
  }
  return receipt;
}

bool Stage::has_payload(const Message& message, bool is_of_leader) const {
  const auto has_data = [](const RaftMessage& part) {
    return !part.entries.empty() || part.is_request(RaftMessage::Kind::snapshot);
  };
  if (std::ranges::any_of(message.contents, has_data)) return true;
  if (message.is_understood()) return false;
  return message.size >=
         (is_of_leader ? calibration_.request_size : calibration_.reply_size) + calibration_.least_payload;
}

NodeName Stage::leader_of(const Nodes& group) const {
  const auto rank = [&](const NodeName& node) { return std::pair(term(node), status(node).leads()); };
  const NodeName newest = std::ranges::max(group, {}, rank);
  return status(newest).leads() ? newest : NodeName();
}

const NodeStatus& Stage::status(const NodeName& node) const {
  static const NodeStatus unknown;
  const auto view = parts_.views.find(node);
  if (view == parts_.views.end() || !view->second.is_up) return unknown;
  const std::optional<NodeStatus>& sample = view->second.status;
  return sample ? *sample : unknown;
}

std::int64_t Stage::commit(const NodeName& node) const {
  return status(node).commit.value_or(status(node).applied.value_or(0));
}

std::optional<DiskActivity> Stage::disk(const NodeName& node) const {
  return parts_.views.contains(node) ? parts_.views.at(node).disk : std::nullopt;
}

bool Stage::is_sampled(const NodeName& node, Instant since) {
  constexpr Duration between_requests = std::chrono::milliseconds(7);
  const auto view = parts_.views.find(node);
  if (view == parts_.views.end() || !view->second.is_up || view->second.sampled >= since) return true;
  Instant& asked = asked_[node];
  if (asked < since || now_ - asked >= between_requests) {
    asked = now_;
    to_ask_.push_back(node);
  }
  return false;
}

void Stage::look(const NodeName& node) {
  then([this, node] { await([this, node, since = now_] { return is_sampled(node, since); }, elections(0.5)); });
}

void Stage::let_react(const NodeName& node, Duration more) {
  sleep(elections(0.03) + more);
  if (!state_.absences.contains(node)) look(node);
}

// A status that comes from a log may say nothing until the node hears of a leader, so there the sample alone counts.
void Stage::await_start(const NodeName& node) {
  then([this, node] {
    const auto has_started = [this, node, since = now_] {
      if (!parts_.views.contains(node) || !parts_.views.at(node).is_up || !is_sampled(node, since)) return false;
      return !status(node).role.empty() || now_ - since >= elections(1);
    };
    await(has_started, setting_.recovery_limit, [this, node](bool is_up) {
      if (!is_up) conclude({Reach::missed, node + " did not start"});
    });
  });
}

const NodeStatus& Stage::poll(const NodeName& node) {
  is_sampled(node, now_ - elections(0.1));
  return status(node);
}

}  // namespace faultline::suite
