# Model programs as processes. `check` has them too, so this needs only POSIX.
faultline_room(model_process EXPORTED WAITS DEPENDS platform checker PRIVATE fmt::fmt)
