// Plain data as bytes, for the way from a forked child to its parent. Both run the same program, so the bytes have no
// stable format, and are never stored.
#pragma once

#include <faultline/assert.hpp>
#include <faultline/result.hpp>
#include <faultline/value.hpp>

#include <boost/pfr/core.hpp>

#include <cstddef>
#include <memory>
#include <optional>
#include <string>
#include <string_view>
#include <type_traits>
#include <utility>
#include <vector>

namespace faultline::model {

// It goes through the members of a value in one order, and either appends each to the bytes or takes it from them.
class Packer {
 public:
  Packer() = default;
  explicit Packer(std::string_view bytes) : is_reading_(true), unread_(bytes) {}

  [[nodiscard]] std::string written() && { return std::move(written_); }

  template <class T>
  void transfer(T& value) {
    if constexpr (std::is_trivially_copyable_v<T>) {
      transfer_bytes(&value, sizeof value);
    } else {
      boost::pfr::for_each_field(value, [this](auto& field) { this->transfer(field); });
    }
  }
  template <class T>
  void transfer(std::vector<T>& items) {
    items.resize(transferred(items.size()));
    for (T& item : items) transfer(item);
  }
  template <class T>
  void transfer(std::optional<T>& maybe) {
    if (transferred(maybe.has_value())) transfer(maybe ? *maybe : maybe.emplace(T{}));
  }
  template <class A, class B>
  void transfer(std::pair<A, B>& pair) {
    transfer(pair.first);
    transfer(pair.second);
  }
  template <class T>
  void transfer(Result<T>& result) {
    if (transferred(result.ok())) {
      if (is_reading_) result = T{};
      return transfer(result.value());
    }
    Error error = result.error();
    transfer(error);
    result = std::move(error);
  }
  // What it points to would not exist in the parent.
  template <class T>
  void transfer(std::shared_ptr<T>& pointer) {
    FL_ASSERT(pointer == nullptr);
  }
  void transfer(std::string& text);
  void transfer(Value& value);

 private:
  template <class T>
  T transferred(T value) {
    transfer(value);
    return value;
  }
  void transfer_bytes(void* data, std::size_t size);

  bool is_reading_ = false;
  std::string written_;
  std::string_view unread_;
};

template <class T>
std::string packed(Result<T> result) {
  Packer packer;
  packer.transfer(result);
  return std::move(packer).written();
}

// REQUIRES: the bytes are those of packed() for this type of Result.
template <class R>
R unpacked(std::string_view bytes) {
  R result = Error();
  Packer(bytes).transfer(result);
  return result;
}

}  // namespace faultline::model
