#include "saved_state.hpp"

#include <fcntl.h>
#include <unistd.h>

#include "adapters/live/procfs/procfs.hpp"
#include "history/base/descriptor.hpp"

namespace faultline::live::agent {
namespace {

// A system container keeps the kernel's boot id when it restarts, but gets a new init.
std::uint64_t start_of_init() { return read_stat(1).value_or(ProcessStat()).start_time; }

}  // namespace

Result<void> sync_directory(const std::filesystem::path& directory) {
  const Descriptor opened(::open(directory.c_str(), O_RDONLY | O_DIRECTORY | O_CLOEXEC));
  if (opened && ::fsync(opened.get()) == 0) return {};
  return Error::environment("cannot sync " + directory.string() + ": " + errno_text(errno));
}

Result<void> save_text(const std::filesystem::path& file, const std::string& text) {
  const std::string fresh = file.string() + ".new";
  const Descriptor out(::open(fresh.c_str(), O_WRONLY | O_CREAT | O_TRUNC | O_NOFOLLOW | O_CLOEXEC, 0600));
  if (out && ::write(out.get(), text.data(), text.size()) == std::ssize(text) && ::fsync(out.get()) == 0 &&
      ::rename(fresh.c_str(), file.c_str()) == 0)
    return sync_directory(file.parent_path());
  return Error::environment("cannot write " + file.string() + ": " + errno_text(errno), "free disk space on the node");
}

nlohmann::json load_state(const std::filesystem::path& file) {
  const auto state = nlohmann::json::parse(read_proc(file), nullptr, false);
  return state.is_object() ? state : nlohmann::json::object();
}

nlohmann::json boot_fields() { return {{"boot", boot_id()}, {"init", start_of_init()}}; }

bool has_rebooted_since(const nlohmann::json& state) {
  // Version 0.6.0 saved only the boot id.
  return state.value("boot", "") != boot_id() || state.value("init", start_of_init()) != start_of_init();
}

}  // namespace faultline::live::agent
