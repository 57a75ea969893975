#include "tally.hpp"

#include <algorithm>

namespace faultline::wire {
namespace {

std::optional<Field> field_read_from(const Member& member, const FoundFields& fields) {
  const auto found = std::ranges::find(fields.by_meaning, member.entry);
  if (found == fields.by_meaning.end()) return std::nullopt;
  return static_cast<Field>(found - fields.by_meaning.begin());
}

}  // namespace

void Tally::add(const Trial& trial, const FoundFields& fields) {
  constexpr std::size_t most_rivals = 64;
  const bool is_hit = trial.value == trial.predicted;
  add(is_hit);
  const Value::Entry* own = fields.find(trial.field);
  for (const Member& member : fields.members) {
    if (member.entry == own || member.number() != trial.predicted) continue;
    if (trial.no_rival && member.entry == fields.find(*trial.no_rival)) continue;
    const std::string_view key = member.entry->first.as_text();
    auto rival = rivals_.find(key);
    if (rival == rivals_.end()) {
      if (rivals_.size() == most_rivals) return refute();
      const bool is_copy = own != nullptr && own->first.as_text() == key;
      const bool may_always_agree = is_copy || member.is_id() || member.means(Field::type);
      rival = rivals_.emplace(key, Rival{field_read_from(member, fields), may_always_agree}).first;
    }
    ++(is_hit ? rival->second.ties : rival->second.losses);
  }
}

bool Tally::beats_rivals(const std::function<bool(Field)>& is_known) const {
  return std::ranges::all_of(rivals_, [&](const auto& named) {
    const Rival& rival = named.second;
    const std::int64_t wins = hits_ - rival.ties;
    return wins > 2 * rival.losses || (rival.may_always_agree && rival.losses == 0) ||
           (rival.field && is_known(*rival.field));
  });
}

}  // namespace faultline::wire
