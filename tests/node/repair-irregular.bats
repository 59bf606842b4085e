#!/usr/bin/env bats
# A FIFO, a socket, a device or a directory in place of one of a node's files.
# bats file_tags=tool:raft-node,tool:paxos-node,tool:kv,tier:rest,each-protocol,sanitized-long
# inputs: $NODE netfault kv simtime
# shellcheck disable=SC2154 # the libraries set $patience

load ../lib/setup
load start.bash
load repair.bash

NODE=${NODE:-raft-node}
kinds=(fifo socket directory device link)

# ask BODY [OPTION...]: sends one request to the single node in the directory d.
ask() {
	echo '{"src":"c","dest":"n1","body":{"msg_id":1,'"$1"'}}' |
		timeout -s KILL "$patience" "$NODE" --quiet --id n1 --nodes n1 --data d "${@:2}"
}

read_key() {
	ask '"type":"read","key":"k"' "$@"
}

# Leaves the directory `intact`, with a snapshot and a log.
single_node() {
	script <<-'.'
		start -n 1 -- $NODE --data intact
		kv put k precious && kv backup backup && kv snapshot && kv put other 1
	.
}

# copy_with KIND NAME: copies that directory to d, and displaces one file.
copy_with() {
	rm -rf d && cp -a intact d
	echo "$1 in place of $2"
	displace "$1" "d/$2"
}

@test "an irregular segment, snapshot or marker is damage, and the start changes no file" {
	single_node
	for name in "$(cd intact && grep -l '"other"' ./*.log)" "$(cd intact && echo *.snapshot)" rejoining rejoining.part; do
		for kind in "${kinds[@]}"; do
			copy_with "$kind" "$name"
			before=$(ls -R d)
			run -3 read_key
			assert_output --regexp "'d/${name#./}'.* is not a regular file"
			assert_equal "$(ls -R d)" "$before"
		done
	done
}

@test "a node starts despite an irregular file in place of one that holds no data" {
	single_node
	next=$(printf '%08d.log' $(($(cd intact && grep -l '"other"' ./*.log | tr -d './log' | sed 's/^0*//') + 1)))
	for name in lock manifest disk-reserve "$next" 0000000000000099.{snapshot,received}.part 0000000000000001.snapshot; do
		for kind in "${kinds[@]}"; do
			copy_with "$kind" "$name"
			run -0 read_key
			assert_output --partial precious
			[ "$kind" != directory ] || assert_equal "$(cat d/"$name"*/mine)" mine
		done
	done
}

@test "a symbolic link to a regular segment still works" {
	single_node
	mv intact d && mv d/*.log . && ln -s "$PWD"/*.log d
	run -0 read_key
	assert_output --partial precious
}

@test "--salvage, --restore and --new-cluster-may-lose-writes do not wait for a FIFO" {
	single_node
	for file in intact/* mismatches rejoining rejoining.part; do
		copy_with fifo "${file#intact/}"
		run timeout -s KILL "$patience" "$NODE" --salvage d
		((status < 124))
		run timeout -s KILL "$patience" "$NODE" --id n1 --data d --new-cluster-may-lose-writes
		((status < 124))
		rm -r d && mkdir d && displace fifo "d/${file#intact/}"
		run read_key --restore backup
		((status < 124))
	done
}

@test "a node with directories in place of its files rejoins, and deletes nothing in them" {
	script <<-'.'
		start -n 3 -- $NODE --data {id}
		fill 1 5 && kv --to n2 snapshot && fill 6 9
		stop
		files=(n2/* n2/mismatches n2/rejoining n2/rejoining.part)
		for file in "${files[@]}"; do displace directory $file; done
		chmod 500 n2/*.snapshot
		start -n 3 -- $NODE --data {id}
		sleep 10
		field n2 '[.counters.repairs, .repairing]'
		kv net crash n1 && kv put k0 0
		touch -d '2000-01-01' n2/before-rejoin/rejoined
		restart_and_count -n 3 -- $NODE --data {id}
		echo $((${#files[@]} - $(find n2 -name mine | wc -l)))
		chmod -R u+w n2
	.
	assert_output $'[1,null]\n10\nintact\n0'
	assert grep -q 'they have expired' log
}

@test "running nodes repair irregular files from memory" {
	script <<-'.'
		cluster=(-n 3 -- $NODE --data {id} --segment-size 64K)
		start "${cluster[@]}"
		fill 1 30
		for id in n1 n2 n3; do kv --to $id snapshot; done
		fill 31 50
		sleep 1
		: >log
		for file in n1/*; do displace fifo $file; done
		for file in n2/*; do displace socket $file; done
		files=(n3/*)
		for file in "${files[@]}"; do displace directory $file; done
		kv scrub >/dev/null
		sleep 5
		fill 51 80
		for id in n1 n2 n3; do field $id '[.counters.repairs > 0, .repairing]'; done | sort -u
		cp log during
		restart_and_count "${cluster[@]}"
		echo $((${#files[@]} - $(find n3 -name mine | wc -l)))
	.
	assert_output $'[true,null]\n80\nintact\n0'
	refute_regex "$(cat during)" 'elect|ended'
	assert_regex "$(cat during)" "'n3/manifest' is not a regular file, and is kept as 'manifest.foreign'"
}
