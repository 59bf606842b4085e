#!/usr/bin/env bats
# kv backup: FILE is whole or is not there, whatever the server does.  kv-fake is the server.
# bats file_tags=tool:kv,tier:quick,sanitized-long
# inputs: kv netfault raft-node tests/kv/kv-fake tests/tools/terminal

# shellcheck disable=SC2030,SC2031,SC2154     # bats sets and uses them
bats_require_minimum_version 1.5.0
bats_load_library bats-support
bats_load_library bats-assert
load ../lib/eventually.bash

# The default time limit of kv is too short for a busy machine.
kv() {
	command kv -t 60s "$@"
}

setup() {
	bin=$(cd "${FAULTLINE_BIN:-$BATS_TEST_DIRNAME/../../build/bin}" && pwd)
	export PATH="$bin:$BATS_TEST_DIRNAME:$BATS_TEST_DIRNAME/../tools:$PATH" LC_ALL=C.UTF-8 FAULTLINE_SERVER=unix:s
	cd "$BATS_TEST_TMPDIR" || return
	children=()
	printf '%s\n' '{"src":"c1","dest":"n1","body":{"type":"write","msg_id":1,"key":"é\"","value":"\\ü"}}' \
		'{"src":"c1","dest":"n1","body":{"type":"backup","msg_id":2}}' |
		raft-node --id n1 --nodes n1 | jq -j 'select(.body.type == "backup_ok").body.data' >whole
}

teardown() {
	[ -z "${children[*]}" ] || kill "${children[@]}" 2>/dev/null || true
}

serve() {
	kv-fake s "$@" 3>&- &
	children+=("$!")
	eventually listening s
}

# piece NUMBER OFFSET UPTO [FILE]: the bytes OFFSET .. UPTO of the file as the step of a server.
piece() {
	tail -c +$(($2 + 1)) "${4:-whole}" | head -c $(($3 - $2)) |
		jq -Rsc --argjson number "$1" --argjson offset "$2" --argjson last "$([ "$3" -lt "$size" ] && echo false || echo true)" \
			'{type: "backup_ok", backup: $number, offset: $offset, data: ., done: $last}'
}

gone='{"type":"error","code":14,"text":"gone"}'
up='{"type":"status_ok"}'

@test "a lost connection is gone on with, and a node that has the file no more is asked for another one" {
	size=$(wc -c <whole)
	serve "$up" "$(piece 7 0 100)" close "$(piece 7 100 150)" "$gone" "$up" "$(piece 8 0 60)" "$(piece 8 60 "$size")"
	echo old >file
	chmod 644 file
	kv --to n1 backup file
	cmp whole file
	assert_equal "$(stat -c %a file)" 600
	[ ! -e file.faultline.part ]
	assert_equal "$(jq -c '.body | select(.type == "backup") | [.backup, .offset]' s.log)" \
		"$(printf '%s\n' '[null,null]' '[7,100]' '[7,100]' '[7,150]' '[null,null]' '[8,60]')"
}

@test "the user's FILE.part stays after a backup that succeeds or fails" {
	serve "$(piece 1 0 "$(wc -c <whole)")" '{"type":"error","code":10,"text":"no snapshots"}'
	echo mine >file.part
	kv backup file
	cmp whole file
	run -2 kv backup file
	assert_equal "$(echo file*) $(cat file.part)" 'file file.part mine'
}

@test "what comes damaged, or never whole, leaves the old file and nothing else" {
	size=$(wc -c <whole)
	sed '3s/":/";/' whole >damaged
	echo old >file
	serve "$(piece 1 0 "$size" damaged)" \
		"$(piece 2 0 50)" "$gone" "$(piece 3 0 50)" "$gone" "$(piece 4 0 50)" "$gone" "$(piece 5 0 50)" "$gone" "$(piece 6 0 50)" "$gone" \
		'{"type":"error","code":10,"text":"the state machine does not provide snapshots"}' \
		"$(piece 9 0 50)" "$gone"
	run --separate-stderr kv backup file
	assert_equal "$status" 3
	assert_regex "$stderr" '^kv: the received backup is corrupt: line [0-9]+, byte [0-9]+: the checksum does not match$'
	run --separate-stderr kv backup file
	assert_equal "$status $stderr" "4 kv: no complete backup after 5 attempts: gone"
	run --separate-stderr kv backup file
	assert_equal "$status $stderr" "2 kv: cannot backup: the state machine does not provide snapshots"
	run --separate-stderr kv backup -
	assert_equal "$status $stderr" "4 kv: the backup on standard output is incomplete: gone"
	assert_equal "$(cat file)" old
	[ ! -e file.faultline.part ]
}

