#!/usr/bin/env bats
# A voter that was down during membership changes starts with the current members, and a wrong list is still refused.
# bats file_tags=tool:raft-node,tool:paxos-node,tool:netfault,tool:kv,tier:rest,each-protocol,unsanitized,second-long
# inputs: raft-node paxos-node netfault kv simtime

load ../lib/setup
load start.bash

NODE=${NODE:-raft-node}

# miss_changes 'INITIAL...' 'CHANGE...': n3 is down during the changes, in which +n4 is a join and -n1 a leave.
miss_changes() {
	INITIAL=$1 CHANGES=$2 script <<-'.'
		start -n 9 --members "${INITIAL// /,}" -- $NODE --data {id} $OPTIONS
		kv put a old && kv wait caught-up && sleep 1 && kv net crash n3
		for change in $CHANGES; do
			case $change in
			-n3) kv -t 20s leave n3 ;;
			+*) kv -t 20s join "${change#+}" ;;
			-*) kv -t 20s leave "${change#-}" && kv net crash "${change#-}" ;;
			esac
		done
		kv put a precious && sleep 1
	.
	assert_output ''
	: >log
}

# returns 'MEMBER...' 'CRASHED,...' [OPTION...]: n3 catches up, and a write then needs its vote.
returns() {
	MEMBERS=$1 CRASHED=$2 OPTIONS=${*:3} script <<-'.'
		start_named "$MEMBERS" $OPTIONS
		kv -t 20s wait caught-up && kv --to n3 get --stale a
		kv net crash "$CRASHED" && kv -t 20s --to n3 put a new && kv --to n3 get a
	.
	assert_output $'precious\nnew'
}

@test "a voter returns after the other two were replaced" {
	miss_changes 'n1 n2 n3' '+n4 +n5 -n1 -n2'
	returns 'n3 n4 n5' n4
}

@test "a voter with --id returns after the other two were replaced" {
	miss_changes 'n1 n2 n3' '+n4 +n5 -n1 -n2'
	returns 'n3 n4 n5' n5 --id '{id}'
}

# bats test_tags=long
@test "a voter returns by a snapshot after the others were replaced twice" {
	OPTIONS='--snapshot-every 1' miss_changes 'n1 n2 n3' '+n4 +n5 -n1 -n2 +n6 +n7 -n4 -n5'
	returns 'n3 n6 n7' n6
}

# bats test_tags=long
@test "a voter returns after the cluster has grown from three to seven" {
	miss_changes 'n1 n2 n3' '+n4 +n5 +n6 +n7'
	returns 'n1 n2 n3 n4 n5 n6 n7' n1,n2,n4
}

@test "a voter returns after the cluster has shrunk from seven to three" {
	miss_changes 'n1 n2 n3 n4 n5 n6 n7' '-n4 -n5 -n6 -n7'
	returns 'n1 n2 n3' n1
}

@test "a returning voter elects a candidate that it does not know" {
	miss_changes 'n1 n2 n3' '+n4 +n5 -n1 -n2'
	script <<-'.'
		start -n n3="$NODE --data n3" -n n4='exit 0' -n n5="$NODE --data n5"
		kv -t 20s --to n3 get a
	.
	assert_output precious
}

@test "a voter returns in lockstep" {
	miss_changes 'n1 n2 n3' '+n4 +n5 -n1 -n2'
	run -0 --separate-stderr netfault --lockstep --seed 1 --until 10s \
		-n n3="$NODE --data n3" -n n4="$NODE --data n4" -n n5="$NODE --data n5" \
		<<<'{"at":5000000000,"src":"c","dest":"n3","body":{"type":"read","msg_id":1,"key":"a","stale":true}}'
	assert_output --partial precious
}

# bats test_tags=long
@test "--nodes may name the current members, under netfault and on FIFOs" {
	miss_changes 'n1 n2 n3' '+n4 +n5 -n1 -n2'
	cp -r n3 outdated
	script <<-'.'
		fifos '--id n3 --nodes n3,n4,n5 --data outdated' '--id n4 --nodes n3,n4,n5 --data n4'
		fifo_kv -t 20s --to n3 get a
	.
	assert_output precious
	returns 'n3 n4 n5' n4 --id '{id}' --nodes n3,n4,n5
}

@test "a voter returns at a hub, with the current members in --nodes" {
	miss_changes 'n1 n2 n3' '+n4 +n5 -n1 -n2'
	script <<-'.'
		start
		for id in n3 n4; do hub_node "--id $id --nodes n3,n4,n5 --data $id"; done
		kv -t 20s get a
	.
	assert_output precious
}

