// A divergence names a key and its values only if the reads after it prove that the replicas differ in it.
#include "adapters/run/account/differing_key.hpp"

#include <gtest/gtest.h>

#include <chrono>
#include <string>
#include <vector>

namespace faultline::differing_key_test {
namespace {

using namespace std::chrono_literals;

class DifferingKeys : public testing::Test {
 protected:
  void perform(const char* f, const Value& value, const char* node = "n1", EventType ending = EventType::ok) {
    ++process_;
    for (const EventType type : {EventType::invoke, ending}) {
      Event event{.type = type, .process = process_, .f = f, .key = "k4", .value = value, .time = now_ += 1ms};
      event.extra = Value::map({{"node", node}});
      ASSERT_TRUE(history_.append(event).ok());
    }
  }
  void compare_digests() { finding_.time = now_ += 1ms; }
  void read_everywhere(const Value& on_others, const Value& on_n3) {
    perform("get", on_others, "n1");
    perform("get", on_others, "n2");
    perform("get", on_n3, "n3");
  }
  [[nodiscard]] std::string sentence() const {
    std::vector<Finding> findings{finding_};
    runner::name_differing_keys(history_, findings);
    EXPECT_EQ(findings.front().cause, finding_.cause);
    return findings.front().sentence;
  }

  Finding finding_{.detector = "diverged",
                   .sentence = "They differ.",
                   .signature = "different digests",
                   .evidence = {"n1: applied 54, digest a", "n2: applied 54, digest a", "n3: applied 54, digest b"},
                   .cause = "diverged: different digests",
                   .outlier = "n3"};

 private:
  History history_;
  Instant now_{};
  Process process_ = 0;
};

TEST_F(DifferingKeys, ADeletedKeyThatOneNodeKeptIsNamed) {
  perform("put", 7);
  perform("delete", {});
  compare_digests();
  read_everywhere({}, 7);
  EXPECT_EQ(sentence(), "They differ. At index 54, n3 has k4 = 7. On n1 and n2, that key is deleted.");
}

TEST_F(DifferingKeys, AMissingKeyIsNamedWithoutAnIndexThatNotAllHaveApplied) {
  finding_.evidence.back() = "n3: commit 54, digest b";
  perform("put", 7);
  compare_digests();
  read_everywhere(7, {});
  EXPECT_EQ(sentence(), "They differ. n3 has no k4. On n1 and n2, that key is 7.");
}

TEST_F(DifferingKeys, ALaterWriteMayExplainTheReads) {
  compare_digests();
  perform("put", 7);
  read_everywhere({}, 7);
  EXPECT_EQ(sentence(), "They differ.");
}

TEST_F(DifferingKeys, AnIndeterminateWriteMayExplainTheReads) {
  perform("put", 7, "n1", EventType::info);
  compare_digests();
  read_everywhere({}, 7);
  EXPECT_EQ(sentence(), "They differ.");
}

TEST_F(DifferingKeys, EarlierReadsAndANodeThatChangesItsAnswerShowNothing) {
  read_everywhere(1, 7);
  compare_digests();
  EXPECT_EQ(sentence(), "They differ.");
  read_everywhere(1, 7);
  perform("get", 1, "n3");
  EXPECT_EQ(sentence(), "They differ.");
}

}  // namespace
}  // namespace faultline::differing_key_test
