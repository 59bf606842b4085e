#!/usr/bin/env bats
# simtime: libuuid's time-based UUIDs are deterministic and unique, and do not use the machine's clock file or daemon.
# bats file_tags=tool:simtime,tier:peers
# inputs: netfault simtime

# shellcheck disable=SC2016,SC2154 # the inner shells expand these; ../lib/setup sets `patience`
load ../lib/setup

setup() {
	common_setup
	command -v uuidgen >/dev/null || skip 'uuidgen is missing'
	PATH=$PATH:/usr/sbin
}

# assert_distinct COUNT FILE
assert_distinct() {
	assert_equal "$(grep -oE '[0-9a-f]{8}-[0-9a-f]{4}-1[0-9a-f-]{21}' "$2" | sort -u | wc -l)" "$1"
}

# on_own_machine SCRIPT: runs the script with the directory `state` as /var/lib/libuuid, and with an empty /run.
on_own_machine() {
	local mounts='mount --bind state /var/lib/libuuid && mount -t tmpfs none /run && mkdir /run/uuidd'
	mkdir state
	unshare -rm sh -c "$mounts" || skip 'the test needs user namespaces and /var/lib/libuuid'
	unshare -rm bash -ec "$mounts; $(declare -f eventually listening); patience=$patience; $1"
}

@test "the seed determines the UUIDs of concurrent processes, and all are distinct" {
	local script='for i in 1 2 3 4 5 6; do uuidgen -t & done; wait'
	simtime --seed 1 -- sh -c "$script" >one 2>errors
	simtime --seed 1 -- sh -c "$script" >again 2>>errors
	simtime --seed 2 -- sh -c "$script" >two 2>>errors
	diff one again
	diff /dev/null errors
	cat one two >both
	assert_distinct 12 both
}

@test "threads and forked children share one clock file, so their UUIDs are safe and distinct" {
	python3 -c 'import _uuid' || skip 'Python does not use libuuid'
	cat >program.py <<-'.'
	import os, threading, uuid
	def generate():
	    for _ in range(20):
	        made = uuid.uuid1()
	        os.write(1, f"{made} {made.is_safe.name}\n".encode())
	generate()
	child = os.fork()
	threading.Thread(target=generate).start()
	generate()
	if child:
	    os.wait()
	.
	simtime -- "$(python3 -c 'import sys; print(sys.executable)')" program.py >uuids
	assert_distinct 100 uuids
	assert_equal "$(cut -d ' ' -f 2 uuids | sort -u)" safe
}

@test "a run neither reads nor changes the machine's clock file" {
	simtime -- uuidgen -t >expected
	on_own_machine '
		uuidgen -t >/dev/null
		cp state/clock.txt before
		simtime -- uuidgen -t >found'
	diff expected found
	diff before state/clock.txt
}

@test "a run does not use the machine's uuidd" {
	command -v uuidd >/dev/null || skip 'uuidd is missing'
	simtime -- uuidgen -t >expected
	on_own_machine '
		uuidd --no-fork --no-pid --timeout "$patience" 3>&- &
		trap "kill $!" EXIT
		eventually listening /run/uuidd/request
		uuidd --time >/dev/null
		simtime -- uuidgen -t >found 2>&1'
	diff expected found
}

@test "nodes and hosts that start at the same virtual time make distinct UUIDs, the same in each run" {
	local mode run
	for mode in --virtual --hosts; do
		for run in one again; do
			netfault "$mode" --seed 1 --until 1s -n 6 -- sh -c '{ uuidgen -t; uuidgen -t; } >&2; exec sleep 9' </dev/null 2>"$run"
		done
		assert_distinct 12 one
		diff one again
	done
}
