#!/usr/bin/env bats
# A backup of a running cluster, and clusters that begin from it: what was acknowledged before it is in it, a file that is not whole
# begins nothing, and a restore that is killed at any moment ends in a whole cluster all the same.
# bats file_tags=tool:paxos-node,tool:raft-node,tier:rest,each-protocol,sanitized-long
# inputs: $NODE kv kvload lincheck netfault tests/fixtures/kill/fault.c tests/fixtures/machines

# shellcheck disable=SC2030,SC2031,SC2034,SC2154     # node.bash and bats set them

load anew.bash

# number FILE: that of the backup.
number() {
	head -n 1 "$1" | cut -c 10- | jq .number
}

@test "what was acknowledged before a backup is in it, while writes go on, and begins a cluster of other members" {
	cluster old "n1 n2 n3"
	for i in {1..20}; do at_cluster old put "k$i" "$i"; done
	at_cluster old put l 'é"\ '
	(while at_cluster old put more "$((++n))"; do :; done) 2>/dev/null 3>&- &
	children+=("$!")
	for to in n1 n2 n3; do at_cluster old --to $to backup "backup.$to"; done
	assert_equal "$(stat -c %a backup.n1)" 600
	assert_equal "$(head -n 1 backup.n2 | cut -c 10- | jq -c '[.backup, .protocol, .state, .node, .voters]')" \
		"[1,\"${NODE%-node}\",\"keys\",\"n2\",[\"n1\",\"n2\",\"n3\"]]"
	stop
	cluster new "a b" --restore backup.n2
	assert_equal "$(at_cluster new list k | sort -V)" "$(for i in {1..20}; do printf 'k%d\t%d\n' "$i" "$i"; done)"
	assert_equal "$(at_cluster new get l)" 'é"\ '
	at_cluster new put after 1
	assert_equal "$(at_cluster new status | jq -s 'map(.cluster) | unique')" "$(printf '[\n  %s\n]' "$(number backup.n2)")"
	# The same command again goes on, and so it does without the file.
	stop
	cluster new "a b" --restore backup.n2
	assert_equal "$(at_cluster new get after)" 1
	stop
	rm backup.n2
	cluster new "a b" --restore backup.n2
	assert_equal "$(at_cluster new get after)" 1
}

# alone_with FILE WRITE...: a backup of a node by itself.
backup_alone() {
	local file=$1
	shift
	requests 1 9 '{"type":"write","key":"k@","value":"@"}' >input
	printf '%s\n' '{"src":"c1","dest":"n1","body":{"type":"backup","msg_id":90}}' >>input
	"$NODE" "${alone[@]}" "$@" <input | jq -j 'select(.body.type == "backup_ok").body.data' >"$file"
	[ -s "$file" ]
}

# refused STATUS FILE REASON OPTION...: and nothing is there that was not.
refused() {
	run --separate-stderr "$NODE" "${alone[@]}" --data d --restore "$2" "${@:4}" </dev/null
	assert_equal "$status $stderr" "$1 $NODE: $3"
	[ ! -e d ]
}

