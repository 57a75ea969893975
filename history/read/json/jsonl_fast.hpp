// FastJsonl: reads plain lines, several times faster than a general JSON parser.
// Private to history/.
//
// It takes a line as the native writer spells it, and a little more slowly as JSON libraries do: fields in another order,
// a blank behind commas and colons. It takes no escapes, and only
// values that are null, booleans, integers below 10^18, plain text or flat lists of such integers, in extras too; and transactions on such integers.
// Anything else, and anything the recorder objects to, it leaves to simdjson, so what it accepts is a subset and means
// the same (tests compare both on mutated lines). Text that has been seen lately (keys, lists, strings, extras) is
// looked up by its bytes instead of being built and hashed again; so equal values share one node.
#pragma once

#include <array>
#include <bit>
#include <cstdint>
#include <cstring>
#include <memory>
#include <string_view>
#include <vector>

#include "read/recording/recorder.hpp"
#include "renaming.hpp"

namespace faultline {

// Remembers what a piece of text meant, in a fixed number of slots; a newer text displaces an older one. Small files get
// fewer slots, so that reading one costs no more than it is worth.
// REQUIRES for find and insert: 8 readable bytes after the text.
template <class Meaning, std::size_t MostSlots, std::size_t MaxBytes>
class TextCache {
  static_assert((MostSlots & (MostSlots - 1)) == 0);

 public:
  // `bytes`: of all texts together, about; 0: not known.
  explicit TextCache(std::uint64_t bytes)
      : last_(bytes == 0 || bytes >= MostSlots * 8 ? MostSlots - 1 : std::bit_ceil(bytes / 8 + 1) - 1),
        slots_(std::make_unique<Slot[]>(last_ + 1)) {}

  const Meaning* find(std::string_view text) const {
    const Slot& slot = slots_[index(text)];
    return slot.size == text.size() && std::memcmp(slot.text.data(), text.data(), text.size()) == 0 ? &slot.meaning
                                                                                                    : nullptr;
  }
  void insert(std::string_view text, Meaning meaning) {
    if (text.empty() || text.size() > MaxBytes) return;
    Slot& slot = slots_[index(text)];
    slot.size = static_cast<std::uint32_t>(text.size());
    std::memcpy(slot.text.data(), text.data(), text.size());
    slot.meaning = std::move(meaning);
  }

 private:
  struct Slot {
    std::uint32_t size = 0;
    std::array<char, MaxBytes> text{};
    Meaning meaning{};
  };
  [[nodiscard]] std::size_t index(std::string_view text) const {
    std::uint64_t hash = text.size();
    for (std::size_t i = 0; i < text.size(); i += 8) {
      std::uint64_t word = 0;
      std::memcpy(&word, text.data() + i, 8);
      if (text.size() - i < 8) word &= (std::uint64_t{1} << (8 * (text.size() - i))) - 1;
      hash = (hash ^ word) * 0x9e3779b97f4a7c15ULL;
      hash ^= hash >> 32;
    }
    return hash & last_;
  }
  std::size_t last_;  // the highest slot, one less than a power of two
  std::unique_ptr<Slot[]> slots_;
};

class FastJsonl {
  static constexpr std::size_t most_numbered_keys = 4096;

 public:
  // `bytes`: of the file; 0: not known.
  FastJsonl(Recorder& recorder, std::uint64_t bytes)
      : recorder_(recorder),
        functions_(bytes),
        numbered_keys_(bytes != 0 && bytes < most_numbered_keys ? 64 : most_numbered_keys),
        keys_(bytes),
        values_(bytes),
        extras_(bytes),
        names_(bytes) {}

  struct Taken {
    std::size_t bytes = 0;
    std::uint64_t lines = 0;
  };
  // Records whole lines from the front of the window for as long as it can. `first_line` is the number of the first.
  // REQUIRES: ChunkReader::padding readable zero bytes after the window.
  Taken take(std::string_view window, std::uint64_t first_line);

 private:
  struct Parsed {
    History::Row row;
    std::int64_t index = -1;
    std::string_view new_function;  // as spelled, if it is not among the remembered ones
    std::string_view new_key;
    std::string_view new_extras;
    Value extra;   // what they mean
    Value result;  // where a mapping gives it a field of its own
  };

  // A name of up to seven bytes, with its closing quote.
  struct ShortFunction {
    std::uint64_t text;
    std::uint64_t mask;
    std::size_t size;
    FunctionId id;
  };
  struct NumberedKey {
    std::int64_t number = 0;
    std::uint32_t id = 0;  // 0: none yet
  };
  [[nodiscard]] std::size_t place_of(std::int64_t number) const {
    return static_cast<std::uint64_t>(number) & (numbered_keys_.size() - 1);
  }

  const char* line(const char* at, const char* end, std::uint32_t number, Parsed& parsed);
  const char* loose_line(const char* at, const char* end, Parsed& parsed);
  void update_renaming(const mapped::Mapping& mapping);
  const char* renamed_line(const char* at, const char* end, std::uint32_t number, Parsed& parsed);
  const char* renamed_field(mapped::Role role, const char* at, const char* end, Parsed& parsed);
  const char* head(const char* at, Parsed& parsed);
  const char* function(const char* at, Parsed& parsed) const;
  const char* key(const char* at, Parsed& parsed) const;
  void remember_function(std::string_view text, FunctionId id);
  bool intern(Parsed& parsed);
  const char* own_value(const char* at, History::Row& row);
  const char* steps(const char* at, History::Row& row);
  const char* value(const char* at, Value& value);
  const char* remembered(const char* at, const char* past, Value& value);
  const char* extras(const char* at, const char* end, Parsed& parsed);
  const char* extra_name(const char* at, Value& name);

  Recorder& recorder_;
  Renaming renaming_;
  std::ptrdiff_t used_entries_ = 0;  // of the mapping, when the renaming was made
  std::string steps_;                // of the line under way
  std::vector<ShortFunction> short_functions_;
  TextCache<FunctionId, 64, 32> functions_;
  std::vector<NumberedKey> numbered_keys_;  // the latest, by the last bits of the number
  TextCache<std::uint32_t, 4096, 40> keys_;
  TextCache<Value, 4096, 40> values_;
  TextCache<std::uint32_t, 256, 240> extras_;
  TextCache<Value, 64, 32> names_;  // of extras; never that of a field
};

}  // namespace faultline
