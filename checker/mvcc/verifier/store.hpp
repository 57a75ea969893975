// Store: a plain multi-version store that follows a script, and throws Mismatch where a reply differs from it. Pure.
//
// The caller says what made each revision that has no acknowledged write. Only a refutation may leave that open, with
// pass_unknown(). Keys are then *loose* until they are written or read again: whatever a reply says is believed.
#pragma once

#include <faultline/mvcc.hpp>

#include "script.hpp"

namespace faultline::mvcc::verifier {

class Store {
 public:
  // `journal`, if given, gets every state of every key, with the revision of a delete as its `mod`.
  explicit Store(const Script& script, std::vector<std::vector<KeyValue>>* journal = nullptr)
      : script_(script), evidence_(script.evidence), all_(evidence_.all), journal_(journal), slots_(all_.keys.size()) {}

  // Follows the script up to the next revision without an acknowledged write, and returns it. 0 at the end.
  Revision next_unowned();

  // Each of these makes that revision. The last two go on up to `limit`, or until the script has something to check.
  void run(const MvccProof::Cause& cause);
  void pass_foreign(Revision limit);
  void pass_unknown(Revision limit);

  [[nodiscard]] std::size_t position() const { return next_; }

 private:
  struct Slot {
    KeyValue value;  // `write` is none while the key is absent. `create` and `version` are 0 after a loose state.
    Revision known_at = first_revision;
  };

  void skip_quiet(Revision limit);
  void begin_revision();
  void end_revision();
  void run_acknowledged(const Request& request);
  void run_request(const MvccProof::Cause& cause);
  void end_lease(LeaseId lease);
  void put(WriteId id);
  void erase(KeyRange keys);
  void change(const KeyValue& now);
  void forget(KeyId key);
  void observe(const Happening& happening);
  void compare(const KeyValue& shown);
  void compare(const RequestStep& step);
  void compare_conditions(const Request& request, bool took_else) const;
  void expect_absent(KeyId key, std::string_view what);
  [[nodiscard]] bool is_loose(KeyId key) const { return last_unknown_ > slots_[key].known_at; }
  [[nodiscard]] std::vector<KeyId> possibly_live(KeyRange keys) const;
  [[nodiscard]] const std::set<KeyId>& keys_of(LeaseId lease) const;

  const Script& script_;
  const Evidence& evidence_;
  const Operations& all_;
  std::vector<std::vector<KeyValue>>* journal_;

  std::size_t next_ = 0;  // of the happenings
  Revision revision_ = first_revision, last_unknown_ = first_revision;
  std::vector<Slot> slots_;  // by key
  std::set<KeyId> live_;
  std::set<WatchId> watching_;
  std::set<OperationIndex> used_;
  std::set<LeaseId> ended_;

  // While a revision is made: how many watches got the put (false) or delete (true) of a key that is yet to happen.
  std::map<std::pair<KeyId, bool>, std::int64_t> delivered_;
  bool may_have_changed_ = false;
};

}  // namespace faultline::mvcc::verifier
