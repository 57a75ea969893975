faultline_room(wire SANITIZED DEPENDS wire_formats checker live platform PRIVATE fmt::fmt)
