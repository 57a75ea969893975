// Beast parses each complete head. The bodies are framed here, so that their bytes reach a reader as they arrive.
#include "http.hpp"

#include <charconv>
#include <list>

#include "gob.hpp"
#include "json.hpp"
#include "libraries/libraries.hpp"

namespace faultline::wire::formats {
namespace {

// The body of one request or response. Its first value completes the message; later values are one-way messages.
class HttpBody {
 public:
  HttpBody(bool forth, WireMessage message, JsonCalls& calls)
      : forth_(forth), message_(std::move(message)), calls_(calls) {}

  // Returns the message now. The body goes to this reader, whose messages stay as they are, or is ignored without one.
  void hand_over(std::unique_ptr<Reader> reader, Decoded& decoded) {
    is_recognised_ = true;
    reader_ = std::move(reader);
    return_message(decoded);
  }

  void add(std::string_view bytes, Decoded& decoded) {
    if (!is_recognised_) {
      bytes = start_.append(bytes);
      recognise(decoded);
    }
    if (!reader_) return;
    Decoded inner;
    try {
      reader_->feed(forth_, bytes, inner);
    } catch (const Unreadable& error) {
      inner.problem = error.problem;
    }
    for (WireMessage& found : inner.messages) take(std::move(found), decoded);
    if (!inner.problem.empty()) give_up(inner.problem, decoded);
  }

  void end(Decoded& decoded) {
    if (reader_ && reader_->is_inside_message(forth_)) give_up("an HTTP body ends inside a message", decoded);
    return_message(decoded);
  }

  [[nodiscard]] bool is_gob() const { return is_gob_; }
  // The method of a JSON-RPC request is added to the name when the body has been read.
  [[nodiscard]] const std::string& name() const { return message_.name; }

 private:
  void recognise(Decoded& decoded) {
    const Match gob = match_gob(start_);
    const Match either = gob == Match::no ? match_json(start_) : gob;
    if (either == Match::undecided) return;
    if (either == Match::no) return hand_over(nullptr, decoded);
    is_recognised_ = true;
    is_gob_ = gob == Match::yes;
    reader_ = is_gob_ ? new_gob_reader() : new_json_body_reader();
  }

  void take(WireMessage found, Decoded& decoded) {
    if (found.meaning) return decoded.messages.push_back(std::move(found));
    if (is_returned_) return decoded.messages.push_back({.name = message_.name, .body = found.body});
    const WireMessage call = calls_.message_of(forth_, found.body);
    if (forth_ && !call.name.empty()) message_.name += " " + call.name;
    message_.body = call.body;
    message_.is_error = message_.is_error || call.is_error;
    return_message(decoded);
  }

  void give_up(const std::string& problem, Decoded& decoded) {
    const bool is_error_text = message_.is_error && start_.starts_with('[');  // "[n1] not the leader"
    if (!is_error_text) note_problem(decoded, problem);
    hand_over(nullptr, decoded);
  }

  void return_message(Decoded& decoded) {
    if (!std::exchange(is_returned_, true)) decoded.messages.push_back(message_);
  }

  bool forth_;
  WireMessage message_;
  JsonCalls& calls_;
  std::string start_;
  std::unique_ptr<Reader> reader_;
  bool is_recognised_ = false, is_returned_ = false, is_gob_ = false;
};

class HttpReader final : public Reader {
 public:
  explicit HttpReader(bool& is_etcd) : is_etcd_(is_etcd) {}
  [[nodiscard]] std::string_view format() const override { return format_; }

 private:
  enum class Part : std::uint8_t { head, body, chunk_size, chunk, trailer };
  struct Side {
    Part part = Part::head;
    std::size_t searched = 0;
    std::uint64_t left = 0;  // of the body or chunk
    std::unique_ptr<HttpBody> body;
  };
  struct Call {
    std::uint64_t number = 0;
    std::string name;
  };

  std::size_t step(bool forth, std::string_view bytes, Decoded& decoded) override {
    Side& side = sides_[forth];
    if (side.part == Part::body || side.part == Part::chunk) return read_content(forth, bytes, decoded);
    if (side.part != Part::trailer && (bytes.front() == '\r' || bytes.front() == '\n')) return 1;
    const std::size_t size = size_through(side.part == Part::head ? "\r\n\r\n" : "\r\n", bytes, side);
    if (size == 0) return 0;
    if (side.part == Part::head) {
      begin_message(forth, parse_http_head(forth, bytes.substr(0, size)), decoded);
    } else if (side.part == Part::chunk_size) {
      if (std::from_chars(bytes.data(), bytes.data() + size, side.left, 16).ec != std::errc())
        unreadable("a chunk of an HTTP body has no valid size");
      side.part = side.left == 0 ? Part::trailer : Part::chunk;
    } else if (size == 2) {
      end_message(side, decoded);
    }
    return size;
  }

