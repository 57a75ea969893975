// DataRecord: the file in which a run notes what it creates in a running cluster; left_data.hpp has its format.
//
// An open record is locked, so that no healer removes the data of a run that still works. One thread at a time,
// but any number may call add_key().
#pragma once

#include <faultline/systems/target.hpp>

#include "history/base/descriptor.hpp"

namespace faultline::systems {

// What a run has created, and how its cluster is reached.
struct RunData {
  std::string what;  // as in "the table faultline_k3j2x9ab at db:5432"
  std::filesystem::path description, run_directory;
  Texts parameters;
  std::string workload;
  live::EndpointsOptions endpoints;  // with the run's id; the password is not stored
  std::set<std::string> keys = {};
};

class DataRecord {
 public:
  static Result<DataRecord> create(const RunData& data);
  // The records of this user's runs, in the order of their names.
  static std::vector<std::filesystem::path> all();
  // Nothing if its run or another healer holds it, or if it is gone.
  static std::optional<DataRecord> take(const std::filesystem::path& file);

  [[nodiscard]] Result<RunData> read() const;
  void add_key(const std::string& key) const;
  void remove() const;

 private:
  DataRecord(std::filesystem::path file, Descriptor descriptor)
      : file_(std::move(file)), descriptor_(std::move(descriptor)) {}

  std::filesystem::path file_;
  Descriptor descriptor_;
};

// Of reached_target.cpp: removes that data through the system's client. The client's log goes to `logs`.
Result<void> remove_run_data(const Description& system, const RunData& data, const std::filesystem::path& logs);

}  // namespace faultline::systems
