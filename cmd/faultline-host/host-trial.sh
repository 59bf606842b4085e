# shellcheck shell=sh disable=SC2015,SC2016,SC2034,SC2154  # faultline-host shares variables
# host-trial.sh: finds out whether the node would start, without disturbing a host that is running.
#
# The real node starts once on a temporary copy of its data, and gets the `init` that netfault would send.  The trial
# replaces the options that reach outside that copy: --data, --metrics, --machine and --notify-fd.  Their values are only
# inspected.  A state machine may own files of the host, so it gets a trial of its own, only as the user of a stopped host.
#
# The check may run as another user than the host.  A file that this user cannot inspect is therefore never an obstacle.

# --- The node's options ---------------------------------------------------------------

# Prints the reason for the node's exit, given its standard error as the input.
node_error() { LC_ALL=C grep -v "^Try '" | tail -n 1; }

# Sets $canonical_options to the options as the node parses them, one per line, with {id} replaced as by netfault.
# Exits unless the node accepts each option on its own.
read_node_options() {
	canonical_options=''
	[ -n "$option_place" ] || return 0
	said=$(printf '%s\n' "exec $node --canonical-options$node_options </dev/null" | LC_ALL=C sed "s/{id}/$name/g" | sh 2>&1) ||
		die 2 "${option_place%:*}: option: $(printf '%s\n' "$said" | node_error)"
	printf '%s\n' "$said" | LC_ALL=C grep -qx -e --canonical-options ||
		die 2 "${option_place%:*}: option: the node cannot start: --help or --version makes it exit: remove that option"
	# Warnings precede the first option.
	canonical_options=$(printf '%s\n' "$said" | LC_ALL=C sed '0,/^--canonical-options$/d')
}

print_options() { [ -z "$canonical_options" ] || printf '%s\n' "$canonical_options"; }

# option_value NAME: prints the value that the node would use.
option_value() { print_options | LC_ALL=C sed -n "s/^--$1=//p" | tail -n 1; }

has_option() { print_options | LC_ALL=C grep -Eq "^--$1(=|\$)"; }

# Warns of the options with which the node starts, but that do not suit a host.
warn_of_special_options() {
	[ "${FAULTLINE_LOCKSTEP-}" != 1 ] || say "FAULTLINE_LOCKSTEP stops the node's clock: unset it"
	[ -n "$option_place" ] || return 0
	! has_option lockstep || say "${option_place%:*}: option --lockstep stops the node's clock: remove it"
	! has_option data ||
		say "${option_place%:*}: option --data overrides the setting 'data', which 'restore' still uses: set 'data' instead"
}

# --- Files and programs ---------------------------------------------------------------

# Prints the longest leading part of a path that exists for this user.
existing_part() {
	existing=$1
	while [ ! -e "$existing" ] && [ ! -L "$existing" ]; do existing=$(dirname -- "$existing"); done
	printf '%s\n' "$existing"
}

# True if the path is in a directory that this user may not search.
is_hidden() {
	existing=$(existing_part "$1")
	[ "$existing" != "$1" ] && [ -d "$existing" ] && [ ! -x "$existing" ]
}

is_missing() { [ ! -e "$1" ] && ! is_hidden "$1"; }

# Each function NAME_obstacle prints the obstacle, if there is one.

# write_obstacle WHAT DIRECTORY: another user's directory causes only a warning, because the host may run as that user.
write_obstacle() {
	[ ! -w "$2" ] || return 0
	if [ -O "$2" ]; then
		printf '%s\n' "$1: the directory '$2' is not writable"
	else
		say "$1: this user cannot write to '$2': check again as the user who runs the host"
	fi
}

# directory_obstacle KEY DIRECTORY DEFAULT: the host creates the directory with its parents.  systemd creates the default.
directory_obstacle() {
	existing=$(existing_part "$2")
	if [ ! -d "$existing" ]; then
		printf '%s\n' "$1 '$2': '$existing' is not a directory"
	elif [ "$2" != "$3" ]; then
		write_obstacle "$1 '$2'" "$existing"
	fi
}

