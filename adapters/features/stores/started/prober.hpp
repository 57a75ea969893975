// Prober: sends a description's probes and steps to the nodes of a started cluster.
//
// Any thread in the client network, several at once. Each call keeps to its limit, and ends when the run does.
#pragma once

#include "clients/probe_clients.hpp"
#include "layout.hpp"

namespace faultline::systems {

// These parts of a probe need no started cluster. The first sends its `http` or `send`, and the next two are for its `client`.
Result<std::string> answer_of_server(const Probe& probe, const http::Server& server, const Texts& values,
                                     Duration limit);
Question question_of(const Probe& probe, const Texts& values);
Result<std::string> text_in(const Answer& answer, const Probe& probe);
// Whether the answer has what the probe `says` and `matches`.
Result<void> says_it(const Result<std::string>& said, const Probe& probe, const Texts& values);

class Prober {
 public:
  // Both outlive it.
  Prober(const Layout& layout, const Clients& clients) : layout_(layout), clients_(clients), programs_(clients) {}

  // Empty for a probe without a request, if the port takes connections.
  Result<std::string> answer_to(const Probe& probe, const live::NodePlace& node, Duration limit);
  // Whether the answer has what the probe `says`; without a request, whether the port takes connections.
  Result<void> ask(const Probe& probe, const live::NodePlace& node, Duration limit);
  // A step of `form` or of an action: once, with the addresses at which peers reach the node.
  Result<void> perform(const Probe& step, const live::NodePlace& node, Duration limit);
  // Repeats the attempt until it succeeds. The error is the last one's.
  Result<void> repeat(const std::function<Result<void>()>& attempt, Duration limit) const;
  Result<std::string> run(const Command& command, const Texts& values, Duration limit) const;
  // Ends the client programs that answer probes.
  void stop() { programs_.stop(); }

 private:
  Result<std::string> answer_without_client(const Probe& probe, const live::NodePlace& node, const Texts& values,
                                            Duration limit) const;

  const Layout& layout_;
  const Clients& clients_;
  ProbeClients programs_;
};

}  // namespace faultline::systems
