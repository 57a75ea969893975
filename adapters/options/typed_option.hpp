// One option of a Request: its value, and whether it was given or is the default of its row.
//
// It keeps the value as it was spelled, since run.toml repeats that. The reader has validated the text, so reading the
// value cannot fail.
#pragma once

#include <faultline/time.hpp>

#include "options.hpp"
#include "units.hpp"

namespace faultline::cli {

class Option {
 public:
  Option(std::string_view name, OptionKind kind) : name_(name), is_flag_(kind == OptionKind::flag) {}

  [[nodiscard]] std::string_view name() const { return name_; }
  [[nodiscard]] bool is_given() const { return text_.has_value(); }
  // Given, and not a flag that is turned off.
  [[nodiscard]] bool is_asked_for() const { return is_flag_ ? text_ == "true" : is_given(); }
  // Asked for, and not with its default. A run.toml gives every default too.
  [[nodiscard]] bool is_chosen() const { return is_asked_for() && text_ != fallback_; }
  [[nodiscard]] std::string text() const;
  // As it is stored or passed on to a child run: with a reference in place of each secret; see secret_options.hpp.
  [[nodiscard]] std::string concealed_text() const { return text_.value_or(fallback_); }

  template <class Type>
  void set(const Type& value) {
    if constexpr (std::same_as<Type, bool>) {
      set_text(value ? "true" : "false");
    } else if constexpr (std::integral<Type>) {
      set_text(std::to_string(value));
    } else if constexpr (std::convertible_to<Type, Duration>) {
      set_text(std::to_string(value / std::chrono::milliseconds(1)) + "ms");
    } else if constexpr (std::same_as<Type, std::vector<std::string>>) {
      set_text(join(value, ","));
    } else {
      set_text(std::string(value));
    }
  }
  void unset() { text_.reset(); }

  // These return a changed copy.
  [[nodiscard]] auto with(this auto copy, const auto& value) {
    copy.set(value);
    return copy;
  }
  [[nodiscard]] auto cleared(this auto copy) {
    copy.unset();
    return copy;
  }
  // A stage returns an option like this if run.toml has it although the run has no use for it.
  [[nodiscard]] auto idle_if(this auto copy, bool is_idle) {
    copy.is_idle_ = is_idle;
    return copy;
  }
  [[nodiscard]] bool is_idle() const { return is_idle_; }
  // The value of `other`, if that is given, becomes its default.
  [[nodiscard]] auto defaulting_to(this auto copy, const Option& other) {
    copy.fallback_ = other.text_.value_or(copy.fallback_);
    return copy;
  }

 private:
  friend struct Request;
  void set_text(const std::string& text);

  std::string_view name_;
  std::string fallback_;
  bool is_flag_, is_idle_ = false;
  std::optional<std::string> text_;
};

template <OptionKind kind>
struct TypedOption : Option {
  explicit TypedOption(std::string_view name) : Option(name, kind) {}

  // The value. REQUIRES: a number, a duration, a size, a rate or a share is given, or has a default.
  [[nodiscard]] auto operator()() const {
    if constexpr (kind == OptionKind::flag) return is_asked_for();
    if constexpr (kind == OptionKind::text || kind == OptionKind::choice) return text();
    if constexpr (kind == OptionKind::number) return std::uint64_t{std::stoull(text())};
    if constexpr (kind == OptionKind::duration) return parse_duration(text()).value();
    if constexpr (kind == OptionKind::size) return parse_size(text()).value();
    if constexpr (kind == OptionKind::rate) return parse_rate(text()).value();
    if constexpr (kind == OptionKind::share) return parse_share(text()).value();
    if constexpr (kind == OptionKind::list) return split(text(), ',');
    if constexpr (kind == OptionKind::value) return parse_value(text());
  }
  // Nothing if it is not given and has no default.
  [[nodiscard]] auto maybe() const { return text().empty() ? std::nullopt : std::optional((*this)()); }
};

using OptionList = std::vector<Option>;

// The first that is given, or else the default. Its own default is the value that would hold without it.
template <OptionKind kind>
TypedOption<kind> first_of(const TypedOption<kind>& first, const auto&... others) {
  if constexpr (sizeof...(others) > 0) {
    const TypedOption<kind> next = first_of(others...);
    if (next.is_given()) return first.is_given() ? first.defaulting_to(next) : next;
  }
  return first;
}

}  // namespace faultline::cli
