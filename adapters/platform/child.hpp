// Child starts a program as a child process, and owns it. It needs only POSIX, but some options work only on Linux.
//
// A child is forked, waits at a gate until its parent has recorded that it exists, and then executes the program. Until then
// it makes only async-signal-safe calls, because other threads may have held any lock at the fork. Linux sends the death
// signal when the *thread* that forked the child ends, so that thread must outlive it.
#pragma once

#include <faultline/result.hpp>
#include <faultline/time.hpp>

#include <sys/types.h>

#include <csignal>
#include <cstdint>
#include <filesystem>
#include <functional>
#include <map>
#include <optional>
#include <string>
#include <vector>

#include "history/base/descriptor.hpp"

namespace faultline::inline platform {

struct ChildCommand {
  enum class Group : std::uint8_t {
    session,  // It has no terminal, and ignores no signal.
    own,      // Ctrl-C does not reach it, but it can be given the terminal.
    parent,   // Its descendants cannot be signalled with it.
  };

  std::vector<std::string> words;
  std::string program = {};                             // the file to execute; empty: the first word, from PATH
  std::map<std::string, std::string> environment = {};  // in addition to that of this process
  bool (*is_withheld)(std::string_view variable) = nullptr;
  std::filesystem::path directory = {};      // empty: that of this process
  int input = -1, output = -1, errors = -1;  // -1: /dev/null
  Group group = Group::session;
  // If it is set, the child calls it instead of executing a program, with only the standard streams open, and exits with its
  // result. It may allocate memory, but must take no lock that another thread could have held at the fork.
  std::function<int()> function = {};

  // The rest works only on Linux.
  int death_signal = SIGKILL;  // 0: it outlives this process
  bool inherits_descriptors = false;
  std::uint64_t lock_limit = 0;  // its soft RLIMIT_LOCKS, below an unlimited hard one; 0: that of this process
  int name_space = -1;           // the descriptor of a network namespace; -1: that of the calling thread
  // The child calls this last, with a descriptor that the program does not inherit. It returns 0, or sets errno.
  int (*before_exec)(int descriptor) = nullptr;
  int before_exec_descriptor = -1;
};

struct ChildEnd {
  int exit_code = 0;  // 128 + signal if one ended it
  int signal = 0;     // 0: it ended by itself
};

class Child {
 public:
  // REQUIRES for both: the command has a word.
  static Result<Child> start(const ChildCommand& command);
  static Result<Child> fork_to_gate(const ChildCommand& command);

  Child() = default;
  Child(Child&& other) noexcept { *this = std::move(other); }
  Child& operator=(Child&& other) noexcept;
  ~Child() { end(); }

  // Lets it execute the program, and waits until it has. Another thread may call end() meanwhile.
  Result<void> open_gate();

  // It is 0 once the child has been reaped.
  [[nodiscard]] pid_t pid() const { return pid_; }
  // Signals its whole group.
  void signal(int number) const;
  // Whether it has exited within the limit. It is not reaped, so end() still reaches the rest of its group.
  [[nodiscard]] bool exits_within(Duration limit) const;
  // Reaps it if it has exited. What it has started then stays.
  std::optional<ChildEnd> ended();
  // Kills its group and reaps it, unless it has been reaped.
  ChildEnd end();
  // Leaves it running for good.
  void detach() { pid_ = 0; }
  // Whether job control has stopped it since the last call, as it does when a background job prompts for a password.
  [[nodiscard]] bool awaits_terminal() const;

 private:
  pid_t pid_ = 0;
  ChildEnd end_;
  Descriptor gate_;
  std::string name_;
};

// Waits until one of them has exited, a signal came or the time is over. Without Linux, it returns within 20 ms.
void wait_for_any(const std::vector<const Child*>& children, Duration most);

// The ends of a stream to a child. No program inherits them unless it is given one.
struct StreamEnds {
  Descriptor reading, writing;
};
Result<StreamEnds> open_pipe();
// Each end can do both, and a writer can ask not to get SIGPIPE.
Result<StreamEnds> open_socket_pair();
// Whether the descriptor has become ready for these events of poll(2). Signals do not shorten the wait.
bool is_ready_within(const Descriptor& descriptor, short events, Duration limit);

// A file for a child's output. `flags` is O_APPEND or O_TRUNC.
Result<Descriptor> open_output_file(const std::filesystem::path& path, int flags, mode_t mode = 0644);
// The last bytes of a file, but none before `begin`.
std::string last_bytes(const Descriptor& file, off_t most, off_t begin = 0);

// The program that runs now.
std::string own_program();

}  // namespace faultline::inline platform
