// Facts: the short row under the sentence, and the configuration below; the same pairs in HTML and Markdown.
#pragma once

#include <string>
#include <vector>

#include <faultline/report.hpp>

#include "reports/conclusion.hpp"

namespace faultline::reports {

struct Fact {
  std::string label;  // ours, plain ASCII
  std::string value;  // harmless, but may come from the system under test
};

// Explains why the counterexample of a run has a client 17 although the run has ten clients. Empty if it has none such.
std::string client_numbers_text(const ReportInput& input, const Anomaly& anomaly);

// The program of a live run with its release, as in "etcd 3.7.4". Versions up to 0.6 recorded none.
std::string tested_program(const RunInfo& run);
// How long a run held its faults back: "12.3 s, while a write of k0 was overdue". It is empty for a run without faults,
// and if they were held for less than a second in all.
std::string held_faults_text(const ReportInput& input);
// Class · key · operations · fault · search · seed · started · version; those that are known.
std::vector<Fact> facts(const Conclusion& conclusion);
// Everything else that was configured or measured.
std::vector<Fact> configuration(const ReportInput& input);
// "1 of 100 keys · register model · etcd 3.4.23 · 3 nodes".
std::string scope(const ReportInput& input);
// What a page is about, such as "etcd 3.4.23", "register", "3 nodes" and the date. Some parts may be empty.
std::vector<std::string> subject(const ReportInput& input);
// "3 operations; had any one of them timed out, the others would be consistent".
std::string minimality(const Anomaly& anomaly);
// Whether a run that was to inject faults had this anomaly before the first of them.
bool precedes_faults(const ReportInput& input, const Anomaly& anomaly);

// Whether the anomaly is that no order of its operations is legal, and not that they break a rule of a weaker model.
inline bool is_about_order(const Anomaly& anomaly) { return !anomaly.prefix.empty() || !anomaly.candidates.empty(); }
// Whether the culprit and the operation that it contradicts are alike, so that either may be the wrong one.
inline bool blames_both(const Anomaly& anomaly) {
  return !anomaly.is_culprit_certain && anomaly.contradicted != none && anomaly.name != "stale-read";
}

}  // namespace faultline::reports
