// Viewstamped Replication (Liskov and Cowling, "Viewstamped Replication Revisited", 2012, §4), with the paper's names. The log is in memory alone.
//
// Two departures, without which it loses data: the view number is on disk, so that nobody recovers into a view that it has left, nor has to wait
// for a quorum of StartViewChange (Michael et al., DISC 2017); and state transfer replaces a log in one step, instead of cutting it first.
#include "parts.hpp"

namespace faultline::protocols::viewstamped {
namespace {

using Number = std::uint64_t;

struct State {
  Number view = 0, last_normal = 0, commit = 0;
  std::vector<Request> log;
  FL_MESSAGE(StartView, view, last_normal, commit, log)
};
// Without a request it is the paper's Commit.
struct Prepare {
  Number view = 0, op = 0, commit = 0;
  std::optional<Request> request;
  FL_MESSAGE(Prepare, view, op, commit, request)
};
struct PrepareOk {
  Number view = 0, op = 0;
  FL_MESSAGE(PrepareOk, view, op)
};
struct StartViewChange {
  Number view = 0;
  FL_MESSAGE(StartViewChange, view)
};
struct DoViewChange {
  State state;
  FL_MESSAGE(DoViewChange, state)
};
struct GetState {
  Number view = 0;
  FL_MESSAGE(GetState, view)
};
struct Recovery {
  Number view = 0;
  FL_MESSAGE(Recovery, view)
};
struct RecoveryResponse {
  State state;
  FL_MESSAGE(RecoveryResponse, state)
};

class Node final : public Replica {
 public:
  explicit Node(Seat seat) : Replica(seat), is_recovering_(world.boot() > 1) {
    for (const StartViewChange& change : kept<StartViewChange>()) state_.view = state_.last_normal = change.view;
    become(is_recovering_ ? "recovering" : self() == 0 ? "leader" : "follower");
    on<Prepare>([this](NodeIndex, const Prepare& prepare) { back_up(prepare); });
    on<PrepareOk>([this](NodeIndex from, const PrepareOk& ok) { count(from, ok); });
    on<StartViewChange>([this](NodeIndex, const StartViewChange& change) { change_view(change.view); });
    on<DoViewChange>([this](NodeIndex from, const DoViewChange& change) { collect(from, change.state); });
    on<GetState>([this](NodeIndex from, const GetState&) { leads() ? send(from, state_) : void(); });
    on<State>([this](NodeIndex, const State& state) {
      if (!is_recovering_ && state.view >= state_.view && rank(state) > rank(state_)) adopt(state);
    });
    on<Recovery>([this](NodeIndex, const Recovery& recovery) {
      change_view(recovery.view);
      return is_normal() ? std::optional(RecoveryResponse{leads() ? state_ : State{state_.view}}) : std::nullopt;
    });
    every(timeout / 2, [this] {
      if (is_recovering_) return recover();
      leads()          ? send(everybody, Prepare{state_.view, state_.log.size(), state_.commit})
      : ++silence_ > 3 ? change_view(state_.view + 1)
                       : void();
    });
  }

  void serve(const Request& request) override {
    if (!leads()) return forward(primary_of(state_.view), request);
    state_.log.push_back(request);
    send(everybody, Prepare{state_.view, state_.log.size(), state_.commit, request});
  }

 private:
  [[nodiscard]] NodeIndex primary_of(Number view) const { return static_cast<NodeIndex>(view % size()); }
  [[nodiscard]] bool is_normal() const { return !is_recovering_ && state_.last_normal == state_.view; }
  static std::pair<Number, Number> rank(const State& state) { return {state.last_normal, state.log.size()}; }

  void back_up(const Prepare& prepare) {
    if (is_recovering_ || prepare.view < state_.view) return;
    silence_ = 0;
    const bool is_in_view = prepare.view == state_.last_normal;
    if (is_in_view && prepare.request && prepare.op == state_.log.size() + 1) state_.log.push_back(*prepare.request);
    if (!is_in_view || prepare.op > state_.log.size()) return send(primary_of(prepare.view), GetState{prepare.view});
    send(primary_of(prepare.view), PrepareOk{prepare.view, prepare.op});
    execute(prepare.commit);
  }

  void count(NodeIndex from, const PrepareOk& ok) {
    if (!leads() || ok.view != state_.view) return;
    prepared_[from] = std::max(prepared_[from], ok.op);
    if (std::cmp_greater_equal(std::ranges::count_if(prepared_, [&](const auto& its) { return its.second >= ok.op; }),
                               majority()))
      execute(ok.op);
  }

  void execute(Number commit) {
    for (; state_.commit < std::min<Number>(commit, state_.log.size()); ++state_.commit) {
      const Request& request = state_.log[state_.commit];
      claim("agreement", text_of("operation ", state_.commit + 1), command_text(request));
      const Answer result = store_.apply(request);
      if (leads()) answer(request, result);
    }
  }

  void change_view(Number view) {
    if (is_recovering_ || view <= state_.view) return;
    keep(StartViewChange{state_.view = view});
    become("candidate");
    silence_ = 0;
    offered_.clear();
    send(everybody, StartViewChange{view});
    send(primary_of(view), DoViewChange{state_});
  }

  void collect(NodeIndex from, const State& theirs) {
    change_view(theirs.view);
    if (is_recovering_ || is_normal() || theirs.view != state_.view) return;
    offered_[from] = theirs;
    if (offered_.size() < majority()) return;
    const auto best = std::ranges::max_element(offered_, {}, [](const auto& offer) { return rank(offer.second); });
    tell("", "starts view ", state_.view, " with the ", best->second.log.size(), " operations that ", name(best->first),
         " has from view ", best->second.last_normal);
    adopt(best->second);
    send(everybody, state_);
  }

  void adopt(const State& state) {
    if (state.view > state_.view) keep(StartViewChange{state.view});
    state_ = {state.view, state.view, state_.commit, state.log};
    is_recovering_ = false;
    silence_ = 0;
    prepared_.clear();
    execute(state.commit);
    become(primary_of(state.view) == self() ? "leader" : "follower");
  }

  // The call is the paper's nonce.
  void recover() {
    call<RecoveryResponse>(
        everybody, Recovery{state_.view}, size() - 1, [this](const Replies<RecoveryResponse>& responses) {
          Number view = state_.view;
          for (const auto& [from, response] : responses) view = std::max(view, response.state.view);
          const auto primary = responses.find(primary_of(view));
          if (!is_recovering_ || responses.size() < majority() || primary == responses.end() ||
              primary->second.state.view != view)
            return;
          tell("", "recovers ", primary->second.state.log.size(), " operations from ", name(primary->first));
          adopt(primary->second.state);
        });
  }

  State state_;
  bool is_recovering_;
  int silence_ = 0;
  std::map<NodeIndex, Number> prepared_;
  std::map<NodeIndex, State> offered_;
  KeyValues store_;
};

}  // namespace

Target target() {
  return {.name = "viewstamped",
          .system = group_of<Node>(),
          .frames = {"Prepare", "DoViewChange", "StartView"},
          .draw = wide_area};
}

}  // namespace faultline::protocols::viewstamped
