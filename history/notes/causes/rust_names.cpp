#include "rust_names.hpp"

#include <algorithm>
#include <vector>

#include "log_text.hpp"

namespace faultline::causes {
namespace {

// shortened() puts this in place of the middle of a long text.
constexpr std::string_view gap = "…";

bool is_in_identifier(char c) {
  return (c >= 'a' && c <= 'z') || (c >= 'A' && c <= 'Z') || (c >= '0' && c <= '9') || c == '_';
}

std::string_view first_identifier(std::string_view text) {
  return {text.begin(), std::ranges::find_if_not(text, is_in_identifier)};
}

bool is_path(std::string_view type) {
  const std::string_view crate = first_identifier(type);
  return !crate.empty() && type.substr(crate.size()).starts_with("::");
}

// The text before the first of these marks that no bracket encloses, or before an unmatched closing bracket.
std::string_view outermost_before(std::string_view text, Phrases marks) {
  std::size_t at = 0;
  for (int depth = 0; at < text.size(); ++at) {
    if (depth == 0 && starts_with_any(text.substr(at), marks)) break;
    if (has("<([", text.substr(at, 1))) ++depth;
    const bool closes = has(">)]", text.substr(at, 1)) && !text.substr(0, at).ends_with('-');
    if (closes && depth-- == 0) break;
  }
  return text.substr(0, at);
}

// The part of a name between one pair of angle brackets.
struct Bracket {
  std::string text;
  std::size_t path_begin = 0;  // of the last path in the text
};

void append_bracket(Bracket& outer, std::string inner) {
  if (outer.text.ends_with("::")) {
    outer.text.resize(outer.text.size() - 2);
    // All instances of a generic function have one source.
    if (!inner.starts_with("impl ")) return;
    // The v0 mangling does not have the module of `kv::wire::<impl Trait for Type>`.
    outer.text.resize(std::min(outer.path_begin, outer.text.size()));
    const std::string_view implemented = std::string_view(inner).substr(5);
    const std::string_view first = outermost_before(implemented, {" for "});
    const std::string_view type = after(implemented.substr(first.size()), " for ");
    inner = type.empty() ? std::string(first) : std::string(type) + " as " + std::string(first);
  }
  const bool is_arguments = !outer.text.empty() && is_in_identifier(outer.text.back());
  const bool is_plain_type = is_path(inner) && outermost_before(inner, {" as "}) == inner;
  outer.text += is_plain_type && !is_arguments ? inner : "<" + inner + ">";
}

// The spelling of a function in a cause. A closure counts as its function, and its type becomes `_`.
std::string spelled(std::string_view name) {
  constexpr std::size_t deepest = 100;
  std::vector<Bracket> open(1);
  while (!name.empty() && open.size() < deepest) {
    Bracket& current = open.back();
    std::size_t taken = 1;
    if (name.starts_with("::{")) {
      if (open.size() == 1) break;
      current.text.replace(std::min(current.path_begin, current.text.size()), std::string::npos, "_");
      taken = name.find_first_not_of('}', name.find('}'));
    } else if (name.starts_with('[') && !current.text.empty() && is_in_identifier(current.text.back())) {
      // A full backtrace has a hash behind each crate.
      taken = before(name, "]").size() + 1;
    } else if (name.starts_with('<')) {
      open.emplace_back();
    } else if (name.starts_with('>') && open.size() > 1 && !current.text.ends_with('-')) {
      std::string inner = std::move(current.text);
      open.pop_back();
      append_bracket(open.back(), std::move(inner));
    } else {
      current.text += name.front();
      if (has(" ,&*([", name.substr(0, 1))) current.path_begin = current.text.size();
      if (name.starts_with(", ")) taken = 2;
    }
    name.remove_prefix(std::min(taken, name.size()));
  }
  std::string text = open.front().text;
  for (std::size_t i = 1; i < open.size(); ++i) text += "<" + open[i].text;
  return text;
}

// "kv::Tr" and "::run" for "<kv::Node as kv::Tr>::run". Any other function is all type.
struct Method {
  std::string_view type, trait = {}, name = {};
};

Method method_of(std::string_view function) {
  if (!function.starts_with('<')) return {function};
  const std::string_view inner = outermost_before(function.substr(1), {});
  const std::string_view type = outermost_before(inner, {" as "});
  return {type, after(inner.substr(type.size()), " as "), after(function.substr(inner.size() + 1), ">")};
}

bool is_from_crate(std::string_view type) {
  for (const std::string_view prefix : {"&", "mut ", "dyn "}) {
    if (type.starts_with(prefix)) type.remove_prefix(prefix.size());
  }
  if (type.starts_with('<')) type.remove_prefix(std::min(type.find_first_not_of('<'), type.size()));
  return is_path(type) && !starts_with_any(type, {"std::", "core::", "alloc::", "__"});
}

// The function of "  2: store::commit".
std::string function_in_frame(std::string_view line) {
  if (!line.starts_with(' ') || trimmed(line).find_first_of(digits) != 0) return {};
  std::string_view name = trimmed(after(line, ": "));
  if (name.starts_with("0x")) name = after(name, " - ");
  constexpr std::size_t hash_length = 19;
  if (name.size() > hash_length && name.rfind("::h") == name.size() - hash_length) name.remove_suffix(hash_length);
  return spelled(name);
}

// "S" and "_", which is also how the legacy mangling writes a constant.
bool is_type_parameter(std::string_view argument) {
  if (argument.empty() || first_identifier(argument) != argument) return false;
  return argument == "_" || (argument.front() >= 'A' && argument.front() <= 'Z');
}

bool same_but_for_gaps(std::string_view a, std::string_view b) {
  if (!has(a, gap) && !has(b, gap)) return a == b;
  const auto tail = [](std::string_view text) { return has(text, gap) ? after(text, gap) : text; };
  return (a.starts_with(before(b, gap)) || b.starts_with(before(a, gap))) &&
         (a.ends_with(tail(b)) || b.ends_with(tail(a)));
}

// Whether one is an instance of the other. A type parameter stands for any type.
bool same_function(std::string_view a, std::string_view b) {
  const std::string_view whole_a = a, whole_b = b;
  bool is_generic = false;
  for (char previous = 0; !a.empty() && !b.empty();) {
    // What follows a gap depends on the length of the arguments, so only the method's own name is left to compare.
    if (a.starts_with(gap) || b.starts_with(gap))
      return is_generic ? after_last(whole_a, ":") == after_last(whole_b, ":") : same_but_for_gaps(a, b);
    const bool begins_type = previous != 0 && has("<,&([ ", {&previous, 1});
    const auto is_parameter = [](std::string_view rest) {
      return is_type_parameter(first_identifier(rest)) && !is_path(rest);
    };
    if (begins_type && (is_parameter(a) || is_parameter(b))) {
      is_generic = true;
      for (std::string_view* rest : {&a, &b})
        rest->remove_prefix(outermost_before(*rest, {",", ";", " as ", gap}).size());
      previous = 0;
      continue;
    }
    if (a.front() != b.front()) return false;
    previous = a.front();
    a.remove_prefix(1);
    b.remove_prefix(1);
  }
  return a.empty() && b.empty();
}

// The legacy mangling names a trait's default method by the trait alone.
bool is_default_method(std::string_view function, std::string_view instance) {
  const Method method = method_of(instance);
  return !method.trait.empty() && function == std::string(before(method.trait, "<")) + std::string(method.name);
}

bool same_spelled(std::string_view first, std::string_view second) {
  const std::string a = spelled(first), b = spelled(second);
  return same_function(a, b) || is_default_method(a, b) || is_default_method(b, a);
}

struct Panic {
  std::string_view message, function, caller, file;
};

std::optional<Panic> panic_in(std::string_view cause) {
  if (!cause.starts_with("panic: ") || !cause.ends_with(".rs)")) return std::nullopt;
  const std::size_t file = cause.rfind(" ("), place = cause.rfind(" in ", file);
  if (file == std::string_view::npos || place == std::string_view::npos) return std::nullopt;
  const std::string_view functions = after(cause.substr(place, file - place), " in ");
  return Panic{cause.substr(0, place), before(functions, " < "), after(functions, " < "), cause.substr(file)};
}

}  // namespace

std::string rust_place(LogLines backtrace) {
  std::string added_method;
  for (std::size_t at = 0; at < backtrace.size(); ++at) {
    const std::string function = function_in_frame(backtrace[at]);
    const Method method = method_of(function);
    // The standard library also has methods for the types of crates: those that call a function, and its defaults.
    const std::string_view location = at + 1 < backtrace.size() ? trimmed(backtrace[at + 1]) : "";
    const bool is_standard =
        location.starts_with("at ") && has_any(location, {"/library/core/", "/library/alloc/", "/library/std/"});
    if (is_standard || method.trait.starts_with("core::ops::function::")) continue;
    // Without debug information, nothing says whether such a method is a default.
    const bool may_be_default = method.trait.ends_with("::iterator::Iterator") && method.name != "::next";
    if (is_from_crate(method.type) && !may_be_default)
      return added_method.empty() ? function : added_method + " < " + function;
    const bool converts = method.trait.starts_with("core::convert::") && is_from_crate(after(method.trait, "From<"));
    if (added_method.empty() && (converts || is_from_crate(method.type) || is_from_crate(method.trait)))
      added_method = function;
  }
  return added_method;
}

bool same_rust_panic(std::string_view a, std::string_view b) {
  const auto one = panic_in(a), other = panic_in(b);
  if (!one || !other || one->file != other->file) return false;
  // The length of the function decides how much of a long message is left.
  if (!same_but_for_gaps(one->message, other->message)) return false;
  if (one->caller.empty() == other->caller.empty())
    return same_spelled(one->function, other->function) && same_spelled(one->caller, other->caller);
  // Causes used to name either the method of a standard type or its caller.
  const Panic& both = one->caller.empty() ? *other : *one;
  const std::string_view either = one->caller.empty() ? one->function : other->function;
  return same_spelled(either, both.function) || same_spelled(either, both.caller);
}

}  // namespace faultline::causes
