// faultline-check: the verbs that need no cluster and no simulator. The launcher builds no more than this for them.
#include "commands.hpp"

int main(int argc, char** argv) {
  using namespace faultline::cli;
  return run_program(argc, argv, {{"check", check_command}, {"verify", verify_command}});
}
