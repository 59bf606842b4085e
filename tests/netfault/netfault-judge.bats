#!/usr/bin/env bats
# netfault --judge: how its programs are found, the options that go with it, and the command that a report prints.
# shellcheck disable=SC2016,SC2154
# bats file_tags=tool:netfault,tool:simtime,tier:rest,sanitized-long
# inputs: lincheck netfault raft-node simtime spacetime tests/fixtures/nodes/echo.c

load netfault

setup() {
	bin=$(cd "${FAULTLINE_BIN:-$BATS_TEST_DIRNAME/../../build/bin}" && pwd)
	export PATH="$bin:$PATH" LC_ALL=C
	mkdir "$BATS_TEST_TMPDIR/it's here" && cd "$BATS_TEST_TMPDIR/it's here" || return
	printf '#!/bin/sh\necho checked "$@"; test -s result\n' >check
	chmod +x check
	hosts=(netfault --hosts -n 'n1=exec sleep 99' --client 'c1=sleep 2; echo 1 >result')
}

teardown() {
	[ -z "${pid:-}" ] || { kill "$pid"; wait "$pid"; } 2>/dev/null || true
}

@test "the judge finds the caller's programs and scripts by relative paths" {
	mkdir sub
	cp check sub/check && cp check 'my check' && cp check ../above && cat check >plain.sh
	for judge in ./check './check a b' 'true | ./check | grep -q checked' 'test -e trace && sub/check' \
		"'./my check'" ../above 'sh plain.sh'; do
		run -0 "${hosts[@]}" --seed 1 --judge "$judge"
	done
	run -0 "${hosts[@]}" --seeds 1-2 --keep kept --judge ./check
	for mode in --lockstep --virtual; do
		run -1 netfault "$mode" --seed 1 --until 1s --judge './check it' -n 1 -- raft-node --quiet </dev/null
		assert_line "checked it"
	done
}

@test "the judge neither reads a stale result nor writes a file of the caller" {
	echo stale >result
	run -1 netfault --hosts --seed 1 --until 1s -n 'n1=exec sleep 99' --judge 'test -s ./result'
	run -0 "${hosts[@]}" --seed 1 --judge 'echo new > ./check'
	grep -q checked check
}

@test "a pattern or a text that names a script of the caller is not rewritten" {
	touch server.py
	local logging=("${hosts[@]}" --client 'c2=echo "error in server.py" >log' --seed 1)
	run -1 "${logging[@]}" --judge '! grep -q server.py log'
	run -0 "${logging[@]}" --judge 'grep -Eq "x|in server.py" log && echo ./check "$(./check 1)" && sh -c "echo; ./check 2"'
	assert_output $'./check checked 1\n\nchecked 2'
}

@test "a judge that cannot run is status 2 in each mode, and not a failing seed" {
	printf '#!/no/such/shell\n' >orphan && chmod +x orphan
	cat check >locked
	for judge in ./missing './missing | grep -q ok' ./orphan ./locked 'sh missing.sh'; do
		for seed in --seed --seeds; do
			run -2 netfault --lockstep "$seed" 1 --until 1s --judge "$judge" -n 1 -- raft-node --quiet </dev/null
			assert_line --partial "cannot run --judge '$judge': "
			refute_output --partial " fails"
		done
	done
}

@test "a judge with a syntax error, a wrong option or a missing part is status 2" {
	printf '#!/bin/sh\nno-such-tool | grep -q ok\n' >inner && chmod +x inner
	echo 'def (' >broken.py
	for judge in 'if true' ./inner 'lincheck --model none history' 'bash missing.sh | grep -q ok' 'jq -f missing.jq' \
		'timeout 60 ./missing | grep -q ok' '/usr/bin/python3 -S broken.py' '/usr/bin/python3 -S -m missing'; do
		run -2 "${hosts[@]}" --seeds 1 --judge "$judge"
		assert_line --partial "cannot run --judge '$judge': "
	done
	for judge in 'exit 2' 'exit 4' 'cat missing' 'echo key: 3: value: not found; false' \
		'/usr/bin/python3 -S -c "eval(\"(\")"'; do
		run -1 "${hosts[@]}" --seed 1 --judge "$judge"
	done
}

@test "a lincheck that reaches no verdict is status 4, and not a failing seed" {
	printf '#!/bin/sh\necho "unknown: time ran out"; exit 4\n' >lincheck && chmod +x lincheck
	run -4 "${hosts[@]}" --seeds 1 --judge './lincheck history'
	assert_output "netfault: seed 1: the judge has reached no verdict: unknown: time ran out"
}

