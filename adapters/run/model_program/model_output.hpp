// What a model's process writes: the bytes of its pipes, and the end of its standard error for the message of a failure.
#pragma once

#include <string>
#include <utility>

#include <faultline/result.hpp>

#include "adapters/platform/child.hpp"
#include "history/base/descriptor.hpp"

namespace faultline::model {

// Appends what can be read without waiting. False at the end of the stream. REQUIRES: the descriptor does not block.
bool read_into(std::string& text, const Descriptor& from);

// "exited with status 1", "was killed by signal 11"
std::string end_text(const ChildEnd& end);

class ErrorLog {
 public:
  // REQUIRES: the descriptor does not block.
  void open(Descriptor errors) { errors_ = std::move(errors); }
  // Reads what is left.
  void close();
  // It is -1 once the stream has ended.
  [[nodiscard]] int descriptor() const { return errors_.get(); }
  void read();
  // The message, with the end of the log below it.
  [[nodiscard]] Error failure(std::string message, std::string remedy) const;

 private:
  Descriptor errors_;
  std::string text_;
};

}  // namespace faultline::model
