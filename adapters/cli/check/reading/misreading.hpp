// Guards against verdicts that come from misreading a history. Where a part of it was left out or may mean something else,
// the history is checked again under the other reading.
#pragma once

#include "check/checking.hpp"

namespace faultline::cli {

// Bad input if the verdict is valid, but an acknowledged operation was left out, or an answer that was left out would
// refute it. The remedy names the entry of --fields that decides.
Result<void> refuse_doubtful_pass(const Loaded& loaded, const Verdict& verdict, const Settings& settings,
                                  const Limits& limits);

// Adds a sentence to an invalid verdict if the history passes with one more entry in --fields: `hint`, or if
// that is empty, one about a word that reads returned.
void add_mapping_hint(const ReadResult& read, const Settings& settings, const Limits& limits, std::string hint,
                      Verdict& verdict);

}  // namespace faultline::cli
