#include "data_record.hpp"

#include <fcntl.h>
#include <sys/file.h>
#include <unistd.h>

#include <algorithm>
#include <fstream>

#include <faultline/formats.hpp>
#include <faultline/live/leftovers.hpp>

#include "history/base/phrases.hpp"

namespace faultline::systems {
namespace {

constexpr const char* record_extension = ".data";

Value header_of(const RunData& data) {
  std::vector<Value::Entry> parameters(data.parameters.begin(), data.parameters.end());
  const live::EndpointsOptions& endpoints = data.endpoints;
  return Value::map({{"schema", 1},
                     {"run", endpoints.run_id},
                     {"what", data.what},
                     {"description", data.description.string()},
                     {"directory", data.run_directory.string()},
                     {"parameters", Value::map(std::move(parameters))},
                     {"workload", data.workload},
                     {"endpoints", join(endpoints.urls, ",")},
                     {"cacert", endpoints.certificates.cacert},
                     {"cert", endpoints.certificates.cert},
                     {"key", endpoints.certificates.key},
                     {"user", endpoints.user}});
}

std::string text_or_nothing(const Value& value) { return value.is_string() ? std::string(value.as_text()) : ""; }

bool append_record_line(const Descriptor& file, const std::string& text) {
  const std::string line = text + "\n";
  return ::write(file.get(), line.data(), line.size()) == std::ssize(line);
}

}  // namespace

// The file gets its name only once it is locked and has its header.
Result<DataRecord> DataRecord::create(const RunData& data) {
  const auto directory = live::leftovers_directory();
  if (!directory) return directory.error();
  std::error_code ignored;
  std::filesystem::create_directories(directory.value(), ignored);
  const std::filesystem::path file = directory.value() / (data.endpoints.run_id + record_extension);
  const std::string fresh = file.string() + ".new";
  Descriptor descriptor(::open(fresh.c_str(), O_WRONLY | O_APPEND | O_CREAT | O_EXCL | O_CLOEXEC, 0600));
  if (descriptor && ::flock(descriptor.get(), LOCK_EX) == 0 &&
      append_record_line(descriptor, to_json(header_of(data))) && ::fdatasync(descriptor.get()) == 0 &&
      ::rename(fresh.c_str(), file.c_str()) == 0)
    return DataRecord(file, std::move(descriptor));
  const Error error = Error::environment("cannot write " + file.string() + ": " + errno_text(errno));
  if (descriptor) ::unlink(fresh.c_str());
  return error;
}

std::vector<std::filesystem::path> DataRecord::all() {
  std::vector<std::filesystem::path> files;
  const auto directory = live::leftovers_directory();
  if (!directory) return files;
  std::error_code error;
  for (std::filesystem::directory_iterator at(directory.value(), error), end; !error && at != end;
       at.increment(error)) {
    if (at->path().extension() == record_extension) files.push_back(at->path());
  }
  std::ranges::sort(files);
  return files;
}

std::optional<DataRecord> DataRecord::take(const std::filesystem::path& file) {
  Descriptor descriptor(::open(file.c_str(), O_RDONLY | O_CLOEXEC));
  if (!descriptor || ::flock(descriptor.get(), LOCK_EX | LOCK_NB) != 0) return std::nullopt;
  if (std::error_code ignored; !std::filesystem::exists(file, ignored)) return std::nullopt;
  return DataRecord(file, std::move(descriptor));
}

Result<RunData> DataRecord::read() const {
  std::ifstream in(file_);
  std::string line;
  std::getline(in, line);
  const auto parsed = parse_json(line);
  const Value header = parsed ? parsed.value() : Value();
  const auto field = [&header](const char* name) { return text_or_nothing(header.get(name)); };
  if (header.get("schema") != Value(1) || !header.get("parameters").is_map() || field("run") != file_.stem() ||
      field("endpoints").empty())
    return Error::environment("its record is damaged, or of a newer version");
  RunData data{.what = field("what"),
               .description = field("description"),
               .run_directory = field("directory"),
               .parameters = {},
               .workload = field("workload"),
               .endpoints = {.urls = split(field("endpoints"), ','),
                             .certificates = {.cacert = field("cacert"), .cert = field("cert"), .key = field("key")},
                             .user = field("user"),
                             .run_id = field("run")}};
  for (const auto& [name, value] : header.get("parameters").as_map())
    data.parameters[text_or_nothing(name)] = text_or_nothing(value);
  while (std::getline(in, line)) data.keys.insert(line);
  return data;
}

// If the disk is full, the run itself still removes the key.
void DataRecord::add_key(const std::string& key) const { append_record_line(descriptor_, key); }

void DataRecord::remove() const { ::unlink(file_.c_str()); }

}  // namespace faultline::systems
