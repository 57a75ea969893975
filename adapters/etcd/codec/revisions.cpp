#include <faultline/etcd/revisions.hpp>

#include <fmt/format.h>

#include <algorithm>
#include <unordered_map>

#include <faultline/text.hpp>

namespace faultline::etcd {
namespace {

// A completion that has a header.
struct Stamped {
  EventIndex event = none;
  std::int64_t revision = 0;
};

// What the replies so far say of one revision.
struct RevisionUse {
  EventIndex writer = none;
  EventIndex witness = none;  // the first that showed its key and value; else the writer
};

class RevisionCheck {
 public:
  RevisionCheck(const History& history, Reads reads) : history_(history), reads_(reads) {}

  std::vector<SystemEvent> violations() && {
    std::vector<Stamped> floors(history_.operation_count());
    Stamped highest;
    for (EventIndex event = 0; event < history_.size(); ++event) {
      const OperationIndex operation = history_.operation_of(event);
      if (operation == none) continue;
      if (history_.type(event) == EventType::invoke) {
        floors[operation] = highest;
      } else if (const Stamped reply{event, number(event, "revision")}; reply.revision > 0) {
        check_order(floors[operation], reply);
        check_use(event);
        if (reply.revision > highest.revision) highest = reply;
      }
    }
    std::vector<SystemEvent> found;
    for (auto& [count, first] : {fallen_, reused_}) {
      if (count == 0) continue;
      found.push_back(first);
      if (count > 1) found.back().line += fmt::format(". {} replies break this rule", count);
    }
    return found;
  }

 private:
  struct Rule {
    std::size_t count = 0;
    SystemEvent first;
  };

  [[nodiscard]] std::int64_t number(EventIndex event, std::string_view name) const {
    const Value& extra = history_.extra(event);
    return extra.get(name).is_integer() ? extra.get(name).as_integer() : 0;
  }
  [[nodiscard]] const std::string& f(EventIndex event) const { return history_.functions()[history_.function(event)]; }
  [[nodiscard]] bool is_read(EventIndex event) const { return f(event) == "read" || f(event) == "get"; }

  // The revision that the operation made; 0 if it made none, or does not say.
  [[nodiscard]] std::int64_t made(EventIndex event) const {
    if (history_.type(event) != EventType::ok || is_read(event)) return 0;
    if (f(event) != "txn") return number(event, "version");
    const auto writes = [](const Value& step) { return step.is_list() && step.as_list().front().as_text() != "r"; };
    const Value& steps = history_.value(event);
    return steps.is_list() && std::ranges::any_of(steps.as_list(), writes) ? number(event, "revision") : 0;
  }

  // The value that the operation says its key had at its revision.
  [[nodiscard]] std::optional<Value> content(EventIndex event) const {
    const Value& value = history_.value(event);
    if (is_read(event) || f(event) == "write" || f(event) == "put") return value;
    return f(event) == "cas" && value.is_pair() ? std::optional(value.as_list()[1]) : std::nullopt;
  }

  void check_order(const Stamped& floor, const Stamped& reply) {
    // A member answers a lease's keepalive with its own revision, however far it lags.
    const bool is_ordered = reads_ == Reads::linearizable && f(reply.event) != "keep";
    const bool is_write = made(reply.event) > 0;
    if (is_write ? reply.revision > floor.revision : !is_ordered || reply.revision >= floor.revision) return;
    report(fallen_, "went back", floor.event, reply.event, [&] {
      return fmt::format("{} answered {} with revision {}, although {} had answered with revision {} before it began",
                         node(reply.event), is_write ? "a write" : "a request", reply.revision, node(floor.event),
                         floor.revision);
    });
  }

  void check_use(EventIndex event) {
    const bool is_write = made(event) > 0;
    const std::int64_t revision = is_write ? made(event) : is_read(event) ? number(event, "version") : 0;
    if (revision <= 0) return;
    RevisionUse& use = uses_[revision];
    const bool has_two_writers = is_write && use.writer != none;
    if (has_two_writers || (use.witness != none && contradict(use.witness, event))) {
      const EventIndex other = has_two_writers ? use.writer : use.witness;
      report(reused_, "used twice", other, event, [&] {
        return has_two_writers ? fmt::format("Two acknowledged writes got revision {}, through {} and {}", revision,
                                             node(other), node(event))
                               : fmt::format("Replies of {} and {} disagree on what was written at revision {}",
                                             node(other), node(event), revision);
      });
    } else if (use.witness == none || !content(use.witness)) {
      use.witness = event;
    }
    if (is_write && use.writer == none) use.writer = event;
  }

  [[nodiscard]] bool contradict(EventIndex a, EventIndex b) const {
    return history_.key(a) != history_.key(b) || (content(a) && content(b) && content(a) != content(b));
  }

  [[nodiscard]] std::string node(EventIndex event) const {
    const Value& extra = history_.extra(event);
    return extra.get("node").is_string() ? std::string(extra.get("node").as_text()) : "a member";
  }

  [[nodiscard]] std::string quoted(EventIndex event) const {
    const Value& key = history_.key(event);
    const std::int64_t version = is_read(event) ? number(event, "version") : 0;
    return fmt::format("line {}, {}: {} {} {}{}, revision {}{}", event + 1, node(event),
                       to_string(history_.type(event)), f(event), key.is_null() ? "" : key.to_string() + " ",
                       clip(history_.value(event).to_string(), 100), number(event, "revision"),
                       version > 0 ? fmt::format(", written at {}", version) : "");
  }

  void report(Rule& rule, std::string name, EventIndex earlier, EventIndex later, const auto& sentence) const {
    if (rule.count++ > 0) return;
    rule.first = {.kind = SystemEvent::Kind::revision,
                  .nodes = {node(later)},
                  .time = history_.time(later),
                  .what = std::move(name),
                  .line = sentence(),
                  .log = {quoted(earlier), quoted(later)}};
  }

  const History& history_;
  const Reads reads_;
  std::unordered_map<std::int64_t, RevisionUse> uses_;
  Rule fallen_, reused_;
};

}  // namespace

std::vector<SystemEvent> revision_violations(const History& history, Reads reads) {
  return RevisionCheck(history, reads).violations();
}

}  // namespace faultline::etcd
