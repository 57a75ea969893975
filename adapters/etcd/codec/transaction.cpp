#include "transaction.hpp"

namespace faultline::etcd {
namespace {

Evaluated evaluate_bank(const Value& transfer, Values balances) {
  std::vector<Value> all;
  for (auto& [account, balance] : balances) {
    if (balance.is_null()) balance = opening_balance;
    if (!balance.is_integer()) return {.refusal = "an account holds no number"};
    all.push_back(balance);
  }
  if (transfer.is_null()) return {.result = Value::list(std::move(all))};
  const Value &from = transfer.get("from"), &to = transfer.get("to");
  const std::int64_t amount = transfer.get("amount").as_integer(), left = balances[from].as_integer() - amount;
  if (left < 0) return {.refusal = "insufficient funds"};
  return {.result = transfer, .writes = {{from, left}, {to, balances[to].as_integer() + amount}}};
}

}  // namespace

Result<Values> keys_of(Objects objects, const Value& input) {
  const auto malformed = [&] { return Error::bad_input(input.to_string() + " is not a transaction"); };
  Values keys;
  if (objects == Objects::accounts) {
    if (!input.is_null() && (!input.get("amount").is_integer() || input.get("from") == input.get("to")))
      return malformed();
    if (!input.is_null()) return Values{{input.get("from"), {}}, {input.get("to"), {}}};
    for (std::int64_t account = 0; account < bank_accounts; ++account) keys[account];
    return keys;
  }
  if (!input.is_list()) return malformed();
  for (const Value& step : input.as_list()) {
    if (!step.is_list() || step.as_list().size() != 3 || !step.as_list()[0].is_string()) return malformed();
    keys[step.as_list()[1]];
  }
  return keys;
}

Evaluated evaluate(Objects objects, const Value& input, Values values) {
  if (objects == Objects::accounts) return evaluate_bank(input, std::move(values));
  Evaluated done;
  std::vector<Value> steps;
  for (const Value& step : input.as_list()) {
    const Value &kind = step.as_list()[0], &key = step.as_list()[1], &argument = step.as_list()[2];
    Value& value = values[key];
    steps.push_back(kind.as_text() == "r" ? Value::list({kind, key, value}) : step);
    if (kind.as_text() == "w") done.writes[key] = value = argument;
    if (kind.as_text() != "append") continue;
    if (!value.is_null() && !value.is_list()) return {.refusal = "the key holds no list"};
    std::vector<Value> longer;
    if (value.is_list()) longer.assign(value.as_list().begin(), value.as_list().end());
    longer.push_back(argument);
    done.writes[key] = value = Value::list(std::move(longer));
  }
  done.result = Value::list(std::move(steps));
  return done;
}

}  // namespace faultline::etcd
