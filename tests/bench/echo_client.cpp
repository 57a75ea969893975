// The cheapest client program, for tests/bench/clients: every question is its own answer.
#include <iostream>
#include <string>

int main() {
  std::ios::sync_with_stdio(false);
  for (std::string question; std::getline(std::cin, question);)
    std::cout << R"({"type":"ok",)" << question.substr(1) << '\n' << std::flush;
}
