#!/usr/bin/env bats
# How netfault explains a failure: the rows below the verdict, the diagram, the logs per node and index.html.
# bats file_tags=tool:netfault,tier:rest,sanitized-only
# inputs: kvload lincheck netfault raft-node simtime spacetime tests/fixtures/errors tests/fixtures/nodes/echo.c
# inputs: tests/fixtures/nodes/forgets.pl tests/fixtures/nodes/late.pl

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

# command_of DIRECTORY: prints the command in index.html.
command_of() {
	perl -0ne 'my ($c) = /<pre id=.command.>(.*?)<\/pre>/s; my %text = (lt => "<", gt => ">", amp => "&");
		print $c =~ s/&(lt|gt|amp);/$text{$1}/gr' "$1/index.html"
}

# callouts DIRECTORY: prints the labels of the marked operations in picture.svg.
callouts() {
	sed -n "s/^<text class='callout'[^>]*>\(.*\)<\/text>/\1/p" "$1/picture.svg"
}

@test "a failure names its anomaly, clients, nodes, time and files, and the diagram shows that time" {
	FORGET=600 run -1 --separate-stderr store --seed 1 --keep run
	assert_regex "$stderr" '^netfault: lin-kv fails: not linearizable: (stale read|lost update): client [12] '
	assert_line --index 0 --regexp '^  failure       (stale read|lost update) at [56]\.[0-9]{3} s of virtual time$'
	at=$(jq .anomaly_ns run/results.json)
	assert_line --index 1 --regexp '^  involved      client [12] = c[12] on n0, history lines [0-9]+-[0-9]+, [0-9.]+ s: .* -> ok '
	[[ ${lines[2]} =~ history\ lines\ ([0-9]+)-.*\ -\>\ fail\ 20\ \(key\ does\ not\ exist\)\ at ]]
	run jq -s ".[${BASH_REMATCH[1]} - 1] as \$op | .[${BASH_REMATCH[1]}:] | map(select(.process == \$op.process))[0].time" run/history
	assert_output "$at"

	[[ $(grep '^<desc>' run/picture.svg) =~ \ ([0-9]+)[0-9.]*\ to\ ([0-9]+)[0-9.]*\ ms\ of\ virtual ]]
	((BASH_REMATCH[1] > 1000 && BASH_REMATCH[1] <= at / 1000000 && BASH_REMATCH[2] >= at / 1000000))
	grep -q "2\. $(jq -r .anomaly run/results.json)" run/picture.svg
	(($(xmllint --xpath 'ceiling(/*/@height)' run/picture.svg) <= 2400))
	assert_equal "$(grep -c 'src="data:image/svg+xml,' run/index.html)" 2
	grep -q "href='player.html#t=${at}ns'" run/index.html
	grep -q '"error 20"' run/player.html
}

# bats test_tags=long
@test "the player of a long failed run has the seconds before the failure" {
	run -1 netfault --lockstep --scratch --seed 1 --until 10m --keep run --judge false -n 5 -- raft-node --quiet </dev/null
	refute_output --partial spacetime
	grep -q "href='player.html#t=600000000000ns'" run/index.html
	assert_equal "$(grep '^{"settings"' run/player.html | jq -c '[.steps[0, -1][0] / 1e9]')" '[595,600]'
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
	assert_line --regexp '^  involved      client [0-9]+, history lines [0-9]+-[0-9]+, '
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

@test "a stale read is dated and labelled at the read, although the write that it returns completes later" {
	echo '{"at":"0s","type":"link","link":"n0>client","delay":"1ms","for":"3s"}' >plan
	run -1 --separate-stderr netfault --virtual --seed 1 --workload lin-kv:time=2s,keys=1,clients=4 --plan plan --keep run -n 1 -- \
		perl "$fixtures/nodes/late.pl" </dev/null
	[[ $stderr =~ stale\ read:\ client\ ([0-9])\ read\ ([0-9]+)\ .*lines\ [0-9]+-([0-9]+)\) ]]
	client=${BASH_REMATCH[1]} value=${BASH_REMATCH[2]} last=${BASH_REMATCH[3]}
	assert_equal "$(sed -n "${last}p" run/history | jq -c '[.type, .f, .value, .time]')" \
		"[\"ok\",\"read\",$value,$(jq .anomaly_ns run/results.json)]"
	[[ ${lines[1]} =~ history\ lines\ [0-9]+-([0-9]+),.*write\ key\ 0\ value\ $value\ -\>\ ok\ at ]]
	((BASH_REMATCH[1] > last))
	assert_line --regexp "^ {16}client $client = .* history lines [0-9]+-$last, "
	assert_regex "$(callouts run | head -n 1)" "^1\\. client [0-9]: write 0 $value → ok$"
	assert_regex "$(callouts run | tail -n 1)" "^[0-9]\\. stale read, client $client: read 0 → $value$"
}

