// What several protocols share: ballots, copies with versions, the participant of a commit, and two workloads.
#pragma once

#include <algorithm>
#include <numeric>

#include <faultline/sim/group.hpp>

namespace faultline::protocols {

using namespace sim;

using Ballot = std::pair<std::uint64_t, NodeIndex>;  // a round, and whose it is

struct Ack {
  FL_MESSAGE(Ack, )
};

inline std::string command_text(const Request& command) {
  return command.f.empty() ? "a no-op" : text_of("request ", command.id, " (", command.f, " ", command.key, ")");
}
// Whether a fault of one of these kinds came.
bool had(const SimResult& result, std::initializer_list<std::string_view> kinds);

// `propose` and `learn`, for the model consensus.
Workload proposals(const SimRun& run);
// `vote` with what each node is to vote, and `decision`, for the model atomic-commit.
Workload commits(const SimRun& run);

struct Query {
  Value key;
  FL_MESSAGE(Query, key)
};
struct Copy {
  Value key;
  std::pair<std::uint64_t, std::uint64_t> version;  // the second part breaks ties
  Value value;
  FL_MESSAGE(Copy, key, version, value)
};

// Keeps the newest Copy of each key that it was sent, and answers a Query with it.
class Copies : public Replica {
 public:
  explicit Copies(Seat seat);

 protected:
  static Copy newest_of(const Replies<Copy>& copies);

 private:
  std::map<Value, Copy> copies_;
};

struct Vote {
  bool is_yes = false;
  FL_MESSAGE(Vote, is_yes)
};
struct Decision {
  Value txn;
  bool commits = false;
  FL_MESSAGE(Decision, txn, commits)

  [[nodiscard]] const char* word() const { return commits ? "commit" : "abort"; }
};
struct Inquiry {
  Value txn;
  FL_MESSAGE(Inquiry, txn)
};

// Keeps each Decision that it makes or is sent, and tells clients.
class Participant : public Replica {
 public:
  explicit Participant(Seat seat);
  void serve(const Request& request) final;
  [[nodiscard]] std::string summary() const final;

 protected:
  virtual void coordinate(const Request& request) = 0;
  void decide(const Decision& decision);
  // Whether it commits; nothing: not known here.
  [[nodiscard]] std::optional<bool> decision_of(const Value& txn) const;
  [[nodiscard]] bool are_all_yes(const Replies<Vote>& votes) const;

 private:
  std::map<Value, Decision> decisions_;
};

}  // namespace faultline::protocols
