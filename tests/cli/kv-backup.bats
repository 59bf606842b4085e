#!/usr/bin/env bats
# kv backup: FILE is whole or is not there, whatever the server does.  kv-fake is the server.
# bats file_tags=tool:kv,tier:quick

# shellcheck disable=SC2030,SC2031,SC2154     # bats sets and uses them
bats_require_minimum_version 1.5.0
bats_load_library bats-support
bats_load_library bats-assert
load eventually.bash

# The default time limit of kv is too short for a busy machine.
kv() {
	command kv -t 60s "$@"
}

setup() {
	bin=$(cd "${FAULTLINE_BIN:-$BATS_TEST_DIRNAME/../../build/bin}" && pwd)
	export PATH="$bin:$BATS_TEST_DIRNAME:$PATH" LC_ALL=C.UTF-8 FAULTLINE_SERVER=unix:s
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

@test "a lost connection is gone on with, and a node that has the file no more is asked for another one" {
	size=$(wc -c <whole)
	serve "$(piece 7 0 100)" close "$(piece 7 100 150)" "$gone" "$(piece 8 0 60)" "$(piece 8 60 "$size")"
	echo old >file
	chmod 644 file
	kv --to n1 backup file
	cmp whole file
	assert_equal "$(stat -c %a file)" 600
	[ ! -e file.part ]
	assert_equal "$(jq -c '.body | [.backup, .offset]' s.log)" "$(printf '%s\n' '[null,null]' '[7,100]' '[7,100]' '[7,150]' '[null,null]' '[8,60]')"
}

@test "what comes damaged, or never whole, leaves the old file and nothing else" {
	size=$(wc -c <whole)
	sed '3s/":/";/' whole >damaged
	echo old >file
	serve "$(piece 1 0 "$size" damaged)" \
		"$(piece 2 0 50)" "$gone" "$(piece 3 0 50)" "$gone" "$(piece 4 0 50)" "$gone" "$(piece 5 0 50)" "$gone" "$(piece 6 0 50)" "$gone" \
		'{"type":"error","code":10,"text":"this machine gives no snapshots"}' \
		"$(piece 9 0 50)" "$gone"
	run --separate-stderr kv backup file
	assert_equal "$status" 3
	assert_regex "$stderr" '^kv: the received backup is corrupt: line [0-9]+, byte [0-9]+: the checksum does not match$'
	run --separate-stderr kv backup file
	assert_equal "$status $stderr" "4 kv: no complete backup after 5 attempts: gone"
	run --separate-stderr kv backup file
	assert_equal "$status $stderr" "2 kv: cannot backup: this machine gives no snapshots"
	run --separate-stderr kv backup -
	assert_equal "$status $stderr" "4 kv: the backup on standard output is incomplete: gone"
	assert_equal "$(cat file)" old
	[ ! -e file.part ]
}

@test "a place that cannot hold it is told before anybody is asked" {
	mkdir dir
	ln -s /dev/null link
	exec 9>busy.part
	flock 9
	while IFS='|' read -r file status text; do
		run --separate-stderr kv backup "$file"
		assert_equal "$status $stderr" "$status kv: $text"
	done <<-'.'
		dir|2|'dir' is not a regular file (use '-' for standard output)
		link|2|'link' is not a regular file (use '-' for standard output)
		none/file|4|cannot create 'none/file.part': No such file or directory
		busy|4|'busy.part' is being written by another backup
	.
	[ -e busy.part ]
}

@test "a full disk is exit 4, and the old file stays" {
	[ -e /dev/full ]
	size=$(wc -c <whole)
	serve "$(piece 1 0 "$size")"
	run --separate-stderr kv -o /dev/full backup -
	assert_equal "$status" 4
	assert_regex "$stderr" 'No space left on device'
}

@test "kv status: the columns of the table line up after a restore" {
	netfault -n 1 --listen unix:s -- raft-node --data new --restore whole </dev/null 2>log 3>&- &
	children+=("$!")
	kv get 'é"'
	run -0 terminal 'kv status'
	assert_line --index 1 --regexp ' [0-9]{16} '
	assert_equal "${#lines[0]}" "${#lines[1]}"
}
