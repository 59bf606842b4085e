# shellcheck shell=sh disable=SC2015,SC2034,SC2086,SC2154  # faultline-host shares variables; pid lists are split at spaces
# host-rights.sh: the `allow` lines of faultline-host.  netfault parses and enforces them, from the file $run/rights.
#
# Once a host has had such a line, its listeners give each connection to host-client.sh, which names the client.  Until
# then they save that process.  netfault refuses unnamed connections while there are rules, so the order of a reload's
# steps cannot open a gap.

# Prints the `allow` lines, each at its line number, so that netfault's messages have that number.
print_rights() {
	lines_of allow | LC_ALL=C awk '{ while (++printed < $2 + 0) print ""; sub(/^[^ ]+ [^ ]+ /, ""); print }'
}

check_rights() {
	[ -n "$rights_place" ] || return 0
	[ "$mode" != trusted ] ||
		die 2 "$rights_place: allow: 'network trusted' has no certificates, so no client has a name: remove one of the two"
	said=$(print_rights | netfault --rights /dev/stdin 2>&1)
	rights_status=$?
	printf %s "$said" | prefix="$tool: ${rights_place%:*}" awk '{ sub(/^netfault: (\/dev\/stdin:)?/, ""); print ENVIRON["prefix"] ":" $0 }' >&2
	[ $rights_status = 0 ] || exit 2
	[ "$mode" = tls ] || say "$rights_place: allow has no effect without certificates: local sockets keep all rights"
}

write_rights() {
	print_rights >"$run/rights.faultline.new" && mv "$run/rights.faultline.new" "$run/rights" ||
		die 4 "cannot write '$run/rights'"
}

# Starts the TLS listeners for kv and for Redis clients, and sets $client_listeners to their process groups.
start_client_listeners() {
	other_listeners=$listeners listeners=''
	to_store=UNIX-CONNECT:$(path "$run/tls") to_redis=$(redis_socket) names_clients=''
	if [ -s "$run/rights" ]; then
		to_store='EXEC:host-client.sh store' to_redis="EXEC:host-client.sh redis ${redis_scripts:-on}" names_clients=yes
	fi
	start_listener clients "$(tls_at "$clients_port" clients "$client_tcp" 5000)" "$to_store"
	[ -z "$redis_port" ] ||
		start_listener redis "$(tls_at "$redis_port" clients "$client_tcp" "$redis_clients_max")" "$to_redis" "$redis_block_bytes"
	client_listeners=$listeners listeners=$other_listeners
}

# Has netfault read $run/rights again.  At the first rule, replaces the listeners, which closes their connections.
apply_rights() {
	net rights 2>"$run/reload-error" || return
	rm -f "$run/reload-error"
	[ -s "$run/rights" ] && [ -z "$names_clients" ] || return 0
	unnamed=$client_listeners
	start_client_listeners
	sleep 1 # for the replies in flight
	end $unnamed
	wait $unnamed 2>/dev/null
}
