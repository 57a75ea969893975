package main

import "hash/fnv"

// A Command is a write. Session and Seq identify it; a session has one at a time.
type Command struct {
	Op      string `json:"o"`
	Key     string `json:"k"`
	Value   string `json:"v,omitempty"`
	Expect  string `json:"e,omitempty"`
	Session string `json:"s"`
	Seq     int    `json:"q"`
}

type Outcome string

const (
	Done    Outcome = "done"
	Refused Outcome = "refused"  // a precondition does not hold
	NotDone Outcome = "not-done" // had no effect, and will have none
	Unknown Outcome = "unknown"
)

type lastRequest struct {
	Seq     int
	Outcome Outcome
}

// KV is the state machine.
type KV struct {
	Data     map[string]string      `json:",omitempty"`
	Sessions map[string]lastRequest `json:",omitempty"`
	digest   uint64
}

func hashPair(key, value string) uint64 {
	h := fnv.New64a()
	h.Write([]byte(key + "\x00" + value + "\x00" + key))
	return h.Sum64()
}

func (kv *KV) restore(from KV) {
	old := kv.Data
	*kv = KV{Data: map[string]string{}, Sessions: map[string]lastRequest{}}
	if planted("merged-snapshot") {
		for key, value := range old {
			kv.set(key, value)
		}
	}
	for key, value := range from.Data {
		kv.set(key, value)
	}
	if planted("lost-sessions") {
		return
	}
	for id, last := range from.Sessions {
		kv.Sessions[id] = last
	}
}

func (kv *KV) remove(key string) {
	if old, ok := kv.Data[key]; ok {
		kv.digest -= hashPair(key, old)
		delete(kv.Data, key)
	}
}

func (kv *KV) set(key, value string) {
	kv.remove(key)
	kv.Data[key] = value
	kv.digest += hashPair(key, value)
}

func (kv *KV) apply(c *Command) Outcome {
	switch last := kv.Sessions[c.Session]; {
	case c.Seq == last.Seq:
		return last.Outcome
	case c.Seq < last.Seq && !planted("only-last-duplicate"):
		return Unknown // nobody waits for it any more
	}
	outcome := Done
	switch old, found := kv.Data[c.Key]; {
	case c.Op == "put", c.Op == "cas" && found && old == c.Expect:
		kv.set(c.Key, c.Value)
	case c.Op == "append":
		kv.set(c.Key, old+c.Value)
	case c.Op == "delete":
		kv.remove(c.Key)
	default:
		outcome = Refused
	}
	kv.Sessions[c.Session] = lastRequest{c.Seq, outcome}
	return outcome
}
