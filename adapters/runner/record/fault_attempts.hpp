// FaultAttempt: what became of one fault that the nemesis was asked to inject, as the notes of a history show it. Pure.
#pragma once

#include <faultline/fault.hpp>
#include <faultline/history.hpp>

#include <vector>

namespace faultline::runner {

struct FaultAttempt {
  Fault fault;
  std::string group;           // the fault group that asks for such a fault
  std::uint64_t decision = 0;  // its id in a schedule; 0: it has none
  std::string error = {};      // not empty: why it was not injected
  std::string refusal = {};    // the system's answer to a request that it did not carry out
  bool took_effect = false;    // a counter of its kind shows that
  Duration missed_by = {};     // the call or frame that it waited for had gone on; it came this long after its trigger
  bool was_bypassed = false;   // a partition that the nodes talked past; `error` says how
};

struct FaultAttempts {
  std::vector<FaultAttempt> all;
  // Not empty: one step of the nemesis took half of the run, as "the clock fault blocked for 38 s".
  std::string blockage;
};

FaultAttempts fault_attempts(const History& history, Duration time_limit);

}  // namespace faultline::runner
