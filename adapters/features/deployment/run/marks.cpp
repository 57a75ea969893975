#include <filesystem>
#include <fstream>

#include <faultline/text.hpp>

#include "deployment_config.hpp"

namespace faultline::runner {
namespace {

class Marks final : public RunPart {
 public:
  explicit Marks(std::filesystem::path file) : file_(std::move(file)) {}

  // The file need not exist yet. What it holds already is of another run.
  Result<void> begin(RunLoop& /*loop*/) override {
    read_ = size();
    return {};
  }

  // The whole lines since the last time.
  std::vector<Event> take_notes(Instant now) override {
    constexpr std::size_t longest = 200;
    std::vector<Event> notes;
    if (now < next_look_) return notes;
    next_look_ = now + std::chrono::milliseconds(20);
    if (size() < read_) read_ = 0;
    if (size() == read_) return notes;
    std::ifstream in(file_);
    in.seekg(static_cast<std::streamoff>(read_));
    for (std::string line; std::getline(in, line) && !in.eof();) {
      read_ += line.size() + 1;
      line.erase(line.find_last_not_of(" \t\r") + 1);
      if (!line.empty())
        notes.push_back(
            {.type = EventType::info, .process = nemesis_process, .f = "mark", .value = clip(line, longest)});
    }
    return notes;
  }

 private:
  [[nodiscard]] std::uintmax_t size() const {
    std::error_code missing;
    const auto bytes = std::filesystem::file_size(file_, missing);
    return missing ? 0 : bytes;
  }

  std::filesystem::path file_;
  std::uintmax_t read_ = 0;
  Instant next_look_{};
};

}  // namespace

std::unique_ptr<RunPart> read_marks(std::filesystem::path file) { return std::make_unique<Marks>(std::move(file)); }

}  // namespace faultline::runner
