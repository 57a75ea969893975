// The state of the store as clients of the workload `mvcc` know it from replies, and the keys that they use. Private to
// workloads/mvcc. It only steers requests: the checker does not rely on it.
#pragma once

#include <faultline/mvcc_settings.hpp>

#include <map>

namespace faultline::mvcc_workload {

using Fields = std::vector<Value::Entry>;

// All keys of the workload are in [first_key, end_of_keys).
inline constexpr const char* first_key = "k";
inline constexpr const char* end_of_keys = "u";

// 0 if the field is absent.
inline std::int64_t number_of(const Value& object, std::string_view field) {
  return object.get(field).is_integer() ? object.get(field).as_integer() : 0;
}
inline std::span<const Value> items_of(const Value& object, std::string_view field) {
  return object.get(field).is_list() ? object.get(field).as_list() : std::span<const Value>();
}

struct StoreView {
  struct Lease {
    std::int64_t id = 0;
    Instant expires;
  };

  StoreView(std::size_t key_count, const MvccSettings& settings);

  void observe(const Event& event, Instant now);
  // The n-th key in use; n == keys gives the end of their range.
  [[nodiscard]] std::string key(std::uint64_t n) const;
  [[nodiscard]] std::string any_key(Rng& rng) const { return key(rng.below(keys)); }
  // One of the last 50 revisions, and none below `oldest`.
  [[nodiscard]] std::int64_t recent(Rng& rng) const;

  std::size_t keys;
  bool slides;                        // the keys in use move on as values are written
  std::int64_t values = 0;            // written so far; each put has the next one
  std::int64_t newest = 0;            // revision; 0: none was seen
  std::int64_t last_put = 0;          // the revision of the last single put
  std::int64_t compacted = 0;         // the highest compaction that was requested
  std::map<Value, std::int64_t> mod;  // of some keys, as last read
  std::vector<Lease> leases;          // whose grant was acknowledged
  // The lowest revision that a request may name. A watch from an old revision makes a member scan all that came since,
  // so in a shared cluster this is the run's first put. Until that is known it is 0, and requests name no revision.
  std::int64_t oldest;
};

// The next request of a client that reads and writes.
Invocation sample_request(const MvccSettings& settings, StoreView& view, Instant now, Rng& rng);

}  // namespace faultline::mvcc_workload
