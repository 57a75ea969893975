// The ABD register (Attiya, Bar-Noy and Dolev, "Sharing Memory Robustly in Message-Passing Systems", 1995), for many writers (Lynch and
// Shvartsman 1997). The paper's label is a Copy's version. Reads and writes both ask a majority, and then write to one.
#include "parts.hpp"

namespace faultline::protocols::abd {
namespace {

class Node final : public Copies {
 public:
  using Copies::Copies;

  void serve(const Request& request) override {
    call<Copy>(everybody, Query{request.key}, majority(), [=, this](const Replies<Copy>& copies) {
      if (copies.size() < majority()) return answer(request, {{}, "no majority"});
      const Copy newest = newest_of(copies);
      if (request.reads()) return propagate(request, newest);
      propagate(request, {request.key, {newest.version.first + 1, request.id}, request.value});
    });
  }

 private:
  void propagate(const Request& request, const Copy& copy) {
    call<Ack>(everybody, copy, majority(), [=, this](const Replies<Ack>& acks) {
      if (acks.size() >= majority()) answer(request, {copy.value});
    });
  }
};

}  // namespace

Target target() {
  return {.name = "abd",
          .system = group_of<Node>(),
          .workloads = {"register"},
          .frames = {"Query", "Copy"},
          .draw = wide_area};
}

}  // namespace faultline::protocols::abd
