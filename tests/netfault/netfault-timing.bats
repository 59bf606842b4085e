#!/usr/bin/env bats
# How long netfault waits for its nodes when it exits.  Each test is a script in virtual time.
# bats file_tags=tool:netfault,tier:quick,unsanitized
# inputs: netfault simtime tests/node/node.bash tests/node/timing.bash

# shellcheck disable=SC2154     # set by node.bash
load ../node/timing.bash

@test "nodes get SIGTERM and two seconds to handle it, and then SIGKILL" {
	in_virtual_time <<-'END'
		start=${EPOCHREALTIME/./}
		sleep 1 | netfault -n n1="trap 'echo no >&2' TERM; while :; do sleep 0.1; done" \
			-n n2="trap 'echo bye >&2; exit 0' TERM; while :; do sleep 0.1; done" --drain 200ms 2>err
		echo $(((${EPOCHREALTIME/./} - start) / 1000000)) >seconds
	END
	run cat err
	assert_line "n1: no"
	assert_line "n2: bye"
	assert_line "netfault: node 'n1' did not end within 2000 ms of SIGTERM: sending SIGKILL"
	refute_line --partial "'n2'"
	assert_equal "$(cat seconds)" 3
}

# The second signal must come between 0.5 s and 2 s after the first.
@test "a second signal kills the nodes that ignore the first" {
	in_virtual_time <<-'END'
		netfault -n 1 --listen unix:here -- sh -c "trap 'echo >told' TERM; while :; do sleep 0.1; done" </dev/null 2>err &
		sleep 1
		kill -TERM $!
		sleep 0.6
		test -e told
		kill -TERM $!
		wait $! || echo $? >status
	END
	assert_equal "$(cat status)" 143
	run -1 grep 'did not end' err
}

# last_node_does COMMAND: the only node runs the command while netfault waits for its reply, after the end of the input.
last_node_does() {
	echo '{"src":"c1","dest":"n1","body":{"type":"read","msg_id":1}}' >request
	COMMAND=$1 in_virtual_time <<-'END'
		netfault -n 1 -- sh -c "read -r init; read -r request; sleep 1; $COMMAND" <request 2>err && status=0 || status=$?
		echo $status >status
	END
}

@test "the last node may exit with status 0 after the end of the input" {
	last_node_does 'exit 0'
	assert_equal "$(<status)" 0
	run -1 grep 'ended with status' err
}

@test "the last node fails the run if it fails or is killed after the end of the input" {
	# A wrapper exits with 143 if its child dies of SIGTERM.
	for code in 3 143; do
		last_node_does "exit $code"
		assert_equal "$(<status)" 1
		grep "node 'n1' ended with status $code" err
	done
	last_node_does 'kill -KILL $$'
	assert_equal "$(<status)" 1
	grep "node 'n1' was killed by signal 9" err
}
