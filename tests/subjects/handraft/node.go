package main

import (
	"context"
	"fmt"
	"math/rand/v2"
	"sync"
	"time"
)

var (
	electionMin    = 150 * time.Millisecond
	electionMax    = 300 * time.Millisecond
	heartbeat      = 50 * time.Millisecond
	quorumInterval = 400 * time.Millisecond
	rpcTimeout     = time.Second
	attemptTimeout = 700 * time.Millisecond
	requestTimeout = 1500 * time.Millisecond
)

func slowDown(factor int) {
	for _, d := range []*time.Duration{
		&electionMin, &electionMax, &heartbeat, &quorumInterval, &rpcTimeout, &attemptTimeout, &requestTimeout,
	} {
		*d *= time.Duration(factor)
	}
}

type Role string

const (
	Follower  Role = "follower"
	Candidate Role = "candidate"
	Leader    Role = "leader"
)

// Transport sends one request to a member, and decodes its reply.
type Transport interface {
	Call(ctx context.Context, to Member, method string, request, reply any) error
}

type Options struct {
	Self          Member
	Bootstrap     []Member // the first configuration, used only on an empty disk
	SnapshotEvery int
	Batch         int
	Chunk         int
	PreVote       bool
	LeaderOnly    bool // followers refuse clients
	OneInFlight   bool // entries are sent again only after their request has failed
	NoOp          bool // a new leader writes an empty entry at once, and not only when it needs a commit of its term
	BareHeartbeat bool // heartbeats are requests of their own, with a commit index and no position
	ReadFirst     bool // the leader confirms that it leads before it changes the members
	SaveCommit    bool // a restart does not forget the commit index
	SaveEvery     int  // entries between needless renames, which are no snapshots

	Disk Disk
	Net  Transport
	Mu   sync.Locker
	Logf func(format string, args ...any)
	Exit func(reason string) // does not return
}

// Node is one Raft server. Exported methods take the lock; the others expect it.
type Node struct {
	Options
	log     *Store
	changed chan struct{} // closed when something that await may wait for has happened

	term, vote int
	role       Role
	leader     Member
	reign      context.Context // ends when leader changes
	endReign   context.CancelFunc
	heard      time.Time // from the leader
	deadline   time.Time // of the election timer
	election   *election

	config          Config // the latest in the log
	commit, applied int
	kv              KV
	snapshot        snapshotFile
	incoming        *incomingSnapshot

	peers       map[int]*progress
	oldMatches  map[int]int // for the mistake kept-match
	round       int         // of leadership confirmations for reads
	quorumCheck time.Time

	snapshotTaken int64 // the time in its snapshot file
	snapshotting  bool  // for the mistake overtaken-snapshot
	transfer      *transfer
	flushing      bool
	waiters       map[int]*waiter

	idle []*session
}

func Start(o Options) *Node {
	n := &Node{Options: o, role: Follower, waiters: map[int]*waiter{}, oldMatches: map[int]int{}}
	n.log = &Store{disk: o.Disk, exit: o.Exit, fsyncing: make(chan struct{}, 1)}
	n.reign, n.endReign = context.WithCancel(context.Background())
	n.recover()
	n.resetTimer()
	n.Logf("started: term %d, snapshot %d, last index %d", n.term, n.snapshot.index, n.log.last())
	go func() {
		for {
			time.Sleep(n.Tick())
		}
	}()
	return n
}

func (n *Node) recover() {
	n.log.must(n.Disk.SyncDir()) // the last process may have died after a rename
	var hard hardState
	n.log.load("vote", &hard)
	n.term, n.vote = hard.Term, hard.Vote
	if planted("forgotten-vote") {
		n.vote = 0
	}

	var s Snapshot
	data := n.log.load("snapshot", &s)
	hasRunBefore := data != nil
	if data == nil {
		s.Config.Members = n.Bootstrap
		data = encode(s)
		n.log.save("snapshot", data)
	}
	n.adopt(s, data)
	n.snapshotTaken = s.Taken

	if !planted("no-replay") {
		n.log.replay()
	}
	if n.log.base.Index > s.Index {
		n.Exit(fmt.Sprintf("the log begins after %d, but the snapshot ends at %d", n.log.base.Index, s.Index))
	}
	if planted("shifted-log") && s.Index > 0 && n.log.last() > s.Index {
		// The first entry behind the snapshot is taken for its last.
		rest := n.log.after(s.Index+1, n.log.last())
		n.log.base, n.log.entries = Entry{Index: s.Index, Term: s.Term}, nil
		for _, e := range rest {
			e.Index--
			n.log.put(e)
		}
	}
	// Writing the log anew drops a torn tail, and makes all that was read durable.
	if !planted("torn-tail") && !planted("leader-torn-tail") || !n.log.reopen(s.Index) {
		n.log.rebase(s.Index, s.Term)
	}
	n.config = n.configAt(n.log.last())
	if planted("restarted-joiner-leads") && hasRunBefore && len(n.config.Members) == 0 {
		n.config.Members = []Member{n.Self}
	}
	if planted("half-joined-exits") && s.Index > 0 && n.config.find(n.Self.ID) < 0 {
		n.Exit("this node is not in the configuration of its own data")
	}
	var commit int
	n.log.load("commit", &commit)
	n.Mu.Lock()
	defer n.Mu.Unlock()
	n.commitTo(min(commit, n.log.last()))
	for index := n.applied + 1; planted("applies-at-start") && index <= n.log.last(); index++ {
		if c := n.log.at(index).Command; c != nil {
			n.kv.apply(c)
		}
	}
}

