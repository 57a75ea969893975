#include "judge.hpp"

#include <faultline/consistency.hpp>
#include <faultline/models.hpp>

#include <fmt/format.h>
#include <fmt/ranges.h>
#include <nlohmann/json.hpp>

#include <fcntl.h>
#include <spawn.h>
#include <unistd.h>

#include <algorithm>
#include <charconv>
#include <cstdlib>
#include <fstream>

#include "history/base/sha256.hpp"
#include "memory_left.hpp"
#include "options/units.hpp"
#include "spelling.hpp"

extern char** environ;

namespace faultline::cli {

// Asked thousands of times while a long history is read. The file holds "total resident ...", in pages.
std::uint64_t rss_now() {
  char text[128];
  const int file = ::open("/proc/self/statm", O_RDONLY | O_CLOEXEC);
  if (file < 0) return peak_rss_bytes();
  const ssize_t size = ::read(file, text, sizeof text);
  ::close(file);
  std::string_view second(text, size < 0 ? 0 : static_cast<std::size_t>(size));
  second.remove_prefix(std::min(second.find(' '), second.size() - 1) + 1);
  std::uint64_t resident = 0;
  std::from_chars(second.data(), second.data() + second.size(), resident);
  return resident * static_cast<std::uint64_t>(::sysconf(_SC_PAGESIZE));
}

namespace {

constexpr std::uint64_t most_steps = 1'000'000;  // to confirm that a core has no legal order

std::string progress_text(const CheckProgress& progress, const Limits& limits) {
  return fmt::format("{}/{} keys  {:.1f}M states  {}/{}  {} valid {} invalid",
                     progress.keys_valid + progress.keys_invalid + progress.keys_unknown, progress.keys_total,
                     static_cast<double>(progress.configurations) / 1e6, bytes_text(rss_now()),
                     bytes_text(limits.memory), progress.keys_valid, progress.keys_invalid);
}

// Proofs of every key that was decided the way the whole verdict was.
std::optional<Certificate> certify(const History& history, const std::string& model, const CheckOptions& options,
                                   const Verdict& verdict) {
  if ((verdict.isolation || verdict.consistency) && verdict.kind != VerdictKind::unknown)
    return make_certificate(history, verdict, options);
  std::vector<KeyProof> proofs;
  if (verdict.kind == VerdictKind::valid) {
    for (const KeyVerdict& key : verdict.by_key) {
      if (!key.order.empty()) proofs.push_back({.key = key.key, .kind = VerdictKind::valid, .order = key.order});
    }
  } else if (verdict.kind == VerdictKind::invalid) {
    for (const Anomaly& anomaly : verdict.anomalies) proofs.push_back(proof_of(anomaly));
    if (proofs.empty()) return std::nullopt;
  } else {
    return std::nullopt;
  }
  return make_certificate(history, model, options, verdict.kind, std::move(proofs));
}

// Nobody is told a verdict that independent code has not confirmed, but for two cases. A violation whose core is too large to be searched
// once more stays one, for the search has excluded every order; it is said that nobody checked that. A legal order that there was no time to
// replay proves nothing: the verdict is unknown then.
Result<void> verify_before_telling(const History& history, const CheckOptions& options, Judgement& judgement,
                                   Console& console) {
  Verdict& verdict = judgement.verdict;
  if (verdict.kind == VerdictKind::unknown) return {};
  constexpr std::uint64_t bytes_per_step = 512;  // what the search for an order of a core holds
  const std::uint64_t steps = std::min<std::uint64_t>(most_steps, options.memory_limit / bytes_per_step);
  const auto stop = [&] { return options.cancelled() || options.elapsed() >= options.time_limit; };
  const auto verification = verify(history, verdict, options, {.max_steps = steps, .stop = stop});
  if (!verification) return verification.error();
  const std::string& reason = verification.value().reason;
  switch (verification.value().outcome) {
    case Verification::Outcome::confirmed: judgement.certificate_verified = true; return {};
    case Verification::Outcome::rejected:
      return Error::environment(fmt::format("the verdict '{}' is withdrawn: its own certificate is refused: {}",
                                            to_string(verdict.kind), reason),
                                "this is a defect of the checker; keep the history and report it");
    case Verification::Outcome::not_confirmed: break;
  }
  if (verdict.kind == VerdictKind::valid) {
    verdict.kind = VerdictKind::unknown;
    verdict.reason = fmt::format("A legal order was found, but {}.", reason);
    return {};
  }
  const std::string remark =
      fmt::format("the violation was found by one search and not confirmed by a second: {}", reason);
  verdict.ignored.push_back(remark);
  console.note(remark);
  return {};
}

Result<void> write_or_remove(const std::filesystem::path& path, const std::optional<std::string>& bytes) {
  if (bytes) return write_file(path, *bytes);
  std::error_code ignored;
  std::filesystem::remove(path, ignored);
  return {};
}

// What a verdict rests on, by its hash; files that are not there have none.
std::vector<std::pair<std::string, std::string>> hashes_of(const std::filesystem::path& directory) {
  std::vector<std::pair<std::string, std::string>> hashes;
  std::string chunk(std::size_t{1} << 16U, '\0');
  for (const char* name : {"run.toml", "simulation.json", "clock.json", "schedule.json", "history.jsonl",
                           "minimal.jsonl", "certificate.json"}) {
    std::ifstream file(directory / name, std::ios::binary);
    if (!file) continue;
    Sha256 hash;
    while (file.read(chunk.data(), static_cast<std::streamsize>(chunk.size())) || file.gcount() > 0)
      hash.add(std::string_view(chunk).substr(0, static_cast<std::size_t>(file.gcount())));
    hashes.emplace_back(name, hexadecimal(hash.finish()));
  }
  return hashes;
}

}  // namespace

Limits limits_of(const Settings& settings, std::string_view time_limit, Stopwatch since) {
  Limits limits{.time = settings.optional_duration(time_limit), .since = since};
  limits.memory = settings.optional_size("memory-limit").value_or(default_memory_limit());
  const auto threads = static_cast<unsigned>(std::min<std::uint64_t>(settings.number("threads"), 1024));
  limits.threads = threads == 0 ? core_count() : threads;
  return limits;
}

namespace {

Result<Judgement> judge_unguarded(const History& history, const std::string& model, CheckOptions options,
                                  const Limits& limits, bool want_certificate, Console& console) {
  console.phase("check", fmt::format("{} operations, model {}", history.operation_count(), model));
  options.threads = limits.threads;
  options.certify = options.explain = true;  // without an order or a core there is nothing to verify
  options.elapsed = [since = limits.since] { return since.elapsed(); };
  options.cancelled = [before = interrupts()] { return interrupts() > before; };
  if (limits.time) options.time_limit = *limits.time;
  const std::uint64_t used = rss_now();
  options.memory_limit = limits.memory > used ? limits.memory - used : 0;
  options.progress = [&](const CheckProgress& progress) {
    console.progress(progress_text(progress, limits));
    if (limits.on_progress) limits.on_progress(progress);
  };
  auto verdict = check(history, model, options);
  if (!verdict) return verdict.error();
  Judgement judgement{.verdict = std::move(verdict).value()};
  for (const std::string& remark : judgement.verdict.ignored) {
    if (remark.find(answers_not_judged) != std::string::npos) console.note(remark);
  }
  if (auto verified = verify_before_telling(history, options, judgement, console); !verified) return verified.error();
  name_lost_data(history, judgement.verdict);
  if (judgement.verdict.kind == VerdictKind::invalid && has_weaker_levels(model))
    judgement.verdict.still_holds = weaker_levels(history, model, options);
  if (want_certificate) {
    judgement.certificate = certify(history, model, options, judgement.verdict);
  } else {
    for (KeyVerdict& key : judgement.verdict.by_key) key.order = {};  // they have served
  }
  return judgement;
}

}  // namespace

Result<Judgement> judge(const History& history, const std::string& model, CheckOptions options, const Limits& limits,
                        bool want_certificate, Console& console) {
  return within_memory(
      [&] { return judge_unguarded(history, model, std::move(options), limits, want_certificate, console); },
      [&]() -> Result<Judgement> {
        Verdict verdict;
        verdict.model = model;
        verdict.engine = "none";
        verdict.operations = history.operation_count();
        verdict.unfinished = out_of_memory;
        verdict.reason = fmt::format("The search stopped: {}.", out_of_memory);
        return Judgement{.verdict = std::move(verdict)};
      });
}

namespace {

// What the operations of a history tell about the object.
struct Signs {
  std::vector<std::string_view> functions;  // that were asked for, without faults
  bool lists = false;                       // a read returned several elements
  bool tokens = false;                      // an acquisition returned an integer
  bool keys = false;                        // several keys were read or written at once
};

bool touches_keys(const Value& value) {
  return value.is_list() && !value.as_list().empty() &&
         (fits(Shape::snapshot, value) || fits(Shape::assignment, value));
}

Signs signs_of(const History& history) {
  Signs signs;
  std::vector<bool> asked(history.functions().size());
  for (OperationIndex o = 0; o < history.operation_count(); ++o) {
    const FunctionId id = history.operation_function(o);
    const std::string_view f = history.functions()[id];
    if (!asked[id]) signs.functions.push_back(f);
    asked[id] = true;
    if (f == "write") signs.keys = signs.keys || touches_keys(history.value(history.invoked(o)));
    if (history.outcome(o) != Outcome::ok) continue;
    const Value& result = history.value(history.completed(o));
    if (f == "read") signs.lists = signs.lists || result.is_list() || result.is_tagged();
    if (f == "read") signs.keys = signs.keys || touches_keys(result);
    if (f == "acquire" || f == "try_acquire") signs.tokens = signs.tokens || result.is_integer();
  }
  return signs;
}

bool suits(std::string_view name, const Signs& signs) {
  const auto asks = [&](std::string_view f) {
    return std::find(signs.functions.begin(), signs.functions.end(), f) != signs.functions.end();
  };
  if ((name == "register" || name == "cas-register") && signs.keys) return false;
  if (name == "mutex" && signs.tokens) return false;
  if ((name == "fenced-mutex" || name == "fencing") && (asks("acquire") || asks("try_acquire")) && !signs.tokens)
    return false;
  // Both know add and read.
  if (name == "set" && asks("read") && !signs.lists && !asks("contains") && !asks("remove")) return false;
  if (name == "counter" && signs.lists) return false;
  const auto model = make_model(name);
  return model.ok() && std::all_of(signs.functions.begin(), signs.functions.end(), [&](std::string_view f) {
           return std::visit([&](const auto& concrete) { return concrete.accepts(f); }, model.value());
         });
}

// By the first operation. Jepsen calls those of some tests read, write and insert; steps named "read" and "write" are a multi-register's.
bool has_transactions(const History& history) {
  if (history.operation_count() == 0) return false;
  const Operation first = history.operation(0);
  if (first.f == "insert") return first.input.is_pair();
  const Value step = first.input.is_list() && !first.input.as_list().empty() ? first.input.as_list().front() : Value();
  const Value kind = step.is_list() && step.as_list().size() == 3 ? step.as_list().front() : Value();
  const std::string_view word = kind.is_string() || kind.is_keyword() ? kind.as_text() : "";
  return word == "r" || word == "w" || (first.f == "txn" && word != "read" && word != "write");
}

// The simplest first.
std::vector<std::string_view> suitable_models(const Signs& signs) {
  std::vector<std::string_view> suitable;
  for (const std::string_view name :
       {"register",        "cas-register",   "kv",      "mutex",      "fenced-mutex", "set",          "counter",
        "append-list",     "fifo-queue",     "stack",   "unique-ids", "bank",         "bank-total",   "multi-register",
        "unordered-queue", "priority-queue", "fencing", "lease",      "consensus",    "atomic-commit"}) {
    if (suits(name, signs)) suitable.push_back(name);
  }
  return suitable;
}

}  // namespace

Result<std::string> choose_model(const History& history) {
  if (has_transactions(history)) return std::string(transactions_model);
  const Signs signs = signs_of(history);
  const auto suitable = suitable_models(signs);
  if (!suitable.empty()) return std::string(suitable.front());
  return Error::bad_input(
      fmt::format("no model knows all operations of this history: {}", fmt::join(signs.functions, ", ")),
      fmt::format("name one with --model: {}", fmt::join(model_names(), ", ")));
}

std::string also_possible(const History& history, std::string_view chosen) {
  if (chosen == "register" || chosen == "cas-register" || chosen == transactions_model)
    return "";  // others only know more
  auto suitable = suitable_models(signs_of(history));
  std::erase(suitable, chosen);
  return suitable.empty() ? "" : fmt::format("; also possible: {}", fmt::join(suitable, ", "));
}

void describe_tool(ReportInput& input) {
  input.tool = tool_versions();
  input.program = called_as();
  std::error_code ignored;
  input.folder = std::filesystem::current_path(ignored).string();
  if (input.utc.empty()) input.utc = utc_text();
  input.peak_rss_bytes = peak_rss_bytes();
}

Result<void> write_page(const std::filesystem::path& file, const ReportInput& input) {
  return write_file(file, [&input](const Sink& sink) { write_html(input, sink); });
}

bool keep_or_tell(const Result<void>& written, ReportInput& input, Console& console) {
  if (written) return true;
  console.error(written.error().to_string());
  input.unwritten.push_back(written.error().message);
  return false;
}

Result<void> write_run_files(const std::filesystem::path& directory, ReportInput& input,
                             const std::optional<Certificate>& certificate) {
  Result<void> first_problem;
  const auto keep = [&first_problem](Result<void> written) {
    if (!written && first_problem.ok()) first_problem = std::move(written);
  };
  std::optional<std::string> minimal;
  if (input.verdict && !input.verdict->anomalies.empty()) {
    minimal = render_minimal_jsonl(*input.history, input.verdict->anomalies.front());
  }
  keep(write_or_remove(directory / "minimal.jsonl", minimal));
  keep(write_or_remove(directory / "certificate.json",
                       certificate ? std::optional(to_json(*certificate)) : std::nullopt));
  if (input.run && input.ending != Ending::not_checked_yet) input.run->artefacts = hashes_of(directory);
  keep(write_file(directory / "verdict.json", render_verdict_json(input)));
  keep(write_file(directory / "report.json", render_report_json(input)));
  keep(write_file(directory / "summary.md", render_markdown(input)));
  keep(write_file(directory / "junit.xml", render_junit(input)));
  keep(write_file(directory / "badge.svg", render_badge(input)));
  keep(write_page(directory / "report.html", input));
  return first_problem;
}

void annotate(const ReportInput& input, Console& console) {
  if (console.wants_summary()) console.summary(render_markdown(input));
  const char* where = std::getenv("GITHUB_ACTIONS");
  if (where != nullptr && std::string_view(where) == "true") console.annotations(render_annotations(input));
}

void print_result(const ReportInput& input, Console& console) {
  annotate(input, console);
  console.result(console.json() ? render_verdict_json(input) + "\n" : render_terminal(input, console.style()));
}

void print_result(const ReportInput& input, const std::string& recurrence, Console& console) {
  if (!console.json()) {
    print_result(input, console);
    return console.result("again:  " + recurrence + "\n");
  }
  annotate(input, console);
  auto object = nlohmann::ordered_json::parse(render_verdict_json(input), nullptr, false);
  if (object.is_object()) object["recurrence"] = recurrence;
  console.result(object.dump(2, ' ', false, nlohmann::json::error_handler_t::replace) + "\n");
}

void open_in_browser(const std::string& what, Console& console) {
  const bool address = what.find("://") != std::string::npos;
  const std::string path = address ? what : std::filesystem::absolute(what).string();
  std::string program = "xdg-open";
  std::string argument = path;
  char* const arguments[] = {program.data(), argument.data(), nullptr};
  pid_t child = 0;
  if (::posix_spawnp(&child, program.c_str(), nullptr, nullptr, arguments, environ) != 0) {
    console.note(fmt::format("cannot open {}: xdg-open is not installed", path));
  }
}

}  // namespace faultline::cli