# will_exist DIRECTORY [CREATED]: true if the directory exists once the host has created its own, and CREATED.
will_exist() {
	[ ! -d "$1" ] || return 0
	for created in "$run" "$data" ${2:+"$2"}; do
		case $(readlink -m -- "$created")/ in "$(readlink -m -- "$1")"/*) return 0 ;; esac
	done
	return 1
}

metrics_obstacle() {
	target=$(readlink -m -- "${1:-.}")
	parent=$(dirname -- "$target")
	if will_exist "$target" "$node_data" || { [ -e "$target" ] && [ ! -f "$target" ]; } || [ "${1%/}" != "$1" ]; then
		printf '%s\n' "option --metrics: '$1' is not a regular file"
	elif is_hidden "$parent" || will_exist "$parent" "$node_data"; then
		[ ! -d "$parent" ] || write_obstacle 'option --metrics' "$parent"
	elif [ "$parent" != /run/faultline-metrics ]; then
		printf '%s\n' "option --metrics: cannot write '$1': the directory '$parent' does not exist"
	elif [ ! -d /run/systemd/system ]; then
		say "option --metrics: '$parent' does not exist: create it, unless faultline.service starts the host"
	fi
}

# program_obstacle PROGRAM
program_obstacle() {
	case $1 in
	*/*) ;;
	*) sh -c 'command -v -- "$0"' "$1" >/dev/null || printf '%s\n' "the program '$1' is not in PATH"; return ;;
	esac
	if [ ! -e "$1" ]; then
		is_hidden "$1" || printf '%s\n' "the program '$1' does not exist"
	elif [ -z "$(find "$(readlink -f -- "$1")" -prune -type f -perm /111)" ]; then
		printf '%s\n' "'$1' is not an executable file"
	else
		interpreter=$(head -c 256 -- "$1" 2>/dev/null | LC_ALL=C sed -n -E '1s/^#! *(\/usr\/bin\/env +([^- ][^ ]*)|([^ ]+)).*/\2\3/p')
		[ -z "$interpreter" ] || command -v -- "$interpreter" >/dev/null ||
			printf '%s\n' "the interpreter '$interpreter' of '$1' does not exist"
	fi
}

# True if the command has a list, a subshell or a substitution outside quotes, so that its first word proves nothing.
is_compound() {
	printf '%s\n' "$1" | sed -E "s/\\\\.|'[^']*'|\"[^\"]*\"|&&|>&//g" | grep -Eq '[;&(`]|\|\|'
}

# command_obstacle COMMAND: inspects the program, and the script of a common interpreter.  It skips words that sh expands.
command_obstacle() {
	sh -n -c -- "$1" 2>&1 && ! is_compound "$1" || return 0
	# xargs removes quotes as sh does.
	printf '%s\n' "$1" | xargs printf '%s\n' 2>/dev/null | sed -E '/^PATH=/s/.*/$PATH/; /^([A-Za-z_0-9]+=|(exec|env)$)/d' | {
		IFS= read -r program
		IFS= read -r script
		[ "$script" != -u ] || IFS= read -r script
		[ -n "$program" ] || { echo 'the command is empty'; return; }
		is_literal "$program" || return
		program_obstacle "$program"
		is_literal "$script" || return
		case ${program##*/} in
		sh | bash | dash | python | python[0-9]* | perl | ruby | php | lua*)
			! is_missing "$script" || printf '%s\n' "the script '$script' does not exist" ;;
		esac
	}
}

