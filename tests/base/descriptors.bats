#!/usr/bin/env bats
# shellcheck disable=SC2154  # eventually.bash sets patience
# No tool changes the O_NONBLOCK flag of an inherited socket, pipe, FIFO or terminal, and each works with either value.
# bats file_tags=tool:base,tier:rest,sanitized-long
# inputs: hashring kv kv-redis kvload lincheck netfault paxos-node raft-node spacetime
# inputs: tests/base/descriptor_cases.py tests/base/streams.py

load ../lib/setup

check() { python3 -B "$BATS_TEST_DIRNAME/descriptor_cases.py" "$@" 3>&-; }

request='{"src":"c1","dest":"n1","at":0,"body":{"type":"write","msg_id":1,"key":"k","value":1}}'
alone=(--id n1 --nodes n1 --volatile --quiet --seed 1)

@test "netfault leaves the flags of its standard descriptors alone" {
	check keeps_flags line netfault --seed 1
}

@test "a node leaves the flags of its standard descriptors alone" {
	check keeps_flags "$request" raft-node "${alone[@]}"
	check keeps_flags "$request" paxos-node "${alone[@]}"
}

@test "kv, kvload and kv-redis leave the flags of their standard descriptors alone" {
	check keeps_flags '' kv -s - -t 1h get k
	check keeps_flags '' kvload -s - --seed 1
	check keeps_flags PING kv-redis -s unix:absent
}

@test "a server keeps reading while its blocking output is full" {
	check reads_on line netfault --seed 1
	check reads_on "$request" raft-node "${alone[@]}"
	check reads_on PING kv-redis -s unix:absent
}

@test "the timeout of kv works on blocking descriptors" {
	check times_out '' kv -s - -t 10ms get k
}

@test "the filters work on non-blocking descriptors" {
	check accepts_nonblocking key hashring -n a
	check accepts_nonblocking line netfault --seed 1
	check accepts_nonblocking '{"process":0,"type":"invoke","f":"read","value":null}' lincheck
	check accepts_nonblocking 'not a trace' spacetime
	check accepts_nonblocking 'not a backup' kv backup --check
	check accepts_nonblocking '' kv --help
}

@test "a node works on non-blocking descriptors, in real and in virtual time" {
	check accepts_nonblocking "$request" raft-node "${alone[@]}"
	check accepts_nonblocking "$request" raft-node "${alone[@]}" --lockstep
	check accepts_nonblocking "$request" netfault --seed 1 --lockstep -n 1 -- raft-node --volatile --quiet
}

@test "a node exits at the end of a FIFO whose writer was gone before its start" {
	mkfifo input
	echo "$request" >input &
	exec 5<input
	wait $!
	run -0 timeout "$patience" raft-node "${alone[@]}" <&5
	assert_output --partial write_ok
}

@test "a node keeps the terminal whose master is its input and output" {
	timeout "$patience" socat PTY,link=terminal,raw,echo=0 EXEC:"raft-node ${alone[*]}",nofork 3>&- &
	eventually test -e terminal
	exec 5<>terminal
	echo "$request" >&5
	read -r -t "$patience" reply <&5
	kill $!
	assert_regex "$reply" write_ok
}
