// Porcupine with the models that Faultline gets as model programs.
//
// usage: programs list|semaphore plain|preview TIME_LIMIT FILE
//
// With `preview`, a model sees the operations first, and merges states or skips operations. It reads JSON lines, and
// prints Porcupine's verdict: valid, invalid or unknown.
package main

import (
	"encoding/json"
	"log"
	"math"
	"os"
	"time"

	"github.com/anishathalye/porcupine"
)

type model[S, V, R any] interface {
	kinds() map[string]string
	initial() S
	// step reports whether the operation is possible, with its recorded result.
	step(S, *operation[V, R]) (S, bool)
	equal(S, S) bool
	hash(S) uint64
	// preview returns the ids of the operations to skip.
	preview([]*operation[V, R]) []int
	merge(S) S
}

func must(err error) {
	if err != nil {
		log.Fatal(err)
	}
}

// Each operation is its own input. One that never completes returns after all others.
func readHistory[V, R any](path string, kinds map[string]string) (calls []*operation[V, R], timed []porcupine.Operation) {
	file, err := os.Open(path)
	must(err)
	defer file.Close()
	inFlight := map[int]int{}
	for input, position := json.NewDecoder(file), int64(0); input.More(); position++ {
		var event struct {
			Process int
			Type, F string
			Value   json.RawMessage
		}
		must(input.Decode(&event))
		if event.Type == "invoke" {
			call := &operation[V, R]{ID: len(calls), F: event.F, Type: "info"}
			must(json.Unmarshal(event.Value, &call.Value))
			inFlight[event.Process] = call.ID
			calls = append(calls, call)
			timed = append(timed, porcupine.Operation{Input: call, Call: position, Return: math.MaxInt64})
			continue
		}
		id := inFlight[event.Process]
		calls[id].Type, timed[id].Return = event.Type, position
		if kinds[event.F] != "write" {
			must(json.Unmarshal(event.Value, &calls[id].Result))
		}
	}
	return calls, timed
}

func check[S, V, R any](m model[S, V, R], previews bool, limit time.Duration, path string) porcupine.CheckResult {
	calls, timed := readHistory[V, R](path, m.kinds())
	skipped := map[int]bool{}
	if previews {
		for _, id := range m.preview(calls) {
			skipped[id] = true
		}
	}
	var needed []porcupine.Operation
	for id, one := range timed {
		if !skipped[id] {
			needed = append(needed, one)
		}
	}
	return porcupine.CheckOperationsTimeout(porcupine.Model{
		Init:  func() any { return m.initial() },
		Equal: func(a, b any) bool { return m.equal(a.(S), b.(S)) },
		Hash:  func(state any) uint64 { return m.hash(state.(S)) },
		Step: func(state, input, _ any) (bool, any) {
			next, possible := m.step(state.(S), input.(*operation[V, R]))
			if possible && previews {
				next = m.merge(next)
			}
			return possible, next
		},
	}, needed, limit)
}

func run[S, V, R any](m model[S, V, R]) {
	limit, err := time.ParseDuration(os.Args[3])
	must(err)
	verdicts := map[porcupine.CheckResult]string{
		porcupine.Ok: "valid\n", porcupine.Illegal: "invalid\n", porcupine.Unknown: "unknown\n",
	}
	_, err = os.Stdout.WriteString(verdicts[check(m, os.Args[2] == "preview", limit, os.Args[4])])
	must(err)
}

func main() {
	switch {
	case len(os.Args) == 5 && os.Args[1] == "list":
		run[[]int, int, []int](&list{})
	case len(os.Args) == 5 && os.Args[1] == "semaphore":
		run[permits, int, *int](semaphore{})
	default:
		log.Fatal("usage: programs list|semaphore plain|preview TIME_LIMIT FILE")
	}
}
