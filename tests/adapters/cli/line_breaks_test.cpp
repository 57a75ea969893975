#include "adapters/cli/line_breaks.hpp"

#include <gtest/gtest.h>

namespace faultline::cli {
namespace {

TEST(LineBreaks, FallBetweenWordsAndIgnoreColours) {
  EXPECT_EQ(break_between_words("\x1b[1;32m✓ one\x1b[0m two three four\nfive\n", 15, "fl"),
            "\x1b[1;32m✓ one\x1b[0m two three\nfour\nfive\n");
}

TEST(LineBreaks, ContinueARowUnderItsLastColumn) {
  EXPECT_EQ(break_between_words("  – Claim  not tested: add a digest", 26, "fl"),
            "  – Claim  not tested: add\n           a digest");
}

TEST(LineBreaks, ContinueAMarkedLineUnderItsText) {
  EXPECT_EQ(break_between_words("– not tested: add a digest", 20, "fl"), "– not tested: add a\n  digest");
}

TEST(LineBreaks, LeaveWholeWhatUsersCopy) {
  for (const char* line : {"repro:  ./fl replay runs/latest --tries 3", "    ./fl suite --system mykv --test restart",
                           R"(cause = "a long cause with several words")", "/a/path/that/is/longer/than/the/line"})
    EXPECT_EQ(break_between_words(line, 20, "./fl"), line);
}

}  // namespace
}  // namespace faultline::cli
