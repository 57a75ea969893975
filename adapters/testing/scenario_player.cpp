#include "scenario_player.hpp"

#include <faultline/text.hpp>

#include <fmt/format.h>
#include <sched.h>

#include <algorithm>
#include <thread>

namespace faultline::detail {
namespace {

std::string label_of(const StressSubject& subject, const StressOperation& operation) {
  if (!operation.name.empty()) return escape_controls(operation.name);
  return fmt::format("operation {} of the list", &operation - subject.operations.data() + 1);
}

}  // namespace

std::vector<int> usable_cores() {
  std::vector<int> cores;
#if defined(__linux__)
  cpu_set_t allowed;
  if (::sched_getaffinity(0, sizeof allowed, &allowed) != 0) return cores;
  for (int core = 0; core < CPU_SETSIZE; ++core) {
    if (CPU_ISSET(core, &allowed)) cores.push_back(core);
  }
  // Tests that run in parallel should not all choose the first cores.
  std::ranges::rotate(cores, std::ranges::find(cores, ::sched_getcpu()));
#endif
  return cores;
}

ScenarioPlayer::ScenarioPlayer(const StressSubject& subject, unsigned threads, std::vector<int> cores)
    : subject_(subject), cores_(std::move(cores)), seats_(threads) {
  for (std::size_t i = 0; i < subject.operations.size(); ++i) {
    all_operations_.push_back(i);
    for (unsigned thread = 0; thread < threads; ++thread) {
      if (subject.operations[i].thread.value_or(thread) == thread) seats_[thread].operations.push_back(i);
    }
  }
}

void ScenarioPlayer::pin([[maybe_unused]] unsigned thread) const {
#if defined(__linux__)
  if (cores_.empty()) return;
  cpu_set_t one;
  CPU_ZERO(&one);
  CPU_SET(cores_[thread % cores_.size()], &one);
  ::sched_setaffinity(0, sizeof one, &one);  // Where that is refused, the count of overlaps shows what it costs.
#endif
}

bool ScenarioPlayer::meet() {
  // A thread that yields its core to another program misses the time in which the others run.
  constexpr std::uint64_t patient_spins = 2'000'000;
  const bool shares_core = !cores_.empty() && seats_.size() > cores_.size();
  const std::uint64_t everybody = (arrivals_++ / seats_.size() + 1) * seats_.size();
  for (std::uint64_t spins = 0; arrivals_ < everybody && !is_stopped_; ++spins) {
    if (shares_core || spins > patient_spins) std::this_thread::yield();
  }
  return !is_stopped_;
}

void ScenarioPlayer::follow(unsigned thread) {
  while (meet()) {
    race((thread + leaders_seat_) % seats_.size());
    if (!meet()) return;
  }
}

std::vector<ScenarioPlayer::Step> ScenarioPlayer::sample_steps(const std::vector<std::size_t>& operations,
                                                               std::uint64_t count) {
  std::vector<Step> steps(operations.empty() ? 0 : count);
  for (Step& step : steps) {
    step.operation = operations[rng_.below(operations.size())];
    step.value = values_ == 0 ? ++last_value_ : static_cast<int>(1 + rng_.below(values_));
    step.first = static_cast<int>(rng_.below(1 + (values_ == 0 ? static_cast<std::uint64_t>(last_value_) : values_)));
    // Without a delay, the threads would always meet at the same offset.
    step.delay = rng_.below(std::uint64_t{1} << rng_.below(10));
  }
  return steps;
}

std::optional<History> ScenarioPlayer::play(unsigned length) {
  // Sets need calls that meet on one element, and queues need elements that can be told apart.
  values_ = rng_.below(4);
  last_value_ = 0;
  const std::vector<Step> before = sample_steps(all_operations_, rng_.below(length + 1));
  recorder_.emplace();
  for (Seat& seat : seats_) {
    seat.steps = sample_steps(seat.operations, 1 + rng_.below(length));
    seat.client = &recorder_->client();
  }
  const std::vector<Step> after = sample_steps(all_operations_, rng_.below(length + 1));
  try {
    object_ = subject_.make();
    FL_ASSERT(object_ != nullptr && "the function that makes the object returned a null pointer");
  } catch (...) {
    note_exception("Making the object");
    return std::nullopt;
  }
  // The new object is in this core's cache, which narrows the races of this thread's calls. So the threads swap seats.
  leaders_seat_ = rng_.below(seats_.size());
  Seat& own = seats_[leaders_seat_];
  // A stalled thread keeps its core, so the others need theirs.
  const bool may_stall =
      stall_.is_possible() && seats_.size() > 1 && (cores_.empty() || seats_.size() <= cores_.size());
  stalled_seat_ = may_stall && rng_.chance(0.75) ? std::optional(rng_.below(seats_.size())) : std::nullopt;
  if (stalled_seat_)
    stall_.prepare(static_cast<unsigned>(seats_.size() - 1), seats_[*stalled_seat_].steps.size(), rng_);
  perform(own, before);
  if (!meet()) return std::nullopt;
  race(leaders_seat_);
  if (!meet()) return std::nullopt;
  perform(own, after);
  if (is_stopped_) return std::nullopt;
  object_.reset();
  return recorder_->history();
}

void ScenarioPlayer::race(std::size_t seat) {
  const auto calls = [this, seat] { perform(seats_[seat], seats_[seat].steps); };
  if (!stalled_seat_) return calls();
  if (seat == *stalled_seat_) return stall_.suffer(is_stopped_, calls);
  stall_.outrun(seat == (*stalled_seat_ + 1) % seats_.size(), is_stopped_, calls);
}

void ScenarioPlayer::perform(Seat& seat, const std::vector<Step>& steps) {
  for (const Step& step : steps) {
    if (is_stopped_.load(std::memory_order_relaxed)) break;
    const StressOperation& operation = subject_.operations[step.operation];
    seat.performing.store(&operation, std::memory_order_relaxed);
    for (std::uint64_t i = 0; i < step.delay; ++i) std::atomic_signal_fence(std::memory_order_seq_cst);
    try {
      operation.perform(object_.get(), *seat.client, step.first, step.value);
    } catch (...) {
      note_exception("A call of " + label_of(subject_, operation));
    }
  }
  seat.performing.store(nullptr, std::memory_order_relaxed);
}

// REQUIRES: an exception is being handled.
void ScenarioPlayer::note_exception(const std::string& thrower) {
  std::string sentence = thrower + " threw an exception";
  try {
    throw;
  } catch (const std::exception& error) {
    sentence += ": " + escape_controls(clip(error.what(), 400));
  } catch (...) {
    sentence += " that is no std::exception";
  }
  const std::lock_guard lock(thrown_mutex_);
  if (thrown_.empty()) thrown_ = sentence + ".";
  stop();
}

std::string ScenarioPlayer::thrown() const {
  const std::lock_guard lock(thrown_mutex_);
  return thrown_;
}

std::string ScenarioPlayer::in_flight() const {
  std::string labels;
  for (const Seat& seat : seats_) {
    if (const StressOperation* operation = seat.performing)
      labels += (labels.empty() ? "" : " and ") + label_of(subject_, *operation);
  }
  return labels;
}

}  // namespace faultline::detail
