// The checker of the level `regular`, in one pass over the events.
//
// A cas or an append writes only once it has seen what it expects. Until then no read can return its value, whether it
// was acknowledged or not.
#include <algorithm>
#include <map>

#include "history/finding_classes.hpp"
#include "weak.hpp"

namespace faultline::weak {
namespace {

class RegularCheck {
 public:
  explicit RegularCheck(const Accesses& accesses)
      : accesses_(accesses), history_(*accesses.history), versions_(accesses.writers.size()) {
    for (std::size_t version = 0; version < versions_.size(); ++version) {
      const auto& writers = accesses.writers[version];
      if (!writers.empty() && writers.back() == none) versions_[version].freshest = none;
    }
  }

  LevelProof run() {
    for (EventIndex event = 0; event < history_.size(); ++event) {
      const OperationIndex o = history_.operation_of(event);
      if (o == none) continue;
      const Accesses::Access& access = accesses_.all[o];
      if (event == history_.invoked(o)) {
        begin(o);
      } else if (access.is_ok) {
        if (access.reads != none && !sources_.contains(o)) return {"regular", refutation(o)};
        if (access.writes != none) newest_[access.key] = std::max(newest_[access.key], o);
      }
    }
    return {.level = "regular", .sources = {sources_.begin(), sources_.end()}};
  }

 private:
  struct Version {
    std::optional<OperationIndex> freshest;  // Of the writes that may have happened so far, the one that ends last.
    std::vector<OperationIndex> waiting;     // These read it, and have no source yet.
  };

  void begin(OperationIndex o) {
    const Accesses::Access& access = accesses_.all[o];
    if (access.reads == none) return enable(o);
    Version& version = versions_[access.reads];
    const auto newest = newest_.find(access.key);
    if (version.freshest && newest != newest_.end() &&
        (*version.freshest == none || accesses_.end(*version.freshest) < history_.invoked(newest->second))) {
      replaced_by_[o] = newest->second;
    } else if (version.freshest) {
      sources_[o] = *version.freshest;
      return enable(o);
    }
    version.waiting.push_back(o);
  }

  // A write that becomes possible is still in flight, so every operation that waits for its value may see it.
  void enable(OperationIndex first) {
    for (std::vector<OperationIndex> enabled{first}; !enabled.empty();) {
      const OperationIndex write = enabled.back();
      enabled.pop_back();
      if (accesses_.all[write].writes == none) continue;
      Version& version = versions_[accesses_.all[write].writes];
      if (version.freshest.value_or(none) == none || accesses_.end(write) > accesses_.end(*version.freshest))
        version.freshest = write;
      for (const OperationIndex reader : version.waiting) {
        sources_[reader] = write;
        enabled.push_back(reader);
      }
      version.waiting.clear();
    }
  }

  [[nodiscard]] Refutation refutation(OperationIndex read) const {
    if (replaced_by_.contains(read))
      return {.anomaly = ClassName("stale-read"), .transactions = {read, replaced_by_.at(read)}};
    const auto& writes = accesses_.candidates(read);
    if (writes.empty()) return {.anomaly = ClassName("unwritten-read"), .transactions = {read}};
    if (history_.invoked(writes[0]) > accesses_.end(read))
      return {.anomaly = ClassName("future-read"), .transactions = {read}};
    return {.anomaly = ClassName("unwritten-read"), .transactions = {read, writes[0]}};
  }

  const Accesses& accesses_;
  const History& history_;
  std::vector<Version> versions_;
  std::map<std::uint32_t, OperationIndex> newest_;  // by key: of the writes that are over, the one that began last
  std::map<OperationIndex, OperationIndex> replaced_by_;
  Sources sources_;
};

}  // namespace

LevelProof decide_regular(const Accesses& accesses) { return RegularCheck(accesses).run(); }

}  // namespace faultline::weak