# True if the word is not an option, and sh passes it on unchanged.
is_literal() { case $1 in '' | -* | *[][\$\`\(\)\<\>\|\&\;*?~]*) return 1 ;; esac; }

# A peer's invalid address only makes that peer unreachable.
address_obstacle() {
	[ "$mode" != closed ] || [ -n "$http_port" ] || return 0
	case $listen in \[*) ;; *) return ;; esac
	groups=$(printf '%s\n' "$listen" | sed -E 's/[][]//g; s/([0-9]{1,3}\.){3}[0-9]{1,3}$/0:0/; s/[0-9a-fA-F]{1,4}/g/g')
	printf '%s\n' "$groups" | grep -Eqx 'g(:g){7}|(g(:g)*)?::(g(:g)*)?' && [ ${#groups} -le 16 ] ||
		echo "cannot listen at '$listen': it is not an IPv6 address"
}

file_obstacles() {
	directory_obstacle data "$data" /var/lib/faultline
	directory_obstacle run "$run" /run/faultline
	address_obstacle
	if [ -d "$node_data" ]; then
		write_obstacle data "$node_data"
	elif [ -e "$node_data" ] || [ -L "$node_data" ]; then
		printf '%s\n' "the node's directory '$node_data' is not a directory"
	elif [ -z "$node_data" ] || ! { is_hidden "$node_data" || will_exist "$(dirname -- "$node_data")"; }; then
		printf '%s\n' "option --data: cannot create '$node_data': its parent directory does not exist"
	fi
	! has_option metrics || metrics_obstacle "$(option_value metrics)"
	! has_option machine || command_obstacle "$(option_value machine)" | sed 's/^/option --machine: /'
}

# --- The trial ------------------------------------------------------------------------

copy_kib_max=32768
# A state machine whose one reply suits every request.
stand_in="sed -u 's/.*/{\"restored\":true,\"snapshot\":0}/'"

# True if the host runs, or if this user may not find out.
may_be_running() {
	is_running || is_hidden "$run/control" || { [ -S "$run/control" ] && [ ! -w "$run/control" ]; }
}

# find_data ACTION...: finds the directory's files, and the links in place of those that the node reads.
find_data() {
	find -L "$node_data" -maxdepth 1 -type f ! -name disk-reserve \
		\( ! -xtype l -o -name '[0-9]*.log' -o -name '[0-9]*.snapshot' -o -name manifest -o -name mismatches -o -name rejoining \) "$@" 2>/dev/null
}

# Copies the node's data, if it has any.  Fails if the data is large or unreadable, or if a file vanishes meanwhile.
copy_data() {
	[ -d "$node_data" ] || return 0
	size=$(find_data -printf '%k\n' | awk '{ sum += $1 } END { printf "%.0f", sum }') && [ "$size" -le $copy_kib_max ] &&
		mkdir "$trial/data" && find_data -exec cp -t "$trial/data" -- {} +
}

# In place of a copy, creates an empty log with the protocol, the name and the initial members of the node's data.
imitate_data() {
	rm -rf -- "$trial/data"
	set -- "$node_data"/*.log
	read -r protocol logged_name initial <<.
$(head -n 1 -- "$1" 2>/dev/null | sed -n -E 's/.*"log":"(raft|paxos)".*"id":"([^"]*)".*"cluster":(\[.*\]|"join").*/\1 \2 \3/p')
.
	case $initial in
	'') return ;;
	'"join"') set -- --join ;;
	*) set -- --nodes "$(printf '%s\n' "$initial" | tr -d '[]"')" ;;
	esac
	"$protocol-node" --id "$logged_name" "$@" --data "$trial/data" </dev/null >/dev/null 2>&1
}

# True if the trial must not read this backup: it is a pipe, or large, or only for another user.
is_backup_skipped() {
	[ -e "$1" ] || { is_hidden "$1"; return; }
	[ -p "$1" ] || [ ! -r "$1" ] || [ "$(stat -L -c %s -- "$1")" -gt $((copy_kib_max * 1024)) ]
}

# Prints the options for the trial.  A backup is not compared with an imitation.
trial_options() {
	skipped='data|metrics|machine'
	[ -z "$initial" ] && ! is_backup_skipped "$(option_value restore)" || skipped="$skipped|restore"
	descriptor=$(option_value notify-fd)
	case $descriptor in '' | [012]) ;; *) [ ! -e "/dev/fd/$descriptor" ] || skipped="$skipped|notify-fd" ;; esac
	! has_option machine || echo "--machine=$stand_in"
	print_options | LC_ALL=C sed -E "/^--($skipped)=/d"
}

# Prints why the node does not start in the directory $trial.
trial_obstacle() {
	unset NOTIFY_SOCKET
	# shellcheck disable=SC2086  # one host per line
	members="[$(printf '%s\n' $hosts | sed 's/\(.*\)=.*/"\1"/' | paste -s -d ,)]"
	initial='' is_live=false
	! may_be_running || is_live=true
	copy_data || imitate_data
	# With `restarted`, the node accepts any list of hosts.  A running host may list one that has yet to join, and an
	# imitation lacks the changes of membership.
	[ $is_live = false ] && [ -z "$initial" ] || members=$members',"restarted":true'
	[ ! -e "$data/$name/restored" ] || join=''
	printf '%s\n' "exec $node $join --data $(quoted "$trial/data")$(trial_options | quote_lines)" >"$trial/start"
	printf '{"src":"net","dest":"%s","body":{"type":"init","msg_id":1,"node_id":"%s","node_ids":%s}}\n' "$name" "$name" "$members" |
		sh "$trial/start" >"$trial/output" 2>"$trial/errors"
	trial_status=$?
	if [ $trial_status = 3 ] && $is_live; then
		: # the copy of a log that is being written may look damaged
	elif [ $trial_status != 0 ]; then
		said=$(node_error <"$trial/errors")
		case $said in *"$trial/data"*) said=${said%%"$trial/data"*}$node_data${said#*"$trial/data"} ;; esac
		printf '%s\n' "the node cannot start: ${said:-$node exits with status $trial_status}"
	elif ! grep -q '"type":"init_ok"' "$trial/output"; then
		echo "the node cannot start: an option such as --founding makes it exit: remove that option"
	fi
}

# ask_trial_node MSG_ID FIELDS: prints a request, and waits for its reply or for the node's exit.
ask_trial_node() {
	printf '{"src":"check","dest":"%s","body":{"msg_id":%s,%s}}\n' "$name" "$1" "$2"
	until [ -e "$trial/exited" ] || [ ! -d "$trial" ] || grep -qs "\"in_reply_to\":$1" "$trial/replies"; do sleep 0.05; done
}

# Prints why the real state machine fails in an empty node.  Its reply to a request for a snapshot proves that it has started.
machine_obstacle() {
	unset NOTIFY_SOCKET
	set -- --machine "$(option_value machine)"
	! has_option machine-timeout || set -- "$@" --machine-timeout "$(option_value machine-timeout)"
	{
		# A snapshot needs a log entry.  This one belongs to no session, and so never reaches the program.
		ask_trial_node 1 '"type":"apply","session":"check","seq":2,"command":null'
		ask_trial_node 2 '"type":"snapshot"'
	} | {
		"$node" --id "$name" --nodes "$name" --data "$trial/machine" --quiet --request-timeout 1h "$@" >"$trial/replies" 2>"$trial/errors" ||
			printf '%s\n' "the node cannot start: $(tail -n 2 "$trial/errors" | sed -n '1h; 2{G; s/\n/, after: /}; $p')"
		: >"$trial/exited"
	}
}

# True if the state machine can run as it would at the host's next start.  A running host has proved its own.
may_try_machine() {
	if may_be_running; then
		[ "$(fixed_settings)" != "$(head -n 1 "$run/started" 2>/dev/null)" ] || return 1
		say "option --machine: the program is not tried while the host runs"
	elif [ -O "$data" ] || { [ ! -e "$data" ] && ! is_hidden "$data" && [ "$settings" != /etc/faultline/host ]; }; then
		return 0
	else
		say "option --machine: the program is not tried, because this user does not own '$data'"
	fi
	return 1
}

skip_trial() { say "the node's start is not checked, because $1: set TMPDIR to another directory"; }

# The temporary directory is private, because it gets the store's data.
run_trial() (
	trial=''
	trap 'rm -rf -- "$trial"' EXIT
	trap 'exit 4' HUP INT QUIT PIPE TERM
	# A container may have a read-only /tmp.
	trial=$(mktemp -d 2>/dev/null || mktemp -d -p /dev/shm 2>/dev/null) || { skip_trial 'no temporary directory can be created'; exit; }
	obstacle=$(trial_obstacle 2>/dev/null)
	if [ -z "$obstacle" ] && [ "$what" = check ] && has_option machine && may_try_machine; then
		obstacle=$(machine_obstacle 2>/dev/null)
		case $obstacle in
		*'Permission denied'*) [ -O "$data" ] || { say "$obstacle: check again as the user who runs the host"; obstacle=''; } ;;
		esac
	fi
	if [ -z "$obstacle" ] || head -c 1M /dev/zero 2>/dev/null >"$trial/space"; then
		printf '%s\n' "$obstacle"
	else
		skip_trial "'${trial%/*}' is full"
	fi
)

# refuse_start MESSAGE: damaged data is not a wrong setting, so it has another status.
refuse_start() {
	case $1 in
	*'--salvage DIR'*) die 3 "$1" ;;
	*) die 2 "$1" ;;
	esac
}

# check_start COMMAND...: calls the command with a message for the first obstacle.
check_start() {
	warn_of_special_options
	find_node_data
	obstacle=$(file_obstacles | sed -n 1p)
	# netfault passes the whole command as one argument, and Linux limits an argument to 128 KiB.
	[ $((${#node_options} + ${#data} + 200)) -lt 131072 ] || obstacle='the options are longer than 128 KiB'
	[ -n "$obstacle" ] || obstacle=$(run_trial) || exit
	[ -z "$obstacle" ] || "$@" "$settings: $obstacle"
}

# --- Ports ----------------------------------------------------------------------------

# Exits if another program has one of the ports.  Other errors are warnings, because the host may run elsewhere or as another user.
check_ports() {
	! may_be_running || return 0
	for port in $(open_ports); do
		is_port_usable "$port"
		case $bind_error in
		*' in use') may_be_running || die 2 "$settings: $bind_error" ;;
		*'Permission denied') say "$settings: $bind_error: check again as the user who runs the host" ;;
		*'Cannot assign'* | *'not available') say "$settings: $listen is not an address of this machine, so the host cannot listen here" ;;
		*) continue ;;
		esac
		return 0
	done
}
