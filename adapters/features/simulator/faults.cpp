// Applying faults. Each kind says what it did, and which nodes could not take it.
#include <fmt/format.h>

#include <algorithm>

#include "engine.hpp"
#include "history/value_parts.hpp"

namespace faultline::sim {

namespace {

// What one application does, collected into its result.
struct Application {
  Engine& engine;
  Active& active;
  Fields skipped;

  [[nodiscard]] Value name(NodeIndex node) const { return engine.nodes[node].name; }
  void skip(NodeIndex node, std::string_view why) { skipped.emplace_back(name(node), why); }
  bool is_member(NodeIndex node) {
    const bool member = engine.nodes[node].standing != Node::Standing::outside;
    if (!member) skip(node, "is not a member");
    return member;
  }
  bool is_up(NodeIndex node) {
    if (!is_member(node)) return false;
    const Node& at = engine.nodes[node];
    if (!at.is_up || at.is_doomed) skip(node, "is down (" + at.end + ")");
    return at.is_up && !at.is_doomed;
  }
  Active::On& take(NodeIndex node) {
    active.on.push_back({.node = node, .boot = engine.nodes[node].boot});
    return active.on.back();
  }
  // Files that may rot: none that the daemon writes to, or wrote to when it ended, for what is torn there is not told from what rotted.
  // Picks one and counts the node as damaged, or else skips the node and returns null.
  std::shared_ptr<Inode> take_file_to_rot(NodeIndex node, const std::string& glob) {
    if (!may_rot(node)) return nullptr;
    std::vector<std::shared_ptr<Inode>> found;
    for (const auto& [path, inode] : engine.nodes[node].image.files()) {
      const bool is_free = inode->open == 0 && !inode->was_open;
      if (glob_matches(glob, path) && !inode->bytes().empty() && (is_free || engine.options.beyond_model))
        found.push_back(inode);
    }
    if (found.empty()) {
      skip(node, "has no matching file that is closed");
      return nullptr;
    }
    auto file = found[active.rng.below(found.size())];
    take(node);
    engine.nodes[node].is_rotten = engine.nodes[node].has_suffered = true;
    return file;
  }
  // A disk may be damaged only while a majority of the members keeps undamaged ones.
  bool may_rot(NodeIndex node) {
    if (!is_member(node)) return false;
    // A node whose membership is in doubt counts as a voter, but not as one with a clean disk.
    const auto voters = std::count_if(engine.nodes.begin(), engine.nodes.end(),
                                      [](const Node& n) { return n.standing != Node::Standing::outside; });
    const auto clean = std::count_if(engine.nodes.begin(), engine.nodes.end(), [&](const Node& n) {
      return n.standing == Node::Standing::member && !n.is_rotten && &n != &engine.nodes[node];
    });
    const bool may = engine.options.beyond_model || engine.nodes[node].is_rotten || 2 * clean > voters;
    if (!may) skip(node, "a majority of clean disks must remain");
    return may;
  }
  Result<Value> taken(std::string_view counter, Fields hit) {
    if (hit.empty()) {
      return Error::environment(
          fmt::format("no node could take the fault '{}': {}", active.fault.kind, Value::map(skipped).to_string()));
    }
    return with_skipped({{counter, Value::map(std::move(hit))}});
  }
  Result<Value> taken(std::string_view counter, std::vector<Value> hit) {
    if (hit.empty()) return taken(counter, Fields());
    return with_skipped({{counter, Value::list(std::move(hit))}});
  }
  Value with_skipped(Fields fields) {
    if (!skipped.empty()) fields.emplace_back("skipped", Value::map(std::move(skipped)));
    return Value::map(std::move(fields));
  }

