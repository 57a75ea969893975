// Texts with {placeholders}. Pure.
//
// A placeholder is a small letter and then letters, digits, '_', '-' and '.' in braces. Other braces, as of JSON and of ${variables}, are
// text, and {{name}} is the text {name}.
#pragma once

#include <faultline/systems/description.hpp>

namespace faultline::systems {

std::vector<std::string> placeholders_in(std::string_view text);
// What is put in is not looked at again. A placeholder without a value is empty.
std::string filled(std::string_view text, const Texts& values);
Command filled(Command command, const Texts& values);
Texts filled(Texts texts, const Texts& values);
Value filled_value(const Value& value, const Texts& values);

// Replaces only the placeholders that have a value, and keeps all escapes. The result is a text with placeholders again,
// in which the values stay text.
std::string partly_filled(std::string_view text, const Texts& values);
// Of "n2.client": 2 and "client". Of "n2": 2 and "". The number is 0 if the name does not begin with a node's.
std::pair<std::size_t, std::string> node_in(std::string_view name);

// {port} and {port.port}.
void name_port(Texts& values, const std::string& port, const std::string& host, std::uint16_t number);

}  // namespace faultline::systems
