// Reads, from the MessageLog of a run, the messages from which its page draws a few.
#pragma once

#include <faultline/account.hpp>

#include <filesystem>

namespace faultline::runner {

// Returns the messages that ended during the drawn steps, in that order. An account of one or two steps also gets those
// of the second before it. Damaged lines are skipped.
std::vector<FindingAccount::Message> messages_around(const std::filesystem::path& run_directory,
                                                     const FindingAccount& account);

}  // namespace faultline::runner
