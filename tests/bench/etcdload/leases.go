// Leases with the ids 1 to -keys.  The generated stubs let the program choose the ids and the pace of the renewals.

package main

import (
	"fmt"
	"sync"
	"time"

	clientv3 "go.etcd.io/etcd/clientv3"
	pb "go.etcd.io/etcd/etcdserver/etcdserverpb"
)

func grant(connection *clientv3.Client) {
	leases := pb.NewLeaseClient(connection.ActiveConnection())
	var running sync.WaitGroup
	for client := 0; client < *clients; client++ {
		running.Add(1)
		go func(first int) {
			defer running.Done()
			for id := first; id <= *keyCount; id += *clients {
				_, err := leases.LeaseGrant(background, &pb.LeaseGrantRequest{ID: int64(id), TTL: leaseSeconds})
				check(err)
			}
		}(client + 1)
	}
	running.Wait()
}

// renew uses one stream for all leases, as the client's KeepAlive does.
func renew(connection *clientv3.Client) {
	stream, err := pb.NewLeaseClient(connection.ActiveConnection()).LeaseKeepAlive(background)
	check(err)
	count := int(duration.Seconds() * float64(*rate))
	interval := time.Second / time.Duration(*rate)
	start := time.Now()
	go func() {
		for sent := 0; sent < count; sent++ {
			time.Sleep(time.Until(start.Add(time.Duration(sent) * interval)))
			check(stream.Send(&pb.LeaseKeepAliveRequest{ID: int64(sent%*keyCount + 1)}))
		}
	}()
	for received := 0; received < count; received++ {
		reply, err := stream.Recv()
		check(err)
		if reply.TTL <= 0 {
			check(fmt.Errorf("lease %d is missing: run grant first", reply.ID))
		}
	}
	fmt.Printf("%.0f\n", float64(count)/time.Since(start).Seconds())
}
