// The part of the Reader that the run calls: it follows the history, and reports.
#include <faultline/formats.hpp>
#include <faultline/live/traffic.hpp>
#include <faultline/text.hpp>

#include <fmt/format.h>

#include <algorithm>

#include "adapters/platform/spelling.hpp"
#include "history/base/phrases.hpp"
#include "history/client_names.hpp"
#include "history/notes/fault_record.hpp"
#include "history/notes/stored_fields.hpp"
#include "reader.hpp"

namespace faultline::wire {

void Reader::see(const Event& event) {
  const bool is_write = event.f == "write" || event.f == "put" || event.f == "append";
  const std::lock_guard lock(mutex_);
  if (!std::exchange(has_begun_, true)) checker_.fix_members();
  if (event.process == nemesis_process && event.f == "episode") {
    end_episode();
    situations_by_episode_.emplace_back();
  }
  if (event.process == nemesis_process) return see_fault(event);
  if (is_write || event.f == "cas" || event.f == "delete") see_client(event);
  if (!is_write) return;
  if (event.type == EventType::invoke) {
    writes_[event.process] = checker_.begin_write();
  } else if (const auto write = writes_.extract(event.process); !write.empty() && event.type == EventType::ok) {
    checker_.acknowledge_write(write.mapped(), live::steady_now());
  }
}

// Only the requests of tests and walks name their node before they complete.
void Reader::see_client(const Event& event) {
  if (event.type != EventType::invoke) return situations_.end_write(event.process);
  const Value& node = event.extra.get(addressee_field);
  if (node.is_string() && started_.contains(NodeName(node.as_text())))
    situations_.begin_write(checker_.node(NodeName(node.as_text())), event.process);
}

void Reader::end_episode() {
  const raft_check::SituationSet met = situations_.take_recent();
  for (std::size_t row = 0; row < met.size() && !situations_by_episode_.empty(); ++row) {
    if (met[row]) situations_by_episode_.back().emplace_back(raft_situations.at(row).id);
  }
}

void Reader::see_fault(const Event& note) {
  using enum FaultKind;
  const bool starts = note.f.starts_with("start-"), heals_all = note.f == "heal-all";
  const bool has_stopped = (heals_all || note.f.starts_with("stop-")) && note.type != EventType::invoke;
  if (!starts && !has_stopped) return;
  const FaultKind kind = fault_kind_named(note.f.substr(note.f.find('-') + 1));
  const Value& parameters = note.value.get("parameters");
  const std::string name = stored_fields::as_string(parameters.get("name"));
  const auto is_in_name = [&](const char* word) { return name.find(word) != std::string::npos; };
  const bool is_known_action =
      std::ranges::any_of(std::array{"transfer", "snap", "compact", "checkpoint", "defrag"}, is_in_name) &&
      !is_in_name("restore");
  if (kind == membership) starts ? see_member_change(note) : see_returned_members(note.value);
  for (const Value& stopped : stored_fields::items_in(note.value.get("stopped"))) see_returned_members(stopped);
  have_members_changed_ = have_members_changed_ || kind == membership;
  if (kind == membership) hints_.expect_member_changes();
  if (kind == action && !is_known_action)
    checker_.suspend_all(fmt::format("the action {} may change any node's state", name));
  if (kind == bit_flip || kind == FaultKind::truncate || kind == wipe || kind == fsync_error)
    checker_.suspend_all("a fault destroyed data that a node had stored");
  if (kind == packet && !parameters.get("corrupt").is_null()) checker_.suspend_all("a fault corrupted messages");
  if (kind == upgrade) checker_.suspend(RaftRule::one_entry, "another version may encode an entry differently");

  // An invocation may leave the choice of its nodes to the world.
  const auto victims = stored_fields::strings_in<std::set<std::string>>(note.value.get("nodes"));
  const Value& disk = parameters.get("disk");
  const bool cuts_power =
      starts && (kind == FaultKind::kill || kind == crash_point) && disk.is_string() && disk != Value("keep");
  for (NodeIndex node = 0; node < checker_.known().nodes.size(); ++node) {
    const bool is_named = victims.contains(checker_.known().name(node));
    if (cuts_power && is_named) checker_.lose_power(node);
    const bool fails_disk = (kind == io_error || kind == enospc) && (is_named || victims.empty());
    if (fails_disk || heals_all) checker_.set_disk_failing(node, starts);
  }
}

// An invocation may leave the choice of its nodes to the world, and then only its completion names them.
void Reader::see_member_change(const Event& note) {
  const auto leaving = stored_fields::strings_in<std::set<NodeName>>(note.value.get("nodes"));
  const bool grows = note.value.get("parameters").get("change") == Value("grow");
  const bool is_invocation = note.type == EventType::invoke;
  if (!grows) removed_.insert(leaving.begin(), leaving.end());
  checker_.note_known_member_change(removed_.size());
  if (!grows && leaving.empty() && !is_invocation) checker_.note_member_change();
  has_unnamed_removal_ = has_unnamed_removal_ || (!grows && leaving.empty());
  if (is_invocation) {
    ++changes_in_flight_;
  } else if (--changes_in_flight_ == 0) {
    has_unnamed_removal_ = false;
  }
  checker_.set_members_unknown(has_unnamed_removal_);
}

void Reader::see_returned_members(const Value& stopped) {
  for (const NodeName& node : stored_fields::strings_in<std::set<NodeName>>(stopped.get("done").get("returned")))
    removed_.erase(node);
}

void Reader::revise_violations(std::vector<Event>& notes) {
  for (auto& [signature, violation] : violations_) {
    const bool is_guess = !confirmation_.covers(violation);
    if (std::exchange(violation.is_guess, is_guess) != is_guess) notes.push_back(violation_note(violation));
  }
}

std::vector<Event> Reader::take_notes(Instant now) {
  const std::lock_guard lock(mutex_);
  const auto in_run = [now](Instant steady) { return std::max(Instant(), now - (live::steady_now() - steady)); };
  std::vector<Event> notes;
  for (SystemEvent& sample : status_.take_samples()) {
    sample.time = in_run(sample.time);
    if (!options_.has_probe && !has_several_groups_) notes.push_back(to_note(sample));
  }
  for (RuleViolation& violation : checker_.take_violations()) {
    violation.time = in_run(violation.time);
    violation.is_guess = !confirmation_.covers(violation);
    if (has_several_groups_) continue;
    notes.push_back(violation_note(violation));
    violations_.insert_or_assign(signature_of(violation), violation);
  }
  for (const raft_check::HandledSnapshot& one : situations_.take_snapshots()) {
    const raft_check::Knowledge& known = checker_.known();
    notes.push_back(snapshot_note({known.name(one.from), known.name(one.to), one.index, one.was_committed}));
  }
  for (Event& note : notes) note.time = now;
  return notes;
}

std::vector<Event> Reader::take_last_notes(Instant now) {
  std::unique_lock lock(mutex_);
  checker_.finish();
  lock.unlock();
  std::vector<Event> notes = take_notes(now);
  lock.lock();
  revise_violations(notes);
  end_episode();
  lock.unlock();
  notes.push_back(summary_note(summary()));
  for (Event& note : notes) note.time = now;
  return notes;
}

std::optional<Duration> Reader::age_of_last_answer(const NodeName& node) const {
  const std::lock_guard lock(mutex_);
  return answered_.contains(node) ? std::optional(live::steady_now() - answered_.at(node)) : std::nullopt;
}

std::string Reader::table_of_names() const {
  const Names guessed = meanings_.guessed_names();
  std::vector<std::string> parts;
  for (const std::string_view key : name_keys) {
    const auto found = guessed.find(key);
    if (found == guessed.end()) continue;
    const std::vector<std::string>& names = found->second;
    const Value value = names.size() == 1 ? Value(names.front()) : stored_fields::list_of_strings(names);
    parts.push_back(options_.option_prefix.empty()
                        ? fmt::format("{} = {}", key, to_json(value))
                        : fmt::format("{}{}={}", options_.option_prefix, key, shell_word(join(names, "+"))));
  }
  if (parts.empty()) return {};
  return options_.option_prefix.empty() ? "[messages]\n" + join(parts, "\n") : join(parts, " ");
}

MessageSummary Reader::summary() const {
  const std::lock_guard lock(mutex_);
  MessageSummary summary = checker_.summary();
  summary.format = format_;
  summary.situations_by_episode = situations_by_episode_;
  summary.confirmation = table_of_names();
  if (summary.problem.empty()) summary.problem = meanings_.missing_field();
  if (has_several_groups_) return {.problem = "the nodes run several Raft groups"};
  if (summary.messages > 0 || !summary.problem.empty()) return summary;
  std::string example = clip(first_unrecognised_, 200);
  std::ranges::replace(example, '\n', ' ');
  const std::string remedy = options_.option_prefix.empty()
                                 ? "under [messages]"
                                 : fmt::format("with {}term=FIELD and the like", options_.option_prefix);
  summary.problem = example.empty() ? "no structured message was seen between the nodes"
                                    : fmt::format("no term and type of Raft were recognised, as in {}; name them {}",
                                                  example, remedy);
  return summary;
}

RaftSituationTally Reader::situation_tally() const {
  const std::lock_guard lock(mutex_);
  return situations_.tally();
}

bool Reader::has_read_replication() const {
  const std::lock_guard lock(mutex_);
  return checker_.known().has_entries && checker_.known().has_acknowledgement;
}

std::vector<std::string> Reader::contradicted_fields() const {
  const std::lock_guard lock(mutex_);
  std::vector<std::string> keys;
  for (std::size_t field = 0; field <= static_cast<std::size_t>(Field::entry_term); ++field) {
    if (confirmation_.contradicts(static_cast<Field>(field))) keys.emplace_back(name_keys.at(field));
  }
  return keys;
}

std::vector<std::string> Reader::examples() const {
  const std::lock_guard lock(mutex_);
  std::vector<std::string> lines;
  lines.reserve(examples_.size());
  for (const auto& [kind, line] : examples_) lines.push_back(line);
  return lines;
}

}  // namespace faultline::wire
