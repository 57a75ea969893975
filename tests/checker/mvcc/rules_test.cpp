// One small history for each class of violation, the oddities that are legal, and certificates that must be rejected.
#include <gtest/gtest.h>

#include <fstream>
#include <sstream>

#include <faultline/formats.hpp>
#include <faultline/verified.hpp>

#include "checker/explain.hpp"
#include "no_legal_log.hpp"
#include "random_history.hpp"
#include "tests/support/paths.hpp"

namespace faultline::testing {
namespace {

// Operations one after the other. JSON is written with single quotes.
class Script {
 public:
  Script& ok(const char* f, std::string asked, std::string reply) {
    return add(EventType::ok, f, std::move(asked), std::move(reply));
  }
  Script& refused(const char* f, std::string asked, const std::string& why) {
    return add(EventType::fail, f, std::move(asked), "{'refused':'" + why + "'}");
  }
  Script& lost(const char* f, const std::string& asked) { return add(EventType::info, f, asked, asked); }
  // The value is the revision.
  Script& put(const std::string& key, int revision, const std::string& more = {}) {
    const std::string n = std::to_string(revision);
    return ok("put", "{'key':'" + key + "','value':" + n + more + "}", "{'revision':" + n + "}");
  }
  Script& remove(const std::string& key, int revision) {
    return ok("delete", "{'key':'" + key + "'}", "{'deleted':1,'revision':" + std::to_string(revision) + "}");
  }
  Script& read(const std::string& key, int revision, const std::string& kv, const std::string& more = {}) {
    return ok(
        "range", "{'key':'" + key + "'" + more + "}",
        "{'revision':" + std::to_string(revision) + ",'count':" + (kv.empty() ? "0" : "1") + ",'kvs':[" + kv + "]}");
  }
  Script& compact(int revision) { return ok("compact", "{'revision':" + std::to_string(revision) + "}", "null"); }
  // Watches the keys a to y. `before`: requests on the stream before this watch is created.
  Script& watch(const std::string& options, const std::vector<std::string>& responses, const std::string& before = {}) {
    std::string listed;
    for (std::size_t n = 0; n < responses.size(); ++n)
      listed += (n == 0 ? "{'watch':1,'n':" : ",{'watch':1,'n':") + std::to_string(n) + "," + responses[n] + "}";
    return ok("watch",
              "{'stream':1,'requests':[" + before + "{'create':{'watch':1,'key':'a','end':'z'," + options + "}}]}",
              "{'responses':[" + listed + "]}");
  }

  [[nodiscard]] History history() const { return history_of(events_); }

 private:
  static Value json(std::string text) {
    std::ranges::replace(text, '\'', '"');
    return parse_json(text).value();
  }
  Script& add(EventType type, const char* f, std::string asked, std::string reply) {
    const Instant time(std::chrono::milliseconds(events_.size()));
    events_.push_back({.process = process_, .f = f, .value = json(std::move(asked)), .time = time});
    events_.push_back({.type = type,
                       .process = process_,
                       .f = f,
                       .value = json(std::move(reply)),
                       .time = time + std::chrono::milliseconds(1)});
    process_ += type == EventType::info ? 1 : 0;
    return *this;
  }

