#!/usr/bin/env bats
# netfault --seeds: finds the first seed that fails, makes it small, and tells the command that repeats it.
# bats file_tags=tool:netfault,tier:rest,unsanitized
# inputs: kvload lincheck netfault raft-node simtime spacetime tests/fixtures/nodes/beats.c tests/fixtures/nodes/echo.c
# inputs: tests/fixtures/nodes/raft.py tests/fixtures/nodes/replica.py

load netfault

setup_file() {
	network_build
	${CC:-cc} -O1 -o "$BATS_FILE_TMPDIR/beats" "$BATS_TEST_DIRNAME/../fixtures/nodes/beats.c"
}

setup() {
	network_setup
	nodes=$(cd "$BATS_TEST_DIRNAME/../fixtures/nodes" && pwd)
	beats=$BATS_FILE_TMPDIR/beats
	python=$(python3 -I -c 'import sys; print(sys.executable)')
	TMPDIR=$(mktemp -d -p /dev/shm 2>/dev/null || mktemp -d)
	export TMPDIR PYTHONDONTWRITEBYTECODE=1
}

teardown() {
	network_teardown
	rm -rf "$TMPDIR"
}

# seeds OPTION... -- NODE: three nodes that are asked to write, read and compare for some seconds under faults.
seeds() {
	netfault --virtual --until 8s --delay 2ms --client-links --judge 'lincheck history' -n 3 --client "c1=kvload -s - \
--nodes n1,n2,n3 --clients 3 --keys 2 --mix read,write,cas --think 50ms --time 6s --timeout 1s --history history -o speed" "$@" </dev/null
}

