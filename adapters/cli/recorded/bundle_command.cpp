// faultline bundle: a copy of a failing live run that a maintainer of the system can read and replay.
//
// Only the run's inputs are copied, with secrets masked. The pages and the certificate are then written anew from the
// copy, so nothing that was derived from a secret remains.
#include <faultline/formats.hpp>
#include <faultline/systems/record.hpp>
#include <faultline/text.hpp>

#include <fmt/format.h>

#include "adapters/platform/spelling.hpp"
#include "adapters/runner/record/conclude.hpp"
#include "adapters/runner/record/run_info.hpp"
#include "commands.hpp"
#include "files.hpp"
#include "options/units.hpp"
#include "run/configure.hpp"
#include "secrets.hpp"
#include "sim/simulated.hpp"

namespace faultline::cli {
namespace {

namespace fs = std::filesystem;

constexpr std::uintmax_t largest_own_file = 1 << 20;

class Bundler {
 public:
  Bundler(fs::path run, fs::path out, Settings recorded)
      : run_(std::move(run)), out_(std::move(out)), recorded_(std::move(recorded)) {}

  Result<void> copy() {
    // The description may have moved since. The run's own record of it is copied in any case.
    const auto system = recorded_.is_described()
                            ? systems::read_description(recorded_.description_path(), recorded_.parameters())
                            : Error::bad_input("it has no description");
    if (auto found = find_secrets(system ? &system.value() : nullptr); !found) return found;
    if (auto copied = system && recorded_.given("system") ? copy_system(system.value()) : Result<void>(); !copied)
      return copied;
    for (const char* name : {"history.jsonl", "clock.json", "console.log", "verdict.json", "schedule.json",
                             runner::given_schedule_file, systems::record_file}) {
      if (auto copied = copy_file(run_ / name, name); !copied) return copied;
    }
    for (const char* directory : {"nodes", "clients"}) {
      std::error_code error;
      for (fs::recursive_directory_iterator at(run_ / directory, error), end; !error && at != end;
           at.increment(error)) {
        if (auto copied = copy_log(at->path()); !copied) return copied;
      }
    }
    if (recorded_.given("schedule")) recorded_.set("schedule", fs::path(recorded_.text("schedule")).filename());
    recorded_.unset("out");
    return write_file(out_ / "run.toml", in_files_.masked(recorded_.to_toml()));
  }

  [[nodiscard]] const std::vector<std::string>& left_out() const { return left_out_; }
  // Why the copy of the description cannot be read: a secret may equal one of its keys, or be a bare number.
  [[nodiscard]] const std::optional<Error>& damage() const { return damage_; }

 private:
  Result<void> find_secrets(const systems::Description* system) {
    for (const char* name : {"run.toml", systems::record_file}) {
      if (const auto text = read_file(run_ / name)) in_files_.add_named_in(text.value());
    }
    everywhere_ = in_files_;
    everywhere_.add_environment();
    for (const systems::Parameter& parameter :
         system != nullptr ? system->parameters : std::vector<systems::Parameter>()) {
      if (const char* value = parameter.variable.empty() ? nullptr : std::getenv(parameter.variable.c_str()))
        everywhere_.add(value);
    }
    if (!recorded_.given("password-file")) return {};
    const auto password = read_file(recorded_.text("password-file"));
    if (!password)
      return Error::environment(password.error().message, "bundle needs the password to remove it from the logs");
    everywhere_.add(password.value().substr(0, password.value().find_first_of("\r\n")));
    return {};
  }

  Result<void> write(const fs::path& name, const std::string& text) const {
    std::error_code ignored;
    fs::create_directories((out_ / name).parent_path(), ignored);
    return write_file(out_ / name, text);
  }

  // A file that the run does not have is no error.
  Result<void> copy_file(const fs::path& from, const fs::path& name) const {
    if (std::error_code ignored; !fs::exists(from, ignored)) return {};
    auto text = read_file(from);
    if (!text) return text.error();
    if (name.extension() == ".arrivals") return write(name, text.value());  // numbers alone
    const bool is_json = name.extension() == ".json" || name.extension() == ".jsonl";
    return write(
        name, is_json ? everywhere_.masked_json(std::move(text).value()) : everywhere_.masked(std::move(text).value()));
  }

  Result<void> copy_log(const fs::path& file) {
    if (std::error_code ignored; !fs::is_regular_file(fs::symlink_status(file, ignored))) return {};
    constexpr std::array<std::string_view, 4> texts{".log", ".arrivals", ".json", ".jsonl"};
    const fs::path name = file.lexically_relative(run_);
    if (std::ranges::count(texts, name.extension().string()) > 0) return copy_file(file, name);
    left_out_.push_back(name.string());
    return {};
  }

  // Programs and keys stay behind.
  Result<void> copy_system(const systems::Description& system) {
    std::set<fs::path> files = system.own_files;
    files.insert(system.file);
    for (const fs::path& file : files) {
      const fs::path name = file.lexically_relative(system.file.parent_path());
      std::error_code error;
      const bool may_fit = !name.string().starts_with("..") && fs::file_size(file, error) <= largest_own_file;
      const auto text = may_fit ? read_file(file) : Error::bad_input("it is too large, or elsewhere");
      if (!text || text.value().find('\0') != std::string::npos ||
          text.value().find("PRIVATE KEY-----") != std::string::npos) {
        left_out_.push_back(name.string());
        continue;
      }
      if (auto written = write("system" / name, in_files_.masked(text.value())); !written) return written;
      fs::permissions(out_ / "system" / name, fs::status(file, error).permissions(), error);
      if (error) return Error::environment(fmt::format("{}: {}", (out_ / "system" / name).string(), error.message()));
    }
    recorded_.set("system", "system" / system.file.filename());
    if (auto copy = systems::read_description(out_ / "system" / system.file.filename(), recorded_.parameters()); !copy)
      damage_ = copy.error();
    return {};
  }

