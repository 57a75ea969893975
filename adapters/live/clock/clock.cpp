// The undo record, and undoing by it.
#include <charconv>
#include <sstream>

#include <faultline/live/clock.hpp>

namespace faultline::live {

std::string ClockUndo::to_string() const {
  std::ostringstream out;
  out << pid << ' ' << start_time << ' ' << boot_id << std::hex;
  for (const Word& word : words) out << ' ' << word.address << ' ' << word.original << ' ' << word.patched;
  return out.str();
}

Result<ClockUndo> ClockUndo::parse(std::string_view text) {
  std::istringstream in{std::string(text)};
  ClockUndo undo;
  in >> undo.pid >> undo.start_time >> undo.boot_id >> std::hex;
  Word word;
  while (in >> word.address >> word.original >> word.patched) undo.words.push_back(word);
  if (undo.pid <= 0 || undo.boot_id.empty() || undo.words.empty() || !in.eof())
    return Error::bad_input("not an undo record of a clock patch: '" + std::string(text) + "'");
  return undo;
}

Result<void> check_change(const ClockChange& change) {
  constexpr double fastest = 1000;
  constexpr auto farthest = std::chrono::hours(24 * 365 * 10);
  if (change.kind == ClockChange::Kind::rate && !(change.rate >= 0 && change.rate <= fastest))
    return Error::bad_input("the rate of a clock must be between 0 and 1000");
  if (change.kind == ClockChange::Kind::strobe && change.period < std::chrono::microseconds(1))
    return Error::bad_input("the period of a strobing clock must be at least 1 us");
  if (change.by > farthest || change.by < -farthest)
    return Error::bad_input("a clock can be offset by at most 10 years");
  return {};
}

}  // namespace faultline::live
