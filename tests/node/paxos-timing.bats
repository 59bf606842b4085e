#!/usr/bin/env bats
# Registers and roles with slow disks, slow links and long lines.  Each test is a script in virtual time.
# bats file_tags=tool:paxos-node,tier:rest,each-protocol,unsanitized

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
	assert [ "$(<bytes)" -lt 25000000 ]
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
