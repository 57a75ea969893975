// The cheapest client program, for tests/bench/clients: every question is its own answer.
#include <unistd.h>

#include <array>
#include <string_view>

// Only one question is open at a time, and it is written at once, so each read is one line.
int main() {
  constexpr std::string_view opening = R"({"type":"ok")";
  std::array<char, 4096> line{};
  char* const question = line.data() + opening.copy(line.data(), opening.size());
  for (ssize_t size = 0; (size = ::read(STDIN_FILENO, question, line.size() - opening.size())) > 0;) {
    *question = ',';  // in place of its brace
    if (::write(STDOUT_FILENO, line.data(), opening.size() + size) < 0) return 1;
  }
}
