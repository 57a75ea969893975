//go:build ignore

// The list of models.go in the place of the starter's model.go.
package main

import "math/rand"

type (
	State  = []int
	Value  = int
	Result = []int
)

var subject = &list{}

var operations = subject.kinds()

// The linker sets it.
var mode string
var wantsPreview = mode == "preview"

func initial() State          { return subject.initial() }
func merge(state State) State { return subject.merge(state) }

func propose(*rand.Rand, int64) (string, Value) { panic("this model only checks files") }

func step(state State, call *Call) (State, Result, string) {
	if call.F == "read" {
		return state, state, ""
	}
	next, _ := subject.step(state, &operation[Value, Result]{F: call.F, Value: call.Value})
	return next, nil, ""
}

func preview(listed []Listed) []int {
	calls := make([]*operation[Value, Result], len(listed))
	for id, op := range listed {
		result, _ := op.Result()
		calls[id] = &operation[Value, Result]{ID: id, F: op.F, Value: op.Value, Result: result}
	}
	return subject.preview(calls)
}
