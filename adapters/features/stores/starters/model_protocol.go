//go:build ignore

// This answers Faultline's requests with the functions of model.go. There is nothing to edit here.
package main

import (
	"bytes"
	"encoding"
	"encoding/json"
	"fmt"
	"maps"
	"math/rand"
	"os"
	"reflect"
	"slices"
	"strings"
)

// Call is an operation as the model gets it.
type Call struct {
	F     string
	Value Value

	recorded      []byte // The result as JSON, or nil if there is none.
	result        Result
	wasResultRead bool
	isResultExact bool // The decoded result is known to have the recorded JSON.
}

// Result returns the recorded result. A write has none, and neither has an operation that timed out.
func (call *Call) Result() (result Result, isKnown bool) {
	call.wasResultRead = true
	return call.result, call.recorded != nil
}

// Listed is an operation of a preview. It preceded another one if its End is less than the other's Start.
type Listed struct {
	*Call
	Type       string // ok, fail or info
	Start, End int64
}

type request struct {
	ID, Seed, First, Count, Start, End int64
	Ask, F, Type                       string
	State, Value, Result               json.RawMessage
	Merge                              bool
	Operations                         []request
}

type answer map[string]any

// fail ends the process, and Faultline then shows the message.
func fail(format string, arguments ...any) {
	fmt.Fprintf(os.Stderr, format+"\n", arguments...)
	os.Exit(1)
}

func encoded(value any) []byte {
	text, err := json.Marshal(value)
	if err != nil {
		fail("%v", err)
	}
	return text
}

func encodesItself(t reflect.Type) bool {
	pointer := reflect.PointerTo(t)
	return pointer.Implements(reflect.TypeFor[json.Marshaler]()) || pointer.Implements(reflect.TypeFor[encoding.TextMarshaler]())
}

// holds reports whether T, or a type within it, passes the test. It does not look into a type that encodes itself.
func holds[T any](test func(reflect.Type) bool) bool {
	for types, next := []reflect.Type{reflect.TypeFor[T]()}, 0; next < len(types); next++ {
		t := types[next]
		switch kind := t.Kind(); {
		case test(t):
			return true
		case encodesItself(t) || slices.Contains(types[:next], t):
		case kind == reflect.Array || kind == reflect.Map || kind == reflect.Pointer || kind == reflect.Slice:
			types = append(types, t.Elem())
		case kind == reflect.Struct:
			for field := range t.Fields() {
				types = append(types, field.Type)
			}
		}
	}
	return false
}

func isAny(t reflect.Type) bool { return t.Kind() == reflect.Interface }

func isFloat(t reflect.Type) bool { return t.Kind() == reflect.Float32 || t.Kind() == reflect.Float64 }

func hasField(t reflect.Type, test func(field reflect.StructField) bool) bool {
	return t.Kind() == reflect.Struct && !encodesItself(t) && slices.ContainsFunc(slices.Collect(t.Fields()), test)
}

func losesAField(t reflect.Type) bool {
	return hasField(t, func(field reflect.StructField) bool {
		return !field.IsExported() && !field.Anonymous || field.Tag.Get("json") == "-"
	})
}

// With such a type, values that differ may have equal JSON.
func isLoose(t reflect.Type) bool {
	omits := func(field reflect.StructField) bool { return strings.Contains(field.Tag.Get("json"), ",omit") }
	return isAny(t) || encodesItself(t) || losesAField(t) || hasField(t, omits)
}

var resultIsLoose, resultHoldsFloat = holds[Result](isLoose), holds[Result](isFloat)
var usesAny = holds[State](isAny) || holds[Value](isAny) || holds[Result](isAny)

func decode(text []byte, into any, keepsNumbers bool) error {
	if !keepsNumbers {
		return json.Unmarshal(text, into)
	}
	decoder := json.NewDecoder(bytes.NewReader(text))
	decoder.UseNumber()
	return decoder.Decode(into)
}

