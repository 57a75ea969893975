# All histories of four operations take two minutes in an optimised build, and far longer under sanitizers.
if(DEFINED ENV{FAULTLINE_EXHAUSTIVE})
  set(exhaustive_timeout TIMEOUT 7200)
endif()
faultline_tests(checker_register COMPUTES ${exhaustive_timeout} DEPENDS checker PRIVATE fmt::fmt)
