// Marks: the user's own faults, as lines that are appended to a file while a run goes on. One thread.
#pragma once

#include <filesystem>
#include <fstream>

#include <faultline/event.hpp>
#include <faultline/text.hpp>

namespace faultline::runner {

class Marks {
 public:
  // The file need not exist yet. What it holds already is of another run.
  explicit Marks(std::filesystem::path file) : file_(std::move(file)), read_(size()) {}

  // The whole lines since the last time, as notes for the history.
  std::vector<Event> take(Instant now) {
    constexpr std::size_t longest = 200;
    std::vector<Event> notes;
    if (now < next_look_) return notes;
    next_look_ = now + std::chrono::milliseconds(20);
    if (size() < read_) read_ = 0;
    if (size() == read_) return notes;
    std::ifstream in(file_);
    in.seekg(static_cast<std::streamoff>(read_));
    for (std::string line; std::getline(in, line) && !in.eof();) {
      read_ += line.size() + 1;
      line.erase(line.find_last_not_of(" \t\r") + 1);
      if (!line.empty())
        notes.push_back(
            {.type = EventType::info, .process = nemesis_process, .f = "mark", .value = clip(line, longest)});
    }
    return notes;
  }

 private:
  [[nodiscard]] std::uintmax_t size() const {
    std::error_code missing;
    const auto bytes = std::filesystem::file_size(file_, missing);
    return missing ? 0 : bytes;
  }

  std::filesystem::path file_;
  std::uintmax_t read_;
  Instant next_look_{};
};

}  // namespace faultline::runner
