#!/usr/bin/env bats
# --salvage on the directories of real clusters: damage, wrong directories, and the restore that follows.
# bats file_tags=tool:paxos-node,tool:raft-node,tier:rest,each-protocol,sanitized-long
# inputs: paxos-node raft-node kv netfault tests/fixtures/machines tests/node/salvage-trial
# shellcheck disable=SC2154 # setup.bash sets top

load salvage.bash

setup() {
	common_setup
	: "${NODE:=raft-node}"
}

@test "entries that are damaged on different nodes are merged, no file changes, and the printed commands restore them" {
	writes 1 200 | simulate
	damage k10 n1 n2
	damage k150 n2 n3
	rm n1/lock
	before=$(find n? -printf '%p %s %C@\n')
	salvages n?
	assert_equal "$(find n? -printf '%p %s %C@\n')" "$before"
	has_keys 200
	mkdir n2.restored
	salvages n?
	restore
	echo '{"type":"list"}' | suffix=.restored.2 simulate
	assert_equal "$(grep -o '"k[0-9]*"' replies | wc -l)" 200
}

@test "an entry that is intact nowhere is named, and after its accepted loss the indexes still rise" {
	writes 1 30 | simulate
	index=$(grep -h '"k20"' n1/*.log | cut -c 10- | jq '.index // .slot')
	damage k20 n?
	refuses 3 "the entry at index $index is not intact" n?
	assert_output --partial "the entries from $index to $((index + 10)) are lost"
	salvages --salvage-may-lose-writes n?
	has_keys 19
	restore
	echo '{"type":"txn","txn":[["get","k1"]]}' | suffix=.restored simulate
	assert [ "$(jq '.body.txn[0][2]' replies)" -gt $((index + 10)) ]
}

@test "a restored cluster is salvaged, but not together with its predecessor" {
	writes 1 5 | simulate
	salvages n?
	restore
	writes 6 9 | suffix=.restored simulate
	damage k7 n1.restored n2.restored
	salvages n?.restored
	assert_equal "$(keys | tr ' ' '\n' | sort | xargs)" "$(seq -s ' ' -f k%g 9)"
	refuses 2 'belong to different clusters' n1 n2.restored n3.restored
}

@test "damaged snapshots are replaced by an older one or by the log, and otherwise a backup is needed" {
	writes 1 30 | simulate --snapshot-every 20
	sed -i '2s/^/x/' n?/*.snapshot
	salvages n?
	has_keys 30

	rm -r n?
	writes 1 400 | simulate --snapshot-every 90
	for node in n?; do
		sed -i '2s/^/x/' "$(printf '%s\n' "$node"/*.snapshot | tail -n 1)"
	done
	salvages n?
	has_keys 400
	sed -i '2s/^/x/' n?/*.snapshot
	refuses 3 'restore an earlier backup' --salvage-may-lose-writes n?
}

@test "a line that was deleted from every log is a loss, and from one log is not" {
	writes 1 9 | simulate
	sed -i '/"k5"/d' n1/*.log
	salvages n?
	has_keys 9
	sed -i '/"k5"/d' n?/*.log
	refuses 3 'is not intact' n?
}

@test "a misdirected block is a loss at the end of the logs, and harmless in their middle" {
	writes 1 60 | simulate
	mkdir intact && cp -a n? intact
	for id in n1 n2; do
		last=$(($(grep . $id/00000001.log | wc -c) / 4096))
		dd if=$id/00000001.log of=$id/00000001.log bs=4096 skip=1 seek=$last count=1 conv=notrunc status=none
	done
	refuses 3 'may be missing' n1 n2
	"$NODE" --salvage-may-lose-writes n1 n2 2>/dev/null | grep -q '"k45"'

	rm -r n? && cp -a intact/n? .
	for id in 1 2 3; do
		dd if=intact/n1/00000001.log of=n$id/00000001.log bs=4096 skip=$((7 - id)) seek=$((2 * id - 1)) count=1 conv=notrunc status=none
	done
	salvages n1 n2 n3
	has_keys 60
}

@test "a long misdirected write over the end of a log is a loss, whatever the size of the records" {
	for size in 130 220 260; do
		rm -rf n1
		seq 50 | jq -c "{src: \"c\", dest: \"n1\", at: (2e9 + . * 1e6), body: {type: \"write\", key: \"k\(.)\", value: (\"v\" * $size)}}" |
			netfault --lockstep --seed 1 --until 3s -n 1 -- "$NODE" --data n1 >/dev/null 2>&1
		last=$(($(grep . n1/00000001.log | wc -c) / 4096))
		cp n1/00000001.log original
		dd if=original of=n1/00000001.log bs=4096 skip=$((last - 2)) seek=$((last - 1)) count=2 conv=notrunc status=none
		refuses 3 'no backup was written' n1
	done
}

@test "several wrong bytes near the end of two logs are harmless" {
	writes 1 20 | jq -c '.value *= 2' | simulate
	sed -i '/"k17"/s/vvvv/XXXX/' n1/00000001.log
	sed -i '/"k19"/s/vvvv/XXXX/' n2/00000001.log
	salvages n1 n2 n3
	has_keys 20
}

@test "older copies of the manifest and of a blank segment are a loss" {
	writes 1 80 | simulate
	cp -a n1 older
	writes 81 160 | seed=2 simulate
	cp -a older/manifest older/00000002.log n1
	refuses 3 "'n1/00000002.log', byte 0: records are damaged or missing" n1
}

@test "a torn last flush on every node is not damage" {
	writes 1 9 | simulate
	for log in n?/00000001.log; do
		end=$(grep . "$log" | wc -c)
		printf '01234567 {"index":99,"value":"%0512d' 0 | head -c $((512 - end % 512)) |
			dd of="$log" bs=1 seek="$end" conv=notrunc status=none
	done
	salvages n?
	has_keys 9
}

@test "too few directories are refused, and an empty one does not count" {
	writes 1 5 | simulate
	salvages n1 n3
	assert_output --partial "node 'n2' voted is missing"
	mkdir empty
	refuses 3 "node 'n2' voted is missing" n1 empty
	refuses 3 'nothing to salvage' --salvage-may-lose-writes empty
}

@test "a refusal mentions forgotten directories before it offers a loss or an earlier backup" {
	writes 1 5 | simulate
	damage k2 n1 n2
	refuses 3 "node 'n3' voted is missing: add it" n1 n2

	rm -r n?
	writes 1 30 | simulate --snapshot-every 20
	rm n[12]/00000001.log
	sed -i '2s/^/x/' n[12]/*.snapshot
	refuses 3 'add the directories of any other nodes' n1 n2
}

@test "the same directory, a copy, another cluster and another protocol are refused" {
	writes 1 5 | simulate
	writes 1 5 | seed=2 suffix=.other simulate
	cp -r n1 copy
	refuses 2 'are the same directory' n1 ./n1/
	refuses 2 "both directories of node 'n1'" n1 copy
	refuses 2 'belong to different clusters' n1 n2 n3.other
	refuses 2 "cannot open 'n4'" n1 n2 n4
	refuses 2 'needs the data directories'
	refuses 2 'cannot be used with --data' --data n1 n2
	refuses 2 'cannot be used with --machine' --machine cat n?
	[ "$NODE" = raft-node ] && other=paxos-node || other=raft-node
	message="belongs to a $NODE"
	NODE=$other refuses 2 "$message" n?
}

@test "a directory that has lost its cluster's id is used if it shares a write with the others" {
	writes 1 30 | simulate
	damage k25 n1 n2
	dd if=/dev/zero of=n3/00000001.log bs=4096 count=1 conv=notrunc status=none
	salvages n?
	refute_output --partial "cluster's id"
	has_keys 30
}

@test "a snapshot that was copied from another cluster is ignored" {
	writes 1 30 | simulate
	writes 101 120 | seed=2 suffix=.other simulate --snapshot-every 15
	cp n3.other/*.snapshot n3
	salvages n?
	assert_output --partial "in 'n3', which belongs to another cluster"
	has_keys 30
	rm n3/manifest
	salvages n?
	has_keys 30
}

@test "a joiner's snapshot is used although it dates from before a forced new cluster, and the manifest is lost" {
	{ writes 1 15; echo '{"type":"snapshot"}'; writes 16 30; echo '{"type":"snapshot"}'; } | simulate
	rm -r n2 n3
	"$NODE" --id n1 --data n1 --new-cluster-may-lose-writes
	echo '{"at":2000000000,"src":"c","dest":"n1","body":{"type":"join","msg_id":1,"node":"n2"}}' |
		netfault --lockstep --seed 2 --until 6s -n n1="$NODE --data n1" -n n2="$NODE --data n2 --join" >replies
	assert_regex "$(<replies)" join_ok
	rm n1/*.snapshot n2/manifest
	salvages n1 n2
	assert_equal "$(keys | wc -w)" 30
}

@test "a sector that cannot be the rest of a torn record makes the end of the log doubtful" {
	writes 1 30 | simulate
	for log in n?/00000001.log; do
		start=$(grep -ab '"k30"' "$log" | cut -d : -f 1)
		{ head -c $((start + 20)) "$log"; printf '"x%.0s' {1..512}; } | head -c $(((start + 40) / 512 * 512 + 512)) >damaged
		yes '' | head -c $((65536 - $(wc -c <damaged))) | cat damaged - >"$log"
	done
	refuses 3 'may be missing' n?
}

@test "the snapshot of a directory that has lost its log is used only if it has the cluster's id" {
	writes 1 30 | simulate --snapshot-every 20
	writes 101 130 | seed=2 suffix=.other simulate --snapshot-every 25
	rm n3.other/*.log
	refuses 3 "'n3.other' has lost its cluster's id" n1 n2 n3.other

	damage k5 n1 n2
	rm n[12]/*.snapshot n3/*.log
	salvages n?
	has_keys 30
}

@test "after damage to the end of every log, the acceptance and the printed commands restore all earlier writes" {
	writes 1 9 | simulate
	for log in n?/00000001.log; do
		truncate -s "$(grep -bo '"key":"k9"' "$log" | cut -d : -f 1)" "$log"
	done
	refuses 3 'repeat the command with --salvage-may-lose-writes' n?
	salvages --salvage-may-lose-writes n?
	restore
	echo '{"type":"list"}' | suffix=.restored simulate
	assert_equal "$(jq -r '.body.items | map(.[0]) | join(" ")' replies)" "$(seq -s ' ' -f k%g 8)"
}

@test "a node that had joined without the acceptor role is a learner again after the printed commands" {
	[ "$NODE" = paxos-node ] || skip "only paxos-node has roles"
	nodes() {
		netfault --lockstep --seed 1 --until 12s --delay 1ms -n n1="$NODE --data n1$1" -n n2="$NODE --data n2$1" \
			-n n3="$NODE --data n3$1" -n n4="$NODE --data n4$1 --roles learner $2" "${@:3}" 2>log
	}
	echo '{"at":2000000000,"src":"c","dest":"n1","body":{"type":"join","node":"n4","msg_id":1}}' |
		nodes '' --join --members n1,n2,n3 | grep join_ok
	salvages n?
	assert_output --partial 'remove --join'
	restore
	run -0 nodes .restored '' <<<'{"at":9000000000,"src":"c","dest":"n1","body":{"type":"status","msg_id":1}}'
	assert_equal "$(jq -c '.body | [.voters, .learners]' <<<"$output")" '[["n1","n2","n3"],["n4"]]'
}

@test "an old copy does no harm beside enough directories, and does not count after a re-admission" {
	writes 1 5 | simulate
	mv n3 old
	writes 6 9 | seed=2 simulate
	salvages n1 n2 old
	has_keys 9
	salvages n1 n3
	refuses 3 "node 'n3' voted is missing" n1 old
}

@test "an old copy does not replace a missing directory" {
	writes 1 5 | simulate
	cp -r n3 old
	writes 6 9 | seed=2 simulate
	refuses 3 "'old' lacks committed entries, so it may be an old copy" n1 old
}

@test "a rejoining node counts only with its former files" {
	writes 1 5 | simulate
	mv n3 former
	"$NODE" --id n3 --nodes n1,n2,n3 --data n3 </dev/null >/dev/null
	touch n3/rejoining
	refuses 3 "node 'n3' voted is missing" n1 n3
	mv former n3/damaged
	damage k3 n1
	salvages n1 n3
	has_keys 5
	mv n3/damaged n3/damaged.2
	echo '00000000 {"aside":"damaged.2"}' >n3/rejoining
	salvages n1 n3
	has_keys 5
}

@test "the name in a rejoin's marker counts only with a valid checksum" {
	writes 1 5 | simulate
	mv n3 former
	"$NODE" --id n3 --nodes n1,n2,n3 --data n3 </dev/null >/dev/null
	mv former n3/damaged
	mkdir n3/damaged.2
	damage k3 n1
	echo '908a52d3 {"aside":"damagee"}' >n3/rejoining
	salvages n1 n3
	assert_output --regexp "the marker of a rejoin in 'n3' is damaged: .* 'n3/damaged'"
	has_keys 5
	echo '908a52d3 {"aside":"damaged"}' >n3/rejoining
	salvages n1 n3
	refute_output --partial marker
	has_keys 5
}

@test "with a damaged marker, a node with several subdirectories of former files does not count towards the majority" {
	writes 1 5 | simulate
	mv n3 former
	"$NODE" --id n3 --nodes n1,n2,n3 --data n3 </dev/null >/dev/null
	mv former n3/damaged
	cp -a n3/damaged n3/damaged.2
	echo '008a52d3 {"aside":"damaged"}' >n3/rejoining
	refuses 3 "reading 'n3/damaged.2', which may be outdated" n1 n3
	salvages n1 n2 n3
	has_keys 5
	mv n3/damaged.2 elsewhere
	salvages n1 n3
	has_keys 5
}

@test "with a damaged marker of an unfinished move and several subdirectories, the directory itself does not count" {
	writes 1 5 | simulate
	cp -a n3 copy
	cp -a copy n3/damaged
	cp -a copy n3/damaged.2
	echo '008a52d3 {"aside":"damaged"}' >n3/rejoining.part
	refuses 3 'may be outdated' n1 n3
}

@test "a single node is salvaged after damage to its segment's header" {
	writes 1 5 | jq -c '{src: "c", dest: "n1", body: .}' | "$NODE" --id n1 --nodes n1 --data n1 --quiet
	sed -i '1s/log/lug/' n1/00000001.log
	refuses 3 'specify them with --nodes' n1
	salvages --nodes n1 n1
	has_keys 5
}

@test "a locked directory, a terminal and a full output are refused" {
	writes 1 5 | simulate
	run -4 flock n2 "$NODE" --salvage n?
	assert_output --partial "'n2' is in use by a running node"
	run -2 python3 -c 'import os, pty, sys; sys.exit(os.waitstatus_to_exitcode(pty.spawn(sys.argv[1:])))' "$NODE" --salvage n? </dev/null
	assert_output --partial 'to a terminal'
	run -4 bash -c "$NODE --salvage n? >/dev/full"
	refute_output --partial 'restore'
}

@test "a file that has other content is refused" {
	writes 1 5 | simulate
	salvages n?
	cp backup earlier
	run -2 bash -c "$NODE --salvage n? >>backup"
	assert_output --partial 'the output file is not empty'
	cmp backup earlier
}

@test "a file that also receives the messages is refused" {
	writes 1 5 | simulate
	run -2 bash -c "$NODE --salvage n? >backup 2>&1"
	assert_regex "$(<backup)" 'redirect standard error'
}

@test "the state of a program is salvaged, without an unacknowledged command that it crashes on" {
	bank="mawk -W interactive -f $top/tests/fixtures/machines/bank.awk"
	seq 30 | jq -c '{type: "apply", command: {from: "ann", to: "bob", amount: 1}}' | simulate --machine "$bank" --snapshot-every 25
	refuses 2 "add the cluster's --machine" n?
	salvages --machine "$bank" n?
	restore
	echo '{"type":"apply","command":{"balance":"bob"}}' | suffix=.restored simulate --machine "$bank"
	assert_equal "$(jq .body.result replies)" 130

	# Each log ends after the last command, before that command is final.
	for log in n?.restored/00000001.log; do
		sed -i '/"balance"/q' "$log"
		printf '\n%.0s' {1..1024} >>"$log"
	done
	echo '/"balance"/ { exit 1 }' >crash.awk
	salvages --machine "${bank/-f/-f crash.awk -f}" n?.restored
	assert_output --partial 'which was never acknowledged'
	grep -q '"bob":130' backup
	echo '/"amount"/ { exit 1 }' >crash.awk
	refuses 4 'which the cluster has completed' --machine "${bank/-f/-f crash.awk -f}" n?
}

@test "seeded runs under faults: a salvage that succeeds has every acknowledged write" {
	run -0 "$top/tests/node/salvage-trial" "$NODE" 1 "$(scaled 20 3)"
	assert_line --regexp '^zero_block complete [1-9]'
	assert_line --regexp '^runs with conflicting entries [1-9]'
}
