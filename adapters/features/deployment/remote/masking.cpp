// Masks the secrets of an inventory.
#include "adapters/live/secrets/secrets.hpp"
#include "link/node_link.hpp"

namespace faultline::live::remote {

std::string masked(std::string text, const std::vector<std::string>& secrets) {
  Secrets known;
  for (const std::string& secret : secrets) known.add(secret);
  std::string shown;
  std::size_t copied = 0;
  for (const auto& [begin, end] : known.places_in(text)) {
    if (begin >= copied) shown.append(text, copied, begin - copied).append("***");
    copied = std::max(copied, end);
  }
  return shown.append(text, copied);
}

}  // namespace faultline::live::remote
