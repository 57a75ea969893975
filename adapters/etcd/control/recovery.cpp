#include "recovery.hpp"

#include <fmt/format.h>

#include <faultline/etcd/probe.hpp>

namespace faultline::etcd {

// The readiness probe is a linearizable read, which returns once the member has applied all that was committed.
Result<std::vector<Member>> Recovery::ask_for_others(const live::NodePlace& survivor, Duration limit) const {
  const Gateway gateway = at_(survivor.addresses.client);
  const auto status = ask_whether_it_serves(gateway, limit);
  auto members = status ? ask_members(gateway, limit) : status.error();
  if (members) std::erase_if(members.value(), [&](const Member& one) { return one.id == status.value().member_id; });
  return members;
}

Result<void> Recovery::catch_up(const live::NodePlace& survivor, Duration limit) {
  auto others = ask_for_others(survivor, limit);
  if (!others) return others.error();
  former_members_ = std::move(others).value();
  return {};
}

Result<void> Recovery::check_alone(const live::NodePlace& survivor, Duration limit) {
  for (const Member& member : former_members_) roster_->note_removed(member.id);
  const auto others = ask_for_others(survivor, limit);
  if (!others) return others.error();
  if (others.value().empty() || failure_) return {};
  const Member& left = others.value().front();
  const char* const role = left.is_learner ? "learner" : "voter";
  failure_ = {.kind = SystemEvent::Kind::diverged,
              .nodes = {survivor.name},
              .what = fmt::format("{} left by a recovery", role),
              .line = fmt::format("After its start with --force-new-cluster, {} still listed the {} {:x}",
                                  survivor.name, role, left.id)};
  return {};
}

}  // namespace faultline::etcd