  std::vector<Event> events_;
  Process process_ = 0;
};

std::string kv(const std::string& key, int revision, const std::string& more = {}) {
  const std::string n = std::to_string(revision);
  return "{'key':'" + key + "','value':" + n + ",'mod':" + n + more + "}";
}
std::string gone(const std::string& key, int revision) {
  return "{'key':'" + key + "','deleted':true,'mod':" + std::to_string(revision) + "}";
}
std::string events(const std::string& listed) { return "'events':[" + listed + "]"; }
Script three_puts() { return Script().put("a", 2).put("b", 3).put("a", 4); }
// Only the put of unknown outcome can make revision 5.
Script timed_out_put() { return three_puts().read("b", 4, kv("b", 3)).lost("put", "{'key':'b','value':0}"); }
Script leased_key() { return Script().ok("grant", "{'lease':7,'ttl':60}", "null").put("a", 2, ",'lease':7"); }
Script raw_watch(const std::string& reply) {
  return three_puts().ok("watch", "{'requests':[{'create':{'watch':1,'key':'a','end':'z','start':2}}]}", reply);
}

std::vector<std::pair<std::string, Script>> violations() {
  const std::string two_puts = "{'then':[{'put':{'key':'a','value':2}},{'put':{'key':'b','value':2}}]}";
  return {
      {"refused-write-applied",
       Script().put("a", 2).refused("put", "{'key':'b','value':3}", "compacted").read("b", 3, kv("b", 3))},
      {"refused-write-applied",
       three_puts()
           .compact(4)
           .lost("transaction", "{'then':[{'put':{'key':'t','value':5}},{'range':{'key':'a','revision':2}}]}")
           .read("t", 5, kv("t", 5))},
      {"phantom-value", Script().put("a", 2).read("b", 3, kv("b", 3))},
      {"revision-went-back", Script().put("a", 3).put("b", 2)},
      {"duplicate-write", Script()
                              .lost("put", "{'key':'a','value':2}")
                              .read("a", 2, kv("a", 2))
                              .read("a", 3, "{'key':'a','value':2,'mod':3}")},
      {"revision-conflict", Script().lost("put", "{'key':'b','value':2}").put("a", 2).read("b", 2, kv("b", 2))},
      {"stale-read", three_puts().read("a", 3, kv("a", 2))},
      {"wrong-read", three_puts().read("a", 4, kv("a", 2))},
      {"wrong-count", three_puts().ok("range", "{'key':'a','end':'z','limit':1}",
                                      "{'revision':4,'count':3,'kvs':[" + kv("a", 4) + "]}")},
      {"wrong-compare", three_puts().ok("transaction", "{'if':[{'key':'a','mod':2}],'then':[]}",
                                        "{'revision':4,'succeeded':true,'results':[]}")},
      {"wrong-metadata", three_puts().read("a", 4, kv("a", 4, ",'version':1"))},
      {"revoked-lease-key", Script()
                                .ok("grant", "{'lease':7,'ttl':60}", "null")
                                .put("a", 2, ",'lease':7")
                                .ok("revoke", "{'lease':7}", "{'revision':2}")
                                .read("a", 2, kv("a", 2, ",'lease':7"))},
      {"unexplained-delete", Script().put("a", 2).watch("'start':1", {events(kv("a", 2) + "," + gone("a", 3))})},
      {"unexplained-revision", Script().put("a", 2).put("a", 4).read("a", 4, kv("a", 4))},
      {"revision-out-of-bounds", three_puts().compact(4).read("a", 4, kv("a", 2), ",'revision':2")},
      {"wrong-refusal", three_puts().refused("range", "{'key':'a','revision':2}", "compacted")},
      {"watch-missed-event", three_puts().watch("'start':2", {events(kv("a", 2)), events(kv("a", 4))})},
      {"watch-missed-compacted-delete",
       Script().put("a", 2).remove("a", 3).compact(3).put("b", 4).watch("'start':3", {events(kv("b", 4))})},
      {"watch-split-revision", Script()
                                   .ok("transaction", two_puts, "{'revision':2,'succeeded':true,'results':[{},{}]}")
                                   .watch("'start':2", {events(kv("a", 2))})},
      {"watch-out-of-order",
       three_puts().watch("'start':2", {events(kv("a", 2) + "," + kv("b", 3)), events(kv("a", 2))})},
      {"watch-event-before-start", three_puts().watch("'start':4", {events(kv("b", 3))})},
      {"watch-outside-filter", three_puts().watch("'start':2,'no_put':true", {events(kv("a", 2))})},
      {"watch-wrong-prev-kv",
       three_puts().put("a", 5).watch("'start':5,'prev_kv':true", {events(kv("a", 5, ",'prev':" + kv("a", 2)))})},
      {"watch-wrong-prev-kv", three_puts().put("a", 5).watch("'start':5,'prev_kv':true", {events(kv("a", 5))})},
      {"progress-overtaken", three_puts().watch("'start':9", {"'progress':4,'requested':true"}, "{'progress':true},")},
      {"wrong-read", three_puts().read("a", 4, "{'key':'a','mod':2}", ",'keys_only':true")},
      {"wrong-read", three_puts().read("a", 4, "", ",'keys_only':true")},
      {"phantom-value", three_puts().read("a", 4, "{'key':'a','mod':3}", ",'keys_only':true")},
      {"wrong-metadata", three_puts().read("a", 4, "{'key':'a','mod':4,'version':7}", ",'keys_only':true")},
      {"refused-write-applied", three_puts()
                                    .refused("put", "{'key':'c','value':5}", "other")
                                    .read("c", 5, "{'key':'c','mod':5}", ",'keys_only':true")
                                    .read("c", 5, kv("c", 5))},
      {"watch-stalled", three_puts().watch("'start':2", {events(kv("a", 2)), "'due':4"})},
      {"progress-before-events",
       three_puts().watch("'start':4", {"'progress':4,'requested':true", events(kv("a", 4))})},
      {"progress-before-events",
       Script().put("a", 2).remove("a", 3).compact(3).watch("'start':3", {"'progress':3", events(gone("a", 3))})},
      {"progress-before-start", three_puts().watch("'start':9", {"'progress':4"})},
      {"progress-overtaken",
       three_puts().watch("'start':4", {"'created':4", "'progress':4,'requested':true", events(kv("a", 4))},
                          "{'progress':true},")},
      {"progress-went-back", three_puts().watch("'start':3", {events(kv("b", 3) + "," + kv("a", 4)), "'progress':3"})},
      {"progress-went-back", three_puts().watch("'no_put':true", {"'progress':4", "'progress':3"})},
      {"watch-missed-event", three_puts().watch("'start':0", {"'created':3", events(kv("a", 2)), events(kv("a", 4))})},
      {"watch-missed-event", three_puts().watch("'start':0", {"'progress':2", events(kv("a", 4))})},
      {"watch-missed-event",
       raw_watch("{'responses':[{'watch':1," + events(kv("a", 2)) + "},{'watch':1," + events(kv("a", 4)) + "}]}")},
      {"watch-missed-compacted-delete", Script()
                                            .put("a", 2)
                                            .lost("delete", "{'key':'a'}")
                                            .compact(3)
                                            .put("b", 4)
                                            .watch("'start':3", {events(kv("b", 4))})},
      {"wrong-refusal", three_puts().compact(3).watch("'start':3", {"'compacted':3"})},
      {"revision-went-back", three_puts().compact(9).put("b", 5)},
      {"unexplained-revision", three_puts().compact(9)},
      {"unexplained-revision", leased_key().read("a", 3, "")},
      {"phantom-lease", three_puts().put("c", 5, ",'lease':3")},
      {"phantom-lease", Script().put("a", 2, ",'lease':7").ok("grant", "{'lease':7,'ttl':60}", "null")},
      {"phantom-lease",
       leased_key().ok("revoke", "{'lease':7}", "{'revision':3}").ok("revoke", "{'lease':7}", "{'revision':3}")},
      {"no-legal-log", timed_out_put().read("b", 5, "")},
      {"no-legal-log", timed_out_put().read("b", 5, kv("b", 3))},
      {"no-legal-log", timed_out_put().put("b", 6).read("b", 6, kv("b", 6, ",'version':2"))},
      {"no-legal-log", timed_out_put().watch("'start':5", {"'progress':5"})},
      {"no-legal-log",
       timed_out_put().ok("transaction", "{'if':[{'key':'b','version':0}]}", "{'revision':5,'succeeded':true}")},
      {"no-legal-log", timed_out_put().ok("range", "{'key':'a','end':'z','limit':1}",
                                          "{'revision':5,'count':3,'kvs':[" + kv("a", 4) + "]}")},
      {"no-legal-log", timed_out_put().ok("begin", "{'others_write':true}", "null").read("b", 9, "")},
      {"no-legal-log", three_puts().watch("'start':3", {events(kv("b", 3, ",'update':true"))})},
      {"no-legal-log", three_puts()
                           .lost("compact", "{'revision':4}")
                           .refused("range", "{'key':'a','revision':2}", "compacted")
                           .read("a", 4, kv("a", 2), ",'revision':2")},
  };
}

VerifiedVerdict checked_history(const History& history) {
  auto checked = check_and_verify(history, mvcc_model, {}, true);
  EXPECT_TRUE(checked.ok()) << checked.error().to_string();
  return checked ? std::move(checked).value() : VerifiedVerdict();
}

TEST(MvccRules, EachViolationHasItsClassAPictureAMinimalHistoryAndACertificate) {
  for (const auto& [name, script] : violations()) {
    SCOPED_TRACE(name);
    const History history = script.history();
    const VerifiedVerdict result = checked_history(history);
    EXPECT_FALSE(result.verdict.anomalies.empty()) << result.verdict.reason;
    if (result.verdict.anomalies.empty() || !result.certificate) continue;
    const Anomaly& anomaly = result.verdict.anomalies.front();
    EXPECT_EQ(anomaly.name, name) << anomaly.sentence;
    EXPECT_EQ(std::ranges::count(anomaly.revisions.value_or(RevisionView()).rows, true, &RevisionView::Row::is_wrong),
              1);
    const Verdict again = checked_history(minimal_history(history, anomaly)).verdict;
    EXPECT_EQ(std::ranges::count(again.anomalies, name, &Anomaly::name), 1) << again.reason;
    const Certificate stored = parse_certificate(to_json(*result.certificate)).value();
    EXPECT_EQ(verify(history, stored).value().outcome, Verification::Outcome::confirmed);
  }
}

TEST(MvccRules, FormsOfOneClassThatHarmDifferentlyHaveDifferentCauses) {
  using Causes = std::vector<std::string>;
  const auto causes = [](const Script& script) {
    Causes found;
    const Verdict verdict = checked_history(script.history()).verdict;
    for (const Anomaly& anomaly : verdict.anomalies) found.push_back(anomaly.cause);
    return found;
  };
  EXPECT_EQ(causes(three_puts().watch("'start':4", {"'progress':2,'requested':true", "'progress':4,'requested':true"},
                                      "{'progress':true},")),
            (Causes{"progress-overtaken: skips events", "progress-overtaken: below the start"}));
  EXPECT_EQ(causes(three_puts().watch("'start':4,'prev_kv':true", {events(kv("a", 4))})),
            Causes{"watch-wrong-prev-kv: missing in the first events"});
  EXPECT_EQ(causes(three_puts().put("a", 5).watch("'start':4,'prev_kv':true",
                                                  {events(kv("a", 4, ",'prev':" + kv("a", 2))), events(kv("a", 5))})),
            Causes{""});
}

TEST(MvccRules, OdditiesThatEtcdAllowsAreValid) {
  const std::pair<const char*, Script> legal[] = {
      {"keys only, without the lease",
       leased_key().read("a", 2, "{'key':'a','mod':2}", ",'keys_only':true").put("b", 3).put("a", 4)},
      {"keys only, of a put of unknown outcome", Script()
                                                     .lost("put", "{'key':'a','value':2}")
                                                     .read("a", 2, "{'key':'a','mod':2}", ",'keys_only':true")
                                                     .put("b", 3)
                                                     .put("a", 4)},
      {"keys only, of either of two such puts", Script()
                                                    .lost("put", "{'key':'c','value':8}")
                                                    .lost("put", "{'key':'c','value':9}")
                                                    .read("c", 2, "{'key':'c','mod':2}", ",'keys_only':true")
                                                    .put("b", 3)
                                                    .put("a", 4)},
      {"a silent watch", three_puts().watch("'start':2", {"'created':4"})},
      {"no prev_kv after a compaction",
       three_puts().compact(4).watch("'start':4,'prev_kv':true", {events(kv("a", 4))})},
      {"cancelled by a compaction", three_puts().compact(4).watch("'start':2", {"'compacted':4"})},
      {"events from before `created`", three_puts().watch("'start':0", {"'created':4", events(kv("a", 4))})},
      {"progress just below the start", three_puts().watch("'start':5", {"'progress':4"})},
      {"a stale serializable read", three_puts().read("a", 2, kv("a", 2), ",'serializable':true")},
      {"a read at the compaction point", three_puts().compact(3).read("a", 4, kv("a", 2), ",'revision':3")},
      {"a delete of unknown outcome", Script().put("a", 2).lost("delete", "{'key':'a'}").read("a", 3, "").put("a", 4)},
      {"progress at the last event",
       three_puts().watch("'start':4", {events(kv("a", 4, ",'update':true")), "'progress':4"})},
      {"responses without numbers",
       raw_watch("{'responses':[{'watch':1," + events(kv("a", 2)) + "},{'watch':1," + events(kv("b", 3)) + "}]}")},
      {"a revoked lease", leased_key().ok("revoke", "{'lease':7}", "{'revision':3}").put("a", 4)},
      {"a revoke without a revision", leased_key().ok("revoke", "{'lease':7}", "null").put("a", 4)},
      {"an expiry", Script().lost("grant", "{'lease':7}").put("a", 2, ",'lease':7").read("a", 3, "").put("a", 4)},
      {"another client's lease",
       Script().ok("begin", "{'others_write':true}", "null").put("b", 2, ",'lease':7").put("a", 4)},
      {"a put that is repeated", Script()
                                     .ok("begin", "{'values_repeat':true}", "null")
                                     .lost("put", "{'key':'a','value':4}")
                                     .lost("put", "{'key':'a','value':4}")
                                     .read("a", 3, "{'key':'a','value':4,'mod':3}")
                                     .put("a", 4)},
      {"revisions of other clients", Script().ok("begin", "{'others_write':true}", "null").put("a", 4)},
  };
  for (auto [what, script] : legal) {
    const VerifiedVerdict result = checked_history(script.read("a", 4, kv("a", 4)).history());
    EXPECT_EQ(result.verdict.kind, VerdictKind::valid) << what << ": " << result.verdict.reason;
    EXPECT_TRUE(result.certificate_verified) << what;
  }
}

TEST(MvccRules, AHistoryInWhichNothingIsReadIsNotValid) {
  EXPECT_EQ(checked_history(three_puts().history()).verdict.kind, VerdictKind::unknown);
}

TEST(MvccRules, WhatCouldNotBeCheckedIsUnknownAndSaysWhy) {
  const std::pair<const char*, Script> undecided[] = {
      {"permission denied", raw_watch("{'closed':'permission denied'}")},
      {"response 0 of watch 1 is missing", raw_watch("{'responses':[{'watch':1,'n':1," + events(kv("a", 4)) + "}]}")},
      {"granted twice",
       leased_key().ok("revoke", "{'lease':7}", "{'revision':3}").ok("grant", "{'lease':7}", "null").put("a", 4)},
  };
  for (auto [why, script] : undecided) {
    const Verdict verdict = checked_history(script.read("a", 4, kv("a", 4)).history()).verdict;
    EXPECT_EQ(verdict.kind, VerdictKind::unknown) << why;
    EXPECT_NE(verdict.reason.find(why), std::string::npos) << verdict.reason;
  }
}

// Each of 14 puts creates a key, and one too few are counted. Nothing tells their 14! orders apart.
TEST(MvccRules, ASearchThatIsStoppedGivesNoVerdict) {
  Script script = Script().put("a", 2);
  for (int i = 0; i < 14; ++i) script.lost("put", "{'key':'k" + std::to_string(i) + "','value':1}");
  script.ok("range", "{'key':'a','end':'z','limit':1}", "{'revision':16,'count':14,'kvs':[" + kv("a", 2) + "]}");
  int polls = 0;
  CheckOptions options;
  options.cancelled = [&] { return ++polls > 20; };
  const Verdict verdict = check(script.history(), mvcc_model, options).value();
  EXPECT_EQ(verdict.kind, VerdictKind::unknown);
  EXPECT_EQ(verdict.reason, "The search stopped: interrupted.");
}

TEST(MvccRules, TheRevisionsOfOtherClientsAreNotVisitedOneByOne) {
  const History history = timed_out_put()
                              .ok("begin", "{'others_write':true}", "null")
                              .put("b", 2'000'000'000)
                              .read("b", 2'000'000'000, kv("b", 2'000'000'000, ",'version':3"))
                              .history();
  const Verdict verdict = checked_history(history).verdict;
  EXPECT_EQ(verdict.kind, VerdictKind::valid);
  EXPECT_EQ(verdict.mvcc, (MvccProof{{{.revision = 5, .operation = 4}}, {}}));
}

TEST(MvccRules, AResponseNumberThatIsRepeatedIsBadInput) {
  const Script script = raw_watch("{'responses':[{'watch':1,'n':0,'created':4},{'watch':1,'n':0,'progress':4}]}");
  const auto checked = check(script.history(), mvcc_model);
  ASSERT_FALSE(checked.ok());
  EXPECT_EQ(checked.error().kind, ErrorKind::bad_input);
}

TEST(MvccRules, AValueThatIsWrittenTwiceIsBadInput) {
  const auto checked = check(Script().put("a", 2).put("a", 2).history(), mvcc_model);
  ASSERT_FALSE(checked.ok());
  EXPECT_EQ(checked.error().kind, ErrorKind::bad_input);
  EXPECT_NE(checked.error().message.find("written twice"), std::string::npos);
}

TEST(MvccCertificates, NoViolationCanBeCertifiedValid) {
  for (const auto& [name, script] : violations()) {
    const History history = script.history();
    Certificate forged = make_certificate(history, mvcc_model, {}, VerdictKind::valid, {});
    forged.mvcc.emplace();
    EXPECT_EQ(verify(history, forged).value().outcome, Verification::Outcome::rejected) << name;
    forged.has_partial_causes = true;
    EXPECT_EQ(verify(history, forged).value().outcome, Verification::Outcome::rejected) << name;
    EXPECT_NE(claim_no_legal_log(history), Verification::Outcome::rejected) << name;
  }
}

TEST(MvccCertificates, NoViolationIsConfirmedInAValidHistory) {
  for (std::uint64_t seed = 0; seed < 100; ++seed) {
    const History history =
        history_of(RandomMvccHistory({.operations = 12, .has_compaction = true, .has_leases = true}, seed).events());
    Certificate forged = make_certificate(history, mvcc_model, {}, VerdictKind::invalid, {});
    Rng rng(seed);
    for (const auto& [name, script] : violations()) {
      MvccProof::Violation claim{
          name, static_cast<OperationIndex>(rng.below(history.operation_count())), "a", {rng.between(2, 6)}, {}};
      for (OperationIndex o = 0; o < history.operation_count() && seed % 2 == 0; ++o) {
        if (o == claim.culprit || rng.chance(0.5)) claim.operations.push_back(o);
      }
      forged.mvcc = MvccProof{{}, {claim}};
      EXPECT_NE(verify(history, forged).value().outcome, Verification::Outcome::confirmed) << name << ", seed " << seed;
    }
  }
}

TEST(MvccCertificates, EveryRevisionOfUnknownContentNeedsItsCause) {
  const History history = timed_out_put().lost("delete", "{'key':'b'}").read("b", 5, "").history();
  Certificate certificate = checked_history(history).certificate.value_or(Certificate());
  ASSERT_EQ(certificate.mvcc, (MvccProof{{{.revision = 5, .operation = 5}}, {}}));
  for (const MvccProof& forged : {MvccProof(), MvccProof{{{.revision = 5, .operation = 4}}, {}}}) {
    certificate.mvcc = forged;
    const Certificate stored = parse_certificate(to_json(certificate)).value();
    EXPECT_EQ(verify(history, stored).value().outcome, Verification::Outcome::rejected);
  }
}

// The release that wrote format version 1 certified all three as valid.
TEST(MvccCertificates, ThoseOfVersion1VerifyIfTheHistoryHasALegalLog) {
  using enum Verification::Outcome;
  for (const auto& [name, outcome] :
       {std::pair("legal.jsonl", confirmed), {"report", confirmed}, {"illegal.jsonl", rejected}}) {
    const std::string path = source_path("tests/checker/mvcc/version1/") + std::string(name);
    std::ostringstream text;
    text << std::ifstream(path + ".certificate.json").rdbuf();
    const Certificate stored = parse_certificate(text.str()).value();
    EXPECT_EQ(to_json(stored), text.str());
    const Verification verification = verify(read_history_file(path).value().history, stored).value();
    EXPECT_EQ(verification.outcome, outcome) << name << ": " << verification.reason;
  }
}

TEST(MvccCertificates, TheCauseOfARevisionMustBeOneThatCanHaveMadeIt) {
  const History history = Script()
                              .put("a", 2)
                              .put("b", 3)
                              .lost("delete", "{'key':'b'}")
                              .lost("delete", "{'key':'a'}")
                              .watch("'start':1", {events(kv("a", 2) + "," + kv("b", 3) + "," + gone("a", 4))})
                              .history();
  Certificate certificate = checked_history(history).certificate.value_or(Certificate());
  ASSERT_EQ(certificate.mvcc, (MvccProof{{{.revision = 4, .operation = 3}}, {}}));
  certificate.mvcc = MvccProof{{{.revision = 4, .operation = 2}}, {}};
  EXPECT_EQ(verify(history, certificate).value().outcome, Verification::Outcome::rejected);
}

}  // namespace
}  // namespace faultline::testing
