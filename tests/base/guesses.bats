#!/usr/bin/env bats
# An option or a command that a user guesses gets a pointer to the right form, and no wrong advice.
# bats file_tags=tool:hashring,tool:raft-node,tool:paxos-node,tool:netfault,tool:kvload,tool:kv,tool:kv-redis,tier:quick,sanitized-long
# inputs: hashring kv kv-redis kvload netfault paxos-node raft-node simtime

bats_require_minimum_version 1.5.0
bats_load_library bats-support
bats_load_library bats-assert

setup() {
	bin=$(cd "${FAULTLINE_BIN:-$BATS_TEST_DIRNAME/../../build/bin}" && pwd)
	export PATH="$bin:$PATH" LC_ALL=C
	cd "$BATS_TEST_TMPDIR" || return
}

# points TEXT COMMAND...: the command is a usage error whose first line has the text.
points() {
	run -2 "${@:2}" </dev/null
	assert_line --index 0 --partial "$1"
}

@test "a node points from network options to --nodes and netfault" {
	for node in raft-node paxos-node; do
		for option in --peers --cluster --members; do
			points '--nodes n1,n2,n3' "$node" "$option" n1,n2
		done
		for option in --port --listen --host --port=7000; do
			points 'netfault --listen tcp:HOST:PORT' "$node" "$option" 7000
		done
		points '--data DIR' "$node" --data-dir d
	done
}

@test "the other tools point from guessed options to their own" {
	points '--peer NAME=' netfault --peers a,b
	points '--listen tcp:HOST:PORT' netfault --port 7000
	points '--server tcp:HOST:PORT' kv --port 7000 get x
	points '--listen tcp:127.0.0.1:6379' kv-redis --port 6379
	points 'TLS proxy' kv-redis --requirepass secret
	points '--server tcp:HOST:PORT' kvload --host localhost
	points '--nodes a,b,c' hashring --peers a,b
}

@test "the options of etcd, Consul, Maelstrom and load generators point to the right form" {
	for node in raft-node paxos-node; do
		points 'netfault --listen' "$node" --listen-client-urls tcp:127.0.0.1:2379
		points 'netfault --listen' "$node" -p 7000
		points 'netfault -n COUNT' "$node" --bootstrap-expect 3
		points 'kv help join' "$node" --join tcp:127.0.0.1:7000
	done
	points '-n COUNT' netfault --nodes 3
	points '-n COUNT' netfault --node-count 3
	points '--until T' netfault --time-limit 10
	points '--clients N' kvload -c 10
	points '--time T' kvload --duration 10s
	points '--listen tcp:' kv-redis -p 6379
}

@test "kv points from the commands of other stores to its own" {
	points 'kv join NODE' kv member add n4
	points 'kv join NODE' kv add-node n4
	points 'kv leave NODE' kv remove-node n4
	points 'kv net crash NODE' kv stop n1
	points 'kv help join' kv scale 5
	points 'kv delete --all' kv FLUSHALL
	points '--ttl T' kv put k v --expire 5
}

@test "netfault points from a guessed command to the tool that does the job" {
	points 'netfault -n 3 --listen' netfault start 3 raft-node
	points 'kv help net' netfault crash leader
	points 'kv help join' netfault add n4
	points 'put -- before' netfault -n 3 raft-node --data d
	points 'kv help join' kv net add n4
}

@test "a guess takes no abbreviation away" {
	netfault --host --version
	netfault --peer n2=unix:n2 --version
	raft-node --node n1 --d data --version
	kv --p x --version
	kvload --cl 2 --version
}

@test "kv net points from a setting to the link command" {
	points "kv net link '*>*' delay=100ms" kv -s - net delay 100ms
	points "kv net link '*>*' delay=7ms" kv -s - net delay=7ms
	points "kv net link '*>*' delay=100ms" kv -s - net latency n1
	points "kv net link '*>*' loss=1%" kv -s - net drop 1% for 2s
	points "kv net link '*>*' delay=100ms" kv -s - delay 100ms
	run -4 kv -s - net link '*>*' delay=100ms </dev/null
	assert_output --partial '"type":"link"'
}

@test "nodes that exit over a mistyped option cause no advice to use --maelstrom" {
	for mode in --virtual --lockstep '--supervise --listen unix:s'; do
		# shellcheck disable=SC2086 # a mode may be several words
		run -1 timeout 120 netfault $mode --seed 1 --until 100s -n 3 -- raft-node --data-dir '{id}' </dev/null
		assert_output --partial "unknown option '--data-dir'"
		refute_output --partial --maelstrom
	done
	# Node n2 exits right after the peer_down of n1, without a reply to init.
	run -1 timeout 60 netfault --virtual --seed 1 --until 1s -n n1='sleep 0.1; exit 1' \
		-n n2='grep -q peer_down; exit 1' </dev/null
	assert_output --partial "node 'n2' ended with status 1"
	refute_output --partial --maelstrom
}
