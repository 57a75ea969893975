package main

import (
	"bufio"
	"encoding/json"
	"fmt"
	"math/rand/v2"
	"net"
	"slices"
	"strconv"
	"strings"
	"time"

	"go.etcd.io/raft/v3"
	pb "go.etcd.io/raft/v3/raftpb"
)

type kind int

const (
	read kind = iota + 1
	write
	membership
)

var kinds = map[string]kind{"GET": read, "SET": write, "APPEND": write, "DELETE": write, "CAS": write,
	"ADD": membership, "PROMOTE": membership, "REMOVE": membership}

type request struct {
	kind          kind
	line          string
	reply         chan string
	age, attempts int
	readIndex     uint64
}

var requests = map[string]*request{}

func serveClient(r *bufio.Reader, c net.Conn) {
	reply := make(chan string, 1)
	for line, err := r.ReadString('\n'); err == nil; line, err = r.ReadString('\n') {
		events <- func() { command(line[:len(line)-1], reply) }
		fmt.Fprintln(c, <-reply)
	}
}

func command(line string, reply chan string) {
	switch verb, _, _ := strings.Cut(line, " "); {
	case verb == "STATUS":
		settled = append(settled, func() { reply <- describe() })
	case verb == "SNAPSHOT":
		settled = append(settled, func() { compact(); reply <- "OK" })
	case verb == "MEMBER":
		reply <- lookUp("#" + strings.TrimPrefix(line, "MEMBER "))
	case verb == "TRANSFER":
		reply <- transfer()
	case kinds[verb] == 0 || node.BasicStatus().Lead == 0 || len(conf.Voters) == 0:
		reply <- "DROPPED"
	default:
		tag := strconv.FormatUint(rand.Uint64(), 36)
		requests[tag] = &request{kind: kinds[verb], line: line, reply: reply}
		if submit(tag, requests[tag]) != nil {
			finish(tag, "DROPPED")
		}
	}
}

func describe() string {
	status := node.BasicStatus()
	return fmt.Sprintf(`{"role":%q,"term":%d,"commit":%d,"applied":%d,"digest":%d,"members":%s,"snapshot":%d}`,
		status.RaftState.String()[5:], status.GetTerm(), status.GetCommit(), applied, digest, must(json.Marshal(conf.Voters)),
		must(log.FirstIndex())-1)
}

func transfer() string {
	others := slices.DeleteFunc(slices.Clone(conf.Voters), func(voter uint64) bool { return voter == id })
	if node.BasicStatus().Lead != id || len(others) == 0 {
		return "DROPPED"
	}
	node.TransferLeader(others[rand.IntN(len(others))])
	return "OK"
}

func submit(tag string, r *request) error {
	switch r.kind {
	case write:
		return node.Propose([]byte(tag + " " + r.line))
	case membership:
		return node.ProposeConfChange(&pb.ConfChange{Context: []byte(tag + " " + r.line)})
	}
	r.attempts++
	node.ReadIndex(fmt.Append(nil, tag, " ", r.attempts)) // a context must never be used twice
	return nil
}

// retry submits again what Raft may have dropped silently and what does no harm twice.
func retry(tag string, r *request) {
	if node.BasicStatus().Lead != 0 && (r.kind == membership || r.kind == read && r.readIndex == 0) {
		submit(tag, r)
	}
}

func finish(tag, answer string) {
	if r := requests[tag]; r != nil {
		r.reply <- answer
		delete(requests, tag)
	}
}

func lookUp(line string) string {
	if value, ok := data[strings.TrimPrefix(line, "GET ")]; ok {
		return "VALUE " + value
	}
	return "ABSENT"
}

func answerReads(states []raft.ReadState) {
	for _, state := range states {
		tag, _, _ := strings.Cut(string(state.RequestCtx), " ")
		if r := requests[tag]; r != nil && r.readIndex == 0 {
			r.readIndex = state.Index
		}
	}
	for tag, r := range requests {
		if r.readIndex != 0 && r.readIndex <= applied {
			finish(tag, lookUp(r.line))
		}
	}
}

func changeLeader(next uint64) {
	for tag, r := range requests {
		retry(tag, r)
	}
	leader = next
}

func ageRequests() {
	for tag, r := range requests {
		if r.age++; r.age > requestTicks {
			finish(tag, "UNKNOWN")
		} else if r.age%retryTicks == 0 {
			retry(tag, r)
		}
	}
}

func ask(address, line string) string {
	c := dial(address, line)
	if c == nil {
		return "UNREACHABLE"
	}
	defer c.Close()
	c.SetDeadline(time.Now().Add(1500 * time.Millisecond))
	answer, err := bufio.NewReader(c).ReadString('\n')
	if err != nil {
		return "UNKNOWN"
	}
	return strings.TrimSpace(answer)
}

// administer names the member by its id, so that a delayed command cannot hit the slot's next member.
// It needs no majority to learn that id: a command with a stale one is refused, and can be repeated.
func administer(address string, words []string) string {
	if len(words) == 2 && (words[0] == "REMOVE" || words[0] == "PROMOTE") {
		answer := ask(address, "MEMBER "+words[1])
		if member, ok := strings.CutPrefix(answer, "VALUE "); ok {
			words = append(words, member)
		} else if answer != "ABSENT" {
			return answer
		}
	}
	return ask(address, strings.Join(words, " "))
}
