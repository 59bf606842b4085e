#!/usr/bin/env bats
# Three hosts are upgraded from the previous release one at a time and downgraded again, in real time, while clients continue.
# bats file_tags=tool:raft-node,tool:paxos-node,tier:peers,slow
# inputs: .git kv kvload lincheck netfault paxos-node raft-node tests/long/witnesses
# shellcheck disable=SC2154 # releases.bash and upgrade.bash set them

load upgrade.bash

more_holders_than() {
	[ "$(uniq witnesses/held | wc -l)" -gt "$1" ]
}

stop_witnesses() {
	eventually more_holders_than "$(uniq witnesses/held | wc -l)"
	touch witnesses/stop
	wait "${pids[witnesses]}" || fail "$(cat witnesses.log)"
	unset 'pids[witnesses]'
}

# upgrade_and_downgrade NODE: each release leads the other and sends it a snapshot.  The cluster is healthy at each step.
upgrade_and_downgrade() {
	local id
	begin "$1"
	assert_equal "$("$older/$node" --version) $("$today/$node" --version)" "$node $previous_release $node 0.8.0"
	FAULTLINE_SERVER=unix:$PWD/clients spawn witnesses "$BATS_TEST_DIRNAME/../long/witnesses" witnesses
	ask lease --ttl 10m kept
	ask put --lease kept bound 1
	id=$(status n1 .cluster_id)
	leads n1
	eventually test -s witnesses/held
	away n2 "$today"
	works
	ask health
	leads n2
	away n3 "$older"
	works
	ask health
	restart n3
	restart n1
	works
	ask health
	eventually is n3 '.store_version == 6'

	echo "# back to the previous release"
	for name in n3 n2 n1; do
		restart "$name" "$older"
		works
	done
	ask health
	is n3 ".cluster_id == $id"
	stop_witnesses
	assert_equal "$(ask get bound)" 1
	ask release kept
	run -1 ask get bound
	judge
}

@test "raft-node: a cluster is upgraded and downgraded under writes, sessions, locks and watches" {
	upgrade_and_downgrade raft-node
}

# bats test_tags=long
@test "paxos-node: a cluster is upgraded and downgraded under writes, sessions, locks and watches" {
	upgrade_and_downgrade paxos-node
}
