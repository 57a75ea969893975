// What a campaign takes from the command line: its file names options of `run` and `sim`, and each of its runs is such a
// command. These are tables and conversions of text, and no parsed settings.
#pragma once

#include "adapters/options/catalogue.hpp"
#include "adapters/options/inheritance.hpp"
#include "adapters/options/options.hpp"
#include "adapters/options/shipped.hpp"
#include "adapters/options/suggestions.hpp"
#include "adapters/options/units.hpp"

namespace faultline::campaign {

using cli::catalogue_names;
using cli::ChildRun;
using cli::find_option;
using cli::find_verb;
using cli::inherited_options;
using cli::is_in_catalogue;
using cli::is_set_by_campaign;
using cli::meant_option;
using cli::OptionKind;
using cli::OptionSpec;
using cli::parse_rate;
using cli::parse_size;
using cli::target_facts;
using cli::VerbSpec;
using cli::why_not;

}  // namespace faultline::campaign
