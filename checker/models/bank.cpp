// A bank: money moves between accounts, and a read shows all of them at one moment. Nobody may be overdrawn, unless
// overdrafts are allowed.
//
// Where no beginning is given, the first read tells it. Until then the state holds what came in or went out of each
// account, and the least this ever was: the account must have held as much.
#include <faultline/assert.hpp>
#include <faultline/rng.hpp>

#include <algorithm>
#include <map>
#include <set>

#include "plain.hpp"
#include "words.hpp"

namespace faultline {

using models::changing;
using models::reading;
using models::shown;

std::string name_of_key(const Value& key) {
  return key.is_string() || key.is_keyword() ? std::string(key.as_text()) : key.to_string();
}

namespace {

constexpr std::array bank_functions{
    changing("transfer", Argument::restated, Shape::transfer),
    reading("read", Shape::balances),
};

// By account; those without money are left out.
using Balances = std::map<std::string, std::int64_t>;

// REQUIRES: fits(Shape::balances, value).
Balances balances_of(const Value& value) {
  Balances balances;
  const auto add = [&](std::string account, const Value& balance) {
    if (!balance.is_null() && balance.as_integer() != 0) balances[std::move(account)] = balance.as_integer();
  };
  if (value.is_map()) {
    for (const Value::Entry& entry : value.as_map()) add(name_of_key(entry.first), entry.second);
  } else {
    for (std::size_t i = 0; i < value.as_list().size(); ++i) add(std::to_string(i), value.as_list()[i]);
  }
  return balances;
}

std::uint64_t total_of(const Value& balances) {
  if (balances.is_integer()) return static_cast<std::uint64_t>(balances.as_integer());
  std::uint64_t total = 0;
  for (const auto& account : balances_of(balances)) total += static_cast<std::uint64_t>(account.second);
  return total;
}

std::string total_text(std::uint64_t total) { return std::to_string(static_cast<std::int64_t>(total)); }

bool has_nil_balance(const Value& read) {
  if (read.is_list()) return std::ranges::any_of(read.as_list(), &Value::is_null);
  return std::ranges::any_of(read.as_map(), [](const Value::Entry& entry) { return entry.second.is_null(); });
}

std::string nil_balance_text(const Value& read) {
  return fmt::format("returned {}, in which an account has no balance.", shown(read));
}

std::int64_t in(const Balances& balances, const std::string& account) {
  const auto found = balances.find(account);
  return found == balances.end() ? 0 : found->second;
}

void change(Balances& balances, const std::string& account, std::int64_t by) {
  const std::int64_t now = in(balances, account) + by;
  if (now == 0) {
    balances.erase(account);
  } else {
    balances[account] = now;
  }
}

const Value& field(const Value& transfer, std::string_view name) {
  for (const Value::Entry& entry : transfer.as_map()) {
    const Value& key = entry.first;
    if ((key.is_string() || key.is_keyword()) && key.as_text() == name) return entry.second;
  }
  FL_ASSERT(false && "a transfer without one of its fields");
}

struct Transfer {
  std::string from, to;
  std::int64_t amount;
  explicit Transfer(const Value& value)
      : from(name_of_key(field(value, "from"))),
        to(name_of_key(field(value, "to"))),
        amount(field(value, "amount").as_integer()) {}
};

struct Bank {
  struct State {
    bool known = false;
    Balances balances;  // or, not known yet, what came in less what went out
    Balances lowest;    // not known yet: the least that was; none above 0
    friend bool operator==(const State&, const State&) = default;
  };

  Value initial;  // the balances, only their total, or nil
  Overdraft overdraft;

  static std::span<const FunctionSpec> functions() { return bank_functions; }
  [[nodiscard]] bool knows_balances() const { return !initial.is_null() && !initial.is_integer(); }
  [[nodiscard]] bool has_wrong_total(const Value& read) const {
    return initial.is_integer() && total_of(read) != total_of(initial);
  }
  [[nodiscard]] State init() const {
    if (!knows_balances()) return {};
    return {.known = true, .balances = balances_of(initial), .lowest = {}};
  }

