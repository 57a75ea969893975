#include "keys_only.hpp"

#include <fmt/format.h>

#include <map>
#include <set>

namespace faultline::mvcc {
namespace {

class PutFinder {
 public:
  explicit PutFinder(Operations& all) : all_(all), unseen_(all.keys.size()), is_shown_(all.writes.size()) {
    for (const Request& request : all.requests) {
      if (request.made_revision) acknowledged_.insert(request.header);
      for (const RequestStep& step : all.answered(request)) {
        if (step.kind == RequestStep::Kind::put) puts_.try_emplace({step.keys.begin, request.header}, step.write);
      }
    }
    for (const KeyValue& shown : all.key_values) note(shown);
    for (const WatchEvent& event : all.events) {
      note(event.now);
      note(event.previous);
    }
    for (WriteId id = 0; id < all.writes.size(); ++id) {
      const Write& write = all.writes[id];
      if (!is_shown_[id] && write.writer != none && all.requests[write.writer].is_indeterminate())
        unseen_[write.key].push_back(id);
    }
  }

  // Returns none if the history leaves a choice.
  WriteId find(const KeyValue& shown) {
    if (const auto known = puts_.find({shown.key, shown.mod}); known != puts_.end()) return known->second;
    const std::vector<WriteId>& candidates = unseen_[shown.key];
    if (!candidates.empty() && !acknowledged_.contains(shown.mod))
      return candidates.size() == 1 && !all_.scope.is_partial ? candidates.front() : none;
    // No request of this history made the entry, which the checker reports unless the history is partial.
    const auto id = static_cast<WriteId>(all_.writes.size());
    all_.writes.push_back({.key = shown.key, .value = Value(fmt::format("unread value of revision {}", shown.mod))});
    puts_[{shown.key, shown.mod}] = id;
    return id;
  }

 private:
  void note(const KeyValue& shown) {
    if (shown.write == none) return;
    puts_.try_emplace({shown.key, shown.mod}, shown.write);
    is_shown_[shown.write] = true;
  }

  Operations& all_;
  std::map<std::pair<KeyId, Revision>, WriteId> puts_;
  std::set<Revision> acknowledged_;
  std::vector<std::vector<WriteId>> unseen_;  // by key: the indeterminate puts whose value no reply shows
  std::vector<bool> is_shown_;                // by write
};

}  // namespace

std::size_t resolve_keys_only(Operations& all, std::span<const std::uint32_t> steps) {
  if (steps.empty()) return 0;
  PutFinder finder(all);
  std::size_t unresolved = 0;
  for (const std::uint32_t index : steps) {
    RequestStep& step = all.steps[index];
    for (KeyValue& shown : std::span(all.key_values).subspan(step.found.begin, step.found.size())) {
      if (shown.write == none) shown.write = finder.find(shown);
      if (shown.write == none) {
        step = {.keys = {}, .revision = step.revision};
        ++unresolved;
        break;
      }
      // etcd 3.7 answers from its index, which has no leases.
      if (shown.lease == 0) shown.lease = all.writes[shown.write].lease;
    }
  }
  return unresolved;
}

}  // namespace faultline::mvcc
