# shellcheck shell=bash
# volumes: a cluster whose nodes each have a small file system, in a mount namespace of the test's own.
# shellcheck disable=SC2154     # bats sets $status and $output

bats_require_minimum_version 1.5.0
bats_load_library bats-support
bats_load_library bats-assert
load ../lib/eventually.bash

NODE=${NODE:-raft-node}

# The default time limit of kv is too short for a busy machine.
kv() {
	command kv -t 60s "$@"
}

volumes_setup() {
	bin=$(cd "${FAULTLINE_BIN:-$BATS_TEST_DIRNAME/../../build/bin}" && pwd)
	export PATH="$bin:$PATH" LC_ALL=C.UTF-8 FAULTLINE_SERVER=unix:s
	cd "$BATS_TEST_TMPDIR" || return
	head -c 100000 /dev/zero | tr '\0' x >value
	network=
	net_options=()
}

volumes_teardown() {
	[ -n "$network" ] || return 0
	kill "$network"
	wait "$network" || true
}

# simulated <SCRIPT: runs the body of a test in virtual time, with all functions of the suite.  The suite must declare simtime.
# Use it if the outcome depends on which node leads.  It is not for volumes, because simtime reports a fixed free space.
simulated() {
	[ -z "${SAN:-}" ] || skip "simtime cannot trace programs with sanitizers"
	# Without a delay no time would pass, and a node would never measure its memory again.
	net_options+=(--delay 5ms)
	{
		declare -p NODE net_options patience
		declare -f
		# shellcheck disable=SC2016
		echo 'trap '\''echo "failed: $BASH_COMMAND"'\'' ERR'
		cat
	} >script
	simtime --seed 1 -- bash -eE script </dev/null 3>&-
}

# start_on SIZE... [-- OPTION...]: one node per size, with its volume at n1, n2 and so on.  The options are the nodes'.
# A node runs the program that the file `program` names when it starts.
start_on() {
	local mounts='' count=0
	while [ $# -gt 0 ] && [ "$1" != -- ]; do
		mkdir "n$((++count))"
		mounts+="mount -t tmpfs -o size=$1 none n$count && "
		shift
	done
	unshare -rm sh -c "$mounts true" || skip "no file system can be mounted here"
	[ -e program ] || echo "$NODE" >program
	[ $# -gt 0 ] || set -- -- --metrics '{id}.prom'
	# shellcheck disable=SC2016
	unshare -rm sh -c "$mounts"' exec "$@"' sh netfault -n $count --listen unix:s --drain 60s "${net_options[@]}" -- \
		sh -c 'exec "$(cat program)" "$@"' sh \
		--data '{id}/d' --segment-size 256K --snapshot-every 512K --metrics-every 200ms --election-timeout 1s \
		"${@:2}" </dev/null 2>log 3>&- &
	network=$!
	kv wait caught-up
}

# fill_quietly NODE...: takes all free space of their volumes.
fill_quietly() {
	local n
	for n; do
		cat /dev/zero >>"/proc/$network/cwd/$n/filler" 2>/dev/null || true
	done
}

# fill NODE...: the same, until each node that runs is low.  A node may free space meanwhile.
fill() {
	local n
	fill_quietly "$@"
	for n; do
		[ "$(kv net nodes | grep -c "^$n.*down")" = 1 ] || eventually is_low_when_filled "$n"
	done
}

empty() {
	local n
	for n; do
		rm "/proc/$network/cwd/$n/filler"
	done
}

is_low_when_filled() {
	fill_quietly "$1"
	[[ $(kv --to "$1" status) == *'"disk_low":true'* ]]
}

# request FIELDS [NODE]: sends one request, and prints the reply.
request() {
	printf '{"src":"c%s","dest":"%s","body":{"msg_id":1,%s}}\n' "$RANDOM" "${2:-n1}" "$1" |
		timeout 60 socat -t 60 - unix-connect:s
}

# request_has FIELDS TEXT [NODE]
request_has() {
	[[ $(request "$1" "${3:-n1}") == *"$2"* ]]
}

is_refused() {
	run command kv -t 500ms "$@"
	[[ $status == 4 && $output == *'did not happen: disk full: '* ]]
}

# assert_refused ARGUMENT...: kv fails for lack of space.
assert_refused() {
	eventually is_refused "$@" || fail "status $status: $output"
}

# health_is STATUS REGEX
health_is() {
	run command kv -t 1s health
	[[ $status == "$1" && $output =~ $2 ]]
}

assert_no_exit() {
	run ! grep "^netfault: node .* exit\|^netfault: node .* ended" log
}
