// The part of the Reader that transports call.
#include "reader.hpp"

#include <faultline/formats.hpp>
#include <faultline/live/traffic.hpp>
#include <faultline/text.hpp>

#include <fmt/format.h>

#include <algorithm>

#include "adapters/live/secrets/secret_search.hpp"

namespace faultline::wire {
namespace {

// Long lists and texts give way, so that the numbers beside them can be seen.
Value abridged(const Value& value) {
  constexpr std::size_t most_items = 2, most_members = 24, longest_text = 60;
  if (value.is_string() && value.as_text().size() > longest_text) return clip(value.as_text(), longest_text);
  if (value.is_list()) {
    std::vector<Value> items;
    for (const Value& item : value.as_list().first(std::min(value.as_list().size(), most_items)))
      items.push_back(abridged(item));
    if (value.as_list().size() > most_items) items.emplace_back("…");
    return Value::list(std::move(items));
  }
  if (!value.is_map()) return value;
  std::vector<Value::Entry> members;
  for (const auto& [key, member] : value.as_map().first(std::min(value.as_map().size(), most_members)))
    members.emplace_back(key, abridged(member));
  return Value::map(std::move(members));
}

raft_check::Observation::Quote quote_of(const WireMessage& message, const FoundFields& fields, raft_check::Part part) {
  constexpr std::array by_part{Field::term,          Field::granted, Field::last_index,
                               Field::previous_term, Field::entries, Field::commit};
  const Value::Entry* field = fields.find(by_part.at(static_cast<std::size_t>(part)));
  if (field == nullptr && part == raft_check::Part::accepts) field = fields.find(Field::success);
  std::string name = clip(message.name, 200);
  if (!name.empty()) name = (message.role == WireMessage::Role::reply ? "The reply to " : "") + name + "\n";
  return {live::mask_logged_secrets(name + clip(to_json(abridged(message.body)), 1200), *live::declared_secrets()),
          field == nullptr ? "" : std::string(field->first.as_text())};
}

}  // namespace

// A decoder may talk with a program when it ends, so that needs the lock too.
struct Reader::Connection {
  Connection(const Connection&) = delete;
  Connection& operator=(const Connection&) = delete;
  explicit Connection(std::mutex& of_reader) : mutex(of_reader) {}
  ~Connection() {
    const std::lock_guard lock(mutex);
    decoder.reset();
  }

