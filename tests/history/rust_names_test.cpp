// The frames are those that rustc prints with the legacy mangling and with v0.
#include "history/notes/causes/rust_names.hpp"

#include <gtest/gtest.h>

#include <faultline/rng.hpp>

#include "history/notes/causes/log_text.hpp"
#include "tests/support/cases.hpp"

namespace faultline::causes {
namespace {

struct RustFunction {
  const char* stored;  // in a cause from the legacy mangling
  const char* frame;   // with v0
  const char* place;
};

const RustFunction rust_functions[] = {
    {"kv::Store::commit", "<kv::Store>::commit", "kv::Store::commit"},
    {"kv::Store::abort", "<kv::Store>::abort::{closure#0}", "kv::Store::abort"},
    {"kv::Store::sync", "0x55d0c0de - <kv[5f2a]::Store>::sync", "kv::Store::sync"},
    {"kv::Store::load::check", "<kv::Store>::load::check", "kv::Store::load::check"},
    {"kv::wire::<impl kv::Store>::send", "<kv::Store>::send", "kv::Store::send"},
    {"kv::retry", "kv::retry::<kv::main::{closure#3}, fn(u8) -> u8>", "kv::retry"},
    {"kv::Node<F>::vote", "<kv::Node<kv::main::{closure#0}>>::vote", "kv::Node<_>::vote"},
    {"kv::Node<F>::apply", "<kv::Node<<kv::Store>::run::{closure#1}::{closure#0}>>::apply", "kv::Node<_>::apply"},
    {"kv::Pair<A,B>::swap", "<kv::Pair<u8, (kv::Term, [u8; 2])>>::swap", "kv::Pair<u8,(kv::Term,[u8; 2])>::swap"},
    {"kv::Raft<kv::Leader>::step", "<kv::Raft<kv::Leader>>::step", "kv::Raft<kv::Leader>::step"},
    {"kv::Raft<kv::Follower>::step", "<kv::Raft<kv::Follower>>::step", "kv::Raft<kv::Follower>::step"},
    {"<kv::Node<S> as kv::Handler<kv::Vote>>::handle", "<kv::Node<u8> as kv::Handler<kv::Vote>>::handle",
     "<kv::Node<u8> as kv::Handler<kv::Vote>>::handle"},
    {"<kv::Node<S> as kv::Handler<kv::Append>>::handle", "<kv::Node<u8> as kv::Handler<kv::Append>>::handle",
     "<kv::Node<u8> as kv::Handler<kv::Append>>::handle"},
    {"kv::wire::<impl core::ops::drop::Drop for kv::Store>::drop", "<kv::Store as core::ops::drop::Drop>::drop",
     "<kv::Store as core::ops::drop::Drop>::drop"},
    {"kv::Disk::flush", "<kv::Store as kv::Disk>::flush", "<kv::Store as kv::Disk>::flush"},
    {"<dyn kv::Disk>::trim", "<dyn kv::Disk>::trim", "<dyn kv::Disk>::trim"},
    {"<kv::Log as core::iter::traits::iterator::Iterator>::nth",
     "<kv::Log as core::iter::traits::iterator::Iterator>::nth",
     "<kv::Log as core::iter::traits::iterator::Iterator>::nth < kv::main"},
    {"kv::wire::<impl kv::Decode for u64>::decode", "<u64 as kv::Decode>::decode",
     "<u64 as kv::Decode>::decode < kv::main"},
    {"kv::<impl core::convert::From<kv::Term> for u8>::from", "<u8 as core::convert::From<kv::Term>>::from",
     "<u8 as core::convert::From<kv::Term>>::from < kv::main"},
};

std::string place_below_main(const std::string& frame) {
  const std::string line = "   2: " + frame;
  return rust_place(std::vector<std::string_view>{"   0: __rustc::rust_begin_unwind", line, "   3: kv::main"});
}

std::string panic_at(const std::string& place) { return "panic: gap at # in " + place + " (log.rs)"; }

TEST(RustPlace, IsSpelledAsInTheSource) {
  for (const RustFunction& function : rust_functions) EXPECT_EQ(place_below_main(function.frame), function.place);
}

TEST(RustPlace, IsNeverInTheStandardLibrary) {
  for (const char* frame :
       {"<[u8]>::copy_from_slice", "<[kv::Entry]>::split_at", "<str>::split_at", "<u64>::pow",
        "<*const kv::Entry>::add", "core::slice::<impl [T]>::copy_from_slice",
        "<core::option::Option<kv::Entry>>::unwrap",
        "<alloc::vec::Vec<kv::Entry> as core::iter::traits::collect::FromIterator<kv::Entry>>::from_iter",
        "<usize as core::slice::index::SliceIndex<[kv::Entry]>>::index", "core[9f]::panicking::panic_fmt",
        "<kv::main::{closure#0} as core::ops::function::FnOnce<()>>::call_once::{shim:vtable#0}",
        "<kv::run as core::ops::function::Fn<()>>::call"})
    EXPECT_EQ(place_below_main(frame), "kv::main") << frame;
  const std::vector<std::string_view> default_method{
      "   2: <kv::Log as core::iter::traits::iterator::Iterator>::step_by",
      "             at /rustc/1f/library/core/src/iter/traits/iterator.rs:4:9", "   3: kv::main"};
  EXPECT_EQ(rust_place(default_method), "kv::main");
}

TEST(RustPanic, MatchesItsStoredCauseAndNoOther) {
  for (const RustFunction& old : rust_functions) {
    for (const RustFunction& now : rust_functions) {
      EXPECT_EQ(same_rust_panic(panic_at(old.stored), panic_at(now.place)), &old == &now) << old.stored << now.place;
      EXPECT_EQ(same_rust_panic(panic_at(now.place), panic_at(old.stored)), &old == &now) << old.stored << now.place;
      EXPECT_EQ(same_rust_panic(panic_at(old.place), panic_at(now.place)), &old == &now) << old.place << now.place;
    }
  }
  EXPECT_TRUE(same_rust_panic(panic_at("<kv::Store>::commit"), panic_at("kv::Store::commit")));
  EXPECT_TRUE(same_rust_panic(panic_at("kv::main"), panic_at("<u64 as kv::Decode>::decode < kv::main")));
  EXPECT_FALSE(same_rust_panic(panic_at("<[u8]>::copy_from_slice"), panic_at("kv::Store::commit")));
  EXPECT_FALSE(same_rust_panic(panic_at("kv::main"), "panic: gap at # in kv::main (wal.rs)"));
  EXPECT_FALSE(same_rust_panic(panic_at("kv::main"), "panic: no term in kv::main (log.rs)"));
}

TEST(RustPanic, MatchesAlthoughLongerArgumentsShortenItsCause) {
  const std::string message = "panic: the log of this node has a gap" + std::string(90, '!') + " before its snapshot";
  const auto cause = [&](const std::string& arguments, const std::string& method) {
    const std::string place = shortened("raft::core::RaftCore<" + arguments + ">::" + method + " (core.rs)", 120);
    return shortened(message, 196 - place.size()) + " in " + place;
  };
  const std::string types =
      "kv::config::Types,kv::network::Peers<kv::network::Connection>,kv::storage::Log,kv::Machine";
  ASSERT_TRUE(has(after(cause(types, "run"), " in "), "…"));
  EXPECT_TRUE(same_rust_panic(cause("C,N,LS,SM", "run"), cause(types, "run")));
  EXPECT_FALSE(same_rust_panic(cause("C,N,LS,SM", "run"), cause(types, "stop")));
}

TEST(RustPanic, IsItselfWhateverItsFrameHolds) {
  Rng rng(1);
  const std::string insertions[] = {"", "<", ">", "::{", "}", "[", "::<impl ", " as ", " for ", "…", "->", "T"};
  for (int round = 0; round < scaled(5000); ++round) {
    std::string frame = rust_functions[rng.below(std::size(rust_functions))].frame;
    for (int edit = 0; edit < 3; ++edit)
      frame.replace(rng.below(frame.size() + 1), rng.below(6), insertions[rng.below(std::size(insertions))]);
    const std::string cause = panic_at(place_below_main(frame));
    ASSERT_TRUE(same_rust_panic(cause, cause)) << frame;
  }
}

}  // namespace
}  // namespace faultline::causes
