#!/usr/bin/env bats
# netfault --workload as a command: its verdict, its figures, its folder, and how it ends.
# bats file_tags=tool:netfault,tier:rest,sanitized-long
# inputs: lincheck netfault raft-node simtime spacetime tests/fixtures/nodes/echo.c

# shellcheck disable=SC2154,SC2016,SC2030,SC2031       # run assigns stderr, and perl has dollars of its own
load netfault

# A node that tells the others at once, and never again: it needs a partition to lose something.
tells='
	sub say_to { print qq({"src":"$me","dest":"$_[0]","body":{$_[1]}}\n) }
	$| = 1;
	while (<STDIN>) {
		my ($src) = /"src":"([^"]+)"/;
		my ($type) = /"type":"(\w+)"/;
		my ($id) = /"msg_id":(\d+)/;
		($me) = /"node_id":"(\w+)"/ and @others = grep { $_ ne $me } /"(n\d)"[],]/g if $type eq "init";
		die "too much\n" if $ENV{MOST} && keys %seen > $ENV{MOST} && $me eq "n1";
		warn "busy\n" if $type eq "broadcast" && delete $ENV{BUSY};
		$seen{$1} = 1 if /"message":(\d+)/;
		if ($type eq "broadcast") { say_to($_, qq("type":"tell","message":$1)) for @others }
		my $messages = join ",", keys %seen;
		say_to($src, qq("type":"${type}_ok","in_reply_to":$id,"messages":[$messages])) if $id;
	}'

# ask WORKLOAD OPTION...: three Raft nodes in virtual time.
ask() {
	netfault --lockstep --seed 1 --delay 1ms --workload "$@" -n 3 -- raft-node </dev/null
}

# member NAME: of the results that are kept.
member() {
	python3 -c 'import json, sys; print(json.dumps(json.load(open(sys.argv[1]))[sys.argv[2]]))' "$@"
}

@test "a workload ends with a verdict, its figures, and a folder that has all of it" {
	run --separate-stderr ask lin-kv:time=1s
	assert_success
	assert_line --index 0 --regexp '^lin-kv: linearizable: (12[0-9]|130) operations on [0-9]+ keys$'
	assert_line --index 1 --regexp '^  operations    100: [0-9]+ succeeded, [0-9]+ failed, 0 with an unknown outcome$'
	assert_line --index 3 --regexp '^  latency       median [0-9.]+ms, p99 [0-9.]+ms, max [0-9.]+ms$'
	assert_line --index 4 --regexp '^  messages      [0-9.]+ per operation, between nodes$'
	assert_line --index 5 --regexp '^  coverage      1[23][0-9] operations succeeded: .*; no gaps$'
	assert_line --index 6 '  report        lin-kv/index.html; beside it: picture.svg, results.json, history, trace, log, node-logs/'
	assert_equal "$(member lin-kv/results.json valid)" true
	assert_equal "$(member lin-kv/results.json ops)" 100
	xmllint --noout lin-kv/picture.svg
	lincheck lin-kv/history
}

@test "a second run has a folder of its own, and --keep names one or none" {
	ask lin-kv:ops=5 && ask lin-kv:ops=5 && ask lin-kv:ops=5 --keep there && ask lin-kv:ops=5 --keep /dev/null
	run ls
	assert_output "lin-kv
lin-kv.2
node
there"
}

@test "in real time nodes run in the folder, where nobody has left anything" {
	for folder in lin-kv lin-kv.2; do
		run --separate-stderr netfault --workload lin-kv:time=300ms -n 3 -- raft-node
		assert_success
		assert_equal "$stderr" ""
		[ -s "$folder/n0.raft" ]
	done
	run netfault --workload lin-kv:time=300ms --keep lin-kv -n 3 -- raft-node
	assert_failure 2
	assert_output "netfault: 'lin-kv' is not empty"
	run --separate-stderr netfault --workload lin-kv:time=300ms --keep /dev/null -n 3 -- raft-node
	assert_success
	assert_line --regexp '^  messages      [1-9]'
	run ls -d lin-kv* n*
	assert_output "lin-kv
lin-kv.2
node"
}

# Here and below, --queue=64M is the default: it stands for real time.
@test "a workload that is interrupted has figures and a folder all the same" {
	for time in --virtual --queue=64M; do
		BUSY=1 netfault "$time" --workload broadcast:time=1h --keep "x$time" -n 2 -- perl -e "$tells" >out 2>err &
		pids+=($!)
		eventually [ -s "x$time/log" ]
		kill -TERM $!
		wait $! || status=$?
		assert_equal "$status" 143
		run cat err out
		assert_line --partial "netfault: broadcast fails: "
		assert_line --partial "/index.html; beside it: results.json, history, trace, log, node-logs/"
	done
}

@test "who dies has his last words on the terminal, and all of them in the log" {
	export MOST=20
	for time in --virtual --queue=64M; do
		run --separate-stderr netfault "$time" --workload broadcast:time=1s,rest=100ms,timeout=100ms --keep "x$time" -n 2 -- perl -e "$tells"
		assert_failure 1
		assert_regex "$stderr" $'n1: too much\nnetfault: node \'n1\' ended with status '
		assert_regex "$stderr" $'\nnetfault: broadcast fails: n1 ended by itself; its stderr: too much$'
		grep -x "n1: too much" "x$time/log"
	done
}

