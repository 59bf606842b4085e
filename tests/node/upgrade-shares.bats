#!/usr/bin/env bats
# Version 6 of the store in clusters with 0.5.0.  The names that start with @ are those that netfault gives to clients under rights.
# bats file_tags=tool:raft-node,tool:paxos-node,tier:peers,slow
# inputs: .git kv netfault paxos-node raft-node
# shellcheck disable=SC2154 # releases.bash and upgrade.bash set older and today

load upgrade.bash

get_status='"type":"status"'

# lease NAME
lease() {
	echo "\"type\":\"lease\",\"lease\":\"$1\",\"ttl\":3600000"
}

# leak SECOND: shop asks n1 for one lease more than the limit, and wants no replies.
leak() {
	seq 0 65536 | awk -v second="$1" '{
		printf "{\"at\":%d%09d,\"src\":\"@shop/c\",\"dest\":\"n1\",", second, int($1 / 1000) * 1e7
		printf "\"body\":{\"type\":\"lease\",\"lease\":\"@shop/%d\",\"ttl\":3600000}}\n", $1
	}'
}

@test "without named clients, a new cluster stays at version 5, and 0.5.0 joins it and opens its directories" {
	from 964e10be
	for node in raft-node paxos-node; do
		{
			request 2 n1 "$(lease job)"
			request 4 n1 '"type":"join","node":"n4"'
			request 9 n1 "$get_status"
		} | mixed new new new old
		assert_equal "$(reply 4 .type) $(reply 9 '[.store_version, .understands >= 6]')" 'join_ok [5,true]'
		request 2 n2 "$get_status" | mixed old old old old
		assert_equal "$(reply 2 .leases)" 1
	done
}

@test "a member of 0.5.0 keeps the old limit on all nodes, and its upgrade gives the other clients their share" {
	from 964e10be
	for node in raft-node paxos-node; do
		{
			leak 2
			request 4 n3 "$(lease @billing/job)"
			for id in 1 2 3; do request $((5 + id)) n$id "$get_status"; done
		} | mixed new new old
		assert_equal "$(reply 4 .text)" 'there are too many leases: the limit is 65536'
		for second in 6 7 8; do
			assert_equal "$(reply $second '[.store_version, .leases, .differs]')" '[5,65536,null]'
		done
		assert_equal "$(reply 6 .leases_exhausted)" true
		grep -q 'refuses new leases to all clients: .*"@shop/"; .* once all members run 0.6.0' log
		{ request 4 n3 "$(lease @billing/job)" && request 6 n2 "$get_status"; } | mixed new new new
		assert_equal "$(reply 4 .type) $(reply 6 '[.store_version, .leases, .lease_limited_clients]')" 'lease_ok [6,65537,1]'
	done
}

# bats test_tags=long
@test "a member that is down delays version 6 only until the leases run short" {
	from 964e10be
	for node in raft-node paxos-node; do
		request 2 n1 "$(lease @billing/first)" | mixed old old old
		mixed old new new </dev/null
		{
			request 3 n1 "$get_status"
			leak 4
			request 7 n2 "$(lease @billing/job)"
		} | mixed new new down
		assert_equal "$(reply 3 .store_version) $(reply 7 .type)" '5 lease_ok'
	done
}

@test "0.5.0 cannot join a cluster of version 6, open its directories or restore its backup" {
	from 964e10be
	for node in raft-node paxos-node; do
		{
			request 2 n2 '"type":"write","key":"k","value":1,"session":"@shop/s","seq":1'
			request 4 n1 '"type":"join","node":"n4"'
			request 9 n1 '"type":"backup"'
		} | mixed new new new old
		assert_regex "$(reply 4 .text)" "'n4'.*upgrade"
		jq -j '.body.data // empty' replies >backup
		run -3 "$older/bin/$node" --id n1 --nodes n1 --data "old-$node" --restore backup --lockstep </dev/null
		run -3 "$older/bin/$node" --id n2 --data "$node-n2" --lockstep </dev/null
		rm -r "$node"-n?
		for id in n1 n2 n3; do
			"$node" --id $id --nodes n1,n2,n3 --data "$node-$id" --restore backup --lockstep </dev/null
		done
		request 3 n3 "$get_status" | mixed new new new
		assert_equal "$(reply 3 '[.store_version, .sessions]')" '[6,1]'
	done
}
