# anew: what the suites share that are about backups, and clusters that begin with something.
#
#     cluster old "n1 n2 n3"; at_cluster old put x 1; stop
#     own[n2]="--join"; cluster new "n1 n2" --restore file

# shellcheck disable=SC2034,SC2154      # node.bash and the suites use and set them
load node.bash

setup() {
	node_setup
	unset FAULTLINE_SERVER
	declare -gA own=()
	memory=
}

teardown() {
	node_teardown
	[ -z "$memory" ] || rm -r "$memory"
}

# cluster DIR MEMBERS OPTION...: its nodes have the options and their directories in DIR, and node N has those of own[N], too; its
# socket is DIR.s, its process `network`, and what it says is added to DIR.err.
cluster() {
	local member members=()
	for member in $2; do
		members+=(-n "$member=exec $NODE --data $1/$member ${own[$member]} ${*:3}")
	done
	mkdir -p "$1"
	netfault --listen "unix:$1.s" "${members[@]}" </dev/null >/dev/null 2>>"$1.err" 3>&- &
	network=$!
	children+=("$network")
	eventually listening "$1.s" || fail "$(cat "$1.err")"
}

# Ends the last one, its nodes too.
stop() {
	kill "$network"
	reap "$network"
}

at_cluster() {
	kv -t "${patience}s" -s "unix:$1.s" "${@:2}"
}

# status_of DIR NODE FILTER: does its status fit the filter of jq now?
status_of() {
	kv -t 5s -s "unix:$1.s" --to "$2" status 2>/dev/null | jq -e "$3" >/dev/null
}
