#!/usr/bin/env bats
# kv lock --min-hold under faults, and the deadlines of commands.  Each test is a script in virtual time.
# bats file_tags=tool:raft-node,tool:paxos-node,tier:rest,each-protocol,unsanitized,second-long
# inputs: $NODE kv netfault simtime

# shellcheck disable=SC2154     # set by node.bash
load timing.bash

# timed [NETFAULT-ARGUMENT...] <SCRIPT: in the script, `mark` starts a stopwatch and `free LOCK` waits for the lock.
# `lap` and `free` append the stopwatch's whole seconds to the file `laps`.
timed() {
	{
		cat <<-'END'
			mark() { start=${EPOCHREALTIME/./}; }
			lap() { echo $(((${EPOCHREALTIME/./} - start) / 1000000)) >>laps; }
			free() { kv -t 60s lock "$1" -- true; lap; }
			leader() { kv status 2>/dev/null | grep '"role":"leader"' | grep -o '"n[0-9]"' | head -n 1 | tr -d '"'; }
		END
		cat
	} >timed
	# shellcheck disable=SC2016  # for the script
	with_cluster "$@" <<<'. ./timed'
}

@test "--min-hold: kv returns with the command, and the lock is free after T or the command, whatever --ttl is" {
	timed <<-'END'
		mark; kv lock a --min-hold 2s -- true; lap; free a
		mark; kv lock b --min-hold 8s --ttl 1s -- sleep 3; lap; free b
		mark; kv lock c --min-hold 2s --ttl 1s -- sleep 4; lap; free c
		mark; kv lock d --min-hold 1ns -- true; free d
		test -z "$(kv list)"
	END
	assert_equal "$(xargs <laps)" '0 2 3 8 4 4 0'
}

@test "--min-hold: the hold outlives a failed command and a killed kv; after T only --ttl counts" {
	timed <<-'END'
		mark; kv lock a --min-hold 3s -- ./missing 2>errors || test $? = 127; free a
		for signal in TERM KILL; do
			mark; timeout --foreground -s $signal 1 kv lock b --min-hold 4s --ttl 1s -- sleep 60 || true; free b
		done
		mark; timeout --foreground -s KILL 5.2 kv lock c --min-hold 5s --ttl 1s -- sleep 60 || true; free c
	END
	assert_equal "$(xargs <laps)" '3 4 4 6'
}

@test "--min-hold: waiters keep their order, and each hold counts from when its lock is acquired" {
	timed <<-'END'
		mark
		kv lock a -- sleep 2 &
		for name in first second; do
			sleep 0.1
			{ kv lock a --min-hold 3s --ttl 1s -- sh -c "echo $name \$FAULTLINE_TOKEN >>order"; lap; } &
		done
		sleep 0.1
		{ kv lock a --wait 3s -- touch ran 2>gave-up || echo $? >>gave-up; } &
		sleep 0.1
		free a
	END
	assert_equal "$(xargs <laps)" '2 5 8'
	assert_equal "$(sort -k 2,2n order | cut -d ' ' -f 1 | xargs)" 'first second'
	assert_regex "$(cat gave-up)" $'^kv: \'a\' is held by .*\n1$'
	assert [ ! -e ran ]
}

@test "--min-hold: kv leader names the hold that an earlier waiter waits for, and kv release ends it" {
	timed <<-'END'
		mark
		kv lock a -- sleep 1 &
		sleep 0.1
		kv lock a --min-hold 1h -- sh -c 'echo $FAULTLINE_LEASE; kv leader a' >names &
		sleep 0.1
		free a &
		sleep 3
		kv leader a >>names
		kv release "$(kv leader a)"
		wait $!
	END
	assert_equal "$(cat laps)" 3
	assert_equal "$(xargs <names)" "$(sed -n '1s/.*/& & &.hold/p' names)"
}

@test "--min-hold: with --wait 0s one of several clients runs the job, although messages are delayed and lost" {
	timed -n 3 --delay exponential:10ms --loss 3% -- "$NODE" --volatile <<-'END'
		for period in 1 2 3 4 5 6; do
			clients=()
			for client in 1 2 3 4; do
				{ sleep 0.0$((RANDOM % 10)); kv lock $period --wait 0s --min-hold 1m -- echo $period || test $? = 1; } &
				clients+=($!)
			done >>runs 2>>errors
			for client in "${clients[@]}"; do wait $client; done
		done
	END
	assert_equal "$(xargs <runs)" '1 2 3 4 5 6'
	assert_equal "$(cat errors)" ''
}

