#include <faultline/isolation.hpp>

#include <array>

namespace faultline {

std::span<const Level> levels() {
  using enum Level::Rule;
  using enum Level::Timing;
  static constexpr Level all[] = {
      {"strict-serializable", serial, strict, "equivalent to a serial order that respects real time"},
      {"session-serializable", serial, session, "equivalent to a serial order that respects each client's order"},
      {"serializable", serial, any, "equivalent to a serial order; reads are of single keys, not of predicates"},
      {"repeatable-read", serial, any, "Adya's PL-2.99, which without predicates is serializable"},
      {"strict-snapshot-isolation", snapshot, strict,
       "snapshot isolation, where a snapshot includes every transaction that completed earlier"},
      {"session-snapshot-isolation", snapshot, session,
       "snapshot isolation, where a snapshot includes its client's earlier transactions"},
      {"snapshot-isolation", snapshot, any,
       "each transaction reads one snapshot, and no two concurrent ones write the same key"},
      {"causal", causal, session, "each transaction sees every write that causally precedes it"},
      {"session-read-atomic", atomic, session, "read atomic, and each transaction sees its client's earlier writes"},
      {"read-atomic", atomic, any, "a transaction that sees one write of another sees all of them"},
      {"read-your-writes", read_your_writes, any, "a client reads nothing older than its last write to that key"},
      {"monotonic-reads", monotonic_reads, any, "a client reads nothing older than its last read of that key"},
      {"strict-read-committed", committed, strict, "read committed, in an order that respects real time"},
      {"session-read-committed", committed, session, "read committed, in an order that respects each client's order"},
      {"monotonic-writes", monotonic_writes, any, "a client's writes to a key take effect in their order"},
      {"writes-follow-reads", writes_follow_reads, any, "a client's write comes after what it last read of that key"},
      {"read-committed", committed, any, "Adya's PL-2: each transaction reads only its own writes and committed ones"},
      {"strict-read-uncommitted", uncommitted, strict, "read uncommitted, in an order that respects real time"},
      {"session-read-uncommitted", uncommitted, session,
       "read uncommitted, in an order that respects each client's order"},
      {"read-uncommitted", uncommitted, any,
       "Adya's PL-1: all lists show one order of the writers, and no element twice"}};
  return all;
}

const Level* find_level(std::string_view name) {
  // Adya's and Elle's names for the same levels.
  constexpr std::pair<std::string_view, std::string_view> aliases[] = {
      {"PL-1", "read-uncommitted"},    {"PL-2", "read-committed"},
      {"PL-2.99", "repeatable-read"},  {"PL-3", "serializable"},
      {"PL-SI", "snapshot-isolation"}, {"PL-SS", "strict-serializable"},
      {"1SR", "serializable"},         {"strict-1SR", "strict-serializable"},
      {"causal-cerone", "causal"}};
  std::string own(name);
  for (const auto& [alias, level] : aliases) {
    if (alias == name) own = level;
  }
  if (own.starts_with("strong-")) own = own.starts_with("strong-session-") ? own.substr(7) : "strict" + own.substr(6);
  for (const Level& level : levels()) {
    if (level.name == own) return &level;
  }
  return nullptr;
}

bool implies(const Level& stronger, const Level& weaker) {
  if (stronger.timing < weaker.timing) return false;
  if (stronger.rule == weaker.rule) return true;
  const Level::Rule rule = stronger.rule > Level::serial ? Level::committed : stronger.rule;
  if (weaker.rule <= Level::serial) return rule >= weaker.rule;
  const Level::Rule needed = weaker.rule == Level::read_your_writes  ? Level::atomic
                             : weaker.rule == Level::monotonic_reads ? Level::causal
                                                                     : Level::committed;
  return stronger.timing != Level::any && rule >= needed;
}

std::string_view to_string(Dependency::Kind kind) {
  return std::array{"ww", "wr", "rw", "session", "real-time", "known"}[kind];
}

// Of refutations that of the weakest level, which says most.
const LevelProof* Isolation::proof_of(const Level& level) const {
  const LevelProof* found = nullptr;
  for (const LevelProof& proof : proofs) {
    const Level* its = find_level(proof.level);
    if (its == nullptr || !(proof.refutation ? implies(level, *its) : implies(*its, level))) continue;
    if (found == nullptr ||
        (proof.refutation && !implies(*its, *find_level(found->level)) && implies(*find_level(found->level), *its)))
      found = &proof;
  }
  return found;
}

}  // namespace faultline
