#!/usr/bin/env bats
# --priority: the number of elections while the preferred node crashes 60 times in two minutes.  Each test prints its counts.
# bats file_tags=tool:raft-node,tool:paxos-node,tier:rest,each-protocol,sanitized-long
# inputs: $NODE netfault

load ../lib/setup
load links.bash

# count_elections SEED <PLAN: n3 leads at 10 s, when the crashes start.  Prints the elections of the next two minutes,
# as the terms in which n2 has had a leader.  Fails unless n3 leads again in the end.
count_elections() {
	cat >plan
	{
		statuses 9900
		writes 10000 200 600 n2 10
		seq -f '{"at":%g000000,"src":"admin","dest":"n2","body":{"msg_id":1,"type":"status"}}' 10000 100 130000
		statuses 400000
	} | sort -n -t : -k 2 >requests
	netfault --lockstep --scratch --seed "$1" --delay 1ms --until 401s --plan plan \
		-n "n1=$NODE --priority 2" -n "n2=$NODE" -n "n3=$NODE --priority 5" <requests >replies 2>log
	jq -es 'map(select(.src == "n2" and .body.type == "status_ok").body | select(.leader)) |
		select(first.leader == "n3" and last.leader == "n3") | .[:-1] | map(.term // .ballot) | unique | length - 1' replies
}

# crashes DOWN <TIMES: prints a plan in which n3 is down for DOWN ms from each of these times on.
crashes() {
	awk -v down="$1" '{
		printf "{\"at\":\"%dms\",\"type\":\"crash\",\"node\":\"n3\"}\n", $1
		printf "{\"at\":\"%dms\",\"type\":\"restart\",\"node\":\"n3\"}\n", $1 + down
	}'
}

# assert_few_elections DOWN COMMAND...: the command prints the times of the crashes, and gets the seed as its last argument.
assert_few_elections() {
	local seed count counts=()
	for seed in $(seq "$(scaled 10 1)"); do
		assert_equal "$("${@:2}" "$seed" | wc -l)" 60
		count=$("${@:2}" "$seed" | crashes "$1" | count_elections "$seed")
		counts+=("$count")
		((count >= 1 && count <= 8)) || fail "seed $seed has $count elections: $(grep elected log)"
	done
	echo "# elections by seed: ${counts[*]}" >&3
}

regular() {
	seq 10000 2000 128000
}

# The gaps are random, and at least 200 ms.
irregular() {
	jq -n --argjson seed "$1" '[foreach range(60) as $i ($seed * 7919; . * 16807 % 2147483647; . % 108000)] |
		sort | to_entries[] | 10000 + .value + 200 * .key'
}

# Each pause is just long enough for the node to lead again.
bursts() {
	seq 10000 200 12800
	seq 26000 200 28800
	seq 60000 200 62800
	seq 126000 200 128800
}

# bats test_tags=long
@test "a crash every two seconds with a restart after one second causes at most 8 elections" {
	assert_few_elections 1000 regular
}

@test "a crash every two seconds with an immediate restart causes at most 8 elections" {
	assert_few_elections 10 regular
}

# bats test_tags=long
@test "crashes at random times cause at most 8 elections" {
	assert_few_elections 100 irregular
}

# bats test_tags=long
@test "bursts of crashes with long pauses cause at most 8 elections" {
	assert_few_elections 100 bursts
}
