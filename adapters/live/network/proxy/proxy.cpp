#include "proxy.hpp"

#include <boost/asio/as_tuple.hpp>
#include <boost/asio/awaitable.hpp>
#include <boost/asio/co_spawn.hpp>
#include <boost/asio/detached.hpp>
#include <boost/asio/executor_work_guard.hpp>
#include <boost/asio/ip/tcp.hpp>
#include <boost/asio/post.hpp>
#include <boost/asio/steady_timer.hpp>
#include <boost/asio/use_awaitable.hpp>

#include <sys/resource.h>
#include <unistd.h>

#include <algorithm>
#include <array>
#include <future>
#include <map>
#include <optional>
#include <span>

#include "adapters/live/procfs/procfs.hpp"
#include "bypass.hpp"
#include "gated_connection.hpp"
#include "local/spawn.hpp"
#include "network/sounding.hpp"
#include "socket_owner.hpp"
#include "stream.hpp"
#include "tcp_state.hpp"

namespace faultline::live {

namespace asio = boost::asio;
using asio::ip::tcp;
using boost::system::error_code;

namespace {

constexpr auto token = asio::as_tuple(asio::use_awaitable);
constexpr std::size_t chunk_bytes = 64 * 1024;
constexpr auto connect_limit = std::chrono::seconds(5);
constexpr auto attribution_limit = std::chrono::seconds(2);
constexpr std::chrono::milliseconds first_look_again(10);  // then twice as long each time
constexpr std::size_t under_way_most = 4U << 20U;          // of one direction of a connection
constexpr std::uint32_t client_network = (127U << 24U) | (64U << 16U);
constexpr std::uint32_t client_bits = 22;
constexpr std::size_t most_connections_of_a_link = 256;  // behind the suite's gate

// One thread stands in for the whole network, and competes with several for each node. Only root may prefer it.
void prefer_this_thread() {
  const auto thread = static_cast<id_t>(::gettid());
  ::setpriority(PRIO_PROCESS, thread, ::getpriority(PRIO_PROCESS, thread) - 10);
}

struct Probe {
  std::size_t from;
  std::uint16_t target;
};

struct ProbeFramer final : Framer {
  FrameLook look(std::string_view bytes) override { return {.size = bytes.size() < probe_bytes ? 0 : probe_bytes}; }
};

struct Connection {
  explicit Connection(tcp::socket accepted) : source(std::move(accepted)), target(source.get_executor()) {}
  tcp::socket source;
  tcp::socket target;
  std::size_t from = 0;  // a node, or behind the nodes a client
  std::size_t to = 0;
  bool is_probe = false;
  bool counted_cut = false;
  std::unique_ptr<Stream> forth, back;  // between nodes, once it is known whose it is
  std::unique_ptr<GatedConnection> gated;
  bool is_broken = false;  // one direction of a gated connection delivers nothing more
  bool is_half_closed = false;
};

using ConnectionPointer = std::shared_ptr<Connection>;

}  // namespace

struct Proxy::Core {
  Core(std::vector<std::uint16_t> ports, std::vector<std::uint16_t> client_ports, MakeFramer framer)
      : make_framer(std::move(framer)),
        targets(std::move(ports)),
        clients(std::move(client_ports)),
        processes(targets.size(), 0),
        opened(context) {
    opened.expires_at(asio::steady_timer::time_point::max());
    const Rng rng(targets.size());
    for (std::size_t i = 0; i < targets.size() * targets.size(); ++i)
      links.push_back(std::make_unique<Link>(rng.fork(i)));
  }

