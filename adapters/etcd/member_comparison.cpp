#include "member_comparison.hpp"

#include <fmt/format.h>
#include <fmt/ranges.h>

#include <algorithm>
#include <map>

#include <faultline/etcd/probe.hpp>
#include <faultline/text.hpp>

#include "adapters/live/replicas/member_comparison.hpp"
#include "ask_object.hpp"
#include "history/base/sha256.hpp"
#include "key_range.hpp"

namespace faultline::etcd {
namespace {

constexpr Duration range_limit = std::chrono::seconds(5), hashkv_limit = std::chrono::seconds(30);

// What a member holds under each key, in words.
using KeyStates = std::map<std::string, std::string>;

std::string state_of(Json key_value) {
  Sha256 hash;
  hash.add(bytes_field(key_value, "value").value_or(""));
  const auto number = [&](std::string_view name) { return integer_field(key_value, name).value_or(0); };
  return fmt::format("value with SHA-256 {}, version {}, created at {}, modified at {}, lease {}",
                     hexadecimal(hash.finish()).substr(0, 16), number("version"), number("create_revision"),
                     number("mod_revision"), number("lease"));
}

Result<KeyStates> ask_keys(const ComparedMember& member, const std::string& prefix, std::int64_t revision) {
  KeyStates keys;
  for (bool has_more = true; has_more;) {
    const std::size_t before = keys.size();
    const std::string range = range_of(prefix, keys.empty() ? "" : keys.rbegin()->first + '\0');
    const std::string body =
        fmt::format(R"({{{},"revision":"{}","limit":500,"serializable":{}}})", range, revision, member.is_learner);
    const auto page = ask_object(member.gateway, {"/v3/kv/range", body}, range_limit);
    if (!page) return page.error();
    const auto listed = list_field(page.value().root(), "kvs");
    if (!listed) return Error::environment("its list of keys is malformed");
    for (const Json& key_value : *listed) {
      const auto key = key_value.is_object() ? bytes_field(key_value, "key") : std::nullopt;
      if (!key) return Error::environment("its list of keys is malformed");
      keys[*key] = state_of(key_value);
    }
    has_more = bool_field(page.value().root(), "more").value_or(false);
    if (has_more && keys.size() == before) return Error::environment("its pages of keys do not advance");
  }
  return keys;
}

struct StoreHash {
  // Hashes are comparable only if these two are equal.
  std::string release;
  std::int64_t compacted = 0;
  std::int64_t hash = 0;

  [[nodiscard]] std::string basis() const { return fmt::format("etcd {}, compaction point {}", release, compacted); }
};

// What the hash covers depends on the compaction point, and has changed between releases.
Result<StoreHash> ask_hashkv(const Gateway& gateway, std::int64_t revision) {
  const auto version = ask_version(gateway, range_limit);
  if (!version) return version.error();
  const Request request{"/v3/maintenance/hashkv", fmt::format(R"({{"revision":"{}"}})", revision)};
  Gateway asked = gateway;
  // The JSON gateway of 3.4 does not serve it, so the protocol is chosen anew.
  if (gateway.allows_grpc() && !gateway.is_grpc())
    asked.protocol = std::make_shared<ProtocolChoice>(live::Protocol::automatic, Objects::values);
  const auto object = ask_object(asked, request, hashkv_limit);
  if (!object) return object.error();
  const auto hash = integer_field(object.value().root(), "hash");
  const auto compacted = integer_field(object.value().root(), "compact_revision");
  if (!hash || !compacted) return Error::environment("its reply has no hash");
  return StoreHash{version.value(), *compacted, *hash};
}

// Names and client URLs are left out, because a member publishes them by itself, some time after its start.
std::string configuration_text(std::vector<Member> members) {
  std::ranges::sort(members, {}, &Member::id);
  std::vector<std::string> entries;
  for (Member& member : members) {
    std::ranges::sort(member.peer_urls);
    entries.push_back(fmt::format("{} {:x} at {}", member.is_learner ? "learner" : "voter", member.id,
                                  fmt::join(member.peer_urls, " ")));
  }
  return fmt::format("{}", fmt::join(entries, ", "));
}

// What a member holds under the first key on which two members differ.
std::string describe_key(const std::map<std::string, KeyStates>& held, std::int64_t revision,
                         members::DigestComparison::Difference& difference) {
  const KeyStates &ours = held.at(difference.members[0]), &theirs = held.at(difference.members[1]);
  const auto [a, b] = std::ranges::mismatch(ours, theirs);
  const bool is_ours = b == theirs.end() || (a != ours.end() && a->first <= b->first);
  const std::string& key = is_ours ? a->first : b->first;
  difference.answers.clear();
  for (const auto& [name, keys] : held)
    difference.answers.push_back(name + ": " + (keys.contains(key) ? keys.at(key) : "no such key"));
  return fmt::format("disagree on key {} at revision {}", clip(key, 100), revision);
}

members::Digest as_digest(std::string text, std::string basis = {}) {
  return {{.digest = std::move(text)}, std::move(basis)};
}

// The parts of an etcd member, and how to ask for their digests.
class EtcdParts {
 public:
  EtcdParts(const std::vector<ComparedMember>& all, const std::string& prefix, const std::function<bool()>& is_stopping,
            const std::string& moment)
      : members_(all),
        voters_(all),
        prefix_(prefix),
        is_stopping_(is_stopping),
        comparison_({.moment = moment, .is_stopping = is_stopping}) {
    std::erase_if(voters_, [](const ComparedMember& member) { return member.is_learner; });
  }

