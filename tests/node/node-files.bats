#!/usr/bin/env bats
# Files that a node reads back: it passes on no damaged or misplaced bytes, and its advice for a repair works.
# bats file_tags=tool:paxos-node,tool:raft-node,tier:rest,each-protocol,sanitized-long
# inputs: $NODE raft-node tests/fixtures/kill/fault.c

# shellcheck disable=SC2154     # set by node.bash
# shellcheck disable=SC2030,SC2031 # a test may choose its own NODE
load node.bash

setup() {
	node_setup
}

teardown() {
	node_teardown
}

# start_alone OPTION...: in lockstep, so each request sees the requests before it.
start_alone() {
	start_node "${alone[@]}" --data d --lockstep "$@"
	tell "$(at 1 net '{"type":"tick"}')"
}

# write_snapshot VALUE
write_snapshot() {
	ask "{\"type\":\"write\",\"key\":\"x\",\"value\":\"$1\"}"
	ask '{"type":"snapshot"}'
}

# chunk OFFSET: of the backup `number`.
chunk() {
	ask "{\"type\":\"backup\",\"backup\":$number,\"offset\":$1}"
}

begin_backup() {
	ask '{"type":"backup"}'
	number=$(jq .backup <<<"$answer")
	jq -j .data <<<"$answer" >backup
}

# start_fails STATUS DIRECTORY OPTION...
start_fails() {
	run --separate-stderr timeout 60 "$NODE" "${alone[@]}" --data "$2" "${@:3}" </dev/null
	assert_failure "$1"
}

@test "a backup offset inside a character is error 12, and the backup continues" {
	start_alone
	write_snapshot é
	begin_backup
	offset=$(grep -b -o é backup | cut -d : -f 1)
	chunk $((offset + 1))
	assert_error 12
	chunk "$offset"
	assert_regex "$answer" '"data":"é'
}

