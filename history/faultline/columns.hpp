// Columns: what a History stores its events in, a few bytes each where most of them say little.
//
// They grow at the end and leave what they hold where it is, so a long history never takes more room than it needs, and
// only touches memory once. Grown by one thread; read by many at once. Not for use outside of History.
#pragma once

#include <algorithm>
#include <bit>
#include <cstddef>
#include <cstdint>
#include <cstring>
#include <limits>
#include <memory>
#include <type_traits>
#include <utility>
#include <vector>

namespace faultline::detail {

// A number that is 0 again once it has been moved from, as the vectors beside it are empty.
template <class T>
class MovedToZero {
 public:
  MovedToZero() = default;
  MovedToZero(const MovedToZero&) = default;
  MovedToZero(MovedToZero&& other) noexcept : value_(std::exchange(other.value_, T{})) {}
  MovedToZero& operator=(const MovedToZero&) = default;
  MovedToZero& operator=(MovedToZero&& other) noexcept {
    value_ = std::exchange(other.value_, T{});
    return *this;
  }
  ~MovedToZero() = default;
  MovedToZero& operator=(T number) noexcept {
    value_ = number;
    return *this;
  }
  operator T&() noexcept { return value_; }              // NOLINT: implicit
  operator const T&() const noexcept { return value_; }  // NOLINT: implicit
 private:
  T value_{};
};

// Elements in chunks. Only the first chunk moves while it grows, so that a short history takes little.
template <class T>
class Chunks {
 public:
  [[nodiscard]] std::size_t size() const { return size_; }
  [[nodiscard]] const T& operator[](std::size_t i) const { return chunks_[i / chunk][i % chunk]; }
  [[nodiscard]] T& operator[](std::size_t i) { return chunks_[i / chunk][i % chunk]; }
  void push_back(T element) {
    if (size_ % chunk == 0) {
      chunks_.emplace_back();
      if (size_ > 0) chunks_.back().reserve(chunk);
    }
    chunks_.back().push_back(std::move(element));
    ++size_;
  }

 private:
  static constexpr std::size_t chunk = 16384;
  std::vector<std::vector<T>> chunks_;
  MovedToZero<std::size_t> size_;
};

// Numbers that are close to their neighbours, or 0. Each block of 256 keeps what all of its numbers are above, and of
// each number the rest, in as many bytes as the largest of them needs; 0 stands for 0. The last block is kept as it
// comes. As long as all numbers are 0 they are only counted.
class PackedColumn {
 public:
  [[nodiscard]] std::size_t size() const { return zeros_ + blocks_.size() * block_size + last_size_; }
  [[nodiscard]] std::uint64_t operator[](std::size_t i) const {
    if (i < zeros_) return 0;
    i -= zeros_;
    const std::size_t at = i / block_size;
    if (at == blocks_.size()) return last_[i % block_size];
    const Block& block = blocks_[at];
    const std::uint64_t rest = load(block.bytes + i % block_size * block.width) & block.mask;
    return rest == 0 ? 0 : block.below + rest;
  }
  void push_back(std::uint64_t number) {
    if (last_size_ == last_.size()) {
      if (number == 0 && last_.empty()) {
        ++zeros_;
        return;
      }
      make_room();
    }
    last_[last_size_++] = number;
  }

 private:
  static constexpr std::size_t block_size = 256;
  static constexpr std::size_t word = sizeof(std::uint64_t);

  struct Block {
    const unsigned char* bytes;
    std::uint64_t below;
    std::uint64_t mask;
    std::uint32_t width;  // in bytes, 0 to 8
  };
  // Where the next blocks go. Copies of a column share the blocks of the original and have no room of their own yet.
  struct Room {
    Room() = default;
    Room(const Room& /*other*/) noexcept {}
    Room(Room&& other) noexcept : at(std::exchange(other.at, nullptr)), left(std::exchange(other.left, 0)) {}
    Room& operator=(Room other) noexcept {
      at = other.at;
      left = other.left;
      return *this;
    }
    ~Room() = default;
    unsigned char* at = nullptr;
    std::size_t left = 0;
  };

