// Causes from logs. tests/adapters/features/stores/causes_test.py has the forms that real programs print on this machine.

#include <gtest/gtest.h>

#include <faultline/rng.hpp>
#include <faultline/text.hpp>

#include "history/base/phrases.hpp"
#include "history/notes/node_cause.hpp"
#include "tests/support/cases.hpp"

namespace faultline {
namespace {

struct CrashSample {
  const char* log;
  std::optional<std::size_t> fatal_line;
  const char* cause;
};

const CrashSample crash_samples[] = {
    {"thread 'w-3' panicked at 'gap at 17', src/raft/log.rs:88:9", 0, "panic: gap at # in log.rs"},
    {"thread 'main' panicked at /home/a/log.rs:9:1:\ngap at -1", 0, "panic: gap at # in log.rs"},
    {"thread 'a' panicked at 'assertion failed: `(left == right)`\n  left: `1`,\n right: `2`', src/log.rs:3:5", 0,
     "panic: assertion failed: `(left == right)` in log.rs"},
    {"2026-01-02T03:04:05Z ERROR panic: panicked at src/log.rs:9:1:\ngap at 4", 0, "panic: gap at # in log.rs"},
    {"ERROR kv: thread 'w' panicked at src/log.rs:9:1: gap at 4\nINFO elected", 0, "panic: gap at # in log.rs"},
    {R"({"level":"ERROR","message":"panicked at src/log.rs:9:1:\ngap at 4"})", 0, "panic: gap at # in log.rs"},
    {"2026/01/02 03:04:05 http: panic serving 10.0.0.1:4711: gap at 4\ngoroutine 7 "
     "[running]:\nnet/http.(*conn).serve.func1()\n"
     "    /server.go:1\npanic({0x1, 0x2})\n    /panic.go:1\nmain.(*store).get(0x1)\n    /main.go:2 +0x1",
     0, "panic: gap at # in main.(*store).get"},
    {"[2026-01-02 03:04:05] ERROR Uncaught exception in thread 'raft-3':\njava.lang.IllegalStateException: gap at 4\n"
     "    at org.kv.Log.append(Log.java:9)",
     0, "IllegalStateException: gap at # in Log.append"},
    {"kv-1  | thread 'main' panicked at src/log.rs:9:1:\nkv-1  | gap at 4", 0, "panic: gap at # in log.rs"},
    {"panic: tocommit(9) is out of range\ngoroutine 7 [running]:\ngo.uber.org/zap.(*Logger).Panic(0xc0)\n    /z.go:1\n"
     "example.org/raft.(*log).commitTo.func2({0x1, 0x2})\n    /log.go:2 +0x1",
     0, "panic: tocommit(#) is out of range in raft.(*log).commitTo.func"},
    {R"({"level":"fatal","ts":"2026-01-02T03:04:05Z","caller":"a/b.go:7","msg":"failed to read WAL","error":"crc mismatch"})",
     {},
     "failed to read WAL: crc mismatch"},
    {"2026-01-02 03:04:05.6 C | etcdmain: member 8e9e05c5 is unknown\n2026-01-02 03:04:05.7 W | rafthttp: lost a peer",
     {},
     "etcdmain: member # is unknown"},
    {R"({"level":"panic","msg":"no database","error":"bad page"})"
     "\npanic: no database",
     1, "panic: no database: bad page"},
    {"F0102 03:04:05.6 77 log.cc:12] Check failed: gap == 0 (3 vs. 0) at 9", 0, "check failed: gap == 0 in log.cc"},
    {"Assertion failed: n > 0 (src/log.c: append: 12)", 0, "assertion failed: n > 0 in append"},
    {"kv: a/log.cc:3: T* Log<T>::at(int) [with T = int]: Assertion `i < 9' failed.", 0,
     "assertion failed: i < 9 in Log::at"},
    {"src/log.c:3:9: runtime error: shift exponent 70 is too large", 0,
     "runtime error: shift exponent # is too large in log.c"},
    {"=== KV BUG REPORT START ===\n7:M 2 Jan 2026 03:04:05.6 # === ASSERTION FAILED ===\n"
     "7:M 2 Jan 2026 03:04:05.6 # ==> db.c:12 'n != 0' is not true",
     0, "assertion failed: n != 0 in db.c"},
    {"=== KV BUG REPORT START ===\nEIP:\nkv *:1(append+0x1)[0x5]\nBacktrace:\n/lib/libc.so.6(+0x3)[0x7]\n"
     "kv *:1(append+0x1)[0x5]\nkv *:1(main+0x2)[0x6]",
     0, "crash in append < main"},
    {"FATAL ERROR\nsegment /var/kv/00a1.wal is torn", 0, "FATAL ERROR: segment #.wal is torn"},
    {"Traceback (most recent call last):\n  File \"/a/log.py\", line 3, in get\nKeyError: 7\n"
     "During handling of the above exception, another exception occurred:\n"
     "Traceback (most recent call last):\n  File \"/a/log.py\", line 5, in get\nValueError: gap",
     0, "KeyError: # in get (log.py), then ValueError: gap"},
    {"Exception in thread \"t-1\" a.Wrapper: x\n    at a.B.run(B.java:1)\nCaused by: a.Gap: at 3\n"
     "    at a.Log.lambda$add$4(Log.java:2)\n    ... 1 more",
     0, "Gap: at # in Log.lambda$add$"},
    {"WARNING: DATA RACE\nWrite at 0x1 by goroutine 7:\n  main.put()\n      /m.go:1\n"
     "Previous read at 0x1 by goroutine 8:\n  main.get()\n      /m.go:2",
     0, "data race in main.get and main.put"},
    {"ERROR alpha has no snapshot\nWARN dropping clients\nINFO closing the log\nshutting down",
     {},
     "exited with status 101: ERROR # has no snapshot"},
    {"INFO serving", {}, "exited with status 101"},
};

CrashEvidence exit_after(const std::string& log, std::optional<std::size_t> fatal_line = {}) {
  return {.log = split(log, '\n'), .fatal_line = fatal_line, .end = "exited with status 101", .node_names = {"alpha"}};
}

TEST(CrashCause, IsTheSameWhetherTheNodeEndsOrKeepsRunning) {
  for (const CrashSample& sample : crash_samples) {
    CrashEvidence evidence = exit_after(sample.log, sample.fatal_line);
    EXPECT_EQ(diagnose_crash(evidence).cause, sample.cause);
    if (!sample.fatal_line) continue;
    evidence.end.clear();
    EXPECT_EQ(diagnose_crash(evidence).cause, sample.cause);
  }
}

TEST(CrashCause, IsNotAnErrorThatTheNodeSurvived) {
  for (const CrashSample& sample : crash_samples) {
    if (std::string_view(sample.log).starts_with("===")) continue;  // no node survives these
    CrashEvidence evidence = exit_after(std::string(sample.log) + "\nerror: the log has a gap", sample.fatal_line);
    evidence.old_lines = evidence.log.size() - 1;
    EXPECT_EQ(diagnose_crash(evidence).cause, "exited with status 101: error: the log has a gap") << sample.log;
  }
}

TEST(CrashCause, SkipsASignalHandlerWithoutTheSymbolsOfTheCLibrary) {
  CrashEvidence evidence{.end = "killed by signal 11"};
  for (const char* frame : {"kill from libc.so.6", "on_signal from kv", "?? from libc.so.6", "append.isra.0 from kv",
                            "main from kv", "?? from libc.so.6", "_start from kv"})
    evidence.native_stack.push_back(std::string("#1 0x7 in ") + frame);
  EXPECT_EQ(diagnose_crash(evidence).cause, "killed by signal 11 in append < main");
}

TEST(CrashCause, IsOneShortValidLineWhateverTheLogHolds) {
  Rng rng(1);
  for (int round = 0; round < scaled(3000); ++round) {
    std::string log = crash_samples[rng.below(std::size(crash_samples))].log;
    log += std::string("\n") + crash_samples[rng.below(std::size(crash_samples))].log;
    const std::string insertions[] = {"", "\n", "\xff", "\x1b", "'", "(", join(std::vector<std::string>(150, "é"), "")};
    for (int edit = 0; edit < 3; ++edit)
      log.replace(rng.below(log.size() + 1), rng.below(30), insertions[rng.below(std::size(insertions))]);
    std::string cause = diagnose_crash(exit_after(log, rng.below(8))).cause;
    ASSERT_TRUE(!cause.empty() && cause.size() <= 200) << log;
    ASSERT_EQ(cause_of({.cause = cause}), cause);
    std::erase(cause, '\\');
    ASSERT_EQ(escape_controls(cause), cause);
  }
}

TEST(CrashCause, TellsPlacesInAStrippedLibraryApartWhereverItIsLoaded) {
  const auto cause_at = [](const std::string& address) {
    CrashEvidence evidence;
    evidence.end = "killed by signal 11 (Segmentation fault)";
    evidence.native_stack = {"#0  0x00007f1c85644ad8 in __strlen_evex from libc.so.6",
                             "#1  " + address + " in ?? from liblog.so.2",
                             "#2  0x00007f1c856fc39b in ?? from liblog.so.2", "#3  0x000055d0c0de1234 in main from kv"};
    return diagnose_crash(evidence).cause;
  };
  EXPECT_EQ(cause_at("0x00007f1c8570c706"), "killed by signal 11 (Segmentation fault) in liblog.so.2+0x706 < main");
  EXPECT_EQ(cause_at("0x00007fd712109706"), cause_at("0x00007f1c8570c706"));
  EXPECT_NE(cause_at("0x00007f1c8570c904"), cause_at("0x00007f1c8570c706"));
}

TEST(CrashCause, ComesFromTheExcerptOfAnOlderNote) {
  using enum SystemEvent::Kind;
  const std::vector<std::string> log{"INFO up", "thread 'main' panicked at src/log.rs:9:1:", "gap at 4"};
  for (const SystemEvent::Kind kind : {exited, logged, restart_failed})
    EXPECT_EQ(cause_of({.kind = kind, .what = "exited with status 101", .line = log[1], .log = log}),
              "panic: gap at # in log.rs");
}

TEST(StallCause, IsTheSameWhetherOrNotAProbeWasStillWaiting) {
  SystemEvent stall{.kind = SystemEvent::Kind::stalled, .nodes = {"n2"}, .what = "writes", .line = "timeout"};
  const std::string cause = cause_of(stall);
  stall.log = {"n2 write: timeout", "n2 read: no answer"};
  EXPECT_EQ(cause_of(stall), cause);
}

TEST(StallCause, SaysWhatIsStuck) {
  const SystemEvent stall{.kind = SystemEvent::Kind::stalled, .nodes = {"n2"}, .what = "writes", .line = "timeout"};
  EXPECT_EQ(cause_of(stall), "stalled: a node does not serve writes; answer: timeout");
  EXPECT_EQ(stall_cause(stall, {.leads = {{"n1", true}, {"n2", false}}}),
            "stalled: a follower does not serve writes; answer: timeout");
  EXPECT_EQ(stall_cause(stall, {.leads = {{"n2", false}}, .repeated_line = "03:04:05 [WARN] vote of n3 rejected"}),
            "stalled: no leader; log repeats: vote of # rejected");
}

}  // namespace
}  // namespace faultline