@test "a voter that keeps its initial --nodes returns under a netfault with the current members" {
	miss_changes 'n1 n2 n3' '+n4 +n5 -n1 -n2'
	script <<-'.'
		start -n n3="$NODE --data n3 --id n3 --nodes n1,n2,n3" -n n4="$NODE --data n4" -n n5="$NODE --data n5"
		kv -t 20s --to n3 get a
	.
	assert_output precious
}

@test "the only member that remains starts alone" {
	script <<-'.'
		start -n 3 -- $NODE --data {id}
		kv put a precious && kv leave n2 && kv leave n3
		stop
		start -n 1 -- $NODE --data {id}
		kv get a
	.
	assert_output precious
}

@test "a voter waits for members that start later, and explains the wait" {
	miss_changes 'n1 n2 n3' '+n4 +n5 -n1 -n2'
	script <<-'.'
		start -n n3="$NODE --data n3" -n n4="sleep 20; exec $NODE --data n4" -n n5='sleep 1000'
		kv -t 2s --to n3 get --stale a
		kv -t 30s --to n3 get a
	.
	assert_line --index 0 --partial 'waits up to 30 s for one of n4,n5 to confirm'
	assert_line --index 1 precious
}

# refused 'NAME...' [OPTION...]: n1 exits without a change to its files, and no node serves a request.
refused() {
	cp -r n1 before
	MEMBERS=$1 OPTIONS=${*:2} script <<-'.'
		start_named "$MEMBERS" $OPTIONS
		kv -t 3s put a lost
	.
	assert_output --regexp 'n1(, n.)* exited with status 2'
	refute_regex "$(cat log)" 'if the members have changed'
	diff -r before n1
}

@test "a list of too few members is refused" {
	script <<<'seed 5'
	refused 'n1 n2'
	assert_output --partial 'start it with its members n1,n2,n3,n4,n5'
}

@test "a wrong list fails a run whose input ends before the poll does" {
	script <<<'seed 3'
	for options in '' '--lockstep --seed 1'; do
		# shellcheck disable=SC2086 # several words
		run -1 netfault $options -n 7 -- "$NODE" --data '{id}' </dev/null
		assert_output --partial 'was created with the members'
	done
}

@test "a list with empty nodes in place of the members is refused" {
	script <<<'seed 3'
	refused 'n1 n4 n5'
	script <<-'.'
		start_named 'n1 n4 n5'
		sleep 40
		kv --to n4 get a
	.
	assert_output --partial "does not start a new cluster while 'n1' holds data"
}

@test "the nodes of another cluster do not confirm a list" {
	script <<-'.'
		start_named 'n1 n4 n5'
		kv put a foreign && kv put b foreign && kv wait caught-up && kv net crash n1,n4,n5
		stop
		rm -r n1
		seed 3
		start_named 'n1 n4 n5'
		sleep 3
		kv --to n1 get a
	.
	assert_output --regexp 'n1 exited with status 2.*start it with its members n1,n2,n3'
}

@test "a member with an older log does not confirm a list" {
	miss_changes 'n1 n2 n3' '+n4 +n5 +n6 +n7'
	script <<-'.'
		start_named 'n1 n3'
		sleep 3
		kv --to n1 get a
	.
	assert_output --partial 'n1 exited with status 2'
}

@test "a node that was removed while it was down is refused" {
	miss_changes 'n1 n2 n3' '+n4 +n5 +n6 -n3 -n1 -n2'
	script <<-'.'
		start_named 'n3 n4 n5 n6'
		sleep 3
		kv --to n3 get a
	.
	assert_output --partial 'n3 exited with status 2'
}

@test "--nodes with more than the current members is refused" {
	script <<<'seed 3'
	refused 'n1 n2 n3 n4' --id '{id}' --nodes n1,n2,n3,n4
	assert_output --partial 'belongs to another cluster'
}

@test "a list that no node confirms is refused after 30 s" {
	script <<-'.'
		seed 3
		start -n n1="$NODE --data n1" -n n4='sleep 1000' -n n5='sleep 1000'
		sleep 31
		kv --to n1 get a
	.
	assert_output --partial 'n1 exited with status 2'
	assert_regex "$(cat log)" 'start it with its members n1,n2,n3.*start it while another member is running'
}

@test "--supervise gives up after one wait for a list that no node confirms" {
	script <<-'.'
		seed 3
		timeout 45 netfault --supervise --listen unix:net -n n1="exec $NODE --data n1" --peer n4=unix:absent --peer n5=unix:absent 2>log
		echo $?
		grep 'giving up' log
	.
	assert_output $'1\nnetfault: node \'n1\' failed to start: giving up'
}

@test "--supervise restarts another program that exits with status 2 after a long run" {
	script <<-'.'
		timeout 80 netfault --supervise --listen unix:net -n n1='echo x >>runs; echo hello; sleep 11; exit 2' 2>log
		echo $? "$(wc -l <runs)"
	.
	assert_output --regexp '^124 [678]$'
}
