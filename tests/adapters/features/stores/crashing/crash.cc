// Fails in the way that its argument names.
#include <unistd.h>

#include <cassert>
#include <csignal>
#include <cstdio>
#include <cstdlib>
#include <string>
#include <vector>

namespace store {

int append(const int* entry) { return *entry; }
int compact(const int* entry) { return *entry; }
void commit(int index) { assert(index == 0); }
int entry_at(int index) { return std::vector<int>().at(index); }
int term_at(int index) { return std::vector<int>().at(index); }
void wait_for_vote() { pause(); }

int* freed() {
  int* entry = new int;
  delete entry;
  return entry;
}

void report_bug(int number) {
  std::fputs("=== STORE BUG REPORT START ===\n", stderr);
  std::signal(number, SIG_DFL);
  std::raise(number);
}

}  // namespace store

int main(int count, char** words) {
  const std::string how = words[1];
  struct sigaction handler = {};
  handler.sa_handler = store::report_bug;
  handler.sa_flags = SA_NODEFER;
  if (count > 2) {
    sigaction(SIGSEGV, &handler, nullptr);
    sigaction(SIGABRT, &handler, nullptr);
  }
  if (how == "append") store::append(nullptr);
  if (how == "compact") store::compact(nullptr);
  if (how == "assert") store::commit(getpid());
  if (how == "entry") store::entry_at(getpid());
  if (how == "term") store::term_at(getpid());
  if (how == "append-freed") store::append(store::freed());
  if (how == "compact-freed") store::compact(store::freed());
  if (how == "hang") store::wait_for_vote();
}
