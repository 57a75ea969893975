#include "program.hpp"

#include <faultline/rng.hpp>
#include <faultline/text.hpp>

#include <fmt/format.h>
#include <fmt/ranges.h>

#include <functional>

#include "cumulative/cumulative.hpp"
#include "input_error.hpp"
#include "library_rules.hpp"
#include "loaded_model.hpp"
#include "merging.hpp"
#include "program_rules.hpp"
#include "proof/given_model.hpp"
#include "search.hpp"

namespace faultline {

namespace {

Result<void> refuse_undeclared(const History& history, const program::Declaration& declared) {
  if (declared.operations.empty()) return {};
  for (OperationIndex o = 0; o < history.operation_count(); ++o) {
    const std::string& f = history.functions()[history.operation_function(o)];
    if (!declared.operations.contains(f)) {
      std::vector<std::string> names;
      for (const auto& [name, kind] : declared.operations) names.push_back(escape_controls(name));
      return input_error(history, history.invoked(o),
                         fmt::format("the model program does not support {}; it supports {}", escape_controls(f),
                                     fmt::join(names, ", ")),
                         "add it to the program's operations, or rename it with --fields f.NAME=WORD");
    }
    if (!declared.is_keyed && history.operation_key_id(o) != history.operation_key_id(0)) {
      return input_error(history, history.invoked(o),
                         "the model program is of one object, but this operation has another key than the first",
                         "record the key as part of the value, and pass --fields key=-");
    }
  }
  return {};
}

std::shared_ptr<program::DeclaredRules> rules_of_program(ModelChannel& channel, const History& history,
                                                         const CheckOptions& options) {
  if (auto* loaded = dynamic_cast<LoadedModel*>(&channel))
    return std::make_shared<program::LibraryRules>(*loaded, history);
  return std::make_shared<program::ProgramRules>(channel, history, options);
}

VerifiedVerdict verdict_without_step(const History& history) {
  Verdict verdict;
  verdict.has_program_properties = true;
  verdict.kind = VerdictKind::valid;
  verdict.model = program_model;
  verdict.engine = properties_engine;
  verdict.operations = history.operation_count();
  return {.verdict = std::move(verdict)};
}

constexpr std::string_view rests_on_merging =
    "the violation rests on the model program's merging of states, because the unmerged ones are too many to search";

// The program as a model with its own searches. `has_merged` is set once a core has been confirmed on merged states.
// An engine that is chosen by name gives a second opinion, for which nothing is merged.
GivenModel model_of(const std::shared_ptr<program::DeclaredRules>& rules, std::string_view engine, bool& has_merged) {
  const PlainModel model(program_model, rules);
  GivenModel given{.model = model};
  if (engine != "auto") return given;
  const auto orders = std::make_shared<program::OrderSearch>(rules);
  given.search = std::bind_front(&program::OrderSearch::run, orders);
  if (!rules->declaration().wants_preview) return given;
  // Each attempt at a smaller core has its own preview, and so asks every step again.
  given.most_changes_shrunk = 300;
  given.find_prefix = std::bind_front(&program::OrderSearch::longest_prefix, orders);
  given.confirm_core = [rules, model, &has_merged](const Items& core, std::uint64_t max_steps, const Stop& stop) {
    program::CoreSearch search = program::sweep_core(core, *rules, model, max_steps, stop);
    has_merged = has_merged || (search.is_merged && search.found.kind == VerdictKind::invalid);
    return std::move(search.found);
  };
  return given;
}

// The check has refuted its core on merged states, so a legal order of it shows that they were wrong.
GivenModel::CoreSearch blaming_the_program(GivenModel::CoreSearch confirm_core) {
  return [search = std::move(confirm_core)](const Items& core, std::uint64_t max_steps, const Stop& stop) {
    BruteForceResult found = search(core, max_steps, stop);
    if (found.kind == VerdictKind::valid) program::reject_refutation();
    return found;
  };
}

void warn_of_merging(VerifiedVerdict& checked) {
  checked.verdict.ignored.emplace_back(rests_on_merging);
  checked.warnings.emplace_back(rests_on_merging);
}

std::optional<ProposedCall> first_that(bool changes, program::Conversation& conversation, const Proposal& proposal) {
  constexpr std::size_t most_tried = 10 * proposal_block;
  const program::State& initial = conversation.declaration().initial;
  for (std::size_t i = 0; i < std::min(most_tried, proposal.operations.size()); ++i) {
    const ProposedCall& proposed = proposal.operations[i];
    if (!initial) {
      // Without `step`, only the declaration says what an operation does.
      const bool reads = conversation.declaration().operations.at(proposed.f) == program::OperationKind::read;
      if (reads != changes) return proposed;
      continue;
    }
    const Call call{.f = proposed.f, .input = proposed.value, .output = {}, .result_known = false};
    const program::State next = conversation.step(initial, call).next;
    if (next && (*next != *initial) == changes) return proposed;
  }
  return std::nullopt;
}

}  // namespace

bool is_overdue(const CheckOptions& options) {
  constexpr Duration grace = std::chrono::seconds(1);
  return (options.cancelled && options.cancelled()) ||
         (options.elapsed && options.elapsed() - grace > options.time_limit);
}

VerifiedVerdict stopped_verdict(const History& history, const CheckOptions& options) {
  Verdict verdict;
  verdict.model = program_model;
  verdict.engine = "none";
  verdict.operations = history.operation_count();
  verdict.unfinished = options.cancelled && options.cancelled() ? std::string_view("interrupted") : stopped_by_time;
  verdict.reason = fmt::format("The search stopped: {}, while it waited for the model program.", verdict.unfinished);
  const std::string warning = "the check stopped while it waited for the model program";
  verdict.ignored.push_back(warning);
  return {.verdict = std::move(verdict), .warnings = {warning}};
}

Result<ProgramAbilities> abilities_of_program(ModelChannel& channel) {
  try {
    const program::Conversation conversation(channel);
    const program::Declaration& declared = conversation.declaration();
    return ProgramAbilities{.has_step = declared.initial != nullptr,
                            .has_operations = !declared.operations.empty(),
                            .is_keyed = declared.is_keyed,
                            .has_drain = declared.operations.contains("drain")};
  } catch (const program::Failure& failure) {
    return failure.error;
  }
}

Result<std::vector<PropertyResult>> check_properties_with_program(const History& history, const Verdict& verdict,
                                                                  ModelChannel& channel) {
  try {
    program::Conversation conversation(channel);
    const bool has_step = conversation.declaration().initial != nullptr;
    const bool has_used_step = verdict.model == program_model && !rests_on_properties(verdict);
    if (has_step && !has_used_step)
      return Error::environment(R"(the model program has a "state", but the history was not checked with its steps)",
                                R"(beside a built-in model, it may declare "properties" but no "state")");
    if (conversation.declaration().claims.empty()) return std::vector<PropertyResult>();
    return conversation.check(history, verdict.model);
  } catch (const program::Failure& failure) {
    return failure.error;
  }
}

Result<VerifiedVerdict> check_with_program(const History& history, ModelChannel& channel, CheckOptions options,
                                           bool wants_certificate) {
  try {
    const auto rules = rules_of_program(channel, history, options);
    if (auto declared = refuse_undeclared(history, rules->declaration()); !declared) return declared.error();
    if (!rules->declaration().initial) return verdict_without_step(history);
    CheckOptions of_search = options;
    of_search.threads = 1;
    if (options.memory_limit != UINT64_MAX)
      of_search.memory_limit -= program::ProgramRules::share_of(options.memory_limit);
    // A smaller core is worth less than the time to confirm it.
    of_search.explain_limit = std::min(options.explain_limit, options.time_limit / 4);
    bool has_merged = false;
    GivenModel model = model_of(rules, options.engine, has_merged);
    if (model.confirm_core) model.confirm_core = blaming_the_program(model.confirm_core);
    const auto start_verifying = [&](const Verdict& verdict) {
      rules->start_verifying(program::DeclaredRules::Rehearsal::asks_little,
                             [&] { (void)verify_with(model, history, verdict, options, {}).ok(); });
    };
    auto checked = check_and_verify_with(model, history, std::move(of_search), wants_certificate, start_verifying);
    if (checked && model.confirm_core && checked.value().verdict.kind == VerdictKind::invalid &&
        (has_merged || !checked.value().certificate_verified))
      warn_of_merging(checked.value());
    if (checked) checked.value().verdict.has_program_properties = !rules->declaration().claims.empty();
    return checked;
  } catch (const program::Failure& failure) {
    if (is_overdue(options)) return stopped_verdict(history, options);
    return failure.error;
  } catch (const program::IllegalStep& step) {
    return step.error(history);
  } catch (const program::Overdue&) {
    return stopped_verdict(history, options);
  }
}

Result<Verification> verify_with_program(const History& history, const Certificate& certificate,
                                         ModelChannel& channel) {
  const CheckOptions unlimited;
  try {
    const auto rules = rules_of_program(channel, history, unlimited);
    if (!rules->declaration().initial)
      return Error::bad_input("this model program has only properties, which have no certificate",
                              "name the program that the certificate was made with");
    bool has_merged = false;
    const GivenModel model = model_of(rules, unlimited.engine, has_merged);
    // The first pass only collects the answers that those of the second are compared with.
    rules->start_verifying(program::DeclaredRules::Rehearsal::asks_all,
                           [&] { (void)verify_with(model, history, certificate, {}).ok(); });
    auto verification = verify_with(model, history, certificate, {});
    if (verification && has_merged && verification.value().outcome == Verification::Outcome::confirmed)
      verification.value().reason += fmt::format("; {}", rests_on_merging);
    return verification;
  } catch (const program::IllegalStep& step) {
    return step.error(history);
  } catch (const program::Failure& failure) {
    return failure.error;
  }
}

Result<Proposal> propose_operations(ModelChannel& channel, std::uint64_t seed, std::uint64_t wanted) {
  constexpr std::uint64_t most_on_keys = 100'000, most_on_one_object = 1'000'000;
  // Every language can hold such a seed exactly.
  const auto seed_of = [seed](std::uint64_t first) { return Rng(seed).fork("proposals").fork(first).below(INT32_MAX); };
  try {
    program::Conversation conversation(channel);
    const program::Declaration& declared = conversation.declaration();
    if (declared.operations.empty())
      return Error::bad_input("the model program declares no operations, so it cannot be the workload",
                              R"(choose a built-in --workload, or add "operations" to its answer to `start`)");
    if (!declared.is_keyed && wanted > most_on_one_object) {
      return Error::bad_input(fmt::format("a run on one object can have at most {} operations", most_on_one_object),
                              "lower --rate or --time-limit");
    }
    Proposal proposal;
    proposal.is_keyed = declared.is_keyed;
    const std::uint64_t count = declared.is_keyed ? std::min(wanted, most_on_keys) : wanted;
    for (std::uint64_t first = 0; first == 0 || first < count; first += proposal_block)
      std::ranges::move(conversation.propose(seed_of(first), first), std::back_inserter(proposal.operations));

    // A replay has only the seed to get the same operations from.
    conversation.restart();
    const std::vector<ProposedCall> again = conversation.propose(seed_of(0), 0);
    if (!std::equal(again.begin(), again.end(), proposal.operations.begin()))
      program::Conversation::contradict(fmt::format(R"("ask":"propose","seed":{},"first":0)", seed_of(0)));

    for (const auto& [name, kind] : declared.operations) {
      if (kind == program::OperationKind::read) proposal.reads.push_back(name);
      if (kind == program::OperationKind::write) proposal.writes.push_back(name);
    }
    const auto read = std::ranges::find_first_of(proposal.operations, proposal.reads, {}, &ProposedCall::f);
    if (read != proposal.operations.end()) proposal.read = *read;
    proposal.change = first_that(/*changes=*/true, conversation, proposal);
    if (!proposal.read && !proposal.is_keyed) proposal.harmless = first_that(/*changes=*/false, conversation, proposal);
    return proposal;
  } catch (const program::Failure& failure) {
    return failure.error;
  }
}

}  // namespace faultline
