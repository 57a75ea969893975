#include <faultline/raft/kv/codec.hpp>

#include <type_traits>

#include "wire.hpp"

namespace faultline::raft::kv {
namespace {

constexpr std::uint8_t wire_version = 1;

// Each record lists its fields once, in the order of the wire, for a FieldWriter and for a FieldReader.
// The order of the alternatives in the variants is the wire's; changing it needs another version.
struct FieldWriter {
  std::string& out;

  void operator()(const auto&... fields) { (write(fields), ...); }
  void choice(auto value, auto /*last*/) { write(value); }
  void list(const auto& items, std::size_t /*smallest*/) {
    write(static_cast<std::uint32_t>(items.size()));
    for (const auto& item : items) write(item);
  }
  static bool failed() { return false; }

  void write(const std::string& bytes) { put_bytes(out, bytes); }
  template <class T>
  void write(const std::optional<T>& field) {
    write(field.has_value());
    if (field) write(*field);
  }
  template <class... Alternatives>
  void write(const std::variant<Alternatives...>& field) {
    write(static_cast<std::uint8_t>(field.index()));
    std::visit(*this, field);
  }
  template <class T>
  void write(const T& field) {
    if constexpr (std::is_enum_v<T>) {
      put_id(out, field);
    } else if constexpr (std::is_integral_v<T>) {
      put_number(out, field);
    } else {
      list_fields(*this, const_cast<T&>(field));  // NOLINT(cppcoreguidelines-pro-type-const-cast): It only reads them.
    }
  }
};

struct FieldReader {
  Reader& in;
  std::size_t depth = 0;  // of the transactions that are open

  void operator()(auto&... fields) { (read(fields), ...); }
  template <class Enum>
  void choice(Enum& value, Enum last) {
    value = static_cast<Enum>(in.one_of(static_cast<std::uint8_t>(last)));
  }
  void list(auto& items, std::size_t smallest) {
    const std::size_t count = in.count(smallest);
    items.reserve(count);
    for (std::size_t i = 0; i < count && !failed(); ++i) read(items.emplace_back());
  }
  [[nodiscard]] bool failed() const { return in.failed(); }

  void read(bool& flag) { flag = in.flag(); }
  void read(std::string& bytes) { bytes = in.bytes(); }
  template <class T>
  void read(std::optional<T>& field) {
    if (in.flag()) read(field.emplace());
  }
  template <class... Alternatives>
  void read(std::variant<Alternatives...>& field) {
    const std::size_t chosen = in.one_of<std::uint8_t>(sizeof...(Alternatives) - 1);
    std::size_t index = 0;
    ((index++ == chosen ? read(field.template emplace<Alternatives>()) : void()), ...);
  }
  template <class T>
  void read(T& field) {
    if constexpr (std::is_enum_v<T> || std::is_integral_v<T>) {
      field = in.number<T>();
    } else if constexpr (std::is_same_v<T, Txn> || std::is_same_v<T, TxnReply>) {
      if (depth++ > operations_max) in.fail();
      list_fields(*this, field);
      --depth;
    } else {
      list_fields(*this, field);
    }
  }
};

// -- Requests --

void list_fields(auto& io, Put& put) {
  io(put.key, put.value, put.lease, put.prev_kv, put.ignore_value, put.ignore_lease);
}

void list_fields(auto& io, Range& range) {
  io(range.key, range.range_end, range.limit, range.revision);
  io.choice(range.sort_order, SortOrder::descend);
  io.choice(range.sort_target, SortTarget::value);
  io(range.keys_only, range.count_only);
  io(range.min_mod_revision, range.max_mod_revision, range.min_create_revision, range.max_create_revision);
}

void list_fields(auto& io, Compare& compare) {
  io(compare.key, compare.range_end);
  io.choice(compare.target, Compare::Target::lease);
  io.choice(compare.result, Compare::Result::not_equal);
  io(compare.number, compare.value);
}

void list_fields(auto& io, Txn& txn) {
  io.list(txn.compares, 22);
  if (!io.failed()) io.list(txn.success, 10);
  if (!io.failed()) io.list(txn.failure, 10);
}

void list_fields(auto& io, DeleteRange& range) { io(range.key, range.range_end, range.prev_kv); }
void list_fields(auto& io, Operation& operation) { io(operation.request); }
void list_fields(auto& io, Compaction& compaction) { io(compaction.revision); }
void list_fields(auto& io, LeaseGrant& grant) { io(grant.id, grant.ttl); }
void list_fields(auto& io, LeaseRevoke& revoke) { io(revoke.id); }
void list_fields(auto& io, LeaseKeepalive& keepalive) { io(keepalive.id); }
void list_fields(auto& io, LeaseExpire& expire) { io(expire.id, expire.renewal); }
void list_fields(auto& /*io*/, SessionOpen&) {}
void list_fields(auto& io, SessionExpire& expire) { io(expire.id, expire.last_used); }
void list_fields(auto& io, ClientSequence& client) { io(client.session, client.sequence); }

void list_fields(auto& io, Command& command) {
  io(command.client);
  if (!io.failed()) io(command.request);
}

// -- Replies --

void list_fields(auto& io, KeyValue& kv) {
  io(kv.key, kv.value, kv.create_revision, kv.mod_revision, kv.version, kv.lease);
}

void list_fields(auto& io, RangeReply& reply) {
  io.list(reply.kvs, 40);
  io(reply.more, reply.count);
}

void list_fields(auto& io, DeleteReply& reply) {
  io(reply.deleted);
  io.list(reply.prev_kvs, 40);
}

void list_fields(auto& io, TxnReply& reply) {
  io(reply.succeeded);
  io.list(reply.responses, 10);
}

void list_fields(auto& io, PutReply& reply) { io(reply.prev_kv); }
void list_fields(auto& io, OperationReply& reply) { io(reply.revision, reply.response); }
void list_fields(auto& io, Failure& failure) { io(failure.code, failure.message); }
void list_fields(auto& /*io*/, CompactionReply&) {}
void list_fields(auto& io, LeaseReply& reply) { io(reply.id, reply.ttl, reply.renewal); }
void list_fields(auto& io, SessionReply& reply) { io(reply.id, reply.open); }

void list_fields(auto& io, Reply& reply) {
  io(reply.revision);
  if (!io.failed()) io(reply.response);
}

std::string encoded(const auto& record) {
  std::string out;
  FieldWriter{out}(wire_version, record);
  return out;
}

template <class T>
Result<T> decoded(std::string_view bytes, std::string_view what) {
  Reader in(bytes);
  T value;
  if (in.number<std::uint8_t>() != wire_version) in.fail();
  FieldReader{in}(value);
  if (!in.failed() && in.left() == 0) return value;
  return Error::bad_input("not an encoded " + std::string(what) + ": " +
                          (in.failed() ? "it is malformed" : "unexpected bytes follow") + " at byte " +
                          std::to_string(in.at()));
}

}  // namespace

std::string encode(const Command& command) { return encoded(command); }
Result<Command> decode_command(std::string_view bytes) { return decoded<Command>(bytes, "command"); }

std::string encode(const Reply& reply) { return encoded(reply); }
Result<Reply> decode_reply(std::string_view bytes) { return decoded<Reply>(bytes, "reply"); }

}  // namespace faultline::raft::kv
