#!/usr/bin/env bats
# kvload in a strict run: final reads at every node, and then probes.
# bats file_tags=tool:kvload,tier:rest,sanitized-long
# inputs: kvload lincheck netfault raft-node simtime

# shellcheck disable=SC2016 # adapters and jq expand their own variables
load ../lib/setup
load adapter
load kvload

# simulate 'KVLOAD OPTIONS' [NETFAULT OPTION...]: a load of 3 s on three raft nodes in lockstep.
simulate() {
	timeout 300 netfault --lockstep --scratch --seed 1 --delay 1ms -n 3 "${@:2}" --client "c1=kvload --keys 3 --time 3s \
		--clients 2 --history $PWD/history -o $PWD/results $1; echo \$? >$PWD/status" -- raft-node --quiet </dev/null 2>log
}

# served FIELD: prints the number of completed final reads or probes per node.
served() {
	jq -sc --arg field "$1" 'map(select(.[$field] and (.type == "ok" or .code == 20)).node) | group_by(.) |
		map({(.[0]): length}) | add' history
}

# ending_seconds: prints the duration of the ending, rounded down.
ending_seconds() {
	jq -s 'map(select(.final or .probe).time) | (max - min) / 1e9 | floor' history
}

assert_probes_come_last() {
	assert_equal "$(jq -r 'if .probe then "probe" elif .final then "final" else "load" end' history | uniq | xargs)" \
		"load final probe"
}

# replicas LINE...: writes an adapter for --stay, which runs the lines for each operation.
replicas() {
	: >store
	adapter 'while read -r f key value rest; do' "$@" 'done'
}

# ---- nodes ----

@test "a strict run adds reads at every node and then probes to an unchanged load" {
	for target in '' '--to n2' --leader '--nodes n1,n2 --sessions'; do
		FAULTLINE_STRICT=0 simulate "$target"
		mv history plain
		mv results plain-results
		FAULTLINE_STRICT=1 simulate "$target"
		grep -v '"final"\|"probe"' history | cmp - plain
		cmp results plain-results
		assert_equal "$(served final) $(served probe)" '{"n1":3,"n2":3,"n3":3} {"n1":3,"n2":3,"n3":3}'
		assert_equal "$(jq -sc 'map(select(.probe).key | tonumber) | unique' history)" '[268435456,268435457,268435458]'
		assert_probes_come_last
		assert_well_formed history
		lincheck history
	done
}

@test "the ending of each mix passes the check" {
	for mix in read,write,cas,delete cas txn append check read,write,append,check; do
		simulate "--strict --key-bytes 2 --mix $mix"
		assert_regex "$(<status) $(served probe)" '^0 ."n1":[34],"n2":[34],"n3":[34].$'
		run -1 grep kvload log
		lincheck history
	done
	assert_equal "$(jq -sc 'map(select(.final).value[0]?[1] // empty) | unique' history)" '["c0","c1","c2","l0","l1","l2"]'
}

@test "locks are acquired at every node, and a load without writes has no probes" {
	simulate '--strict --mix lock'
	assert_equal "$(<status) $(served final) $(served probe)" '0 {"n1":6,"n2":6,"n3":6} null'
	lincheck --model lock history
	simulate '--strict --mix read'
	assert_equal "$(<status) $(served final) $(served probe)" '0 {"n1":3,"n2":3,"n3":3} null'
}

@test "a node that never joined is not read" {
	simulate '--strict --nodes n3,n2,n1' --members n1,n2
	assert_equal "$(<status) $(served final)" '0 {"n1":3,"n2":3}'
}

@test "a dead node is a warning with FAULTLINE_STRICT, and a failure with --strict" {
	echo '{"at":"2s","type":"crash","node":"n3"}' >plan
	FAULTLINE_STRICT=1 simulate '' --plan plan
	assert_equal "$(<status) $(served final)" '0 {"n1":3,"n2":3}'
	grep "node 'n3' served 0 of 3 final reads" log
	(($(ending_seconds) < 30))
	assert_probes_come_last
	assert_well_formed history
	simulate --strict --plan plan
	assert_equal "$(<status)" 1
}

