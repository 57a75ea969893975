#include "index.hpp"

#include <fmt/format.h>

#include <algorithm>

#include <faultline/text.hpp>

#include "history/finding_classes.hpp"
#include "judge.hpp"

namespace faultline::txn {
namespace {

constexpr Token nothing_read = UINT64_MAX;

class Indexer {
 public:
  explicit Indexer(const StepReader& reader) : reader_(reader) { index_.reader = &reader; }

  Result<Index> run() {
    const auto count = static_cast<Id>(reader_.history().operation_count());
    index_.transactions.resize(count + 1);
    index_.committed.resize(count);
    for (Id txn = 0; txn < count && !error_; ++txn) add(txn);
    begin(count);
    for (Id key = 0; key < index_.keys.size(); ++key)
      index_.writes.push_back({.key = key, .version = index_.beginning(key)});
    refuse_twin_keys();
    sort_writes();
    if (error_) return *error_;
    order_lists();
    resolve_reads();
    order_in_time();
    for (const Index::Write& write : index_.writes)
      index_.shows_something =
          index_.shows_something || (write.txn != none && index_.committed[write.txn] && notes_[write.key].is_read);
    return std::move(index_);
  }

 private:
  // Of a key.
  struct Notes {
    Id last_write = none, last_writer = none;
    Id first_listed = 0, first_sorted = 0;
    Id last_read = none;
    bool is_read = false, has_forked = false;
  };
  // A read of a list that is no prefix of the longest.
  struct Stray {
    Id txn, key;
    std::string_view elements;
  };

  std::string shown(Token token) const { return clip(reader_.value_of(token).to_string(), 60); }

  void refuse(Id txn, const std::string& problem, std::string remedy) {
    if (!error_) error_ = reader_.error_at(txn, problem, std::move(remedy));
  }

  void found(ClassName anomaly, Id key, std::initializer_list<Id> transactions,
             std::string_view level = "read-committed") {
    for (const LevelProof& known : index_.anomalies) {
      if (known.refutation->anomaly == anomaly.text) return;
    }
    index_.anomalies.push_back(
        {std::string(level), Refutation{anomaly, reader_.value_of(index_.keys[key].token), transactions}});
  }

  void begin(Id txn) {
    index_.transactions[txn] = {.first_read = static_cast<Id>(index_.reads.size()),
                                .first_write = static_cast<Id>(index_.writes.size())};
    // Growing by doubling would hold three times what is needed.
    if (constexpr Id sample = 4096; txn == sample) {
      const auto make_room = [&](auto& items) { items.reserve(items.size() * index_.size() / sample * 9 / 8); };
      make_room(index_.reads), make_room(index_.writes), make_room(values_), make_room(own_before_), make_room(seen_);
    }
  }

  Id key_of(const Step& step, Id txn) {
    const Id id = key_numbers_(step.key);
    if (id == index_.keys.size()) {
      index_.keys.push_back({.token = step.key});
      notes_.emplace_back();
    }
    Index::Key& key = index_.keys[id];
    const bool is_list = step.kind == Step::append || step.form == Step::list;
    key.is_list |= is_list;
    key.is_register |= !is_list && step.form == Step::one;
    if (key.is_list && key.is_register)
      refuse(txn, fmt::format("the key {} is used as a list and as a register", shown(step.key)),
             "append to a key and read lists, or write it and read single values");
    return id;
  }

  void add(Id txn) {
    begin(txn);
    const bool is_ok = reader_.is_ok(txn);
    index_.committed[txn] = is_ok;
    for (std::string_view steps = reader_.steps(txn); !steps.empty();) {
      const Step step = take_step(steps);
      if (step.kind == Step::read && !is_ok) continue;
      if (reader_.lost_initial(step)) {
        found("unwritten-read", key_of({.key = step.key}, txn), {txn});
        continue;
      }
      const Id key = key_of(step, txn);
      Notes& notes = notes_[key];
      const Id own = notes.last_writer == txn ? notes.last_write : none;
      if (step.kind == Step::read) {
        notes.is_read = true;
        index_.keys[key].is_list ? read_list(txn, key, step, own) : read_register(txn, key, step, own);
        continue;
      }
      if (step.kind == Step::write && reader_.saw_beginning(step))
        refuse(txn, "it writes the value of --initial", std::string(write_each_value_once));
      notes.last_writer = txn;
      notes.last_write = static_cast<Id>(index_.writes.size());
      index_.writes.push_back({.txn = txn, .key = key, .version = notes.last_write});
      values_.push_back(step.value);
      own_before_.push_back(own);
    }
    for (auto w = index_.writes.size(); w-- > index_.transactions[txn].first_write;) {
      if (own_before_[w] != none) index_.writes[own_before_[w]].version = index_.writes[w].version;
    }
  }

  // Until it is resolved, `next` holds its key, and `version` the length of the list or one more than its place in seen_; 0 is the beginning.
  void add_read(Id txn, Id key, std::size_t what) {
    index_.reads.push_back({.txn = txn, .version = static_cast<Id>(what), .next = key});
  }

