# shellcheck shell=bash disable=SC2016     # the functions are for the scripts
# priority: clusters with priorities in virtual time.  A script can call the functions below.

load timing.bash

leader() {
	kv -t 20s health --json | jq -r .leader
}

leader_changes() {
	kv --to "$1" status | jq .counters.leader_changes
}

# leads_within SECONDS NODE
leads_within() {
	local end=$((SECONDS + $1))
	until [[ $(kv --to "$2" status 2>/dev/null) == *'"role":"leader"'* ]]; do
		((SECONDS < end)) || fail "$2 does not lead within $1 s: $(tail log)"
		sleep 0.5
	done
}

# stays SECONDS NODE: it leads, and there is no election for that time.
stays() {
	local before
	leads_within 0 "$2"
	before=$(leader_changes "$2")
	sleep "$1" # sleep: in virtual time
	leads_within 0 "$2"
	[ "$(leader_changes "$2")" = "$before" ] || fail "there was an election within $1 s: $(tail log)"
}

# has_obstacle LEADER CANDIDATE OBSTACLE
has_obstacle() {
	local found
	found=$(kv --to "$1" status | jq -r ".followers.$2.obstacle")
	[ "$found" = "$3" ] || fail "the obstacle of $2 is $found, not $3"
}

# returns_after SECONDS NODE: the node crashes as the leader, restarts, and leads again after that time.
returns_after() {
	kv net crash "$2"
	kv wait leader
	kv net restart "$2"
	stays $(($1 - 1)) "$(leader)"
	leads_within 3 "$2"
}

# with_priorities OPTIONS... <SCRIPT: starts one node per argument, from n1 on.  The file ID.pid has a node's process id.
# If the file ID.run exists, its words replace the node's program.
with_priorities() {
	local nodes=() count=0 options
	for options; do
		nodes+=(-n "n$((++count))=sh run n$count $options")
	done
	printf 'echo $$ >$1.pid; exec $(cat $1.run 2>/dev/null || echo %s) --data "$@"\n' "$NODE" >run
	{
		declare -f leader leader_changes leads_within stays has_obstacle returns_after
		cat
	} | with_cluster "${nodes[@]}"
}
