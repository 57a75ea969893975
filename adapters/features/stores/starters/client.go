// One operation a line on standard input, one answer a line on standard output. Never retry, never cache; log to standard error.
package main

import (
	"encoding/json"
	"fmt"
	"net"
	"os"
	"time"
)

type message map[string]any

func connect() (net.Conn, error) {
	return net.DialTimeout("tcp", net.JoinHostPort(os.Args[1], os.Args[2]), 2*time.Second)
}

func perform(f, key, value any) message {
	var request string
	switch f { // FILL IN: how your system is asked.
	case "read":
		request = fmt.Sprintln("read", key)
	case "write":
		request = fmt.Sprintln("write", key, value)
	case "cas":
		request = fmt.Sprintln("cas", key, value.([]any)[0], value.([]any)[1])
	default:
		return message{"type": "fail", "error": "unsupported"}
	}
	server, err := connect()
	if err != nil { // fail: it certainly was not done, as nothing was sent
		return message{"type": "fail", "error": err.Error()}
	}
	defer server.Close()
	server.SetDeadline(time.Now().Add(2 * time.Second))
	fmt.Fprint(server, request)
	status, rest := "", "null"
	fmt.Fscanln(server, &status, &rest)
	switch status {
	case "ok": // ok: it was done; a read has a number, or null
		return message{"type": "ok", "value": json.RawMessage(rest)}
	case "no": // fail: the server says that it changed nothing
		return message{"type": "fail", "error": rest}
	}
	return message{"type": "info", "error": "no answer"} // info: perhaps it was done, or will be
}

func main() {
	input := json.NewDecoder(os.Stdin)
	input.UseNumber()
	for asked := (message{}); input.Decode(&asked) == nil; {
		answer := perform(asked["f"], asked["key"], asked["value"])
		answer["id"] = asked["id"]
		json.NewEncoder(os.Stdout).Encode(answer)
	}
}
