#include "versions.hpp"

#include <faultline/formats.hpp>

#include <algorithm>

#include "copier.hpp"

namespace faultline {

namespace {

class Versions {
 public:
  Versions(const History& history, bool with_keys) : history_(history), with_keys_(with_keys) {
    for (const std::string& f : history.functions()) versioned_.push_back(f == "read" || f == "write" || f == "cas");
  }

  // Whether every value has the shape, and one of them would be strange if it meant anything else.
  bool recognise() const {
    if (std::find(versioned_.begin(), versioned_.end(), true) == versioned_.end()) return false;
    bool evidence = false;
    for (EventIndex i = 0; i < history_.size(); ++i) {
      if (!concerns(i)) continue;
      const Value& value = history_.value(i);
      const bool invoked = history_.type(i) == EventType::invoke;
      if (value.is_null() && !(invoked && with_keys_)) continue;
      if (with_keys_ && !names_key(i)) return false;
      const Value& versioned = with_keys_ ? value.as_list()[1] : value;
      if (!versioned.is_pair()) return false;
      const Value& version = versioned.as_list()[0];
      const Value& bare = versioned.as_list()[1];
      const std::string& f = history_.functions()[history_.function(i)];
      if (!version.is_null() && (invoked || !version.is_integer())) return false;
      if (f == "cas" && !bare.is_pair()) return false;
      const bool was_asked_as_pair = !history_.value(history_.invoked(history_.operation_of(i))).is_null();
      evidence = evidence || (!version.is_null() && was_asked_as_pair) || (invoked && f == "read" && bare.is_null());
    }
    return evidence;
  }

  Rewritten unwrap() const {
    Copier copy(history_);
    for (EventIndex i = 0; i < history_.size(); ++i) {
      if (!concerns(i)) {
        copy.copy(i);
        continue;
      }
      Event event = history_.event(i);
      if (with_keys_) {
        event.key = history_.value(history_.invoked(history_.operation_of(i))).as_list()[0];
        if (!event.value.is_null()) event.value = Value(event.value).as_list()[1];
      }
      auto bare = unwrap_versioned(std::move(event));
      FL_ASSERT(bare.ok());
      copy.add(std::move(bare).value());
    }
    FL_ASSERT(!copy.refusal());
    return {copy.take(), with_keys_ ? "values are read as [key [version value]]: every invocation's version is nil"
                                    : "values are read as [version value]: every invocation's version is nil"};
  }

 private:
  [[nodiscard]] bool concerns(EventIndex i) const {
    return history_.process(i) >= 0 && (with_keys_ || versioned_[history_.function(i)]);
  }
  // [key …], with the key of the invocation.
  [[nodiscard]] bool names_key(EventIndex i) const {
    const Value& value = history_.value(i);
    const Value& asked = history_.value(history_.invoked(history_.operation_of(i)));
    return versioned_[history_.function(i)] && value.is_pair() && !value.as_list()[0].is_null() && asked.is_pair() &&
           value.as_list()[0] == asked.as_list()[0];
  }

  const History& history_;
  bool with_keys_;
  std::vector<bool> versioned_;  // by function
};

}  // namespace

std::optional<Rewritten> without_versions(const History& history, bool may_have_keys) {
  if (const Versions plain(history, false); plain.recognise()) return plain.unwrap();
  if (!may_have_keys || history.keys().size() > 1) return std::nullopt;
  if (const Versions with_keys(history, true); with_keys.recognise()) return with_keys.unwrap();
  return std::nullopt;
}

}  // namespace faultline