  void read_register(Id txn, Id key, const Step& step, Id own) {
    const Token seen = reader_.saw_beginning(step) ? nothing_read : step.value;
    if (own != none) return seen == values_[own] ? void() : found("internal", key, {txn});
    if (seen != nothing_read) seen_.push_back(seen);
    add_read(txn, key, seen == nothing_read ? 0 : seen_.size());
  }

  void read_list(Id txn, Id id, const Step& step, Id own) {
    Index::Key& key = index_.keys[id];
    Stray shorter{txn, id, step.elements};
    if (step.elements.size() > key.longest.size()) {
      std::swap(shorter.txn, key.longest_reader);
      std::swap(shorter.elements, key.longest);
    }
    if (!key.longest.starts_with(shorter.elements)) {
      notes_[id].has_forked = true;
      strays_.push_back(shorter);
      found("incompatible-order", id, {shorter.txn, key.longest_reader});
    }
    std::string_view others = step.elements;
    Id count = step.count;
    for (; own != none; own = own_before_[own], --count) {
      if (others.empty() || take_last(others) != values_[own]) return found("internal", id, {txn});
    }
    add_read(txn, id, count);
  }

  static Token take_last(std::string_view& elements) {
    std::size_t begin = elements.size() - 1;
    while (begin > 0 && (elements[begin - 1] & 0x80) != 0) --begin;
    std::string_view last = elements.substr(begin);
    elements = elements.substr(0, begin);
    return take_number(last);
  }

  void refuse_twin_keys() {
    if (std::ranges::all_of(index_.keys, [](const Index::Key& key) { return key.token % 2 == 0; })) return;
    std::unordered_map<std::string, Token> spelled;
    for (const Index::Key& key : index_.keys) {
      const Value value = reader_.value_of(key.token);
      const std::string text = value.is_string() || value.is_keyword() ? std::string(value.as_text())
                               : value.is_real()                       ? fmt::format("{:.17g}", value.as_real())
                                                                       : value.to_string();
      const auto [twin, is_new] = spelled.emplace(text, key.token);
      if (is_new) continue;
      Id txn = 0;
      while (std::ranges::count(steps_in(reader_.steps(txn)), key.token, &Step::key) == 0) ++txn;
      return refuse(txn,
                    fmt::format("the keys {} and {} differ only in their type", shown(key.token), shown(twin->second)),
                    "record a key in the same way everywhere");
    }
  }

  bool has_lists() const { return std::ranges::any_of(index_.keys, &Index::Key::is_list); }
  bool has_failed(Id write) const { return reader_.outcome(index_.writer(write)) == Outcome::fail; }
  std::span<Id> writes_to(Id key) {
    return {sorted_.data() + notes_[key].first_sorted, sorted_.data() + notes_[key + 1].first_sorted};
  }

  // By key and value. What has failed may be tried again with the same value.
  void sort_writes() {
    notes_.emplace_back();
    sorted_.resize(values_.size());
    for (Id w = 0; w < values_.size(); ++w) ++notes_[index_.writes[w].key].first_sorted;
    for (Id key = 1; key < notes_.size(); ++key) notes_[key].first_sorted += notes_[key - 1].first_sorted;
    for (auto w = static_cast<Id>(values_.size()); w-- > 0;) sorted_[--notes_[index_.writes[w].key].first_sorted] = w;
    const auto precedes = [&](Id a, Id b) {
      return values_[a] != values_[b] ? values_[a] < values_[b]
                                      : std::pair(has_failed(a), a) < std::pair(has_failed(b), b);
    };
    for (Id key = 0; key < index_.keys.size(); ++key) {
      const auto writes = writes_to(key);
      if (!std::ranges::is_sorted(writes, precedes)) std::ranges::sort(writes, precedes);
      const auto twice =
          std::ranges::adjacent_find(writes, [&](Id a, Id b) { return values_[a] == values_[b] && !has_failed(b); });
      if (twice == writes.end()) continue;
      return refuse(index_.writer(twice[1]),
                    fmt::format("{} is written to the key {} twice, also at {}", shown(values_[*twice]),
                                shown(index_.keys[key].token), reader_.place(index_.writer(*twice))),
                    has_lists() ? "write each value to a key once" : std::string(write_each_value_once));
    }
  }

  // The write that `txn` has seen; none if there is none.
  Id observed(Id txn, Id key, Token value) {
    const auto writes = writes_to(key);
    // Values mostly count up.
    const std::uint64_t guess = writes.empty() ? 0 : (value - values_[writes.front()]) / 2;
    const bool is_right = guess < writes.size() && values_[writes[guess]] == value && !has_failed(writes[guess]);
    const auto at = is_right ? writes.begin() + static_cast<std::ptrdiff_t>(guess)
                             : std::ranges::lower_bound(writes, value, {}, [&](Id w) { return values_[w]; });
    if (at == writes.end() || values_[*at] != value) return found("unwritten-read", key, {txn}), none;
    has_failed(*at) ? found("G1a", key, {txn}) : void(index_.committed[index_.writer(*at)] = true);
    return *at;
  }

