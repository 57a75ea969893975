// A quorum store (Gifford 1979; DeCandia et al., "Dynamo", 2007): N nodes, reads from R, writes to W, and read repair.
// A write's version follows those that R nodes hold, or with `order=clock` the wall clock: the last writer wins.
#include "parts.hpp"

namespace faultline::protocols::quorum_store {
namespace {

class Node final : public Copies {
 public:
  using Copies::Copies;

  void serve(const Request& request) override {
    if (!request.reads() && option("order") == "clock")
      return write(request, static_cast<std::uint64_t>(world.wall().time_since_epoch().count()));
    call<Copy>(everybody, Query{request.key}, reads(), [=, this](const Replies<Copy>& copies) {
      if (copies.size() < reads()) return answer(request, {{}, "no quorum"});
      const Copy newest = newest_of(copies);
      if (!request.reads()) return write(request, newest.version.first + 1);
      answer(request, {newest.value});
      for (const auto& [from, copy] : copies) {
        if (copy.version < newest.version) send(from, newest);
      }
    });
  }

 private:
  // The option is "R-W".
  [[nodiscard]] std::size_t count(std::string_view word) const {
    return word.starts_with("one") ? 1 : word.starts_with("all") ? size() : majority();
  }
  [[nodiscard]] std::size_t reads() const { return count(option("quorums")); }
  [[nodiscard]] std::size_t writes() const { return count(option("quorums").substr(option("quorums").find('-') + 1)); }

  void write(const Request& request, std::uint64_t version) {
    call<Ack>(everybody, Copy{request.key, {version, request.id}, request.value}, writes(),
              [=, this](const Replies<Ack>& acks) {
                if (acks.size() >= writes()) answer(request, {request.value});
              });
  }
};

std::string expected(const SimResult& result) {
  const std::string& quorums = result.run.own.at("quorums").word();
  if (quorums.find("one") != std::string::npos && quorums.find("all") == std::string::npos)
    return "with R + W ≤ N a read quorum need not overlap that of the last write";
  if (result.run.own.at("order").word() == "clock")
    return "where the last writer wins, a write with a slow clock loses against an earlier one";
  return result.run.consistency != "regular" ? "quorum reads without write-back are regular, but not linearizable" : "";
}

}  // namespace

Target target() {
  return {
      .name = "quorum-store",
      .system = group_of<Node>(),
      .options = {{"quorums", {"majority-majority", "one-all", "all-one"}, {"one-one", "one-majority", "majority-one"}},
                  {"order", {"versions"}, {"clock"}}},
      .workloads = {"register"},
      .consistency = "regular",
      .frames = {"Query", "Copy"},
      .draw = wide_area,
      .expected = expected};
}

}  // namespace faultline::protocols::quorum_store
