// LiveKeys are the numbered keys that a generator is using. One that has had its writes retires for a new one. Pure.
#pragma once

#include <faultline/rng.hpp>

#include <vector>

namespace faultline {

class LiveKeys {
 public:
  struct Key {
    std::int64_t number = 0, writes = 0;
    std::int64_t expected = 0;  // the value that a register probably holds
  };

  LiveKeys(std::size_t count, std::int64_t most_writes) : most_writes_(most_writes) {
    while (keys_.size() < count) keys_.push_back({.number = used_++});
  }

  Key& pick(Rng& rng) {
    Key& key = rng.pick(keys_);
    if (key.writes >= most_writes_) key = {.number = used_++};
    return key;
  }

 private:
  std::vector<Key> keys_;
  std::int64_t most_writes_, used_ = 0;
};

}  // namespace faultline
