// Members that leave and come in, for systems that can change their configuration while they run.
//
// A node leaves for good: once it is out of the configuration its daemon is killed and its data removed, so it can only
// come back as a new member, empty and without a vote until it has caught up. A step that was not confirmed may have
// happened; every step may therefore be repeated, and heal_all() repeats them until the founders are back.
#include <algorithm>
#include <thread>

#include "cluster.hpp"
#include "supervision/supervisor.hpp"

namespace faultline::live {

namespace {

constexpr auto step_limit = std::chrono::seconds(15);  // a removed leader must be replaced before the next step
constexpr auto attempt_pause = std::chrono::milliseconds(50);

}  // namespace

Result<void> Cluster::empty_data(std::size_t node) {
  if (supervisor) supervisor->dismiss(node);
  if (auto emptied = machines->empty_data(places[node]); !emptied) return emptied;
  if (nodes[node].disk) nodes[node].disk->forget();
  nodes[node].is_new = true;
  nodes[node].has_suffered = nodes[node].has_rotten = nodes[node].has_forgotten = false;
  return {};
}

bool Cluster::may_rot(std::size_t node) const {
  std::size_t rotten = 0;
  for (const std::size_t member : members()) rotten += member != node && nodes[member].has_rotten ? 1 : 0;
  return 2 * (rotten + 1) < std::max<std::size_t>(members().size(), 1);
}

// Asks one running member after the other, others before the node itself, until one does it.
Result<void> Cluster::ask_members(const MembershipControl::Step& step, std::size_t node,
                                  Steady::time_point until) const {
  std::string last = "no member is running";
  while (Steady::now() < until && !stopping) {
    Indices contacts;
    for (std::size_t i = 0; i < nodes.size(); ++i) {
      if (nodes[i].state() == State::running) contacts.push_back(i);
    }
    std::stable_partition(contacts.begin(), contacts.end(), [&](std::size_t i) { return i != node; });
    for (const std::size_t contact : contacts) {
      const Duration limit = std::min<Duration>(options.attempt_limit, until - Steady::now());
      if (limit <= Duration::zero() || stopping) break;
      Result<void> done = Error::environment("cannot enter the client network");
      visit({contact}, [&](std::size_t at) { done = step(places[at], places[node], limit); });
      if (done) return done;
      last = places[contact].name + " says: " + done.error().message;
    }
    std::this_thread::sleep_for(attempt_pause);
  }
  return Error::environment(last);
}

Result<void> Cluster::take_out(std::size_t node) {
  if (supervisor) supervisor->dismiss(node);
  nodes[node].standing = Standing::in_doubt;
  nodes[node].noted_exit = nodes[node].pid();  // a daemon that ends because it was removed is no finding
  const auto removed = ask_members(options.membership->remove, node, Steady::now() + step_limit);
  if (!removed) return node_error(node, "it could not be removed: " + removed.error().message);
  if (auto killed = nodes[node].daemon->kill(); !killed) return killed;
  if (auto emptied = empty_data(node); !emptied) return emptied;
  nodes[node].standing = Standing::outside;
  return {};
}

// A node in doubt is taken out first: an attempt before this one may have got half way.
Result<void> Cluster::bring_in(std::size_t node) {
  if (nodes[node].standing == Standing::in_doubt) {
    if (auto out = take_out(node); !out) return out;
  }
  nodes[node].standing = Standing::in_doubt;
  const auto until = Steady::now() + step_limit;
  const auto failed = [&](const char* what, const Error& error) { return node_error(node, what + error.message); };
  if (auto added = ask_members(options.membership->add, node, until); !added) {
    return failed("it could not be added: ", added.error());
  }
  places[node].joins = true;
  if (auto started = start_daemon(node); !started) return started;
  if (auto promoted = ask_members(options.membership->promote, node, until); !promoted) {
    return failed("it could not be given a vote: ", promoted.error());
  }
  nodes[node].standing = Standing::member;
  return wait_until_ready({node});
}

// Founders that are missing first: they may be needed for a majority.
Result<void> Cluster::restore_founders() {
  if (!options.membership) return {};
  for (std::size_t node = 0; node < places.size(); ++node) {
    const bool founder = node < options.nodes.size();
    if (nodes[node].standing == (founder ? Standing::member : Standing::outside)) continue;
    if (auto done = founder ? bring_in(node) : take_out(node); !done) return done;
  }
  return {};
}

// A node that lost what it relied on may refuse to start, and may then come back as a new member.
Result<void> Cluster::bring_back_forgetful() {
  for (const std::size_t node : members()) {
    if (!nodes[node].has_forgotten || !nodes[node].daemon->ended_unasked()) continue;
    if (!options.membership) continue;
    nodes[node].standing = Standing::in_doubt;
    if (auto back = bring_in(node); !back) return back;
  }
  return {};
}

}  // namespace faultline::live
