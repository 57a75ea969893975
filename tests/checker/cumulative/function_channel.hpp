// A model program that is a function of this process.
#pragma once

#include <faultline/formats.hpp>

#include <algorithm>
#include <functional>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include "checker/program/program.hpp"

namespace faultline::test {

using Members = std::vector<Value::Entry>;

struct FunctionChannel final : ModelChannel {
  FunctionChannel(std::string_view declaration, std::function<Members(const Value& request)> function)
      : declared(parse_json(declaration).value()), step(std::move(function)) {}

  Result<std::string> exchange(const std::string& line) override {
    ++requests;
    if (restarts > 0 && announced == 0) ++awaited_after_restart;
    announced -= std::min<std::size_t>(announced, 1);
    const Value request = parse_json(line).value();
    const bool is_start = request.get("ask") == Value("start");
    Members answer = is_start ? Members(declared.as_map().begin(), declared.as_map().end()) : step(request);
    answer.emplace_back("id", request.get("id"));
    return to_json(Value::map(std::move(answer)));
  }
  void announce(const std::vector<std::string>& lines) override { announced += lines.size(); }
  void restart() override { ++restarts; }

  Value declared;
  std::function<Members(const Value&)> step;
  std::size_t requests = 0, restarts = 0, announced = 0, awaited_after_restart = 0;
};

}  // namespace faultline::test
