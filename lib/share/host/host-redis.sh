# shellcheck shell=sh disable=SC2034,SC2154  # faultline-host shares variables
# host-redis.sh: runs kv-redis for faultline-host, if the settings have redis-port.
#
#     port for Redis --> listener --> $run/redis --> kv-redis --> $run/clients
#
# kv-redis runs the clients' scripts, so a client might take it over.  It therefore isolates itself (--isolate), and
# gets no environment but its share of the memory.  Only socat holds the TLS key.

redis_clients_max=5000
# A block must fit into a socket that is ready for writing.  Otherwise socat waits, and stops forwarding the commands of
# a client that sends its whole pipeline before it reads a reply: a deadlock.
redis_block_bytes=8192

# Checks the Redis settings, and that this system can isolate kv-redis.
check_redis() {
	if [ -z "$redis_port" ]; then
		[ -z "$redis_scripts" ] || say "$settings: redis-scripts has no effect: add a line such as 'redis-port 6379'"
		return 0
	fi
	where="$redis_place: redis-port '$redis_port'"
	said=$("$bin/kv-redis" --check-isolation 2>&1) || die 2 "$where: $said"
	if [ "$mode" = closed ]; then
		say "$where: the port stays closed without certificates or 'network trusted': Redis clients can use '$run/redis'"
		return 0
	fi
	[ "$redis_port" -ne "$clients_port" ] || die 2 "$where: must differ from clients-port"
	[ "$redis_port" -ne "$peers_port" ] || die 2 "$where: must differ from peers-port"
	command -v socat >/dev/null || die 4 "$where: cannot open the port: socat is not installed"
}

# supervise_redis PARENT DIRECTORY [OPTION]: the internal command that keeps kv-redis running.  A process that was
# taken over could ignore SIGTERM, so kv-redis gets SIGKILL when this command exits.  With - as PARENT, the command
# belongs to a listener's process group.
supervise_redis() {
	[ "$1" = - ] || trap 'trap - TERM; kill 0' TERM
	[ "$1" = - ] || [ "$PPID" = "$1" ] || exit # the parent exited before --pdeathsig took effect
	cd "$2" || exit 4 # --server would split a path at a comma
	shift 2
	umask 007 # lets the group connect, if it may enter the directory
	until [ -S clients ]; do sleep 0.02; done
	while :; do
		setpriv --pdeathsig KILL env -i FAULTLINE_MEMORY_SHARE="${FAULTLINE_MEMORY_SHARE-}" \
			"$bin/kv-redis" --isolate --server unix:clients --listen unix:redis "$@" >/dev/null &
		wait $! 2>/dev/null
		status=$?
		if [ $status -gt 128 ]; then
			say "kv-redis was killed by signal $((status - 128)): restarting it"
		else
			say "kv-redis exited with status $status: restarting it"
		fi
		sleep 1
	done
}

# Starts kv-redis, and its listener on a trusted network.  Sets $redis to the process group of kv-redis.
start_redis() {
	set --
	[ "$redis_scripts" != off ] || set -- --no-scripts
	setsid setpriv --pdeathsig TERM "$0" supervise-redis $$ "$run" "$@" </dev/null &
	redis=$!
	[ "$mode" != trusted ] || start_listener redis "TCP-LISTEN:$(listen_options "$redis_port" "$client_tcp" $redis_clients_max)" \
		"$(redis_socket)" $redis_block_bytes
}

# A new connection waits up to 5 s while kv-redis starts or restarts.
redis_socket() { printf %s "UNIX-CONNECT:$(path "$run/redis"),retry=50,interval=0.1"; }
