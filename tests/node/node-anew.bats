#!/usr/bin/env bats
# Clusters that began anew, from a backup or from what one node had, beside nodes of the cluster before: what the old majority says
# in its higher term changes nothing, and a node that lost its directory is one of the new ones.
# bats file_tags=tool:raft-node,tool:paxos-node,tier:rest,each-protocol,sanitized-long
# inputs: $NODE kv netfault simtime tests/fixtures/kill/fault.c

# shellcheck disable=SC2030,SC2031,SC2034,SC2153,SC2154     # anew.bash and bats set and use them
load anew.bash

# Writes k1 .. k9 into three nodes and stops them.
begin_old() {
	cluster c "n1 n2 n3" --election-timeout 1s
	for i in {1..9}; do at_cluster c put "k$i" "$i"; done
	at_cluster c wait caught-up
}

nine=$(for i in {1..9}; do printf 'k%d\t%d\n' "$i" "$i"; done)

@test "a lost majority: one node is a cluster with all that it had, and others join it" {
	begin_old
	stop
	run --separate-stderr "$NODE" --id n1 --data c/n1 --new-cluster-may-lose-writes
	assert_equal "$status $output" "0 "
	assert_regex "$stderr" "node 'n1' is now a single-node cluster with all its log entries, up to index [0-9]+"
	diff -r c/n1.old/ c/n2 >/dev/null && fail "n1.old is not n1's"
	rm -r c/n2 c/n3
	own[n2]="--id n2 --join" own[n3]="--id n3 --join"
	cluster c "n1 n2 n3"
	assert_equal "$(at_cluster c --to n1 list)" "$nine"
	at_cluster c --to n1 join n2
	at_cluster c join n3
	at_cluster c put k9 ten
	for node in n1 n2 n3; do
		assert_equal "$(at_cluster c --to $node get k9)" ten
	done
	assert_equal "$(at_cluster c status | jq -s 'map(.cluster) | unique | length')" 1
	# It is no cluster of that backup any more.
	at_cluster c backup file
	run --separate-stderr "$NODE" --id n1 --data other --nodes n1,n2 --restore file </dev/null
	assert_success
	"$NODE" --id n1 --data other --new-cluster-may-lose-writes
	run --separate-stderr "$NODE" --id n1 --data other --restore file </dev/null
	assert_equal "$status $stderr" "2 $NODE: the directory of node 'n1' was not restored from 'file': --restore needs an empty directory"
	# Those who joined keep the number.
	stop
	cluster c "n1 n2 n3"
	assert_equal "$(at_cluster c --to n3 get k9)" ten
	stop
}

@test "the same command twice makes one new cluster" {
	begin_old
	stop
	# A copy that was killed, of a file that is gone since.
	mkdir c/n1.old.faultline.part c/n1.old.part
	touch c/n1.old.faultline.part/00000009.log
	echo mine >c/n1.old.part/notes
	cp -r c/n1 was
	"$NODE" --id n1 --data c/n1 --new-cluster-may-lose-writes
	diff -r -x lock was c/n1.old
	assert_equal "$(cat c/n1.old.part/notes)" mine
	cp -r c/n1 before
	run --separate-stderr "$NODE" --id n1 --data c/n1/ --new-cluster-may-lose-writes
	assert_equal "$status $stderr" "0 $NODE: node 'n1' is already the only member of its cluster: start it normally"
	diff -r c/n1 before
	[ ! -e c/n1.old.2 ]
	# A name that is mistyped makes nothing.
	run --separate-stderr "$NODE" --id n1 --data c/m1 --new-cluster-may-lose-writes
	assert_equal "$status $stderr" "2 $NODE: cannot create a new cluster from 'c/m1': the directory has no log"
	[ ! -e c/m1 ]
}

@test "a new cluster that is killed at any call, or loses the power there, is whole after the same command again" {
	begin_old
	stop
	find_fault
	cp -r c/n1 d
	faulty count:counts "$NODE" --id n1 --data d --new-cluster-may-lose-writes
	read -r calls _ <counts
	[ "$calls" -gt 5 ]
	echo '{"src":"c1","dest":"n1","body":{"type":"list","msg_id":1}}' >list
	for how in kill kill-after power; do
		for n in $(kill_points $how "$calls"); do
			rm -rf d d.old*
			cp -r c/n1 d
			run faulty "$how:$n:7" "$NODE" --id n1 --data d --new-cluster-may-lose-writes
			[ "$status" = 137 ] || fail "$how:$n: $status $output"
			"$NODE" --id n1 --data d --new-cluster-may-lose-writes 2>>err || fail "$how:$n: $(tail -n 1 err)"
			"$NODE" --id n1 --data d <list >out
			assert_equal "$how:$n $(jq '.body.items | length' out)" "$how:$n 9"
			diff -r -x lock -x manifest c/n1 d.old
		done
	done
}

@test "what one node had is safe from the old majority, which comes back in a higher term" {
	begin_old
	at_cluster c net crash n1
	at_cluster c put old 1
	for to in n2 n3 n2; do at_cluster c transfer $to; done
	stop
	"$NODE" --id n1 --data c/n1 --new-cluster-may-lose-writes
	cluster c "n1 n2 n3"
	at_cluster c --to n1 put new 1
	at_cluster c --to n2 put old 2
	eventually status_of c n1 '.counters.strangers > 3' || fail "$(at_cluster c status)"
	assert_equal "$(at_cluster c --to n1 list | tail -n 1)" "$(printf 'new\t1')"
	assert_equal "$(at_cluster c --to n3 get old)" 2
	assert_equal "$(grep -c "node 'n1' ignores messages from 'n[23]', which does not belong to this new cluster" c.err)" 1
	# An old directory is refused as a member, and an empty one is taken.
	run at_cluster c -t 3s --to n1 join n2
	assert_failure
	stop
}

