#!/usr/bin/env bats
# kv lock, elect and watch --exec end all descendants of their commands, and no other process.
# shellcheck disable=SC2016  # other shells expand these variables
# bats file_tags=tool:kv,tier:rest,sanitized-long
# inputs: kv netfault raft-node tests/tools/terminal

load keyboard.bash
load ../lib/eventually.bash

# Every process of the script `family` holds a lock on the file `busy`, so the file is free only when all are dead.
# Traps use only built-in commands, because a further signal would kill a process that they start.
setup() {
	cd "$BATS_TEST_TMPDIR" || return
	cat >family <<-'END'
		exec 9>busy
		flock 9
		timeout 100 sh -c 'touch ready.timeout; exec sleep 100' &
		setsid sh -c 'trap "" TERM; touch ready.deaf; exec sleep 100' &
		(setsid sh -c 'trap ": >term.daemon; exit" TERM; touch ready.daemon; sleep 100 & wait' &)
		setsid sh -c 'trap ": >term.stopped; exit" TERM; kill -STOP $$' &
		until grep -q 'State:.T' /proc/$!/status; do sleep 0.01; done
		until [ -e ready.timeout ] && [ -e ready.deaf ] && [ -e ready.daemon ]; do sleep 0.01; done
		echo $PPID >guard
		touch ready
		wait
	END
	pids=()
}

