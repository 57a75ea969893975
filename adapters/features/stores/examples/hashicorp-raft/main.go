// A durable, linearizable key-value server on hashicorp/raft.
//
// 307 and 503 mean that nothing was changed; 500 means that the outcome is unknown.
package main

import (
	"encoding/json"
	"errors"
	"flag"
	"fmt"
	"hash/crc32"
	"io"
	"log"
	"maps"
	"net"
	"net/http"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"sync"
	"sync/atomic"
	"time"

	"github.com/hashicorp/raft"
	raftboltdb "github.com/hashicorp/raft-boltdb/v2"
)

var (
	id         = flag.String("id", "", "this node's name")
	listen     = flag.String("listen", "127.0.0.1:7000", "address for clients")
	peerListen = flag.String("peer-listen", "127.0.0.1:7001", "address for peers")
	peers      = flag.String("peers", "", "all nodes, as NAME=PEER/CLIENT,...")
	dir        = flag.String("data", ".", "data directory")
	bootstrap  = flag.Bool("bootstrap", false, "form a new cluster of -peers")
	nonvoters  = flag.String("nonvoters", "", "with -bootstrap: the nodes without a vote")
	reads      = flag.String("reads", "verify", "verify (VerifyLeader) or log")
	timeout    = flag.Duration("timeout", time.Second, "heartbeat and election timeout; the lease is half of it")
	rpcTimeout = flag.Duration("rpc-timeout", 10*time.Second, "I/O deadline between peers")
	interval   = flag.Duration("snapshot-interval", 2*time.Minute, "time between checks for a snapshot")
	threshold  = flag.Uint64("snapshot-threshold", 8192, "entries between snapshots")
	trailing   = flag.Uint64("trailing", 10240, "entries kept after a snapshot")
	inFlight   = flag.Int("in-flight", 2, "appends in flight to a peer; 1 turns pipelining off")
	fastPath   = flag.Bool("fast-heartbeats", true, "handle heartbeats outside the main loop")
)

// A build sets it with -ldflags "-X main.release=1.1".
var release = "1.0"

const enqueueTimeout = time.Second

type command struct{ Op, Key, Value, Expect string }

type reply struct {
	status int
	body   string
}

// state is what a snapshot holds. Applied is the index of the last command.
type state struct {
	Applied uint64
	Values  map[string]string
}

func (s state) Persist(sink raft.SnapshotSink) error { return json.NewEncoder(sink).Encode(s) }
func (s state) Release()                             {}

func (s state) get(key string) reply {
	if value, ok := s.Values[key]; ok {
		return reply{http.StatusOK, value}
	}
	return reply{status: http.StatusNotFound}
}

type machine struct {
	sync.Mutex
	state
}

func (m *machine) Apply(entry *raft.Log) any {
	var c command
	check(json.Unmarshal(entry.Data, &c))
	m.Lock()
	defer m.Unlock()
	m.Applied = entry.Index
	switch c.Op {
	case "get":
		return m.get(c.Key)
	case "put":
		m.Values[c.Key] = c.Value
	case "append":
		m.Values[c.Key] += c.Value
	case "delete":
		delete(m.Values, c.Key)
	case "cas":
		if old, ok := m.Values[c.Key]; !ok || old != c.Expect {
			return reply{status: http.StatusConflict}
		}
		m.Values[c.Key] = c.Value
	}
	return reply{status: http.StatusOK}
}

func (m *machine) Snapshot() (raft.FSMSnapshot, error) {
	m.Lock()
	defer m.Unlock()
	return state{m.Applied, maps.Clone(m.Values)}, nil
}

func (m *machine) Restore(from io.ReadCloser) error {
	var restored state
	if err := json.NewDecoder(from).Decode(&restored); err != nil {
		return err
	}
	m.Lock()
	defer m.Unlock()
	m.state = restored
	return nil
}

func (m *machine) digest() (applied, sum uint64) {
	m.Lock()
	defer m.Unlock()
	for key, value := range m.Values {
		sum += uint64(crc32.ChecksumIEEE([]byte(key + "\x00" + value)))
	}
	return m.Applied, sum
}

type server struct {
	*raft.Raft
	machine     *machine
	peer        map[raft.ServerID]raft.ServerAddress
	client      map[raft.ServerID]string
	barrierTerm atomic.Uint64 // a term in which this node led and applied all earlier entries
}

// confirm returns nil if the local state holds every write that was acknowledged before the call.
func (s *server) confirm() error {
	term := s.CurrentTerm()
	if s.barrierTerm.Load() != term {
		if err := s.Barrier(enqueueTimeout).Error(); err != nil {
			return err
		}
	}
	if err := s.VerifyLeader().Error(); err != nil {
		return err
	}
	if s.CurrentTerm() != term {
		return raft.ErrNotLeader
	}
	s.barrierTerm.Store(term)
	return nil
}

func (s *server) execute(c command) (reply, error) {
	if c.Op == "get" && *reads == "verify" {
		if err := s.confirm(); err != nil {
			return reply{}, err
		}
		s.machine.Lock()
		defer s.machine.Unlock()
		return s.machine.get(c.Key), nil
	}
	future := s.Apply(must(json.Marshal(c)), enqueueTimeout)
	if err := future.Error(); err != nil {
		return reply{}, err
	}
	return future.Response().(reply), nil
}

func (s *server) refuse(w http.ResponseWriter, r *http.Request, err error) {
	_, leader := s.LeaderWithID()
	switch {
	case errors.Is(err, raft.ErrNotLeader) && s.client[leader] != "" && string(leader) != *id:
		http.Redirect(w, r, "http://"+s.client[leader]+r.URL.RequestURI(), http.StatusTemporaryRedirect)
	case errors.Is(err, raft.ErrNotLeader), errors.Is(err, raft.ErrEnqueueTimeout),
		errors.Is(err, raft.ErrLeadershipTransferInProgress):
		http.Error(w, err.Error(), http.StatusServiceUnavailable)
	default:
		http.Error(w, err.Error(), http.StatusInternalServerError)
	}
}

