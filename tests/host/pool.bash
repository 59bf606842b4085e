# shellcheck shell=bash disable=SC1091,SC2154  # host.bash sets the ports and `started`
# pool: holds many connections of several clients to host n1.  pool.py lists the commands.

. "${BASH_SOURCE[0]%/*}/host-redis.bash"

http_port=24580

# add_clients NAME...
add_clients() {
	local client
	faultline-certs client "$@" >/dev/null
	for client; do
		cp -rT "cluster/clients/$client" "$client"
		echo "clients-port $clients_port" >>"$client/host"
	done
}

start_pool() {
	mkfifo pool-commands pool-replies
	python3 "${BASH_SOURCE[0]%/*}/pool.py" "$(address_of n1)" "$redis_port" <pool-commands >pool-replies 3>&- &
	started+=($!)
	exec 6>pool-commands 7<pool-replies
}

pool() {
	local reply
	echo "$*" >&6 && read -r reply <&7 && echo "$reply"
}

# pool_is REPLY COMMAND...
pool_is() { [ "$(pool "${@:2}")" = "$1" ]; }

assert_pool() { assert_equal "$(pool "${@:2}")" "$1"; }

reload() { faultline-host -f "$1/host" reload; }

# http HOST PATH
http() { curl -s --noproxy '*' "http://$(address_of "$1"):$http_port$2"; }

# shows HOST PATH PATTERN
shows() { http "$1" "$2" | grep -Eq "$3"; }

# processes_of HOST: prints the process id and the name of each descendant of the host.
processes_of() {
	local parents
	parents=$(cat "$1/run/pid")
	while [ -n "$parents" ]; do
		pgrep -l -P "$parents" || true
		parents=$(pgrep -d , -P "$parents" || true)
	done
}