@test "the diagram gives the values of a workload without keys, and names the anomaly at the read" {
	run -1 netfault --virtual --seed 1 --workload broadcast:time=100ms,rest=1s --keep run -n 1 -- \
		perl -ne '$| = 1; my ($src, $id) = /"src":"(\w+)".*"msg_id":(\d+)/ or next; my ($type) = /"type":"(\w+)"/;
			my $rest = $type eq "read" ? q(,"messages":[]) : "";
			print qq({"src":"n0","dest":"$src","body":{"type":"${type}_ok","in_reply_to":$id$rest}}\n)' </dev/null
	assert_regex "$(callouts run | paste -sd ';')" '^1\. client [12]: broadcast [0-9]+ → ok;2\. lost message, client 1: read → \[\]$'
}

@test "a failing seed says only once that it fails" {
	FORGET=20 run -1 --separate-stderr store --seeds 1 --shrink 0s --keep run
	assert_line --index 0 --regexp '^seed 1 fails: lin-kv: not linearizable: '
}

@test "the rows cut times to milliseconds, as the other messages do" {
	assert_equal "$(faults '{"at":"16900us","type":"isolate","node":"n0"}' '{"at":"0.29s","type":"isolate","node":"n0"}')" \
		"isolate n0 since 0.016 s, isolate n0 since 0.290 s"
}

# bats test_tags=long
@test "the command in index.html reproduces faults from stdin, from --plan -, from a pipe and from a descriptor" {
	local pause='{"at":"200ms","type":"pause","node":"n0","for":"100ms"}' how
	local request='{"at":200000000,"src":"me","dest":"net","body":{"type":"pause","msg_id":1,"node":"n0","for":"100ms"}}'
	local options='--virtual --seed 1 --workload lin-kv:time=1s --keep run --link n0\>client:delay=1ms'

	echo "$pause" >pause
	for how in "<<<'$request'" "--plan - <<<'$pause'" "--plan <(echo '$pause') </dev/null" \
		'--plan /dev/fd/7 7<pause </dev/null' '--replay - <old.trace' '--replay /dev/fd/7 7<old.trace </dev/null'; do
		[[ $how != --replay* ]] || options='--virtual --workload lin-kv:time=1s --keep run'
		rm -rf run lin-kv
		run -0 bash -c "netfault $options $how -n 1 -- perl '$fixtures/nodes/forgets.pl'"
		run -0 bash -c "$(command_of run)" </dev/null
		grep -q '"type":"pause"' lin-kv/trace
		cmp <(sed 1d run/trace) <(sed 1d lin-kv/trace)
		cp run/trace old.trace
	done
}

@test "a node that never replies to init has its own error quoted, and its log named" {
	run -1 netfault --virtual --seed 1 --workload lin-kv --keep run -n 3 -- \
		sh -c 'echo "Error: I am {id}" >&2; [ {id} != n1 ] || exec sleep 99; exec perl "$0"' "$fixtures/nodes/forgets.pl" </dev/null
	assert_line --regexp '^netfault: lin-kv fails: n1 has not answered its init; its stderr: Error: I am n1$'
	assert_line '  involved      n1; see node-logs/n1.log'
	grep -q '>init<' run/picture.svg
}

@test "the error of a client is not attributed to a node's wrong reply" {
	run -1 netfault --virtual --seed 1 --workload echo:time=1s --keep run --client 'other=echo "Error: mine" >&2; exit 1' -n 1 -- \
		perl "$fixtures/nodes/forgets.pl" </dev/null
	assert_line --regexp '^netfault: echo fails: '
	refute_output --partial 'its stderr'
}