  Result<Value> operator()(const action::Partition& asked);
  Result<Value> operator()(const action::Clog& asked);
  Result<Value> operator()(const action::SwizzleClog& asked);
  Result<Value> operator()(const action::Packet& asked);
  Result<Value> operator()(const action::Kill& asked);
  Result<Value> operator()(const action::Restart& asked);
  Result<Value> operator()(const action::Pause& asked);
  Result<Value> operator()(const action::Clock& asked);
  Result<Value> operator()(const action::BitFlip& asked);
  Result<Value> operator()(const action::Truncate& asked);
  Result<Value> operator()(const action::Wipe& asked);
  Result<Value> operator()(const action::Membership& asked);
  Result<Value> operator()(const action::Pressure& asked);
  Result<Value> operator()(const action::CrashPoint& asked) { return lay_on_disks("armed", &asked); }
  Result<Value> operator()(const action::IoError& asked) { return lay_on_disks("affected", &asked); }
  Result<Value> operator()(const action::FsyncError& asked) { return lay_on_disks("affected", &asked); }
  Result<Value> operator()(const action::FullDisk& asked) { return lay_on_disks("affected", &asked); }
  Result<Value> operator()(const action::SlowDisk& asked) { return lay_on_disks("affected", &asked); }

  [[nodiscard]] std::optional<Place> place_of_worker(std::size_t worker) const;
  [[nodiscard]] std::vector<PlacePair> pairs_of(const std::vector<action::Link>& links) const;
  void take_links(const std::vector<PlacePair>& pairs);
  template <class DiskAction>
  Result<Value> lay_on_disks(std::string_view counter, const DiskAction* asked);
};

// --- network --------------------------------------------------------------------------------------------------------------

// A client beyond the run's concurrency is nobody: a schedule stays valid when a run has fewer.
std::optional<Place> Application::place_of_worker(std::size_t worker) const {
  if (worker >= engine.options.concurrency) return std::nullopt;
  return static_cast<Place>(engine.nodes.size() + worker);
}

std::vector<PlacePair> Application::pairs_of(const std::vector<action::Link>& links) const {
  const auto place_of = [&](const std::string& end) {
    const NodeIndex node = engine.index_of(end);
    return node != no_node ? std::optional<Place>(node) : place_of_worker(action::worker_of(end).value());
  };
  std::vector<PlacePair> pairs;
  for (const action::Link& link : links) {
    const auto from = place_of(link.first), to = place_of(link.second);
    if (from && to && *from != *to) pairs.emplace_back(*from, *to);
  }
  return pairs;
}

// The links named, or all of the nodes'.
void Application::take_links(const std::vector<PlacePair>& pairs) {
  auto& links = active.links;
  for (const auto& [from, to] : pairs) {
    if (const std::uint32_t link = engine.link_between(from, to); link != Engine::no_link) links.push_back(link);
  }
  for (const NodeIndex node : pairs.empty() ? active.aimed_at : std::vector<NodeIndex>()) {
    const auto its = engine.links_of(node);
    links.insert(links.end(), its.begin(), its.end());
  }
  std::sort(links.begin(), links.end());
  links.erase(std::unique(links.begin(), links.end()), links.end());
  active.before = engine.sum(links);
}

Result<Value> Application::operator()(const action::Partition& asked) {
  std::vector<PlacePair> cuts;
  for (const auto& [node, sources] : active.fault.grudge) {
    for (const NodeName& source : sources) {
      if (source != node) cuts.emplace_back(engine.index_of(source), engine.index_of(node));
    }
  }
  for (const auto& [node, worker] : asked.clients) {
    const auto client = place_of_worker(worker);
    if (client) cuts.insert(cuts.end(), {{*client, engine.index_of(node)}, {engine.index_of(node), *client}});
  }
  if (!cuts.empty()) take_links(cuts);
  for (const std::uint32_t link : active.links) ++engine.links[link].cuts;
  return Value::map({{"dropped_pairs", number(active.links.size())}});
}

Result<Value> Application::operator()(const action::Clog& asked) {
  take_links(pairs_of(asked.links));
  for (const std::uint32_t link : active.links) engine.clog(link);
  return Value::map({{"clogged_links", number(active.links.size())}});
}

Result<Value> Application::operator()(const action::SwizzleClog& asked) {
  active.swizzled.assign(asked.turns.size(), 0);
  for (std::uint32_t i = 0; i < asked.turns.size(); ++i) {
    for (const std::uint32_t link : engine.links_of(engine.index_of(asked.turns[i].node))) active.links.push_back(link);
    for (const auto& [kind, at] :
         {std::pair(Item::Kind::clog_begin, asked.turns[i].from), std::pair(Item::Kind::clog_end, asked.turns[i].to)}) {
      engine.queue.push(engine.now + at.count(), {.kind = kind, .number = i, .id = active.id});
    }
  }
  std::sort(active.links.begin(), active.links.end());
  active.links.erase(std::unique(active.links.begin(), active.links.end()), active.links.end());
  active.before = engine.sum(active.links);
  return Value::map({{"clogged_links", number(active.links.size())}});
}

Result<Value> Application::operator()(const action::Packet& asked) {
  take_links(pairs_of(asked.links));
  active.packet = std::make_unique<PacketFault>(PacketFault{asked.rules, active.rng.fork("packets")});
  for (const std::uint32_t link : active.links) engine.links[link].faults.push_back(active.packet.get());
  return Value::map({{"affected_links", number(active.links.size())}});
}

// --- processes --------------------------------------------------------------------------------------------------------------

Result<Value> Application::operator()(const action::Kill& asked) {
  Fields killed;
  for (const NodeIndex node : active.aimed_at) {
    if (!is_up(node)) {
      // A second kill of a node that is down by the nemesis keeps it down until both are healed.
      if (engine.is_held_down(node)) active.down.push_back(node);
      continue;
    }
    take(node);
    active.down.push_back(node);
    killed.emplace_back(name(node), number(engine.nodes[node].boot));
    engine.doom(node, Happening::Kind::killed, "killed", asked.loss, active.id);
  }
  auto result = taken("killed", std::move(killed));
  if (!result || active.loss.pages + active.loss.entries == 0) return result;
  const LossReport loss = std::exchange(active.loss, {});
  const Value with_pages = with_entry(result.value(), "rolled_back_pages", number(loss.pages));
  return with_entry(with_pages, "undone_entries", number(loss.entries));
}

// The first goes down when this event is over, the others each in its turn.
Result<Value> Application::operator()(const action::Restart&) {
  std::vector<Value> waiting;
  for (const NodeIndex node : active.aimed_at) {
    if (is_up(node)) waiting.push_back(name(node));
  }
  engine.queue.push(engine.now, {.kind = Item::Kind::restart, .id = active.id});
  return taken("restarting", std::move(waiting));
}

Result<Value> Application::operator()(const action::Pause&) {
  Fields paused;
  for (const NodeIndex node : active.aimed_at) {
    if (!is_up(node)) continue;
    Node& at = engine.nodes[node];
    take(node).before = at.held_events;
    if (++at.pauses == 1) engine.happen(Happening::Kind::paused, node, {});
    paused.emplace_back(name(node), number(at.boot));
  }
  return taken("paused", std::move(paused));
}

Result<Value> Application::operator()(const action::Pressure& asked) {
  std::vector<Value> slowed;
  const auto cost = static_cast<Ticks>(static_cast<double>(engine.options.event_cost.count()) / asked.speed);
  for (const NodeIndex node : active.aimed_at) {
    if (!is_member(node)) continue;
    Node& at = engine.nodes[node];
    take(node).before = at.slowed_events;
    at.cost = std::max(at.cost, cost);
    slowed.push_back(name(node));
  }
  return taken("slowed", std::move(slowed));
}

// --- clocks ---------------------------------------------------------------------------------------------------------------------

void change_clock(VirtualClock& clock, const action::Clock& asked, Ticks now) {
  switch (asked.change) {
    case action::Clock::Change::jump: return clock.jump(now, asked.by.count());
    case action::Clock::Change::rate: return clock.run_at(now, rate_of_factor(asked.rate));
    case action::Clock::Change::strobe: return clock.strobe(now, asked.by.count(), asked.period.count());
    case action::Clock::Change::freeze: return clock.freeze(now);
  }
}

Result<Value> Application::operator()(const action::Clock& asked) {
  std::vector<Value> skewed;
  for (const NodeIndex node : active.aimed_at) {
    if (!is_member(node)) continue;
    Node& at = engine.nodes[node];
    Active::On& on = take(node);
    on.before = at.clock_reads;
    on.wall_skew = at.wall.skew(engine.now);
    on.mono_skew = at.mono.skew(engine.now);
    if (asked.wall) change_clock(at.wall, asked, engine.now);
    if (asked.mono) change_clock(at.mono, asked, engine.now);
    engine.arm(node);
    skewed.push_back(name(node));
  }
  return taken("skewed", std::move(skewed));
}

// --- disks ------------------------------------------------------------------------------------------------------------------------

template <class DiskAction>
Result<Value> Application::lay_on_disks(std::string_view counter, const DiskAction* asked) {
  std::vector<Value> hit;
  for (const NodeIndex node : active.aimed_at) {
    if (std::is_same_v<DiskAction, action::CrashPoint> ? !is_up(node) : !is_member(node)) continue;
    Active::On& on = take(node);
    if constexpr (std::is_same_v<DiskAction, action::FullDisk>) on.space = asked->bytes;
    engine.nodes[node].disk_faults.push_back(&active);
    constexpr bool harmless =
        std::is_same_v<DiskAction, action::CrashPoint> || std::is_same_v<DiskAction, action::SlowDisk>;
    if (!harmless) engine.nodes[node].has_suffered = true;
    hit.push_back(name(node));
  }
  return taken(counter, std::move(hit));
}

Result<Value> Application::operator()(const action::BitFlip& asked) {
  std::int64_t flipped = 0;
  Fields files;
  for (const NodeIndex node : active.aimed_at) {
    const auto file = take_file_to_rot(node, asked.file);
    if (!file) continue;
    files.emplace_back(name(node), file->path);
    for (std::uint64_t i = 0; i < asked.bits; ++i, ++flipped) {
      const auto bit = static_cast<unsigned>(active.rng.below(8));
      file->flip_bit(active.rng.below(file->bytes().size()), bit);
    }
  }
  if (flipped == 0) return taken("flipped_bits", Fields());
  return with_skipped({{"flipped_bits", flipped}, {"files", Value::map(std::move(files))}});
}

Result<Value> Application::operator()(const action::Truncate& asked) {
  std::uint64_t bytes = 0;
  Fields files;
  for (const NodeIndex node : active.aimed_at) {
    const auto file = take_file_to_rot(node, asked.file);
    if (!file) continue;
    files.emplace_back(name(node), file->path);
    const std::uint64_t less = std::min<std::uint64_t>(asked.bytes, file->bytes().size());
    bytes += less;
    file->cut(file->bytes().size() - less);
  }
  if (bytes == 0) return taken("truncated_bytes", Fields());
  return with_skipped({{"truncated_bytes", number(bytes)}, {"files", Value::map(std::move(files))}});
}

Result<Value> Application::operator()(const action::Wipe&) {
  std::vector<Value> wiped;
  for (const NodeIndex node : active.aimed_at) {
    Node& at = engine.nodes[node];
    if (!may_rot(node)) continue;
    if (engine.running == node) {
      skip(node, "is just making this call");
      continue;
    }
    take(node);
    active.down.push_back(node);
    engine.doom(node, Happening::Kind::killed, "killed, its data removed", PowerLoss::keep, active.id);
    at.image.wipe();
    at.is_rotten = at.has_suffered = true;
    wiped.push_back(name(node));
  }
  return taken("wiped", std::move(wiped));
}

// --- members ------------------------------------------------------------------------------------------------------------------------

Result<Value> Application::operator()(const action::Membership& asked) {
  std::vector<MemberTask::Step> steps;
  if (!asked.grows) {
    for (const NodeIndex node : active.aimed_at) steps.push_back({node, false});
  }
  for (auto node = static_cast<NodeIndex>(engine.options.nodes.size()); asked.grows && node < engine.nodes.size();
       ++node) {
    if (engine.nodes[node].standing != Node::Standing::outside || !steps.empty()) continue;
    steps.push_back({node, true});
  }
  if (steps.empty()) return Error::environment("no spare node is left to be added");
  for (const MemberTask::Step& step : steps) take(step.node);
  engine.change(std::move(steps), asked.grows ? "added" : "removed");
  return Value::map({});
}

}  // namespace

Active* Engine::find_active(std::uint64_t id) {
  const auto found = std::find_if(active.begin(), active.end(), [&](const auto& each) { return each->id == id; });
  return found == active.end() ? nullptr : found->get();
}

bool Engine::is_held_down(NodeIndex node) const {
  return std::any_of(active.begin(), active.end(), [&](const auto& each) {
    return std::find(each->down.begin(), each->down.end(), node) != each->down.end();
  });
}

Result<Value> Engine::apply(const Fault& fault) {
  if (is_frozen) return Error::environment("the faults of this run are frozen");
  auto wanted = accept(fault);
  if (!wanted) return wanted.error();
  const std::uint64_t content = to_value(fault).hash();
  auto record = std::make_unique<Active>();
  record->id = ++last_active;
  record->fault = fault;
  record->asked = std::move(wanted).value();
  for (const NodeName& name : fault.nodes) record->aimed_at.push_back(index_of(name));
  record->rng = root.fork("fault").fork(content).fork(same_faults[content]++);
  active.push_back(std::move(record));
  Active& mine = *active.back();
  hash.mix(content);
  happen(Happening::Kind::fault, no_node, to_value(fault).to_string());
  Application application{*this, mine, {}};
  auto done = std::visit(application, mine.asked);
  // What no node took is still there if it keeps nodes down that others hold.
  if (!done && mine.down.empty()) std::erase_if(active, [&](const auto& each) { return each.get() == &mine; });
  return done;
}

// The node that is down starts again; once somebody leads, or membership_limit later, the next one goes down.
void Engine::advance_restart(const Item& item) {
  Active* fault = find_active(item.id);
  if (fault == nullptr || is_frozen) return;
  note_event(item);
  const auto go_on = [&](Ticks after) { queue.push(now + after, {.kind = Item::Kind::restart, .id = item.id}); };
  if (!fault->down.empty()) {
    const NodeIndex node = std::exchange(fault->down, {}).front();
    Fields restarted, refused;
    restart(node, restarted, refused);
    if (!restarted.empty()) fault->restarted.emplace_back(node, nodes[node].boot);
    fault->deadline = now + options.membership_limit.count();
    return go_on(options.membership_interval.count());
  }
  const bool serves = std::any_of(nodes.begin(), nodes.end(), [](const Node& node) {
    return node.is_up && node.pauses == 0 && node.daemon && node.daemon->leads();
  });
  if (fault->next > 0 && !serves && now < fault->deadline) return go_on(options.membership_interval.count());
  while (fault->next < fault->aimed_at.size()) {
    const NodeIndex node = fault->aimed_at[fault->next++];
    const Node& at = nodes[node];
    if (!at.is_up || at.is_doomed || at.standing != Node::Standing::member) continue;
    fault->down.push_back(node);
    doom(node, Happening::Kind::killed, "stopped", PowerLoss::keep, fault->id);
    return go_on(std::get<action::Restart>(fault->asked).down.count());
  }
}

void Engine::swizzle(const Item& item) {
  Active* fault = find_active(item.id);
  if (fault == nullptr || is_frozen) return;
  const bool begins = item.kind == Item::Kind::clog_begin;
  if ((fault->swizzled[item.number] != 0) == begins) return;
  note_event(item);
  fault->swizzled[item.number] = begins ? 1 : 0;
  const auto& wanted = std::get<action::SwizzleClog>(fault->asked);
  for (const std::uint32_t link : links_of(index_of(wanted.turns[item.number].node)))
    begins ? clog(link) : unclog(link);
}

}  // namespace faultline::sim