  // The size up to the end of the first `marker`, or 0. A bare line feed is refused, or its head would never end.
  static std::size_t size_through(std::string_view marker, std::string_view bytes, Side& side) {
    constexpr std::size_t longest_head = 65536;
    const std::string_view allowed = bytes.substr(0, longest_head);
    for (auto at = allowed.find('\n', side.searched); at != std::string_view::npos; at = allowed.find('\n', at + 1)) {
      if (at == 0 || bytes[at - 1] != '\r') unreadable("a line of HTTP ends without a carriage return");
      if (!std::string_view(bytes.data(), at + 1).ends_with(marker)) continue;
      side.searched = 0;
      return at + 1;
    }
    if (bytes.size() > longest_head) unreadable("an HTTP head is larger than 64 KiB");
    side.searched = bytes.size();
    return 0;
  }

  std::size_t read_content(bool forth, std::string_view bytes, Decoded& decoded) {
    Side& side = sides_[forth];
    const std::string_view content = bytes.substr(0, side.left);
    side.body->add(content, decoded);
    if (side.body->is_gob()) format_ = "gob over HTTP";
    if (forth && !open_.empty()) open_.back().name = side.body->name();
    side.left -= content.size();
    if (side.left == 0 && side.part == Part::body) end_message(side, decoded);
    if (side.left == 0 && side.part == Part::chunk) side.part = Part::chunk_size;
    return content.size();
  }

  WireMessage request_of(const HttpHead& head) {
    if (head.names_etcd_cluster || head.path == "/raft/probing") is_etcd_ = true;
    open_.push_back({++calls_, head.method + " " + head.path});
    check_open_calls(open_.size());
    return {Role::request, calls_, open_.back().name, head.length == 0 ? query_parameters(head.query) : Value()};
  }

  WireMessage reply_of(const HttpHead& head) {
    // A server may send 408 before it closes an idle connection.
    if (open_.empty()) return {.name = "HTTP " + std::to_string(head.status), .is_error = head.status >= 400};
    WireMessage reply{Role::reply, open_.front().number, std::move(open_.front().name), {}, head.status >= 400};
    open_.pop_front();
    return reply;
  }

  void begin_message(bool forth, const HttpHead& head, Decoded& decoded) {
    if (head.status == 101)
      unreadable("the connection changes from HTTP to another protocol; name a program in [messages] decoder");
    if (head.status / 100 == 1) return;
    WireMessage message = forth ? request_of(head) : reply_of(head);
    const bool is_empty = head.length == 0 || (!forth && message.name.starts_with("HEAD "));
    if (is_etcd_) message.meaning = RaftMessage{.is_reply = !forth};
    Side& side = sides_[forth];
    side.body = std::make_unique<HttpBody>(forth, std::move(message), json_calls_);
    side.part = head.is_chunked ? Part::chunk_size : Part::body;
    side.left = head.length.value_or(UINT64_MAX);
    if (format_.empty()) format_ = "JSON over HTTP";
    if (is_etcd_) {
      format_ = "etcd";
      side.body->hand_over(new_rafthttp_reader(side.body->name(), head), decoded);
    } else if (head.is_compressed && !is_empty) {
      note_problem(decoded, "an HTTP body is compressed; turn compression off between the nodes");
      side.body->hand_over(nullptr, decoded);
    }
    if (is_empty) end_message(side, decoded);
  }

  static void end_message(Side& side, Decoded& decoded) {
    side.body->end(decoded);
    side.body.reset();
    side.part = Part::head;
  }

  bool& is_etcd_;
  std::string_view format_;
  JsonCalls json_calls_;
  Directions<Side> sides_;
  std::list<Call> open_;
  std::uint64_t calls_ = 0;
};

}  // namespace

Match match_http(std::string_view bytes) {
  Match best = Match::no;
  for (const std::string_view method : {"POST ", "GET ", "PUT ", "DELETE ", "PATCH ", "HEAD ", "OPTIONS "}) {
    if (bytes.starts_with(method)) {
      const std::string_view target = bytes.substr(method.size());
      return std::max(match_start(target, "/"), match_start(target, "http://"));
    }
    best = std::max(best, match_start(bytes, method));
  }
  return best;
}

std::unique_ptr<Reader> new_http_reader(bool& is_etcd) { return std::make_unique<HttpReader>(is_etcd); }

}  // namespace faultline::wire::formats
