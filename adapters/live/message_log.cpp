#include "message_log.hpp"

#include <fmt/format.h>

#include <algorithm>

namespace faultline::live {
namespace {

void append_message_field(std::string& line, std::string_view name, std::string_view text) {
  constexpr std::size_t longest = 400;
  if (text.empty()) return;
  std::size_t size = std::min(text.size(), longest);
  const auto continues_character = [&] { return (static_cast<unsigned char>(text[size]) & 0xC0U) == 0x80U; };
  while (size > 0 && size < text.size() && continues_character()) --size;
  std::array<char, 2 * longest> escaped{};
  char* end = escaped.data();
  for (const char c : text.substr(0, size)) {
    if (c == '"' || c == '\\') *end++ = '\\';
    *end++ = static_cast<unsigned char>(c) < ' ' ? ' ' : c;
  }
  line.append(",\"").append(name).append("\":\"").append(escaped.data(), end);
  line.append(size < text.size() ? "…\"" : "\"");
}

}  // namespace

MessageLog::MessageLog(std::filesystem::path run_directory, std::size_t most_bytes)
    : directory_(std::move(run_directory)),
      most_bytes_(most_bytes),
      wall_ahead_(std::chrono::system_clock::now().time_since_epoch() -
                  std::chrono::steady_clock::now().time_since_epoch()) {}

void MessageLog::record(const Message& message) {
  constexpr std::array fates{"delivered", "lost", "kept"};
  const fmt::format_int sent((message.sent.time_since_epoch() + wall_ahead_).count());
  const fmt::format_int ended((message.ended.time_since_epoch() + wall_ahead_).count());
  line_.assign("{\"sent\":").append(sent.data(), sent.size()).append(",\"ended\":").append(ended.data(), ended.size());
  append_message_field(line_, "from", message.from);
  append_message_field(line_, "to", message.to);
  append_message_field(line_, "fate", fates.at(static_cast<std::size_t>(message.fate)));
  append_message_field(line_, "type", message.type);
  append_message_field(line_, "body", message.body);
  line_ += "}\n";
  if (line_.size() > bytes_left_) open_next_file();
  bytes_left_ -= std::min(bytes_left_, line_.size());
  file_ << line_;
}

void MessageLog::open_next_file() {
  const bool is_first = files_opened_ == 0;
  file_.close();
  file_.open(directory_ / message_files.at(is_first ? 0 : 2 - files_opened_ % 2), std::ios::binary);
  bytes_left_ = most_bytes_ / (is_first ? 2 : 4);
  ++files_opened_;
}

}  // namespace faultline::live
