#include "fields.hpp"

#include <algorithm>
#include <array>

#include "history/base/lower_case.hpp"
#include "read/mapping/inferences.hpp"
#include "read/mapping/layout.hpp"
#include "words.hpp"

namespace faultline {

namespace {

struct Lookalikes {
  std::string_view field;
  std::string_view names;  // in lower case, with a blank on either side of each
};
constexpr std::array lookalikes{
    Lookalikes{"type", " event event_type eventtype kind phase op_type "},
    Lookalikes{"process", " client client_id clientid worker worker_id workerid thread thread_id threadid pid proc "},
    Lookalikes{"f", " op operation func function fn method action command cmd "},
    Lookalikes{"key", " k register object "},
    Lookalikes{"value", " arg args argument arguments input in val v param params "},
    Lookalikes{"result", " ret result results output out return returned returns response reply answer got "},
    Lookalikes{"time", " ts timestamp time_ns time_us time_ms "},
};

}  // namespace

Field standard_field(std::string_view name) {
  return static_cast<Field>(std::ranges::find(field_names, name) - field_names.begin());
}

std::string_view looks_like(std::string_view name) {
  const std::string small = lower_case(name);
  for (const Lookalikes& entry : lookalikes) {
    if (small == entry.field || entry.names.find(" " + small + " ") != std::string_view::npos) return entry.field;
  }
  return {};
}

bool is_usual_extra(std::string_view name) {
  constexpr std::array<std::string_view, 29> usual{"error",
                                                   "node",
                                                   "process",
                                                   "version",
                                                   "revision",
                                                   "mod_revision",
                                                   "create_revision",
                                                   "member_id",
                                                   "raft_term",
                                                   "lost",
                                                   "found",
                                                   "harness_error",
                                                   "exception",
                                                   "clock-offsets",
                                                   "clock_offsets",
                                                   "line",
                                                   "decision",
                                                   "on",
                                                   "leader",
                                                   "clock",
                                                   "debug",
                                                   "link",
                                                   "final?",
                                                   "read-path",
                                                   "continues",
                                                   "client-number",
                                                   "committed-offsets",
                                                   "poll-ms",
                                                   "seek-to-beginning?"};
  return name == mapped::assumed_outcome || name == mapped::found_key || name == mapped::source_in_report ||
         name == inferred_invocation || std::find(usual.begin(), usual.end(), name) != usual.end();
}

}  // namespace faultline
