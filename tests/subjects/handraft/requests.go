package main

import (
	"context"
	"fmt"
	"math/rand/v2"
	"time"
)

// A LeaderRequest is a write, a change of members, or, if empty, asks for a read index.
type LeaderRequest struct {
	Command *Command `json:",omitempty"`
	Change  *Change  `json:",omitempty"`
}

type LeaderReply struct {
	Outcome Outcome
	Index   int `json:",omitempty"`
}

type waiter struct {
	term    int
	outcome Outcome
}

type session struct {
	id  string
	seq int
}

func (n *Node) Write(c Command) Outcome {
	ctx, cancel := context.WithTimeout(context.Background(), requestTimeout)
	defer cancel()
	n.Mu.Lock()
	defer n.Mu.Unlock()
	if outcome, isDecided := n.decideOutsideLog(ctx, &c); isDecided {
		return outcome
	}
	if c.Session != "" {
		return n.askLeader(ctx, LeaderRequest{Command: &c}).Outcome
	}
	if len(n.idle) == 0 {
		n.idle = append(n.idle, &session{id: fmt.Sprintf("%x", rand.Uint64())})
	}
	s := n.idle[len(n.idle)-1]
	n.idle = n.idle[:len(n.idle)-1]
	s.seq++
	c.Session, c.Seq = s.id, s.seq
	reply := n.askLeader(ctx, LeaderRequest{Command: &c})
	n.idle = append(n.idle, s)
	return reply.Outcome
}

// decideOutsideLog has the mistakes in which a write reads its key before it has an entry. The local ones read any state,
// and the unlogged ones a current state that may change before their entry is applied.
func (n *Node) decideOutsideLog(ctx context.Context, c *Command) (outcome Outcome, isDecided bool) {
	isUnlogged := planted("unlogged-" + c.Op)
	if !isUnlogged && !planted("local-"+c.Op) || n.LeaderOnly && n.role != Leader {
		return "", false
	}
	if isUnlogged {
		reply := n.askLeader(ctx, LeaderRequest{})
		if reply.Outcome != Done || !n.await(ctx, func() bool { return n.applied >= reply.Index }) {
			return NotDone, true
		}
	}
	switch old, found := n.kv.Data[c.Key]; {
	case c.Op == "cas" && old != c.Expect:
		return Refused, true
	case c.Op == "delete" && !found:
		return Done, true
	case c.Op == "cas" && isUnlogged:
		c.Op = "put"
	case c.Op == "append":
		c.Op, c.Value = "put", old+c.Value
	}
	return "", false
}

func (n *Node) Read(key string) (value string, found bool, outcome Outcome) {
	ctx, cancel := context.WithTimeout(context.Background(), requestTimeout)
	defer cancel()
	n.Mu.Lock()
	defer n.Mu.Unlock()
	if planted("local-reads") {
		value, found = n.kv.Data[key]
		return value, found, Done
	}
	reply := n.askLeader(ctx, LeaderRequest{})
	skipsApply := planted("unapplied-read") || planted("read-during-apply") && n.role == Leader
	if reply.Outcome != Done || !n.await(ctx, func() bool { return n.applied >= reply.Index || skipsApply }) {
		return "", false, NotDone
	}
	value, found = n.kv.Data[key]
	return value, found, Done
}

func (n *Node) ChangeMembers(c Change) Outcome {
	ctx, cancel := context.WithTimeout(context.Background(), requestTimeout)
	defer cancel()
	n.Mu.Lock()
	defer n.Mu.Unlock()
	return n.askLeader(ctx, LeaderRequest{Change: &c}).Outcome
}

// askLeader tries whoever leads, until there is an answer or ctx ends.
func (n *Node) askLeader(ctx context.Context, r LeaderRequest) LeaderReply {
	failure := NotDone
	if n.LeaderOnly && r.Change == nil {
		return n.serve(ctx, r)
	}
	for ctx.Err() == nil && n.await(ctx, func() bool { return n.leader.ID != 0 }) {
		reign := n.reign
		switch reply := n.attempt(ctx, r); reply.Outcome {
		case Done, Refused:
			return reply
		case NotDone:
			if planted("false-refusal") {
				return reply
			}
		case Unknown:
			failure = Unknown
		}
		pause, cancel := context.WithTimeout(ctx, 30*time.Millisecond)
		n.await(pause, func() bool { return n.reign != reign })
		cancel()
	}
	return LeaderReply{Outcome: failure}
}

