#include <faultline/raft/address_book.hpp>

#include <utility>

namespace faultline::raft {

AddressBook::AddressBook(std::map<NodeId, std::string> given, Duration patience, Duration pause)
    : given_(std::move(given)), patience_(patience), pause_(pause) {}

const std::string* AddressBook::find(NodeId node) const {
  for (const auto* addresses : {&given_, &learned_}) {
    if (const auto found = addresses->find(node); found != addresses->end()) return &found->second;
  }
  return nullptr;
}

bool AddressBook::learn(NodeId node, const std::string& address) {
  const std::string* known = find(node);
  if (given_.contains(node) || (known != nullptr && *known == address)) return false;
  learned_[node] = address;
  return true;
}

bool AddressBook::take_introduction(NodeId node, Instant now) {
  Instant& next = next_introduction_.try_emplace(node, now).first->second;
  if (now < next) return false;
  next = now + pause_;
  return true;
}

}  // namespace faultline::raft
