// Row: the fields of one line of a file, looked up by path. It remembers which fields were taken, so that the others can
// be reported. Private to history/.
#pragma once

#include <span>
#include <string>
#include <string_view>
#include <vector>

#include <faultline/value.hpp>

namespace faultline::mapped {

using Members = std::span<const Value::Entry>;

class Row {
 public:
  // Begins another line. REQUIRES: the members outlive all further calls about it.
  void reset(Members members);

  // The value at a path such as "input.args.0", or null if there is none. A name may itself hold dots.
  const Value* find(std::string_view path) { return find_among(members_, path); }
  // Marks a result of find() as used.
  void take(const Value* value) { taken_.push_back(value); }
  // Takes the members of a map that are not taken yet, as a map; nil if there are none. Takes any other value whole.
  Value take_rest(const Value* value);

  struct Unused {
    std::string path;
    Value value;
  };
  // The fields that are neither taken nor nil. A map or list counts as one field unless a path led into it.
  [[nodiscard]] std::vector<Unused> unused() const;

 private:
  const Value* find_among(Members members, std::string_view path);
  const Value* find_within(const Value& parent, std::string_view path);
  [[nodiscard]] bool is_left(const Value& value) const;
  void collect(const Value& value, const std::string& path, std::vector<Unused>& found) const;

  Members members_;
  std::vector<const Value*> taken_;
  std::vector<const Value*> entered_;
};

}  // namespace faultline::mapped
