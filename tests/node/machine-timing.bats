#!/usr/bin/env bats
# --machine-timeout: commands that never end, and programs that are slow.  Each test is a script in virtual time.
# bats file_tags=tool:raft-node,tool:paxos-node,tier:rest,unsanitized
# inputs: kv netfault paxos-node raft-node simtime tests/fixtures/machines

# shellcheck disable=SC2154     # set by machine.bash
load timing.bash
load machine.bash

# with_machines <SCRIPT: the script has the functions of machine.bash. With the options `limited`, a command may take 3 s.
with_machines() {
	find_machines
	{
		declare -p bank bad
		declare -f said back end ended apply in_two_parts led_by ask
		cat <<-'END'
			limited='--election-timeout 1s-2s --request-timeout 60s --machine-timeout 3s'
			single() { timeout 120 raft-node --id n1 --nodes n1 "$@" 2>err; }
		END
		cat
	} | in_virtual_time
}

@test "a command that never ends is skipped, its client gets an error, and a restart does not retry it" {
	{ apply 1 1 && apply 2 '{"do":"hang"}' ',"session":"a","seq":1' && apply 3 1; } >first
	{ apply 4 1 && apply 5 '{"do":"hang"}' ',"session":"a","seq":1'; } >second
	for node in raft-node paxos-node "raft-node --lockstep" "paxos-node --lockstep"; do
		rm -rf seen data
		node=$node with_machines <<-'END'
			for part in first second; do
				timeout 120 $node --id n1 --nodes n1 --data data --request-timeout 60s --machine-timeout 3s \
					--machine "tee -a seen | $bad" <$part 2>err
			done >out
		END
		assert_equal "$node: $(answers <out | paste -sd ,)" "$node: 1 1,2 error 14,3 2,4 3,5 error 14"
		assert_equal "$(grep -c hang seen)" 1
	done
}

@test "a program that hangs after a restart in lockstep gets no request for a snapshot" {
	{ apply 1 1 && apply 2 '{"do":"crash"}'; } >first
	with_machines <<-'END'
		# The program kills its node, so the command stays undecided.
		bash -c 'exec raft-node --id n1 --nodes n1 --lockstep --machine "$0; kill -KILL $$; sleep 5"' "$bad" <first || echo $? >status
		apply 3 1 | single --lockstep --snapshot-every 2 --machine-timeout 3s --machine "sed -u s/crash/hang/ | $bad" >out
	END
	assert_equal "$(cat status)" 137
	assert_equal "$(answers <out)" "3 2"
}

@test "the very first command is skipped before the default request timeout expires" {
	with_machines <<-'END'
		apply 1 '{"do":"hang"}' | single --volatile --machine-timeout 2s --machine "$bad" >out
	END
	assert_equal "$(answers <out)" "1 error 14"
}

@test "a program may take longer to start than to reply, and so may its successor after a skipped command" {
	{ apply 1 1 && apply 2 '{"do":"hang"}' && apply 3 1; } >requests
	with_machines <<-'END'
		single $limited --machine "sleep 4; exec $bad" <requests >out
	END
	assert_equal "$(answers <out)" $'1 1\n2 error 14\n3 2'
}

@test "a program may take longer to restore a snapshot than to reply" {
	apply 1 '{"from":"ann","to":"bob","amount":5}' >requests
	echo '{"src":"c","dest":"n1","body":{"type":"snapshot","msg_id":2}}' >last
	with_machines <<-'END'
		in_two_parts 1 | single --machine "$bank" >out
		slow='while read -r line; do case $line in *restore*) sleep 4 ;; esac; echo "$line"; done'
		apply 3 '{"balance":"bob"}' | single $limited --machine "{ $slow; } | tee seen | $bank" >out
	END
	assert_equal "$(answers <out)" "3 105"
	assert_equal "$(grep -c restore seen)" 1
}

