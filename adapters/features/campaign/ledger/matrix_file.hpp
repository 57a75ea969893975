// The TOML of a campaign as it stands in the file: tables and lists with their places, checked against the table of options, not yet
// multiplied. matrix.hpp describes the keys. Pure; private to this folder.
#pragma once

#include <cstddef>
#include <cstdint>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include "matrix.hpp"

namespace faultline::campaign {

struct Item {
  std::string text;
  Place place;
};

using Lists = std::vector<std::pair<std::string, std::vector<Item>>>;  // option -> what it may be

// [matrix], [[canary]], [[finding]], or the control of the finding before it.
struct Block {
  Place place;
  std::string canary;  // its name; empty: a matrix
  std::vector<Item> expect, targets, workloads, mixes;
  std::vector<std::uint64_t> seeds;
  std::vector<std::pair<std::string, Item>> fixed;
  Lists lists, swarm;
  Canary finding = {};  // its texts alone
  bool is_control = false;
  bool has_fresh_seeds = false;  // `seeds` only numbers its runs
};

struct Problem {
  Place place;
  std::string text;
};

struct MatrixFile {
  Matrix matrix;  // without cells and runs
  std::vector<Block> blocks;
  std::vector<Problem> problems;
  Item hunted = {};  // the target of [hunt]
};

MatrixFile read_matrix_file(std::string_view path, std::string_view bytes);
// A file that needs no more than [[known]] tables. They may name the tested target, which it does not define.
MatrixFile read_known_file(std::string_view path, std::string_view bytes, const Subject& tested);

// Why this option cannot have this text for that target; empty: it can.
std::string why_not_for(const Subject& target, std::string_view option, std::string_view text);

}  // namespace faultline::campaign
