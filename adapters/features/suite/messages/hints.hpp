// HintFinder guesses from the names in a message what no rule needs: the part of a snapshot that it carries, and the
// entries that change the members. A wrong guess can miscount or miss a situation, but cannot cause a finding. Pure.
#pragma once

#include "checker/raft/node_model.hpp"
#include "decoder.hpp"
#include "fields.hpp"

namespace faultline::wire {

class HintFinder {
 public:
  raft_check::MessageHints hints_of(const WireMessage& message, const FoundFields& fields, const RaftMessage& meaning);
  // Until then entries are not searched, which saves time in most runs.
  void expect_member_changes() { expects_changes_ = true; }

 private:
  raft_check::MessageHints hints_of_chunk(const FoundFields& fields);

  bool expects_changes_ = false;
  bool has_last_flag_ = false;  // Some chunk has had one. JSON may leave out what is false.
};

}  // namespace faultline::wire
