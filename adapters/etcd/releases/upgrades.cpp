#include "upgrades.hpp"

#include <fmt/format.h>

#include <algorithm>

#include <faultline/etcd/probe.hpp>

#include "ask_object.hpp"
#include "connection.hpp"

namespace faultline::etcd {
namespace {

constexpr int first_minor_with_downgrades = 6;

Result<void> check_path(const std::vector<Release>& releases, Release goal, Downgrades downgrades) {
  Release at = releases.front();
  while (at.minor != goal.minor) {
    const int next_minor = at.minor < goal.minor ? at.minor + 1 : at.minor - 1;
    const auto between = std::ranges::find(releases, next_minor, &Release::minor);
    const Release next = between == releases.end() ? goal : *between;
    if (auto allowed = check_step(at, next, downgrades); !allowed) return allowed;
    at = next;
  }
  return {};
}

Release release_in(Json object, std::string_view name) {
  const auto json = field(object, name);
  return json ? Release::parse(as_text(*json).value_or("")) : Release();
}

// The versions that one member works with, apart from that of its program.
struct VersionState {
  Release cluster, storage, downgrade_target;
  bool is_downgrading = false;
};

Result<VersionState> ask_version_state(const Gateway& gateway, Duration limit) {
  const auto status = ask_object(gateway, status_request(), limit);
  if (!status) return status.error();
  if (id_field(status.value().root(), "leader") == 0U) return Error::environment("it knows no leader");
  const auto reply = call(gateway, get("/version", gateway), limit);
  const auto versions = reply ? parse_object(reply.value().body) : std::nullopt;
  if (!versions) return Error::environment("it does not report its cluster version");
  const auto downgrade = field(status.value().root(), "downgrade_info");
  return VersionState{.cluster = release_in(versions->root(), "etcdcluster"),
                      .storage = release_in(status.value().root(), "storage_version"),
                      .downgrade_target = downgrade ? release_in(*downgrade, "target_version") : Release(),
                      .is_downgrading = downgrade && bool_field(*downgrade, "enabled").value_or(false)};
}

// etcd refuses these until its last change has settled. The members' states show whether one took effect.
void request_downgrade(const Gateway& contact, std::string body, Duration limit) {
  (void)ask(contact, {"/v3/maintenance/downgrade", std::move(body), true}, limit).ok();
}

void cancel_downgrade(const Gateway& contact, Duration limit) {
  request_downgrade(contact, R"({"action":"CANCEL"})", limit);
}

// It is called for one change at a time.
class VersionPreparation {
 public:
  VersionPreparation(GatewayAt at, std::shared_ptr<Releases> releases, Downgrades downgrades)
      : at_(std::move(at)), releases_(std::move(releases)), downgrades_(downgrades) {}

  Result<bool> operator()(live::VersionChange change, std::span<const live::NodePlace> members, Duration limit) {
    const Release from = releases_->of(change.from), to = releases_->of(change.to);
    if (!from.is_known() || !to.is_known() || from.minor == to.minor) return true;
    if (auto allowed = check_step(from, to, downgrades_); !allowed) return allowed.error();
    const bool is_downgrade = to < from;
    const bool is_first_change = !std::exchange(has_begun_a_change_, true);
    if (is_first_change && !is_downgrade) return true;

    bool are_all_ready = true, is_downgrading = false;
    for (const live::NodePlace& member : members) {
      if (releases_->of(member.version).minor != from.minor)
        return Error::bad_input(
            fmt::format("etcd cannot move to {} before {} has moved to {}", to.series(), member.name, from.series()));
      const auto asked = ask_version_state(at_(member.addresses.client), limit);
      if (!asked)
        return Error::environment(fmt::format("a move to etcd {} needs a healthy cluster; {}: {}", to.series(),
                                              member.name, asked.error().message));
      const VersionState& state = asked.value();
      is_downgrading |= state.is_downgrading;
      if (is_downgrade) {
        are_all_ready &= state.is_downgrading && state.cluster.minor == to.minor && state.storage.minor == to.minor;
      } else {
        are_all_ready &= !state.is_downgrading && state.cluster.minor == from.minor;
      }
    }
    const Gateway contact = at_(members.front().addresses.client);
    if (is_downgrade && !is_downgrading) {
      const auto listed = ask_members(contact, limit);
      if (!listed) return listed.error();
      if (listed.value().size() > members.size())
        return Error::environment("a downgrade needs all members, and one has no data");
      has_enabled_a_downgrade_ = true;
      request_downgrade(contact, fmt::format(R"({{"action":"ENABLE","version":"{}"}})", to.series()), limit);
    }
    // etcd ends a completed downgrade by itself, but only after some seconds, and the status of 3.5 does not show when.
    if (!is_downgrade && has_enabled_a_downgrade_) cancel_downgrade(contact, limit);
    return are_all_ready;
  }