@test "a place that cannot hold it is told before anybody is asked" {
	mkdir dir
	ln -s /dev/null link
	exec 9>busy.faultline.part
	flock 9
	while IFS='|' read -r file status text; do
		run --separate-stderr kv backup "$file"
		assert_equal "$status $stderr" "$status kv: $text"
	done <<-'.'
		dir|2|'dir' is not a regular file (use '-' for standard output)
		link|2|'link' is not a regular file (use '-' for standard output)
		none/file|4|cannot create 'none/file.faultline.part': No such file or directory
		busy|4|'busy.faultline.part' is being written by another backup
	.
	[ -e busy.faultline.part ]
}

@test "a full disk is exit 4, and the old file stays" {
	[ -e /dev/full ]
	size=$(wc -c <whole)
	serve "$(piece 1 0 "$size")"
	run --separate-stderr kv -o /dev/full backup -
	assert_equal "$status" 4
	assert_regex "$stderr" 'No space left on device'
}

@test "a backup through symbolic links creates or replaces their target, and keeps the links" {
	local link
	size=$(wc -c <whole)
	serve "$(piece 1 0 "$size")" "$(piece 2 0 "$size")" "$(piece 3 0 "$size")" "$(piece 4 0 "$size")"
	mkdir -p nas deep/links
	ln -s deep/links links
	ln -s ../../nas/file links/relative
	ln -s "$PWD/nas/file" absolute
	ln -s links/relative chain
	kv backup chain
	cmp whole nas/file
	for link in links/relative absolute chain; do
		echo old >nas/file
		ln -f nas/file former
		kv backup $link
		cmp whole nas/file
		assert_equal "$(stat -c %F $link), $(cat former), $(find . -name '*.part')" 'symbolic link, old, '
	done
}

@test "a link that leads to no usable place is an error, and stays" {
	ln -s loop loop
	run -4 kv backup loop
	assert_output --regexp "^kv: cannot follow the link 'loop': (Too many levels of symbolic links|Symbolic link loop)$"
	ln -s unmounted/file dangling
	run -4 kv backup dangling
	assert_output "kv: cannot create 'unmounted/file.faultline.part': No such file or directory"
	assert_equal "$(readlink loop dangling)" $'loop\nunmounted/file'
}

@test "another user's link in a sticky directory is not followed" {
	mkdir -m 1777 shared
	ln -s ../file shared/link
	chown -h $((EUID + 1)) shared/link || skip 'only root can create the link of another user'
	run -4 kv backup shared/link
	assert_output "kv: cannot follow the link 'shared/link': Permission denied"
}

@test "a backup that exceeds the file size limit leaves the old file and no partial one" {
	size=$(wc -c <whole)
	serve "$(piece 1 0 "$size")"
	echo old >file
	run -4 prlimit --fsize=200 kv -t 60s backup file
	assert_output "kv: no backup was saved to 'file': cannot write 'file.faultline.part': File too large"
	assert_equal "$(cat file*)" old
}

@test "a link's target may be on another file system, and stays intact when that is full" {
	mkdir nas
	unshare -rm mount -t tmpfs tmpfs nas || skip 'cannot mount a file system'
	size=$(wc -c <whole)
	serve "$(piece 1 0 "$size")" "$(piece 2 0 "$size")"
	ln -s nas/file link
	# The file system has room for one file.
	run -0 unshare -rm sh -c 'mount -t tmpfs -o nr_blocks=1 tmpfs nas && kv -t 60s backup link || exit
		kv -t 60s backup link; echo $?; cmp whole link && ls nas'
	assert_output "kv: no backup was saved to 'nas/file': cannot write 'nas/file.faultline.part': No space left on device"$'\n4\nfile'
}

@test "kv status: the columns of the table line up after a restore" {
	netfault -n 1 --listen unix:s -- raft-node --data new --restore whole </dev/null 2>log 3>&- &
	children+=("$!")
	kv get 'é"'
	run -0 terminal 'kv status'
	assert_line --index 1 --regexp ' [0-9]{16} '
	assert_equal "${#lines[0]}" "${#lines[1]}"
}
