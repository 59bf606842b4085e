# shellcheck shell=sh disable=SC2015,SC2016,SC2034,SC2046,SC2086,SC2093,SC2154  # faultline-host shares variables; pid lists are split at spaces
# host-tls.sh: the mutual TLS connections of faultline-host, which socat carries.
#
#     port for clients --> listener --------------> $run/tls   \
#     port for peers ----> listener --------------> $run/peers  > netfault
#     n2's peers port <--- link <------------------ $run/to-n2 /
#
# Each listener and each link is a process group that runs an internal command of faultline-host.  The link to a host
# holds a lock on $run/host-NAME for as long as the settings list that host, and `accept` admits only such hosts.

# --- socat's addresses ----------------------------------------------------------------

# Escapes the characters of a path that are special in a socat address.
path() {
	case $1 in
	*[!A-Za-z0-9/._-]*) printf %s "$1" | sed 's/[][\\,:!"'\''(){}]/\\&/g' ;;
	*) printf %s "$1" ;;
	esac
}

family() { case $1 in \[*) echo ,pf=ip6 ;; esac }

# An idle connection ends after 11 s without a reply to keepalive probes.
kept_alive=nodelay,keepalive,keepidle=5,keepintvl=2,keepcnt=3
# The kernel holds 128 KiB for a client that does not read, instead of 4 MiB (TCP_NOTSENT_LOWAT).  That is two of socat's blocks.
client_tcp=$kept_alive,setsockopt-int=6:25:131072
# Between hosts it also ends when data stays unacknowledged for 5 s (TCP_USER_TIMEOUT).  A client's connection must not
# have this timeout, because it also expires while the receiver has paused reading.
peer_tcp=$kept_alive,setsockopt-int=6:18:5000
# A caller that stays silent for 10 s (SO_RCVTIMEO) during the TLS handshake is disconnected.
handshake_timeout=setsockopt=1:20:x0a000000000000000000000000000000

# keys ROLE: prints the socat options that present own.pem and trust the role's certificate authority.
keys() { printf %s ",cert=$(path "$own"),cafile=$(path "$certs/$1.pem")"; }

# tls_to NAME ADDRESS PORT TCP_OPTIONS: prints the socat address of a TLS connection to that host.
tls_to() { printf %s "OPENSSL:$2:$3$(family "$2"),commonname=$1,connect-timeout=1,$4$(keys hosts)"; }

# listen_options PORT TCP_OPTIONS MOST: prints the part of a socat address that accepts MOST connections at the port.
listen_options() { printf %s "$1,bind=$listen$(family "$listen"),fork,reuseaddr,so-reuseport,backlog=4096,max-children=$3,$2"; }

# tls_at PORT ROLE TCP_OPTIONS MOST: prints the socat address that accepts MOST connections with a certificate of ROLE.
tls_at() { printf %s "OPENSSL-LISTEN:$(listen_options "$1" "$3" "$4"),$handshake_timeout$(keys "$2")"; }

# --- socat's messages -----------------------------------------------------------------

# socat 1.8 prints warnings (W) even when it succeeds, and a client's failed handshake is only a warning there.
# This filter keeps such failures, and all errors (E).  Its arguments are further options of sed.
drop_warnings() { sed -u -e '/] W /{ /] W SSL_/!d; }' "$@"; }

# Prints the option that turns warnings off, if this socat has it.
no_warnings() { ! socat -d0 -V >/dev/null 2>&1 || echo -d0; }

# --- Internal commands ----------------------------------------------------------------

# socat 1.7.4 can loop forever if it gets SIGTERM while it closes a TLS connection.  So the last signal to any socat
# with such a connection is SIGKILL.
stop_group() {
	trap '' TERM
	kill 0
	sleep 0.1
	kill -s KILL 0
}

