#!/usr/bin/env bats
# Registers and roles with slow disks, slow links and long lines.  Each test is a script in virtual time.
# bats file_tags=tool:paxos-node,tier:rest,each-protocol,unsanitized
# inputs: $NODE kv netfault simtime tests/fixtures/kill/fault.c

# shellcheck disable=SC2154     # set by node.bash
export NODE=paxos-node
load timing.bash

# Writes the program `reads NUMBER SECONDS`, which prints a read of the register r for that node at that interval.
# It is one process, because simtime needs much CPU time to start a `sleep` for each request.
write_reads() {
	cat >reads <<-'END'
		#!/usr/bin/perl
		my ($number, $seconds) = @ARGV;
		$| = 1;
		while (1) {
			select undef, undef, undef, $seconds;
			print qq({"src":"c$number","dest":"n$number","body":{"type":"change","msg_id":2,"instance":"r"}}\n) or exit;
		}
	END
	chmod +x reads
	# The scripts ignore its status, and would pass without any reads.
	[[ $(./reads 1 0 | head -n 1) == *'"type":"change"'* ]]
}

@test "rival proposers agree when each flush takes a second" {
	find_fault
	with_cluster -n 3 -- env "LD_PRELOAD=$fault" FAULTLINE_FAULT=slow: paxos-node --data '{id}' <<-'END'
		sleep 6
		for node in n1 n2 n3; do
			kv -t 60s --to $node propose r $node >>values &
			rivals+=($!)
			sleep 0.3
		done
		wait "${rivals[@]}"
	END
	assert_regex "$(uniq -c values)" '^ *3 n[123]$'
}

@test "a leader is elected while a client keeps reading a long register" {
	printf '{"src":"c1","dest":"n2","body":{"type":"change","msg_id":1,"instance":"r","from":null,"to":"%02000000d"}}\n' 0 >long
	write_reads
	with_cluster <<-'END'
		kv transfer n1
		socat -t 1 - UNIX-CONNECT:net <long >stored
		./reads 2 0.1 | socat - UNIX-CONNECT:net >/dev/null &
		sleep 0.3
		kv net crash n1
		kv -t 4s --to n3 put a 1
	END
	grep -q change_ok stored
}

# bats test_tags=long
@test "the registers for a joiner and for a backup do not flood a slow link" {
	with_cluster -n 3 -n n4='paxos-node --join --volatile' --members n1,n2,n3 --rate 20mbit,64M \
		-- paxos-node --volatile <<-'END'
		kv transfer n1
		for name in {1..50}; do kv --to n1 propose "$name" "x$(printf '%0100000d' 0)" >/dev/null; done
		kv -t 20s --to n1 join n4
		kv -t 20s --to n1 backup copy
		kv -t 1s --to n1 put a 1
		kv --to n4 status | jq .counters.bytes_in >bytes
	END
	# Each of three acceptors has 5 MB, and the joiner needs only one copy.
	assert [ "$(<bytes)" -lt 7000000 ]
}

@test "the log stays short when only registers are used" {
	with_cluster -n 1 -- paxos-node --data d --segment-size 64K --snapshot-every 256K <<-'END'
		kv change r null "x$(printf '%050000d' 0)" >/dev/null
		for round in {1..60}; do kv change r >/dev/null; done
		kv status | jq .log_bytes >bytes
	END
	assert [ "$(<bytes)" -lt 1500000 ]
}

@test "the only proposer leads again after it restarts with all roles" {
	for node in n1 n2 n3; do echo --roles acceptor >$node.options; done
	echo --roles proposer >n4.options
	# shellcheck disable=SC2016     # for the other shell
	with_cluster -n 4 -- sh -c 'exec paxos-node --data {id} $(cat {id}.options)' <<-'END'
		kv put a 1
		sleep 2
		kv net crash n4
		: >n4.options
		kv net restart n4
		kv -t 10s put a 2
	END
}

# bats test_tags=long
@test "a proposer that was outbid for a minute succeeds soon after its rival stops" {
	write_reads
	with_cluster <<-'END'
		kv change r null 1
		kv net link 'n2>*' delay=100ms
		./reads 1 0.1 | timeout 60 socat - UNIX-CONNECT:net >/dev/null &
		./reads 2 1 | timeout 60 socat - UNIX-CONNECT:net >/dev/null || true
		kv -t 6s --to n2 change r
	END
}

# with_quorums COUNT [OPTION...] <SCRIPT: the script starts when all nodes vote and n1 leads.
# `refused NODE` checks that a write at that node times out or finds no leader.
with_quorums() {
	{
		cat <<-'END'
			crash() { for node; do kv net crash $node; done; }
			refused() { kv -t 3s --to $1 put k3 3 && fail "$1 has accepted a write" || test $? = 4; }
			all_vote() { kv status >statuses && ! grep -q '"votes":false' statuses; }
			eventually all_vote
			kv transfer n1
			kv --to n1 put k1 1
		END
		cat
	} | with_cluster -n "$1" --no-hints -- paxos-node --data '{id}' --request-timeout 1s "${@:2}"
}

# In this test and the next, no other leader can be elected, so a stall of the machine would end the writes.
@test "4 of 5 promise, 2 of 5 accept: the leader and one follower accept writes, and an election needs four nodes" {
	with_quorums 5 --quorum1 4 --quorum2 2 <<-'END'
		crash n3 n4 n5
		kv --to n1 put k2 2
		kv --to n1 get k1 k2 >values
		kv --to n2 get k2 >>values
		crash n1
		refused n2
		for node in n3 n4; do kv net restart $node; done
		refused n2
		kv net restart n1
		kv -t 20s --to n2 put k3 3
		for node in n2 n1; do kv --to $node get k1 k2 k3; done >>values
	END
	assert_equal "$(xargs <values)" '1 2 2 1 2 3 1 2 3'
}

@test "a grid of six accepts writes while the leader and one node of each other row are up" {
	printf 'n1 n2\nn3 n4\nn5 n6\n' >grid
	with_quorums 6 --quorum-grid grid <<-'END'
		crash n2 n4 n6
		kv --to n1 put k2 2
		kv --to n3 get k1 k2 >values
		crash n3
		refused n1
	END
	assert_equal "$(xargs <values)" '1 2'
}
