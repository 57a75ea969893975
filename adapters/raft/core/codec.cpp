#include <faultline/raft/codec.hpp>

#include <faultline/raft/little_endian.hpp>
#include <faultline/raft/membership.hpp>

#include <array>
#include <type_traits>
#include <utility>

namespace faultline::raft {

namespace {

// Integers gather in a buffer of its own and reach the bytes together.
class Writer {
 public:
  explicit Writer(std::string& bytes) : bytes_(bytes) {}
  Writer(const Writer&) = delete;
  Writer& operator=(const Writer&) = delete;
  ~Writer() { flush(); }

  template <class... Fields>
  void operator()(const Fields&... fields) {
    (write(fields), ...);
  }
  template <class Enum>
  void choice(Enum value, Enum /*last*/, std::string_view /*why*/) {
    integer(static_cast<std::uint8_t>(value));
  }
  template <class T>
  void list(const std::vector<T>& items, std::size_t /*least*/) {
    integer(static_cast<std::uint32_t>(items.size()));
    for (const T& item : items) write(item);
  }

 private:
  template <class T>
  void write(const T& field) {
    if constexpr (std::is_same_v<T, bool>) {
      integer<std::uint8_t>(field ? 1 : 0);
    } else if constexpr (std::is_integral_v<T>) {
      integer(field);
    } else if constexpr (std::is_same_v<T, std::string>) {
      integer(static_cast<std::uint32_t>(field.size()));
      flush();
      bytes_ += field;
    } else {
      list_fields(*this, const_cast<T&>(field));  // NOLINT(cppcoreguidelines-pro-type-const-cast): It only reads them.
    }
  }
  template <class T>
  void integer(T value) {
    if (gathered_.size() - size_ < sizeof(T)) flush();
    store_little(gathered_.data() + size_, value);
    size_ += sizeof(T);
  }
  void flush() {
    bytes_.append(gathered_.data(), size_);
    size_ = 0;
  }
  std::string& bytes_;
  std::array<char, 128> gathered_;
  std::size_t size_ = 0;
};

// Once it has failed it answers zeros; the first failure is the one told.
class Reader {
 public:
  explicit Reader(std::string_view bytes) : all_(bytes.size()), left_(bytes) {}

  template <class T>
  T integer() {
    if (!has(sizeof(T), "an integer")) return 0;
    const T value = load_little<T>(left_.data());
    left_.remove_prefix(sizeof(T));
    return value;
  }
  template <class... Fields>
  void operator()(Fields&... fields) {
    (read(fields), ...);
  }
  // One byte. `why` is the complaint if it is beyond `last`.
  template <class Enum>
  void choice(Enum& value, Enum last, std::string_view why) {
    const auto number = integer<std::uint8_t>();
    if (number > static_cast<std::uint8_t>(last)) fail(why);
    value = static_cast<Enum>(number);
  }
  // Each element has at least `least` bytes, so no more are reserved than can be there.
  template <class T>
  void list(std::vector<T>& items, std::size_t least) {
    const auto count = integer<std::uint32_t>();
    if (count > left_.size() / least) return fail("the number of elements exceeds the remaining bytes");
    items.reserve(count);
    for (std::size_t i = 0; i < count && !failed(); ++i) read(items.emplace_back());
  }

  void fail(std::string_view why) {
    if (!failed()) error_ = "byte " + std::to_string(all_ - left_.size()) + ": " + std::string(why);
    left_ = {};
  }
  [[nodiscard]] bool failed() const { return !error_.empty(); }
  void end() {
    if (!left_.empty()) fail("unexpected bytes follow the end");
  }
  [[nodiscard]] Error error(std::string_view what) const {
    return Error::bad_input(std::string(what) + ", " + error_, "check that all nodes run the same version");
  }

