// The reference page of a schedule file: its fields, its triggers, and each kind of fault with its parameters.
#pragma once

#include <string>

namespace faultline::cli {

std::string schedules_page();

}  // namespace faultline::cli
