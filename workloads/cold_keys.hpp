// ColdKeys: keys that are written once, perhaps deleted later, and otherwise only read. Private to workloads/.
//
// A key that is rewritten all the time repairs itself, so it hides a snapshot that leaves state out, and a restore that
// keeps a deleted key. A value of constant size, since every operation copies it.
#pragma once

#include <faultline/generator.hpp>

namespace faultline {

class ColdKeys {
 public:
  // The register workloads use numbers as values, and kv-append strings.
  ColdKeys(bool has_strings, bool deletes) : has_strings_(has_strings), deletes_(deletes) {}

  Invocation next(Rng& rng);

 private:
  [[nodiscard]] Value key(std::uint64_t number) const;

  bool has_strings_, deletes_;
  std::uint64_t written_ = 0;
  std::uint64_t next_to_delete_ = 0;  // only keys with even numbers are deleted
};

}  // namespace faultline
