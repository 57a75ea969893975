// Parameters: reads those of one fault by name, type and range. Private to nemesis/.
//
// The first mistake is kept, and what is read after it does not count. A kind has the parameters that its reader asks for, and no others.
#pragma once

#include <span>

#include "nemesis/action.hpp"

namespace faultline {

class Parameters {
 public:
  using Words = std::span<const std::string_view>;
  struct Range {
    double least, most;
    std::string_view words, example;  // "probability from 0 to 1", "0.1"
  };

  // Both outlive it. `nodes`: those that may be named; empty: any.
  Parameters(const Fault& fault, const std::vector<NodeName>& nodes) : fault_(fault), nodes_(nodes) {}

  [[nodiscard]] bool has(std::string_view name) const { return !fault_.parameters.get(name).is_null(); }
  // Known, and read by resolve().
  void allow(std::initializer_list<std::string_view> names);
  // `who`: "a clock that jumps"; empty: the kind.
  void need(std::string_view name, std::string_view who = {}, Words known = {});
  void refuse(Error error);

  // Each gives nothing if the parameter is absent or wrong.
  std::optional<std::size_t> word(std::string_view name, Words known);  // its index
  std::optional<Duration> duration(std::string_view name);              // "50ms"
  std::optional<Duration> skew(std::string_view name);                  // "-2s", too
  std::optional<double> number(std::string_view name, const Range& range);
  std::optional<std::uint64_t> count(std::string_view name);       // from 1
  std::optional<std::uint64_t> size(std::string_view name);        // "64KiB"
  std::optional<std::uint64_t> throughput(std::string_view name);  // "1MB/s"
  bool flag(std::string_view name);                                // true or false
  std::string identifier(std::string_view name);                   // "fail-over"
  NodeName node(std::string_view name);                            // "n2"
  std::string file();                                              // "wal/*"
  std::vector<action::Link> links();                               // [["n1","n2"],["c0","n1"]]
  std::vector<action::SwizzleClog::Turn> clogs();                  // [{"node":"n1","from":"0.3s","to":"2.1s"}]
  std::vector<std::pair<NodeName, std::size_t>> clients();         // {"n1":["c0"]}; a number is for resolve()

  // A parameter that nobody asked for comes before every other mistake, as a misspelling causes others.
  [[nodiscard]] Result<void> outcome() const;

 private:
  const Value& ask(std::string_view name);
  template <class T>
  std::optional<T> expect(std::string_view name, std::optional<T> read, std::string_view needed,
                          std::string_view example);
  template <class T>
  T take(Result<T> read);

  const Fault& fault_;
  const std::vector<NodeName>& nodes_;
  std::vector<std::string_view> asked_;
  std::optional<Error> error_;
};

}  // namespace faultline
