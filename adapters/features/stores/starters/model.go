//go:build ignore

// A model: what a correct object does, one call at a time. Each key is an object of its own. This one is a register.
//
// This is the only file to edit. It runs as a program, or many times faster as a shared library, which needs a C compiler:
//
//	--model-program "go run model.go model_protocol.go"
//
//	go build -buildmode=c-shared -o model.so model.go model_protocol.go model_library.go
//	--model-program model.so
package main

import (
	"fmt"
	"math/rand"
	"reflect"
)

// FILL IN: the types of the state, of a call's value and of its result. They travel as JSON, so export the fields of a
// struct, and use a pointer where null and zero differ. In an `any`, a number is a json.Number. Exact types are faster.
type (
	State  = any
	Value  = any
	Result = any
)

// FILL IN: a read changes nothing, a write returns nothing, and an update does both.
var operations = map[string]string{"read": "read", "write": "write", "cas": "write"}

// FILL IN: the state before the first operation. Equal states must be equal as JSON, so sort a list that stands for a set.
func initial() State {
	return nil
}

// FILL IN: the state after the call, and its result unless it is a write; or why the call cannot succeed in this state.
// Change neither `state` nor `call`: clone a map or slice before you change it or append to it. Where several results are
// possible, get the recorded one with call.Result(), and return it if it is one of them.
func step(state State, call *Call) (next State, result Result, refusal string) {
	switch call.F {
	case "read":
		return state, state, ""
	case "write":
		return call.Value, nil, ""
	}
	pair := call.Value.([]any)
	if !reflect.DeepEqual(state, pair[0]) {
		return state, nil, "the value differs"
	}
	return pair[1], nil, ""
}

// OPTIONAL: if a check is too slow, rewrite the next two functions for your model, and then set this to true. They merge
// states that no recorded result tells apart, so that the search visits only one of them.
const wantsPreview = false

// What merge needs to know of one key's operations. Here it is every value that one of them looks for.
var seen map[string]bool

// It may also return the positions of operations of the type "info" that no legal order needs.
func preview(listed []Listed) (skip []int) {
	seen = map[string]bool{}
	for _, op := range listed {
		if result, isKnown := op.Result(); isKnown {
			seen[fmt.Sprint(result)] = true
		} else if op.F == "cas" {
			seen[fmt.Sprint(op.Value.([]any)[0])] = true
		}
	}
	return nil
}

// The state itself, or one that stands for it. After both, step must allow the same recorded results.
func merge(state State) State {
	if seen[fmt.Sprint(state)] {
		return state
	}
	return map[string]any{"unseen": true}
}

// FILL IN: an operation for a live run, and its value. The number counts up, and makes values unique.
func propose(chance *rand.Rand, number int64) (f string, value Value) {
	switch chance.Intn(3) {
	case 0:
		return "read", nil
	case 1:
		return "write", number
	}
	return "cas", []int64{number - 1 - chance.Int63n(5), number}
}
