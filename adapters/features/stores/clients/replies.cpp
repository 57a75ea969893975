#include "replies.hpp"

#include <fmt/format.h>

#include <faultline/text.hpp>

#include "unreadable.hpp"

namespace faultline::systems {
namespace {

std::optional<std::string> first_capture(const ReplyPatterns::Patterns& patterns, const std::string& text) {
  for (const live::LinePattern& pattern : patterns) {
    if (auto captured = pattern.capture(text)) return captured;
  }
  return std::nullopt;
}

// What the patterns found in one reply.
struct Matches {
  Matches(const std::string& text, const Question& question, const ReplyPatterns& patterns)
      : success_patterns(has_result(question) ? patterns.value : patterns.done),
        success(first_capture(success_patterns, text)),
        leader(first_capture(patterns.leader, text)),
        is_absent(first_capture(patterns.absent, text).has_value()),
        is_refused((question.f == "cas" || question.is_proposed) && first_capture(patterns.refused, text)),
        is_failed(first_capture(patterns.certainly_not, text).has_value()) {}

  const ReplyPatterns::Patterns& success_patterns;
  std::optional<std::string> success, leader;
  bool is_absent, is_refused, is_failed;
};

// Returns nothing if no pattern decides the outcome.
std::optional<Answer> decided_answer(const Matches& found, const Question& question, const std::string& error) {
  const Answer refusal{.type = EventType::fail, .error = "precondition-failed", .is_own = true};
  if (found.is_failed)
    return Answer{.type = found.success ? EventType::info : EventType::fail,
                  .error = error,
                  .is_own = true,
                  .is_listed_refusal = true};
  if (has_result(question) && found.is_absent) return Answer{.type = EventType::ok, .is_own = true};
  if (found.is_refused) return found.success ? Answer{.error = error, .is_own = true} : refusal;
  if (found.success) {
    Answer done{.type = EventType::ok, .is_own = true};
    if (has_result(question)) done.value = question.f == "get" ? Value(*found.success) : as_written(*found.success);
    return done;
  }
  // The empty body that tells a read of a missing key may also be the reply to a `cas` that succeeded.
  if (!found.is_absent || found.success_patterns.empty()) return std::nullopt;
  if (question.f == "cas") return refusal;
  // The store says that the key is absent now, as after any other deletion. A later read can contradict that.
  if (question.f == "delete") return Answer{.type = EventType::ok, .is_own = true};
  return std::nullopt;
}

Answer with_leader(Answer answer, const Matches& found) {
  if (!answer.is_served() && found.leader) answer.redirect = *found.leader;
  return answer;
}

constexpr std::size_t longest_quoted_reply = 200;

}  // namespace

Answer answer_to_line(const std::string& line, const Question& question, const ReplyPatterns& patterns) {
  const Matches found(line, question, patterns);
  const std::string error = line.empty() ? "an empty reply" : clip(line, longest_quoted_reply);
  if (auto decided = decided_answer(found, question, error)) return with_leader(std::move(*decided), found);
  Answer unmatched{.error = error, .is_own = true};
  if (has_result(question) && !found.leader && !reads_like_a_failure(line)) mark_unreadable(unmatched, line);
  return with_leader(std::move(unmatched), found);
}

Answer with_patterns(Answer by_status, const http::Reply& reply, const Question& question,
                     const ReplyPatterns& patterns) {
  const std::string body = reply.body.substr(0, reply.body.find_last_not_of("\r\n") + 1);
  const bool has_succeeded = reply.status / 100 == 2;
  Matches found(body, question, patterns);
  // A pattern cannot make a success of what the status or a pointer has refused.
  if (!has_succeeded || by_status.type == EventType::fail) found.success.reset();
  // The empty body of an error says nothing about the key.
  if (!has_succeeded && body.empty()) found.is_absent = false;
  const std::string error = fmt::format("HTTP {} {}", reply.status, clip(body, longest_quoted_reply));
  if (auto decided = decided_answer(found, question, error)) {
    decided->revision = by_status.revision;
    return with_leader(std::move(*decided), found);
  }
  const bool lacks_success = !found.success_patterns.empty() || found.leader;
  if (has_succeeded && by_status.is_ok() && lacks_success) {
    by_status = {.error = error, .is_own = true};
    if (has_result(question)) mark_unreadable(by_status, body);
  }
  // A reply that names the leader is a refusal that the description knows.
  if (found.leader) by_status.unreadable = Answer::Unreadable::no;
  return with_leader(std::move(by_status), found);
}

}  // namespace faultline::systems
