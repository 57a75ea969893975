// The password that was typed behind --user: it is kept apart from the settings, so that nothing that writes or prints those can tell it.
//
// Used from the main thread.
#pragma once

#include <string>

namespace faultline::cli {

std::string name_of(const std::string& user);  // NAME or NAME:PASSWORD
// The same; the password is kept, or forgotten if there is none.
std::string keep_password_of(const std::string& user);
const std::string& kept_password();  // empty: there is none

}  // namespace faultline::cli
