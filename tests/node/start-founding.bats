#!/usr/bin/env bats
# Empty nodes found no cluster beside a node that holds data, a cluster grows by the printed commands, and it stops quietly.
# bats file_tags=tool:raft-node,tool:paxos-node,tool:netfault,tool:kv,tier:rest,each-protocol,sanitized-long
# inputs: raft-node paxos-node netfault kv simtime
# shellcheck disable=SC2030,SC2031 # a test may choose its own NODE

load ../lib/setup
load start.bash

NODE=${NODE:-raft-node}

raft_only() {
	[ "$NODE" = raft-node ] || skip "paxos-node always waits for all initial members"
}

refute_founded() {
	assert_output --partial "does not start a new cluster while 'n1' holds data"
	refute_output --regexp 'does not exist|^healthy'
}

# grow FROM TO: restarts with more nodes, follows the advice, and then needs the new nodes for a quorum.
grow() {
	FROM=$1 TO=$2 script <<-'.'
		seed "$FROM"
		start -n "$TO" -- $NODE --data {id}
		sleep 15
		kv add counter >/dev/null 2>advice
		stop
		start $(grep -o -e '--members [^`]*' advice) -n "$TO" -- $NODE --data {id}
		eval "$(grep -o 'kv join [^`]*' advice)" && kv net crash n1 && kv get a
		stop
		start -n "$TO" -- $NODE --data {id}
		sleep 5
		kv wait caught-up && kv status | jq -sc 'map(.voters | length) | unique'
	.
	assert_output "precious"$'\n'"[$2]"
	refute_regex "$(sed -n '/is not a member/,$p' log)" 'empty directory|quorum|lost its directory|member (removed|demoted)'
}

@test "a cluster of one grows to three by the printed commands" {
	grow 1 3
}

# bats test_tags=long
@test "a cluster of three grows to seven by the printed commands" {
	grow 3 7
}

@test "extra nodes that are cut off while they catch up elect no leader of their own" {
	script <<-'.'
		start -n 1 -- $NODE --data {id}
		printf '["k%d","%020000d"]\n' $(seq 50 | sed p) | kv import >/dev/null
		kv put a precious
		stop
		start -n 3 -- $NODE --data {id}
		sleep 1
		stop
		start --members n1 -n 3 --link 'n1>*:rate=1mbit' -- $NODE --data {id}
		for id in n2 n3; do kv --to n1 join $id & done
		sleep 5
		kv net partition n1 n2,n3
		sleep 5
		kv status | jq -r 'select(.role == "leader").id'
	.
	assert_output n1
}

@test "an initial member that was removed before its first entry can join again" {
	script <<-'.'
		start -n 3 --delay 20ms --seed 1 -- $NODE --data {id}
		kv net nodes >/dev/null && sleep 0.06 && kv net isolate n3 >/dev/null
		kv --to n1 put a precious && kv --to n1 leave n3
		field n3 .last_index
		sleep 3 && kv net heal && sleep 3
		kv --to n1 join n3 && kv net crash n1 && kv --to n3 get a
	.
	assert_output $'0\nprecious'
	assert_regex "$(cat log)" "node 'n3' is not a member"
}

@test "an extra node joins a restored cluster" {
	script <<-'.'
		start -n 1 -- $NODE --data old
		kv put a precious && kv backup saved >/dev/null
		stop
		start -n 1 -- $NODE --data {id} --restore saved
		kv wait caught-up
		stop
		start -n 3 -- $NODE --data {id}
		sleep 5
		kv join n2 && kv join n3 && kv net crash n1 && kv get a
	.
	assert_output precious
}

@test "a node outside --members joins without --join, and the same command restarts the cluster" {
	script <<-'.'
		seed 1
		start --members n1 -n 2 -- $NODE --data {id}
		kv join n2
		stop
		start --members n1 -n 2 -- $NODE --data {id}
		kv --to n2 get a
	.
	assert_output precious
	assert_regex "$(cat log)" "node 'n2' is not a member .*kv join n2"
}

