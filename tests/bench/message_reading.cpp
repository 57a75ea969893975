// message_reading N reads N messages of a Raft over HTTP, with an election after every 200, and prints what that cost.
#include <fmt/format.h>
#include <sys/resource.h>

#include <ctime>

#include "adapters/features/suite/messages/reader.hpp"

namespace {

void call(const faultline::live::MessageReader::Tap& tap, const char* path, const std::string& request,
          const std::string& reply) {
  tap(true, fmt::format("POST {} HTTP/1.1\r\nContent-Length: {}\r\n\r\n{}", path, request.size(), request)).delivered();
  tap(false, fmt::format("HTTP/1.1 200 OK\r\nContent-Length: {}\r\n\r\n{}", reply.size(), reply)).delivered();
}

}  // namespace

int main(int count, char** words) {
  constexpr std::int64_t entries_of_a_term = 50;
  const std::int64_t entries = count > 1 ? std::stoll(words[1]) / 4 : 0;
  const auto reader = faultline::wire::Reader::open({}).value();
  const std::array taps{reader->open_connection("n1", "n2", 1), reader->open_connection("n1", "n3", 1)};
  for (std::int64_t last = 0, last_term = 0; last < entries; ++last) {
    const std::int64_t term = 1 + last / entries_of_a_term;
    for (const auto& tap : taps) {
      if (term > last_term)
        call(tap, "/vote", fmt::format(R"({{"term":{},"lastIndex":{},"lastTerm":{}}})", term, last, last_term),
             fmt::format(R"({{"term":{},"granted":true}})", term));
      call(tap, "/append",
           fmt::format(
               R"({{"term":{0},"prevIndex":{1},"prevTerm":{2},"commit":{1},"entries":[{{"term":{0},"put":{1}}}]}})",
               term, last, last_term),
           fmt::format(R"({{"term":{},"success":true}})", term));
    }
    last_term = term;
  }
  rusage usage{};
  ::getrusage(RUSAGE_SELF, &usage);
  const faultline::MessageSummary summary = reader->summary();
  fmt::print("| {} | {:.1f} s | {} MiB |\n", summary.messages, static_cast<double>(std::clock()) / CLOCKS_PER_SEC,
             usage.ru_maxrss >> 10);
  return summary.suspended.empty() ? 0 : 1;
}
