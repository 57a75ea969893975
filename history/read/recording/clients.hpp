// Clients: numbers for the clients of a file, or of several files that are one history. Private to history/.
//
// A number stays what it is. A name gets a number that no client has had so far; should a client with that very number
// appear later, it is the one that moves, and its number becomes its name. In several files a name means one client
// everywhere, a number one of its own file.
#pragma once

#include <optional>
#include <string>
#include <string_view>
#include <unordered_map>

#include "recorder.hpp"

namespace faultline {

class Clients {
 public:
  // The events that follow come from another file.
  void next_file(std::string_view name);

  // Sets the event's process, and its name if it has one; makes a note of what no client did.
  std::optional<Complaint> number(RawEvent& raw);

  // Whether a client's number may be taken as it stands.
  [[nodiscard]] bool plain() const { return names_.empty() && file_.empty() && unnamed_line_ == 0; }
  void seen(Process process) { largest_ = process > largest_ ? process : largest_; }

 private:
  struct Client {
    Process process = 0;
    Value extra;  // {"process": name}, shared by its events
  };

  std::optional<Complaint> unnamed(RawEvent& raw);
  std::optional<Complaint> numbered(RawEvent& raw);
  std::optional<Complaint> named(RawEvent& raw, const Value& name);
  static void put(Event& event, const Client& client);

  std::string file_;                                 // empty while there is but one
  std::unordered_map<Value, Client> names_;          // by name
  std::unordered_map<Process, std::string> owners_;  // the file of each number, once there are several
  std::unordered_map<Process, Value> taken_;         // numbers given to names
  Process largest_ = -1;                             // so far
  std::optional<Process> unnamed_;                   // stands for the events that name no process: they share one
  std::uint32_t unnamed_line_ = 0;
};

}  // namespace faultline
