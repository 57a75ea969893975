// [parameters] and [when] of a description: they are resolved on its TOML before the rest is read.
#pragma once

#include "section.hpp"

namespace faultline::systems {

// A table [when.PARAMETER.VALUE].
struct Variant {
  std::string parameter, value;

  friend bool operator==(const Variant&, const Variant&) = default;
};

// With their values: the chosen one, else the default. The error is about `chosen`; problems of the file go to `reading`,
// which also gets the values.
Result<std::vector<Parameter>> read_parameters(const toml::table& top, const Texts& chosen, Reading& reading);
// In the order of the file.
std::vector<Variant> read_variants(const toml::table& top, const std::vector<Parameter>& parameters, Reading& reading);
// Merges the variants into the description in this order, removes [when], and makes each parameter's value its default.
// Tables are merged, all other values replaced. Every value keeps its place in the file.
void resolve(toml::table& top, const std::vector<Variant>& variants, const std::vector<Parameter>& parameters);

}  // namespace faultline::systems