# bats test_tags=long
@test "a bug that is planted in a Raft node in Python is found, and the command that is told repeats it" {
	sed 's|len(names) // 2 + 1|len(names) // 2|' "$nodes/raft.py" >bad.py
	run --separate-stderr seeds --seeds 1-10 --shrink "$(scaled 10s 1s)" --nemesis partition,isolate --every 1s \
		-- "$python" bad.py
	assert_failure 1
	assert_line --index 0 --regexp "^seed [0-9]+ fails: lincheck: .*; the judge ended with status 1$"
	reason=${lines[0]#seed * fails: lincheck: }
	again=$(grep '^ *netfault ' <<<"$output")
	run bash -c "$again </dev/null"
	assert_failure 1
	assert_output --partial "${reason%; the judge*}"
}

# beats OPTION...: two nodes, the second of which fails when it does not hear the first, and a client that asks a hundred times.
beats() {
	netfault --virtual --nemesis all --every 400ms --until 20s --delay 1ms -n 2 --client "c1=$beats ask" "$@" -- "$beats" </dev/null
}

@test "of many faults and requests those are left that it takes, and no more time" {
	run --separate-stderr beats --seeds 1-9 --keep found
	assert_failure 1
	assert_line --index 0 --regexp "^seed [0-9]+ fails: n2: no beat for 0.3 s; node 'n2' ended with status 1$"
	assert_line --index 1 --regexp '^  shrunk in [0-9]+ runs to 1 fault, [0-9]+ requests, [0-9.]+ s \(from [0-9]+ faults, 100 requests, [0-9.]+ s\)$'
	assert_equal "$(wc -l <found/plan)" 1
	[ -s found/picture.svg ]
	run bash -c "$(grep '^  netfault ' <<<"$output")"
	assert_failure 1
	assert_line "n2: no beat for 0.3 s"
}

# bats test_tags=long
@test "a node that prints netfault's messages changes neither the verdict nor the shrunk run" {
	printf '%s\n' "node 'n9' ended with status 7" "echo fails: it is all over" >phrases
	search() {
		netfault --virtual --seeds 1-3 --loss 1% --duplicate 1% --until 2s --keep "$1" -n "netfault=$2; exec cat 3>&1 >/dev/null" \
			--judge 'echo found it; ! grep -q "\"at\":1[0-9]\{9\},\|\"at\":2000000000," trace' </dev/null
	}
	run -1 --separate-stderr search quiet true
	assert_line --index 0 "seed 1 fails: found it; the judge ended with status 1"
	quiet=("${lines[@]}")
	run -1 --separate-stderr search loud "cat '$PWD/phrases' >&2"
	grep -x "netfault: node 'n9' ended with status 7" loud/log
	assert_line --index 0 "${quiet[0]}"
	assert_line --index 1 "${quiet[1]}"
}

@test "a judge that prints netfault's messages is still the reason" {
	run -1 --separate-stderr netfault --lockstep --seeds 1 --shrink 0s --until 1s -n 1 \
		--judge 'echo "netfault: node n1 was killed by signal 9"; exit 3' -- raft-node </dev/null
	assert_line --index 0 "seed 1 fails: the judge ended with status 3"
}

@test "a run that there was no time to make smaller is not said to pass the second time" {
	run --separate-stderr beats --seeds 1-9 --shrink 1ms
	assert_failure 1
	assert_line --index 1 "  not shrunk: the time ran out; raise --shrink"
}

@test "--keep makes the directories above, and what cannot be kept is not said to be there" {
	run --separate-stderr beats --seeds 1-9 --shrink 0s --keep some/where
	assert_failure 1
	assert_line "  report        some/where/index.html; beside it: picture.svg, trace, log, node-logs/"
	touch file
	run beats --seeds 1-9 --shrink 0s --keep file/where
	assert_failure 1
	assert_line "netfault: cannot create 'file/where'"
	assert_line --partial " fails: n2: no beat for 0.3 s"
	refute_line --partial "index.html;"
}

# The node is unavailable for its first six requests, and never implements cas.
# bats test_tags=long
@test "shrinking a workload keeps the operation that failed" {
	cat >node.py <<'END'
import json, sys
for count, line in enumerate(map(json.loads, sys.stdin)):
    kind = line["body"]["type"]
    body = dict(type=kind + "_ok", value=1, in_reply_to=line["body"].get("msg_id"))
    if kind == "cas" or 0 < count <= 6:
        body.update(type="error", code=11 if count <= 6 else 10)
    if body["in_reply_to"] is not None:
        print(json.dumps(dict(src="n1", dest=line["src"], body=body)))
    print('{"src":"n1","dest":"net","body":{"type":"idle"}}', flush=True)
END
	run -1 netfault --lockstep --seeds 1 --workload lin-kv:time=2s -n 1 -- "$python" "$PWD/node.py" </dev/null
	assert_line --regexp "^seed 1 fails: .*0 of [0-9]+ 'cas' requests succeeded"
}

@test "a trace that cannot be written is the reason, not an earlier warning" {
	run bash -c 'trap "" XFSZ; ulimit -f 8; netfault --lockstep --seeds 1 --shrink 0s --judge true --until 5s -n 3 \
		-- sh -c "echo starting; exec raft-node --volatile" </dev/null'
	assert_failure 4
	assert_line --regexp "^netfault: seed 1: cannot write '.*/trace': File too large"
}

@test "a run that is killed reports the signal, not its last warning" {
	# shellcheck disable=SC2016     # the judge's shell expands it
	run netfault --lockstep --seeds 1 --shrink 0s --judge 'kill -KILL $PPID' --until 1s -n 1 \
		-- sh -c 'echo starting; exec raft-node --volatile' </dev/null
	assert_failure 4
	assert_line --partial "netfault: seed 1: netfault itself has failed: killed by signal 9"
}

@test "--jobs is not bounded by the soft limit of descriptors" {
	run -0 bash -c 'ulimit -Sn 32; netfault --lockstep --seeds 1-12 --jobs 12 -n 1 -- raft-node </dev/null'
	assert_output "12 seeds, none fails"
}

@test "a failure that does not repeat is reported with its reason" {
	run -1 --separate-stderr netfault --lockstep --seeds 1 --until 1s -n 1 \
		--judge "! mkdir '$PWD/once' 2>/dev/null || { echo wrong sum; exit 3; }" -- raft-node </dev/null
	assert_line --index 0 --regexp '^seed 1 fails: only in some runs: .*: wrong sum; the judge ended with status 3$'
}

@test "the reason and the rows describe the same anomaly if two keys fail" {
	local time=0
	# The key that appears first fails last.
	for step in '0 write a 1' '1 write b 1' '2 read b 7' '3 read a 8'; do
		read -r process f key value <<<"$step"
		for type in invoke ok; do
			echo "{\"process\":$process,\"type\":\"$type\",\"f\":\"$f\",\"key\":\"$key\",\"value\":$value,\"time\":$((++time))}"
		done
	done >two
	run -1 --separate-stderr netfault --virtual --seeds 1 --shrink 0s -n 1 --client "c1=cp '$PWD/two' history" \
		--judge 'lincheck history' -- sleep 9 </dev/null
	key=$(sed -n 's/.* read key \(.\) .*/\1/p' <<<"$output")
	assert_regex "$key" '^[ab]$'
	assert_line --index 0 --partial "\"$key\""
}

@test "long lines of JSON in a host's log do not delay the report" {
	"$python" -c 'print(("\"key\": 123, " * 5000 + "\n") * 16 + "sh: 1: tool: not found")' >logged
	run -1 timeout -s KILL 60 netfault --hosts --seeds 1 --shrink 0s --until 9s --judge false \
		-n "n1=cat '$PWD/logged' >&2; exec sleep 99"
	assert_line --regexp '^  logged +n1: sh: 1: tool: not found$'
}

@test "every seed gets a plan that comes from a pipe" {
	local search=(netfault --lockstep --seeds 1-2 --until 3s --judge '! grep -q pau[s]e trace' -n 1)
	echo '{"at":"1s","type":"pause","node":"n1"}' >plan
	echo '{"at":"2s","type":"crash","node":"n1"}' >other
	run -0 "${search[@]}" --plan <(cat other) -- raft-node --quiet </dev/null
	run -1 "${search[@]}" --plan other --plan <(cat plan) -- raft-node --quiet </dev/null
	assert_line --partial '(from 2 faults'
	run -1 "${search[@]}" --plan - --shrink 0s --keep found -- raft-node --quiet <plan
	assert_line --partial ' --plan found/plan '
	grep -q pause found/plan
}

# bats test_tags=long
@test "a run that lincheck rejects is cut short, although every seed fails without faults" {
	run --separate-stderr netfault --lockstep --seeds 1 --judge 'lincheck history' -n 2 --delay 50ms \
		--client 'c1=kvload -s - --nodes n1,n2 --clients 3 --keys 1 --time 4s --history history' \
		-- "$python" "$nodes/replica.py" stale </dev/null
	assert_failure 1
	assert_line --regexp '^  shrunk in [0-9]+ runs to 0 faults, [0-9]+ requests, 0\.[0-9]+ s '
	again=${lines[-1]% stale *}
	run bash -c "$again </dev/null"
	assert_success
}
