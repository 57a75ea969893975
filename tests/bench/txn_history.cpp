// Prints a history for tests/bench/transactions. usage: txn_history TRANSACTIONS DATA READS CORRECT_UNTIL, numbered as in DatabaseOptions.
#include <iostream>

#include <faultline/formats.hpp>

#include "tests/checker/txn/database.hpp"

int main(int argc, char** argv) {
  using faultline::test::DatabaseOptions;
  if (argc != 5) return 64;
  faultline::EventIndex index = 0;
  run_database(DatabaseOptions{.transactions = std::stoul(argv[1]),
                               .data = static_cast<DatabaseOptions::Data>(std::stoi(argv[2])),
                               .reads = static_cast<DatabaseOptions::Reads>(std::stoi(argv[3])),
                               .correct_until = std::stoul(argv[4])},
               [&](const faultline::Event& event) { std::cout << native_line(index++, event); });
}