@test "the chart shades faults after a calm, and not the end of the nodes in real time" {
	printf '{"at":%s00000000,"src":"me","dest":"net","body":{"msg_id":1,"type":%s}}\n' 1 '"calm"' 2 '"crash","node":"n0","for":"1ms"' >in
	run netfault --virtual --seed 1 --workload lin-kv:time=1s --keep calm -n 1 -- perl "$fixtures/nodes/forgets.pl" <in
	grep -q '<title>crash n0, 0.200 s to 0.201 s</title>' calm/index.html

	run -1 netfault --workload echo:ops=3 --keep real -n 2 -- perl "$fixtures/nodes/forgets.pl" </dev/null
	assert_line '  faults        none in force'
	run -1 netfault --workload echo --keep dead -n 2 -- sh -c '[ {id} = n0 ] || exit 1; exec sleep 99' </dev/null
	grep -q '"node":"n0","signal":15,"asked":true' dead/trace
	refute grep -q 'crash n0' dead/index.html
	run -0 netfault --workload lin-kv:ops=40 --keep ends -n 1 -- sh -c 'perl "$0"; exec sleep 99' "$fixtures/nodes/forgets.pl" </dev/null
	refute grep -q "<rect class='fault" ends/index.html
}

# parts DIRECTORY: prints the parts of index.html in their order.
parts() {
	grep -oE "<h1|id='(causes|rows|command|chart)'|<img alt='[^']*'" "$1/index.html" | sed "s/^<h1/verdict/; s/.*='//; s/'//" | paste -s -d ,
}

# legend DIRECTORY: prints the text of the chart's legend.
legend() {
	sed -n "/id='legend'/{s/<[^>]*>//g; s/^ //; s/  */ /g; p}" "$1/index.html"
}

@test "index.html starts with the verdict, the faults and a diagram of the failure" {
	echo '{"at":"200ms","type":"pause","node":"n0","for":"100ms"}' >plan
	FORGET=100 run -1 store --seeds 1-1 --shrink 0s --plan plan --keep found
	assert_equal "$(parts found)" 'verdict,causes,The contradiction,rows,command,chart,Messages around the failure'
	grep -q "id='causes'>  faults .*pause n0" found/index.html
	assert_equal "$(grep -c '  faults  ' found/index.html)" 1

	DIE=100 LAST=x run -1 store --seed 1 --keep dead
	assert_regex "$(parts dead)" '^verdict,causes,The failure,rows,command,'
	sed -i s/n0/n1/ plan
	run -1 netfault --lockstep --seed 1 --plan plan --until 1s --keep judged --judge false -n 1 -- raft-node --quiet </dev/null
	assert_regex "$(parts judged)" '^verdict,causes,The last fault,rows,command,'
}

@test "the legends in index.html name only what the run has" {
	echo '{"at":"200ms","type":"pause","node":"n0","for":"100ms"}' >plan
	FORGET=100 run -1 store --seed 1 --plan plan --keep paused
	assert_equal "$(legend paused)" 'served median p99 paused Point at a shaded area to see its fault. The dotted line marks the failure.'
	run -0 store --seed 1 --keep calm
	assert_equal "$(legend calm)" 'served median p99 '

	DIE=100 LAST=x run -1 store --seed 1 --keep dead
	grep -q '>crash or exit<' dead/picture.svg
	refute grep -q 'restart<' dead/picture.svg
}

@test "without a trace, the chart spans the history" {
	run -0 netfault --workload lin-kv:ops=20 --trace /dev/null --keep run -n 1 -- perl "$fixtures/nodes/forgets.pl" </dev/null
	last_tick=$(sed -n "s/.*text-anchor='middle'>\([0-9.]*\) s<.*/\1/p" run/index.html | tail -n 1)
	run -0 jq -se --argjson tick "$last_tick" '(map(.time) | max / 1e9) as $last | $tick > $last / 2' run/history
}

@test "the row of faults names the crash that lost the data, although other faults followed" {
	printf '%s\n' '{"at":"300ms","type":"crash","node":"*"}' '{"at":"300ms","type":"restart","node":"*"}' \
		'{"at":"300ms","type":"link","link":"n0>n1","delay":"1ms"}' >plan
	run -1 netfault --lockstep --seed 1 --plan plan --workload lin-kv:time=2s --keep run -n 3 \
		-- raft-node --quiet --volatile </dev/null
	assert_line '  faults        link n0>n1 delay=1ms since 0.300 s; earlier: crash n0,n1,n2 at 0.300 s'
	grep -q 'earlier: crash n0,n1,n2 at 0.300 s' run/index.html
	grep -q "<path class='crash'" run/index.html
}

