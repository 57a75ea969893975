#include "change_requests.hpp"

#include <faultline/text.hpp>

#include <fmt/format.h>

#include <algorithm>
#include <memory>

#include "drawing/draw.hpp"
#include "election.hpp"

namespace faultline::suite {
namespace {

Fate fate_without_entries(Stage& stage, const NodeName& leader, const Message& message) {
  if (stage.setting().changes_members_directly && message.from == leader) return Fate::wait;
  // On a single stream, a message that waits would keep the heartbeats and their replies waiting too.
  const bool blocks_heartbeats = !stage.filter().sees_replies() && !stage.calibration().are_heartbeats_appends;
  const Fate withheld = blocks_heartbeats ? Fate::lose : Fate::wait;
  // An election would end the leader's term before a slow tool has reached it.
  const bool is_withheld = message.from == leader ? stage.has_payload(message) : is_rival_request(stage, message);
  return is_withheld ? withheld : Fate::pass;
}

// Follows some requests for changes that were sent together. The steps on the stage keep it alive.
class ChangeWatch : public std::enable_shared_from_this<ChangeWatch> {
 public:
  ChangeWatch(Stage& stage, NodeName leader, std::vector<Stage::Id> requests)
      : stage_(stage),
        leader_(std::move(leader)),
        requests_(std::move(requests)),
        began_(stage.now()),
        term_(stage.term(leader_)),
        commit_(stage.commit(leader_)),
        members_(stage.status(leader_).members) {}

  void begin() {
    stage_.filter().set_observer(
        [self = shared_from_this()](const Message& message, Fate fate) { self->see(message, fate); });
    if (const auto& first = stage_.state().first_change) return await_further(first->delay * 3 / 2);
    // Heartbeats falter at the first entry if they are appends, or share its stream. The replies to them then come in
    // batches, so that a server which waits for one takes both changes in time, and one which does not is seen not to.
    const bool heartbeats_will_falter = stage_.calibration().are_heartbeats_appends || !stage_.filter().sees_replies();
    batches_replies_ = stage_.state().withholds_entries && heartbeats_will_falter;
    if (batches_replies_) hold_replies();
    await(&ChangeWatch::is_first_decided, Duration::max(), &ChangeWatch::conclude_first);
  }

 private:
  void await(bool (ChangeWatch::*holds)(), Duration limit, void (ChangeWatch::*next)()) {
    const auto self = shared_from_this();
    stage_.await([=] { return (*self.*holds)(); }, limit, [=](bool) { (*self.*next)(); });
  }

  void hold_replies() {
    stage_.filter().set_rule({[&stage = stage_, leader = leader_](const Message& message) {
      return message.from == leader ? fate_without_entries(stage, leader, message) : Fate::wait;
    }});
  }

  void see(const Message& message, Fate fate) {
    if (message.from != leader_) {
      has_round_trip_ = has_round_trip_ || (has_heartbeat_ && fate == Fate::pass && message.to == leader_);
      return;
    }
    last_request_ = message.arrived;
    if (stage_.has_payload(message)) {
      has_sent_entry_ = true;
    } else if (!has_sent_entry_ && message.arrived > last_batch_ + stage_.elections(0.1)) {
      may_follow_reply_ = false;  // The leader has had the last replies, and has still proposed nothing.
    }
    has_heartbeat_ = has_heartbeat_ || (fate == Fate::pass && message.arrived >= arrived_by_);
  }

  [[nodiscard]] std::ptrdiff_t answered() const {
    return std::ranges::count_if(requests_, [this](Stage::Id id) { return stage_.nemesis().is_settled(id); });
  }

  bool is_first_taken() {
    const auto is_confirmed = [this](Stage::Id id) {
      const Value report = stage_.nemesis().report(id);
      return stage_.nemesis().is_settled(id) && !report.get("requested").is_null() &&
             report.get("unconfirmed").is_null();
    };
    const bool is_pending = stage_.setting().changes_members_directly && answered() < std::ssize(requests_) &&
                            stage_.now() - began_ > stage_.elections(0.25) && stage_.status(leader_).leads();
    return has_sent_entry_ || std::ranges::any_of(requests_, is_confirmed) || is_pending ||
           stage_.poll(leader_).members != members_;
  }

  bool is_first_decided() {
    if (is_first_taken() || answered() == std::ssize(requests_)) return true;
    if (batches_replies_ && stage_.now() - std::max(last_batch_, began_) >= stage_.elections(0.5)) {
      for (const NodeName& node : stage_.voters()) {
        if (stage_.term(node) == term_) stage_.filter().pass_waiting({node, leader_});
      }
      last_batch_ = stage_.now();
      may_follow_reply_ = true;
    }
    return false;
  }

