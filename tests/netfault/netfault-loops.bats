#!/usr/bin/env bats
# netfault in virtual time: nodes that never stop answering each other, and nodes that write nothing.
# shellcheck disable=SC2154     # run sets stderr
# bats file_tags=tool:netfault,tool:simtime,tier:rest,sanitized-long
# inputs: kv kvload netfault simtime spacetime tests/fixtures/nodes/relay.pl

load ../lib/setup

setup() {
	common_setup
	relay=$BATS_TEST_DIRNAME/../fixtures/nodes/relay.pl
	echo '{"src":"c1","dest":"n1","body":{"type":"start","msg_id":1}}' >request
	warning="netfault: the nodes keep answering each other, which slows virtual time: "
	verdict="the nodes never stop answering each other at virtual time"
}

# ring OPTIONS ARGUMENT...: runs two relays, and sends them one request.
ring() {
	# shellcheck disable=SC2086     # several options
	netfault --seed 1 $1 -n 2 -- perl "$relay" "${@:2}" <request
}

@test "a token ring gets one warning that names its messages, and passes" {
	run -0 --separate-stderr ring '--lockstep --delay 1ms --until 50s' 1 0
	assert_regex "$stderr" "^$warning'token' from n[12] to n[12], 'token' from n[12] to n[12]; unless[^:]*$"
}

# bats test_tags=long
@test "a short chain, and a burst with its replies, get no warning" {
	run -0 --separate-stderr ring '--lockstep --until 1s' 1 10000
	assert_equal "$stderr" ''
	run -0 --separate-stderr ring '--lockstep --until 1s' 1 2 25000
	assert_equal "$stderr" ''
}

# bats test_tags=long
@test "messages that multiply fail the run, although the links have a delay" {
	run -1 --separate-stderr ring '--virtual --delay 1s --until 1h' 40 0
	assert_regex "$stderr" "^$warning.*netfault: $verdict [0-9]+m?s: 'token' from n"
}

# bats test_tags=long
@test "a search prints the warning, and reports and shrinks the failure" {
	run -1 --separate-stderr netfault --lockstep --seeds 1-3 --jobs 1 --shrink 1h --keep kept --workload echo:time=1s,rate=5 -n 2 -- \
		perl "$relay" 100 0 </dev/null
	assert_regex "$stderr" "^$warning"
	assert_line --regexp "seed 1 fails: .*never stop"
	assert_output --partial 'shrunk in'
	[ -s kept/index.html ]
}

# bats test_tags=long
@test "a loop that stops the clock fails the run, unless --until is near" {
	run -1 --separate-stderr ring '--lockstep --until 1s' 1 0
	assert_regex "$stderr" "netfault: $verdict 0s: 'token' from n"
	run -0 ring '--lockstep --delay 10ns --until 6ms' 1 0
	run -0 ring '--lockstep --until 1s' 1 1000000
}

# bats test_tags=long
@test "a long computation passes under --virtual, although it hardly advances the clock" {
	run -0 ring --virtual 1 600000
}

# bats test_tags=long
@test "the chains of a closed-loop client do not add up" {
	run -0 --separate-stderr netfault --lockstep --seed 1 --client 'c1=kvload -s - --mix write --ops 2000 --clients 1 -o /dev/null' \
		-n 2 -- perl "$relay" 1 30 </dev/null
	refute_regex "$stderr" 'answering'
}

# ---- nodes that write nothing ----

# shellcheck disable=SC2016     # Perl's variables
buffered='while (<STDIN>) { print qq({"src":"n1","dest":"net","body":{"type":"idle"}}\n) }'
question="node 'n1' has written nothing: does it flush its output after each line?"

@test "a node that buffers its output is asked about it, in real time and with a client process under --virtual" {
	run netfault --drain 1500ms -n 1 -- perl -e "$buffered" <request
	assert_output --partial "$question"
	run netfault --virtual --seed 1 --client 'c1=kvload -s - --ops 1 --clients 1 -o /dev/null' -n 1 -- perl -e "$buffered" </dev/null
	assert_output --partial "$question"
}

@test "a node whose buffer fills is asked about it too" {
	for i in {1..200}; do
		echo '{"at":'$((i * 10000000))',"src":"c1","dest":"n1","body":{"type":"x","msg_id":'"$i"'}}'
	done >requests
	run netfault --virtual --seed 1 -n 1 -- perl -e "$buffered" <requests
	assert_output --regexp "node 'n1' wrote nothing until it wrote [0-9]+ bytes at once: does it flush"
	run netfault --virtual --seed 1 -n 1 -- perl -e "\$| = 1; $buffered" <requests
	refute_output --partial flush
}

@test "a node that buffers its output is asked about it if netfault is stopped while a client waits" {
	netfault --drain 1h --listen unix:net -n 1 -- perl -e "$buffered" </dev/null 2>err 3>&- &
	pid=$!
	eventually test -S net
	run -4 kv -s unix:net -t 1500ms put x 1
	kill "$pid"
	wait "$pid" || true
	grep -F "$question" err
}

@test "a lockstep node that buffers its output is asked about it while netfault still waits" {
	netfault --lockstep --seed 1 -n 1 -- perl -e "$buffered" <request 2>err 3>&- &
	pid=$!
	eventually test -s err
	kill "$pid"
	wait "$pid" || true
	assert_equal "$(head -n 1 err)" "netfault: $question"
}
