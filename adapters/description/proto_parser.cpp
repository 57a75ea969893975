#include "proto_parser.hpp"

#include <fmt/format.h>

#include <algorithm>
#include <cctype>
#include <cstdlib>

#include <faultline/text.hpp>

namespace faultline {
namespace {

struct ProtoMistake {
  std::string problem;
};

// Recursive descent with one token of lookahead. It throws a ProtoMistake.
class ProtoParser {
 public:
  ProtoParser(std::string file, std::string_view text, ProtoSchema& schema)
      : file_(std::move(file)), rest_(text), schema_(schema) {}

  std::vector<std::string> parse() {
    std::vector<std::string> imports;
    std::string package;
    for (advance(); !token_.empty();) {
      if (accept("package")) {
        package = "." + name();
        expect(";");
      } else if (accept("import")) {
        if (!accept("public")) accept("weak");
        if (!token_.starts_with('"') && !token_.starts_with('\'')) expected("a file name in quotes");
        imports.emplace_back(token_.substr(1, token_.size() - 2));
        skip_statement();
      } else if (accept("service")) {
        service(package);
      } else if (accept("syntax") || accept("edition")) {
        skip_statement();
      } else if (!declaration(package, 1)) {
        expected("a message, an enum or a service");
      }
    }
    return imports;
  }

  [[nodiscard]] std::string place() const { return file_ + ":" + std::to_string(line_); }

 private:
  static bool is_of_word(char byte) {
    return std::isalnum(static_cast<unsigned char>(byte)) != 0 || byte == '_' || byte == '.';
  }

  // The size of the token, comment or space at the start of the rest.
  [[nodiscard]] std::size_t next_size() const {
    if (rest_.starts_with("//")) return rest_.find('\n');
    if (rest_.starts_with("/*")) {
      const std::size_t end = rest_.find("*/", 2);
      if (end == std::string_view::npos) throw ProtoMistake{"a comment does not end"};
      return end + 2;
    }
    std::size_t size = 1;
    if (rest_[0] == '"' || rest_[0] == '\'') {
      while (size < rest_.size() && rest_[size] != rest_[0]) size += rest_[size] == '\\' ? 2 : 1;
      if (size >= rest_.size()) throw ProtoMistake{"a string does not end"};
      return size + 1;
    }
    while (is_of_word(rest_[0]) && size < rest_.size() && is_of_word(rest_[size])) ++size;
    return size;
  }

  // Returns the token that it leaves. The token is empty at the end of the file.
  std::string_view advance() {
    const std::string_view previous = std::exchange(token_, {});
    while (token_.empty() && !rest_.empty()) {
      const std::string_view next = rest_.substr(0, next_size());
      rest_.remove_prefix(next.size());
      line_ += std::count(next.begin(), next.end(), '\n');
      const bool is_comment = next.size() > 1 && next[0] == '/';
      if (!is_comment && std::isspace(static_cast<unsigned char>(next[0])) == 0) token_ = next;
    }
    return previous;
  }

  [[noreturn]] void expected(std::string_view wanted) const {
    const std::string found =
        token_.empty() ? "the end of the file" : "`" + escape_controls(token_.substr(0, 200)) + "`";
    throw ProtoMistake{fmt::format("expected {}, found {}", wanted, found)};
  }

  bool accept(std::string_view wanted) {
    if (token_ != wanted) return false;
    advance();
    return true;
  }

  void expect(std::string_view wanted) {
    if (!accept(wanted)) expected(fmt::format("`{}`", wanted));
  }

  std::string name() {
    constexpr std::size_t longest_name = 256;
    if (token_.empty() || token_.size() > longest_name || !is_of_word(token_[0])) expected("a name");
    return std::string(advance());
  }

  // Reads "= 7 [options];".
  std::int64_t assigned_number() {
    expect("=");
    const bool is_negative = accept("-");
    const std::string digits(token_);
    char* end = nullptr;
    const std::int64_t number = std::strtoll(digits.c_str(), &end, 0);
    if (end == digits.c_str() || *end != '\0') expected("a number");
    advance();
    if (token_ != "[" && token_ != ";") expected("`;`");
    skip_statement();
    return is_negative ? -number : number;
  }

