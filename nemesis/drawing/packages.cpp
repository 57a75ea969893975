// The packages: which faults each draws, and what it leaves to chance.
#include <faultline/nemesis.hpp>

#include <algorithm>
#include <array>

#include "draw.hpp"
#include "strict.hpp"

namespace faultline {

namespace {

// --- questions -------------------------------------------------------------------------------------------------------

// Every shape, those that cut off the leader more often: they are what moves a consensus protocol.
constexpr std::array<Choice, 8> shape_choices{{{"primaries", 25},
                                               {"isolate_one", 15},
                                               {"minority", 10},
                                               {"halves", 10},
                                               {"random_halves", 10},
                                               {"majorities_ring", 10},
                                               {"bridge", 10},
                                               {"one_way", 10}}};
constexpr std::array<Choice, 3> directed_shapes{{{"one_way", 50}, {"bridge", 25}, {"majorities_ring", 25}}};
constexpr std::array<Choice, 5> one_way_of{
    {{"primaries", 35}, {"isolate_one", 25}, {"random_halves", 15}, {"majorities_ring", 15}, {"bridge", 10}}};
constexpr std::array<Choice, 6> target_words{
    {{"primaries", 30}, {"one", 20}, {"minority", 15}, {"majority", 15}, {"random", 10}, {"all", 10}}};
constexpr std::array<Choice, 2> rarely{{{"no", 1}, {"yes", 0}}};
constexpr std::array<Choice, 2> perhaps{{{"no", 3}, {"yes", 2}}};
constexpr std::array<Choice, 2> usually{{{"no", 1}, {"yes", 3}}};
constexpr std::array<Choice, 3> size_words{{{"small", 1}, {"medium", 1}, {"large", 1}}};
constexpr std::array<Choice, 3> forgetful_disks{{{"lose_unsynced", 2}, {"torn", 1}, {"reordered", 1}}};
constexpr std::array<Choice, 4> crash_disks{{{"keep", 1}, {"lose_unsynced", 2}, {"torn", 1}, {"reordered", 1}}};
constexpr std::array<Choice, 5> crash_calls{
    {{"fsync", 6}, {"write", 3}, {"rename", 1}, {"truncate", 1}, {"unlink", 1}}};
constexpr std::array<Choice, 2> edge_words{{{"before", 1}, {"after", 1}}};
constexpr std::array<Choice, 6> disk_kinds{
    {{"io_error", 2}, {"fsync_error", 2}, {"enospc", 1}, {"slow_disk", 2}, {"bit_flip", 1}, {"truncate", 1}}};
constexpr std::array<Choice, 3> link_choices{{{"target", 2}, {"pairs", 1}, {"all", 1}}};
constexpr std::array<Choice, 2> clog_kinds{{{"clog", 1}, {"swizzle_clog", 1}}};
constexpr std::array<Choice, 3> clock_words{{{"wall", 1}, {"mono", 0}, {"both", 0}}};
constexpr std::array<Choice, 4> change_words{{{"jump", 3}, {"rate", 3}, {"strobe", 1}, {"freeze", 1}}};

constexpr std::array<Question, 3> partition_questions{
    {{"shape", shape_choices}, {"of", one_way_of}, {"clients", rarely}}};
constexpr std::array<Question, 3> directed_questions{
    {{"shape", directed_shapes}, {"of", one_way_of}, {"clients", perhaps}}};
constexpr std::array<Question, 1> target_questions{{{"target", target_words}}};
constexpr std::array<Question, 2> rolling_questions{{{"target", target_words}, {"size", size_words}}};
constexpr std::array<Choice, 4> version_words{{{"any", 1}, {"2", 0}, {"3", 0}, {"4", 0}}};
constexpr std::array<Question, 1> upgrade_questions{{{"to", version_words}}};
constexpr std::array<Question, 4> clog_questions{
    {{"kind", clog_kinds}, {"links", link_choices}, {"target", target_words}, {"size", size_words}}};
constexpr std::array<Question, 9> packet_questions{{{"links", link_choices},
                                                    {"target", target_words},
                                                    {"delay", perhaps},
                                                    {"loss", perhaps},
                                                    {"duplicate", perhaps},
                                                    {"reorder", perhaps},
                                                    {"corrupt", rarely},
                                                    {"rate", rarely},
                                                    {"size", size_words}}};
constexpr std::array<Choice, 3> few_links{{{"target", 1}, {"pairs", 3}, {"all", 0}}};
constexpr std::array<Question, 9> frame_questions{{{"links", few_links},
                                                   {"target", target_words},
                                                   {"delay", usually},
                                                   {"loss", perhaps},
                                                   {"duplicate", perhaps},
                                                   {"reorder", usually},
                                                   {"corrupt", rarely},
                                                   {"rate", rarely},
                                                   {"size", size_words}}};
constexpr std::array<Question, 2> power_questions{{{"target", target_words}, {"disk", forgetful_disks}}};
constexpr std::array<Question, 5> crash_questions{{{"target", target_words},
                                                   {"call", crash_calls},
                                                   {"edge", edge_words},
                                                   {"disk", crash_disks},
                                                   {"size", size_words}}};
constexpr std::array<Question, 4> clock_questions{
    {{"target", target_words}, {"clock", clock_words}, {"change", change_words}, {"size", size_words}}};
constexpr std::array<Question, 3> disk_questions{
    {{"kind", disk_kinds}, {"target", target_words}, {"size", size_words}}};
constexpr std::array<Choice, 8> sequence_words{
    {{"churn", 3}, {"lease", 2}, {"bounce", 2}, {"rot", 2}, {"change", 2}, {"deaf", 2}, {"tails", 2}, {"late", 2}}};
constexpr std::array<Question, 1> sequence_questions{{{"play", sequence_words}}};
constexpr std::array<Question, 2> pressure_questions{{{"target", target_words}, {"size", size_words}}};
constexpr std::array<Choice, 2> any_node{{{"primaries", 1}, {"one", 2}}};
constexpr std::array<Question, 2> maintenance_questions{{{"target", any_node}, {"interrupt", usually}}};
constexpr std::array<Question, 1> survivor_questions{{{"target", any_node}}};
constexpr std::array<Question, 1> transfer_questions{{{"interrupt", usually}}};
constexpr std::array<Choice, 3> load_patterns{{{"burst", 2}, {"silence", 1}, {"trickle", 1}}};
constexpr std::array<Question, 1> load_questions{{{"pattern", load_patterns}}};
constexpr std::array<Question, 1> action_questions{{{"interrupt", rarely}}};

// --- answers ---------------------------------------------------------------------------------------------------------

// The answers of one fault: the run's weights where it has any.
class Answers {
 public:
  Answers(std::span<const Question> questions, const Drawing& drawing, Rng& rng)
      : questions_(questions), drawing_(drawing), rng_(rng) {}