  [[nodiscard]] std::optional<State> step(const State& state, const Call& call) const {
    if (call.f == "transfer") return moved(state, call);
    if (!call.result_known) return state;
    if (has_nil_balance(call.output) || has_wrong_total(call.output)) return std::nullopt;
    State shown{.known = true, .balances = balances_of(call.output), .lowest = {}};
    if (state.known) return shown == state ? std::optional(state) : std::nullopt;
    if (overdraft == Overdraft::allowed) return shown;
    for (const Balances* moved : {&state.balances, &state.lowest}) {
      for (const auto& [account, ignored] : *moved) {
        const std::int64_t beginning = in(shown.balances, account) - in(state.balances, account);
        if (beginning + in(state.lowest, account) < 0) return std::nullopt;
      }
    }
    return shown;
  }

  [[nodiscard]] std::optional<State> moved(const State& state, const Call& call) const {
    const Transfer transfer(call.input);
    const bool needs_cover = overdraft == Overdraft::forbidden;
    if (needs_cover && state.known && in(state.balances, transfer.from) < transfer.amount) {
      return call.result_known ? std::nullopt : std::optional(state);
    }
    State next = state;
    change(next.balances, transfer.from, -transfer.amount);
    if (needs_cover && !state.known) {
      const std::int64_t left = in(next.balances, transfer.from);
      if (left < in(next.lowest, transfer.from)) next.lowest[transfer.from] = left;
    }
    change(next.balances, transfer.to, transfer.amount);
    return next;
  }

  [[nodiscard]] bool equal(const State& a, const State& b) const { return a == b; }
  [[nodiscard]] std::uint64_t hash(const State& state) const {
    std::uint64_t hash = state.known ? 1 : 0;
    for (const Balances* balances : {&state.balances, &state.lowest}) {
      for (const auto& [account, balance] : *balances) {
        hash = mix64(hash + Value::string(account).hash()) + static_cast<std::uint64_t>(balance);
      }
      hash = mix64(hash);
    }
    return hash;
  }
  [[nodiscard]] std::size_t weight(const State& state) const {
    constexpr std::size_t node = 80;
    return (state.balances.size() + state.lowest.size()) * node;
  }
  // The first read tells the beginning.
  [[nodiscard]] bool observer(const Call& call) const {
    return call.f == "read" && (!call.result_known || knows_balances());
  }
  // Neither gives or takes what the other needs.
  [[nodiscard]] bool commute(const Call& a, const Call& b) const {
    if (a.f != "transfer" || b.f != "transfer") return observer(a) && observer(b);
    const Transfer one(a.input), other(b.input);
    return one.from != other.from && one.from != other.to && one.to != other.from;
  }

  [[nodiscard]] std::string describe(const State& state) const {
    std::string text;
    for (const auto& [account, balance] : state.balances) {
      text += fmt::format("{}{} {}", text.empty() ? "" : ", ", escape_controls(account), balance);
    }
    text = clip("{" + text + "}", 200);
    return state.known ? text : "as in the beginning, changed by " + text;
  }
  [[nodiscard]] std::string explain(const State& state, const Call& call) const {
    if (step(state, call)) return {};
    if (call.f == "transfer") {
      const Transfer transfer(call.input);
      return fmt::format("took {} from {}, which holds {}", transfer.amount, escape_controls(transfer.from),
                         in(state.balances, transfer.from));
    }
    if (has_nil_balance(call.output)) return nil_balance_text(call.output);
    if (has_wrong_total(call.output))
      return fmt::format("returned {}, a total of {} instead of {}", shown(call.output),
                         total_text(total_of(call.output)), initial.as_integer());
    return fmt::format("returned {}, but the accounts are {}", shown(call.output), describe(state));
  }
};

// What snapshot isolation keeps, too: reads may be old, but all show the same total, and no debt.
struct BankTotal {
  using State = std::optional<std::uint64_t>;

