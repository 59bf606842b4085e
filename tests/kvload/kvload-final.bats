#!/usr/bin/env bats
# kvload --exec: the final reads reach the replica of every client.
# bats file_tags=tool:kvload,tier:rest,sanitized-long
# inputs: kvload lincheck simtime

# shellcheck disable=SC2016 # adapters expand their own variables
load ../lib/setup
load adapter

# replicas LINE...: writes an adapter for --stay, which runs the lines for each operation.
replicas() {
	: >store
	adapter 'while read -r f key value rest; do' "$@" 'done'
}

# The load is one change by client 0, so only the final reads reach the other clients.
one_change() {
	virtual --stay --clients 3 --keys 1 --ops 1 "$@"
}

reads_per_client() {
	jq -sc 'map(select(.type == "invoke" and .f == "read").adapter) | group_by(.) | map(length)' history
}

@test "a diverged replica of a register or a set fails the check" {
	replicas 'case $f$FAULTLINE_CLIENT in "read$DIVERGED") echo ok ;; *) echo ok 1 ;; esac'
	for kind in write:register add:set; do
		DIVERGED=none one_change --mix "${kind%:*}"
		lincheck --model "${kind#*:}" history
		DIVERGED=2 one_change --mix "${kind%:*}"
		run -1 lincheck --model "${kind#*:}" history
	done
}

@test "a diverged replica of a list fails the check" {
	replicas 'case $key$FAULTLINE_CLIENT in append*) echo "$rest" >>list; echo ok ;;' \
		'"read$DIVERGED") echo ok [] ;; *) echo ok [ $(cat list) ] ;; esac'
	for expected in none:0 7:1; do
		: >list
		DIVERGED=${expected%:*} virtual --stay --clients 8 --keys 1 --ops 6 --mix append --txn-ops 1
		run "-${expected#*:}" lincheck history
	done
}

@test "a replica that keeps a dequeued element, or repeats a fencing token, fails the check" {
	replicas 'case $f$FAULTLINE_CLIENT in dequeue[02]) echo ok ${left-1}; left= ;; *) echo ok ;; esac'
	one_change --mix enqueue
	run -1 lincheck --model queue history
	replicas 'case $f$FAULTLINE_CLIENT in lock2) echo ok 1 ;; lock*) echo ok $value ;; *) echo ok ;; esac'
	one_change --mix lock
	run -1 lincheck --model lock history
}

@test "a client whose replica is down gets a warning, and delays the end by half a second" {
	for down in 'echo fail' 'sleep 1000'; do
		replicas "if [ \$FAULTLINE_CLIENT = 1 ]; then $down; else echo ok; fi"
		run -0 virtual --stay --clients 3 --keys 20 --mix write --time 2s
		assert_output "kvload: './op': client 1 completed 0 of 20 final reads, so its server is not fully checked; --recovery waits longer"
		assert_equal "$(jq -s 'map(select(.f == "read").time) | max - min < 6e8' history)" true
	done
}

@test "a slow replica is awaited" {
	replicas '[ $FAULTLINE_CLIENT != 2 ] || sleep 2' 'echo ok'
	run -0 virtual --stay --clients 3 --mix write --ops 1
	assert_output ""
	assert_equal "$(reads_per_client)" "[3,3,3]"
}

@test "it is enough that each key is readable at some client" {
	replicas 'case $f$key$FAULTLINE_CLIENT in read00 | read11) echo fail ;; *) echo ok ;; esac'
	run -0 virtual --stay --clients 2 --keys 2 --mix write --ops 1
	assert_line --partial "client 0 completed 1 of 2 final reads"
}

# bats test_tags=long
@test "the clients after the first 16 read 100 keys each" {
	replicas 'echo ok'
	run -0 virtual --stay --clients 17 --keys 110 --mix write --ops 1
	assert_output ""
	assert_equal "$(reads_per_client | jq -c '.[15:]')" "[110,100]"
}

@test "--recovery waits for a replica that fails for 20 s, and its lost write fails the check" {
	replicas 'case $f$FAULTLINE_CLIENT in read2) [ $((reads += 1)) -gt 100 ] && echo ok || echo fail ;; *) echo ok 1 ;; esac'
	run -0 one_change --mix write --recovery 30s
	assert_output ""
	run -1 lincheck history
	run -2 kvload -s - --recovery 1s
}
