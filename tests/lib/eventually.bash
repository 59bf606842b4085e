# eventually: what every suite that waits has in common.

patience=${PATIENCE:-60}

# Tries a command until it succeeds, for `patience` seconds. The pause is 20 ms at first, and 100 ms after five tries.
eventually() {
	local end=$((SECONDS + patience)) eventually_tries=0
	until "$@"; do
		((SECONDS < end)) || return 1
		if ((++eventually_tries < 5)); then sleep 0.02; else sleep 0.1; fi
	done
}

# listening PATH: is there a Unix socket that accepts connections? Its file appears at bind, before the server calls listen.
# /proc/net/unix shows a socket in between as an unconnected stream without flags.
listening() {
	[ -S "$1" ] && ! grep -qE " 00000000 0001 01 +[0-9]+ (.*/)?${1##*/}\$" /proc/net/unix
}
