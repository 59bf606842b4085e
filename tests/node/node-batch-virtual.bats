#!/usr/bin/env bats
# Batches in virtual time: under netfault --lockstep and --hosts, and in clusters with --no-batch.
# bats file_tags=tool:raft-node,tool:paxos-node,tier:rest,each-protocol,sanitized-long
# inputs: $NODE faultline-host kv kvload lincheck netfault simtime spacetime

# shellcheck disable=SC2154     # node.bash and bats set them
load node.bash

setup() {
	node_setup
}

# simulate OPTION...: three nodes with the directories n1 to n3.  Each gets the options in the file ID.options, if there is one.
simulate() {
	rm -rf n1 n2 n3
	touch n{1,2,3}.options
	netfault --lockstep --seed 1 "$@" -n 3 -- sh -c "exec $NODE --quiet --data {id} \$(cat {id}.options)" >replies 2>log
}

# load_with OPTION...: prints a --client that records a history.
load_with() {
	echo "c=kvload --ops 1500 --keys 500 --history history --output results $*"
}

# batch_sizes DIRECTORY
batch_sizes() {
	grep -h . "$1"/*.log | cut -c 10- | jq '.command // .value | objects | select(.type == "batch").count'
}

# Requests that have waited for the first leader can form up to three batches by themselves.
assert_many_batches() {
	assert [ "$(batch_sizes "$1" | wc -l)" -gt 5 ]
}

# request MS NODE BODY
request() {
	jq -c --argjson ms "$1" --arg dest "$2" '{at: ($ms * 1e6), src: "c", $dest, body: (. + {msg_id: $ms})}' <<<"$3"
}

# burst MS NODE COUNT: writes at one time.
burst() {
	seq "$3" | jq -c --argjson ms "$1" --arg dest "$2" \
		'{at: ($ms * 1e6), src: "c", $dest, body: {type: "write", msg_id: ($ms * 100 + .), key: "x", value: .}}'
}

# lead MS NODE
lead() {
	request "$1" "$2" "{\"type\":\"transfer\",\"to\":\"$2\"}"
}

assert_acknowledged() {
	assert_equal "$(grep -c write_ok replies)" "$1"
}

@test "--lockstep: concurrent clients cause batches with any delay, and their history is linearizable" {
	for delay in $(scaled '0s 1ms uniform:1ms,5ms' uniform:1ms,5ms); do
		for clients in '--clients 200' '--clients 100 --think 0s --nodes n1,n2,n3' '--clients 16 --think 0s --leader --mix write=1'; do
			echo "$delay, $clients"
			simulate --delay "$delay" --client "$(load_with "$clients")" </dev/null
			assert_many_batches n1
			lincheck history
		done
	done
}

@test "--lockstep: a workload with a high rate causes batches" {
	netfault --lockstep --seed 1 --delay 1ms --workload lin-kv:clients=50,rate=20000,time=200ms -n 3 -- "$NODE" --quiet --data "$PWD/{id}"
	assert_many_batches n1
}

@test "--lockstep: one seed gives the same trace and logs with batches and faults" {
	for run in first second; do
		simulate --delay uniform:1ms,3ms --loss 0.01 --nemesis crash,pause,partition,skew --every 100ms --trace trace \
			--client "$(load_with --clients 100 --think 0s --nodes n1,n2,n3 --sessions --resend 100ms --timeout 30s)" </dev/null
		cat trace n?/*.log history >$run
	done
	cmp first second
	grep -q '"type":"batch"' trace
	lincheck history
}

@test "--lockstep: a node is busy from the eighth write of a burst until a second after the last burst" {
	{ lead 1000 n1; burst 2000 n1 7; burst 2100 n1 20; burst 2200 n1 8; burst 3300 n1 16; } | simulate --delay 1ms
	assert_acknowledged 51
	assert_equal "$(batch_sizes n1 | xargs)" '13 8 9'
}

@test "--lockstep: a follower forwards a burst together, and the leader logs it as a batch" {
	{ lead 1000 n1; burst 2000 n2 20; burst 2100 n2 20; } | simulate --delay 1ms
	assert_acknowledged 40
	assert_equal "$(batch_sizes n1 | xargs)" '13 20'
}

@test "--lockstep: a busy leader commits writes while its clock stands still" {
	echo '{"at":"2050ms","type":"skew","node":"n1","offset":"-5s"}' >plan
	{ lead 1000 n1; burst 2000 n1 20; burst 2060 n1 1; } | simulate --delay 1ms --plan plan --until 2065ms
	assert_acknowledged 21
}

@test "--lockstep: a step backwards during a postponed turn does not delay the reply" {
	echo '{"at":"2100500us","type":"skew","node":"n1","offset":"-5s"}' >plan
	{ lead 1000 n1; burst 2000 n1 20; burst 2100 n1 1; } | simulate --delay 1ms --plan plan --until 2105ms
	assert_acknowledged 21
	{ burst 2000 n1 20; burst 2100 n1 1; } |
		netfault --lockstep --seed 1 --plan plan --until 2101ms -n 1 -- "$NODE" --quiet --data solo >replies
	assert_acknowledged 21
}

@test "--lockstep: a node that a script feeds replies to each write before its next idle" {
	{ request 0 n1 '{"type":"init","node_id":"n1","node_ids":["n1"]}'; request 1000 n1 '{"type":"tick"}'; burst 1000 n1 20; } |
		"$NODE" --lockstep --seed 1 --quiet --volatile >replies
	assert_equal "$(jq -r .body.type replies | tail -n 40 | paste - - | uniq)" $'write_ok\tidle'
}

@test "--lockstep: a busy node finishes its postponed turn at the end of its input" {
	{ request 0 n1 '{"type":"init","node_id":"n1","node_ids":["n1"]}'; request 1000 n1 '{"type":"tick"}'; burst 1000 n1 20; } |
		FAULTLINE_LOCKSTEP=1 "$NODE" --seed 1 --quiet --data n1 >replies
	assert_acknowledged 20
	assert_equal "$(batch_sizes n1)" 13
}

@test "--no-batch: no node logs a batch of direct or forwarded writes, before or after a change of leader" {
	echo --no-batch | tee n{1,2,3}.options
	{ lead 1000 n1; burst 2000 n1 20; burst 2100 n2 20; lead 2200 n2; burst 2300 n1 20; burst 2400 n2 20; } | simulate --delay 1ms
	assert_acknowledged 80
	assert_equal "$(batch_sizes n1 && batch_sizes n2 && batch_sizes n3)" ''
	run ! grep -e --no-batch log
}

@test "--no-batch: a follower stores the batches of a leader without the option, and warns once" {
	echo --no-batch >n1.options
	{ lead 1000 n1; burst 2000 n2 20; lead 2200 n2; burst 2300 n1 20; burst 2400 n1 30; } | simulate --delay 1ms
	assert_acknowledged 70
	assert_equal "$(batch_sizes n1 | xargs)" '20 30'
	run -0 grep -e --no-batch log
	assert_equal "${#lines[@]}" 1
	assert_output --regexp '^n1: .*log entry [0-9]+ is a batch from a leader without --no-batch'
}

# on_hosts DIRECTORY [SETTING]: runs faultline-host on three hosts under load, and keeps their files in the directory.
on_hosts() {
	cat >host <<-EOF
		#!/bin/sh
		mkdir -p \$HOSTNAME
		printf '%s\n' "name \$HOSTNAME" 'host n1 10.0.0.1' 'host n2 10.0.0.2' 'host n3 10.0.0.3' 'network trusted' 'node $NODE' \\
			'option --wait-for-all' '${2-}' "data \$PWD/\$HOSTNAME/data" "run \$PWD/\$HOSTNAME/run" >\$HOSTNAME/settings
		exec faultline-host -f \$HOSTNAME/settings run
	EOF
	chmod +x host
	netfault --hosts --seed 1 --delay 1ms --until 30s --keep "$1" --ready 'kv -s tcp:n1:7000 put ready 1' --judge 'lincheck history' \
		--client "$(load_with -s tcp:n1:7000 --clients 100)" -n 3 -- "$PWD/host"
}

# bats test_tags=long
@test "--hosts: concurrent clients cause the same batches in each run of a seed" {
	on_hosts first
	on_hosts second
	assert_many_batches first/n1/data/n1
	cmp {first,second}/n1/data/n1/00000001.log
}

# bats test_tags=long
@test "--hosts: the setting 'option --no-batch' of faultline-host prevents batches" {
	on_hosts kept 'option --no-batch'
	assert [ "$(grep -c '"type":"write"' kept/n1/data/n1/00000001.log)" -gt 500 ]
	run -1 grep -r '"type":"batch"' kept/n?/data
}
