#!/usr/bin/env bats
# --priority: which node leads, and when the leadership moves.  Most tests are scripts in virtual time.
# bats file_tags=tool:raft-node,tool:paxos-node,tier:rest,each-protocol,unsanitized,second-long
# inputs: $NODE kv netfault simtime tests/fixtures/kill/fault.c
# shellcheck disable=SC2153,SC2154     # node.bash sets NODE and fault

load priority.bash

@test "the running voter with the highest priority leads, and status shows the priorities" {
	with_priorities --priority=2 '' --priority=5 <<-'END'
		leads_within 5 n3
		[ "$(kv status | jq -sc 'map(.priority)')" = '[2,0,5]' ]
		script -qec 'kv status' /dev/null >table
		grep 'SNAPSHOT  *PRIORITY' table
		grep '^n3 .* 5.$' table
		stays 20 n3
		kv net crash n3
		leads_within 5 n1
		kv net restart n3
		stays 8 n1
		has_obstacle n1 n3 backoff
		leads_within 3 n3
		grep "'n1' .* leadership was transferred to a node with a higher priority" log
	END
}

# bats test_tags=long
@test "equal priorities move no leadership" {
	with_priorities --priority=3 --priority=3 --priority=3 <<-'END'
		for node in n1 n2; do
			kv transfer $node
			stays 70 $node
		done
	END
}

@test "without priorities, neither the messages nor the table of kv status mention them" {
	with_cluster --trace trace -n 3 -- "$NODE" --volatile <<-'END'
		kv transfer n1
		kv transfer n2
		sleep 1
		[ "$(grep -v status_ok trace | grep -cE '"(priority|candidate|readiness|preferred)"')" = 0 ]
		script -qec 'kv status' /dev/null | grep 'SNAPSHOT.$'
	END
}

# bats test_tags=long
@test "two candidates that start together cost one transfer" {
	with_priorities '' --priority=1 --priority=2 '' '' <<-'END'
		kv transfer n1
		leads_within 70 n3
		grep "'n3' won the election and replaces 'n1'" log
	END
}

# bats test_tags=long
@test "a manual transfer holds for a minute, also against a third node" {
	with_priorities --priority=2 '' --priority=5 <<-'END'
		leads_within 5 n3
		kv transfer n2
		stays 59 n2
		has_obstacle n2 n1 hold
		leads_within 6 n3
	END
}

# bats test_tags=long
@test "repeated manual transfers cause no backoff" {
	with_priorities '' '' --priority=5 <<-'END'
		leads_within 5 n3
		for node in n1 n1 n1 n2; do
			kv transfer $node
			leads_within 66 n3
		done
	END
}

# bats test_tags=long
@test "a manual transfer during the transfer to a higher priority has the last word" {
	cat >filter <<-'END'
		while read -r line; do
			[[ $line != *'"preferred"'* || ! -e armed ]] || { mv armed started; sleep 0.2; }
			echo "$line"
		done
	END
	echo "bash filter | $NODE \"\$@\"" >filtered
	echo 'bash filtered' >n3.run
	with_priorities --priority=1 '' --priority=5 <<-'END'
		kv transfer n1
		touch armed
		sleep 62
		until [ -e started ]; do sleep 0.02; done
		kv --to n1 transfer n1
		sleep 2
		stays 20 n1
	END
}

# bats test_tags=long
@test "a transfer to the present leader starts a hold too" {
	with_priorities '' '' --priority=5 <<-'END'
		kv net crash n3
		node=$(leader)
		kv transfer "$node"
		kv net restart n3
		stays 59 "$node"
		leads_within 6 n3
	END
}

# bats test_tags=long
@test "the handover before a stop holds for a minute" {
	with_priorities '' '' --priority=5 <<-'END'
		leads_within 5 n3
		kill "$(cat n3.pid)"
		sleep 1
		kv net restart n3
		grep 'leadership was transferred before shutdown' log
		stays 57 "$(leader)"
		leads_within 8 n3
	END
}

# bats test_tags=long
@test "the backoff triples with each failure" {
	with_priorities '' '' --priority=5 <<-'END'
		leads_within 5 n3
		returns_after 9 n3
		returns_after 27 n3
	END
}

# bats test_tags=long
@test "the backoff has a limit, and expires" {
	with_priorities '' '' --priority=5 <<-'END'
		leads_within 5 n3
		for seconds in 9 27 81 243 243; do returns_after $seconds n3; done
		stays 400 n3
		returns_after 9 n3
	END
}

