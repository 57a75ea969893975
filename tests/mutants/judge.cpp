// judge HISTORY…: prints "<verdict> <file>" for each file. The name gives the model and, if any, the consistency level:
// good-two-keys.register.jsonl, bad-replaced-value.regular.register.jsonl. The verdict is "forgeable" if the history is
// invalid and the verifier confirms some order of it all the same.
// The bugs planted in the checker and the verifier are tried on this; it exits with 3 if a file cannot be checked.
#include <faultline/certificate.hpp>
#include <faultline/checker.hpp>
#include <faultline/formats.hpp>

#include <fmt/format.h>

#include <algorithm>
#include <filesystem>
#include <numeric>

namespace faultline {
namespace {

// The claim that the history is valid in this order.
Verdict forged(const History& history, const Verdict& truth, const std::vector<OperationIndex>& order) {
  Verdict claim{.kind = VerdictKind::valid, .model = truth.model};
  if (truth.mvcc) {
    claim.mvcc.emplace();  // The revisions give the order, so this only claims that none of them needs a cause.
    return claim;
  }
  if (truth.isolation) {
    claim.isolation = Isolation{truth.isolation->asked, {{.level = truth.isolation->asked, .order = order}}};
    return claim;
  }
  for (const KeyVerdict& key : truth.by_key) {
    KeyVerdict& proof = claim.by_key.emplace_back(KeyVerdict{.key = key.key, .kind = VerdictKind::valid});
    for (const OperationIndex o : order) {
      if (history.key(history.invoked(o)) == key.key) proof.order.push_back(o);
    }
  }
  return claim;
}

// Tries every order, so the history must be tiny. The certificates of the weak levels are not orders.
bool is_forgeable(const History& history, const Verdict& truth, const CheckOptions& options) {
  if (truth.kind != VerdictKind::invalid || truth.consistency) return false;
  std::vector<OperationIndex> order(history.operation_count());
  std::iota(order.begin(), order.end(), 0);
  do {
    const Verification said = verify(history, forged(history, truth, order), options).value();
    if (said.outcome == Verification::Outcome::confirmed) return true;
  } while (std::next_permutation(order.begin(), order.end()));
  return false;
}

Result<std::string_view> verdict_of(const std::filesystem::path& file) {
  const std::string model = file.stem().extension().string();
  const std::string level = file.stem().stem().extension().string();
  if (model.empty()) return Error::bad_input("the name of the file has no model");
  const auto read = read_history_file(file.string());
  if (!read) return read.error();
  const CheckOptions options{.consistency = level.empty() ? "" : level.substr(1)};
  const auto verdict = check(read.value().history, model.substr(1), options);
  if (!verdict) return verdict.error();
  return is_forgeable(read.value().history, verdict.value(), options) ? "forgeable" : to_string(verdict.value().kind);
}

}  // namespace
}  // namespace faultline

int main(int count, char** arguments) {
  for (int i = 1; i < count; ++i) {
    const std::filesystem::path file = arguments[i];
    const auto verdict = faultline::verdict_of(file);
    if (!verdict) {
      fmt::print(stderr, "{}: {}\n", file.string(), verdict.error().to_string());
      return 3;
    }
    fmt::print("{} {}\n", verdict.value(), file.filename().string());
  }
  return 0;
}
