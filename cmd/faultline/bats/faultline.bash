#!/bin/bash
# faultline: a cluster of real processes, its faults, its load and its judges, for a suite of bats.
#
#     load faultline
#
#     @test "nothing is lost when the leader dies" {
#             cluster_start 3 raft-node
#             cluster_wait_leader
#             load_start --rate 200
#             node_crash "$leader"
#             load_wait 100
#             node_restart "$leader"
#             assert_linearizable
#             assert_converged
#     }
#
# faultline-bats(7) says all of it.  The network is netfault, with a trace; clients are kv, kvload and one connection of this
# shell's own, on a port that was free.  Everything lies in a directory of the test's own.  Nothing depends on how long something
# takes: what is waited for is polled, up to a patience.
#
# The end of a test: cluster_start puts a teardown around the one that there is by then, which bats runs however the test ends.
# And netfault, which leaves no node behind, is bound to this shell: where no teardown runs any more, as after SIGKILL, the kernel
# ends it.
#
# The library shares its shell with the suite, which may reuse any short name.  So the library calls only functions with the prefix
# faultline_, runs programs through `command`, and keeps its state in variables with that prefix.  Local variables start with _,
# because bash refuses a local variable that has the name of a read-only one.  Variables such as `leader` are only outputs.
#
# Every `return` has a status.  In a trap, such as a teardown, a bare one would return the status from before the trap.
#
# bats runs a DEBUG trap before every command, which costs far more than the command. Functions that poll use `local -` and
# `set +T`, so that the functions they call do not inherit the trap.

# The suite's aliases must not be expanded in the library's functions.
[[ :$BASHOPTS: != *:expand_aliases:* ]] || faultline_aliases=1
\shopt -u expand_aliases
faultline_restore_aliases() {
	[ -z "${faultline_aliases:-}" ] || shopt -s expand_aliases
	faultline_aliases=
}

# Where this really is: bats has it by a link, perhaps.
faultline_home=$(command readlink -f "${BASH_SOURCE[0]}")
if [ "${BASH_SOURCE[0]}" = "$0" ]; then
	# shellcheck source=cmd/faultline/bats/command.bash
	. "${faultline_home%/*}/command.bash"
	faultline_command "$faultline_home" "$@"
	exit
fi
if [ "$faultline_home" != "${BASH_SOURCE[0]}" ]; then
	# shellcheck disable=SC1090
	. "$faultline_home"
	return 0