  // Before the context, whose coroutines hold on to them until it goes.
  std::vector<std::unique_ptr<Link>> links;  // from * nodes + to
  MakeFramer make_framer;
  asio::io_context context{1};
  asio::executor_work_guard<asio::io_context::executor_type> work{context.get_executor()};
  std::vector<std::uint16_t> targets;
  std::vector<std::uint16_t> clients;
  std::vector<pid_t> processes;
  std::vector<std::shared_ptr<tcp::acceptor>> listeners;
  std::map<std::uint16_t, Probe> probes;  // by source port
  SocketFinder sockets;
  BypassDetector bypasses{targets};
  Pairs closed;
  Pairs closed_to_clients;
  using LinkIndex = std::pair<std::size_t, std::size_t>;
  std::map<LinkIndex, FrameWatches> watches;
  std::map<LinkIndex, std::vector<std::function<bool()>>>
      holders;                // links on which nothing follows, as long as one says so
  asio::steady_timer opened;  // cancelled when a gate opens: wakes everybody who waits for one
  std::vector<std::weak_ptr<Connection>> connections;
  ProxyCounters counts;
  std::atomic<pid_t>* hidden_process = nullptr;
  std::optional<Interception> interception;
  Gate* suite_gate = nullptr;
  std::vector<NodeName> names;  // with that gate, as are the next three
  std::size_t most_connections = 0;
  std::uint64_t gated_connections = 0;
  StreamRequests stream_requests;

  [[nodiscard]] bool is_closed(std::size_t from, std::size_t to) const {
    const std::size_t nodes = targets.size();
    if (from >= nodes) return closed_to_clients.contains({from - nodes, to});
    return to >= nodes ? closed_to_clients.contains({to - nodes, from}) : closed.contains({from, to});
  }
  [[nodiscard]] bool is_cut(const Connection& c) const { return is_closed(c.from, c.to) || is_closed(c.to, c.from); }
  void count_cut(Connection& connection);
  void gates_changed();
  void set_faults(const std::map<std::pair<std::size_t, std::size_t>, LinkFaults>& faults);
  void open_streams(Connection& connection);
  Result<std::uint16_t> listen(std::size_t index);
  std::optional<tcp::endpoint> intercept(Connection& connection) const;
  bool make_room(std::size_t from, std::size_t to);
  bool admit(const ConnectionPointer& connection, std::uint16_t port);
  [[nodiscard]] std::optional<std::size_t> owner(std::uint64_t inode) const;
  void look_for_hidden_process() const;

