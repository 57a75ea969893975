#include "node_disk.hpp"

namespace faultline::live {

LocalDisk::LocalDisk(std::unique_ptr<DiskSupervisor> supervisor) : supervisor_(std::move(supervisor)) {}

Result<DiskSupervisor::ChildStep> LocalDisk::prepare() {
  Rng none(0);
  if (auto kept = supervisor_->lose(DiskLoss::keep, none); !kept) return kept.error();
  return supervisor_->expect();
}

Result<DiskSupervisor::RuleId> LocalDisk::add(DiskRule rule) {
  const bool can_fail = FailedCalls::can_fail(rule);
  const DiskSupervisor::RuleId id = supervisor_->add(std::move(rule));
  if (can_fail) failed_.added(id);
  return id;
}

Result<DiskRuleEffect> LocalDisk::remove(DiskSupervisor::RuleId id) {
  const DiskRuleEffect effect = supervisor_->remove(id);
  failed_.removed(id, effect);
  return effect;
}

std::uint64_t LocalDisk::failed_calls() {
  return failed_.total([this](DiskSupervisor::RuleId id) { return supervisor_->effect(id).count; });
}

Result<std::vector<FileEdit>> LocalFiles::rot(const RotSpec& plan, const std::filesystem::path& file, Rng& rng) {
  auto edits = plan_rot(data_, plan, file, rng);
  if (!edits) return edits.error();
  if (auto made = make_edits(edits.value()); !made) return made.error();
  return edits;
}

}  // namespace faultline::live
