// A capture is the traffic of one connection. The tests and the fuzz target compare what is read from it as text.
#pragma once

#include <faultline/formats.hpp>

#include <fmt/format.h>

#include <array>

#include "adapters/features/suite/messages/decoder.hpp"

namespace faultline::wire::captures {

struct Packet {
  bool forth = true;
  std::string bytes;
};
using Capture = std::vector<Packet>;

// In a file, each packet has two bytes in front, big-endian: a bit for `forth`, and 15 for its size.
inline Capture parse_capture(std::string_view file) {
  Capture capture;
  while (file.size() > 2) {
    const unsigned header = static_cast<std::uint8_t>(file[0]) * 256U + static_cast<std::uint8_t>(file[1]);
    capture.push_back({header >= 0x8000, std::string(file.substr(2, header & 0x7fffU))});
    file.remove_prefix(2 + capture.back().bytes.size());
  }
  return capture;
}

inline std::string line_of(const WireMessage& message) {
  constexpr std::array kinds{"other", "pre-vote", "vote", "append", "heartbeat", "snapshot"};
  std::string line;
  if (message.role != WireMessage::Role::one_way)
    line = fmt::format("{} {} ", message.role == WireMessage::Role::request ? "request" : "reply", message.call);
  if (!message.name.empty()) line += message.name + " ";
  if (message.is_error) line += "error ";
  line += to_json(message.body);
  if (!message.meaning) return line;
  line += fmt::format(" = {}{}", kinds.at(static_cast<std::size_t>(message.meaning->kind)),
                      message.meaning->is_reply ? " reply" : "");
  for (const auto& entry : message.meaning->entries)
    line += fmt::format(" t{}{}", entry.term.value_or(-1), entry.changes_members ? ":members" : "");
  return line;
}

// One line for each message, and last the first problem. Packets are cut into pieces of at most `piece` bytes.
inline std::string transcript(Decoder& decoder, const Capture& capture, std::size_t piece = SIZE_MAX) {
  std::string text, problem;
  for (const Packet& packet : capture) {
    for (std::size_t at = 0; at < packet.bytes.size(); at += piece) {
      const Decoded decoded = decoder.read(packet.forth, std::string_view(packet.bytes).substr(at, piece));
      for (const WireMessage& message : decoded.messages)
        text += (packet.forth ? "> " : "< ") + line_of(message) + "\n";
      if (problem.empty()) problem = decoded.problem;
    }
  }
  return problem.empty() ? text : text + "problem: " + problem + "\n";
}

}  // namespace faultline::wire::captures
