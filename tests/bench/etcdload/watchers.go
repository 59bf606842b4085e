// The watchers that run beside a load.

package main

import (
	"sync/atomic"

	clientv3 "go.etcd.io/etcd/clientv3"
)

// startWatchers returns the counter of their events.  Each has its own connection, and the members take turns.
func startWatchers(endpoints []string) *atomic.Int64 {
	var events atomic.Int64
	for number := 0; number < *watchers; number++ {
		connection := connect(endpoints[number%len(endpoints)])
		replies := connection.Watch(background, "", clientv3.WithPrefix(), clientv3.WithCreatedNotify())
		created := <-replies
		check(created.Err())
		go func() {
			for reply := range replies {
				check(reply.Err())
				events.Add(int64(len(reply.Events)))
			}
		}()
	}
	return &events
}
