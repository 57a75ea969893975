#include "member_comparison.hpp"

#include <fmt/format.h>
#include <fmt/ranges.h>

#include <algorithm>
#include <map>

#include <faultline/etcd/probe.hpp>
#include <faultline/text.hpp>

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

class MemberComparison {
 public:
  MemberComparison(const std::vector<ComparedMember>& members, const std::string& prefix,
                   const std::function<bool()>& is_stopping, const std::string& moment)
      : members_(members), voters_(members), prefix_(prefix), is_stopping_(is_stopping), moment_(moment) {
    std::erase_if(voters_, [](const ComparedMember& member) { return member.is_learner; });
  }

  live::ReplicaReport run(bool with_hashkv, const std::set<std::uint64_t>& removed) && {
    compare_revisions();
    if (!failure_ && revision_ > 0) compare_keys();
    if (!with_hashkv) summary_.emplace_back("HashKV: skipped (--skip-hashkv)");
    if (!failure_ && revision_ > 0 && with_hashkv) compare_hashes();
    if (!failure_ && revision_ > 0) compare_member_lists(removed);
    return {.summary = escape_controls(fmt::format("{}", fmt::join(summary_, "; "))),
            .failure = std::move(failure_),
            .left_out = std::move(left_out_)};
  }

 private:
  // Each answer is a member's name and what it said.
  using Answer = std::pair<std::string, std::string>;
  using Hashes = std::map<std::string, Result<StoreHash>>;

  // Calls `compare` on each member until one differs, and notes how many it could compare.
  void each_member(std::string_view part, const std::vector<ComparedMember>& members,
                   const std::function<Result<void>(const ComparedMember&)>& compare) {
    std::size_t compared = 0;
    std::string left_out;
    for (const ComparedMember& member : members) {
      const auto done = is_stopping_() ? Error::environment("the run was stopped") : compare(member);
      if (failure_) return void(summary_.push_back(fmt::format("{}: members differ", part)));
      compared += done ? 1 : 0;
      if (done || !left_out.empty()) continue;
      const std::string& why = left_out_[std::string(part)] = member.name + ": " + clip(done.error().message, 200);
      left_out = " (" + why + ")";
    }
    summary_.push_back(compared < 2
                           ? fmt::format("{}: not compared{}", part, left_out)
                           : fmt::format("{}: {} of {} members agree{}", part, compared, members.size(), left_out));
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
    each_member("revisions", voters_, [&](const ComparedMember& member) -> Result<void> {
      const auto revision = ask_revision(member.gateway, prefix_, range_limit);
      if (!revision) return revision.error();
      if (revision.value() < revision_) {
        differ("different revisions", "are at different revisions", {ahead, fmt::format("revision {}", revision_)},
               {member.name, fmt::format("revision {}, in a later linearizable read", revision.value())});
      }
      return {};
    });
  }

  void compare_keys() {
    std::optional<std::pair<std::string, KeyStates>> first;
    each_member("keys", members_, [&](const ComparedMember& member) -> Result<void> {
      auto keys = ask_keys(member, prefix_, revision_);
      if (!keys) return keys.error();
      if (!first) {
        first.emplace(member.name, std::move(keys).value());
        return {};
      }
      const KeyStates &ours = first->second, &theirs = keys.value();
      const auto [a, b] = std::ranges::mismatch(ours, theirs);
      if (a == ours.end() && b == theirs.end()) return {};
      const std::string& key = a == ours.end() ? b->first : b == theirs.end() ? a->first : std::min(a->first, b->first);
      const auto state = [&key](const KeyStates& all) { return all.contains(key) ? all.at(key) : "no such key"; };
      std::vector<Answer> answers{{first->first, state(ours)}, {member.name, state(theirs)}};
      for (const ComparedMember& other : members_) {
        if (std::ranges::count(answers, other.name, &Answer::first) > 0) continue;
        if (const auto held = ask_keys(other, prefix_, revision_))
          answers.emplace_back(other.name, state(held.value()));
      }
      compare_answers("different keys", fmt::format("disagree on key {} at revision {}", clip(key, 100), revision_),
                      answers);
      return {};
    });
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
    std::map<std::string, std::vector<Answer>> by_basis;
    for (const auto& [name, own] : hashes) {
      if (!own) continue;
      const std::string basis = own.value().basis();
      by_basis[basis].emplace_back(name, fmt::format("HashKV {} ({})", own.value().hash, basis));
    }
    each_member("HashKV", voters_, [&](const ComparedMember& member) -> Result<void> {
      const Result<StoreHash>& own = hashes.at(member.name);
      if (!own) return own.error();
      const std::vector<Answer>& comparable = by_basis.at(own.value().basis());
      if (comparable.size() < 2) return Error::environment("no other member answered with " + own.value().basis());
      compare_answers("different HashKV",
                      fmt::format("have different hashes of the whole store at revision {}", revision_), comparable);
      return {};
    });
    const bool have_all_answered = std::ranges::all_of(hashes, [](const auto& entry) { return entry.second.ok(); });
    if (!have_all_answered || met_a_compaction(hashes)) return;
    const auto alone = left_out_.extract("HashKV");
    if (by_basis.size() > 1)
      left_out_[hashkv_across_releases] = alone ? alone.mapped() : "only members of one release were compared";
  }

