// The operations on keys and locks.  As with kvload, keys have 16 bytes and values have 64 by default.

package main

import (
	"errors"
	"fmt"
	"math/rand"
	"sync"
	"time"

	clientv3 "go.etcd.io/etcd/clientv3"
	"go.etcd.io/etcd/clientv3/concurrency"
	"go.etcd.io/etcd/etcdserver/api/v3lock/v3lockpb"
)

const (
	lockName     = "lock"
	leaseSeconds = 600
	retryPause   = 5 * time.Millisecond
	txnOpsMax    = 128 // the default of etcd's --max-txn-ops
)

type operation func() error

// A workload prepares the operation of one client.
type workload func(connection *clientv3.Client, client int) operation

var workloads = map[string]workload{
	"put":          put,
	"put-retrying": putRetrying,
	"get":          get,
	"txn":          conditionalPut,
	"lock-client":  lockByClient,
	"lock-service": lockByService,
	"lock-txn":     lockByTxn,
}

var value string

func keyName(number int) string {
	return fmt.Sprintf("key%013d", number)
}

func randomKeys(client int) func() string {
	random := rand.New(rand.NewSource(int64(client)))
	return func() string { return keyName(random.Intn(*keyCount)) }
}

// commit treats a false condition as an error.
func commit(txn clientv3.Txn) error {
	reply, err := txn.Commit()
	if err == nil && !reply.Succeeded {
		return errors.New("a condition is false")
	}
	return err
}

// fillBatch stores up to txnOpsMax keys, from the given one on.
func fillBatch(connection *clientv3.Client, first int) {
	var batch []clientv3.Op
	for number := first; number < first+txnOpsMax && number < *keyCount; number++ {
		batch = append(batch, clientv3.OpPut(keyName(number), value))
	}
	check(commit(connection.Txn(background).Then(batch...)))
}

func fill(connection *clientv3.Client) {
	check(commit(connection.Txn(background).Then(clientv3.OpPut("holder", "v"))))
	var running sync.WaitGroup
	for client := 0; client < *clients; client++ {
		running.Add(1)
		go func(first int) {
			defer running.Done()
			for ; first < *keyCount; first += *clients * txnOpsMax {
				fillBatch(connection, first)
			}
		}(client * txnOpsMax)
	}
	running.Wait()
}

func put(connection *clientv3.Client, client int) operation {
	nextKey := randomKeys(client)
	return func() error {
		_, err := connection.Put(background, nextKey(), value)
		return err
	}
}

func putRetrying(connection *clientv3.Client, client int) operation {
	attempt := put(connection, client)
	return func() error {
		start := time.Now()
		err := attempt()
		for err != nil && time.Since(start) < leaderTimeout {
			time.Sleep(retryPause)
			err = attempt()
		}
		return err
	}
}

func get(connection *clientv3.Client, client int) operation {
	nextKey := randomKeys(client)
	return func() error {
		reply, err := connection.Get(background, nextKey())
		if err == nil && len(reply.Kvs) != 1 {
			return errors.New("a key is missing: run fill first")
		}
		return err
	}
}

func conditionalPut(connection *clientv3.Client, client int) operation {
	nextKey := randomKeys(client)
	held := clientv3.Compare(clientv3.Value("holder"), "=", "v")
	missing := clientv3.Compare(clientv3.Version("missing"), "=", 0)
	return func() error {
		return commit(connection.Txn(background).If(held, missing).Then(clientv3.OpPut(nextKey(), value)))
	}
}

func newSession(connection *clientv3.Client) *concurrency.Session {
	session, err := concurrency.NewSession(connection, concurrency.WithTTL(leaseSeconds))
	check(err)
	return session
}

func lockByClient(connection *clientv3.Client, _ int) operation {
	mutex := concurrency.NewMutex(newSession(connection), lockName)
	return func() error {
		if err := mutex.Lock(background); err != nil {
			return err
		}
		return mutex.Unlock(background)
	}
}

func lockByService(connection *clientv3.Client, _ int) operation {
	service := v3lockpb.NewLockClient(connection.ActiveConnection())
	request := &v3lockpb.LockRequest{Name: []byte(lockName), Lease: int64(newSession(connection).Lease())}
	return func() error {
		reply, err := service.Lock(background, request)
		if err != nil {
			return err
		}
		_, err = service.Unlock(background, &v3lockpb.UnlockRequest{Key: reply.Key})
		return err
	}
}

func lockByTxn(connection *clientv3.Client, _ int) operation {
	free := clientv3.Compare(clientv3.CreateRevision(lockName), "=", 0)
	acquire := clientv3.OpPut(lockName, "", clientv3.WithLease(newSession(connection).Lease()))
	return func() error {
		if err := commit(connection.Txn(background).If(free).Then(acquire)); err != nil {
			return err
		}
		_, err := connection.Delete(background, lockName)
		return err
	}
}
