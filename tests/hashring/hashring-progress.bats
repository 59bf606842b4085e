#!/usr/bin/env bats
# hashring's progress line on a terminal, in virtual time.
# bats file_tags=tool:hashring,tier:rest,sanitized-long
# inputs: hashring simtime tests/tools/terminal

bats_require_minimum_version 1.5.0
load hashring

# slow_input START PAUSE: after START seconds, hashring reads two keys that are PAUSE seconds apart.
slow_input() {
	echo "sleep $1; { echo a; sleep $2; echo b; } | hashring -n n >out" >script
	"$BATS_TEST_DIRNAME/../tools/terminal" 'simtime --seed 1 -- sh script </dev/null'
}

@test "a run of less than a second shows no progress, even if the clock's second changes" {
	for start in 0 0.5; do
		run -0 slow_input $start 0.9
		assert_output ''
	done
}

@test "a longer run shows its progress, and erases the line at the end" {
	run -0 slow_input 0 1.5
	assert_output $'\rhashring: 0 MB, 0 MB/s\r\e[K'
}

@test "--identify shows its progress even if its output is the terminal, and erases the line before its result" {
	seq 500 | hashring -a dalli -n a,b,c >seen
	echo '{ head -n 200 seen; sleep 1.5; tail -n 300 seen; } | hashring --identify -n a,b,c' >script # sleep: virtual time
	run -0 "$BATS_TEST_DIRNAME/../tools/terminal" 'simtime --seed 1 -- sh script </dev/null'
	assert_output --regexp $'^\rhashring: checking key [0-9]+ against [0-9]+ layouts\r\e\\[Kdalli'
}
