#include "adapters/features/suite/messages/formats/json.hpp"
#include "grpc.hpp"
#include "protobuf.hpp"

namespace faultline::wire::formats {

GrpcCall::GrpcCall(const ProtoSchema& schema, RatisCalls& ratis, std::uint64_t number, std::string name)
    : ratis_(ratis), number_(number), name_(std::move(name)) {
  if (const auto found = schema.methods.find(name_); found != schema.methods.end()) method_ = &found->second;
}

// A message has one byte that says whether it is compressed, and then its length.
void GrpcCall::add(bool forth, std::string_view bytes, Decoded& decoded) {
  std::string& unread = sides_[forth].unread;
  std::string_view rest = unread.append(bytes);
  while (!rest.empty()) {
    if (rest.front() != 0 && rest.front() != 1) unreadable("the connection is HTTP/2, but not gRPC");
    const auto payload = LengthPrefix().payload(rest.substr(1));
    if (!payload) break;
    try {
      if (rest.front() == 1) unreadable("a gRPC message is compressed; turn compression off between the nodes");
      decoded.messages.push_back(message_of(forth, *payload));
    } catch (const Unreadable& error) {
      note_problem(decoded, error.problem);
    }
    if (!forth) awaits_reply_ = false;
    rest.remove_prefix(5 + payload->size());
  }
  if (rest.size() != unread.size()) std::string(rest).swap(unread);
}

WireMessage GrpcCall::message_of(bool forth, std::string_view payload) {
  if (RatisCalls::has_method(name_)) return ratis_.message_of(forth, number_, name_, payload);
  WireMessage message{.name = name_};
  // In protobuf, a brace would begin a group, which no schema here has.
  if (payload.starts_with('{')) {
    message.body = json_value(payload);
  } else if (method_ != nullptr) {
    message.body = protobuf_value(forth ? *method_->request.type : *method_->reply.type, payload);
  } else if (!name_.starts_with("grpc.health.") && !name_.starts_with("grpc.reflection.")) {
    unreadable("the gRPC method " + name_ + " is unknown; name the .proto file in [messages] proto");
  }
  const bool is_first = !std::exchange(sides_[forth].has_sent, true);
  if (!is_first || (method_ != nullptr && method_->is_stream)) return message;
  awaits_reply_ = forth;
  message.role = forth ? Role::request : Role::reply;
  message.call = number_;
  return message;
}

void GrpcCall::end(bool forth, Decoded& decoded) {
  sides_[forth].has_ended = true;
  // The receiver cannot act on a message that was cancelled halfway.
  std::string().swap(sides_[forth].unread);
  if (!forth && std::exchange(awaits_reply_, false))
    decoded.messages.push_back({.role = Role::reply, .call = number_, .name = name_, .is_error = true});
}

}  // namespace faultline::wire::formats
