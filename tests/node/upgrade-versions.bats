#!/usr/bin/env bats
# The version of the store in clusters with earlier releases: what nodes know of each other, and members that are too old.
# bats file_tags=tool:raft-node,tool:paxos-node,tier:peers,slow
# inputs: .git kv netfault paxos-node raft-node
# shellcheck disable=SC2154 # releases.bash and upgrade.bash set older and today

load upgrade.bash

write='"type":"write","key":"plain","value":1'
write_with_ttl='"type":"write","key":"timed","value":1,"ttl":3600000'
get_status='"type":"status"'

# fault SECOND TYPE NODE
fault() {
	request "$1" net "\"type\":\"$2\",\"node\":\"$3\""
}

# Makes n1 and n2 found a cluster without n3.
found_with_two() {
	local id
	rm -rf "$node"-n? "started-$node"
	for id in n1 n2; do
		[ "$node" = raft-node ] || paxos-node --founding --id $id --nodes n1,n2,n3 --data "$node-$id"
	done
	mixed new new down </dev/null
}

@test "a new cluster with an older initial member keeps that member, whichever node leads" {
	for release in aa330d5f bef8e5e5; do
		from $release
		for node in raft-node paxos-node; do
			for releases_of_nodes in 'new new old' 'new old new' 'old new new'; do
				rm -rf "$node"-n?
				# shellcheck disable=SC2086
				{
					request 2 n1 "$write"
					request 8 n1 "$get_status"
					request 9 n2 "$get_status"
					request 10 n3 "$get_status"
				} | mixed $releases_of_nodes
				for second in 8 9 10; do
					assert_equal "$(reply $second '[.keys, .store_version // 3]')" '[1,3]'
				done
			done
		done
	done
}

@test "a new cluster with members of 0.5.0 starts at version 5, and either release opens its directories and backup" {
	from 964e10be
	for node in raft-node paxos-node; do
		for releases_of_nodes in 'new new old' 'old old new'; do
			rm -rf "$node"-n? restored
			# shellcheck disable=SC2086
			{ request 2 n3 "$write" && request 3 n1 "$get_status"; } | mixed $releases_of_nodes
			assert_equal "$(reply 3 '[.keys, .store_version]')" '[1,5]'
			request 2 n1 '"type":"backup"' | mixed new new new
			jq -j '.body.data // empty' replies >backup
			"$older/bin/$node" --id n1 --nodes n1 --data restored --restore backup --lockstep </dev/null
			request 2 n2 '"type":"read","key":"plain"' | mixed old old old
			assert_equal "$(reply 2 .value)" 1
		done
	done
}

@test "a first leader that has restarted since it met older initial members starts the cluster at version 3" {
	from bef8e5e5
	for node in raft-node paxos-node; do
		for second in old new; do
			rm -rf "$node"-n?
			{
				printf '{"at":20000000,"src":"c","dest":"net","body":{"type":"restart","node":"%s"}}\n' n1 n2
				request 8 n3 "$write"
				request 9 n1 "$get_status"
			} | run_mixed new $second old
			assert_equal "$(reply 8 .type) $(reply 9 .store_version)" 'write_ok 3'
		done
	done
}

@test "a restored cluster starts at version 5, unless an initial member is older" {
	from bef8e5e5
	for node in raft-node paxos-node; do
		{ request 2 n1 "$write" && request 3 n1 '"type":"backup"'; } | mixed old old old
		jq -j '.body.data // empty' replies >backup
		for third in old:3 new:5; do
			rm -r "$node"-n?
			for id in n1 n2 n3; do
				"$older/bin/$node" --id $id --nodes n1,n2,n3 --data "$node-$id" --restore backup --lockstep </dev/null
			done
			{ request 8 n1 "$get_status" && request 9 n3 "$get_status"; } | mixed new new "${third%:*}"
			assert_equal "$(reply 8 .store_version) $(reply 9 .keys)" "${third#*:} 1"
		done
	done
}

@test "an upgraded cluster stays at its version, and 0.3.0 and 0.4.0 open its directories again" {
	for release in aa330d5f bef8e5e5; do
		from $release
		for node in raft-node paxos-node; do
			rm -rf "$node"-n?
			request 2 n1 "$write" | mixed old old old
			request 9 n1 "$get_status" | mixed new new new
			assert_equal "$(reply 9 .store_version)" 3
			grep -rqa '{"versions":' "$node-n2"
			request 2 n2 '"type":"read","key":"plain"' | mixed old old old
			assert_equal "$(reply 2 .value)" 1
		done
	done
}

@test "an upgraded cluster gets its first timer with a member down, after all nodes have restarted" {
	from aa330d5f
	for node in raft-node paxos-node; do
		mixed old old old </dev/null
		mixed new new new </dev/null
		{ request 2 n2 "$write_with_ttl" && request 3 n1 "$get_status"; } | mixed new new down
		assert_equal "$(reply 2 .type) $(reply 3 .store_version)" 'write_ok 4'
	done
}

