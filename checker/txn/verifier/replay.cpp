// That a level holds: a store that keeps all versions runs the transactions in the order of their commits.
#include <fmt/format.h>

#include <algorithm>
#include <map>
#include <set>

#include "causal_past.hpp"
#include "verify.hpp"

namespace faultline::txn::verifier {
namespace {

class Replay {
 public:
  Replay(const StepReader& reader, const Level& level, const LevelProof& proof, const VerifyOptions& options)
      : reader_(reader),
        history_(reader.history()),
        level_(level),
        proof_(proof),
        options_(options),
        is_isolated_(level.rule == Level::snapshot || level.rule == Level::serial) {}

  Objection run() {
    if (Objection wrong = place_all(); !wrong.empty()) return wrong;
    if (Objection wrong = check_timing(); !wrong.empty()) return wrong;
    if (level_.rule == Level::uncommitted) return check_lists();
    if (!is_isolated_ && level_.rule != Level::committed) accesses_.resize(proof_.order.size() + 1);
    for (Commit now = 1; now <= proof_.order.size(); ++now) {
      if (now % 1024 == 0 && options_.stop && options_.stop()) return Objection(out_of_time);
      if (const char* wrong = commit(now)) return fmt::format("T{} {}", txn_at(now), wrong);
    }
    if (level_.rule == Level::causal) return check_causality();
    return level_.rule > Level::serial ? check_guarantee() : "";
  }

 private:
  struct Version {
    Token content = 0;  // the value, or the bytes of the list so far
    Commit commit = 0;
    std::uint32_t before = none;  // in older_
  };
  struct Cell {
    Version newest;
    std::string list;
    std::uint32_t number = 0;
  };

  OperationIndex txn_at(Commit commit) const { return proof_.order[commit - 1]; }
  Process client_at(Commit commit) const { return history_.process(history_.invoked(txn_at(commit))); }
  Commit snapshot_of(Commit commit) const {
    return level_.rule == Level::snapshot ? proof_.snapshots[commit - 1] : commit - 1;
  }

  Objection place_all() {
    if (level_.rule == Level::snapshot && proof_.snapshots.size() != proof_.order.size())
      return "not every transaction has a snapshot";
    commits_.resize(history_.operation_count());
    Commit now = 0;
    for (const OperationIndex txn : proof_.order) {
      ++now;
      if (txn >= commits_.size() || commits_[txn] != 0 || reader_.outcome(txn) == Outcome::fail ||
          snapshot_of(now) >= now)
        return fmt::format("T{} is unknown, has failed, commits twice or before it begins", txn);
      commits_[txn] = now;
    }
    for (OperationIndex txn = 0; txn < commits_.size(); ++txn) {
      if (commits_[txn] == 0 && reader_.is_ok(txn)) return fmt::format("T{} succeeded and is missing", txn);
    }
    return {};
  }

  Objection check_timing() {
    if (level_.timing == Level::any) return {};
    std::unordered_map<Process, Commit> latest_of_client;
    Commit latest_of_all = 0;
    if (level_.rule == Level::causal) predecessors_.resize(proof_.order.size() + 1);
    for (EventIndex event = 0; event < history_.size(); ++event) {
      const OperationIndex txn = history_.operation_of(event);
      if (txn == none || commits_[txn] == 0) continue;
      Commit& latest = level_.timing == Level::strict ? latest_of_all : latest_of_client[history_.process(event)];
      if (history_.type(event) == EventType::ok) latest = std::max(latest, commits_[txn]);
      if (history_.type(event) != EventType::invoke) continue;
      if (snapshot_of(commits_[txn]) < latest)
        return fmt::format("T{} does not come after T{}, which had completed", txn, txn_at(latest));
      if (!predecessors_.empty()) predecessors_[commits_[txn]] = latest;
    }
    return {};
  }

  Objection check_lists() const {
    std::map<Token, std::string_view> longest;
    std::map<std::pair<Token, Token>, Commit> appended;
    for (OperationIndex txn = 0; txn < commits_.size(); ++txn) {
      for (const Step& step : steps_in(reader_.is_ok(txn) ? reader_.steps(txn) : "")) {
        if (step.kind == Step::append) appended[{step.key, step.value}] = commits_[txn];
        if (step.count == 0 || longest[step.key].starts_with(step.elements)) continue;
        const std::vector<Token> elements = elements_in(step.elements);
        if (std::set(elements.begin(), elements.end()).size() != elements.size())
          return fmt::format("T{} read an element twice", txn);
        if (step.elements.size() > longest[step.key].size()) longest[step.key] = step.elements;
      }
    }
    for (const auto& [key, elements] : longest) {
      Commit last = 0;
      for (const Token element : elements_in(elements)) {
        const auto writer = appended.find({key, element});
        if (writer != appended.end() && writer->second < std::exchange(last, writer->second))
          return fmt::format("a list shows T{} later", txn_at(last));
      }
    }
    return {};
  }

  bool shows(const Step& read, const Cell& cell, const Version& version) const {
    if (version.commit == 0) return read.form == Step::list ? read.count == 0 : reader_.saw_beginning(read);
    if (cell.list.empty()) return read.form == Step::one && read.value == version.content;
    return read.elements.size() == version.content && cell.list.starts_with(read.elements);
  }

