// What the tests of the formats share.
#pragma once

#include <gtest/gtest.h>

#include <algorithm>
#include <fstream>
#include <sstream>

#include "capture.hpp"
#include "tests/support/paths.hpp"

namespace faultline::wire::captures {

using namespace std::string_literals;

inline std::filesystem::path capture_path(const std::string& name) {
  return source_path("tests/adapters/features/suite/messages/formats/captures/" + name);
}

inline std::string file_content(const std::filesystem::path& file) {
  std::ostringstream content;
  content << std::ifstream(file, std::ios::binary).rdbuf();
  return content.str();
}

inline std::unique_ptr<Formats> demo_formats() {
  return Formats::open({.protos = {capture_path("demo.proto")}}).value();
}

inline std::string read_whole(const Capture& capture) { return transcript(*demo_formats()->new_connection(), capture); }

// Also expects the same messages if the bytes arrive one by one.
inline std::string read_all(const Capture& capture) {
  std::string whole = read_whole(capture);
  EXPECT_EQ(whole, transcript(*demo_formats()->new_connection(), capture, 1));
  return whole;
}

inline std::string read_forth(const std::string& bytes) { return read_all({{true, bytes}}); }

inline std::string repeated(const std::string& text, std::size_t count) {
  std::string all;
  for (std::size_t i = 0; i < count; ++i) all += text;
  return all;
}

inline std::string big_endian(std::uint64_t number, std::size_t width) {
  std::string bytes;
  while (width-- > 0) bytes += static_cast<char>(number >> (8 * width));
  return bytes;
}

inline testing::AssertionResult has(const std::string& text, const std::string& part) {
  if (text.find(part) != std::string::npos) return testing::AssertionSuccess();
  return testing::AssertionFailure() << text.substr(0, 2000);
}

}  // namespace faultline::wire::captures
