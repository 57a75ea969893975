// The text of the record by which a clock patch is undone.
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

}  // namespace faultline::live
