#include "vocabulary.hpp"

#include <fmt/format.h>

#include <algorithm>
#include <charconv>

#include "history/base/phrases.hpp"
#include "nemesis/strict.hpp"

namespace faultline::suite {
namespace {

constexpr std::array<std::string_view, 4> role_words{"leader", "partner", "other", "spare"};

void gather_majority(Scenario& t, const Cast& c) {
  for (const Node& node : c.majority) t.start(node);
  t.bypass_kept(c.majority);
}

Node commit_without(Scenario& t, const Cast& c) {
  gather_majority(t, c);
  return t.carry_on(c.majority);
}

void begin_term_without(Scenario& t, Cast& c) {
  gather_majority(t, c);
  // A leader among them has to give up first.
  if (*c.node != *c.leader) {
    t.silence();
    t.wait(1.5);
  }
  t.talk(c.majority);
  c.partner = t.await_candidate(c.majority);
  t.silence();
}

void recover_all(Scenario& t, Cast& c) {
  for (const Node& node : c.all) {
    t.end_strike(node);
    t.start(node);
  }
}

void settle_all(Scenario& t, Cast& c) {
  recover_all(t, c);
  t.deliver_all();
  t.settle();
}

void rejoin(Scenario& t, Cast& c) {
  t.lose_held();
  t.talk_all();
  t.start(c.node);
  t.await_strike(c.node, c.leader);
}

void delay_one_message(Scenario& t, Cast& c) {
  t.keep_message(c.number, {c.leader, c.node, [&] { t.write_and_wait(c.leader, 1); }});
  t.bypass_kept({c.leader, c.node});
}

void repeat_replaced_value(Scenario& t, Cast& c) {
  t.write_value_to_repeat(c.leader);
  t.overwrite_repeated_value(commit_without(t, c));
  t.repeat_value(c.node);
}

void admit_spare(Scenario& t, const Cast& c, bool votes) {
  t.connect_spare(c.leader);
  if (votes && c.has_learner) return t.promote(c.leader);
  t.await_catch_up(votes ? t.add_voter() : t.add_learner(), c.leader);
}

void progress_without(Scenario& t, Cast& c) {
  t.stop_clients();
  for (const Node& node : c.all) t.end_strike(node);
  for (const Node& node : c.majority) t.start(node);
  t.deliver_all();
  t.require_progress_of(c.majority);
}

// The leader comes last, so that it has to win again.
void each_leads(Scenario& t, Cast& c) {
  t.stop_clients();
  recover_all(t, c);
  t.deliver_all();
  for (auto node = c.staying.rbegin(); node != c.staying.rend(); ++node) t.lead_and_read(*node);
}

void step_clock_back(Scenario& t, Cast& c) {
  t.forbid_wall_clock_lease();
  t.step_wall_clocks({c.node}, -std::chrono::hours(1));
  t.confirm_skews();
}

template <CallFault fault>
void strike(Scenario& t, Cast& c) {
  t.strike_call(c.node, fault, c.number);
}

template <bool cuts_power>
void restart_all(Scenario& t, Cast& c) {
  recover_all(t, c);
  t.restart_all(cuts_power);
}

using enum StepKind::Condition;

constexpr auto all_step_kinds = std::to_array<StepKind>({
    {"isolate", "NODE is cut off", [](Scenario& t, Cast& c) { t.isolate(c.node); }, has_peers},
    {"cut", "NODE loses its link to the leader", [](Scenario& t, Cast& c) { t.cut(c.node, c.leader); }, follows},
    {"lose-to", "messages to NODE are lost", [](Scenario& t, Cast& c) { t.lose(c.peers, {c.node}); }, has_peers},
    {"lose-from", "messages from NODE are lost", [](Scenario& t, Cast& c) { t.lose({c.node}, c.peers); }, has_peers},
    {"delay-to", "messages to NODE are delayed", [](Scenario& t, Cast& c) { t.delay(c.peers, {c.node}); }, has_peers},
    {"delay-from", "messages from NODE are delayed", [](Scenario& t, Cast& c) { t.delay({c.node}, c.peers); }, has_peers},
    {"delay-one", "message N of the leader's next exchange with NODE is delayed", delay_one_message, runs | follows},
    {"deliver", "the delayed messages arrive", [](Scenario& t, Cast&) { t.deliver_all(); }, has_peers},
    {"drop", "the delayed messages are lost", [](Scenario& t, Cast&) { t.lose_kept(); t.lose_held(); }, has_peers},
    {"silence", "all links are cut", [](Scenario& t, Cast&) { t.silence(); }, has_peers},
    {"heal", "all links work again", [](Scenario& t, Cast&) { t.talk_all(); t.deliver_all(); }, has_peers},
    {"exchange", "the leader exchanges N messages with NODE", [](Scenario& t, Cast& c) { t.talk_for(c.number, {c.leader, c.node}); }, runs | follows},
    {"wait", "the time of N elections passes", [](Scenario& t, Cast& c) { t.wait(c.number); }},

    {"elect-without", "a bare majority without NODE elects a leader", [](Scenario& t, Cast& c) { gather_majority(t, c); t.elect(c.majority); }, leaves_out},
    {"candidate-without", "an election without NODE begins and breaks off", begin_term_without, leaves_out},
    {"campaign", "NODE alone asks for a vote", [](Scenario& t, Cast& c) { t.campaign(c.node, c.peers.at(std::min<std::size_t>(1, c.peers.size() - 1))); }, runs | has_peers},
    {"commit-without", "a bare majority without NODE commits a write", [](Scenario& t, Cast& c) { commit_without(t, c); }, leaves_out},
    {"commit-unannounced", "NODE does not learn of a commit that it has helped with", [](Scenario& t, Cast& c) { t.commit_unannounced(c.leader, c.node); }, runs | follows},

    {"write", "NODE is sent N writes", [](Scenario& t, Cast& c) { t.write_and_wait(c.node, c.number); }},
    {"repeat-value", "NODE misses a write, and is sent the value that it still has", repeat_replaced_value, runs | leaves_out | has_quorum},
    {"stream", "NODE is sent a stream of writes", [](Scenario& t, Cast& c) { t.write_steadily(c.node, 0.5); }},
    {"large-write", "the leader is sent a large value", [](Scenario& t, Cast& c) { t.write_large_value(c.leader); }},
    {"read", "each node is read", [](Scenario& t, Cast&) { t.read_everywhere(); }},
    {"keep-reading", "clients keep reading", [](Scenario& t, Cast&) { t.keep_reading(); }},
    {"keep-writing", "clients keep writing", [](Scenario& t, Cast&) { t.keep_writing(); }},

    {"lag", "NODE misses exactly N writes", [](Scenario& t, Cast& c) { const Node leader = commit_without(t, c); if (c.number > 1) t.write(leader, c.number - 1); }, leaves_out},
    {"outgrow", "the others drop the entries that NODE lacks", [](Scenario& t, Cast& c) { t.outgrow(commit_without(t, c), c.node); }, leaves_out},
    {"snapshot", "NODE takes a snapshot", [](Scenario& t, Cast& c) { t.request_snapshot(c.node); }, runs},
    {"rejoin", "NODE returns and catches up", rejoin, follows},
    {"settle", "all nodes run and catch up", settle_all, knows_voters},

    {"kill", "NODE is killed", [](Scenario& t, Cast& c) { t.kill(c.node); }, runs},
    {"cut-power", "NODE loses power", [](Scenario& t, Cast& c) { t.cut_power(c.node); }, runs},
    {"tear", "NODE loses power during a write", [](Scenario& t, Cast& c) { t.cut_power_during_writes(c.node, c.leader, "reordered"); }, runs},
    {"pause", "NODE is paused", [](Scenario& t, Cast& c) { t.pause(c.node); }, runs},
    {"start", "NODE runs again", [](Scenario& t, Cast& c) { t.start(c.node); }},
    {"restart", "NODE restarts", [](Scenario& t, Cast& c) { t.restart(c.node); }, runs},
    {"power-cycle", "NODE loses power and starts again", [](Scenario& t, Cast& c) { t.cut_power(c.node); t.start(c.node); }, runs},
    {"restart-all", "all nodes restart", restart_all<false>},
    {"power-cycle-all", "all nodes lose power and start again", restart_all<true>},

    {"clock-back", "the wall clock of NODE steps back by an hour", step_clock_back, runs},

    {"hold-at", "file call N of NODE will be held", strike<CallFault::hold>, runs},
    {"kill-at", "file call N of NODE will kill it", strike<CallFault::kill>},
    {"cut-power-at", "file call N of NODE will cut its power", strike<CallFault::power_loss>},
    {"fail-at", "file call N of NODE will fail", strike<CallFault::error>, runs},
    {"recover", "all disks work and all nodes run again", recover_all},

    {"transfer", "the leader is asked to hand over", [](Scenario& t, Cast& c) { t.transfer(c.leader); t.wait(0.1); }, runs | has_peers},
    {"transfer-to", "the leadership is passed on toward NODE", [](Scenario& t, Cast& c) { t.transfer_until(c.node, c.leader, c.peers, 4); }, follows | has_quorum},
    {"add-voter", "a voter joins", [](Scenario& t, Cast& c) { admit_spare(t, c, true); }, has_quorum | lacks_spare | knows_voters},
    {"begin-join", "a voter begins to join, and gets N messages", [](Scenario& t, Cast& c) { t.connect_spare(c.leader); t.begin_join(c.leader, c.number); }, has_quorum | lacks_spare | knows_voters},
    {"end-join", "the new voter catches up", [](Scenario& t, Cast&) { t.end_join(); }, is_joining},
    {"add-learner", "a learner joins", [](Scenario& t, Cast& c) { admit_spare(t, c, false); }, has_quorum | lacks_spare | knows_voters},
    {"promote", "the learner is promoted", [](Scenario& t, Cast& c) { t.promote(c.leader); t.wait(0.4); }, has_quorum | lacks_spare | knows_voters},
    {"remove", "the leader is asked to remove NODE", [](Scenario& t, Cast& c) { t.request_removal(c.node, c.leader); t.wait(0.3); }, runs | leaves_out | knows_voters},

    {"script", "the test takes N steps", [](Scenario&, Cast&) {}},
    {"script-rest", "the test is played to its end", [](Scenario&, Cast&) {}},
    {"progress-without", "a bare majority without NODE must make progress", progress_without, leaves_out | knows_voters},
    {"each-leads", "each node leads and is read", each_leads, knows_voters},
});

std::string with_arguments(const StepKind& kind, std::string_view node, const std::string& number) {
  std::vector<std::string> words = split(kind.text, ' ');
  std::ranges::replace(words, "NODE", node);
  if (const auto place = std::ranges::find(words, "N"); place != words.end()) {
    *place = number;
    if (std::string& noun = *std::next(place); number == "1" && noun.ends_with('s')) noun.pop_back();
  }
  return join(words, " ");
}

}  // namespace

std::span<const StepKind> step_kinds() { return all_step_kinds; }

std::string StepKind::form() const {
  return fmt::format("{}{}{}", name, takes_node() ? ":NODE" : "", takes_number() ? ":N" : "");
}

Needs needs_of(const StepKind& kind, int number) {
  const Group nodes(3);
  Cast cast{{}, {}, {}, nodes, nodes, nodes, nodes, number};
  Scenario steps;
  kind.add(steps, cast);
  Needs needs = steps.needs();
  needs.reads = needs.basics.contains(Basic::reads);
  return needs;
}

Result<WalkStep> parse_step(std::string_view text) {
  const std::vector<std::string> words = split(text, ':');
  const std::string name = words.empty() ? "" : words.front();
  const auto kind = row_named(all_step_kinds, "step of a walk", name);
  if (!kind) return kind.error();
  WalkStep step{kind.value()};
  if (words.size() != split(step.kind->form(), ':').size())
    return Error::bad_input(fmt::format("the step {} has the wrong arguments", in_quotes(text)),
                            "write " + step.kind->form());
  if (step.kind->takes_node()) {
    const auto* const role = std::ranges::find(role_words, words[1]);
    if (role == role_words.end()) return unknown_word("node of a walk", words[1], role_words);
    step.role = static_cast<Role>(role - role_words.begin());
  }
  if (!step.kind->takes_number()) return step;
  const char* const end = words.back().data() + words.back().size();
  if (std::from_chars(words.back().data(), end, step.number).ptr == end && step.number >= 1 &&
      step.number <= WalkStep::largest_number)
    return step;
  return Error::bad_input(
      fmt::format("the step {} needs a number from 1 to {}", in_quotes(text), WalkStep::largest_number),
      "write " + step.kind->form());
}

std::string spelling_of(const WalkStep& step) {
  std::string text(step.kind->name);
  if (step.kind->takes_node()) text.append(":").append(role_words.at(static_cast<std::size_t>(step.role)));
  return step.kind->takes_number() ? fmt::format("{}:{}", text, step.number) : text;
}

std::string phrase_of(const WalkStep& step) {
  constexpr std::array by_role{"the leader", "the leader's partner", "the other follower", "the new member"};
  return with_arguments(*step.kind, by_role.at(static_cast<std::size_t>(step.role)), std::to_string(step.number));
}

std::string phrase_of(const StepKind& kind) { return with_arguments(kind, "a node", "n"); }

}  // namespace faultline::suite