// Tick runs the timers, and returns how long they can rest.
func (n *Node) Tick() time.Duration {
	n.Mu.Lock()
	defer n.Mu.Unlock()
	if n.role == Leader {
		n.tickLeader()
		return heartbeat / 3
	}
	if !time.Now().Before(n.deadline) {
		n.campaign(n.PreVote)
	}
	return min(heartbeat, time.Until(n.deadline))
}

func (n *Node) resetTimer() {
	n.deadline = time.Now().Add(electionMin + rand.N(electionMax-electionMin))
	if planted("wall-timer") {
		n.deadline = n.deadline.Round(0) // That strips the monotonic reading.
	}
}

func (n *Node) persist(term, vote int) {
	if term != n.term || vote != n.vote {
		if planted("unwritten-vote") {
			_ = n.log.trySave("vote", encode(hardState{term, vote}))
		} else {
			n.log.save("vote", encode(hardState{term, vote}))
		}
		n.term, n.vote = term, vote
	}
}

func (n *Node) notify() {
	if n.changed != nil {
		close(n.changed)
		n.changed = nil
	}
}

// await gives up the lock until ready holds or ctx ends.
func (n *Node) await(ctx context.Context, ready func() bool) bool {
	for !ready() {
		if ctx.Err() != nil {
			return false
		}
		if n.changed == nil {
			n.changed = make(chan struct{})
		}
		changed := n.changed
		n.Mu.Unlock()
		select {
		case <-changed:
		case <-ctx.Done():
		}
		n.Mu.Lock()
	}
	return true
}

// call sends a request in the background, and runs then under the lock.
func call[Reply any](n *Node, to Member, method string, request any, then func(Reply, error)) {
	go func() {
		ctx, cancel := context.WithTimeout(context.Background(), rpcTimeout)
		defer cancel()
		var reply Reply
		err := n.Net.Call(ctx, to, method, request, &reply)
		n.Mu.Lock()
		defer n.Mu.Unlock()
		then(reply, err)
	}()
}

func (n *Node) setLeader(m Member) {
	if m.ID != n.leader.ID {
		n.leader = m
		n.endReign()
		n.reign, n.endReign = context.WithCancel(context.Background())
		n.notify()
	}
}

func (n *Node) becomeFollower(term int, leader Member) {
	if term > n.term {
		n.persist(term, 0)
	}
	if planted("cleared-vote") {
		n.persist(term, 0)
	}
	if planted("false-refusal") && n.role == Leader {
		for _, w := range n.waiters {
			w.outcome = NotDone
		}
	}
	if n.role == Leader {
		n.Logf("now follower in term %d", term)
		n.resetTimer()
	}
	n.role, n.election, n.peers = Follower, nil, nil
	if !planted("kept-transfer") {
		n.transfer = nil
	}
	n.setLeader(leader)
}

func (n *Node) commitTo(index int) {
	if index <= n.commit {
		return
	}
	n.commit = index
	if n.SaveCommit {
		n.log.save("commit", encode(index))
	}
	n.applyCommitted()
}

func (n *Node) applyCommitted() {
	for first := n.applied; n.applied < n.commit; {
		if n.applied-first == 8 && planted("read-during-apply") {
			// The rest of a backlog follows later, which would be correct if reads waited for it.
			time.AfterFunc(5*time.Millisecond, func() {
				n.Mu.Lock()
				defer n.Mu.Unlock()
				n.applyCommitted()
			})
			break
		}
		n.applied++
		if n.SaveEvery > 0 && n.applied%n.SaveEvery == 0 {
			n.log.save("vote", encode(hardState{n.term, n.vote}))
		}
		e, outcome := n.log.at(n.applied), Done
		if e.Command != nil && (!planted("skipped-entries") || n.role == Leader || n.applied == n.commit) {
			outcome = n.kv.apply(e.Command)
		}
		if w := n.waiters[e.Index]; w != nil {
			trustsIndex := planted("wrong-waiter") || planted("old-waiter") && e.Term == n.term && n.role == Leader
			if w.term != e.Term && !trustsIndex {
				outcome = NotDone
			}
			w.outcome = outcome
		}
	}
	n.notify()
	if n.applied-n.snapshot.index >= n.SnapshotEvery {
		n.takeSnapshot(n.SnapshotEvery / 4)
	}
}

type Status struct {
	Role      Role              `json:"role"`
	Term      int               `json:"term"`
	Leader    string            `json:"leader"`
	Commit    int               `json:"commit"`
	Applied   int               `json:"applied"`
	Last      int               `json:"last"`
	Digest    string            `json:"digest"`
	Members   []string          `json:"members"`
	Compacted int               `json:"compacted"`
	Name      string            `json:"name"`
	Voters    []string          `json:"voters"`
	Peers     map[string]string `json:"peers"`
}

func (n *Node) Status() Status {
	n.Mu.Lock()
	defer n.Mu.Unlock()
	voters, peers := []string{}, map[string]string{}
	for _, m := range n.config.Members {
		peers[m.Name] = m.Addr
		if !m.Learner {
			voters = append(voters, m.Name)
		}
	}
	return Status{n.role, n.term, n.leader.Name, n.commit, n.applied, n.log.last(),
		fmt.Sprintf("%016x", n.kv.digest), n.config.names(), n.log.base.Index, n.Self.Name, voters, peers}
}
