// RegisterTrace follows one register through the events of a history, and finds the write that each read returned.
//
// A write is *known* once it was acknowledged or read. It is *current* until the invocation of its last right read, or
// at least until its own. If V was known while W was still current, W took effect after V. A read of V that begins
// after W is known has then missed W. With unique values these are all violations (the zones of Gibbons and Korach).
// With repeated values a read is wrong only if that holds for every write of its value, and it is evidence for later
// reads only if exactly one write remains.
#pragma once

#include <map>
#include <set>
#include <vector>

#include "checker/wrong_reads.hpp"
#include "problem.hpp"

namespace faultline::read_analysis {

// An EventIndex, or a moment before the history. `none` is later than every event.
using Position = std::int64_t;
inline constexpr Position at_start = -1;

// An array of positions that only rise, with queries in logarithmic time.
class PositionTree {
 public:
  explicit PositionTree(std::size_t size);
  void raise(std::size_t index, Position position);
  // The greatest position in [from, to), or at_start.
  [[nodiscard]] Position greatest(std::size_t from, std::size_t to) const;
  // The first index at or after `from` whose position is greater than `bound`, or `none`.
  [[nodiscard]] std::size_t first_above(std::size_t from, Position bound) const;

 private:
  std::size_t leaves_;
  std::vector<Position> nodes_;
};

class RegisterTrace {
 public:
  struct Write {
    OperationIndex operation = none;  // none for the initial value
    Value value;
    Position invoked = at_start, acknowledged = at_start;
    Position known = none, current = at_start, last_shown = at_start;
    OperationIndex known_by = none, current_by = none;
    std::uint32_t rank = none;  // its place in the order in which writes became known
  };
  struct Reading {
    std::uint32_t version = none;  // the latest write that it may have returned, as an argument for write()
    bool is_right = false;
    bool is_certain = false;  // it is right, and no other write can have been returned
  };

  // First name the writes, in order of invocation.
  explicit RegisterTrace(Value initial);
  void add_write(const Item& item, Value value);
  void add_failed_write(Value value) { failed_.insert(std::move(value)); }
  void start();

  // Then report the completions in their order. An operation that reads and writes reads first.
  // Only a write that began before `begun_by` can be what the read returned.
  Reading read(const Item& item, const Value& value, Position begun_by = none);
  // The same for a read that is stale by its version: it is no evidence of the order of writes, even if its value is right.
  Reading read_stale(const Item& item, const Value& value);
  // A `cas` was refused, so the register held another value than `expected`.
  void refuse(const Item& item, const Value& expected);
  void acknowledge(const Item& item);
  [[nodiscard]] const Write& write(std::uint32_t version) const { return writes_[version]; }

  // At last collect the wrong reads.
  [[nodiscard]] std::vector<WrongRead> finish() const;

 private:
  using ByKnown = std::set<std::pair<Position, std::uint32_t>, std::greater<>>;
  struct Miss {
    WrongRead wrong;
    Position invoked = at_start;
    std::size_t from = 0, to = 0;  // the ranks that hold the missed writes
  };

  void invoke_writes_before(Position position);
  void make_known(std::uint32_t version, const Item& by);
  [[nodiscard]] std::size_t known_before(Position position) const;
  // The first rank below `known` of a write that replaced this one, or `none`.
  [[nodiscard]] std::size_t first_successor(std::uint32_t version, std::size_t known) const;
  [[nodiscard]] std::uint32_t last_current(std::size_t known) const;
  [[nodiscard]] std::vector<std::uint32_t> possible_sources(const Value& value, std::size_t known,
                                                            Position begun_by = none) const;
  void note_miss(const Item& item, std::uint32_t version, std::size_t from, std::size_t to);

  std::vector<Write> writes_;
  std::set<Value> failed_;
  std::uint32_t invoked_ = 0;          // how many of the writes have begun
  std::map<Value, ByKnown> versions_;  // every value that is ever written, with the writes that have begun
  std::vector<std::uint32_t> ranked_;
  PositionTree current_{0};  // by rank
  std::vector<Miss> misses_;
};

}  // namespace faultline::read_analysis
