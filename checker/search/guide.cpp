#include "guide.hpp"

#include <faultline/formats.hpp>

#include <algorithm>
#include <cstddef>

namespace faultline::search {
namespace {

// The outer brackets or quotes of both are not part of the content.
bool is_an_end_of(std::string_view part, std::string_view whole) {
  if (part.size() < 2 || part.size() > whole.size() || part.front() != whole.front()) return false;
  return whole.starts_with(part.substr(0, part.size() - 1)) || whole.ends_with(part.substr(1));
}

}  // namespace

Guide::Guide(const Items& items, const Space& space)
    : items_(items), space_(space), json_(dynamic_cast<const JsonStates*>(&space)) {
  for (std::uint32_t i = 0; i < items.size(); ++i) {
    const Call& call = items[i].call;
    if ((call.output.is_list() || call.output.is_string()) && space.observer(call)) reads_.push_back(i);
  }
  if (has_advice()) results_.resize(items.size());
}

bool Guide::is_unlikely(StateId from, StateId to, std::span<const std::uint32_t> waiting, std::uint32_t next) {
  constexpr std::ptrdiff_t reads_ahead = 16;
  const auto first = std::ranges::lower_bound(reads_, next);
  const std::span<const std::uint32_t> coming(first, first + std::min(reads_ahead, reads_.end() - first));
  const auto any_read = [&](const auto& holds) {
    return std::ranges::any_of(waiting, holds) || std::ranges::any_of(coming, holds);
  };
  const std::string_view before = text_of(from);
  if (!before.starts_with('[') && !before.starts_with('"')) return false;
  if (!any_read([&](std::uint32_t i) { return before != result_of(i) && is_an_end_of(before, result_of(i)); }))
    return false;
  const std::string_view after = text_of(to);
  return !any_read([&](std::uint32_t i) { return is_an_end_of(after, result_of(i)); });
}

std::string_view Guide::text_of(StateId state) {
  if (json_ != nullptr) return json_->json(state);
  description_ = space_.describe(state);
  return description_;
}

const std::string& Guide::result_of(std::uint32_t item) {
  if (results_[item].empty()) {
    const Value& output = items_[item].call.output;
    results_[item] = json_ != nullptr ? to_json(output) : output.to_string();
    result_bytes_ += results_[item].capacity();
  }
  return results_[item];
}

}  // namespace faultline::search
