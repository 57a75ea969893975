// Fails in the way that its argument names.
package main

import (
	"log"
	"os"
	"sync"
	"time"
)

type store struct{ entries []int }

func (s *store) entry() int { return s.entries[os.Getpid()] }
func (s *store) term() int  { return s.entries[os.Getpid()] }
func commit()               { log.Panicf("commit %d is out of range", os.Getpid()) }
func release()              { new(sync.Mutex).Unlock() }
func waitForVote()          { time.Sleep(time.Hour) }

func main() {
	switch os.Args[1] {
	case "entry":
		new(store).entry()
	case "term":
		new(store).term()
	case "panic":
		commit()
	case "unlock":
		release()
	case "fatal":
		log.Fatalf("segment %d is torn", os.Getpid())
	case "hang":
		waitForVote()
	}
}
