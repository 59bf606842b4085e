#!/usr/bin/env bats
# --salvage on forged logs: which of several conflicting entries it takes, and when it cannot know.
# bats file_tags=tool:paxos-node,tool:raft-node,tier:rest,sanitized-long
# inputs: kv paxos-node raft-node tests/node/forge-log
# shellcheck disable=SC2034,SC2154 # salvage.bash uses NODE, and sets top

load salvage.bash

# logs PROTOCOL N1 N2 N3: see forge-log.
logs() {
	local words id=0
	NODE=$1-node
	for words in "${@:2}"; do
		"$top/tests/node/forge-log" "$1" "n$((++id))" <<<"$words"
	done
}

gives() {
	salvages n?
	assert_equal "$(keys)" "$1"
}

# stops_at INDEX KEYS: names the index, and gives these keys once the loss is accepted.
stops_at() {
	refuses 3 "index $1 " n?
	salvages --salvage-may-lose-writes n?
	assert_equal "$(keys)" "$2"
}

@test "raft: the committed entry of Figure 8 wins over a higher term at its index" {
	logs raft '1/1=a 2/2=b 3/4=c' '1/1=a 2/2=b 3/4=c' '1/1=a 2/3=x'
	gives 'a b c'
	logs raft '1/1=a !2/2=b 3/4=c' '1/1=a 2/2=b 3/4=c' '1/1=a 2/3=x'
	gives 'a b c'
	logs raft '1/1=a c1 !2/2=b 3/4=c' '1/1=a !2/2=b 3/4=c' '1/1=a 2/3=x'
	stops_at 2 a
}

@test "raft: an entry of Figure 8 that a majority had loses to the later leader's" {
	logs raft '1/1=a 2/2=b' '1/1=a 2/2=b 2/3=x' '1/1=a 2/3=x'
	gives 'a x'
}

@test "raft: an entry before a hole is not used if the hole may hide its replacement" {
	logs raft '1/1=a c1 2/1=x !2/2=b 3/2=c c3' '1/1=a !2/2=b 3/2=c c3' '1/1=a'
	stops_at 2 a
	logs raft '1/1=a c1 2/1=x !2/2=b 3/2=c c3' '1/1=a 2/2=b' '1/1=a'
	gives 'a b c'
}

@test "raft: a deposed leader's entry does not fill a hole before committed entries" {
	logs raft '1/1=a c1 2/2=x' '1/1=a c1 !2/3=b 3/4=c c3' '1/1=a c1 !2/3=b 3/4=c c3'
	stops_at 2 a
}

@test "raft: a deposed leader's entries do not replace a damaged snapshot of a later term" {
	local stale='1/1=a c1 2/1=x 3/1=y 4/1=z' term='{"term":2,"voted_for":null}' log
	for log in "1/1=a c1 $term" "1/1=a c1 !$term" "$stale $term {\"truncate\":4}" "$stale $term !{\"truncate\":4}"; do
		logs raft "$stale" "$log" "$log"
		touch n{2,3}/0000000000000003.snapshot
		refuses 3 'index 2 ' n?
	done
}

@test "raft: a log replaces a damaged snapshot of the same term" {
	local term='{"term":1,"voted_for":null}'
	logs raft '1/1=a 2/1=b 3/1=c' "1/1=a $term" "1/1=a $term"
	touch n{2,3}/0000000000000003.snapshot
	gives 'a b c'
}

@test "raft: a commit record proves an entry whose successor is damaged" {
	logs raft '1/1=a 2/1=b c2 !3/2=c 4/2=d' '1/1=a !2/1=b 3/2=c 4/2=d' '1/1=a'
	gives 'a b c d'
}

@test "a damaged entry that only a minority had is not a loss" {
	for protocol in raft paxos; do
		logs $protocol '1/1=a c1 !2/1=x 3/1=y' '1/1=a c1' '1/1=a'
		gives a
	done
	logs raft '1/1=a 2/1=b !3/2=x 4/2=y' '1/1=a 2/1=b' '1/1=a 2/1=b'
	gives 'a b'
}

@test "one damaged tail is harmless, but those of a quorum are not" {
	for protocol in raft paxos; do
		logs $protocol '1/1=a !2/1=b' '1/1=a 2/1=b' '1/1=a'
		gives 'a b'
		logs $protocol '1/1=a c1 !2/1=b' '1/1=a !2/1=b' '1/1=a'
		stops_at 2 a
	done
}

@test "a commit record shows that the last entry is lost" {
	for protocol in raft paxos; do
		logs $protocol '1/1=a !2/1=b c2' '1/1=a' '1/1=a'
		stops_at 2 a
	done
}

