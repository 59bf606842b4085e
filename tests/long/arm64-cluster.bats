#!/usr/bin/env bats
# shellcheck disable=SC2154  # the setup files set `arm64_bin` and `patience`
# Nodes of x86-64 and of arm64, under qemu-user, form one cluster and read each other's files.
# bats file_tags=tool:raft-node,tool:paxos-node,tier:long,each-protocol,unsanitized
# inputs: all

load arm64/setup

NODE=${NODE:-raft-node}
export FAULTLINE_SERVER=unix:net

setup_file() {
	build_for_arm64
}

teardown() {
	[ ! -e router.pid ] || stop_cluster
	tail -n 30 cluster.log 2>/dev/null || true
}

# start_cluster 'ARCHITECTURE...' [NODE-OPTION...]: starts n1, n2 and so on, each on its architecture.
start_cluster() {
	local architecture name nodes=()
	for architecture in $1; do
		name=n$((${#nodes[@]} + 1))
		nodes+=("--node=$name=exec '$(on "$architecture" type -P "$NODE")' --data $name --election-timeout 1s-2s ${*:2}")
	done
	netfault --listen unix:net "${nodes[@]}" </dev/null >>cluster.log 2>&1 3>&- &
	echo $! >router.pid
	client wait caught-up
}

stop_cluster() {
	kill "$(cat router.pid)"
	wait "$(cat router.pid)" || true
	rm router.pid
}

client() {
	kv -t "${patience}s" "$@"
}

# write_keys PREFIX: stores 300 values of up to 6 KB, and adds them to the file `expected`.
write_keys() {
	jq -nc --arg prefix "$1" 'range(1; 301) | [$prefix + ["a", "é", "😀"][. % 3] + tostring, [-., 0.5, "ü€" * (4 * .)]]' >pairs
	client import pairs
	cat pairs >>expected
}

has_expected_keys() {
	client --to "$1" list --stale --json | cmp - <(sort expected)
}

# assert_replicas NODE...: each node lists the expected keys in order, and the checksums agree.
assert_replicas() {
	local name
	for name; do eventually has_expected_keys "$name"; done
	eventually client health
}

@test "a mixed cluster replicates under each leader, for clients of both architectures" {
	local leader
	start_cluster 'x86-64 arm64 arm64'
	for leader in n1 n2; do
		eventually client transfer "$leader"
		on x86-64 write_keys "$leader/x86-64/"
		on arm64 write_keys "$leader/arm64/"
	done
	on arm64 assert_replicas n1 n2 n3
}

@test "a mixed cluster stays linearizable under crashes and partitions" {
	local options='--snapshot-every 50 --segment-size 64K' seed
	for seed in 1 2 3; do
		run -0 netfault --lockstep --scratch --seed "$seed" --nemesis crash,partition --every 1s --calm 8s --loss 2% --delay 2ms \
			-n "n1=exec $NODE $options" -n "n2=exec '$arm64_bin/$NODE' $options" -n "n3=exec '$arm64_bin/$NODE' $options" \
			--client 'c1=kvload -s - --nodes n1,n2,n3 --clients 4 --think 40ms --keys 3 --time 10s --timeout 1s --history history' \
			--judge 'lincheck history' </dev/null
	done
}

# check_snapshot_transfer FROM TO
check_snapshot_transfer() {
	local name
	start_cluster "$1 $1 $2" --segment-size 64K
	client net crash n3
	write_keys missed/
	for name in n1 n2; do
		eventually has_expected_keys "$name"
		client --to "$name" snapshot
	done
	# Until they restart, the nodes keep the entries that n3 has missed.
	stop_cluster
	start_cluster "$1 $1 $2" --segment-size 64K
	assert_replicas n1 n2 n3
	# n3 has written too little to take a snapshot of its own.
	ls n3/*.snapshot
}

@test "an arm64 node catches up from the snapshot of an x86-64 node" {
	check_snapshot_transfer x86-64 arm64
}

@test "an x86-64 node catches up from the snapshot of an arm64 node" {
	check_snapshot_transfer arm64 x86-64
}

@test "a data directory with a snapshot and a log moves to arm64 and back" {
	local architecture round=0
	: >expected
	for architecture in x86-64 arm64 x86-64; do
		round=$((round + 1))
		start_cluster "$architecture"
		assert_replicas n1
		write_keys "$round/snapshot/"
		client snapshot
		write_keys "$round/log/"
		stop_cluster
	done
}

# check_restore FROM TO
check_restore() {
	start_cluster "$1"
	write_keys saved/
	on "$1" client backup backup
	stop_cluster
	rm -r n1
	on "$2" kv backup --check backup
	start_cluster "$2" --restore backup
	assert_replicas n1
}

@test "a backup from x86-64 is verified and restored on arm64" {
	check_restore x86-64 arm64
}

@test "a backup from arm64 is verified and restored on x86-64" {
	check_restore arm64 x86-64
}
