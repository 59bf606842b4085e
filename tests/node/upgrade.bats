#!/usr/bin/env bats
# Three hosts are upgraded from an older release one after the other, each with the directory that it has, while clients go on.
# bats file_tags=tool:raft-node,tool:paxos-node,tier:peers,slow
# inputs: .git kv kvload lincheck netfault paxos-node raft-node tests/long/witnesses
# shellcheck disable=SC2154,SC2034 # variables are shared with releases.bash and upgrade.bash

load upgrade.bash

# refuses NODE: it is told there who has to be upgraded for what the older release does not know.
refuses() {
	run -4 kv -s unix:clients --timeout 3s --to "$1" add counter
	assert_output --regexp "'add' is not supported by node 'n[13]': upgrade that node"
}

# All nodes have one cluster id.
has_id() {
	ask status | jq -es 'length == 3 and all(.cluster_id > 0) and (map(.cluster_id) | unique | length == 1)' >/dev/null
}

# upgrade NODE: from 47ae399.
upgrade() {
	local first second
	from 47ae399
	begin "$1"
	first=n2 second=n3
	leads n1
	echo "# the older release leads, and sends its snapshot to today's"
	away $first "$today"
	works
	echo "# today's leads, and sends its snapshot to the older one"
	leads $first
	refuses $first
	away $second "$older/bin"
	works
	echo "# the last of the older ones follows, then leads, then goes"
	restart $second
	leads n1
	refuses $first
	works
	leads $second
	echo "# a step back, which is possible until the last node is upgraded"
	[ "$node" = raft-node ] || forgets=$first
	away $first "$older/bin"
	works
	restart $first
	restart n1
	works
	judge
	echo "# upgraded, all count; the older release does not open a directory that has such entries"
	eventually has_id
	assert_equal "$(ask --to $first add counter 5)" 5
	ask wait caught-up
	stop $second
	run -3 "$older/bin/$node" --id $second --data data-$second --lockstep </dev/null
	assert_output --regexp "not a (record|line) of "
	host "$today" $second
	assert_equal "$(ask --to $second add counter)" 6
}

# upgrade_with_locks NODE: from 92190e2, which has sessions, locks and watches.  Each release leads the other, and sends it a snapshot.
upgrade_with_locks() {
	from 92190e2
	begin "$1"
	FAULTLINE_SERVER=unix:$PWD/clients spawn witnesses "$BATS_TEST_DIRNAME/../long/witnesses" witnesses
	ask lease --ttl 10m kept
	ask put --lease kept bound 1
	leads n1
	eventually test -s witnesses/held
	away n2 "$today"
	works
	leads n2
	away n3 "$older/bin"
	works
	restart n3
	run -0 ask status
	refute_output --regexp '"cluster_id":[1-9]'
	restart n1
	works
	eventually has_id
	eventually more_holders_than "$(uniq witnesses/held | wc -l)"
	touch witnesses/stop
	wait "${pids[witnesses]}" || fail "$(cat witnesses.log)"
	unset 'pids[witnesses]'
	assert_equal "$(ask get bound)" 1
	ask release kept
	run -1 ask get bound
	judge
}

# upgrade_and_downgrade NODE COMMIT VERSION: from a release that has a cluster id.  The upgrade keeps the id, and can be undone.
# Each release sends the other a snapshot, and the cluster is healthy at each step.
upgrade_and_downgrade() {
	local id
	from "$2"
	begin "$1"
	assert_equal "$("$older/bin/$node" --version) $("$today/$node" --version)" "$node $3 $node 0.8.0"
	id=$(status n1 .cluster_id)
	leads n1
	away n2 "$today"
	works
	ask health
	leads n2
	restart n3
	ask health
	echo "# under load, a downgrade is possible while another member still runs the older release"
	away n3 "$older/bin"
	works
	ask health
	restart n1
	echo "# after the last upgrade, it is possible until concurrent writes raise the version of the store"
	kill -STOP "${pids[load]}"
	works
	restart n3
	works
	ask health
	restart n3 "$older/bin"
	works
	kill -CONT "${pids[load]}"
	ask health
	is n3 ".cluster_id == $id"
	restart n3
	works
	has_id
	judge
	ask health
}

