#!/usr/bin/env bats
# kv lock and kv elect when a short lease expires or is lost.  Each test is a script in virtual time.
# bats file_tags=tool:kv,tool:raft-node,tool:paxos-node,tier:rest,each-protocol,unsanitized,second-long
# inputs: $NODE kv netfault simtime tests/node/node.bash tests/node/timing.bash

# shellcheck disable=SC2154     # set by node.bash
load ../node/timing.bash
load locks.bash

# contend COUNT <SCRIPT: the script must start `work` that many times, and never twice at once.
# In the script, `started N` waits for the Nth start, and `exits STATUS PID` waits for a child.
contend() {
	write_work
	{
		cat <<-'END'
			has_started() { (($(grep -c begin work.log) >= $1)); }
			started() { eventually has_started "$1"; }
			exits() { wait "$2" && status=0 || status=$?; [ $status = "$1" ] || fail "exit status $status, not $1"; }
		END
		cat
	} | with_cluster
	assert_equal "$(grep -c begin work.log)" "$1"
	assert_alone
}

@test "when kv is killed, its command and all descendants are dead before the next holder starts" {
	contend 2 <<-'END'
		kv lock --ttl 4s a -- ./work sh -c 'sleep 60 & sleep 60' &
		started 1
		kill -KILL $!
		kv lock --wait 6s a -- ./work true
	END
}

@test "when kv is stopped for longer than the lease, its command gets SIGTERM and is killed before the next holder starts" {
	contend 2 <<-'END'
		kv lock --ttl 4s a -- ./work bash -c 'trap "echo TERM >>signals" TERM; while sleep 0.2; do :; done' &
		started 1
		kill -STOP $!
		kv lock --wait 6s a -- ./work true
		kill -CONT $!
		exits 4 $!
	END
	assert_equal "$(cat signals)" TERM
}

@test "a holder that is stopped with all its processes overlaps with the next holder, and its token is refused" {
	cat >fenced <<-'END'
		kv txn "[\"unchanged\",\"a\",$FAULTLINE_TOKEN]" "[\"w\",\"shared\",\"$1\"]"
	END
	cat >late <<-'END'
		read -r line <go
		sh fenced old
		echo $? >late.status
	END
	mkfifo go
	contend 2 <<-'END'
		descendants() { for child in $(pgrep -P "$1"); do echo "$child"; descendants "$child"; done; }
		kv lock --ttl 4s a -- ./work sh late &
		holder=$!
		started 1
		sleep 0.1
		all=($(descendants $holder))
		kill -STOP $holder "${all[@]}"
		rm busy         # the overlap is intended
		kv lock a -- ./work sh fenced new
		# The command continues before its guard does.
		kill -CONT "${all[@]:1}"
		echo >go
		eventually test -s late.status
		kill -CONT $holder "${all[0]}"
		exits 4 $holder
		kv get shared >value
	END
	assert_equal "$(cat late.status value | xargs)" '1 new'
}

@test "a holder that is cut off from the majority is killed before the next holder starts" {
	contend 2 <<-'END'
		kv --to n1 lock --ttl 4s a -- ./work sleep 60 &
		started 1
		kv net isolate n1
		kv -t 60s --to n2 lock a -- ./work true
		kv net heal
		exits 4 $!
	END
}

@test "elect: the next candidate takes over when the holder is killed, or its command exits" {
	contend 3 <<-'END'
		for command in 'sleep 60' 'touch second; sleep 60' 'exit 5'; do
			kv elect --ttl 4s a -- ./work sh -c "$command" &
			candidates+=($!)
			sleep 0.5
		done
		kill -KILL ${candidates[0]}
		eventually test -e second
		kill ${candidates[1]}
		exits 143 ${candidates[1]}
		exits 5 ${candidates[2]}
	END
}

@test "elect: a holder that loses its lease is a candidate again" {
	contend 2 <<-'END'
		kv elect --ttl 1s a -- ./work sleep 1000 &
		started 1
		kv release "$(kv leader a)"
		started 2
		kill $!
		exits 143 $!
	END
}

@test "elect waits longer than its timeout for a cluster that starts later" {
	contend 1 <<-'END'
		kv -s unix:later -t 100ms elect a -- ./work true &
		sleep 1
		ln -s net later
		exits 0 $!
	END
}

@test "lock stops its command and reports the cause when another client releases its lease" {
	contend 1 <<-'END'
		kv lock --ttl 4s a -- ./work sleep 60 2>errors &
		started 1
		kv release "$(kv leader a)"
		exits 4 $!
	END
	assert_equal "$(cat errors)" "kv: 'a' is lost: another client has released its lease"
}

@test "lock reports only a background process that is still running one second after the command" {
	with_cluster <<-'END'
		kv lock a -- bash -c 'exec > >(sleep 0.5; cat >log.job); echo done' 2>quiet
		kv lock a -- sh -c '(sleep 2; touch late) &' 2>reported
		sleep 3
	END
	assert_equal "$(cat quiet log.job)" 'done'
	assert_equal "$(<reported)" "kv: killed the processes that 'sh' left running"
	assert [ ! -e late ]
}
