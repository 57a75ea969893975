// KeyTimeline: everything that some operations state about one key, as constraints on its life from revision to
// revision.
//
// A statement pins the key's state at a revision, demands a put or a delete, or forbids one in a span of revisions. One
// forward pass carries what is known along, and finds where the statements contradict each other. It builds no log and
// knows no classes, so it shares no reasoning with the checker. Linear in the evidence, but for a logarithm.
#pragma once

#include "evidence.hpp"

namespace faultline::mvcc::verifier {

class KeyTimeline {
 public:
  // Statements that count only for the classes that are about them.
  enum class Extra : std::uint8_t { nothing, bookmarks, deadlines, missing_previous };

  struct State {
    std::optional<bool> is_present;
    std::optional<std::int64_t> write, mod, create, version, lease;
  };

  KeyTimeline(const Evidence& evidence, KeyId key, Extra extra);

  [[nodiscard]] bool is_contradictory() const { return is_contradictory_; }
  [[nodiscard]] State at(Revision revision) const;
  [[nodiscard]] bool may_be_put_at(Revision revision) const;

 private:
  // A revision at which a statement applies, or the one after it, or one at which a ban begins or ends. Its state and
  // its bans hold until the next point.
  struct Point {
    State state;
    bool is_put = false, is_delete = false;
    std::int64_t bans_on_puts = 0,
                 bans_on_deletes = 0;  // how many more begin here than end; after solve(): their number
  };

  void add_transaction(OperationIndex o);
  void add_results(const Request& request);
  void add_response(const WatchResponse& response, OperationIndex poll, WatchPositions::Place& place);
  void add_shown(const KeyValue& shown, Revision at);
  void add_delete(Revision revision);
  void pin(Revision revision, const State& state);
  void ban(Revision first, Revision last, bool puts, bool deletes);
  void merge(State& into, const State& from);
  void solve();
  [[nodiscard]] State carried(const State& before, const Point& rules) const;

  const Evidence& evidence_;
  const Operations& all_;
  const KeyId key_;
  const Extra extra_;
  bool may_change_unseen_;
  bool is_contradictory_ = false;
  std::map<Revision, Point> points_;
};

}  // namespace faultline::mvcc::verifier
