// Build: the version of the system that some runs have tested. Runs of different builds never share a result. Pure.
#pragma once

#include <string>

namespace faultline::campaign {

// A part that is empty is not known, as in the results of earlier versions, and differs from no other.
struct Build {
  std::string programs = {};  // a digest of the servers, the descriptions and the files that those name
  std::string sources = {};   // a digest of the source files beside the descriptions
  std::string commit = {};
  std::string simulator = {};  // the version of Faultline, if some runs are simulated

  // "different commits, 7d41b0a and 464576d". It is empty if the two may be the same build.
  [[nodiscard]] std::string difference_from(const Build& other) const {
    const auto differ = [](const std::string& a, const std::string& b) { return !a.empty() && !b.empty() && a != b; };
    // An edit that matters changes a digest, and one of the campaign's own file must not count.
    const auto clean = [](const std::string& name) { return name.substr(0, name.rfind("-dirty")); };
    if (differ(clean(commit), clean(other.commit))) return "different commits, " + commit + " and " + other.commit;
    if (differ(programs, other.programs)) return "different descriptions or programs, perhaps through another PATH";
    if (differ(sources, other.sources)) return "different source files in or below the description's directory";
    return differ(simulator, other.simulator) ? "the simulators of different versions of Faultline" : "";
  }
};

void list_fields(auto& io, Build& build) {
  io.if_set("tested", build.programs);
  io.if_set("sources", build.sources);
  io.if_set("commit", build.commit);
  io.if_set("simulator", build.simulator);
}

}  // namespace faultline::campaign