func decoded[T any](text []byte, name string) (value T) {
	if err := decode(text, &value, usesAny); err != nil {
		fail("%.200s does not fit the type %s: %v", text, name, err)
	}
	return value
}

func newCall(f string, value, recorded []byte) *Call {
	call := &Call{F: f, Value: decoded[Value](value, "Value"), recorded: recorded}
	if recorded != nil {
		// A result of another type is a wrong result, which no step can return.
		_ = decode(recorded, &call.result, usesAny)
	}
	return call
}

// As for Faultline, 1 and 1.0 differ, unless the result has floats, which Go writes without ".0".
func isSameNumber(a, b json.Number) bool {
	isReal := func(number json.Number) bool { return strings.ContainsAny(string(number), ".eE") }
	x, _ := a.Float64()
	y, _ := b.Float64()
	return a == b || x == y && (isReal(a) && isReal(b) || resultHoldsFloat && isReal(a) != isReal(b))
}

func isSameValue(a, b any) bool {
	switch a := a.(type) {
	case json.Number:
		other, isNumber := b.(json.Number)
		return isNumber && isSameNumber(a, other)
	case []any:
		other, isList := b.([]any)
		return isList && slices.EqualFunc(a, other, isSameValue)
	case map[string]any:
		other, isMap := b.(map[string]any)
		return isMap && maps.EqualFunc(a, other, isSameValue)
	}
	return a == b
}

func isSameJSON(a, b []byte) bool {
	var first, second any
	return bytes.Equal(a, b) || decode(a, &first, true) == nil && decode(b, &second, true) == nil && isSameValue(first, second)
}

// isRecorded compares as JSON, because decoding makes zero of a null and drops unknown members.
func (call *Call) isRecorded(result Result) bool {
	if resultIsLoose {
		return isSameJSON(encoded(result), call.recorded)
	}
	if !reflect.DeepEqual(result, call.result) {
		return false
	}
	call.isResultExact = call.isResultExact || isSameJSON(encoded(result), call.recorded)
	return call.isResultExact
}

func answerStep(asked request) answer {
	call := newCall(asked.F, asked.Value, asked.Result)
	next, result, refusal := step(decoded[State](asked.State, "State"), call)
	if refusal != "" {
		return answer{"refused": refusal}
	}
	if asked.Merge && operations[call.F] != "read" {
		next = merge(next)
	}
	said := answer{"state": next}
	switch {
	case operations[call.F] == "write":
	case !call.wasResultRead && !resultHoldsFloat:
		said["result"] = result
	case call.recorded == nil:
	case call.isRecorded(result):
		said["accepted"] = true
	default:
		return answer{"refused": fmt.Sprintf("its result would be %s", encoded(result))}
	}
	return said
}

func answerTo(asked request) (said answer) {
	switch asked.Ask {
	case "start":
		if holds[State](losesAField) || holds[Value](losesAField) {
			fail(`the type State or Value has a field that JSON would lose; begin its name with a capital letter, and do not tag it "-"`)
		}
		said = answer{"state": initial(), "operations": operations, "preview": wantsPreview}
	case "step":
		said = answerStep(asked)
	case "preview":
		var listed []Listed
		for _, op := range asked.Operations {
			if op.Type != "ok" || operations[op.F] == "write" {
				op.Result = nil
			}
			listed = append(listed, Listed{newCall(op.F, op.Value, op.Result), op.Type, op.Start, op.End})
		}
		said = answer{"skip": preview(listed)}
	default:
		chance, proposed := rand.New(rand.NewSource(asked.Seed)), []answer{}
		for n := range asked.Count {
			f, value := propose(chance, asked.First+n)
			proposed = append(proposed, answer{"f": f, "value": value})
		}
		said = answer{"operations": proposed}
	}
	said["id"] = asked.ID
	return said
}

func main() {
	for input := json.NewDecoder(os.Stdin); input.More(); {
		var asked request
		if err := input.Decode(&asked); err != nil {
			fail("%v", err)
		}
		fmt.Printf("%s\n", encoded(answerTo(asked)))
	}
}