fi
faultline_home=${faultline_home%/*}

: "${FAULTLINE_PATIENCE:=30}"   # seconds

# The tools beside this file, or those in PATH.  In PATH they come last: they take no name from anybody.
faultline_tools=${FAULTLINE_BIN:-$faultline_home/../../bin}
if [ -x "$faultline_tools/netfault" ]; then
	faultline_tools=$(CDPATH='' command cd "$faultline_tools" && command pwd)/
	[[ :$PATH: == *":$faultline_tools:"* ]] || PATH=$PATH:$faultline_tools
else
	faultline_tools=
fi

# A second load keeps all state.  The marker is an array, which no parent process can have exported.
if declare -p faultline_answers &>/dev/null; then
	[ -z "$faultline_guarded" ] || faultline_guard
	faultline_restore_aliases
	return 0
fi
faultline_dir=          # what lies there is kept if the test fails; cluster_dir in it is the nodes'
faultline_pid=          # netfault's, while a cluster runs
faultline_has_kept=     # set once the evidence of this test is saved
faultline_guarded=      # the number of teardowns that were wrapped, or empty
declare -gA faultline_asked=() faultline_answers=()

# shellcheck source=cmd/faultline/bats/clients.bash
. "$faultline_home/clients.bash"
# shellcheck source=cmd/faultline/bats/copies.bash
. "$faultline_home/copies.bash"
# shellcheck source=cmd/faultline/bats/coverage.bash
. "$faultline_home/coverage.bash"
# shellcheck source=cmd/faultline/bats/crash.bash
. "$faultline_home/crash.bash"
# shellcheck source=cmd/faultline/bats/evidence.bash
. "$faultline_home/evidence.bash"
# shellcheck source=cmd/faultline/bats/judges.bash
. "$faultline_home/judges.bash"
# shellcheck source=cmd/faultline/bats/page.bash
. "$faultline_home/page.bash"
# shellcheck source=cmd/faultline/bats/paths.bash
. "$faultline_home/paths.bash"
# shellcheck source=cmd/faultline/bats/proxy.bash
. "$faultline_home/proxy.bash"
# shellcheck source=cmd/faultline/bats/search.bash
. "$faultline_home/search.bash"
# shellcheck source=cmd/faultline/bats/simulate.bash
. "$faultline_home/simulate.bash"

# ---- what all of it needs ----

# faultline_fail LINE...
faultline_fail() {
	faultline_record_failure "$@"
	printf 'faultline: %s\n' "$1" >&2
	shift
	[ -z "$*" ] || printf '%s\n' "$@" >&2
	return 1
}

# faultline_can_set NAME: fails if the suite has made the variable read-only, an integer or an associative array.
faultline_can_set() {
	local -
	set +u
	[[ ${!1@a} != *[riA]* ]]
}

# faultline_publish NAME VALUE: sets one of the variables that suites read.
faultline_publish() {
	! faultline_can_set "$1" || printf -v "$1" %s "$2"
}

# eventually COMMAND...: tries it again and again until it succeeds.
faultline_eventually() {
	local _end=$((SECONDS + FAULTLINE_PATIENCE)) _pause=5
	faultline_update_copies
	until "$@"; do
		((SECONDS < _end)) && [ -z "${BATS_INTERRUPTED:-}" ] || return 1
		_pause=$((_pause < 80 ? _pause * 2 : 80))
		command sleep 0.0$((_pause / 10))
	done
}

# Has the child ended?  It may still wait to be waited for.
faultline_gone() {
	local _line
	{ read -r _line <"/proc/$1/stat"; } 2>/dev/null || return 0
	[[ $_line =~ \)\ Z ]]
}

# What changes this shell's own state cannot be done in another.
faultline_here() {
	[ "$BASH_SUBSHELL" -eq 0 ] || faultline_fail "$1 must be called by the test itself, not through run, a pipe or a subshell"
}

faultline_running() {
	[ -n "$faultline_pid" ] || faultline_fail "$1: there is no cluster: call cluster_start first" || return 1
	faultline_guard
	faultline_update_copies
	! faultline_gone "$faultline_pid" || faultline_fail "$1: netfault has exited:" "$(faultline_last_words netfault)"
}

# faultline_spawn OUT ERR COMMAND...: in the background, in cluster_dir; it ends with this shell, however that ends.  The child is $!.
faultline_spawn() {
	local _bound=()
	! type -P setpriv >/dev/null || _bound=(setpriv --pdeathsig TERM)
	{
		command cd "$faultline_nodes_dir" &&
			exec env -u FAULTLINE_SEED -u FAULTLINE_LOCKSTEP "${_bound[@]}" "${@:3}"
	} </dev/null >"$1" 2>"$2" 3>&- 4>&- &
}

# faultline_end PID: SIGTERM, and SIGKILL for one that does not mind it; its exit status in `faultline_status`.
faultline_end() {
	command kill -TERM "$1" 2>/dev/null || true
	BATS_INTERRUPTED='' faultline_eventually faultline_gone "$1" || command kill -KILL "$1" || true
	faultline_reap "$1"
}

faultline_reap() {
	faultline_status=0
	command wait "$1" 2>/dev/null || faultline_status=$?
}

# faultline_last_words NODE: the end of its stderr.
faultline_last_words() {
	faultline_node_log "$1" | command tail -n 5 | command sed "s/^/  $1: /"
}

faultline_all_last_words() {
	local _name IFS=$'\n'
	for _name in netfault $(faultline_logged); do
		faultline_last_words "$_name"
	done
}

# The nodes that have said something on stderr.
faultline_logged() {
	command sed -n 's/^\([A-Za-z0-9._:@-]*\): .*/\1/p' "$faultline_dir/netfault.log" | command grep -vx netfault | command sort -u
}

# ---- the cluster ----

