#!/usr/bin/env bats
# netfault in virtual time: nodes that poll, and nodes that never stop computing.  netfault-virtual.bats has a quick
# test of each.
# shellcheck disable=SC2154     # run sets stderr
# bats file_tags=tool:netfault,tool:simtime,tier:rest,sanitized-long
# inputs: netfault simtime spacetime tests/fixtures/nodes/echo.c tests/fixtures/nodes/spinning.py

load netfault

setup_file() {
	network_build
}

setup() {
	network_setup
	# Python reads the clock for each buffered write, so a loop that prints would count as polling.
	export PYTHONDONTWRITEBYTECODE=1 PYTHONUNBUFFERED=1
	python=$(python3 -I -c 'import sys; print(sys.executable)')
	mkdir tmp
	export TMPDIR=$PWD/tmp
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
import os, select, sys, threading, time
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

# bats test_tags=long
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

# ---- hints ----

# bats test_tags=long
@test "a node that polls gets one hint, which --look-cost 1ms removes" {
	for how in $(scaled 'select read fionread yield clock 1us 100us' fionread); do
		run -0 --separate-stderr netfault --virtual --seed 1 --keep "$how" --workload echo:time=1200ms,rate=5 \
			-n "$([ "$how" = fionread ] && echo 1 || echo 2)" -- "$python" "$node" "$how" </dev/null
		assert_regex "$stderr" "^netfault: node 'n[01]' polls without waiting, [a-z :,]+ --look-cost 1ms$"
	done
	run -0 --separate-stderr netfault --virtual --look-cost 1ms --seed 1 --keep /dev/null --workload echo:time=2s,rate=5 \
		-n 1 -- "$python" "$node" fionread </dev/null
	assert_equal "$stderr" ""
}

@test "a node that sleeps 1ms per loop gets no hint, even when it is paused or busy" {
	run -0 --separate-stderr netfault --virtual --seed 1 --keep /dev/null --nemesis pause --every 500ms \
		--workload echo:time=3s,rate=500 -n 1 -- "$python" "$node" 1ms </dev/null
	assert_equal "$stderr" ""
}

# waker NS: runs a lockstep node that asks to be woken after NS each time.
waker() {
	# shellcheck disable=SC2016     # Perl's variables
	netfault --lockstep --seed 1 --until 50ms -n 1 -- perl -e '$| = 1; while (<STDIN>) {
		my $wake = (/"at":(\d+)/)[0] + $ARGV[0];
		print qq({"src":"n1","dest":"net","body":{"type":"idle","wake":$wake}}\n) }' "$1" </dev/null
}

@test "a lockstep node that keeps asking for a wake-up gets a hint, and a verdict if no time passes" {
	run -0 waker 2000
	assert_output --regexp "^netfault: node 'n1' keeps asking to be woken within 250us, .* a later \"wake\", or none$"
	FAULTLINE_COMPUTE_MS=100 run -1 waker 0
	assert_line "netfault: node 'n1' never stops computing at virtual time 0s"
}

@test "a lockstep node that polls between its turns gets a hint" {
	# Each turn takes a millisecond of real time, so that the run is slow on any machine.
	# shellcheck disable=SC2016     # Perl's variables
	netfault --lockstep --seed 1 --until 9h -n 2 -- perl -e '$| = 1; while (1) {
		next if !select my $ready = "\1", undef, undef, 0;
		sysread STDIN, $_, 9999 or exit;
		my $wake = (/"at":(\d+)/)[0] + 1e6;
		select undef, undef, undef, 0.001;
		print qq({"src":"$ARGV[0]","dest":"net","body":{"type":"idle","wake":$wake}}\n) }' '{id}' </dev/null 2>err 3>&- &
	pid=$!
	eventually test -s err
	kill "$pid"
	wait "$pid" || true
	assert_regex "$(<err)" "^netfault: node 'n[12]' polls or computes between its turns, .* block on stdin, in every thread$"
}

# ---- verdicts ----

@test "a node that never stops computing fails the run, which writes its directory and leaves no process" {
	for how in $(scaled 'start handler prints sends thread' 'handler sends'); do
		FAULTLINE_COMPUTE_MS=500 run -1 --separate-stderr netfault --virtual --seed 1 --keep "$how" \
			--workload echo:time=2s,rate=5 -n 1 -- "$python" "$node" "$how" </dev/null
		assert_regex "$stderr" "netfault: node 'n0' never stops computing at virtual time [0-9]+m?s"
		assert_regex "$stderr" "netfault: echo fails: .*never stops computing"
		[ -s "$how/results.json" ]
		assert_nothing_left
	done
}

# bats test_tags=long
@test "the verdict has the virtual time, also for a child process, a flood of output, or --lockstep" {
	export FAULTLINE_COMPUTE_MS=200
	for loop in 'while :; do :; done' '(while :; do :; done); true' 'while :; do /bin/true; done' yes; do
		run -1 netfault --virtual --seed 1 --until 9s -n "n1=sleep 3; $loop" </dev/null
		assert_line --regexp "^netfault: node 'n1' never stops computing at virtual time (3s|300[0-9]ms)$"
	done
	run -1 netfault --lockstep --seed 1 -n 'n1=while :; do :; done' </dev/null
	assert_line "netfault: node 'n1' never stops computing at virtual time 0s"
	assert_nothing_left
}

# bats test_tags=long
@test "computations that end do not add up to the limit" {
	# The program's own CPU clock is virtual, so the test first measures how many rounds take 0.15 s.
	rounds=$("$python" -c 'import time
began = time.process_time(); sum(range(10**6)); print(int(10**6 * 0.15 / (time.process_time() - began)))')
	FAULTLINE_COMPUTE_MS=1000 run -0 netfault --virtual --seed 1 --until 20s -n 1 -- "$python" -c "import time
for _ in range(10): sum(range($rounds)); time.sleep(1)
time.sleep(99)" </dev/null
	refute_output --partial "never stops"
}

# bats test_tags=long
@test "--seeds reports a seed that never stops computing, and its later runs have a lower limit" {
	# Each run's node writes its CPU time in milliseconds to a file.
	# shellcheck disable=SC2016     # Perl's variables
	FAULTLINE_COMPUTE_MS=2500 run -1 --separate-stderr netfault --lockstep --seeds 1-9 --jobs 1 --shrink 1ms --keep kept \
		-n 1 -- perl -e 'open my $f, ">", "$ARGV[0]/used.$$"; select $f; $| = 1;
			for (;;) { 1 for 1 .. 1e5; seek $f, 0, 0; printf "%06d\n", 1000 * (times)[0] }' "$PWD" </dev/null
	assert_line --partial "seed 1 fails: node 'n1' never stops computing at virtual time 0s"
	assert_equal "$stderr" "netfault: node 'n1' keeps computing without waiting: end each turn with idle, or use --virtual"
	[ -s kept/trace ]
	mapfile -t used < <(sort used.*)
	((${#used[@]} >= 2 && 10#${used[-2]} < 1500 && 10#${used[-1]} > 2000))
	assert_nothing_left
}
