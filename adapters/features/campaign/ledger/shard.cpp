#include "shard.hpp"

#include <faultline/text.hpp>

#include <fmt/format.h>

#include <cstdint>

#include "history/base/parse_number.hpp"

namespace faultline::campaign {

namespace {

std::optional<std::uint64_t> number(std::string_view text) {
  const auto n = parse_number<std::uint64_t>(text);
  return n && *n <= 1'000'000 ? n : std::nullopt;
}

Result<Shard> from_text(std::string_view text, std::string_view origin) {
  const std::size_t slash = text.find('/');
  const auto index = number(text.substr(0, slash));
  const auto count = slash == std::string_view::npos ? std::nullopt : number(text.substr(slash + 1));
  if (!index || !count || *index == 0 || *index > *count) {
    return Error::bad_input(
        fmt::format("{} {}: expected the number of this shard and the number of shards", origin, escape_controls(text)),
        "e.g. --shard 2/4, from 1/4 to 4/4");
  }
  return Shard{.index = *index - 1, .count = *count, .origin = std::string(origin)};
}

struct Pair {
  std::string_view index, count;
  std::uint64_t first;
};

}  // namespace

std::string Shard::text() const { return whole() ? "" : fmt::format("{}/{}", index + 1, count); }

Result<Shard> shard_of(std::string_view flag, const Environment& environment) {
  if (!flag.empty()) return from_text(flag, "--shard");
  const auto read = [&](std::string_view name) -> std::optional<std::string> {
    auto text = environment(name);
    return text && text->empty() ? std::nullopt : text;
  };
  if (const auto text = read("FAULTLINE_SHARD")) return from_text(*text, "FAULTLINE_SHARD");
  for (const Pair& pair :
       {Pair{"FAULTLINE_SHARD_INDEX", "FAULTLINE_SHARD_COUNT", 0}, Pair{"CI_NODE_INDEX", "CI_NODE_TOTAL", 1},
        Pair{"SLURM_ARRAY_TASK_ID", "SLURM_ARRAY_TASK_COUNT", 0}, Pair{"JOB_COMPLETION_INDEX", "JOB_COMPLETIONS", 0}}) {
    const auto index_text = read(pair.index);
    // A job of GitLab that is not parallel has a total of 1 and no index.
    if (!index_text) continue;
    const auto count_text = read(pair.count);
    // GitLab numbers the jobs of `parallel:matrix`, too; only those of `parallel: n` are named "job 2/4".
    if (const auto job = read("CI_JOB_NAME"); pair.index == "CI_NODE_INDEX" && job && job->ends_with(']')) continue;
    auto index = number(*index_text);
    const auto count = count_text ? number(*count_text) : std::nullopt;
    std::uint64_t first = pair.first, step = 1;
    if (pair.index == "SLURM_ARRAY_TASK_ID") {
      first = number(read("SLURM_ARRAY_TASK_MIN").value_or("0")).value_or(0);
      step = number(read("SLURM_ARRAY_TASK_STEP").value_or("1")).value_or(1);
      const auto last = number(read("SLURM_ARRAY_TASK_MAX").value_or(""));
      const bool has_gaps = count && last && first + (*count - 1) * step != *last;
      const bool repeats_one = count == 1U && index > 1U;
      if (has_gaps || repeats_one) index.reset();
    }
    const bool fine = index && count && step > 0 && *index >= first && (*index - first) % step == 0 &&
                      (*index - first) / step < *count;
    if (!fine) {
      return Error::bad_input(
          fmt::format("{}={} and {}={} do not say which shard this is", pair.index, escape_controls(*index_text),
                      pair.count, count_text ? escape_controls(*count_text) : "(not set)"),
          "set both, or pass --shard i/n; --shard 1/1 runs everything");
    }
    return Shard{.index = (*index - first) / step, .count = *count, .origin = std::string(pair.index)};
  }
  return Shard{};
}

}  // namespace faultline::campaign
