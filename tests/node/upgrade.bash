# upgrade: a cluster of three hosts under load, each of which runs the previous release or the current one.
# shellcheck disable=SC2154 # releases.bash sets top and older

bats_require_minimum_version 1.5.0
bats_load_library bats-support
bats_load_library bats-assert
load ../lib/eventually.bash
load releases.bash

setup() {
	require_previous_release
	today=$(cd "${FAULTLINE_BIN:-$top/build/bin}" && pwd)
	PATH=$today:$PATH
	cd "$BATS_TEST_TMPDIR" || return
	declare -gA pids=()
}

teardown() {
	local name
	[ -z "${pids[witnesses]-}" ] || stop witnesses		# while its clients still have a cluster
	for name in "${!pids[@]}"; do
		stop "$name"
	done
}

# spawn NAME COMMAND...: its process is pids[NAME], what it says is in NAME.log.
spawn() {
	"${@:2}" </dev/null >>"$1.log" 2>&1 3>&- 4>&- &
	pids[$1]=$!
}

stop() {
	kill -CONT "${pids[$1]}" || true
	kill -TERM "${pids[$1]}" || true
	wait "${pids[$1]}" || true
	unset "pids[$1]"
}

# host BIN NODE: the host's network and its node, which forgets its log soon.
host() {
	local peer peers=()
	for peer in n1 n2 n3; do
		[ "$peer" = "$2" ] || peers+=(--peer "$peer=unix:$peer")
	done
	spawn "$2" netfault --listen "unix:$2" "${peers[@]}" \
		-n "$2=exec '$1/$node' --data data-$2 --snapshot-every 40 --segment-size 64K --election-timeout 1s-2s"
}

# What clients do: it goes through a network without nodes.
ask() {
	kv -s unix:clients --timeout 60s "$@"
}

# status NODE FILTER
status() {
	ask --to "$1" status | jq -e "$2"
}

is() {
	status "$@" >/dev/null
}

# works: each node takes a write, and all see it.
works() {
	local at
	for at in n1 n2 n3; do
		ask --to "$at" put written "$((++written))"
		assert_equal "$(ask --to n1 get written) $(ask --to n2 get written) $(ask --to n3 get written)" "$written $written $written"
	done
	[ "$node" = raft-node ] || assert_equal "$(ask --to "$at" propose decided "$written")" 3
}

# leads NODE: makes it the leader. A transfer expires after an election timeout, which a busy machine can exceed.
leads() {
	eventually ask transfer "$1"
	eventually is "$1" '.role == "leader"'
}

# away NODE BIN: stops the node until the others have dropped the log that it needs, and starts it from BIN.  It gets a snapshot.
# A busy machine can change the leader, so both others must drop their logs.
# A node postpones compaction for a while after it sends a snapshot, so each leader does this once.
away() {
	local last other others=()
	stop "$1"
	for other in n1 n2 n3; do
		[ "$other" = "$1" ] || others+=("$other")
	done
	last=$(for other in "${others[@]}"; do status "$other" .last_index; done | jq -s max)
	for other in "${others[@]}"; do
		eventually is "$other" ".first_index > $last + 40"
	done
	host "$2" "$1"
	eventually is "$1" '.counters.snapshots_installed > 0'
	ask wait caught-up "$1"
}

# restart NODE [BIN]: by default with today's programs.
restart() {
	stop "$1"
	host "${2:-$today}" "$1"
	ask wait caught-up "$1"
}

# begin NODE: a cluster of the previous release, under load.
begin() {
	node=$1 written=0
	for name in n1 n2 n3; do
		host "$older" "$name"
	done
	spawn clients netfault --listen unix:clients --peer n1=unix:n1 --peer n2=unix:n2 --peer n3=unix:n3
	ask wait leader
	works
	spawn load kvload -s unix:clients --nodes n1,n2,n3 --sessions --resend 200ms --clients 16 --think 20ms --keys 40 --mix read=2,write=3,cas=2,delete=1 \
		--time 10m --history history
	# A signal that arrives before the shell has executed kvload can be lost.
	eventually test -e history
}

has_long_history() {
	[ "$(wc -l <history)" -gt 500 ]
}

# The load ends.  Its history is linearizable, and the replicas are equal.
judge() {
	eventually has_long_history
	stop load
	run -0 lincheck history
	ask wait caught-up
	ask --to n1 list >state
	for name in n2 n3; do
		ask --to "$name" list | diff state -
	done
}