  live::ReplicaReport compare(bool with_hashkv, const std::set<std::uint64_t>& removed) && {
    compare_revisions();
    if (may_continue()) compare_keys();
    if (!with_hashkv) comparison_.add_to_summary("HashKV: skipped (--skip-hashkv)");
    if (may_continue() && with_hashkv) compare_hashes();
    if (may_continue()) compare_member_lists(removed);
    live::ReplicaReport report{.summary = comparison_.summary(), .failure = comparison_.failure()};
    for (const members::Omission& omission : comparison_.omissions()) {
      const bool is_of_releases = omission.kind == members::Omission::Kind::other_basis && !has_met_compaction_;
      report.left_out.try_emplace(is_of_releases ? hashkv_across_releases : omission.part, omission.text());
    }
    return report;
  }

 private:
  using Ask = std::function<Result<members::Digest>(const ComparedMember&)>;
  using Hashes = std::map<std::string, Result<StoreHash>>;

  [[nodiscard]] bool may_continue() const { return !comparison_.failure() && revision_ > 0; }

  // Fills in the members of the part, and asks one of them at a time.
  void compare_part(members::ComparedPart part, const std::vector<ComparedMember>& asked, const Ask& ask) {
    std::ranges::transform(asked, std::back_inserter(part.members), &ComparedMember::name);
    part.ask = [&] {
      members::DigestRound round;
      for (const ComparedMember& member : asked)
        round.emplace(member.name, is_stopping_() ? Error::environment("the run was stopped") : ask(member));
      return round;
    };
    comparison_.compare(part);
  }

  // After one member has shown a revision, no linearizable read may show a lower one.
  void compare_revisions() {
    std::string ahead;
    for (const ComparedMember& member : voters_) {
      if (is_stopping_()) break;
      const auto revision = ask_revision(member.gateway, prefix_, range_limit);
      if (!revision || revision.value() <= revision_) continue;
      revision_ = revision.value();
      ahead = member.name;
    }
    const auto ask_member = [&](const ComparedMember& member) -> Result<members::Digest> {
      const auto revision = member.name == ahead ? revision_ : ask_revision(member.gateway, prefix_, range_limit);
      if (!revision) return revision.error();
      if (revision.value() >= revision_) return as_digest(fmt::format("revision {} or later", revision_));
      return as_digest(fmt::format("revision {}, in a later linearizable read", revision.value()));
    };
    const auto describe = [](auto&) { return "are at different revisions"; };
    compare_part({.name = "revisions", .signature = "different revisions", .describe = describe}, voters_, ask_member);
  }

  void compare_keys() {
    std::map<std::string, KeyStates> held;
    const auto ask_member = [&](const ComparedMember& member) -> Result<members::Digest> {
      auto keys = ask_keys(member, prefix_, revision_);
      if (!keys) return keys.error();
      Sha256 hash;
      for (const auto& [key, state] : keys.value()) hash.add(fmt::format("{}:{}{}\n", key.size(), key, state));
      held[member.name] = std::move(keys).value();
      return as_digest(hexadecimal(hash.finish()));
    };
    const auto describe = [&](auto& difference) { return describe_key(held, revision_, difference); };
    compare_part({.name = "keys", .signature = "different keys", .describe = describe}, members_, ask_member);
  }

