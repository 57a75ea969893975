#include "checking.hpp"

#include <fmt/format.h>

#if defined(__linux__)
#include <sys/prctl.h>
#endif

#include "adapters/platform/memory_left.hpp"
#include "adapters/platform/spelling.hpp"
#include "choose_model.hpp"
#include "files.hpp"
#include "judge.hpp"
#include "options/units.hpp"

namespace faultline::cli {

namespace {

bool nil_is_unknown(const Settings& settings, Format format) {
  const std::string nil_read = settings.text("nil-read");
  return nil_read == "unknown" || (nil_read == "auto" && format == Format::jepsen_edn);
}

}  // namespace

Result<Loaded> load(const std::vector<std::string>& paths, const Settings& settings, const Limits& limits,
                    Console& console) {
  const std::string path = join(paths, " + ");
  console.phase("read", path);
#if defined(__linux__)
  // Large pages (main/heap.cpp) hold some megabytes that nobody asked for, which is more than a tenth of a small limit.
  constexpr std::uint64_t small_limit = std::uint64_t{256} << 20U;
  if (limits.memory < small_limit) ::prctl(PR_SET_THP_DISABLE, 1, 0, 0, 0);
#endif
  auto asked = read_options(settings);
  if (!asked) return asked.error();
  ReadOptions options = std::move(asked).value();
  std::string_view stopped;
  options.stop = [&] {
    if (interrupts() > 0) {
      stopped = "interrupted";
    } else if (limits.time && limits.since.elapsed() > *limits.time) {
      stopped = "time limit";
    } else if (rss_now() > limits.memory) {
      stopped = "memory limit";
    }
    return stopped;
  };
  const auto read_all = [&] {
    return paths.size() == 1 ? read_history_file(paths.front(), options) : read_history_files(paths, options);
  };
  auto read = within_memory(read_all, [&]() -> Result<ReadResult> {
    stopped = out_of_memory;
    return Error::environment(std::string(out_of_memory));
  });
  if (!read && !stopped.empty()) {
    return Loaded{.read = {}, .model = settings.text("model"), .unfinished = std::string(stopped)};
  }
  if (!read) return read.error();
  // Whoever meant each line as an event should hear it.
  const bool surprising = read.value().format == Format::records;
  surprising ? console.note(fmt::format("{}: {}", path, read.value().chosen)) : console.log(read.value().chosen);
  for (const Remark& remark : read.value().remarks) console.note(fmt::format("{}: {}", path, remark.text));
  std::string model = settings.text("model");
  if (model == "auto") {
    auto chosen = choose_model(read.value().history);
    if (!chosen) return chosen.error();
    model = std::move(chosen).value();
    console.note(
        fmt::format("{}: model {} (--model names another{})", path, model, also_possible(read.value().history, model)));
  }
  if (interrupts() > 0) return Loaded{.read = {}, .model = std::move(model), .unfinished = "interrupted"};
  return Loaded{.read = std::move(read).value(), .model = std::move(model), .unfinished = {}};
}

Verdict unread(const Loaded& loaded) {
  Verdict verdict;
  verdict.model = loaded.model;
  verdict.engine = "none";
  verdict.unfinished = loaded.unfinished;
  verdict.reason = fmt::format("The search stopped: {}, while the history was being read.", loaded.unfinished);
  return verdict;
}

CheckOptions check_options(const Settings& settings, Format format) {
  CheckOptions options;
  options.initial = settings.value("initial");
  options.failed_cas = settings.text("failed-cas") == "observe" ? FailedCas::observe : FailedCas::drop;
  options.nil_read = nil_is_unknown(settings, format) ? NilRead::unknown : NilRead::value;
  options.consistency = settings.text("consistency");
  options.engine = settings.text("engine");
  options.returns = settings.text("returns") == "previous" ? Returns::previous : Returns::ignored;
  options.least_first = settings.flag("least-first");
  if (settings.given("capacity")) options.capacity = settings.number("capacity");
  return options;
}

std::string meaning_of(const Settings& settings) {
  std::vector<std::string> flags;
  for (const char* name :
       {"consistency", "failed-cas", "nil-read", "initial", "returns", "capacity", "format", "fields", "order"}) {
    if (settings.given(name)) flags.push_back(fmt::format("--{} {}", name, shell_word(settings.text(name))));
  }
  for (const char* name : {"independent", "least-first"}) {
    if (settings.flag(name)) flags.push_back(fmt::format("--{}", name));
  }
  if (const auto& paths = settings.arguments(); paths.size() > 1 && settings.flag("together")) {
    flags.emplace_back("--together");
    for (std::size_t i = 1; i < paths.size(); ++i) flags.push_back(whole_path(paths[i]));
  }
  return join(flags, " ");
}

std::string meaning_of_native(const Settings& settings, Format format) {
  std::vector<std::string> flags;
  if (settings.text("failed-cas") == "observe") flags.emplace_back("--failed-cas observe");
  if (nil_is_unknown(settings, format)) flags.emplace_back("--nil-read unknown");
  for (const char* name : {"consistency", "initial", "returns", "capacity"}) {
    if (settings.given(name)) flags.push_back(fmt::format("--{} {}", name, shell_word(settings.text(name))));
  }
  if (settings.flag("least-first")) flags.emplace_back("--least-first");
  return join(flags, " ");
}

Error in_file(const std::string& path, Error error) {
  constexpr std::string_view line = "line ";
  const std::size_t colon = error.message.find(": ");
  if (error.message.starts_with(line) && colon != std::string::npos) {
    const std::string number = error.message.substr(line.size(), colon - line.size());
    error.message = fmt::format("{}:{}: error: {}", path, number, error.message.substr(colon + 2));
  } else {
    error.message = fmt::format("{}: error: {}", path, error.message);
  }
  return error;
}

}  // namespace faultline::cli
