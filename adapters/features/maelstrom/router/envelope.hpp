// One line of Maelstrom's protocol, {"src":…,"dest":…,"body":{…}}, as far as the router has to understand it. Pure.
#pragma once

#include <faultline/result.hpp>
#include <faultline/value.hpp>

#include <memory>
#include <optional>

namespace faultline::maelstrom {

struct Envelope {
  std::string source, destination;
  std::string type, body;  // the body is JSON
  std::optional<std::int64_t> in_reply_to = {};
  bool has_id = false;
};

// It keeps its buffers from line to line.
class EnvelopeReader {
 public:
  EnvelopeReader();
  ~EnvelopeReader();

  // The error says why the line is no message.
  Result<Envelope> read(const std::string& line);

 private:
  struct Parser;
  std::unique_ptr<Parser> parser_;
};

// Returns the beginning of a node's line, fit for an error message.
std::string quoted_line(std::string_view line);

}  // namespace faultline::maelstrom
