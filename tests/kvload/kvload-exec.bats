#!/usr/bin/env bats
# kvload --exec: the contract with adapters.  The stores are files, and the time is simtime's where it matters.
# bats file_tags=tool:kvload,tier:rest,sanitized-long
# inputs: kvload lincheck simtime

# shellcheck disable=SC2154,SC2016 # run sets stderr; adapters expand their own variables
bats_require_minimum_version 1.5.0
bats_load_library bats-support
bats_load_library bats-assert
load ../lib/eventually
load adapter
load kvload

setup() {
	PATH=$(cd "${FAULTLINE_BIN:-$BATS_TEST_DIRNAME/../../build/bin}" && pwd):$PATH
	cd "$BATS_TEST_TMPDIR" || return
	export LC_ALL=C
	# Registers: the last line of a file.
	cat >store <<-'.'
		get() { v=; [ ! -e "k$1" ] || while read -r line; do v=$line; done <"k$1"; }
		register() {
			case $1 in
			read) get "$2"; echo "$v" ;;
			write) echo "$3" >>"k$2" ;;
			cas) get "$2"; if [ "$v" = "$3" ]; then echo "$4" >>"k$2"; else echo fail; fi ;;
			esac
		}
	.
}

gone() {
	! grep -qs '^State:.[^Z]' "/proc/$1/status"
}

@test "the default load is 10 reads and writes per second on 3 keys, and ends with a read of each key" {
	adapter 'register "$@"'
	run -0 virtual --time 5s
	assert_output ""
	assert_equal "$(jq -c '[.rate, .keys, .ops > 30 and .ops < 70, .ops == .read.ops + .write.ops]' results)" '[10,3,true,true]'
	assert_equal "$(tail -n 6 history | jq -r 'select(.type == "ok") | .f + .key' | paste -sd ' ')" "read0 read1 read2"
	run -0 lincheck history
	assert_output "linearizable: $(jq '.ops + 3' results) operations on 3 keys"
	mv history first && rm k? results
	run -0 virtual --time 5s
	cmp first history
}

@test "in real time the adapter gets its own arguments, its client's number, no input, and kvload's stderr" {
	adapter 'echo "$FAULTLINE_CLIENT|$1|$2|$3|$4|$(cat)" >&2; echo OK | if [ "$2" = write ]; then cat; fi'
	run -0 --separate-stderr kvload --exec "./op 'a b'" --clients 2 --think 0s --ops 2 --keys 1 --mix write <<<input
	assert_equal "$(sort <<<"$stderr")" $'0|a b|read|0||\n0|a b|write|0|1|\n1|a b|read|0||\n1|a b|write|0|2|'
}

@test "only the word fail is a failure; each error status is unknown and starts a new process" {
	adapter 'case $1$3 in write[1-5]) exit "$3" ;; write6) kill -9 $$ ;; write7) echo unknown ;; write8) echo fail ;;' \
		'write9) echo fail; exit 1 ;; write10) echo failed to connect; exit 1 ;; write11) echo 1 ;; esac'
	virtual --mix write --ops 12
	assert_equal "$(outcomes write)" "info info info info info info info fail fail info ok ok"
	assert_equal "$(jq -c '[.ops, .unknown, .failed]' results)" "[2,8,2]"
	assert_equal "$(tail -n 1 history | jq .process)" 8
	assert_well_formed history
}

@test "the output of a read that exits with an error is ignored, and the read is retried at the end" {
	adapter '[ "$1" = write ] || [ -e tried ] || { : >tried; echo 99; exit 1; }' 'register "$@"'
	virtual --mix write --ops 1 --keys 1
	assert_equal "$(outcomes read)" "fail ok"
	lincheck history
}

@test "an adapter that closes its output is still awaited" {
	adapter 'exec >/dev/null' 'case $3 in 1) sleep 1; exit 1 ;; 2) sleep 100 ;; 3) sleep 1 ;; esac'
	virtual --mix write --ops 3
	assert_equal "$(outcomes write)" "info info ok"
}

@test "a timeout kills the adapter's process group" {
	adapter 'case $3 in 1) (sleep 2; : >late) & wait ;; esac'
	virtual --mix write --timeout 1s --time 4s --rate 2
	assert [ ! -e late ]
	assert_equal "$(jq -c '[.unknown, .unanswered]' results)" "[1,1]"
}

@test "--stay restarts an adapter that times out or exits, and never takes a late reply" {
	adapter 'echo >>starts' 'while read -r f key value; do' \
		'case $value in 2) sleep 1.5; echo ok ;; 3) echo fail ;; 4) printf ok; exit ;; 5) echo unknown ;; *) echo ok ;; esac' 'done'
	virtual --stay --mix write --timeout 1s --ops 6
	assert_equal "$(outcomes write)" "ok info fail info info ok"
	assert_equal "$(wc -l <starts)" 3
}

