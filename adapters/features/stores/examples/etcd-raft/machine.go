package main

// The replicated state. Besides the clients' keys it has "#SLOT" (a member's id) and "@SLOT" (its address).

import (
	"fmt"
	"hash/crc32"
	"slices"
	"strings"

	pb "go.etcd.io/raft/v3/raftpb"
	"google.golang.org/protobuf/proto"
)

var (
	data     = map[string]string{}
	digest   uint32
	applied  uint64
	conf     = &pb.ConfState{}
	changing bool // conf is behind applied
)

func remove(key string) {
	if old, ok := data[key]; ok {
		digest -= crc32.ChecksumIEEE([]byte(key + " " + old))
		delete(data, key)
	}
}

func set(key, value string) {
	remove(key)
	data[key] = value
	digest += crc32.ChecksumIEEE([]byte(key + " " + value))
}

func capture() *pb.Snapshot {
	var lines []byte
	for key, value := range data {
		lines = append(append(lines, key...), ' ')
		lines = append(append(lines, value...), '\n')
	}
	return &pb.Snapshot{Data: lines, Metadata: &pb.SnapshotMetadata{Index: new(applied), Term: new(must(log.Term(applied))), ConfState: conf}}
}

func restore(s *pb.Snapshot) {
	check(log.ApplySnapshot(s))
	applied, conf = s.Metadata.GetIndex(), s.Metadata.ConfState
	data, digest = map[string]string{}, 0
	for line := range strings.Lines(string(s.Data)) {
		key, value, _ := strings.Cut(line[:len(line)-1], " ")
		set(key, value)
	}
}

// apply runs an entry of the form "TAG VERB KEY VALUE".
func apply(e *pb.Entry) {
	applied = e.GetIndex()
	line, run := e.Data, changeData
	if e.GetType() == pb.EntryConfChange {
		var change pb.ConfChange
		check(proto.Unmarshal(e.Data, &change))
		line, run = change.Context, changeMembers
	}
	words := append(strings.SplitN(string(line), " ", 4), "", "", "")
	finish(words[0], run(words[1], words[2], words[3]))
}

func changeData(verb, key, value string) string {
	switch verb {
	case "SET":
		set(key, value)
	case "APPEND":
		set(key, data[key]+value)
	case "DELETE":
		remove(key)
	case "CAS":
		from, to, _ := strings.Cut(value, " ")
		if data[key] != from {
			return "MISMATCH"
		}
		set(key, to)
	}
	return "OK"
}

// changeMembers is idempotent. The value is an address for ADD, and otherwise the id that is meant.
func changeMembers(verb, slot, value string) string {
	member := number(data["#"+slot])
	switch {
	case verb == "ADD" && member != 0, verb == "REMOVE" && member == 0:
	case verb == "ADD":
		member = applied*100 + number(slot)
		set("#"+slot, fmt.Sprint(member))
		set("@"+slot, value)
		reconfigure(pb.ConfChangeAddLearnerNode, member)
	case member == 0 || member != number(value):
		return "MISMATCH"
	case verb == "PROMOTE":
		reconfigure(pb.ConfChangeAddNode, member)
	case len(conf.Voters) <= 2 && slices.Contains(conf.Voters, member):
		return "MISMATCH" // the last voter might never learn that it is alone
	default:
		remove("#" + slot)
		reconfigure(pb.ConfChangeRemoveNode, member)
	}
	return "OK"
}

func reconfigure(kind pb.ConfChangeType, member uint64) {
	changing = true
	conf = node.ApplyConfChange(&pb.ConfChange{Type: &kind, NodeId: &member})
	changing = false
}
