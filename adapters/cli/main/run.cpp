// faultline-run: the verb `run` alone, without the simulator, campaigns and the server. The launcher builds no more than this for it.
#include "commands.hpp"

int main(int argc, char** argv) {
  using namespace faultline::cli;
  return run_program(argc, argv, {{"run", run_command}});
}
