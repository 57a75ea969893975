// The disk of a node on this machine: its supervisor and its files.
//
// Owner: LocalCluster, under its lock; one call at a time.
#pragma once

#include <sys/types.h>

#include <filesystem>
#include <memory>
#include <optional>
#include <string>
#include <vector>

#include <faultline/fault.hpp>
#include <faultline/live/disk.hpp>
#include <faultline/live/machines.hpp>

#include "adapters/live/failed_calls.hpp"

namespace faultline::live {

class LocalDisk final : public DiskControl {
 public:
  explicit LocalDisk(std::unique_ptr<DiskSupervisor> supervisor);
  // What the last process had not written durably stays, as it is only the process that ended.
  Result<DiskSupervisor::ChildStep> prepare() override;
  void forked() override { supervisor_->forked(); }
  Result<DiskSupervisor::RuleId> add(DiskRule rule) override;
  Result<DiskRuleEffect> remove(DiskSupervisor::RuleId id) override;
  [[nodiscard]] std::uint64_t failed_calls() override;
  [[nodiscard]] Result<void> can_lose(pid_t running) const override { return supervisor_->can_lose(running); }
  Result<LossReport> lose(DiskLoss loss, Rng& rng) override { return supervisor_->lose(loss, rng); }
  Result<void> probe() override { return supervisor_->probe(); }
  void forget() override { supervisor_->forget(); }
  FileCalls take_calls() override { return supervisor_->take_calls(); }
  [[nodiscard]] std::optional<DiskActivity> activity() const override { return supervisor_->activity(); }

 private:
  std::unique_ptr<DiskSupervisor> supervisor_;
  FailedCalls failed_;
};

class LocalFiles final : public DiskFiles {
 public:
  explicit LocalFiles(std::filesystem::path data) : data_(std::move(data)) {}
  std::optional<std::filesystem::path> pick(const std::string& glob, pid_t process, Rng& rng) override {
    return rotting_file(data_, glob, process, rng);
  }
  Result<std::vector<FileEdit>> rot(const RotSpec& plan, const std::filesystem::path& file, Rng& rng) override;
  Result<bool> take_back(const FileEdit& edit) override { return live::take_back(edit); }

 private:
  std::filesystem::path data_;
};

}  // namespace faultline::live
