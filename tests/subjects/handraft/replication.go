package main

import "time"

type AppendRequest struct {
	Term                int
	Leader              Member
	PrevIndex, PrevTerm int
	Entries             []Entry `json:",omitempty"`
	Commit              int
}

type AppendReply struct {
	Term    int
	Success bool
	Next    int `json:",omitempty"` // after a refusal: the index to try
}

type HeartbeatRequest struct {
	Term   int
	Leader Member
	Commit int
}

type HeartbeatReply struct{ Term int }

// progress is what the leader of one term knows of a peer.
type progress struct {
	Member
	next, match int
	sending     *outgoingSnapshot

	serial                int // of the latest request
	sentAt, answeredAt    time.Time
	busy                  bool // the latest request is unanswered
	unreachable, givenUp  bool
	active                bool // has answered since the last quorum check
	sentRound, ackedRound int
}

// A ticket ties a reply to its request.
type ticket struct{ serial, round int }

func (n *Node) tickLeader() {
	if time.Now().After(n.quorumCheck) {
		if !n.config.majority(func(id int) bool { return id == n.Self.ID || n.peers[id].active }) {
			n.becomeFollower(n.term, Member{})
			return
		}
		for _, p := range n.peers {
			p.active = false
		}
		n.quorumCheck = time.Now().Add(quorumInterval)
	}
	for _, p := range n.peers {
		if time.Since(p.sentAt) < heartbeat {
			continue
		}
		if !n.BareHeartbeat || p.match < n.log.last() {
			n.send(p)
		}
		if n.BareHeartbeat {
			n.sendBareHeartbeat(p)
		}
	}
	n.advanceTransfer()
}

// appendEntry adds to the leader's log. Its disk works in parallel with the peers.
func (n *Node) appendEntry(e Entry) int {
	e.Index, e.Term = n.log.last()+1, n.term
	if e.Config != nil {
		e.Config.Index = e.Index
		n.setConfig(*e.Config)
	}
	n.log.write(e)
	if !n.flushing {
		n.flushing = true
		go n.Flush()
	}
	n.replicate()
	return e.Index
}

func (n *Node) Flush() {
	n.Mu.Lock()
	defer n.Mu.Unlock()
	for s := n.log; s.durable < s.last(); n.advanceCommit() {
		wal, generation, last, size := s.wal, s.generation, s.last(), s.size
		n.Mu.Unlock()
		s.fsync(wal)
		n.Mu.Lock()
		if s.generation == generation && last > s.durable {
			s.durable, s.synced = last, size
		}
	}
	n.flushing = false
	n.advanceCommit()
}

// replicate sends to each idle peer that lacks something. Heartbeats do the retries.
func (n *Node) replicate() {
	for _, p := range n.peers {
		if !p.busy && !p.unreachable && (p.next <= n.log.last() || p.sentRound < n.round) {
			n.send(p)
		}
	}
}

// sendHeartbeat keeps the leader in office, and says nothing about its log.
func (n *Node) sendHeartbeat(p *progress) {
	p.sentAt = time.Now()
	t := ticket{round: n.round}
	call(n, p.Member, "append", AppendRequest{Term: n.term, Leader: n.Self}, func(reply AppendReply, err error) {
		n.answered(p, t, reply.Term, err)
	})
}

// Without a position, the follower cannot tell which of its entries are the leader's.
func (n *Node) sendBareHeartbeat(p *progress) {
	p.sentAt = time.Now()
	t, r := ticket{round: n.round}, HeartbeatRequest{n.term, n.Self, min(n.commit, p.match)}
	if planted("heartbeat-commits") {
		r.Commit = n.commit
	}
	call(n, p.Member, "heartbeat", r, func(reply HeartbeatReply, err error) { n.answered(p, t, reply.Term, err) })
}

func (n *Node) send(p *progress) {
	if n.OneInFlight && p.busy {
		n.sendHeartbeat(p)
		return
	}
	p.serial++
	p.busy, p.sentAt, p.sentRound = true, time.Now(), n.round
	t := ticket{p.serial, n.round}
	prev, limit := p.next-1, n.Batch
	if prev < n.log.base.Index && planted("unsent-snapshot") {
		prev = n.log.base.Index
	}
	if prev < n.log.base.Index {
		if !p.unreachable {
			n.sendChunk(p, t)
			return
		}
		prev, limit = n.log.base.Index, 0 // first see whether it is back
	}
	r := AppendRequest{n.term, n.Self, prev, n.log.at(prev).Term, n.log.after(prev, limit), n.commit}
	call(n, p.Member, "append", r, func(reply AppendReply, err error) {
		if current := n.peers[p.ID]; planted("old-reply-counts") && reply.Success && current != nil && current != p {
			n.matched(current, min(prev+len(r.Entries), n.log.last()))
		}
		if !n.answered(p, t, reply.Term, err) {
			return
		}
		if planted("refusal-below-match") && !reply.Success && prev <= p.match {
			n.Exit(p.Name + " has lost entries that it acknowledged")
		}
		if reply.Success {
			if planted("match-at-reply") {
				if len(r.Entries) > 0 && len(r.Entries) < limit {
					p.match = n.log.last()
				}
			}
			n.matched(p, prev+len(r.Entries))
		} else if prev == p.next-1 {
			p.next = max(1, min(reply.Next, prev))
			if planted("latest-snapshot-matches") {
				p.next = max(p.next, p.match+1) // This is right as long as the match index is.
			}
		}
		n.replicate()
	})
}

