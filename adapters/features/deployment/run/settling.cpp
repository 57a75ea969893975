#include "settling.hpp"

#include <thread>

#include "adapters/platform/system.hpp"
#include "history/notes/stored_fields.hpp"
#include "quorum.hpp"
#include "reports/run/member_notes.hpp"

namespace faultline::runner {
namespace {

// A timeout or a closed connection may also come from an election, a proxy or a busy machine.
bool shows_no_server(const std::string& error) {
  const auto has = [&](const char* words) { return error.find(words) != std::string::npos; };
  return has("onnection refused") || has("cannot look up") || has("No route to host");
}

}  // namespace

Settling::Settling(const RunConfig& config, live::RunningTarget& target, Availability before)
    : config_(config),
      target_(target),
      nodes_(target.nodes()),
      must_all_serve_(before.writes == Availability::Level::everywhere),
      first_(target.state()) {}

void Settling::see_member(const Event& note) {
  is_disturbed_ = true;
  const std::string name = stored_fields::as_string(note.value.get("name"));
  const live::ClusterState state = target_.state();
  const auto member = std::ranges::find(state.members, name, &live::MemberState::name);
  const std::scoped_lock lock(mutex_);
  if (!restarts_) return;
  if (member == state.members.end() || state.obstacles.contains(name)) return restarts_->forget(name);
  // Not every member has clients that would notice.
  const bool is_up = note.value.get("role") != Value("away");
  if (is_up ? member->silence.empty() : shows_no_server(member->silence)) restarts_->see(name, is_up, note.time);
}

void Settling::see_write(const NodeName& node, const std::string& error, Instant now) {
  if (!error.empty() && !shows_no_server(error)) return;
  const std::scoped_lock lock(mutex_);
  if (restarts_) restarts_->see(node, error.empty(), now);
  if (!error.empty()) is_disturbed_ = true;
}

void Settling::count_restarts() {
  const live::ClusterState state = target_.state();
  const std::scoped_lock lock(mutex_);
  restarts_.emplace();
  for (const live::MemberState& member : state.members) {
    if (member.contact == live::MemberState::Contact::serves) restarts_->see(member.name, true, Instant());
  }
}

std::optional<SystemEvent> Settling::crash_loop() const {
  const std::scoped_lock lock(mutex_);
  return restarts_ ? restarts_->crash_loop() : std::nullopt;
}

void Settling::see(const Event& event) {
  if (event.process < 0 && event.f == reports::member_note_function) see_member(event);
  if (event.process < 0 || event.type == EventType::invoke || event.f == "watch") return;
  const NodeName& node = nodes_[static_cast<std::size_t>(event.process) % config_.concurrency % nodes_.size()];
  const std::scoped_lock lock(mutex_);
  if (const std::uint64_t term = stored_fields::as_count(event.extra.get("raft_term")); term > term_) {
    term_ = term;
    is_disturbed_ = true;
  }
  const NodeName answering = event.node().is_string() ? NodeName(event.node().as_text()) : node;
  unanswered_.erase(answering);
  if (event.type == EventType::ok) {
    if (restarts_) restarts_->see(answering, true, event.time);
    served_.insert(node);
    ever_served_.insert(node);
    failing_.erase(node);
    has_written_ = has_written_ || shows_recovery(event.f);
    if (shows_recovery(event.f)) since_last_write_ = {};
    return;
  }
  // Where only the leader serves, a refusal by another node is no news.
  const reports::NodeTrouble trouble = reports::trouble_in(event.type, event.error());
  const std::string error = stored_fields::as_string(event.error());
  if (restarts_ && shows_no_server(error)) restarts_->see(answering, false, event.time);
  const bool has_timed_out = error.starts_with("timeout") || error.find("timed out") != std::string::npos;
  if (trouble == reports::NodeTrouble::broken_connection || has_timed_out) unanswered_[answering] = error;
  const bool is_expected = trouble == reports::NodeTrouble::unavailable && !must_all_serve_;
  if (trouble == reports::NodeTrouble::no_sign || is_expected) return;
  if (trouble == reports::NodeTrouble::broken_connection && ever_away_.insert(node).second) since_last_went_away_ = {};
  if (ever_served_.contains(node) && failing_.insert(node).second) is_disturbed_ = true;
}

bool Settling::wait_until(const std::function<bool()>& holds, Duration limit) const {
  for (Duration waited{}; !holds();) {
    if (waited >= limit || is_cancelled_ || interrupts() > 0) return false;
    const Stopwatch step;
    std::this_thread::sleep_for(std::chrono::milliseconds(20));
    waited += std::min<Duration>(step.elapsed(), std::chrono::milliseconds(200));
  }
  return true;
}

bool Settling::pause(Duration time) const {
  wait_until([] { return false; }, time);
  return !is_cancelled_ && interrupts() == 0;
}

// A fifth of the limit is left to the recovery check, which makes the finding. After a strike the whole limit is waited all
// the same, so that a member that is just in time is still followed by the wait for quiet.
bool Settling::await_service() {
  {
    const std::scoped_lock lock(mutex_);
    served_.clear();
    has_written_ = false;
  }
  const auto is_served = [this] {
    const std::vector<NodeName> departed = target_.departed();
    const std::scoped_lock lock(mutex_);
    served_.insert(departed.begin(), departed.end());
    return has_written_ && (!must_all_serve_ || served_.size() >= std::min(nodes_.size(), config_.concurrency));
  };
  const Duration limit = config_.system.recovery_limit * 4 / 5;
  if (!wait_until(is_served, deployment_of(config_).acts() ? config_.system.recovery_limit : limit)) waited_ = limit;
  return waited() == Duration();
}

bool Settling::is_whole() const {
  using Contact = live::MemberState::Contact;
  const live::ClusterState state = target_.state();
  const auto is_missing = [this](const live::MemberState& member) {
    // An earlier join has left that learner, and nothing is going to start it.
    const bool was_listed = std::ranges::count(first_.members, member.identity(), &live::MemberState::identity) > 0;
    if (member.is_learner && !member.has_started && was_listed) return false;
    return member.contact == Contact::silent ||
           (member.contact == Contact::no_endpoint && config_.system.access.follows_members);
  };
  const std::size_t least_voters = deployment_of(config_).expected_voters.value_or(first_.started_voters());
  if (state.started_voters() < least_voters || has_new_unstarted_voter(first_, state)) return false;
  const std::scoped_lock lock(mutex_);
  const bool are_clients_served = failing_.empty() || !must_all_serve_ || is_cancelled_;
  return are_clients_served && std::ranges::none_of(state.members, is_missing);
}

std::optional<std::string> Settling::absent_member() const {
  const live::ClusterState state = target_.state();
  for (const live::MemberState& member : state.members) {
    if (!member.silence.empty()) return member.name + " does not serve: " + member.silence;
  }
  const std::scoped_lock lock(mutex_);
  if (!state.members.empty() || unanswered_.empty()) return std::nullopt;
  return unanswered_.begin()->first + " does not serve: " + unanswered_.begin()->second;
}

std::vector<NodeName> Settling::unreported_absences() const {
  if (waited() > Duration() || is_cancelled_) return {};
  const live::ClusterState state = target_.state();
  const std::scoped_lock lock(mutex_);
  if (must_all_serve_ && !failing_.empty()) return {};
  std::vector<NodeName> names;
  for (const live::MemberState& member : state.members) {
    if (!member.silence.empty()) names.push_back(member.name);
  }
  return names;
}

bool Settling::refuses_connections(const NodeName& node) const {
  const std::scoped_lock lock(mutex_);
  return unanswered_.contains(node) && shows_no_server(unanswered_.at(node));
}

Duration Settling::since_last_write() const {
  const std::scoped_lock lock(mutex_);
  return since_last_write_.elapsed();
}

bool Settling::is_whole_now() {
  if (!is_whole()) return false;
  (void)target_.healthy_members().ok();
  return is_whole();
}

bool Settling::is_half_rolled(Duration age) const {
  const std::scoped_lock lock(mutex_);
  return !ever_away_.empty() && ever_away_.size() < nodes_.size() && since_last_went_away_.elapsed() <= age;
}

bool Settling::await_disturbance(Duration time) {
  return wait_until([this] { return is_disturbed_ || !is_whole(); }, time);
}

Settling::Outcome Settling::await_quiet(Duration time, Duration limit) {
  for (const Stopwatch watch; watch.elapsed() < limit;) {
    if (!await_service()) return Outcome::unrecovered;
    if (!wait_until([this] { return is_whole(); }, config_.system.recovery_limit)) return Outcome::unrecovered;
    if (crash_loop()) return Outcome::crash_loop;
    is_disturbed_ = false;
    const bool was_disturbed = await_disturbance(time);
    if (is_cancelled_ || interrupts() > 0) return Outcome::restless;
    if (!was_disturbed) return Outcome::quiet;
  }
  return crash_loop() ? Outcome::crash_loop : Outcome::restless;
}

}  // namespace faultline::runner