  void conclude_first() {
    stage_.filter().set_observer({});
    if (batches_replies_) hold_entries_of(stage_, leader_);
    // An idle leader writes nothing else, so there the failed write is the receipt.
    if (stage_.state().has_failing_disk) return;
    if (!is_first_taken()) {
      const Value answer = stage_.nemesis().report(requests_.front()).get("unconfirmed");
      const std::string reason =
          answer.is_string() ? fmt::format("the command failed: {}", answer.as_text()) : "it was not asked";
      return stage_.miss(fmt::format("{} did not take the change of members; {}", leader_, reason),
                         /*is_refused=*/answer.is_string());
    }
    if (stage_.state().withholds_entries && stage_.commit(leader_) > commit_) {
      if (requests_.size() == 1) return stage_.miss("the change could not be told from a heartbeat, and was committed");
      // A leader that has removed all others commits alone, and the next steps show the harm of that.
      stage_.doubt("a change was committed although its entry was to be held, but no harm showed");
    }
    const bool is_direct = stage_.setting().changes_members_directly;
    const Duration delay = is_direct ? stage_.elections(0.05) : stage_.now() - began_;
    stage_.state().first_change = {.delay = delay,
                                   .needed_no_reply = is_direct || (batches_replies_ && !may_follow_reply_),
                                   .followed_reply = batches_replies_ && may_follow_reply_};
    if (requests_.size() == 1) return stage_.see(Fact::change_arrived);
    stage_.filter().set_observer(
        [self = shared_from_this()](const Message& message, Fate fate) { self->see(message, fate); });
    await_further(delay / 4);
  }

  // A further change may be put off without any sign. It has arrived once it has had more time than the first one took.
  void await_further(Duration time) {
    arrived_by_ = stage_.now() + time + stage_.elections(0.1);
    await(&ChangeWatch::has_further_shown, arrived_by_ - stage_.now(), &ChangeWatch::await_evidence);
  }

  // The request whose entry is held gets no answer, so any answer is that to the further one.
  bool has_further_shown() {
    const bool is_alone = requests_.size() == 1;
    return answered() > 0 || (is_alone && stage_.poll(leader_).members != members_);
  }

  void await_evidence() {
    has_shown_ = has_further_shown();
    arrived_by_ = std::min(arrived_by_, stage_.now());
    await(&ChangeWatch::has_evidence, stage_.elections(1), &ChangeWatch::let_leader_react);
  }

  // A leader without replies may step down within an election time, which a role that is inferred does not show.
  [[nodiscard]] bool may_have_stepped_down() const {
    return stage_.state().first_change->delay > stage_.elections(0.5) && last_request_ < arrived_by_;
  }

  // Heartbeats can confirm a read only if its leader has committed in its term. That is certain for the first leader.
  [[nodiscard]] bool could_propose() const {
    const FirstChange& first = *stage_.state().first_change;
    const bool may_read_in_vain = requests_.size() == 1 && first.followed_reply;
    return has_shown_ || first.needed_no_reply || (has_round_trip_ && !may_read_in_vain);
  }

  bool has_evidence() { return could_propose() && !may_have_stepped_down(); }

  void let_leader_react() {
    stage_.filter().set_observer({});
    const FirstChange& first = *stage_.state().first_change;
    const Duration time_after_read = first.followed_reply ? stage_.elections(0.15) : Duration();
    stage_.let_react(leader_, time_after_read);
    stage_.then([self = shared_from_this()] { self->conclude_further(); });
  }

  void conclude_further() {
    std::string& obstacle = stage_.state().obstacles[Fact::change_arrived];
    if (!could_propose()) {
      obstacle = leader_ + " neither took nor refused the second change, and may have waited for a majority first";
    } else if (may_have_stepped_down() || !stage_.leads_term(leader_, term_)) {
      obstacle = fmt::format("{} may have stepped down before the second change arrived; the first took {}", leader_,
                             to_text(rounded(stage_.state().first_change->delay)));
    } else {
      stage_.see(Fact::change_arrived);
    }
  }

  Stage& stage_;
  const NodeName leader_;
  const std::vector<Stage::Id> requests_;
  const Instant began_;
  const std::int64_t term_, commit_;
  const decltype(NodeStatus::members) members_;
  Instant last_batch_ = {}, last_request_ = {};
  Instant arrived_by_ = Instant::max();  // of the further change
  bool batches_replies_ = false, may_follow_reply_ = false, has_sent_entry_ = false;
  bool has_shown_ = false, has_heartbeat_ = false, has_round_trip_ = false;  // the last two since `arrived_by_`
};

}  // namespace

void hold_entries_of(Stage& stage, const NodeName& leader) {
  stage.filter().set_rule(
      {[=, &stage](const Message& message) { return fate_without_entries(stage, leader, message); }});
  stage.state().withholds_entries = true;
}

void request_changes(Stage& stage, const NodeName& leader, const std::vector<Fault>& changes) {
  if (!stage.status(leader).leads()) return stage.miss(leader + " no longer led when it was to change the members");
  std::vector<Stage::Id> requests;
  requests.reserve(changes.size());
  for (const Fault& change : changes)
    requests.push_back(stage.state().member_changes.emplace_back(stage.nemesis().start(change)));
  std::make_shared<ChangeWatch>(stage, leader, std::move(requests))->begin();
}

}  // namespace faultline::suite