@test "a cluster of 0.1.0 or 0.2.0 gets its first timer and lease although a member has been down since its upgrade" {
	for release in 47ae399 92190e2; do
		from $release
		for node in raft-node paxos-node; do
			rm -rf "$node"-n?
			request 2 n1 "$write" | mixed old old old
			mixed old new new </dev/null
			{
				request 2 n1 '"type":"lease","lease":"l","ttl":1000'
				request 4 n1 "$write_with_ttl"
				request 9 n1 "$get_status"
			} | mixed new new down
			assert_equal "$(reply 2 .type) $(reply 4 .type) $(reply 9 .store_version)" 'lease_ok write_ok 4'
			request 9 n3 "$get_status" | mixed new new new
			assert_equal "$(reply 9 '[.keys, .store_version]')" '[2,4]'
		done
	done
}

@test "0.1.0 and 0.2.0 open a directory that stores the members' versions" {
	for release in 47ae399 92190e2; do
		from $release
		for node in raft-node paxos-node; do
			# Paxos of 0.1.0 opens no directory that a later release has used.
			[ "$release $node" != '47ae399 paxos-node' ] || continue
			rm -rf "$node"-n?
			request 2 n1 "$write" | mixed old old old
			request 2 n1 '"type":"write","key":"later","value":2' | mixed old new new
			grep -rqa '{"versions":' "$node-n2"
			request 9 n2 '"type":"read","key":"later","stale":true' | mixed old old old
			assert_equal "$(reply 9 .value)" 2
		done
	done
}

@test "a leader learns the version of a member that is down from another member" {
	from aa330d5f
	for node in raft-node paxos-node; do
		mixed old old old </dev/null
		mixed old new new </dev/null
		request 2 n1 "$write_with_ttl" | mixed new new down
		assert_equal "$(reply 2 .type)" write_ok
	done
}

@test "a member that was downgraded before it went down blocks the mark, also at a leader that missed the downgrade" {
	from aa330d5f
	for node in raft-node paxos-node; do
		mixed old old old </dev/null
		mixed new new new </dev/null
		{ fault 2 crash n1 && fault 3 crash n3 && fault 4 restart n3; } | mixed new new downgraded
		request 2 n1 "$write_with_ttl" | mixed new new down
		assert_regex "$(reply 2 '"\(.code) \(.text)"')" "^11 .*'n3'"
		request 2 n1 "$write_with_ttl" | mixed new new new
		assert_equal "$(reply 2 .type)" write_ok
	done
}

@test "a member that is downgraded while it is down stops when it returns after the mark" {
	from aa330d5f
	for node in raft-node paxos-node; do
		mixed old old old </dev/null
		mixed new new new </dev/null
		{
			request 2 n1 "$write_with_ttl"
			fault 3 restart n3
			request 12 n2 "$write"
		} | mixed new new late
		assert_equal "$(reply 2 .type) $(reply 12 .type)" 'write_ok write_ok'
		grep -q "node 'n3' runs an older release .* version 4 of the store: upgrade that node" log
		grep -q "node 'n3' ended with status 3" log
	done
}

# comes_late RELEASE NODE
comes_late() {
	from "$1"
	node=$2
	found_with_two
	{
		request 2 n1 "$write_with_ttl"
		fault 3 restart n3
		request 11 n3 "$get_status"
		request 12 n2 "$write"
	} | mixed new new late
	assert_equal "$(reply 2 .type) $(reply 12 .type)" 'write_ok write_ok'
	grep -q "^n1: .*node 'n3' runs an older release .* version 5 of the store: upgrade that node" log
}

assert_returns_after_upgrade() {
	request 9 n3 "$get_status" | mixed new new new
	assert_equal "$(reply 9 '[.keys, .timers, .store_version]')" '[2,1,5]'
}

@test "an initial member of 0.3.0 or 0.4.0 that comes late applies nothing, stops, and returns after an upgrade" {
	for release in aa330d5f bef8e5e5; do
		for node in raft-node paxos-node; do
			comes_late $release $node
			grep -q "^n3: .*snapshot', line 2.*check --machine and the release" log
			grep -q "node 'n3' ended with status 3" log
			assert_returns_after_upgrade
		done
	done
}

@test "an initial member of 0.1.0 or 0.2.0 that comes late applies nothing, is reported, and returns after an upgrade" {
	for release in 47ae399 92190e2; do
		for node in raft-node paxos-node; do
			comes_late $release $node
			assert_equal "$(reply 11 '[.keys, .last_applied]')" '[0,0]'
			run ! grep '^n[12]: .*empty directory' log
			assert_returns_after_upgrade
		done
	done
}

@test "0.4.0 cannot join a cluster of version 5, open its directories or restore its backup" {
	from bef8e5e5
	for node in raft-node paxos-node; do
		{
			request 2 n1 "$write"
			request 4 n1 '"type":"join","node":"n4"'
			request 9 n1 '"type":"backup"'
		} | mixed new new new old
		assert_regex "$(reply 4 .text)" "'n4'.*upgrade"
		jq -j '.body.data // empty' replies >backup
		kv backup --check backup
		run -3 "$older/bin/$node" --id n1 --nodes n1 --data "restored-$node" --restore backup --lockstep </dev/null
		run -3 "$older/bin/$node" --id n2 --data "$node-n2" --lockstep </dev/null
	done
}