@test "a node that restarts slowly is awaited for 15 s, or for --recovery" {
	for slow in '15s:' '15s:--timeout 9s' '40s:--recovery 40s'; do
		echo '{"at":"2s","type":"crash","node":"n3","for":"'"${slow%:*}"'"}' >plan
		simulate "--strict --nodes n1,n2 ${slow#*:}" --plan plan
		assert_equal "$(<status) $(served final)" '0 {"n1":3,"n2":3,"n3":3}'
	done
}

@test "many keys are read concurrently, and very many only if the load has used them" {
	simulate '--strict --keys 1000'
	assert_equal "$(served final) $(ending_seconds)" '{"n1":1000,"n2":1000,"n3":1000} 0'
	simulate '--strict --keys 100000000 --think 100ms'
	assert_equal "$(jq -s '[map(select(.final).key), map(select(.probe | not).key) | unique] | .[0] == .[1]' history)" true
	(($(wc -l <history) < 2000))
}

@test "an ending that --requests cuts short blames no node" {
	FAULTLINE_STRICT=1 simulate '' --requests 20
	grep 'final reads and probes are incomplete: the input ended' log
	run -1 grep "node 'n" log
}

@test "the network lists foreign nodes, which get only reads and writes" {
	cat >node <<-'END'
		#!/bin/sh
		exec jq --unbuffered -c '{src: .dest, dest: .src, body: ({in_reply_to: .body.msg_id} +
			if .body.type == "read" then {type: "error", code: 20}
			elif .body.type | IN("init", "write") then {type: (.body.type + "_ok")} else halt_error end)}'
	END
	chmod +x node
	timeout 300 netfault --virtual --scratch --seed 1 --no-hints -n 3 --client "c1=kvload -s - --strict --to n1 --keys 2 \
		--ops 4 --history $PWD/history" -- "$PWD/node" </dev/null
	assert_equal "$(served final) $(served probe)" '{"n1":2,"n2":2,"n3":2} {"n1":2,"n2":2,"n3":2}'
}

@test "SIGUSR1 ends the load of a strict run, and starts the ending" {
	netfault -n 3 --listen unix:net -- raft-node --quiet --data '{id}' </dev/null >/dev/null 2>&1 3>&- &
	local net=$! status=0
	FAULTLINE_STRICT=1 timeout 300 sh -c 'echo $$ >pid; exec kvload "$@"' - -s unix:net --timeout 60s --keys 3 --rate 50 \
		--time 24h --history history -o results 3>&- &
	until grep -qs '"ok"' history || ! kill -0 $!; do sleep 0.1; done
	kill -USR1 "$(<pid)"
	wait $! || status=$?
	kill "$net"
	wait "$net" || true
	assert_equal "$status $(served final) $(served probe)" '0 {"n1":3,"n2":3,"n3":3} {"n1":3,"n2":3,"n3":3}'
	lincheck history
}

@test "a completion names the node that got the request, or the one that replied for any node" {
	for expected in '*:["n1",null]' 'n2:["n2","n2"]'; do
		{
			tick 0
			answer 1 0 1 write_ok
			tick 6000000000
		} | in_lockstep --mix write --ops 2 --to "${expected%:*}" --history history
		assert_equal "$(jq -sc 'map(select(.type != "invoke").node)' history)" "${expected#*:}"
	done
}

@test "--pin keeps each client at one node" {
	netfault --lockstep --seed 1 -n 3 --client 'c1=kvload -s - --pin --nodes n1,n2,n3 --clients 4 --ops 80 --history history' \
		-- raft-node --volatile </dev/null
	run -0 jq -sc 'map(select(.node) | [.process, .node]) | unique' history
	assert_output '[[0,"n1"],[1,"n2"],[2,"n3"],[3,"n1"]]'
}

# ---- adapters ----

