#!/usr/bin/env bats
# Segments and snapshots that were copied from another cluster with the same names.  All runs use virtual time.
# bats file_tags=tool:raft-node,tool:paxos-node,tier:rest,each-protocol
# inputs: $NODE netfault

load node.bash

# request MS NODE FIELDS
request() {
	printf '{"at":%d000000,"src":"c","dest":"%s","body":{"msg_id":%d,%s}}\n' "$1" "$2" "$1" "$3"
}

# write_owner MS VALUE: 20 of these fill a segment.
write_owner() {
	local padding
	printf -v padding '%3000s' ''
	request "$1" n1 '"type":"write","key":"owner","value":"'"$2"'","padding":"'"$padding"'"'
}

# simulate DIRECTORY SEED SECONDS [NETFAULT-OPTION...] <REQUESTS: writes `replies` and `log`.
simulate() {
	mkdir -p "$1"
	netfault --lockstep --seed "$2" --until "$3s" --delay 1ms -n 3 "${@:4}" -- \
		"$NODE" --data "$1/{id}" --segment-size 64K >replies 2>log
}

# create DIRECTORY SEED WRITES: a cluster in which the key `owner` has the directory's name, and n1 has a snapshot.
create() {
	local i
	{
		for ((i = 0; i < $3; i++)); do write_owner $((1000 + 10 * i)) "$1"; done
		request 1900 n1 '"type":"snapshot"'
	} | simulate "$1" "$2" 2
}

# start [OPTION...]: runs n1 of the cluster `ours` alone.
start() {
	request 1 n1 '"type":"read","key":"owner","stale":true' | "$NODE" --lockstep --id n1 --data ours/n1 "$@"
}

files() {
	cksum ours/n1/0* ours/n1/manifest
}

assert_refused() {
	local before
	before=$(files)
	run -3 start
	assert_output --regexp "$1.* belong to different clusters; move .* --restore"
	assert_equal "$(files)" "$before"
}

# copy_while_running FILE...: copies the files into the directory of a sole node, which then compacts its whole log.
# shellcheck disable=SC2094     # the requests wait for a reply
copy_while_running() {
	local i
	{
		for ((i = 1; i <= 90; i++)); do
			((i != 3)) || { eventually grep -q '"in_reply_to":200\b' replies && cp "$@" sole/; } >&2
			write_owner $((i * 100)) sole
			((i % 30 && i > 1)) || request $((i * 100 + 50)) n1 '"type":"snapshot"'
		done
		request 9900 n1 '"type":"backup"'
	} | "$NODE" --lockstep --seed 5 --id n1 --nodes n1 --data sole --segment-size 64K >replies 2>log
}

assert_kept() {
	local file
	for file; do
		cmp "$file" "sole/${file##*/}.foreign"
	done
	grep -q 'belongs to another cluster, and is kept as' log
	run ! grep -q other replies
	run -0 "$NODE" --id n1 --data sole < <(request 1 n1 '"type":"read","key":"owner"')
	assert_output --partial '"value":"sole"'
}

setup() {
	node_setup
}

