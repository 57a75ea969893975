// The steps that read or restart a node whose clock is skewed, and allow it what a correct system may do then.
#include "nemesis/suite/stage/stage.hpp"
#include "nemesis/suite/steps/scenario.hpp"
#include "workloads/service/requests.hpp"

namespace faultline::suite {
namespace {

// A lease may rely on its clock, so a stale answer is recorded as a failed read, and only reported.
void probe_lease(Stage& stage, const NodeName& leader) {
  const auto receipt = std::make_shared<composed::Receipt>();
  const std::uint64_t key = stage.state().keys.back();
  stage.tell(leader + " is sent a read.");
  stage.clients().send({.key = key,
                        .node = leader,
                        .effort = composed::ClientRequest::Effort::if_free,
                        .receipt = receipt,
                        .counts = composed::ClientRequest::Counts::value});
  stage.await([receipt] { return receipt->sent > receipt->waiting; }, stage.elections(1),
              [=, &stage](bool) {
                if (receipt->arrived() > 0) stage.see(Fact::read_arrived);
                if (!receipt->values.contains(key) || !service::is_absent(receipt->values.at(key))) return;
                stage.tell(leader + " answers without the write of its successor.");
                stage.rule_out(std::string(reads_depend_on_clock), /*has_lease=*/true);
              });
}

// A node that refuses to start is down again before it has given a status.
struct StartWatch {
  Stage* stage;
  NodeName node;
  Instant up_since = no_time;

  bool operator()() {
    if (stage->is_down(node)) {
      up_since = no_time;
      return false;
    }
    if (up_since == no_time) up_since = stage->now();
    return !stage->poll(node).role.empty() || stage->now() - up_since >= stage->patience(1);
  }
};

}  // namespace

void Scenario::read_under_drift(const Node& leader) {
  forbid_wall_clock_lease();
  add([=, recorded_read = take_steps_of([&] { read(leader); })](Stage& stage) {
    const ClockPromise& promise = stage.setting().clock_promise;
    stage.look(*leader);
    // Within a small drift, a correct leader steps down in time. Otherwise its timers have escaped the skew.
    stage.then([=, &stage] {
      if (!promise.max_drift && !stage.status(*leader).leads())
        stage.doubt(*leader + " stepped down although its clock was slow, so it may count its sleeps");
    });
    if (promise.has_no_lease || promise.max_drift || stage.state().skews.empty()) {
      for (const Step& step : recorded_read) stage.then([step, &stage] { step(stage); });
    } else {
      stage.then([=, &stage] { probe_lease(stage, *leader); });
    }
  });
}

void Scenario::restart_under_skew(const Node& node) {
  kill(node);
  add([=, usual_start = take_steps_of([&] { start(node); })](Stage& stage) {
    if (stage.state().skews.empty()) {
      for (const Step& step : usual_start) stage.then([step, &stage] { step(stage); });
      return;
    }
    const Stage::Id absence = stage.state().absences.extract(*node).mapped();
    stage.nemesis().stop(absence);
    stage.await_fault(absence);
    stage.await(StartWatch{&stage, *node}, stage.patience(2) + stage.patience(2), [=, &stage](bool is_up) {
      if (!is_up && stage.is_down(*node)) {
        // It may refuse. The audit shows whether it starts with the right time, and has all its data then.
        stage.tell(*node + " refuses to start in the past.");
        return stage.conclude({composed::TestResult::Reach::reached});
      }
      stage.await_start(*node);
      stage.then([=, &stage] {
        stage.see(Fact::restarted);
        stage.tell(*node + " runs again.", {Changed::runs_again, {*node}});
      });
    });
  });
}

}  // namespace faultline::suite