  static std::uint64_t little(std::uint64_t number) {
    if constexpr (std::endian::native == std::endian::big) return __builtin_bswap64(number);
    return number;
  }
  static std::uint64_t load(const unsigned char* from) {
    std::uint64_t number = 0;
    std::memcpy(&number, from, word);
    return little(number);
  }

  [[gnu::noinline]] void make_room() {
    constexpr std::size_t first = 16;
    if (last_.size() == block_size) {
      pack();
    } else {
      last_.resize(std::max(first, 2 * last_.size()));
    }
  }

  // Whole words are written and read, so each block ends with one to spare.
  unsigned char* room_for(std::size_t bytes) {
    constexpr std::size_t least = 4096;
    constexpr std::size_t most = std::size_t{1} << 18;
    if (room_.left < bytes) {
      room_.left = std::clamp(blocks_.size() * block_size, least, most);
      chunks_.push_back(std::make_shared_for_overwrite<unsigned char[]>(room_.left));
      room_.at = chunks_.back().get();
    }
    room_.left -= bytes;
    return std::exchange(room_.at, room_.at + bytes);
  }

  void pack() {
    const std::uint64_t* const numbers = last_.data();  // asked once: any byte that is written might be one of `last_`
    std::uint64_t least = std::numeric_limits<std::uint64_t>::max();  // of what is not 0, less one
    std::uint64_t most = 0;
    for (std::size_t i = 0; i < block_size; ++i) {
      least = std::min(least, numbers[i] - 1);
      most = std::max(most, numbers[i]);
    }
    const std::uint64_t range = most == 0 ? 0 : most - least;
    const auto width = static_cast<std::uint32_t>((std::bit_width(range) + 7) / 8);
    unsigned char* const bytes = room_for(block_size * width + word);
    if (width == 1) {  // the common case, in a loop that compilers know how to do several at a time
      for (std::size_t i = 0; i < block_size; ++i)
        bytes[i] = static_cast<unsigned char>(numbers[i] == 0 ? 0 : numbers[i] - least);
    } else {
      for (std::size_t i = 0; i < block_size; ++i) {
        const std::uint64_t rest = little(numbers[i] == 0 ? 0 : numbers[i] - least);
        std::memcpy(bytes + i * width, &rest, word);
      }
    }
    const std::uint64_t mask = width == word ? ~std::uint64_t{0} : (std::uint64_t{1} << (8 * width)) - 1;
    blocks_.push_back({bytes, least, mask, width});
    last_size_ = 0;
  }

  MovedToZero<std::size_t> zeros_;  // before all blocks
  std::vector<Block> blocks_;
  MovedToZero<std::size_t> last_size_;
  std::vector<std::uint64_t> last_;  // room for at most one block
  std::vector<std::shared_ptr<unsigned char[]>> chunks_;
  Room room_;
};

// Numbers that are mostly small: each takes as many bytes as the largest so far needs, and none while all are 0.
class NarrowColumn {
 public:
  [[nodiscard]] std::size_t size() const { return size_; }
  [[nodiscard]] std::uint32_t operator[](std::size_t i) const {
    switch (width_) {
      case 0: return 0;
      case 1: return ones_[i];
      case 2: return twos_[i];
      default: return fours_[i];
    }
  }
  void push_back(std::uint32_t number) {
    if (width_ == 1 && number <= largest_) {
      ones_.push_back(static_cast<std::uint8_t>(number));
      ++size_;
    } else {
      push_wide(number);
    }
  }
  void reserve(std::size_t size) {
    reserved_ = std::max<std::size_t>(reserved_, size);
    if (width_ == 1) ones_.reserve(reserved_);
    if (width_ == 2) twos_.reserve(reserved_);
    if (width_ == 4) fours_.reserve(reserved_);
  }