# bats test_tags=long
@test "extra nodes log that they are not members, and nothing else" {
	script <<-'.'
		seed 3
		start -n 5 -- $NODE --data {id}
		sleep 15
		kv health --json | jq -c .outsiders
	.
	assert_output '["n4","n5"]'
	run sed -n "s/; 'n[123]' was started with other initial members: it lists n1,n2,n3, and .* lists n1,n2,n3,n4,n5$//; /^n[45]:/p" <(sort log)
	assert_output - <<-.
		n4: $NODE: node 'n4' is not a member of the running cluster: to add it, run \`kv join n4\`
		n5: $NODE: node 'n5' is not a member of the running cluster: to add it, run \`kv join n5\`
	.
	grep -q "it lists n1,n2,n3, and 'n4' lists n1,n2,n3,n4,n5" log
}

# bats test_tags=long
@test "the command that adds an extra node works for a name that starts with a dash" {
	script <<-'.'
		seed 3
		start -n 3 -n "-x=$NODE --data x" -- $NODE --data {id}
		sleep 15
		eval "$(kv -t 5s wait caught-up -- -x 2>&1 | cut -d '`' -f 2)"
		kv --to -x get a
	.
	assert_output precious
	assert_regex "$(cat log)" 'kv join -- -x'
}

@test "empty nodes wait for a node that needs 8 s to start, and then refuse" {
	script <<-'.'
		seed 1
		start -n 3 -- sh -c "[ {id} != n1 ] || sleep 8; exec $NODE --data {id}"
		sleep 30
		kv get a
	.
	refute_founded
}

# bats test_tags=long
@test "empty nodes wait for a slow wrapper script that hides its directory" {
	mkdir links && ln -s "$(command -v "$NODE")" links/store
	printf '#!/bin/sh\nsleep 3; exec links/store --data n"1"\n' >inner
	chmod +x inner
	mkdir bin && sed "s|sleep|cd '$PWD'; &|" inner | install /dev/stdin bin/start
	export HOME=$PWD/bin PATH=$PWD/bin:$PATH
	# shellcheck disable=SC2016 # the wrappers expand their variables
	for wrapper in 'sleep 3; exec $NODE --data $1' "tee input | { sleep 3; $NODE --data \$1; }" \
		'tee input | { sleep 3; "${NODE}" --data $1; }' 'tee input | ./inner' 'cd bin; exec ./start' 'exec start' 'exec ~/start'; do
		printf '#!/bin/sh\nset -- n"1"\n%s\n' "$wrapper" >wrapper
		chmod +x wrapper
		script <<-'.'
			rm -rf n?
			seed 1
			start --members n2 -n n1="$PWD/wrapper" -n n2="$NODE --data n2"
			kv --to n2 get a
		.
		refute_founded
	done
}

@test "empty nodes wait for a silent node on another host" {
	mkdir mocks && ln -s "$(command -v cat)" mocks/ssh
	script <<-'.'
		start --members n1 -n n1="$NODE --data n1" -n n2="$PWD/mocks/ssh >output; true"
		kv -t 3s --to n1 put a b 2>/dev/null || kv -t 20s --to n1 put a b && echo "stored after $SECONDS s"
	.
	assert_output --regexp '^stored after 1[01] s$'
}

@test "a user's own nodes that do not reply to init hardly delay a new cluster" {
	printf '%s\n' '# It runs beside raft-node.' 'while read -r line; do :; done' >reader
	echo 'while sleep 0.1; do echo "{\"src\":\"c\",\"dest\":\"b\",\"body\":{}}"; done' >writer
	printf '%s\n' '# It needs date in the PATH.' 'while sleep 1; do date >>beats.log; echo container | zgrep x; done' >beat
	echo 'n1: raft-node: a message of an earlier run' >beats.log
	container=podman script <<-'.'
		start --members n1 -n n1="$NODE --data n1" -n a='cd / && sleep 1000' -n b='sh reader n1' -n c='sh writer' \
			-n d='sh beat' -n e='tail -f ./*.log >/dev/null'
		kv -t 2s --to n1 put a b && echo stored
	.
	assert_output stored
	[ "$NODE" = raft-node ] || return 0
	script <<-'.'
		start -n 2 -n n3='cat >>audit' -- $NODE --data {id}.new --start-with-majority
		kv -t 4s --to n1 put a b && echo stored
	.
	assert_output stored
}

@test "an empty node serves no stale read while another node is starting" {
	script <<-'.'
		seed 1
		start -n 3 -- sh -c "[ {id} != n1 ] || sleep 3; exec $NODE --data {id}"
		kv --to n2 get --stale a
	.
	refute_founded
}

