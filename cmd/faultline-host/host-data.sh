# shellcheck shell=sh disable=SC2015,SC2034,SC2154  # faultline-host shares variables
# host-data.sh: keeps a host from starting an empty store in place of the one that it has had.
#
# A node cannot distinguish a lost directory from its first start, and a single host has no peer that could.  Two empty
# files make the difference visible:
#
#     $data/NAME.has-data    the record: the host has started a node.  Removing it is the explicit reset.
#     $node_data/unused      the node has not created its log yet.  This file precedes the record.
#
# Invariant: if the record exists, the node's directory has a store or the file `unused`, unless it has lost its files.

# Sets $node_data to the node's directory, and $record.  netfault replaces {id} in the node's command.
find_node_data() {
	node_data=$data/$name record=$data/$name.has-data
	case $data in *'{id}'*) node_data=$(printf '%s\n' "$node_data" | LC_ALL=C sed "s/{id}/$name/g") ;; esac
	[ -z "$option_place" ] || ! has_option data || node_data=$(option_value data)
}

# has_store DIRECTORY: a rejoining node has no log, but never creates a cluster.
has_store() {
	for store_file in "$1"/0[0-9]*.log "$1"/0[0-9]*.snapshot "$1"/rejoining "$1"/rejoining.part; do
		[ ! -e "$store_file" ] || return 0
	done
	return 1
}

is_volatile() { [ -n "$option_place" ] && has_option volatile; }

is_restoring() { [ -n "$option_place" ] && has_option restore; }

# True if an empty node would create a cluster by itself.
is_single() { [ "$host_count" = 1 ] && [ -z "$join" ] && ! is_volatile; }

# True if this user can see that the node's directory has none of its files.
has_vanished() {
	! has_store "$node_data" && [ ! -e "$node_data/unused" ] && ! is_hidden "$node_data/unused" &&
		{ [ -r "$node_data" ] || [ ! -e "$node_data" ]; }
}

describe_loss() {
	printf '%s %s %s\n' "this host has had data, but '$node_data' is missing or empty, and no other host has a copy." \
		"Put the directory back, or run \`$tool restore BACKUP\`." \
		"To start an empty store instead, run \`rm $(shell_word "$record")\` while the host is stopped"
}

# --- Before the start -----------------------------------------------------------------

# Prints the directory that has the node's store, if it differs from the setting `data` only in something like a comment.
find_misspelled_data() {
	stem=$(printf '%s\n' "$data" | LC_ALL=C sed 's/[^!-~].*//; s/[#;].*//')
	whole_stem=$(printf '%s\n' "$data" | sed 's/[[:blank:]]*[#;][^/]*$//')
	[ "$whole_stem" != "$data" ] || whole_stem=$stem
	set -- "$stem"[[:blank:]]*'#'*
	case $data in
	*[[:blank:]]'#'*) set -- "$stem" "$whole_stem" "$@" ;;
	*) [ -e "$data" ] || set -- "$stem" "$whole_stem" "$@" ;;
	esac
	for other; do
		! has_store "$other/$name" || { printf '%s\n' "$other"; return; }
	done
}

# Prints the name of another host that has had a store in this data directory.  Fails if there is none.
find_former_name() {
	for other in "$data"/*.has-data; do
		other=${other%.has-data}
		! has_store "$other" || { printf '%s\n' "${other##*/}"; return 0; }
	done
	return 1
}

# Prints why the node must not start with an empty directory, if there is a reason.
empty_start_obstacle() {
	has_vanished && ! is_volatile && ! is_restoring || return 0
	if [ -e "$record" ] && is_single; then
		describe_loss
	elif is_single && [ ! -e "$node_data" ] && other=$(find_former_name); then
		printf '%s %s\n' "name '$name': '$data' has the store of a host named '$other': correct the setting." \
			"To start a second, empty store there, run \`mkdir $(shell_word "$node_data")\`"
	elif [ "$node_data" = "$data/$name" ]; then
		other=$(find_misspelled_data)
		[ -z "$other" ] || printf '%s %s\n' "data '$data': the node's data is in '$other/$name':" \
			"correct the setting, or move that directory"
	elif [ "$(without_comment "$node_data")" != "$node_data" ]; then
		printf '%s\n' "option --data: '$node_data' does not exist: put the comment on its own line"
	fi
}

# check_data COMMAND...: calls the command with a message if the node must not start.
check_data() {
	find_node_data
	obstacle=$(empty_start_obstacle)
	[ -z "$obstacle" ] || "$@" "$settings: $obstacle"
}

write_record() {
	[ -e "$record" ] || { mkdir -p -- "${record%/*}" && touch -- "$record" && sync -- "${record%/*}"; } 2>/dev/null ||
		say "cannot create '$record', so a loss of '$node_data' may go unnoticed while the host is stopped"
}

# If the directory cannot be created or written, the node reports the cause.  Sets $has_record.
record_start() {
	has_record=false
	! is_volatile || return 0
	if has_vanished; then
		{ [ -d "$node_data" ] || mkdir -- "$node_data"; } 2>/dev/null &&
			{ touch -- "$node_data/unused" && sync -- "$node_data" "$node_data/.."; } 2>/dev/null || return 0
	fi
	has_record=true
	write_record
}

# --- While the host runs --------------------------------------------------------------

# Prints the commands that precede each start of the node, because netfault restarts a node whose directory has vanished.
# After a downgrade, the internal command is unknown and has another status.
node_guard() {
	$has_record && is_single || return 0
	printf '%s' "$tool guard-data $(quoted "$node_data") $(quoted "$record") </dev/null; [ \$? != 3 ] || exit 3; "
}

# guard_data DIRECTORY RECORD: the internal command.  The record may have vanished too, and the host's next start needs it.
guard_data() {
	node_data=$1 record=$2
	has_vanished || return 0
	write_record
	die 3 "$(describe_loss)"
}

# True until the node has created its log.
is_unused() {
	[ -e "$node_data/unused" ] || return 1
	has_store "$node_data" || return 0
	rm -f -- "$node_data/unused"
	return 1
}

# The data directory may have vanished just before the host has stopped.
record_stop() { ! $has_record || write_record; }
