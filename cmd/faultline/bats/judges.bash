# judges: load, and whether what it was answered was right.  Loaded by faultline.bash.

# ---- load ----

# load_start [OPTION...]: kvload, in the background, until load_stop; a few keys and clients, so that these meet.
load_start() {
	local _number _option _limit=(--time 24h) _words=() _options=("$@") _dir=${faultline_nodes_dir:-} _is_empty=''
	faultline_here load_start && faultline_running load_start || return 1
	[ -z "$faultline_load_pid" ] || faultline_fail 'load_start: a load is already running: call load_stop first' || return 1
	for _option; do
		[[ $_option != --@(ops|time)?(=*) ]] || _limit=()
	done
	faultline_whole_paths 0
	faultline_spread_load "$@" || return 1
	_number=$((++faultline_loads))
	faultline_load_is_strict=0
	! faultline_is_strict || faultline_load_is_strict=1
	FAULTLINE_STRICT=$faultline_load_is_strict \
		faultline_spawn "$faultline_dir/load.$_number.json" "$faultline_dir/load.$_number.log" "${faultline_tools}kvload" \
		--history "$faultline_dir/history.$_number" --clients 5 --keys 5 --seed $((faultline_seed + _number)) "${_limit[@]}" "${_options[@]}"
	faultline_load_pid=$!
	faultline_eventually faultline_load_began && [ -e "$faultline_dir/history.$_number" ] || faultline_load_stop
}

# load_wait [N]: until N operations more were answered; or until the load ends of itself.
load_wait() {
	local _size _from
	faultline_here load_wait && faultline_loading load_wait || return 1
	if [ $# -eq 0 ]; then
		faultline_await_load ||
			faultline_fail "load_wait: the load is still running after $FAULTLINE_PATIENCE s" || return 1
		faultline_load_stop || return 1
		return 0
	fi
	# kvload writes now and then: what comes next may have been answered before.
	_size=$(faultline_written)
	faultline_eventually faultline_wrote_more_than "$_size" || true
	_from=$(faultline_answered) _size=
	faultline_eventually faultline_wrote_answers $((_from + $1)) || true
	_from=$(($(faultline_answered) - _from))
	((_from >= $1)) || faultline_fail "load_wait: $_from of $1 operations completed within $FAULTLINE_PATIENCE s" \
		"$(command cat "$faultline_dir/load.$faultline_loads.log")"
}

faultline_load_began() {
	[ -e "$faultline_dir/history.$faultline_loads" ] || faultline_gone "$faultline_load_pid"
}

faultline_loading() {
	[ -n "$faultline_load_pid" ] || faultline_fail "$1: there is no load: call load_start first"
}

# Of all that the load has asked.  That there is no such key, or another value, is an answer.
faultline_answered() {
	command cat "$faultline_dir/history.$faultline_loads" 2>/dev/null | command grep -cE '"type":"ok"|"code":2[02]\b' || true
}

faultline_written() {
	command stat -c %s "$faultline_dir/history.$faultline_loads" 2>/dev/null || echo 0
}

faultline_wrote_more_than() {
	[ "$(faultline_written)" -gt "$1" ] || faultline_gone "$faultline_load_pid"
}

faultline_wrote_answers() {
	local _before=$_size
	_size=$(faultline_written)
	[ "$_size" != "$_before" ] && [ "$(faultline_answered)" -ge "$1" ] || faultline_gone "$faultline_load_pid"
}

faultline_load_stop() {
	faultline_here load_stop && faultline_loading load_stop || return 1
	if ((faultline_load_is_strict)); then
		command kill -USR1 "$faultline_load_pid" 2>/dev/null || true
		faultline_await_load || true
	fi
	faultline_end_load
	[[ $faultline_status == 0 || $faultline_status == 143 ]] || faultline_fail "kvload exited with status $faultline_status:" \
		"$(command cat "$faultline_dir/load.$faultline_loads.log")"
}

faultline_end_load() {
	faultline_end "$faultline_load_pid"
	faultline_load_pid=
}

# ---- judges ----

# assert_linearizable [OPTION...]: OPTIONs are lincheck's.  Ends the load.
faultline_assert_linearizable() {
	[ "${faultline_loads:-0}" -gt 0 ] || faultline_fail 'assert_linearizable: there was no load: call load_start first' || return 1
	[ -z "$faultline_load_pid" ] || faultline_load_stop || return 1
	faultline_whole_history >|"$faultline_dir/history"
	faultline_check_history "$@" && faultline_check_coverage assert_linearizable
}

# faultline_check_history [OPTION...]
faultline_check_history() {
	local _status=0 _judged=$faultline_dir/history _option
	faultline_lincheck_options=
	for _option; do
		faultline_lincheck_options+=" $(faultline_quoted "$_option")"
	done
	command grep -q '"type":"ok"' "$_judged" ||
		faultline_fail "assert_linearizable: none of $(command grep -c '"invoke"' "$_judged") operations succeeded" || return 1
	command "${faultline_tools}lincheck" --svg "$_judged.svg" "$@" <"$_judged" >"$faultline_dir/lincheck" 2>&1 || _status=$?
	case $_status in
	0) return 0 ;;
	1) faultline_fail 'the history is not linearizable:' "$(command cat "$faultline_dir/lincheck")" ;;
	*) faultline_fail "lincheck gave no verdict, and exited with status $_status:" "$(command cat "$faultline_dir/lincheck")" ;;
	esac
}

