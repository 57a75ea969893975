#include "signals.hpp"

#include <signal.h>

#include "adapters/live/procfs/procfs.hpp"
#include "history/base/descriptor.hpp"
#include "local/pidfd.hpp"

namespace faultline::live {
namespace {

bool belongs_to(const ProcessFamily& family, pid_t pid) {
  constexpr int deepest = 1000;
  pid_t ancestor = pid;
  for (int depth = 0; ancestor > 0 && depth < deepest; ++depth) {
    if (ancestor == family.root) return true;
    ancestor = read_stat(ancestor).value_or(ProcessStat()).parent;
  }
  return !family.mark.empty() &&
         ('\0' + read_proc(proc_path(pid, "environ"))).find('\0' + family.mark + '\0') != std::string::npos;
}

}  // namespace

bool signal_member(const ProcessFamily& family, pid_t pid, int signal) {
  const Descriptor pinned(open_pidfd(pid));
  if (!belongs_to(family, pid)) return false;
  return (pinned ? signal_pidfd(pinned.get(), signal) : ::kill(pid, signal)) == 0;
}

}  // namespace faultline::live
