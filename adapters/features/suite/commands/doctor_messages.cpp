#include "doctor_messages.hpp"

#include <faultline/text.hpp>

#include <fmt/format.h>

#include <thread>

#include "adapters/features/suite/playing/message_reading.hpp"
#include "history/base/phrases.hpp"

namespace faultline::cli {

std::vector<systems::Finding> findings_of_messages(live::Target& target) {
  using enum systems::Finding::State;
  const wire::Reader& reader = *runner::reader_of(target);
  // The next heartbeat announces the commit of the write that the doctor has made.
  for (int waits = 0; waits < 20 && !reader.summary().checks.contains("commit-majority"); ++waits)
    std::this_thread::sleep_for(std::chrono::milliseconds(50));
  const MessageSummary summary = reader.summary();
  const std::string problem = escape_controls(summary.problem);
  if (summary.messages == 0)
    return {{degraded, "messages", "none of Raft's was recognised: " + problem,
             "if it uses Raft, describe them under [messages]; see docs/your-store/messages.md"}};
  std::string examples;
  for (const std::string& example : reader.examples()) examples += "\n  " + escape_controls(example);
  const std::string remedy = "describe them under [messages]; see docs/your-store/messages.md";
  if (!reader.has_read_replication()) {
    const std::string reason = problem.empty() ? "no entries and their acknowledgement were seen" : problem;
    return {{degraded, "messages",
             fmt::format("only their envelopes were read, as {}: {}{}", summary.format, reason, examples), remedy}};
  }
  if (!problem.empty())
    return {{degraded, "messages",
             fmt::format("read in part, as {}; some rules cannot be checked: {}{}", summary.format, problem, examples),
             remedy}};
  if (const std::vector<std::string> doubted = reader.contradicted_fields(); !doubted.empty())
    return {{degraded, "messages",
             fmt::format("read as {}, but these fields do not behave as Raft's do: {}{}", summary.format,
                         join(doubted, ", "), examples),
             "correct these names, and add them to the description:\n" + summary.confirmation}};
  std::vector<std::string> rules_off;
  for (const auto& [rule, reason] : summary.suspended) {
    if (reason != wire::skipped_rule_reason) rules_off.push_back(fmt::format("{} ({})", rule, escape_controls(reason)));
  }
  if (!rules_off.empty())
    return {{degraded, "messages",
             fmt::format("read as {}, but these rules are off: {}{}", summary.format, join(rules_off, ", "), examples),
             remedy}};
  const char* const basis = summary.confirmation.empty() ? "" : ", with fields recognised by their names";
  return {{ok, "messages", "read as " + summary.format + basis + examples, {}}};
}

}  // namespace faultline::cli
