#include "program_rules.hpp"

#include <faultline/rng.hpp>
#include <unordered_set>
#include <utility>

namespace faultline::program {

namespace {

struct RehearsalEnded {};

const StateText& text_of(const PlainModel::State& state) { return *static_cast<const StateText*>(state.get()); }

}  // namespace

ProgramRules::Request ProgramRules::Request::without_result() const {
  return {.state = state, .call = {.f = call.f, .input = call.input, .output = {}, .result_known = false}};
}

std::uint64_t ProgramRules::Request::hash() const {
  std::uint64_t mixed = mix64(state->hash + (call.result_known ? 1 : 0));
  mixed = mix64(mixed + std::hash<std::string_view>{}(call.f));
  mixed = mix64(mixed + call.input.hash());
  return mix64(mixed + call.output.hash());
}

bool ProgramRules::Request::operator==(const Request& other) const {
  return call.f == other.call.f && call.result_known == other.call.result_known && call.input == other.call.input &&
         call.output == other.call.output && (state == other.state || *state == *other.state);
}

ProgramRules::ProgramRules(ModelChannel& channel, const History& history, const CheckOptions& options)
    : DeclaredRules(channel, history), options_(options), most_bytes_(share_of(options.memory_limit) / 2) {}

std::uint64_t ProgramRules::share_of(std::uint64_t memory_limit) {
  constexpr std::uint64_t most = std::uint64_t{512} << 20U;
  return std::min(most, memory_limit / 4);
}

void ProgramRules::start_verifying(Rehearsal kind, const std::function<void()>& rehearse) {
  rehearsal_ = kind;
  try {
    rehearse();
  } catch (const RehearsalEnded&) {  // NOLINT(bugprone-empty-catch): the later requests are sent one by one.
  }
  rehearsal_.reset();
  is_verifying_ = true;
  unmerged_ = {};
  merged_.clear();
  conversation().restart();
}

std::vector<bool> ProgramRules::start_merging(const Items& items) {
  if (is_overdue(options_)) throw Overdue();
  std::vector<bool> is_skipped = conversation().preview(items);
  // An explanation makes a few more searches between that of its core and the verifier's.
  constexpr std::size_t previews_kept = 8;
  if (const auto same = std::ranges::find(merged_, conversation().preview_hash(), &Answers::preview_hash);
      same != merged_.end()) {
    merged_.splice(merged_.end(), merged_, same);
  } else {
    merged_.push_back({.by_request = {}, .preview_hash = conversation().preview_hash()});
  }
  if (merged_.size() > previews_kept) merged_.pop_front();
  return is_skipped;
}

ProgramRules::Request ProgramRules::request_for(const PlainModel::State& state, const Call& call) const {
  return {.state = std::static_pointer_cast<const StateText>(state), .call = as_asked(call)};
}

void ProgramRules::compare_with_earlier(const Request& request, std::uint64_t question, std::uint64_t answer) const {
  constexpr std::uint64_t bytes_per_digest = 48;
  if (conversation().is_merging()) return;
  if (const auto earlier = digests_.find(question); earlier != digests_.end()) {
    if (earlier->second != answer) Conversation::contradict(conversation().step_request(request.state, request.call));
  } else if (digests_.size() * bytes_per_digest < most_bytes_) {
    digests_.emplace(question, answer);
  }
}

const Transition* ProgramRules::known_answer(const Request& request) const {
  const auto& known = answers().by_request;
  if (const auto same = known.find(request); same != known.end()) return &same->second;
  if (asks_each_result() || !request.call.result_known) return nullptr;
  const auto general = known.find(request.without_result());
  return general != known.end() && general->second.result ? &general->second : nullptr;
}

void ProgramRules::foresee(const Request& request, bool is_known) const {
  constexpr std::uint64_t most_asked = 100;
  asked_in_rehearsal_ += is_known ? 0 : 1;
  const bool has_room = foreseen_bytes_ < most_bytes_ / 2;
  if (rehearsal_ == Rehearsal::asks_little && (asked_in_rehearsal_ > most_asked || !has_room)) throw RehearsalEnded();
  if (!has_room) return;
  foreseen_[conversation().preview_hash()].push_back(request);
  foreseen_bytes_ += sizeof(Request) + request.state->json.size();
}

void ProgramRules::ask_foreseen() const {
  constexpr std::size_t batch_size = 256;
  std::deque<Request>& foreseen = foreseen_[conversation().preview_hash()];
  std::vector<Request> batch;
  std::vector<std::string> lines;
  std::unordered_set<Request, RequestHash> batched;
  for (; !foreseen.empty() && batch.size() < batch_size; foreseen.pop_front()) {
    const Request& next = foreseen.front();
    // The answer to a read usually serves for all of its recorded results.
    const bool is_general = !asks_each_result() && observer(next.call);
    if (known_answer(next) != nullptr || !batched.insert(is_general ? next.without_result() : next).second) continue;
    batch.push_back(next);
    lines.push_back(conversation().step_request(next.state, next.call));
  }
  conversation().announce(std::move(lines));
  for (const Request& request : batch) ask(request);
}

const Transition& ProgramRules::transition_for(const Request& request) const {
  const Transition* known = known_answer(request);
  if (rehearsal_) foresee(request, known != nullptr);
  if (known == nullptr && is_verifying_) {
    ask_foreseen();
    known = known_answer(request);
  }
  return known != nullptr ? *known : ask(request);
}

const Transition& ProgramRules::ask(const Request& request) const {
  const Request general = request.without_result();
  if (is_overdue(options_)) throw Overdue();
  Transition transition = conversation().step(request.state, request.call);
  // The complement keeps this digest apart from that of the open call's outcome.
  if (transition.result)
    compare_with_earlier(request, ~general.hash(), mix64(transition.next->hash) + transition.result->hash());

  // A parsed result takes several times the bytes of its text.
  constexpr std::uint64_t bytes_per_answer = 256, bytes_per_character = 4;
  std::uint64_t bytes = unmerged_.bytes;
  for (const Answers& kept : merged_) bytes += kept.bytes;
  if (bytes > most_bytes_) {
    unmerged_ = {};
    merged_ = {{.by_request = {}, .preview_hash = conversation().preview_hash()}};
  }
  answers().bytes += bytes_per_answer + bytes_per_character * transition.bytes;
  const Request& key = transition.result && !asks_each_result() ? general : request;
  return answers().by_request.insert_or_assign(key, std::move(transition)).first->second;
}

PlainModel::State ProgramRules::state_after(const PlainModel::State& state, const Call& call) const {
  const Request request = request_for(state, call);
  const Transition& transition = transition_for(request);
  const bool has_other_result = request.call.result_known && transition.result &&
                                !is_recorded_result(*transition.result, request.call.output, declaration().values);
  program::State next = has_other_result ? nullptr : transition.next;
  compare_with_earlier(request, request.hash(), next ? next->hash : 0);
  return next;
}

Transition ProgramRules::refusal_of(const PlainModel::State& state, const Call& call) const {
  return transition_for(request_for(state, call));
}

const std::string& ProgramRules::json_of(const PlainModel::State& state) const { return text_of(state).json; }

bool ProgramRules::equal(const PlainModel::State& a, const PlainModel::State& b) const {
  return a == b || text_of(a) == text_of(b);
}

std::uint64_t ProgramRules::hash(const PlainModel::State& state) const { return text_of(state).hash; }

std::size_t ProgramRules::weight(const PlainModel::State& state) const {
  return 2 * sizeof(StateText) + text_of(state).json.capacity();
}

}  // namespace faultline::program