  void refuse_duplicates(const Stray& read) {
    std::vector<Token> elements = elements_in(read.elements);
    std::ranges::sort(elements);
    if (std::ranges::adjacent_find(elements) != elements.end())
      found("duplicate-elements", read.key, {read.txn}, "read-uncommitted");
  }

  void order_list(Id id) {
    Index::Key& key = index_.keys[id];
    notes_[id].first_listed = static_cast<Id>(index_.listed.size());
    key.last_known = index_.beginning(id);
    bool is_odd = false;
    Id previous = key.last_known;
    for (std::string_view elements = key.longest; !elements.empty();) {
      const Id write = index_.listed.emplace_back(observed(key.longest_reader, id, take_number(elements)));
      if (is_odd |= write == none; is_odd) continue;
      const Id version = index_.writes[write].version;
      const bool begins = own_before_[write] == none;
      is_odd =
          begins ? previous != key.last_known || index_.writes[version].before != none : own_before_[write] != previous;
      if (is_odd) found("split-appends", id, {key.longest_reader});
      if (!is_odd && begins) link(std::exchange(key.last_known, version), version);
      previous = write;
    }
    if (is_odd) refuse_duplicates({key.longest_reader, id, key.longest});
  }

  void order_lists() {
    index_.listed.reserve(seen_.empty() ? values_.size() : 0);
    for (Id key = 0; key < index_.keys.size(); ++key) order_list(key);
    for (const Stray& stray : strays_) {
      refuse_duplicates(stray);
      for (const Token element : elements_in(stray.elements)) observed(stray.txn, stray.key, element);
    }
  }

  void link(Id before, Id after) {
    index_.writes[before].after = after;
    index_.writes[after].before = before;
  }

  void resolve(Id r) {
    Index::Read& read = index_.reads[r];
    const Id key = std::exchange(read.next, none), what = std::exchange(read.version, index_.beginning(key));
    Notes& notes = notes_[key];
    if (notes.has_forked) return;
    if (what != 0) {
      const Id write = index_.keys[key].is_list ? index_.listed[notes.first_listed + what - 1]
                                                : observed(read.txn, key, seen_[what - 1]);
      if (write == none) return;
      if (index_.writer(write) == read.txn) return found("future-read", key, {read.txn});
      if (index_.writes[write].version != write) return found("G1b", key, {read.txn});
      read.version = write;
    }
    if (notes.last_read != none && notes.last_read >= index_.transactions[read.txn].first_read &&
        index_.reads[notes.last_read].version != read.version)
      found("non-repeatable-read", key, {read.txn}, "read-atomic");
    notes.last_read = r;
    read.next = std::exchange(index_.writes[read.version].first_read, r);
  }

  void resolve_reads() {
    std::vector<Id> replacer = std::move(own_before_);  // by version: who has read it and written its key
    replacer.assign(index_.writes.size(), none);
    for (Id txn = 0; txn < index_.size(); ++txn) {
      const Id first = index_.transactions[txn].first_read;
      for (Id r = first; r < index_.transactions[txn + 1].first_read; ++r) resolve(r);
      index_.versions_of(txn, [&](Id version) {
        const Id key = index_.writes[version].key, r = notes_[key].last_read;
        if (r == none || r < first) return;
        const Id replaced = index_.reads[r].version;
        if (replacer[replaced] != none)
          return found("lost-update", key, {replacer[replaced], txn}, "snapshot-isolation");
        replacer[replaced] = txn;
        if (!index_.keys[key].is_list) link(replaced, version);
      });
    }
    for (Index::Key& key : index_.keys) {
      while (index_.writes[key.last_known].after != none) key.last_known = index_.writes[key.last_known].after;
    }
  }

  void order_in_time() {
    const History& history = reader_.history();
    index_.completions = std::move(sorted_);
    index_.completions.clear();
    TokenNumbers clients;
    std::vector<Id> last_of_client;
    Id invoked = 0;
    for (EventIndex event = 0; event < history.size(); ++event) {
      const EventType type = history.type(event);
      const Process process = history.process(event);
      if (type > EventType::ok || process < 0) continue;
      const Id client = clients(static_cast<Token>(process));
      if (client == last_of_client.size()) last_of_client.push_back(none);
      if (type == EventType::ok) {
        index_.completions.push_back(last_of_client[client] = history.operation_of(event));
      } else {
        index_.transactions[invoked].earlier = last_of_client[client];
        index_.transactions[invoked++].completed_before = static_cast<Id>(index_.completions.size());
      }
    }
  }

  const StepReader& reader_;
  Index index_;
  std::optional<Error> error_;
  TokenNumbers key_numbers_;
  std::vector<Notes> notes_;
  std::vector<Token> values_;   // by write
  std::vector<Id> own_before_;  // by write: the one before it of the same transaction and key
  std::vector<Token> seen_;     // by reads of registers
  std::vector<Id> sorted_;
  std::vector<Stray> strays_;
};

}  // namespace

Result<Index> make_index(const StepReader& reader) { return Indexer(reader).run(); }

}  // namespace faultline::txn
