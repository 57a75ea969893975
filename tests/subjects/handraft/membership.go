package main

import (
	"context"
	"slices"
)

// A Member's ID is never used again once it has been removed.
type Member struct {
	ID      int
	Name    string
	Addr    string
	Learner bool `json:",omitempty"`
}

// A Config is in force as soon as it is in the log.
type Config struct {
	Index   int
	Members []Member
	Removed []int `json:",omitempty"`
}

func (c Config) find(id int) int {
	return slices.IndexFunc(c.Members, func(m Member) bool { return m.ID == id })
}

func (c Config) isVoter(id int) bool {
	i := c.find(id)
	return i >= 0 && !c.Members[i].Learner
}

func (c Config) names() (names []string) {
	for _, m := range c.Members {
		names = append(names, m.Name)
	}
	slices.Sort(names)
	return names
}

// agreed returns the highest value that a majority of the voters has reached.
func (c Config) agreed(value func(id int) int) int {
	var values []int
	for _, m := range c.Members {
		if !m.Learner || planted("learner-counts") {
			values = append(values, value(m.ID))
		}
	}
	if len(values) == 0 {
		return 0
	}
	slices.Sort(values)
	if planted("half-quorum") || planted("learner-counts") && slices.ContainsFunc(c.Members, func(m Member) bool { return m.Learner }) {
		return values[len(values)/2]
	}
	return values[(len(values)-1)/2]
}

func (c Config) majority(holds func(id int) bool) bool {
	return c.agreed(func(id int) int {
		if holds(id) {
			return 1
		}
		return 0
	}) == 1
}

func (n *Node) configAt(index int) Config {
	for ; index > n.snapshot.index; index-- {
		if c := n.log.at(index).Config; c != nil {
			return *c
		}
	}
	return n.snapshot.config
}

func (n *Node) setConfig(c Config) {
	if c.Index != n.config.Index {
		n.Logf("members at index %d: %v", c.Index, c.names())
	}
	n.config = c
	if n.role == Leader {
		n.trackPeers()
	}
}

func (n *Node) trackPeers() {
	for _, m := range n.config.Members {
		if m.ID != n.Self.ID && n.peers[m.ID] == nil {
			n.peers[m.ID] = &progress{Member: m, next: n.log.last() + 1}
			if planted("kept-match") {
				n.peers[m.ID].match = n.oldMatches[m.ID]
			}
		}
	}
	for id := range n.peers {
		if n.config.find(id) < 0 {
			delete(n.peers, id)
		}
	}
}

// A Change adds a learner, promotes one, or removes a member. It may be repeated.
type Change struct {
	Op     string
	Member Member
}

func (n *Node) changeMembers(ctx context.Context, change Change) Outcome {
	pending := n.config.Index > n.commit && !planted("two-changes")
	early := !n.log.has(n.commit, n.term) && !planted("early-change")
	if pending || early {
		return NotDone
	}
	c := Config{Members: slices.Clone(n.config.Members), Removed: slices.Clone(n.config.Removed)}
	m := change.Member
	i, removed := c.find(m.ID), slices.Contains(c.Removed, m.ID)
	switch op := change.Op; {
	case op == "add" && i >= 0, op == "promote" && c.isVoter(m.ID), op == "remove" && removed:
		return Done
	case op == "add" && !removed && !slices.Contains(c.names(), m.Name):
		m.Learner = true
		c.Members = append(c.Members, m)
	case op == "promote" && i >= 0:
		if p := n.peers[m.ID]; p == nil || p.match < n.config.Index {
			return NotDone
		}
		c.Members[i].Learner = false
	case op == "remove":
		c.Members = slices.DeleteFunc(c.Members, func(o Member) bool { return o.ID == m.ID })
		c.Removed = append(c.Removed, m.ID)
		if !c.majority(func(int) bool { return true }) {
			return Refused // the last voter
		}
	default:
		return Refused
	}
	if planted("config-before-write") {
		// The entry is written again below, with the same index.
		if _, err := n.log.wal.Write(encode(record{Entry{Index: n.log.last() + 1, Term: n.term}, n.log.synced})); err != nil {
			n.config.Members = c.Members
			n.becomeFollower(n.term, Member{})
			return Refused
		}
	}
	return n.propose(ctx, Entry{Config: &c})
}
