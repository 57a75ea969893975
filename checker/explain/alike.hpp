// Values that look alike and are not equal: 1, 1.0 and "1", :a and "a". Histories compare them by type; whoever recorded
// them may have meant the same.
#pragma once

#include <faultline/value.hpp>

namespace faultline {

// What a value looks like, without its type: "1", 1.0 and :1 are 1, :a is "a", "true" is true; also inside of lists, sets
// and maps. Values look alike if this is equal.
Value plainly(const Value& value);

}  // namespace faultline
