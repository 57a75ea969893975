// The crash reports and stacks of C and C++.
#include <algorithm>
#include <map>
#include <set>

#include "crash_report.hpp"
#include "history/base/phrases.hpp"
#include "log_text.hpp"

namespace faultline::causes {
namespace {

// "Log::at" for "int Log<T>::at(int) const [with T = int]", and "append" for "append.isra.0 log.c:3".
std::string bare_function(std::string_view signature) {
  constexpr std::string_view anonymous = "(anonymous namespace)::";
  std::string plain;
  for (int depth = 0; !signature.empty();) {
    const char c = signature.front();
    const bool is_anonymous = signature.starts_with(anonymous);
    signature.remove_prefix(is_anonymous ? anonymous.size() : 1);
    if (is_anonymous) continue;
    if (depth == 0 && (c == '(' || c == '[')) break;
    if (c == '<') ++depth;
    if (depth == 0) plain += c;
    if (c == '>' && depth > 0) --depth;
  }
  std::string name;
  for (const std::string& word : split(trimmed(plain), ' ')) {
    if (word == "at" || word == "from" || (!name.empty() && has_any(word, {"/", "."}))) break;
    name = before(before(after_last(word, "*&"), "."), "@");
  }
  // Rust ends a symbol with a hash of the build.
  const std::string_view last = after_last(name, ":");
  const bool is_hash = last.size() == 17 && last.find_last_not_of("0123456789abcdef") == 0;
  return is_hash ? name.substr(0, name.rfind("::")) : name;
}

// The function of a frame, which is empty if it has no symbol. Nothing if the line is no frame.
std::optional<std::string> function_of_frame(std::string_view line) {
  line = trimmed(line);
  const bool is_numbered = line.starts_with('#') && line.find_first_of(digits) == 1;
  if (is_numbered || (line.starts_with("@ ") && has(line, "0x"))) {
    line = trimmed(after(line, " "));
    if (line.starts_with("0x")) line = trimmed(after(line, " "));
    if (line.starts_with("in ")) line = after(line, " ");
    return line.starts_with("??") ? "" : bare_function(line);
  }
  if (line.ends_with(']') && has(line, "[0x")) return std::string(before(before(after(line, "("), ")"), "+"));
  return std::nullopt;
}

// "libraft.so.2+0x904" for "#0 0x7fd712109904 in ?? from libraft.so.2", or nothing if the frame is not in a library. A
// library is loaded at the start of a page, so the last three digits of an address are the same in every process.
std::optional<std::string> place_in_library(std::string_view frame) {
  constexpr std::size_t page_digits = 3;
  const std::string_view library = after_last(before(after(frame, " from "), " "), "/");
  const std::string_view address = before(after(frame, " 0x"), " ");
  if (!has(frame, " from ") || !has(library, ".so") || address.size() < page_digits) return std::nullopt;
  return std::string(library) + "+0x" + std::string(address.substr(address.size() - page_digits));
}

bool is_in_c_runtime(std::string_view frame) {
  return has_any(frame, {"libc.so", "libc-", "libpthread", "ld-musl", "libstdc++", "libc++", "libgcc", "libsanitizer",
                         "san.so", "compiler-rt", "sysdeps/", "./nptl/", "./stdlib/", "./malloc/", "./libio/"});
}

bool is_runtime_function(const std::string& function) {
  constexpr std::string_view names =
      " _start abort raise gsignal kill pthread_kill start_thread clone clone3 malloc free ";
  return has(names, " " + function + " ") || starts_with_any(function, {"__", "std::", "google::Log", "absl::"});
}

CrashReport failed_assertion(std::string_view expression, std::string place) {
  return {.message = "assertion failed: " + std::string(expression), .place = std::move(place), .is_code = true};
}

}  // namespace

std::vector<std::string> native_functions(LogLines lines) {
  std::vector<std::string> functions;
  std::size_t frames = 0;
  bool was_raised = false;
  std::size_t in_handler = 0, before_unnamed_frame = 0;
  for (const std::string_view line : lines) {
    const auto function = function_of_frame(line);
    // Redis prints the faulting frame alone before the whole stack.
    if (!function && frames > 1) break;
    if (!function) continue;
    if (frames++ < 3 && has_any(*function, {"raise", "kill"})) was_raised = true;
    if (has_any(line, {"<signal handler called>", "__restore_rt", "__kernel_rt_sigreturn"})) {
      in_handler = functions.size();
    } else if (is_in_c_runtime(line)) {
      // Without the C library's symbols, a handler's caller is an unnamed frame between those of the program.
      if (was_raised && function->empty() && before_unnamed_frame == 0) before_unnamed_frame = functions.size();
    } else if (function->empty()) {
      // Distributions strip their libraries, and the first named frame is often the event loop of every crash.
      if (auto place = functions.empty() ? place_in_library(line) : std::nullopt)
        functions.push_back(std::move(*place));
    } else if (!is_runtime_function(*function)) {
      in_handler = std::max(in_handler, before_unnamed_frame);
      if (frames > 3 || functions.empty() || functions.back() != *function) functions.push_back(*function);
    }
  }
  return {functions.begin() + static_cast<std::ptrdiff_t>(in_handler), functions.end()};
}

std::string innermost(const std::vector<std::string>& functions, std::size_t count) {
  constexpr std::size_t runaway_calls = 12;
  std::map<std::string, std::size_t> calls;
  for (const std::string& function : functions) ++calls[function];
  for (const auto& [function, times] : calls) {
    // A framework may repeat a function often too, but it does not fill the stack with a few.
    if (times >= runaway_calls && calls.size() * runaway_calls / 2 <= functions.size()) return function;
  }
  const auto end = functions.begin() + static_cast<std::ptrdiff_t>(std::min(count, functions.size()));
  return join({functions.begin(), end}, " < ");
}

std::optional<CrashReport> read_native_assertion(LogLines lines) {
  const std::string_view line = lines[0];
  // glibc prints "PROGRAM: FILE:LINE: FUNCTION: Assertion `EXPRESSION' failed."
  if (has_any(line, {": Assertion `", ": Assertion '", ": Assertion \""})) {
    const std::string_view head = before(line, ": Assertion ");
    const std::string_view quoted = after(line, ": Assertion ").substr(1);
    const std::string_view function = trimmed(head.substr(head.rfind(": ") + 1));
    const bool is_location = after_last(function, ":").find_first_of(digits) == 0;
    std::string place = is_location ? file_name(function) : bare_function(function);
    // The stack says more about a check in the standard library.
    if (is_runtime_function(place)) place.clear();
    return failed_assertion(quoted.substr(0, quoted.rfind(" failed") - 1), std::move(place));
  }
  // musl prints "EXPRESSION (FILE: FUNCTION: LINE)", and the BSDs "(EXPRESSION), function FUNCTION, file …".
  if (const std::string_view rest = after(line, "Assertion failed: "); !rest.empty()) {
    if (has(rest, ", function "))
      return failed_assertion(before(rest, ", function "), std::string(before(after(rest, ", function "), ",")));
    const std::string_view location = after_last(rest, "(");
    if (!rest.ends_with(')') || !has(after(location, ": "), ": "))
      return CrashReport{.message = "assertion failed: " + std::string(rest)};
    return failed_assertion(rest.substr(0, rest.rfind(" (")), std::string(before(after(location, ": "), ": ")));
  }
  if (const std::string_view rest = after(line, "] Check failed: "); !rest.empty()) {
    // glog appends the values that it compared, and the program's own text.
    const bool has_values = has(rest, " vs. ");
    const std::string_view expression = has_values ? rest.substr(0, before(rest, " vs. ").rfind(" (")) : rest;
    return CrashReport{.message = "check failed: " + std::string(expression),
                       .place = file_name(before(line, "] Check failed: ")),
                       .is_code = has_values};
  }
  // Redis prints "==> FILE:LINE 'EXPRESSION' is not true", or "Guru Meditation: MESSAGE #FILE:LINE".
  if (const std::string_view rest = after(line, "==> "); has(rest, "' is not true"))
    return failed_assertion(before(after(rest, " '"), "' is not true"), file_name(before(rest, " ")));
  if (const std::string_view rest = after(line, "Guru Meditation: "); !rest.empty())
    return CrashReport{.message = "panic: " + std::string(rest.substr(0, rest.rfind(" #"))),
                       .place = has(rest, " #") ? file_name(after_last(rest, "#")) : ""};
  return std::nullopt;
}

std::optional<CrashReport> read_uncaught_cpp_exception(LogLines lines) {
  if (const std::string_view rest = after(lines[0], "uncaught exception of type "); !rest.empty())
    return CrashReport{.message = std::string(rest)};
  if (!lines[0].starts_with("terminate called ")) return std::nullopt;
  const std::string_view type = before(after(lines[0], "instance of '"), "'");
  CrashReport report{.message = std::string(type.empty() ? lines[0] : type),
                     .is_secondary = has(lines[0], "recursively")};
  if (lines.size() > 1 && has(lines[1], "what():"))
    report.message.append(": ").append(trimmed(after(lines[report.length++], "what():")));
  return report;
}

std::optional<CrashReport> read_sanitizer_report(LogLines lines) {
  const std::string_view location = before(lines[0], ": runtime error: ");
  if (location.size() < lines[0].size() && after_last(location, ":").find_first_of(digits) == 0)
    return CrashReport{.message = "runtime error: " + std::string(after(lines[0], ": runtime error: ")),
                       .place = file_name(location),
                       .is_survivable = true};
  std::string_view title = after(lines[0], has(lines[0], "ERROR: ") ? "ERROR: " : "WARNING: ");
  if (!before(title, ": ").ends_with("Sanitizer")) return std::nullopt;
  for (const std::string_view details : {" on ", " (", " at ", " 0x"}) title = before(title, details);
  CrashReport report{.message = std::string(title), .is_survivable = has(lines[0], "WARNING: Thread")};
  for (std::size_t at = 1; at < lines.size(); ++at) {
    if (has(lines[at], "Sanitizer: ") && has_any(lines[at], {"ERROR: ", "WARNING: "})) break;
    if (function_of_frame(lines[at]) || has_any(lines[at], {"SUMMARY: ", "==ABORTING"})) report.length = at + 1;
  }
  lines = lines.first(report.length);
  report.place = innermost(native_functions(lines), 3);
  if (!title.ends_with("data race")) return report;
  std::set<std::string> accesses;  // sorted, because either may come first
  for (std::size_t at = 1; at < lines.size(); ++at) {
    if (has_any(lines[at], {"ead of size ", "rite of size "}))
      accesses.insert(innermost(native_functions(lines.subspan(at))));
  }
  if (!accesses.empty()) report.place = join({accesses.begin(), accesses.end()}, " and ");
  return report;
}

}  // namespace faultline::causes
