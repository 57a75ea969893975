#include "appends.hpp"

#include <algorithm>
#include <cstdint>
#include <string>
#include <utility>
#include <vector>

#include "register.hpp"
#include "search/pace.hpp"

namespace faultline {
namespace {

class AppendsAsRegister {
 public:
  explicit AppendsAsRegister(const Items& items) : items_(items) {}

  // False unless each result can be split in only one way.
  bool collect_pieces(std::string_view initial) {
    if (!initial.empty()) pieces_.push_back({.text = initial});
    for (std::uint32_t i = 0; i < items_.size(); ++i) {
      const Call& call = items_[i].call;
      if (call.f == "get") continue;
      const Piece piece{.text = call.input.as_text(), .append = call.f == "append" ? i : none};
      if (piece.text.empty() && piece.append != none) return false;
      if (!piece.text.empty()) pieces_.push_back(piece);
    }
    std::ranges::sort(pieces_, {}, &Piece::text);
    const auto is_same_put = [](const Piece& a, const Piece& b) {
      return a.append == none && b.append == none && a.text == b.text;
    };
    pieces_.erase(std::ranges::unique(pieces_, is_same_put).begin(), pieces_.end());
    const auto begins = [](const Piece& a, const Piece& b) { return b.text.starts_with(a.text); };
    return std::ranges::adjacent_find(pieces_, begins) == pieces_.end();
  }

  // Position i of the problem is item i.
  RegisterProblem translate(std::string_view initial, const Budget& budget) {
    RegisterProblem problem{.operations = std::vector<RegisterOperation>(items_.size()),
                            .initial = value_of_put(initial),
                            .values = unwritten() + 1,
                            .unfinished = {}};
    followers_.assign(problem.values, none);
    search::Poll poll(budget);
    for (const std::uint32_t get : gets_by_completion()) {
      problem.operations[get] = {.from = value_read_by(items_[get]), .kind = RegisterKind::read};
      if (poll()) return {.operations = {}, .unfinished = budget.why_stopped()};
    }
    for (ValueId value = 0; value < pieces_.size(); ++value) {
      const Piece& piece = pieces_[value];
      if (piece.append == none) continue;
      if (piece.found != none) {
        problem.operations[piece.append] = {.from = piece.found, .to = value, .kind = RegisterKind::cas};
      } else if (items_[piece.append].completed != none) {
        problem.operations[piece.append] = {.to = value, .kind = RegisterKind::write};
      }
    }
    for (std::uint32_t i = 0; i < items_.size(); ++i) {
      const Item& item = items_[i];
      RegisterOperation& op = problem.operations[i];
      if (item.call.f == "put") op = {.to = value_of_put(item.call.input.as_text()), .kind = RegisterKind::write};
      op.invoked = item.invoked;
      op.completed = item.completed;
      op.operation = item.operation;
    }
    return problem;
  }

  // The register's refutation may rest on what later gets say about the appends before its end.
  [[nodiscard]] EventIndex with_later_gets(EventIndex died_at) const {
    EventIndex last = died_at;
    for (const Piece& piece : pieces_) {
      if (piece.found != none && items_[piece.append].invoked < died_at) last = std::max(last, piece.shown_at);
    }
    return last;
  }

 private:
  // Its position among the sorted pieces is the value of the text that ends with it.
  struct Piece {
    std::string_view text;
    std::uint32_t append = none;  // The item, or none if the text is put.
    ValueId found = none;         // What the append found, if a get shows that.
    EventIndex shown_at = none;   // The completion of the first such get.
  };

  [[nodiscard]] ValueId empty() const { return static_cast<ValueId>(pieces_.size()); }
  [[nodiscard]] ValueId unwritten() const { return empty() + 1; }

  // The piece with which the text begins, or none.
  [[nodiscard]] ValueId first_piece_of(std::string_view text) const {
    const auto behind = std::ranges::upper_bound(pieces_, text, {}, &Piece::text);
    if (behind == pieces_.begin() || !text.starts_with(behind[-1].text)) return none;
    return static_cast<ValueId>(behind - pieces_.begin() - 1);
  }

  [[nodiscard]] ValueId value_of_put(std::string_view text) const {
    return text.empty() ? empty() : first_piece_of(text);
  }

  [[nodiscard]] std::vector<std::uint32_t> gets_by_completion() const {
    std::vector<std::uint32_t> gets;
    for (std::uint32_t i = 0; i < items_.size(); ++i) {
      if (items_[i].call.f == "get" && items_[i].call.result_known) gets.push_back(i);
    }
    std::ranges::sort(gets, {}, [this](std::uint32_t i) { return items_[i].completed; });
    return gets;
  }

  // Notes what each append in the result found.
  ValueId value_read_by(const Item& get) {
    ValueId value = empty();
    for (std::string_view rest = get.call.output.is_null() ? "" : get.call.output.as_text(); !rest.empty();) {
      ValueId& next = followers_[value];
      if (next == none || !rest.starts_with(pieces_[next].text)) next = first_piece_of(rest);
      if (next == none) return unwritten();
      Piece& piece = pieces_[next];
      if (piece.append != none && piece.found == none) {
        piece.found = value;
        piece.shown_at = get.completed;
      }
      if (value != (piece.append == none ? empty() : piece.found)) return unwritten();
      value = next;
      rest.remove_prefix(piece.text.size());
    }
    return value;
  }

  const Items& items_;
  std::vector<Piece> pieces_;
  std::vector<ValueId> followers_;  // By value: the piece behind it in the latest result. It spares most lookups.
};

}  // namespace

std::optional<SearchResult> search_appends(const Items& items, std::string_view initial, const Budget& budget) {
  constexpr std::uint64_t bytes_per_item = 96;
  if (items.size() * bytes_per_item > budget.memory_limit) return std::nullopt;
  AppendsAsRegister texts(items);
  if (!texts.collect_pieces(initial)) return std::nullopt;
  SearchResult result = search_register(texts.translate(initial, budget), budget);
  if (result.kind != VerdictKind::invalid) return result;
  // The verifier knows prices only for the operations of a register.
  result.prices.clear();
  result.since = none;
  result.died_at = texts.with_later_gets(result.died_at);
  return result;
}

}  // namespace faultline