@test "cas expects the last known value, and a store that ignores it fails the check" {
	adapter 'while read -r line; do set -- $line; r=$(register "$@"); [ "$r" = fail ] && echo fail || echo ok $r; done'
	virtual --stay --mix read,cas --ops 30
	assert_equal "$(jq -c '[.failed, .cas.ops > 5]' results)" "[0,true]"
	lincheck history
	rm k?
	adapter '[ "$1" = cas ] || register "$@"'
	virtual --mix read,cas --ops 30
	run -1 lincheck history
}

@test "mismatch is an observation, so a cas that never matches fails the check" {
	adapter 'register "$@" | sed s/fail/mismatch/'
	virtual --mix cas --values 3 --ops 30
	assert_equal "$(jq -sc 'map(select(.type == "fail") | .code) | unique' history)" "[22]"
	lincheck history
	rm k?
	adapter 'if [ "$1" = cas ]; then echo mismatch; else register "$@"; fi'
	virtual --mix cas --ops 30
	run -1 lincheck history
}

@test "sets are read as lines or as a JSON array, and the final read shows a lost add" {
	adapter 'case $1 in add) echo "$3" >>set ;; read) cat set ;; esac'
	virtual --mix add --keys 1 --ops 3
	lincheck --model set history
	adapter '[ "$1" = add ] || echo "[3, 1]"'
	virtual --mix add --keys 1 --ops 3
	assert_equal "$(tail -n 1 history | jq -c .value)" "[3,1]"
	run -1 lincheck --model set history
	adapter 'case $1$3 in add1) echo fail ;; add2) exit 1 ;; read) [ -e tried ] || { : >tried; exit 1; }; echo 3 2 ;; esac'
	virtual --mix add --keys 1 --ops 3
	lincheck --model set history
}

@test "a system that never answers again fails 15 s after --time" {
	for failure in 'exit 1:exited with an error' 'sleep 1000:timed out'; do
		rm -f k?
		adapter "[ ! -e k0 ] || ${failure%:*}" 'register "$@"'
		run -1 virtual --keys 1 --rate 1 --time 20s
		assert_output "kvload: './op': the system did not recover: no final read succeeded within 15 s; the adapter last ${failure#*:}"
		assert_equal "$(jq -s '(.[-1].time - .[0].time) / 1e9 | . > 30 and . < 35.1' history)" true
		lincheck history
	done
}

@test "the final reads wait for --time, and move on from a client whose server is down" {
	adapter '[ "$FAULTLINE_CLIENT" = 1 ] && register "$@"'
	virtual --clients 2 --mix write --keys 1 --rate 0.1 --arrivals even --time 15s
	assert_equal "$(outcomes read)" "fail ok fail fail"
	assert_equal "$(jq -s '(.[-1].time - .[0].time) / 1e9 > 15' history)" true
}

@test "a run without a successful write fails, and reports what the adapter did" {
	while IFS=: read -r option script last; do
		adapter "$script"
		run -1 virtual --mix write --ops 2 "$option" </dev/null
		assert_output "kvload: './op': no write succeeded, so the run proves nothing; the adapter last $last"
	done <<-'.'
		--keys=1:exit 1:exited with an error
		--keys=1:echo fail:replied fail
		--stay:exit 0:exited without a reply
		--stay:sleep 1000:timed out
	.
}

@test "garbage ends the run with one line, and is never an acknowledgment" {
	while IFS='|' read -r options script message; do
		adapter "$script"
		# shellcheck disable=SC2086 # several options
		run -3 kvload --exec ./op --history history --keys 1 --ops 1 --rate 1000 --timeout 5m $options </dev/null
		assert_output "kvload: adapter './op' printed $message"
		assert_equal "$(jq -r .type history)" invoke
	done <<-'.'
		--mix write|echo READONLY replica|'READONLY replica' for write 0 1: expected ok, fail or unknown
		--mix read|printf '\033[1mx\377'|'\u{1B}[1mx\x{FF}' for read 0: expected one whole number or nothing
		--mix write|echo mismatch|'mismatch' for write 0 1: expected ok, fail or unknown
		--mix read|echo 1 2|'1 2' for read 0: expected one whole number or nothing
		--mix read|echo OK|'OK' for read 0: expected one whole number or nothing
		--mix read|echo 99999999999999999|'99999999999999999' for read 0: expected one whole number or nothing
		--mix read|printf '1\0002'|'1' for read 0: a null byte follows
		--mix write --stay|read -r l; echo; read -r l|'' for write 0 1: expected ok, fail or unknown
		--mix write --stay|read -r l; printf 'ok\nok\n'|'ok\u{0A}ok\u{0A}' for write 0 1: expected one line per operation
	.
}

@test "an adapter that floods its output is stopped" {
	adapter 'exec yes garbage'
	run -3 kvload --exec ./op --timeout 5m
	assert_output --regexp "^kvload: adapter './op' printed 'garbage.{70,200}\.\.\.' for .*: a reply has at most 8 MiB$"
}