  [[nodiscard]] Hashes ask_hashes() const {
    Hashes hashes;
    for (const ComparedMember& member : voters_) {
      hashes.emplace(member.name, is_stopping_() ? Error::environment("the run was stopped")
                                                 : ask_hashkv(member.gateway, revision_));
    }
    return hashes;
  }

  static bool met_a_compaction(const Hashes& hashes) {
    std::map<std::string, std::int64_t> points;  // by release
    return std::ranges::any_of(hashes, [&](const auto& entry) {
      if (!entry.second) return entry.second.error().message.ends_with("has been compacted");
      const StoreHash& own = entry.second.value();
      return points.try_emplace(own.release, own.compacted).first->second != own.compacted;
    });
  }

  // Another client may compact at any time, as Kubernetes does.
  Hashes ask_hashes_between_compactions() {
    Hashes hashes = ask_hashes();
    for (int retries = 2; retries > 0 && met_a_compaction(hashes); --retries) {
      if (const auto now = ask_revision(voters_.front().gateway, prefix_, range_limit)) revision_ = now.value();
      // A linearizable read brings a member up to that revision.
      for (const ComparedMember& member : voters_) (void)ask_revision(member.gateway, prefix_, range_limit).ok();
      hashes = ask_hashes();
    }
    return hashes;
  }

  void compare_hashes() {
    const Hashes hashes = ask_hashes_between_compactions();
    has_met_compaction_ = met_a_compaction(hashes);
    const auto ask_member = [&](const ComparedMember& member) -> Result<members::Digest> {
      const Result<StoreHash>& own = hashes.at(member.name);
      if (!own) return own.error();
      return as_digest(fmt::format("HashKV {}", own.value().hash), own.value().basis());
    };
    const auto describe = [this](auto&) {
      return fmt::format("have different hashes of the whole store at revision {}", revision_);
    };
    compare_part({.name = "HashKV", .signature = "different HashKV", .describe = describe}, voters_, ask_member);
  }

  // A member answers from its own state, which a linearizable read brings up to date.
  Result<members::Digest> ask_list(const ComparedMember& member, const std::set<std::uint64_t>& removed) {
    const auto current = ask_revision(member.gateway, prefix_, range_limit);
    const auto listed = current ? ask_members(member.gateway, range_limit) : current.error();
    if (!listed) return listed.error();
    const std::string text = configuration_text(listed.value());
    for (const Member& entry : listed.value()) {
      if (!removed.contains(entry.id) || comparison_.failure()) continue;
      comparison_.fail({.kind = SystemEvent::Kind::diverged,
                        .nodes = {member.name},
                        .what = "removed member listed",
                        .line = fmt::format("At the end of the run, {} lists member {:x}, which had been removed",
                                            member.name, entry.id),
                        .log = {member.name + ": " + text}});
    }
    return as_digest(text);
  }

  void compare_member_lists(const std::set<std::uint64_t>& removed) {
    compare_part({.name = "member lists",
                  .signature = "different member lists",
                  .timing = members::ComparedPart::Timing::current,
                  .describe = [](auto&) { return "have different lists of members"; }},
                 voters_, [&](const ComparedMember& member) { return ask_list(member, removed); });
  }

  const std::vector<ComparedMember>& members_;
  std::vector<ComparedMember> voters_;
  const std::string& prefix_;
  const std::function<bool()>& is_stopping_;
  members::MemberComparison comparison_;
  std::int64_t revision_ = 0;  // the highest that a member had when the comparison began
  bool has_met_compaction_ = false;
};

}  // namespace

live::ReplicaReport compare_members(const std::vector<ComparedMember>& members, const std::string& prefix,
                                    bool with_hashkv, const std::function<bool()>& is_stopping,
                                    const std::set<std::uint64_t>& removed, const std::string& moment) {
  if (members.size() < 2) return {.summary = "none, as there is only one member"};
  return EtcdParts(members, prefix, is_stopping, moment).compare(with_hashkv, removed);
}

}  // namespace faultline::etcd
