// Process: a model program that runs as a child, with pipes as its standard streams. One thread.
//
// It starts with the first exchange, in a process group of its own, and is killed with that group. It ends by itself
// if this process dies, because its input is then closed.
#pragma once

#include <functional>
#include <string>
#include <vector>

#include "adapters/platform/child.hpp"
#include "checker/program/program.hpp"
#include "model_output.hpp"

namespace faultline::model {

inline constexpr Duration usual_answer_limit = std::chrono::seconds(10);

class ModelProcess final : public ModelChannel {
 public:
  // `gives_up` is polled during each wait. REQUIRES: there is a word.
  ModelProcess(std::vector<std::string> words, std::function<bool()> gives_up,
               Duration answer_limit = usual_answer_limit)
      : words_(std::move(words)), gives_up_(std::move(gives_up)), answer_limit_(answer_limit) {}
  ~ModelProcess() override { end(); }

  Result<std::string> exchange(const std::string& line) override;
  void announce(const std::vector<std::string>& lines) override;
  void restart() override { end(); }

 private:
  Result<void> start();
  void end();
  // Waits briefly for the pipes. False if the program has closed its output.
  bool transfer();
  Error ended();
  Error failure(const std::string& what, std::string remedy);

  const std::vector<std::string> words_;
  const std::function<bool()> gives_up_;
  const Duration answer_limit_;  // It applies to every answer but the first.
  Child child_;
  // Both ends of its input stay open here, so that writing to a program that has ended raises no SIGPIPE.
  StreamEnds input_;
  Descriptor output_;
  std::string outgoing_, received_;
  std::size_t sent_ = 0;       // The bytes of outgoing_ that the program has been given.
  std::size_t announced_ = 0;  // Lines that exchange() need not send.
  ErrorLog log_;
};

// The functions of checker/program/program.hpp for a command, which may name a shared library. They give up when this process is interrupted.
Result<VerifiedVerdict> check(const std::string& command, const History& history, const CheckOptions& options,
                              bool wants_certificate);
Result<Verification> verify(const std::string& command, const History& history, const Certificate& certificate);
Result<ProgramAbilities> abilities(const std::string& command, Duration time_limit = Duration::max());
// Only `gives_up` ends the wait for the results, since their time depends on the history.
Result<std::vector<PropertyResult>> check_properties(const std::string& command, const History& history,
                                                     const Verdict& verdict, std::function<bool()> gives_up);
Result<Proposal> propose(const std::string& command, std::uint64_t seed, std::uint64_t wanted);

}  // namespace faultline::model
