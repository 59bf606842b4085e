# shellcheck shell=sh disable=SC2015,SC2034,SC2154  # faultline-host shares variables
# host-redis.sh: runs kv-redis for faultline-host, if the settings have redis-port.
#
#     port for Redis --> netfault --relay --> $run/redis --> kv-redis --> $run/clients
#
# With rules, the relay leads to a process that has only one client's rights:
#
#     $run/as/NAME/redis --> kv-redis --> $run/as/NAME/clients --> netfault, as NAME
#
# kv-redis runs the clients' scripts, so a client might take it over.  It therefore isolates itself (--isolate), and
# gets no environment but the variables on memory.  Only netfault holds the TLS key.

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

# start_kv_redis [OPTION]: serves the socket `redis` of this directory in the background.
start_kv_redis() {
	setpriv --pdeathsig KILL env -i FAULTLINE_MEMORY_SHARE="${FAULTLINE_MEMORY_SHARE-}" \
		${FAULTLINE_MEMORY_CLAIM:+"FAULTLINE_MEMORY_CLAIM=$FAULTLINE_MEMORY_CLAIM"} \
		"$bin/kv-redis" --isolate --server unix:clients --listen unix:redis "$@" >/dev/null &
}

# supervise_redis PARENT DIRECTORY [OPTION]: the internal command that keeps kv-redis running.  A process that was
# taken over could ignore SIGTERM, so kv-redis gets SIGKILL when this command exits.
supervise_redis() {
	trap 'trap - TERM; kill 0' TERM
	[ "$PPID" = "$1" ] || exit # the parent exited before --pdeathsig took effect
	cd "$2" || exit 4 # --server would split a path at a comma
	shift 2
	umask 007 # lets the group connect, if it may enter the directory
	until [ -S clients ]; do sleep 0.02; done
	while :; do
		start_kv_redis "$@"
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

# client_redis PARENT DIRECTORY NAME [OPTION]: the internal command that serves one client.  It exits with either of its
# processes.  netfault then kills the other, and runs the command again for the client's next connection.
client_redis() {
	trap 'kill -s KILL 0' TERM
	[ "$PPID" = "$1" ] || exit # the parent exited before its death signal took effect
	client=$3
	mkdir -p "$2/as/$client" && cd "$2/as/$client" && rm -f clients redis || exit 4
	shift 3
	[ "$client" != _unlisted ] || set -- --no-scripts
	FAULTLINE_MEMORY_SHARE=$(client_redis_share ../../rights)
	{
		# shellcheck disable=SC2046  # the option may be empty
		socat $(no_warnings) UNIX-LISTEN:clients,unlink-early,fork "EXEC:netfault --hand-over $client=unix\\:../../tls,nofork"
		kill $$
	} &
	until [ -S clients ]; do
		kill -0 $! || exit 4
		sleep 0.02
	done
	start_kv_redis "$@"
	wait $! 2>/dev/null
}

# Prints netfault's options for kv-redis and its port, quoted for sh.
redis_options() {
	scripts=''
	[ "$redis_scripts" != off ] || scripts=' --no-scripts'
	share=FAULTLINE_MEMORY_SHARE=$FAULTLINE_MEMORY_SHARE
	background "$share" "supervise-redis \$PPID $(quoted "$run")$scripts"
	case $mode in
	trusted) printf ' --relay %s' "$(quoted "tcp:$listen:$redis_port=unix:$run/redis")" ;;
	tls)
		printf ' --relay %s' "$(quoted "tls:$listen:$redis_port=unix:$run/as/{client}/redis")"
		background "$share" "client-redis \$PPID $(quoted "$run") {client}$scripts" ;;
	esac
}
