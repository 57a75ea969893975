// The checker's front door: is this history linearizable, per key, for this model?
//
// Pure and deterministic: time and cancellation are handed in, and a clock is read only for a time limit that comes
// without one. Threads are used only when options.threads > 1, in one file, and never change the result. See
// verdict.hpp for what comes back, certificate.hpp for how to make somebody else believe it.
#pragma once

#include <functional>
#include <memory>
#include <optional>
#include <span>
#include <string>
#include <string_view>
#include <type_traits>

#include <faultline/history.hpp>
#include <faultline/models.hpp>
#include <faultline/space.hpp>
#include <faultline/verdict.hpp>

namespace faultline {

enum class FailedCas : std::uint8_t { drop, observe };  // observe: a failed cas proves "value != expected"
enum class NilRead : std::uint8_t { value, unknown };   // unknown: a nil read matches anything

// What the ok completion of a write, put or cas holds: an answer that says nothing, or the value that was replaced.
// With `previous`, the changes of counter-with-total return the total before them.
enum class Returns : std::uint8_t { ignored, previous };

struct CheckProgress {
  std::size_t keys_total = 0, keys_valid = 0, keys_invalid = 0, keys_unknown = 0;
  std::uint64_t configurations = 0;
};

struct CheckOptions {
  Value initial;                           // see ModelOptions; of txn a value, or a map by key
  FailedCas failed_cas = FailedCas::drop;  // even then one with error "precondition-failed" is observed
  NilRead nil_read = NilRead::value;
  std::string engine = "auto";
  unsigned threads = 1;
  Duration time_limit = Duration::max();
  std::uint64_t memory_limit = UINT64_MAX;  // bytes the engines may hold at once
  // The time since the caller's budget began; called from any thread. Empty: `time_limit` counts from the call.
  std::function<Duration()> elapsed;
  std::function<bool()> cancelled;                     // polled as often as the clock
  std::function<void(const CheckProgress&)> progress;  // from the calling thread, at most some times a second
  bool stop_at_first = false;                          // leave further keys unknown once one is invalid
  bool certify = false;                                // keep the legal order of every valid key
  bool explain = true;                                 // shrink to a core and name the anomaly
  Duration explain_limit = std::chrono::seconds(20);   // a verdict that is found need not wait long for a smaller core
  Returns returns = Returns::ignored;
  bool least_first = false;               // of a priority queue
  std::optional<std::uint64_t> capacity;  // of a queue: the elements it holds at most
  std::string consistency;  // the level that has to hold (isolation.hpp, consistency.hpp); empty: the strictest
  // Explaining also ends after ten times the duration of the search, or after a second if that is longer.
  bool explain_briefly = false;
};

// Every model by name: register, cas-register, kv, mutex, set, counter, fifo-queue, unordered-queue, stack,
// priority-queue, unique-ids, append-list, fenced-mutex, fencing, lease, bank, multi-register, bank-total, consensus,
// atomic-commit, bank-overdraft, bank-total-overdraft. check() also takes txn (isolation.hpp), mvcc (mvcc.hpp) and
// the convergence_models (consistency.hpp).
std::span<const std::string_view> model_names();
// The model that Elle, Jepsen or Maelstrom means by a name: txn for list-append. Any other name is returned as it is.
std::string_view canonical_model(std::string_view name);

// Judges with a model of the catalogue. The error is bad_input: unknown model or engine, an f the model does not know, a cas that is
// no pair, …; it names the line and says what is known. A history without operations of clients is unknown
// ("nothing to judge"), and so is one of which no answer could have been a violation; see tested.hpp.
Result<Verdict> check(const History& history, std::string_view model, const CheckOptions& options = {});
Result<Verdict> check(const History& history, const AnyModel& model, const CheckOptions& options = {});

// A model of one's own, its type forgotten.
struct CustomModel {
  std::string name = "custom";
  std::function<bool(std::string_view f)> accepts;  // empty: everything
  std::function<std::unique_ptr<Space>()> make_space;
};
Result<Verdict> check(const History& history, const CustomModel& model, const CheckOptions& options = {});

namespace detail {

template <class Member, class Class>
Class* class_of(Member Class::*);
template <class M, class... Kinds>
constexpr bool is_one_of(const std::variant<Kinds...>* /*kinds*/) {
  return (std::is_same_v<M, Kinds> || ...);
}

// A class that derives from a model of the catalogue is that model only as long as it keeps its rules.
template <class M>
concept DeclaresRules =
    std::is_same_v<decltype(class_of(&M::step)), M*> || std::is_same_v<decltype(class_of(&M::init)), M*>;
template <class M>
concept OfCatalogue =
    is_one_of<M>(static_cast<const AnyModel*>(nullptr)) || (std::is_constructible_v<AnyModel, M> && !DeclaresRules<M>);

// An AnyModel or a CustomModel, with a copy of the model.
template <Model M>
auto erased(const M& model) {
  if constexpr (OfCatalogue<M>) {
    return AnyModel(model);
  } else {
    const auto kept = std::make_shared<const M>(model);
    CustomModel custom;
    custom.make_space = [kept] { return std::make_unique<ModelSpace<M>>(*kept); };
    if constexpr (Accepting<M>) custom.accepts = [kept](std::string_view f) { return kept->accepts(f); };
    if constexpr (requires { std::string(model.name); }) {
      custom.name = std::string(model.name);
    } else if constexpr (requires { std::string(model.name()); }) {
      custom.name = std::string(model.name());
    }
    return custom;
  }
}

Result<Verdict> check_model(const History& history, const AnyModel& model, const CheckOptions& options);
Result<Verdict> check_model(const History& history, const CustomModel& model, const CheckOptions& options);

}  // namespace detail

// Judges with any model, of the catalogue or one's own; bad input is unknown, with the error as reason.
template <Model M>
Verdict check_linearizable(const M& model, const History& history, const CheckOptions& options = {}) {
  auto verdict = detail::check_model(history, detail::erased(model), options);
  if (verdict) return std::move(verdict).value();
  Verdict refused_input;
  refused_input.reason = verdict.error().to_string();
  return refused_input;
}

}  // namespace faultline