@test "an empty node serves no stale read that directly follows netfault's init" {
	run --separate-stderr "$NODE" --data n2 <<-'.'
		{"src":"net","dest":"n2","body":{"type":"init","msg_id":1,"node_id":"n2","node_ids":["n1","n2","n3"]}}
		{"src":"c","dest":"n2","body":{"type":"read","msg_id":1,"key":"a","stale":true}}
	.
	assert_line --regexp "\"dest\":\"c\".*\"code\":11.*waits for a reply from 'n1', 'n3'"
}

@test "acceptors that --founding has created wait for a node that is starting" {
	NODE=paxos-node
	script <<-'.'
		seed 1
		for id in n2 n3; do $NODE --id $id --nodes n1,n2,n3 --data $id --founding 2>>log; done
		start -n 3 -- sh -c "[ {id} != n1 ] || sleep 8; exec $NODE --data {id}"
		kv get a
	.
	refute_founded
}

@test "empty nodes found no cluster beside a damaged directory, with or without --id" {
	for options in '' '--id {id}'; do
		rm -rf n1
		OPTIONS=$options script <<-'.'
			rm -rf n2 n3
			seed 3
			rm -r n2 n3
			sed -i 's/precious/worthless/' n1/*.log
			start -n 3 -- $NODE --data {id} $OPTIONS
			sleep 30
			kv get a
		.
		refute_founded
		assert_output --partial 'n1 exited with status 3'
	done
}

@test "empty nodes found no cluster beside a node that fails to restore a backup" {
	script <<-'.'
		start -n n1="$NODE --data n1 --restore missing" -n n2="$NODE --data n2" -n n3="$NODE --data n3"
		sleep 30
		kv get a
	.
	refute_founded
}

# bats test_tags=long
@test "empty nodes found no cluster beside the data of a node whose own command is wrong" {
	for command in "$NODE --hartbeat 1s --data 'old data'" "$NODE --dta=old/n1" "./missing --data $PWD/old/n1" "cd defaults && $NODE -x"; do
		COMMAND=$command script <<-'.'
			rm -rf n? old* defaults
			seed 1
			mkdir old defaults
			for copy in 'old data' old/n1 defaults/n1.${NODE%-node}; do cp -r n1 "$copy"; done
			rm -r n1
			start -n n1="$COMMAND" -n n2="$NODE --data n2" -n n3="$NODE --data n3"
			sleep 30
			kv get a
		.
		refute_founded
	done
}

@test "empty nodes found no cluster beside a directory that this user cannot read" {
	mkdir -m 0 n1
	ls n1 2>/dev/null && skip "this user can read any directory"
	script <<-'.'
		start -n 3 -- $NODE --data {id}
		sleep 30
		kv get a
		rmdir n1
	.
	refute_founded
}

@test "the user's own files in the directory of a failed node do not prevent a new cluster" {
	raft_only
	mkdir n3
	touch n3/{1,2024,netfault}.log
	script <<-'.'
		start -n 2 -n n3="$NODE --data n3 -x" -- $NODE --data {id} --start-with-majority
		kv -t 3s put a b && echo stored
	.
	assert_output stored
}

@test "empty nodes found no cluster beside a crashed node, and do once it has lost its data too" {
	script <<-'.'
		start -n 3 -- $NODE --data {id}
		kv put a precious && kv wait caught-up && kv net crash n1,n2,n3
		rm -r n2 n3
		kv net restart n2,n3
		sleep 30
		kv get a 2>refused
		rm -r n1
		kv net restart n1
		kv put a new && kv get a
	.
	assert_output new
	run cat refused
	refute_founded
}

@test "empty members wait for a slow node outside --members that holds data" {
	script <<-'.'
		seed 1
		start --members n2,n3 -n 3 -- sh -c "[ {id} != n1 ] || sleep 3; exec $NODE --data {id}"
		sleep 15
		kv --to n2 get a
	.
	refute_founded
}

@test "a sole initial member that has lost its directory serves no empty store" {
	script <<-'.'
		start --members n2 -n 3 -- $NODE --data {id}
		kv put a precious && kv join n1 && kv join n3
		stop
		rm -r n2
		start --members n2 -n 3 -- $NODE --data {id}
		sleep 30
		kv --to n2 get a
		stop
		rm -r n2
		start --members n2 -n n1="$NODE --data n1" -n n2="$NODE --data n2 --join" -n n3="$NODE --data n3"
		kv -t 20s wait caught-up n2 && kv --to n2 get a
	.
	assert_line --index 0 --regexp 'does not start a new cluster while .* an empty one and --join'
	assert_line --index 1 precious
}

@test "empty nodes found no cluster in lockstep beside a node that refuses the list" {
	netfault --lockstep --seed 1 --until 1s -n 1 -- "$NODE" --data '{id}' </dev/null
	run --separate-stderr netfault --lockstep --seed 1 --until 30s -n 3 -- "$NODE" --data '{id}' \
		<<<'{"at":20000000000,"src":"c","dest":"n2","body":{"type":"read","msg_id":1,"key":"a"}}'
	refute_founded
}

@test "a group with data does not delay a new group" {
	script <<-'.'
		start --group old=1 -- $NODE --data {id}
		kv put a precious
		stop
		start --group old=1 --group new=3 -- $NODE --data {id}
		kv -t 1s --to new put a b && echo stored
	.
	assert_output stored
}

@test "with --start-with-majority a new cluster starts within 3 s without a member that has exited" {
	raft_only
	script <<-'.'
		start -n 2 -n n3="$NODE --dta n3" -- $NODE --data {id} --start-with-majority
		kv -t 3s put a b && echo stored
	.
	assert_output stored
}

@test "with --start-with-majority a new cluster starts within 11 s without a silent member, and kv waits for that by default" {
	raft_only
	script <<-'.'
		start -n 2 -n n3="sleep 1000; $NODE" -- $NODE --data {id} --start-with-majority
		kv -t 5s put a b
		kv put a b && echo "stored after $SECONDS s"
	.
	assert_line --index 0 --partial "a new cluster waits up to 10 s for 'n3', which may hold data"
	assert_line --index 1 --regexp '^stored after 1[01] s$'
}

# bats test_tags=long
@test "every kind of kv command waits by default until a postponed cluster starts" {
	script <<-'.'
		start --members n1 -n 1 -n n2="sleep 1000; $NODE" -- $NODE --data {id}
		for command in 'get a' list health 'lock l true' 'add c' 'put b 1' 'delete d'; do
			{ kv $command; echo "$command: $?"; } >>errors 2>&1 &
			pids+=($!)
		done
		timeout 20 kv watch w 2>>errors
		wait "${pids[@]}"
		cat errors
	.
	assert_line 'health: 0'
	assert_line 'lock l true: 0'
	refute_output --regexp 'no reply|: 4'
}

@test "an existing cluster serves within 1 s beside a silent member, and re-admits an empty one" {
	script <<-'.'
		seed 5
		rm -r n4
		start -n 4 -n n5='sleep 1000' -- $NODE --data {id}
		kv -t 1s --to n1 get a && kv -t 8s wait caught-up n4 && echo admitted
	.
	assert_output $'precious\nadmitted'
}

@test "kv waits for nodes that are being restarted" {
	script <<-'.'
		start -n 3 --restart -- sh -c "[ -e ready ] || exit 4; exec $NODE --data {id}"
		{ sleep 2; touch ready; } &
		kv put a b && echo stored
	.
	assert_output stored
}

@test "a client address reports the exit status, but neither the message nor the log's path" {
	script <<-'.'
		start -n 1 --listen-clients unix:clients -- $NODE --secret
		kv -s unix:clients get a
	.
	assert_output --partial 'n1 exited with status 2; the reason is logged'
	refute_output --regexp 'secret|/log'
}

@test "a healthy cluster with a failed node reports its exit status" {
	script <<-'.'
		seed 3
		start -n 2 -n n3='echo broken >&2; exit 7' -- $NODE --data {id}
		kv health --json | jq -c '[.healthy, .down, (.exits[] | .node, .status, .message)]'
	.
	assert_output '[true,["n3"],"n3",7,"broken"]'
}

@test "kv health --json lists the exits when no node is running" {
	script <<-'.'
		start -n 2 -- sh -c 'exit 7'
		kv health --json | jq -c '[.healthy, (.exits[] | .node, .status)]'
	.
	assert_output '[false,"n1",7,"n2",7]'
}

@test "stopping a healthy cluster logs nothing" {
	for signal in INT TERM; do
		SIGNAL=$signal script <<-'.'
			set -m
			start -n 3 -- $NODE --data {id}
			kv put a b && kv wait caught-up && sleep 1
			: >log
			kill -"$SIGNAL" $!
			wait
		.
		run cat log
		refute_output --regexp 'quorum|lost|no leader'
	done
}