  Value initial;
  Overdraft overdraft;
  std::set<std::string> accounts = {};  // empty if they are not known

  [[nodiscard]] std::optional<std::string> unknown_account(const Value& read) const {
    if (accounts.empty()) return std::nullopt;
    for (const auto& [account, balance] : balances_of(read)) {
      if (!accounts.contains(account)) return account;
    }
    return std::nullopt;
  }
  [[nodiscard]] bool has_debt(const Value& read) const {
    return overdraft == Overdraft::forbidden &&
           std::ranges::any_of(balances_of(read), [](const auto& account) { return account.second < 0; });
  }

  static std::span<const FunctionSpec> functions() { return bank_functions; }
  [[nodiscard]] State init() const { return initial.is_null() ? State() : total_of(initial); }
  [[nodiscard]] std::optional<State> step(const State& state, const Call& call) const {
    if (call.f == "transfer" || !call.result_known) return std::make_optional(state);
    if (has_nil_balance(call.output) || unknown_account(call.output)) return std::nullopt;
    const State total = total_of(call.output);
    return has_debt(call.output) || (state && state != total) ? std::nullopt : std::make_optional(total);
  }
  [[nodiscard]] bool equal(const State& a, const State& b) const { return a == b; }
  [[nodiscard]] std::uint64_t hash(const State& state) const { return mix64(state.value_or(0)); }
  [[nodiscard]] std::size_t weight(const State&) const { return 0; }
  [[nodiscard]] bool observer(const Call& call) const {
    return call.f == "transfer" || !call.result_known || !initial.is_null();
  }
  [[nodiscard]] bool commute(const Call&, const Call&) const { return true; }
  [[nodiscard]] std::string describe(const State& state) const {
    return state ? "a total of " + total_text(*state) : "any total";
  }
  [[nodiscard]] std::string explain(const State& state, const Call& call) const {
    if (step(state, call)) return {};
    if (has_nil_balance(call.output)) return nil_balance_text(call.output);
    if (const auto account = unknown_account(call.output)) {
      return fmt::format(
          "returned {}, with money in the account {}, which neither the initial balances nor a transfer name.",
          shown(call.output), escape_controls(clip(*account, 60)));
    }
    if (has_debt(call.output)) return fmt::format("returned {}, in which an account is overdrawn.", shown(call.output));
    return fmt::format("returned {}, a total of {} instead of {}", shown(call.output),
                       total_text(total_of(call.output)), total_text(*state));
  }
};

}  // namespace

PlainModel make_bank_total(const Value& initial, Overdraft overdraft) {
  return plain(overdraft == Overdraft::allowed ? "bank-total-overdraft" : "bank-total", BankTotal{initial, overdraft});
}

PlainModel make_bank_total(const Value& balances, Overdraft overdraft, const History& history) {
  BankTotal bank{balances, overdraft};
  if (balances.is_map()) {
    for (const auto& [account, balance] : balances.as_map()) bank.accounts.insert(name_of_key(account));
  } else {
    for (std::size_t i = 0; i < balances.as_list().size(); ++i) bank.accounts.insert(std::to_string(i));
  }
  for (OperationIndex o = 0; o < history.operation_count(); ++o) {
    const Value& asked = history.value(history.invoked(o));
    const Value& argument =
        asked.is_null() && history.completed(o) != none ? history.value(history.completed(o)) : asked;
    if (!fits(Shape::transfer, argument)) continue;
    for (const std::string_view end : {"from", "to"}) bank.accounts.insert(name_of_key(field(argument, end)));
  }
  return plain(make_bank_total(balances, overdraft).name, std::move(bank));
}

PlainModel make_bank(const Value& initial, Overdraft overdraft) {
  return plain(overdraft == Overdraft::allowed ? "bank-overdraft" : "bank", Bank{initial, overdraft});
}

}  // namespace faultline
