// The names of Rust functions in causes. Pure; not installed.
//
// Rust has two manglings. The legacy one names a function as its source does, `kv::Node<S>::vote`. The v0 mangling,
// which is now the default, names one instance of it, `<kv::Node<kv::Disk>>::vote::<u8>`. A cause spells both
// alike where it can, and keeps the arguments of types and traits: `Node<Leader>` and `Node<Follower>` may have methods
// of their own, and so may `Handler<Vote>` and `Handler<Append>`.
#pragma once

#include <string>
#include <string_view>

#include "crash_report.hpp"

namespace faultline::causes {

// The innermost function of a backtrace that is not the standard library's, or nothing. A method that a crate adds to a
// standard type may serve any caller, so that one follows: `<[u8] as bytes::Buf>::get_u64 < kv::decode`.
std::string rust_place(LogLines backtrace);

// Whether two causes are one Rust panic, although they may spell its function differently. Stored causes may be from
// either mangling, and from before Faultline spelled them alike.
bool same_rust_panic(std::string_view a, std::string_view b);

}  // namespace faultline::causes