  const char* write(const Step& step, Cell& cell, Commit now) {
    if (cell.newest.commit != now) {
      if (cell.newest.commit > snapshot_of(now)) return "writes what another has written since it began";
      if (level_.rule != Level::serial) {
        older_.push_back(cell.newest);
        cell.newest.before = static_cast<std::uint32_t>(older_.size() - 1);
        const bool is_beginning = older_.back().commit == 0;
        if (finds_by_content())
          by_content_[{cell.number, is_beginning ? of_beginning : older_.back().content}] = cell.newest.before;
      }
    }
    if (cell.newest.commit != 0 && cell.list.empty() != (step.kind == Step::write))
      return "mixes a list and a register";
    if (step.kind == Step::append) put_number(cell.list, step.value);
    cell.newest.commit = now;
    cell.newest.content = step.kind == Step::append ? cell.list.size() : step.value;
    return nullptr;
  }

  // At these levels a read may see any older version, and walking back to it would cost as much as it lags.
  bool finds_by_content() const { return !is_isolated_ && level_.rule != Level::atomic; }

  const Version* older_version_read(const Step& step, const Cell& cell) const {
    for (const Token content : {cell.list.empty() ? step.value : Token{step.elements.size()}, of_beginning}) {
      const auto found = by_content_.find({cell.number, content});
      if (found != by_content_.end() && shows(step, cell, older_[found->second])) return &older_[found->second];
    }
    return nullptr;
  }

  // Null: it cannot have read that.
  const Version* version_read(const Step& step, const Cell& cell, Commit now) {
    for (const Version* version = &cell.newest;; version = &older_[version->before]) {
      const bool is_due = version->commit == now || version->commit <= (is_isolated_ ? snapshot_of(now) : 0);
      if ((is_due || !is_isolated_) && shows(step, cell, *version)) return version;
      if (is_due) return nullptr;
      if (finds_by_content()) return older_version_read(step, cell);
      if (level_.rule == Level::atomic) missed_.insert(version->commit);
    }
  }

  const char* commit(Commit now) {
    const bool is_ok = reader_.is_ok(txn_at(now));
    for (std::string_view steps = reader_.steps(txn_at(now)); !steps.empty();) {
      const Step step = take_step(steps);
      const std::uint32_t number = cell_numbers_(step.key);
      Cell& cell = number < cells_.size() ? cells_[number] : cells_.emplace_back(Cell{.number = number});
      if (step.kind != Step::read) {
        if (const char* wrong = write(step, cell, now)) return wrong;
        if (!accesses_.empty()) accesses_[now].push_back({number, now});
      } else if (is_ok) {
        const Version* version = version_read(step, cell, now);
        if (version == nullptr) return "cannot read what it did";
        // Before its own elements it sees those of the writer before.
        if (!accesses_.empty() && version->commit == now && !cell.list.empty()) version = &older_[version->before];
        if (!accesses_.empty() && version->commit != now) accesses_[now].push_back({number, version->commit});
      }
    }
    return !missed_.empty() && knows_one_of(now, std::exchange(missed_, {}))
               ? "misses a write of a transaction that it knows of"
               : nullptr;
  }

  bool knows_one_of(Commit now, const std::set<Commit>& missed) const {
    if (std::ranges::any_of(accesses_[now], [&](const Access& access) { return missed.contains(access.version); }))
      return true;
    return level_.timing == Level::session && std::ranges::any_of(missed, [&](Commit at) {
             return reader_.is_ok(txn_at(at)) && client_at(at) == client_at(now);
           });
  }

  Objection check_causality() const {
    // A client's later transactions need not know an indeterminate one, so that is a session by itself.
    std::vector<Commit> sessions(predecessors_.size());
    for (Commit now = 1; now < sessions.size(); ++now)
      sessions[now] = predecessors_[now] != 0 && reader_.is_ok(txn_at(now)) ? sessions[predecessors_[now]] : now;
    const std::optional<Commit> wrong = first_causality_violation({accesses_, predecessors_, sessions}, options_.stop);
    if (!wrong) return Objection(out_of_time);
    return *wrong == 0 ? "" : fmt::format("T{} misses a write of a transaction that it knows of", txn_at(*wrong));
  }

  Objection check_guarantee() {
    const bool after_reads = level_.rule == Level::monotonic_reads || level_.rule == Level::writes_follow_reads;
    const bool of_reads = level_.rule == Level::monotonic_reads || level_.rule == Level::read_your_writes;
    std::map<std::pair<Process, std::uint32_t>, Commit> floors;
    for (const Commit commit : commits_) {
      for (const bool reads : {true, false}) {
        for (const Access& access : accesses_[commit]) {
          if (reads != (access.version != commit)) continue;
          Commit& floor = floors[{client_at(commit), access.cell}];
          const bool was_read_ahead = !reads && after_reads && access.version == floor;
          if (reads == of_reads && (access.version < floor || was_read_ahead))
            return fmt::format("T{} goes back behind T{}", txn_at(commit), txn_at(floor));
          if (reads == after_reads && reader_.is_ok(txn_at(commit))) floor = access.version;
        }
      }
    }
    return {};
  }

  const StepReader& reader_;
  const History& history_;
  const Level& level_;
  const LevelProof& proof_;
  const VerifyOptions& options_;
  const bool is_isolated_;
  std::vector<Commit> commits_;       // by transaction; 0: it does not commit
  std::vector<Commit> predecessors_;  // by commit: the one before of its client
  TokenNumbers cell_numbers_;
  std::vector<Cell> cells_;
  std::vector<Version> older_;
  static constexpr Token of_beginning = UINT64_MAX;
  std::map<std::pair<std::uint32_t, Token>, std::uint32_t> by_content_;  // places in older_, by cell and content
  std::vector<std::vector<Access>> accesses_;  // by commit, at the levels that ask who knows what
  std::set<Commit> missed_;                    // newer than what the transaction under way has read
};

}  // namespace

Objection replay(const StepReader& reader, const Level& level, const LevelProof& proof, const VerifyOptions& options) {
  return Replay(reader, level, proof, options).run();
}

}  // namespace faultline::txn::verifier