  std::string_view operator()(std::string_view name) {
    const auto question = std::ranges::find(questions_, name, &Question::name);
    FL_ASSERT(question != questions_.end());
    return pick(*question, drawing_.taste, rng_);
  }
  bool yes(std::string_view name) { return (*this)(name) == "yes"; }
  // The first fault of a run gets this word, unless the run's weights rule it out.
  std::string_view first_or_any(std::string_view name, std::string_view word) {
    if (!drawing_.first) return (*this)(name);
    if (drawing_.taste == nullptr || !drawing_.taste->contains(name)) return word;
    const auto choices = std::ranges::find(questions_, name, &Question::name)->choices;
    const auto index = static_cast<std::size_t>(std::ranges::find(choices, word, &Choice::word) - choices.begin());
    return drawing_.taste->find(name)->second[index] > 0 ? word : (*this)(name);
  }
  std::string_view target() { return first_or_any("target", "primaries"); }
  // Log-uniform in the third of [low, high] (by factors) that the run likes.
  std::uint64_t sized(std::uint64_t low, std::uint64_t high) {
    std::uint64_t third = 1;
    while (third * third * third < high / low) ++third;
    const std::string_view size = (*this)("size");
    const std::uint64_t from = size == "small" ? low : size == "medium" ? low * third : low * third * third;
    return log_uniform(std::min(from, high), std::min(from * third, high), rng_);
  }
  Duration sized(Duration low, Duration high) {
    const auto us = [](Duration d) { return static_cast<std::uint64_t>(std::max<Duration::rep>(1, d.count() / 1000)); };
    return rounded(std::chrono::microseconds(sized(us(low), std::max(us(low), us(high)))));
  }
  double sized_probability(std::uint64_t low, std::uint64_t high) {
    return static_cast<double>(sized(low, high)) / 1000;
  }

