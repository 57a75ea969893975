// Model programs: a model in any language, which answers one line of JSON with another. docs/checking/model-programs.md
// defines the lines. This side is pure, and adapters/run/model_program has the process. One thread; not installed.
//
// A program that breaks the protocol or contradicts itself gives an Error, never a verdict. To find contradictions, the
// verifier remembers none of the search's answers: it asks a new process, and each answer is compared with the earlier.
#pragma once

#include <string>
#include <vector>

#include <faultline/verified.hpp>

#include "property_result.hpp"
#include "proposal.hpp"

namespace faultline {

// The port to the program. A shared library has more (loaded_model.hpp).
class ModelChannel {
 public:
  ModelChannel() = default;
  ModelChannel(const ModelChannel&) = delete;
  ModelChannel& operator=(const ModelChannel&) = delete;
  virtual ~ModelChannel() = default;

  // Sends a line and returns the next one, both without their line break. The error says what the program did instead,
  // as in "exited with status 1".
  virtual Result<std::string> exchange(const std::string& line) = 0;
  // The next calls of exchange() will have these lines, in this order. They may be sent without waiting for answers.
  virtual void announce(const std::vector<std::string>& /*lines*/) {}
  // The next line goes to a new process.
  virtual void restart() = 0;
};

// Whether a check with these options should no longer wait for its program. The time limit has a second of grace, in
// which the search ends by itself and keeps what it has found.
bool is_overdue(const CheckOptions& options);
// The verdict of a check that was overdue while it waited for its program.
VerifiedVerdict stopped_verdict(const History& history, const CheckOptions& options);

// What a program declares in its answer to `start`. One without `step` has properties.
struct ProgramAbilities {
  bool has_step = false, has_operations = false;
  bool is_keyed = true, has_drain = false;
};
Result<ProgramAbilities> abilities_of_program(ModelChannel& channel);

// The results of the program's properties on a history that has this verdict. There is at least one, unless the verdict
// comes from the program's own `step`.
Result<std::vector<PropertyResult>> check_properties_with_program(const History& history, const Verdict& verdict,
                                                                  ModelChannel& channel);

// As check_and_verify(). It does not check the program's properties; see rests_on_properties().
Result<VerifiedVerdict> check_with_program(const History& history, ModelChannel& channel, CheckOptions options,
                                           bool wants_certificate);
// As verify(). REQUIRES: the certificate's model is `program`.
Result<Verification> verify_with_program(const History& history, const Certificate& certificate, ModelChannel& channel);

// At least `wanted` operations; for a keyed model at most 100,000, which can be used again on new keys. More operations
// from the same seed begin with the same ones.
Result<Proposal> propose_operations(ModelChannel& channel, std::uint64_t seed, std::uint64_t wanted);

}  // namespace faultline
