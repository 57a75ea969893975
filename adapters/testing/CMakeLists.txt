# What a test of a C++ program needs: a stress test, a recorder for its threads, and an assertion. It does not link GoogleTest.
faultline_room(testing EXPORTED DEPENDS reports PRIVATE fmt::fmt)
