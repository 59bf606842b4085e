#!/usr/bin/env bats
# kvload --exec: deletes, queues and locks.  The stores are files, and the time is simtime's.
# bats file_tags=tool:kvload,tier:rest,sanitized-long
# inputs: kvload lincheck simtime

# shellcheck disable=SC2016 # adapters expand their own variables
bats_require_minimum_version 1.5.0
bats_load_library bats-support
bats_load_library bats-assert
load adapter
load ../lib/sample.bash

setup() {
	PATH=$(cd "${FAULTLINE_BIN:-$BATS_TEST_DIRNAME/../../build/bin}" && pwd):$PATH
	cd "$BATS_TEST_TMPDIR" || return
	cat >store <<-'.'
		correct() {
			flock 9
			v=; [ ! -e "k$2" ] || read -r v <"k$2" || :
			case $1 in
			read) echo "$v" ;;
			write) echo "$3" >"k$2" ;;
			cas) if [ "$v" = "$3" ]; then echo "$4" >"k$2"; else echo mismatch; fi ;;
			delete) : >"k$2" ;;
			enqueue) echo "$3" >>"k$2" ;;
			dequeue) echo "$v"; [ -z "$v" ] || sed -i 1d "k$2" ;;
			lock) if [ -z "$v" ]; then echo "$3" >"k$2"; else echo mismatch; fi ;;
			unlock) if [ "$v" = "$3" ]; then : >"k$2"; else echo mismatch; fi ;;
			esac
		} 9>mutex
		flaky() {
			calls=0; [ ! -e calls ] || read -r calls <calls || :
			echo $((calls += 1)) 1<>calls
			case $((calls % 13)) in
			3) echo fail ;;
			6) echo unknown ;;
			9) correct "$@" >/dev/null; echo unknown ;;
			*) correct "$@" ;;
			esac
		}
	.
}

# passes MIX MODEL: a correct store with failures and lost replies is linearizable, with both forms of adapter.
passes() {
	adapter 'flaky "$@"'
	virtual --mix "$1" --clients 3 --keys 2 --rate 40 --ops "$(scaled 40 14)"
	lincheck --model "$2" history
	rm k?
	adapter 'while read -r line; do r=$(flaky $line); case $r in [a-z]*) echo $r ;; *) echo ok $r ;; esac; done'
	virtual --mix "$1" --clients 3 --keys 2 --think 10ms --ops 40 --stay
	lincheck --model "$2" history
	assert_equal "$(jq '.ops > 20 and .unknown > 0' results)" true
}

@test "correct deletes pass the check" {
	passes read,write,cas,delete register
}

@test "a correct queue passes the check" {
	passes enqueue,dequeue queue
}

@test "a correct lock passes the check" {
	passes lock lock
}

@test "a delete without an effect fails the check" {
	adapter '[ "$1" = delete ] || correct "$@"'
	virtual --mix read,write,delete --keys 1 --ops 30
	run -1 lincheck history
	assert_output --partial "stale read"
	assert_output --partial "deleted the key"
}

@test "a cas may report a deleted key as a mismatch" {
	adapter 'correct "$@"; [ "$1" != delete ] || sleep 1'
	virtual --mix cas=4,delete --keys 1 --clients 2 --ops 30
	assert_regex "$(outcomes cas)" fail
	lincheck history
}

@test "the final dequeues drain a queue, and show a lost element" {
	adapter '[ "$3" = 3 ] || correct "$@"'
	virtual --mix enqueue --keys 1 --ops 3
	assert_equal "$(jq -sc 'map(select(.f == "dequeue" and .type == "ok").value)' history)" "[1,2,null]"
	run -1 lincheck --model queue history
}

@test "a queue that never becomes empty ends the run, and fails the check" {
	adapter 'echo 1'
	virtual --mix enqueue --keys 1 --ops 1
	run -1 lincheck --model queue history
	assert_output --partial "duplicate dequeue"
}

@test "a lock that admits every client fails the check, with and without fencing tokens" {
	for script in : '[ "$1" = unlock ] || echo "$3"'; do
		adapter "$script"
		virtual --mix lock --clients 3 --keys 1 --ops "$(scaled 30 12)"
		run -1 lincheck --model lock history
		assert_output --partial "two holders of a lock"
	done
}