# settle DIR: each node knows all that is committed, after the next start, too.
settle() {
	at_cluster "$1" wait caught-up
	for node in n1 n2 n3; do at_cluster "$1" --to $node snapshot; done
}

# A cluster from a backup of the old one, in which more happened since.
begin_new() {
	begin_old
	at_cluster c backup file
	for to in n2 n3 n1 n2; do at_cluster c transfer $to; done
	at_cluster c put old 1
	settle c
	stop
	cluster new "n1 n2 n3" --restore file
	assert_equal "$(at_cluster new list)" "$nine"
	at_cluster new put new 1
	settle new
}

@test "a member of the old cluster is a stranger to one that began from its backup, and with an empty directory it is taken in" {
	begin_new
	stop
	mv new/n2 away
	cp -r c/n2 new/n2
	own[n1]="--restore file" own[n3]="--restore file"
	cluster new "n1 n2 n3"
	at_cluster new --to n1 put new 2
	assert_equal "$(at_cluster new --to n3 get new)" 2
	run at_cluster new --to n2 -t 2s get new
	assert_failure
	eventually status_of new n2 '.counters.strangers > 0 and .cluster == null'
	assert_equal "$(at_cluster new --to n2 --stale get old)" 1
	assert_equal "$(grep -c "node 'n2' ignores messages from 'n[13]', which belongs to a new cluster" new.err)" 1
	# With the same command as the others, or as any member.
	for options in "--restore file" ""; do
		stop
		rm -r new/n2
		own[n2]=$options
		cluster new "n1 n2 n3"
		at_cluster new put new "with $options"
		assert_equal "$(at_cluster new --to n2 get new)" "with $options"
		assert_equal "$(at_cluster new --to n2 get k1)" 1
		eventually status_of new n1 '.voters == ["n1","n2","n3"]'
		at_cluster new wait caught-up
	done
	stop
}

@test "the majority of the old cluster, back with a higher term, does not reach one node of the new one" {
	begin_new
	stop
	rm -r new/n2 new/n3
	cp -r c/n2 c/n3 new
	own[n1]="--restore file"
	cluster new "n1 n2 n3"
	assert_equal "$(at_cluster new --to n2 get old)" 1
	eventually status_of new n1 '.counters.strangers > 3'
	status_of new n1 '.leader == null'
	assert_equal "$(at_cluster new --to n1 --stale get new)" 1
	run at_cluster new --to n1 --stale get old
	assert_equal "$status" 1
	stop
}

@test "first members that were started without the backup lose nothing to the others" {
	begin_old
	at_cluster c backup file
	stop
	own[n1]="--restore file" own[n2]="--restore file"
	cluster one "n1 n2 n3"
	eventually grep -Eq "(does not vote until it hears|waits for a reply) from 'n3'" one.err
	stop
	unset 'own[n2]'
	cluster two "n1 n2 n3"
	eventually status_of two n1 '.counters.strangers > 0'
	assert_equal "$(at_cluster two --to n1 --stale list)" "$nine"
	stop
	own=()
	rm -r one/n3 two/n2 two/n3
	for dir in one two; do
		cluster $dir "n1 n2 n3" --restore file
		assert_equal "$(at_cluster $dir --to n3 list)" "$nine"
		stop
	done
}

# bats test_tags=long
@test "under all faults there are, in virtual time: what is written to one of the two clusters is on no disk of the other" {
	begin_old
	at_cluster c backup file
	stop
	"$NODE" --id n1 --data c/n1 --new-cluster-may-lose-writes
	{
		# What a writes goes to n1 and n4, what b writes to n2 and n3.
		for ((i = 1; i <= 300; i++)); do
			at $((20 * i)) a "{\"type\":\"write\",\"msg_id\":$i,\"key\":\"k1\",\"value\":\"anew$i\"}"
			at $((20 * i)) b "{\"type\":\"write\",\"msg_id\":$i,\"key\":\"k1\",\"value\":\"past$i\"}"
		done | sed '/"src":"a"/ { p; s/"n1"/"n4"/ }; /"src":"b"/ { s/"n1"/"n2"/; p; s/"n2"/"n3"/ }'
		at 100 a '{"type":"join","msg_id":1000,"node":"n4"}'
		at 3000 a '{"type":"join","msg_id":1001,"node":"n4"}'
	} >input
	# No disk is waited for in virtual time.
	memory=$(mktemp -d "$([ -w /dev/shm ] && echo /dev/shm || echo .)/anew.XXXXXX")
	for seed in $(seq "$(scaled 5 2 1)"); do
		m=$memory/$seed
		cp -r c "$m"
		ASAN_OPTIONS=verify_asan_link_order=0 timeout 120 netfault --lockstep --seed "$seed" --loss 5% --duplicate 5% --delay exponential:5ms --lose-unsynced --nemesis all --every 500ms --calm 4s --until 7s \
			-n n1="$NODE --data $m/n1" -n n2="$NODE --data $m/n2" -n n3="$NODE --data $m/n3" -n n4="$NODE --id n4 --join --data $m/n4" \
			--members n1,n2,n3 <input >out 2>err || fail "seed $seed: $? $(tail -n 3 err)"
		run grep -raoE 'anew[0-9]+' "$m/n2" "$m/n3"
		assert_equal "seed $seed: $output" "seed $seed: "
		run grep -raoE 'past[0-9]+' "$m/n1" "$m/n4"
		assert_equal "seed $seed: $output" "seed $seed: "
		for client in a b; do grep -q "\"dest\":\"$client\".*write_ok" out || fail "seed $seed: nothing was written for $client"; done
		grep -raq 'anew' "$m/n4" || fail "seed $seed: n4 did not join"
	done
}