teardown() {
	kill -CONT "${pids[@]}" 2>/dev/null || true
	kill "${pids[@]}" 2>/dev/null || true
	cat ./*.pid 2>/dev/null | xargs -r kill 2>/dev/null || true
}

# start COMMAND: runs it in the background as `child`, and waits until its family is complete.
start() {
	rm -f ready* term.*
	env --default-signal "$@" 2>errors 3>&- &
	child=$!
	pids+=("$child")
	eventually test -e ready
}

assert_exit() {
	local status=0
	wait "$child" || status=$?
	assert_equal "$status" "$1"
}

all_dead() {
	flock --nonblock busy true
}

# press HEX COMMAND: runs it on a terminal, types that byte after its first output, and prints its status.
press() {
	python3 - "$@" <<-'END'
		import os, pty, sys
		pid, terminal = pty.fork()
		if pid == 0:
		    os.execvp("env", ["env", "--default-signal"] + sys.argv[2:])
		os.read(terminal, 1)
		os.write(terminal, bytes.fromhex(sys.argv[1]))
		print(os.waitstatus_to_exitcode(os.waitpid(pid, 0)[1]))
	END
}

# node-hold-timing.bats checks that they are dead before the next holder starts.
@test "lock: when the lease runs out, all descendants get SIGTERM and are killed" {
	start kv lock --ttl 10s expires -- sh family
	kill -STOP "$child"
	eventually all_dead
	assert_equal "$(echo term.*)" 'term.daemon term.stopped'
	kill -CONT "$child"
	assert_exit 4
}

# bats test_tags=long
@test "lock: descendants that keep forking into new sessions are killed when the lease is released" {
	cat >hop <<-'END'
		[ ! -e hop ] || exec setsid --fork sh hop
	END
	start kv lock --ttl 10s forks -- sh -c 'exec 9>busy; flock 9; sh hop; sh hop
		setsid sh -c "while [ -e hop ]; do setsid sleep 100 & sleep 0.02; done" & touch ready; wait'
	kv release "$(kv leader forks)"
	assert_exit 4
	run all_dead
	rm hop
	assert_success
}

@test "lock: when kv or its guard is killed, all descendants are killed" {
	start kv lock killed -- sh family
	kill -KILL "$child"
	eventually all_dead
	start kv lock unguarded -- sh family
	kill -KILL "$(cat guard)"
	assert_exit 4
	all_dead
	assert_equal "$(cat errors)" "kv: 'unguarded' is lost: the process kv-guard has died"
}

@test "lock: children that kv did not start survive, and so do their orphans" {
	local victim
	cat >wrapper <<-'END'
		sleep 100 & echo $! >>others.pid
		{ until [ -e ready ]; do sleep 0.01; done; (sleep 100 & echo $! >>others.pid); touch ready.orphan; } &
		exec kv lock --ttl 10s "$1" -- sh "$1"
	END
	cp family lease
	echo 'exec 9>busy; flock 9; sleep 100 & echo $PPID >guard; touch ready; wait' >unguarded
	for victim in lease unguarded; do
		start sh wrapper $victim
		eventually test -e ready.orphan
		if [ $victim = lease ]; then kv release "$(kv leader lease)"; else kill -KILL "$(cat guard)"; fi
		assert_exit 4
		eventually all_dead
	done
	assert_equal "$(ps -o stat= -p "$(paste -s -d , others.pid)" | grep -c '^[SRDt]')" 4
}

@test "lock: after a forwarded SIGTERM no descendant outlives the command, even if the command exits with 0" {
	start kv lock terminated -- sh -c 'trap "exit 0" TERM; . ./family'
	kill "$child"
	assert_exit 0
	all_dead
	assert [ -e term.daemon ]
	assert_equal "$(grep '^kv:' errors)" "kv: killed the processes that 'sh' left running"
}

@test "lock, elect and lease report that they killed a background process, and keep the command's status" {
	local command
	for command in lock elect lease; do
		run -7 kv --ttl 1m $command left.$command -- sh -c 'sleep 100 & exit 7'
		assert_output "kv: killed the processes that 'sh' left running"
	done
	run -137 kv --ttl 1m lock left.signal -- sh -c 'setsid sleep 100 & kill -KILL $$'
	assert_output "kv: killed the processes that 'sh' left running"
}

@test "lock: the report of killed processes keeps the command's status if standard error has no reader" {
	run -0 python3 -c 'import os, subprocess, sys
reader, writer = os.pipe()
os.close(reader)
print(subprocess.call(sys.argv[1:], stderr=writer))' kv --ttl 1m lock unread -- sh -c 'sleep 100 & exit 7'
	assert_output 7
}

@test "lock: a zombie, a daemon and a process that dies with the command are not reported as killed" {
	cat >zombie.py <<-'END'
		import os
		child = os.fork()
		if child == 0:
		    os._exit(0)
		os.waitid(os.P_PID, child, os.WEXITED | os.WNOWAIT)
		os.setsid()
		with open("daemon.pid", "w") as file:
		    print(os.getpid(), file=file)
		os.execlp("sleep", "sleep", "100")
	END
	run -0 kv --ttl 1m lock zombie -- sh -c 'python3 zombie.py >/dev/null 2>&1 3>&- &
		until [ -s daemon.pid ]; do sleep 0.01; done'
	assert_output ''
	run -137 kv --ttl 1m lock together -- sh -c 'sleep 100 & sleep 100 & kill -KILL 0'
	assert_output ''
}

@test "lock and watch --exec: a daemon that a successful command starts keeps running" {
	local daemon='setsid sh -c "echo \$\$ >>daemon.pid; touch ready; exec sleep 100" >&- 2>&- & until [ -e ready ]; do sleep 0.01; done'
	kv lock daemon -- sh -c "$daemon" 3>&-
	kv put daemon/1 1
	kv put daemon/2 2
	start kv watch daemon/ --from 1 --exec "if [ \$FAULTLINE_VALUE = 1 ]; then $daemon; else touch second; sleep 100; fi"
	eventually test -e second
	kill "$child"
	assert_exit 143
	assert_equal "$(ps -o stat= -p "$(paste -s -d , daemon.pid)" | grep -c '^[SRDt]')" 2
}

@test "lock: descendants are killed if the command exits normally before kv has noticed the loss" {
	mkfifo go
	start kv lock --ttl 10m unnoticed -- sh -c 'exec 9>busy; flock 9
		setsid sh -c "touch ready; exec sleep 100" & read -r line <go'
	kv release "$(kv leader unnoticed)"
	echo >go
	assert_exit 4
	all_dead
	assert_equal "$(cat errors)" "kv: killed the processes that 'sh' left running
kv: 'unnoticed' is lost: another client has released its lease"
}

@test "elect: the descendants of a deposed command are dead before it runs again" {
	start kv elect --ttl 10s again -- sh -c '[ -e ready ] || . ./family; flock --nonblock busy true'
	kv release "$(kv leader again)"
	assert_exit 0
}

@test "watch --exec: SIGTERM reaches all descendants, and SIGKILL of kv kills them" {
	kv put watched 1
	start kv watch watched --from 1 --exec '. ./family'
	kill "$child"
	assert_exit 143
	all_dead
	assert_equal "$(echo term.*)" 'term.daemon term.stopped'
	start kv watch watched --from 1 --exec '. ./family'
	kill -KILL "$child"
	eventually all_dead
}

@test "watch --exec: the command gets each signal that ends the watch" {
	local signal
	kv put signalled 1
	ulimit -c 0
	for signal in INT HUP QUIT USR1 USR2; do
		start kv watch signalled --from 1 --exec "trap ': >got.$signal; exit' $signal; touch ready; while :; do sleep 0.1; done"
		kill -s $signal "$child"
		assert_exit $((128 + $(kill -l $signal)))
		assert [ -e got.$signal ]
	done
}

@test "a signal that the command sends to its parent reaches kv" {
	kv put parent 1
	run timeout -s KILL 60 kv watch parent --from 1 --exec 'kill $PPID'
	assert_failure 143
	run kv lock parent.lock -- sh -c 'trap "exit 7" USR1; kill -USR1 $PPID; while :; do sleep 0.01; done'
	assert_failure 7
}

@test "on a terminal, the command of lock starts in the foreground, and ^C ends a watch with its command" {
	run terminal 'kv lock foreground -- sh -c "ps -o stat= -p \$\$"'
	assert_output --regexp '\+'
	kv put typed 1
	run press 03 kv watch typed --from 1 --exec 'exec 9>busy; flock 9; setsid sleep 100 & echo; sleep 100'
	assert_output -- -2
	all_dead
}

@test "watch --exec: a typed INT or QUIT reaches descendants in other process groups" {
	kv put apart 1
	ulimit -c 0
	cat >apart <<-'END'
		trap ': >got.INT; exit' INT
		trap ': >got.QUIT; exit' QUIT
		echo
		for i in $(seq 300); do sleep 0.1; done
	END
	# Not timeout(1): it signals its group again, and exits without its child if the signal comes right after its fork.
	echo 'import os; os.setpgid(0, 0); os.execlp("sh", "sh", "apart")' >own_group.py
	run press 03 kv watch apart --from 1 --exec 'trap : INT; python3 own_group.py'
	assert_output -- -2
	assert [ -e got.INT ]
	run press 1c kv watch apart --from 1 --exec 'trap : QUIT; setsid sh apart'
	assert_output -- -3
	assert [ -e got.QUIT ]
}

# The child prints the line, because a background job ignores SIGINT only some time after its fork.
@test "watch --exec: a command that survives ^C gets the signal once, and is killed" {
	kv put survivor 1
	run press 03 kv watch survivor --from 1 --exec 'exec 9>busy; flock 9; trap "echo INT >>got" INT
		sh -c "echo; exec sleep 30" & until wait; do :; done; touch finished'
	assert_output -- -2
	assert_equal "$(cat got)" INT
	assert [ ! -e finished ]
	all_dead
}

@test "watch --exec: no descendant outlives a command that exits with 0 on ^C" {
	kv put polite 1
	run press 03 kv watch polite --from 1 --exec 'exec 9>busy; flock 9; trap "exit 0" INT
		setsid sh -c "echo; exec sleep 100" & wait'
	assert_output -- -2
	all_dead
}