@test "of many crashes, the row of faults keeps the power failure that lost a file" {
	printf '%s\n' '{"at":"100ms","type":"kill","node":"n1"}' '{"at":"200ms","type":"crash","node":"n1","for":"1ms"}' >plan
	printf '{"at":"%ss","type":"crash","node":"n2","for":"1ms"}\n' {1..9} >>plan
	run -1 netfault --hosts --seeds 1-20 --shrink 0s --plan plan --lose-unsynced --until 10s --judge 'test -s data' \
		-n 'n1=[ "$(date +%N)" -gt 150000000 ] || date >data; exec sleep 99' -n 'n2=sleep 99'
	assert_line --regexp '^  faults .*; earlier: crash n1 at 0.200 s, crash n2 at .*, and 4 more$'
}

@test "--seed with --keep writes a page, whose command reproduces the run" {
	echo '{"at":"100ms","type":"crash","node":"n1","for":"1ms"}' >plan
	echo '{"src":"c1","dest":"n1","body":{"type":"write","msg_id":1,"key":"k","value":1}}' >requests
	run -1 netfault --lockstep --seed 4 --plan <(cat plan) --until 1s -n 1 --judge 'echo wrong sum; false' --keep run \
		-- raft-node --quiet --volatile <requests
	grep -q "<h1 class='failed'>seed 4 fails: wrong sum; the judge ended with status 1" run/index.html
	grep -q 'crash n1 since 0.100 s' run/index.html
	[ -s run/picture.svg ]
	cmp requests run/input
	grep -q "id='command'>netfault --seed 4 .* --plan run/plan.1 .* &lt; run/input" run/index.html
	run -0 netfault --hosts --seed 5 --until 1s --keep run -n 'n1=sleep 9'
	grep -q "<h1 class='passed'>seed 5 passes" run/index.html
}

@test "the report of --seed with --keep replaces no file of the run" {
	echo '{"src":"c1","dest":"n1","body":{"type":"write","msg_id":1,"key":"k","value":1}}' >requests
	run -0 --separate-stderr netfault --lockstep --seed 1 --plan <(echo '{"at":"1s","type":"calm"}') -n 1 --keep run \
		--judge 'mkdir plan.1; for name in index.html picture.svg input; do echo mine >$name; done' \
		-- raft-node --quiet <requests
	assert_equal "$stderr" ''
	assert_equal "$(cat run/{index.html,picture.svg,input} | paste -s -d ,)" mine,mine,mine
	grep -q -- '--plan run/netfault-plan.1 .* &lt; run/netfault-input' run/netfault-index.html
	grep -q "<img alt='The first messages'.*svg" run/netfault-index.html
	cmp requests run/netfault-input
}

@test "a failing search with --keep /dev/null exits with status 1, and prints no warning" {
	for shrink in 0s 1m; do
		DIE=5 LAST=x run -1 --separate-stderr store --seeds 1 --shrink $shrink --keep /dev/null
		assert_line --index 0 --partial 'seed 1 fails: n0: x'
		assert_equal "$stderr" ''
	done
}

@test "the involved rows shorten a list only between whole elements" {
	local list
	list=$(seq -s , 100001 100030)
	printf '{"process":%s,"time":1,"type":"%s","f":"%s","key":"k","value":%s}\n' \
		1 invoke write 1 1 ok write 1 2 invoke read null 2 ok read "[77,$list]" >register
	printf '{"process":%s,"time":1,"type":"%s","f":"txn","value":[["r","k",%s]]}\n' \
		1 invoke null 1 ok '["first","second","100001,100002,100003,100004"]' >transactions
	for history in register transactions; do
		run -1 netfault --hosts --seeds 1 --shrink 0s -n 'n1=sleep 9' --client "c1=echo '$(<$history)' >history" \
			--judge 'lincheck history'
		grep involved -A 1 <<<"$output" >>rows
	done
	grep -F 'ok [77,100001,' rows | grep -F ',100013,... at'
	grep -F 'r k ["first","second","100001,100002,100003,100004"]' rows
}
