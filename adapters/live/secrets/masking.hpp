// Masks the declared secrets (see secrets.hpp) in the parts of a run's record: logs, replies and notes.
//
// Masking must not change a verdict, even if the password is a common word. So it spares what checks read.
#pragma once

#include <cstdint>
#include <filesystem>

#include <faultline/event.hpp>
#include <faultline/system_event.hpp>
#include "secrets.hpp"

namespace faultline::live {

// Overwrites the secrets that end between these offsets of a file, to which its writer may still append. Returns the
// offset at which the next call should begin.
std::uint64_t mask_log(const std::filesystem::path& file, std::uint64_t begin = 0, std::uint64_t end = UINT64_MAX);
// The same for all logs of a run's nodes and clients. It also masks the secrets that only those logs name.
void mask_logs(const std::filesystem::path& run_directory);

// An operation's error, unless it is a code such as `precondition-failed`.
std::string mask_error(std::string error);
// Masks the fields that quote the system.
SystemEvent mask_event(SystemEvent event);

// Masks the completions of one run's operations. One thread.
class ReplyMasker {
 public:
  ReplyMasker();

  // A secret that happens to be part of an invocation is not masked in results, which may rightly repeat it.
  void note(const Event& invocation);
  [[nodiscard]] Event masked(Event completion) const;

 private:
  [[nodiscard]] Value masked_result(const Value& result) const;

  const bool has_secrets_;
  Secrets in_results_;
};

}  // namespace faultline::live
