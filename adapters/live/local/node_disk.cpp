#include "node_disk.hpp"

namespace faultline::live {

LocalDisk::LocalDisk(std::unique_ptr<DiskSupervisor> supervisor) : supervisor_(std::move(supervisor)) {}

Result<DiskSupervisor::ChildStep> LocalDisk::prepare() {
  Rng none(0);
  if (auto kept = supervisor_->lose(DiskLoss::keep, none); !kept) return kept.error();
  return supervisor_->expect();
}

Result<std::vector<FileEdit>> LocalFiles::rot(const RotSpec& plan, const std::filesystem::path& file, Rng& rng) {
  auto edits = plan_rot(data_, plan, file, rng);
  if (!edits) return edits.error();
  if (auto made = make_edits(edits.value()); !made) return made.error();
  return edits;
}

}  // namespace faultline::live
