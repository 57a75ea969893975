#include "adapters/features/deployment/run/keys/strike_lock.hpp"

#include <gtest/gtest.h>

#include <list>

namespace faultline::runner {
namespace {

// A store of one key, whose first node is down.
struct Store {
  std::atomic<std::int64_t> value = 0;
  std::atomic<int> clients_in_second_round = 0;
};

struct OneKeyClient final : live::KeyClient {
  OneKeyClient(Store& its_store, std::size_t node) : store(its_store), is_down(node == 0) {}
  Result<std::int64_t> put(const std::string&, std::int64_t value) override {
    if (is_down) return Error::environment("refused");
    store.value = value;
    return value;
  }
  Result<std::int64_t> get(const std::string&) override {
    if (is_down) return Error::environment("refused");
    if (++reads == 2) ++store.clients_in_second_round;
    return store.value.load();
  }
  Result<void> remove(const std::string& key) override {
    return put(key, 0) ? Result<void>() : Error::environment("refused");
  }
  Result<Names> find(const Names&, const std::function<bool()>&) override { return Error::environment("no ranges"); }
  Result<void> remove_before(const std::string&, const std::function<bool()>&) override {
    return Error::environment("no ranges");
  }

  Store& store;
  bool is_down;
  int reads = 0;
};

StrikeLock::Options lock_in(Store& store, Duration expiry) {
  return {.key = "lock",
          .open = [&store](std::size_t node) { return std::make_unique<OneKeyClient>(store, node); },
          .nodes = 2,
          .renewal = std::chrono::milliseconds(5),
          .claim = std::chrono::milliseconds(500),
          .expiry = expiry};
}

bool was_taken(const StrikeLock& lock) {
  const auto outcome = lock.outcome(std::chrono::minutes(2));
  return outcome && outcome->ok();
}

TEST(StrikeLock, OneOfManyRunsThatStartTogetherGetsItAndRemovesIt) {
  constexpr int runs = 6;
  Store store;
  StrikeLock::Options options = lock_in(store, std::chrono::seconds(30));
  // No time passes until every run has ended its first round, so a thread that stalls makes no late write.
  options.now = [&] { return Instant(store.clients_in_second_round < runs ? Duration() : options.claim); };
  std::list<StrikeLock> locks;
  for (int run = 0; run < runs; ++run) locks.emplace_back(options);
  EXPECT_EQ(std::ranges::count_if(locks, was_taken), 1);
  locks.clear();
  EXPECT_EQ(store.value, 0);
}

TEST(StrikeLock, TheKeyOfADeadRunIsTakenOnlyAfterItsExpiry) {
  constexpr Duration expiry = std::chrono::seconds(2);
  Store store{.value = 7};
  const auto began = std::chrono::steady_clock::now();
  EXPECT_TRUE(was_taken(StrikeLock(lock_in(store, expiry))));
  EXPECT_GE(std::chrono::steady_clock::now() - began, expiry);
}

TEST(StrikeLock, AHolderThatFindsAnothersValueHasLostIt) {
  Store store;
  const StrikeLock lock(lock_in(store, std::chrono::seconds(30)));
  ASSERT_TRUE(was_taken(lock));
  for (; !lock.is_lost(); std::this_thread::sleep_for(std::chrono::milliseconds(1))) store.value = 7;
  EXPECT_FALSE(lock.is_held());
}

}  // namespace
}  // namespace faultline::runner
