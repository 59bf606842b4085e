#!/bin/sh
# host-client.sh: legacy, for a running host of 0.5.0; see host-legacy.sh.
#
# It serves one TLS connection with the rights of its certificate's holder.  socat has verified the
# certificate, and the decrypted connection is on standard input.
#
#     store          gives the connection to netfault, under the client's name
#     redis SCRIPTS  relays it to the client's own kv-redis, which its first connection starts:
#
#         $run/as/NAME/redis --> kv-redis --isolate --> $run/as/NAME/clients --> netfault, as NAME
# shellcheck disable=SC1091,SC2034,SC2046,SC2154  # the sourced files share variables; an option may be empty
set -u
tool=faultline-host
. "${0%/*}/tool.sh"
. "${0%/*}/host-tls.sh"
. "${0%/*}/host-memory.sh"
cd "$FAULTLINE_RUN" || exit 4

require_name() {
	check_name "$1" || die 2 "refused a client whose certificate has no valid name: $wrong"
	client=$1
}

# socat closes the connection when this process exits, and logs an error if its SIGTERM kills this process.
# If socat exits before --pdeathsig takes effect, the inner shell has another parent, and exits too.
serve_store() {
	netfault --hand-over "$client=unix:tls" || exit
	trap '' TERM
	# shellcheck disable=SC2016  # the inner shell expands these variables
	exec setpriv --pdeathsig KILL sh -c '[ "$PPID" != "$0" ] || exec sleep infinity' "$FAULTLINE_CLIENTS_PID" </dev/null >/dev/null
}

# The processes stay in the listener's process group, and stop with it.  They hold the lock on descriptor 9.
start_redis() {
	rm -f clients redis
	while :; do
		socat $(no_warnings) UNIX-LISTEN:clients,unlink-early,fork "EXEC:netfault --hand-over $client=unix\\:../../tls,nofork"
		sleep 1
	done &
	if [ "$1" = on ]; then set --; else set -- --no-scripts; fi
	FAULTLINE_MEMORY_SHARE=$(client_redis_share ../../rights) faultline-host supervise-redis - . "$@" &
} </dev/null >/dev/null

# Logs at most one line per client and minute.
log_redis_connection() {
	last=''
	[ ! -e logged ] || read -r last <logged
	minute=$(($(date +%s) / 60))
	[ "$last" != $minute ] || return 0
	echo $minute >logged
	say "client '$client' connected to the Redis port from $FAULTLINE_REDIS_PEERADDR"
}

serve_redis() {
	mkdir -p "as/$client" && cd "as/$client" || exit 4
	log_redis_connection
	(! flock --nonblock 9 || start_redis "$1") 9>lock
	exec socat $(no_warnings) -b 8192 STDIO UNIX-CONNECT:redis,retry=250,interval=0.02
}

case $1 in
store) require_name "${FAULTLINE_CLIENTS_OPENSSL_X509_COMMONNAME-}" && serve_store ;;
redis) require_name "${FAULTLINE_REDIS_OPENSSL_X509_COMMONNAME-}" && serve_redis "$2" ;;
esac