more_holders_than() {
	[ "$(uniq witnesses/held | wc -l)" -gt "$1" ]
}

# bats test_tags=long
@test "raft-node: every state between two releases is a working cluster, and so is a step back" {
	upgrade raft-node
}

@test "paxos-node: every state between two releases is a working cluster, and so is a step back" {
	upgrade paxos-node
}

# bats test_tags=long
@test "raft-node: a cluster upgrades from 0.2.0 under writes, sessions, locks and watches, and gets an id" {
	upgrade_with_locks raft-node
}

@test "paxos-node: a cluster upgrades from 0.2.0 under writes, sessions, locks and watches, and gets an id" {
	upgrade_with_locks paxos-node
}

# bats test_tags=long
@test "raft-node: a cluster upgrades from 0.3.0 under writes, and a node can be downgraded" {
	upgrade_and_downgrade raft-node aa330d5f 0.3.0
}

# bats test_tags=long
@test "paxos-node: a cluster upgrades from 0.3.0 under writes, and a node can be downgraded" {
	upgrade_and_downgrade paxos-node aa330d5f 0.3.0
}

# bats test_tags=long
@test "raft-node: a cluster upgrades from 0.4.0 under writes, and a node can be downgraded" {
	upgrade_and_downgrade raft-node bef8e5e5 0.4.0
}

# bats test_tags=long
@test "paxos-node: a cluster upgrades from 0.4.0 under writes, and a node can be downgraded" {
	upgrade_and_downgrade paxos-node bef8e5e5 0.4.0
}

# bats test_tags=long
@test "raft-node: a cluster upgrades from 0.5.0 under writes, and a node can be downgraded" {
	upgrade_and_downgrade raft-node 964e10be 0.5.0
}

# bats test_tags=long
@test "paxos-node: a cluster upgrades from 0.5.0 under writes, and a node can be downgraded" {
	upgrade_and_downgrade paxos-node 964e10be 0.5.0
}

@test "raft-node: a cluster upgrades from 0.6.0 under writes, and a node can be downgraded" {
	upgrade_and_downgrade raft-node c5b20c4e 0.6.0
}

@test "paxos-node: a cluster upgrades from 0.6.0 under writes, and a node can be downgraded" {
	upgrade_and_downgrade paxos-node c5b20c4e 0.6.0
}

@test "the first add succeeds with a member down if all members have run for 2 s after an upgrade from 0.2.0" {
	local request='{"at":1900000000,"src":"c","dest":"n1","body":{"msg_id":1,"type":"txn","txn":[[%s]]}}\n'
	from 92190e2
	echo '{"at":"0s","type":"isolate","node":"n3","for":"9s"}' >plan
	for node in raft-node paxos-node; do
		# shellcheck disable=SC2059     # a format
		{
			printf "$request" '"w","n",1' | simulate "$older/bin/$node" 2
			printf "$request" '"w","n",2' | simulate "$node" 2
			printf "$request" '"add","n",1' | simulate "$node" 6 --plan plan
		}
		assert_equal "$(jq -c .body.txn replies)" '[["add","n",1,3]]'
	done
}

