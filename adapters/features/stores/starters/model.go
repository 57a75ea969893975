//go:build ignore

// A model: what a correct object does, one call at a time. Each key is an object of its own. This one is a register.
package main

import (
	"encoding/json"
	"fmt"
	"math/rand"
	"os"
	"reflect"
)

type answer map[string]any

type request struct {
	ID, Seed, First, Count int64
	Ask, F                 string
	State, Value           any // Numbers are of type json.Number. A struct of your own can take the place of State's any.
	Result                 any
	Merge                  bool
	Operations             []request
}

// FILL IN: a read changes nothing, a write returns nothing, and an update does both.
var operations = map[string]string{"read": "read", "write": "write", "cas": "write"}

// FILL IN: the state before the first operation. Equal states must be equal as JSON, so sort what comes from a map.
func initial() any {
	return nil
}

// FILL IN: the "state" after the call if it changes, and its "result" unless it is a write; or why it is "refused".
func step(state any, call request) answer {
	switch call.F {
	case "read":
		return answer{"result": state}
	case "write":
		return answer{"state": call.Value}
	}
	pair := call.Value.([]any)
	if !reflect.DeepEqual(state, pair[0]) {
		return answer{"refused": "the value differs"}
	}
	return answer{"state": pair[1]}
}

// OPTIONAL: if a check is too slow, rewrite the next two functions for your model, and then set this to true. They merge
// states that no recorded result tells apart, so that the search visits only one of them.
const wantsPreview = false

// What merge needs to know of one key's operations. Here it is every value that one of them looks for.
func preview(operations []request) map[string]bool {
	seen := map[string]bool{}
	for _, op := range operations {
		if op.F == "read" {
			seen[fmt.Sprint(op.Result)] = true
		} else if op.F == "cas" {
			seen[fmt.Sprint(op.Value.([]any)[0])] = true
		}
	}
	return seen
}

// The state itself, or one that stands for it. After both, step must allow the same recorded results.
func merge(state any, seen map[string]bool) any {
	if seen[fmt.Sprint(state)] {
		return state
	}
	return answer{"unseen": true}
}

// FILL IN: an operation for a live run, and its value. The number counts up, and makes values unique.
func propose(chance *rand.Rand, number int64) (string, any) {
	switch chance.Intn(3) {
	case 0:
		return "read", nil
	case 1:
		return "write", number
	}
	return "cas", []int64{number - 1 - chance.Int63n(5), number}
}

func main() {
	input := json.NewDecoder(os.Stdin)
	input.UseNumber()
	var previewed map[string]bool
	for input.More() {
		var asked request
		if err := input.Decode(&asked); err != nil {
			panic(err)
		}
		var said answer
		switch asked.Ask {
		case "start":
			said = answer{"state": initial(), "operations": operations, "preview": wantsPreview}
		case "preview":
			previewed, said = preview(asked.Operations), answer{}
		case "step":
			said = step(asked.State, asked)
			if state, changes := said["state"]; changes && asked.Merge {
				said["state"] = merge(state, previewed)
			}
		default:
			chance, proposed := rand.New(rand.NewSource(asked.Seed)), []answer{}
			for n := int64(0); n < asked.Count; n++ {
				f, value := propose(chance, asked.First+n)
				proposed = append(proposed, answer{"f": f, "value": value})
			}
			said = answer{"operations": proposed}
		}
		said["id"] = asked.ID
		json.NewEncoder(os.Stdout).Encode(said)
	}
}