  // A member answers from its own state, which a linearizable read brings up to date.
  [[nodiscard]] Result<std::vector<Member>> current_list(const ComparedMember& member) const {
    const auto current = ask_revision(member.gateway, prefix_, range_limit);
    return current ? ask_members(member.gateway, range_limit) : current.error();
  }

  void compare_member_lists(const std::set<std::uint64_t>& removed) {
    const ComparedMember* first = nullptr;
    std::string first_text;
    const auto still_lists = [&](const ComparedMember& member, const std::string& text) {
      const auto again = current_list(member);
      return again && configuration_text(again.value()) == text;
    };
    each_member("member lists", voters_, [&](const ComparedMember& member) -> Result<void> {
      const auto listed = current_list(member);
      if (!listed) return listed.error();
      const std::string text = configuration_text(listed.value());
      for (const Member& entry : listed.value()) {
        if (!removed.contains(entry.id)) continue;
        failure_ = {.kind = SystemEvent::Kind::diverged,
                    .nodes = {member.name},
                    .what = "removed member listed",
                    .line = fmt::format("At the end of the run, {} lists member {:x}, which had been removed",
                                        member.name, entry.id),
                    .log = {member.name + ": " + text}};
        return {};
      }
      if (first == nullptr) {
        first = &member;
        first_text = text;
      }
      if (text == first_text) return {};
      // An operator may be changing the members just now.
      if (!still_lists(*first, first_text) || !still_lists(member, text))
        return Error::environment("the members changed meanwhile");
      differ("different member lists", "have different lists of members", {first->name, first_text},
             {member.name, text});
      return {};
    });
  }

  // Reports a difference among the answers, if there is one, and names a member that alone differs from all others.
  void compare_answers(const std::string& rule, const std::string& how, const std::vector<Answer>& answers) {
    const auto votes = [&](const Answer& one) { return std::ranges::count(answers, one.second, &Answer::second); };
    const Answer& usual = *std::ranges::max_element(answers, {}, votes);
    const auto odd = std::ranges::find_if(answers, [&](const Answer& one) { return one.second != usual.second; });
    if (odd == answers.end()) return;
    const bool is_alone = answers.size() > 2 && votes(usual) == std::ssize(answers) - 1;
    differ(rule, is_alone ? fmt::format("{}; {} alone differs", how, odd->first) : how, usual, *odd);
    if (is_alone && failure_) failure_->outlier = odd->first;
  }

  void differ(std::string rule, std::string_view how, const Answer& a, const Answer& b) {
    failure_ = {.kind = SystemEvent::Kind::diverged,
                .nodes = {a.first, b.first},
                .what = std::move(rule),
                .line = fmt::format("{}, {} and {} {}", moment_, a.first, b.first, how),
                .log = {a.first + ": " + a.second, b.first + ": " + b.second}};
  }

  const std::vector<ComparedMember>& members_;
  std::vector<ComparedMember> voters_;
  const std::string& prefix_;
  const std::function<bool()>& is_stopping_;
  const std::string& moment_;
  std::int64_t revision_ = 0;  // the highest that a member had when the comparison began
  std::vector<std::string> summary_;
  std::map<std::string, std::string> left_out_;
  std::optional<SystemEvent> failure_;
};

}  // namespace

live::ReplicaReport compare_members(const std::vector<ComparedMember>& members, const std::string& prefix,
                                    bool with_hashkv, const std::function<bool()>& is_stopping,
                                    const std::set<std::uint64_t>& removed, const std::string& moment) {
  if (members.size() < 2) return {.summary = "none, as there is only one member"};
  return MemberComparison(members, prefix, is_stopping, moment).run(with_hashkv, removed);
}

}  // namespace faultline::etcd
