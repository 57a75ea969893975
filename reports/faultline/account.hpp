// FindingAccount: how a live run came to one of its findings, as far as that was observed.
#pragma once

#include <faultline/event.hpp>

#include <cstdint>
#include <string>
#include <vector>

namespace faultline {

struct FindingAccount {
  struct Step {
    enum class Kind : std::uint8_t { other, leader, operation, clock_skew };

    Instant time{};
    std::vector<std::string> nodes;  // on whose lanes it is drawn
    std::string label;               // a word or two, for the lanes
    std::string text;                // a sentence without its full stop
    Kind kind = Kind::other;
  };
  struct Trial {
    std::string change, result;  // "without restart=kill", "0 of 4 episodes"
  };

  struct Clue {
    std::string title;  // it has no text of the system
    std::vector<std::string> lines;
  };

  struct Message {
    std::string from, to;
    Instant sent{}, ended{};
    bool is_lost = false, was_kept = false;
    std::string type = {}, body = {};  // empty unless the target can read its messages
  };

  std::vector<Step> steps = {};    // in order of time; the last is the finding
  std::string episode = {};        // "episode 7: disruption=kill,…"; the steps of earlier ones are left out
  std::vector<Trial> trials = {};  // what it depends on
  std::vector<Clue> clues = {};
  std::vector<Message> messages = {};  // some of those before each drawn step, in the order in which they were sent
  std::string past_of_outlier = {};    // sentences on the last restart and snapshot of the one node that differs

  [[nodiscard]] std::size_t first_drawn_step() const {
    constexpr std::size_t most_drawn = 12;
    return steps.size() > most_drawn ? steps.size() - most_drawn : 0;
  }
};

}  // namespace faultline