# bats test_tags=long
@test "a command that never ends does not stop a cluster, even if all nodes restart while they wait for it" {
	with_machines <<-'END'
		back netfault -n 3 -- raft-node $limited --machine "tee -a seen.{id} | $bad"
		ask 1 1
		ask 2 '{"do":"hang"}'
		ask 3 1
		apply 4 '{"do":"hang"}' >&5
		for id in n1 n2 n3; do eventually said hang seen.$id 2; done
		for n in 1 2 3; do
			echo '{"src":"c","dest":"net","body":{"type":"restart","msg_id":7'$n',"node":"n'$n'"}}' >&5
		done
		for n in 1 2 3; do eventually said "\"in_reply_to\":7$n[,}]" out; done
		ask 5 1
		eventually led_by n2
		to=n3 ask 6 1
		end
		exit $status
	END
	run answers <out
	assert_line "2 error 14"
	assert_line "3 2"
	assert_line "5 3"
	assert_line "6 4"
}

@test "a command that hangs on the leader takes effect nowhere, although the followers have run it" {
	with_machines <<-'END'
		node="exec raft-node $limited --snapshot-every 2 --machine"
		back netfault -n "n1=$node '$bad'" -n "n2=$node 'sed -u s/hang/work/ | tee seen | $bad'" \
			-n "n3=$node 'sed -u s/hang/work/ | $bad'"
		eventually led_by n1
		ask 1 1
		apply 2 '{"do":"hang"}' >&5
		apply 3 1 >&5
		eventually said work seen
		eventually said '"in_reply_to":3[,}]' out
		eventually led_by n2
		ask 4 1
		end
	END
	run answers <out
	assert_line "2 error 14"
	assert_line "3 2"
	assert_line "4 3"
}

@test "an acknowledged command stays in effect, although the next leader's program hangs on it" {
	with_machines <<-'END'
		node="exec raft-node $limited --machine"
		back netfault -n "n1=$node 'sed -u s/hang/work/ | $bad'" -n "n2=$node '$bad'" -n "n3=$node 'sed -u s/hang/work/ | $bad'"
		eventually led_by n1
		ask 1 '{"do":"hang"}'
		eventually led_by n2
		eventually said "^n2: raft-node: state machine '.*': no reply within 3 s" err
		to=n3 ask 2 1
		end
	END
	run answers <out
	assert_line "1 1"
	assert_line "2 2"
}

# bats test_tags=long
@test "a node that was stopped for longer than the limit does not blame its program, and catches up from a snapshot" {
	applies 1000 '{"from":"ann","to":"bob","amount":1}' | split -l 100 - batch.
	with_machines <<-'END'
		node="exec raft-node $limited --snapshot-every 20 --machine"
		back netfault -n "n1=$node '$bank'" -n "n2=$node '$bank'" -n "n3=echo \$\$ >pid; $node 'tee -a seen | $bank'"
		eventually led_by n1
		kill -STOP "$(<pid)"
		sleep 4
		for batch in batch.*; do
			cat $batch >&5
			eventually said '"apply_ok"' out $((sent += 100))
		done
		kill -CONT "$(<pid)"
		eventually said '^{"restore"' seen
		to=n3 ask 1001 '{"total":true}'
		end
	END
	run answers <out
	assert_line "1001 500"
}

@test "when only a follower's program hangs, that node exits and the others continue" {
	with_machines <<-'END'
		node="exec raft-node --volatile $limited --machine"
		back netfault -n "n1=$node cat" -n "n2=$node cat" -n "n3=$node '$bad'"
		eventually led_by n1
		ask 1 0
		apply 2 '{"do":"hang"}' >&5
		eventually said "^n3: raft-node: state machine '$bad': " err
		ask 3 '"after"'
		eventually said "^netfault: node 'n3' ended" err
		end
		echo $status >status
	END
	assert_equal "$(cat status)" 1
	assert_equal "$(grep -c "^netfault: node 'n3' ended with status 4" err)" 1
	run answers <out
	assert_line --regexp '^3 .*"after"'
}
