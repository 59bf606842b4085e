#!/usr/bin/env bats
# Requests on links of 2 Mbit/s, in virtual time: those that make progress outlast --request-timeout, and others do not.
# bats file_tags=tool:raft-node,tool:paxos-node,tier:rest,each-protocol,sanitized-long
# inputs: $NODE paxos-node netfault

# shellcheck disable=SC2154     # set by node.bash
# shellcheck disable=SC2030,SC2031 # a test may choose its own NODE
load node.bash

# A link needs almost 5 s for the large value, and the timeout is 2 s.
setup() {
	node_setup
	large=\"$(head -c 1100000 /dev/zero | tr '\0' x)\"
	network=(-n 3 --rate '2mbit,0')
	options=()
	: >plan
	at 3000 setup n1 transfer '"to":"n1"'
}

# at MS CLIENT NODE TYPE [FIELDS]
at() {
	printf '{"at":%d,"src":"%s","dest":"%s","body":{"type":"%s","msg_id":1%s}}\n' $(($1 * 1000000)) "$2" "$3" "$4" \
		"${5:+,$5}" >>requests
}

# write MS CLIENT NODE VALUE [FIELDS]
write() {
	at "$1" "$2" "$3" write "\"key\":\"k\",\"value\":$4${5:+,$5}"
}

# simulate SECONDS
simulate() {
	timeout 600 netfault --lockstep --scratch --seed 1 --delay 40ms --plan plan --trace trace --until "$1s" \
		"${network[@]}" -- "$NODE" --election-timeout 600ms-1200ms --request-timeout 2s "${options[@]}" \
		<requests >/dev/null
	grep -F '"in_reply_to":1}' trace | jq -c '.message + {at}' >replies
}

# replied CLIENT TYPE-OR-CODE AFTER_MS BEFORE_MS
replied() {
	local what ms
	read -r what ms < <(jq -r --arg c "$1" 'select(.dest == $c) | "\(.body.code // .body.type) \(.at / 1e6 | floor)"' replies)
	if [ "$what" != "$2" ] || ((ms < $3 || ms > $4)); then
		fail "$1 got '$what' at $ms ms, not '$2' between $3 and $4 ms"
	fi
}

# field CLIENT PATH
field() {
	jq -r --arg c "$1" "select(.dest == \$c) | .body$2" replies
}

@test "a large write and the writes behind it succeed, at the leader and through a follower" {
	write 5000 large n1 "$large"
	write 5100 behind n1 1
	write 5100 forwarded n2 2
	at 8000 forwarded n2 status '"pending":true'
	at 8000 idle n2 status '"pending":true'
	simulate 13
	assert_equal "$(field forwarded '.pending // empty') $(field idle .pending)" '1 0'
	sed -i /status_ok/d replies
	for client in large behind forwarded; do replied $client write_ok 9000 13000; done
}

@test "a forwarded txn succeeds although its request, its entry and its reply each take longer than the timeout" {
	at 5000 large n2 txn "\"txn\":[[\"w\",\"k\",$large]]"
	write 5100 behind n2 1
	at 5200 behind n2 read '"key":"k"'
	simulate 25
	replied large txn_ok 18000 25000
	assert_equal "$(field behind '.value // .body.type' | sort | xargs)" '1 write_ok'
}

@test "reads of other clients do not wait for a large forwarded write" {
	write 4000 setup n1 1
	write 5000 large n2 "$large"
	at 6000 sending n2 read '"key":"k"'
	at 11500 replicating n2 read '"key":"k"'
	at 11800 leader n1 read '"key":"k"'
	simulate 13
	replied sending read_ok 6000 7000
	replied replicating read_ok 11500 12500
	replied leader read_ok 11800 12800
}

@test "a read that follows its client's large write delays no other client's read" {
	write 4000 setup n1 1
	write 5000 writer n1 "$large"
	at 5000 writer n1 read '"key":"k"'
	at 5000 leader n1 read '"key":"k"'
	at 6000 follower n2 read '"key":"k"'
	simulate 13
	replied leader read_ok 5000 6000
	replied follower read_ok 6000 7000
	assert_equal "$(field writer '.value // empty | length')" 1100000
}

@test "a follower on a fast link waits while the leader replicates its write over slow ones" {
	network=(-n 5 --link 'n1<>n3:rate=2mbit,0' --link 'n1<>n4:rate=2mbit,0' --link 'n1<>n5:rate=2mbit,0')
	write 5000 large n2 "$large"
	simulate 13
	replied large write_ok 9000 13000
}

@test "a read waits for a follower that is catching up" {
	network=(-n 3 --link 'n1<>n3:rate=2mbit,0')
	write 5000 large n1 "$large"
	write 5900 small n1 1
	at 6500 reader n3 read '"key":"k"'
	simulate 13
	replied reader read_ok 9000 13000
	assert_equal "$(field reader .value)" 1
}

@test "a write without a quorum times out although it is being delivered to one follower" {
	network=(-n 5 --rate '2mbit,0')
	echo '{"at":"4.9s","type":"crash","node":["n3","n4","n5"]}' >plan
	write 5000 leader n1 "$large"
	write 5000 follower n2 1
	simulate 13
	replied leader 0 5000 7500
	replied follower 0 5000 7500
}