 private:
  std::span<const Question> questions_;
  const Drawing& drawing_;
  Rng& rng_;
};

using Entries = std::vector<Value::Entry>;

void add_file(Entries& entries, const Drawing& drawing, Rng& rng) {
  if (!drawing.files.empty() && (drawing.only_files || rng.chance(0.5)))
    entries.emplace_back("file", rng.pick(drawing.files));
}

// --- packages --------------------------------------------------------------------------------------------------------

Fault draw_shape(std::span<const Question> questions, const Drawing& drawing, Rng& rng, bool primaries) {
  Answers answer(questions, drawing, rng);
  const std::string_view shape = primaries ? answer.first_or_any("shape", "primaries") : answer("shape");
  Entries entries{{"shape", shape}};
  if (shape == "one_way") entries.emplace_back("of", answer("of"));
  if (drawing.clients > 0 && answer.yes("clients"))
    entries.emplace_back("clients", static_cast<std::int64_t>(drawing.clients));
  return fault_with("partition", std::move(entries));
}

Fault draw_partition(const Drawing& drawing, Rng& rng) {
  return draw_shape(partition_questions, drawing, rng, drawing.first);
}
Fault draw_directed(const Drawing& drawing, Rng& rng) { return draw_shape(directed_questions, drawing, rng, false); }

Fault draw_kill(const Drawing& drawing, Rng& rng) {
  return fault_with("kill", {{"target", Answers(target_questions, drawing, rng).target()}});
}
// Mostly the whole cluster, node by node, as administrators do it.
Fault draw_rolling(const Drawing& drawing, Rng& rng) {
  Answers answer(rolling_questions, drawing, rng);
  const std::string_view target = answer.first_or_any("target", "all");
  return fault_with("restart", {{"target", target}, {"down", exact(answer.sized(drawing.scale / 100, drawing.scale))}});
}
// Whole upgrades and ways back, and clusters that stay mixed for a while.
Fault draw_upgrade(const Drawing& drawing, Rng& rng) {
  const std::string_view target = rng.chance(0.5) ? "all" : "minority";
  const auto last = static_cast<std::int64_t>(std::max<std::size_t>(drawing.versions, 2));
  std::int64_t version = drawing.first || !drawing.rolls_back ? last : rng.between(1, last);
  Rng apart = rng.fork("to");  // Stored seeds keep their faults.
  if (const std::string_view word = Answers(upgrade_questions, drawing, apart)("to"); word != "any")
    version = std::min<std::int64_t>(std::stoi(std::string(word)), last);
  return fault_with("upgrade", {{"target", target}, {"to", version}});
}
Fault draw_pause(const Drawing& drawing, Rng& rng) {
  return fault_with("pause", {{"target", Answers(target_questions, drawing, rng).target()}});
}

Fault draw_membership(const Drawing& drawing, Rng& rng) {
  if (!drawing.first && rng.chance(0.4)) return fault_with("membership", {{"change", "grow"}});
  const std::string_view target = drawing.first || rng.chance(0.5) ? "primaries" : "one";
  return fault_with("membership", {{"change", "shrink"}, {"target", target}});
}

void add_links(Entries& entries, Answers& answer, Rng& rng) {
  const std::string_view links = answer("links");
  if (links == "pairs") {
    entries.emplace_back("pairs", rng.between(1, 4));
  } else {
    entries.emplace_back("target", links == "all" ? links : answer.target());
  }
}

Fault draw_clog(const Drawing& drawing, Rng& rng) {
  Answers answer(clog_questions, drawing, rng);
  if (answer("kind") == "swizzle_clog")
    return fault_with("swizzle_clog",
                      {{"window", exact(rounded(std::max<Duration>(drawing.lasts, std::chrono::milliseconds(1))))}});
  Entries entries;
  add_links(entries, answer, rng);
  return fault_with("clog", std::move(entries));
}

// Delays up to twice the election timeout: beyond, a packet is as good as lost.
Fault draw_packets(std::span<const Question> questions, const Drawing& drawing, Rng& rng) {
  Answers answer(questions, drawing, rng);
  Entries entries;
  add_links(entries, answer, rng);
  const std::size_t bare = entries.size();
  if (answer.yes("delay")) {
    const Duration delay = answer.sized(drawing.scale / 1000, drawing.scale * 2);
    entries.emplace_back("delay", exact(delay));
    entries.emplace_back("jitter", exact(rounded(delay / 2)));
  }
  if (answer.yes("loss")) entries.emplace_back("loss", answer.sized_probability(5, 600));
  if (answer.yes("duplicate")) entries.emplace_back("duplicate", answer.sized_probability(5, 500));
  if (answer.yes("reorder")) entries.emplace_back("reorder", answer.sized_probability(5, 500));
  if (answer.yes("corrupt")) entries.emplace_back("corrupt", answer.sized_probability(1, 100));
  if (answer.yes("rate")) entries.emplace_back("rate", fmt::format("{}KB/s", answer.sized(4, 4000)));
  if (entries.size() == bare) entries.emplace_back("loss", answer.sized_probability(5, 600));
  return fault_with("packet", std::move(entries));
}

Fault draw_packet(const Drawing& drawing, Rng& rng) { return draw_packets(packet_questions, drawing, rng); }
Fault draw_frames(const Drawing& drawing, Rng& rng) { return draw_packets(frame_questions, drawing, rng); }

Fault draw_power(const Drawing& drawing, Rng& rng) {
  Answers answer(power_questions, drawing, rng);
  const std::string_view target = answer.target();
  return fault_with("kill", {{"target", target}, {"disk", answer("disk")}});
}

// A system that acknowledges a write while its sync is still running loses it here.
Fault draw_slow_sync(const Drawing& drawing, Rng& rng) {
  const std::string_view target = Answers(target_questions, drawing, rng).target();
  return fault_with(
      "kill", {{"target", target}, {"disk", "lose_unsynced"}, {"hold", fmt::format("{}ms", rng.between(20, 200))}});
}

// Kills are spread evenly over the request and a little past its end, where it commits.
Fault draw_action(std::string_view name, std::string_view target, Answers& answer, Rng& rng) {
  Entries entries{{"name", name}, {"target", target}};
  if (answer.yes("interrupt")) entries.emplace_back("interrupt", static_cast<double>(rng.between(0, 110)) / 100);
  return fault_with("action", std::move(entries));
}
Fault draw_compact(const Drawing& drawing, Rng& rng) {
  Answers answer(maintenance_questions, drawing, rng);
  return draw_action("compact", answer.target(), answer, rng);
}
Fault draw_defragment(const Drawing& drawing, Rng& rng) {
  Answers answer(maintenance_questions, drawing, rng);
  return draw_action("defragment", answer.target(), answer, rng);
}
Fault draw_transfer(const Drawing& drawing, Rng& rng) {
  Answers answer(transfer_questions, drawing, rng);
  return draw_action("transfer", "primaries", answer, rng);
}

Fault draw_learner(const Drawing&, Rng&) { return fault_with("action", {{"name", "learner"}, {"target", "all"}}); }
Fault draw_force_new_cluster(const Drawing& drawing, Rng& rng) {
  const std::string_view survivor = Answers(survivor_questions, drawing, rng).target();
  return fault_with("action", {{"name", "force-new-cluster"}, {"target", survivor}});
}

// A cluster performs an action on the first of its nodes that has the right role.
Fault draw_described_action(const Drawing& drawing, Rng& rng) {
  Answers answer(action_questions, drawing, rng);
  const NamedAction action = drawing.actions.empty() ? NamedAction{"compact", "any"} : rng.pick(drawing.actions);
  return draw_action(action.name,
                     action.on == "leader" ? "primaries"
                     : action.on == "any"  ? "one"
                                           : "all",
                     answer, rng);
}

Fault draw_crash(const Drawing& drawing, Rng& rng) {
  Answers answer(crash_questions, drawing, rng);
  const std::string_view target = answer.target();
  const std::string_view call = answer("call");
  Entries entries{{"target", target}, {"call", call}, {"edge", answer("edge")}, {"disk", answer("disk")}};
  const bool rare = call != "fsync" && call != "write";
  entries.emplace_back("nth", static_cast<std::int64_t>(rare ? rng.between(1, 3) : answer.sized(1, 100)));
  if (!rare || drawing.only_files) add_file(entries, drawing, rng);
  return fault_with("crash_point", std::move(entries));
}

// Of a promised monotonic clock only rates within the promise; else it may jump ahead, run at any rate and stand still, but never
// fall, which a strobe would. A wall clock may do anything.
Fault draw_clock(const Drawing& drawing, Rng& rng) {
  Answers answer(clock_questions, drawing, rng);
  const std::string_view target = answer.target();
  const std::string_view clock = answer("clock");
  const bool wall = clock == "wall";
  std::string_view change = answer("change");
  if (!wall && (drawing.drift || change == "strobe")) change = "rate";
  Entries entries{{"target", target}, {"clock", clock}, {"change", change}};
  if (change == "jump" || change == "strobe") {
    const Duration by = answer.sized(drawing.scale / 100, drawing.scale * 100);
    entries.emplace_back("by", (wall && rng.chance(0.5) ? "-" : "") + exact(by));
  }
  if (change == "strobe") entries.emplace_back("period", exact(answer.sized(drawing.scale / 1000, drawing.scale)));
  if (change == "rate") {
    const double bound = wall || !drawing.drift ? 0.9 : *drawing.drift;
    const auto thousandths = static_cast<std::uint64_t>(bound * 1000);
    const double by = thousandths == 0 ? 0 : static_cast<double>(answer.sized(1, thousandths));
    entries.emplace_back("rate", (rng.chance(0.5) ? 1000 - by : 1000 + by) / 1000);
  }
  return fault_with("clock", std::move(entries));
}

// What a disk keeps wrong is kept to one node: with more of them no quorum may be left that knows the truth.
Fault draw_disk(const Drawing& drawing, Rng& rng) {
  Answers answer(disk_questions, drawing, rng);
  const std::string_view kind = answer("kind");
  const bool rots = kind == "bit_flip" || kind == "truncate";
  Entries entries{{"target", rots ? std::string_view("one") : answer.target()}};
  if (kind == "io_error") {
    entries.emplace_back("call", rng.chance(0.3) ? "read" : "write");
    entries.emplace_back("errno", "EIO");
    entries.emplace_back("probability", answer.sized_probability(1, 500));
  } else if (kind == "fsync_error") {
    entries.emplace_back("errno", "EIO");
    entries.emplace_back("pages", rng.chance(0.5) ? "drop" : "keep");
    entries.emplace_back("nth", static_cast<std::int64_t>(answer.sized(1, 30)));
  } else if (kind == "enospc") {
    entries.emplace_back("bytes", fmt::format("{}KiB", answer.sized(1, 1024)));
  } else if (kind == "slow_disk") {
    entries.emplace_back("latency", exact(answer.sized(drawing.scale / 1000, drawing.scale * 2)));
  } else if (kind == "bit_flip") {
    entries.emplace_back("bits", static_cast<std::int64_t>(answer.sized(1, 64)));
  } else {
    entries.emplace_back("bytes", fmt::format("{}B", answer.sized(1, 8192)));
  }
  if (kind != "enospc" && kind != "slow_disk") add_file(entries, drawing, rng);
  return fault_with(kind, std::move(entries));
}

Fault draw_load(const Drawing& drawing, Rng& rng) {
  const std::string_view pattern = Answers(load_questions, drawing, rng)("pattern");
  if (pattern != "burst") return fault_with("load", {{"pattern", pattern}, {"target", "all"}});
  return fault_with("load", {{"pattern", pattern}, {"target", "primaries"}, {"writes", rng.between(20, 200)}});
}

Fault draw_corruption(const Drawing& drawing, Rng& rng) {
  const std::string_view kind = rng.chance(0.5) ? "bit_flip" : "truncate";
  Entries entries{{"target", "one"}, {"lasting", true}};
  if (kind == "truncate") entries.emplace_back("bytes", fmt::format("{}B", log_uniform(1, 1 << 20, rng)));
  add_file(entries, drawing, rng);
  return fault_with(kind, std::move(entries));
}

Fault draw_wipe(const Drawing&, Rng&) { return fault_with("wipe", {{"target", "one"}}); }

Fault draw_pressure(const Drawing& drawing, Rng& rng) {
  Answers answer(pressure_questions, drawing, rng);
  const std::string_view target = answer.target();
  // The larger the pressure, the lower the speed.
  const auto slowness = static_cast<double>(answer.sized(2, 200));
  return fault_with("pressure",
                    {{"target", target}, {"speed", static_cast<double>(static_cast<int>(1000 / slowness)) / 1000}});
}

// Of a nemesis that asks for one fault after the other, what most sequences have in common; whole sequences are in sequences.cpp.
Fault draw_leader_lost(const Drawing&, Rng&) { return fault_with("partition", {{"shape", "primaries"}}); }

constexpr Package all_packages[] = {
    {"partition", "partition", "partitions the network between nodes, in all shapes", partition_questions,
     draw_partition},
    {"kill", "kill", "kills daemons (SIGKILL) and starts them again", target_questions, draw_kill},
    {"rolling", "restart", "restarts daemons (SIGTERM) one after the other, each once the one before is ready",
     rolling_questions, draw_rolling},
    {"upgrade", "upgrade", "switches to another version of the daemon, node by node", upgrade_questions, draw_upgrade,
     false},
    {"pause", "pause", "pauses daemons (SIGSTOP) and resumes them", target_questions, draw_pause},
    {"membership",
     "membership",
     "removes a member or adds a new one, then brings the old ones back",
     {},
     draw_membership},
    {"directed", "partition", "cuts links one way, in bridges or in rings of majorities, also those of clients",
     directed_questions, draw_directed},
    {"clog", "clog", "holds traffic and delivers it late, also node by node", clog_questions, draw_clog},
    {"packet", "packet", "delays, loses, duplicates, reorders, corrupts packets, or limits their rate",
     packet_questions, draw_packet},
    {"frames", "packet", "reorders and delays frames of a few links, beginning at certain frames", frame_questions,
     draw_frames},
    {"power", "kill", "cuts the power: unsynced writes are lost, torn or reordered", power_questions, draw_power},
    {"crash", "crash_point", "kills daemons just before or after a file system call", crash_questions, draw_crash},
    {"clock", "clock", "jumps, skews or freezes node clocks; its other name is clock-skew", clock_questions,
     draw_clock},
    {"disk", "io_error", "fails calls and syncs, fills or slows disks, flips bits and truncates files", disk_questions,
     draw_disk},
    {"wipe", "wipe", "removes the data directory of a node", {}, draw_wipe},
    {"pressure", "pressure", "limits the CPU time of nodes", pressure_questions, draw_pressure},
    {sequences_package, "partition",
     "injects sequences: each new leader lost, leases under clock skew, corruption while a node is down",
     sequence_questions, draw_leader_lost},
    {"slow-sync", "kill", "holds syncs for 20 to 200 ms, then cuts the power", target_questions, draw_slow_sync, false},
    {"compact", "action", "compacts the revisions, and often kills the node meanwhile", maintenance_questions,
     draw_compact, false},
    {"defragment", "action", "defragments a node's database, and often kills the node meanwhile", maintenance_questions,
     draw_defragment, false},
    {"transfer", "action", "makes the leader hand over to another member, and often kills it meanwhile",
     transfer_questions, draw_transfer, false},
    {actions_package, "action", "runs the operator commands under [actions] in a description", action_questions,
     draw_described_action, false},
    {"learner", "action", "etcd: adds a learner, which stays until another node has to join", {}, draw_learner, false},
    {"force-new-cluster", "action", "etcd: recovers the cluster from one member; the others join again, empty",
     survivor_questions, draw_force_new_cluster, false},
    {"load", "load", "silences or slows the clients, or sends a burst of writes to the leader", load_questions,
     draw_load, false},
    {"corruption",
     "bit_flip",
     "flips a bit or truncates a file for good, on a minority; no preset has it",
     {},
     draw_corruption,
     false},
};

}  // namespace

Fault without_roles(Fault fault) {
  if (!fault.parameters.is_map()) return fault;
  Entries entries(fault.parameters.as_map().begin(), fault.parameters.as_map().end());
  for (auto& [name, word] : entries) {
    if (word != Value("primaries") && word != Value("follower")) continue;
    if (name == Value("target")) word = "one";
    if (name == Value("shape") || name == Value("of")) word = "isolate_one";
  }
  fault.parameters = Value::map(std::move(entries));
  return fault;
}

std::span<const Package> packages() { return all_packages; }

std::vector<std::uint64_t> only_choice(const Package& package, std::string_view question, std::string_view word) {
  std::vector<std::uint64_t> weights;
  for (const Question& asked : package.questions) {
    if (asked.name != question) continue;
    for (const Choice& choice : asked.choices) weights.push_back(choice.word == word ? 1 : 0);
  }
  return weights;
}

bool is_built_in_action(std::string_view name) {
  return name != actions_package && std::ranges::any_of(all_packages, [name](const Package& package) {
           return package.kind == "action" && package.name == name;
         });
}

Result<const Package*> find_package(std::string_view name) { return row_named(all_packages, "nemesis package", name); }

}  // namespace faultline
