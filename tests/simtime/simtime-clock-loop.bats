#!/usr/bin/env bats
# A thread that loops on the clock costs virtual time, and neither delays the other threads nor fails the run.
# bats file_tags=tool:simtime,tool:netfault,tier:rest,unsanitized
# inputs: netfault simtime tests/fixtures/nodes/clock_loop.c

bats_require_minimum_version 1.5.0
bats_load_library bats-support
bats_load_library bats-assert
load ../lib/sample.bash

setup() {
	bin=$(cd "${FAULTLINE_BIN:-$BATS_TEST_DIRNAME/../../build/bin}" && pwd)
	export PATH="$bin:$PATH" LC_ALL=C
	cd "$BATS_TEST_TMPDIR" || return
	cp "$bin/../tests/fixtures/nodes/clock_loop" .
}

# on_host CLOCK OPTION...: runs the loop as a client, and sets `reads`, `late_us` and `switches`.
on_host() {
	run -0 netfault --hosts --seed 1 -n 'n1=sleep 99' --client "c1=./clock_loop $1" "${@:2}" </dev/null
	read -r reads late_us switches < <(sed -n 's/^c1: //p' <<<"$output")
}

# bats test_tags=long
@test "on a host, the reads of a loop grow to the cost of a poll, for each kind of clock" {
	for clock in $(scaled 'monotonic time rusage sysinfo' 'monotonic time'); do
		on_host "$clock"
		# At 100 ns each, there would be millions.
		((reads > 90000 && reads < 120000)) || fail "$clock: $reads reads"
	done
}

@test "a loop on the clock does not delay another thread's timers, and its run repeats" {
	for seed in $(scaled '1 2 3 4 5' '1 2'); do
		on_host monotonic --seed "$seed" --twice
		((late_us < 200)) || fail "seed $seed: $late_us us late"
	done
}

@test "two loops on the clock do not switch after each read" {
	on_host 'monotonic monotonic' --twice
	((switches > 100 && switches < reads / 20)) || fail "$switches switches in $reads reads"
	((late_us < 500)) || fail "$late_us us late"
}

# bats test_tags=long
@test "a slow loop on the clock is not an endless computation" {
	# Each round takes far more CPU time than virtual time.  The whole run takes more than the limit.
	FAULTLINE_COMPUTE_MS=1500 run -0 netfault --hosts --seed 1 --until 2s -n 1 -- /usr/bin/python3 -Sc 'import time
while True: time.monotonic(); sum(range(700))' </dev/null
	refute_output --partial 'never stops'
}

@test "without netfault, a loop on the clock beside a long sleep stays repeatable" {
	run -0 simtime -- /usr/bin/python3 -Sc 'import _thread, time
_thread.start_new_thread(time.sleep, (99,))
time.sleep(0.1)
for _ in range(50000): time.monotonic(); sum(range(2000))' </dev/null
	assert_output ''
}
