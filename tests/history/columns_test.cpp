// The columns of a History against plain vectors, and what a long history takes.
#include <faultline/columns.hpp>
#include <faultline/history.hpp>
#include <faultline/rng.hpp>

#include <gtest/gtest.h>
#include <malloc.h>

#include <functional>
#include <limits>
#include <vector>

// Defined where AddressSanitizer is linked, whose heap mallinfo2() does not see.
extern "C" [[gnu::weak]] std::size_t __sanitizer_get_current_allocated_bytes();

namespace faultline {
namespace {

using detail::Numbering;
using detail::PackedColumn;

void expect_same(const PackedColumn& column, const std::vector<std::uint64_t>& plain) {
  ASSERT_EQ(column.size(), plain.size());
  for (std::size_t i = 0; i < plain.size(); ++i) ASSERT_EQ(column[i], plain[i]) << "at " << i;
}

TEST(PackedColumn, GivesBackWhateverWasPutIn) {
  constexpr std::uint64_t most = std::numeric_limits<std::uint64_t>::max();
  Rng rng(1);
  const std::vector<std::function<std::uint64_t(std::uint64_t)>> kinds{
      [](std::uint64_t) { return 0; },
      [](std::uint64_t i) { return i < 700 ? 0 : i; },
      [&](std::uint64_t i) { return rng.chance(0.3) ? 0 : 1'000'000 + i + rng.below(300); },
      [&](std::uint64_t) { return (std::uint64_t{1} << 40) + rng.below(70'000); },
      [&](std::uint64_t) { return rng.chance(0.5) ? most - rng.below(3) : rng.below(3); },
      [&](std::uint64_t) { return rng.below(most) >> rng.below(64); }};
  for (const auto& number : kinds) {
    PackedColumn column;
    std::vector<std::uint64_t> plain;
    for (std::uint64_t i = 0; i < 3000; ++i) {
      plain.push_back(number(i));
      column.push_back(plain.back());
      if (i % 251 == 0) expect_same(column, plain);
    }
    expect_same(column, plain);
  }
}

TEST(PackedColumn, CopiesGoOnWithoutEachOther) {
  PackedColumn column;
  std::vector<std::uint64_t> plain;
  const auto add = [](PackedColumn& to, std::vector<std::uint64_t>& twin, std::uint64_t number) {
    to.push_back(number);
    twin.push_back(number);
  };
  for (std::uint64_t i = 0; i < 1000; ++i) add(column, plain, i * 3);
  PackedColumn copy = column;
  std::vector<std::uint64_t> plain_copy = plain;
  for (std::uint64_t i = 0; i < 1000; ++i) {
    add(column, plain, i * 5);
    add(copy, plain_copy, i * 70'000);
  }
  expect_same(column, plain);
  expect_same(copy, plain_copy);
  const PackedColumn moved = std::move(copy);
  expect_same(moved, plain_copy);
  EXPECT_EQ(copy.size(), 0U);  // NOLINT: that is the claim
}

TEST(Numbering, FindsEachThingAgainWhateverItsHash) {
  for (const std::uint64_t spread : {std::uint64_t{0}, std::uint64_t{1}, std::uint64_t{0x9e3779b97f4a7c15}}) {
    Numbering numbers;
    for (int round = 0; round < 2; ++round) {
      for (std::uint32_t i = 0; i < 500; ++i) {
        const auto found =
            numbers.find_or_add(i * spread, round == 0 ? i : 1000, [&](std::uint32_t n) { return n == i; });
        ASSERT_EQ(found, i);
      }
    }
  }
}

// Bytes in use by the heap; 0 where it does not tell.
std::size_t heap_in_use() {
  if (__sanitizer_get_current_allocated_bytes != nullptr) return __sanitizer_get_current_allocated_bytes();
  const struct mallinfo2 heap = mallinfo2();
  return heap.uordblks + heap.hblkhd;
}

// Reads and writes of unique values by ten clients.
History long_history(std::uint32_t operations, bool keys) {
  History history;
  const FunctionId write = *history.intern_function("write");
  for (std::uint32_t i = 0; i < 2 * operations; ++i) {
    const std::uint32_t operation = i / 20 * 10 + i % 10;
    History::Row row{.type = i % 20 < 10 ? EventType::invoke : EventType::ok,
                     .function = write,
                     .process = i % 10,
                     .key_id = keys ? history.intern_key(Value(std::int64_t{operation})) : 0,
                     .line = i + 1,
                     .value = Value(std::int64_t{operation} + 1'000'000),
                     .time = Instant(Duration(std::int64_t{i} * 5'000))};
    EXPECT_EQ(history.append_row(row), i);
  }
  return history;
}

TEST(History, ALongOneTakesFewBytesAnOperation) {
  constexpr std::uint32_t operations = 200'000;
  for (const auto& [keys, most] : {std::pair(false, 45U), std::pair(true, 110U)}) {
    const std::size_t before = heap_in_use();
    const History history = long_history(operations, keys);
    const std::size_t after = heap_in_use();
    if (after <= before) GTEST_SKIP() << "this heap does not tell what is in use";
    EXPECT_LE((after - before) / operations, most);
    EXPECT_EQ(history.value(2 * operations - 1), Value(std::int64_t{operations} + 999'999));
    EXPECT_EQ(history.time(7), Instant(Duration(35'000)));
  }
}

TEST(History, EqualKeysOfDifferentTypesStayApart) {
  History history;
  const std::vector<Value> keys{Value(1), Value("1"), Value(1.0), Value::keyword("1"), Value(true), Value(-1)};
  for (int round = 0; round < 2; ++round) {
    for (std::uint32_t i = 0; i < keys.size(); ++i) EXPECT_EQ(history.intern_key(keys[i]), i + 1);
  }
}

// A value is kept once where it is easily found again; whoever asks sees no difference.
TEST(History, ValuesStayWhatTheyWereHoweverOftenTheyRepeat) {
  Rng rng(3);
  const auto some_value = [&]() -> Value {
    switch (rng.below(9)) {
      case 0: return {};
      case 1: return Value(rng.chance(0.5));
      case 2: return Value(rng.between(0, 5));
      case 3: return Value(static_cast<double>(rng.between(0, 5)));
      case 4: return Value(std::to_string(rng.between(0, 5)));
      case 5: return Value::keyword(std::to_string(rng.between(0, 5)));
      case 6: return Value::list({rng.between(0, 3), rng.between(0, 3)});
      case 7: return Value::list({Value::list({rng.between(0, 3)}), rng.between(0, 3)});
      default: return Value(rng.between(0, 100'000));
    }
  };
  History history;
  std::vector<Value> plain;
  for (int i = 0; i < 20'000; ++i) {
    plain.push_back(some_value());
    const OperationIndex o = history.invoke(i % 3, "f", plain.back());
    plain.push_back(rng.chance(0.5) ? plain.back() : some_value());
    history.ok(o, plain.back());
  }
  for (EventIndex i = 0; i < history.size(); ++i) ASSERT_EQ(history.value(i), plain[i]) << "at " << i;
}

}  // namespace
}  // namespace faultline
