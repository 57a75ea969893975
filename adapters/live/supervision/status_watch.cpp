#include "status_watch.hpp"

#include <utility>

#include "replicas/replicas.hpp"

namespace faultline::live {

StatusWatch::StatusWatch(StatusProbe probe, std::vector<NodePlace> places, Record record)
    : probe_(std::move(probe)), record_(std::move(record)), requested_(places.size()) {
  for (NodePlace& place : places) nodes_.push_back({.place = std::move(place)});
}

void StatusWatch::end() {
  for (std::jthread& thread : threads_) thread.request_stop();
  threads_.clear();
}

void StatusWatch::begin(const std::function<bool()>& enter, Duration attempt_limit, OnRequest on_request) {
  const std::lock_guard lock(mutex_);
  on_request_ = std::move(on_request);
  has_begun_ = true;
  for (std::size_t node = 0; node < nodes_.size(); ++node) {
    if (nodes_[node].logged) take(nodes_[node], *nodes_[node].logged);
    // The log has its own thread, because a restarted etcd takes part in elections long before it answers.
    if (reads_logs()) threads_.emplace_back([this, node](const std::stop_token& stop) { poll_log(stop, node); });
    if (!probe_.ask) continue;
    threads_.emplace_back([this, enter, node, attempt_limit](const std::stop_token& stop) {
      if (enter()) poll_probe(stop, node, attempt_limit);
    });
  }
}

void StatusWatch::request(std::size_t node) {
  std::unique_lock lock(mutex_);
  ++nodes_[node].requests;
  lock.unlock();
  requested_[node].notify_all();
}

void StatusWatch::poll(const std::stop_token& stop, std::size_t node, const std::function<Duration()>& sample) {
  std::uint64_t served = 0;
  const auto is_requested = [&] { return nodes_[node].requests > served; };
  std::unique_lock lock(mutex_);
  while (!stop.stop_requested()) {
    const bool was_requested = is_requested();
    served = nodes_[node].requests;
    lock.unlock();
    const Duration pause = sample();
    if (was_requested) on_request_.attempted();
    lock.lock();
    requested_[node].wait_for(lock, stop, pause, is_requested);
  }
}

void StatusWatch::poll_log(const std::stop_token& stop, std::size_t node) {
  poll(stop, node, [&] {
    const Instant began = steady_now();
    on_request_.read_log(node);
    const std::lock_guard lock(mutex_);
    nodes_[node].log_read = began;
    return probe_.interval;
  });
}

// A node that has forgotten its term learns it again with the first heartbeat, so a new daemon is asked more often.
void StatusWatch::poll_probe(const std::stop_token& stop, std::size_t node, Duration attempt_limit) {
  // A test of the suite requests the samples that it needs, and the others are a large part of its CPU time.
  const Duration least = on_request_.attempted ? std::chrono::milliseconds(125) : Duration();
  const Duration interval = std::max(probe_.interval, least);
  poll(stop, node, [&] { return ask_once(node, attempt_limit) || probe_.in_log ? interval : probe_.interval / 5; });
}

bool StatusWatch::ask_once(std::size_t index, Duration attempt_limit) {
  std::unique_lock lock(mutex_);
  Node& node = nodes_[index];
  if (!node.is_running) return false;
  const std::int64_t start = node.start;
  const NodeStatus known = node.last ? node.last->status : NodeStatus();
  lock.unlock();
  const Instant asked = steady_now();
  auto answer = probe_.ask(node.place, attempt_limit, false);
  const auto is_same = [](const NodeStatus& a, const NodeStatus& b) { return a.role == b.role && a.term == b.term; };
  // A server may read its role and its term at different moments, so a new claim to lead has to be repeated.
  if (answer && answer.value().leads() && !is_same(answer.value(), known) && !probe_.in_log) {
    const auto again = probe_.ask(node.place, attempt_limit, false);
    if (!again || !is_same(again.value(), answer.value())) return false;
  }
  lock.lock();
  if (answer && node.start == start && node.is_running) {
    NodeStatus& status = answer.value();
    node.answer = status;
    node.asked = asked;
    has_seen_leader_ = has_seen_leader_ || status.leads();
    if (probe_.in_log) {
      status.role = node.logged ? node.logged->role : "";
      status.term = node.logged ? node.logged->term : std::nullopt;
    }
    take(node, std::move(status));
  }
  return node.last.has_value();
}

void StatusWatch::read_line(std::size_t node, std::string_view line) {
  auto status = probe_.in_log ? probe_.in_log(line) : std::nullopt;
  if (!status) return;
  const std::lock_guard lock(mutex_);
  nodes_[node].logged = status;
  if (has_begun_) take(nodes_[node], std::move(*status));
}

void StatusWatch::take(Node& node, NodeStatus status) {
  constexpr Duration time_to_settle = std::chrono::milliseconds(1100);  // a little more than RaftInvariants asks for
  const Instant now = steady_now();
  const NodeStatus* last = node.last ? &node.last->status : nullptr;
  const bool is_news = last == nullptr || last->role != status.role || last->term != status.term;
  const bool has_fallen = last != nullptr && last->commit && status.commit && *status.commit < *last->commit;
  // A line of the log has no commit index to compare the next one with.
  const bool hides_commit = last != nullptr && last->commit && !status.commit;
  if ((has_fallen || hides_commit) && !node.is_last_recorded) record_(*node.last);
  const bool is_first_commit = status.commit && (last == nullptr || !last->commit);
  const bool has_other_members = last != nullptr && !status.members.empty() && last->members != status.members;
  if (is_news) node.same_since = now;
  if (is_news || !node.first_progress) node.first_progress = progress_of(status);
  node.has_advanced = !is_news && (node.has_advanced || progress_of(status) > node.first_progress);
  const bool has_settled = now - node.same_since >= time_to_settle;
  node.is_last_recorded =
      is_news || has_fallen || is_first_commit || has_other_members || has_settled != node.has_settled;
  node.has_settled = has_settled;
  node.last = SystemEvent{.kind = SystemEvent::Kind::status,
                          .nodes = {node.place.name},
                          .time = now,
                          .excuse = node.excuse,
                          .status = std::move(status),
                          .start = node.start,
                          .wipes = node.wipes};
  has_samples_ = true;
  if (node.is_last_recorded) record_(*node.last);
}

void StatusWatch::restart(std::size_t index, bool is_wiped) {
  const std::lock_guard lock(mutex_);
  Node& node = nodes_[index];
  node.wipes += is_wiped && node.start > 0 ? 1 : 0;
  ++node.start;
  node.is_running = false;
  node.excuse.clear();
  node.logged.reset();
  node.last.reset();
  node.answer.reset();
}

void StatusWatch::set_running(std::size_t node, bool is_running) {
  const std::lock_guard lock(mutex_);
  nodes_[node].is_running = is_running;
}

void StatusWatch::set_joining(std::size_t node, bool is_joining) {
  const std::lock_guard lock(mutex_);
  nodes_[node].is_joining = is_joining;
}

void StatusWatch::excuse(std::size_t node, std::string why) {
  const std::lock_guard lock(mutex_);
  nodes_[node].excuse = std::move(why);
}

bool StatusWatch::leads(std::size_t node) const {
  const std::lock_guard lock(mutex_);
  return nodes_[node].logged && nodes_[node].logged->leads();
}

std::vector<NodeName> StatusWatch::leaders() const {
  const std::lock_guard lock(mutex_);
  std::multimap<Instant, NodeName, std::greater<>> claims;
  for (const Node& node : nodes_) {
    if (node.is_running && node.last && node.last->status.leads()) claims.emplace(node.same_since, node.place.name);
  }
  std::vector<NodeName> names;
  for (const auto& claim : claims) names.push_back(claim.second);
  return names;
}

NodeView StatusWatch::view_of(const Node& node) const {
  NodeView view{.name = node.place.name, .is_up = node.is_running, .status = node.answer, .sampled = node.asked};
  view.is_joining = node.is_joining;
  if (!probe_.ask || (reads_logs() && !node.answer && node.logged)) {
    // What a log says holds until it says something else. Only a waiting message cannot bear the delay of reading it.
    view.status = node.logged;
    view.sampled = reads_logs() ? node.log_read : steady_now();
  } else if (reads_logs() && view.status && node.logged) {
    // The answer of etcd has the term of the last entry that it applied.
    view.status->role = node.logged->role;
    view.status->term = node.logged->term;
    view.sampled = std::min(node.asked, node.log_read);
  }
  return view;
}

std::vector<NodeView> StatusWatch::views() const {
  const std::lock_guard lock(mutex_);
  std::vector<NodeView> views;
  views.reserve(nodes_.size());
  for (const Node& node : nodes_) views.push_back(view_of(node));
  return views;
}

std::map<NodeName, bool> StatusWatch::roles() const {
  const std::lock_guard lock(mutex_);
  std::map<NodeName, bool> leads;
  for (const Node& node : nodes_) {
    if (node.is_running && node.last && !node.last->status.role.empty())
      leads[node.place.name] = node.last->status.leads();
  }
  return leads;
}

std::optional<std::int64_t> StatusWatch::progress(std::size_t node) const {
  const std::lock_guard lock(mutex_);
  return nodes_[node].last ? progress_of(nodes_[node].last->status) : std::nullopt;
}

void StatusWatch::count_progress_from_now() {
  const std::lock_guard lock(mutex_);
  for (Node& node : nodes_) {
    node.first_progress.reset();
    node.has_advanced = false;
  }
}

std::set<NodeName> StatusWatch::idle_nodes() const {
  const std::lock_guard lock(mutex_);
  std::set<NodeName> idle;
  for (const Node& node : nodes_) {
    const bool has_index = node.first_progress || (node.last && progress_of(node.last->status));
    if (has_index && !node.has_advanced) idle.insert(node.place.name);
  }
  return idle;
}

bool StatusWatch::has_seen_leader() const {
  const std::lock_guard lock(mutex_);
  return has_seen_leader_;
}

bool StatusWatch::has_samples() const {
  const std::lock_guard lock(mutex_);
  return has_samples_;
}

}  // namespace faultline::live
