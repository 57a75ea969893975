// faultline verify: reads a history and a certificate and lets the independent verifier compare them.
#include <faultline/certificate.hpp>
#include <faultline/formats.hpp>
#include <faultline/text.hpp>

#include <fmt/format.h>
#include <nlohmann/json.hpp>

#include <algorithm>

#include "adapters/platform/read_file.hpp"
#include "adapters/run/model_program/process.hpp"
#include "checker/cumulative/cumulative.hpp"
#include "checker/explain/facts.hpp"
#include "checker/models/plain.hpp"
#include "checker/proof/digest.hpp"
#include "commands.hpp"
#include "fields_option.hpp"
#include "history/read/mapping/layout.hpp"
#include "history/read/mapping/vocabulary.hpp"
#include "initial_by_key.hpp"
#include "reading/inference_filter.hpp"
#include "reading/plain_words.hpp"
#include "store_directory.hpp"

namespace faultline::cli {

namespace {

// 0: the certificate proves its verdict; 1: it does not; 2: nothing is wrong, but it could not be confirmed.
int exit_code_of(Verification::Outcome outcome) {
  switch (outcome) {
    case Verification::Outcome::confirmed: return 0;
    case Verification::Outcome::rejected: return 1;
    case Verification::Outcome::not_confirmed: return 2;
  }
  FL_ASSERT(false && "unknown outcome");
}

// A certificate may come from anyone, so it names no command, and only the command line can start a program.
Result<Verification> verify_as_asked(const History& history, const Certificate& claim, const Request& request) {
  const bool needs_program = claim.model == program_model;
  if (needs_program && request.model_program.is_given()) return model::verify(request.model_program(), history, claim);
  if (needs_program) {
    return Error::bad_input("this certificate was made with a model program",
                            R"(give its command, as in --model-program "python3 model.py")");
  }
  if (request.model_program.is_given()) {
    return Error::bad_input(fmt::format("this certificate was made with the model {}", escape_controls(claim.model)),
                            "remove --model-program");
  }
  return verify(history, claim);
}

Result<std::vector<std::string>> history_paths(const Request& request) {
  std::vector<std::string> paths(request.arguments.begin(), request.arguments.end() - 1);
  if (paths.size() > 1 && !request.together())
    return Error::bad_input("a certificate is about one history", "if these files are its parts, pass --together");
  for (std::string& path : paths) {
    auto file = history_file(path);
    if (!file) return file.error();
    path = std::move(file).value();
  }
  return paths;
}

// Up to 0.6.0, a report of etcd was read without its keys-only ranges, and without an IsCreate that was left out.
constexpr std::string_view coarse_report = "coarse-report";

bool is_about_coarse_report(const Certificate& claim, const History& whole, const History& coarse) {
  if (claim.operations == whole.operation_count()) return digest_of(coarse) == claim.history_digest;
  return claim.operations == coarse.operation_count();
}

bool has_read_nil(const History& history, OperationIndex o, std::string_view model, Returns returns) {
  if (history.outcome(o) != Outcome::ok) return false;
  const std::string& f = history.functions()[history.operation_function(o)];
  const Value& result = history.value(history.completed(o));
  if (model == "multi-register" && !result.is_null()) {
    const auto steps = micro_operations(result, f == "write");
    return steps &&
           std::ranges::any_of(*steps, [](const MicroOperation& step) { return !step.writes && step.value.is_null(); });
  }
  const bool tells_previous = f == "swap" || (returns == Returns::previous && (f == "write" || f == "put"));
  return result.is_null() && (mapped::is_read(f) || tells_previous);
}

// What a confirmed pass has to add if its certificate lets the reads of nil match any value; else empty.
std::string nil_read_proviso(const History& history, const Certificate& claim) {
  if (claim.kind != VerdictKind::valid || claim.nil_read != NilRead::unknown || claim.model == transactions_model)
    return {};
  for (OperationIndex o = 0; o < history.operation_count(); ++o) {
    if (has_read_nil(history, o, claim.model, claim.returns))
      return fmt::format("; the certificate takes a read of nil for any value, first in {}",
                         place(history, history.completed(o)));
  }
  return {};
}

// The history as `check` has rewritten it for the model. It leaves the words of a run as they are, and earlier versions
// left all words, so the digest decides.
void rewrite_as_checked(History& history, const mapped::Layout& layout, const Certificate& claim) {
  const auto add_initial_writes = [&](History& events) {
    // A certificate that counts no further operations takes the map as the one initial value of every key.
    if (claim.operations > events.operation_count() && !claim.isolation &&
        is_initial_by_key(claim.initial, events, claim.model))
      events = with_initial_writes(claim.initial, events, claim.model);
  };
  auto plain = in_words_of_model(history, layout, claim.model,
                                 {.failed_cas = claim.failed_cas,
                                  .returns = claim.returns,
                                  .capacity = claim.capacity,
                                  .consistency = claim.isolation ? claim.isolation->asked : ""});
  if (plain) add_initial_writes(plain->history);
  if (plain && digest_of(plain->history) == claim.history_digest) {
    history = std::move(plain->history);
  } else {
    add_initial_writes(history);
  }
}

// Earlier versions took a flag such as swapped=false for a failure that says nothing about the value.
std::optional<ReadOptions> with_guessed_mismatch_as_failure(ReadOptions options, const mapped::LaidOut& file,
                                                            const Certificate& claim) {
  const auto& entries = file.layout.mapping.entries;
  const auto guess = std::ranges::find_if(
      entries, [](const mapped::Entry& entry) { return entry.role == mapped::Role::mismatch && !entry.is_given; });
  if (guess == entries.end()) return std::nullopt;
  History history = file.read.history;
  rewrite_as_checked(history, file.layout, claim);
  if (digest_of(history) == claim.history_digest) return std::nullopt;
  options.fields.push_back({"cas.fail." + mapped::quoted_word(guess->path), guess->word});
  return options;
}

Result<ReadResult> read_all(const std::vector<std::string>& paths, const ReadOptions& options, const Certificate& claim,
                            const Request& request) {
  const auto read_with = [&](const InferenceFilter& filter) -> Result<ReadResult> {
    auto read = mapped::read_with_layout(paths, options, filter);
    if (!read) return read.error();
    if (const auto weaker = with_guessed_mismatch_as_failure(options, read.value(), claim))
      read = mapped::read_with_layout(paths, *weaker, filter);
    if (!read) return read.error();
    if (read.value().layout.misplaced) return *read.value().layout.misplaced;
    rewrite_as_checked(read.value().read.history, read.value().layout, claim);
    return std::move(read.value().read);
  };
  const std::string program = claim.model == program_model ? request.model_program() : "";
  const InferenceFilter suits =
      inferences_for(claim.model, claim.isolation ? claim.isolation->asked : "", program, Duration::max());
  bool has_withheld = false;
  auto read = read_with([&](Inference inference) {
    if (inference == Inference::keys_in_values) return false;  // The certificate has settled what the keys are.
    has_withheld |= !suits(inference);
    return suits(inference);
  });
  if (read && claim.model == mvcc_model && digest_of(read.value().history) != claim.history_digest) {
    auto coarse = read_with([](Inference inference) { return inference != Inference::etcd_details; });
    if (coarse && is_about_coarse_report(claim, read.value().history, coarse.value().history)) {
      coarse.value().remarks.push_back({std::string(coarse_report), 1, ""});
      return coarse;
    }
  }
  if (!has_withheld || (read && digest_of(read.value().history) == claim.history_digest)) return read;
  // Earlier versions drew every inference, whatever the model.
  auto inferred = read_with({});
  return inferred ? std::move(inferred) : std::move(read);
}

}  // namespace

int verify_command(const Request& request, Console& console) {
  const auto paths = history_paths(request);
  if (!paths) return fail(paths.error(), console);
  const std::string& certificate_path = request.arguments.back();
  const auto text = read_file(certificate_path);
  if (!text) return fail(text.error(), console);
  const auto certificate = parse_certificate(text.value(), certificate_path);
  if (!certificate) return fail(certificate.error(), console);
  auto options = history_options(request, certificate.value().read_with);
  if (!options) return fail(options.error(), console);
  auto read = read_all(paths.value(), options.value(), certificate.value(), request);
  // The history may have been converted since.
  if (const auto plain = history_options(request); !read && !certificate.value().read_with.is_null()) {
    options = plain;
    read = read_all(paths.value(), options.value(), certificate.value(), request);
  } else if (!certificate.value().read_with.is_null() && certificate.value().read_with != reading_of(request)) {
    console.note("read as the certificate says: " + escape_controls(to_json(certificate.value().read_with)));
  }
  if (!read) return fail(read.error(), console);
  if (std::ranges::count(read.value().remarks, "independent", &Remark::kind) > 0 &&
      certificate.value().kind == VerdictKind::valid && certificate.value().keys.size() == 1 &&
      certificate.value().keys[0].key.is_null()) {
    // The certificate is about one object, whose values are the pairs themselves.
    ReadOptions of_pairs = options.value();
    of_pairs.fields.push_back({"key", "key"});
    read = read_all(paths.value(), of_pairs, certificate.value(), request);
    if (!read) return fail(read.error(), console);
  }
  const History& history = read.value().history;
  const Certificate& claim = certificate.value();
  const auto verification = verify_as_asked(history, claim, request);
  if (!verification) return fail(verification.error(), console);
  Verification found = verification.value();
  if (found.outcome == Verification::Outcome::confirmed) found.reason += nil_read_proviso(history, claim);
  if (found.outcome == Verification::Outcome::confirmed && found.kind == VerdictKind::valid &&
      std::ranges::count(read.value().remarks, coarse_report, &Remark::kind) > 0)
    found.reason +=
        "; the certificate leaves out keys-only ranges and omitted IsCreate fields, which `check` now checks";
  if (console.json()) {
    const nlohmann::ordered_json object{{"schema", 1},
                                        {"outcome", to_string(found.outcome)},
                                        {"verdict", to_string(found.kind)},
                                        {"reason", found.reason},
                                        {"steps", found.steps}};
    console.result(object.dump(2) + "\n");
  } else {
    const bool is_confirmed = found.outcome == Verification::Outcome::confirmed;
    const std::string verdict = is_confirmed ? fmt::format(" ({})", to_string(found.kind)) : "";
    console.result(fmt::format("{}: {}{}\n", to_string(found.outcome), found.reason, verdict));
  }
  return exit_code_of(found.outcome);
}

}  // namespace faultline::cli
