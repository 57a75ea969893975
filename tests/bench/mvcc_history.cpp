// Prints a valid history for tests/bench/mvcc. usage: mvcc_history OPERATIONS
#include <iostream>

#include <faultline/formats.hpp>

#include "tests/checker/mvcc/random_history.hpp"

int main(int argc, char** argv) {
  using namespace faultline;
  if (argc != 2) return 64;
  const testing::MvccShape shape{.operations = std::strtoull(argv[1], nullptr, 10),
                                 .clients = 10,
                                 .keys = 10,
                                 .indeterminate = 0.1,
                                 .has_old_ranges = false,
                                 .poll_every = 50};
  std::cout << to_jsonl(testing::history_of(testing::RandomMvccHistory(shape, 1).events()));
}
