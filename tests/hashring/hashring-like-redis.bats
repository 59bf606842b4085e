#!/usr/bin/env bats
# hashring --like redis: the slot table of a running cluster. tests/hashring/hashring-like-peers.bats compares it with Redis.
# bats file_tags=tool:hashring,tier:quick,sanitized-long
# inputs: hashring

# shellcheck disable=SC2154 # bats sets stderr

bats_require_minimum_version 1.5.0
load hashring

a=aaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaa
b=${a//a/b} c=${a//a/c} d=${a//a/d} e=${a//a/e}

# The key "foo" is in slot 12182, and "bar" in slot 5061.
cluster() {
	cat <<-END
		$b 10.0.0.2:6379@16379 master - 0 1700000000000 2 connected 100 8192-12181 12183-16383
		$c 10.0.0.3:6379@16379 slave $a 0 1700000000000 1 connected
		$a 10.0.0.1:6379@16379 myself,master - 0 0 1 connected 0-99 101-8191 12182
		$d 10.0.0.4:6379@16379 master - 0 1700000000000 0 connected
		$e 10.0.0.5:6379@16379 handshake - 0 0 0 disconnected
	END
}

# Prints the slot table of a file as lines "FIRST_SLOT OWNER".
ranges() {
	hashring --like redis -f "$1" --slots 2>err | uniq -f 1 | tr '\t\n' ' ,'
}

@test "every slot has the master that lists it, in every output" {
	cluster >nodes
	assert_equal "$(ranges nodes)" \
		'0 10.0.0.1:6379,100 10.0.0.2:6379,101 10.0.0.1:6379,8192 10.0.0.2:6379,12182 10.0.0.1:6379,12183 10.0.0.2:6379,'
	assert_equal "$(<err)" 'hashring: nodes: cluster nodes, 16384 of 16384 slots assigned: 3 servers'
	run -0 --separate-stderr hashring --like redis -f nodes --json 'x{foo}'
	assert_output --partial '"10.0.0.1:6379"'
	run -0 hashring --like redis -f nodes --explain foo
	assert_line 'slot       12182 of 16384'
	assert_line 'node       10.0.0.1:6379 (weight 1)'
	run -0 --separate-stderr hashring --like redis -f nodes --stats --json foo bar
	assert_line --index 0 --partial '"10.0.0.1:6379","weight":1,"keys":2'
	assert_line --index 2 --partial '"10.0.0.4:6379","weight":0,"keys":0'
	run -0 hashring --like redis -f nodes --draw
	assert_output --partial 10.0.0.2:6379
	run -2 hashring --like redis -f nodes -r 2 foo
	assert_output --partial '--replicas cannot be used with the output of'
}

@test "--diff lists the slots and keys that a reshard moves" {
	cluster >old
	sed "s/ 12182\$//; /^$d/s/\$/ 12182/" old | tac >new
	run -0 --separate-stderr hashring --like redis --diff --slots old new
	assert_output $'12182\t10.0.0.1:6379\t10.0.0.4:6379'
	run -0 --separate-stderr hashring --like redis --diff old new foo bar
	assert_output $'foo\t10.0.0.1:6379\t10.0.0.4:6379'
}

@test "--diff --summary counts no excess for a reshard, but does for an exchange of slots" {
	cluster >old
	sed 's/ 100 8192-/ 100 4096-/; s/101-8191/101-4095/' old >new
	run -0 --separate-stderr hashring --like redis --diff --summary --slots old new
	assert_line --partial '"moved":4096,"moved_share":0.250000,"ideal_share":0.250000,"excess":0,'
	run -0 hashring --like redis --diff --draw old new
	assert_output --regexp 'ideal: 25[.0]* %\)'
	run -0 --separate-stderr hashring --like redis -f new --stats --slots
	assert_line --index 0 --partial '"ideal":0.500000'
	sed 's/ 100 / 12182 /; s/ 12182$/ 100/' old >new
	run -1 --separate-stderr hashring --like redis --diff --summary --slots old new
	assert_line --partial '"ideal_share":0.000000,"excess":2,'
	run -1 hashring --like redis --diff --summary --slots a:1,b:1 a:1,b:1,c:1
}

@test "the address formats of Redis 3 to 8 and Valkey name the master as IP:PORT, or else by its ID" {
	while read -r address name; do
		printf '%s\r\n' "$a $address myself,master - 0 0 1 connected 0-16383" 'vars currentEpoch 1 lastVoteEpoch 0' '' >nodes
		assert_equal "$(ranges nodes)" "0 $name,"
	done <<-END
		10.0.0.1:7000 10.0.0.1:7000
		10.0.0.1:7000@17000,redis-0.example 10.0.0.1:7000
		10.0.0.1:7000@17000,,tls-port=0,shard-id=$b 10.0.0.1:7000
		10.0.0.1:0@17000,,tls-port=7001,shard-id=$b 10.0.0.1:7001
		2001:db8::1:7000@17000,,client-ipv6=::1 2001:db8::1:7000
		:7000@17000 $a
		:0@0,,tls-port=0,shard-id=$b $a
		:0 $a
	END
	assert_regex "$(<err)" 'nodes:1: .* names it by its node ID'
}

@test "a migrating slot stays with its source, and a failed master keeps its slots, each with a warning" {
	cluster | sed "/^$a/s/\$/ [12182->-$d] [5->-$b] [100-<-$b]/; /^$b/s/master/master,fail/" >nodes
	run -0 hashring --like redis -f nodes foo
	assert_line --partial 'nodes:1: master 10.0.0.2:6379 has failed'
	assert_line --partial 'nodes:3: slot 12182 is migrating to 10.0.0.4:6379 (2 slots in all):'
	assert_line --partial 'nodes:3: slot 100 is being imported from 10.0.0.2:6379:'
	assert_line $'foo\t10.0.0.1:6379'
}

@test "the keys of a slot without a master get the owner (unassigned), with a warning" {
	cluster | sed 's/ 12182$//' >nodes
	run -0 hashring --like redis -f nodes foo bar
	assert_line --partial 'nodes: no master serves 1 of the 16384 slots, starting with slot 12182'
	assert_line 'hashring: nodes: cluster nodes, 16383 of 16384 slots assigned: 3 servers'
	assert_line $'foo\t(unassigned)'
	assert_line $'bar\t10.0.0.1:6379'
	run -0 hashring --like redis -f nodes --draw
	refute_output --regexp '\b(nan|inf)\b'
}

@test "an invalid slot table is refused with its line number" {
	while IFS='|' read -r edit message; do
		cluster | sed "$edit" >nodes
		run -3 hashring --like redis -f nodes foo
		assert_output --partial "hashring: nodes$message"
	done <<-'END'
		s/0-99/0-100/|:3: slot 100 is already assigned on line 1
		s/16383/16384/|:1: '12183-16384' is not a slot from 0 to 16383
		s/0-99/[5->-/|:3: '[5->-' is not a slot
		2s/ connected//|:2: incomplete node line
		s/connected .*/connected/|: no master has a slot
	END
}

@test "other output of redis-cli gets a warning or an error that names the right command" {
	printf '%s\n' 0 8191 10.0.0.1 7000 "$a" '' 8192 16383 10.0.0.2 7001 "$b" >slots
	run -0 hashring --like redis -f slots foo
	assert_line --index 0 --partial "slots: the file looks like the output of \`cluster slots\`"
	echo 'NOAUTH Authentication required.' >error
	run -3 hashring --like redis -f error foo
	assert_output --partial "reads the output of \`redis-cli cluster nodes\`"
}

@test "a plain list of nodes still gets the slots of a new cluster" {
	printf '%s\n' "$a 1 # h:1" 10.0.0.2:6379 >nodes
	assert_equal "$(ranges nodes)" "0 $a,8192 10.0.0.2:6379,"
}

@test "--diff identifies masters by node ID, so new or swapped addresses move no key" {
	cluster >old
	for edit in 's/10\.0\.0/10.9.9/' 's/0\.1:/0.X:/; s/0\.2:/0.1:/; s/0\.X:/0.2:/'; do
		sed "$edit" old >new
		run -0 --separate-stderr hashring --like redis --diff --slots old new
		assert_output ''
		assert_regex "$stderr" 'masters have a new address'
	done
	sed "s/10\.0\.0/10.9.9/; s/ 12182\$//; /^$d/s/\$/ 12182/" old >new
	run -0 --separate-stderr hashring --like redis --diff --slots old new
	assert_output $'12182\t10.0.0.1:6379\t10.9.9.4:6379'
	run -0 --separate-stderr hashring --like redis --diff --summary --slots old new
	assert_line --partial '"moved":1,'
	tr abcd 1234 <old | sed 's/m1ster/master/; s/3onne3te4/connected/; /h1n4sh\|sl1ve/d' >new
	run -0 --separate-stderr hashring --like redis --diff --slots old new
	assert_output ''
}

@test "--diff counts no move for a failover, but does for a master that is emptied into a new one" {
	printf '%s\n' "$a 10.0.0.1:1 master - 0 0 1 connected 0-16383" "$b 10.0.0.2:1 slave $a 0 0 1 connected" >old
	for former in 'master,fail -' "slave $b"; do
		printf '%s\n' "$a 10.0.0.1:1 $former 0 0 1 connected" "$b 10.0.0.2:1 master - 0 0 2 connected 0-16383" >new
		run -0 --separate-stderr hashring --like redis --diff old new foo
		assert_output ''
		assert_regex "$stderr" 'master 10.0.0.1:1 failed over to its replica 10.0.0.2:1'
	done
	printf '%s\n' "$a 10.0.0.1:1 slave $c 0 0 1 connected" "$c 10.0.0.3:1 master - 0 0 2 connected 0-16383" >new
	run -0 --separate-stderr hashring --like redis --diff old new foo
	assert_output $'foo\t10.0.0.1:1\t10.0.0.3:1'
}