  asio::awaitable<void> accept_loop(std::size_t node);
  asio::awaitable<void> serve(ConnectionPointer connection);
  asio::awaitable<std::optional<std::uint16_t>> attribute(ConnectionPointer connection);
  asio::awaitable<void> wait_for_gates(std::size_t from, std::size_t to, bool both);
  asio::awaitable<bool> connect(ConnectionPointer connection, tcp::endpoint target);
  asio::awaitable<void> pump(ConnectionPointer connection, bool forth);
  asio::awaitable<void> end_stream(ConnectionPointer connection, bool forth, error_code reason);
  asio::awaitable<bool> forward_gated(ConnectionPointer connection, bool forth, std::span<const char> bytes);
  asio::awaitable<error_code> forward(ConnectionPointer connection, bool forth, std::span<const char> bytes);
  asio::awaitable<error_code> pass(ConnectionPointer connection, bool forth, std::span<Parcel> parcels);
  asio::awaitable<void> wait_until_free(LinkIndex link);
  asio::awaitable<error_code> pass_watched(ConnectionPointer connection, bool forth, std::vector<Parcel> parcels);
  asio::awaitable<void> drain(ConnectionPointer connection, bool forth);
  void enter_lane(const ConnectionPointer& connection, bool forth, std::span<Parcel> parcels);
  asio::awaitable<error_code> deliver(ConnectionPointer connection, bool forth, std::span<const char> bytes);
};

void Proxy::Core::count_cut(Connection& connection) {
  if (!connection.counted_cut && !connection.is_probe) ++counts.cut_connections;
  if (!connection.is_probe) bypasses.link_held({connection.from, connection.to});
  connection.counted_cut = true;
}

void Proxy::Core::gates_changed() {
  std::erase_if(connections, [](const auto& connection) { return connection.expired(); });
  for (const auto& weak : connections) {
    if (const auto connection = weak.lock()) {
      connection->counted_cut = connection->counted_cut && is_cut(*connection);
      if (is_cut(*connection)) count_cut(*connection);
    }
  }
  opened.cancel();
}

void Proxy::Core::set_faults(const std::map<std::pair<std::size_t, std::size_t>, LinkFaults>& faults) {
  for (std::size_t i = 0; i < links.size(); ++i) {
    const auto found = faults.find({i / targets.size(), i % targets.size()});
    links[i]->set(found == faults.end() ? LinkFaults() : found->second);
  }
  for (const auto& weak : connections) {
    const auto connection = weak.lock();
    if (!connection || !connection->forth) continue;
    connection->forth->wake.cancel();
    connection->back->wake.cancel();
  }
}

void Proxy::Core::open_streams(Connection& connection) {
  const std::size_t nodes = targets.size();
  if (connection.from >= nodes || interception) return;
  const auto framer = [&]() -> std::unique_ptr<Framer> {
    if (connection.is_probe) return std::make_unique<ProbeFramer>();
    return make_framer ? make_framer() : nullptr;
  };
  connection.forth = std::make_unique<Stream>(context, *links[connection.from * nodes + connection.to], framer());
  connection.back = std::make_unique<Stream>(context, *links[connection.to * nodes + connection.from], framer());
}

std::optional<std::size_t> Proxy::Core::owner(std::uint64_t inode) const {
  if (const auto node = daemon_that_owns(processes, inode)) return node;
  for (const pid_t command : processes_with_environment(command_variable + ("=" + std::to_string(::getpid())))) {
    if (owns_socket(command, inode)) return targets.size() + (1U << client_bits);  // a client that no cut names
  }
  return std::nullopt;
}

void Proxy::Core::look_for_hidden_process() const {
  if (hidden_process == nullptr || interception) return;
  for (const pid_t daemon : processes) {
    if (const pid_t hidden = daemon > 0 ? hidden_in_family_of(daemon) : 0; hidden != 0) *hidden_process = hidden;
  }
}

Result<std::uint16_t> Proxy::Core::listen(std::size_t index) {
  if (interception) {
    auto socket = interception->listen(index);
    if (!socket) return socket.error();
    listeners.push_back(std::make_shared<tcp::acceptor>(context, tcp::v4(), socket.value().release()));
  } else {
    listeners.push_back(std::make_shared<tcp::acceptor>(context, tcp::endpoint(asio::ip::address_v4::loopback(), 0)));
  }
  asio::co_spawn(context, accept_loop(index), asio::detached);
  return listeners.back()->local_endpoint().port();
}

// Where a redirected connection was going. Sets its receiver, and opens the socket that leads there.
std::optional<tcp::endpoint> Proxy::Core::intercept(Connection& connection) const {
  const auto destination = interception->destination_of(connection.source.native_handle());
  Descriptor socket = interception->open_socket(connection.from);
  if (!destination || !socket) return std::nullopt;
  error_code error;
  connection.target.assign(tcp::v4(), socket.get(), error);
  if (error) return std::nullopt;
  (void)socket.release();
  connection.to = destination->node;
  return tcp::endpoint(asio::ip::address_v4(destination->address), destination->port);
}

// At a bound, resets the connection that has been idle longest: a system that never closes any must still get new ones.
// False if a message waits on each. A kept request holds its descriptors, however long ago its sender gave up.
bool Proxy::Core::make_room(std::size_t from, std::size_t to) {
  std::erase_if(connections, [](const auto& connection) { return connection.expired(); });
  if (connections.size() < std::min(most_connections, most_connections_of_a_link)) return true;
  std::vector<Connection*> all, of_link;
  for (const auto& weak : connections) {
    Connection* connection = weak.lock().get();
    if (!connection->gated || !connection->source.is_open()) continue;
    all.push_back(connection);
    if (connection->from == from && connection->to == to) of_link.push_back(connection);
  }
  const bool is_link_full = of_link.size() >= most_connections_of_a_link;
  if (!is_link_full && all.size() < most_connections) return true;
  const auto idle_since = [](const Connection* connection) { return connection->gated->idle_since(); };
  Connection* oldest = std::ranges::min(is_link_full ? of_link : all, {}, idle_since);
  if (idle_since(oldest) == Instant::max()) return false;
  abort_connection(oldest->source);
  abort_connection(oldest->target);
  return true;
}

bool Proxy::Core::admit(const ConnectionPointer& connection, std::uint16_t port) {
  const std::size_t from = connection->from, to = connection->to;
  if (suite_gate != nullptr && from < names.size() && from != to && !connection->is_probe) {
    if (!make_room(from, to)) return false;
    suite::GatedMessage request{.from = names[from], .to = names[to], .connection = ++gated_connections};
    connection->gated = std::make_unique<GatedConnection>(context, *suite_gate, std::move(request), port,
                                                          Handshakes(stream_requests, make_framer));
  }
  connections.push_back(connection);
  open_streams(*connection);
  return true;
}

// Waits for connections until the proxy stops and closes the listener.
asio::awaitable<void> Proxy::Core::accept_loop(std::size_t node) {
  const auto listener = listeners[node];
  while (listener->is_open()) {
    auto [error, socket] = co_await listener->async_accept(token);
    if (error == asio::error::operation_aborted) co_return;
    if (error) {  // out of descriptors, say: give others time to close some
      asio::steady_timer pause(context, std::chrono::milliseconds(50));
      co_await pause.async_wait(token);
      continue;
    }
    if (suite_gate != nullptr) suite_gate->note_accepted(time_since_data(socket), steady_now());
    auto connection = std::make_shared<Connection>(std::move(socket));
    connection->to = node % targets.size();
    if (node >= targets.size()) connection->from = targets.size();  // a client's
    if (interception) connection->from = node;
    asio::co_spawn(context, serve(std::move(connection)), asio::detached);
  }
}

// Whose connection it is, into connection->from, and the port it should be led to; nullopt: nobody's.
asio::awaitable<std::optional<std::uint16_t>> Proxy::Core::attribute(ConnectionPointer connection) {
  error_code error;
  const auto remote = connection->source.remote_endpoint(error);
  const auto local = connection->source.local_endpoint(error);
  if (error) co_return std::nullopt;
  if (connection->from >= targets.size()) {
    const std::uint32_t address = remote.address().to_v4().to_uint();
    const bool is_known = address >> client_bits == client_network >> client_bits;
    connection->from += is_known ? address - client_network - 1 : (1U << client_bits);
    co_return clients[connection->to];
  }
  if (const auto probe = probes.extract(remote.port()); !probe.empty()) {
    connection->from = probe.mapped().from;
    connection->is_probe = true;
    co_return probe.mapped().target;
  }
  const auto until = std::chrono::steady_clock::now() + attribution_limit;
  asio::steady_timer pause(context);
  std::chrono::milliseconds interval = first_look_again;
  // A daemon may connect before the harness has heard of its pid.
  while (std::chrono::steady_clock::now() < until) {
    const auto inode = sockets.inode(remote.port(), local.port());
    if (!inode) break;  // the opener has closed it
    if (const auto node = owner(*inode)) {
      connection->from = *node;
      co_return targets[connection->to];
    }
    pause.expires_after(interval);
    interval *= 2;
    co_await pause.async_wait(token);
  }
  const bool was_open_without_owner = interval > first_look_again;
  if (was_open_without_owner) look_for_hidden_process();
  co_return std::nullopt;
}

// Bounded by heal and by the end of the proxy, which are what it waits for.
asio::awaitable<void> Proxy::Core::wait_for_gates(std::size_t from, std::size_t to, bool both) {
  while (is_closed(from, to) || (both && is_closed(to, from))) co_await opened.async_wait(token);
}

asio::awaitable<bool> Proxy::Core::connect(ConnectionPointer connection, tcp::endpoint target) {
  asio::steady_timer deadline(context, connect_limit);
  deadline.async_wait([connection](error_code cancelled) {
    if (!cancelled) abort_connection(connection->target);
  });
  const auto [error] = co_await connection->target.async_connect(target, token);
  error_code ignored;
  if (!interception) bypasses.proxy_connected(connection->to, connection->target.local_endpoint(ignored).port());
  if (error) co_return false;
  connection->source.set_option(tcp::no_delay(true), ignored);
  connection->target.set_option(tcp::no_delay(true), ignored);
  connection->source.non_blocking(true, ignored);
  connection->target.non_blocking(true, ignored);
  co_return true;
}

asio::awaitable<void> Proxy::Core::serve(ConnectionPointer connection) {
  std::optional<tcp::endpoint> target;
  if (interception) {
    target = intercept(*connection);
  } else if (const auto port = co_await attribute(connection)) {
    target.emplace(asio::ip::address_v4::loopback(), *port);
  }
  if (!target) ++counts.unattributed_connections;
  if (!target || !admit(connection, target->port())) co_return abort_connection(connection->source);
  if (connection->gated) co_await connection->gated->await_admission();
  if (is_cut(*connection)) {
    count_cut(*connection);
    co_await wait_for_gates(connection->from, connection->to, true);
    if (gave_up(connection->source)) co_return abort_connection(connection->source);
  }
  if (!co_await connect(connection, *target)) co_return abort_connection(connection->source);
  asio::co_spawn(context, pump(connection, true), asio::detached);
  asio::co_spawn(context, pump(connection, false), asio::detached);
}

// Writes only while the gate is open. Readiness is awaited and the write itself is synchronous, so that no byte moves between a gate's
// closing and the look at it.
asio::awaitable<error_code> Proxy::Core::deliver(ConnectionPointer connection, bool forth,
                                                 std::span<const char> bytes) {
  auto& to = forth ? connection->target : connection->source;
  const std::size_t i = forth ? connection->from : connection->to;
  const std::size_t j = forth ? connection->to : connection->from;
  while (!bytes.empty()) {
    if (is_closed(i, j)) {
      const auto held = static_cast<std::int64_t>(bytes.size());
      counts.held_bytes += held;
      counts.held_chunks += 1;
      counts.held_now += held;
      co_await wait_for_gates(i, j, false);
      counts.held_now -= held;
    }
    error_code error;
    const std::size_t n = to.write_some(asio::buffer(bytes.data(), bytes.size()), error);
    bytes = bytes.subspan(n);
    if (error == asio::error::would_block) {
      auto [waited] = co_await to.async_wait(tcp::socket::wait_write, token);
      error = waited;
    }
    if (error) co_return error;
  }
  co_return error_code();
}

// Empties the lane of one direction, at the times its link wants; ends when it is empty.
asio::awaitable<void> Proxy::Core::drain(ConnectionPointer connection, bool forth) {
  Stream& stream = forth ? *connection->forth : *connection->back;
  auto& from = forth ? connection->source : connection->target;
  error_code broken;
  while (!stream.lane.empty()) {
    for (const Parcel& parcel : stream.lane.take(steady_now())) {
      // The rest of a broken connection is nobody's.
      if (!broken) broken = co_await deliver(connection, forth, std::span<const char>(parcel.bytes));
    }
    stream.moved.cancel();
    const auto next = stream.lane.next(steady_now());
    if (broken || stream.lane.empty()) break;
    const auto at = asio::steady_timer::time_point(
        std::chrono::duration_cast<asio::steady_timer::duration>(next.value_or(Instant::max()).time_since_epoch()));
    stream.wake.expires_at(at);
    co_await stream.wake.async_wait(token);
  }
  stream.draining = false;
  stream.moved.cancel();
  if (!broken) co_return;
  co_await wait_for_gates(forth ? connection->to : connection->from, forth ? connection->from : connection->to, false);
  abort_connection(from);
}

void Proxy::Core::enter_lane(const ConnectionPointer& connection, bool forth, std::span<Parcel> parcels) {
  Stream& stream = forth ? *connection->forth : *connection->back;
  for (Parcel& parcel : parcels) (void)stream.lane.send(steady_now(), std::move(parcel));
  stream.wake.cancel();
  if (stream.draining || stream.lane.empty()) return;
  stream.draining = true;
  asio::co_spawn(context, drain(connection, forth), asio::detached);
}

// What was read, to the other end or into the lane.
asio::awaitable<error_code> Proxy::Core::forward(ConnectionPointer connection, bool forth,
                                                 std::span<const char> bytes) {
  if (!connection->forth) co_return co_await deliver(connection, forth, bytes);
  Stream& stream = forth ? *connection->forth : *connection->back;
  const bool is_free = stream.link.is_clear() && !stream.draining;
  if (is_free && stream.cutter.is_opaque()) co_return co_await deliver(connection, forth, bytes);
  auto parcels = stream.cutter.cut(bytes);
  if (!watches.empty() || !holders.empty()) co_return co_await pass_watched(connection, forth, std::move(parcels));
  co_return co_await pass(connection, forth, parcels);
}

asio::awaitable<error_code> Proxy::Core::pass(ConnectionPointer connection, bool forth, std::span<Parcel> parcels) {
  Stream& stream = forth ? *connection->forth : *connection->back;
  if (stream.link.is_clear() && !stream.draining) {
    std::string whole;
    for (const Parcel& parcel : parcels) whole += parcel.bytes;
    co_return co_await deliver(connection, forth, std::span<const char>(whole));
  }
  enter_lane(connection, forth, parcels);
  while (stream.draining && stream.lane.bytes() > under_way_most) co_await stream.moved.async_wait(token);
  co_return error_code();
}

// Bounded by those who hold it.
asio::awaitable<void> Proxy::Core::wait_until_free(LinkIndex link) {
  asio::steady_timer pause(context);
  for (auto found = holders.find(link); found != holders.end(); found = holders.find(link)) {
    std::erase_if(found->second, [](const auto& holds) { return !holds(); });
    if (found->second.empty()) {
      holders.erase(found);
      co_return;
    }
    pause.expires_after(std::chrono::milliseconds(1));
    co_await pause.async_wait(token);
  }
}

// A frame that somebody waits for goes on its way; what follows waits as long as it is told to.
asio::awaitable<error_code> Proxy::Core::pass_watched(ConnectionPointer connection, bool forth,
                                                      std::vector<Parcel> parcels) {
  const Stream& stream = forth ? *connection->forth : *connection->back;
  const std::pair link(forth ? connection->from : connection->to, forth ? connection->to : connection->from);
  std::span<Parcel> rest(parcels);
  co_await wait_until_free(link);
  for (std::size_t i = 0; i < rest.size();) {
    const auto watched = watches.find(link);
    if (watched == watches.end()) break;
    const auto met = watched->second.meet(stream.cutter.name(rest[i].bytes));
    if (watched->second.empty()) watches.erase(watched);
    ++i;
    if (met.empty()) continue;
    if (const error_code error = co_await pass(connection, forth, rest.first(i))) co_return error;
    rest = rest.subspan(i);
    i = 0;
    for (const FrameWatch& watch : met) {
      watch.seen();
      if (watch.holds) holders[link].push_back(watch.holds);
    }
    co_await wait_until_free(link);
  }
  co_return co_await pass(connection, forth, rest);
}

// False if the message was lost, or its receiver is gone.
asio::awaitable<bool> Proxy::Core::forward_gated(ConnectionPointer connection, bool forth,
                                                 std::span<const char> bytes) {
  GatedConnection& gated = *connection->gated;
  const std::size_t handshake = gated.read(forth, {bytes.data(), bytes.size()});
  const bool has_message = handshake < bytes.size();
  if (has_message && suite_gate->is_engaged()) {
    if (handshake > 0) {
      if (co_await forward(connection, forth, bytes.first(handshake))) co_return false;
      bytes = bytes.subspan(handshake);
    }
    // Only the opener of a connection would replace it.
    const auto reset_sender = forth ? deferred_abort({connection, &connection->source}) : nullptr;
    if (!co_await gated.await_fate(forth, bytes.size(), reset_sender)) {
      co_await gated.delay_end(forth);
      abort_connection(forth ? connection->target : connection->source);
      co_return false;
    }
  }
  gated.delivered(forth, has_message);
  const error_code error = co_await forward(connection, forth, bytes);
  co_return !error;
}

// Passes on an end of stream or a reset, behind all that is under way.
asio::awaitable<void> Proxy::Core::end_stream(ConnectionPointer connection, bool forth, error_code reason) {
  auto& to = forth ? connection->target : connection->source;
  if (Stream* stream = forth ? connection->forth.get() : connection->back.get(); stream != nullptr) {
    auto rest = stream->cutter.rest();
    enter_lane(connection, forth, rest);
    while (stream->draining) co_await stream->moved.async_wait(token);
  }
  if (connection->gated) connection->gated->ended(forth);
  if (connection->gated) co_await connection->gated->delay_end(forth);
  co_await wait_for_gates(forth ? connection->from : connection->to, forth ? connection->to : connection->from, false);
  connection->is_half_closed = true;
  if (reason != asio::error::eof || connection->is_broken) co_return abort_connection(to);
  error_code ignored;
  to.shutdown(tcp::socket::shutdown_send, ignored);
}

// One direction of a connection, until it ends: idle reads last as long as the two ends want, at most until the proxy stops.
asio::awaitable<void> Proxy::Core::pump(ConnectionPointer connection, bool forth) {
  auto& from = forth ? connection->source : connection->target;
  const auto chunk = std::make_unique_for_overwrite<std::array<char, chunk_bytes>>();
  for (bool is_delivered = true; is_delivered;) {
    auto [read_error, n] = co_await from.async_read_some(asio::buffer(*chunk), token);
    if (read_error) co_return co_await end_stream(connection, forth, read_error);
    const std::span<const char> bytes(chunk->data(), n);
    if (connection->gated) {
      is_delivered = co_await forward_gated(connection, forth, bytes);
    } else {
      const error_code error = co_await forward(connection, forth, bytes);
      is_delivered = !error;
    }
  }
  if (connection->gated && !connection->is_half_closed && !connection->is_broken) {
    // The other direction delivers what it has, finds its socket dead, and resets this one. The sender must not block meanwhile.
    connection->is_broken = true;
    for (;;) {
      const auto discarded = co_await from.async_read_some(asio::buffer(*chunk), token);
      if (std::get<error_code>(discarded)) co_return connection->gated->ended(forth);
    }
  }
  // The news that the receiver is gone travels the other way.
  co_await wait_for_gates(forth ? connection->to : connection->from, forth ? connection->from : connection->to, false);
  abort_connection(from);
}

Proxy::Proxy(std::vector<std::uint16_t> targets, std::vector<std::uint16_t> clients, MakeFramer framer)
    : targets_(std::move(targets)), clients_(std::move(clients)), framer_(std::move(framer)) {
  FL_ASSERT(clients_.empty() || clients_.size() == targets_.size());
}

Proxy::Proxy(Interception interception, MakeFramer framer)
    : targets_(interception.size()), framer_(std::move(framer)), interception_(std::move(interception)) {}

Proxy::~Proxy() { stop(); }

void Proxy::submit_to(Gate& gate, std::vector<NodeName> names) {
  FL_ASSERT(!core_);
  gate_ = &gate;
  names_ = std::move(names);
}

Result<std::vector<std::uint16_t>> Proxy::start() {
  FL_ASSERT(!core_);
  core_ = std::make_unique<Core>(targets_, clients_, framer_);
  core_->interception = std::exchange(interception_, std::nullopt);
  core_->suite_gate = gate_;
  core_->names = names_;
  core_->hidden_process = hidden_process_;
  if (gate_ != nullptr) core_->most_connections = affordable_connections();
  std::vector<std::uint16_t> ports;
  try {
    for (std::size_t node = 0; node < targets_.size() + clients_.size(); ++node) {
      const auto port = core_->listen(node);
      if (!port) return port.error();
      ports.push_back(port.value());
    }
    thread_ = std::thread([core = core_.get()] {
      if (core->suite_gate != nullptr) prefer_this_thread();
      core->context.run();
    });
  } catch (const boost::system::system_error& e) {  // whose what() names a source file of the library
    return Error::environment("cannot start the fault proxy: " + e.code().message());
  } catch (const std::exception& e) {
    return Error::environment(std::string("cannot start the fault proxy: ") + e.what());
  }
  return ports;
}

void Proxy::stop() {
  if (!core_) return;
  core_->context.stop();
  if (thread_.joinable()) thread_.join();
  if (gate_ != nullptr) gate_->release();  // no waiting message may outlive its connection
  core_.reset();
}

Result<void> Proxy::run(std::function<void(Core&)> work) {
  if (!core_) return Error::environment("the fault proxy is not running");
  auto done = std::make_shared<std::promise<void>>();
  auto future = done->get_future();
  asio::post(core_->context, [core = core_.get(), work = std::move(work), done] {
    work(*core);
    done->set_value();
  });
  constexpr auto limit = std::chrono::seconds(10);
  if (future.wait_for(limit) == std::future_status::ready) return {};
  return Error::environment("the fault proxy did not answer within 10 s",
                            "the machine is overloaded: use fewer nodes or clients");
}

Result<void> Proxy::set_process(std::size_t node, pid_t group) {
  return run([node, group](Core& core) { core.processes[node] = group; });
}

Result<void> Proxy::set_closed(Pairs closed) {
  auto sockets = closed.empty() ? std::vector<LoopbackSocket>() : sockets_at(targets_);
  return run([closed = std::move(closed), sockets = std::move(sockets)](Core& core) {
    if (core.closed.empty()) core.bypasses.partition_begins(sockets);
    core.closed = closed;
    core.gates_changed();
  });
}

std::optional<std::pair<std::size_t, std::size_t>> Proxy::find_bypass(Pairs cut, bool only_peers_connect) {
  const auto found = std::make_shared<std::optional<BypassDetector::Link>>();
  const auto asked = run([found, cut = std::move(cut), sockets = sockets_at(targets_), only_peers_connect](Core& core) {
    *found = core.bypasses.find(sockets, cut, std::bind_front(&Core::owner, &core), only_peers_connect);
  });
  return asked ? *found : std::nullopt;
}

Result<void> Proxy::set_cut_clients(Pairs cut) {
  return run([cut = std::move(cut)](Core& core) {
    core.closed_to_clients = cut;
    core.gates_changed();
  });
}

Result<void> Proxy::set_faults(std::map<std::pair<std::size_t, std::size_t>, LinkFaults> faults) {
  return run([faults = std::move(faults)](Core& core) { core.set_faults(faults); });
}

Result<void> Proxy::set_watches(std::map<std::pair<std::size_t, std::size_t>, std::vector<FrameWatch>> watches) {
  return run([watches = std::move(watches)](Core& core) {
    core.watches.clear();
    for (const auto& [link, frames] : watches) core.watches.emplace(link, frames);
  });
}

std::string Proxy::client_address(std::size_t worker) {
  const std::size_t below = (std::size_t{1} << client_bits) - 2;
  return asio::ip::address_v4(client_network + 1 + static_cast<std::uint32_t>(worker % below)).to_string();
}

Result<void> Proxy::expect_probe(std::uint16_t source_port, std::size_t from, std::uint16_t target) {
  return run([=](Core& core) { core.probes[source_port] = {from, target}; });
}

Result<ProxyCounters> Proxy::counters() {
  auto counts = std::make_shared<ProxyCounters>();
  auto asked = run([counts](Core& core) {
    *counts = core.counts;
    for (const auto& link : core.links) counts->traffic += link->counters;
  });
  if (!asked) return asked.error();
  return *counts;
}

}  // namespace faultline::live
