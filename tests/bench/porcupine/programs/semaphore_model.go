//go:build ignore

// The semaphore of models.go in the place of the starter's model.go.
package main

import "math/rand"

type (
	State  = permits
	Value  = int
	Result = *int
)

var subject = semaphore{}

var operations = subject.kinds()

// The linker sets it.
var mode string
var wantsPreview = mode == "preview"

func initial() State          { return subject.initial() }
func merge(state State) State { return subject.merge(state) }

func propose(*rand.Rand, int64) (string, Value) { panic("this model only checks files") }

func step(state State, call *Call) (State, Result, string) {
	result, _ := call.Result()
	next, isPossible := subject.step(state, &operation[Value, Result]{F: call.F, Value: call.Value, Result: result})
	if !isPossible {
		return state, nil, "it has another result"
	}
	return next, result, ""
}

func preview(listed []Listed) []int {
	calls := make([]*operation[Value, Result], len(listed))
	for id, op := range listed {
		result, _ := op.Result()
		calls[id] = &operation[Value, Result]{ID: id, F: op.F, Value: op.Value, Result: result}
	}
	return subject.preview(calls)
}
