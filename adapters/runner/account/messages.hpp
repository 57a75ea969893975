// Chooses, from the MessageLog of a run, the few messages that its page draws.
#pragma once

#include <faultline/account.hpp>

#include <filesystem>
#include <optional>

namespace faultline::runner {

// Returns some messages before each drawn step, in the order in which they were sent. Of those with the same ends, type
// and fate it takes the last. It prefers kept messages, then those of the step's nodes. It adds the first message
// that such a node loses after the step. Damaged lines are skipped.
// `first_step` is for a picture that begins with another step than that of the run's page.
std::vector<FindingAccount::Message> messages_around(const std::filesystem::path& run_directory,
                                                     const FindingAccount& account,
                                                     std::optional<std::size_t> first_step = {});

}  // namespace faultline::runner
