// A durable key-value server on etcd-io/raft.
package main

import (
	"flag"
	"fmt"
	"net"
	"os"
	"runtime"
	"strconv"
	"strings"
	"time"

	"go.etcd.io/raft/v3"
	pb "go.etcd.io/raft/v3/raftpb"
)

var (
	slot          = flag.Uint64("slot", 0, "1 to 99; a member's id is its slot plus a multiple of 100")
	listen        = flag.String("listen", "", "address for clients")
	peer          = flag.String("peer", "", "address for peers")
	advertise     = flag.String("advertise", "", "address that peers dial")
	peers         = flag.String("peers", "", "SLOT=ADDRESS,...")
	nodes         = flag.String("nodes", "", "client addresses")
	bootstrap     = flag.Bool("bootstrap", false, "found a cluster if there is no data")
	preVote       = flag.Bool("pre-vote", true, "")
	messageSize   = flag.Uint64("message-size", 1<<20, "")
	inFlight      = flag.Int("in-flight", 256, "")
	snapshotEvery = flag.Uint64("snapshot-every", 1000, "")
	trailing      = flag.Uint64("trailing", 100, "")
)

const (
	tickLength     = 15 * time.Millisecond
	heartbeatTicks = 3
	electionTicks  = 10
	retryTicks     = 8
	requestTicks   = 66
)

// All state belongs to the main loop, which runs the functions sent to events.
var (
	events     = make(chan func(), 4096)
	settled    []func() // run once all that Raft has asked for is done
	node       *raft.RawNode
	id, leader uint64
	now        int                // in ticks
	heard      = map[uint64]int{} // when each member last sent something
)

func check(err error) {
	if err != nil {
		fmt.Fprintln(os.Stderr, "stopping:", err)
		os.Exit(1)
	}
}
func must[T any](v T, err error) T { check(err); return v }
func number(s string) uint64       { n, _ := strconv.ParseUint(s, 10, 64); return n }

func step(m *pb.Message) {
	heard[m.GetFrom()] = now
	node.Step(m)
}

func process(ready raft.Ready) {
	persist(ready)
	send(ready.Messages)
	for _, e := range ready.CommittedEntries {
		apply(e)
	}
	answerReads(ready.ReadStates)
	node.Advance(ready)
	for _, m := range ready.Messages {
		if m.GetType() == pb.MsgSnap {
			node.ReportSnapshot(m.GetTo(), raft.SnapshotFinish) // if it is lost, the next probe is rejected
		}
	}
	if ready.SoftState != nil && ready.Lead != leader {
		changeLeader(ready.Lead)
	}
}

func settle() {
	for node.HasReady() {
		process(node.Ready())
	}
	if applied-saved >= *snapshotEvery {
		compact()
	}
	for _, f := range settled {
		f()
	}
	settled = nil
}

func main() {
	if flag.Parse(); flag.Arg(0) == "ask" {
		if answer := administer(flag.Arg(1), flag.Args()[2:]); answer != "OK" {
			fmt.Println(answer)
			os.Exit(1)
		}
		return
	}
	runtime.GOMAXPROCS(1)
	for p := range strings.SplitSeq(*peers, ",") {
		s, address, _ := strings.Cut(p, "=")
		addresses[number(s)] = address
	}
	load()
	node = must(raft.NewRawNode(&raft.Config{ID: id, Applied: applied, Storage: log,
		ElectionTick: electionTicks, HeartbeatTick: heartbeatTicks, PreVote: *preVote, CheckQuorum: true,
		MaxSizePerMsg: max(*messageSize, 1), MaxCommittedSizePerReady: 1 << 20, MaxInflightMsgs: *inFlight,
		StepDownOnRemoval: true}))
	settle()
	go accept(must(net.Listen("tcp", *peer)), servePeer)
	go accept(must(net.Listen("tcp", *listen)), serveClient)
	for ticks := time.Tick(tickLength); ; settle() {
		select {
		case <-ticks:
			now++
			node.Tick()
			ageRequests()
		case event := <-events:
			event()
			for n := min(len(events), 256); n > 0; n-- {
				(<-events)()
			}
		}
	}
}
