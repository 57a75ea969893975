#include <faultline/live/live_world.hpp>

#include <boost/asio/as_tuple.hpp>
#include <boost/asio/awaitable.hpp>
#include <boost/asio/co_spawn.hpp>
#include <boost/asio/executor_work_guard.hpp>
#include <boost/asio/io_context.hpp>
#include <boost/asio/posix/stream_descriptor.hpp>
#include <boost/asio/steady_timer.hpp>
#include <boost/asio/use_awaitable.hpp>

#include <fcntl.h>
#include <sched.h>
#include <sys/eventfd.h>

#include <atomic>
#include <cerrno>
#include <deque>
#include <map>

#include <faultline/nemesis.hpp>

#include "history/base/descriptor.hpp"
#include "nemesis/load.hpp"
#include "nemesis_threads.hpp"
#include "secrets/masking.hpp"
#include "workloads/addressed.hpp"
#include "workloads/padding.hpp"

namespace faultline::live {

namespace asio = boost::asio;
using Clock = std::chrono::steady_clock;

namespace {

void ring(int bell) {
  const std::uint64_t one = 1;
  [[maybe_unused]] const auto n = ::write(bell, &one, sizeof one);
}

// An operation under way. Its coroutine or its deadline answers it, whichever comes first.
struct Pending {
  Event invocation;
  Clock::time_point deadline;
};

struct Slot {
  Process process = 0;
  std::shared_ptr<Client> client;
};

// Keeps the client alive as long as its coroutine, whatever the world does with the slot.
asio::awaitable<Event> perform(std::shared_ptr<Client> client, Event invocation) {
  co_return co_await client->perform(invocation);
}

asio::awaitable<void> prepare(std::shared_ptr<Client> client) { co_await client->prepare(); }

std::string what(const std::exception_ptr& thrown) {
  try {
    std::rethrow_exception(thrown);
  } catch (const boost::system::system_error& e) {
    return e.code().message();  // its what() names a source file of the library
  } catch (const std::exception& e) {
    return e.what();
  } catch (...) {
    return "an unknown exception";
  }
}

}  // namespace

struct LiveWorld::Impl {
  Impl(Target& world_target, LiveWorldOptions world_options)
      : target(world_target), options(std::move(world_options)), nodes(target.nodes()) {}

  Target& target;
  LiveWorldOptions options;
  std::vector<NodeName> nodes;
  Clock::time_point origin = Clock::now();
  Descriptor home;  // the network namespace the thread came from
  std::deque<Event> completions;
  ReplyMasker masker;
  std::map<std::size_t, Slot> slots;  // by worker
  std::map<std::size_t, std::shared_ptr<Client>> addressed_clients;
  std::map<std::uint64_t, Pending> pending;  // by number, which is the order of their deadlines, too
  std::uint64_t last_number = 0;
  bool is_watching = false;
  bool has_padded = options.value_size > 0;
  std::int64_t burst_writes = 0;  // sent so far
  Descriptor nemesis_bell;        // eventfd: it has a completion
  std::optional<NemesisThreads> nemesis;
  Descriptor bell;  // eventfd: an interruption
  std::atomic<bool> interrupted{false};
  // Last, so that it goes first: what is pending in it refers to everything above.
  asio::io_context context{1};
  asio::executor_work_guard<asio::io_context::executor_type> work{context.get_executor()};
  asio::posix::stream_descriptor bell_reader{context};
  asio::posix::stream_descriptor nemesis_reader{context};
  asio::steady_timer first_deadline{context};

