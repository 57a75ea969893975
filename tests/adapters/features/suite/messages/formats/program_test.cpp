#include <csignal>

#include "reading.hpp"

namespace faultline::wire::captures {
namespace {

constexpr std::chrono::seconds enough_on_any_machine{100};

// A shell that has answered the first request, and read the second.
std::unique_ptr<Formats> shell_decoder(const std::string& script, std::chrono::seconds limit = enough_on_any_machine) {
  return Formats::open({.program = {"sh", "-c", R"(read -r line; echo '{"messages":[]}'; read -r line; )" + script},
                        .answer_limit = limit})
      .value();
}

TEST(DecoderProgram, TheStarterKeepsConnectionsApart) {
  const auto formats = Formats::open({.program = {"python3", "decoder.py"},
                                      .directory = source_path("adapters/features/stores/starters"),
                                      .answer_limit = enough_on_any_machine})
                           .value();
  const auto first = formats->new_connection();
  EXPECT_EQ(transcript(*first, {{true, "Vote te"}}), "");
  EXPECT_TRUE(has(transcript(*formats->new_connection(), {{true, "\xff\n"}}), "problem: decoder.py cannot read"));
  EXPECT_EQ(transcript(*first, {{false, "Hello\n"}, {true, "rm=2" + std::string(500'000, ' ') + "\n"}}),
            "< Hello {}\n> Vote {\"term\":2}\n");
}

TEST(DecoderProgram, AReplyHasTheNameOfItsRequest) {
  const auto formats = shell_decoder(R"(echo '{"messages":[{"name":"Vote","role":"request","call":4}]}'; read -r line
                                        echo '{"messages":[{"role":"reply","call":4,"error":true}]}')");
  EXPECT_EQ(transcript(*formats->new_connection(), {{true, "a"}, {false, "b"}}),
            "> request 4 Vote null\n< reply 4 Vote error null\n");
}

TEST(DecoderProgram, AFailureIsTheProblemOfEveryLaterRead) {
  for (const auto& [script, reason] : {std::pair("exit 3", "exited with status 3"),
                                       {"echo hello", "not valid JSON"},
                                       {R"(echo '{"messages":[{"role":"reply"}]}')", "has no `call`"},
                                       {R"(echo '{"messages":[{"term":1}]}')", "the key `term`"}}) {
    const auto formats = shell_decoder(script);
    for (int i = 0; i < 1000; ++i) ASSERT_TRUE(has(formats->new_connection()->read(true, "a").problem, reason));
  }
}

TEST(DecoderProgram, OneThatStaysSilentForASecondIsNotAskedAgain) {
  const auto formats = shell_decoder("sleep 600", FormatOptions().answer_limit);
  for (int i = 0; i < 1000; ++i)
    ASSERT_TRUE(has(formats->new_connection()->read(true, "a").problem, "did not answer within 1 s"));
}

TEST(DecoderProgram, OneThatDoesNotStartIsBadInput) {
  const auto opened = Formats::open({.program = {"./no-such-decoder"}});
  EXPECT_EQ(opened.error().kind, ErrorKind::bad_input);
  EXPECT_TRUE(
      has(opened.error().message, "`./no-such-decoder` did not start: cannot start ./no-such-decoder: No such file"));
}

TEST(DecoderProgram, ItEndsWithItsFormatsEvenIfItIgnoresItsInput) {
  auto formats =
      shell_decoder(R"(echo '{"messages":[{"call":'$$'}]}'; read -r line; echo '{"messages":[]}'; sleep 60)");
  const auto pid = static_cast<pid_t>(formats->new_connection()->read(true, "a").messages.at(0).call);
  EXPECT_EQ(::kill(pid, 0), 0);
  formats.reset();
  EXPECT_EQ(::kill(pid, 0), -1);
}

}  // namespace
}  // namespace faultline::wire::captures
