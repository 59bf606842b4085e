#!/usr/bin/env bats
# Damage that a node finds at its start: unneeded bytes are harmless, a minority rejoins, and a majority refuses.
# bats file_tags=tool:raft-node,tool:paxos-node,tool:kv,tier:rest,each-protocol,sanitized-long
# inputs: $NODE netfault kv simtime

load ../lib/setup
load start.bash

NODE=${NODE:-raft-node}

# stopped_cluster [NODE-OPTION...]: leaves three directories with 20 keys in a snapshot, and 20 more in the log.
# The options and the script's seed determine their contents, so later tests copy them.
stopped_cluster() {
	local saved="$BATS_FILE_TMPDIR/cluster ${scripts:-0} $*"
	if [ -d "$saved" ]; then
		cp -a "$saved"/n? .
		((++scripts))
		return
	fi
	OPTIONS="$*" script <<-'.'
		start -n 3 -- $NODE --data {id} $OPTIONS
		fill 1 20
		[ -n "$OPTIONS" ] || for id in n1 n2 n3; do kv --to $id snapshot; done
		for i in $(seq 21 40); do kv put k$i "$(printf '%03000d' $i)"; done
		sleep 1
	.
	rm log
	mkdir "$saved" && cp -a n? "$saved"
}

cluster_id() {
	grep -h -o '"cluster_id":[0-9]*' "$1"/*.log | tail -n 1
}

# rejoins COMMAND [NODE-OPTION...]: the command damages n2, which must then become one of the two voters of a quorum.
rejoins() {
	DAMAGE=$1 OPTIONS="${*:2}" script <<-'.'
		eval "$DAMAGE"
		start -n 3 -- $NODE --data {id} $OPTIONS
		sleep 10
		field n2 '[.counters.repairs, .repairing]'
		kv net crash n1 && kv put k0 0
		restart_and_count -n 3 -- $NODE --data {id} $OPTIONS
	.
	assert_output $'[1,null]\n41\nintact'
	assert [ ! -e n2/rejoining ]
}

# bats test_tags=long
@test "damage to a segment that a requested snapshot covers is harmless" {
	stopped_cluster
	script <<-'.'
		flip n1/00000001.log \"log\"; rm n2/00000001.log; : >n3/00000001.log
		start -n 3 -- $NODE --data {id}
		kv list | wc -l
	.
	assert_output 40
	refute_regex "$(cat log)" 'rejoin'
}

# bats test_tags=long
@test "damage to entries that an automatic snapshot covers is harmless, in the same segment too" {
	stopped_cluster --snapshot-every 4
	script <<-'.'
		for id in n1 n2 n3; do flip $id/00000001.log \"k3\"; done
		start -n 3 -- $NODE --data {id}
		kv list | wc -l
	.
	assert_output 40
	refute_regex "$(cat log)" 'rejoin'
}

@test "damage to padding and to a prepared segment is harmless" {
	stopped_cluster
	for id in n1 n2 n3; do
		printf x | dd of=$id/00000002.log bs=1 seek="$(grep . $id/00000002.log | wc -c)" conv=notrunc status=none
		head -c 100000 $id/00000001.log >$id/00000003.log
	done
	script <<-'.'
		start -n 3 -- $NODE --data {id} --segment-size 64K
		fill 41 80
		restart_and_count -n 3 -- $NODE --data {id}
	.
	assert_output $'80\nintact'
}

@test "a start without a manifest reads the whole log" {
	stopped_cluster --snapshot-every 4
	script <<-'.'
		start -n 3 -- $NODE --data {id}
		fill 41 42
		stop
		rm n?/manifest
		restart_and_count -n 3 -- $NODE --data {id}
	.
	assert_output $'42\nintact'
}

# A read at the start of /proc/self/mem fails with EIO.
@test "an I/O error in the manifest of every node is harmless" {
	stopped_cluster
	script <<-'.'
		for id in n1 n2 n3; do ln -sf /proc/self/mem $id/manifest; done
		restart_and_count -n 3 -- $NODE --data {id}
	.
	assert_output $'40\nintact'
	refute_regex "$(cat log)" 'rejoin|damaged'
}

@test "a node with a damaged entry rejoins" {
	stopped_cluster
	rejoins 'flip n2/00000002.log k30'
	assert [ ! -e n2/damaged ]
}

# bats test_tags=long
@test "a node rejoins a cluster that has neither a snapshot nor a membership change" {
	stopped_cluster --snapshot-every 1T
	rejoins 'flip n2/00000001.log k30'
}

@test "a node with a damaged snapshot rejoins" {
	stopped_cluster
	rejoins 'flip n2/*.snapshot k10'
}

# bats test_tags=long
@test "a node with a damaged header rejoins, also with --id and --nodes" {
	stopped_cluster
	rejoins 'flip n2/00000002.log \"log\"' --id '{id}' --nodes n1,n2,n3
}

@test "a node without any segment rejoins" {
	stopped_cluster
	rejoins 'rm n2/*.log'
}

# bats test_tags=long
@test "a node that has lost its stored members keeps those of --nodes" {
	stopped_cluster
	rejoins 'rm n2/*.log' --id '{id}' --nodes n1,n2,n3
}

@test "a node keeps the operator's directory named damaged" {
	stopped_cluster
	mkdir n2/damaged && echo mine >n2/damaged/00000001.log
	rejoins 'flip n2/00000002.log k30'
	assert_equal "$(cat n2/damaged/00000001.log)" mine
	assert [ ! -e n2/damaged.2 ]
}

# bats test_tags=long
@test "a node that keeps --restore rejoins, and does not restore again" {
	script <<-'.'
		start -n 1 -- $NODE --data old
		fill 1 20 && kv backup backup
		stop
		start -n 3 -- $NODE --data {id} --restore backup
		fill 21 40
	.
	rejoins 'flip n2/00000001.log k30' --restore backup
	assert_regex "$(cat log)" "node 'n2' ignores --restore"
}

# bats test_tags=long
@test "the only initial member of a grown cluster rejoins" {
	script <<-'.'
		start --members n2 -n 3 -- $NODE --data {id}
		fill 1 40 && kv join n1 && kv join n3
	.
	rejoins 'flip n2/00000001.log k30'
}

@test "a damaged node waits for the peers that only its unloaded records name" {
	script <<-'.'
		start --members n1 -n 3 -- $NODE --data {id}
		fill 1 10 && kv join n2 && kv join n3 && kv --to n2 snapshot
		stop
		flip n1/00000001.log k5; flip n2/*.snapshot k5
		for id in n1 n2; do
			sleep 10 | $NODE --id $id --data $id 2>/dev/null | grep -c '"dest":"n3".*"status"' | awk '{ print ($1 > 30) }'
		done
	.
	assert_output $'1\n1'
}

@test "a damaged majority changes no file, exits with status 3 and names --salvage" {
	stopped_cluster
	script <<-'.'
		flip n1/00000002.log k25; flip n2/00000002.log k30
		find n1 n2 -type f -exec cksum {} + >before
		start -n 3 -- $NODE --data {id}
		kv get k1
		find n1 n2 -type f -exec cksum {} + | cmp - before
	.
	assert_output --regexp "n1, n2 exited with status 3.*$NODE --salvage"
}

@test "a node with an I/O error and no leader exits with status 4, and names --salvage" {
	stopped_cluster
	ln -sf /proc/self/mem n2/00000002.log
	run -4 "$NODE" --id n2 --data n2 </dev/null
	assert_output --regexp "cannot read 'n2/00000002.log'.*$NODE --salvage"
}

# bats test_tags=long
@test "kv wait caught-up returns only after a rejoin is complete, so that kv health passes" {
	stopped_cluster
	script <<-'.'
		for id in n1 n2 n3; do
			for file in $id/*.snapshot; do flip $file k1; done
			start -n 3 -- $NODE --data {id}
			kv -t 30s wait caught-up
			ls $id | grep -x rejoining
			kv health | cut -d : -f 1
			stop
		done
	.
	assert_output $'healthy\nhealthy\nhealthy'
	assert_equal "$(grep -c 'repaired its files from its peers' log)" 3
}

@test "a damaged node waits 30 s for a leader, and fails kv health meanwhile" {
	stopped_cluster
	script <<-'.'
		flip n2/00000002.log k30
		start -n 2 -n n3='sleep 1000' -- $NODE --data {id}
		kv health | cut -d : -f 1,2
		sleep 20
		grep -c ended log
		sleep 6
		grep ended log
	.
	assert_output $'unhealthy: n2 has not completed a repair\n0\nnetfault: node \'n2\' ended with status 3'
}

@test "a damaged node that waits writes the metrics that its alerts need" {
	stopped_cluster
	id=$(cluster_id n2)
	script <<-'.'
		flip n2/00000002.log k30
		start -n 2 -n n3='sleep 1000' -- $NODE --data {id} --metrics {id}.prom
		sleep 5
	.
	run -0 cat n2.prom
	assert_line 'faultline_damaged_files_total{id="n2"} 1'
	assert_line 'faultline_repair_pending{id="n2"} 1'
	assert_line --partial "faultline_metrics_timestamp_seconds{id=\"n2\",cluster_id=\"${id#*:}\"}"
}

@test "kv scrub waits for a node that rejoins" {
	stopped_cluster
	script <<-'.'
		flip n2/00000002.log k30
		start -n 3 -- $NODE --data {id}
		kv scrub | grep n2
	.
	assert_output "n2: damaged, and repaired; see the node's log"
}

@test "kv scrub gives up after the usual timeout if no server listens" {
	script <<-'.'
		timeout 60 kv scrub 2>/dev/null
		echo $?
	.
	assert_output 4
}

# bats test_tags=long
@test "netfault --supervise gives up on a damaged node that finds no leader" {
	stopped_cluster
	script <<-'.'
		flip n2/00000002.log k30
		timeout 1000 netfault --supervise --listen unix:supervised -n 2 -n n3='sleep 2000' -- $NODE --data {id} 2>log
		echo $?
		grep 'giving up' log
	.
	assert_output $'1\nnetfault: node \'n2\' failed to start 5 times in a row: giving up'
}

@test "a damaged node does not rejoin another cluster of the same names" {
	stopped_cluster
	mv n2 other && rm -r n1 n3
	stopped_cluster
	assert_not_equal "$(cluster_id other)" "$(cluster_id n2)"
	rm -r n2 && mv other n2
	script <<-'.'
		flip n2/00000002.log k30
		start -n 3 -- $NODE --data {id}
		sleep 35
		grep ended log
	.
	assert_output --partial "'n2' ended with status 3"
	assert [ ! -e n2/damaged ]
}

@test "another node's directory is not moved aside, even if its header is damaged" {
	stopped_cluster
	rm -r n2 && cp -r n3 n2
	script <<-'.'
		flip n2/00000001.log \"log\"; flip n2/00000002.log \"log\"
		start -n 3 -- $NODE --data {id}
		sleep 5
		grep ended log
	.
	assert_output --partial "'n2' ended with status 2"
}

@test "directories with the marker found no cluster" {
	mkdir n1 n2 n3
	touch n{1,2,3}/rejoining
	script <<-'.'
		start -n 3 -- $NODE --data {id}
		sleep 30
		kv get a 2>/dev/null; echo $?
	.
	assert_output 4
}

@test "a directory with the marker serves no stale read" {
	mkdir n1 n2 n3
	touch n{1,2,3}/rejoining
	script <<-'.'
		start -n 3 -- $NODE --data {id}
		kv get --stale a 2>error; echo $?
		kv list --stale 2>/dev/null; echo $?
	.
	assert_output $'4\n4'
	assert_regex "$(cat error)" 'is rejoining its cluster'
}

@test "a node that a crash has interrupted while it deleted files for room rejoins" {
	stopped_cluster
	rejoins 'touch n2/rejoining.part; rm n2/*.snapshot n2/manifest'
}

@test "a move that a crash has interrupted is completed" {
	stopped_cluster
	mkdir n2/damaged
	mv n2/00000002.log n2/damaged
	python3 - >n2/rejoining.part <<-'.'
		text = b'{"aside":"damaged"}'
		crc = 0xffffffff
		for byte in text:
		    crc ^= byte
		    for _ in range(8):
		        crc = crc >> 1 ^ 0x82f63b78 * (crc & 1)
		print(f'{crc ^ 0xffffffff:08x}', text.decode())
	.
	rejoins :
	assert [ ! -e n2/damaged ]
}
