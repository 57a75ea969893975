//go:build ignore

// Writes the captures of generic/ into the current directory. See README.md.
package main

import (
	"bytes"
	"context"
	"encoding/binary"
	"encoding/gob"
	"encoding/json"
	"errors"
	"io"
	"net"
	"net/http"
	"net/rpc"
	"net/rpc/jsonrpc"
	"os"
	"strings"
	"time"

	"google.golang.org/grpc"
	"google.golang.org/grpc/credentials/insecure"
	"google.golang.org/protobuf/types/known/emptypb"
	"google.golang.org/protobuf/types/known/structpb"
)

func must[T any](value T, err error) T {
	if err != nil {
		panic(err)
	}
	return value
}

type recorded struct {
	net.Conn
	file *os.File
}

func (c recorded) note(direction int, data []byte) {
	if len(data) > 0 {
		c.file.Write(append(binary.BigEndian.AppendUint16(nil, uint16(direction|len(data))), data...))
	}
}

func (c recorded) Read(data []byte) (int, error) {
	n, err := c.Conn.Read(data)
	c.note(0x8000, data[:n])
	return n, err
}

func (c recorded) Write(data []byte) (int, error) {
	c.note(0, data)
	return c.Conn.Write(data)
}

type recorder struct {
	net.Listener
	name string
}

func (l recorder) Accept() (net.Conn, error) {
	return recorded{must(l.Listener.Accept()), must(os.Create(l.name + ".bin"))}, nil
}

func serve(name string, server func(net.Listener)) string {
	listener := must(net.Listen("tcp", "127.0.0.1:0"))
	go server(recorder{listener, name})
	return listener.Addr().String()
}

type (
	Put struct {
		Key   string
		Value any
	}
	Details struct {
		At     time.Time
		Counts map[int]float64
		Pair   [2]int8
		Raw    []byte
		Next   *Details
	}
	Entry struct {
		Term    uint64
		Command any
	}
	Args struct {
		Term, PrevLogIndex int
		Entries            []Entry
	}
	Reply struct {
		Term    int
		Success bool
	}
	Raft struct{}
)

var details = Details{time.Unix(1, 0).UTC(), map[int]float64{7: 1.5}, [2]int8{0, -3}, []byte{255, 'a'}, &Details{}}
var full = Args{300, -1, []Entry{{0, nil}, {1, 42}, {2, Put{"é", details}}, {2, Put{"k", "v"}}}}

func (Raft) Append(args Args, reply *Reply) error {
	if args.Term < 0 {
		return errors.New("stopped")
	}
	*reply = Reply{args.Term, args.Term > 0}
	return nil
}

func call(client *rpc.Client) {
	for _, args := range []Args{{}, {Term: -1}, full} {
		client.Call("Raft.Append", args, &Reply{})
	}
}

func recordHTTP() {
	http.HandleFunc("/append", func(w http.ResponseWriter, r *http.Request) {
		io.Copy(io.Discard, r.Body)
		w.(http.Flusher).Flush()
		json.NewEncoder(w).Encode(Reply{2, true})
	})
	url := "http://" + serve("http", func(l net.Listener) { http.Serve(l, nil) })
	waiting := must(http.NewRequest("POST", url+"/append", io.MultiReader(strings.NewReader(`{"Term":"}\""}`))))
	waiting.Header.Set("Expect", "100-continue")
	io.ReadAll(must(http.DefaultClient.Do(waiting)).Body)
	io.ReadAll(must(http.Head(url + "/missing")).Body)
	io.ReadAll(must(http.Get(url + "/missing?term=3&id=n%201&pre=true")).Body)
	var body bytes.Buffer
	gob.NewEncoder(&body).Encode(Args{Term: 2})
	io.ReadAll(must(http.Post(url+"/append", "", &body)).Body)
}

func recordGRPC() {
	server := grpc.NewServer(grpc.UnknownServiceHandler(func(_ any, stream grpc.ServerStream) error {
		for stream.RecvMsg(&emptypb.Empty{}) == nil {
			if name, _ := grpc.MethodFromServerStream(stream); name == "/demo.Raft/Fail" {
				return errors.New("stopped")
			}
			stream.SendMsg(must(structpb.NewStruct(map[string]any{"a": false, "b": nil, "c": 1.5})))
		}
		return nil
	}))
	address := serve("grpc", func(l net.Listener) { server.Serve(l) })
	client := must(grpc.NewClient(address, grpc.WithTransportCredentials(insecure.NewCredentials())))
	request := &emptypb.Empty{}
	request.ProtoReflect().SetUnknown([]byte("\x08\x02\x12\x05\x08\x01\x2a\x01\xff\x12\x00"))
	for _, method := range []string{"Append", "Fail", "Append"} {
		client.Invoke(context.Background(), "/demo.Raft/"+method, request, &emptypb.Empty{})
	}
	both := &grpc.StreamDesc{ClientStreams: true, ServerStreams: true}
	stream := must(client.NewStream(context.Background(), both, "/demo.Raft/Stream"))
	for range 2 {
		stream.SendMsg(&emptypb.Empty{})
		stream.RecvMsg(&emptypb.Empty{})
	}
}

func main() {
	gob.Register(Put{})
	gob.Register(Details{})
	rpc.Register(Raft{})
	rpc.HandleHTTP()
	call(must(rpc.Dial("tcp", serve("net-rpc", rpc.Accept))))
	call(must(rpc.DialHTTP("tcp", serve("net-rpc-connect", func(l net.Listener) { http.Serve(l, nil) }))))
	call(must(jsonrpc.Dial("tcp", serve("json-rpc", func(l net.Listener) { jsonrpc.ServeConn(must(l.Accept())) }))))
	var stream bytes.Buffer
	encoder := gob.NewEncoder(&stream)
	var wrapped any = Put{"k", 1}
	for _, value := range []any{&wrapped, Reply{}, []string{"a"}, full} {
		encoder.Encode(value)
	}
	recorded{file: must(os.Create("gob.bin"))}.note(0x8000, stream.Bytes())
	recordHTTP()
	recordGRPC()
}
