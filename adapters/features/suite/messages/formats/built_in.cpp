#include "built_in.hpp"

#include "gob.hpp"
#include "grpc/grpc.hpp"
#include "grpc/protobuf_frames.hpp"
#include "http.hpp"
#include "json.hpp"
#include "libraries/libraries.hpp"

namespace faultline::wire::formats {
namespace {

struct ClusterFacts {
  ProtoSchema schema;
  Directions<const ProtoType*> envelopes = envelopes_in(schema);
  bool is_etcd = false;
};

// Null while more bytes are needed. The first format that does not refuse the bytes decides, so the result does not
// depend on how they were cut. Binary formats come before JSON, because a length may look like a brace.
std::unique_ptr<Reader> reader_for(std::string_view bytes, ClusterFacts& cluster) {
  bool is_undecided = false;
  const auto is = [&](Match match) {
    is_undecided = is_undecided || match == Match::undecided;
    return !is_undecided && match == Match::yes;
  };
  if (is(match_http(bytes))) return new_http_reader(cluster.is_etcd);
  if (is(match_http2(bytes))) return new_grpc_reader(cluster.schema);
  if (is(match_start(bytes, "CONNECT /"))) return new_gob_tunnel_reader();
  if (is(match_start(bytes, "FLRAFT1\n"))) return new_raftd_reader();
  if (is(match_protobuf_frames(bytes, cluster.envelopes))) return new_protobuf_frames_reader(cluster.envelopes);
  if (is(match_gob(bytes))) return new_gob_reader();
  if (is(match_json_frames(bytes))) return new_json_frames_reader();
  if (is(match_start(bytes, "\x16\x03"))) unreadable("the connection is encrypted with TLS");
  if (is(match_hashicorp(bytes))) return new_hashicorp_reader();
  if (is(match_etcd_example(bytes))) return new_etcd_example_reader();
  if (is(match_openraft(bytes))) return new_openraft_reader();
  if (is(match_json(bytes))) return new_json_reader();
  if (is_undecided) return nullptr;
  unreadable(unknown_format);
}

class RecognisingDecoder final : public Decoder {
 public:
  explicit RecognisingDecoder(ClusterFacts& cluster) : cluster_(cluster) {}

  Decoded read(bool forth, std::string_view bytes) override {
    Decoded decoded;
    if (has_failed_ || bytes.empty()) return decoded;
    try {
      if (reader_) {
        reader_->feed(forth, bytes, decoded);
      } else {
        recognise(forth, bytes, decoded);
      }
    } catch (const Unreadable& error) {
      note_problem(decoded, error.problem);
      has_failed_ = true;
    }
    if (reader_) format_ = reader_->format();
    if (has_failed_) reader_.reset();
    return decoded;
  }

  [[nodiscard]] std::string_view format() const override { return format_; }

 private:
  void recognise(bool forth, std::string_view bytes, Decoded& decoded) {
    reader_ = reader_for(starts_[forth].append(bytes), cluster_);
    if (!reader_) return;
    for (const bool direction : {!forth, forth})
      reader_->feed(direction, std::exchange(starts_[direction], {}), decoded);
  }

  ClusterFacts& cluster_;
  Directions<std::string> starts_;
  std::unique_ptr<Reader> reader_;
  std::string_view format_;
  bool has_failed_ = false;
};

class BuiltInFormats final : public Formats {
 public:
  explicit BuiltInFormats(ProtoSchema schema) : cluster_{.schema = std::move(schema)} {}
  std::unique_ptr<Decoder> new_connection() override { return std::make_unique<RecognisingDecoder>(cluster_); }

 private:
  ClusterFacts cluster_;
};

}  // namespace

std::unique_ptr<Formats> built_in_formats(ProtoSchema schema) {
  return std::make_unique<BuiltInFormats>(std::move(schema));
}

}  // namespace faultline::wire::formats
