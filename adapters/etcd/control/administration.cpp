#include "administration.hpp"

#include <fmt/format.h>

#include <faultline/etcd/probe.hpp>

#include "ask_object.hpp"

namespace faultline::etcd {
namespace {

Result<void> ask_to(const Gateway& gateway, std::string path, std::string body, Duration limit) {
  const auto reply = ask_object(gateway, {std::move(path), std::move(body), true}, limit);
  return reply ? Result<void>() : reply.error();
}

live::PreparedAction prepared(Value details, Gateway gateway, std::string path, std::string body) {
  return {std::move(details), [gateway = std::move(gateway), path = std::move(path),
                               body = std::move(body)](Duration limit) { return ask_to(gateway, path, body, limit); }};
}

// To the next voting member in the list.
Result<live::PreparedAction> prepare_transfer(const Gateway& gateway, Duration limit) {
  const auto status = ask_status(gateway, limit);
  auto members = status ? ask_members(gateway, limit) : status.error();
  if (!members) return members.error();
  std::vector<Member>& voters = members.value();
  std::erase_if(voters, [](const Member& member) { return member.is_learner; });
  const auto own = std::ranges::find(voters, status.value().member_id, &Member::id);
  if (!status.value().believes_it_leads() || own == voters.end()) return Error::environment("is not the leader");
  if (voters.size() < 2) return Error::environment("is the only voter");
  const Member& next = own + 1 == voters.end() ? voters.front() : own[1];
  return prepared(Value::map({{"to", next.name}}), gateway, "/v3/maintenance/transfer-leadership",
                  fmt::format(R"({{"targetID":"{}"}})", next.id));
}

struct MemberChange {
  Gateway contact;
  std::vector<Member> members;
  std::string peer_url;
  Duration limit;

  [[nodiscard]] const Member* find() const {
    const auto found = std::ranges::find(members, std::vector{peer_url}, &Member::peer_urls);
    return found == members.end() ? nullptr : &*found;
  }
  [[nodiscard]] Result<void> ask(std::string_view verb, std::string body) const {
    return ask_to(contact, fmt::format("/v3/cluster/member/{}", verb), std::move(body), limit);
  }
  [[nodiscard]] Result<void> ask(std::string_view verb, const Member& member) const {
    return ask(verb, fmt::format(R"({{"ID":"{}"}})", member.id));
  }
};

}  // namespace

std::map<std::string, live::PrepareAction> gateway_actions(const GatewayAt& at, const std::string& prefix) {
  const auto compact = [at, prefix](const live::NodePlace& node, Duration limit) -> Result<live::PreparedAction> {
    const Gateway gateway = at(node.addresses.client);
    const auto revision = ask_revision(gateway, prefix, limit);
    if (!revision) return revision.error();
    return prepared(Value::map({{"revision", revision.value()}}), gateway, "/v3/kv/compaction",
                    fmt::format(R"({{"revision":"{}","physical":true}})", revision.value()));
  };
  const auto defragment = [at](const live::NodePlace& node, Duration) -> Result<live::PreparedAction> {
    return prepared(Value::map({}), at(node.addresses.client), "/v3/maintenance/defragment", "{}");
  };
  const auto transfer = [at](const live::NodePlace& node, Duration limit) {
    return prepare_transfer(at(node.addresses.client), limit);
  };
  return {{"compact", compact}, {"defragment", defragment}, {"transfer", transfer}};
}

void Roster::set(const NodeName& node, std::set<std::string> peers) {
  const std::lock_guard lock(mutex_);
  peers_[node] = std::move(peers);
}

std::set<std::string> Roster::get(const NodeName& node) const {
  const std::lock_guard lock(mutex_);
  return peers_.contains(node) ? peers_.at(node) : std::set<std::string>();
}

void Roster::note_removed(std::uint64_t id) {
  const std::lock_guard lock(mutex_);
  removed_.insert(id);
}

std::set<std::uint64_t> Roster::removed() const {
  const std::lock_guard lock(mutex_);
  return removed_;
}

live::MembershipControl membership_control(const GatewayAt& at, const std::string& prefix,
                                           const std::shared_ptr<Roster>& roster) {
  // etcd 3.4 lists members from the contact's own state; a linearizable read brings that up to date.
  const auto step = [&](std::function<Result<void>(const MemberChange&, const NodeName&)> change) {
    return [at, prefix, roster, change = std::move(change)](const live::NodePlace& contact, const live::NodePlace& node,
                                                            Duration limit) -> Result<void> {
      const Gateway gateway = at(contact.addresses.client);
      const auto current = ask_revision(gateway, prefix, limit);
      auto members = current ? ask_members(gateway, limit) : current.error();
      if (!members) return members.error();
      return change({gateway, std::move(members).value(), roster->url_of(node.addresses.peer_advertise), limit},
                    node.name);
    };
  };
  const auto remove = [roster](const MemberChange& change, const NodeName&) {
    const Member* member = change.find();
    if (member == nullptr) return Result<void>();
    auto removed = change.ask("remove", *member);
    if (removed) roster->note_removed(member->id);
    return removed;
  };
  const auto add = [roster](const MemberChange& change, const NodeName& node) {
    std::set<std::string> peers{change.peer_url};
    for (const Member& member : change.members) peers.insert(member.peer_urls.begin(), member.peer_urls.end());
    roster->set(node, std::move(peers));
    if (change.find() != nullptr) return Result<void>();
    return change.ask("add", fmt::format(R"({{"peerURLs":["{}"],"isLearner":true}})", change.peer_url));
  };
  const auto promote = [](const MemberChange& change, const NodeName&) -> Result<void> {
    const Member* member = change.find();
    if (member == nullptr) return Error::environment("it is not a member");
    return member->is_learner ? change.ask("promote", *member) : Result<void>();
  };
  return {.remove = step(remove), .add = step(add), .promote = step(promote)};
}

}  // namespace faultline::etcd
