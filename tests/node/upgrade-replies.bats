#!/usr/bin/env bats
# A cluster of 0.4.0 whose volumes are full of stored replies gets version 5 only when all its members are upgraded.
# bats file_tags=tool:raft-node,tool:paxos-node,tier:peers,slow
# inputs: .git kv netfault paxos-node raft-node
# shellcheck disable=SC2154 # releases.bash sets older

load releases.bash
load volumes.bash
load full-replies.bash

setup() {
	volumes_setup
}

teardown() {
	volumes_teardown
}

# A restart frees the padding of the log, so a few more keys may fit.
has_reported_n3() {
	is_refused put "k$((++keys))" --from value && grep -q "cannot drop stored replies .* node 'n3'" log
}

# knows_n3 NODE: it has stored that n3 understands version 6 or a later one.
knows_n3() {
	grep -rqaE '\["n3",([6-9]|[0-9]{2}),' "/proc/$network/cwd/$1/d"
}

upgrade_when_full() {
	from bef8e5e5
	echo "$older/bin/$1" >program
	start_on 8m 8m 8m
	write_until_full
	take_all_keys
	echo "$1" >program
	kv net restart n1
	kv net restart n2
	eventually kv transfer n1
	eventually has_reported_n3
	assert_regex "$(kv --to n1 status)" '"store_version":3'

	kv net restart n3
	eventually knows_n3 n1
	kv net crash n3
	kv net restart n1
	kv net restart n2
	for i in {1..10}; do
		eventually kv put "new$i" --from value
	done
	assert_regex "$(kv --to n1 status)$(kv --to n2 status)" '"store_version":5'
	assert_no_exit
}

@test "raft-node: replies are dropped once all members are upgraded, even if one is down then" {
	upgrade_when_full raft-node
}

@test "paxos-node: replies are dropped once all members are upgraded, even if one is down then" {
	upgrade_when_full paxos-node
}
