// Naming an anomaly: from the facts about a key to a class and its sentence.
//
// A class is named only if its premise holds: a property of the recorded operations from which alone it follows that no
// legal order exists. Premises are checked against everything recorded for the key, not only the core, so that "nobody
// wrote it" means nobody. Each premise is written as a comment beside its check. The sentence then says part of the
// premise, never a guess about the cause.
#pragma once

#include <optional>
#include <string>
#include <string_view>

#include "explain/facts.hpp"
#include "explain/model_view.hpp"

namespace faultline {

struct Naming {
  std::string name;  // the class
  std::string sentence;
  OperationIndex culprit = none;
  OperationIndex contradicted = none;
  std::optional<Duration> gap;
  std::optional<std::pair<EventIndex, EventIndex>> overlap;
  bool is_culprit_certain = true;  // see Anomaly
};

// None if no premise holds, if the history has functions that the premises do not know, or if the facts' time is over.
std::optional<Naming> classify(const Facts& facts, const ModelView& model);

// The parts, by kind of object; each REQUIRES a model of that kind. `initial` is as in ModelOptions.
std::optional<Naming> classify_register(const Facts& facts, const Value& initial);
std::optional<Naming> classify_append(const Facts& facts, const Value& initial);
std::optional<Naming> classify_mutex(const Facts& facts, const Value& initial);
std::optional<Naming> classify_set(const Facts& facts, const Value& initial);
std::optional<Naming> classify_counter(const Facts& facts, const Value& initial);
std::optional<Naming> classify_fifo_queue(const Facts& facts, const Value& initial);
std::optional<Naming> classify_unordered_queue(const Facts& facts, const Value& initial);
std::optional<Naming> classify_stack(const Facts& facts, const Value& initial);
std::optional<Naming> classify_priority_queue(const Facts& facts, const ModelView& model);
std::optional<Naming> classify_unique_ids(const Facts& facts, const Value& initial);
std::optional<Naming> classify_append_list(const Facts& facts, const Value& initial);
std::optional<Naming> classify_fenced_mutex(const Facts& facts, const Value& initial);
// Tokens alone, whoever holds the lock.
std::optional<Naming> classify_tokens(const Facts& facts, const Value& initial);
std::optional<Naming> classify_lease(const Facts& facts);

// "Client 1 read 1 (line 6), although write 2 by client 0 (line 4) had completed 1 ms before the read began."
std::string stale_read_sentence(const Facts& facts, const Fact& read, const Fact& write);
// "Client 1 read 2 (line 5); 1 ms later client 2 read the older 1 (line 7)."
std::string inversion_sentence(const Facts& facts, const Fact& newer, const Fact& older);

}  // namespace faultline
