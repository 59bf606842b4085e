#!/usr/bin/env bats
# Clusters of the previous release at each of its store versions are upgraded under load and downgraded again, in virtual time.
# bats file_tags=tool:raft-node,tool:paxos-node,tier:peers,each-protocol,unsanitized
# inputs: .git $NODE kv kvload lincheck netfault simtime tests/fixtures/releases
# shellcheck disable=SC2154 # releases.bash sets older

load timing.bash
load releases.bash
load stored.bash

# roll RELEASE VERSION UP: the previous release runs the directories of RELEASE, and has that store version.
# The members UP are upgraded one at a time.  Any other member is down until then, and returns with the previous release.
roll() {
	require_previous_release
	unpack "$1" "$NODE" snapshots
	cat >node <<-END
		[ -e \$1.runs ] || exit 0
		exec "\$(cat \$1.runs)/$NODE" --data \$1 --segment-size 64K --snapshot-every 150
	END
	older=$older today=$bin version=$2 up=$3 in_virtual_time <<-'END'
		run_as() {
			echo "$2" >"$1.runs"
			kv net restart "$1"
			kv -t 60s wait caught-up "$1"
			sleep 1
		}
		all_have() {
			kv status 2>/dev/null | jq -es "map(select(.role)) | length > 1 and all($1)" >/dev/null
		}
		check_replicas() {
			kv -t 60s wait caught-up
			[ "$(kv scrub | grep -c ': intact$')" = 3 ] || fail "$(kv scrub 2>&1)"
			all_have '.store_version == 6 and .cluster_id > 1 and .differs == null'
			[ "$(kv list --keys k | wc -l)" = 200 ]
			kv health
		}

		for id in $up; do echo "$older" >"$id.runs"; done
		netfault --listen unix:net -n 3 -- sh node '{id}' 2>log </dev/null &
		kv -t 60s wait leader
		kvload --nodes "${up// /,}" --sessions --resend 300ms --clients 4 --think 60ms --keys 5 --key-bytes 20 \
			--mix read=2,write=3,cas=2,delete=1 --time 1h --history history >/dev/null &
		load=$!
		sleep 3
		all_have ".store_version == $version" || fail "$(kv status)"

		for id in $up; do run_as "$id" "$today"; done
		all_have '.store_version == 6' || fail "$(kv status)"
		[ -e n3.runs ] || { run_as n3 "$older" && run_as n3 "$today"; }
		kv put --ttl 1h timed 1
		check_replicas

		for id in n1 n2 n3; do run_as "$id" "$older"; done
		kill "$load" && wait "$load" || true
		check_replicas
		all_have '.timers == 1'
	END
	assert [ "$(grep -c '"ok"' history)" -gt 300 ]
	lincheck history
	run ! grep -E 'differ|damaged|ignores|runs a release' log
}

# The previous release gives a cluster its id and version 3 as soon as all members are up.
@test "a cluster at store version 1 with a member down" {
	roll 0.1.0 1 'n1 n2'
}

# bats test_tags=long
@test "a cluster at store version 3" {
	roll 0.3.0 3 'n1 n2 n3'
}

# bats test_tags=long
@test "a cluster at store version 3 with a member down" {
	roll 0.3.0 3 'n1 n2'
}

# bats test_tags=long
@test "a cluster at store version 5" {
	roll 0.6.0 5 'n1 n2 n3'
}

@test "a cluster at store version 5 with a member down" {
	roll 0.6.0 5 'n1 n2'
}
