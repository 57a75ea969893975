#include <faultline/sim/group.hpp>

#include <algorithm>

namespace faultline::sim {

namespace {

class RequestClient final : public Client {
 public:
  RequestClient(ClientSurroundings& world, Duration timeout, std::uint64_t& last_id)
      : world_(world), timeout_(timeout), last_id_(last_id) {}

  void perform(const Event& invocation) override {
    event_ = invocation;
    request_ = {invocation.f, invocation.key, invocation.value, request_.session, ++last_id_};
    world_.send(encode(request_));
    world_.wake_at(world_.now() + timeout_);
  }
  void receive(std::string bytes) override {
    const auto [id, answer] = decode<std::pair<std::uint64_t, Answer>>(bytes);
    if (id != request_.id) return;
    if (!answer.session.empty()) request_.session = answer.session;
    if (answer.error.empty()) event_.value = answer.value;
    end(answer.error.empty() ? EventType::ok : EventType::fail, answer.error);
  }
  void refused() override { end(EventType::fail, "connection refused"); }
  void broken() override { end(EventType::info, "connection lost"); }
  void wake() override {
    world_.hang_up();
    end(EventType::info, "timeout");
  }

 private:
  void end(EventType type, const std::string& error) {
    if (std::exchange(request_.id, 0) == 0) return;
    world_.wake_at(Instant::max());
    event_.type = type == EventType::info && request_.reads() ? EventType::fail : type;
    world_.complete(error.empty() ? event_ : event_.with("error", error));
  }

  ClientSurroundings& world_;
  Duration timeout_;
  std::uint64_t& last_id_;
  Event event_;
  Request request_;
};

}  // namespace

Group::Group(const SimRun& run, Make make, Look look)
    : run_(run), make_(std::move(make)), look_(std::move(look)), replicas_(*run.nodes), journal_bytes_(*run.nodes) {}

Result<std::unique_ptr<Daemon>> Group::boot(Surroundings& surroundings) {
  std::unique_ptr<Replica> replica = make_({surroundings, *this});
  replicas_[surroundings.node()] = replica.get();
  return std::unique_ptr<Daemon>(std::move(replica));
}

std::unique_ptr<Client> Group::client(Process, ClientSurroundings& surroundings) {
  return std::make_unique<RequestClient>(surroundings, *run_.operation_timeout, last_id_);
}

std::optional<Violation> Group::after_step(NodeIndex) {
  return run_.detectors != Detectors::all ? std::nullopt : violation_ ? violation_ : look_(*this);
}

Liveness Group::converge(SimWorld& world) {
  constexpr Duration bound = 300 * usual_timeout;
  std::vector<NodeIndex> all;
  while (all.size() < replicas_.size()) all.push_back(static_cast<NodeIndex>(all.size()));
  if (const auto healed = world.heal_core(all); !healed)
    return {.kind = Liveness::Kind::excused, .text = healed.error().message};
  Liveness liveness{.kind = Liveness::Kind::failed, .core = world.nodes()};
  for (; liveness.took < bound; liveness.took += usual_timeout) {
    if (!world.run_until(world.now() + usual_timeout)) return {};
    if (std::ranges::count(replicas_, nullptr) > 0)
      return {.kind = Liveness::Kind::excused, .text = "a node stays down"};
    const auto other = std::ranges::find_if(
        all, [&](NodeIndex node) { return replicas_[node]->summary() != replicas_[0]->summary(); });
    if (other == all.end()) return {Liveness::Kind::converged, liveness.core, liveness.took};
    liveness.text = text_of(to_text(bound), " after all was healed, n1 has ", replicas_[0]->summary(), " and ",
                            world.name(*other), " has ", replicas_[*other]->summary());
  }
  return liveness;
}

void Group::conclude(SimResult& result) const {
  for (const auto& [subject, line] : steps_) {
    if (subject.empty() || subject == wrong_subject_) result.trace.push_back(line);
  }
}

Result<void> wide_area(SimRun& run, Drawing& drawing) {
  using std::chrono::milliseconds;
  drawing.drift = 0.05;
  if (run.world) return {};
  Rng rng = Draw(run.seed).stream("wide area");
  run.world.emplace().network = {
      .delay = milliseconds(rng.between(1, 4)), .jitter = milliseconds(1), .streams = rng.chance(0.5)};
  return {};
}

}  // namespace faultline::sim
