#!/usr/bin/env bats
# --restore from a pipe: process substitution, FIFOs, bad streams, restarts, and several nodes.
# bats file_tags=tool:raft-node,tool:paxos-node,tier:quick,each-protocol,sanitized-long
# inputs: $NODE kv netfault

# shellcheck disable=SC2030,SC2031,SC2034,SC2154     # node.bash and bats set them

load anew.bash

# make_backup FILE: writes a backup in which k9 is 9.
make_backup() {
	{ requests 1 9 '{"type":"write","key":"k@","value":@}' && requests 10 10 '{"type":"backup"}'; } |
		"$NODE" "${alone[@]}" --data "$BATS_TEST_TMPDIR/$1.data" | jq -j '.body.data // ""' >"$1"
	mkdir -p new
}

# restore FILE [DIRECTORY]: runs a node with --restore FILE, and reads k9.
restore() {
	run --separate-stderr timeout "$patience" "$NODE" "${alone[@]}" --data "${2:-new/d}" --restore "$1" \
		< <(requests 1 1 '{"type":"read","key":"k9"}')
}

assert_restored() {
	assert_success
	assert_output --partial '"value":9'
}

# assert_refused STATUS TEXT: the node printed the text, and left no file.
assert_refused() {
	assert_failure "$1"
	[[ $stderr == *"$2"* ]] || fail "$stderr"
	assert_equal "$(ls -A new)" ''
}

@test "a gzipped backup is restored through a pipe or a FIFO, and no temporary file remains" {
	make_backup backup
	gzip -k backup
	restore <(gunzip <backup.gz)
	assert_restored
	assert_equal "$(ls -A new)" d
	mkfifo fifo
	mkdir empty
	{ head -c 5 backup && sleep 0.1 && tail -c +6 backup; } >fifo 3>&- &       # sleep: invites a short read; any delay must pass
	restore fifo empty
	assert_restored
	assert_equal "$(find empty -name '.*')" ''
}

@test "a stream that is truncated, compressed, followed by more or empty is refused and leaves nothing" {
	make_backup backup
	restore <(head -c -3 backup)
	assert_refused 3 'the file is truncated here: its last record is missing'
	restore <(head -c 40 backup)
	assert_refused 3 'truncated in its header'
	restore <(gzip <backup)
	assert_refused 3 'is compressed'
	restore <(cat backup backup)
	assert_refused 3 'unexpected data after the last record'
	restore <(yes)
	assert_refused 3 'the file is not a backup'
	restore <(false)
	assert_refused 3 'is empty: its writer failed, or the pipe was already read'
	printf '\xfd7zXZ\0\0\4' >backup.xz
	restore backup.xz
	assert_refused 3 'is compressed'
}

@test "a temporary copy that cannot be created or written is exit 4 and leaves nothing" {
	make_backup backup
	restore <(cat backup) new/missing/d
	assert_refused 4 "cannot create a temporary file in 'new/missing': No such file or directory"
	run --separate-stderr env --ignore-signal=XFSZ prlimit --fsize=200 \
		"$NODE" "${alone[@]}" --data new/d --restore <(cat backup) </dev/null
	assert_refused 4 'cannot write a temporary copy of'
}

@test "standard input is refused as the backup, unless it was moved to another descriptor" {
	make_backup backup
	for name in - /dev/stdin /dev/fd/0; do
		restore $name
		assert_refused 2 "cannot restore from '$name': standard input carries the node's messages"
	done
	gzip <backup | gunzip | "$NODE" "${alone[@]}" --data new/d --restore /dev/fd/5 5<&0 </dev/null
	restore backup
	assert_restored
}

@test "a restart accepts the same backup, a used pipe or a silent FIFO, but not another backup" {
	make_backup backup
	make_backup other
	restore <(cat backup)
	restore <(cat backup)
	assert_restored
	restore <(true)
	assert_restored
	mkfifo fifo
	exec 5<>fifo
	restore fifo
	assert_restored
	assert_regex "$stderr" "'fifo' has no backup header: node 'n1' starts from its existing directory"
	cat other >&5
	restore fifo
	exec 5>&-
	assert_failure 2
	assert_regex "$stderr" 'was not restored from .*: --restore needs an empty directory'
	restore fifo other.data
	assert_failure 2
}

@test "a restart refuses a pipe whose bytes are not a backup, and keeps the directory" {
	make_backup backup
	restore backup
	for writer in gzip 'tail -c +30' 'head -c 40' yes; do
		restore <($writer <backup)
		assert_failure 3
		assert_output ''
		assert_regex "$stderr" 'line 1, byte 0: the file is not a backup, is compressed, or is truncated in its header'
	done
	restore <(true)
	assert_restored
}

@test "a restart does not hang on a FIFO that has no writer" {
	make_backup backup
	restore backup
	mkfifo fifo
	restore fifo
	assert_restored
}

@test "SIGTERM ends a node that waits for the rest of its pipe" {
	make_backup backup
	mkfifo fifo
	start_node "${alone[@]}" --data new/d --restore fifo
	exec 5>fifo
	head -n 2 backup >&5
	is_copying() { [ -n "$(find "/proc/$pid/fd" -lname '*/.restore-* (deleted)')" ]; }
	eventually is_copying
	kill "$pid"
	reap "$pid"
	exec 5>&-
	assert_equal "$status $(ls -A new)" '143 '
}

@test "three nodes restore from a pipe each; of nodes that share one pipe, all but one report that" {
	make_backup backup
	netfault -n 3 --listen unix:own.s -- bash -c "exec $NODE --data own-{id} --restore <(cat backup)" \
		</dev/null >/dev/null 2>own.err 3>&- &
	children+=("$!")
	eventually listening own.s
	assert_equal "$(at_cluster own get k9)" 9
	exec 5< <(while read -r line; do echo "$line" && sleep 0.02; done <backup)     # sleep: a slow writer; any pace must pass
	for id in n1 n2 n3; do
		"$NODE" --id $id --nodes n1,n2,n3 --data new/$id --restore /dev/fd/5 </dev/null >/dev/null 2>>err 3>&- &
		sharing+=("$!")
	done
	wait "${sharing[@]}" || true
	assert_equal "$(grep -c 'each node needs its own pipe' err) $(find new -mindepth 1 -maxdepth 1 | wc -l)" '2 1'
}
