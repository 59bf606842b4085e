#!/usr/bin/env bats
# A leader whose memory budget is too small for a write.  NODE names the tool that the nodes are.
# bats file_tags=tool:raft-node,tool:paxos-node,tier:rest,each-protocol,sanitized-long
# inputs: $NODE netfault

load ../lib/setup
load unequal.bash

: "${NODE:=raft-node}"

# n3 leads.
begin() {
	text "$1" >value
	send 1000 n1 '"type":"transfer","to":"n3"'
}

assert_handovers() {
	assert_equal "$(grep -c "is transferring leadership: its memory is full" log)" "$1"
}

@test "a leader without room for the copies of a value hands over, and that write succeeds" {
	begin 3000000
	put_value 2000 n3 a
	put_value 3000 n3 b
	run_nodes 4s 1G 1G 32M
	assert_reply 3000 .type write_ok
	assert_handovers 1
	assert grep -q "'n3' .* stepped down: leadership was transferred$" log
}

@test "a leader without room for the peak of a transaction hands over, and that transaction succeeds" {
	begin 0
	seq 60000 | sed 's/.*/["w",&,1]/' | paste -sd, | tr -d '\n' >value
	send 2000 n3 '"type":"txn","brief":true,"txn":[@]'
	run_nodes 3s 1G 1G 16M
	assert_reply 2000 .type txn_ok
	assert_handovers 1
}

@test "a leader that cannot receive a forwarded write hands over, and that write succeeds" {
	begin 5000000
	put_value 2000 n1
	run_nodes 4s 1G 1G 8M
	assert_reply 2000 .type write_ok
	assert_handovers 1
}

@test "a leader that cannot receive a client's write refuses it, and hands over" {
	begin 5000000
	put_value 2000 n3
	run_nodes 3s 1G 1G 8M
	assert_reply 2000 '[.code, .reason]' '[11,"memory_full"]'
	assert_handovers 1
}

@test "equal nodes do not hand over, even while their reports of room are out of date" {
	begin 3000000
	put_value 2000 n3 a
	put_value 2001 n3 b
	put_value 4000 n3 b
	run_nodes 5s 32M 32M 32M
	assert_reply 4000 .reason memory_full
	assert_handovers 0
}

@test "a write for which no majority has room causes no handover" {
	begin 5000000
	put_value 2000 n3
	run_nodes 3s 1G 40M 32M
	assert_reply 2000 .reason memory_full
	assert_handovers 0
}

@test "a preferred node that has handed over leads again only when the write would fit" {
	begin 3000000
	put_value 2000 n3 a
	put_value 3000 n3 a
	send 80000 n1 '"type":"status"'
	send 80001 n1 '"type":"delete","key":"a"'
	send 95000 n1 '"type":"status"'
	run_nodes 96s 1G 1G '32M --priority 1'
	assert_reply 80000 '.leader == "n3"' false
	assert_reply 95000 .leader n3
	assert_handovers 1
}
