#!/usr/bin/env bats
# No server blocks on its standard error in real time, and no run in virtual time loses a log line.
# bats file_tags=tool:base,tier:rest,sanitized-long
# inputs: faultline-certs faultline-host kv kv-redis netfault paxos-node raft-node simtime
# inputs: tests/base/log_cases.py tests/base/streams.py

load ../lib/setup

check() { python3 -B "$BATS_TEST_DIRNAME/log_cases.py" "$@" 3>&-; }

@test "a cluster elects a leader, serves and stops on SIGTERM while its log is stalled" {
	check cluster_serves raft-node
}

# bats test_tags=long
@test "netfault queues 4 MiB of whole lines, drops the rest, and reports their number" {
	check drops_and_counts
}

@test "a late reader gets the queue and the number of dropped lines after SIGTERM" {
	check delivers_at_end signal
}

@test "a late reader gets the queue and the number of dropped lines at the end of the input" {
	check delivers_at_end input
}

@test "without a listener, netfault waits for a reader that pauses for longer than a server would wait" {
	netfault -n n1='seq 100000 >&2; touch logged; exec cat >/dev/null' < <(eventually test -e logged) 2>&1 |
		{ eventually test -e logged; sleep 6; cat; } >log # sleep: longer than the 5 s that a server waits
	assert_equal "$(grep -c '^n1: ' log)" 100000
}

@test "a command of --background does not block on a stalled log" {
	check background_runs
}

@test "netfault --virtual waits for a stalled log, and loses no line" {
	check virtual_time_waits netfault --virtual --seed 1
}

# bats test_tags=long
@test "a server under simtime waits for a stalled log, and loses no line" {
	check virtual_time_waits simtime -- netfault --seed 1
}

@test "a node serves while its log is stalled, and logs when the reader returns" {
	check node_serves raft-node
	check node_serves paxos-node
}

@test "a late reader gets a node's fatal error" {
	check node_delivers_its_error raft-node
}

@test "kv-redis serves while its log is stalled, and logs when the reader returns" {
	check redis_serves
}

@test "an isolated kv-redis serves while its log is stalled" {
	kv-redis --check-isolation || skip 'this system cannot isolate kv-redis'
	check redis_serves --isolate
}

@test "the TLS client closes a failed connection while its log is stalled" {
	faultline-certs host n1=127.0.0.1
	faultline-certs client alice
	check tls_client_closes cluster/clients/alice/certs/own.pem
}

@test "faultline-host serves and rejects a reload while its log is stalled" {
	check host_serves
}

@test "faultline-host leaves no process behind while its log is stalled" {
	check host_leaves_no_process
}
