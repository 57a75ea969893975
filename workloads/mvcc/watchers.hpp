// The clients of the workload `mvcc` that watch. Private to workloads/mvcc.
//
// Each has one stream at a time and reads it in polls: `watch` operations that send some requests and return what
// arrived meanwhile. A witness follows all keys and resumes where its stream broke. An explorer opens watches of all
// kinds.
#pragma once

#include "store_view.hpp"

namespace faultline::mvcc_workload {

// One process's stream, as its operations show it.
struct Stream {
  struct Watch {
    std::int64_t id = 0;
    Value request;          // its `create`
    std::int64_t seen = 0;  // the revision of its last event
  };

  // Takes an invocation or completion of `watch`.
  void observe(const Event& event);
  // The next poll.
  [[nodiscard]] Invocation poll(std::vector<Value> requests = {}, Fields more = {}) const;

  std::int64_t id = 0;  // 0: none is open
  std::vector<Watch> watches;
  std::int64_t resume = 0;  // the revision after the last one that a watch has seen or was told is compacted
  bool has_requested_progress = false;
  bool is_half_duplex = false;  // its connection takes requests only when it is opened
};

class Watcher {
 public:
  explicit Watcher(bool is_witness) : is_witness_(is_witness) {}

  [[nodiscard]] Instant due() const { return due_; }
  // `names` counts the streams and watches of the run.
  Invocation next(const MvccSettings& settings, const StoreView& view, std::int64_t& names, Instant now, Rng& rng);
  void observe(const Event& event, Instant now);

 private:
  Invocation open(std::vector<Value> requests, std::int64_t& names, Instant closes);
  Invocation explore(const MvccSettings& settings, const StoreView& view, std::int64_t& names, Instant now, Rng& rng);
  Invocation list_and_watch(const MvccSettings& settings, const StoreView& view, std::int64_t& names, Instant now,
                            Rng& rng);

  // A list in pages, as Kubernetes reads one before it watches.
  struct Listing {
    std::int64_t revision = 0;
    std::string from = first_key;
    bool is_complete = false;
  };

  bool is_witness_;
  Stream stream_;
  Listing listing_;
  Instant due_{}, closes_{};
};

}  // namespace faultline::mvcc_workload
