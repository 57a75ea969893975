// Checks histories with Porcupine, and prints valid, invalid or unknown for each.
//
// usage: porcupine-check cas-register|kv TIME_LIMIT FILE...
//
// Registers are read from Jepsen logs, and stores from kv logs. So that Porcupine is measured at its best, the parsers
// only split lines, states have a hash, and a store is partitioned by key.
package main

import (
	"fmt"
	"hash/maphash"
	"log"
	"math"
	"os"
	"strings"
	"time"

	"github.com/anishathalye/porcupine"
)

// An event is one line of a history. Only a cas has an expected value.
type event struct {
	process, kind, f, key, expected, value string

	asState any // The value, converted once so that a step does not allocate.
}

// A line is `INFO  jepsen.util - 3 :ok :cas [1 4]`.
func parseJepsenLine(line string) event {
	words := strings.Fields(line)
	e := event{process: words[3], kind: words[4], f: words[5], value: words[6]}
	if len(words) == 8 {
		e.expected, e.value = strings.TrimPrefix(words[6], "["), strings.TrimSuffix(words[7], "]")
	} else if e.value == "nil" {
		e.value = ""
	}
	return e
}

// A line is `{:process 3, :type :ok, :f :get, :key "1", :value "x"}`.
func parseKvLine(line string) event {
	entries := strings.SplitN(strings.Trim(line, "{}"), ", ", 5)
	field := func(i int) string {
		_, value, _ := strings.Cut(entries[i], " ")
		return strings.Trim(value, `"`)
	}
	return event{process: field(0), kind: field(1), f: field(2), key: field(3), value: field(4)}
}

// The input of each operation is its completion, or its invocation if the outcome is unknown.
func readOperations(text string, parse func(string) event) []porcupine.Operation {
	var invoked, relevant []porcupine.Operation
	inFlight := map[string]int{}
	for number, line := range strings.Split(strings.TrimSpace(text), "\n") {
		e := parse(line)
		e.asState = e.value
		if e.kind == ":invoke" {
			inFlight[e.process] = len(invoked)
			invoked = append(invoked, porcupine.Operation{Input: &e, Call: int64(number), Return: math.MaxInt64})
		} else if e.kind != ":info" {
			operation := &invoked[inFlight[e.process]]
			operation.Input, operation.Return = &e, int64(number)
		}
	}
	for _, operation := range invoked {
		e := operation.Input.(*event)
		mayHaveWritten := e.kind == ":invoke" && e.f != ":read" && e.f != ":get"
		if e.kind == ":ok" || e.f == ":cas" || mayHaveWritten {
			relevant = append(relevant, operation)
		}
	}
	return relevant
}

func step(state, input, _ any) (bool, any) {
	held, e := state.(string), input.(*event)
	switch e.f {
	case ":read", ":get":
		return e.value == held, state
	case ":append":
		return true, held + e.value
	case ":cas":
		if held != e.expected {
			return e.kind != ":ok", state
		}
		return e.kind != ":fail", e.asState
	}
	return true, e.asState
}

func partitionByKey(operations []porcupine.Operation) (parts [][]porcupine.Operation) {
	indexOf := map[string]int{}
	for _, operation := range operations {
		key := operation.Input.(*event).key
		if _, known := indexOf[key]; !known {
			indexOf[key] = len(parts)
			parts = append(parts, nil)
		}
		parts[indexOf[key]] = append(parts[indexOf[key]], operation)
	}
	return parts
}

func main() {
	parsers := map[string]func(string) event{"cas-register": parseJepsenLine, "kv": parseKvLine}
	if len(os.Args) < 4 || parsers[os.Args[1]] == nil {
		log.Fatal("usage: porcupine-check cas-register|kv TIME_LIMIT FILE...")
	}
	limit, err := time.ParseDuration(os.Args[2])
	if err != nil {
		log.Fatal(err)
	}
	seed := maphash.MakeSeed()
	model := porcupine.Model{
		Init:      func() any { return "" },
		Step:      step,
		Hash:      func(state any) uint64 { return maphash.String(seed, state.(string)) },
		Partition: partitionByKey,
	}
	verdicts := map[porcupine.CheckResult]string{
		porcupine.Ok: "valid", porcupine.Illegal: "invalid", porcupine.Unknown: "unknown",
	}
	for _, path := range os.Args[3:] {
		text, err := os.ReadFile(path)
		if err != nil {
			log.Fatal(err)
		}
		operations := readOperations(string(text), parsers[os.Args[1]])
		fmt.Println(verdicts[porcupine.CheckOperationsTimeout(model, operations, limit)])
	}
}