# bats test_tags=long
@test "a candidate that reaches only the leader waits until the link is healed" {
	with_priorities --priority=1 '' --priority=5 <<-'END'
		kv net crash n3
		leads_within 5 n1
		kv net link 'n2>n3' loss=1
		kv net restart n3
		stays 40 n1
		has_obstacle n1 n3 cut_off
		kv net heal
		leads_within 7 n3
	END
}

# bats test_tags=long
@test "a candidate whose links lose a fifth of the messages does not lead, but some loss everywhere is no obstacle" {
	with_priorities --priority=1 '' --priority=5 <<-'END'
		kv net crash n3
		leads_within 5 n1
		kv net link 'n3<>*' loss=0.2
		kv net restart n3
		stays 120 n1
		kv net heal
		kv net link 'n*>n*' loss=0.03
		leads_within 30 n3
	END
}

# bats test_tags=long
@test "a distant candidate does not lead an idle cluster, but a distant third node is no obstacle" {
	with_priorities --priority=1 '' --priority=5 <<-'END'
		kv net crash n3
		leads_within 5 n1
		kv net link 'n3<>*' delay=200ms
		kv net restart n3
		stays 30 n1
		has_obstacle n1 n3 no_quorum
		kv net heal
		kv net link 'n2<>*' delay=200ms
		leads_within 15 n3
	END
}

@test "a third node that keeps crashing does not keep the candidate from leading" {
	with_priorities --priority=1 '' --priority=5 <<-'END'
		kv net crash n3
		leads_within 5 n1
		kv net restart n3
		for _ in 1 2 3 4 5 6; do
			kv net crash n2
			sleep 1.2
			kv net restart n2
			sleep 0.8
		done
		leads_within 0 n3
	END
}

# bats test_tags=long
@test "a candidate that lags does not lead" {
	with_priorities --priority=1 '' --priority=5 <<-'END'
		kv net crash n3
		leads_within 5 n1
		kv net link 'n1>n3' delay=500ms
		kv net restart n3
		while kv add count >/dev/null; do sleep 0.1; done &
		stays 20 n1
		kv net heal
		leads_within 5 n3
	END
}

@test "a candidate with a slow disk does not lead" {
	find_fault
	echo "env LD_PRELOAD=$fault FAULTLINE_FAULT=late:.log $NODE" >n3.run
	options=--election-timeout=1500ms-3s
	with_priorities "$options" "$options" "$options --priority=5" <<-'END'
		kv -t 60s transfer n1
		stays 240 n1
		has_obstacle n1 n3 slow_disk
	END
}

# bats test_tags=long
@test "a candidate notices in an idle cluster that its disk hangs, and that it has recovered" {
	find_fault
	echo "env LD_PRELOAD=$fault FAULTLINE_FAULT=hang:hung $NODE" >n3.run
	with_priorities --priority=1 '' --priority=5 <<-'END'
		kv net crash n3
		leads_within 5 n1
		kv net restart n3
		kv wait caught-up
		sleep 2
		touch hung
		stays 30 n1
		rm hung
		leads_within 15 n3
	END
}

@test "the preferred node leads if all disks are slow" {
	find_fault
	for node in n1 n2 n3; do echo "env LD_PRELOAD=$fault FAULTLINE_FAULT=late:.log $NODE" >$node.run; done
	options=--election-timeout=1500ms-3s
	with_priorities "$options" "$options" "$options --priority=5" <<-'END'
		kv net crash n3
		kv -t 60s put a 1
		kv net restart n3
		leads_within 60 n3
	END
}

@test "a node that cannot lead does not stand in the way of the next priority" {
	[ "$NODE" = paxos-node ] || skip "only Paxos has roles"
	with_priorities '' --priority=1 '--priority=5 --roles=acceptor' <<-'END'
		kv transfer n1
		leads_within 70 n2
		stays 30 n2
		grep "could not transfer leadership to 'n3', which has a higher priority: it retries in 9 s" log
	END
}

@test "a leader keeps its place if too few voters are left for an election" {
	[ "$NODE" = paxos-node ] || skip "only Paxos has flexible quorums"
	with_priorities --quorum2=2 --quorum2=2 --quorum2=2 '--quorum2=2 --priority=5' <<-'END'
		kv transfer n1
		kv net crash n2,n3
		stays 80 n1
		has_obstacle n1 n4 no_quorum
	END
}

@test "a priority that is not a whole number is a usage error" {
	for priority in -1 1.5 high 2147483648; do
		run -2 "$NODE" --priority=$priority
		assert_output --partial "--priority '$priority'"
	done
}