func (n *Node) attempt(ctx context.Context, r LeaderRequest) (reply LeaderReply) {
	ctx, cancel := context.WithTimeout(ctx, attemptTimeout)
	defer cancel()
	if n.role == Leader {
		return n.serve(ctx, r)
	}
	defer context.AfterFunc(n.reign, cancel)()
	leader := n.leader
	n.Mu.Unlock()
	err := n.Net.Call(ctx, leader, "forward", r, &reply)
	n.Mu.Lock()
	if err != nil {
		return LeaderReply{Outcome: Unknown}
	}
	return reply
}

func (n *Node) HandleForward(r LeaderRequest) LeaderReply {
	ctx, cancel := context.WithTimeout(context.Background(), attemptTimeout)
	defer cancel()
	n.Mu.Lock()
	defer n.Mu.Unlock()
	return n.serve(ctx, r)
}

func (n *Node) serve(ctx context.Context, r LeaderRequest) LeaderReply {
	switch {
	case n.role != Leader:
		return LeaderReply{Outcome: NotDone}
	case r.Command != nil:
		if planted("latest-stamp-wins") {
			r.Command.Stamp = time.Now().UnixMicro()
		}
		if last := n.kv.Sessions[r.Command.Session]; last.Seq == r.Command.Seq && planted("duplicates-at-proposal") {
			return LeaderReply{Outcome: last.Outcome}
		}
		return LeaderReply{Outcome: n.propose(ctx, Entry{Command: r.Command})}
	case r.Change != nil:
		return LeaderReply{Outcome: n.changeMembers(ctx, *r.Change)}
	}
	return n.readIndex(ctx)
}

func (n *Node) propose(ctx context.Context, e Entry) Outcome {
	if n.transfer != nil {
		return NotDone
	}
	index, w := n.appendEntry(e), &waiter{n.term, Unknown}
	if c := e.Command; planted("same-value") && c != nil && c.Op == "put" && n.kv.Data[c.Key] == c.Value {
		return Done
	}
	if planted("early-answer") {
		return Done
	}
	if earlier := n.waiters[index]; earlier != nil && planted("old-waiter") {
		w = earlier
	}
	n.waiters[index] = w
	n.await(ctx, func() bool { return n.applied >= index || w.outcome == NotDone })
	if planted("swept-waiter") && w.outcome == Unknown && n.applied >= index {
		// A snapshot has covered its entry. The waiters that are left at the next one count as done.
		installed := n.snapshot.index
		if n.await(ctx, func() bool { return n.snapshot.index > installed }) {
			w.outcome = Done
		}
	}
	if n.waiters[index] == w {
		delete(n.waiters, index)
	}
	return w.outcome
}

func (n *Node) readIndex(ctx context.Context) LeaderReply {
	term := n.term
	deposed := func() bool { return n.role != Leader || n.term != term }
	leadsUntil := func(ready func() bool) bool {
		return n.await(ctx, func() bool { return deposed() || ready() }) && !deposed()
	}
	established := func() bool {
		return n.log.has(n.commit, term) || planted("early-read")
	}
	if !established() {
		n.needOwnEntry()
		if planted("read-during-apply") {
			return LeaderReply{Outcome: NotDone}
		}
	}
	if !leadsUntil(established) {
		return LeaderReply{Outcome: NotDone}
	}
	leased := func(id int) bool { return id == n.Self.ID || time.Since(n.peers[id].answeredAt) < electionMin }
	hasLease := planted("eager-vote") || planted("wall-lease") || planted("unpromised-lease")
	if planted("unconfirmed-read") || hasLease && n.config.majority(leased) {
		return LeaderReply{Done, n.commit}
	}
	n.round++
	index, round := n.commit, n.round
	n.replicate()
	confirmed := func() bool {
		return n.config.majority(func(id int) bool { return id == n.Self.ID || n.peers[id].ackedRound >= round })
	}
	if !leadsUntil(confirmed) {
		return LeaderReply{Outcome: NotDone}
	}
	return LeaderReply{Done, index}
}
