#include "bundler.hpp"

#include <faultline/formats.hpp>
#include <faultline/systems/record.hpp>

#include <fmt/format.h>

#include <algorithm>
#include <array>
#include <fstream>

#include "adapters/description/globs.hpp"
#include "adapters/live/message_log.hpp"
#include "adapters/live/secrets/secret_search.hpp"
#include "adapters/platform/read_file.hpp"
#include "adapters/platform/system.hpp"
#include "adapters/run/model_program/command.hpp"
#include "adapters/run/results/stored_run.hpp"
#include "adapters/run/run_config.hpp"
#include "history/notes/raft/rule_notes.hpp"
#include "history/notes/stored_fields.hpp"

namespace faultline::triage {
namespace {

namespace fs = std::filesystem;

constexpr std::uintmax_t largest_own_file = 1 << 20;

bool has_word(std::string_view text, std::string_view word) {
  const auto is_letter = [&](std::size_t at) {
    return at < text.size() && (std::isalnum(static_cast<unsigned char>(text[at])) != 0 || text[at] == '_');
  };
  for (std::size_t at = text.find(word); at != std::string_view::npos; at = text.find(word, at + 1)) {
    if ((at == 0 || !is_letter(at - 1)) && !is_letter(at + word.size())) return true;
  }
  return false;
}

// The files and directories beside `files` that their `sources` name, as an import names a module.
std::set<fs::path> mentioned_neighbours(const std::set<fs::path>& files, const std::string& sources) {
  std::set<fs::path> directories, extensions, mentioned;
  for (const fs::path& file : files) {
    directories.insert(file.parent_path());
    if (file.extension() != ".toml") extensions.insert(file.extension());
  }
  for (const fs::path& directory : directories) {
    std::error_code error;
    for (fs::directory_iterator at(directory, error), end; !error && at != end; at.increment(error)) {
      const fs::path& path = at->path();
      const bool is_module = extensions.contains(path.extension());
      const bool is_named = has_word(sources, (is_module ? path.stem() : path.filename()).string());
      if (is_named && !files.contains(path) && !directories.contains(path)) mentioned.insert(path);
    }
  }
  return mentioned;
}

// The text of a file beside the description, unless it is a program or a key, which stay behind.
std::optional<std::string> text_to_copy(const systems::Description& system, const fs::path& file) {
  const fs::path name = file.lexically_relative(system.file.parent_path());
  std::error_code error;
  if (name.string().starts_with("..") || fs::file_size(file, error) > largest_own_file) return std::nullopt;
  auto text = read_file(file);
  if (!text || text.value().find('\0') != std::string::npos) return std::nullopt;
  if (file != system.file && text.value().find("PRIVATE KEY-----") != std::string::npos) return std::nullopt;
  return std::move(text).value();
}

bool has_only_our_words(const fs::path& file) {
  constexpr std::array<std::string_view, 4> names{"clock.json", "progress.json", "schedule.json",
                                                  runner::given_schedule_file};
  return file.extension() == ".arrivals" || std::ranges::contains(names, file.filename().string());
}

// The offset of the quote that closes the string of JSON that begins there; the size of the text if it has none.
std::size_t end_of_json_string(std::string_view text, std::size_t begin) {
  while (begin < text.size() && text[begin] != '"') begin += text[begin] == '\\' ? 2 : 1;
  return std::min(begin, text.size());
}

std::set<fs::path> files_of(const systems::Description& system, const cli::Request& run) {
  std::set<fs::path> files = system.own_files;
  files.insert(system.file);
  for (const fs::path& file : model::files_named(run.model_program(), system.file.parent_path())) files.insert(file);
  return files;
}

std::vector<fs::path> logs_of(const fs::path& run) {
  std::vector<fs::path> logs;
  for (const char* directory : {"nodes", "clients"}) {
    std::error_code error;
    for (fs::recursive_directory_iterator at(run / directory, error), end; !error && at != end; at.increment(error))
      logs.push_back(at->path());
  }
  std::ranges::sort(logs);
  return logs;
}

}  // namespace

std::string Bundler::masked(const std::string& text) const { return live::mask_logged_secrets(text, secrets_); }

std::string Bundler::masked_json(std::string text) const {
  const std::string all = masked(text);
  bool is_in_string = false;
  for (std::size_t at = 0; at < text.size(); ++at) {
    if (is_in_string && text[at] == '\\') {
      const std::size_t size =
          std::min<std::size_t>(at + 1 < text.size() && text[at + 1] == 'u' ? 6 : 2, text.size() - at);
      if (all[at] == '*') text.replace(at, size, size, '*');
      at += size - 1;
    } else if (text[at] == '"' && is_in_string) {
      is_in_string = false;
    } else if (text[at] == '"') {
      const std::size_t end = end_of_json_string(text, at + 1);
      is_in_string = text.compare(end, 2, "\":") != 0;
      if (!is_in_string) at = end;
    } else if (is_in_string) {
      text[at] = all[at];
    }
  }
  return text;
}

Result<void> Bundler::copy() {
  // The description may have moved since. The run's own record of it is copied in any case.
  const auto system = recorded_.is_described()
                          ? systems::read_description(recorded_.description_path(), recorded_.parameters)
                          : Error::bad_input("it has no description");
  if (auto found = find_secrets(system ? &system.value() : nullptr); !found) return found;
  if (auto copied = system && recorded_.system.is_given() ? copy_system(system.value()) : Result<void>(); !copied)
    return copied;
  for (const char* name : {"history.jsonl", "clock.json", "progress.json", "console.log", runner::verdict_file,
                           "schedule.json", runner::given_schedule_file, systems::record_file}) {
    if (auto copied = copy_file(run_ / name, name); !copied) return copied;
  }
  for (const char* name : live::message_files) {
    if (auto copied = copy_file(run_ / name, name); !copied) return copied;
  }
  for (const fs::path& log : logs_of(run_)) {
    if (auto copied = copy_log(log); !copied) return copied;
  }
  return write_file(out_ / "run.toml", movable_request(recorded_).to_toml(/*with_defaults=*/false));
}

// A run of an earlier release has not masked these.
void Bundler::declare_logged_secrets() const {
  const auto search = [](const std::string& text) { live::declare_logged_secrets(text); };
  for (const fs::path& log : logs_of(run_)) {
    std::error_code ignored;
    if (log.extension() != ".log" || !fs::is_regular_file(fs::symlink_status(log, ignored))) continue;
    if (const auto text = read_file(log)) search(text.value());
  }
  // The bodies of messages are stored as strings, with their quotes escaped.
  for (const char* name : live::message_files) {
    std::ifstream file(run_ / name);
    for (std::string line; std::getline(file, line);) {
      const auto fields = parse_json(line);
      if (fields) search(stored_fields::as_string(fields.value().get("body")));
    }
  }
  if (const auto read = read_history_file((run_ / "history.jsonl").string(), {.format = Format::jsonl})) {
    for (const RuleViolation& violation : rule_violations(read.value().history)) search(violation.message);
  }
}

Result<void> Bundler::find_secrets(const systems::Description* system) {
  const fs::path directory = system != nullptr ? system->file.parent_path() : run_;
  if (system != nullptr) systems::declare_secrets(*system);
  declare_logged_secrets();
  secrets_ = *live::declared_secrets();
  const auto search = [&](const std::string& text, live::TextKind kind) {
    for (const std::string& secret : live::secrets_of_file(text, kind, directory)) {
      if (!live::is_public(secret)) secrets_.add(secret);
    }
  };
  if (const auto text = read_file(run_ / systems::record_file)) search(text.value(), live::TextKind::configuration);
  for (const fs::path& file : system != nullptr ? files_of(*system, recorded_) : std::set<fs::path>())
    search(text_to_copy(*system, file).value_or(""), live::kind_of_file(file));
  if (!recorded_.password_file.is_given()) return {};
  const auto password = read_file(recorded_.password_file());
  if (!password)
    return Error::environment(password.error().message, "bundle needs the password to remove it from the logs");
  secrets_.add(password.value().substr(0, password.value().find_first_of("\r\n")));
  return {};
}

Result<void> Bundler::write(const fs::path& name, const std::string& text) const {
  std::error_code ignored;
  fs::create_directories((out_ / name).parent_path(), ignored);
  return write_file(out_ / name, text);
}

// A file that the run does not have is no error.
Result<void> Bundler::copy_file(const fs::path& from, const fs::path& name) const {
  if (std::error_code ignored; !fs::exists(from, ignored)) return {};
  auto text = read_file(from);
  if (!text) return text.error();
  if (has_only_our_words(name)) return write(name, text.value());
  if (name == systems::record_file) return write(name, secrets_.masked(std::move(text).value()));
  const bool is_json = name.extension() == ".json" || name.extension() == ".jsonl";
  return write(name, is_json ? masked_json(std::move(text).value()) : masked(text.value()));
}

Result<void> Bundler::copy_log(const fs::path& file) {
  if (std::error_code ignored; !fs::is_regular_file(fs::symlink_status(file, ignored))) return {};
  constexpr std::array<std::string_view, 4> texts{".log", ".arrivals", ".json", ".jsonl"};
  const fs::path name = file.lexically_relative(run_);
  if (std::ranges::count(texts, name.extension().string()) > 0) return copy_file(file, name);
  left_out_.push_back(name.string());
  return {};
}

Result<void> Bundler::copy_system(const systems::Description& system) {
  const std::set<fs::path> files = files_of(system, recorded_);
  std::string sources;
  for (const fs::path& file : files) {
    const fs::path name = file.lexically_relative(system.file.parent_path());
    std::error_code error;
    const auto text = text_to_copy(system, file);
    if (!text) {
      left_out_.push_back(name.string());
      continue;
    }
    if (file != system.file) sources += text.value() + "\n";
    const std::string copy = secrets_.masked(text.value(), live::kind_of_file(file));
    if (auto written = write("system" / name, copy); !written) return written;
    fs::permissions(out_ / "system" / name, fs::status(file, error).permissions(), error);
    if (error) return Error::environment(fmt::format("{}: {}", (out_ / "system" / name).string(), error.message()));
  }
  for (const std::string& pattern : system.files) {
    const auto found = systems::files_matching(system.file.parent_path(), pattern);
    if (!found || found.value().empty()) left_out_.push_back(pattern + " (it matches no file)");
  }
  for (const fs::path& file : mentioned_neighbours(files, sources))
    unlisted_.push_back(file.lexically_relative(system.file.parent_path()).string());
  recorded_.system.set("system" / system.file.filename());
  if (auto copy = systems::read_description(out_ / "system" / system.file.filename(), recorded_.parameters); !copy)
    damage_ = copy.error();
  return {};
}

}  // namespace faultline::triage
