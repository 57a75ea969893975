// report_page OPERATIONS FILE: writes the page of a long history, and says what that took, as a Markdown table.
//
// The history is the one that the browser tests open (tests/reports/page_samples.cpp): 50 workers, 20 keys, faults, one read that nobody
// explains. What is timed is writing alone; memory is the peak of the process, history included.
#include <sys/resource.h>

#include <faultline/report.hpp>

#include <cstdio>
#include <cstdlib>
#include <fstream>

#include "tests/reports/samples.hpp"

namespace {

constexpr double megabyte = 1e6;

double peak_megabytes() {
  rusage usage{};
  getrusage(RUSAGE_SELF, &usage);
  return static_cast<double>(usage.ru_maxrss) * 1024 / megabyte;
}

double processor_seconds() {
  rusage usage{};
  getrusage(RUSAGE_SELF, &usage);
  const auto seconds = [](const timeval& t) {
    return static_cast<double>(t.tv_sec) + static_cast<double>(t.tv_usec) / megabyte;
  };
  return seconds(usage.ru_utime) + seconds(usage.ru_stime);
}

}  // namespace

int main(int argc, char** argv) {
  const std::size_t operations = argc > 1 ? std::strtoull(argv[1], nullptr, 10) : 0;
  if (operations < 10 || argc != 3) {
    std::fputs("usage: report_page OPERATIONS FILE     at least 10 operations\n", stderr);
    return 64;
  }
  const auto sample = faultline::samples::sized(operations);
  std::ofstream file(argv[2], std::ios::binary);
  const double used = processor_seconds();
  faultline::write_html(sample.input, [&file](std::string_view piece) {
    file.write(piece.data(), static_cast<std::streamsize>(piece.size()));
  });
  file.flush();
  if (!file) {
    std::fprintf(stderr, "%s: cannot write it\n", argv[2]);
    return 3;
  }
  std::printf("| operations | CPU s | page MB | peak MB |\n|---|---|---|---|\n| %zu | %.2f | %.1f | %.0f |\n",
              operations, processor_seconds() - used, static_cast<double>(file.tellp()) / megabyte, peak_megabytes());
  return 0;
}
