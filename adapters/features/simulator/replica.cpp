#include <algorithm>

#include <faultline/sim/group.hpp>

namespace faultline::sim {

namespace {

// On its way to the node that the client is connected to.
struct Served {
  Request request;
  Answer answer;
  FL_MESSAGE(Served, request, answer)
};

Result<std::string> journal_of(Disk& disk) {
  const auto names = disk.list("wal");
  if (!names) return names.error();
  if (std::ranges::count(names.value(), "journal") == 0) return std::string();
  const auto file = disk.open("wal/journal", Disk::Open::existing);
  const auto size = file ? file.value()->size() : file.error();
  return size ? file.value()->read(0, size.value()) : size.error();
}

}  // namespace

Replica::Replica(Seat seat) : world(seat.world), group(seat.group), rng(world.fork("replica")) {
  stop_unless(recover());
  on<Request>([this](NodeIndex, const Request& request) {
    if (group.forwarded_.insert(request.id).second) serve(request);
  });
  on<Served>([this](NodeIndex, const Served& served) { answer(served.request, served.answer); });
}

NodeIndex Replica::size() const { return static_cast<NodeIndex>(*group.run_.nodes); }
const std::string& Replica::option(const std::string& name) const { return group.run_.own.at(name).word(); }

void Replica::become(std::string_view role) {
  if (std::exchange(role_, role) != role) world.took_role(role);
}

void Replica::post(NodeIndex to, Frame frame, std::uint64_t call, bool is_reply) {
  frame.call = call;
  frame.is_reply = is_reply;
  const std::string bytes = seal(encode(frame));
  for (NodeIndex node = 0; node < size(); ++node) {
    if (to == node || to == everybody) world.send(node, frame.name, bytes, frame.printed);
  }
  if (to == self() || to == everybody) world.after(world.disk().latency(), [this, bytes] { receive(self(), bytes); });
}

void Replica::receive(NodeIndex from, std::string bytes) {
  std::string_view sealed = bytes;
  const auto whole = unseal(sealed);
  if (!whole) return;
  const auto frame = decode<Frame>(*whole);
  if (!frame.is_reply) {
    if (const auto handler = handlers_.find(frame.name); handler != handlers_.end()) handler->second(from, frame);
  } else if (const auto call = calls_.find(frame.call); call != calls_.end()) {
    call->second.replies.emplace(from, frame.body);
    if (call->second.replies.size() >= call->second.needed) end_call(frame.call);
  }
}

void Replica::begin_call(NodeIndex to, Frame frame, Duration limit, Call call) {
  const std::uint64_t id = ++group.last_id_;
  calls_.emplace(id, std::move(call));
  after(limit, [this, id] { end_call(id); });
  post(to, std::move(frame), id, false);
}

void Replica::end_call(std::uint64_t id) {
  if (const auto call = calls_.extract(id)) call.mapped().then(call.mapped().replies);
}

void Replica::request(Connection from, std::string bytes) {
  auto asked = decode<Request>(bytes);
  asked.origin = self();
  asked.connection = from;
  serve(asked);
}

void Replica::answer(const Request& request, const Answer& answer) {
  if (request.origin == self()) return world.reply(request.connection, encode(std::pair(request.id, answer)));
  if (request.origin != no_node) send(request.origin, Served{request, answer});
}

void Replica::forward(NodeIndex to, const Request& request) {
  request.origin == self() && to != self() && to < size() ? send(to, request)
                                                          : answer(request, {request.value, "unavailable"});
}

void Replica::after(Duration delay, std::function<void()> act) {
  timers_.emplace(world.monotonic() + delay, std::move(act));
  world.wake_at(timers_.begin()->first);
}

void Replica::every(Duration period, std::function<void()> act) {
  after(period * rng.between(750, 1250) / 1000, [this, period, act = std::move(act)] {
    act();
    every(period, act);
  });
}

void Replica::wake() {
  while (!timers_.empty() && timers_.begin()->first <= world.monotonic()) timers_.extract(timers_.begin()).mapped()();
  world.wake_at(timers_.empty() ? Instant::max() : timers_.begin()->first);
}

// What is read may be in no more than the page cache, even after another sync, so it is written anew.
Result<void> Replica::recover() {
  Disk& disk = world.disk();
  auto bytes = journal_of(disk);
  if (!bytes) return bytes.error();
  std::string_view torn = bytes.value();
  while (const auto record = unseal(torn)) kept_.push_back(decode<Frame>(*record));
  bytes.value().resize(bytes.value().size() - torn.size());
  if (bytes.value().size() < group.journal_bytes_[self()])
    return Error::environment("its disk has lost what was synced");
  Result<void> done = disk.make_folder("wal");
  auto file = done ? disk.open("wal/next", Disk::Open::create) : done.error();
  if (!file) return file.error();
  journal_ = std::move(file).value();
  if (!bytes.value().empty()) done = journal_->write(0, bytes.value());
  if (done) done = journal_->sync();
  if (done) done = disk.rename("wal/next", "wal/journal");
  if (done) done = disk.sync_folder("wal");
  if (done) group.journal_bytes_[self()] = bytes.value().size();
  return done;
}

void Replica::append(const Frame& record) {
  const std::string bytes = seal(encode(record));
  std::uint64_t& end = group.journal_bytes_[self()];
  if (!has_stopped_) stop_unless(journal_->write(end, bytes));
  if (!has_stopped_) stop_unless(journal_->sync());
  if (!has_stopped_) end += bytes.size();
}

void Replica::stop_unless(const Result<void>& done) {
  has_stopped_ = !done;
  if (has_stopped_) world.exit(done.error().message);
}

void Replica::claim(const std::string& invariant, const std::string& subject, const std::string& what) {
  if (has_stopped_) return;
  const auto [first, is_new] = group.claims_.try_emplace({invariant, subject}, self(), what);
  if (is_new) tell(subject, "considers ", subject, " to be ", what);
  const auto& [who, said] = first->second;
  if (said != what)
    violate(invariant, subject,
            text_of(name(self()), " considers ", subject, " to be ", what, ", but ", name(who), " considered it to be ",
                    said));
}

void Replica::violate(const std::string& invariant, const std::string& subject, const std::string& sentence) {
  if (has_stopped_ || group.violation_) return;
  group.violation_ = {invariant, sentence};
  group.wrong_subject_ = subject;
}

void Replica::record_step(const std::string& subject, const std::string& sentence) {
  if (!has_stopped_)
    group.steps_.emplace_back(subject, TraceLine{group.world_->now(), group.world_->counters().events, name(self()),
                                                 "note", "step: " + sentence});
}

}  // namespace faultline::sim
