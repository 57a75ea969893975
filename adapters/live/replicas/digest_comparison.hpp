// DigestComparison: whether members hold the same data, while clients that Faultline cannot stop keep writing. Pure.
//
// Two members agree once they have shown the same digest, if only at different times. They differ if they never have, and
// have shown different digests at one applied index. A digest may be read a moment before or after its index, so only a
// pair that a member has shown twice in a row counts against it.
#pragma once

#include <map>
#include <set>

#include <faultline/system_event.hpp>

namespace faultline::members {

class DigestComparison {
 public:
  using Names = std::vector<std::string>;
  struct Difference {
    Names members;                      // two
    std::optional<std::int64_t> index;  // without one, neither digest has ever changed
    std::string outlier;                // if all others agree
    std::vector<std::string> answers;
  };

  explicit DigestComparison(const Names& members);

  // The members that have answered in one round. The first round sets the position that all have to reach.
  void add(const std::map<std::string, NodeStatus>& round);
  // Those that have not answered, or not reached that position.
  [[nodiscard]] Names behind() const;
  // Those that have reached it, without a digest.
  [[nodiscard]] Names without_digest() const;
  // Whether all that have shown a digest agree.
  [[nodiscard]] bool agree() const { return groups().size() <= 1; }
  [[nodiscard]] std::optional<Difference> difference() const;
  // The same, as if there were no other members.
  [[nodiscard]] DigestComparison among(const Names& members) const;

 private:
  struct Seen {
    std::optional<NodeStatus> last;
    std::set<std::string> digests;
    std::map<std::optional<std::int64_t>, std::string> steady;  // digests by applied index
  };

  [[nodiscard]] std::vector<Names> groups() const;
  [[nodiscard]] std::optional<Difference> difference_of(const std::string& one, const std::string& other) const;

  std::map<std::string, Seen> seen_;
  std::optional<std::int64_t> goal_;
};

}  // namespace faultline::members
