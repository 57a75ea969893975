// The parts of a finding's account that stand in folds below its picture, on the pages of runs and suites.
#pragma once

#include <faultline/account.hpp>

#include "html_writer.hpp"

namespace faultline::reports {

// The last message of each arrow in the picture, with its body.
void write_message_fold(HtmlWriter& html, const FindingAccount& account);

}  // namespace faultline::reports
