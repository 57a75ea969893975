// faultline-run: the verb `run` alone, without the simulator, campaigns and the server. The launcher builds no more than this for it.
#include "adapters/features/deployment/run/commands/action_guard.hpp"
#include "adapters/features/guest/guest.hpp"
#include "commands.hpp"

int main(int argc, char** argv) {
  using namespace faultline::cli;
  if (faultline::deterministic::is_guest_init(argc, argv)) return faultline::deterministic::guest_main();
  if (const auto code = faultline::runner::run_as_action_guard(argc, argv)) return *code;
  return run_program(argc, argv, {{"run", run_command}});
}
