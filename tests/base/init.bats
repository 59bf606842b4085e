#!/usr/bin/env bats
# Every tool as process 1 of a PID namespace, as in a container.
# bats file_tags=tool:base,tier:rest,unsanitized
# inputs: faultline faultline-certs faultline-host hashring kv kv-redis kvload lincheck netfault paxos-node raft-node simtime spacetime
# shellcheck disable=SC2016,SC2154  # child shells expand their variables; eventually.bash sets patience

load ../lib/setup

container=(unshare --pid --fork --kill-child --mount-proc --map-root-user)

teardown() {
	[ -z "${outer-}" ] || kill -KILL "$outer"
	[ -z "${network-}" ] || kill "$network"
}

need_namespaces() { "${container[@]}" true || skip 'PID namespaces are not available'; }

start_store() {
	netfault -n 1 --listen unix:store -- raft-node --volatile </dev/null >/dev/null 2>&1 3>&- &
	network=$!
	export FAULTLINE_SERVER=unix:store
	kv -t "${patience}s" put k v
}

has_tool() { init=$(pgrep -P "$outer") && pgrep -P "$init"; }

# start COMMAND...: runs the command as process 1, with an input that never ends. Sets $init.
start() {
	[ -p input ] || mkfifo input
	"${container[@]}" "$@" <>input >output 2>errors 3>&- &
	outer=$!
	eventually has_tool
	init=$(pgrep -P "$outer")
}

# assert_stops SIGNAL STATUS
assert_stops() {
	local status=0
	kill -s "$1" "$init"
	wait "$outer" || status=$?
	outer=
	assert_equal "$status" "$2"
}

@test "SIGTERM stops each tool with status 143" {
	need_namespaces
	start_store
	local command
	for command in 'hashring -n a' 'kv watch' 'kv wait-for never' 'kv-redis --listen unix:redis' 'kvload --time 1h --rate 1' \
		lincheck spacetime 'raft-node --volatile' 'paxos-node --volatile' 'netfault -n 1 -- cat' \
		'faultline crash-test --setup cat<>/proc/1/cwd/input --check true -- true'; do
		echo "$command"
		# shellcheck disable=SC2086  # the words of a command
		start $command
		assert_stops TERM 143
	done
}

@test "faultline-host reloads on SIGHUP, and reports no failure after SIGTERM" {
	need_namespaces
	printf '%s\n' 'name n1' 'host n1 127.0.0.1' "data $PWD/data" "run $PWD/run" >host
	start faultline-host -f host run
	kv -s unix:run/clients -t "${patience}s" put k v
	touch run/reloading
	kill -s HUP "$init"
	eventually test ! -e run/reloading
	assert_stops TERM 143
	run -1 grep faultline-host: errors
}

@test "SIGTERM stops faultline-host connect, which removes its sockets" {
	need_namespaces
	"${container[@]}" faultline-certs host n1=127.0.0.1
	"${container[@]}" faultline-certs client alice
	XDG_RUNTIME_DIR=$PWD start faultline-host -f cluster/clients/alice/host connect
	eventually test -s output
	assert_stops TERM 143
	run -1 compgen -G 'faultline.*'
}

@test "input, output and exit status pass through" {
	need_namespaces
	run -0 "${container[@]}" hashring -n a <<<key
	assert_output $'key\ta'
	run -7 "${container[@]}" simtime -- sh -c 'exit 7'
	run -2 "${container[@]}" faultline-host --no-such-option
}

has_only_tool() { [ "$(pgrep -c -P "$init")" = 1 ]; }

@test "orphans are reaped" {
	need_namespaces
	start_store
	start kv watch --initial --exec '(true &); (true &); echo done'
	eventually grep -q 'done' output
	eventually has_only_tool
	assert_stops TERM 143
}
