#!/usr/bin/env bats
# The registers of paxos-node in a backup: those that a quorum decided, whether the node that is asked knows them or not.
# bats file_tags=tool:paxos-node,tier:quick,each-protocol,sanitized-long
# inputs: $NODE kv netfault raft-node

# shellcheck disable=SC2030,SC2031,SC2154     # anew.bash and bats set them
load anew.bash

# bats test_tags=long
@test "a node that slept through it has every register in its backup, and the new cluster goes on with them" {
	cluster old "n1 n2 n3"
	eventually status_of old n3 .votes
	# A new node refuses a stale backup until it has caught up with a leader, and kv retries until then.
	at_cluster old --to n3 --stale backup early
	at_cluster old --to n1 propose known first
	at_cluster old --to n1 change both null 1
	at_cluster old wait caught-up
	at_cluster old net isolate n3
	for i in {1..300}; do at_cluster old --to n$((i % 2 + 1)) propose "r$i" "$i"; done >/dev/null
	at_cluster old --to n2 change both 1 '{"é":2}'
	at_cluster old put k 1
	at_cluster old --to n3 --stale backup stale
	at_cluster old net heal
	at_cluster old --to n3 backup file
	assert_equal "$(grep -c '"instance":' stale)" 2
	assert_equal "$(grep -c '"instance":' file)" 302
	stop
	cluster new "n1 n2" --restore file
	assert_equal "$(at_cluster new --to n2 propose known second)" first
	for i in 1 150 300; do assert_equal "$(at_cluster new --to n1 propose "r$i" other)" "$i"; done
	assert_equal "$(at_cluster new --to n1 change both)" '{"é":2}'
	assert_equal "$(at_cluster new --to n2 change both '{"é":2}' 3)" 3
	assert_equal "$(at_cluster new --to n1 change both 3 4)" 4
	assert_equal "$(at_cluster new --to n2 change both)" 4
	at_cluster new backup again
	assert_equal "$(grep -c '"instance":' again)" 302
	stop
	run --separate-stderr raft-node --id n1 --nodes n1 --data d --restore file </dev/null
	assert_equal "$status $stderr" "2 raft-node: cannot restore from 'file': the backup contains Paxos registers, which only paxos-node supports"
	[ ! -e d ]
}

@test "registers alone are enough for a backup, and for a new cluster after a lost majority" {
	cluster c "n1 n2 n3"
	at_cluster c propose r 7
	at_cluster c backup file
	at_cluster c net crash n3
	at_cluster c change counter null 1
	stop
	rm -r c/n2 c/n3
	"$NODE" --id n1 --data c/n1 --new-cluster-may-lose-writes
	cluster c n1
	assert_equal "$(at_cluster c propose r 8)" 7
	assert_equal "$(at_cluster c change counter 1 2)" 2
	stop
	cluster new "a b" --restore file
	assert_equal "$(at_cluster new propose r 8)" 7
	at_cluster new put k 1
	stop
}
