#include "reading.hpp"

namespace faultline::wire::captures {
namespace {

std::vector<std::filesystem::path> capture_files() {
  std::vector<std::filesystem::path> files;
  for (const auto& entry : std::filesystem::recursive_directory_iterator(capture_path(""))) {
    if (entry.path().extension() == ".bin") files.push_back(entry.path());
  }
  EXPECT_FALSE(files.empty());
  return files;
}

TEST(Captures, RealTrafficGivesItsMessages) {
  for (std::filesystem::path file : capture_files()) {
    const auto formats = demo_formats();
    const auto decoder = formats->new_connection();
    std::string text = transcript(*decoder, parse_capture(file_content(file)));
    text += fmt::format("format: {}\n", decoder->format());
    file.replace_extension(".txt");
    if (std::getenv("FL_REWRITE") != nullptr) std::ofstream(file) << text;
    EXPECT_EQ(text, file_content(file)) << file;
  }
}

// The first cut falls on every byte of every packet.
TEST(Captures, PiecesOfEverySizeGiveTheSameMessages) {
  for (const auto& file : capture_files()) {
    const auto formats = demo_formats();
    const Capture capture = parse_capture(file_content(file));
    const std::string whole = read_whole(capture);
    std::size_t largest = 0;
    for (const Packet& packet : capture) largest = std::max(largest, packet.bytes.size());
    for (std::size_t piece = 1; piece < largest; ++piece)
      ASSERT_EQ(transcript(*formats->new_connection(), capture, piece), whole) << file << " in pieces of " << piece;
  }
}

}  // namespace
}  // namespace faultline::wire::captures
