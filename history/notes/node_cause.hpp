// The cause of a node's failure: a short text that is the same in every run of one bug, and differs between two bugs.
//
// A cause is one line of valid UTF-8, of 200 bytes at most. It holds no line number, address, node name, time or
// directory. A live run derives it from the logs while it has them, and records it in the SystemEvent. Pure.
#pragma once

#include <map>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include <faultline/system_event.hpp>

namespace faultline {

// What is known of a daemon that has ended, or has logged a fatal line.
struct CrashEvidence {
  std::vector<std::string> log = {};           // without blank lines, and with spaces for tabs
  std::optional<std::size_t> fatal_line = {};  // the index of the line that matched a fatal pattern
  std::size_t old_lines = 0;                   // the daemon outlived this many of the first lines by seconds
  std::string end = {};                        // "exited with status 1"; empty if it still runs
  std::vector<std::string> native_stack = {};  // of the crashed thread, in the format of gdb
  std::vector<std::string> node_names = {};
};

struct CrashDiagnosis {
  std::string cause;               // CrashEvidence::end if nothing more is known
  std::vector<std::string> stack;  // what the runtime printed about the crash, followed by the native stack
};

// The cause is the first of these that is available: a failed assertion; a panic, a sanitizer's report or the innermost
// exception; the first three stack frames outside the runtime; the last error in the log; and the exit status.
CrashDiagnosis diagnose_crash(const CrashEvidence& evidence);

// What a live run knows of stuck nodes, beside the event that reports them.
struct StallEvidence {
  std::map<std::string, bool> leads = {};  // by running node, as far as its role is known
  std::string repeated_line = {};
  std::vector<std::string> node_names = {};
};

// REQUIRES: the event is a stall, a lag, or the failed restart of a daemon that still runs.
std::string stall_cause(const SystemEvent& event, const StallEvidence& evidence);

// The cause that was recorded with the event, or else the best one that its other fields allow. Never empty.
std::string cause_of(const SystemEvent& event);

// Whether the event reports replicas that never caught up.
bool is_lag(const SystemEvent& event);

// The message and the error of a log line in JSON. Any other line is returned as it is.
std::string readable_line(std::string_view line);
// The message of a log line without its timestamp, and with `#` for whatever differs between runs.
std::string message_template(std::string_view line, const std::vector<std::string>& node_names = {});
// Whether the line has the level or the words of an error or a warning.
bool reports_trouble(std::string_view line);

}  // namespace faultline
