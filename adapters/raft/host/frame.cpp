#include <faultline/raft/codec.hpp>
#include <faultline/raft/crc32c.hpp>
#include <faultline/raft/frame.hpp>
#include <faultline/raft/little_endian.hpp>

#include <fmt/format.h>

#include <array>

namespace faultline::raft {
namespace {

constexpr std::uint8_t frame_version = 2;
constexpr std::size_t checksum_bytes = 4;
// In the order of the alternatives of Frame::word.
enum class Kind : std::uint8_t { message = 1, forward, refused, lease_question, lease_report, introduction };

// The head is laid down at once; what follows it depends on the kind.
class Writer {
 public:
  Writer(const Frame& frame, std::size_t about, std::string room) : bytes_(std::move(room)) {
    bytes_.clear();
    bytes_.reserve(about);
    std::array<char, 18> head;
    head[0] = static_cast<char>(frame_version);
    head[1] = static_cast<char>(frame.word.index() + 1);
    store_little(head.data() + 2, frame.from.value);
    store_little(head.data() + 10, frame.to.value);
    bytes_.append(head.data(), head.size());
  }
  void write(const Message& message) { encode_onto(bytes_, message); }
  template <class T>
  void write(const T& word) {
    list_fields(*this, const_cast<T&>(word));  // NOLINT(cppcoreguidelines-pro-type-const-cast): It only reads them.
  }
  void u64(auto... numbers) { (append_little(bytes_, static_cast<std::uint64_t>(numbers)), ...); }
  void u8(auto value, auto /*most*/) { bytes_.push_back(static_cast<char>(value)); }
  void rest(std::string_view bytes) { bytes_.append(bytes); }
  std::string take() {
    append_little(bytes_, crc32c(bytes_));
    return std::move(bytes_);
  }

 private:
  std::string bytes_;
};

class Reader {
 public:
  explicit Reader(std::string_view bytes) : bytes_(bytes) {}
  template <class T>
  T number() {
    if (bytes_.size() - at_ < sizeof(T)) {
      bad_ = true;
      at_ = bytes_.size();
      return 0;
    }
    at_ += sizeof(T);
    return load_little<T>(bytes_.data() + at_ - sizeof(T));
  }
  template <class... Numbers>
  void u64(Numbers&... numbers) {
    ((numbers = static_cast<Numbers>(number<std::uint64_t>())), ...);
  }
  // Of an enumeration or a flag whose greatest value is `most`.
  template <class T>
  void u8(T& value, T most) {
    const auto byte = number<std::uint8_t>();
    if (byte > static_cast<std::uint8_t>(most)) bad_ = true;
    value = static_cast<T>(byte);
  }
  void rest(std::string& bytes) { bytes = rest(); }
  std::string_view rest() { return bytes_.substr(std::exchange(at_, bytes_.size())); }
  [[nodiscard]] bool done() const { return !bad_ && at_ == bytes_.size(); }
  [[nodiscard]] std::size_t at() const { return at_; }

 private:
  std::string_view bytes_;
  std::size_t at_ = 0;
  bool bad_ = false;
};

// Each word lists its fields once, in the order of the wire, for a Writer and for a Reader.
void list_fields(auto& io, Forward& forward) {
  io.u64(forward.term.value, forward.boot, forward.sequence);
  io.rest(forward.entry);
}

void list_fields(auto& io, Refused& refused) {
  io.u64(refused.boot, refused.sequence);
  io.u8(refused.outcome, Outcome::unchanged);
}

void list_fields(auto& io, LeaseReport& report) {
  io.u64(report.boot, report.request);
  io.u8(report.leads, true);
  io.u64(report.remaining, report.applied.value);
}

void list_fields(auto& io, LeaseQuestion& question) { io.u64(question.boot, question.request, question.id); }
void list_fields(auto& io, Introduction& introduction) { io.rest(introduction.address); }

// So that the bytes of a frame are allocated once.
std::size_t about_bytes(const Frame& frame) {
  constexpr std::size_t head = 128;
  if (const auto* forward = std::get_if<Forward>(&frame.word)) return head + forward->entry.size();
  const auto* message = std::get_if<Message>(&frame.word);
  if (message == nullptr) return head;
  if (const auto* chunk = std::get_if<SnapshotChunk>(&message->body)) return 4 * head + chunk->bytes.size();
  const auto* append = std::get_if<Append>(&message->body);
  std::size_t bytes = head;
  for (std::size_t i = 0; append != nullptr && i < append->entries.size(); ++i) bytes += append->entries[i].bytes();
  return bytes;
}

}  // namespace

std::string encode(const Frame& frame, std::string room) {
  Writer writer(frame, about_bytes(frame), std::move(room));
  std::visit([&](const auto& word) { writer.write(word); }, frame.word);
  return writer.take();
}

Result<void> decode_frame(std::string_view bytes, Frame& frame) {
  if (bytes.size() < 1 + checksum_bytes) return Error::bad_input("the frame is truncated");
  Reader reader(bytes.substr(0, bytes.size() - checksum_bytes));
  const auto version = reader.number<std::uint8_t>();
  if (version != frame_version)
    return Error::bad_input(fmt::format("frame version {}, expected {}", version, frame_version));
  const auto checksum = load_little<std::uint32_t>(bytes.data() + bytes.size() - checksum_bytes);
  if (checksum != crc32c(bytes.substr(0, bytes.size() - checksum_bytes))) {
    return Error::bad_input("the frame was corrupted in transit: its checksum is wrong");
  }
  const auto kind = reader.number<std::uint8_t>();
  reader.u64(frame.from.value, frame.to.value);
  switch (static_cast<Kind>(kind)) {
    case Kind::message: {
      auto decoded = decode_message(reader.rest(), frame.word.emplace<Message>());
      if (!decoded) return decoded.error();
      break;
    }
    case Kind::forward: list_fields(reader, frame.word.emplace<Forward>()); break;
    case Kind::refused: list_fields(reader, frame.word.emplace<Refused>()); break;
    case Kind::lease_question: list_fields(reader, frame.word.emplace<LeaseQuestion>()); break;
    case Kind::lease_report: list_fields(reader, frame.word.emplace<LeaseReport>()); break;
    case Kind::introduction: list_fields(reader, frame.word.emplace<Introduction>()); break;
    default: return Error::bad_input(fmt::format("unknown kind of frame {}", kind));
  }
  if (!reader.done())
    return Error::bad_input(fmt::format("the frame is truncated or too long, at byte {}", reader.at()));
  return {};
}

Result<Frame> decode_frame(std::string_view bytes) {
  Frame frame;
  if (auto decoded = decode_frame(bytes, frame); !decoded) return decoded.error();
  return frame;
}

}  // namespace faultline::raft
