# shellcheck shell=sh disable=SC2034,SC2154  # faultline-host shares variables
# host-tls.sh: the uses of socat in faultline-host, which are the HTTP port, the check of the ports, and `connect` without
# netfault.  netfault itself carries the TLS connections of a host.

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

# Prints the socat options that present the own certificate, and trust the hosts' certificate authority.
keys() { printf %s ",cert=$(path "$own")${certificate_key:+,key=$(path "$certificate_key")},cafile=$(path "$hosts_file")"; }

# tls_to NAME ADDRESS PORT TCP_OPTIONS: prints the socat address of a TLS connection to that host.
tls_to() { printf %s "OPENSSL:$2:$3$(family "$2"),commonname=$1,connect-timeout=1,$4$(keys)"; }

# listen_options PORT TCP_OPTIONS MOST: prints the part of a socat address that accepts MOST connections at the port.
listen_options() { printf %s "$1,bind=$listen$(family "$listen"),fork,reuseaddr,backlog=4096,max-children=$3,$2"; }

# --- socat's messages -----------------------------------------------------------------

# socat 1.8 prints warnings (W) even when it succeeds, and a client's failed handshake is only a warning there.
# This filter keeps such failures, and all errors (E).  Its arguments are further options of sed.
drop_warnings() { sed -u -e '/] W /{ /] W SSL_/!d; }' "$@"; }

# Prints the option that turns warnings off, if this socat has it.
no_warnings() { ! socat -d0 -V >/dev/null 2>&1 || echo -d0; }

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
