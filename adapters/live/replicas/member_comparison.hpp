// MemberComparison: compares the members of a cluster part by part, such as their keys and then their lists of members,
// until one part differs. Each system only says how to get the digests of a part. One thread; it blocks.
#pragma once

#include <functional>

#include <faultline/result.hpp>

#include "digest_comparison.hpp"

namespace faultline::members {

struct Digest {
  NodeStatus status;       // with the digest, and the position if that varies
  std::string basis = {};  // Different digests count only if this is equal, such as "release 1.1".
};
using DigestRound = std::map<std::string, Result<Digest>>;  // by member

struct ComparedPart {
  enum class Timing : std::uint8_t {
    pinned,   // All members answer for one revision, so one round decides.
    current,  // Each answers for the present, which may change between two members.
    sampled,  // A member may lag, so they are asked until they are seen at one position.
  };

  std::string name;       // in the summary: "keys"
  std::string signature;  // of the finding: "different keys"
  std::vector<std::string> members = {};
  Timing timing = Timing::pinned;
  std::function<DigestRound()> ask = {};
  // Completes "m1 and m3 …". It may replace the answers by more telling ones.
  std::function<std::string(DigestComparison::Difference&)> describe;
};

// What a part has not covered.
struct Omission {
  enum class Kind : std::uint8_t { silent, behind, no_digest, other_basis, unsettled };
  Kind kind = Kind::silent;
  std::string part, member, reason;  // The member is empty if it concerns several.

  [[nodiscard]] std::string text() const { return member.empty() ? reason : member + ": " + reason; }
};

class MemberComparison {
 public:
  struct Options {
    std::string moment;     // begins the sentence of a difference: "Before the command"
    bool is_final = false;  // The run's own clients have stopped.
    Duration limit{};       // for a sampled member to catch up
    std::function<bool()> is_stopping;
  };

  explicit MemberComparison(Options options) : options_(std::move(options)) {}

  // It does nothing after a failure.
  void compare(const ComparedPart& part);
  void add_to_summary(std::string text) { summary_.push_back(std::move(text)); }
  // For a difference that ComparedPart::ask has found by itself.
  void fail(SystemEvent event) { failure_ = std::move(event); }

  // "keys: 3 of 3 members agree; HashKV: 2 of 3 members agree (m3: permission denied)"
  [[nodiscard]] std::string summary() const;
  [[nodiscard]] const std::optional<SystemEvent>& failure() const { return failure_; }
  [[nodiscard]] const std::vector<Omission>& omissions() const { return omissions_; }

 private:
  struct Samples {
    DigestComparison digests;
    DigestRound last = {};  // An error only if the member has never answered.
  };

  [[nodiscard]] Samples sample(const ComparedPart& part) const;
  void sample_until_decided(const ComparedPart& part, Samples& samples) const;
  static void add_round(Samples& samples, const DigestRound& round);
  std::vector<Omission> explain_disagreement(const ComparedPart& part, const Samples& samples);

  const Options options_;
  std::vector<std::string> summary_;
  std::vector<Omission> omissions_;
  std::optional<SystemEvent> failure_;
};

}  // namespace faultline::members