  std::mutex& mutex;
  std::unique_ptr<Decoder> decoder;
  Direction forth, back;
};

void Reader::OpenCalls::add(std::uint64_t number, Request request) {
  constexpr std::size_t most_calls = 8192;
  requests_[number] = std::move(request);
  if (requests_.size() > most_calls)
    dropped_ = std::max(dropped_.value_or(0), requests_.extract(requests_.begin()).key());
}

Reader::Request Reader::OpenCalls::take(std::uint64_t number) {
  const auto call = requests_.extract(number);
  return call.empty() ? nullptr : call.mapped();
}

Result<std::shared_ptr<Reader>> Reader::open(ReaderOptions options) {
  FormatOptions given{.program = options.settings.decoder, .directory = options.directory};
  for (const std::string& proto : options.settings.protos) given.protos.push_back(options.directory / proto);
  if (!options.run_directory.empty()) given.program_log = options.run_directory / "decoder.log";
  auto formats = Formats::open(given);
  if (!formats) return formats.error();
  return std::make_shared<Reader>(std::move(options), std::move(formats).value());
}

Reader::Reader(ReaderOptions options, std::unique_ptr<Formats> formats)
    : options_(std::move(options)), formats_(std::move(formats)), meanings_(options_.settings.names) {
  for (const std::string& id : options_.settings.skipped_rules)
    checker_.suspend(find_raft_rule(id)->rule, std::string(skipped_rule_reason));
}

Reader::Tap Reader::open_connection(const NodeName& from, const NodeName& to, std::uint16_t port) {
  auto connection = std::make_shared<Connection>(mutex_);
  const std::lock_guard lock(mutex_);
  const NodeIndex opener = checker_.node(from), listener = checker_.node(to);
  connection->decoder = formats_->new_connection();
  connection->forth = {opener, listener, checker_.boot_of(opener), port};
  connection->back = {listener, opener, checker_.boot_of(listener)};
  for (Direction* way : {&connection->forth, &connection->back}) way->has_ended = std::make_shared<bool>(false);
  // Nodes may also talk in other protocols, so a problem need not be one of Raft's messages.
  const std::string place = fmt::format("on a connection from {} to port {} of {}, ", from, port, to);
  return [this, connection, place, port](bool forth, std::string_view bytes) {
    const std::lock_guard reading(mutex_);
    if (bytes.empty()) {
      *(forth ? connection->forth : connection->back).has_ended = true;
      return live::ReadMessages();
    }
    Decoded decoded = connection->decoder->read(forth, bytes);
    if (!decoded.problem.empty() && !is_only_for_clients(port))
      checker_.note_unread(place + live::mask_secrets(clip(decoded.problem, 400)));
    return read_all(std::move(decoded.messages), connection->decoder->format(),
                    forth ? connection->forth : connection->back, forth ? connection->back : connection->forth);
  };
}

// A node may forward a client's request, and the command for a member change runs at a node's address.
bool Reader::is_only_for_clients(std::uint16_t port) const {
  return port == live::client_port_in_namespace && !raft_ports_.empty() && !raft_ports_.contains(port);
}

live::ReadMessages Reader::read_json(const NodeName& from, const NodeName& to, std::string_view body) {
  auto parsed = parse_json(body);
  const std::lock_guard lock(mutex_);
  if (!parsed) {
    checker_.note_unread("a message is nested too deeply");
    return {};
  }
  Direction way{checker_.node(from), checker_.node(to)}, back;
  way.first_boot = checker_.boot_of(way.from);
  return read_all({{.body = std::move(parsed).value()}}, "JSON", way, back);
}

live::ReadMessages Reader::read_all(std::vector<WireMessage> messages, std::string_view format, Direction& way,
                                    Direction& back) {
  if (messages.empty()) return {};
  // Its terms include the leader's id, and so cannot be compared with those of a status.
  const bool steers_tests = !has_several_groups_ && (format != "openraft" || supplies_roles());
  live::ReadMessages read;
  const auto all = std::make_shared<std::vector<raft_check::Sent>>();
  for (const WireMessage& message : messages) {
    const raft_check::Sent& sent = all->emplace_back(read_one(message, way, back));
    status_.read(sent, live::steady_now());
    note_recognised(message, sent, format, way);
    if (steers_tests) read.contents.push_back(sent.message);
  }
  // If entries may go unnoticed, steps must also go by the size.
  if (!checker_.known().has_entries || !meanings_.problem().empty()) read.contents.emplace_back();
  read.type = all->back().arrow->label.empty() ? live::mask_secrets(messages.back().name) : all->back().arrow->label;
  read.body = [body = std::move(messages.back().body)] {
    return body.is_null() ? "" : live::mask_logged_secrets(to_json(body), *live::declared_secrets());
  };
  read.on_delivery = [this, all, has_receiver_closed = back.has_ended] {
    const std::lock_guard lock(mutex_);
    for (const raft_check::Sent& sent : *all) {
      if (sent.request && !sent.message.is_reply) sent.request->delivered_at = live::steady_now();
      checker_.delivered(sent, {live::steady_now(), has_receiver_closed && *has_receiver_closed});
      confirmation_.delivered(sent);
      status_.delivered(sent, live::steady_now());
    }
  };
  return read;
}

Reader::Request Reader::take_request(OpenCalls& calls, std::uint64_t number) {
  Request request = calls.take(number);
  if (!request && calls.may_have_dropped(number))
    checker_.note_unread("too many requests were waiting for their replies");
  return request;
}

raft_check::Sent Reader::read_one(const WireMessage& message, Direction& way, Direction& back) {
  using Role = WireMessage::Role;
  const FoundFields fields = message.meaning ? FoundFields() : meanings_.fields_of(message);
  Request answers;
  if (message.role == Role::reply) {
    answers = take_request(back.calls, message.call);
  } else if (const auto id = fields.number(Field::in_reply_to); id > 0) {
    answers = links_[{way.to, way.from}].take(static_cast<std::uint64_t>(id.value_or(0)));
  }
  std::optional<RaftMessage::Kind> kind;
  if (answers || message.role == Role::reply) kind = answers ? answers->kind : RaftMessage::Kind::other;
  RaftMessage meaning = message.meaning ? *message.meaning : meanings_.interpret(message, fields, kind);
  if (!message.meaning && !kind && message.role == Role::one_way && meaning.is_reply && back.unanswered > 0) {
    // With two open requests, the one that is left is unknown too.
    answers = std::exchange(back.last_request, nullptr);
    --back.unanswered;
    if (answers) meaning = meanings_.interpret(message, fields, answers->kind);
  }
  if (!meanings_.problem().empty()) checker_.note_unread(meanings_.problem());

  const auto quote = [&](raft_check::Part part) { return quote_of(message, meanings_.fields_of(message), part); };
  const raft_check::MessageHints hints = hints_.hints_of(message, fields, meaning);
  meaning.has_more_chunks = !hints.is_last_chunk;
  raft_check::Sent sent = checker_.read(
      {way.from, way.to, std::move(meaning), std::move(answers), way.first_boot, live::steady_now(), quote, hints});
  if (!message.meaning) confirmation_.read(sent, message.name, fields);
  if (sent.message.is_reply && sent.request && sent.pairing == raft_check::Sent::Pairing::exact && !options_.has_probe)
    answered_[checker_.known().name(way.from)] = sent.request->delivered_at;
  if (sent.message.is_reply) return sent;
  way.last_request = ++way.unanswered == 1 ? sent.request : nullptr;
  if (!sent.request) return sent;
  if (message.role == Role::request) way.calls.add(message.call, sent.request);
  if (const auto id = fields.number(Field::message_id))
    links_[{way.from, way.to}].add(static_cast<std::uint64_t>(*id), sent.request);
  return sent;
}

void Reader::note_recognised(const WireMessage& message, const raft_check::Sent& sent, std::string_view format,
                             const Direction& way) {
  const RaftMessage& meaning = sent.message;
  if (meaning.kind == RaftMessage::Kind::other) {
    if (first_unrecognised_.empty() && !message.body.is_null()) first_unrecognised_ = quote_of(message, {}, {}).text;
    return;
  }
  if (format_.empty()) format_ = format;
  if (way.port != 0) raft_ports_.insert(way.port);
  if (std::string& example = examples_[{meaning.kind, meaning.is_reply, meaning.entries.empty()}]; example.empty()) {
    example =
        fmt::format("{} → {}: {}", checker_.known().name(way.from), checker_.known().name(way.to), sent.arrow->label);
    if (!message.name.empty() && !meaning.is_reply) example += " (" + live::mask_secrets(clip(message.name, 80)) + ")";
  }
  if (meaning.is_reply || (meaning.kind != RaftMessage::Kind::vote && meaning.group.empty())) return;
  // Each group holds an election. It may be told by a field, a port or a path. A path may also hold
  // the id of a member.
  std::string group = meaning.group;
  if (group.empty() && way.port != 0 && !have_members_changed_)
    group = fmt::format("{} {}", way.port, message.meaning ? "" : message.name.substr(0, message.name.find('?')));
  if (group.empty() || groups_.try_emplace(way.to, group).first->second == group) return;
  has_several_groups_ = true;
  checker_.suspend_all("the nodes run several Raft groups");
}

void Reader::note_start(const NodeName& node, bool has_empty_disk) {
  const std::lock_guard lock(mutex_);
  const NodeIndex index = checker_.node(node);
  if (started_.insert(node).second) return;
  checker_.restart(index, has_empty_disk);
  status_.restart(index);
  // The new process numbers its requests anew.
  for (auto& [ends, link] : links_) {
    if (ends.first == index) link = {};
  }
  if (!options_.is_durable) checker_.suspend_all("a node restarted, and the description says durable = false");
}

void Reader::complete(NodeView& view, Instant now) const {
  const std::lock_guard lock(mutex_);
  const auto& nodes = checker_.known().nodes;
  const auto index = std::ranges::find(nodes, view.name, &raft_check::NodeKnowledge::name) - nodes.begin();
  if (view.status && view.is_up && index < std::ssize(nodes))
    situations_.see_status(static_cast<NodeIndex>(index), *view.status, live::steady_now() - (now - view.sampled));
  if (options_.probe_has_roles && options_.probe_has_positions) return;
  if (!options_.has_probe) view.sampled = now;
  const auto inferred = status_.status(static_cast<NodeIndex>(index));
  if (!inferred || !view.is_up || has_several_groups_ || (options_.probe_has_roles && !view.status)) return;
  NodeStatus status = view.status.value_or(NodeStatus());
  if (!options_.probe_has_roles) std::tie(status.role, status.term) = std::pair(inferred->role, inferred->term);
  if (!options_.probe_has_positions) status.commit = inferred->commit;
  view.status = std::move(status);
}

std::vector<NodeName> Reader::leaders() const {
  const std::lock_guard lock(mutex_);
  std::multimap<std::optional<std::int64_t>, NodeName, std::greater<>> by_term;
  for (NodeIndex node = 0; node < checker_.known().nodes.size() && !has_several_groups_; ++node) {
    if (const auto status = status_.status(node); status && status->leads())
      by_term.emplace(status->term, checker_.known().name(node));
  }
  std::vector<NodeName> names;
  names.reserve(by_term.size());
  for (const auto& [term, name] : by_term) names.push_back(name);
  return names;
}

}  // namespace faultline::wire
