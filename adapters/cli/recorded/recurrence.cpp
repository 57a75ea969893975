#include "recurrence.hpp"

#include <fmt/format.h>
#include <nlohmann/json.hpp>

#include <algorithm>

#include "adapters/platform/system.hpp"
#include "files.hpp"

namespace faultline::cli {

namespace {

using Json = nlohmann::ordered_json;

std::filesystem::path tally_file(const std::filesystem::path& run) { return run / "repeats.json"; }

}  // namespace

Tally read_tally(const std::filesystem::path& run) {
  const auto text = read_file(tally_file(run));
  const Json object = text ? Json::parse(text.value(), nullptr, false) : Json();
  if (!object.is_object() || !object.contains("tries") || !object.contains("came")) return {};
  const Json &tries = object["tries"], &came = object["came"];
  if (!tries.is_number_unsigned() || !came.is_number_unsigned()) return {};
  return {.tries = tries.get<std::size_t>(), .came = came.get<std::size_t>()};
}

void add_to_tally(const std::filesystem::path& run, std::size_t tries, std::size_t came) {
  const Tally before = read_tally(run);
  const Json object{{"tries", before.tries + tries}, {"came", before.came + came}};
  (void)write_file(tally_file(run), object.dump() + "\n").ok();
}

std::string recurrence_text(bool came, std::size_t tries, const Tally& before) {
  const std::string now = came ? fmt::format("recurred in try {}", tries)
                               : fmt::format("did not recur in {} {}", tries, tries == 1 ? "try" : "tries");
  return fmt::format("{}; it recurred in {} of {} before", now, before.came, before.tries);
}

}  // namespace faultline::cli