@test "how a node ends once all is over does not matter, and who reads one line only has the whole folder" {
	for time in --virtual --queue=64M; do
		netfault "$time" --workload broadcast:ops=20,rest=100ms --keep "x$time" -n 1 -- perl -e '$SIG{TERM} = sub { exit 3 };'"$tells" 2>err |
			head -c 9 >out || true
		assert_equal "$(cat out)" broadcast
		run ! grep -e fails -e stdout err
		assert_equal "$(member "x$time/results.json" valid)" true
	done
}

@test "TAB knows all workloads" {
	run netfault --workload ''
	local known=${lines[0]##*: there are }
	known=${known// and/}
	assert_equal "$(netfault --complete bash 'netfault --workload ' '' | xargs)" "${known//,/}"
}

@test "limits that are passed are named, and make the verdict no" {
	run --separate-stderr ask lin-kv:time=1s,timeout=4100us,messages=2,median=1ms,availability=100%
	assert_failure 1
	assert_regex "$stderr" 'lin-kv is outside its limits: [0-9.]+ messages per operation instead of 2, median 4.0.ms instead of 1.00ms, availability [0-9.]+% instead of 100%'
	assert_equal "$(member lin-kv/results.json valid)" false
}

@test "what cannot begin leaves no folder behind" {
	for time in --lockstep --queue=64M; do
		run netfault "$time" --workload echo -n 1 -- ./nosuch
		assert_failure 2
		assert_line --partial "cannot start node 'n0': './nosuch': No such file or directory"
		run netfault "$time" --workload echo --keep /dev/null -n 1 -- ./nosuch
		assert_failure 2
	done
	run netfault --workload echo -n n1=./node
	assert_failure 2
	assert_line "netfault: --workload echo: there are no nodes to test: give -n COUNT -- COMMAND"
	run netfault --workload echo --keep no/where -n 1 -- ./node
	assert_failure 2
	assert_line "netfault: cannot create 'no/where': No such file or directory"
	run ls
	assert_output node
}

@test "names and settings that do not exist are refused at once, and what is near is named" {
	while IFS='|' read -r workload message; do
		run netfault --workload "$workload" -n 2 -- false
		assert_failure 2
		assert_line --index 0 "netfault: --workload $message"
	done <<'EOF'
brodcast|'brodcast': there is no workload 'brodcast': did you mean 'broadcast'?
echo:rat=1|'echo:rat=1': there is no setting 'rat': did you mean 'rate'?
echo:rate|'echo:rate': 'rate' must be SETTING=VALUE
broadcast:topology=ring|topology 'ring': there is no topology 'ring': there are grid, line, total, tree2, tree3 and tree4
txn-rw-register:level=serialisable|level 'serialisable': there is no level 'serialisable': did you mean 'serializable'?
lin-kv:level=serializable|'lin-kv:level=serializable': only txn-list-append and txn-rw-register have a level
echo:availability=2|availability '2': must be a number from 0 to 1 with at most 6 decimals
EOF
}

@test "--twice runs a workload twice, and has one verdict" {
	run --separate-stderr ask lin-kv:time=1s --twice
	assert_success
	assert_equal "${#lines[@]}" 7
	lincheck lin-kv/history
}

@test "at a terminal, virtual time waits for nobody" {
	exec 5< <(exec sleep 60)        # a terminal that nobody types at
	pids+=($!)
	run timeout -k 2 50 script -qec "netfault --lockstep --seed 1 --workload lin-kv:time=1s --keep /dev/null -n 3 -- raft-node" /dev/null <&5
	assert_success
	assert_line --partial "lin-kv: linearizable: 130 operations"
}

@test "--replay repeats what was asked and the faults, with the same answers" {
	run netfault --virtual --workload broadcast:time=2s --nemesis partition --every 500ms --keep one -n 3 -- perl -e "$tells"
	run netfault --virtual --workload broadcast:time=2s --replay one/trace --keep two -n 3 -- perl -e "$tells"
	cmp one/history two/history
	cmp one/results.json two/results.json
	sed '1s/"version":"[^"]*"/"version":"0.1.0"/' one/trace >old
	run netfault --virtual --workload broadcast:time=2s --replay old --keep three -n 3 -- perl -e "$tells"
	assert_equal "$(grep -c "^netfault: 'old' was written by version 0.1.0 " <<<"$output")" 1
	cmp one/results.json three/results.json
}

@test "--seeds finds the first seed that fails, leaves out what it does not take, and tells the command that repeats it" {
	run --separate-stderr netfault --virtual --workload broadcast:time=3s,rest=1s --seeds 1-20 --nemesis partition --every 1s --shrink 10m \
		-n 3 -- perl -e "$tells" </dev/null
	assert_failure 1
	assert_line --index 0 --regexp '^seed [0-9]+ fails: broadcast: lost message: .* the final read of n[0-2] lacks it'
	assert_line --index 1 --regexp '^  shrunk in [0-9]+ runs to 1 fault, [0-9]+ requests?, [0-2][0-9.]* s \(from [0-9]+ faults, [0-9]+ requests, 3[0-9.]* s\)$'
	assert_equal "$(member seed-*/results.json valid)" false
	grep -q '2\. lost message, client [0-9]*: read' seed-*/picture.svg
	run bash -c "$(sed -n '/^  netfault /,$p' <<<"$output")"
	assert_failure 1
	assert_line --regexp '^netfault: broadcast fails: lost message: .* the final read of n[0-2] lacks it'
	run ls
	refute_line broadcast.2
}
