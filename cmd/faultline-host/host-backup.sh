# shellcheck shell=sh disable=SC2015,SC2154  # faultline-host sets the variables
# host-backup.sh: the command `faultline-host backup`, and the time of the newest backup for the metrics.
#
# A clock can go back, so neither the names nor the file times tell which backup is the newest.  The file
# $backups/.NAME-order therefore lists the backups in the order in which they were started.

# Prints the names of this host's backups, oldest first.  Those that the order file lacks come first, sorted by name.
list_backups() {
	for file in "$backups/$name"-[0-9][0-9][0-9][0-9]-??-??T??:??:??Z; do
		[ ! -f "$file" ] || printf '%s\n' "${file##*/}"
	done | order="$backups/.$name-order" awk '
		BEGIN { while ((getline line <ENVIRON["order"]) > 0) rank[line] = ++count }
		$0 in rank { listed[rank[$0]] = $0; next }
		{ print }
		END { for (i = 1; i <= count; i++) if (i in listed) print listed[i] }'
}

# Prints the Unix time of the newest backup that is not dated in the future, or 0.
backup_time() {
	for file in $(list_backups | sed '1!G; h; $!d'); do # reversed; tac would need space for a temporary file
		written=$(stat -c %Y -- "$backups/$file") && [ "$written" -le "$(date +%s)" ] || continue
		echo "$written"
		return
	done
	echo 0
}

# record_backup NAME: appends the name to the order file, and drops the names of deleted backups.
record_backup() {
	order=$backups/.$name-order
	# The service's user must be able to read the file after root has taken a backup.
	error=$(
		exec 2>&1
		umask 022
		{ list_backups && echo "$1"; } | cat >"$order.$$" && sync -- "$order.$$" && mv -T -- "$order.$$" "$order"
	) && return
	rm -f -- "$order.$$"
	die 4 "no backup: cannot write to '$backups': ${error##*: }"
}

# delete_old_backups NEW: keeps the newest $keep backups, and always NEW.
delete_old_backups() {
	for file in $({ list_backups | grep -vxF "$1"; echo "$1"; } | head -n "-$keep"); do
		error=$(rm -f -- "$backups/$file" 2>&1) || die 4 "'$backups/$1' is complete, but an old backup remains: ${error#rm: }"
	done
}

# take_backup FILE [OPTION]
take_backup() { kv_at control --to "$name" --timeout 30m ${2:+"$2"} backup "$1"; }

# save_stale CAUSE: saves this node's own state, and exits.  That state may lack acknowledged writes, so it gets a name of
# its own and never displaces a complete backup.
save_stale() {
	take_backup "$backups/$name-stale" --stale || die 4 "no backup, because $1; this node's state could not be saved either"
	die 4 "no backup, because $1; '$backups/$name-stale' has this node's state, which may be stale"
}

# omits_this_node STATUS: true if that status has a list of members without this node.
omits_this_node() {
	[ -n "$1" ] && ! printf '%s\n' "$1" | grep -Eo '"(voters|learners)":\[[^]]*' | grep -qF "\"$name\""
}

# Exits if the state of this node, which has no leader, may not be an earlier state of the cluster.
check_stale_source() {
	case $node_status in
	*'"last_index":0,'*) die 4 "no backup, because node '$name' is empty and has no leader" ;;
	esac
	[ "$(printf '%s\n' "$statuses" | grep -o '"cluster_id":[0-9]*' | sort -u | wc -l)" -le 1 ] ||
		die 4 "no backup, because node '$name' has no leader, and the members belong to different clusters (see 'kv health')"
}

# Exits unless this node can provide the current state of the cluster.  No check writes, so all pass with a full disk.
check_backup_source() {
	for socket in control clients; do
		node_status=$(kv_at "$socket" --to "$name" status 2>&1) ||
			die 4 "no backup, because node '$name' does not reply at '$run/$socket': ${node_status#kv: }"
	done
	case $node_status in
	*'"voters":[]'*) die 4 "no backup, because node '$name' has not joined a cluster yet" ;;
	*'"outvoted":true'*) die 4 "no backup, because node '$name' is outvoted: its state differs from that of a majority" ;;
	esac
	# A node that was removed while it was down still lists itself.
	statuses=$(kv_at clients status 2>/dev/null) || true
	if omits_this_node "$node_status" || omits_this_node "$(printf '%s\n' "$statuses" | grep -F '"role":"leader"')"; then
		die 4 "no backup, because node '$name' has been removed from its cluster"
	fi
	if ! error=$(kv_at clients --to "$name" --timeout 10s wait leader 2>&1); then
		check_stale_source
		save_stale "this host reaches no majority (${error#kv: })"
	fi
	case $statuses in
	*'"differs":'*) save_stale "the replicas differ (see 'kv health')" ;;
	esac
}

backup() {
	umask 077
	error=$(mkdir -p -- "$backups" 2>&1) || die 4 "no backup: ${error#mkdir: }"
	check_backup_source
	new=$name-$(date -u +%Y-%m-%dT%H:%M:%SZ)
	latest=$({ list_backups && echo "$new"; } | LC_ALL=C sort | tail -n 1)
	[ "$latest" = "$new" ] || say "'$backups/$latest' is dated in the future: check this host's clock"
	# The name is recorded first, so that no crash leaves a new backup that counts as the oldest.
	record_backup "$new"
	take_backup "$backups/$new" || exit 4
	rm -f -- "$backups/$name-stale"
	[ ! -e "$run/metrics" ] ||
		sed -i "/^faultline_backup_timestamp_seconds/s/ .*/ $(stat -c %Y -- "$backups/$new")/" "$run/metrics" ||
		say "'$backups/$new' is complete, but the metrics do not show it"
	delete_old_backups "$new"
}
