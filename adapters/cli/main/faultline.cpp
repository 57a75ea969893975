// faultline, with every verb.
#include "commands.hpp"

int main(int argc, char** argv) {
  using namespace faultline::cli;
  return run_program(argc, argv,
                     {{"run", run_command},
                      {"sim", sim_command},
                      {"replay", replay_command},
                      {"check", check_command},
                      {"shrink", shrink_command},
                      {"verify", verify_command},
                      {"report", report_command},
                      {"serve", serve_command},
                      {"campaign", campaign_command},
                      {"merge", merge_command},
                      {"init", init_command},
                      {"doctor", doctor_command}});
}
