#!/usr/bin/env bats
# A join of a node that is not there, dies on the way, or belongs elsewhere: it ends with a reason, and no learner is left behind.
# bats file_tags=tool:paxos-node,tool:raft-node,tier:rest,each-protocol,sanitized-long
# inputs: faultline kv netfault paxos-node raft-node tests/fixtures/nodes/mute.py

# shellcheck disable=SC2154     # what is loaded sets them
load store.bash

other=paxos-node status='voters=[] understands=6'
[ "$NODE" = raft-node ] || other=raft-node status+=' ballot=null'
# One that says that it is there while the file `there` is, and never has anything of the log.
mute="n8=exec python3 '$BATS_TEST_DIRNAME/../fixtures/nodes/mute.py' n8 there $status"

# assert_refused TEXT: the last answer is definite, and nobody was taken in.
assert_refused() {
	assert_error 14
	assert_regex "$answer" "$1"
	node_wait "$leader" '.voters == ["n1","n2","n3"] and .learners == []'
}

# Starts a cluster beside n8, and waits until n8 replies. The timeouts are long enough that a stalled process is not taken for dead.
start_with_mute() {
	start 3 --request-timeout 5s --election-timeout 2s-4s -- -n "$mute" --members n1,n2,n3
	touch "$cluster_dir/there"
	node_wait n8 '.voters == []'
	cluster_wait_leader n1 n2 n3
}

@test "who does not answer is not taken in, whichever node is asked, and is once it is there" {
	start 3 --request-timeout 1s -- -n "n8=until [ -e started ]; do sleep 0.05; done; exec '$bin/$NODE' --join" --members n1,n2,n3
	cluster_wait_leader n1 n2 n3
	for name in "$leader" "${followers[0]}"; do
		insist "$name" '{"type":"join","node":"n9"}'
		assert_refused "'n9' was not added: it does not respond"
		insist "$name" '{"type":"join","node":"n8"}'
		assert_refused "'n8' was not added: it does not respond"
	done
	touch "$cluster_dir/started"
	insist "$leader" '{"type":"join","node":"n8"}'
	while is_error 14; do
		insist "$leader" '{"type":"join","node":"n8"}'
	done
	assert_equal "$answer" '{"type":"join_ok"}'
}

@test "who falls silent before it votes is taken out again, and both who asked hear it" {
	start_with_mute
	tell "$leader" '{"type":"join","msg_id":1,"node":"n8"}' c1
	node_wait "$leader" '.learners == ["n8"]'
	rm "$cluster_dir/there"
	ask "$leader" '{"type":"join","node":"n8"}'
	assert_refused "'n8' was not added: it stopped responding"
	ask "$leader" '{"type":"status"}'
	jq -e '.counters.errors == 2' <<<"$answer"
}

# bats test_tags=long
@test "another leader looks after a learner that it finds, and takes it out when it falls silent" {
	start_with_mute
	tell "$leader" '{"type":"join","msg_id":1,"node":"n8"}' c1
	node_wait "$leader" '.learners == ["n8"]'
	insist "$leader" "{\"type\":\"transfer\",\"to\":\"${followers[0]}\"}"
	rm "$cluster_dir/there"
	cluster_wait_leader n1 n2 n3
	# This takes seconds, for which node_wait would keep jq busy.
	no_learner() { ask "$leader" '{"type":"status"}' >/dev/null && [[ $answer == *'"learners":[]'* ]]; }
	eventually no_learner
	node_wait "$leader" '.voters == ["n1","n2","n3"] and .learners == []'
}

@test "who belongs to another cluster, or speaks another protocol, is not taken in and keeps what it has" {
	start 3 -- --members n1,n2,n3 -n "n7=exec '$bin/$other' --join" -n "${mute//n8/n6} cluster=7 last_index=5" \
		-n "n8=sed -u '/\"type\":\"init\"/d' | exec '$bin/$NODE' --id n8 --nodes n8 --data n8"
	cluster_wait_leader n1 n2 n3
	insist n8 '{"type":"write","key":"x","value":"of n8"}'
	insist n1 '{"type":"join","node":"n8"}'
	assert_refused "'n8' belongs to another cluster"
	insist n1 '{"type":"join","node":"n7"}'
	assert_refused "'n7' runs $other"
	# One that began anew, as from a backup, has a number.
	touch "$cluster_dir/there"
	insist n1 '{"type":"join","node":"n6"}'
	assert_refused "'n6' belongs to another cluster"
	insist n8 '{"type":"read","key":"x"}'
	assert_equal "$answer" '{"type":"read_ok","value":"of n8"}'
}

@test "a join that two ask for at once is answered to both" {
	start 3 -- -n "n8=exec '$bin/$NODE' --join" --members n1,n2,n3
	cluster_wait_leader n1 n2 n3
	client join n8 --to n1 &
	client join n8 --to n2
	wait $!
	node_wait "$leader" '.voters | length == 4'
}