@test "a file that is damaged, cut off or no backup begins nothing, and neither does one of another state" {
	backup_alone whole
	last=$(wc -l <whole)
	sed '5s/"value"/"volue"/' whole >damaged
	refused 3 damaged "'damaged', line 5, byte $(head -n 4 whole | wc -c): the checksum does not match"
	head -n -1 whole >short
	refused 3 short "'short', line $last, byte $(wc -c <short): the file is truncated here: its last record is missing"
	head -c -3 whole >torn
	refused 3 torn "'torn', line $last, byte $(wc -c <short): the file is truncated here: its last record is missing"
	sed 4d whole >fewer
	refused 3 fewer "'fewer', line $((last - 1)), byte $(head -n -1 fewer | wc -c): the line count does not match"
	: >empty
	refused 3 empty "'empty', line 1, byte 0: the file is not a backup, is compressed, or is truncated in its header"
	head -c 100000 /dev/urandom >noise
	refused 3 noise "'noise', line 1, byte 0: the file is not a backup, is compressed, or is truncated in its header"
	head -n 1 n1."${NODE%-node}"/*.snapshot >snapshot
	refused 3 snapshot "'snapshot', line 1, byte 0: the file is not a backup, is compressed, or is truncated in its header"
	refused 2 nothing "cannot open 'nothing': No such file or directory"
	refused 2 whole "cannot restore from 'whole': the backup contains keys and values, which cannot be used with --machine" --machine cat
}

@test "a directory that began otherwise is left as it is" {
	backup_alone whole
	backup_alone other --data d
	cp -r d before
	run --separate-stderr "$NODE" "${alone[@]}" --data d --restore whole </dev/null
	assert_equal "$status $stderr" "2 $NODE: the directory of node 'n1' was not restored from 'whole': --restore needs an empty directory"
	diff -r d before
	"$NODE" "${alone[@]}" --data e --restore whole </dev/null
	cp -r e before.e
	run --separate-stderr "$NODE" "${alone[@]}" --data e --restore other </dev/null
	assert_equal "$status" 2
	diff -r e before.e
}

@test "a restore that is killed at any call, or loses the power there, is whole after the same command again" {
	find_fault
	backup_alone whole
	at 2000 c1 '{"type":"list","msg_id":1}' >input
	at 4000 c1 '{"type":"list","msg_id":2}' >again
	# shellcheck disable=SC2016
	at_every_call "${alone[@]}" --data d --lockstep --seed 1 --restore whole -- '
		$two | map(select(.in_reply_to == 2) | .items[]?) | select(length != 9)'
}

@test "the state of a program is in a backup, and a program that makes no snapshots has none" {
	local awk=awk
	! command -v mawk >/dev/null || awk="mawk -W interactive"
	own[n1]="--machine '$awk -f $top/tests/fixtures/machines/bank.awk'"
	cluster old n1
	at_cluster old apply '{"from":"ann","to":"bob","amount":5}'
	at_cluster old backup file
	assert_equal "$(head -n 1 file | cut -c 10- | jq -r .state)" program
	run --separate-stderr "$NODE" "${alone[@]}" --data d --restore file </dev/null
	assert_equal "$status $stderr" "2 $NODE: cannot restore from 'file': the backup contains the state of an external state machine, which needs --machine"
	stop
	cluster new n1 --restore file
	assert_equal "$(at_cluster new apply '{"balance":"ann"}')" 95
	stop
	own[n1]="--machine 'jq -c --unbuffered .command'"
	cluster none n1
	at_cluster none apply 1
	run --separate-stderr at_cluster none backup none.file
	assert_equal "$status $stderr" "2 kv: cannot backup: the state machine does not provide snapshots"
	[ ! -e none.file ]
}

# What ended before the backup happened; what was under way may have; and what the new cluster says has to follow from both.
@test "a history of clients goes on in the new cluster as if nothing had been in between" {
	cluster old "n1 n2 n3"
	kvload -s unix:old.s --mix read=20,write=50,cas=30 --keys 10 --clients 8 --ops 1000 --history before >/dev/null
	kvload -s unix:old.s --mix write=100 --keys 10 --clients 4 --ops 200 --first-value 100000 --history during >/dev/null 3>&- &
	children+=("$!")
	at_cluster old backup file
	reap "$!"
	stop
	cluster new "n1 n2 n3" --restore file
	kvload -s unix:new.s --mix read=100 --keys 10 --clients 2 --ops 100 --history after >/dev/null
	stop
	grep -c '"ok"' after
	{
		cat before
		jq -c 'select(.type == "invoke") | .process = "during \(.process) \(input_line_number)"' during
		jq -c '.process += 1000000' after
	} >all
	run lincheck all
	assert_success
	assert_output --regexp '^linearizable'
	# The judge sees what is missing.
	{ cat before; jq -c '.process += 1000000 | if .type == "ok" then .value = null else . end' after; } >worse
	run lincheck worse
	assert_equal "$status" 1
}