@test "two commands with the same index and term are refused" {
	for protocol in raft paxos; do
		logs $protocol '1/1=a 2/1=b' '1/1=a 2/1=x' '1/1=a 2/1=b'
		refuses 3 'different commands at index 2' n?
	done
}

@test "raft: logs that have committed different entries are refused" {
	logs raft '1/1=a 2/1=b c2' '1/1=a 2/2=x 3/2=y c3' '1/1=a 2/2=x 3/2=y c3'
	stops_at 2 a
}

@test "raft: the quorum is that of the last configuration" {
	local grown='{"index":2,"term":1,"command":{"type":"config","voters":["n1","n2","n3","n4"],"learners":[]}}'
	logs raft "1/1=a $grown" "1/1=a $grown" "1/1=a $grown"
	gives a
	refuses 3 "node 'n4' voted is missing" n1 n2
}

@test "paxos: the highest ballot wins, and a record that accepts a slot again counts" {
	logs paxos '1/1=a 2/1=b' '1/1=a 2/2=x' '1/1=a'
	gives 'a x'
	logs paxos '1/1=a 2/1=b p3 1-2/3' '1/1=a 2/2=x' '1/1=a 2/1=b p3 1-2/3'
	gives 'a b'
}

@test "paxos: a slot is ambiguous if a quorum's holes may hide a higher ballot" {
	logs paxos '1/1=a c1 2/1=b p3 !2-2/3 3/3=c c3' '1/1=a 2/2=x' '1/1=a 2/1=b p3 !2-2/3 3/3=c c3'
	stops_at 2 a
	logs paxos '1/1=a c1 2/1=x !2/2=b p3 1-2/3 c2' '1/1=a !2/2=b p3 1-2/3 c2' '1/1=a'
	stops_at 2 a
	logs paxos '1/1=a 2/1=x !2/2=b p3 1-2/3 c2' '1/1=a 2/2=b p3 1-2/3 c2' '1/1=a'
	gives 'a b'
}

@test "paxos: slots after a gap that no node has filled are dropped" {
	logs paxos '1/1=a 3/1=x' '1/1=a 3/1=x' '1/1=a'
	gives a
}

@test "paxos: a damaged slot that overtook its predecessor is a loss" {
	logs paxos '1/1=a 3/1=c 2/1=b c2' '1/1=a 3/1=c 2/1=b c2' '1/1=a'
	sed -i 's/"key":"c"/"key":"C"/' n[12]/*.log
	stops_at 3 'a b'
}

@test "paxos: a damaged line between its neighbouring slots does not count as a damaged tail" {
	logs paxos '1/1=a c1 2/1=b 3/1=c' '1/1=a c1 2/1=b 3/1=c' '1/1=a c1 2/1=b 3/1=c'
	sed -i 's/"key":"b"/"key":"B"/' n2/*.log
	sed -i 's/"key":"c"/"key":"C"/' n3/*.log
	gives 'a b c'
}

@test "paxos: flexible quorums decide how many directories suffice" {
	local quorums='{"incarnation":1,"quorums":{"quorum1":3,"quorum2":1}}'
	logs paxos "$quorums 1/1=a" "$quorums 1/1=a" "$quorums 1/1=a 2/1=b"
	gives 'a b'
	refuses 3 "node 'n3' voted is missing" n1 n2

	quorums='{"incarnation":1,"quorums":{"grid":[["n1","n2"],["n3",""]]}}'
	logs paxos "$quorums 1/1=a" "$quorums 1/1=a" "$quorums 1/1=a"
	salvages n3
	refuses 3 'index 1 ' n1
}

@test "paxos: a register gets its highest ballot, and a damaged one is reported" {
	local old='{"instance":"r","promised":[1,"n1"],"accepted":[1,"n1"],"change":true,"value":"old"}'
	local new='{"instance":"r","promised":[2,"n1"],"accepted":[2,"n1"],"change":true,"value":"new"}'
	logs paxos "$old !$new 1/1=a c1" "$old $new 1/1=a c1" "$old 1/1=a c1"
	salvages n?
	refute_output --partial register
	assert_equal "$(cut -c 10- backup | jq -r 'select(.instance).value')" new

	logs paxos "$old !$new 1/1=a c1" "$old !$new 1/1=a c1" "$old 1/1=a c1"
	salvages n?
	assert_output --partial 'if the cluster has registers'

	logs paxos "$old $new 1/1=a c1" "$old $new 1/1=a c1" "$old 1/1=a c1"
	sed -i 's/"new"/"nex"/' n?/*.log
	refuses 3 'the register "r" is not intact' n?
}