 private:
  GatewayAt at_;
  std::shared_ptr<Releases> releases_;
  Downgrades downgrades_;
  bool has_begun_a_change_ = false, has_enabled_a_downgrade_ = false;
};

}  // namespace

Result<void> check_step(Release from, Release to, Downgrades downgrades) {
  if (!from.is_known() || !to.is_known()) return {};
  const std::string route = fmt::format("from {} to {}", from.series(), to.series());
  if (std::abs(to.minor - from.minor) > 1)
    return Error::bad_input("fault 'upgrade': etcd cannot skip a minor version, as " + route,
                            "add the versions between them to --upgrade-to");
  if (to.minor >= from.minor) return {};
  constexpr const char* remedy = "name the oldest version with --binary and newer ones with --upgrade-to";
  if (from.minor < first_minor_with_downgrades)
    return Error::bad_input("fault 'upgrade': etcd cannot be downgraded " + route + " by its API, which needs 3.6",
                            remedy);
  if (downgrades == Downgrades::allowed) return {};
  return Error::bad_input("fault 'upgrade': only a cluster on this machine is downgraded " + route, remedy);
}

Result<void> check_reachable(const std::vector<Release>& releases, std::size_t version, Downgrades downgrades) {
  if (version > 0) return check_path(releases, releases[version], downgrades);
  // A return to the first version changes something only if the cluster can leave it.
  Result<void> can_leave;
  for (const Release& other : std::span(releases).subspan(1)) {
    can_leave = check_path(releases, other, downgrades);
    if (can_leave) break;
  }
  return can_leave;
}

live::Procedures version_procedures(const GatewayAt& at, const std::shared_ptr<Releases>& releases,
                                    Downgrades downgrades) {
  const auto can_reach = [releases, downgrades](std::size_t version) {
    return check_reachable(releases->all(), version, downgrades);
  };
  const auto name_change = [releases](live::VersionChange change) -> std::optional<live::NamedChange> {
    const Release from = releases->of(change.from), to = releases->of(change.to);
    if (!from.is_known() || !to.is_known() || from == to) return std::nullopt;
    return live::NamedChange{from.text(), to.text(), to < from};
  };
  return {.can_reach_version = can_reach,
          .prepare_version = VersionPreparation(at, releases, downgrades),
          .name_change = name_change};
}

live::MembershipControl::Step after_any_downgrade(live::MembershipControl::Step add, const GatewayAt& at,
                                                  const std::shared_ptr<Releases>& releases) {
  return [add = std::move(add), at, releases](const live::NodePlace& contact, const live::NodePlace& node,
                                              Duration limit) -> Result<void> {
    const Gateway gateway = at(contact.addresses.client);
    const auto state = ask_version_state(gateway, limit);
    if (!state) return state.error();
    if (!state.value().is_downgrading) return add(contact, node, limit);
    // A fault has interrupted the preparation, and the run has stayed with the newer version.
    const bool is_abandoned = releases->of(node.version).minor != state.value().downgrade_target.minor;
    if (is_abandoned) cancel_downgrade(gateway, limit);
    return Error::environment("a downgrade is in progress");
  };
}

}  // namespace faultline::etcd
