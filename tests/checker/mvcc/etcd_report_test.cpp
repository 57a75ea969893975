// Report directories of etcd's robustness tests, from the files to the verdict.
#include <gtest/gtest.h>

#include <cstdlib>
#include <filesystem>
#include <fstream>

#include <faultline/formats.hpp>
#include <faultline/verified.hpp>

namespace faultline::testing {
namespace {

// Requests on the key k, one after the other. JSON is written with single quotes.
class EtcdReport {
 public:
  // With revision 0 the put times out.
  EtcdReport& put(const std::string& value, int revision, const std::string& condition = {}) {
    const std::string step = "{'Type':'put-operation','Put':{'Key':'k','Value':{'Value':'" + value + "'}}}";
    const std::string reply = "'Txn':{'Results':[{}]},'Revision':" + std::to_string(revision);
    return add("'Type':'txn','Txn':{'Conditions':[" + condition + "],'OperationsOnSuccess':[" + step + "]}",
               revision == 0 ? "'Error':'timeout'" : reply);
  }
  EtcdReport& read(const std::string& value, int revision, int version = 0) {
    const std::string at = std::to_string(revision);
    const std::string kv = "{'Key':'k','Value':{'Value':'" + value + "'},'ModRevision':" + at +
                           ",'Version':" + std::to_string(version) + "}";
    return add("'Type':'range','Range':{'Start':'k'}", "'Range':{'Count':1,'KVs':[" + kv + "]},'Revision':" + at);
  }
  EtcdReport& compact(int revision, const std::string& error = {}) {
    return add("'Type':'compact','Compact':{'Revision':" + std::to_string(revision) + "}",
               "'ClientError':'" + error + "'");
  }

  // The class of the violation, the verdict, or "bad input".
  [[nodiscard]] std::string result() const {
    std::string directory = ::testing::TempDir() + "etcd-report-XXXXXX";
    if (mkdtemp(directory.data()) == nullptr) return "no directory";
    std::filesystem::create_directory(directory + "/client-1");
    std::ofstream(directory + "/client-1/operations.json") << text_;
    const auto report = read_history_file(directory);
    std::filesystem::remove_all(directory);
    const auto checked = check_and_verify(report.value().history, mvcc_model, {});
    if (!checked) return checked.error().kind == ErrorKind::bad_input ? "bad input" : checked.error().message;
    const Verdict& verdict = checked.value().verdict;
    return verdict.anomalies.empty() ? std::string(to_string(verdict.kind)) : verdict.anomalies.front().name;
  }

 private:
  EtcdReport& add(const std::string& input, const std::string& output) {
    const std::string n = std::to_string(++requests_);
    text_ += "{'ClientId':" + n + ",'Call':" + n + "0,'Return':" + n + "5,'Input':{" + input + "},'Output':{" + output +
             "}}\n";
    std::ranges::replace(text_, '\'', '"');
    return *this;
  }

  std::string text_;
  int requests_ = 0;
};

TEST(MvccEtcdReport, OneThatStartsOnAnEmptyStoreHoldsEveryWrite) {
  EXPECT_EQ(EtcdReport().put("p", 2).put("q", 5).read("q", 5).result(), "unexplained-revision");
  EXPECT_EQ(EtcdReport().put("p", 2).put("q", 3).read("q", 3).result(), "valid");
  EXPECT_EQ(EtcdReport().put("p", 12).put("q", 15).read("q", 15).result(), "valid");
}

TEST(MvccEtcdReport, ARefusalNeedsItsReason) {
  const auto written = [] { return EtcdReport().put("p", 2).put("q", 3).read("q", 3); };
  const std::string compacted = "mvcc: required revision has been compacted";
  const std::string future = "mvcc: required revision is a future revision";
  EXPECT_EQ(written().compact(2).compact(3, compacted).result(), "wrong-refusal");
  EXPECT_EQ(written().compact(3).compact(2, compacted).result(), "valid");
  EXPECT_EQ(written().compact(3, future).result(), "wrong-refusal");
  EXPECT_EQ(written().compact(4, future).result(), "valid");
}

TEST(MvccEtcdReport, EachPutOfARepeatedValueMakesOneRevisionAtMost) {
  EXPECT_EQ(EtcdReport().put("p", 0).put("p", 2).read("p", 2).result(), "valid");
  EXPECT_EQ(EtcdReport().put("p", 0).put("p", 2).read("p", 3).result(), "valid");
  EXPECT_EQ(EtcdReport().put("p", 0).put("p", 2).read("p", 3).read("p", 4).result(), "duplicate-write");
}

TEST(MvccEtcdReport, DifferentRequestsWithOneValueAreToldApartByVersionOrRefused) {
  const auto repeated = [] {
    return EtcdReport().put("p", 2).put("q", 0, "{'Key':'k','ExpectedVersion':1}").put("q", 0, "{'Key':'k'}");
  };
  EXPECT_EQ(repeated().read("q", 3, 2).result(), "valid");
  EXPECT_EQ(repeated().read("q", 3).result(), "bad input");
}

}  // namespace
}  // namespace faultline::testing
