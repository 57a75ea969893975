// ProgramRules: a model program behind a pipe, with a memory of its answers. Private to program/; one thread.
//
// An answer that names the call's only result serves for every recorded result, so all reads of a state cost one
// request. Answers are forgotten when they take too much memory. A digest of each is kept longer, so that a program is
// caught if it answers a request differently the second time.
#pragma once

#include <deque>
#include <list>
#include <unordered_map>

#include "declared_rules.hpp"

namespace faultline::program {

// Thrown instead of a request once the check is overdue.
struct Overdue {};

class ProgramRules final : public DeclaredRules {
 public:
  // Throws Failure, as does step(). REQUIRES: the channel and the options outlive the rules.
  ProgramRules(ModelChannel& channel, const History& history, const CheckOptions& options);

  // The part of a memory limit that the answers and their digests may take.
  static std::uint64_t share_of(std::uint64_t memory_limit);

  // From now on a new process is asked, and about each recorded result by itself.
  // `rehearse` takes the same steps first, by the old answers, so that the requests can be sent in batches. With
  // `asks_little` it ends once more than a few answers are missing, because each of those is then asked for twice.
  void start_verifying(Rehearsal kind, const std::function<void()>& rehearse) override;
  // The answers in between hold only for these items, so they are kept apart from all others, and are compared with none.
  std::vector<bool> start_merging(const Items& items) override;
  void stop_merging() override { conversation().end_preview(); }
  [[nodiscard]] const std::string& json_of(const PlainModel::State& state) const override;

  [[nodiscard]] PlainModel::State init() const override { return declaration().initial; }
  [[nodiscard]] bool equal(const PlainModel::State& a, const PlainModel::State& b) const override;
  [[nodiscard]] std::uint64_t hash(const PlainModel::State& state) const override;
  [[nodiscard]] std::size_t weight(const PlainModel::State& state) const override;

 private:
  struct Request {
    program::State state;
    Call call;
    [[nodiscard]] Request without_result() const;
    [[nodiscard]] std::uint64_t hash() const;
    bool operator==(const Request& other) const;
  };
  struct RequestHash {
    std::size_t operator()(const Request& request) const { return request.hash(); }
  };

  struct Answers {
    std::unordered_map<Request, Transition, RequestHash> by_request;
    std::uint64_t preview_hash = 0, bytes = 0;
  };

  [[nodiscard]] PlainModel::State state_after(const PlainModel::State& state, const Call& call) const override;
  [[nodiscard]] Transition refusal_of(const PlainModel::State& state, const Call& call) const override;

  [[nodiscard]] Answers& answers() const { return conversation().is_merging() ? merged_.back() : unmerged_; }
  [[nodiscard]] const Transition* known_answer(const Request& request) const;
  [[nodiscard]] Request request_for(const PlainModel::State& state, const Call& call) const;
  [[nodiscard]] bool asks_each_result() const { return is_verifying_ && !conversation().is_merging(); }
  // Each result holds until the next request.
  const Transition& transition_for(const Request& request) const;
  const Transition& ask(const Request& request) const;
  void foresee(const Request& request, bool is_known) const;
  void ask_foreseen() const;
  void compare_with_earlier(const Request& request, std::uint64_t question, std::uint64_t answer) const;

  const CheckOptions& options_;
  const std::uint64_t most_bytes_;  // For the answers, and as much again for the digests.
  std::optional<Rehearsal> rehearsal_;
  bool is_verifying_ = false;
  // A model's step is const. What it returns does not depend on these.
  mutable Answers unmerged_;
  mutable std::list<Answers> merged_;  // Of the latest previews, with the present one last.
  // By the hash of their preview, since a merged state may mean nothing after another one.
  mutable std::unordered_map<std::uint64_t, std::deque<Request>> foreseen_;
  mutable std::uint64_t foreseen_bytes_ = 0, asked_in_rehearsal_ = 0;
  mutable std::unordered_map<std::uint64_t, std::uint64_t> digests_;
};

}  // namespace faultline::program
