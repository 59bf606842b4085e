# shellcheck shell=sh disable=SC2034,SC2154  # faultline-host shares variables
# host-memory.sh: divides the memory limit that the processes of a host share.  FAULTLINE_MEMORY_SHARE gives each its
# percentage of that limit.  netfault keeps what its queues need, and passes the rest of its share to the node.

scripts_percent=4 # for the shells and the state of TLS connections
redis_percent=8

check_memory_share() {
	case ${FAULTLINE_MEMORY_SHARE:-100} in
	[1-9] | [1-9][0-9] | 100) ;;
	*) die 2 "FAULTLINE_MEMORY_SHARE '$FAULTLINE_MEMORY_SHARE': must be a whole percentage from 1 to 100" ;;
	esac
}

# part_of_share NUMERATOR DENOMINATOR: prints that fraction of this process's share, and at least 1.
part_of_share() {
	set -- $((${FAULTLINE_MEMORY_SHARE:-100} * $1 / $2))
	echo $(($1 > 0 ? $1 : 1))
}

# Sets $netfault_share.  The other processes inherit the share of kv-redis.
divide_memory() {
	if [ -z "$redis_port" ]; then
		netfault_share=$(part_of_share $((100 - scripts_percent)) 100)
		return
	fi
	netfault_share=$(part_of_share $((100 - scripts_percent - redis_percent)) 100)
	FAULTLINE_MEMORY_SHARE=$(part_of_share $redis_percent 100)
	export FAULTLINE_MEMORY_SHARE
}

# client_redis_share RIGHTS: prints the share of one client's kv-redis.  Each client in that file can have such a process.
client_redis_share() {
	part_of_share 1 "$(awk 'NF && !seen[$2]++ { clients++ } END { print clients ? clients : 1 }' "$1" 2>/dev/null || echo 1)"
}
