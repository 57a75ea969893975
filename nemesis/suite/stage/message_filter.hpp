// MessageFilter gives each message at the gate its fate. Pure; one thread.
//
// Each directed link has a fate. On the links that pass, a rule may decide instead, message by message. A rule that looks
// at the sender is called only once that node's status is newer than the message, which stops a new leader before its
// first message in any wire format. Where messages are read, those of a selected kind get their fate before both.
#pragma once

#include <functional>
#include <list>

#include "nemesis/gated_message.hpp"
#include "seen_messages.hpp"

namespace faultline::suite {

enum class Fate : std::uint8_t {
  pass,
  lose,  // with its connection; see MessageFilter::spare_connections()
  wait,  // until the links or the rule change
  keep,  // until deliver()
};

struct Message : GatedMessage {
  bool answers = false;    // it is a reply; where those cannot be told, it closely follows a request
  bool is_unseen = false;  // the rule looks at the sender, whose status did not come in time
  // Its receiver has closed the connection so long after it was sent, so that it cannot be delivered.
  std::optional<Duration> closed_after = {};
};

struct Rule {
  std::function<Fate(const Message&)> fate = {};
  bool looks_at_sender = false;
};

class MessageFilter {
 public:
  // Whether the sender's status is as new as that, or agrees with the message. If not, it is requested.
  using IsSampled = std::function<bool(const Message&, Instant)>;

  void set_election_time(Duration time) { election_time_ = time; }
  // From now on `lose` means `wait` on a connection, for a system that is slow to connect again.
  void spare_connections() { spares_connections_ = true; }

  // The same until finish(), and until the gate is released no new connection reaches its receiver.
  void prepare_for_partition();

  // Every link loses its messages, and there is no rule.
  void cut_all();
  void set_link(const Link& link, Fate fate);
  void set_rule(Rule rule);
  // The observer sees each message when it gets a fate, also on the links that pass. An empty one ends that.
  using Observer = std::function<void(const Message&, Fate)>;
  void set_observer(Observer observer);
  // The links that pass now wait, and there is no rule.
  void freeze();

  // The messages of this kind on the link get this fate, however the links and the rule change.
  void select(const Link& link, MessageKind kind, Fate fate);
  // Those that wait then get the fate of their link, and the kept ones stay kept. Returns whether they were selected.
  bool unselect(const Link& link, MessageKind kind);
  void unselect_all();
  // Until finish(), seen() also knows the messages to this node that pass on a link without a rule.
  void watch(const NodeName& receiver);
  void forget_seen() { seen_ = {}; }

  void pass_waiting(const Link& link);
  // Returns whether such a message was waiting.
  bool pass_oldest(const Link& link, MessageKind kind);
  // Loses the waiting messages at once, even if connections are spared. Returns their number.
  std::size_t lose_waiting();
  // The kept messages pass, and until end_delivery() so does the rest of what their connections carry that way.
  // This and lose_kept() end all selections.
  void deliver();
  // The same for the kept messages of one kind, and all selections stay.
  void deliver(const Link& link, MessageKind kind);
  void end_delivery() { delivering_.clear(); }
  void lose_kept();
  // The senders of the kept messages see their connections break, so that they send again on new ones.
  void reset_senders_of_kept();
  // Settles every message, before the gate opens: those that were to be lost are, and the others pass.
  void finish();

  void add(const GatedMessage& message);
  void note_undeliverable(std::uint64_t id);
  void advance(Instant now, const IsSampled& is_sampled);
  GateOrders take_orders();

  [[nodiscard]] Fate fate_of(const Link& link) const;
  [[nodiscard]] bool has_selections() const { return !selections_.empty(); }
  [[nodiscard]] bool has_waiting(const Link& link) const;
  [[nodiscard]] std::vector<Message> kept() const;
  // It misses the messages of the free links; see GateOrders.
  [[nodiscard]] const SeenMessages& seen() const { return seen_; }
  // Whether so many messages are replies that any other can be taken for a request.
  [[nodiscard]] bool sees_replies() const { return 4 * passed_replies_ > passed_; }

 private:
  struct Entry {
    Message message;
    std::optional<Fate> fate = {};
    Instant since = {};  // it has had this fate, or none
  };

  std::optional<Fate> decide(Entry& entry, const IsSampled& is_sampled);
  [[nodiscard]] bool is_watched(const Link& link) const;
  void reconsider();
  void deliver(Entry& entry);
  void pass(const Message& message);

  Duration election_time_{};
  Instant now_ = {};
  bool spares_connections_ = false, awaits_partition_ = false, have_links_changed_ = false;
  std::map<Link, Fate> links_;  // a link that is missing loses
  Rule rule_;
  Observer observer_;
  std::map<std::pair<Link, MessageKind>, Fate> selections_;
  std::set<NodeName> watched_receivers_;
  SeenMessages seen_;
  std::list<Entry> entries_;                                 // in the order of arrival; the gate bounds their number
  std::set<std::pair<std::uint64_t, NodeName>> delivering_;  // connections, each with its sender
  std::map<Link, Instant> unanswered_;                       // the last message that passed
  std::size_t passed_ = 0, passed_replies_ = 0, unseen_in_a_row_ = 0;
  GateOrders orders_;
};

}  // namespace faultline::suite