@test "a strict run retries a failing adapter for 15 s" {
	replicas 'if [ $FAULTLINE_CLIENT = 1 ] && [ $((tries += 1)) -le $DOWN ]; then echo fail; else echo ok; fi'
	DOWN=60 run -0 virtual --strict --stay --clients 2 --mix write --ops 1
	assert_output ""
	assert_probes_come_last
	DOWN=999 FAULTLINE_STRICT=1 run -0 virtual --stay --clients 2 --mix write --ops 1
	assert_output --partial "client 1 completed 0 of 3 final reads"
	(($(ending_seconds) < 30))
	DOWN=999 run -1 virtual --strict --stay --clients 2 --mix write --ops 1
}

@test "a standby that refuses probes is retried briefly, and is not a gap" {
	replicas 'case $f$FAULTLINE_CLIENT in write1) echo fail ;; *) echo ok ;; esac'
	run -0 virtual --strict --stay --clients 2 --mix write --ops 1
	assert_output --partial "client 1 completed no write after the load"
	(($(grep -c '"fail".*"probe"' history) >= 5 && $(ending_seconds) < 5))
}

@test "a system that accepts no probe fails under --strict" {
	replicas 'case $key in 268435456) echo fail ;; *) echo ok ;; esac'
	run -1 virtual --strict --stay --clients 2 --mix write --ops 1
	assert_output --partial "no write succeeded after the load"
	assert_output --partial "the probes write to key 268435456"
	FAULTLINE_STRICT=1 run -0 virtual --stay --clients 2 --mix write --ops 1
}

@test "a system that refuses only cas or one probe's key fails under --strict, and a mismatch is a result" {
	replicas 'case $f$key in $DEAD) echo fail ;; cas*) echo mismatch ;; *) echo ok ;; esac'
	DEAD=none run -0 virtual --strict --stay --mix write,cas --ops 1
	DEAD='cas*' run -1 virtual --strict --stay --mix write,cas --ops 1
	assert_output --partial "the probe 'cas' of key 268435458 kept failing"
	DEAD=write268435457 run -1 virtual --strict --stay --mix write --ops 1
	assert_output --partial "the probe 'write' of key 268435457 kept failing"
}

@test "a register that has refused its last writes is not overwritten by a probe" {
	replicas 'case $f$key in write1) echo fail ;; *) echo ok ;; esac'
	run -0 virtual --strict --stay --mix write --ops 30
	assert_equal "$(jq -s 'map(select(.probe).key | tonumber) | min' history)" 268435456
}

@test "a slow system that runs out of time for its probes has no gap" {
	replicas '[ $f = read ] || sleep 3' 'echo ok'
	run -0 virtual --strict --stay --keys 8 --mix write --ops 1
	assert_output --regexp '^kvload: the time ran out after [1-7] probes of a node; wait longer with --recovery$'
}

@test "the probes of sets, queues and lists keep two loads in a row checkable" {
	replicas 'case $f in add | enqueue) flock lock sh -c "echo $value >>all"; echo ok ;; read) echo ok $(cat all) ;;' \
		'dequeue) echo ok $(flock lock sed -i -e "1w /dev/stdout" -e 1d all) ;;' \
		'txn) if [ $key = read ]; then echo ok [ $(cat all) ]; else echo $rest >>all; echo ok; fi ;; esac'
	for kind in add:set enqueue:queue append:register; do
		: >all
		virtual --strict --stay --clients 2 --keys 1 --txn-ops 1 --ops 6 --mix "${kind%:*}"
		assert_probes_come_last
		mv history first
		virtual --strict --stay --clients 2 --keys 1 --txn-ops 1 --ops 6 --mix "${kind%:*}" --first-value 7
		jq -c '.process += 1000000' history | cat first - | lincheck --model "${kind#*:}"
	done
}

@test "a stream is probed after its final polls" {
	replicas 'case $f in publish) echo $value >>all; echo ok $(grep -n -x $value all | cut -d : -f 1) ;;' \
		'poll) echo ok $(awk -v from=$value "NR >= from { print NR, \$0 }" all) ;; esac'
	virtual --strict --stay --clients 2 --keys 1 --ops 4 --mix publish
	assert_probes_come_last
	lincheck --model stream history
}
