#include "nemesis_threads.hpp"

#include <condition_variable>
#include <deque>
#include <mutex>
#include <thread>

#include <faultline/nemesis.hpp>

namespace faultline::live {

// It lives until the world and every thread are done with it.
struct NemesisThreads::Shared : std::enable_shared_from_this<Shared> {
  using Time = std::chrono::steady_clock::time_point;

  // One operation, from its submission to its completion.
  struct Turn {
    Shared* shared = nullptr;
    Event invocation;
    Time submitted;
    std::optional<Duration> passed_after = {};  // how long after the submission the next operation could begin
  };

  Shared(Target& its_target, Rng rng) : target(its_target), process(std::move(rng)) {}

  [[nodiscard]] bool is_closing() {
    const std::lock_guard lock(mutex);
    return closing;
  }
  // REQUIRES: the lock is held.
  Result<void> add_thread();
  void work();
  Event perform(Turn& turn);
  void pass(Turn& turn);

  Target& target;
  std::shared_ptr<EventBoard> events;
  std::function<void()> wake;
  // These two belong to the thread that has the turn.
  NemesisProcess process;
  std::optional<Result<void>> entered;  // the client network; further threads inherit it

  std::mutex mutex;  // guards everything below
  std::condition_variable changed;
  std::deque<Turn> waiting;
  std::vector<Event> completions;
  std::vector<std::thread> threads;
  std::size_t busy = 0, ended = 0;  // of the threads
  bool is_turn_taken = false, closing = false;
};

namespace {

// Beyond this many, an operation waits for an earlier one to complete, and is late.
constexpr std::size_t most_nemesis_threads = 64;

thread_local NemesisThreads::Shared::Turn* turn_of_this_thread = nullptr;

// The target's port as long as the world wants it: the nemesis makes several calls for one event, and none may begin once the world is
// closing, since the target may go next.
struct GuardedPort final : FaultPort {
  GuardedPort(FaultPort& guarded, NemesisThreads::Shared& its_owner) : port(guarded), owner(its_owner) {}
  FaultPort& port;
  NemesisThreads::Shared& owner;

  static Error closing() { return Error::environment("the run was ended"); }

  [[nodiscard]] std::vector<NodeName> nodes() const override {
    return owner.is_closing() ? std::vector<NodeName>() : port.nodes();
  }
  [[nodiscard]] std::vector<NodeName> spares() const override {
    return owner.is_closing() ? std::vector<NodeName>() : port.spares();
  }
  [[nodiscard]] std::vector<NodeName> nodes_with_data() const override {
    return owner.is_closing() ? std::vector<NodeName>() : port.nodes_with_data();
  }
  std::vector<NodeName> primaries() override { return owner.is_closing() ? std::vector<NodeName>() : port.primaries(); }
  [[nodiscard]] Result<void> supports(const Fault& fault) const override {
    return owner.is_closing() ? Result<void>(closing()) : port.supports(fault);
  }
  Result<Value> apply(const Fault& fault) override {
    return owner.is_closing() ? Result<Value>(closing()) : port.apply(fault);
  }
  Result<Value> heal(const Fault& fault) override {
    return owner.is_closing() ? Result<Value>(closing()) : port.heal(fault);
  }
  Result<Value> heal_all() override { return owner.is_closing() ? Result<Value>(closing()) : port.heal_all(); }
  Result<Value> await_replicas() override {
    return owner.is_closing() ? Result<Value>(closing()) : port.await_replicas();
  }
};

}  // namespace

Event refused(const Event& invocation, const std::string& why) {
  Event completion = invocation;
  completion.type = EventType::info;
  completion.time = no_time;
  return completion.with("error", why);
}

void let_next_fault_begin() {
  if (turn_of_this_thread != nullptr) turn_of_this_thread->shared->pass(*turn_of_this_thread);
}

Result<void> NemesisThreads::Shared::add_thread() try {
  threads.emplace_back([self = shared_from_this()] { self->work(); });
  return {};
} catch (const std::system_error& e) {
  return Error::environment(std::string("cannot start a thread: ") + e.what());
}

void NemesisThreads::Shared::pass(Turn& turn) {
  if (turn.passed_after) return;
  turn.passed_after = std::chrono::steady_clock::now() - turn.submitted;
  const std::lock_guard lock(mutex);
  is_turn_taken = false;
  // Without another thread, the next operation is late and says so.
  if (!closing && busy == threads.size() && busy < most_nemesis_threads) (void)add_thread().ok();
  changed.notify_all();
}

Event NemesisThreads::Shared::perform(Turn& turn) {
  if (!entered) entered = target.enter_client_network();
  if (!*entered) return refused(turn.invocation, entered->error().to_string());
  GuardedPort port(target.faults(), *this);
  turn_of_this_thread = &turn;
  Event completion = process.perform(events ? events->as_it_begins(turn.invocation) : turn.invocation, port);
  turn_of_this_thread = nullptr;
  const Value& decision = turn.invocation.extra.get("decision");
  if (!decision.is_integer()) return completion;
  if (events) events->performed(static_cast<std::uint64_t>(decision.as_integer()));
  const Duration delay = turn.passed_after.value_or(std::chrono::steady_clock::now() - turn.submitted);
  const bool is_late = completion.f.starts_with("start-") && delay > punctuality;
  return is_late ? completion.with("late", delay.count()) : completion;
}

// Once `closing` is seen, the target is not touched any more.
void NemesisThreads::Shared::work() {
  std::unique_lock lock(mutex);
  for (;;) {
    changed.wait(lock, [&] { return closing || (!waiting.empty() && !is_turn_taken); });
    if (closing) break;
    Turn turn = std::move(waiting.front());
    waiting.pop_front();
    is_turn_taken = true;
    ++busy;
    lock.unlock();
    Event completion = perform(turn);
    lock.lock();
    --busy;
    if (!turn.passed_after) is_turn_taken = false;
    completions.push_back(std::move(completion));
    if (!closing) wake();
  }
  ++ended;
  changed.notify_all();
}

NemesisThreads::NemesisThreads(Target& target, Rng rng, std::shared_ptr<EventBoard> events, std::function<void()> wake,
                               Duration closing_limit)
    : shared_(std::make_shared<Shared>(target, std::move(rng))), closing_limit_(closing_limit) {
  shared_->events = std::move(events);
  shared_->wake = std::move(wake);
}

NemesisThreads::~NemesisThreads() {
  std::unique_lock lock(shared_->mutex);
  shared_->closing = true;
  shared_->changed.notify_all();
  const bool have_ended =
      shared_->changed.wait_for(lock, closing_limit_, [&] { return shared_->ended == shared_->threads.size(); });
  std::vector<std::thread> threads = std::move(shared_->threads);
  lock.unlock();
  for (std::thread& thread : threads) {
    if (have_ended) {
      thread.join();
    } else {
      thread.detach();
    }
  }
}

Result<void> NemesisThreads::start() {
  const std::lock_guard lock(shared_->mutex);
  return shared_->add_thread();
}

void NemesisThreads::submit(const Event& invocation) {
  const std::lock_guard lock(shared_->mutex);
  shared_->waiting.push_back({shared_.get(), invocation, std::chrono::steady_clock::now()});
  shared_->changed.notify_one();
}

std::vector<Event> NemesisThreads::take_completions() {
  const std::lock_guard lock(shared_->mutex);
  return std::exchange(shared_->completions, {});
}

}  // namespace faultline::live
