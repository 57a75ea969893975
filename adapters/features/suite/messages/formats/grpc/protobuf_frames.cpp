#include "protobuf_frames.hpp"

#include <algorithm>
#include <set>

#include "protobuf.hpp"

namespace faultline::wire::formats {
namespace {

bool has_term(const ProtoType& type) {
  return std::ranges::any_of(type.fields, [](const ProtoField& field) {
    return field.name.as_text().ends_with("term") || field.name.as_text().ends_with("Term");
  });
}

bool may_be_envelope(const ProtoType& type) {
  const auto is_raft_message = [](const ProtoField& field) { return !field.is_repeated && has_term(*field.of.type); };
  return std::ranges::count_if(type.fields, is_raft_message) >= 2;
}

bool is_name_of_reply(std::string_view name) {
  return name.ends_with("Response") || name.ends_with("Resp") || name.ends_with("Reply");
}

class ProtobufFrames final : public Reader {
 public:
  explicit ProtobufFrames(Directions<const ProtoType*> envelopes) : envelopes_(envelopes) {}
  [[nodiscard]] std::string_view format() const override { return "protobuf behind a length"; }

 private:
  std::size_t step(bool forth, std::string_view bytes, Decoded& decoded) override {
    if (bytes.size() < LengthPrefix().width) return 0;
    // Of two possible lengths the smaller is tried, because a wrong one then shows as a problem and not as silence.
    if (!prefix_)
      prefix_ = LengthPrefix{.is_big_endian = Cursor(bytes).big_endian(4) <= Cursor(bytes).little_endian(4)};
    const auto payload = prefix_->payload(bytes);
    if (!payload) return 0;
    if (!payload->empty()) decoded.messages.push_back({.body = protobuf_value(*envelopes_[forth], *payload)});
    return prefix_->header + payload->size();
  }

  Directions<const ProtoType*> envelopes_;
  std::optional<LengthPrefix> prefix_;
};

}  // namespace

Directions<const ProtoType*> envelopes_in(const ProtoSchema& schema) {
  std::set<const ProtoType*> contained;
  for (const auto& [name, type] : schema.types) {
    for (const ProtoField& field : type->fields) contained.insert(field.of.type);
  }
  std::vector<const ProtoType*> requests, replies;
  for (const auto& [name, type] : schema.types) {
    if (contained.contains(type.get()) || !may_be_envelope(*type)) continue;
    (is_name_of_reply(name) ? replies : requests).push_back(type.get());
  }
  if (requests.size() != 1 || replies.size() > 1) return {};
  return {.forth = requests.front(), .back = replies.empty() ? requests.front() : replies.front()};
}

Match match_protobuf_frames(std::string_view bytes, Directions<const ProtoType*> envelopes) {
  using namespace std::string_view_literals;
  if (envelopes.forth == nullptr) return Match::no;
  const Match length = std::max(match_start(bytes, "\0????"sv), match_start(bytes, "???\0?"sv));
  if (length != Match::yes) return length;
  const auto first_field = static_cast<std::uint8_t>(bytes[4]) >> 3U;
  const bool is_declared =
      envelopes.forth->places.contains(first_field) || envelopes.back->places.contains(first_field);
  return is_declared && bytes[4] != '{' ? Match::yes : Match::no;
}

std::unique_ptr<Reader> new_protobuf_frames_reader(Directions<const ProtoType*> envelopes) {
  return std::make_unique<ProtobufFrames>(envelopes);
}

}  // namespace faultline::wire::formats