  // Skips through the next semicolon or block.
  void skip_statement() {
    for (std::int64_t depth = 0;;) {
      if (token_.empty()) expected("`;` or `}`");
      const std::string_view token = advance();
      if (token == "{" || token == "[") ++depth;
      if (token == "}" || token == "]") --depth;
      if (depth <= 0 && (token == ";" || token == "}")) return;
    }
  }

  bool skip_ignored() {
    for (const std::string_view word : {";", "option", "reserved", "extensions", "extend"}) {
      if (token_ != word) continue;
      skip_statement();
      return true;
    }
    return false;
  }

  ProtoReference reference(const std::string& scope) {
    std::string where = place();
    return {name(), scope, std::move(where)};
  }

  // Projects keep copies of their files, so a name may be declared twice. The first declaration stays.
  void add(const std::string& full_name, ProtoType type) {
    schema_.types.emplace(full_name, std::make_unique<ProtoType>(std::move(type)));
  }

  bool declaration(const std::string& scope, std::size_t depth) {
    if (accept("message")) {
      message(scope + "." + name(), depth);
    } else if (accept("enum")) {
      enumeration(scope + "." + name());
    } else {
      return skip_ignored();
    }
    return true;
  }

  void message(const std::string& full_name, std::size_t depth) {
    if (depth > 64) throw ProtoMistake{"a message is nested more than 64 levels deep"};
    ProtoType type;
    for (expect("{"); !accept("}");) {
      if (declaration(full_name, depth + 1)) continue;
      if (!accept("oneof")) {
        type.fields.push_back(field(full_name));
        continue;
      }
      name();
      for (expect("{"); !accept("}");) {
        if (!skip_ignored()) type.fields.emplace_back(field(full_name)).has_presence = true;
      }
    }
    add(full_name, std::move(type));
  }

  ProtoField field(const std::string& scope) {
    ProtoField result;
    result.is_repeated = accept("repeated");
    result.has_presence = accept("optional") || accept("required");
    result.of = reference(scope);
    if (result.of.name == "map" && accept("<")) {
      ProtoType entry{.form = ProtoType::Form::map_entry};
      entry.fields.push_back({"key", 1, reference(scope)});
      expect(",");
      entry.fields.push_back({"value", 2, reference(scope)});
      expect(">");
      result.is_repeated = true;
      result.of.name = fmt::format("{}.entry of {}", scope, token_);
      add(result.of.name, std::move(entry));
    }
    result.name = name();
    result.number = assigned_number();
    return result;
  }

  void enumeration(const std::string& full_name) {
    ProtoType type{.form = ProtoType::Form::enumeration};
    for (expect("{"); !accept("}");) {
      if (skip_ignored()) continue;
      const Value word = name();
      type.names.emplace(assigned_number(), word);
    }
    add(full_name, std::move(type));
  }

  void service(const std::string& package) {
    const std::string prefix = (package + "." + name() + "/").substr(1);
    for (expect("{"); !accept("}");) {
      if (skip_ignored()) continue;
      expect("rpc");
      const std::string full_name = prefix + name();
      ProtoMethod method;
      method.position = schema_.methods.size();
      for (ProtoReference* type : {&method.request, &method.reply}) {
        if (type == &method.reply) expect("returns");
        expect("(");
        if (accept("stream")) method.is_stream = true;
        *type = reference(package);
        expect(")");
      }
      if (token_ != "{" && token_ != ";") expected("`;`");
      skip_statement();
      schema_.methods.emplace(full_name, std::move(method));
    }
  }

  std::string file_;
  std::string_view rest_, token_;
  std::int64_t line_ = 1;
  ProtoSchema& schema_;
};

}  // namespace

Result<std::vector<std::string>> parse_proto(const std::string& file, std::string_view text, ProtoSchema& schema) {
  ProtoParser parser(file, text, schema);
  try {
    return parser.parse();
  } catch (const ProtoMistake& error) {
    return Error::bad_input(parser.place() + ": error: " + error.problem,
                            "name the .proto file from which the system was built; groups are not supported");
  }
}

const ProtoType* referred_type(const ProtoSchema& schema, const ProtoReference& reference) {
  const bool is_absolute = reference.name.starts_with('.');
  for (std::string scope = reference.scope;; scope.resize(scope.rfind('.'))) {
    const auto found = schema.types.find(is_absolute ? reference.name : scope + "." + reference.name);
    if (found != schema.types.end()) return found->second.get();
    if (scope.empty()) return nullptr;
  }
}

}  // namespace faultline