func (s *server) operation(op string) http.HandlerFunc {
	return func(w http.ResponseWriter, r *http.Request) {
		body, err := io.ReadAll(r.Body)
		if err != nil {
			http.Error(w, err.Error(), http.StatusBadRequest)
			return
		}
		result, err := s.execute(command{op, r.PathValue("key"), string(body), r.URL.Query().Get("expect")})
		if err != nil {
			s.refuse(w, r, err)
			return
		}
		w.WriteHeader(result.status)
		io.WriteString(w, result.body)
	}
}

func (s *server) admin(w http.ResponseWriter, r *http.Request) {
	var future raft.Future
	node := raft.ServerID(r.URL.Query().Get("id"))
	address := raft.ServerAddress(r.URL.Query().Get("address"))
	switch r.PathValue("command") {
	case "snapshot":
		future = s.Snapshot()
	case "transfer":
		if s.State() != raft.Leader {
			s.refuse(w, r, raft.ErrNotLeader)
			return
		}
		if node == "" {
			future = s.LeadershipTransfer()
		} else {
			future = s.LeadershipTransferToServer(node, s.peer[node])
		}
	case "add-voter":
		future = s.AddVoter(node, address, 0, enqueueTimeout)
	case "add-nonvoter":
		future = s.AddNonvoter(node, address, 0, enqueueTimeout)
	case "remove":
		future = s.RemoveServer(node, 0, enqueueTimeout)
	default:
		http.NotFound(w, r)
		return
	}
	if err := future.Error(); err != nil {
		s.refuse(w, r, err)
	}
}

func (s *server) status(w http.ResponseWriter, _ *http.Request) {
	term, role := s.CurrentTerm(), s.State()
	for term != s.CurrentTerm() { // the role must be that of this term
		term, role = s.CurrentTerm(), s.State()
	}
	members := map[raft.ServerID]string{}
	for _, member := range s.GetConfiguration().Configuration().Servers {
		members[member.ID] = member.Suffrage.String()
	}
	applied, sum := s.machine.digest()
	json.NewEncoder(w).Encode(map[string]any{
		"role": role.String(), "term": term, "commit": s.CommitIndex(), "applied": applied,
		"digest": fmt.Sprintf("%x", sum), "members": members,
		"id": *id, "addresses": s.client, "release": release,
	})
}

// slowHeartbeats leaves heartbeats to the library's main loop.
type slowHeartbeats struct{ *raft.NetworkTransport }

func (slowHeartbeats) SetHeartbeatHandler(func(raft.RPC)) {}

func main() {
	flag.Parse()
	s := &server{
		machine: &machine{state: state{Values: map[string]string{}}},
		peer:    map[raft.ServerID]raft.ServerAddress{},
		client:  map[raft.ServerID]string{},
	}
	var members raft.Configuration
	for _, entry := range strings.Split(*peers, ",") {
		name, addresses, _ := strings.Cut(entry, "=")
		peer, client, _ := strings.Cut(addresses, "/")
		member := raft.Server{ID: raft.ServerID(name), Address: raft.ServerAddress(peer)}
		if slices.Contains(strings.Split(*nonvoters, ","), name) {
			member.Suffrage = raft.Nonvoter
		}
		s.peer[member.ID], s.client[member.ID] = member.Address, client
		members.Servers = append(members.Servers, member)
	}

	config := raft.DefaultConfig()
	config.LocalID, config.LogLevel, config.ShutdownOnRemove = raft.ServerID(*id), "INFO", false
	config.HeartbeatTimeout, config.ElectionTimeout, config.LeaderLeaseTimeout = *timeout, *timeout, *timeout/2
	config.SnapshotInterval, config.SnapshotThreshold, config.TrailingLogs = *interval, *threshold, *trailing

	store := must(raftboltdb.New(raftboltdb.Options{Path: filepath.Join(*dir, "raft.db")}))
	snapshots := must(raft.NewFileSnapshotStore(*dir, 2, os.Stderr))
	check(must(os.Open(*dir)).Sync()) // neither store syncs its own directory entry

	advertise := must(net.ResolveTCPAddr("tcp", string(s.peer[config.LocalID])))
	tcp := must(raft.NewTCPTransportWithConfig(*peerListen, advertise,
		&raft.NetworkTransportConfig{MaxPool: 3, MaxRPCsInFlight: *inFlight, Timeout: *rpcTimeout}))
	var transport raft.Transport = tcp
	if !*fastPath {
		transport = slowHeartbeats{tcp}
	}
	if *bootstrap && !must(raft.HasExistingState(store, store, snapshots)) {
		check(raft.BootstrapCluster(config, store, store, snapshots, transport, members))
	}
	s.Raft = must(raft.NewRaft(config, s.machine, store, store, snapshots, transport))

	http.Handle("GET /kv/{key}", s.operation("get"))
	http.Handle("PUT /kv/{key}", s.operation("put"))
	http.Handle("DELETE /kv/{key}", s.operation("delete"))
	http.Handle("POST /kv/{key}/append", s.operation("append"))
	http.Handle("POST /kv/{key}/cas", s.operation("cas"))
	http.HandleFunc("POST /admin/{command}", s.admin)
	http.HandleFunc("GET /status", s.status)
	check(http.ListenAndServe(*listen, nil))
}

func check(err error) {
	if err != nil {
		log.Fatal("error: ", err)
	}
}

func must[T any](value T, err error) T {
	check(err)
	return value
}