@test "a snapshot that is damaged during a backup is error 14, and the next backup is intact" {
	start_alone
	write_snapshot "$(printf '%0270000d' 0)precious"
	for byte in P '\xff'; do
		begin_backup
		file=$(echo d/*.snapshot)
		printf %b "$byte" | dd of="$file" bs=1 seek="$(grep -b -o precious "$file" | cut -d : -f 1)" \
			conv=notrunc status=none
		chunk "$(wc -c <backup)"
		assert_error 14
	done
	begin_backup
	chunk "$(wc -c <backup)"
	assert_regex "$answer" 'precious.*"done":true'
}

@test "an older snapshot under the newest name is not backed up, and is exit 3 at a start" {
	start_alone
	write_snapshot old
	write_snapshot new
	files=(d/*.snapshot)
	cp "${files[@]}"
	begin_backup
	grep -q '"value":"new"' backup
	end_node
	cp "${files[@]}"
	start_fails 3 d
	assert_regex "$stderr" "line 1, byte 0: the header belongs to another snapshot"
}

@test "a backup under the name of the newest snapshot is replaced, and is not backed up" {
	start_alone
	write_snapshot old
	begin_backup
	write_snapshot new
	files=(d/*.snapshot)
	cp backup "${files[-1]}"
	begin_backup
	grep -q '"value":"new"' backup
}

@test "the manifest of another node is ignored and written again" {
	for id in n1 n2; do
		for count in {1..40}; do
			printf '{"src":"c","dest":"%s","body":{"type":"write","key":"%s","value":1}}\n' $id "$count"
		done >requests.$id
	done
	"$NODE" --id n1 --nodes n1 --data d --lockstep <requests.n1 >out
	"$NODE" --id n2 --nodes n2 --data other --lockstep --snapshot-every 10 <requests.n2 >out
	cp other/manifest d
	start_alone
	ask '{"type":"read","key":"40"}'
	assert_regex "$answer" '"value":1'
	grep -q '"snapshot":0,' d/manifest
}

@test "a leader sends no broken character after a late reply to a snapshot chunk" {
	NODE=raft-node
	scene() {
		at 0 net '{"type":"tick"}'
		at 1000 net '{"type":"tick"}'
		at 1001 n2 '{"type":"request_vote_ok","term":1,"vote_granted":true,"pre_vote":true}'
		at 1002 n2 '{"type":"request_vote_ok","term":1,"vote_granted":true}'
		for index in 1 2 3 4; do
			at 1003 n2 "{\"type\":\"append_entries_ok\",\"term\":1,\"success\":true,\"match_index\":$index}"
			at 1003 c1 '{"type":"snapshot","msg_id":1}'
			at 1003 c1 "{\"type\":\"write\",\"msg_id\":2,\"key\":1,\"value\":\"$(printf 'é%.0s' {1..500})\"}"
		done
		at 1004 n3 '{"type":"append_entries_ok","term":1,"success":false,"conflict_index":1}'
		at 1005 n3 '{"type":"install_snapshot_ok","term":1,"offset":500}'
		at 1006 n3 '{"type":"install_snapshot_ok","term":1,"offset":501}'
	}
	scene | "$NODE" --id n1 --nodes n1,n2,n3 --volatile --seed 1 --lockstep >out
	assert_equal "$(grep -ac '"install_snapshot".*"offset":50[01]' out)" 2
	iconv -f UTF-8 -t UTF-8 out >/dev/null
}

@test "after damage during a rejoin, the printed command works for a symbolic link and for the working directory" {
	start_alone
	write_snapshot value
	end_node
	mv d good
	ln -s d link
	for directory in link .; do
		cp -a good d
		[ "$directory" = link ] || cd d
		echo mine >"$directory/notes"
		: >"$directory/00000002.log"
		touch "$directory/rejoining"
		start_fails 3 "$directory"
		eval "$(cut -d '`' -f 2 <<<"$stderr")"
		"$NODE" --id n1 --join --data "$directory" </dev/null
		cd "$BATS_TEST_TMPDIR"
		cmp good/*.snapshot d/damaged/*.snapshot
		[ -L link ]
		[ -f d/notes ]
		[ -f d/rejoining ]
		rm -r d
	done
}

@test "after damage during a rejoin, the command for a symbolic link succeeds without a manifest, and with only a manifest" {
	start_alone
	write_snapshot value
	end_node
	mv d good
	ln -s d 01      # this name starts like that of a segment
	for lost in 'manifest *.log' '0*'; do
		cp -a good d
		(cd d && eval "rm $lost" && touch rejoining)
		start_fails 3 01
		bash -c "$(cut -d '`' -f 2 <<<"$stderr")"
		assert_equal "$(echo d/*)" "d/damaged d/lock d/rejoining"
		rm -r d
	done
}

@test "the advice after damage does not overwrite a file named backup, as the manual names backups" {
	start_alone
	write_snapshot value
	end_node
	: >d/00000002.log
	echo mine >backup
	start_fails 3 d
	command=$(cut -d '`' -f 2 <<<"$stderr")
	run -3 bash -c "${command/DIR.../d}"
	assert_equal "$(cat backup)" mine
}

@test "a restore that was interrupted is exit 2 without --restore, and a pipe can complete it" {
	start_alone
	write_snapshot value
	begin_backup
	end_node
	# Kills the restore at each call, until its log is durable and its snapshot still has no name.
	find_fault
	for call in {1..40}; do
		rm -rf new
		faulty "kill:$call" "$NODE" "${alone[@]}" --data new --restore backup </dev/null || true
		if grep -qs cluster_id new/*.log; then break; fi
	done
	compgen -G 'new/*.snapshot.part'
	start_fails 2 new
	assert_regex "$stderr" "interrupted: start it with --restore again"
	cp -r new piped
	run "$NODE" "${alone[@]}" --data new --restore backup < <(requests 1 1 '{"type":"read","key":"x"}')
	assert_output --partial '"value":"value"'
	run "$NODE" "${alone[@]}" --data piped --restore <(cat backup) < <(requests 1 1 '{"type":"read","key":"x"}')
	assert_output --partial '"value":"value"'
}

@test "a restore that is killed before its first large flush is not damage" {
	[ "$NODE" = paxos-node ] || skip "only registers go into the log"
	start_alone
	ask "{\"type\":\"propose\",\"instance\":\"x\",\"value\":\"$(printf '%0100000d' 0)\"}"
	begin_backup
	end_node
	find_fault
	for call in {1..25}; do
		rm -rf new
		faulty "power:$call:7" "$NODE" "${alone[@]}" --data new --restore backup </dev/null || true
		"$NODE" "${alone[@]}" --data new --restore backup </dev/null
	done
}

@test "a backup with CR LF line ends is refused with that reason" {
	start_alone
	write_snapshot value
	begin_backup
	end_node
	sed -i 's/$/\r/' backup
	start_fails 3 new --restore backup
	assert_regex "$stderr" "line 1, byte 0: the line ends in CR LF"
}

# A program that gives the contents of the file `state` as its snapshot, and replies 1 to a command.
program() {
	cat >program <<-'END'
		while read -r line; do
			case $line in
			'{"snapshot"'*) printf '{"snapshot":'; cat state; echo '}' ;;
			'{"restore"'*) echo '{"restored":true}' ;;
			*) echo 1 ;;
			esac
		done
	END
	start_alone --machine "sh program"
	ask '{"type":"apply","command":1}'
	assert_regex "$answer" apply_ok
}

@test "a program's state may be nested deeper than a command" {
	{ printf '[%.0s' {1..200} && printf ']%.0s' {1..200}; } >state
	program
	ask '{"type":"snapshot"}'
	assert_regex "$answer" snapshot_ok
	end_node
	program
}

@test "a program's state beyond the size limit stops the snapshots, not the node" {
	head -c 61M /dev/zero | tr '\0' 1 >state
	program
	ask '{"type":"snapshot"}'
	assert_error 10
	ask '{"type":"apply","command":1}'
	assert_regex "$answer" '"result":1'
	grep -q 'larger than 60 MiB' err
}

@test "a node does not start in a directory where it would overwrite one of the user's files" {
	echo mine >outside
	for name in manifest disk-reserve; do
		for create in cp 'ln -s'; do
			rm -rf d && mkdir d
			$create "$PWD/outside" d/$name
			run -2 "$NODE" "${alone[@]}" --data d </dev/null
			assert_output "$NODE: 'd/$name' is not a node's file: move it, or use another directory"
			assert_equal "$(cat d/$name)" mine
		done
	done
}

@test "a truncated manifest without its log is damage, and not one of the user's files" {
	"$NODE" "${alone[@]}" --data d </dev/null
	rm d/*.log
	truncate -s 100 d/manifest
	run -3 "$NODE" "${alone[@]}" --data d </dev/null
	assert_output --partial 'rejoins by itself'
}
