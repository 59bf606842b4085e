#!/usr/bin/env bats
# The wall clock and the monotonic clock of programs under simtime, and how a skew moves each.
# shellcheck disable=SC2154,SC2016
# bats file_tags=tool:netfault,tool:simtime,tier:rest,sanitized-long
# inputs: netfault simtime spacetime tests/fixtures/clocks tests/fixtures/nodes/echo.c

load netfault

setup() {
	export PATH="${FAULTLINE_BIN:-$BATS_TEST_DIRNAME/../../build/bin}:$PATH" LC_ALL=C
	python=$(python3 -I -c 'import sys; print(sys.executable)')
	cd "$BATS_TEST_TMPDIR" || return
	cp "$BATS_TEST_DIRNAME"/../fixtures/clocks/*.py .
}

# skew TIME FIELDS: adds a skew of n1 to the plan.
skew() {
	echo '{"at":"'"$1"'","type":"skew","node":"n1",'"$2"'}' >>plan
}

# hosts OPTION...: runs the plan.  The hosts' output is in $output.
hosts() {
	run -0 timeout 300 netfault --hosts --seed 1 --plan plan "$@" </dev/null
}

# waits MODE: prints the distinct results of each family of waits.
waits() {
	timeout 300 netfault "$1" --seed 1 --plan plan --until 60s -n "n1=exec $python -S waits.py" </dev/null 2>log
	sed -n 's/^n1: \([a-z]*\)-[a-z]*/\1/p' log | sort | uniq -c | awk '{ $1 = $1; print }'
}

@test "a step forwards ends absolute waits on the wall clock early, and no other wait" {
	skew 2s '"offset":"5s"'
	run -0 waits --hosts
	assert_output $'3 cancel:ECANCELED 2 7\n4 monotonic 10 15\n2 relative 10 15\n4 wall 5 10'
}

@test "a step beyond a deadline ends the wait immediately" {
	skew 2s '"offset":"1h"'
	run -0 waits --virtual
	assert_output $'3 cancel:ECANCELED 2 3602\n4 monotonic 10 3610\n2 relative 10 3610\n4 wall 2 3602'
}

@test "a step backwards extends absolute waits on the wall clock, and no other wait" {
	skew 2s '"offset":"-30s"'
	run -0 waits --hosts
	assert_output $'3 cancel:ECANCELED 2 -28\n4 monotonic 10 -20\n2 relative 10 -20\n4 wall 40 10'
}

@test "drift moves both clocks alike, and cancels no timer" {
	skew 2s '"drift":3'
	run -0 waits --hosts
	assert_output $'3 cancel 10 10\n4 monotonic 10 10\n2 relative 10 10\n4 wall 10 10'
}

@test "the end of a skew corrects the wall clock, and the monotonic clock keeps what it has gained" {
	skew 1s '"offset":"-100s","drift":2,"for":"2s"'
	hosts --until 7s -n 'n1=for i in 1 2 3 4; do
		sleep 1.9; echo $(($(date +%s) - 1700000000)) $(cut -d. -f1 /proc/uptime); done; sleep 99'
	assert_output $'n1: -99 1001\nn1: -97 1003\nn1: 3 1005\nn1: 5 1007'
}

@test "a host whose clock is set back keeps serving, also after a power failure, which keeps the skew" {
	skew 1s '"offset":"-1h"'
	echo '{"at":"3s","type":"crash","node":"n1","for":"1s"}' >>plan
	hosts -n 'n1=exec socat -U TCP-LISTEN:7,fork,reuseaddr "EXEC:date +%s"' \
		--client 'c1=for i in 1 2; do sleep 2.2; echo $(($(socat -u TCP:n1:7 -) - $(date +%s))); done'
	assert_equal "$(grep ^c1 <<<"$output")" $'c1: -3600\nc1: -3600'
}

@test "a file has the time that the wall clock showed at the write" {
	skew 1s '"offset":"-1m"'
	hosts --scratch --until 3s -n 'n1=echo >old; sleep 2; echo >new; stat -c %Y old new; sleep 99'
	assert_output $'n1: 1700000000\nn1: 1699999942'
}

@test "--nemesis all finds the duplicate of an id generator that trusts the wall clock" {
	local search=(timeout 300 netfault --virtual --workload unique-ids --nemesis all -n 3)
	run -1 "${search[@]}" --shrink 0s --seeds 1-10 -- "$python" -S "$PWD/ids.py" time </dev/null
	assert_line --index 0 --regexp '^seed ([0-9]+) fails: .*duplicate id'
	assert_output --partial skew
	run -1 bash -c "${lines[-1]}"
	assert_output --partial 'duplicate id'
	run -0 "${search[@]}" --seeds 1-4 -- "$python" -S "$PWD/ids.py" monotonic </dev/null
}

# lease SEEDS CLOCK MARGIN: the judge looks for overlapping leases.
lease() {
	timeout 300 netfault --hosts --seeds "$1" --shrink 0s --nemesis all --every 500ms \
		-n "n1=exec $python -S ./lease.py serve $2 $3" \
		--client "c1=exec $python -S ./lease.py hold" --client "c2=exec $python -S ./lease.py hold" \
		--judge "sort -n held | awk '\$1 < end { print \"overlap\"; exit 1 } { end = \$2 }'" </dev/null
}

# bats test_tags=long
@test "--nemesis all passes a lease server with the monotonic clock and a margin, and fails one with the wall clock" {
	run -1 lease 1-100 time 1.2
	assert_output --partial overlap
	read -r _ seed _ <<<"$output"
	run -0 lease "$seed-$((seed + 3))" monotonic 1.2
}
