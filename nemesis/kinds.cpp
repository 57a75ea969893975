// The kinds: what can be done to a system, which parameters it takes, and what shows that it bit.
#include <faultline/nemesis.hpp>

#include <algorithm>
#include <array>

#include "drawing/draw.hpp"
#include "nemesis/action.hpp"
#include "parameters.hpp"
#include "strict.hpp"

namespace faultline {

namespace {

// --- parameters ------------------------------------------------------------------------------------------------------

using TwoWords = std::array<std::string_view, 2>;
constexpr Parameters::Range a_probability{0, 1, "probability from 0 to 1", "0.1"};

// Of an enumeration whose words are in its order.
template <class Enum>
Enum one_of(Parameters& p, std::string_view name, Parameters::Words words, Enum otherwise) {
  return static_cast<Enum>(p.word(name, words).value_or(static_cast<std::size_t>(otherwise)));
}

std::size_t needed_word(Parameters& p, std::string_view name, Parameters::Words words) {
  p.need(name, {}, words);
  return p.word(name, words).value_or(0);
}

action::Errno errno_of(Parameters& p) {
  constexpr std::array<std::string_view, 4> names{"EIO", "ENOSPC", "EROFS", "EDQUOT"};
  constexpr std::array<int, 4> numbers{EIO, ENOSPC, EROFS, EDQUOT};
  const auto at = p.word("errno", names);
  return at ? action::Errno{names[*at], numbers[*at]} : action::Errno();
}

// Named, or so many `pairs` that resolve() draws.
std::vector<action::Link> links_of(Parameters& p) {
  auto links = p.links();
  p.count("pairs");
  return links;
}

action::Restart restart_of(Parameters& p) {
  return {.grace = p.duration("grace"), .down = p.duration("down").value_or(action::Restart().down)};
}

template <class Action>
action::Any without_parameters(Parameters&) {
  return Action();
}

action::Any read_partition(Parameters& p) {
  p.allow({"shape", "of"});
  action::Partition partition{p.clients()};
  p.allow({"fallback"});
  return partition;
}

action::Any read_clog(Parameters& p) { return action::Clog{links_of(p), p.flag("streams")}; }

action::Any read_swizzle_clog(Parameters& p) {
  action::SwizzleClog swizzle{p.clogs()};
  p.duration("window");
  return swizzle;
}

action::Any read_packet(Parameters& p) {
  constexpr std::array<std::string_view, 7> effects{"delay",   "jitter",  "loss", "duplicate",
                                                    "reorder", "corrupt", "rate"};
  action::Packet packet{.rules = {.delay = p.duration("delay").value_or(Duration()),
                                  .jitter = p.duration("jitter").value_or(Duration()),
                                  .loss = p.number("loss", a_probability).value_or(0),
                                  .duplicate = p.number("duplicate", a_probability).value_or(0),
                                  .reorder = p.number("reorder", a_probability).value_or(0),
                                  .corrupt = p.number("corrupt", a_probability).value_or(0)}};
  if (const auto rate = p.throughput("rate")) packet.rules.rate = std::max<std::uint64_t>(*rate, 1);
  packet.rules.passes_acks = p.flag("streams");
  packet.links = links_of(p);
  p.word("direction", TwoWords{"in", "out"});  // resolve() turns it into links
  if (std::none_of(effects.begin(), effects.end(), [&](std::string_view name) { return p.has(name); }))
    p.refuse(Error::bad_input("this packet fault has no effect", "give one of " + joined(effects)));
  return packet;
}

action::Any read_kill(Parameters& p) {
  const action::Kill kill{one_of(p, "disk", action::power_loss_words, action::Kill().loss),
                          p.duration("hold").value_or(Duration())};
  if (kill.hold > Duration() && kill.loss == action::PowerLoss::keep)
    p.refuse(Error::bad_input("syncs are held only before a power loss", R"(add "disk":"lose_unsynced")"));
  return kill;
}

action::Any read_action(Parameters& p) {
  p.need("name");
  return action::Administer{p.identifier("name"),
                            p.number("interrupt", {0, 10, "share from 0 to 10 of the usual duration", "0.5"})};
}

action::Any read_restart(Parameters& p) { return restart_of(p); }

action::Any read_upgrade(Parameters& p) {
  p.need("to");
  return action::Upgrade{p.count("to").value_or(1), restart_of(p)};
}

action::Any read_pressure(Parameters& p) {
  p.need("speed");
  return action::Pressure{p.number("speed", {0.001, 1, "factor from 0.001 to 1", "0.1"}).value_or(1)};
}

action::Any read_membership(Parameters& p) {
  const action::Membership membership{.grows = needed_word(p, "change", TwoWords{"shrink", "grow"}) == 1,
                                      .keeps_running = p.flag("keeps_running"),
                                      .once = p.flag("once"),
                                      .non_voter = p.flag("non_voter"),
                                      .contact = p.node("contact"),
                                      .promotes = p.flag("promote")};
  if (membership.promotes && (!membership.grows || membership.once || membership.non_voter))
    p.refuse(Error::bad_input("'promote' applies only to the change 'grow', without other parameters", "remove it"));
  if (!membership.contact.empty() && (membership.grows || !membership.once))
    p.refuse(Error::bad_input("'contact' applies only to a removal that is requested once", "remove it"));
  if (membership.non_voter && (!membership.grows || membership.once))
    p.refuse(Error::bad_input("'non_voter' applies only to a member that is added and started", "remove it"));
  if (membership.once && membership.keeps_running)
    p.refuse(Error::bad_input("'keeps_running' cannot be used with 'once', which always leaves the node running",
                              "remove 'keeps_running'"));
  if (membership.grows && membership.keeps_running)
    p.refuse(Error::bad_input("'keeps_running' applies only to a member that is removed", "remove it"));
  return membership;
}

action::Any read_load(Parameters& p) {
  constexpr std::array<std::string_view, 3> patterns{"silence", "trickle", "burst"};
  constexpr std::uint64_t most_writes = 500, most_bytes = 1 << 20;
  const action::Load usual;
  const action::Load load{.pattern = static_cast<action::Load::Pattern>(needed_word(p, "pattern", patterns)),
                          .every = p.duration("every").value_or(usual.every),
                          .writes = p.count("writes").value_or(usual.writes),
                          .bytes = p.size("bytes").value_or(usual.bytes)};
  if (load.writes > most_writes || load.bytes > most_bytes)
    p.refuse(Error::bad_input("this burst is too large", "send at most 500 writes of 1MiB"));
  return load;
}

action::Any read_clock(Parameters& p) {
  using Change = action::Clock::Change;
  constexpr std::array<std::string_view, 3> clocks{"wall", "mono", "both"};
  constexpr std::array<std::string_view, 4> changes{"jump", "rate", "strobe", "freeze"};
  const std::string_view which = clocks[needed_word(p, "clock", clocks)];
  const action::Clock clock{
      .wall = which != "mono",
      .mono = which != "wall",
      .change = static_cast<Change>(needed_word(p, "change", changes)),
      .by = p.skew("by").value_or(Duration()),
      .rate = p.number("rate", {0, 100, "rate from 0 to 100", "0.3: three tenths as fast"}).value_or(1),
      .period = p.duration("period").value_or(Duration()),
      .stays = p.flag("stays")};
  if (clock.stays && (clock.mono || clock.change != Change::jump))
    p.refuse(Error::bad_input("'stays' applies only to a jump of the wall clock", "remove 'stays'"));
  if (clock.change == Change::jump) p.need("by", "a clock that jumps");
  if (clock.change == Change::rate) p.need("rate", "a clock of another rate");
  if (clock.change == Change::strobe) {
    for (const char* name : {"by", "period"}) p.need(name, "a clock that is strobed");
  }
  return clock;
}

action::Any read_crash_point(Parameters& p) {
  const action::CrashPoint usual;
  p.flag("until_caught_up");
  if (p.duration("hold") && p.word("edge", TwoWords{"before", "after"}) == 1U)
    p.refuse(Error::bad_input("a call that has been made cannot be held", R"(remove "hold", or use "edge":"before")"));
  std::vector<std::string_view> calls(action::disk_call_words.begin(), action::disk_call_words.end());
  calls.emplace_back("any");
  const bool is_any = p.word("call", calls) == calls.size() - 1;
  if (is_any && p.word("edge", TwoWords{"before", "after"}) == 1U)
    p.refuse(Error::bad_input("a crash at any call comes before that call", R"(remove "edge", and raise "nth" by 1)"));
  if (p.flag("from_snapshot") && !is_any)
    p.refuse(Error::bad_input("'from_snapshot' counts calls of any kind", R"(add "call":"any")"));
  return action::CrashPoint{.call = is_any ? usual.call : one_of(p, "call", calls, usual.call),
                            .nth = p.count("nth").value_or(usual.nth),
                            .after = p.word("edge", TwoWords{"before", "after"}) == 1U,
                            .file = p.file(),
                            .loss = one_of(p, "disk", action::power_loss_words, usual.loss),
                            .at_any_change = is_any};
}

action::Any read_io_error(Parameters& p) {
  constexpr std::array<std::string_view, 3> calls{"read", "write", "any"};
  const std::string_view call = calls[needed_word(p, "call", calls)];
  const std::uint64_t nth = p.count("nth").value_or(1);
  if (const char* other = call == "any" ? "probability" : "nth"; p.has(other))
    p.refuse(Error::bad_input(fmt::format("'{}' does not apply to the call '{}'", other, call), "remove it"));
  return action::IoError{.call = call == "read" ? action::DiskCall::read : action::DiskCall::write,
                         .error = errno_of(p),
                         .probability = p.number("probability", a_probability).value_or(1),
                         .file = p.file(),
                         .nth_change = call == "any" ? nth : 0};
}

action::Any read_fsync_error(Parameters& p) {
  return action::FsyncError{.error = errno_of(p),
                            .drops_pages = p.word("pages", TwoWords{"drop", "keep"}) != 1U,
                            .nth = p.count("nth").value_or(1),
                            .file = p.file()};
}

action::Any read_enospc(Parameters& p) {
  p.need("bytes");
  return action::FullDisk{p.size("bytes").value_or(0)};
}

action::Any read_slow_disk(Parameters& p) {
  p.need("latency");
  action::SlowDisk slow{p.duration("latency").value_or(Duration()), p.count("nth").value_or(0)};
  constexpr std::array<std::string_view, 3> calls{"write", "fsync", "rename"};
  if (const auto call = p.word("snapshot_call", calls))
    slow.snapshot_call = action::find_disk_call(calls.at(*call)).value();
  if (slow.snapshot_call && slow.nth_change > 0)
    p.refuse(Error::bad_input("only one call can be held", R"(remove "nth" or "snapshot_call")"));
  return slow;
}

action::Any read_bit_flip(Parameters& p) {
  return action::BitFlip{p.count("bits").value_or(1), p.file(), p.flag("lasting")};
}

action::Any read_truncate(Parameters& p) {
  p.need("bytes");
  return action::Truncate{p.size("bytes").value_or(1), p.file(), p.flag("lasting")};
}

// --- the table -------------------------------------------------------------------------------------------------------

struct KindRow {
  Kind kind;
  action::Any (*read)(Parameters&);
  bool has_target = true;
};

constexpr KindRow kind_rows[] = {
    {{"partition", "orange", "partitions the network between nodes, in all shapes", "partition"},
     read_partition,
     false},
    {{"kill", "vermillion", "kills daemons (SIGKILL, or a power loss) and starts them again", "kill"}, read_kill},
    {{"restart", "vermillion", "stops daemons and starts them again, each once the one before is ready", "rolling"},
     read_restart},
    {{"upgrade", "bluish-green", "switches to another version of the daemon, node by node", "upgrade"}, read_upgrade},
    {{"pause", "sky-blue", "pauses daemons (SIGSTOP) and resumes them", "pause"}, without_parameters<action::Pause>},
    {{"membership", "bluish-green", "removes a member or adds a new one, then brings the old ones back", "membership"},
     read_membership},
    {{"clog", "orange", "holds the traffic of a link and delivers it late", "clog"}, read_clog},
    {{"swizzle_clog", "orange", "clogs nodes one after the other, and unclogs them in another order", "clog"},
     read_swizzle_clog,
     false},
    {{"packet", "yellow", "delays, loses, duplicates, reorders, corrupts packets, or limits their rate", "packet"},
     read_packet},
    {{"crash_point", "vermillion", "kills a daemon just before or after its n-th file system call", "crash"},
     read_crash_point},
    {{"clock", "reddish-purple", "jumps, skews or freezes node clocks", "clock"}, read_clock},
    {{"io_error", "blue", "makes file system calls fail", "disk"}, read_io_error},
    {{"fsync_error", "blue", "makes a sync fail, and drops or keeps its pages", "disk"}, read_fsync_error},
    {{"enospc", "blue", "fills the disk", "disk"}, read_enospc},
    {{"slow_disk", "blue", "slows the disk down", "disk"}, read_slow_disk},
    {{"bit_flip", "black", "flips bits on the disk", "disk"}, read_bit_flip},
    {{"truncate", "black", "truncates files", "disk"}, read_truncate},
    {{"wipe", "black", "removes the data directory of a node", "wipe"}, without_parameters<action::Wipe>},
    {{"pressure", "yellow", "limits the CPU time of nodes", "pressure"}, read_pressure},
    {{"action", "bluish-green", "sends an administrator's request, and may kill the node during it"}, read_action},
    {{"load", "black", "silences or slows the clients, or sends a burst of writes to one node", "load"}, read_load},
    {{"gate", "orange", "lets a test of the Raft suite pass, delay or lose each message between nodes", "partition"},
     without_parameters<action::Gate>},
};
static_assert(std::size(kind_rows) == std::variant_size_v<action::Any>, "every action has one row");

constexpr auto all_kinds = [] {
  std::array<Kind, std::size(kind_rows)> all{};
  for (std::size_t i = 0; i < all.size(); ++i) all[i] = kind_rows[i].kind;
  return all;
}();

Result<void> names_known_nodes(const Fault& fault, const std::vector<NodeName>& nodes) {
  for (const NodeName& node : fault.nodes) {
    if (auto known = known_node(node, nodes); !known) return known;
  }
  for (const auto& [node, dropped] : fault.grudge) {
    if (auto known = known_node(node, nodes); !known) return known;
    for (const NodeName& from : dropped) {
      if (auto known = known_node(from, nodes); !known) return known;
    }
  }
  return {};
}

}  // namespace

std::span<const Kind> kinds() { return all_kinds; }

const Kind* find_kind(std::string_view name) {
  const auto found =
      std::find_if(all_kinds.begin(), all_kinds.end(), [&](const Kind& kind) { return kind.name == name; });
  return found == all_kinds.end() ? nullptr : &*found;
}

Result<action::DiskCall> action::find_disk_call(std::string_view word) {
  const auto at = std::find(disk_call_words.begin(), disk_call_words.end(), word);
  if (at != disk_call_words.end()) return static_cast<DiskCall>(at - disk_call_words.begin());
  return Error::bad_input("unknown call " + in_quotes(word), "known: " + joined(disk_call_words));
}

Result<action::Any> action::read(const Fault& fault, const std::vector<NodeName>& nodes) {
  const Kind* kind = find_kind(fault.kind);
  if (kind == nullptr) return row_named(all_kinds, "kind of fault", fault.kind).error();
  const KindRow& row = kind_rows[kind - all_kinds.data()];
  Parameters parameters(fault, nodes);
  Any asked = row.read(parameters);
  if (row.has_target) parameters.allow({"target", "fallback"});
  if (auto fine = parameters.outcome(); !fine) return fine.error();
  if (auto known = names_known_nodes(fault, nodes); !known) return known.error();
  return asked;
}

Fault action::with_defaults(Fault fault) {
  const auto asked = read(fault);
  if (!asked) return fault;
  std::vector<Value::Entry> entries;
  if (const auto* crash = std::get_if<CrashPoint>(&asked.value())) {
    entries.emplace_back("disk", power_loss_words[static_cast<std::size_t>(crash->loss)]);
  } else if (std::holds_alternative<Restart>(asked.value()) || std::holds_alternative<Upgrade>(asked.value())) {
    entries.emplace_back("down", exact(Restart().down));
  } else {
    return fault;
  }
  // Of equal keys the last one wins: what the fault says itself.
  if (fault.parameters.is_map())
    entries.insert(entries.end(), fault.parameters.as_map().begin(), fault.parameters.as_map().end());
  fault.parameters = Value::map(std::move(entries));
  return fault;
}

}  // namespace faultline
