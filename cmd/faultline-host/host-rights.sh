# shellcheck shell=sh disable=SC2015,SC2034,SC2154  # faultline-host shares variables
# host-rights.sh: the `allow` lines of faultline-host.  netfault parses and enforces them, from the file $run/rights.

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

# A host without data may replace one whose rules were forgotten.  netfault then compares with the other hosts first, for as
# long as this file exists.  It lies beside the data, so that a restart does not end the wait.
new_host_file() { printf %s "$data/$name.awaits-rights"; }

mark_new_host() {
	[ "$mode" = tls ] && [ -z "$rights_place" ] && [ "$host_count" -gt 1 ] || return 0
	find_node_data
	set -- "$node_data"/*.log
	[ ! -e "$1" ] || return 0
	touch -- "$(new_host_file)" && sync -- "$data" || die 4 "cannot create '$(new_host_file)'"
}

# Has netfault read the rules and the certificates again.  If it refuses them, $run/rights is restored too.
apply_rights() {
	former_rights=$(cat "$run/rights")
	write_rights
	if ! net rights; then
		printf %s "$former_rights" >"$run/rights"
		exit 2
	fi
	# At the first rule, the Redis connections that have all rights get a second for their last replies.
	[ -n "$former_rights" ] || [ -z "$rights_place" ] || [ -z "$redis_port" ] || sleep 1.1
}
