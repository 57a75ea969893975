#include "upgrades.hpp"
#include "adapters/live/local/spawn.hpp"

#include <fmt/format.h>

#include <algorithm>
#include <cstdio>

namespace faultline::etcd {
namespace {

class Upgrades final : public FaultPort {
 public:
  Upgrades(FaultPort& cluster, std::vector<Minor> minors)
      : cluster_(cluster), minors_(std::move(minors)), newest_(minors_.front()) {}

  std::vector<NodeName> nodes() const override { return cluster_.nodes(); }
  std::vector<NodeName> primaries() override { return cluster_.primaries(); }
  Result<void> supports(const Fault& fault) const override {
    // Where all other versions are older, no upgrade can change anything.
    const Minor other = *std::max_element(minors_.begin() + 1, minors_.end());
    const Minor to = fault.kind == "upgrade" ? std::min(minor_of(fault), other) : newest_;
    return to < minors_.front() ? refusal(minors_.front(), to) : cluster_.supports(fault);
  }
  Result<Value> apply(const Fault& fault) override {
    const Minor to = minor_of(fault);
    if (to < newest_) return refusal(newest_, to);
    auto applied = cluster_.apply(fault);
    if (fault.kind == "upgrade") newest_ = to;  // also if it failed half way
    return applied;
  }
  Result<Value> heal(const Fault& fault) override { return cluster_.heal(fault); }
  Result<Value> heal_all() override { return cluster_.heal_all(); }

 private:
  static Error refusal(const Minor& from, const Minor& to) {
    return Error::bad_input(fmt::format("fault 'upgrade': etcd cannot be downgraded from {}.{} to {}.{}", from.first,
                                        from.second, to.first, to.second),
                            "name the oldest version with --binary and newer ones with --upgrade-to");
  }
  // Of what the fault goes on to; of anything else where the cluster is.
  [[nodiscard]] Minor minor_of(const Fault& fault) const {
    const Value& to = fault.parameters.get("to");
    const bool is_known = fault.kind == "upgrade" && to.is_integer() && to.as_integer() >= 1 &&
                          to.as_integer() <= static_cast<std::int64_t>(minors_.size());
    return is_known ? minors_[static_cast<std::size_t>(to.as_integer()) - 1] : newest_;
  }

  FaultPort& cluster_;
  const std::vector<Minor> minors_;
  Minor newest_;
};

}  // namespace

Minor minor_in(const std::string& text) {
  constexpr std::string_view name = "etcd Version: ";
  const std::size_t at = text.find(name);
  Minor minor;
  if (at == std::string::npos ||
      std::sscanf(text.c_str() + at + name.size(), "%d.%d", &minor.first, &minor.second) != 2)
    return {};
  return minor;
}

Minor ask_minor(const std::string& program) {
  const auto said = live::run_command({program, "--version"}, "", "");
  return said ? minor_in(said.value().output) : Minor();
}

std::unique_ptr<FaultPort> without_ways_back(FaultPort& cluster, std::vector<Minor> minors) {
  return std::make_unique<Upgrades>(cluster, std::move(minors));
}

}  // namespace faultline::etcd
