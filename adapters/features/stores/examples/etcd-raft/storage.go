package main

// On disk are "wal", a sequence of records, and the "snapshot-INDEX" that those records name.
// A record holds the member's id, the hard state and some entries. Replacing "wal" puts a snapshot in force.

import (
	"bytes"
	"encoding/binary"
	"fmt"
	"hash/crc32"
	"io"
	"maps"
	"math"
	"os"
	"slices"
	"strings"
	"time"

	"go.etcd.io/raft/v3"
	pb "go.etcd.io/raft/v3/raftpb"
	"go.etcd.io/raft/v3/tracker"
	"google.golang.org/protobuf/proto"
)

var (
	log   = storage{raft.NewMemoryStorage()}
	wal   *os.File
	hard  = &pb.HardState{}
	saved uint64 // index of the snapshot on disk
)

// storage makes the snapshots for peers on demand, so that they name every member.
type storage struct{ *raft.MemoryStorage }

func (s storage) InitialState() (*pb.HardState, *pb.ConfState, error) { return hard, conf, nil }
func (s storage) Snapshot() (*pb.Snapshot, error) {
	if changing {
		return nil, raft.ErrSnapshotTemporarilyUnavailable
	}
	return capture(), nil
}

func frame(m *pb.Message) []byte {
	out := must(proto.MarshalOptions{}.MarshalAppend(make([]byte, 8), m))
	binary.LittleEndian.PutUint32(out, uint32(len(out)-8))
	binary.LittleEndian.PutUint32(out[4:], ^crc32.ChecksumIEEE(out[8:]))
	return out
}

func unframe(r io.Reader) (m *pb.Message, ok bool) {
	var head [8]byte
	if _, err := io.ReadFull(r, head[:]); err != nil {
		return nil, false
	}
	size := int64(binary.LittleEndian.Uint32(head[:]))
	body, _ := io.ReadAll(io.LimitReader(r, size))
	m = &pb.Message{}
	ok = int64(len(body)) == size && ^crc32.ChecksumIEEE(body) == binary.LittleEndian.Uint32(head[4:]) && proto.Unmarshal(body, m) == nil
	return m, ok
}

func record(entries []*pb.Entry) []byte {
	return frame(&pb.Message{From: &id, Index: &saved, Term: hard.Term, Vote: hard.Vote, Commit: hard.Commit, Entries: entries})
}

func appendRecord(entries []*pb.Entry, sync bool) {
	must(wal.Write(record(entries)))
	if sync {
		check(wal.Sync())
	}
}

func persist(ready raft.Ready) {
	changed := !raft.IsEmptyHardState(ready.HardState)
	if changed {
		hard = ready.HardState
	}
	if !raft.IsEmptySnap(ready.Snapshot) {
		restore(ready.Snapshot)
		check(log.Append(ready.Entries))
		checkpoint()
		return
	}
	check(log.Append(ready.Entries))
	sync := ready.MustSync || slices.ContainsFunc(ready.CommittedEntries, func(e *pb.Entry) bool { return e.GetType() == pb.EntryConfChange })
	if changed || sync {
		appendRecord(ready.Entries, sync)
	}
}

func snapshotName(index uint64) string { return fmt.Sprint("snapshot-", index) }

// replace gives a file new content, all or nothing.
func replace(name, temporary string, content []byte) {
	flags := os.O_WRONLY | os.O_CREATE | os.O_TRUNC
	f := must(os.OpenFile(temporary, flags, 0o644))
	must(f.Write(content))
	check(f.Sync())
	check(f.Close())
	check(os.Rename(temporary, name))
	check(syncDirectory())
}

func syncDirectory() error {
	directory, err := os.Open(".")
	if err != nil {
		return err
	}
	defer directory.Close()
	return directory.Sync()
}

func openWAL() {
	if wal != nil {
		check(wal.Close())
	}
	wal = must(os.OpenFile("wal", os.O_WRONLY|os.O_APPEND, 0))
}

// checkpoint saves the applied state and begins a new WAL with the entries after it.
func checkpoint() {
	if applied != saved {
		replace(snapshotName(applied), "snapshot.tmp", frame(&pb.Message{Snapshot: capture()}))
		saved = applied
	}
	var tail []*pb.Entry
	if last := must(log.LastIndex()); last > saved {
		tail = must(log.Entries(saved+1, last+1, math.MaxUint64))
	}
	replace("wal", "wal.tmp", record(tail))
	openWAL()
	for _, f := range must(os.ReadDir(".")) {
		if strings.HasPrefix(f.Name(), "snapshot-") && f.Name() != snapshotName(saved) {
			check(os.Remove(f.Name()))
		}
	}
}

// compact also shortens the log in memory. A leader keeps what its responsive followers still need.
func compact() {
	checkpoint()
	through := applied - min(applied, *trailing)
	node.WithProgress(func(member uint64, _ raft.ProgressType, p tracker.Progress) {
		if leader == id && member != id && now-heard[member] < 2*electionTicks && p.Match+5000 > applied {
			through = min(through, p.Match)
		}
	})
	if through >= must(log.FirstIndex()) {
		check(log.Compact(through))
	}
}

func load() {
	content, err := os.ReadFile("wal")
	switch {
	case !os.IsNotExist(err):
		check(err)
		replay(bytes.NewReader(content))
	case *bootstrap:
		found()
	default:
		join()
	}
	checkpoint()
}

func replay(r io.Reader) {
	m, ok := unframe(r)
	if !ok {
		check(fmt.Errorf("wal is damaged"))
	}
	if id, saved = m.GetFrom(), m.GetIndex(); saved > 0 {
		file, ok := unframe(bytes.NewReader(must(os.ReadFile(snapshotName(saved)))))
		if !ok {
			check(fmt.Errorf("%s is damaged", snapshotName(saved)))
		}
		restore(file.Snapshot)
	}
	for ; ok; m, ok = unframe(r) {
		check(log.Append(m.Entries))
		hard = &pb.HardState{Term: m.Term, Vote: m.Vote, Commit: m.Commit}
	}
}

func found() {
	conf.Voters = slices.Sorted(maps.Keys(addresses))
	for _, s := range conf.Voters {
		set(fmt.Sprint("#", s), fmt.Sprint(s))
	}
	check(log.ApplySnapshot(&pb.Snapshot{Metadata: &pb.SnapshotMetadata{Index: new(uint64(1)), Term: new(uint64(1)), ConfState: conf}}))
	id, applied, hard = *slot, 1, &pb.HardState{Term: new(uint64(1)), Commit: new(uint64(1))}
}

// join asks the cluster which id it has given to this slot.
func join() {
	for i, all := 0, strings.Split(*nodes, ","); id == 0; i++ {
		id = number(strings.TrimPrefix(ask(all[i%len(all)], fmt.Sprint("GET #", *slot)), "VALUE "))
		time.Sleep(10 * time.Millisecond)
	}
}
