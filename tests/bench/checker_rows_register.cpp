// The table's rows about registers: made here, deterministically, or recorded ones of FAULTLINE_SHARED.
#include <cstdlib>
#include <filesystem>
#include <fstream>

#include <faultline/formats.hpp>

#include "checker_table.hpp"
#include "tests/support/split_brain.hpp"
#include "tests/support/synthetic.hpp"

namespace faultline::bench {

namespace {

using synthetic::Bad;
using synthetic::Mix;
using synthetic::Values;

void write_lines(const synthetic::Options& options, const std::string& path) {
  const synthetic::Run run = synthetic::simulate(options);
  std::ofstream out(path, std::ios::binary);
  EventIndex index = 0;
  for (const synthetic::Recorded& e : run.events) {
    out << native_line(index++, synthetic::event_of(run.operations[e.operation], e.completion, options.keys > 1));
  }
}

Row made(std::string name, const synthetic::Options& options) {
  const bool valid = options.bad == Bad::none;
  return {.name = std::move(name) + (valid ? "" : ", one stale read"),
          .model = "cas-register",
          .expected = valid ? "valid" : "invalid",
          .make = [options](const std::string& path) { write_lines(options, path); }};
}

Row split_brain_row() {
  const auto write = [](const std::string& path) {
    const History history = synthetic::split_brain({});
    std::ofstream out(path, std::ios::binary);
    for (EventIndex i = 0; i < history.size(); ++i) out << native_line(i, history.event(i));
  };
  return {.name = "cas, 5 values, timeouts, C=10, N=5,000, split brain",
          .model = "cas-register",
          .expected = "invalid",
          .make = write};
}

void add_recorded(Table& table) {
  const char* shared = std::getenv("FAULTLINE_SHARED");
  if (shared == nullptr) return;
  const auto histories = std::filesystem::path(shared) / "histories";
  Row etcd{.name = "etcd logs, sum", .model = "cas-register"};
  for (const auto& file : std::filesystem::directory_iterator(histories / "etcd"))
    etcd.files.push_back(file.path().string());
  table.push_back(std::move(etcd));
  table.push_back({.name = "redis latency-injection",
                   .model = "register",
                   .expected = "invalid",
                   .files = {(histories / "redis" / "latency-injection.edn").string()}});
}

void add(Table& table, std::string name, const synthetic::Options& options) {
  table.push_back(made(std::move(name), options));
}

}  // namespace

void add_register_rows(Table& table) {
  add_recorded(table);
  add(table, "cas, 5 values, C=20, N=1,000", {.operations = 1'000, .clients = 20});
  for (const Bad bad : {Bad::none, Bad::stale}) {
    add(table, "cas, 5 values, C=20, N=1,000,000", {.operations = 1'000'000, .clients = 20, .bad = bad});
    add(table, "cas, 5 values, C=50, N=100,000", {.operations = 100'000, .clients = 50, .bad = bad});
    add(table, "cas, 5 values, C=100, N=100,000", {.operations = 100'000, .clients = 100, .bad = bad});
    add(table, "cas, 5 values, 1 % info, C=20, N=100,000",
        {.operations = 100'000, .clients = 20, .info = 0.01, .bad = bad});
    add(table, "cas, unique values, 1 % info, C=20, N=100,000",
        {.operations = 100'000, .clients = 20, .values = Values::unique, .info = 0.01, .bad = bad});
    add(table, "read/write, unique values, C=100, N=1,000,000",
        {.operations = 1'000'000, .clients = 100, .mix = Mix::rw, .values = Values::unique, .bad = bad});
  }
  table.push_back(split_brain_row());
  Row lines = made("register, 10 keys, N=1,000,000",
                   {.operations = 1'000'000, .clients = 10, .mix = Mix::rw, .keys = 10, .values = Values::unique});
  lines.model = "register";
  table.push_back(std::move(lines));
  for (const unsigned many : {1U, 10'000'000U}) {
    Row ten_million =
        made(many == 1 ? "register, N=10,000,000" : "register, 10,000,000 keys, N=10,000,000",
             {.operations = 10'000'000, .clients = 10, .mix = Mix::rw, .keys = many, .values = Values::unique});
    ten_million.model = "register";
    table.push_back(std::move(ten_million));
  }
  Row stale =
      made("register, N=10,000,000",
           {.operations = 10'000'000, .clients = 10, .mix = Mix::rw, .values = Values::unique, .bad = Bad::stale});
  stale.model = "register";
  table.push_back(std::move(stale));
  Row keys = made("64 keys, cas, 5 values, C=20 a key, N=2,000,000",
                  {.operations = 2'000'000, .clients = 20 * 64, .keys = 64});
  keys.compares_threads = true;
  table.push_back(std::move(keys));
}

}  // namespace faultline::bench