# One load after the other: each has processes of its own.
faultline_whole_history() {
	local _number
	for ((_number = 1; _number <= faultline_loads; _number++)); do
		command awk -v first=$(((_number - 1) * 1000000)) 'match($0, /"process":[0-9]+/) {
			print substr($0, 1, RSTART + 9) (substr($0, RSTART + 10, RLENGTH - 10) + first) substr($0, RSTART + RLENGTH)
		}' "$faultline_dir/history.$_number"
	done
}

# assert_converged [NODE...]: all that run, or these, have applied the same and have the same keys.  Ends the load.
assert_converged() {
	local _end=$((SECONDS + FAULTLINE_PATIENCE)) _seconds=1 _nodes=("$@")
	faultline_running assert_converged || return 1
	[ -z "$faultline_load_pid" ] || faultline_load_stop || return 1
	[ $# -gt 0 ] || faultline_running_nodes
	[ ${#_nodes[@]} -gt 0 ] || faultline_fail 'assert_converged: no node is running' || return 1
	until faultline_agree "$_seconds" "${_nodes[@]}"; do
		[ -z "${BATS_INTERRUPTED:-}" ] || return 1
		((SECONDS < _end)) ||
			faultline_fail "the nodes differ after $FAULTLINE_PATIENCE s: $faultline_difference" \
				"$(faultline_key_difference faultline_keys_agree 1 "${_nodes[@]}")" || return 1
		_seconds=$((_seconds * 2 < FAULTLINE_PATIENCE ? _seconds * 2 : FAULTLINE_PATIENCE))
		command sleep 0.02
	done
	[[ $# -eq 0 && $faultline_loads -gt 0 ]] || return 0
	# With -C, the nodes can share the library's directory, and the file can be theirs.
	[[ ! $faultline_nodes_dir -ef $faultline_dir || ! -e $faultline_dir/history ]] || return 0
	# A load may have written its history elsewhere.
	faultline_whole_history >|"$faultline_dir/history" 2>/dev/null || true
	faultline_check_coverage assert_converged
}

# faultline_agree SECONDS NODE...: asks them, and compares; else `faultline_difference`.
faultline_agree() {
	local _seconds=$1 _node _compared='' -
	set +T
	shift
	for _node; do
		faultline_send "status $_node" "$_node" '{"type":"status"}' &&
			faultline_send "list $_node" "$_node" '{"type":"list","prefix":"","limit":1,"stale":true}' || return 1
	done
	faultline_collect "$_seconds" faultline_all_answered || true
	faultline_applied_the_same "$@" && faultline_keys_agree "$_seconds" "$@"
}

# faultline_key_difference COMPARISON...: if the nodes have applied different numbers of entries, prints a key that differs.
faultline_key_difference() {
	local _compared=1
	[[ $faultline_difference != *' has applied '* ]] || "$@" 2>/dev/null || printf '%s\n' "$faultline_difference"
}

# faultline_keys_agree SECONDS NODE...: needs their replies to `list`.
faultline_keys_agree() {
	local _seconds=$1
	shift
	if faultline_all_list "$@"; then
		faultline_lists_are_equal "$@"
	elif faultline_keys | command grep -q .; then
		faultline_reads_are_equal "$_seconds" "$@"
	elif [ -z "$_compared" ]; then
		faultline_difference='cannot compare them: they support neither status nor list, and no load has run'
		return 1
	fi
}

# Of nodes that know no status, nothing is asked here.
faultline_applied_the_same() {
	local _node _first='' _applied
	for _node; do
		[[ ${faultline_answers[status $_node]:-} =~ \"last_applied\":\ *([0-9]+) ]] || continue
		_compared=1
		[ -n "$_first" ] || { _first=$_node _applied=${BASH_REMATCH[1]}; }
		faultline_difference="$_first has applied $_applied entries, $_node ${BASH_REMATCH[1]}"
		[ "${BASH_REMATCH[1]}" = "$_applied" ] || return 1
	done
	for _node; do
		faultline_difference="$_node does not report last_applied: ${faultline_answers[status $_node]:-no reply}"
		[[ -z $_compared || ${faultline_answers[status $_node]:-} =~ \"last_applied\" ]] || return 1
	done
}

faultline_all_list() {
	local _node
	for _node; do
		[[ ${faultline_answers[list $_node]:-} =~ \"list_ok\" ]] || return 1
	done
}

faultline_lists_are_equal() {
	local _node
	for _node; do
		faultline_difference="$_node does not list its keys"
		faultline_client --to "$_node" --stale --json list >"$faultline_dir/keys.$_node" || return 1
		faultline_difference="$1 (-) and $_node (+) have different keys or values:
$(command diff -U0 "$faultline_dir/keys.$1" "$faultline_dir/keys.$_node" | command sed -n '3,${/^@/d;s/^/  /;p}' | command head -n 10)"
		command cmp -s "$faultline_dir/keys.$1" "$faultline_dir/keys.$_node" || return 1
	done
}

# The keys of the loads.
faultline_keys() {
	command cat "$faultline_dir"/history.* 2>/dev/null | command grep -o '"key":\("[^"]*"\|[^,}]*\)' | command sort -u
}

# Of nodes that do not list: each key, at each node.
faultline_reads_are_equal() {
	local _keys _key _node
	mapfile -t _keys <<<"$(faultline_keys)"
	for _key in "${_keys[@]}"; do
		for _node in "${@:2}"; do
			faultline_send "$_node $_key" "$_node" "{\"type\":\"read\",$_key,\"stale\":true}" || return 1
		done
	done
	faultline_difference='no reply to a read'
	faultline_collect "$1" faultline_all_answered && faultline_answers_are_equal "${@:2}"
}

# faultline_answers_are_equal NODE...: for each of `_keys`.
faultline_answers_are_equal() {
	local _key _node _said _first
	for _key in "${_keys[@]}"; do
		_first=
		for _node; do
			_said=${faultline_answers[$_node $_key]:-}
			faultline_difference="$_node: $_key: ${_said:-no reply}"
			[ -n "$_said" ] && ! faultline_is_error "$_node $_key" 0 11 13 || return 1
			! faultline_is_error "$_node $_key" 20 || _said='no such key'
			: "${_first:=$_said}"
			faultline_difference="$_key: $1: $_first; $_node: $_said"
			[ "$_first" = "$_said" ] || return 1
		done
	done
}
