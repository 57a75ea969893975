// The identity of findings: whether two are the same bug, the id of that bug, and whether the user has accepted it.
//
// Replay, shrinking, campaigns and hunts all ask here. A finding is identified by its cause, whatever its class. Version
// 0.1 stored no causes, so a finding without one is compared by class and signature. Pure.
#pragma once

#include <span>
#include <string>
#include <string_view>
#include <vector>

#include <faultline/finding.hpp>

namespace faultline {

// The simulator's "H:stale-read" is the same class as "stale-read".
bool same_class(std::string_view a, std::string_view b);
bool same_finding(const Finding& a, const Finding& b);
// Returns the first of `findings` that is the same as `wanted`, or null.
const Finding* find_same(std::span<const Finding> findings, const Finding& wanted);

// The name by which `--finding` selects it: its cause, or else CLASS or CLASS:SIGNATURE.
std::string finding_name(const Finding& finding);

// The time after which no fault can have contributed to the finding; Instant::max() if that is not known.
Instant evident_at(const Finding& finding);

// The run in which a finding appeared.
struct FindingScope {
  std::string target, workload, nemesis;
  bool operator==(const FindingScope&) const = default;
};

// One [[known]] table. Every condition that is not empty must hold.
struct KnownFinding {
  FindingScope scope;
  std::vector<std::string> causes, classes;
  std::string signature, says;  // parts of the signature and of the sentence; a number matches only as a whole
  std::string until;            // the last day on which it is accepted, as "2027-03-01"
  std::string why;
  // The tests of the Raft suite that it may fail. The suite checks this, since it has to repeat a test to tell.
  std::vector<std::string> tests = {};

  // Checks the conditions on the finding itself, and ignores the scope and the date.
  [[nodiscard]] bool describes(const Finding& finding) const;
  // Its causes, or else its classes, with commas between them.
  [[nodiscard]] std::string names() const;
  bool operator==(const KnownFinding&) const = default;
};

struct KnownMatch {
  const KnownFinding* table = nullptr;  // null if no table lists the finding
  bool is_accepted = false;             // false if the table has expired
};
// A table that is still valid on `today` is preferred to one that has expired.
KnownMatch match_known(std::span<const KnownFinding> tables, const FindingScope& scope, const Finding& finding,
                       std::string_view today);

// Eight hexadecimal digits that are the same on every machine and under every workload. A table with `says` accepts a
// part of a cause, so that part gets an id of its own.
std::string finding_id(std::string_view target, const Finding& finding, std::span<const KnownFinding> tables = {});
// The ids that a hunt and a campaign of version 0.1 gave to this finding of the nodes.
std::vector<std::string> former_ids(const FindingScope& scope, const Finding& finding,
                                    std::span<const KnownFinding> tables);

}  // namespace faultline
