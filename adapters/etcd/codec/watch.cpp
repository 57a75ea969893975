#include <faultline/etcd/watch.hpp>

#include <fmt/format.h>

#include <faultline/text.hpp>

#include "mvcc.hpp"

namespace faultline::etcd {
namespace {

constexpr std::int64_t all_watches = -1;
constexpr std::size_t longest_watch_message = std::size_t{64} << 20U;

std::string create_message(const Value& create, std::int64_t id, const std::string& prefix) {
  const bool no_put = is_set(create, "no_put"), no_delete = is_set(create, "no_delete");
  return fmt::format(
      R"({{"create_request":{{{},"start_revision":"{}","watch_id":"{}","filters":[{}{}{}],"prev_kv":{},"progress_notify":{},"fragment":{}}}}})",
      mvcc_range_fields(create, prefix), whole_number(create, "start"), id, no_put ? R"("NOPUT")" : "",
      no_put && no_delete ? "," : "", no_delete ? R"("NODELETE")" : "", is_set(create, "prev_kv"),
      is_set(create, "notify"), is_set(create, "fragment"));
}

std::optional<Value> watch_event(Json event, std::string_view prefix) {
  const auto type = field(event, "type"), now = field(event, "kv"), previous = field(event, "prev_kv");
  const bool is_deleted = type && (as_text(*type) == "DELETE" || integer_field(event, "type") == 1);
  auto fields = now ? mvcc_key_value(*now, prefix, is_deleted) : std::nullopt;
  if (!fields) return std::nullopt;
  if (previous) {
    auto before = mvcc_key_value(*previous, prefix);
    if (!before) return std::nullopt;
    fields->emplace_back("prev", Value::map(std::move(*before)));
  }
  return Value::map(std::move(*fields));
}

}  // namespace

Duration wait_of(const Event& invocation) { return std::chrono::milliseconds(whole_number(invocation.value, "wait")); }

std::int64_t WatchStream::id_of(std::int64_t name) {
  const std::int64_t unused = ids_ == Ids::sequential ? std::ssize(id_by_name_) : name;
  const std::int64_t id = id_by_name_.try_emplace(name, unused).first->second;
  watches_[id].name = name;
  return id;
}

std::vector<std::string> WatchStream::requests(const Event& invocation) {
  std::vector<std::string> messages;
  for (const Value& request : listed_in(invocation.value, "requests")) {
    if (const Value& create = request.get("create"); create.is_map()) {
      messages.push_back(create_message(create, id_of(whole_number(create, "watch")), prefix_));
    } else if (is_set(request, "progress")) {
      messages.emplace_back(R"({"progress_request":{}})");
    } else {
      const std::int64_t id = id_of(whole_number(request, "cancel"));
      watches_[id].is_cancelled = true;
      messages.push_back(fmt::format(R"({{"cancel_request":{{"watch_id":"{}"}}}})", id));
    }
  }
  return messages;
}

void WatchStream::receive(std::string_view bytes) {
  for (std::size_t end = 0; !is_closed() && (end = bytes.find('\n')) != std::string_view::npos;
       bytes.remove_prefix(end + 1)) {
    const std::string message = std::exchange(partial_, {}).append(bytes.substr(0, end));
    if (auto read = receive_message(message); !read) close(read.error().message);
  }
  partial_ += bytes;
  if (partial_.size() > longest_watch_message) close("a message is larger than 64 MiB");
}

void WatchStream::close(std::string why) {
  if (!is_closed()) closed_ = why.empty() ? "closed" : std::move(why);
  partial_.clear();
}

void WatchStream::record(std::int64_t id, std::vector<Value::Entry> fields) {
  fields.insert(fields.end(), {{"watch", watches_[id].name}, {"n", watches_[id].responses++}});
  responses_.push_back(Value::map(std::move(fields)));
}

Result<void> WatchStream::receive_message(std::string_view message) {
  const auto malformed = [&] {
    return Error::environment("unparsable message: " + escape_controls(clip(message, 120)));
  };
  const auto damaged = [&] {
    damage_ = malformed().message;
    return malformed();
  };
  const auto object = parse_object(message);
  if (!object && !message.empty()) return damaged();
  if (const auto error = object ? parse_error(object->root()) : std::nullopt)
    return Error::environment(error->to_string());
  const auto result = object ? field(object->root(), "result") : std::nullopt;
  if (!result) return malformed();
  const auto id = integer_field(*result, "watch_id"), compacted = integer_field(*result, "compact_revision");
  const auto events = list_field(*result, "events");
  const std::int64_t revision = parse_header(*result).value_or(Header()).revision.value_or(0);
  if (!id || !compacted || !events || revision < 0 || *compacted < 0) return damaged();
  const auto says = [&](std::string_view name) { return bool_field(*result, name).value_or(false); };
  if (says("created") && says("canceled")) {
    const auto reason = field(*result, "cancel_reason");
    return Error::environment(
        fmt::format("a watch was refused: {}", clip(reason ? as_text(*reason).value_or("") : "", 200)));
  }
  if (*id == all_watches) {
    for (const auto& [name, watch] : watches_) {
      if (watch.is_open && !watch.is_cancelled) record(name, {{"progress", revision}, {"requested", true}});
    }
    return {};
  }
  const auto known = watches_.find(*id);
  if (known == watches_.end()) return malformed();
  Watch& watch = known->second;
  if (says("created")) {
    watch.is_open = true;
    // When grpc-proxy joins a watch to another, it makes up a header without a member, and with the start as its revision.
    const bool is_made_up = ids_ == Ids::sequential && !parse_header(*result).value_or(Header()).member_id;
    record(*id, {{"created", is_made_up ? 0 : revision}});
  } else if (says("canceled") || *compacted > 0) {
    watch.is_open = false;
    record(*id, {*compacted > 0 ? Value::Entry("compacted", *compacted) : Value::Entry("canceled", true)});
  } else if (watch.is_cancelled) {
    return {};
  } else if (events->empty() && watch.fragments.empty()) {
    record(*id, {{"progress", revision}});
  } else {
    for (const Json json : *events) {
      auto event = watch_event(json, prefix_);
      if (!event) return damaged();
      watch.fragments.push_back(std::move(*event));
    }
    if (!says("fragment")) record(*id, {{"events", Value::list(std::exchange(watch.fragments, {}))}});
  }
  return {};
}

Completion WatchStream::complete(const Event& invocation) {
  const Value& due = invocation.value.get("due");
  for (const Value& id : listed_in(due, "watches")) {
    const bool is_known = id.is_integer() && id_by_name_.contains(id.as_integer());
    const auto watch = is_known ? watches_.find(id_by_name_.at(id.as_integer())) : watches_.end();
    if (!is_closed() && watch != watches_.end() && watch->second.is_open && !watch->second.is_cancelled)
      record(watch->first, {{"due", whole_number(due, "revision")}});
  }
  std::vector<Value::Entry> fields{{"responses", Value::list(std::exchange(responses_, {}))}};
  if (is_closed()) fields.emplace_back("closed", closed_);
  if (std::exchange(has_unsent_, false)) fields.emplace_back("unsent", true);
  return {.type = EventType::ok, .value = Value::map(std::move(fields)), .damage = std::exchange(damage_, {})};
}

}  // namespace faultline::etcd
