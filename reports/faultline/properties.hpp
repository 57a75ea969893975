// Property: a sentence that the user wants to be true of the system, with what a live run has shown of it. Pure.
//
//   ✓ A majority serves writes within 5 s   92 of 92 times; slowest 900 ms
//   – Replicas hold the same data           not tested: add `digest` to [node.status]
//
// A live verdict is a list of them. A property begins as not tested, and only evidence makes it hold, so a check that
// gives up or never runs cannot pass. Hunts and campaigns add up the lists of their runs.
#pragma once

#include <cstdint>
#include <string>
#include <string_view>
#include <vector>

#include <faultline/finding.hpp>
#include <faultline/goals.hpp>

namespace faultline {

struct Property {
  enum class State : std::uint8_t { not_tested, held, broken };

  std::string id;            // "failover"; see property_of()
  std::string claim;         // "A majority serves writes within 5 s"
  bool is_required = false;  // a result without findings is unknown unless it held

  // The evidence. Reports print "COUNT of ATTEMPTS UNITs EVIDENCE; slowest TIME", and leave out what is zero or empty.
  // Without a unit, they print no numbers.
  std::uint64_t count = 0, attempts = 0;
  std::string unit = {};  // in the singular
  std::string evidence = {};
  Duration slowest = {};

  std::string lack = {};  // why `count` would be zero
  // Not empty: it may have been broken, for this reason. No other evidence makes up for that, and the result is unknown.
  std::string doubt = {};

  // The reports fill these in.
  std::vector<std::string> findings = {};  // the classes of those that break it
  std::vector<TestGoal> gaps = {};         // the parts of it that were not tested
  std::vector<std::string> excused = {};   // the failures that a fault excuses

  Duration limit = {};                // of a timed check. If that has held, `slowest` is within it.
  bool is_known = false;              // all its findings are
  Remedy remedy = {};                 // of `lack`
  bool is_slowest_cut_short = false;  // so the true time is longer

  [[nodiscard]] State state() const;
  // Whether it makes a result unknown that has no findings, or only known ones.
  [[nodiscard]] bool makes_unknown() const;
};

// "not-tested", "held", "broken"
std::string_view to_string(Property::State state);

// The id of the property that a finding breaks: consistency, durability, failover, recovery, outage, crashes, catch-up,
// replicas, raft or assertions. A class that has none of these is its own id.
std::string_view property_of(const Finding& finding);

// An untested property with the usual claim for this id.
Property usual_property(std::string_view id);

// Adds the evidence and the doubt of one run's property to those of the property with the same id and claim.
void add_property(std::vector<Property>& sum, const Property& property);

// The text of such a list.
std::string properties_json(const std::vector<Property>& properties);

}  // namespace faultline
