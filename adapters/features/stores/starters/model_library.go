//go:build ignore

// These are the functions of a shared library with the model of model.go. There is nothing to edit here.
package main

/*
#include <stdint.h>
#include <stdlib.h>
typedef struct { uint32_t operation, type, start, end, skip; } faultline_listed;
*/
import "C"

import (
	"encoding/binary"
	"math"
	"reflect"
	"strconv"
	"unsafe"
)

type numberedState struct {
	state State
	key   string
}

type numberedCall struct {
	*Call
	isRead              bool
	valueKey, resultKey string
}

var (
	allCalls      []numberedCall
	allStates     []numberedState
	stateNumbers  map[string]C.uint32_t // by key
	unusedNumbers []C.uint32_t
	// So many more steps are checked for the mistakes that would spoil a stored state or call.
	stepsToCheck int
	lastText     *C.char
)

var (
	stateHoldsAny = holds[State](isAny)
	stateKeys     = newKeyMaker[State]()
	valueKeys     = newKeyMaker[Value]()
	resultKeys    = newKeyMaker[Result]()
)

// The text holds until the next one is made.
func cText(text []byte) *C.char {
	C.free(unsafe.Pointer(lastText))
	lastText = (*C.char)(C.CBytes(append(text, 0)))
	return lastText
}

func goBytes(text *C.char) []byte {
	if text == nil {
		return nil
	}
	return []byte(C.GoString(text))
}

// appendKey encodes a value that has no map and no `any`, several times as fast as JSON does.
func appendKey(key []byte, value reflect.Value) []byte {
	switch kind := value.Kind(); {
	case value.CanInt():
		return binary.AppendVarint(key, value.Int())
	case value.CanUint():
		return binary.AppendUvarint(key, value.Uint())
	case value.CanFloat():
		return binary.AppendUvarint(key, math.Float64bits(value.Float()))
	case kind == reflect.Bool:
		return strconv.AppendBool(key, value.Bool())
	case kind == reflect.String:
		return append(binary.AppendUvarint(key, uint64(value.Len())), value.String()...)
	case kind == reflect.Struct:
		for i := range value.NumField() {
			key = appendKey(key, value.Field(i))
		}
		return key
	case kind != reflect.Array && value.IsNil():
		return append(key, 0)
	case kind == reflect.Pointer:
		return appendKey(append(key, 1), value.Elem())
	}
	key = binary.AppendUvarint(key, uint64(value.Len())+1)
	for i := range value.Len() {
		key = appendKey(key, value.Index(i))
	}
	return key
}

// A keyMaker gives equal keys to equal values. A key holds until the next one is made.
type keyMaker[T any] struct {
	needsJSON bool
	value     T // Reflection would move any other variable to the heap.
	key       []byte
}

func newKeyMaker[T any]() *keyMaker[T] {
	return &keyMaker[T]{needsJSON: holds[T](func(t reflect.Type) bool {
		return isAny(t) || t.Kind() == reflect.Map || encodesItself(t)
	})}
}

func (maker *keyMaker[T]) keyOf(value T) []byte {
	if maker.needsJSON {
		return encoded(value)
	}
	maker.value = value
	maker.key = appendKey(maker.key[:0], reflect.ValueOf(&maker.value).Elem())
	return maker.key
}

func numberOf(state State) C.uint32_t {
	if stateHoldsAny {
		// So that step sees the same types as in a program.
		state = decoded[State](encoded(state), "State")
	}
	key := stateKeys.keyOf(state)
	number, isKnown := stateNumbers[string(key)]
	if isKnown {
		return number
	}
	if last := len(unusedNumbers) - 1; last >= 0 {
		number, unusedNumbers = unusedNumbers[last], unusedNumbers[:last]
	} else {
		number, allStates = C.uint32_t(len(allStates)), append(allStates, numberedState{})
	}
	allStates[number] = numberedState{state, string(key)}
	stateNumbers[allStates[number].key] = number
	return number
}

func checkUnchanged(before numberedState, call numberedCall) {
	const remedy = "clone a map or slice before you change it or append to it"
	if string(stateKeys.keyOf(before.state)) != before.key {
		fail("step has changed a state that it was given, which is now %.200s; %s", encoded(before.state), remedy)
	}
	if string(valueKeys.keyOf(call.Value)) != call.valueKey ||
		call.wasResultRead && string(resultKeys.keyOf(call.result)) != call.resultKey {
		fail("step has changed the value or the result of a call of %s; %s", call.F, remedy)
	}
}

//export faultline_model_version
func faultline_model_version() C.uint32_t { return 1 }

//export faultline_model_ask
func faultline_model_ask(line *C.char) *C.char {
	return cText(encoded(answerTo(decoded[request](goBytes(line), "request"))))
}

//export faultline_model_reset
func faultline_model_reset(isVerifying C.uint32_t) C.uint32_t {
	allStates, stateNumbers, unusedNumbers, stepsToCheck = nil, map[string]C.uint32_t{}, nil, 500
	if isVerifying != 0 {
		stepsToCheck = math.MaxInt
	}
	return numberOf(initial())
}

//export faultline_model_add
func faultline_model_add(f, value, result *C.char) {
	call := newCall(C.GoString(f), goBytes(value), goBytes(result))
	allCalls = append(allCalls, numberedCall{
		call, operations[call.F] == "read", string(valueKeys.keyOf(call.Value)), string(resultKeys.keyOf(call.result))})
}

//export faultline_model_step
func faultline_model_step(state, operation, merges C.uint32_t) C.uint32_t {
	before, call := allStates[state], allCalls[operation]
	call.wasResultRead = false
	next, result, refusal := step(before.state, call.Call)
	isChecked := stepsToCheck > 0
	if isChecked {
		stepsToCheck--
		checkUnchanged(before, call)
	}
	switch {
	case refusal != "" || call.recorded != nil && !call.isRecorded(result):
		return math.MaxUint32
	case call.isRead && !isChecked:
		return state
	case merges != 0 && !call.isRead:
		next = merge(next)
	}
	return numberOf(next)
}

//export faultline_model_preview
func faultline_model_preview(first *C.faultline_listed, count C.uint32_t) {
	given, listed := unsafe.Slice(first, count), make([]Listed, count)
	for i, op := range given {
		listed[i] = Listed{allCalls[op.operation].Call, [...]string{"ok", "fail", "info"}[op._type], int64(op.start), int64(op.end)}
	}
	for _, i := range preview(listed) {
		given[i].skip = 1
	}
}

//export faultline_model_state
func faultline_model_state(state C.uint32_t) *C.char { return cText(encoded(allStates[state].state)) }

//export faultline_model_forget
func faultline_model_forget(state C.uint32_t) {
	delete(stateNumbers, allStates[state].key)
	allStates[state], unusedNumbers = numberedState{}, append(unusedNumbers, state)
}
