# shellcheck shell=sh disable=SC2015,SC2016,SC2046,SC2086,SC2093,SC2154  # faultline-host shares variables
# host-legacy.sh: the internal commands that a host of 0.5.0 or earlier executes between an upgrade and its restart.
#
# Such a host carries TLS with socat.  Its link to another host holds a lock on $run/host-NAME for as long as the settings
# list that host, and `accept` admits only such hosts.  It also executes `listener` and host-client.sh.

# A connection between hosts ends when data stays unacknowledged for 5 s (TCP_USER_TIMEOUT).
peer_tcp=$kept_alive,setsockopt-int=6:18:5000
kill_parent='[ "$PPID" != "$0" ] || kill -s KILL "$0"'

# admit LOCK: gives the decrypted connection on stdin to netfault, and stops its socat when the lock is released.
admit() {
	netfault --hand-over "unix:$run/peers" || exit
	exec setpriv --pdeathsig TERM flock --shared --no-fork "$1" sh -c "$kill_parent" $PPID </dev/null >/dev/null
}

# relay LOCK: the same for a host of an earlier version that is still running, whose netfault needs a relay.
relay() {
	setpriv --pdeathsig TERM flock --shared --no-fork "$1" sh -c "$kill_parent" $$ </dev/null >/dev/null &
	exec socat $(no_warnings) -b 65536 STDIO "UNIX-CONNECT:$(path "$run/peers")"
}

# accept [direct]: runs for each connection at the port for peers, after socat has verified the certificate.  If the
# settings list the certificate's holder, the connection is served until a reload removes that host.  socat itself can
# check only one name.
accept() {
	run=$FAULTLINE_RUN
	holder=${FAULTLINE_PEERS_OPENSSL_X509_COMMONNAME-}
	set -f
	for peer in $holder ${FAULTLINE_PEERS_OPENSSL_X509V3_SUBJECTALTNAME_DNS-}; do
		lock=$run/host-$peer
		check_name "$peer" && [ -e "$lock" ] && ! flock --shared --nonblock "$lock" true || continue
		if [ "${1-}" = direct ]; then admit "$lock"; else relay "$lock"; fi
	done
	check_name "$holder" || holder='?'
	# A refused host retries continually, so it is logged once until the next reload.
	[ -e "$run/refused-$holder" ] ||
		say "refused '$holder' from $FAULTLINE_PEERS_PEERADDR at the port for peers: the settings list no other host of that name"
	: >"$run/refused-$holder"
}

# link NAME ADDRESS PARENT [PORT]: provides the socket to-NAME while that host is reachable, and reconnects after a
# failure.  A repeated error is logged only once.
link() {
	[ "$PPID" = "$3" ] || exit # the parent exited before --pdeathsig took effect
	remote=$(tls_to "$1" "$2" "${4:-$peers_port}" "$peer_tcp")
	socket="UNIX-LISTEN:$(path "$run/to-$1"),unlink-early"
	logged=''
	while :; do
		said=$(exec setpriv --pdeathsig KILL socat -b 65536 "$remote" "$socket" 2>&1)
		said=$(printf '%s\n' "$said" | drop_warnings -n -e 's/.*\] [EW] //p')
		case $logged in
		*"$said"*) ;;
		*) say "connection to $1: $said"
			case $said in connect* | OPENSSL:*) logged="$logged $said" ;; *) logged=$said ;; esac ;;
		esac
		# The other host logs each failed handshake.
		case $said in *certificate* | *alert*) sleep 2 ;; *) sleep 0.2 ;; esac
	done
}
