#include "message_filter.hpp"

#include <algorithm>
#include <utility>

namespace faultline::suite {
namespace {

Link link_of(const GatedMessage& message) { return {message.from, message.to}; }

}  // namespace

Fate MessageFilter::fate_of(const Link& link) const {
  const auto known = links_.find(link);
  return known == links_.end() ? Fate::lose : known->second;
}

void MessageFilter::reconsider() {
  have_links_changed_ = true;
  for (Entry& entry : entries_) {
    if (entry.fate != Fate::wait) continue;
    entry.fate.reset();
    entry.since = now_;
  }
}

void MessageFilter::prepare_for_partition() {
  awaits_partition_ = true;
  orders_.holds_new_connections = true;
}

void MessageFilter::cut_all() {
  links_.clear();
  set_rule({});
}

void MessageFilter::set_link(const Link& link, Fate fate) {
  links_[link] = fate;
  reconsider();
  // A message that is about to be lost blocks its connection, which is needed again.
  for (Entry& entry : entries_) {
    if (entry.fate == Fate::lose && fate != Fate::lose && link_of(entry.message) == link) entry.since -= election_time_;
  }
}

void MessageFilter::set_rule(Rule rule) {
  rule_ = std::move(rule);
  reconsider();
}

void MessageFilter::set_observer(Observer observer) {
  observer_ = std::move(observer);
  have_links_changed_ = true;
}

void MessageFilter::freeze() {
  have_links_changed_ = true;
  for (auto& [link, fate] : links_) {
    if (fate == Fate::pass) fate = Fate::wait;
  }
  rule_ = {};
}

void MessageFilter::select(const Link& link, MessageKind kind, Fate fate) {
  selections_[{link, kind}] = fate;
  reconsider();
}

bool MessageFilter::unselect(const Link& link, MessageKind kind) {
  reconsider();
  return selections_.erase({link, kind}) > 0;
}

void MessageFilter::unselect_all() {
  if (selections_.empty()) return;
  selections_.clear();
  reconsider();
}

void MessageFilter::watch(const NodeName& receiver) {
  watched_receivers_.insert(receiver);
  have_links_changed_ = true;
}

// The kind of a reply depends on the requests that went the other way.
bool MessageFilter::is_watched(const Link& link) const {
  const Link back(link.second, link.first);
  return watched_receivers_.contains(link.second) || std::ranges::any_of(selections_, [&](const auto& selection) {
           return selection.first.first == link || selection.first.first == back;
         });
}

void MessageFilter::pass_waiting(const Link& link) {
  for (Entry& entry : entries_) {
    if (entry.fate == Fate::wait && link_of(entry.message) == link) entry.fate = Fate::pass;
  }
}

bool MessageFilter::pass_oldest(const Link& link, MessageKind kind) {
  const auto oldest = std::ranges::find_if(entries_, [&](const Entry& entry) {
    return entry.fate == Fate::wait && link_of(entry.message) == link && seen_.is_of_kind(entry.message, kind);
  });
  if (oldest != entries_.end()) oldest->fate = Fate::pass;
  return oldest != entries_.end();
}

std::size_t MessageFilter::lose_waiting() {
  return entries_.remove_if([this](const Entry& entry) {
    const Fate fate = entry.fate.value_or(fate_of(link_of(entry.message)));
    const bool is_lost = fate == Fate::wait || fate == Fate::lose;
    if (is_lost) orders_.lose.push_back(entry.message.id);
    return is_lost;
  });
}

void MessageFilter::deliver(Entry& entry) {
  if (entry.fate != Fate::keep) return;
  entry.fate = Fate::pass;
  if (entry.message.connection != 0) delivering_.emplace(entry.message.connection, entry.message.from);
}

void MessageFilter::deliver() {
  unselect_all();
  for (Entry& entry : entries_) deliver(entry);
}

void MessageFilter::deliver(const Link& link, MessageKind kind) {
  for (Entry& entry : entries_) {
    if (link_of(entry.message) == link && seen_.is_of_kind(entry.message, kind)) deliver(entry);
  }
}

void MessageFilter::lose_kept() {
  unselect_all();
  for (const Message& message : kept()) orders_.lose.push_back(message.id);
  entries_.remove_if([](const Entry& entry) { return entry.fate == Fate::keep; });
}

void MessageFilter::reset_senders_of_kept() {
  for (const Message& message : kept()) orders_.reset_senders.push_back(message.id);
}

void MessageFilter::finish() {
  for (const Entry& entry : std::exchange(entries_, {}))
    (entry.fate == Fate::lose ? orders_.lose : orders_.pass).push_back(entry.message.id);
  end_delivery();
  awaits_partition_ = false;
  rule_ = {};
  observer_ = {};
  selections_.clear();
  watched_receivers_.clear();
}

void MessageFilter::add(const GatedMessage& message) {
  const auto request = unanswered_.extract({message.to, message.from});
  const bool follows_request = !request.empty() && message.arrived - request.mapped() < election_time_ / 3;
  const RaftMessage* meaning = message.meaning();
  const bool answers =
      meaning != nullptr ? meaning->is_reply : message.is_reply || (follows_request && !sees_replies());
  seen_.note_sent(message);
  entries_.push_back({.message = {message, answers}, .since = message.arrived});
}

void MessageFilter::note_undeliverable(std::uint64_t id) {
  for (Entry& entry : entries_) {
    Message& message = entry.message;
    if (message.id == id && !message.closed_after) message.closed_after = now_ - message.arrived;
  }
}

std::optional<Fate> MessageFilter::decide(Entry& entry, const IsSampled& is_sampled) {
  Message& message = entry.message;
  if (delivering_.contains({message.connection, message.from})) return Fate::pass;
  for (const auto& [selected, fate] : selections_) {
    if (selected.first == link_of(message) && seen_.is_of_kind(message, selected.second)) return fate;
  }
  const Fate of_link = fate_of(link_of(message));
  if (of_link != Fate::pass || !rule_.fate) return of_link;
  if (rule_.looks_at_sender) {
    // A node that sends under its lock never answers meanwhile, and must not lose every election to the wait.
    const Duration limit = election_time_ / (unseen_in_a_row_ < 3 ? 2 : 8);
    message.is_unseen = !is_sampled(message, entry.since);
    if (message.is_unseen && now_ - entry.since < limit) return std::nullopt;
    unseen_in_a_row_ = message.is_unseen ? unseen_in_a_row_ + 1 : 0;
  }
  return rule_.fate(message);
}

void MessageFilter::pass(const Message& message) {
  orders_.pass.push_back(message.id);
  seen_.note_passed(message);
  ++passed_;
  if (message.is_reply) ++passed_replies_;
  if (!message.answers) unanswered_[link_of(message)] = now_;
}

void MessageFilter::advance(Instant now, const IsSampled& is_sampled) {
  now_ = now;
  // A sender that learnt of the loss at once could retry in a tight loop.
  const Duration time_to_lose = election_time_ / 6;
  for (auto entry = entries_.begin(); entry != entries_.end();) {
    if (!entry->fate) {
      entry->fate = decide(*entry, is_sampled);
      const bool is_spared = (spares_connections_ || awaits_partition_) && entry->message.connection != 0;
      if (entry->fate == Fate::lose && is_spared) entry->fate = Fate::wait;
      if (entry->fate) entry->since = now;
      if (entry->fate && observer_) observer_(entry->message, *entry->fate);
    }
    const bool is_lost = entry->fate == Fate::lose && now - entry->since >= time_to_lose;
    if (is_lost) orders_.lose.push_back(entry->message.id);
    if (entry->fate == Fate::pass) pass(entry->message);
    entry = is_lost || entry->fate == Fate::pass ? entries_.erase(entry) : std::next(entry);
  }
}

GateOrders MessageFilter::take_orders() {
  if (std::exchange(have_links_changed_, false)) {
    std::set<Link>& free = orders_.free_links.emplace();
    for (const auto& [link, fate] : links_) {
      if (fate == Fate::pass && !rule_.fate && !observer_ && !is_watched(link)) free.insert(link);
    }
  }
  return std::exchange(orders_, {});
}

bool MessageFilter::has_waiting(const Link& link) const {
  return std::ranges::any_of(
      entries_, [&](const Entry& entry) { return entry.fate == Fate::wait && link_of(entry.message) == link; });
}

std::vector<Message> MessageFilter::kept() const {
  std::vector<Message> messages;
  for (const Entry& entry : entries_) {
    if (entry.fate == Fate::keep) messages.push_back(entry.message);
  }
  return messages;
}

}  // namespace faultline::suite
