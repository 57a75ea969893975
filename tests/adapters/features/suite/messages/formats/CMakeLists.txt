faultline_tests(wire_formats DEPENDS wire_formats PRIVATE fmt::fmt)
