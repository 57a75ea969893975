#include "clean.hpp"

#include <algorithm>
#include <array>
#include <optional>

#include "byte_set.hpp"

namespace faultline {

namespace {

constexpr char escape = '\x1b';
constexpr std::size_t longest_sequence = 1024;  // a link that a terminal can follow

// The length of the escape sequence `text` begins with; 0: more text must tell; nullopt: it is none.
std::optional<std::size_t> escape_length(std::string_view text) {
  if (text.size() < 2) return 0;
  const auto in = [](char c, char from, char to) { return c >= from && c <= to; };
  std::size_t at = 2;
  if (text[1] == '[') {  // ESC [ parameters, then a letter
    while (at < text.size() && in(text[at], ' ', '?')) ++at;
    if (at == text.size()) return text.size() < longest_sequence ? std::optional<std::size_t>(0) : std::nullopt;
    return in(text[at], '@', '~') ? std::optional(at + 1) : std::nullopt;
  }
  if (text[1] == ']') {  // ESC ] text, ended by BEL or ESC backslash
    for (; at < text.size() && at < longest_sequence && text[at] != '\n'; ++at) {
      if (text[at] == '\a') return at + 1;
      if (text[at] == escape && at + 1 < text.size())
        return text[at + 1] == '\\' ? std::optional(at + 2) : std::nullopt;
    }
    return at == text.size() ? std::optional<std::size_t>(0) : std::nullopt;
  }
  while (at <= text.size() && in(text[at - 1], ' ', '/')) ++at;  // ESC ( B and its like
  if (at > text.size()) return 0;
  return in(text[at - 1], '0', '~') ? std::optional(at) : std::nullopt;
}

// What a character that is no blank of ASCII stands for among them: ' ', 0 for nothing at all, or itself.
enum class Blank { none, wide, without_width };

Blank blank_of(std::string_view character) {
  using namespace std::string_view_literals;
  // Joiners are left alone: letters and emoji are made with them.
  constexpr std::array without_width{"\u200b"sv, "\u200e"sv, "\u200f"sv, "\u2060"sv, "\ufeff"sv};
  constexpr std::array wide{"\u0085"sv, "\u00a0"sv, "\u1680"sv, "\u2000"sv, "\u2001"sv, "\u2002"sv, "\u2003"sv,
                            "\u2004"sv, "\u2005"sv, "\u2006"sv, "\u2007"sv, "\u2008"sv, "\u2009"sv, "\u200a"sv,
                            "\u2028"sv, "\u2029"sv, "\u202f"sv, "\u205f"sv, "\u3000"sv};
  if (std::find(without_width.begin(), without_width.end(), character) != without_width.end())
    return Blank::without_width;
  return std::find(wide.begin(), wide.end(), character) != wide.end() ? Blank::wide : Blank::none;
}

constexpr std::string_view first_bytes_of_blanks = "\xc2\xe1\xe2\xe3\xef";
constexpr ByteSet blank_starts(first_bytes_of_blanks);

class Cleaner {
 public:
  Cleaner(char* text, std::size_t size, Quoting quoting, bool last)
      : text_(text), size_(size), quoting_(quoting), last_(last) {}

  Cleaned run() {
    while (at_ < size_ && step()) {
    }
    cleaned_.unfinished.assign(text_ + at_, size_ - at_);
    return std::move(cleaned_);
  }

 private:
  // False: the rest needs more text.
  bool step() {
    const char c = text_[at_];
    if (c == escape && (!quoted_ || quoting_ == Quoting::json)) return take_escape();
    if (!quoted_ && !comment_ && blank_starts.contains(c)) return take_blank();
    if (c == '\n') {
      comment_ = false;
      quoted_ = quoted_ && (quoting_ == Quoting::edn || quoting_ == Quoting::table);
    } else if (c == '\\' && quoting_ != Quoting::table && !comment_) {
      if (at_ + 1 == size_ && !last_) return false;
      keep(1);
      if (at_ < size_ && text_[at_] != '\n') keep(1);
      return true;
    } else if (c == '"' && !comment_) {
      quoted_ = !quoted_;
    } else if (c == ';' && !quoted_ && quoting_ == Quoting::edn) {
      comment_ = true;
    }
    keep(1);
    return true;
  }

  bool take_escape() {
    const auto length = escape_length({text_ + at_, size_ - at_});
    if (length && *length == 0 && !last_) return false;
    if (length && *length > 0) {
      at_ += *length;
      ++cleaned_.colours;
    } else {
      keep(1);
    }
    return true;
  }

  bool take_blank() {
    const std::string_view rest(text_ + at_, std::min<std::size_t>(size_ - at_, 3));
    const std::size_t length = static_cast<unsigned char>(rest[0]) < 0xe0 ? 2 : 3;
    if (rest.size() < length) {
      if (!last_) return false;
      keep(rest.size());
      return true;
    }
    const Blank blank = blank_of(rest.substr(0, length));
    if (blank == Blank::none) {
      keep(1);
      return true;
    }
    at_ += length;
    if (blank == Blank::wide) text_[cleaned_.size++] = ' ';
    return true;
  }

  void keep(std::size_t bytes) {
    for (; bytes > 0; --bytes) text_[cleaned_.size++] = text_[at_++];
  }

  char* text_;
  std::size_t size_;
  Quoting quoting_;
  bool last_;
  std::size_t at_ = 0;
  bool quoted_ = false;
  bool comment_ = false;
  Cleaned cleaned_;
};

}  // namespace

Cleaned clean(char* text, std::size_t size, Quoting quoting, bool last) {
  return Cleaner(text, size, quoting, last).run();
}

std::string cleaned(std::string_view text, Quoting quoting) {
  std::string copy(text);
  copy.resize(clean(copy.data(), copy.size(), quoting, true).size);
  return copy;
}

// Six passes of memchr, which compares many bytes at once, are much faster than one pass byte by byte.
bool may_need_cleaning(std::string_view text) {
  if (text.find(escape) != std::string_view::npos) return true;
  return std::ranges::any_of(first_bytes_of_blanks, [text](char c) { return text.find(c) != std::string_view::npos; });
}

}  // namespace faultline
