#include "deployment_run.hpp"

#include <fmt/format.h>

#include "adapters/platform/system.hpp"
#include "earlier_divergence.hpp"
#include "history/base/phrases.hpp"
#include "workloads/service/service_watch.hpp"

namespace faultline::runner {

DeploymentRun::DeploymentRun(LiveRun& run) : run_(run) {
  if (running_ != nullptr && config_.system.description)
    console_.note("the run creates " + running_->describe().at("creates"));
}

bool DeploymentRun::expects_faults() const {
  return deployment_of(config_).acts() || config_.system.outage_limit || !config_.faults.marks.empty();
}

bool DeploymentRun::compares_members() const {
  return (config_.system.access.urls.size() > 1 || config_.system.access.follows_members) &&
         run_.target.describe().contains(live::replica_summary_key);
}

Result<void> DeploymentRun::prepare() {
  if (running_ == nullptr) return {};
  announce();
  running_->mark_data(deployment_of(config_).acts() && !deployment_of(config_).hosts);
  run_.recovery.departed = [this] { return running_->departed(); };
  if (auto claimed = claim(); !claimed) return claimed;
  return plan_for_listed_members();
}

void DeploymentRun::announce() const {
  const auto& described = config_.system.description;
  console_.note(fmt::format("up to {} operations a second, on keys of its own under {}, which are removed in the end{}",
                            config_.rate, running_->describe().at("key prefix"),
                            described && !described->client.has_setup ? " if the client supports `delete`" : ""));
  if (!described && compares_members() && !config_.system.access.skips_hashkv)
    console_.note("the run ends with HashKV, which reads each member's whole database; --skip-hashkv leaves it out");
  if (described && !described->checks.empty()) console_.note("[cluster] check is not used with --endpoints");
}

Result<void> DeploymentRun::plan_for_listed_members() {
  const live::EndpointsOptions& access = config_.system.access;
  if (!access.follows_members && running_->nodes().size() == access.urls.size()) return {};
  console_.note("members: " + join(running_->nodes(), ", "));
  auto workload = plan_workload(config_, running_->nodes().size());
  if (!workload) return workload.error();
  run_.plan.workload = std::move(workload).value();
  return {};
}

Result<void> DeploymentRun::claim() {
  if (!expects_faults()) return {};
  const auto plan = running_->plan_keys();
  const auto& described = config_.system.description;
  const std::string& level = config_.check.consistency;
  if (!plan) {
    record_.why_uncounted = plan.error().message;
  } else if (described && !(described->is_durable && (level.empty() || level == "linearizable"))) {
    record_.why_uncounted = "the system does not promise that a read finds each acknowledged write";
  } else {
    key_plan_ = plan.value();
  }
  if (!deployment_of(config_).acts()) return {};
  if (!plan || plan.value().lock.empty()) {
    const bool has_own_data = plan || (described && described->client.has_setup);
    record_.why_unlocked = has_own_data ? "each run has data of its own in this system, so there is no key for a lock; "
                                          "make sure yourself that runs take turns"
                                        : plan.error().message;
    console_.note("no lock keeps other runs out: " + record_.why_unlocked);
    return {};
  }
  const auto open = [this](std::size_t node) { return running_->open_keys(running_->nodes()[node]); };
  keys_.lock = std::make_unique<StrikeLock>(
      StrikeLock::Options{.key = plan.value().lock, .open = open, .nodes = running_->nodes().size()});
  bool has_explained = false;
  for (const Stopwatch watch; interrupts() == 0;) {
    if (const auto taken = keys_.lock->outcome(std::chrono::milliseconds(50))) return *taken;
    if (const auto lost = running_->lost()) return *lost;
    if (watch.elapsed() > std::chrono::seconds(5) && !std::exchange(has_explained, true))
      console_.note(fmt::format("waiting for the key {}, which a killed run may have left", plan.value().lock));
  }
  return {};
}

Result<void> DeploymentRun::begin(RunLoop& loop) {
  constexpr double most_keys_a_second = 50;
  if (running_ == nullptr) return {};
  record_.before = running_->state();
  if (!expects_faults()) return {};
  notes_members_ = true;
  const double rate = config_.rate > 0 ? std::min(config_.rate, most_keys_a_second) : most_keys_a_second;
  if (key_plan_) {
    keys_.written_once = std::make_unique<WriteOnceKeys>(*running_, *key_plan_, rate);
    console_.note(fmt::format("to count lost writes, it also creates {} keys a second under {}, and removes them", rate,
                              key_plan_->prefix));
  }
  if (!deployment_of(config_).acts() && !config_.system.outage_limit) return {};
  operator_ = std::make_unique<Operator>(config_, *running_, keys_, run_.recovery.before, run_.directory.path(),
                                         [&live = loop.live] { live.interrupt(); });
  loop.options.time_limit = Duration::max();
  run_.recovery.waited = std::bind_front(&Operator::waited, operator_.get());
  loop.plan.recovery = run_.recovery;
  run_.take_other_events = std::bind_front(&Operator::take_events, operator_.get());
  run_.shares_terminal = std::bind_front(&Operator::shares_terminal, operator_.get());
  return {};
}

void DeploymentRun::see(const Event& event, Instant /*now*/) {
  if (operator_) operator_->see(event);
}

Stop DeploymentRun::should_stop(Stop so_far, Instant /*now*/) {
  if (!operator_) return so_far;
  if (so_far != Stop::no || run_.has_finding) operator_->strike_no_more();
  return operator_->is_done() ? Stop::settle : Stop::no;
}

std::vector<Event> DeploymentRun::take_notes(Instant now) {
  std::vector<Event> notes = look_at_cluster(now);
  // A fault that is withdrawn before the workload ends excuses nothing.
  if (own_fault_ && (own_fault_->is_final || has_workload_ended_))
    run_.recovery.watch->distrust(own_fault_->reason, own_fault_->since);
  return notes;
}

std::vector<Event> DeploymentRun::look_at_cluster(Instant now) {
  std::vector<Event> notes = operator_ ? operator_->take_notes(console_) : std::vector<Event>();
  if (running_ == nullptr || now < next_look_) return notes;
  const bool is_first_look = next_look_ == Instant();
  next_look_ = now + std::chrono::milliseconds(100);
  const live::ClusterState state = with_failed_writes(running_->state(), now);
  look_for_own_fault(state, now);
  if (!notes_members_ || has_workload_ended_) return notes;
  for (const reports::MemberNote& note : changes_.see(state)) notes.push_back(to_note(note));
  if (is_first_look && record_.before.members.empty()) {
    for (const NodeName& node : running_->nodes()) notes.push_back(to_note(reports::MemberNote{node, "node"}));
  }
  return notes;
}

// A member that restarts between two samples is away for at least one look all the same.
live::ClusterState DeploymentRun::with_failed_writes(live::ClusterState state, Instant now) {
  if (!keys_.written_once) return state;
  const bool go_to_leader = config_.system.description && config_.system.description->client.writes_at_leader;
  std::map<NodeName, std::string> broken = broken_writes_;
  for (const auto& [node, error] : keys_.written_once->take_changes()) {
    broken_writes_.erase(node);
    const bool has_left =
        !state.members.empty() && std::ranges::count(state.members, node, &live::MemberState::name) == 0;
    if (go_to_leader || has_left) continue;
    if (operator_) operator_->see_write(node, error, now);
    if (reports::trouble_in(EventType::fail, error) == reports::NodeTrouble::broken_connection)
      broken[node] = broken_writes_[node] = error;
  }
  for (live::MemberState& member : state.members) {
    if (member.contact != live::MemberState::Contact::serves || !broken.contains(member.name)) continue;
    member.contact = live::MemberState::Contact::silent;
    member.silence = broken.at(member.name);
  }
  return state;
}

void DeploymentRun::look_for_own_fault(const live::ClusterState& state, Instant now) {
  constexpr Duration age_of_state = std::chrono::seconds(2);
  if (own_fault_ && own_fault_->is_final) return;
  if (operator_ && operator_->has_unfinished_strike()) {
    const char* reason = "an action was not undone, and may still be in force";
    if (!deployment_of(config_).command.empty()) reason = "faultline ended the command before it had finished";
    if (deployment_of(config_).hosts) reason = "a member or its host failed beside the injected faults";
    own_fault_ = {reason, now, true};
  } else if (state.obstacles.empty()) {
    own_fault_.reset();
  } else {
    const auto& [node, obstacle] = *state.obstacles.begin();
    // While no node can be reached, the clients see an outage that the cluster may not have.
    own_fault_ = {.reason = fmt::format("faultline cannot reach {}: {}", node, obstacle),
                  .since = own_fault_ ? own_fault_->since : now - age_of_state,
                  .is_final = state.obstacles.size() >= running_->nodes().size()};
  }
}

std::vector<Event> DeploymentRun::finish(RunResult& result) {
  if (operator_) record_.operated = operator_->finish(console_);
  if (record_.operated.failure) result.failure = record_.operated.failure;
  if (keys_.written_once) keys_.written_once->stop();
  keys_.lock.reset();
  return operator_ && deployment_of(config_).hosts ? operator_->take_notes(console_) : std::vector<Event>();
}

void DeploymentRun::require_comparison_after_divergence() {
  if (!config_.system.access.follows_members || config_.system.access.skips_hashkv) return;
  const auto gap = std::ranges::find(record_.unexamined, true, &live::Unexamined::hides_data);
  if (gap == record_.unexamined.end()) return;
  if (const auto run = earlier_divergence(run_.directory.path(), record_.after)) {
    gap->is_required = true;
    gap->reason =
        fmt::format("the members differed when they were last compared, in {}; {}", run->string(), gap->reason);
  }
}

std::vector<Event> DeploymentRun::conclude(const RunResult& result, Instant now) {
  const History& history = result.history;
  ProbeRecord& probes = run_.probes;
  if (compares_members())
    console_.note(
        fmt::format("{}: {}", live::replica_summary_key, run_.target.describe().at(live::replica_summary_key)));
  const auto run_began = std::chrono::steady_clock::now() - now.time_since_epoch();
  record_.end = now;
  if (deployment_of(config_).runs_commands() || !config_.faults.marks.empty())
    record_.effect = effect_evidence(deployment_of(config_), config_.faults.allows_no_effect, mark_effects(history));
  if (running_ != nullptr) {
    record_.after = running_->state();
    record_.unexamined = running_->unexamined();
    require_comparison_after_divergence();
    record_.has_compared_members = probes.has_compared_members;
    record_.was_cut_short = interrupts() > 0 || running_->lost() || record_.operated.has_unfinished_strike;
    if (keys_.written_once && interrupts() < 2) record_.writes = keys_.written_once->audit();
    if (record_.writes)
      record_.first_lost_write = Instant(std::max<Duration>(record_.writes->first_lost - run_began, {}));
  }
  for (TestGoal& goal : record_.effect.goals) {
    if (!record_.was_cut_short || goal.is_met()) continue;
    goal.reason = "the run was cut short";
    goal.sentence.clear();
  }
  probes.effect = record_.effect.text;
  probes.of_deployment = deployment_goals(record_);
  probes.of_deployment_properties = deployment_properties(config_, record_);
  std::vector<SystemEvent> events = deployment_findings(config_, record_);
  for (const SystemEvent& stall : system_events(history, SystemEvent::Kind::stalled)) {
    if (const auto explained = operator_ ? operator_->with_log(stall) : std::nullopt) events.push_back(*explained);
  }
  std::vector<Event> notes;
  for (const SystemEvent& event : events) notes.push_back(to_note(event));
  return notes;
}

}  // namespace faultline::runner
