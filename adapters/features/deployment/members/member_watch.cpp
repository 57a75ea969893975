#include "member_watch.hpp"

#include "adapters/live/repeating.hpp"

namespace faultline::members {
namespace {

Instant time_of_sample() { return Instant(std::chrono::steady_clock::now().time_since_epoch()); }

// An attempt to connect that began during a partition has to time out before the next one can succeed.
constexpr Duration time_to_reconnect = std::chrono::seconds(10);

std::vector<MissingLinks> await_links(const MemberView& cluster, MemberSource& source,
                                      const std::function<bool()>& is_stopping) {
  constexpr Duration pause = std::chrono::milliseconds(500);
  Duration waited{};
  return find_missing_links(cluster, source, [&] {
    if (waited >= time_to_reconnect || (is_stopping && is_stopping())) return false;
    std::this_thread::sleep_for(pause);
    waited += pause;
    return true;
  });
}

// A wrong peer address explains why the others have no connection to that member, and is reported by itself.
bool is_explained(const MissingLinks& links, const std::vector<PeerDoubt>& doubts) {
  const auto is_doubted = [&](const NodeName& peer) {
    return std::ranges::count(doubts, peer, &PeerDoubt::member) > 0;
  };
  return !links.has_no_active_peer && std::ranges::all_of(links.peers, is_doubted);
}

live::Unexamined gap_of(const std::vector<MissingLinks>& missing) {
  const std::string reason = missing_links_text(missing);
  return {.name = "the loss of a member",
          .reason = reason,
          .is_required = true,
          .hides_data = false,
          .is_damage = true,
          .sentence = "The cluster may not survive the loss of a member: " + reason +
                      ". Check the peer certificates, and any firewall between the members."};
}

}  // namespace

Result<MemberView> MemberWatch::connect(std::vector<MemberEndpoint> named, bool follows_members) {
  MemberView cluster(source_, std::move(named), follows_members);
  if (auto connected = cluster.connect(time_of_sample()); !connected) return connected.error();
  return cluster;
}

void MemberWatch::start(MemberView connected, Duration interval) {
  std::vector<PeerDoubt> doubts = peers_.examine(connected, source_);
  const std::scoped_lock lock(mutex_);
  view_ = std::make_shared<const MemberView>(std::move(connected));
  peer_doubts_ = std::move(doubts);
  thread_ = live::repeat_every(interval, [this] { refresh(); });
}

MemberWatch::View MemberWatch::view() const {
  const std::scoped_lock lock(mutex_);
  return view_;
}

MemberWatch::View MemberWatch::refresh() {
  const std::scoped_lock refreshing(refreshing_);
  const auto cluster = std::make_shared<MemberView>(*view());
  if (!is_paused_()) cluster->refresh(time_of_sample());
  const std::scoped_lock lock(mutex_);
  return view_ = cluster;
}

bool MemberWatch::compare(const Compare& compare_data, const std::function<bool()>& is_stopping) {
  const std::scoped_lock comparing(comparing_);
  const View cluster = refresh();
  if (cluster->split() || have_members_differed_) return false;
  std::vector<PeerDoubt> doubts = peers_.examine(*cluster, source_);
  ComparedMembers compared = compare_data(*cluster);
  have_members_differed_ = compared.failure.has_value();
  std::vector<MissingLinks> missing = await_links(*cluster, source_, is_stopping);
  std::erase_if(missing, [&](const MissingLinks& links) { return is_explained(links, doubts); });
  const std::scoped_lock lock(mutex_);
  missing_links_ = std::move(missing);
  peer_doubts_ = std::move(doubts);
  comparison_ = std::move(compared);
  return !have_members_differed_;
}

void MemberWatch::compare_finally(const Compare& compare_data, const std::function<bool()>& is_stopping) {
  stop();
  compare(compare_data, is_stopping);
  const std::scoped_lock lock(mutex_);
  if (!view_->split()) final_summary_ = comparison_.summary;
}

live::ClusterState MemberWatch::state() const {
  live::ClusterState state = view()->state();
  const std::scoped_lock lock(mutex_);
  for (live::MemberState& member : state.members) {
    const auto doubt = std::ranges::find(peer_doubts_, member.name, &PeerDoubt::member);
    if (doubt != peer_doubts_.end()) {
      member.peer_doubt = doubt->reason;
    } else if (is_blamed(member.name, missing_links_)) {
      member.peer_doubt = missing_links_text(missing_links_);
      member.lacks_peer_link = true;
    }
  }
  return state;
}

std::vector<live::Unexamined> MemberWatch::unexamined() const {
  std::vector<live::Unexamined> gaps = view()->unexamined();
  const std::scoped_lock lock(mutex_);
  for (const PeerDoubt& doubt : peer_doubts_)
    gaps.push_back({"the peer address of " + doubt.member, doubt.reason, doubt.is_required, false, doubt.is_damage});
  if (!missing_links_.empty()) gaps.push_back(gap_of(missing_links_));
  gaps.insert(gaps.end(), comparison_.gaps.begin(), comparison_.gaps.end());
  return gaps;
}

std::vector<NodeName> MemberWatch::departed() const {
  const View cluster = view();
  std::vector<NodeName> names = cluster->nodes();
  std::erase_if(names, [&](const NodeName& node) { return !cluster->route_of(node).has_left; });
  return names;
}

std::string MemberWatch::final_summary() const {
  const std::scoped_lock lock(mutex_);
  return final_summary_;
}

std::vector<SystemEvent> MemberWatch::take_events(Instant now) {
  const std::scoped_lock lock(mutex_);
  std::optional<SystemEvent> event = std::exchange(comparison_.failure, std::nullopt);
  if (!event && view_ && view_->split() && !std::exchange(has_reported_split_, true)) event = view_->split();
  if (!event) return {};
  event->time = now;
  return {*event};
}

}  // namespace faultline::members
