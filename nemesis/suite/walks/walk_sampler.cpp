// Steps that are sampled one by one mostly undo each other, so a grammar puts them into an order that has an effect.
#include "walk_sampler.hpp"

#include <algorithm>
#include <numeric>

#include "history/base/phrases.hpp"

namespace faultline::suite {
namespace {

// One way to expand <name>. An item that ends with ? is left out half of the time. Within a step, a|b is one of these,
// 1-4 is a number, ANY is a founder in any role, and EDGE is 1, 2 or a number at a threshold.
struct Production {
  std::string_view name;
  std::size_t weight;
  std::string_view items;
};

constexpr auto walk_grammar = std::to_array<Production>({
    // A walk, and its ending.
    {"walk", 1, "<clients> <part> <part>? <part>? <ending>"},
    {"clients", 6, ""},
    {"clients", 2, "keep-reading"},
    {"clients", 1, "keep-writing keep-reading?"},
    {"ending", 5, "progress-without:leader|leader|leader|partner|partner|other"},
    {"ending", 1, "each-leads"},
    {"part", 7, "<term> <term>? <election> <term>? <election>? <term>?"},
    {"part", 7, "<absence> <missed> <meanwhile>? <return> <node>?"},
    {"part", 4, "<held-call>"},
    {"part", 2, "<failed-call>"},
    {"part", 4, "<members>"},
    {"part", 3, "<links>"},
    {"part", 2, "<transfer>"},
    {"part", 2, "<any> <any> <any> <any>?"},
    // Short terms, which leave the nodes with different logs.
    {"term", 3, "silence write:leader:1|1|6|30"},
    {"term", 1, "write:ANY:1|6"},
    {"term", 3, "write:leader:1? exchange:partner:1-4"},
    {"term", 3, "commit-without:other"},
    {"term", 1, "commit-unannounced:partner"},
    {"term", 1, "outgrow:other"},
    {"term", 2, "<node>"},
    {"election", 4, "elect-without:leader read?"},
    {"election", 3, "elect-without:partner|other"},
    {"election", 3, "candidate-without:ANY"},
    {"election", 1, "campaign:other"},
    {"node", 4, "restart|power-cycle:ANY"},
    {"node", 2, "snapshot:ANY"},
    {"node", 2, "snapshot:other restart|power-cycle:other"},
    {"node", 1, "snapshot:partner restart|power-cycle:partner"},
    {"node", 1, "restart-all|power-cycle-all"},
    // A node goes away, misses something and returns. A deposed leader has the role `other` too.
    {"absence", 4, "isolate|isolate|kill|pause|delay-to|tear:other"},
    {"absence", 4, "isolate|isolate|delay-to|delay-from|lose-to:leader write:leader:1|6|30 commit-without:leader"},
    {"absence", 2, "pause|pause|kill|cut-power|tear:leader commit-without:leader"},
    {"absence", 1, "repeat-value:leader"},
    {"absence", 1, "isolate:leader remove:ANY commit-without:leader"},
    {"missed", 5, "outgrow:other commit-without:other?"},
    {"missed", 3, "lag:other:EDGE snapshot:leader snapshot:partner?"},
    {"missed", 2, "lag:other:EDGE"},
    {"missed", 1, "commit-without:other large-write outgrow:other?"},
    {"missed", 1, "commit-without:other add-voter|add-learner outgrow:other?"},
    {"meanwhile", 3, "<node>"},
    {"meanwhile", 2, "elect-without:other commit-without:other?"},
    {"meanwhile", 1, "transfer-to:other"},
    {"meanwhile", 1, "wait:2"},
    {"return", 3, "settle"},
    {"return", 3, "start:other kill-at|cut-power-at|fail-at:other:1-10 rejoin:other silence? recover"},
    {"return", 3, "start:other hold-at:other:1-8 rejoin:other <during-hold> recover"},
    {"return", 3, "start:other exchange:other:1-6 drop? <interruption>"},
    {"return", 2, "start:other delay-one:other:1-4 commit-without:partner <term>? deliver"},
    {"return", 3, "commit-without:leader|partner"},
    {"return", 2, "read start:other read deliver"},
    {"interruption", 2, "restart|power-cycle:other|leader"},
    {"interruption", 2, "elect-without|commit-without:leader"},
    {"interruption", 1, "outgrow:other"},
    // One file call is held for longer than an election, or fails.
    {"held-call", 3, "hold-at:leader:1-4 write:leader:1|6 <during-hold> recover"},
    {"held-call", 3, "commit-without:other? hold-at:partner:1-4 write:leader:1|6 <during-hold> recover"},
    {"held-call", 2, "hold-at:ANY:1-4 <election> <during-hold> recover"},
    {"held-call", 1, "hold-at:leader:1-8 snapshot:leader <during-hold> recover"},
    {"held-call", 1, "hold-at:other:1-8 snapshot:other <during-hold> recover"},
    {"during-hold", 3, "wait:2 write:leader:1|6 read?"},
    {"during-hold", 3, "commit-without:ANY heal wait:1"},
    {"during-hold", 2, "outgrow:other|leader heal wait:1"},
    {"during-hold", 2, "wait:1 silence power-cycle:ANY commit-without:ANY"},
    {"during-hold", 1, "transfer wait:2"},
    {"failed-call", 2, "<fail-leader> write:leader:6 commit-without:other? recover restart:ANY?"},
    {"failed-call", 2, "commit-without:other <fail-partner> stream:leader silence? recover restart:partner?"},
    {"failed-call", 2, "kill-at|cut-power-at|fail-at:other:1-10 snapshot:other recover write:leader:1 snapshot:other"},
    {"failed-call", 2, "<fail-partner> <election> recover"},
    {"failed-call", 1, "kill|tear:other kill-at|cut-power-at:other:1-6 start:other recover"},
    {"fail-leader", 1, "kill-at|cut-power-at|fail-at:leader:1-3"},
    {"fail-partner", 1, "kill-at|cut-power-at|fail-at:partner:1-4"},
    // The members change. Then a majority needs a node that has not heard of it, or several restart.
    {"members", 5, "settle <change> <node>? commit-without:leader|leader|leader|partner"},
    {"members", 3, "settle <change> <after-change>"},
    {"members", 1, "settle add-learner outgrow:spare rejoin:spare promote?"},
    {"members", 3, "outgrow:other? settle begin-join:1-4 <during-join> <during-join>? end-join"},
    {"during-join", 3, "restart|power-cycle:spare"},
    {"during-join", 2, "drop isolate:spare write:leader:1|6 wait:1-3"},
    {"during-join", 3, "drop? restart|power-cycle:leader wait:2"},
    {"during-join", 2, "drop? elect-without:leader"},
    {"during-join", 1, "outgrow:spare"},
    {"change", 2, "add-learner isolate:spare|spare|other promote"},
    {"change", 1, "isolate:other? add-voter"},
    {"change", 1, "isolate|lose-from:ANY? remove:ANY"},
    {"after-change", 2, "snapshot:ANY? restart-all|power-cycle-all"},
    {"after-change", 2, "outgrow:other|spare settle <node>?"},
    {"after-change", 1, "remove:ANY"},
    {"after-change", 1, "transfer"},
    // Links work one way, or are held under load.
    {"links", 3, "heal lose-to|lose-from|cut:ANY write:ANY:1|6 wait:1-3 read? write:ANY:1?"},
    {"links", 3, "heal delay-to|delay-from:ANY stream:leader <meanwhile>? drop? heal"},
    {"links", 2, "heal delay-to:leader read commit-without:leader read deliver"},
    {"links", 1, "heal delay-from:other write:other:1|6 read? <election> commit-without:other heal"},
    {"transfer", 2,
     "heal isolate|lose-to|lose-from|delay-to|delay-from|kill:partner|other write:leader:1? transfer <any>? wait:2"},
    {"transfer", 1, "lag:other:EDGE transfer-to:other"},
    {"transfer", 1, "heal transfer <any> <election>?"},
    // A step that can come anywhere, also within a script.
    {"insertion", 6, "restart|power-cycle:ANY"},
    {"insertion", 3, "snapshot:ANY"},
    {"insertion", 3, "write:ANY:1|6"},
    {"insertion", 2, "keep-reading|keep-writing"},
    {"insertion", 2, "transfer"},
    {"insertion", 4, "hold-at:ANY:1-6"},
    {"insertion", 2, "kill-at|cut-power-at|fail-at:ANY:1-6"},
    {"insertion", 2, "wait:2"},
    {"insertion", 2, "lose-to|lose-from|delay-to|delay-from:ANY"},
    {"insertion", 1, "remove:ANY"},
    {"insertion", 1, "large-write"},
    {"any", 4, "<insertion>"},
    {"any", 2, "<term>"},
    {"any", 1, "<election>"},
    {"any", 1, "heal"},
    // What follows an earlier walk. A restart or another leader shows what a node has lost in it.
    {"variation", 2, "<ending>"},
    {"variation", 2, "<node> <ending>"},
    {"variation", 2, "<election> <term>? <ending>"},
    // A wall clock steps back while a lease or a timer runs, or at any time.
    {"clock-walk", 1, "<clients> <part>? <clock-step> <part>? <ending>"},
    {"clock-step", 2, "settle isolate:leader clock-back:leader commit-without:leader read"},
    {"clock-step", 1, "settle silence clock-back:partner clock-back:other elect-without:leader"},
    {"clock-step", 2, "clock-back:ANY <node>? elect-without:ANY write:leader:6"},
    // A single node is its own majority.
    {"alone", 1, "<clients> <lone-part> <lone-part> <lone-part>? each-leads"},
    {"lone-part", 3, "write:leader:1|6 snapshot:leader? restart|power-cycle:leader read? settle"},
    {"lone-part", 3, "hold-at:leader:1-4 write:leader:1|6 wait:1 read? power-cycle:leader? settle"},
    {"lone-part", 2, "kill-at|cut-power-at|fail-at:leader:1-10 write:leader:1 snapshot:leader? settle"},
    {"lone-part", 1, "write:leader:6 large-write? read?"},
});

}  // namespace

void WalkSampler::use(WalkSpace space, std::uint64_t seed) {
  space_ = std::move(space);
  rng_ = Rng(seed).fork("steps");
}

std::size_t WalkSampler::draw(const std::string& place, std::size_t count) {
  std::vector<std::size_t>& left = undrawn_[{place, count}];
  if (left.empty()) {
    left.resize(count);
    std::iota(left.begin(), left.end(), 0);
    rng_.shuffle(std::span(left));
  }
  const std::size_t drawn = left.back();
  left.pop_back();
  return drawn;
}

bool WalkSampler::expand(std::string_view name, Steps& steps) {
  std::vector<std::string> ways;
  for (const Production& way : walk_grammar) {
    if (way.name == name) ways.insert(ways.end(), way.weight, std::string(way.items));
  }
  FL_ASSERT(!ways.empty());
  for (const std::size_t before = steps.size(); !ways.empty(); steps.resize(before)) {
    const std::string way = ways[draw(std::string(name), ways.size())];
    if (std::ranges::all_of(split(way, ' '), [&](const std::string& item) { return add(item, way + item, steps); }))
      return true;
    std::erase(ways, way);
  }
  return false;
}

bool WalkSampler::add(const std::string& item, const std::string& place, Steps& steps) {
  if (item.ends_with('?') && rng_.chance(0.5)) add(item.substr(0, item.size() - 1), place, steps);
  if (item.empty() || item.ends_with('?')) return true;
  if (item.starts_with('<')) return expand(item.substr(1, item.size() - 2), steps);
  std::vector<std::string> fields = split(item, ':'), names = split(fields.front(), '|');
  std::erase_if(names, [this](const std::string& name) { return !space_.steps.contains(name); });
  if (names.empty()) return false;
  fields.front() = names[draw(place, names.size())];
  for (std::size_t at = 1; at < fields.size(); ++at) fields[at] = sample_argument(fields[at], place + fields[at]);
  steps.push_back(join(fields, ":"));
  return true;
}

std::string WalkSampler::sample_argument(const std::string& field, const std::string& place) {
  if (field == "EDGE") {
    const int threshold = space_.thresholds.empty() || rng_.chance(0.5) ? 1 : rng_.pick(space_.thresholds);
    return std::to_string(std::max(threshold - 1 + static_cast<int>(draw(place, 3)), 1));
  }
  if (const std::vector<std::string> ends = split(field, '-'); ends.size() == 2)
    return std::to_string(std::stoul(ends[0]) + draw(place, std::stoul(ends[1]) - std::stoul(ends[0]) + 1));
  const std::vector<std::string> choices = split(field == "ANY" ? "leader|partner|other" : field, '|');
  return choices[draw(place, choices.size())];
}

WalkSampler::Steps WalkSampler::sample_walk() {
  Steps steps;
  expand(space_.is_single_node ? "alone" : "walk", steps);
  return steps;
}

WalkSampler::Steps WalkSampler::sample_clock_walk() {
  Steps steps;
  expand("clock-walk", steps);
  return steps;
}

WalkSampler::Steps WalkSampler::sample_insertion(std::size_t script_size) {
  Steps steps{"script:" + std::to_string(1 + rng_.below(script_size))};
  expand("insertion", steps);
  steps.emplace_back("script-rest");
  expand("ending", steps);
  return steps;
}

WalkSampler::Steps WalkSampler::sample_variation(Steps walk) {
  walk.pop_back();
  expand("variation", walk);
  return walk;
}

}  // namespace faultline::suite
