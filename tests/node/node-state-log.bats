#!/usr/bin/env bats
# The lines that a node logs when its state changes. All but the disk's run in virtual time.
# bats file_tags=tool:raft-node,tool:paxos-node,tier:rest,each-protocol,sanitized-long
# inputs: $NODE netfault paxos-node tests/fixtures/kill/fault.c

# shellcheck disable=SC2154,SC2030,SC2031     # node.bash sets variables, and each test has its own NODE
load node.bash

setup() {
	node_setup
	: >plan
	: >requests
	[ "$protocol" = raft ] && term=term || term=ballot
	request 1000 n1 '"type":"transfer","to":"n1"'
}

teardown() {
	rm -f hung
	node_teardown
}

# request MS NODE FIELDS
request() {
	printf '{"src":"c1","dest":"%s","at":%d000000,"body":{"msg_id":%d,%s}}\n' "$2" "$1" $((++msg_id)) "$3" >>requests
}

# fault TIME TYPE FIELDS
fault() {
	printf '{"at":"%s","type":"%s",%s}\n' "$@" >>plan
}

# simulate UNTIL [ARGUMENT...]: n1 leads from 1.5 s on. `log` gets the lines after that time, and `all` every line.
simulate() {
	local until=$1
	shift
	(($#)) || set -- -n 3 -- "$NODE"
	netfault --lockstep --scratch --seed 1 --plan plan --until 1500ms "$@" <requests 2>&1 >/dev/null | grep '^n[0-9]' >start
	netfault --lockstep --scratch --seed 1 --plan plan --until "$until" "$@" <requests 2>&1 >replies | grep '^n[0-9]' >all
	tail -n +$(($(wc -l <start) + 1)) all >log
}

# lines_of NODE: its lines in `log`, without their prefix, and with T for each duration.
lines_of() {
	sed -nE "s/[0-9]+\.[0-9] s/T/g; s/^$1: $NODE: node '$1' $term [0-9]+: //p" log
}

# logged NODE <LINES: the node logged exactly these lines. They are patterns, with * and ? as in file names.
logged() {
	local expected actual
	expected=$(cat) actual=$(lines_of "$1")
	# shellcheck disable=SC2053     # a pattern
	[[ $actual == $expected && $(wc -l <<<"$actual") == $(wc -l <<<"$expected") ]] || fail "$1 logged:"$'\n'"$actual"
}

@test "a cluster of one logs its election with its name and term, and --quiet logs nothing" {
	run --separate-stderr "$NODE" "${alone[@]}" </dev/null
	assert_regex "$stderr" "^$NODE: node 'n1' $term 1: election started: this node has no peers
$NODE: node 'n1' $term 1: leader elected: 'n1' won the election( \([0-9.]+ s ago; 0 similar lines suppressed\))?\$"
	run "$NODE" "${alone[@]}" --quiet </dev/null
	assert_output ""
	run "$NODE" "${alone[@]}" --quiet --volatile </dev/null
	assert_output "$NODE: node 'n1' keeps its state only in memory: its votes and acknowledged writes are lost when it exits"
}

@test "a node that waits for init in real time logs its election afterwards" {
	start_node --data d
	ask '{"type":"init","node_id":"n1","node_ids":["n1"]}'
	eventually grep -q "leader elected: 'n1'" err
}

@test "a healthy cluster logs nothing, idle or busy" {
	for ms in $(seq 5000 10 7000); do request "$ms" n2 '"type":"write","key":"k","value":1'; done
	simulate 15s -n 3 -- "$NODE" --snapshot-every 50
	[ "$(grep -c write_ok replies)" = 201 ]
	[ "$(grep -c "leader elected: 'n1'" start)" -ge 3 ]
	assert_equal "$(cat log)" ""
}

@test "a leader that is cut off logs the loss of its quorum, and the others log its successor" {
	fault 2s isolate '"node":"n1","for":"5s"'
	simulate 9s
	logged n1 <<-.
		stepped down: no quorum has replied for T
		quorum lost: too few voters are reachable; no reply from 'n2', 'n3'
		election started: $term * has no known leader
		leader elected: 'n[23]' won the election and replaces 'n1'
		quorum regained: 'n[23]' is the leader after an outage of T
	.
	grep -q "n1.*outage of 4\.[5-9] s" log
	grep -q "election started: no heartbeat from leader 'n1'" log
	[ "$(grep -c "leader elected: .* replaces 'n1'" log)" = 3 ]
	run ! grep '^n[23].*quorum' log
}

@test "a follower that is cut off logs one election and a lost quorum, and keeps its term" {
	fault 2s isolate '"node":"n3","for":"20s"'
	simulate 24s
	logged n3 <<-.
		election started: no heartbeat from leader 'n1'
		quorum lost: too few voters are reachable; no reply from 'n1', 'n2'
		leader found: 'n1' is still the leader
		quorum regained: 'n1' is the leader after an outage of T
	.
	logged n1 </dev/null
	logged n2 </dev/null
	[ "$(grep -oE "$term [0-9]+" log | sort -u | wc -l)" = 1 ]
}

@test "a follower that reaches all but the leader does not log a lost quorum" {
	fault 2s partition '"groups":[["n1"],["n3"]],"for":"5s"'
	simulate 9s
	logged n3 <<-.
		election started: no heartbeat from leader 'n1'
		no leader: elections keep failing; no reply from 'n1'
		leader found: 'n1' is still the leader
	.
}

@test "the survivor of three logs the outage from the crash to the restart" {
	fault 2s crash '"node":["n1","n2"],"for":"5s"'
	simulate 9s
	logged n3 <<-.
		no leader: the network reported leader 'n1' as down
		election started: the network reported leader 'n1' as down
		quorum lost: too few voters are reachable; no reply from 'n1', 'n2'
		leader elected: 'n?' won the election*
		quorum regained: 'n?' is the leader after an outage of T
	.
}

@test "a transfer and a paused process are logged as the reasons for stepping down" {
	request 2000 n3 '"type":"transfer","to":"n2"'
	fault 3s pause '"node":"n2","for":"1s"'
	simulate 5s
	assert_equal "$(lines_of n1 | head -n 2)" "stepped down: leadership was transferred on request
leader elected: 'n2' won the election and replaces 'n1'"
	logged n2 <<-.
		election started: leader 'n1' handed over to this node
		leader elected: 'n2' won the election and replaces 'n1'
		stepped down: this process did not run for T
		leader elected: 'n[13]' won the election and replaces 'n2'
	.
}

@test "a removed leader logs its removal, and no lost quorum" {
	request 2000 n2 '"type":"leave","node":"n1"'
	simulate 9s
	logged n1 <<-.
		member removed: 'n1' left the cluster; voters: 'n2', 'n3'
		stepped down: this node was removed from the cluster
	.
	[ "$(grep -c "member removed: 'n1'" log)" = 3 ]
	run ! grep quorum log
}

@test "changes of members are logged once, and not again after a restart" {
	request 2000 n1 '"type":"join","node":"n4"'
	request 3000 n1 '"type":"leave","node":"n3"'
	fault 5s crash '"node":["n1","n2","n3","n4"],"for":"1s"'
	fault 8s crash '"node":"n2","for":"100ms"'
	simulate 10s -n 3 -n "n4=$NODE --join" --members n1,n2,n3 -- "$NODE"
	for node in n1 n2 n3 n4; do
		assert_equal "$(lines_of $node | grep -E '^member (added|promoted|removed|demoted)')" \
			"member added: 'n4' joined as a learner; voters: 'n1', 'n2', 'n3'
member promoted: 'n4' has caught up; voters: 'n1', 'n2', 'n3', 'n4'
member removed: 'n3' left the cluster; voters: 'n1', 'n2', 'n4'"
	done
}

@test "a follower logs the snapshot that it installs" {
	fault 2s crash '"node":"n3","for":"1s"'
	for ms in $(seq 2100 10 2500); do request "$ms" n1 '"type":"write","key":"k","value":1'; done
	simulate 5s -n 3 -- "$NODE" --snapshot-every 10
	run grep 'snapshot installed' log
	assert_output --regexp "^n3: [^:]*:[^:]*: snapshot installed: this node was behind the sender's log and is now at index [1-9][0-9]\$"
}

@test "the rate limit counts suppressed lines, and hides neither a rare line nor the final state" {
	for i in {1..100}; do request $((2000 + 100 * i)) n3 "\"type\":\"transfer\",\"to\":\"n$((1 + i % 2))\""; done
	request 9050 n1 '"type":"leave","node":"n4"'
	# The last line must not wait for the exit, at which a node prints what it has held back.
	fault 18s crash '"node":"n3"'
	simulate 20s -n 4 -- "$NODE"
	lines_of n3 >limited
	[ "$(wc -l <limited)" -le 15 ]
	grep -q "^member removed: 'n4'" limited
	assert_regex "$(tail -n 1 limited)" "^leader elected: 'n1' won .* \(T ago; [0-9]+ similar lines suppressed\)"
	assert_equal "$(awk -F '; ' '/^leader elected/ { n += 1 + $2 } END { print n }' limited)" 100
}

@test "with flexible quorums, an election that allows no writes does not end the outage" {
	NODE=paxos-node term=ballot
	fault 2s crash '"node":["n4","n5"],"for":"4s"'
	simulate 5900ms -n 5 -- paxos-node --quorum1 2 --quorum2 4
	assert_equal "$(lines_of n1 | grep ^quorum)" "quorum lost: too few voters are reachable; no reply from 'n4', 'n5'"
	run ! grep 'quorum regained' log
	simulate 20s -n 5 -- paxos-node --quorum1 2 --quorum2 4
	assert_equal "$(grep -c 'quorum regained' log)" "$(grep -c 'quorum lost' log)"
}

@test "with flexible quorums, a majority that cannot elect logs a lost quorum" {
	NODE=paxos-node term=ballot
	fault 2s crash '"node":["n1","n5"]'
	simulate 5s -n 5 -- paxos-node --quorum1 4 --quorum2 2
	[ "$(grep -c "quorum lost: .*; no reply from 'n1', 'n5'" log)" = 3 ]
}

@test "a node that may not lead logs that it has no leader, also after a restart" {
	NODE=paxos-node term=ballot
	fault 2s isolate '"node":"n1"'
	fault 4s crash '"node":"n2","for":"100ms"'
	simulate 9s -n 1 -n 'n2=paxos-node --roles acceptor' -n 'n3=paxos-node --roles acceptor' -- paxos-node
	logged n2 <<-.
		no leader: no heartbeat from leader 'n1'
		no leader: this node has not heard from a leader yet
	.
}

@test "a voter that is not an acceptor is logged as demoted" {
	NODE=paxos-node term=ballot
	simulate 3s -n 3 -n 'n4=paxos-node --roles learner' -- paxos-node
	[ "$(grep -c "member demoted: 'n4' is not an acceptor; voters: 'n1', 'n2', 'n3'" all)" = 4 ]
}

@test "a voter that lost its directory is logged as demoted, and then as promoted" {
	fault 2s crash '"node":"n3","for":"1s"'
	simulate 9s -n 2 -n "n3=rm -rf n3.$protocol; exec $NODE" -- "$NODE"
	logged n2 <<-.
		member demoted: 'n3' has a new directory; voters: 'n1', 'n2'
		member promoted: 'n3' has caught up; voters: 'n1', 'n2', 'n3'
	.
}

@test "--quiet changes no message" {
	fault 2s isolate '"node":"n1","for":"2s"'
	netfault --lockstep --scratch --seed 1 --plan plan --until 5s --trace "$PWD/loud" -n 3 -- "$NODE" <requests 2>err
	netfault --lockstep --scratch --seed 1 --plan plan --until 5s --trace "$PWD/quiet" -n 3 -- "$NODE" --quiet <requests
	grep -q 'quorum lost' err
	cmp <(tail -n +2 loud) <(tail -n +2 quiet)
}

@test "control characters in a name are escaped" {
	run "$NODE" --id $'a\n\e%s' --nodes $'a\n\e%s' --data d </dev/null
	assert_equal "${#lines[@]}" 2
	assert_line --index 1 "$NODE: node 'a\u{0A}\u{1B}%s' $term 1: leader elected: 'a\u{0A}\u{1B}%s' won the election"
}

@test "a node serves although its stderr is closed, broken or full" {
	at 0 c1 '{"type":"write","msg_id":1,"key":"k","value":1}' >input
	mkfifo broken full
	# shellcheck disable=SC2094     # the first descriptor only lets the second open
	exec 5<>broken 6>broken 5<&- 9<>full
	dd if=/dev/zero of=full bs=4096 oflag=nonblock 2>/dev/null || true
	for mode in --seed=1 --lockstep; do
		for stderr in - 6 9; do
			[ "$mode $stderr" != '--lockstep 9' ] || continue # in virtual time, the node waits for the reader
			timeout "$patience" env --default-signal=PIPE bash -c "exec \"\$@\" 2>&$stderr" - \
				"$NODE" "${alone[@]}" --seed 1 "$mode" <input >output
			grep -q write_ok output
		done
	done
}

@test "a slow disk is logged while it hangs, and again when it has recovered" {
	find_fault
	printf '#!/bin/sh\nLD_PRELOAD=%s FAULTLINE_FAULT=hang:hung exec %s "$@"\n' "$fault" "$NODE" >wrapped
	chmod +x wrapped
	ASAN_OPTIONS=${ASAN_OPTIONS:+$ASAN_OPTIONS:}verify_asan_link_order=0 NODE=./wrapped start_node "${alone[@]}"
	ask '{"type":"write","key":"k","value":1}'
	touch hung
	tell '{"src":"c1","dest":"n1","body":{"type":"write","msg_id":99,"key":"k","value":2}}'
	last_is() { tail -n 1 err | grep -qE "node 'n1' $term 1: $1"; }
	eventually last_is 'slow disk: a flush has taken [0-9.]+ s so far'
	rm hung
	ask '{"type":"write","key":"k","value":3}'
	eventually last_is 'disk recovered: flushes are no longer slow; the slowest took [0-9.]+ s'
}
