// PackedValues: the values of transactions inside a History, as a few bytes each instead of lists of lists. Not for use on its own.
//
// A Value is made of them when somebody asks for it, and then kept. Many threads may read at once; one appends.
#pragma once

#include <atomic>
#include <string>
#include <string_view>
#include <vector>

#include <faultline/event.hpp>

namespace faultline::detail {

class PackedValues {
 public:
  static constexpr std::size_t most_bytes = 0xffff;  // of one value

  [[nodiscard]] bool has_room() const { return chunks_.size() < (std::size_t{1} << (32 - chunk_bits)); }
  // REQUIRES: has_room(); events come in order.
  void add(EventIndex event, std::string_view bytes);
  [[nodiscard]] bool has(EventIndex event) const { return event < places_.size() && places_[event] != none; }
  // Both REQUIRE has(event).
  [[nodiscard]] std::string_view bytes(EventIndex event) const {
    const char* at = chunks_[places_[event] >> chunk_bits].data() + (places_[event] & ((1U << chunk_bits) - 1));
    return {at + 2, static_cast<unsigned char>(at[0]) + std::size_t{256} * static_cast<unsigned char>(at[1])};
  }
  [[nodiscard]] const Value& value(EventIndex event) const;

 private:
  static constexpr unsigned chunk_bits = 18, block = 32;

  // The values of `block` events. A copy makes its own.
  struct Unpacked {
    Unpacked() = default;
    Unpacked(const Unpacked&) {}
    Unpacked& operator=(const Unpacked&) { return forget(), *this; }
    ~Unpacked() { forget(); }
    void forget() {
      if (values.load(std::memory_order_relaxed) != nullptr) delete[] values.exchange(nullptr);
    }
    mutable std::atomic<Value*> values{nullptr};
  };

  std::vector<std::string> chunks_;    // each value behind its length
  std::vector<std::uint32_t> places_;  // by event
  std::vector<Unpacked> unpacked_;
};

}  // namespace faultline::detail
