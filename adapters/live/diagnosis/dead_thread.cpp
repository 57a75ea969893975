#include "dead_thread.hpp"

#include "history/notes/causes/log_text.hpp"
#include "history/notes/node_cause.hpp"
#include "secrets/secret_search.hpp"
#include "supervision/log_scanner.hpp"

namespace faultline::live {

std::string find_dead_thread(std::string_view log, const Secrets& secrets) {
  constexpr std::string_view headers[] = {
      "Exception in thread ",           // Python's threading, and the JVM
      " in thread started by",          // Python's _thread
      "exception was never retrieved",  // a task or future of asyncio
      "Exception in callback ",
      "Unhandled exception in client_connected_cb",
      "terminated with exception (report_on_exception",  // Ruby
  };
  constexpr std::size_t longest_report = 16384, most_reports = 200;
  std::string network_error;
  for (const std::string_view header : headers) {
    std::size_t at = log.find(header);
    for (std::size_t n = 0; at != std::string_view::npos && n < most_reports; ++n) {
      const std::size_t next = log.find(header, at + 1);
      const std::string_view report = log.substr(at, std::min(next - at, longest_report));
      CrashEvidence evidence{.log = plain_lines(report), .fatal_line = 0};
      for (std::string& line : evidence.log) line = mask_logged_secrets(line, secrets);
      std::string cause = diagnose_crash(evidence).cause;
      if (!causes::is_network_noise(cause)) return cause;
      network_error = std::move(cause);
      at = next;
    }
  }
  return network_error;
}

}  // namespace faultline::live
