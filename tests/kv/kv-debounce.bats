#!/usr/bin/env bats
# kv watch --exec --debounce: one run of the command per burst of changes.  Each test is a script in virtual time.
# bats file_tags=tool:kv,tool:raft-node,tool:paxos-node,tier:rest,each-protocol,unsanitized,second-long
# inputs: $NODE kv netfault simtime tests/node/node.bash tests/node/timing.bash

# shellcheck disable=SC2154     # set by node.bash
load ../node/timing.bash

@test "a burst runs the command once, with all changes as input and the last one in the variables" {
	with_cluster <<-'END'
		kv watch c/ --debounce 1s --exec 'echo "$(wc -l) $FAULTLINE_KEY=$FAULTLINE_VALUE,$FAULTLINE_DELETED" >>runs' &
		sleep 2
		for i in 1 2 3 4; do kv put c/$i "v $i"; sleep 0.5; done
		[ ! -e runs ] || fail "the command ran during the burst"
		for i in 1 2 3; do kv put other $i; sleep 0.3; done
		[ -e runs ] || fail "another key postponed the command"
		kv delete c/1 c/2
		sleep 20
	END
	assert_equal "$(<runs)" $'4 c/4=v 4,\n2 c/2=,1'
}

@test "a steady stream of changes postpones the command by at most ten times the period" {
	with_cluster <<-'END'
		kv watch --debounce 200ms --exec 'cat >>seen; echo >>runs' &
		sleep 1
		for i in $(seq 50); do kv put k $i; sleep 0.1; done
		sleep 1
	END
	assert_equal "$(wc -l <runs)" 3
	assert_equal "$(jq .value seen)" "$(seq 50)"
}

@test "the changes during a long command cause one further run, although they arrive slowly" {
	seq -f "[\"k%.0f\",\"$(printf '%01000d' 0)\"]" 1500 >pairs
	with_cluster <<-'END'
		kv watch --debounce 1ms --exec '[ -e runs ] || { touch runs; sleep 15; }; wc -l >>runs' &
		sleep 1
		kv put k 1
		sleep 1
		kv import pairs
		sleep 11
		kv put k 2
		kv net link '*>client' delay=50ms
		sleep 20
	END
	assert_equal "$(xargs <runs)" '1 1501'
}

@test "the keys of --initial and the past changes of --from cause one run" {
	with_cluster <<-'END'
		for i in 1 2 3 4; do kv put k$((i % 2)) $i; done
		kv watch --initial --json --debounce 1ms --exec 'wc -l >>initial' &
		kv watch --from 1 --debounce 1ms --exec 'wc -l >>past' &
		kv watch --initial none/ --debounce 1ms --exec 'touch empty' &
		sleep 3
	END
	assert_equal "$(cat initial past | xargs)" '2 4'
	assert [ ! -e empty ]
}

# bats test_tags=long
@test "no change is lost or repeated while each node crashes in turn" {
	with_cluster -n 3 -- "$NODE" --data '{id}' <<-'END'
		kv watch --debounce 50ms --exec 'cat >>seen; sleep 0.3' &
		sleep 1
		for i in $(seq 30); do
			((i % 10 != 5)) || kv net crash n$((i / 10 + 1)) for 1500ms
			kv -t 60s put k $i
			sleep 0.3
		done
		sleep 10
	END
	assert_equal "$(jq .value seen)" "$(seq 30)"
}

@test "a silent follower does not delay the runs" {
	with_cluster <<-'END'
		kv transfer n1
		kv net pause n3
		kv watch --debounce 20ms --exec 'echo $FAULTLINE_VALUE >last' &
		sleep 10
		for i in $(seq 10); do
			kv --to n1 put k "$i"
			sleep 0.25
			[ "$(<last)" = "$i" ] || fail "change $i is late"
		done
	END
}

@test "a failed command is reported and not repeated, and SIGTERM drops the waiting changes" {
	with_cluster <<-'END'
		kv watch --debounce 1s --exec 'echo $FAULTLINE_VALUE >>runs; exit 3' 2>errors &
		sleep 1
		for i in 1 2; do kv put k $i; sleep 3; done
		kv put k 3
		sleep 0.5
		kill $!
		wait $! || echo $? >status
	END
	assert_equal "$(cat runs status | xargs)" '1 2 143'
	assert_equal "$(grep -c 'exit status 3' errors)" 2
}

@test "--debounce needs --exec and a positive time" {
	run -2 kv watch --debounce 1s
	assert_line --index 0 'kv: watch takes --debounce only with --exec'
	run -2 kv watch --debounce 0s --exec true
}