@test "kv backup --check and --restore accept the backups of 0.2.0 to 0.6.0" {
	local release registers
	jq -c '{at: (2e9 + 2e8 * input_line_number), src: "c", dest: "n1", body: (. + {msg_id: input_line_number})}' >requests <<-'.'
		{"type":"write","key":"x","value":1,"session":"s","seq":1}
		{"type":"lease","lease":"h","ttl":60000,"lock":"job"}
		{"type":"propose","instance":"r","value":1}
		{"type":"backup"}
	.
	for release in 92190e2 aa330d5f bef8e5e5 964e10be c5b20c4e; do
		from $release
		registers=
		for node in raft-node paxos-node; do
			rm -rf "$node"-n? restored
			simulate "$older/bin/$node" 5 <requests
			jq -j '.body.data // empty' replies >backup
			[ $node = raft-node ] || registers=', 1 Paxos register'
			run -0 kv backup --check backup
			assert_output "valid: index $(head -n 1 backup | cut -c 10- | jq .index), 2 keys$registers"
			run -0 netfault --lockstep --seed 1 --until 2s -n 1 -- $node --data restored --restore backup \
				<<<'{"at":1000000000,"src":"c","dest":"n1","body":{"type":"read","msg_id":1,"key":"x"}}'
			assert_output --partial '"read_ok","value":1'
		done
	done
}

@test "paxos: upgraded nodes do not take a cluster that has only registers for a new one" {
	from 92190e2
	node=paxos-node
	for name in n1 n2 n3; do
		host "$older/bin" $name
	done
	spawn clients netfault --listen unix:clients --peer n1=unix:n1 --peer n2=unix:n2 --peer n3=unix:n3
	ask wait leader
	ask --to n1 propose decided 1
	ask --to n2 propose decided 2
	for name in n1 n2 n3; do
		stop $name
	done
	host "$today" n1
	host "$today" n2
	ask --to n1 put a 1
	is n1 '.cluster_id == null'
	host "$older/bin" n3
	assert_equal "$(ask --to n3 get a)" 1
}

@test "a survivor refuses stale reads after 0.3.0 has written to its directory, until it has had a leader" {
	local write='{"at":1900000000,"src":"c","dest":"n1","body":{"msg_id":1,"type":"write","key":"x","value":%d}}\n'
	local read='{"at":1000000000,"src":"c","dest":"n1","body":{"msg_id":1,"type":"read","key":"x","stale":true}}'
	from aa330d5f
	echo '{"at":"0s","type":"isolate","node":"n1","for":"9s"}' >plan
	for node in raft-node paxos-node; do
		simulate "$older/bin/$node" 3 </dev/null
		# shellcheck disable=SC2059     # a format
		{
			printf "$write" 1 | simulate "$node" 3
			printf "$write" 2 | simulate "$older/bin/$node" 3
		}
		simulate "$node" 2 --plan plan <<<"$read"
		assert_regex "$(jq -r .body.text replies)" 'does not record what was committed'
		simulate "$node" 3 </dev/null
		simulate "$node" 2 --plan plan <<<"$read"
		assert_equal "$(jq .body.value replies)" 2
	done
}

@test "a node that 0.3.0 left stuck on a full volume starts again, with all acknowledged writes" {
	from aa330d5f
	mkdir d
	unshare -rm mount -t tmpfs none d || skip "no file system can be mounted here"
	for ((i = 1; i <= 100; i++)); do
		printf '{"at":%d,"src":"c","dest":"n1","body":{"type":"write","msg_id":%d,"key":%d,"value":"%0100000d"}}\n' \
			$((i * 1000000)) $i $((i % 10)) $i
	done >requests
	cat >stuck <<-'END'
		mount -t tmpfs -o size=4500k none d
		node() { "$1" --id n1 --nodes n1 --data d/n1 --lockstep --segment-size 128K --snapshot-every 256K; }
		node "$1" <requests >old && exit 1
		sed "s/write/status/; q" requests | node "$1" >/dev/null && exit 1
		last=$(grep -c write_ok old)
		echo '{"at":1,"src":"c","dest":"n1","body":{"type":"read","msg_id":1,"key":'$((last % 10))'}}' | node "$2" >read
		[ "$(jq -r '.body.value // empty | .[-3:]' read)" -ge $last ]
		[ "$(node "$2" <requests | grep -c write_ok)" = 100 ]
	END
	for node in raft-node paxos-node; do
		run -0 unshare -rm bash -ex stuck "$older/bin/$node" "$today/$node"
		assert_output --partial 'No space left on device'
	done
}
