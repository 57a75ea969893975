// HuntActivity: what a hunt is trying at this moment, in words for its progress line.
//
// The runs are child processes, so it follows their histories for the note with which an episode begins.
#pragma once

#include <filesystem>
#include <fstream>
#include <list>
#include <string>

namespace faultline::campaign {

class HuntActivity {
 public:
  // The run will write its history somewhere below `directory`. `plan` stands for it until it begins an episode.
  void add_run(std::filesystem::path directory, std::string plan);
  void remove_run(const std::filesystem::path& directory);

  // The episode that began last: "the leader is paused, then all nodes restart". It is empty if no run is in flight.
  std::string text();

 private:
  struct Run {
    std::filesystem::path directory;
    std::string text;
    std::ifstream history = {};
    std::string partial_line = {};

    // Reads what the history has gained, and returns whether an episode has begun.
    bool catch_up();
  };

  std::list<Run> runs_;  // The first is the one that is told.
};

}  // namespace faultline::campaign
