#include "doctor_messages.hpp"

#include <faultline/text.hpp>

#include <fmt/format.h>

#include <thread>

#include "adapters/runner/episodes/message_reading.hpp"

namespace faultline::cli {

std::vector<systems::Finding> examine_messages(live::Target& target) {
  using enum systems::Finding::State;
  const wire::Reader& reader = *runner::reader_of(target);
  // The setup has waited for an election and a write, whose commit the next heartbeat announces.
  for (int waits = 0; waits < 20 && !reader.summary().checks.contains("commit-majority"); ++waits)
    std::this_thread::sleep_for(std::chrono::milliseconds(50));
  const MessageSummary summary = reader.summary();
  const std::string problem = escape_controls(summary.problem);
  if (summary.messages == 0)
    return {{degraded, "messages", "none of Raft's was recognised: " + problem,
             "if it uses Raft, describe them under [messages]; see docs/your-store/messages.md"}};
  std::vector<systems::Finding> findings{{ok, "messages", "read as " + summary.format, {}}};
  for (const std::string& example : reader.examples()) findings.back().what += "\n  " + escape_controls(example);
  if (!summary.confirmation.empty())
    findings.back().remedy =
        "the fields were recognised by their names; if that is right, add this, and each broken rule is a finding:\n" +
        summary.confirmation;
  if (!problem.empty()) findings.push_back({degraded, "messages", "some rules cannot be checked: " + problem, {}});
  return findings;
}

}  // namespace faultline::cli