# listener PARENT FLAG COMMAND...: keeps the listening socat running.  On SIGHUP it starts another one, which reads the
# certificates again, and then removes the file FLAG.  The two overlap, so that the port never closes.  The established
# connections are separate processes, and continue.
listener() {
	trap 'renew=1' HUP
	trap stop_group TERM
	[ "$PPID" = "$1" ] || exit # the parent exited before --pdeathsig took effect
	flag=$2 current=''
	shift 2
	while :; do
		renew=''
		setpriv --pdeathsig TERM "$@" &
		next=$!
		sleep 1
		if kill -0 $next 2>/dev/null; then
			[ -z "$current" ] || kill $current
			current=$next
		fi
		[ -n "$renew" ] || rm -f "$flag"
		[ -n "$renew" ] || [ -z "$current" ] || wait $current
		kill -0 "$current" 2>/dev/null || current=''
	done
}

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

kill_parent='[ "$PPID" != "$0" ] || kill -s KILL "$0"'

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

# --- Starting and stopping them -------------------------------------------------------

# end PID...: terminates process groups that setsid started.  --pdeathsig also terminates them when this script exits.
# A process that has not called setsid yet has no group, so the signal goes to the process too.
end() {
	for pid; do kill -s TERM -- "-$pid" "$pid" 2>/dev/null; done
}

# Starts and stops links until they match the hosts in the settings.  $links is a list of NAME=ADDRESS=PID.
set_links() {
	kept=''
	for link in $links; do
		case " $hosts " in *" ${link%=*} "*) kept="$kept $link" ;; *) end "${link##*=}" ;; esac
	done
	links=$kept
	for host in $hosts; do
		peer=${host%%=*}
		case "$host $links" in "$name="* | *" $host="*) continue ;; esac
		rm -f "$run/host-$peer" # a former link may still hold the lock
		{
			flock 9
			setsid setpriv --pdeathsig TERM "$0" -f "$settings" link "$peer" "${host#*=}" $$ "$peers_port" &
		} 9>"$run/host-$peer"
		links="$links $host=$!"
	done
	remove_flags "$run"/refused-*
}

# Blocks above 64 KiB gain nothing.  They could also deadlock, because socat stops reading until it has written a block.
#
# start_listener WHO FROM TO [BLOCK_BYTES].  socat derives the names of the variables that `accept` reads from its -lp option.
start_listener() {
	FAULTLINE_RUN=$run PATH=$bin/../share/faultline:$PATH setsid setpriv --pdeathsig TERM \
		"$0" listener $$ "$run/reloading-$1" socat $(no_warnings) -b "${4:-65536}" -lp "faultline_$1" "$2" "$3" &
	listeners="$listeners $!"
}

certificates_sum() { cat "$own" "$certs/hosts.pem" "$certs/clients.pem" | cksum; }

# socat allows more connections than netfault, which refuses and logs the excess.  socat would leave it waiting.
start_listeners() {
	loaded=$(certificates_sum)
	start_client_listeners
	start_listener peers "$(tls_at "$peers_port" hosts "$peer_tcp" 500)" 'EXEC:faultline-host accept direct'
}

renew_listeners() {
	[ "$loaded" != "$(certificates_sum)" ] || return 0
	loaded=$(certificates_sum)
	touch "$run/reloading-clients" "$run/reloading-peers"
	[ -z "$redis_port" ] || touch "$run/reloading-redis"
	kill -s HUP $listeners $client_listeners
}

# --- Ports ----------------------------------------------------------------------------

open_ports() {
	[ "$mode" = closed ] || echo "$clients_port $peers_port $redis_port"
	echo "$http_port"
}

# is_port_usable PORT: fails if the port is taken or needs privileges.  The former listener has 3 s to exit.  A missing
# address is not an error here, because it may be configured later.  Sets $bind_error to a message.
is_port_usable() {
	for _ in 1 2 3 4 5 6 7 8 9 10; do
		said=$(LC_ALL=C socat -u OPEN:/dev/null "TCP-LISTEN:$1,bind=$listen$(family "$listen"),reuseaddr,accept-timeout=0.001" 2>&1)
		bind_error="cannot listen at $listen:$1: ${said##*: }"
		case $said in *'Address'*' in use' | *'Permission denied') sleep 0.3 ;; *) return 0 ;; esac
	done
	return 1
}
