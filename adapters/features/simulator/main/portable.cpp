// faultline with the verbs that need nothing of Linux: the preset `portable`.
#include <faultline/simulate.hpp>

#include "adapters/features/simulator/feature.hpp"

int main(int argc, char** argv) { return faultline::sim::main(argc, argv, faultline::cli::simulated_targets()); }
