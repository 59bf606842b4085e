#!/usr/bin/env bats
# How many bytes a Paxos node receives when it fetches the registers, and from which sources.
# bats file_tags=tool:paxos-node,tier:rest,sanitized-long
# inputs: paxos-node netfault

export NODE=paxos-node
load node.bash

setup() {
	node_setup
	: >plan
}

# restart_empty NODES WIPED REGISTERS BYTES: n1 decides the registers.  The last WIPED nodes restart without their
# directories at 5 s, and must vote at 60 s.  `percent` is the most that one of them received, relative to the values.
restart_empty() {
	local nodes=() i
	for ((i = 1; i <= $1; i++)); do
		nodes+=(-n "n$i=rm -rf n$i; exec paxos-node --data n$i")
		((i <= $1 - $2)) || echo "{\"at\":\"5s\",\"type\":\"restart\",\"node\":\"n$i\"}" >>plan
	done
	awk -v count="$3" -v bytes="$4" -v nodes="$1" -v wiped="$2" 'BEGIN {
		for (value = "x"; length(value) < bytes;)
			value = value value
		line = "{\"at\":%.0f,\"src\":\"c1\",\"dest\":\"n%d\",\"body\":{\"msg_id\":%d,"
		for (i = 1; i <= count; i++) {
			printf line, 1e9 + 2e9 * i / count, 1, i
			print "\"type\":\"propose\",\"instance\":\"r" i "\",\"value\":\"" substr(value, 1, bytes) "\"}}"
		}
		for (at = 6; at <= 60; at++)
			for (i = nodes; i > nodes - wiped; i--)
				printf line "\"type\":\"status\"}}\n", at * 1e9, i, at
	}' >requests
	netfault --lockstep --scratch --seed 1 --delay 2ms --plan plan --until 61s "${nodes[@]}" <requests >replies 2>log
	assert_equal "$(grep -c propose_ok replies)" "$3"
	# The first status in which each node has the registers.
	grep status_ok replies | jq -s '[group_by(.src)[] | map(.body | select(.votes and (.awaits_vote | not)))[0] // empty]' >voting
	assert_equal "$(jq length voting)" "$2"
	percent=$(($(jq 'map(.counters.bytes_in) | max' voting) * 100 / ($3 * $4)))
	seconds=$(jq 'map(.in_reply_to) | max - 5' voting)
	echo "received $percent % in $seconds s"
}

# limit LINKS RATE: from just before the restart on.
limit() {
	echo "{\"at\":\"4900ms\",\"type\":\"link\",\"link\":\"$1\",\"rate\":\"$2,0\"}" >>plan
}

@test "sync: one of three nodes receives the registers once" {
	restart_empty 3 1 100 10000
	((percent < 135))
}

@test "sync: one of seven nodes receives the registers once" {
	restart_empty 7 1 100 10000
	((percent < 135))
}

# bats test_tags=long
@test "sync: two of five nodes receive the registers less than twice" {
	restart_empty 5 2 100 10000
	((percent < 200))
}

# bats test_tags=long
@test "sync: a node receives many small registers once, with their names and ballots" {
	restart_empty 5 1 3000 100
	((percent < 250))
}

@test "sync: a node receives the registers once although the sources differ" {
	echo '{"at":"1500ms","type":"crash","node":"n2","for":"200ms"}' >>plan
	echo '{"at":"2500ms","type":"crash","node":"n3","for":"200ms"}' >>plan
	restart_empty 5 1 100 10000
	((percent < 135))
}

@test "sync: over slow links, a node receives one page from a second source" {
	limit '*>*' 1mbit
	restart_empty 5 1 200 10000
	((percent < 150))
}

@test "sync: over slow links, a node receives a single large register at most 2.5 times" {
	limit '*>*' 2mbit
	restart_empty 5 1 1 2000000
	((percent < 250))
}

@test "sync: one slow source does not delay the transfer" {
	for slow in n1 n2; do
		: >plan
		limit "$slow>n3" 100kbit
		restart_empty 3 1 100 10000
		((percent < 150 && seconds <= 4))
	done
}

@test "sync: the transfer continues with another source when one crashes" {
	for dead in $(scaled "n1 n2 n3 n4" n1); do
		: >plan
		limit '*>n5' 4mbit
		echo "{\"at\":\"6500ms\",\"type\":\"crash\",\"node\":\"$dead\"}" >>plan
		restart_empty 5 1 100 10000
		((percent < 225 && seconds <= 8))
	done
}
