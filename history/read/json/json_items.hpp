// JsonItems: the objects of a JSON file one by one, wherever its line breaks are. Private to history/.
//
// They stand in one list, [{…},{…}], in a list within an object, {"history":[{…}]}, or simply one after the other, as
// jq prints them. Only one object is held at a time. What stands beside a list within an object is ignored.
#pragma once

#include <cstdint>
#include <optional>
#include <string_view>

#include "read/bytes/complaint.hpp"
#include "read/bytes/input.hpp"

namespace faultline {

// Where the list begins, its bracket included, if `head` is the start of an object that wraps one.
std::optional<std::size_t> wrapped_list(std::string_view head);
// Is `head` the start of a file whose objects are not just one to a line?
bool has_json_items(std::string_view head);

// The text after the lines at its start that begin with #, if JSON objects follow them; otherwise all of it.
std::string_view after_json_comments(std::string_view head);

class JsonItems {
 public:
  // REQUIRES: has_json_items() of the window, or an object to a line.
  explicit JsonItems(ChunkReader& input) : input_(input) {}

  struct Item {
    std::string_view text;   // valid until the next call; `padding` readable bytes follow
    std::uint32_t line = 0;  // where it begins; 0: there are no more
  };
  Result<Item> next();
  // Complaints about the item that next() gave last.
  [[nodiscard]] Error error(const Complaint& complaint) const;
  // Members of the object around a list, or something after it.
  [[nodiscard]] bool ignored() const { return ignored_; }
  // The lines between objects that begin with #.
  [[nodiscard]] std::uint64_t comments() const { return comments_; }

 private:
  Result<bool> skip_blanks();  // false: the file has ended
  Result<Item> object();
  Result<void> leave_wrapper();
  void consume(std::size_t bytes);

  ChunkReader& input_;
  std::size_t item_size_ = 0;
  std::uint64_t line_ = 1;    // of the window's start
  std::uint64_t column_ = 0;  // bytes of that line before the window
  bool begun_ = false;
  bool in_list_ = false;
  bool wrapped_ = false;
  bool ignored_ = false;
  std::uint64_t list_line_ = 0;
  std::uint64_t comments_ = 0;
};

}  // namespace faultline
