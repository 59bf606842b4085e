// etcdload drives etcd by gRPC, through etcd's own client.  tests/bench/prepare-etcd builds it.
//
//	etcdload [OPTION...] COMMAND ENDPOINT...
//
// These commands use the leader among the endpoints, and wait until there is one:
//
//	leader        prints its endpoint
//	fill          stores every key, and the key that the conditions of txn read
//	put, get      writes or linearizably reads a random key
//	put-retrying  writes a random key, and retries after an error, which an election can cause
//	txn           writes a random key under two conditions
//	lock-client   acquires and releases one lock with the client's concurrency package
//	lock-service  does the same with the server's lock service
//	lock-txn      does the same with one transaction and one delete; it has no queue, so it needs -clients 1
//	grant         creates the leases 1 to -keys
//	renew         renews these leases in turn on one stream, at -rate, and prints the renewals per second
//
// These commands use all endpoints:
//
//	snapshot      saves a snapshot of each member in -directory, concurrently
//	term          prints the highest term
//
// The puts, get, txn and the locks run in a closed loop, for -time or until SIGTERM.  They print the operations per second,
// the median, the 99th percentile and the maximum of the latency in milliseconds, and the events that the watchers received.
// An error ends the program with status 4.
//
// The command relay takes no endpoints.  relay.go describes it.
package main

import (
	"context"
	"crypto/tls"
	"crypto/x509"
	"flag"
	"fmt"
	"os"
	"path/filepath"
	"runtime/debug"
	"strings"
	"time"

	clientv3 "go.etcd.io/etcd/clientv3"
	"go.uber.org/zap"
)

const leaderTimeout = 30 * time.Second

var (
	clients     = flag.Int("clients", 1, "keep this many operations in flight")
	connections = flag.Int("connections", 1, "spread the clients over this many connections")
	keyCount    = flag.Int("keys", 10000, "use this many keys or leases")
	valueBytes  = flag.Int("value-bytes", 64, "write values of this size")
	directory   = flag.String("directory", ".", "save snapshots in this directory")
	duration    = flag.Duration("time", 2*time.Second, "measure for this long")
	warmup      = flag.Duration("warmup", 0, "run for this long before measuring")
	rate        = flag.Int("rate", 500, "renew this many leases per second")
	watchers    = flag.Int("watchers", 0, "watch all keys this many times during the load")
	anyMember   = flag.Bool("any-member", false, "open the connections to each member, and not only to the leader")
	certs       = flag.String("certs", "", "use mutual TLS, with own.pem and hosts.pem of this directory")
)

var background = context.Background()

func check(err error) {
	if err != nil {
		fmt.Fprintln(os.Stderr, "etcdload:", err)
		os.Exit(4)
	}
}

func usage() {
	fmt.Fprintln(os.Stderr, "usage: etcdload [OPTION...] COMMAND ENDPOINT...")
	flag.PrintDefaults()
	os.Exit(2)
}

// tlsConfig returns nil without -certs.
func tlsConfig() *tls.Config {
	if *certs == "" {
		return nil
	}
	own := filepath.Join(*certs, "own.pem")
	certificate, err := tls.LoadX509KeyPair(own, own)
	check(err)
	authority, err := os.ReadFile(filepath.Join(*certs, "hosts.pem"))
	check(err)
	roots := x509.NewCertPool()
	roots.AppendCertsFromPEM(authority)
	return &tls.Config{Certificates: []tls.Certificate{certificate}, RootCAs: roots}
}

func connect(endpoint string) *clientv3.Client {
	// The client would log a warning for each attempt to reach a member that is still starting.
	logging := zap.NewProductionConfig()
	logging.Level.SetLevel(zap.ErrorLevel)
	client, err := clientv3.New(clientv3.Config{Endpoints: []string{endpoint}, TLS: tlsConfig(), LogConfig: &logging})
	check(err)
	return client
}

func isLeader(endpoint string) bool {
	client := connect(endpoint)
	defer client.Close()
	ctx, cancel := context.WithTimeout(background, time.Second)
	defer cancel()
	status, err := client.Status(ctx, endpoint)
	return err == nil && status.Leader == status.Header.MemberId
}

func findLeader(endpoints []string) string {
	for start := time.Now(); time.Since(start) < leaderTimeout; time.Sleep(50 * time.Millisecond) {
		for _, endpoint := range endpoints {
			if isLeader(endpoint) {
				return endpoint
			}
		}
	}
	check(fmt.Errorf("no leader after %v", leaderTimeout))
	return ""
}

func main() {
	flag.Usage = usage
	flag.Parse()
	// The client shares the processors with etcd, so it spends memory to save garbage collections.
	debug.SetGCPercent(1000)
	command := flag.Arg(0)
	if command == "relay" {
		relay()
		return
	}
	if flag.NArg() < 2 || *clients < 1 || *connections < 1 || *keyCount < 1 || *rate < 1 || *valueBytes < 0 {
		usage()
	}
	endpoints := flag.Args()[1:]
	value = strings.Repeat("v", *valueBytes)
	switch {
	case command == "leader":
		fmt.Println(findLeader(endpoints))
	case command == "fill":
		fill(connect(findLeader(endpoints)))
	case command == "grant":
		grant(connect(findLeader(endpoints)))
	case command == "renew":
		renew(connect(findLeader(endpoints)))
	case command == "snapshot":
		saveSnapshots(endpoints)
	case command == "term":
		printTerm(endpoints)
	case workloads[command] != nil:
		measure(endpoints, workloads[command])
	default:
		usage()
	}
}
