# metrics: starts nodes that write NODE.prom, and reads those files. Load node.bash first.
# shellcheck disable=SC2153     # node.bash sets NODE

# metric NODE NAME[{LABEL="VALUE"}]: prints the value of a sample. NAME has no faultline_ prefix.
metric() {
	local name=${2%%\{*} label=
	[[ $2 != *\{* ]] || label=,${2#*\{}
	grep -F "faultline_$name{id=\"$1\"$label" "$1.prom" | awk '{ print $2 }'
}

# metric_is NODE NAME CONDITION: succeeds if the sample exists and meets an awk condition such as `> 0`.
metric_is() {
	metric "$1" "$2" 2>/dev/null | awk "\$1 $3 { met = 1 } END { exit !met }"
}

# follower_is FOLLOWER NAME CONDITION: the same for follower_NAME, as reported by whichever node leads.
follower_is() {
	local node
	for node in n1 n2 n3; do
		! metric_is $node "follower_$2{follower=\"$1\"}" "$3" || return 0
	done
	return 1
}

# metrics_cluster [OPTION...]: starts n1, n2 and n3, points kv at them, and waits until each has the cluster's id.
metrics_cluster() {
	local node
	export FAULTLINE_SERVER=unix:$PWD/socket
	netfault -n 3 --listen "$FAULTLINE_SERVER" -- "$NODE" --metrics '{id}.prom' --metrics-every 20ms "$@" \
		</dev/null >/dev/null 2>>err 3>&- &
	children+=("$!")
	kv -t 60s wait leader
	for node in n1 n2 n3; do
		eventually grep -qs 'cluster_id="[0-9]' $node.prom
	done
}
