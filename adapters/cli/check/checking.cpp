#include "checking.hpp"

#include <fmt/format.h>

#include <algorithm>

#include "checker/consistency.hpp"

#if defined(__linux__)
#include <sys/prctl.h>
#endif

#include "adapters/cli/judge.hpp"
#include "adapters/platform/memory_left.hpp"
#include "adapters/platform/spelling.hpp"
#include "adapters/run/model_program/command.hpp"
#include "checker/cumulative/cumulative.hpp"
#include "checker/explain/recording.hpp"
#include "choose_model.hpp"
#include "fields_option.hpp"
#include "initial_by_key.hpp"
#include "model_option.hpp"
#include "reading/guesses.hpp"
#include "reading/inference_filter.hpp"
#include "reading/plain_words.hpp"
#include "store_directory.hpp"

namespace faultline::cli {

namespace {

bool was_recorded_by_run(const std::filesystem::path& file, const History& history) {
  std::error_code ignored;
  return is_of_live_run(history) ||
         (file.filename() == "history.jsonl" && std::filesystem::exists(file.parent_path() / "run.toml", ignored));
}

void apply_plain_words(const Request& request, Loaded& loaded, Console& console) {
  ReadResult& read = loaded.read;
  if (has_expiring_keys(read.history, loaded.layout, loaded.model)) {
    loaded.model = "kv";
    if (loaded.layout.unread == std::vector<std::string>{"ttl"})
      std::erase_if(read.remarks, [](const Remark& remark) { return remark.kind == "unread-fields"; });
  }
  auto plain = in_words_of_model(read.history, loaded.layout, loaded.model, check_options(request));
  if (!plain) return;
  read.history = std::move(plain->history);
  read.remarks.push_back({"plain-words", 1, std::move(plain->remark)});
  console.note(read.remarks.back().text);
}

void add_given(std::vector<std::string>& words, const Request& request, const OptionList& options) {
  for (const Option& option : options) {
    if (option.is_given()) words.insert(words.end(), {fmt::format("--{}", option.name()), option.text()});
  }
  if (request.model_program.is_given())
    words.insert(words.end(), {"--model-program", model::anchored(request.model_program(), {})});
}

// Below linearizability a write need not precede what follows it in time, so it cannot stand for an initial value.
Result<void> apply_initial_by_key(const Request& request, std::string_view model, ReadResult& read, Console& console) {
  const Value initial = request.initial();
  if (!is_initial_by_key(initial, read.history, model)) return {};
  if (const std::string level = request.consistency(); !level.empty() && level != consistency_levels[0]) {
    return Error::bad_input(
        fmt::format("--initial: the level {} takes one value for all keys, not a map by key", level),
        "begin the history with a write of each key's value");
  }
  read.history = with_initial_writes(initial, read.history, model);
  const std::size_t keys = read.history.keys().size() - 1;
  read.remarks.push_back(
      {"initial-writes", keys, fmt::format("--initial is checked as a first write of each key ({})", keys)});
  console.note(read.remarks.back().text);
  return {};
}

}  // namespace

Result<Loaded> load(const std::vector<std::string>& paths, const Request& request, const Limits& limits,
                    Console& console) {
  const std::string path = join(paths, " + ");
  if (auto fitting = check_model_options(request); !fitting) return fitting.error();
  console.phase("read", path);
#if defined(__linux__)
  // Large pages (main/heap.cpp) hold some megabytes that nobody asked for, which is more than a tenth of a small limit.
  constexpr std::uint64_t small_limit = std::uint64_t{256} << 20U;
  if (limits.memory < small_limit) ::prctl(PR_SET_THP_DISABLE, 1, 0, 0, 0);
#endif
  auto asked = history_options(request);
  if (!asked) return asked.error();
  ReadOptions options = std::move(asked).value();
  std::string_view stopped;
  options.stop = [&] {
    if (interrupts() > 0) {
      stopped = "interrupted";
    } else if (limits.time && limits.since.elapsed() > *limits.time) {
      stopped = stopped_by_time;
    } else if (rss_now() > limits.memory) {
      stopped = stopped_by_memory;
    }
    return stopped;
  };
  const InferenceFilter filter = inferences_for(std::string(canonical_model(request.model())), request.consistency(),
                                                request.model_program(), limits.time.value_or(Duration::max()));
  const auto read_all = [&] { return mapped::read_with_layout(paths, options, filter); };
  auto laid_out = within_memory(read_all, [&]() -> Result<mapped::LaidOut> {
    stopped = out_of_memory;
    return Error::environment(std::string(out_of_memory));
  });
  if (!laid_out && !stopped.empty()) {
    return Loaded{.read = {}, .model = request.model(), .unfinished = std::string(stopped)};
  }
  if (!laid_out) return laid_out.error();
  auto& [read, layout] = laid_out.value();
  if (layout.misplaced) return with_complete_mapping(*layout.misplaced, read.history, layout);
  // A program's properties may depend on any field.
  const auto is_unread = [](const Remark& remark) { return remark.kind == "unread-fields"; };
  if (std::ranges::any_of(read.remarks, is_unread) && !filter(Inference::misplaced_field))
    std::erase_if(read.remarks, is_unread);
  // Whoever meant each line as an event should hear it.
  const bool surprising = read.format == Format::records;
  surprising ? console.note(fmt::format("{}: {}", path, read.chosen)) : console.log(read.chosen);
  for (const Remark& remark : read.remarks) console.note(fmt::format("{}: {}", path, remark.text));
  std::string model(canonical_model(request.model()));
  if (request.model_program.is_given()) model = program_model;
  if (const std::string stored = model_of_store(paths.front());
      model == "auto" && !stored.empty() && !request.consistency.is_given()) {
    model = stored;
    console.note(fmt::format("{}: model {}, as the test is named (--model names another)", path, model));
  } else if (model == "auto") {
    auto chosen = choose_model(read.history);
    if (!chosen) return with_naming_advice(chosen.error(), read.history, model, request);
    model = std::move(chosen).value();
    console.note(
        fmt::format("{}: model {} (--model names another{})", path, model, also_possible(read.history, model)));
  }
  if (request.returns() == "previous" && !is_register_model(model) && model != "counter-with-total")
    return Error::bad_input(fmt::format("--returns does not apply to the model {}", model), "remove it");
  Loaded loaded{.read = std::move(read), .model = std::move(model), .unfinished = {}, .layout = std::move(layout)};
  loaded.is_of_run = was_recorded_by_run(paths.front(), loaded.read.history);
  if (!loaded.is_of_run) apply_plain_words(request, loaded, console);
  if (auto fits = apply_initial_by_key(request, loaded.model, loaded.read, console); !fits) return fits.error();
  if (interrupts() > 0) return Loaded{.read = {}, .model = std::move(loaded.model), .unfinished = "interrupted"};
  return loaded;
}

Verdict unread(const Loaded& loaded) {
  Verdict verdict;
  verdict.model = loaded.model;
  verdict.engine = "none";
  verdict.unfinished = loaded.unfinished;
  verdict.reason = fmt::format("The search stopped: {}, while the history was being read.", loaded.unfinished);
  return verdict;
}

CheckOptions check_options(const Request& request) {
  CheckOptions options;
  options.initial = request.initial();
  options.failed_cas = request.failed_cas() == "observe" ? FailedCas::observe : FailedCas::drop;
  options.nil_read = request.nil_read() == "unknown" ? NilRead::unknown : NilRead::value;
  options.consistency = request.consistency();
  options.engine = request.engine();
  options.returns = request.returns() == "previous" ? Returns::previous : Returns::ignored;
  options.least_first = request.least_first();
  if (request.capacity.is_given()) options.capacity = request.capacity();
  return options;
}

CheckOptions recheck_options(const Request& request, const Limits& limits) {
  CheckOptions options = check_options(request);
  options.explain = false;
  options.memory_limit = limits.memory - std::min(limits.memory, rss_now());
  options.time_limit = limits.time.value_or(Duration::max());
  options.elapsed = [&limits] { return limits.since.elapsed(); };
  options.cancelled = [] { return interrupts() > 0; };
  return options;
}

std::vector<std::string> meaning_of(const Request& request) {
  std::vector<std::string> words;
  add_given(words, request,
            {request.consistency, request.failed_cas, request.nil_read, request.initial, request.returns,
             request.capacity, request.format, request.order});
  if (request.fields.is_given()) words.insert(words.end(), {"--fields", repeated_fields(request)});
  for (const Option& option : OptionList{request.independent, request.least_first}) {
    if (option.is_asked_for()) words.push_back(fmt::format("--{}", option.name()));
  }
  if (const auto& paths = request.arguments; paths.size() > 1 && request.together()) {
    words.emplace_back("--together");
    for (std::size_t i = 1; i < paths.size(); ++i) words.push_back(whole_path(paths[i]));
  }
  return words;
}

std::vector<std::string> meaning_of_native(const Request& request) {
  std::vector<std::string> words;
  if (request.failed_cas() == "observe") words.insert(words.end(), {"--failed-cas", "observe"});
  if (request.nil_read() == "unknown") words.insert(words.end(), {"--nil-read", "unknown"});
  add_given(words, request, {request.consistency, request.initial, request.returns, request.capacity});
  if (request.least_first()) words.emplace_back("--least-first");
  return words;
}

}  // namespace faultline::cli