@test "a node refuses to start with a newer, an older or an equally old snapshot of another cluster" {
	create ours 1 4
	for writes in 8 2 4; do
		create "other$writes" 2 "$writes"
		cp -a ours/n1 saved
		cp "other$writes"/n1/*.snapshot ours/n1/
		assert_refused "'ours/n1/[0-9]*.snapshot' and 'ours/n1/[0-9]*.log'"
		rm -r ours/n1
		mv saved ours/n1
	done
	run -0 start
	assert_output --partial '"value":"ours"'
}

@test "a node refuses to start with another cluster's snapshot and manifest, or with its whole log" {
	create ours 1 4
	create other 2 8
	cp -a ours/n1 saved
	cp other/n1/{*.snapshot,manifest} ours/n1/
	assert_refused snapshot
	rm -r ours/n1
	mv saved ours/n1
	cp other/n1/*.log ours/n1/
	assert_refused snapshot
	rm ours/n1/*.snapshot
	assert_refused manifest
}

@test "a node refuses to start with one segment of another cluster, and salvage refuses it too" {
	create ours 1 60
	create other 2 60
	rm ours/n1/*.snapshot
	cp other/n1/00000002.log ours/n1/
	assert_refused 00000002.log
	run -3 "$NODE" --salvage ours/n?
	assert_output --partial 'belong to different clusters'
}

@test "a node that has not founded its cluster yet refuses a snapshot" {
	create other 2 4
	mkdir ours
	start --nodes n1,n2,n3 >replies
	cp other/n1/*.snapshot ours/n1/
	assert_refused snapshot
	cp other/n1/manifest ours/n1/
	run -3 start
	refute_output --partial '"other"'
}

@test "salvage does not fall back on an older snapshot of another cluster" {
	create ours 1 8
	create other 2 4
	printf X | dd of="$(echo ours/n1/*.snapshot)" bs=1 seek=20 conv=notrunc status=none
	cp other/n1/*.snapshot ours/n1/
	"$NODE" --salvage ours/n? >backup 2>log
	grep -q 'ignoring the snapshot .* belongs to another cluster' log
	grep -q '"value":"ours"' backup
}

@test "salvage does not count the index of another cluster's newer snapshot as committed" {
	create ours 1 4
	create other 2 8
	cp other/n1/*.snapshot ours/n1/
	"$NODE" --salvage ours/n? >backup 2>log
	grep -q '"value":"ours"' backup
}

@test "a survivor and its joiner restart with the former cluster's snapshot, but not with a later one" {
	create ours 1 60
	request 1000 n1 '"type":"snapshot"' | simulate ours 2 2
	cp -a ours former
	create former 3 4
	"$NODE" --id n1 --data ours/n1 --new-cluster-may-lose-writes 2>log
	rm -r ours/n2
	for seed in 4 5; do
		{
			request 500 n1 '"type":"join","node":"n2"'
			request 2500 n2 '"type":"read","key":"owner"'
		} | netfault --lockstep --seed "$seed" --until 3s -n n1="$NODE --data ours/n1" -n n2="$NODE --data ours/n2 --join" \
			--members n1 >replies 2>log
		grep -q '"value":"ours"' replies
	done
	compgen -G 'ours/n2/*.snapshot'
	cp "$(printf '%s\n' former/n1/*.snapshot | tail -n 1)" ours/n1/
	assert_refused snapshot
}

@test "a node with another cluster's whole directory serves it only to a client that names the node" {
	create ours 1 4
	create other 2 4
	rm -r ours/n1
	cp -a other/n1 ours/
	request 1000 n1 '"type":"read","key":"owner"' | simulate ours 3 6
	run ! grep '"other"' replies
	id=$(head -qn 1 ours/n1/*.snapshot | cut -c 10- | jq '.cluster_id + 2')
	{
		request 1 '*' '"type":"read","key":"owner","stale":true'
		printf '{"at":2000000,"src":"%s","dest":"n1","body":{"type":"status_ok","in_reply_to":1,"understands":6,"cluster_id":%d}}\n' \
			n2 "$id" n3 "$id"
		request 3 n1 '"type":"read","key":"owner","stale":true'
	} | "$NODE" --lockstep --id n1 --data ours/n1 >replies
	run -0 jq -r 'select(.dest == "c").body | .value // .text' replies
	assert_line --index 0 --partial 'another member belongs to a different cluster'
	assert_line --index 1 other
}

@test "a running node keeps the snapshots of another cluster, whichever name they have" {
	create other 2 4
	cp other/n1/*.snapshot snapshot
	mkdir copies
	for index in $(seq 40); do cp snapshot "$(printf 'copies/%016d.snapshot' "$index")"; done
	copy_while_running copies/*
	assert_kept copies/*
}

@test "a running node keeps the segments of another cluster that replace its current and its next ones" {
	create other 2 60
	cp other/n1/00000002.log 00000001.log
	cp other/n1/00000002.log .
	copy_while_running 0000000[12].log
	assert_kept 0000000[12].log
}

@test "a follower refuses the snapshot of another cluster that its leader sends" {
	[ "$NODE" = raft-node ] || skip "both drivers store chunks by the same call"
	create ours 1 4
	create other 2 8
	id=$(head -n 1 ours/n1/*.snapshot | cut -c 10- | jq .cluster_id)
	jq -Rsc --argjson id "$id" '(split("\n")[0][9:] | fromjson | {last_included_index, last_included_term}) as $of |
		{src: "n2", dest: "n1", body: ($of + {type: "install_snapshot", term: 9, offset: 0, data: ., done: true, cluster_id: $id})}' \
		other/n1/*.snapshot | "$NODE" --id n1 --data ours/n1 >replies 2>log
	grep -q 'refuses snapshot .* belongs to another cluster' log
	run ! grep -r '"other"' ours/n1
}
