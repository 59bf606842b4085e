// The relay performs single requests for links_etcd.py, concurrently.  It reads and prints one JSON object per line:
//
//	{"id":1,"endpoint":"n1:2379","type":"write","key":"k","value":"v"}    {"id":1,"type":"ok"}
//	{"id":2,"endpoint":"n2:2379","type":"read","key":"k"}                 {"id":2,"type":"error","text":"..."}

package main

import (
	"encoding/json"
	"io"
	"os"
	"sync"

	clientv3 "go.etcd.io/etcd/clientv3"
)

type relayRequest struct {
	ID                         int
	Endpoint, Type, Key, Value string
}

type relayReply struct {
	ID   int    `json:"id"`
	Type string `json:"type"`
	Text string `json:"text,omitempty"`
}

func (request relayRequest) perform(connection *clientv3.Client) relayReply {
	op := clientv3.OpGet(request.Key)
	if request.Type == "write" {
		op = clientv3.OpPut(request.Key, request.Value)
	}
	if _, err := connection.Do(background, op); err != nil {
		return relayReply{request.ID, "error", err.Error()}
	}
	return relayReply{request.ID, "ok", ""}
}

func relay() {
	input, output := json.NewDecoder(os.Stdin), json.NewEncoder(os.Stdout)
	var printing sync.Mutex
	byEndpoint := map[string]*clientv3.Client{}
	for {
		var request relayRequest
		err := input.Decode(&request)
		if err == io.EOF {
			return
		}
		check(err)
		if byEndpoint[request.Endpoint] == nil {
			byEndpoint[request.Endpoint] = connect(request.Endpoint)
		}
		go func(connection *clientv3.Client) {
			reply := request.perform(connection)
			printing.Lock()
			defer printing.Unlock()
			check(output.Encode(reply))
		}(byEndpoint[request.Endpoint])
	}
}
