package main

// An operation has the members that the requests `step` and `preview` give it.
type operation[V, R any] struct {
	ID      int
	F, Type string
	Value   V
	Result  R
}

func equalInts(a, b []int) bool {
	if len(a) != len(b) {
		return false
	}
	for i := range a {
		if a[i] != b[i] {
			return false
		}
	}
	return true
}

func hashInts(seed int, numbers []int) uint64 {
	hash := uint64(seed)
	for _, number := range numbers {
		hash = (hash ^ uint64(number)) * 1099511628211
	}
	return hash
}

// A list of positive numbers. `append` adds one, `trim` keeps only the last, and `read` returns all.
type list struct {
	beginnings *trie // Those of all lists that were read.
}

type trie struct{ next map[int]*trie }

// It stands for elements in an order that no read has returned.
const unseen = -1

func (*list) kinds() map[string]string {
	return map[string]string{"append": "write", "trim": "write", "read": "read"}
}
func (*list) initial() []int          { return []int{} }
func (*list) equal(a, b []int) bool   { return equalInts(a, b) }
func (*list) hash(state []int) uint64 { return hashInts(0, state) }

func (*list) step(state []int, op *operation[int, []int]) ([]int, bool) {
	length := len(state)
	switch {
	case op.F == "read":
		return state, equalInts(state, op.Result)
	case op.F == "append":
		return append(state[:length:length], op.Value), true
	case length > 1:
		return state[length-1:], true
	}
	return state, true
}

func (l *list) preview(operations []*operation[int, []int]) []int {
	l.beginnings = &trie{map[int]*trie{}}
	for _, op := range operations {
		node := l.beginnings
		for _, element := range op.Result {
			if node.next[element] == nil {
				node.next[element] = &trie{map[int]*trie{}}
			}
			node = node.next[element]
		}
	}
	return nil
}

// Of a list that no read begins with, only the last element can still be seen, after a trim.
func (l *list) merge(state []int) []int {
	node := l.beginnings
	for _, element := range state {
		if node = node.next[element]; node == nil {
			return []int{unseen, state[len(state)-1]}
		}
	}
	return state
}

// A semaphore with two permits. `acquire` returns the next token, or 0 if no permit is free. `release` returns 1 if the
// token was still held, and else 0. `expire` takes a token away at some time after its invocation, or never.
type semaphore struct{}

type permits struct {
	Last int
	Held []int
}

func (semaphore) kinds() map[string]string {
	return map[string]string{"acquire": "update", "release": "update", "expire": "write"}
}
func (semaphore) initial() permits            { return permits{Held: []int{}} }
func (semaphore) equal(a, b permits) bool     { return a.Last == b.Last && equalInts(a.Held, b.Held) }
func (semaphore) hash(state permits) uint64   { return hashInts(state.Last, state.Held) }
func (semaphore) merge(state permits) permits { return state }

func (semaphore) step(state permits, op *operation[int, *int]) (permits, bool) {
	count := len(state.Held)
	returns := func(result int) bool { return op.Result == nil || *op.Result == result }
	if op.F == "acquire" {
		if count == 2 {
			return state, returns(0)
		}
		token := state.Last + 1
		return permits{token, append(state.Held[:count:count], token)}, returns(token)
	}
	for i, token := range state.Held {
		if token == op.Value {
			return permits{state.Last, append(state.Held[:i:i], state.Held[i+1:]...)}, returns(1)
		}
	}
	return state, returns(0)
}

// A token that was still held at its release had not expired, and it is never held again.
func (semaphore) preview(operations []*operation[int, *int]) (skipped []int) {
	released := map[int]bool{}
	for _, op := range operations {
		if op.F == "release" && op.Result != nil && *op.Result == 1 {
			released[op.Value] = true
		}
	}
	for _, op := range operations {
		if op.F == "expire" && released[op.Value] {
			skipped = append(skipped, op.ID)
		}
	}
	return skipped
}
