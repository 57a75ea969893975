// Points to the optimised build when work that the launcher gave to the quick build turns out to be heavy.
//
// The launcher chooses by the size of the input, but a small history can need a long search.
#pragma once

namespace faultline::cli {

// Prints the advice on stderr once this process has computed for ten seconds, if the launcher chose the quick build.
// REQUIRES: no live run follows, since the timer's signal could interrupt one of its system calls.
void advise_optimised_build_when_slow();

// Prints it now, if the call above has prepared it and it has not been printed.
void advise_optimised_build();

}  // namespace faultline::cli
