// The steps of transactions, [["r", k, v], ["w", k, v], ["append", k, v]], as bytes. Pure; not installed.
//
//   step   = tag key [value | count size element…]      the tag is kind + 4 × form; size counts the bytes of the elements
//   number = seven bits a byte, the lowest first
//
// Keys, values and elements are *tokens*: twice a whole number from 0, or an odd number that a StepReader has given to anything else.
// Equal lists have equal bytes, and a prefix of a list is a prefix of its bytes.
#pragma once

#include <unordered_map>

#include <faultline/history.hpp>

namespace faultline::txn {

using Token = std::uint64_t;

struct Step {
  enum Kind : std::uint8_t { read, write, append };
  enum Form : std::uint8_t { nothing, one, list };
  Kind kind = read;
  Form form = nothing;
  std::uint32_t count = 0;  // of a list
  Token key = 0, value = 0;
  std::string_view elements;
};

inline constexpr std::size_t longest_number = 10;

inline char* put_number(char* out, std::uint64_t number) {
  for (; number >= 0x80; number >>= 7) *out++ = static_cast<char>(number | 0x80);
  *out++ = static_cast<char>(number);
  return out;
}

inline void put_number(std::string& out, std::uint64_t number) {
  for (; number >= 0x80; number >>= 7) out += static_cast<char>(number | 0x80);
  out += static_cast<char>(number);
}

[[gnu::always_inline]] inline std::uint64_t take_number(std::string_view& bytes) {
  std::uint64_t number = 0;
  for (unsigned shift = 0;; shift += 7) {
    const auto byte = static_cast<unsigned char>(bytes.front());
    bytes.remove_prefix(1);
    number |= std::uint64_t{byte & 0x7fU} << shift;
    if (byte < 0x80) return number;
  }
}

[[gnu::always_inline]] inline Step take_step(std::string_view& bytes) {
  const auto tag = take_number(bytes);
  Step step{
      .kind = static_cast<Step::Kind>(tag % 4), .form = static_cast<Step::Form>(tag / 4), .key = take_number(bytes)};
  if (step.form == Step::one) step.value = take_number(bytes);
  if (step.form == Step::list) {
    step.count = static_cast<std::uint32_t>(take_number(bytes));
    const std::size_t size = take_number(bytes);
    step.elements = {bytes.data(), size};
    bytes.remove_prefix(size);
  }
  return step;
}

std::vector<Step> steps_in(std::string_view bytes);
std::vector<Token> elements_in(std::string_view bytes);
void put_step(std::string& out, const Step& step);
// `others`: what odd tokens stand for.
Value unpacked(std::string_view bytes, std::span<const Value> others = {});

// Numbers tokens from 0, as they come.
class TokenNumbers {
 public:
  std::uint32_t operator()(Token token) {
    // A table serves those that are small beside their number.
    if (token >= table_.size() && token < 64 + 16 * std::uint64_t{count_} && large_.empty())
      table_.resize(2 * token + 16, none);
    std::uint32_t& number = token < table_.size() ? table_[token] : large_.try_emplace(token, none).first->second;
    return number != none ? number : number = count_++;
  }

 private:
  std::vector<std::uint32_t> table_;
  std::unordered_map<Token, std::uint32_t> large_;
  std::uint32_t count_ = 0;
};

// The steps of every operation of a history, which outlives it and does not grow meanwhile.
class StepReader {
 public:
  // `initial`: nil, the first value of every register (or, if it is a list, of every list), or a map by key.
  // Bad input, with its line: an operation that is no transaction, or whose completion contradicts its invocation.
  static Result<StepReader> of(const History& history, const Value& initial);

  [[nodiscard]] const History& history() const { return *history_; }
  // As completed if it is ok. Else as invoked, or as completed if that lists more writes; its reads say nothing then.
  // A read of a list is without the list's initial elements.
  [[nodiscard]] std::string_view steps(OperationIndex o) const {
    const std::string_view packed = initials_.empty() ? history_->packed(events_[o]) : std::string_view();
    return !packed.empty() ? packed : std::string_view(own_).substr(own_ends_[o], own_ends_[o + 1] - own_ends_[o]);
  }
  [[nodiscard]] Outcome outcome(OperationIndex o) const { return outcomes_[o]; }
  [[nodiscard]] bool is_ok(OperationIndex o) const { return outcomes_[o] == Outcome::ok; }
  // Whether a register was read before anybody wrote it.
  [[nodiscard]] bool saw_beginning(const Step& read) const {
    return read.form == Step::nothing || (!initials_.empty() && is_initial(read));
  }
  // Whether a read found the initial value of its key missing. Such a step reads one value that no step can write.
  [[nodiscard]] bool lost_initial(const Step& read) const { return read.form == Step::one && read.value == missing_; }
  // Null if the key begins empty.
  [[nodiscard]] Value initial_of(Token key) const;
  // The elements of a read of a list, with the initial ones.
  [[nodiscard]] std::vector<Token> recorded_elements(const Step& read) const;
  [[nodiscard]] Value value_of(Token token) const;
  [[nodiscard]] Value value_of(std::string_view steps) const;
  [[nodiscard]] std::optional<Token> find(const Value& value) const;
  // "line 12", or "event 11" where there are no lines.
  [[nodiscard]] std::string place(OperationIndex o) const;
  // Bad input at that place.
  [[nodiscard]] Error error_at(OperationIndex o, std::string problem, std::string remedy) const;

 private:
  struct Initial {
    Value value;
    Token token = 0;            // of a register
    std::string elements = {};  // of a list
  };

  Token token_of(const Value& value);
  [[nodiscard]] bool is_initial(const Step& read) const;
  // In initial.cpp. Rewrites all steps into own_.
  Result<void> apply_initial(const Value& initial);
  [[nodiscard]] Step relative_to_initial(Step step) const;
  // What is wrong with it; empty: nothing.
  std::string add(OperationIndex o);
  std::string add_step(const Value& step, const Value& object);
  void add_insert(const Value& key, const Value& ids);

  const History* history_ = nullptr;
  std::vector<EventIndex> events_;  // whose value counts
  std::vector<Outcome> outcomes_;
  std::string own_;  // of those that the history has not packed
  std::vector<std::size_t> own_ends_;
  std::vector<Value> others_;
  std::unordered_map<Value, Token> tokens_;
  std::unordered_map<Token, Initial> initials_;  // by key
  Token missing_ = UINT64_MAX;                   // the token of nil, if there are initial values
};

}  // namespace faultline::txn
