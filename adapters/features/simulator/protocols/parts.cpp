#include "parts.hpp"

namespace faultline::protocols {

namespace {

// `draw` is told the number of the operation, from 1.
Workload paced(const SimRun& run, WorkloadInfo info, const std::function<Invocation(std::int64_t, Rng&)>& draw) {
  const Rng rng = Rng(run.seed).fork("workload");
  const auto next = [draw](std::int64_t& count, const Context&, Rng& its) { return std::optional(draw(++count, its)); };
  return {info, stagger(rng.fork("pace"), Duration(static_cast<std::int64_t>(1e9 / *run.rate)),
                        unfold<std::int64_t>(rng, 0, next))};
}

}  // namespace

bool had(const SimResult& result, std::initializer_list<std::string_view> kinds) {
  return std::ranges::any_of(result.done.decisions,
                             [&](const auto& decision) { return std::ranges::count(kinds, decision.fault.kind) > 0; });
}

// Some proposals of a key meet each other, and some come much later.
Workload proposals(const SimRun& run) {
  return paced(run, {"proposals", "consensus"}, [](std::int64_t number, Rng& rng) {
    const std::string key = text_of("x", (rng.chance(0.6) ? number : rng.between(0, number)) / 3);
    return rng.chance(0.15) ? Invocation{"learn", {}, key} : Invocation{"propose", number, key};
  });
}

Workload commits(const SimRun& run) {
  return paced(run, {"commits", "atomic-commit"}, [nodes = *run.nodes](std::int64_t number, Rng& rng) {
    if (number % 2 == 0) return Invocation{"decision", {}, text_of("t", rng.between(0, number / 2))};
    std::vector<Value> votes;
    while (votes.size() < nodes) votes.emplace_back(rng.chance(0.95));
    return Invocation{"vote", Value::list(std::move(votes)), text_of("t", number / 2)};
  });
}

Copies::Copies(Seat seat) : Replica(seat) {
  for (const Copy& copy : kept<Copy>()) copies_[copy.key] = copy;
  on<Query>([this](NodeIndex, const Query& query) { return copies_[query.key]; });
  on<Copy>([this](NodeIndex, const Copy& copy) {
    if (copy.version > copies_[copy.key].version) keep(copies_[copy.key] = copy);
    return Ack{};
  });
}

Copy Copies::newest_of(const Replies<Copy>& copies) {
  return std::ranges::max_element(copies, {}, [](const auto& reply) { return reply.second.version; })->second;
}

Participant::Participant(Seat seat) : Replica(seat) {
  for (const Decision& decision : kept<Decision>()) decisions_[decision.txn] = decision;
  on<Decision>([this](NodeIndex, const Decision& decision) { decide(decision); });
}

void Participant::serve(const Request& request) {
  if (request.f == "vote") return coordinate(request);
  answer(request, {decisions_.contains(request.key) ? decisions_[request.key].word() : Value()});
}

std::string Participant::summary() const {
  return text_of(std::ranges::count_if(decisions_, [](const auto& its) { return its.second.commits; }), " commits");
}

void Participant::decide(const Decision& decision) {
  if (decisions_.emplace(decision.txn, decision).second) keep(decision);
  claim("atomicity", text_of(decision.txn), decision.commits ? "committed" : "aborted");
}

std::optional<bool> Participant::decision_of(const Value& txn) const {
  return decisions_.contains(txn) ? std::optional(decisions_.at(txn).commits) : std::nullopt;
}

bool Participant::are_all_yes(const Replies<Vote>& votes) const {
  return std::ranges::count_if(votes, [](const auto& vote) { return vote.second.is_yes; }) == size();
}

}  // namespace faultline::protocols
