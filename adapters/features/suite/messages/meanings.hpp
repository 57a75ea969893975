// Meanings turns the messages of a hand-written Raft into typed ones, by the names of their types and fields. Pure.
#pragma once

#include <set>

#include "decoder.hpp"
#include "fields.hpp"

namespace faultline::wire {

class Meanings {
 public:
  explicit Meanings(Names given) : given_(std::move(given)), finder_(given_) {}

  FoundFields fields_of(const WireMessage& message) { return finder_.find_in(message.body); }
  FoundFields fields_of_entry(const Value& entry) { return finder_.find_in(entry); }
  // `answers` is the kind of the request, if the transport says that this is its reply.
  RaftMessage interpret(const WireMessage& message, const FoundFields& fields,
                        std::optional<RaftMessage::Kind> answers);

  // Not empty: a message was one of Raft's, but was not understood.
  [[nodiscard]] const std::string& problem() const { return problem_; }
  // Not empty: a field that the rules need has not been in any message. REQUIRES: the cluster has served a write.
  [[nodiscard]] std::string missing_field() const;
  // The fields that were used, are essential to the rules, and were not named by the user.
  [[nodiscard]] Names guessed_names() const;
  // Whether the user's names say that the field has this meaning. Those of all essential fields cover the others.
  [[nodiscard]] bool is_vouched_for(Field field) const;

 private:
  struct Type {
    RaftMessage::Kind kind = RaftMessage::Kind::other;
    bool is_reply = false, is_request = false;  // as far as the name says
  };

  Type type_named(const std::string& name);
  Type type_of(const WireMessage& message, const FoundFields& fields);
  void note_use(const FoundFields& fields, Field field);
  [[nodiscard]] bool was_used(Field field) const { return !used_.at(static_cast<std::size_t>(field)).empty(); }
  std::optional<std::int64_t> number(const FoundFields& fields, Field field);
  RaftMessage as_reply(RaftMessage::Kind kind, const FoundFields& fields, bool is_error);
  RaftMessage as_request(RaftMessage::Kind kind, const FoundFields& fields);
  void read_append(RaftMessage& append, const FoundFields& fields);
  RaftMessage::Entry read_entry(const Value& entry);

  const Names given_;
  FieldFinder finder_;
  std::map<std::string, Type> types_;  // a cache
  std::array<std::set<std::string, std::less<>>, field_count> used_;
  std::string problem_;
  std::optional<std::int64_t> commit_offset_;  // 1 if `commit` counts the entries of a log that begins at 0
  bool has_later_vote_ = false;                // after the first entries, so that it names a log that is not empty
};

}  // namespace faultline::wire
