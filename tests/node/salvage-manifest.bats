#!/usr/bin/env bats
# --salvage with the manifest's checksum and `needed` position, with a directory in the middle of a rejoin, and its progress.
# bats file_tags=tool:paxos-node,tool:raft-node,tier:rest,each-protocol
# inputs: $NODE kv netfault simtime tests/fixtures/machines
# shellcheck disable=SC2154 # setup.bash sets top

load salvage.bash

NODE=${NODE:-raft-node}

# snapshots NODE...: prints a request for a snapshot of each node.
snapshots() {
	printf '{"type":"snapshot","dest":"%s"}\n' "$@"
}

# Leaves a snapshot on each node in which the balance is 250.  `old` is the record of an earlier snapshot, with 100.
two_balances() {
	{ echo '{"type":"write","key":"balance","value":100}' && snapshots n1; } | simulate
	old=$(grep -h '"balance"' n1/*.snapshot)
	{ echo '{"type":"write","key":"balance","value":250}' && writes 1 3 && snapshots n1 n2 n3; } | seed=2 simulate
	newest=$(cd n1 && printf '%s\n' *.snapshot | tail -n 1)
}

# make_stale DIRECTORY...
make_stale() {
	local directory
	for directory; do
		sed -i "s/.*\"balance\".*/$old/" "$directory/$newest"
	done
}

has_newest_balance() {
	assert_output --partial 'do not match the checksum in the manifest'
	assert_equal "$(cut -c 10- backup | jq 'select(.key == "balance").value')" 250
}

# begin_move DIRECTORY FILE...: leaves a rejoin that has crashed after moving these files.
begin_move() {
	mkdir "$1/damaged"
	echo '908a52d3 {"aside":"damaged"}' >"$1/rejoining.part"
	(($# == 1)) || (cd "$1" && mv "${@:2}" damaged)
}

@test "a snapshot with a stale record is replaced by another node's, or by the log" {
	two_balances
	make_stale n1
	salvages n?
	has_newest_balance
	make_stale n2 n3
	salvages n?
	has_newest_balance
}

@test "a stale record is found when a rejoin has separated the snapshot from the manifest" {
	two_balances
	make_stale n1 n2 n3
	begin_move n1 manifest
	begin_move n2 "$newest"
	salvages n?
	has_newest_balance
	sed -i 's/^908a/0000/' n[12]/rejoining.part
	salvages n?
	has_newest_balance
}

@test "damage before the needed position is harmless on every node, and after it is a loss" {
	writes 1 30 | simulate --snapshot-every 20
	grep -q '"needed"' n1/manifest
	for log in n?/00000001.log; do
		dd if=/dev/zero of="$log" bs=4096 seek=1 count=1 conv=notrunc status=none
	done
	salvages n?
	has_keys 30
	refute_output --partial register
	damage k25 n?
	refuses 3 'is not intact' n?
}

@test "damage just before the needed position is not a damaged end of the log" {
	{ writes 1 9 && snapshots n1 n2 n3; } | simulate
	sed -i 's/"key":"k9"/"kex":"k9"/' n?/*.log
	salvages n?
	has_keys 9
	rm n?/00000001.log
	salvages n?
	has_keys 9
}

@test "damage before the needed position does not excuse a damaged end of the log" {
	writes 1 30 | simulate --snapshot-every 20
	for log in n[12]/00000001.log; do
		dd if=/dev/zero of="$log" bs=4096 seek=1 count=20 conv=notrunc status=none
	done
	refuses 3 'may be missing' n?
}

@test "a deposed leader's log does not replace the damaged snapshots of a majority" {
	echo '{"at":"2500ms","type":"partition","groups":[["n1"],["n2","n3"]]}' >plan
	{
		echo '{"at":1000000000,"dest":"n1","body":{"type":"transfer","to":"n1"}}'
		writes 11 19 | jq -c '{at: 2510000000, dest: "n1", body: .}'
		writes 1 2 | jq -c '{at: 6000000000, dest: "n2", body: .}'
		snapshots n2 n3 | jq -c '{at: 7000000000, dest, body: {type}}'
	} | jq -c '.src = "c" | .body.msg_id = input_line_number' >requests
	netfault --lockstep --seed 1 --until 9s --delay 1ms --plan plan -n 3 -- \
		"$NODE" --data '{id}' --segment-size 64K <requests >replies 2>log
	assert_equal "$(grep -c write_ok replies)" 2
	rm n[23]/00000001.log
	salvages n?
	assert_equal "$(keys | cut -d ' ' -f 1,2)" 'k1 k2'
	damage k1 n2 n3
	refuses 3 'no backup was written' n?
}

@test "the manifest of another node is ignored" {
	{ writes 1 9 && snapshots n1 n2 n3; } | simulate
	mv n3/manifest foreign
	rm -r n?
	writes 1 3 | simulate
	cp foreign n1/manifest
	salvages n?
	has_keys 3
	refute_output --partial damaged
}

@test "a directory counts wherever a crash has interrupted the move of its files" {
	writes 1 200 | simulate --snapshot-every 90
	damage k195 n1 n2
	mv n3 whole
	mapfile -t files < <(cd whole && printf '%s\n' 0* manifest)
	for ((moved = 0; moved <= ${#files[@]}; moved++)); do
		for part in "${files[*]:0:moved}" "${files[*]:moved}"; do
			rm -rf n3 && cp -r whole n3
			# shellcheck disable=SC2086 # several names
			begin_move n3 $part
			salvages n?
			has_keys 200
		done
	done
}

@test "a node that has begun to rejoin supplies an entry from its former files" {
	writes 1 9 | simulate
	damage k3 n3
	# The run ends as soon as n3 has moved its files.
	# shellcheck disable=SC2016 # for the client's shell
	netfault --lockstep --seed 2 --until 10s --delay 1ms -n "n1=exec $NODE --data n1" -n "n2=exec $NODE --data n2" \
		-n "n3=exec $NODE --data n3" --client 'stop=until [ -e n3/rejoining ]; do
			read -r _; echo "{\"src\":\"stop\",\"dest\":\"net\",\"body\":{\"type\":\"idle\",\"wake\":$((at += 1000000))}}"; done' \
		</dev/null 2>log
	assert [ -e n3/rejoining ]
	assert [ -e n3/damaged/00000001.log ]
	damage k5 n1 n2
	salvages n?
	has_keys 9
}

@test "a slow salvage reports its progress within a stage" {
	bank="mawk -W interactive -f $top/tests/fixtures/machines/bank.awk"
	seq 60 | jq -c '{type: "apply", command: {from: "ann", to: "bob", amount: 1}}' | simulate --machine "$bank"
	echo '{ system("sleep 0.2") }' >slow.awk
	simtime -- "$NODE" --salvage --machine "${bank/-f/-f slow.awk -f}" n? >backup 2>messages
	assert [ "$(grep -Ec 'applying the entries: [0-9]+ %$' messages)" -gt 2 ]
}