 private:
  void push_wide(std::uint32_t number) {
    if (number > largest_) widen(number);
    switch (width_) {
      case 0: break;
      case 1: ones_.push_back(static_cast<std::uint8_t>(number)); break;
      case 2: twos_.push_back(static_cast<std::uint16_t>(number)); break;
      default: fours_.push_back(number); break;
    }
    ++size_;
  }
  [[gnu::noinline]] void widen(std::uint32_t number) {
    std::vector<std::uint8_t> ones;
    std::vector<std::uint16_t> twos;
    std::vector<std::uint32_t> fours;
    const auto move_to = [&](auto& wider) {
      wider.reserve(std::max<std::size_t>(reserved_, size_ + 1));
      for (std::size_t i = 0; i < size_; ++i) {
        wider.push_back(static_cast<typename std::decay_t<decltype(wider)>::value_type>((*this)[i]));
      }
    };
    if (number <= std::numeric_limits<std::uint8_t>::max()) {
      move_to(ones);
      width_ = 1;
      largest_ = std::numeric_limits<std::uint8_t>::max();
    } else if (number <= std::numeric_limits<std::uint16_t>::max()) {
      move_to(twos);
      width_ = 2;
      largest_ = std::numeric_limits<std::uint16_t>::max();
    } else {
      move_to(fours);
      width_ = 4;
      largest_ = std::numeric_limits<std::uint32_t>::max();
    }
    ones_ = std::move(ones);
    twos_ = std::move(twos);
    fours_ = std::move(fours);
  }

  MovedToZero<std::uint8_t> width_;  // bytes: 0, 1, 2 or 4; only the vector of that width is used
  MovedToZero<std::uint32_t> largest_;
  MovedToZero<std::size_t> size_;
  MovedToZero<std::size_t> reserved_;
  std::vector<std::uint8_t> ones_;
  std::vector<std::uint16_t> twos_;
  std::vector<std::uint32_t> fours_;
};

// Numbers of lines: they mostly go up by one from event to event, so only where they do not is noted. 0: no line.
class LineColumn {
 public:
  [[nodiscard]] std::uint32_t operator[](std::size_t i) const {
    const auto run = std::upper_bound(runs_.begin(), runs_.end(), i,
                                      [](std::size_t event, const Run& r) { return event < r.first_event; }) -
                     1;
    return run->line == 0 ? 0 : run->line + (static_cast<std::uint32_t>(i) - run->first_event);
  }
  void push_back(std::uint32_t line) {
    const std::uint32_t expected =
        runs_.empty() || runs_.back().line == 0 ? 0 : runs_.back().line + (size_ - runs_.back().first_event);
    if (runs_.empty() || line != expected) runs_.push_back({size_, line});
    ++size_;
  }

 private:
  struct Run {
    std::uint32_t first_event;
    std::uint32_t line;  // of that event
  };
  std::vector<Run> runs_;
  std::uint32_t size_ = 0;
};

// Finds the number of a thing among things that are numbered from 0 and kept elsewhere, by their hash; eight bytes a
// slot. It is kept in many small tables, which grow one at a time.
class Numbering {
 public:
  // The number of the thing for which `is(number)`, or `fresh`, which is its number from now on.
  template <class Is>
  std::uint32_t find_or_add(std::uint64_t hash, std::uint32_t fresh, Is is) {
    if (tables_.empty()) tables_.resize(tables);
    Table& table = tables_[hash >> 58];
    if (4 * (table.used + std::size_t{1}) > 3 * table.slots.size()) grow(table);
    const auto low = static_cast<std::uint32_t>(hash);
    const std::size_t last = table.slots.size() - 1;
    std::size_t at = low & last;
    for (; table.slots[at].number != nothing; at = (at + 1) & last) {
      if (table.slots[at].hash == low && is(table.slots[at].number)) return table.slots[at].number;
    }
    table.slots[at] = {low, fresh};
    ++table.used;
    return fresh;
  }

 private:
  static constexpr std::size_t tables = 64;
  static constexpr std::uint32_t nothing = std::numeric_limits<std::uint32_t>::max();
  struct Slot {
    std::uint32_t hash = 0;
    std::uint32_t number = nothing;
  };
  struct Table {
    std::vector<Slot> slots;  // a power of two; probed one after the other
    std::size_t used = 0;
  };

  static void grow(Table& table) {
    std::vector<Slot> larger(std::max<std::size_t>(4, 2 * table.slots.size()));
    const std::size_t last = larger.size() - 1;
    for (const Slot& slot : table.slots) {
      if (slot.number == nothing) continue;
      std::size_t at = slot.hash & last;
      while (larger[at].number != nothing) at = (at + 1) & last;
      larger[at] = slot;
    }
    table.slots = std::move(larger);
  }

  std::vector<Table> tables_;
};

}  // namespace faultline::detail
