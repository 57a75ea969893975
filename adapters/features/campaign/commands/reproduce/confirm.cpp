#include "confirm.hpp"

#include <faultline/formats.hpp>

#include <fmt/format.h>
#include <nlohmann/json.hpp>

#include <set>

#include "adapters/cli/commands.hpp"
#include "adapters/configure/resolve.hpp"
#include "adapters/features/campaign/triage/confirmation.hpp"
#include "adapters/features/campaign/triage/finding_file.hpp"
#include "adapters/features/guest/kernel.hpp"
#include "adapters/options/units.hpp"
#include "adapters/platform/spelling.hpp"
#include "reports/outcome.hpp"
#include "reports/words.hpp"
#include "tested_system.hpp"

namespace faultline::cli {
namespace {

namespace fs = std::filesystem;
using Json = nlohmann::ordered_json;
using triage::Confirmation;
using triage::finding_files_in;
using triage::Reproducer;

// What `git bisect run` takes for a commit that cannot be tested, and for a reason to stop.
constexpr int bisect_skip = 125, bisect_abort = 128;

struct TestedFinding {
  fs::path source;
  Reproducer reproducer;
  bool has_changed = false;  // its system or its options
};

Result<Confirmation> replay_finding(TestedFinding tested, const Request& asked, Console& console) {
  Reproducer& reproducer = tested.reproducer;
  if (auto built = reproducer.run.deterministic() ? deterministic::build_kernel_once(console) : Result<void>(); !built)
    return built.error();
  // A file in the user's repository is never rewritten.
  std::error_code ignored;
  const bool stores_rate = !tested.has_changed && !asked.bisect() && fs::is_directory(tested.source, ignored);
  auto result = triage::confirm({.reproducer = reproducer,
                                 .tries = asked.tries.is_given() ? std::optional(asked.tries()) : std::nullopt,
                                 .measures_rate = stores_rate && !asked.tries.is_given(),
                                 .at_once = trials_at_once(reproducer.run, asked, console),
                                 .out = asked.out()},
                                console);
  if (!result || result.value().recurred == 0 || !stores_rate) return result;
  reproducer.rate = result.value().after;
  store_rate(tested.source, reproducer);
  return result;
}

OutcomeFlags flags_of(const Confirmation& result, const Request& asked) {
  // For a regression test, --tries is the user's choice of how much evidence is enough.
  const bool has_own_bar = asked.tries.is_given() && !asked.confirm();
  const bool is_enough = has_own_bar ? result.has_passed(result.wanted) : result.is_gone();
  return {.has_finding = result.recurred > 0 || (result.has_new_finding() && !asked.bisect()),
          .has_harness_error = result.is_broken(),
          .is_undecided = !is_enough};
}

// The line that a finding's file needs so that these runs' other findings no longer fail it.
std::string tolerates_line(const Reproducer& reproducer, const Confirmation& result) {
  std::set<std::string> causes{result.other_cause};
  for (const Finding& companion : reproducer.companions) causes.insert(companion.cause);
  for (const auto& [cause, other] : result.others) causes.insert(cause);
  causes.erase("");
  return "    tolerates = " + harmless_line(to_json(Value::list(std::vector<Value>(causes.begin(), causes.end())))) +
         "\n";
}

std::string confirmation_text(const TestedFinding& tested, const Confirmation& result, const OutcomeFlags& flags) {
  constexpr std::array<const char*, 4> glyphs{"✓", "✗", "?", "!"};
  std::string lines = fmt::format("{} {}: {}\n  {}\n", glyphs[exit_code(flags)], result.status(),
                                  tested.reproducer.names(), result.reason());
  if (result.moved_to_call) lines += fmt::format("  This time the fault struck file call {}.\n", *result.moved_to_call);
  if (!result.other_cause.empty())
    lines += fmt::format(
        "  The same faults broke the same property, this time with the cause: {}\n"
        "  If that is a second bug, put this under [finding] in the finding's TOML file:\n{}",
        harmless_line(result.other_cause), tolerates_line(tested.reproducer, result));
  if (tested.source.extension() == ".toml") lines += fmt::format("  test:   {}\n", tested.source.string());
  if (!result.kept.empty()) lines += fmt::format("  report: {}/report.html\n", result.kept);
  for (const auto& [cause, other] : result.others)
    lines += fmt::format("  {}: {}, in {}\n", other.is_new ? "another finding" : "still there, as before",
                         harmless_line(cause), other.run);
  if (result.has_new_finding() && result.recurred == 0)
    lines +=
        "  The same faults now end in another finding: a new symptom of this bug, or a second bug behind it.\n"
        "  Bundle that run and fix it too, or put this under [finding] in the finding's TOML file:\n" +
        tolerates_line(tested.reproducer, result);
  return lines;
}

Json confirmation_json(const TestedFinding& tested, const Confirmation& result) {
  Json object{{"source", tested.source.string()},
              {"cause", tested.reproducer.names()},
              {"status", result.status()},
              {"reason", result.reason()},
              {"runs", result.missed + result.recurred},
              {"recurred", result.recurred},
              {"required", result.required},
              {"runs_before", result.before.replays},
              {"recurred_before", result.before.recurred},
              {"other_findings", Json::array()}};
  if (result.calls_struck > 0) object["calls_struck"] = result.calls_struck;
  if (result.moved_to_call) object["recurred_at_call"] = *result.moved_to_call;
  if (!result.other_cause.empty()) object["recurred_as"] = result.other_cause;
  if (!result.kept.empty()) object["run"] = result.kept;
  for (const auto& [cause, other] : result.others)
    object["other_findings"].push_back({{"cause", cause}, {"new", other.is_new}, {"run", other.run}});
  return object;
}

Result<Reproducer> read_failed(const fs::path& source, const Request& request) {
  auto read = triage::read_reproducer(source, request.finding());
  if (read && read.value().findings.empty())
    return Error::bad_input(source.string() + ": this run has no finding", "name a bundle, or a run that was invalid");
  return read;
}

// Trials leave out unused options. Any other error is theirs to report.
std::optional<Error> unused_key_of(const Reproducer& reproducer, Console& console) {
  if (reproducer.run.keys_of_set.empty()) return std::nullopt;
  const Schedule schedule = reproducer.schedule();
  const auto config =
      resolve(reproducer.request().including({reproducer.run.ignore_unused.with(true)}), console, &schedule);
  if (!config || config.value().unused_options.empty()) return std::nullopt;
  return config.value().unused_options.front().second;
}

// All files are read before anything runs.
Result<std::vector<TestedFinding>> plan_confirmations(const Request& request, Console& console) {
  std::vector<fs::path> sources{request.arguments[0]};
  if (std::error_code ignored; names_saved_findings(sources[0]) && fs::is_directory(sources[0], ignored))
    sources = finding_files_in(sources[0]);
  // The argument may be the link `latest`, which a run that is kept moves.
  if (std::error_code ignored; fs::is_symlink(sources[0], ignored))
    sources[0] = fs::weakly_canonical(sources[0], ignored);
  std::vector<TestedFinding> confirmations;
  for (const fs::path& source : sources) {
    auto read = read_failed(source, request);
    const auto has_changed = read ? choose_tested_system(read.value().run, source, request, console) : read.error();
    if (!has_changed) return has_changed.error();
    if (const auto unused = unused_key_of(read.value(), console)) return *unused;
    confirmations.push_back({source, std::move(read).value(), has_changed.value()});
    if (request.bisect() && confirmations.back().reproducer.rate.recurred == 0)
      return Error::bad_input(source.string() + ": this finding never recurred, so no commit could be shown to be good",
                              "replay the bad commit with --tries 20 to measure its rate");
  }
  return confirmations;
}

// "deposed-leader-3fa81c02.toml"
std::string file_name_of(const Finding& finding) {
  std::string words;
  for (const char c : finding_name(finding).substr(0, 40) + " ") {
    const bool is_plain = std::isalnum(static_cast<unsigned char>(c)) != 0;
    if (is_plain) words += static_cast<char>(std::tolower(c));
    if (!is_plain && !words.empty() && words.back() != '-') words += '-';
  }
  return words + finding_id("", finding) + ".toml";
}

}  // namespace

bool names_saved_findings(const fs::path& source) {
  std::error_code ignored;
  if (!fs::is_directory(source, ignored)) return source.extension() == ".toml";
  return !fs::exists(source / "run.toml", ignored) && !finding_files_in(source).empty();
}

int confirm_findings(const Request& request, Console& console) {
  const bool bisects = request.bisect();
  const auto give_up = [&](const Error& error) {
    const int code = fail(error, console);
    return bisects ? bisect_abort : code;
  };
  auto confirmations = plan_confirmations(request, console);
  if (!confirmations) return give_up(confirmations.error());
  OutcomeFlags worst;
  Json results = Json::array();
  for (const TestedFinding& tested : confirmations.value()) {
    const auto result = replay_finding(tested, request, console);
    if (!result) return give_up(result.error());
    const OutcomeFlags flags = flags_of(result.value(), request);
    worst.has_finding |= flags.has_finding;
    worst.has_harness_error |= flags.has_harness_error;
    worst.is_undecided |= flags.is_undecided;
    results.push_back(confirmation_json(tested, result.value()));
    const std::string text = confirmation_text(tested, result.value(), flags);
    if (!console.json()) console.result(console.style().utf8 ? text : reports::to_ascii(text));
  }
  worst.is_interrupted = interrupts() > 0;
  int code = exit_code(worst);
  if (bisects && (code == unknown_exit || code == harness_exit)) code = bisect_skip;
  const Json object{{"schema", 1}, {"exit_code", code}, {"findings", results}};
  if (console.json()) console.result(object.dump(2, ' ', false, Json::error_handler_t::replace) + "\n");
  return code;
}

int save_finding(const Request& request, Console& console) {
  const fs::path source = request.arguments[0];
  auto read = read_failed(source, request);
  if (const auto chosen = read ? choose_tested_system(read.value().run, source, request, console) : read.error();
      !chosen)
    return fail(chosen.error(), console);
  Reproducer& reproducer = read.value();
  reproducer.keep_first_finding();
  reproducer.rate.pending = 0;
  fs::path file = request.save();
  std::error_code ignored;
  if (file.extension() != ".toml" && !fs::is_regular_file(file, ignored))
    file /= file_name_of(reproducer.findings.front());
  if (fs::exists(fs::symlink_status(file, ignored)))
    return fail(Error::bad_input(file.string() + " already exists", "remove it, or name another file"), console);
  fs::create_directories(file.parent_path(), ignored);
  if (auto written = write_finding_file(file, reproducer, "/"); !written) return fail(written.error(), console);
  if (reproducer.rate.recurred == 0)
    console.note(
        "warning: this finding never recurred, so its test can fail but not pass; replay the old code with --tries 20, "
        "and save it again");
  const Json object{{"schema", 1}, {"file", file.string()}};
  console.result(console.json()
                     ? object.dump(-1, ' ', false, Json::error_handler_t::replace) + "\n"
                     : fmt::format("saved:  {0}\ntest:   {1} replay {0}\n", shell_word(file.string()), called_as()));
  return 0;
}

}  // namespace faultline::cli
