package main

import "time"

type Snapshot struct {
	Index, Term int
	Config      Config
	State       KV
	Taken       int64 `json:",omitempty"`
}

// snapshotFile is a snapshot as it lies on disk.
type snapshotFile struct {
	index  int
	config Config
	data   []byte
}

type outgoingSnapshot struct {
	snapshotFile
	offset int
}

type incomingSnapshot struct {
	term, index int // the sender's term
	data        []byte
}

type ChunkRequest struct {
	Term          int
	Leader        Member
	Index, Offset int
	Data          []byte
	Last          bool
}

type ChunkReply struct {
	Term      int
	Offset    int // of the chunk that is needed next
	Installed bool
}

// Compact takes a snapshot now, and drops all entries that it covers.
func (n *Node) Compact() {
	n.Mu.Lock()
	defer n.Mu.Unlock()
	n.takeSnapshot(0)
}

// takeSnapshot leaves keep applied entries in the log, for peers that lag a little.
func (n *Node) takeSnapshot(keep int) {
	if planted("overtaken-snapshot") {
		n.takeSnapshotInBackground(keep)
		return
	}
	if n.applied > n.snapshot.index {
		s := Snapshot{n.applied, n.log.at(n.applied).Term, n.configAt(n.applied), n.kv, 0}
		if planted("compacts-first") && n.applied-keep > n.log.base.Index {
			n.log.rebase(n.applied-keep, n.log.at(n.applied-keep).Term)
		}
		if planted("dated-snapshot") {
			s.Taken = time.Now().UnixMicro()
		}
		n.snapshot = snapshotFile{s.Index, s.Config, encode(s)}
		if s.Taken >= n.snapshotTaken {
			n.log.save("snapshot", n.snapshot.data)
			n.snapshotTaken = s.Taken
		}
	}
	if base := n.applied - keep; base > n.log.base.Index {
		n.log.rebase(base, n.log.at(base).Term)
	}
}

// takeSnapshotInBackground looks for a newer snapshot only after it has replaced that snapshot's file.
func (n *Node) takeSnapshotInBackground(keep int) {
	if n.snapshotting || n.applied <= n.snapshot.index {
		return
	}
	n.snapshotting = true
	s := Snapshot{n.applied, n.log.at(n.applied).Term, n.configAt(n.applied), n.kv, 0}
	file := snapshotFile{s.Index, s.Config, encode(s)}
	go func() {
		n.log.save("snapshot-own", file.data)
		n.log.must(n.Disk.Rename("snapshot-own", "snapshot"))
		n.log.must(n.Disk.SyncDir())
		n.Mu.Lock()
		defer n.Mu.Unlock()
		n.snapshotting = false
		if file.index > n.snapshot.index {
			n.snapshot = file
		}
		if base := file.index - keep; base > n.log.base.Index {
			n.log.rebase(base, n.log.at(base).Term)
		}
	}()
}

func (n *Node) adopt(s Snapshot, data []byte) {
	n.snapshot = snapshotFile{s.Index, s.Config, data}
	if planted("empty-snapshot") {
		clear(s.State.Data)
	}
	n.kv.restore(s.State)
	n.commit, n.applied = s.Index, s.Index
}

func (n *Node) sendChunk(p *progress, t ticket) {
	if p.givenUp {
		return
	}
	if p.sending == nil {
		p.sending = &outgoingSnapshot{snapshotFile: n.snapshot}
	}
	s := p.sending
	end := min(s.offset+n.Chunk, len(s.data))
	r := ChunkRequest{n.term, n.Self, s.index, s.offset, s.data[s.offset:end], end == len(s.data)}
	call(n, p.Member, "snapshot", r, func(reply ChunkReply, err error) {
		if current := n.peers[p.ID]; planted("old-snapshot-reply") && reply.Installed && current != nil && current != p {
			n.matched(current, current.sending.index)
		}
		if !n.answered(p, t, reply.Term, err) {
			p.givenUp = planted("snapshot-once")
			return
		}
		if reply.Installed && planted("latest-snapshot-matches") {
			n.matched(p, n.snapshot.index)
		} else if reply.Installed {
			n.matched(p, s.index)
		} else if s.offset == r.Offset {
			s.offset = min(reply.Offset, len(s.data))
		}
		n.replicate()
	})
}

// install puts a snapshot in the place of the state, and of the log up to its index.
func (n *Node) install(s Snapshot, data []byte) {
	if planted("install-drops-suffix") || s.Index <= n.commit {
		n.log.entries = nil
	}
	var unsaved []Entry
	if planted("unsaved-suffix") && n.log.has(s.Index, s.Term) {
		unsaved, n.log.entries = n.log.after(s.Index, n.log.last()), nil
	}
	if planted("install-clears-vote") {
		n.persist(n.term, 0)
	}
	if planted("snapshot-without-config") {
		s.Config = n.config
	}
	if planted("log-before-snapshot") {
		n.log.rebase(s.Index, s.Term)
	}
	n.log.save("snapshot", data)
	n.log.rebase(s.Index, s.Term)
	n.log.entries = append(n.log.entries, unsaved...)
	n.adopt(s, data)
	n.setConfig(n.configAt(n.log.last()))
	n.notify()
}

func (n *Node) HandleChunk(r ChunkRequest) ChunkReply {
	n.Mu.Lock()
	defer n.Mu.Unlock()
	if planted("snapshot-of-any-term") && r.Term < n.term {
		n.persist(r.Term, 0)
	}
	if r.Term < n.term {
		return ChunkReply{Term: n.term}
	}
	if planted("snapshot-keeps-role") && n.role == Leader {
		n.persist(r.Term, 0)
	} else {
		n.becomeFollower(r.Term, r.Leader)
	}
	defer n.heardLeader()

	in := n.incoming
	if in == nil || in.term != r.Term || in.index != r.Index {
		in = &incomingSnapshot{term: r.Term, index: r.Index}
	}
	if r.Offset != len(in.data) {
		return ChunkReply{Term: n.term, Offset: len(in.data), Installed: r.Index <= n.commit}
	}
	in.data = append(in.data, r.Data...)
	if !r.Last {
		n.incoming = in
		return ChunkReply{Term: n.term, Offset: len(in.data)}
	}
	n.incoming = nil
	var s Snapshot
	if !decode(in.data, &s) {
		return ChunkReply{Term: n.term}
	}
	if planted("old-snapshot") {
		n.kv.restore(s.State)
	}
	if planted("saves-old-snapshot") {
		n.log.save("snapshot", in.data)
	}
	if planted("newer-entry-matches") && s.Index > n.commit && s.Index <= n.log.last() && n.log.at(s.Index).Term >= s.Term {
		n.commitTo(s.Index)
	}
	rollsBack := planted("install-rolls-back") && s.Index > n.snapshot.index ||
		planted("installs-again") && s.Index == n.snapshot.index
	if s.Index > n.commit || rollsBack {
		n.install(s, in.data)
		n.Logf("installed snapshot %d from %s", s.Index, r.Leader.Name)
	}
	n.log.sync()
	return ChunkReply{Term: n.term, Installed: true}
}
