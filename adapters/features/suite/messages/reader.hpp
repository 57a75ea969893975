// Reader leads the bytes between the nodes of one cluster through their format, their meaning and Raft's rules.
//
// Nothing that it cannot read stops a run: the rules that need it are suspended, and the summary says why.
// Thread rules: any thread; a lock inside. Its taps and their results must not outlive it.
#pragma once

#include <faultline/event.hpp>

#include <mutex>

#include "adapters/live/gate/message_reader.hpp"
#include "checker/raft/rule_checker.hpp"
#include "checker/raft/status_inference.hpp"
#include "confirmation.hpp"
#include "hints.hpp"
#include "meanings.hpp"

namespace faultline::wire {

inline constexpr std::string_view skipped_rule_reason = "[messages] skip lists it";

struct ReaderOptions {
  MessageSettings settings = {};
  std::filesystem::path directory = {};      // of the description
  std::filesystem::path run_directory = {};  // for the log of a decoder program
  std::string option_prefix = {};            // Not empty: names are given as options, such as "--set maelstrom.".
  // What the status probe shows, if there is one.
  bool has_probe = false, probe_has_roles = false, probe_has_positions = false;
  bool is_durable = true;  // The system promises that a restart loses nothing.
};

class Reader final : public live::MessageReader {
 public:
  // Bad input: see Formats::open(). REQUIRES: the calling thread outlives it, since a decoder program ends with that.
  static Result<std::shared_ptr<Reader>> open(ReaderOptions options);
  Reader(ReaderOptions options, std::unique_ptr<Formats> formats);

  Tap open_connection(const NodeName& from, const NodeName& to, std::uint16_t port) override;
  live::ReadMessages read_json(const NodeName& from, const NodeName& to, std::string_view body) override;
  void note_start(const NodeName& node, bool has_empty_disk) override;
  [[nodiscard]] bool supplies_roles() const override { return !options_.probe_has_roles; }
  void complete(NodeView& view, Instant now) const override;
  [[nodiscard]] std::vector<NodeName> leaders() const override;

  // Takes each event of the run's history, an invocation before it is performed.
  void see(const Event& event);
  // The notes of what is new: violations, and the samples that stand in for a probe. `now` is the run's time.
  std::vector<Event> take_notes(Instant now);
  // The same with the summary, at the end of the run.
  std::vector<Event> take_last_notes(Instant now);

  // How long ago the node got the last request that it has answered. That tells a congested node where no probe does,
  // so it is empty if there is one.
  [[nodiscard]] std::optional<Duration> age_of_last_answer(const NodeName& node) const;
  [[nodiscard]] MessageSummary summary() const;
  [[nodiscard]] RaftSituationTally situation_tally() const;
  // Whether an append with entries and its acknowledgement have been understood.
  [[nodiscard]] bool has_read_replication() const;
  // The keys of the fields whose values have not been those that Raft would send.
  [[nodiscard]] std::vector<std::string> contradicted_fields() const;
  // The first message of each kind, as "n1 → n2: RequestVote, term 1 (POST /vote)".
  [[nodiscard]] std::vector<std::string> examples() const;

 private:
  using NodeIndex = raft_check::NodeIndex;
  using Request = std::shared_ptr<raft_check::Request>;
  // The requests that may still be answered, by number. Only the latest are kept.
  class OpenCalls {
   public:
    void add(std::uint64_t number, Request request);
    // Null if it is none of Raft's, or has been dropped.
    [[nodiscard]] Request take(std::uint64_t number);
    [[nodiscard]] bool may_have_dropped(std::uint64_t number) const { return dropped_ && number <= *dropped_; }

   private:
    std::map<std::uint64_t, Request> requests_;
    std::optional<std::uint64_t> dropped_;
  };
  struct Direction {
    NodeIndex from = 0, to = 0;
    std::size_t first_boot = 0;
    std::uint16_t port = 0;
    OpenCalls calls = {};
    // Where the format has no calls, a reply that comes back on the connection answers its only open request.
    std::size_t unanswered = 0;
    Request last_request = {};
    std::shared_ptr<bool> has_ended = {};  // Its sender has closed the connection. Null where there are none.
  };
  struct Connection;

  // The caller of these holds the lock.
  live::ReadMessages read_all(std::vector<WireMessage> messages, std::string_view format, Direction& way,
                              Direction& back);
  raft_check::Sent read_one(const WireMessage& message, Direction& way, Direction& back);
  [[nodiscard]] bool is_only_for_clients(std::uint16_t port) const;
  Request take_request(OpenCalls& calls, std::uint64_t number);
  void note_recognised(const WireMessage& message, const raft_check::Sent& sent, std::string_view format,
                       const Direction& way);
  void see_client(const Event& event);
  void end_episode();
  void see_fault(const Event& note);
  void see_member_change(const Event& note);
  void see_returned_members(const Value& stopped);
  // Adds the notes of the earlier violations whose fields have been confirmed since, or no longer are.
  void revise_violations(std::vector<Event>& notes);
  [[nodiscard]] std::string table_of_names() const;

  const ReaderOptions options_;
  mutable std::mutex mutex_;  // guards the rest
  const std::unique_ptr<Formats> formats_;
  Meanings meanings_;
  HintFinder hints_;
  raft_check::RuleChecker checker_;
  // The history has only a few of the probe's samples, so complete() shows them to it, although that is const.
  raft_check::SituationWatch& situations_{checker_.situations()};
  raft_check::StatusInference status_{checker_.known()};
  Confirmation confirmation_{meanings_, checker_.known()};
  std::map<std::string, RuleViolation> violations_;             // by signature, as they were last noted
  std::map<std::pair<NodeIndex, NodeIndex>, OpenCalls> links_;  // for calls with a `msg_id`
  std::map<NodeIndex, std::string> groups_;  // by receiver: what tells the Raft group of its first request
  std::map<NodeName, Instant> answered_;
  std::vector<std::vector<std::string>> situations_by_episode_;
  std::set<std::uint16_t> raft_ports_;  // A message of Raft was sent to them.
  std::set<NodeName> started_;
  std::set<NodeName> removed_;  // The cluster was asked to remove them, and has not taken them back.
  int changes_in_flight_ = 0;
  bool has_unnamed_removal_ = false;         // among those
  std::map<Process, std::uint64_t> writes_;  // in flight
  bool has_begun_ = false, have_members_changed_ = false, has_several_groups_ = false;
  std::string format_, first_unrecognised_;
  std::map<std::tuple<RaftMessage::Kind, bool, bool>, std::string> examples_;
};

}  // namespace faultline::wire
