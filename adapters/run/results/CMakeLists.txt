# The part of the runner that `check` and `sim` share; it needs nothing of Linux.
faultline_room(runner_results EXPORTED LIGHT DEPENDS secrets platform checker reports model_process PRIVATE fmt::fmt)