 private:
  template <class T>
  void read(T& field) {
    if constexpr (std::is_same_v<T, bool>) {
      choice(field, true, "a flag is neither 0 nor 1");
    } else if constexpr (std::is_integral_v<T>) {
      field = integer<T>();
    } else if constexpr (std::is_same_v<T, std::string>) {
      const auto size = integer<std::uint32_t>();
      if (!has(size, "bytes")) return;
      field = left_.substr(0, size);
      left_.remove_prefix(size);
    } else {
      list_fields(*this, field);
    }
  }
  // Nothing is left behind a failure.
  bool has(std::size_t n, const char* what) {
    if (left_.size() >= n) return true;
    fail("the data ends inside " + std::string(what));
    return false;
  }
  std::size_t all_;
  std::string_view left_;
  std::string error_;
};

// Each record lists its fields once, in the order of the wire, for a Writer and for a Reader.
template <class Tag>
void list_fields(auto& io, Number<Tag>& number) {
  io(number.value);
}
void list_fields(auto& io, LogIndex& index) { io(index.value); }

void list_fields(auto& io, Entry& e) {
  io(e.term, e.index);
  io.choice(e.kind, EntryKind::config, "the kind of entry is unknown");
  io(e.data);
}

void list_fields(auto& io, Member& m) { io(m.id, m.stay, m.address); }

template <class Io>
void list_fields(Io& io, Config& c) {
  for (auto* part : {&c.voters, &c.outgoing, &c.learners}) io.list(*part, 20);
  if constexpr (std::is_same_v<Io, Reader>) {
    if (!io.failed() && !well_formed(c)) io.fail("the configuration is malformed");
  }
}

void list_fields(auto& io, Snapshot& s) { io(s.index, s.term, s.config, s.size, s.checksum); }
void list_fields(auto& io, ReadId& id) { io(id.node, id.boot, id.sequence); }

void list_fields(auto& io, Hello& m) {
  io.choice(m.founding, Founding::seasoned, "the bootstrap state is unknown");
  io(m.reply, m.boot);
}

void list_fields(auto& io, Append& m) {
  io(m.prev_index, m.prev_term, m.commit, m.round);
  io.list(m.entries, 21);
}

void list_fields(auto& io, VoteRequest& m) { io(m.pre, m.transfer, m.last_index, m.last_term, m.boot); }
void list_fields(auto& io, VoteReply& m) { io(m.pre, m.granted, m.boot); }
void list_fields(auto& io, AppendReply& m) {
  io(m.accepted, m.prev_index, m.match, m.hint_index, m.hint_term, m.round);
}
void list_fields(auto& io, SnapshotChunk& m) { io(m.snapshot, m.offset, m.length, m.bytes, m.crc, m.round); }
void list_fields(auto& io, SnapshotReply& m) {
  io(m.index, m.snapshot_term, m.checksum, m.wanted, m.installed, m.round);
}
void list_fields(auto& io, ReadRequest& m) { io(m.id); }
void list_fields(auto& io, ReadReply& m) { io(m.id, m.index); }
void list_fields(auto& /*io*/, TimeoutNow&) {}
void list_fields(auto& io, JoinRequest& m) { io(m.boot); }
void list_fields(auto& io, JoinReply& m) { io(m.boot, m.has_had_a_vote); }

// The alternative's position is its number on the wire.
template <std::size_t I = 0>
void read_body(Reader& r, Body& body, std::uint8_t kind) {
  if constexpr (I == std::variant_size_v<Body>) {
    r.fail("the kind of message is unknown");
  } else if (kind == I) {
    r(body.emplace<I>());
  } else {
    read_body<I + 1>(r, body, kind);
  }
}

}  // namespace

void encode_onto(std::string& bytes, const Message& message) {
  Writer w(bytes);
  w(wire_version, static_cast<std::uint8_t>(message.body.index()));
  w(message.from, message.to, message.term, message.stay);
  std::visit(w, message.body);
}

std::string encode(const Message& message) {
  std::string bytes;
  encode_onto(bytes, message);
  return bytes;
}

Result<void> decode_message(std::string_view bytes, Message& message) {
  Reader r(bytes);
  if (r.integer<std::uint8_t>() != wire_version) r.fail("not version " + std::to_string(wire_version));
  const auto kind = r.integer<std::uint8_t>();
  r(message.from, message.to, message.term, message.stay);
  if (!r.failed()) read_body(r, message.body, kind);
  r.end();
  if (r.failed()) return r.error("message");
  return {};
}

Result<Message> decode_message(std::string_view bytes) {
  Message message;
  if (auto decoded = decode_message(bytes, message); !decoded) return decoded.error();
  return message;
}

std::string encode(const Config& config) {
  std::string bytes;
  Writer{bytes}(config);  // They are whole once the writer is gone.
  return bytes;
}

Result<Config> decode_config(std::string_view bytes) {
  Reader r(bytes);
  Config config;
  r(config);
  r.end();
  if (r.failed()) return r.error("configuration");
  return config;
}

}  // namespace faultline::raft
