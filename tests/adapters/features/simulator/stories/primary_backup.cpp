#include "primary_backup.hpp"

#include <fmt/format.h>

namespace faultline::sim::stories {
namespace {

constexpr NodeIndex primary = 0;
constexpr Duration ping_interval = std::chrono::milliseconds(25);

struct Entry {
  Value value = {};
  std::int64_t version = 0;
  RequestId writer = 0;
};

// Frames carry only the number of one of these.
struct Message {
  enum class Kind : std::uint8_t { ping, request, copy, answer };

  Kind kind = Kind::ping;
  Instant sent = {};
  RequestId id = 0;
  Event invocation = {};
  bool is_compared = false;  // a backup has evaluated the cas
  Connection client = {};
  Entry entry = {};
  bool is_refused = false;
};

struct Store final : WatchedSystem {
  Store(std::size_t size, Bug planted, bool with_versions, Truth& kept)
      : nodes(size), bug(planted), reports_versions(with_versions), truth(kept) {}

  Result<std::unique_ptr<Daemon>> boot(Surroundings& surroundings) override;
  std::unique_ptr<Client> client(Process process, ClientSurroundings& surroundings) override;
  void attach(SimWorld& attached) override { world = &attached; }

  std::string post(Message message) {
    messages.push_back(std::move(message));
    return std::to_string(messages.size() - 1);
  }
  [[nodiscard]] Message open(const std::string& bytes) const { return messages.at(std::stoul(bytes)); }

  const std::size_t nodes;
  const Bug bug;
  const bool reports_versions;
  Truth& truth;
  SimWorld* world = nullptr;
  std::vector<Message> messages;
  RequestId requests = 0;
  std::int64_t writes = 0;
  std::map<Value, RequestId> last_writer;  // by key, whether or not that write was lost
};

class Replica final : public Daemon {
 public:
  Replica(Store& store, Surroundings& world) : store_(store), world_(world), rng_(world.fork("bugs")) {
    world_.wake_at(world_.monotonic() + ping_interval);
  }

  void wake() override {
    broadcast({.sent = store_.world->now()});
    world_.wake_at(world_.monotonic() + ping_interval);
  }

  void request(Connection from, std::string bytes) override {
    Message request = store_.open(bytes);
    request.client = from;
    if (world_.node() == primary) return world_.reply(from, store_.post(execute(request)));
    const std::string& f = request.invocation.f;
    if (store_.bug == Bug::local_reads && f == "read") return world_.reply(from, store_.post(look(request)));
    if (store_.bug == Bug::local_cas && f == "cas") {
      if (const Message seen = look(request); seen.is_refused) return world_.reply(from, store_.post(seen));
      request.is_compared = true;
    }
    world_.send(primary, "request", store_.post(request));
  }

  void receive(NodeIndex from, std::string bytes) override {
    const Message message = store_.open(bytes);
    switch (message.kind) {
      case Message::Kind::ping:
        return store_.truth.pings.push_back({from, world_.node(), message.sent, store_.world->now()});
      case Message::Kind::request: return world_.send(from, "answer", store_.post(execute(message)));
      case Message::Kind::answer: return world_.reply(message.client, bytes);
      case Message::Kind::copy:
        Entry& own = entries_[message.invocation.key];
        if (message.entry.version > own.version) own = message.entry;
    }
  }

 private:
  void broadcast(Message message) {
    const std::string bytes = store_.post(std::move(message));
    for (NodeIndex node = 0; node < store_.nodes; ++node) world_.send(node, "broadcast", bytes);
  }

  // The answer by this node's copy.
  Message look(Message request) {
    const Event& invocation = request.invocation;
    request.kind = Message::Kind::answer;
    request.entry = entries_[invocation.key];
    request.is_refused =
        invocation.f == "cas" && !request.is_compared && invocation.value.as_list()[0] != request.entry.value;
    Truth::Request& truth = store_.truth.requests[request.id];
    if (!request.is_compared) truth.source = request.entry.writer;
    truth.is_behind = invocation.f != "write" && truth.source != store_.last_writer[invocation.key];
    return request;
  }

  Message execute(const Message& request) {
    Message answer = look(request);
    const Event& invocation = request.invocation;
    if (invocation.f == "read" || answer.is_refused) return answer;
    answer.entry = {invocation.f == "cas" ? invocation.value.as_list()[1] : invocation.value, revision_ + 1,
                    request.id};
    store_.truth.requests[request.id].place = ++store_.writes;
    store_.last_writer[invocation.key] = request.id;
    if (store_.bug == Bug::rollback && rng_.chance(0.03)) return answer;
    ++revision_;
    entries_[invocation.key] = answer.entry;
    broadcast({.kind = Message::Kind::copy, .invocation = invocation, .entry = answer.entry});
    return answer;
  }

  Store& store_;
  Surroundings& world_;
  Rng rng_;
  std::map<Value, Entry> entries_;
  std::int64_t revision_ = 0;
};

class StoreClient final : public Client {
 public:
  StoreClient(Store& store, ClientSurroundings& world) : store_(store), world_(world) {}

  void perform(const Event& invocation) override {
    request_ = {.kind = Message::Kind::request, .id = ++store_.requests, .invocation = invocation};
    store_.truth.requests[request_.id] = {};
    world_.send(store_.post(request_));
    world_.wake_at(world_.now() + std::chrono::milliseconds(150));
  }

  void receive(std::string bytes) override {
    const Message answer = store_.open(bytes);
    Event completion = completed(answer.is_refused ? EventType::fail : EventType::ok);
    if (completion.f == "read") completion.value = answer.entry.value;
    if (store_.reports_versions && !answer.is_refused && answer.entry.version > 0)
      completion = completion.with("version", answer.entry.version);
    world_.complete(completion);
  }

  void refused() override { world_.complete(completed(EventType::fail)); }
  void broken() override { world_.complete(completed(EventType::info)); }
  void wake() override {
    world_.hang_up();
    broken();
  }

 private:
  Event completed(EventType type) {
    world_.wake_at(Instant::max());
    Event completion = request_.invocation;
    completion.type = type;
    return completion.with("node", world_.node_name()).with(request_field, request_.id);
  }

  Store& store_;
  ClientSurroundings& world_;
  Message request_;
};

Result<std::unique_ptr<Daemon>> Store::boot(Surroundings& surroundings) {
  return std::unique_ptr<Daemon>(std::make_unique<Replica>(*this, surroundings));
}

std::unique_ptr<Client> Store::client(Process, ClientSurroundings& surroundings) {
  return std::make_unique<StoreClient>(*this, surroundings);
}

}  // namespace

Target primary_backup(Bug bug, bool reports_versions, Truth& truth) {
  return {
      .name = "primary-backup",
      .system =
          [=, &truth](const SimRun& run) { return std::make_unique<Store>(*run.nodes, bug, reports_versions, truth); },
      .workloads = {"register", "cas-register", "cas-register"},
      .operations = {100, 500}};
}

}  // namespace faultline::sim::stories