@test "--min-hold: a change of leader or a restart of all nodes neither shortens nor restarts the hold" {
	timed -n 3 -- "$NODE" --data '{id}' <<-'END'
		mark; kv lock a --min-hold 20s -- true; sleep 16; kv net crash "$(leader)" for 2s; free a
		mark; kv lock b --min-hold 20s -- true; sleep 16; kv net crash '*' for 1s; free b
	END
	assert_regex "$(xargs <laps)" '^2[0-6] 2[1-7]$'
}

# bats test_tags=long
@test "--min-hold: new holds delay the expiry of neither a dead holder's lease nor another hold" {
	timed <<-'END'
		mark
		kv lease dead --ttl 6s
		kv put --lease dead bound 1
		kv lock a --min-hold 12s -- true
		kv lock alive --ttl 1s -- sleep 9 &
		for i in $(seq 18); do kv lock other$i --min-hold 1s -- true; sleep 0.5; done &
		while kv get bound >/dev/null 2>&1; do sleep 0.3; done
		lap
		wait %-
		kv transfer
		free a
	END
	assert_regex "$(xargs <laps)" '^6 1[2-4]$'
}

@test "--min-hold: holds make the leader log at most one takeover per second" {
	timed -n 1 -- "$NODE" --data '{id}' <<-'END'
		for i in $(seq 15); do kv lock $i --min-hold 1m -- true; sleep 0.1; done
		sleep 1
	END
	assert_regex "$(cat n1/*.log | grep -cF '{"type":"expire"}')" '^[23]$'
}

# bats test_tags=long
@test "takeovers for a stream of holds neither postpone an expiry for seconds nor end a renewed lease early" {
	timed -n 3 --delay 40ms -- "$NODE" --volatile <<-'END'
		for i in $(seq 30); do kv lease $i.hold --ttl 1m & sleep 0.2; done &
		for i in $(seq 14); do
			{
				mark
				kv lease v$i --ttl 1s
				kv put --lease v$i k$i 1
				sleep 0.9
				asked=${EPOCHREALTIME/./}
				if kv keep v$i 2>/dev/null; then start=$asked; fi
				while kv get k$i >/dev/null 2>&1; do sleep 0.2; done
				lap
			} &
			clients+=($!)
			sleep 0.08
		done
		for client in "${clients[@]}"; do wait $client; done
	END
	assert_regex "$(xargs <laps)" '^([12] ){13}[12]$'
}

@test "a hold that arrives while a new leader takes over causes no burst of log entries" {
	timed -n 3 --delay exponential:40ms -- "$NODE" --data '{id}' <<-'END'
		kv lease other --ttl 1m
		kv transfer &
		for i in $(seq 30); do kv lease $i.hold --ttl 1m & sleep 0.02; done
		sleep 2
	END
	assert_regex "$(cat n1/*.log | grep -cF '"elapsed":')" '^[1-9][0-9]?$'
}

@test "--min-hold: if the store is unreachable at the release, kv returns the command's status and the hold lasts" {
	timed <<-'END'
		mark
		kv -t 1s lock a --min-hold 8s --ttl 3s -- sh -c 'kv net link "client>*" loss=100% for 4s; exit 3' 2>errors || echo $? >status
		free a
	END
	assert_equal "$(cat status laps | xargs)" '3 8'
	assert_regex "$(cat errors)" "kv: cannot release 'a': no reply from "
}

@test "in virtual time too, lock ends a descendant in another session, and watch kills a command that ignores SIGTERM" {
	timed <<-'END'
		kv lock a --ttl 1s -- sh -c 'exec 9>busy; flock 9; setsid sh -c "trap \"\" TERM; while :; do sleep 1; done"' 2>errors &
		sleep 0.1
		kill -STOP $!
		kv lock a -- flock --nonblock busy true
		kill -CONT $!
		kv put key 1
		kv watch key --from 1 --exec 'trap "" TERM; sleep 100' 2>errors &
		sleep 1
		mark; kill $!; wait $! || test $? = 143; lap
	END
	assert_equal "$(cat laps)" 5
}
