# Turns text files into a C++ source that holds their bytes: cmake -DDIST=… -DOUT=… -P embed.cmake
# Raw string literals keep every byte; the delimiter must not occur in the text.
set(functions "")
foreach(pair shell.js:shell_script shell.css:shell_rules campaign.js:campaign_script runs.js:runs_script runs.css:runs_rules)
  string(REPLACE ":" ";" pair "${pair}")
  list(GET pair 0 name)
  list(GET pair 1 function)
  file(READ "${DIST}/${name}" text)
  string(FIND "${text}" ")FAULTLINE\"" found)
  if(NOT found EQUAL -1)
    message(FATAL_ERROR "${DIST}/${name} holds the delimiter of the literal it is put into")
  endif()
  string(APPEND functions "
std::string_view ${function}() {
  return R\"FAULTLINE(${text})FAULTLINE\";
}
")
endforeach()
file(WRITE "${OUT}" "#include \"shell.hpp\"

namespace faultline::reports {
${functions}
}  // namespace faultline::reports
")
