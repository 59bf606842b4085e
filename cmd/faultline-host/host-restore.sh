# shellcheck shell=sh disable=SC2015,SC2016,SC2154  # faultline-host sets the variables
# host-restore.sh: the command `faultline-host restore`.
#
# The node itself builds a new data directory from the backup, in $staging.  Only a complete directory replaces the
# former one.  No setting changes, and the next start is an ordinary one.  The empty file `restored` marks the
# directory as that of an initial member, even if the settings have `join`.

# Runs a command as the owner of the data, because root's files would be unusable for the service.
as_owner() {
	if [ "$(id -u)" = 0 ] && [ "${owner%:*}" != 0 ]; then
		setpriv --reuid "${owner%:*}" --regid "${owner#*:}" --clear-groups "$@"
	else
		"$@"
	fi
}

# A host in another container has other sockets, but its node locks the directory.  Descriptor 8 keeps that lock, so
# that no node starts during the restore.
lock_data() {
	! is_running || die 4 "nothing was restored, because this host is running: stop it first"
	error=$(as_owner mkdir -p -- "$directory" 2>&1) || die 4 "nothing was restored: ${error#mkdir: }"
	[ -r "$directory" ] || die 4 "nothing was restored: cannot read '$directory': Permission denied"
	exec 8<"$directory"
	flock --nonblock 8 || die 4 "nothing was restored, because a running host or another restore uses '$directory': stop it first"
}

make_staging() {
	rm -rf -- "$staging" && mkdir -- "$staging" || return
	[ "$(id -u)" != 0 ] || chown -h -- "$owner" "$staging"
}

# build_directory FILE: creates $staging/data from the backup on standard input.  FILE is its name for messages.
build_directory() {
	error=$(make_staging 2>&1 && as_owner sh -c 'cat >"$0/backup"' "$staging" 2>&1) ||
		die 4 "nothing was restored: cannot copy '$1' to '$staging': ${error##*: }"
	error=$(kv backup --check - <"$staging/backup" 2>&1) || die 3 "nothing was restored: '$1'${error#kv: \'*\'}"
	# shellcheck disable=SC2086  # one host per line
	members=$(printf '%s\n' $hosts | cut -d = -f 1 | paste -s -d ,)
	as_owner sh -c "exec $node$node_options"' "$@"' sh --quiet --id "$name" --nodes "$members" --data "$staging/data" \
		--metrics "$staging/metrics" --restore "$staging/backup" </dev/null >/dev/null ||
		die $? "nothing was restored: the node cannot use '$1'"
	as_owner touch -- "$staging/data/restored" && sync -- "$staging/data" || exit 4
}

# Sets $former to the new name of the former directory, unless that directory is empty.
replace_directory() {
	former=''
	if [ -n "$(ls -A -- "$directory")" ]; then
		while former=$(with_suffix "$directory" ".before-$(date -u +%Y%m%dT%H%M%SZ)") && [ -e "$former" ]; do sleep 1; done
		error=$(mv -T -- "$directory" "$former" 2>&1) || die 4 "nothing was restored: ${error#mv: }"
	fi
	error=$(mv -T -- "$staging/data" "$directory" 2>&1 && sync -- "${directory%/*}/" 2>&1) ||
		die 4 "the restore is incomplete, so repeat it: ${error#*: }"
}

# restore FILE
restore() {
	read_node_options
	! has_option restore || die 2 "$settings: remove the line 'option --restore', which conflicts with this command"
	if [ "$1" != - ]; then
		[ -r "$1" ] && [ ! -d "$1" ] || die 2 "cannot read the backup: '$1' is missing or unreadable"
		exec <"$1"
	fi
	umask 077
	error=$(mkdir -p -- "$data" 2>&1) || die 4 "nothing was restored: ${error#mkdir: }"
	directory=$(readlink -m -- "$data/$name")
	staging=$(with_suffix "$directory" .faultline.restoring)
	owner=$(stat -c %u:%g -- "$directory" 2>/dev/null || stat -L -c %u:%g -- "$data")
	lock_data
	trap 'rm -rf -- "$staging"' EXIT
	trap 'exit 130' INT
	trap 'exit 143' TERM
	build_directory "$1"
	trap '' INT TERM HUP
	mark_new_host
	[ ! -e "$(new_host_file)" ] || chown -h "$owner" -- "$(new_host_file)" 2>/dev/null
	replace_directory
	find_node_data
	write_record
	chown -h "$owner" -- "$record" 2>/dev/null
	[ "$(stat -c %u -- "$directory")" != 0 ] ||
		say "'$directory' belongs to root: if the host runs as another user outside systemd, give it to that user with chown -R"
	{
		printf '%s\n' "Restored '$1' into '$directory'."
		[ -z "$former" ] || printf '%s\n' "The former data is in '$former'."
		[ "$members" = "$name" ] || echo "Restore the same file on each of $members before you start any of them."
	} | out
}
