#include "masking.hpp"

#include <fcntl.h>
#include <sys/stat.h>
#include <unistd.h>

#include <algorithm>
#include <array>

#include "history/base/descriptor.hpp"
#include "secret_search.hpp"

namespace faultline::live {

namespace {

// Declares the secrets that the log itself names, and masks them there, however many they are.
void mask_named_secrets(const std::filesystem::path& file) {
  const Descriptor log(::open(file.c_str(), O_RDWR | O_CLOEXEC | O_NOFOLLOW));
  std::string chunk(1 << 20, '\0');
  for (off_t at = 0; log;) {
    const ssize_t size = ::pread(log.get(), chunk.data(), chunk.size(), at);
    if (size <= 0) return;
    std::string_view lines(chunk.data(), static_cast<std::size_t>(size));
    if (size == std::ssize(chunk) && lines.contains('\n')) lines = lines.substr(0, lines.rfind('\n') + 1);
    for (const std::string_view secret : declare_logged_secrets(lines)) {
      const std::string stars(secret.size(), '*');
      if (::pwrite(log.get(), stars.data(), stars.size(), at + (secret.data() - lines.data())) < 0) return;
    }
    at += std::ssize(lines);
  }
}

}  // namespace

std::uint64_t mask_log(const std::filesystem::path& file, std::uint64_t begin, std::uint64_t end) {
  constexpr std::uint64_t chunk_bytes = 1 << 20;
  const auto secrets = declared_secrets();
  if (secrets->empty()) return begin;
  const Descriptor log(::open(file.c_str(), O_RDWR | O_CLOEXEC | O_NOFOLLOW));
  struct stat status{};
  if (!log || ::fstat(log.get(), &status) != 0) return begin;
  end = std::min(end, static_cast<std::uint64_t>(status.st_size));
  while (begin < end) {
    // A secret may have begun in the part that was read before.
    const std::uint64_t from = begin - std::min<std::uint64_t>(begin, secrets->longest());
    const std::uint64_t to = std::min(end, begin + chunk_bytes);
    std::string text(to - from, '\0');
    if (::pread(log.get(), text.data(), text.size(), static_cast<off_t>(from)) != std::ssize(text)) break;
    const std::string masked = secrets->masked(text);
    if (masked != text && ::pwrite(log.get(), masked.data(), masked.size(), static_cast<off_t>(from)) < 0) break;
    begin = to;
  }
  return begin;
}

void mask_logs(const std::filesystem::path& run_directory) {
  namespace fs = std::filesystem;
  std::vector<fs::path> logs;
  for (const char* directory : {"nodes", "clients"}) {
    std::error_code error;
    for (fs::recursive_directory_iterator at(run_directory / directory, error), end; !error && at != end;
         at.increment(error)) {
      const fs::path& file = at->path();
      if (file == run_directory / "clients/build") at.disable_recursion_pending();
      const bool is_own = file.extension() == ".arrivals" || file.filename() == "clock.json";
      if (std::error_code ignored; !is_own && at->is_regular_file(ignored)) logs.push_back(file);
    }
  }
  for (const fs::path& log : logs) {
    if (log.extension() == ".log") mask_named_secrets(log);
  }
  for (const fs::path& log : logs) mask_log(log);
}

std::string mask_error(std::string error) {
  constexpr std::array<std::string_view, 5> codes{"precondition-failed", "conflict", "unsupported", "empty",
                                                  "exhausted"};
  if (std::ranges::count(codes, error) > 0) return error;
  return mask_secrets(std::move(error));
}

SystemEvent mask_event(SystemEvent event) {
  using Kind = SystemEvent::Kind;
  const auto secrets = declared_secrets();
  const auto mask = [&secrets](std::string& text) { text = mask_logged_secrets(text, *secrets); };
  if (event.kind == Kind::asserted || event.kind == Kind::declared || event.kind == Kind::reached) mask(event.what);
  mask(event.line);
  mask(event.cause);
  mask(event.detail);
  std::ranges::for_each(event.log, mask);
  std::ranges::for_each(event.stack, mask);
  return event;
}

ReplyMasker::ReplyMasker() : has_secrets_(!declared_secrets()->empty()), in_results_(*declared_secrets()) {
  // Appends join their numbers into texts that no single invocation holds.
  in_results_.allow_those_made_of("0123456789,");
}

void ReplyMasker::note(const Event& invocation) {
  if (!in_results_.empty()) in_results_.allow_those_in(invocation.key.to_string() + invocation.value.to_string());
}

Value ReplyMasker::masked_result(const Value& result) const {
  constexpr std::string_view word_letters = "abcdefghijklmnopqrstuvwxyz-_";
  if (result.is_string()) return in_results_.masked(std::string(result.as_text()));
  if (result.is_list()) {
    return Value::list(result.as_list(), [this](const Value& item) { return masked_result(item); });
  }
  if (!result.is_map()) return result;
  std::vector<Value::Entry> entries;
  for (const auto& [name, item] : result.as_map()) {
    // A plain word in another field, such as the type of a watch event, belongs to the history's format.
    const bool is_word = item.is_string() && item.as_text().find_first_not_of(word_letters) == std::string_view::npos;
    entries.emplace_back(name, is_word && name != Value("value") ? item : masked_result(item));
  }
  return Value::map(std::move(entries));
}

Event ReplyMasker::masked(Event completion) const {
  if (!has_secrets_) return completion;
  if (!in_results_.empty()) completion.value = masked_result(completion.value);
  if (!completion.error().is_string()) return completion;
  return completion.with("error", mask_error(std::string(completion.error().as_text())));
}

}  // namespace faultline::live