@test "a lock may expire only if its fencing tokens increase" {
	for token in '0:$(($3 - 1))' 1:7 1:; do
		adapter "if [ \$1 = lock ]; then echo ${token#*:}; else echo mismatch; fi"
		virtual --mix lock --keys 1 --ops 3
		run "-${token%%:*}" lincheck --model lock history
	done
}

@test "a client that may hold a lock repeats the unlock, outside the history" {
	adapter 'echo "$1$3" >>calls' \
		'case $(wc -l <calls) in 1) correct "$@"; sleep 9 ;; 2 | 5 | 7) echo fail ;; *) correct "$@" ;; esac'
	run -0 virtual --mix lock --keys 1 --ops 7
	assert_output ""
	assert_equal "$(paste -sd ' ' calls)" "lock1 unlock1 unlock1 lock2 unlock2 unlock2 lock3 lock4 unlock4 lock5 unlock5"
	assert_equal "$(outcomes acquire), $(outcomes release)" "info ok fail ok ok, info ok ok"
	lincheck --model lock history
}

@test "a lock that stays held gets a warning, and a run that acquires no lock fails" {
	adapter '[ "$1" = unlock ] || correct "$@"'
	run -0 virtual --mix lock --keys 1 --ops 2
	assert_output "kvload: './op': lock 0 is still held after the load"
	run -1 virtual --mix lock --keys 1 --ops 2
	assert_output "kvload: './op': no lock was acquired, so the run proves nothing; the adapter last replied mismatch"
}

@test "runs that share a history record expiries as different processes" {
	adapter ': >"up$FAULTLINE_CLIENT"; until [ -e up0 ] && [ -e up1 ]; do sleep 0.01; done' '[ "$1" = unlock ] || echo 1'
	local run=(kvload --exec ./op --history history --mix lock --ops 1 --timeout 5m -o /dev/null)
	"${run[@]}" 3>&- &
	"${run[@]}"
	wait $!
	assert_equal "$(jq -sc 'map(select(.f == "expire").process) | unique' history)" "[1,1000001]"
}

@test "a run that waits while the first one empties the history still gets the next numbers" {
	adapter 'echo "$FAULTLINE_CLIENT" >client'
	cat >first.py <<-'.'
		import fcntl, subprocess, sys, time
		history = open("history", "w")
		fcntl.lockf(history, fcntl.LOCK_EX)
		second = subprocess.Popen(sys.argv[1:])
		time.sleep(0.2)
		fcntl.lockf(history, fcntl.LOCK_UN, 0, 1)
		sys.exit(second.wait())
	.
	python3 first.py kvload --exec ./op --history history --mix write --ops 1 -o /dev/null
	assert_equal "$(<client)" 1
}

@test "invalid output names the operation and the valid replies" {
	while IFS='|' read -r mix reply message; do
		adapter "echo $reply"
		run -3 virtual --mix "$mix" --keys 1 --ops 1 </dev/null
		assert_output "kvload: adapter './op' printed '$reply' for $message"
	done <<-'.'
		delete|mismatch|delete 0: expected ok, fail or unknown
		enqueue|full|enqueue 0 1: expected ok, fail or unknown
		dequeue|empty|dequeue 0: expected one whole number or nothing
		lock|busy|lock 0 1: expected ok with an optional fencing token (a whole number), mismatch, fail or unknown
		lock|0|unlock 0 1: expected ok, mismatch, fail or unknown
	.
}

@test "locks and queues cannot share a mix with registers" {
	for mix in lock,read enqueue,read; do
		run -2 kvload --exec true --mix "$mix"
		assert_output --partial "--mix has read: --exec takes"
	done
}

@test "a lock whose last reply was lost is released after the load" {
	adapter 'echo >>calls; if [ "$(wc -l <calls)" = 3 ]; then correct "$@"; echo unknown; else correct "$@"; fi'
	run -0 virtual --mix lock --keys 1 --ops 2
	refute_output --partial 'still held'
	[ ! -s k0 ]
}
