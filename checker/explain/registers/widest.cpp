#include "widest.hpp"

#include <algorithm>

namespace faultline {

namespace {

// By value, the position of the one operation that stores it; none if there is no such operation, or several.
std::vector<std::uint32_t> only_writers(const RegisterProblem& problem) {
  std::vector<std::uint32_t> writers(problem.values, none);
  std::vector<bool> is_stored(problem.values);
  for (std::uint32_t i = 0; i < problem.operations.size(); ++i) {
    const RegisterOperation& op = problem.operations[i];
    if (op.kind != RegisterKind::write && op.kind != RegisterKind::cas) continue;
    writers[op.to] = is_stored[op.to] ? none : i;
    is_stored[op.to] = true;
  }
  return writers;
}

// By position, the write at or behind it that returned first, or none.
std::vector<std::uint32_t> first_writes_over(const std::vector<RegisterOperation>& all) {
  std::vector<std::uint32_t> first(all.size() + 1, none);
  for (auto i = static_cast<std::uint32_t>(all.size()); i-- > 0;) {
    const EventIndex later = first[i + 1] == none ? none : all[first[i + 1]].completed;
    first[i] = all[i].kind == RegisterKind::write && all[i].completed < later ? i : first[i + 1];
  }
  return first;
}

// The first operation that began after this one had returned. It is mostly near, so the search gallops.
std::size_t first_after(const std::vector<RegisterOperation>& all, std::size_t i) {
  std::size_t reach = 8;
  while (i + reach < all.size() && all[i + reach].invoked < all[i].completed) reach *= 2;
  const auto near = std::span(all).subspan(i, std::min(reach, all.size() - i));
  return i + static_cast<std::size_t>(
                 std::ranges::lower_bound(near, all[i].completed, {}, &RegisterOperation::invoked) - near.begin());
}

}  // namespace

std::vector<std::uint32_t> widest_stale_read(const History& history, const RegisterProblem& problem) {
  const std::vector<RegisterOperation>& all = problem.operations;
  const std::vector<std::uint32_t> writers = only_writers(problem), first_over = first_writes_over(all);
  const auto at = [&](EventIndex event) {
    return history.has_times() ? history.time(event).time_since_epoch().count() : std::int64_t{event};
  };
  std::vector<std::uint32_t> widest;
  std::int64_t widest_gap = -1;
  for (std::uint32_t r = 0; r < all.size(); ++r) {
    const RegisterOperation& read = all[r];
    const std::uint32_t w = read.kind == RegisterKind::read ? writers[read.from] : none;
    if (w == none || all[w].kind != RegisterKind::write || all[w].completed > read.invoked) continue;
    const std::uint32_t over = first_over[first_after(all, w)];
    if (over == none || all[over].completed > read.invoked) continue;
    const std::int64_t gap = at(read.invoked) - at(all[over].completed);
    // A cas that changes nothing is a read to the engines, but not to a person.
    if (gap <= widest_gap || history.functions()[history.function(read.invoked)] != "read") continue;
    widest_gap = gap;
    widest = {w, over, r};
  }
  return widest;
}

std::vector<std::uint32_t> widest_stale_read(const History& history, const Items& items) {
  const bool is_register = std::ranges::all_of(items, [](const Item& item) {
    return item.call.f == "read" || item.call.f == "write" || (item.call.f == "cas" && item.call.input.is_pair());
  });
  return is_register ? widest_stale_read(history, compile(items, {})) : std::vector<std::uint32_t>();
}

}  // namespace faultline
