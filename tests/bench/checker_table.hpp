// Rows of the checker's table of figures. A file of rows fills a Table; the printer measures each row in a
// process of its own.
#pragma once

#include <cstdint>
#include <functional>
#include <optional>
#include <string>
#include <vector>

namespace faultline::bench {

struct Row {
  std::string name;
  std::string model;
  std::string expected;                               // verdict; empty: any
  bool compares_threads = false;                      // also measures four threads against one
  std::function<void(const std::string& path)> make;  // writes a native history; empty: `files` are there
  std::vector<std::string> files;                     // recorded histories
};

using Table = std::vector<Row>;

void add_register_rows(Table& table);  // checker_rows_register.cpp
void add_object_rows(Table& table);    // checker_rows_objects.cpp

struct CommandCost {
  double seconds = 0;            // processor time
  std::uint64_t peak_bytes = 0;  // resident
};

// What was measured. Plain bytes: it comes through a pipe.
struct Outcome {
  char verdict[16] = "crashed";
  char engine[32] = "-";
  std::uint64_t operations = 0;
  std::uint64_t bytes = 0;     // of the files
  double seconds_parse = 0;    // processor time
  double seconds_check = 0;    // processor time of deciding; the median of several where one is short
  double seconds_verify = 0;   // processor time on top, to replay the orders of a valid one
  double seconds_explain = 0;  // processor time to a core and its sentence, of an invalid one
  double speedup = 0;
  std::uint64_t peak_bytes = 0;      // resident, of the whole process, history included, until the verdict
  std::uint64_t baseline_bytes = 0;  // resident before it read anything
  double seconds_simdjson = 0;
  CommandCost command;
};

// Makes, reads and checks a row's histories, in this process.
Outcome measure_here(const Row& row, const std::vector<std::string>& files);

// `PROGRAM check FILE` with one thread. Nullopt unless it exits as the row expects.
std::optional<CommandCost> measure_command(const std::string& program, const Row& row, const std::string& file);
// The processor time in which simdjson loads a file of JSON lines and parses each; 0 if it cannot.
double simdjson_seconds(const std::string& file);

}  // namespace faultline::bench