@test "a judge's background process does not hold the run" {
	run -0 timeout 60 "${hosts[@]}" --seed 1 --judge "sleep 99 & echo \$! >'$BATS_TEST_TMPDIR/pid'; echo judged" 3>&-
	kill "$(cat "$BATS_TEST_TMPDIR/pid")"
	assert_output judged
}

@test "--twice works with --judge, --keep and --seeds" {
	run -0 "${hosts[@]}" --seed 1 --twice --judge './check && test -s trace -a -e output' --keep kept
	assert_output checked
	assert_equal "$(cd kept && echo ./*)" "./index.html ./node-logs ./output ./picture.svg ./result ./trace"
	run -1 "${hosts[@]}" --seed 1 --twice --judge false
	run -0 "${hosts[@]}" --seeds 1-2 --twice --judge ./check
}

@test "a search with --twice reports runs that differ, and keeps both traces" {
	local counter=$BATS_TEST_TMPDIR/count
	run -1 netfault --virtual --seeds 1 --shrink 0s --twice --until 9s --restart --judge true --keep kept \
		-n "n1=echo >>'$counter'; sleep 1.\$(wc -l <'$counter')" </dev/null
	assert_line --regexp "^seed 1 fails: the two runs differ from line"
	assert_regex "${lines[-1]}" " --twice "
	run -1 cmp -s kept/trace kept/trace.2
}

@test "--stop works with --judge, --keep and --twice, and does not judge the stopped run" {
	"${hosts[@]}" --seed 1 --until 1s --stop --twice --judge ./check --keep kept 2>log 3>&- &
	pid=$!
	eventually grep -q "^c1: .* gdb -p" log
	kill "$pid"
	wait "$pid" || true
	pid=
	grep -qx "netfault: --twice has no effect with --stop" log
	run -1 grep checked log
	[ -s kept/trace ]
}

@test "--stop warns if a search or the end of the run leaves it without effect" {
	run -0 "${hosts[@]}" --seed 1 --until 9s --stop --judge ./check
	assert_line --regexp "^netfault: --stop has had no effect, because the run ended at 2[0-9]*m?s"
	assert_line checked
	run -0 netfault --hosts -n 'n1=exec sleep 99' --seeds 1-2 --until 1s --stop --judge true
	assert_line --partial "netfault: --stop has no effect with --seeds"
}

@test "the printed command is one line that passes every byte on, in dash and in bash" {
	local words=("$(printf %b "$(printf '\\0%03o' {1..255})")" $'-a\n\tb\n\n' $'\n' "é'\$x !! %s \\n" '')
	local save='printf "%s\0" "$@" >"$FAULTLINE_HOME/got"'$'\nexit 7'
	printf '%s\0' "${words[@]}" >expected
	run -1 netfault --virtual --seeds 1 --shrink 0s --until 1s -n 1 -- sh -c "$save" sh "${words[@]}" </dev/null
	local command=${lines[-1]}
	refute_regex "$command" '[[:cntrl:]]'
	for shell in sh bash; do
		rm got
		run -1 "$shell" -c "$command"
		cmp expected got
	done
}

@test "a run that is not repeatable is marked beside its command, also for a workload" {
	local lease='import fcntl, os; fcntl.fcntl(os.open("f", os.O_CREAT), fcntl.F_SETLEASE, fcntl.F_RDLCK)'
	local node=(-n 1 -- sh -c '/usr/bin/python3 -S -c "$0" 2>/dev/null; exit 3' "$lease")
	local warning="warning +this run is not repeatable, .*: node 'n[01]': it takes a lease"
	run -1 netfault --hosts --seeds 1 --shrink 0s --until 9s --keep found "${node[@]}"
	assert_regex "${lines[-2]}" "$warning"
	grep -A 1 "^<h2>Command to reproduce" found/index.html | grep -q "not repeatable"
	for seed in --seed --seeds; do
		run -1 --separate-stderr netfault --virtual "$seed" 1 --workload echo --keep "kept$seed" "${node[@]}" </dev/null
		assert_equal "$(grep -cE "$warning" <<<"$output")" 1
		grep -q "not repeatable" "kept$seed/index.html"
	done
}

@test "a node cannot fake the warning that a run is not repeatable" {
	run -1 netfault --hosts --seeds 1 --shrink 0s --until 1s --judge 'echo wrong; false' --keep found \
		-n 'n1=echo "simtime: this run is not repeatable: it says so"; env >env; exec sleep 99'
	refute_line --regexp "^  warning"
	run -1 grep NOTICE found/env
}
