// MessageLog stores the messages between the nodes of a run, so that its page can draw those around a finding.
//
// Each message is one line, written when its fate is known. Times are nanoseconds since 1970, as in clock.json:
//   {"sent":NS,"ended":NS,"from":"n1","to":"n2","fate":"lost","type":"append_entries","body":"{\"term\":3,…"}
// The first file keeps the beginning of the run. The other two take turns, and so keep its end. A file that cannot be
// written only costs the picture. Thread rules: one thread at a time.
#pragma once

#include <array>
#include <chrono>
#include <cstdint>
#include <filesystem>
#include <fstream>
#include <string>
#include <string_view>

namespace faultline::live {

inline constexpr std::array message_files{"messages.jsonl", "messages.1.jsonl", "messages.2.jsonl"};

class MessageLog {
 public:
  enum class Fate : std::uint8_t { delivered, lost, kept };  // a kept message was held back, and then delivered
  struct Message {
    std::string_view from, to;
    std::chrono::steady_clock::time_point sent, ended;
    Fate fate = Fate::delivered;
    std::string_view type = {}, body = {};  // UTF-8; only the beginning of a long one is stored
  };

  explicit MessageLog(std::filesystem::path run_directory, std::size_t most_bytes = std::size_t{64} << 20U);

  void record(const Message& message);
  void flush() { file_.flush(); }

 private:
  void open_next_file();

  const std::filesystem::path directory_;
  const std::size_t most_bytes_;
  const std::chrono::nanoseconds wall_ahead_;  // of the steady clock
  std::ofstream file_;
  std::size_t files_opened_ = 0, bytes_left_ = 0;
  std::string line_;
};

}  // namespace faultline::live