  const fs::path run_, out_;
  Settings recorded_;
  // A variable's value that equals a word of the configuration, as PGPASSWORD=postgres does, gives nothing away there.
  Secrets in_files_, everywhere_;
  std::vector<std::string> left_out_;
  std::optional<Error> damage_;
};

// An indented block is code in Markdown, whatever it holds.
std::string as_block(const std::vector<std::string>& lines) {
  std::string block;
  for (const std::string& line : lines) block += "    " + harmless_line(line) + "\n";
  return block;
}

std::string account_of(const Finding& finding, const RunInfo& run, const std::vector<std::string>& steps,
                       const std::vector<std::string>& left_out) {
  std::vector<std::string> facts{"class: " + finding.detector, "system: " + run.target,
                                 fmt::format("nodes: {}, clients: {}, workload: {}, seed: {}", run.nodes,
                                             run.concurrency, run.workload, run.seed)};
  for (const auto& [name, version] : run.versions) facts.push_back(name + ": " + version);
  std::string text = "# A finding of Faultline\n\n" + as_block({finding.sentence}) +
                     "\nFaultline injects faults into a cluster, records what its clients see, and checks that record. "
                     "This behaviour was\n"
                     "observed. Whether it is a bug depends on what the system promises.\n\n## Setup\n\n" +
                     as_block(facts) + "\n## Steps\n\nTimes count from the first operation.\n\n" + as_block(steps);
  if (!finding.evidence.empty()) text += "\n## Evidence\n\n" + as_block(finding.evidence);
  text += R"(
## Repeating it

In this directory; a live run repeats its faults but not its timing, so it may take several tries:

    faultline replay . --tries 5

## Files

| file | |
|---|---|
| `report.html` | the explanation, with the timeline and the logs; it needs no network |
| `minimal.jsonl`, `certificate.json` | for an anomaly: the few operations that show it, and the proof for `faultline verify` |
| `history.jsonl` | every operation and fault |
| `schedule.json`, `run.toml` | the faults, and all options |
| `description.toml`, `system/` | for a described system: how its nodes were started, and its client |
| `nodes/`, `clients/` | logs |

Passwords and tokens that Faultline could recognise by their names are replaced by asterisks. Host names and paths are not.
)";
  return left_out.empty() ? text : text + "\nThese files are left out:\n\n" + as_block(left_out);
}

// Of the copy, so that its words are masked too.
Result<Value> write_account(const fs::path& out, const Settings& settings, const Bundler& bundler, Console& console) {
  const auto directory = RunDirectory::open(out);
  const auto copied =
      directory ? Settings::from_file(*find_verb("run"), (out / "run.toml").string()) : directory.error();
  auto run =
      copied ? runner::conclude_recorded(recorded_config(copied.value()), directory.value(), console) : copied.error();
  if (!run) return run.error();
  RunOutcome& outcome = run.value().outcome;
  if (!run.value().report.unwritten.empty()) return Error::environment(run.value().report.unwritten.front());
  if (outcome.findings.empty())
    return Error::environment("the copy of the run has no finding",
                              "a secret may also occur as a value in its history, where masking changed it");
  if (auto kept = settings.given("finding") ? keep_findings_named(outcome, settings.text("finding")) : Result<void>();
      !kept)
    return kept.error();
  const Finding& finding = outcome.findings.front();
  const auto steps = runner::story_of_finding(*run.value().history, run.value().report.verdict, finding);
  if (auto written =
          write_file(out / "README.md", account_of(finding, *run.value().report.run, steps, bundler.left_out()));
      !written)
    return written.error();
  return Value::map({{"schema", 1},
                     {"directory", out.string()},
                     {"class", finding.detector},
                     {"sentence", finding.sentence},
                     {"steps", Value::list({steps.begin(), steps.end()})}});
}

Result<Value> bundle(const Settings& settings, Console& console) {
  const auto run = RunDirectory::open(settings.arguments()[0]);
  if (!run) return run.error();
  if (is_simulated(run.value()))
    return Error::bad_input("this run was simulated",
                            "hand over its directory as it is: it has no secrets, and replays exactly");
  const auto recorded = Settings::from_file(*find_verb("run"), run.value().file("run.toml").string());
  const auto verdict = recorded ? read_file(run.value().file("verdict.json")) : recorded.error();
  if (!verdict) return verdict.error();
  if (read_outcome(verdict.value()).findings.empty())
    return Error::bad_input(run.value().path().string() + ": this run has no finding", "name a run that was invalid");
  const fs::path out = settings.text("out");
  std::error_code ignored;
  if (fs::exists(out, ignored) && !(fs::is_directory(out, ignored) && fs::is_empty(out, ignored)))
    return Error::bad_input(out.string() + " already exists", "name another directory with --out");
  Bundler bundler(run.value().path(), out, recorded.value());
  const auto copied = bundler.copy();
  auto told = copied ? write_account(out, settings, bundler, console) : copied.error();
  if (!told) fs::remove_all(out, ignored);
  if (const auto& damage = bundler.damage(); told && damage)
    console.note("warning: the bundle cannot be replayed until its description is repaired: " + damage->message);
  return told;
}

}  // namespace

int bundle_command(const Settings& settings, Console& console) {
  const auto told = bundle(settings, console);
  if (!told) return fail(told.error(), console);
  console.result(console.json()
                     ? to_json(told.value()) + "\n"
                     : fmt::format("{}/README.md describes what happened. Read the files before you hand them over.\n",
                                   settings.text("out")));
  return 0;
}

}  // namespace faultline::cli
