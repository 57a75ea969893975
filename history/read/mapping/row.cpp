#include "row.hpp"

#include <algorithm>
#include <charconv>

#include "vocabulary.hpp"

namespace faultline::mapped {

void Row::reset(Members members) {
  members_ = members;
  taken_.clear();
  entered_.clear();
}

const Value* Row::find_among(Members members, std::string_view path) {
  for (const auto& [key, value] : members) {
    if (!is_word(key)) continue;
    const std::string_view name = key.as_text();
    if (!path.starts_with(name)) continue;
    if (path.size() == name.size()) return &value;
    if (path[name.size()] != '.') continue;
    if (const Value* found = find_within(value, path.substr(name.size() + 1))) return found;
  }
  return nullptr;
}

const Value* Row::find_within(const Value& parent, std::string_view path) {
  if (parent.is_map()) {
    entered_.push_back(&parent);
    return find_among(parent.as_map(), path);
  }
  if (!parent.is_list()) return nullptr;
  std::size_t position = 0;
  const auto [end, error] = std::from_chars(path.data(), path.data() + path.size(), position);
  if (error != std::errc{} || position >= parent.as_list().size()) return nullptr;
  entered_.push_back(&parent);
  const Value& item = parent.as_list()[position];
  path.remove_prefix(static_cast<std::size_t>(end - path.data()));
  if (path.empty()) return &item;
  return path.starts_with('.') ? find_within(item, path.substr(1)) : nullptr;
}

bool Row::is_left(const Value& value) const {
  return !value.is_null() && std::ranges::find(taken_, &value) == taken_.end();
}

Value Row::take_rest(const Value* value) {
  take(value);
  if (!value->is_map()) return *value;
  std::vector<Value::Entry> rest;
  for (const Value::Entry& member : value->as_map()) {
    if (std::ranges::count(taken_, &member.second) == 0) rest.push_back(member);
  }
  return rest.empty() ? Value() : Value::map(std::move(rest));
}

void Row::collect(const Value& value, const std::string& path, std::vector<Unused>& found) const {
  if (std::ranges::count(entered_, &value) == 0) {
    found.push_back({path, value});
  } else if (value.is_map()) {
    for (const auto& [name, member] : value.as_map()) {
      if (is_left(member)) collect(member, path + "." + word_of(name), found);
    }
  } else {
    const auto items = value.as_list();
    for (std::size_t i = 0; i < items.size(); ++i) {
      if (is_left(items[i])) collect(items[i], path + "." + std::to_string(i), found);
    }
  }
}

std::vector<Row::Unused> Row::unused() const {
  std::vector<Unused> found;
  for (const auto& [name, value] : members_) {
    if (is_left(value)) collect(value, word_of(name), found);
  }
  return found;
}

}  // namespace faultline::mapped