@test "an adapter that cannot run gets one line, and an old history is kept" {
	echo old >history
	run -2 kvload --exec ./none --history history
	assert_output "kvload: cannot run adapter './none': No such file or directory"
	run -2 kvload --exec ./store --history history
	assert_output "kvload: cannot run adapter './store': Permission denied"
	assert_equal "$(<history)" old
	printf '#!/bin/sh\r\n' >op && chmod +x op
	run -2 kvload --exec ./op
	assert_output "kvload: cannot run adapter './op': script './op' has CR LF line endings: convert it with dos2unix"
}

@test "a word that names a file in FAULTLINE_HOME is found from another directory" {
	printf '#!/bin/sh\n: >ran\n' >op && chmod +x op && mkdir run && cd run
	for command in ./op 'sh op'; do
		FAULTLINE_HOME=$BATS_TEST_TMPDIR kvload --exec "$command" --mix write --ops 1 -o results
		rm ran
	done
}

@test "options that do not fit are refused" {
	while IFS='|' read -r options message; do
		# shellcheck disable=SC2086 # several options
		run -2 kvload $options
		assert_line --index 0 "kvload: $message"
	done <<-'.'
		--exec true -s unix:x|--exec and --server exclude each other
		--exec true --sessions|--exec and --sessions exclude each other
		--exec true --lockstep|--exec and --lockstep exclude each other
		--exec true --clients 257|--clients 257: --exec allows at most 256
		--exec true --mix txn|--mix has txn: --exec takes read,write,cas or read,add, or append alone for transactions; also read,write,cas,delete or enqueue,dequeue, or lock alone, or publish,poll
		--exec true --mix add,write|--mix has write: --exec takes read,write,cas or read,add, or append alone for transactions; also read,write,cas,delete or enqueue,dequeue, or lock alone, or publish,poll
		--exec true --mix read,append|--mix has read: --exec takes read,write,cas or read,add, or append alone for transactions; also read,write,cas,delete or enqueue,dequeue, or lock alone, or publish,poll
		--exec a;b|--exec 'a;b': must be a program and its arguments; put shell code into a script
		-s unix:x --stay|--stay needs --exec
		-s unix:x --mix add|--mix add needs --exec
		-s unix:x --mix dequeue|--mix dequeue needs --exec
	.
}

@test "two runs share a history without sharing process numbers, values or client numbers" {
	echo old >history
	adapter ': >"up$FAULTLINE_CLIENT"; until [ -e up0 ] && [ -e up1 ]; do sleep 0.01; done' '[ "$3" != 2 ] && register "$@"'
	local run=(kvload --exec ./op --history history --seed 1 --think 0s --ops 20 --timeout 5m -o /dev/null)
	"${run[@]}" 3>&- &
	"${run[@]}"
	wait $!
	assert_equal "$(jq -sc '[.[].process] | unique' history)" "[0,1,1000000]"
	assert_equal "$(jq -sc 'map(select(.clock) | [.process, .clock]) | unique' history)" "[[1000000,1]]"
	assert_equal "$(jq -s 'map(select(.type == "invoke") | .value // empty) | length == (unique | length)' history)" true
	run -0 lincheck history
	assert_output --regexp "^linearizable: 46 operations"
	assert_equal "$(jq -r 'select(.type == "invoke").client' history | sort -u)" "$(uname -n)"
}

@test "runs that write their histories to /dev/null are unrelated, and a full disk is status 4" {
	adapter '[ "$1" = read ] || kvload --exec "sh -c \"echo \\\$FAULTLINE_CLIENT >client\"" --ops 1 --history /dev/null --mix read >&2'
	kvload --exec ./op --mix write --ops 1 --keys 1 --timeout 5m --history /dev/null
	assert_equal "$(<client)" 0
	run -4 kvload --exec true --history /dev/full -o results
	assert_output "kvload: cannot write '/dev/full': No space left on device"
}

@test "a kvload that is killed leaves a valid history and no adapter" {
	adapter '[ "$3" != 2 ] || { echo $$ >pid; exec sleep 1000; }'
	for signal in TERM KILL; do
		rm -f pid
		kvload --exec ./op --history history --mix write --timeout 5m -o results 3>&- &
		eventually test -s pid
		kill -"$signal" $!
		wait $! || assert_equal "$(kill -l $?)" "$signal"
		eventually gone "$(<pid)"
		assert_equal "$(head -n 3 history | jq -r .type | paste -sd ' ')" "invoke ok invoke"
		lincheck history
	done
}

@test "an adapter whose command is missing ends the run with status 2" {
	printf '#!/bin/sh\nno-such-cli\n' >missing
	chmod +x missing
	run kvload --exec ./missing --time 100s
	assert_failure 2
	assert_line "kvload: adapter './missing' ended with status 127: a command is missing"
}
