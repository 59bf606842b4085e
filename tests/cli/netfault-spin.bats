#!/usr/bin/env bats
# netfault in virtual time: nodes that poll, and nodes that never stop computing.

load netfault

setup_file() {
	network_build
}

setup() {
	network_setup
	export PYTHONDONTWRITEBYTECODE=1
	python=$(python3 -c 'import sys; print(sys.executable)')
	node=$BATS_TEST_DIRNAME/../fixtures/nodes/spinning.py
}

teardown() {
	network_teardown
}

# virtual PROGRAM OPTION...: runs a Python program as a node that gets no input but init.
virtual() {
	netfault --virtual --seed 1 --until 1h "${@:2}" -n 1 -- "$python" -c "$1; print(flush=True); input(); input()" </dev/null
}

# polls STATEMENT OPTION...: prints how often a node can run the statement in 500 ms of virtual time.
polls() {
	virtual "
import asyncio, os, select, sys, threading, time
lock, (empty, _) = threading.Lock(), os.pipe()
lock.acquire()
end, count = time.time() + 0.5, 0
while time.time() < end:
    $1
    count += 1
open('count', 'w').write(str(count))" "${@:2}" >/dev/null 2>&1
	cat count
}

# ---- stretched polls ----

@test "the polls of a polling loop grow, and another --look-cost fixes their cost" {
	for poll in 'select.select([empty], [], [], 0)' 'os.sched_yield()' 'time.sleep(1e-6)' 'lock.acquire(timeout=2e-5)'; do
		run -0 polls "$poll"
		((output > 300 && output < 400)) || fail "$poll: $output times"
	done
	run -0 polls 'select.select([empty], [], [], 0)' --look-cost 50us
	((output > 3000))
}

@test "a sleep of 100us and the polls of an event loop that can block are not stretched" {
	run -0 polls 'time.sleep(1e-4)'
	((output > 4000))
	run -0 polls 'select.select([empty], [], [], 0 if count else 0.001)'
	((output > 15000))
}

@test "a stretched poll ends when input arrives" {
	for how in select read yield 1us; do
		run -0 --separate-stderr netfault --virtual --twice --seed 1 --workload echo:time=2s,rate=5,max=1ms \
			-n 1 -- "$python" "$node" "$how" </dev/null
	done
}
