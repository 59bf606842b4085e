# shellcheck shell=bash disable=SC2154
# Runs start scripts as a user writes them, in virtual time, so that a client's default timeout is exact.
#
# A script has the functions below, `$NODE`, and FAULTLINE_SERVER=unix:net.  The servers' standard error goes to `log`.

# script <SCRIPT: runs it with bats' `run`, and then stops its servers.
# Each script of a test has its own seed, because the clients of two scripts would otherwise choose the same session ids.
script() {
	{
		printf 'source %q\n' "${BASH_SOURCE[0]}" "${BASH_SOURCE[0]%/*}/repair.bash"
		echo 'export FAULTLINE_SERVER=unix:net'
		cat
		echo 'stop'
	} >script
	NODE=$NODE run -0 timeout $((5 * patience)) simtime --seed $((++scripts)) --start 2024-08-22 -- bash script </dev/null
}

# start NETFAULT-ARGUMENT...
start() {
	netfault --listen unix:net "$@" 2>>log &
}

# start_named 'NAME...' [NODE-OPTION...]: starts these nodes, each in the directory of its name.
start_named() {
	local id nodes=() options="${*:2}"
	for id in $1; do nodes+=(-n "$id=exec $NODE --data $id ${options//\{id\}/$id}"); done
	start "${nodes[@]}"
}

stop() {
	local job
	for job in $(jobs -p); do
		kill -- "-$job" || kill "$job"
	done 2>/dev/null
	wait
}

# seed COUNT [PROGRAM]: leaves the directories of a cluster in which the key `a` has the value `precious`.
seed() {
	start -n "$1" -- "${2:-$NODE}" --data '{id}'
	kv put a precious && kv wait caught-up
	stop
	: >log
}

# replace OLD NEW: starts a node, adds it to the cluster, and removes a member.
replace() {
	kv net start "$2" && kv join "$2" && kv leave "$1" && kv wait caught-up
}

# fifos 'OPTIONS'...: one node per argument, on a bus of FIFOs that sends every line to all.
fifos() {
	local inputs
	mapfile -t inputs < <(seq -f 'in%g' $#)
	rm -f bus replies in?
	mkfifo bus replies "${inputs[@]}"
	set -m
	{
		for ((i = 1; i <= $#; i++)); do
			# shellcheck disable=SC2086     # a command line
			{ $NODE ${!i} >bus; cat >/dev/null; } <>"in$i" &
		done
		tee "${inputs[@]}" <>bus | grep --line-buffered '"dest":"kv-' 1<>replies
	} 2>>log &
	set +m
}

fifo_kv() {
	kv -s - -o /dev/fd/3 "$@" 3>&1 <>replies >bus
}

# socket_node NAME 'OPTIONS': a node that socat serves at the Unix socket NAME.sock.
socket_node() {
	socat "UNIX-LISTEN:$1.sock" "EXEC:$NODE ${2//,/\\,}" 2>>log &
}

# hub_node 'OPTIONS': a node that connects to a netfault without nodes.
hub_node() {
	socat UNIX-CONNECT:net,retry=50,interval=0.1 "EXEC:$NODE ${1//,/\\,},nofork" 2>>log &
}

# sockets: netfault as the router of the nodes n1, n2 and n3, which socat serves.
sockets() {
	start --peer n1=unix:n1.sock --peer n2=unix:n2.sock --peer n3=unix:n3.sock
}
