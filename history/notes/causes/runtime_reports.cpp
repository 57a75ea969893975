// The crash reports of Rust, Go, Python, the JVM and Node.
#include <algorithm>
#include <set>

#include "crash_report.hpp"
#include "history/base/lower_case.hpp"
#include "history/base/phrases.hpp"
#include "log_text.hpp"
#include "rust_names.hpp"

namespace faultline::causes {
namespace {

// Compilers number closures in the order of the source, so an unrelated edit changes "run.func2" and "lambda$run$1".
std::string without_closure_numbers(std::string_view function) {
  std::string kept;
  for (const char c : function) {
    const bool is_numbered = kept.ends_with('$') || kept.ends_with('.') || kept.ends_with('#') ||
                             kept.ends_with(".func") || kept.ends_with("wrap");
    if (!is_numbered || !has(digits, {&c, 1})) kept += c;
  }
  return kept;
}

std::string function_in_file(std::string_view function, const std::string& file) {
  return function.empty() ? file : std::string(function) + " (" + file + ")";
}

// Go prints a frame as a call, followed by a line with its location.
bool is_go_call(LogLines lines, std::size_t at) {
  return at + 1 < lines.size() && lines[at + 1].starts_with(' ') && has_any(lines[at + 1], {".go:", ".s:", ">:"});
}

// The functions of the first stack, without those of the runtime and of loggers.
std::vector<std::string> go_functions(LogLines lines) {
  std::vector<std::string> functions;
  std::size_t at = 0;
  while (at < lines.size() && !is_go_call(lines, at)) ++at;
  for (; is_go_call(lines, at); at += 2) {
    const std::string_view call = trimmed(lines[at]);
    if (!call.ends_with(')')) continue;
    const std::string_view name = after_last(call.substr(0, call.rfind('(')), "/");
    // The frames above a call of panic() are deferred functions that passed it on.
    if (name == "panic") functions.clear();
    const bool is_runtime = starts_with_any(call, {"runtime.", "runtime/", "internal/", "sync."});
    const bool is_logger = starts_with_any(name, {"log.", "zap.", "zapcore.", "logrus.", "zerolog."});
    const std::string method = lower_case(after_last(name, "."));
    const bool only_raises = starts_with_any(method, {"panic", "fatal", "assert", "_assert"}) || method == "must";
    if (!is_runtime && !is_logger && !only_raises) functions.push_back(without_closure_numbers(name));
  }
  return functions;
}

constexpr std::string_view python_header = "Traceback (most recent call last):";

// One traceback of a chain. Its header may have been cut off.
CrashReport read_python_exception(LogLines lines) {
  std::vector<std::string> functions;
  std::string_view statement;
  std::size_t at = has(lines[0], python_header) ? 1 : 0;
  for (; at < lines.size() && lines[at].starts_with(' '); ++at) {
    if (!trimmed(lines[at]).starts_with("File \"")) continue;
    const std::string_view path = before(after(lines[at], "\""), "\"");
    const bool is_library = path.starts_with("<frozen") || (has(path, "/python3.") && !has(path, "-packages/"));
    if (is_library) continue;
    functions.push_back(function_in_file(after(lines[at], ", in "), file_name(path)));
    statement = at + 1 < lines.size() && lines[at + 1].starts_with("    ") ? trimmed(lines[at + 1]) : "";
  }
  std::ranges::reverse(functions);
  CrashReport report{.message = "exception", .place = innermost(functions), .length = std::min(at + 1, lines.size())};
  if (at == lines.size()) return report;
  const std::string_view type = before(lines[at], ":");
  // The messages of these say where the data or the stack happened to end.
  const bool is_incidental = type.ends_with("DecodeError") || type == "RecursionError";
  report.message = is_incidental ? type : lines[at];
  report.is_code = (type == lines[at] || type.ends_with("DecodeError")) && !statement.empty();
  if (report.is_code) report.message.append(": ").append(statement);
  return report;
}

// The line that joins a traceback to the next one. An exception's message may have several lines.
std::optional<std::size_t> python_chain_link(LogLines lines, std::size_t from) {
  constexpr std::size_t longest_message = 5;
  for (std::size_t at = from; at + 1 < lines.size() && at < from + longest_message; ++at) {
    if (has(lines[at], python_header)) break;
    if (starts_with_any(lines[at], {"During handling of the above", "The above exception was"})) return at;
  }
  return std::nullopt;
}

bool is_at_frame(std::string_view line) { return line.starts_with(' ') && trimmed(line).starts_with("at "); }

// The function of "at a.B.run(B.java:3)" or "at B.run (/app/b.js:3:1)", unless it is the runtime's.
std::string java_or_node_function(std::string_view line) {
  std::string_view frame = after(line, "at ");
  if (frame.starts_with("async ")) frame = after(frame, " ");
  if (has_any(frame, {"node:", "(<anonymous>)", "(native)"})) return {};
  if (!has(frame, "(")) return file_name(before(frame, " {"));
  if (has(frame, " (")) return function_in_file(before(frame, " ("), file_name(before(frame, ")")));
  const std::string_view method = after_last(before(frame, "("), "/");
  if (starts_with_any(method, {"java.", "javax.", "jdk.", "sun.", "scala.", "kotlin."}) ||
      has(method, "Preconditions."))
    return {};
  const std::size_t package_end = method.substr(0, method.rfind('.')).rfind('.');
  return without_closure_numbers(method.substr(package_end + 1));
}

bool names_exception(std::string_view line) {
  const std::string_view type = before(before(line, ":"), " [");
  return !has(type, " ") && (type.ends_with("Error") || type.ends_with("Exception"));
}

// The first frame after the exception in this line, whose message may have several lines.
std::optional<std::size_t> first_frame(LogLines lines, std::size_t header) {
  constexpr std::size_t longest_message = 12;
  for (std::size_t at = header + 1; at < std::min(lines.size(), header + longest_message); ++at) {
    if (is_at_frame(lines[at])) return at;
    if (names_exception(lines[at]) || has_any(lines[at], {"Exception in thread", "Caused by: "})) break;
  }
  return std::nullopt;
}

}  // namespace

std::optional<CrashReport> read_rust_panic(LogLines lines) {
  constexpr std::size_t longest_message = 20;
  const std::string_view rest = after(lines[0], "panicked at ");
  if (rest.empty()) return std::nullopt;
  CrashReport report;
  std::string_view message, location = rest;
  if (rest.starts_with('\'')) {
    // Before Rust 1.73 the message comes first, in quotes, and may span lines.
    message = rest.substr(0, rest.rfind("', ")).substr(rest.rfind("', ") == 0 ? 0 : 1);
    while (!has(location, "', ") && report.length < std::min(lines.size(), longest_message))
      location = lines[report.length++];
  } else if (const std::string_view same_line = after(after(rest, ".rs:"), ": "); !same_line.empty()) {
    // A logging hook may put the message behind the location.
    message = same_line;
    location = before(rest, ": ");
  } else if (const std::string_view escaped = after(rest, ":\\n"); !escaped.empty()) {
    message = before(escaped, "\"");
    location = before(rest, ":\\n");
  } else if (lines.size() > 1) {
    message = lines[report.length++];
  }
  // Other threads may log while the backtrace is being prepared.
  for (std::size_t at = report.length; at < std::min(lines.size(), longest_message); ++at) {
    if (has(lines[at], "panicked at ")) break;
    if (lines[at] == "stack backtrace:") report.length = at + 1;
  }
  const bool has_backtrace = lines[report.length - 1] == "stack backtrace:";
  const std::size_t frames_begin = report.length;
  for (std::size_t at = report.length; at < lines.size() && !has(lines[at], "panicked at "); ++at) {
    if (starts_with_any(lines[at], {" ", "note: "})) report.length = at + 1;
    if (lines[at].starts_with("note: ") || (!has_backtrace && report.length <= at)) break;
  }
  const std::string function =
      has_backtrace ? rust_place(lines.subspan(frames_begin, report.length - frames_begin)) : "";
  report.message = "panic: " + std::string(message);
  report.place = function_in_file(function, file_name(location));
  report.is_code = message.starts_with("assertion failed: ");
  report.is_secondary = has_any(message, {"PoisonError", "Any { .. }", "JoinError::Panic", "cannot unwind",
                                          "a scoped thread panicked", "panic in a destructor"});
  return report;
}

std::optional<CrashReport> read_go_panic(LogLines lines) {
  constexpr std::size_t longest_gap = 8;
  const bool is_signal = lines[0].starts_with("SIG") && lines.size() > 1 && lines[1].starts_with("PC=");
  const std::string_view in_handler = after(after(lines[0], ": panic serving "), ": ");
  if (!is_signal && in_handler.empty() && !starts_with_any(lines[0], {"panic: ", "fatal error: "})) return std::nullopt;
  CrashReport report{.message = std::string(before(lines[0], " [recovered"))};
  if (!in_handler.empty()) report = {.message = "panic: " + std::string(in_handler), .is_survivable = true};
  std::optional<std::size_t> goroutine;
  for (std::size_t at = 1; at < std::min(lines.size(), report.length + longest_gap); ++at) {
    if (starts_with_any(lines[at], {"panic: ", "fatal error: "})) break;
    // Goroutine 0 is the scheduler's own stack.
    if (!goroutine && lines[at].starts_with("goroutine ") && !lines[at].starts_with("goroutine 0 ")) goroutine = at;
    const bool is_register = trimmed(after(lines[at], " ")).starts_with("0x");
    if (is_go_call(lines, at - 1) || is_register || trimmed(lines[at]).starts_with("panic: ")) report.length = at + 1;
  }
  if (goroutine && !has(lines[0], "out of memory")) report.place = innermost(go_functions(lines.subspan(*goroutine)));
  if (!goroutine && is_banner(lines[0]) && lines.size() > 1) return std::nullopt;
  return report;
}

std::optional<CrashReport> read_go_race(LogLines lines) {
  if (!has(lines[0], "WARNING: DATA RACE")) return std::nullopt;
  CrashReport report{.message = "data race", .is_survivable = true};
  std::set<std::string> accesses;  // sorted, because either may come first
  for (; report.length < lines.size(); ++report.length) {
    const std::string_view line = lines[report.length];
    if (has(line, " at 0x")) {
      accesses.insert(innermost(go_functions(lines.subspan(report.length))));
    } else if (!starts_with_any(line, {" ", "Goroutine "})) {
      break;
    }
  }
  accesses.erase("");
  report.place = join({accesses.begin(), accesses.end()}, " and ");
  return report;
}

std::optional<CrashReport> read_python_traceback(LogLines lines) {
  if (has(lines[0], "Exception Group Traceback")) {
    // The members of a group stand behind bars. The first one stands for the group.
    std::vector<std::string_view> member;
    std::size_t length = 1;
    for (; length < lines.size() && starts_with_any(trimmed(lines[length]), {"|", "+"}); ++length) {
      const std::string_view line = after(lines[length], "| ");
      if (!line.empty() && (!member.empty() || line == python_header)) member.push_back(line);
    }
    auto report = member.empty() ? std::nullopt : read_python_traceback(member);
    if (report) report->length = length;
    return report;
  }
  if (!has(lines[0], python_header) && !(lines[0].starts_with("  File \"") && has(lines[0], ", in ")))
    return std::nullopt;
  CrashReport report = read_python_exception(lines);
  std::string in_handler;
  while (const auto link = python_chain_link(lines, report.length)) {
    const CrashReport outer = read_python_exception(lines.subspan(*link + 1));
    report.length = *link + 1 + outer.length;
    if (report.place.empty()) report.place = outer.place;
    // Without `raise … from`, the first exception may have been expected, and the bug may be in its handler.
    if (lines[*link].starts_with("During")) in_handler = ", then " + shortened(masked(outer.message), 60);
  }
  report.place += in_handler;
  // socketserver draws a rule below an exception that it has caught.
  report.is_survivable = report.length < lines.size() && lines[report.length] == std::string(40, '-');
  return report;
}

std::optional<CrashReport> read_java_or_node_exception(LogLines lines) {
  const std::string_view uncaught = after(after(lines[0], "Exception in thread \""), "\" ");
  const bool has_frame_below = lines.size() > 1 && is_at_frame(lines[1]) && !lines[0].starts_with(' ');
  if (uncaught.empty() && !has_frame_below && !(names_exception(lines[0]) && first_frame(lines, 0)))
    return std::nullopt;
  CrashReport report;
  std::size_t at = 0;
  const auto is_cause = [&] { return lines[at].starts_with("Caused by: ") || has(lines[at], "[cause]: "); };
  do {
    const std::string_view outermost = uncaught.empty() ? lines[0] : uncaught;
    const std::string_view exception = is_cause() ? after(lines[at], ": ") : outermost;
    const std::size_t package_end = before(before(exception, ":"), " ").rfind('.');
    report.message = exception.substr(package_end + 1);
    std::vector<std::string> functions;
    for (at = first_frame(lines, at).value_or(at + 1); at < lines.size() && is_at_frame(lines[at]); ++at) {
      if (std::string function = java_or_node_function(lines[at]); !function.empty()) functions.push_back(function);
    }
    if (!functions.empty()) report.place = innermost(functions);
    // Suppressed exceptions, and the properties of Node's errors, are indented too.
    while (at < lines.size() && starts_with_any(lines[at], {" ", "}"}) && !is_cause()) ++at;
  } while (at < lines.size() && is_cause());
  report.length = at;
  // Any allocation may be the one that fails.
  if (report.message.starts_with("OutOfMemoryError")) report.place.clear();
  return report;
}

std::optional<CrashReport> read_jvm_crash(LogLines lines) {
  if (!has(lines[0], "A fatal error has been detected by the Java Runtime")) return std::nullopt;
  CrashReport report{.message = "fatal error of the JVM"};
  for (; report.length < lines.size() && lines[report.length].starts_with('#'); ++report.length) {
    const std::string_view text = trimmed(lines[report.length].substr(1));
    if (has(text, "pid=")) report.message.append(": ").append(before(before(text, " (0x"), ", pid="));
    if (has(lines[report.length - 1], "Problematic frame")) report.place = masked(text);
  }
  return report;
}

}  // namespace faultline::causes