  Result<void> open();
  void listen(asio::posix::stream_descriptor& reader);
  void collect();
  void answer(std::uint64_t number, Event completion);
  void abandon(std::uint64_t number, const std::string& why);
  void watch();
  Client& client_of(Process process, Slot& slot);
  std::shared_ptr<Client> client_for(const Event& invocation);
  void prepare_clients();
  void start(const Event& invocation);
  void begin_burst(const Event& completion);
  asio::awaitable<void> send_burst(action::Load load, NodeName node);
  void close();
};

// A bell only ends the wait; what it announces lies in the flag or with the nemesis.
void LiveWorld::Impl::listen(asio::posix::stream_descriptor& reader) {
  reader.async_wait(asio::posix::stream_descriptor::wait_read, [this, &reader](const boost::system::error_code& error) {
    if (error) return;
    std::uint64_t rung = 0;
    [[maybe_unused]] const auto n = ::read(reader.native_handle(), &rung, sizeof rung);
    listen(reader);
  });
}

Result<void> LiveWorld::Impl::open() {
  home = Descriptor(::open("/proc/thread-self/ns/net", O_RDONLY | O_CLOEXEC));
  if (auto entered = target.enter_client_network(); !entered) return entered;
  for (Descriptor* each : {&bell, &nemesis_bell}) {
    *each = Descriptor(::eventfd(0, EFD_CLOEXEC | EFD_NONBLOCK));
    if (!*each)
      return Error::environment("cannot create an eventfd: " + errno_text(errno),
                                "raise the limit of open files (ulimit -n)");
  }
  // The readers own duplicates: interrupt() may ring until the very end of the world.
  for (auto [reader, each] : {std::pair(&bell_reader, &bell), std::pair(&nemesis_reader, &nemesis_bell)}) {
    const int duplicate = ::fcntl(each->get(), F_DUPFD_CLOEXEC, 0);
    if (duplicate < 0) return Error::environment("cannot duplicate a descriptor: " + errno_text(errno));
    reader->assign(duplicate);
    listen(*reader);
  }
  nemesis.emplace(
      target, Rng(options.seed).fork("nemesis process"), options.events, [this] { ring(nemesis_bell.get()); },
      options.nemesis_limit);
  return nemesis->start();
}

void LiveWorld::Impl::collect() {
  for (Event& completion : nemesis->take_completions()) {
    if (completion.f == "start-load" && completion.error().is_null()) begin_burst(completion);
    completions.push_back(std::move(completion));
  }
}

// The new client of a worker whose process retired is pinned to the same node. The old one still lives while it is opened, to hand on what it may.
Client& LiveWorld::Impl::client_of(Process process, Slot& slot) {
  const std::size_t worker = static_cast<std::size_t>(process) % options.concurrency;
  if (slot.client && slot.process == process) return *slot.client;
  slot.client = target.open_client(context.get_executor(), process, nodes[worker % nodes.size()]);
  slot.process = process;
  FL_ASSERT(slot.client);
  return *slot.client;
}

std::shared_ptr<Client> LiveWorld::Impl::client_for(const Event& invocation) {
  const bool is_renewed = invocation.extra.get(new_client_field) == Value(true);
  if (!is_addressed(invocation)) {
    Slot& slot = slots[static_cast<std::size_t>(invocation.process) % options.concurrency];
    if (is_renewed) slot.client.reset();
    client_of(invocation.process, slot);
    return slot.client;
  }
  std::shared_ptr<Client>& client = addressed_clients[addressed_client_of(invocation.process)];
  const NodeName node(invocation.extra.get(addressee_field).as_text());
  if (!client || is_renewed) client = target.open_extra_client(context.get_executor(), invocation.process, node);
  const std::size_t kept = kept_clients_per_node * (nodes.size() + target.faults().spares().size());
  std::shared_ptr<Client> chosen = client;
  if (invocation.extra.get(keeps_clients_field) != Value(true))
    addressed_clients.erase(addressed_clients.lower_bound(kept), addressed_clients.end());
  return chosen;
}

void LiveWorld::Impl::prepare_clients() {
  const std::size_t workers = std::min(options.concurrency, options.most_prepared);
  const auto waiting = std::make_shared<std::size_t>(workers);
  for (std::size_t worker = 0; worker < workers; ++worker) {
    client_of(static_cast<Process>(worker), slots[worker]);
    asio::co_spawn(context, prepare(slots[worker].client), [waiting](const std::exception_ptr&) { --*waiting; });
  }
  while (*waiting > 0 && !options.stops_preparing()) context.run_one_for(std::chrono::milliseconds(50));
  if (*waiting > 0) slots.clear();  // a client takes one call at a time
  origin = Clock::now();
}

void LiveWorld::Impl::answer(std::uint64_t number, Event completion) {
  const auto answered = pending.extract(number);
  if (!answered) return;
  const Event& asked = answered.mapped().invocation;
  // The contract of Client, checked where it enters: a wrong completion would be recorded as another operation's.
  const bool kept = completion.type != EventType::invoke && completion.process == asked.process &&
                    completion.f == asked.f && completion.key == asked.key;
  if (!kept) completion = refused(asked, "the client answered a different operation");
  if (completion.node().is_null()) {
    const std::size_t worker = static_cast<std::size_t>(asked.process) % options.concurrency;
    completion = completion.with(
        "node", is_addressed(asked) ? asked.extra.get(addressee_field) : Value(nodes[worker % nodes.size()]));
  }
  completion.time = no_time;
  if (has_padded) completion.value = unpadded(completion.value);
  completions.push_back(masker.masked(std::move(completion)));
}

void LiveWorld::Impl::abandon(std::uint64_t number, const std::string& why) {
  const auto found = pending.find(number);
  if (found == pending.end()) return;
  const Event& invocation = found->second.invocation;
  if (is_addressed(invocation)) addressed_clients.erase(addressed_client_of(invocation.process));
  answer(number, refused(invocation, why));
}

// One timer serves all operations: setting and cancelling one for each costs a turn of the loop.
void LiveWorld::Impl::watch() {
  if (pending.empty() || std::exchange(is_watching, true)) return;
  first_deadline.expires_at(pending.begin()->second.deadline);
  first_deadline.async_wait([this](const boost::system::error_code& error) {
    if (error) return;
    while (!pending.empty() && pending.begin()->second.deadline <= Clock::now())
      abandon(pending.begin()->first, "not done within " + to_text(options.operation_limit) + "; abandoned");
    is_watching = false;
    watch();
  });
}

void LiveWorld::Impl::start(const Event& invocation) {
  const std::shared_ptr<Client> client = client_for(invocation);
  masker.note(invocation);
  const std::uint64_t number = ++last_number;
  pending.emplace_hint(pending.end(), number, Pending{invocation, Clock::now() + options.operation_limit});
  watch();
  const Value& own_size = invocation.extra.get(value_size_field);
  const std::size_t size = own_size.is_integer() ? static_cast<std::size_t>(own_size.as_integer()) : options.value_size;
  Event sent = invocation;
  if (size > 0) sent.value = padded(sent.f, sent.value, size);
  has_padded = has_padded || size > 0;
  asio::co_spawn(
      context, perform(client, std::move(sent)), [this, number](const std::exception_ptr& thrown, Event completion) {
        thrown ? abandon(number, "the client threw: " + what(thrown)) : answer(number, std::move(completion));
      });
}

void LiveWorld::Impl::begin_burst(const Event& completion) {
  const auto fault = fault_of_note(completion.value);
  const auto load = fault ? load_of(fault.value()) : std::nullopt;
  if (!load || load->pattern != action::Load::Pattern::burst || !options.burst_write) return;
  asio::co_spawn(context, send_burst(*load, fault.value().nodes.front()), [](const std::exception_ptr&) {});
}

// The writes are not awaited, and their answers are dropped. They leave in small groups: otherwise the first would wait until
// all had connected, and a leader that is cut off steps down sooner than that.
asio::awaitable<void> LiveWorld::Impl::send_burst(action::Load load, NodeName node) {
  constexpr std::uint64_t group = 16;
  asio::steady_timer pause(context);
  const auto worker = static_cast<std::size_t>(std::ranges::find(nodes, node) - nodes.begin());
  for (std::uint64_t n = 0; n < load.writes; ++n) {
    if (n > 0 && n % group == 0) {
      pause.expires_after(std::chrono::milliseconds(3));
      co_await pause.async_wait(asio::use_awaitable);
    }
    const Invocation write = options.burst_write(burst_writes++, load.bytes);
    const Event invocation{
        .process = static_cast<Process>(worker), .f = write.f, .key = write.key, .value = write.value};
    const std::shared_ptr<Client> client = target.open_extra_client(context.get_executor(), invocation.process, node);
    asio::co_spawn(context, perform(client, invocation), [](const std::exception_ptr&, const Event&) {});
  }
}

void LiveWorld::Impl::close() {
  nemesis.reset();
  addressed_clients.clear();
  slots.clear();
}

Result<std::unique_ptr<LiveWorld>> LiveWorld::open(Target& target, LiveWorldOptions options) {
  FL_ASSERT(options.concurrency > 0);
  auto impl = std::make_unique<Impl>(target, options);
  if (impl->nodes.empty()) return Error::environment("the system under test has no nodes");
  auto opened = impl->open();
  auto world = std::unique_ptr<LiveWorld>(new LiveWorld(std::move(impl)));
  if (!opened) return opened.error();
  if (options.stops_preparing) world->impl_->prepare_clients();
  if (const auto& events = world->impl_->options.events)
    events->open([it = world.get()] { return it->now(); }, [it = world.get()] { it->interrupt(); });
  return world;
}

LiveWorld::LiveWorld(std::unique_ptr<Impl> impl) : impl_(std::move(impl)) {}

LiveWorld::~LiveWorld() {
  if (impl_->options.events) impl_->options.events->close();
  impl_->close();
  const Descriptor home = std::move(impl_->home);
  impl_.reset();
  if (home) ::setns(home.get(), CLONE_NEWNET);  // fails without root, when the thread never left it
}

Instant LiveWorld::now() const { return Instant(std::chrono::duration_cast<Duration>(Clock::now() - impl_->origin)); }

void LiveWorld::dispatch(const Event& invocation) {
  if (invocation.process != nemesis_process) {
    FL_ASSERT(invocation.process >= 0);
    return impl_->start(invocation);
  }
  impl_->nemesis->submit(invocation);
}

std::optional<Event> LiveWorld::next_completion(Instant until) {
  Impl& world = *impl_;
  // Far enough for any run, near enough to be added to the origin.
  constexpr auto farthest = Instant(std::chrono::hours(24 * 365));
  const auto deadline = world.origin + std::min(until, farthest).time_since_epoch();
  constexpr int most_handlers = 100000;  // a coroutine that never waits must not keep us here
  for (int handlers = 0; handlers < most_handlers; ++handlers) {
    world.collect();
    if (!world.completions.empty()) {
      Event completion = std::move(world.completions.front());
      world.completions.pop_front();
      completion.time = now();
      return completion;
    }
    if (world.interrupted.exchange(false)) return std::nullopt;
    // What is ready runs even when the deadline has passed: the caller may only be looking.
    if (world.context.poll_one() > 0) continue;
    if (Clock::now() >= deadline) return std::nullopt;
    world.context.run_one_until(deadline);
  }
  return std::nullopt;
}

void LiveWorld::interrupt() {
  const int error = errno;
  impl_->interrupted = true;
  ring(impl_->bell.get());
  errno = error;
}

}  // namespace faultline::live