# cluster_start [-C DIR] COUNT COMMAND [ARGUMENT...] [-- OPTION...]: OPTIONs are netfault's.
cluster_start() {
	local _dir='' _is_empty=1 _words _options _nodes
	faultline_may_start cluster_start || return 1
	if [ "${1:-}" = -C ] && [ $# -gt 1 ]; then
		_dir=$2 _is_empty=
		shift 2
	fi
	[[ ${1:-} =~ ^[1-9][0-9]*$ ]] && faultline_take_words "${@:2}" ||
		faultline_fail "usage: cluster_start [-C DIR] COUNT COMMAND [ARGUMENT ...] [-- OPTION ...]" || return 1
	faultline_new_directory "$_dir" || return 1
	faultline_whole_paths "$1"
	faultline_start_netfault cluster_start -n "$1" "${_options[@]}" -- "${_words[@]}"
}

# hub_start [OPTION...]: the suite connects the nodes, at $FAULTLINE_SERVER.
hub_start() {
	local _dir='' _is_empty=1 _words=() _options=("$@")
	faultline_may_start hub_start && faultline_new_directory || return 1
	faultline_whole_paths 0
	faultline_start_netfault hub_start "${_options[@]}" || return 1
	faultline_is_hub=1
}

# faultline_start_netfault CALLER ARGUMENT...: takes the seed from `_options`.
faultline_start_netfault() {
	faultline_is_hub=
	faultline_guard
	faultline_take_seed "${_options[@]}"
	faultline_spawn /dev/null "$faultline_dir/netfault.log" "${faultline_tools}netfault" --seed "$faultline_seed" \
		--trace "$faultline_dir/trace" --listen tcp:127.0.0.1:0 "${@:2}"
	faultline_pid=$!
	# Once it answers, it has started them all.
	faultline_eventually faultline_listens && [ -n "$faultline_port" ] && faultline_running_nodes ||
		faultline_fail "$1: netfault did not start:" "$(faultline_last_words netfault)" || return 1
	export FAULTLINE_SERVER=tcp:127.0.0.1:$faultline_port
}

faultline_may_start() {
	faultline_may_spawn "$1" || return 1
	[ -z "$faultline_pid" ] || faultline_fail "$1: a cluster is already running"
}

faultline_may_spawn() {
	faultline_here "$1" || return 1
	[ -n "${BATS_TEST_TMPDIR:-}" ] || faultline_fail "$1 belongs in a test or in setup" || return 1
	type -P "${faultline_tools}netfault" >/dev/null ||
		faultline_fail "$1: cannot find netfault in '$faultline_home/../../bin' or in PATH: set FAULTLINE_BIN to its directory"
}

# faultline_take_words COMMAND [ARGUMENT...] [-- OPTION...]: into `_words` and `_options`.
faultline_take_words() {
	local _i
	_words=("$@") _options=()
	for ((_i = $# - 1; _i >= 0; _i--)); do
		[ "${_words[_i]}" = -- ] || continue
		_options=("${_words[@]:_i+1}")
		_words=("${_words[@]:0:_i}")
		break
	done
	[ ${#_words[@]} -gt 0 ]
}

# faultline_new_directory [DIR]: each cluster of a test has its own; its nodes run in there, or in DIR.
faultline_new_directory() {
	local _number=1 _before=$faultline_dir _nodes_before=${faultline_nodes_dir:-} _loads=${faultline_loads:-0}
	faultline_dir=$BATS_TEST_TMPDIR/cluster
	until command mkdir "$faultline_dir" 2>/dev/null; do
		[ -d "$faultline_dir" ] || faultline_fail "cannot create '$faultline_dir'" || return 1
		faultline_dir=$BATS_TEST_TMPDIR/cluster-$((++_number))
	done
	command mkdir -p "${1:-$faultline_dir/nodes}" &&
		faultline_nodes_dir=$(CDPATH='' command cd "${1:-$faultline_dir/nodes}" && command pwd) &&
		: >"$faultline_dir/netfault.log" || return 1
	faultline_publish cluster_dir "$faultline_nodes_dir"
	faultline_msg_id=0 faultline_connection='' faultline_mark='' faultline_loads=0 faultline_load_pid='' faultline_failed_seeds=()
	# The same nodes go on: what the loads asked before is part of their history.
	[[ -n $_before && $faultline_nodes_dir == "$_nodes_before" && $_loads -gt 0 ]] || return 0
	faultline_loads=$_loads
	command cp "$_before"/history.[0-9]* "$faultline_dir"
}

# `--seed N` among the options, $FAULTLINE_SEED, or one that is drawn.
faultline_take_seed() {
	faultline_seed=${FAULTLINE_SEED:-$((RANDOM << 15 | RANDOM))}
	faultline_restarts=
	while [ $# -gt 0 ]; do
		case $1 in
		--seed) faultline_seed=${2:-} ;;
		--seed=*) faultline_seed=${1#*=} ;;
		--restart) faultline_restarts=1 ;;
		esac
		shift
	done
	faultline_publish cluster_seed "$faultline_seed"
}

# It listens, or never will.
faultline_listens() {
	local _line
	faultline_port=
	while read -r _line; do
		[[ ! $_line =~ ^netfault:\ listening\ at\ \'tcp:127\.0\.0\.1:([0-9]+)\'$ ]] || { faultline_port=${BASH_REMATCH[1]} && return 0; }
	done <"$faultline_dir/netfault.log"
	faultline_gone "$faultline_pid"
}

# The nodes that run, a line each.
faultline_cluster_nodes() {
	local _nodes
	faultline_running cluster_nodes && faultline_running_nodes || return 1
	[ ${#_nodes[@]} -eq 0 ] || printf '%s\n' "${_nodes[@]}"
}

# Stops all processes.  Fails if a node has exited unexpectedly.
faultline_cluster_stop() {
	faultline_here cluster_stop || return 1
	[ -n "$faultline_pid" ] || faultline_fail "cluster_stop: there is no cluster" || return 1
	[ -z "$faultline_load_pid" ] || faultline_end_load
	[ -z "$faultline_connection" ] || exec {faultline_fd}>&-
	faultline_end "$faultline_pid"
	faultline_pid=
	unset FAULTLINE_SERVER
	# Ctrl-C is for it as well.
	[[ $faultline_status == 143 || $faultline_status == 130 ]] ||
		faultline_fail "netfault exited with status $faultline_status:" "$(faultline_last_words netfault)" || return 1
	faultline_no_missed_faults || return 1
	[ -n "$faultline_restarts" ] || faultline_no_deaths
}

# Only at its exit can a hub know that a planned fault had no node.
faultline_no_missed_faults() {
	local _missed
	_missed=$(command grep -e "^netfault: a fault names '" -e '^netfault: planned faults skipped: ' "$faultline_dir/netfault.log") || return 0
	faultline_fail 'a planned fault had no effect:' "$_missed"
}

# Fails if a node has exited without an injected fault.
faultline_no_deaths() {
	local _deaths _node _how
	[ -e "$faultline_dir/trace" ] || return 0
	_deaths=$(command sed -n '/"asked":true}$/!s/^{"at":[0-9]*,"event":"death","node":"\([^"]*\)",\(.*\)}$/\1 \2/p' "$faultline_dir/trace" || true)
	[ -z "$_deaths" ] || faultline_fail 'a node exited unexpectedly:' "$(while read -r _node _how; do
		echo "  $_node: ${_how//\"/}"
		faultline_last_words "$_node"
	done <<<"$_deaths")"
}

# node_log NODE: what it has said on stderr, or what netfault has.
faultline_node_log() {
	[ ! -e "$faultline_dir/netfault.log" ] || command sed -n "s/^${1//./\\.}: //p" "$faultline_dir/netfault.log"
}

node_log() {
	[[ -z ${faultline_is_hub:-} || $1 == netfault ]] || faultline_fail "node_log: a hub does not have the standard error of $1" || return 1
	faultline_node_log "$1"
}

# ---- the end of a test ----

# Around the teardown that there is: what bats runs at the end, also after a failed assertion, a timeout or Ctrl-C.
# A helper file that the suite loads again can replace that teardown, so later calls wrap the new one.
# The new one may call the earlier wrapper, so each wrapped teardown gets its own name.
faultline_guard() {
	[[ $(declare -f teardown) != *faultline_wrap_teardown* ]] || return 0
	faultline_guarded=$((faultline_guarded + 1))
	declare -F teardown >/dev/null || teardown() { :; }
	eval "faultline_their_${faultline_guarded}_$(declare -f teardown)"
	eval "teardown() { faultline_wrap_teardown faultline_their_${faultline_guarded}_teardown; }"
	# A failure is shown where the suite called, not in here.
	[[ ! $(declare -F bats_add_debug_exclude_path) || $BATS_TEST_SOURCE == "$faultline_home"* ]] ||
		bats_add_debug_exclude_path "$faultline_home"
}

faultline_wrap_teardown() {
	local _status=0
	"$1" || _status=$?
	faultline_proxy_teardown "$_status" || _status=$?
	faultline_cluster_teardown "$_status" || _status=$?
	return "$_status"
}

# cluster_teardown [STATUS]: ends all there is; if the test has failed, or the status says so, what explains it is kept.
faultline_cluster_teardown() {
	local _status=0 _verdict _place _line _message
	[ -n "$faultline_dir" ] || return 0
	faultline_find_verdict
	[ -z "$faultline_pid" ] || faultline_cluster_stop || _status=1
	faultline_take_failure
	if [ "${1:-0}" != 0 ] || [ "$_status" != 0 ] || [ -z "${BATS_TEST_COMPLETED:-}" ]; then
		_verdict+=${_verdict:+${_message:+$'\n'}}$_message
		[ -n "$_verdict" ] || _verdict=$'the teardown failed\n'$(faultline_test_output)
		faultline_keep
	fi
	faultline_dir=
	return "$_status"
}

# Sets `_kept` to the directory for the evidence of this test.
faultline_choose_kept() {
	local _file=${BATS_TEST_FILENAME#"$BATS_CWD"/} _name=${BATS_TEST_DESCRIPTION//[!A-Za-z0-9._-]/-}
	_kept=${FAULTLINE_KEEP:-faultline-failures}
	[[ $_kept == /* ]] || _kept=$BATS_CWD/$_kept
	[[ $_file != /* ]] || _file=${_file##*/}
	_kept+=/${_file%.bats}/$BATS_TEST_NUMBER-${_name:0:80}
}

faultline_keep() {
	local _kept _node _from _seed _page=index.html _shrunk='' IFS=$'\n'
	faultline_has_kept=1
	faultline_choose_kept
	for _node in $(faultline_logged); do
		faultline_node_log "$_node" >"$faultline_dir/$_node.log"
	done
	if [ "$faultline_loads" -gt 0 ]; then
		faultline_whole_history >"$faultline_dir/history" 2>/dev/null || true
		command rm -f "$faultline_dir"/history.[0-9]*
		[ -s "$faultline_dir/history" ] || command rm -f "$faultline_dir/history"
	fi
	[ -s "$faultline_dir/netfault.out" ] || command rm -f "$faultline_dir/netfault.out"
	faultline_draw
	for _seed in "${faultline_failed_seeds[@]}"; do
		! faultline_shrink_seed "$_seed" || faultline_save_inputs
	done
	faultline_make_room "$faultline_dir"
	[ ${#faultline_failed_seeds[@]} -eq 0 ] || faultline_write_shrunk_pages
	[ -n "$_shrunk" ] || faultline_write_page "$faultline_dir" "$_verdict" '' "$(faultline_rerun_command)" message
	faultline_spare_files "$faultline_dir"
	if command mkdir -p "$_kept" && command find "$faultline_dir" -mindepth 1 -maxdepth 1 \
		\( -type f -o -name 'seed-*' -o -name inputs \) -exec cp -R -t "$_kept" {} +; then
		faultline_tell_kept | command tee "$_kept/message"
		faultline_record_evidence "$faultline_dir"
	else
		faultline_fail "the seed was $faultline_seed; cannot save the test's files in '$_kept'"
	fi >&2
	return 0
}

# As much of the end as a picture holds, from `_from` ms on.
faultline_draw() {
	local _picture=$faultline_dir/trace.svg
	_from=
	[ -e "$faultline_dir/trace" ] || return 0
	_from=$(command tail -n 3000 "$faultline_dir/trace" | command sed -n '1s/^{"at":\([0-9]*\)[0-9]\{6\},.*/\1/p')
	command "${faultline_tools}spacetime" --types '!heartbeats' ${_from:+"--from=${_from}ms"} "$faultline_dir/trace" >"$_picture" 2>/dev/null ||
		command rm -f "$_picture"
}

# What is where, and what to do with it.
faultline_tell_kept() {
	echo "faultline: kept in $_kept:"
	command ls "$_kept" | command sed '/index\.html$/d; s/^/  /'
	echo 'faultline: to rerun the test with its seed, read the trace, and recheck the history:'
	echo "  $(faultline_rerun_command)"
	[ ! -e "$_kept/trace" ] || echo "  spacetime --text $(faultline_quoted "$_kept/trace")"
	[ ! -e "$_kept/history" ] || echo "  lincheck <$(faultline_quoted "$_kept/history")"
	[ -z "$_from" ] || echo "faultline: the diagram shows only the end of the trace, from $_from ms"
	[ -z "$_shrunk" ] || printf '%s\n' "$_shrunk"
	[[ ! -e $_kept/witness || ${#faultline_failed_seeds[@]} -gt 0 ]] || echo 'faultline: to shrink the run, give cluster_simulate --shrink 30s'
	echo 'faultline: the last lines of standard error:'
	faultline_all_last_words
	[ ! -e "$_kept/$_page" ] || echo "faultline: the report is $_kept/$_page"
}

# For the shell.
faultline_quoted() {
	if [[ $1 == *[!A-Za-z0-9/._-]* ]]; then
		printf "'%s'\n" "${1//\'/\'\\\'\'}"
	else
		printf '%s\n' "$1"
	fi
}

# The public names of the functions that the library also calls itself.
for faultline_name in eventually client net cluster_nodes cluster_stop cluster_teardown load_stop assert_linearizable \
	proxy_net proxy_stop; do
	eval "$faultline_name() { faultline_$faultline_name \"\$@\"; }"
done
faultline_restore_aliases