@test "a write times out one timeout after its transfer has stalled" {
	echo '{"at":"8s","type":"isolate","node":"n1"}' >plan
	write 5000 large n1 "$large"
	simulate 13
	replied large 0 8000 10500
}

@test "a lost forward times out while large writes use the same links" {
	echo '{"at":"4.99s","type":"link","link":"n2>n1","loss":"100%","for":"20ms"}' >plan
	write 5000 lost n2 1
	write 5100 large n2 "$large"
	write 5100 other n1 "$large"
	simulate 18
	replied lost 0 7000 7500
	replied large write_ok 13000 18000
}

@test "retries of a pending write share its entry and its reply" {
	local session='"session":"s","seq":1'
	write 5000 first n2 "$large" "$session"
	write 8000 sending n2 "$large" "$session"
	write 12000 leader n1 "$large" "$session"
	write 13500 replicating n2 "$large" "$session"
	at 19000 n1.status n1 status
	at 19000 n2.status n2 status
	simulate 20
	for client in first sending leader replicating; do replied $client write_ok 13500 18000; done
	assert [ "$(field n1.status .counters.bytes_out)" -lt 3000000 ]
	assert [ "$(field n2.status .counters.bytes_out)" -lt 1500000 ]
}

@test "keeps are answered promptly while a large request, entry and reply cross the links" {
	local ms
	at 4000 holder n1 lease '"lease":"l","ttl":3000,"lock":"door"'
	at 5000 large n2 txn "\"txn\":[[\"w\",\"k\",$large]]"
	for ms in $(seq 5500 2000 21500); do
		at "$ms" "leader$ms" n1 keep '"lease":"l"'
		at "$ms" "follower$ms" n2 keep '"lease":"l"'
	done
	simulate 23
	run jq -rs 'map(select(.body.type == "keep_ok") | .at / 1e6 - (.dest | ltrimstr("leader") | ltrimstr("follower") |
		tonumber)) | "\(length) \(max < 1000)"' replies
	assert_output '18 true'
}

@test "a keep overtakes a large request whose transfer has only just started" {
	at 4000 holder n1 lease '"lease":"l","ttl":3000'
	write 5000 large n2 "$large"
	at 5010 keeper n2 keep '"lease":"l"'
	simulate 7
	replied keeper keep_ok 5000 6000
}

@test "a join outlasts its timeout while the new node catches up, also through a follower" {
	network=(-n 3 -n "n4=$NODE --election-timeout 600ms-1200ms --join" --members 'n1,n2,n3'
		--link 'n1<>n4:rate=2mbit,0')
	options=(--request-timeout 1s)
	write 4000 one n1 "$large"
	write 4500 two n1 "$large"
	write 5000 three n1 "$large"
	at 6000 leader n1 join '"node":"n4"'
	at 6000 follower n2 join '"node":"n4"'
	simulate 26
	replied leader join_ok 18500 26000
	replied follower join_ok 18500 26000
}

@test "a new node receives the entries after the snapshot only once" {
	network=(-n 3 -n "n4=$NODE --election-timeout 600ms-1200ms --join" --members 'n1,n2,n3'
		--link 'n1<>n4:rate=2mbit,0')
	write 3500 old n1 "$large"
	at 4000 first n1 snapshot
	at 4200 small n1 write '"key":"small","value":1'
	at 4500 second n1 snapshot
	write 5000 new n1 "$large"
	at 6000 joiner n1 join '"node":"n4"'
	at 20000 n4.status n4 status
	simulate 21
	assert_equal "$(field n4.status .counters.snapshots_installed)" 1
	assert [ "$(field n4.status .counters.bytes_in)" -lt 2860000 ]
}

@test "a large value is written to a Paxos register, and read at another node" {
	NODE=paxos-node
	at 5000 writer n2 propose "\"instance\":\"r\",\"value\":$large"
	at 12000 reader n3 propose '"instance":"r","value":1'
	simulate 30
	replied writer propose_ok 9000 12000
	replied reader propose_ok 12000 30000
}

@test "rival proposals of large values for one Paxos register let each other finish" {
	NODE=paxos-node
	for id in n1 n2 n3; do at 5000 "at-$id" $id propose "\"instance\":\"r\",\"value\":${large:0:500000}$id\""; done
	simulate 30
	for id in n1 n2 n3; do replied "at-$id" propose_ok 7000 30000; done
}

# bats test_tags=long
@test "a join that cannot finish times out, although the learner keeps receiving large entries" {
	# Raft promotes every learner.
	NODE=paxos-node
	local joiner="$NODE --election-timeout 600ms-1200ms --quorum1 2 --quorum2 3 --join"
	network=(-n 3 -n "n4=$joiner" -n "n5=$joiner" --members 'n1,n2,n3' --rate '2mbit,0' --link 'n1<>n5:delay=100ms')
	options=(--request-timeout 1s --quorum1 2 --quorum2 3)
	# The quorums allow only one more voter.
	write 3500 old n1 "${large:0:100000}\""
	at 4000 first n1 join '"node":"n4"'
	at 4000 joiner n1 join '"node":"n5"'
	for ms in $(seq 4000 400 24000); do write "$ms" load n1 "${large:0:20000}\""; done
	simulate 24
	replied joiner 0 16000 20000
}