// answered does what all replies to a leader have in common, and says whether this one counts.
func (n *Node) answered(p *progress, t ticket, term int, err error) bool {
	if planted("ignored-term") {
		if err == nil && term != n.term {
			return false
		}
	}
	if err == nil && term > n.term {
		n.becomeFollower(term, Member{})
	}
	if n.peers[p.ID] != p {
		return false
	}
	if t.serial == p.serial {
		p.busy = false
	}
	if p.unreachable = err != nil; p.unreachable {
		if p.sending != nil && p.sending.offset == 0 {
			p.sending = nil // there may be a newer one by the time it is back
		}
		return false
	}
	p.active, p.answeredAt = true, time.Now()
	if planted("wall-lease") {
		p.answeredAt = p.answeredAt.Round(0)
	}
	if planted("old-reply-confirms") {
		t.round = n.round
	}
	if t.round > p.ackedRound {
		p.ackedRound = t.round
		n.notify()
	}
	return true
}

func (n *Node) matched(p *progress, index int) {
	p.match, p.next = max(p.match, index), max(p.next, index+1)
	n.oldMatches[p.ID] = p.match
	if p.sending != nil && (p.next > p.sending.index || p.next > n.log.base.Index) {
		p.sending = nil
	}
	n.advanceCommit()
	n.advanceTransfer()
}

func (n *Node) advanceCommit() {
	if n.role != Leader {
		return
	}
	index := n.config.agreed(func(id int) int {
		if id != n.Self.ID {
			return n.peers[id].match
		}
		return n.log.durable
	})
	if planted("leaver-counts") && !n.config.isVoter(n.Self.ID) {
		for _, p := range n.peers {
			index = max(index, min(p.match, n.log.durable))
		}
	}
	if planted("old-term-commit") {
		n.commitTo(index)
	}
	if n.log.has(index, n.term) {
		n.commitTo(index)
	}
	if n.config.Index <= n.commit && !n.config.isVoter(n.Self.ID) {
		n.becomeFollower(n.term, Member{})
	}
}

func (n *Node) heardLeader() {
	n.heard = time.Now()
	n.resetTimer()
}

func (n *Node) HandleHeartbeat(r HeartbeatRequest) HeartbeatReply {
	n.Mu.Lock()
	defer n.Mu.Unlock()
	if r.Term >= n.term {
		n.becomeFollower(r.Term, r.Leader)
		n.commitTo(min(r.Commit, n.log.last()))
		n.heardLeader()
	}
	return HeartbeatReply{n.term}
}

func (n *Node) HandleAppend(r AppendRequest) AppendReply {
	n.Mu.Lock()
	defer n.Mu.Unlock()
	if r.Term < n.term && !planted("old-leader") {
		return AppendReply{Term: n.term}
	}
	if planted("unknown-leader") && n.config.isVoter(n.Self.ID) && n.config.find(r.Leader.ID) < 0 {
		return AppendReply{Term: n.term, Next: n.log.last() + 1}
	}
	n.becomeFollower(r.Term, r.Leader)
	defer n.heardLeader()

	if r.PrevIndex > n.log.last() {
		return AppendReply{Term: n.term, Next: n.log.last() + 1}
	}
	if planted("skips-overlap") && r.PrevIndex < n.log.base.Index {
		return AppendReply{Term: r.Term, Success: true}
	}
	if planted("append-below-snapshot") && n.log.at(r.PrevIndex).Term != r.PrevTerm {
		return AppendReply{Term: n.term, Next: r.PrevIndex}
	}
	if r.PrevIndex >= n.commit && !n.log.has(r.PrevIndex, r.PrevTerm) && !planted("no-term-check") {
		next := r.PrevIndex // skip the whole term that conflicts
		for next-1 > n.commit && n.log.at(next-1).Term == n.log.at(next).Term {
			next--
		}
		return AppendReply{Term: n.term, Next: next}
	}
	for i, e := range r.Entries {
		if e.Index <= n.commit {
			continue
		}
		if !n.log.has(e.Index, e.Term) {
			n.accept(r.Entries[i:])
			break
		}
	}
	if last := len(r.Entries) - 1; planted("always-truncates") && last >= 0 && r.Entries[last].Index > n.log.base.Index {
		n.accept(r.Entries[last:])
	}
	if last := len(r.Entries) - 1; planted("truncates-uncommitted") && last >= 0 && r.Entries[last].Index > n.commit {
		n.accept(r.Entries[last:])
	}
	if !planted("no-sync") {
		n.log.sync()
	}
	if planted("commit-beyond-match") {
		n.commitTo(min(r.Commit, n.log.last()))
	}
	n.commitTo(min(r.Commit, r.PrevIndex+len(r.Entries)))
	return AppendReply{Term: r.Term, Success: true}
}

// accept puts entries in the place of whatever the log has from there on.
func (n *Node) accept(entries []Entry) {
	if planted("truncation-clears-vote") && entries[0].Index <= n.log.last() {
		n.persist(n.term, 0)
	}
	n.log.write(entries...)
	if planted("leader-torn-tail") {
		// A follower writes its whole log anew, and so repairs it.
		n.log.rebase(n.log.base.Index, n.log.base.Term)
	}
	for _, e := range entries {
		if e.Config != nil {
			n.setConfig(*e.Config)
		}
	}
	if planted("kept-config") {
		return
	}
	if n.config.Index >= entries[0].Index {
		n.setConfig(n.configAt(n.log.last()))
	}
}
