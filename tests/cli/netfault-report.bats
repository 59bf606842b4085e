#!/usr/bin/env bats
# How netfault explains a failure: the rows below the verdict, the diagram, the logs per node and index.html.

# shellcheck disable=SC2154,SC2016,SC2030,SC2031       # run assigns stderr, and the nodes' shells expand their dollars
load netfault

fixtures=$BATS_TEST_DIRNAME/../fixtures

# store OPTION...: seven seconds of lin-kv on the store that $FORGET and $DIE control.
store() {
	netfault --virtual --workload lin-kv:time=7s "$@" -n 1 -- perl "$fixtures/nodes/forgets.pl" </dev/null
}

# faults PLAN_LINE... [-- OPTION...]: prints the row of faults of a node that dies at about one second.
faults() {
	: >plan
	while (($#)) && [ "$1" != -- ]; do
		echo "$1" >>plan
		shift
	done
	DIE=100 LAST=x store --seed 1 --keep /dev/null --plan plan "${@:2}" 2>/dev/null | sed -n 's/^  faults  *//p'
}

@test "a failure names its anomaly, clients, nodes, time and files, and the diagram shows that time" {
	FORGET=600 run -1 --separate-stderr store --seed 1 --keep run
	assert_regex "$stderr" '^netfault: lin-kv fails: not linearizable: (stale read|lost update): client [01] '
	assert_line --index 0 --regexp '^  failure       (stale read|lost update) at [56]\.[0-9]{3} s of virtual time$'
	at=$(jq .anomaly_ns run/results.json)
	assert_line --index 1 --regexp '^  involved      client [01] = c[12] on n0, history line [0-9]+, [0-9.]+ s: .* -> ok '
	[[ ${lines[2]} =~ history\ line\ ([0-9]+),.*\ -\>\ fail\ 20\ \(key\ does\ not\ exist\)\ at ]]
	run jq -s ".[${BASH_REMATCH[1]} - 1] as \$op | .[${BASH_REMATCH[1]}:] | map(select(.process == \$op.process))[0].time" run/history
	assert_output "$at"

	[[ $(grep '^<desc>' run/picture.svg) =~ \ ([0-9]+)[0-9.]*\ to\ ([0-9]+)[0-9.]*\ ms\ of\ virtual ]]
	((BASH_REMATCH[1] > 1000 && BASH_REMATCH[1] <= at / 1000000 && BASH_REMATCH[2] >= at / 1000000))
	grep -q "2\. $(jq -r .anomaly run/results.json)" run/picture.svg
	(($(xmllint --xpath 'ceiling(/*/@height)' run/picture.svg) <= 2400))
	assert_equal "$(grep -c 'src="data:image/svg+xml,' run/index.html)" 2
}

@test "a failure in real time is explained too, also if --trace names another file" {
	echo '{"at":"0s","type":"link","link":"client>n0","delay":"1ms"}' >plan
	DIE=20 LAST=gone run -1 netfault --workload lin-kv --plan plan --trace mine --keep run -n 1 -- perl "$fixtures/nodes/forgets.pl"
	assert_line --regexp '^  failure       .* at [0-9.]+ s of real time$'
	assert_line --regexp '^  faults        link client>n0 delay=1ms since 0\.[0-9]+ s$'
	[ -s run/picture.svg ]
}

@test "the verdict lists the faults in force, or else those that ended last" {
	local skew='{"at":"100ms","type":"skew","node":"n0","offset":"1s"'

	assert_equal "$(faults)" "none in force"
	assert_equal "$(faults "$skew}" '{"at":"200ms","type":"isolate","node":"n0"}' '{"at":"5s","type":"pause","node":"n0"}')" \
		"skew n0 offset=1s drift=1 since 0.100 s, isolate n0 since 0.200 s"
	assert_equal "$(faults "$skew"',"for":"100ms"}' '{"at":"200ms","type":"pause","node":"n0","for":"50ms"}')" \
		"none in force; the last ended at 0.250 s: pause n0 since 0.200 s"
	assert_equal "$(faults '{"at":"100ms","type":"pause","node":"n0","id":7}' '{"at":"150ms","type":"heal","id":7}')" \
		"none in force; the last ended at 0.150 s: pause n0 since 0.100 s"
	assert_equal "$(faults -- --loss 5% --link 'n0>seq-kv:delay=1ms')" "--loss 5% --link n0>seq-kv:delay=1ms; no other fault in force"
	assert_equal "$(faults -- --loss 5% --calm 300ms)" "none in force; --loss 5% ended at 0.300 s"
}

@test "the verdict quotes a dead node's error, not the end of its stack trace" {
	while read -r name error; do
		run -1 netfault --lockstep --workload echo --keep /dev/null -n 1 -- \
			sh -c 'echo "Error: handled earlier" >&2; seq 9 >&2; cat "$0" >&2; exit 1' "$fixtures/errors/$name.txt" </dev/null
		assert_equal "$name $(sed -n 's/^netfault: echo fails: .*; its stderr: //p' <<<"$output")" "$name $error"
	done <"$fixtures/errors/expected"
}

@test "an error is found before thousands of goroutines, and an old error is not quoted" {
	perl -e 'print "fatal error: concurrent map writes\n\n"; print "goroutine $_ [select]:\nmain.(*Node).run(0xc0)\n\t/n.go:3\n\n" for 1..3000' >go
	run -1 netfault --lockstep --workload echo --keep run -n 1 -- sh -c 'cat "$0" >&2; exit 2' go </dev/null
	assert_line --regexp '^netfault: echo fails: .*; its stderr: fatal error: concurrent map writes$'
	assert_line "  involved      node 'n0' ended with status 2; see node-logs/n0.log"
	run -1 netfault --lockstep --workload echo --keep run -n 1 -- sh -c '{ echo "KeyError: 1"; seq 9; printf "no disk"; } >&2' </dev/null
	assert_line --regexp '; its stderr: no disk$'
}

@test "each node has a log with the virtual time, apart from its own files" {
	DIE=100 LAST=gone run -1 netfault --virtual --seed 1 --workload lin-kv --keep run -n 2 -- \
		sh -c 'echo own >{id}.log; [ {id} = n0 ] || exec 2>/dev/null; DIE=$([ {id} = n0 ] && echo 100 || echo 0) exec perl "$0"' \
		"$fixtures/nodes/forgets.pl" </dev/null
	assert_equal "$(cat run/n0.log)" own
	[ -f run/node-logs/n1.log ] && [ ! -s run/node-logs/n1.log ]
	assert_regex "$(tail -n 1 run/node-logs/n0.log)" '^   [12]\.[0-9]{6} gone$'
	assert_equal "$(wc -l <run/node-logs/n0.log)" 101
}

@test "the command in index.html reproduces the run, also under --seeds" {
	command_of() {
		python3 -c 'import html, re, sys
print(html.unescape(re.search("<pre id=.command.>(.*?)</pre>", open(sys.argv[1]).read(), re.S)[1]))' "$1/index.html"
	}
	export FORGET=50
	run -1 netfault --virtual --workload lin-kv:time=1s --keep one -n 1 -- perl "$fixtures/nodes/forgets.pl" $'it\'s <a> &amp;\n\t$x' </dev/null
	run -1 bash -c "$(command_of one)"
	cmp one/trace lin-kv/trace

	run -1 --separate-stderr netfault --lockstep --workload lin-kv:time=3s --seeds 1-20 --shrink 2s --nemesis crash-all --every 300ms \
		--keep 'two words' -n 1 -- raft-node --volatile </dev/null
	assert_line --regexp '^  faults        .*crash n0 since'
	assert_line --regexp '^  report        two words/index.html; beside it: why.svg, picture.svg, '
	assert_equal "  $(command_of 'two words')" "${lines[-1]}"
}

@test "a failing seed without a workload has the same report" {
	run -1 --separate-stderr netfault --lockstep --seeds 1-20 --shrink 0s --keep found --nemesis crash-all --every 300ms --until 3s \
		--delay 1ms -n 1 --client 'c1=kvload -s - --keys 2 --think 10ms --timeout 1s --time 2s --history history' \
		--judge 'lincheck history' -- raft-node --volatile </dev/null
	assert_line --regexp '^  failure       [a-z -]+ at [0-9.]+ s of virtual time$'
	assert_line --regexp '^  involved      client [0-9]+, history line [0-9]+, '
	assert_line "  report        found/index.html; beside it: why.svg, picture.svg, history, trace, log, node-logs/"
	ls found/node-logs/n1.log

	run -1 --separate-stderr netfault --virtual --seeds 1 --shrink 0s --keep dead --until 5s \
		-n "a=sleep 2; cat '$fixtures/errors/go-panic.txt' >&2; exit 2" -n 'b=sleep 3; echo later >&2; exec cat 3>&1 >/dev/null' </dev/null
	assert_line --index 0 "seed 1 fails: a: panic: runtime error: index out of range [3] with length 0; node 'a' ended with status 2"
	assert_line --regexp '^  failure       detected at 2\.[0-9]{3} s of virtual time$'
}

@test "a passing run's page is not green if its judge fails" {
	run -1 store --seed 1 --keep run --judge false
	grep -q "<h1 class='failed'>.*the judge ended with status 1" run/index.html
}

@test "a vacuous pass has a warning below its verdict and in results.json" {
	run -0 netfault --virtual --seed 1 --workload txn-rw-register:time=2s,level=read-uncommitted --keep run -n 1 -- \
		perl -ne '$| = 1; my ($src, $id) = /"src":"(\w+)".*"msg_id":(\d+)/ or next; my ($type, $rest) = /"type":"(\w+)"(?:.*(,"txn":\[.*\]))?/;
			print qq({"src":"n0","dest":"$src","body":{"type":"${type}_ok","in_reply_to":$id$rest}}\n)' </dev/null
	assert_line --index 1 --regexp '^  warning       .'
	assert_equal "$(jq -r '.warnings[0]' run/results.json)" "${lines[1]:16}"
}

@test "an operation names the fault at its start if that fault ended before the failure" {
	echo '{"at":"0s","type":"isolate","node":"n0","for":"600ms"}' >plan
	echo '{"at":"600ms","type":"crash","node":"n0","for":"1ms"}' >>plan
	run -1 store --seed 1 --keep /dev/null --plan plan
	assert_line --regexp '^  involved      .*; fault at its start: isolate n0 since 0\.000 s$'
	assert_line '  faults        none in force; the last ended at 0.601 s: crash n0 since 0.600 s'
}
