# simulate: a whole cluster in virtual time, every run a function of its seed, with load, and judged.  Loaded by faultline.bash.

faultline_settling=20   # seconds of calm, after which all have to agree

# cluster_simulate [--load OPTIONS] [--seeds RANGE] SECONDS COUNT COMMAND [ARGUMENT...] [-- OPTION...]: OPTIONS are kvload's, in one
# word, each OPTION is netfault's.
cluster_simulate() {
	local _load='' _dir='' _is_empty='' _words _options _nodes _mode _range='' _search=() _early=()
	faultline_may_start cluster_simulate || return 1
	while [[ ${1:-} == --* ]]; do
		case $1 in
		--load) _load=${2:-} ;;
		--seeds | --shrink | --jobs) _early+=("$1" "${2:-}") ;;
		--keep-going | --seeds=* | --shrink=* | --jobs=*) _early+=("$1") && shift && continue ;;
		*) break ;;
		esac
		shift 2 || break
	done
	[[ ${1:-} =~ ^[1-9][0-9]*$ && ${2:-} =~ ^[1-9][0-9]*$ ]] && faultline_take_words "${@:3}" ||
		faultline_fail "usage: cluster_simulate [--load OPTIONS] SECONDS COUNT COMMAND [ARGUMENT ...] [-- OPTION ...]" || return 1
	_options=("${_early[@]}" "${_options[@]}")
	! faultline_is_strict || _options+=(--strict)
	faultline_take_search_options && faultline_new_directory || return 1
	# The load's options are rewritten as part of a shell command.
	_options=("--exec=kvload $_load" "${_options[@]}")
	faultline_whole_paths "$2"
	_load=${_options[0]#--exec=kvload } _options=("${_options[@]:1}")
	faultline_guard
	faultline_take_seed "${_options[@]}"
	faultline_simulate "$1" "$2" || return 1
	command rm -rf "$faultline_dir"
	faultline_dir=
}

# faultline_choose_mode COUNT: sets `_mode` to netfault's option for the program.
faultline_choose_mode() {
	local _option
	_mode=
	for _option in "${_options[@]}"; do
		[[ $_option != --virtual && $_option != --lockstep || $_mode == --virtual ]] || _mode=$_option
	done
	[[ ! " ${_options[*]} " =~ \ --ne[a-z]*[\ =]([a-z-]+,)*stall[\ ,] ]] || _mode=--virtual
	[ -z "$_mode" ] || return 0
	_mode=--lockstep
	[[ ${_words[0]##*/} == raft-node || ${_words[0]##*/} == paxos-node ]] || ! faultline_lacks_lockstep "$1" || _mode=--virtual
}

# faultline_lacks_lockstep COUNT: sends `init` to a trial process, and succeeds if it runs but sends no `idle`.  The process runs
# under simtime, so that the wait takes no real time.
faultline_lacks_lockstep() {
	local _trial=$faultline_dir/trial _names _init
	_names=$(command seq -s , -f '"n%.0f"' "$1")
	_init='{"at":0,"src":"net","dest":"n1","body":{"type":"init","msg_id":1,"node_id":"n1","node_ids":['$_names']}}'
	command mkdir "$_trial" || return 1
	faultline_nodes_dir=$_trial faultline_spawn "$_trial.out" /dev/null env FAULTLINE_LOCKSTEP=1 FAULTLINE_SEED="$faultline_seed" \
		"${faultline_tools}simtime" -- bash -p -c '{ echo "$0"; sleep 6; } | timeout -s KILL 5 "$@"' "$_init" "${_words[@]//\{id\}/n1}"
	faultline_pid=$!
	faultline_eventually faultline_gone "$faultline_pid" || true
	faultline_end "$faultline_pid"
	faultline_pid=
	_init=$(<"$_trial.out")
	command rm -rf "$_trial" "$_trial.out"
	# A program that exits without any output, or that simtime cannot run, may still implement lockstep.
	[[ ! $_init =~ \"type\"\ *:\ *\"idle\" && (-n $_init || $faultline_status == 137) ]]
}

# faultline_virtual_load COUNT: prints the options that kvload would use by default in lockstep, unless `_load` overrides them.
faultline_virtual_load() {
	printf '%s' '-s -'
	[[ " $_load " =~ [[:space:]]--(rate|think)[[:space:]=] ]] || printf ' --think 10ms'
	[[ " $_load " =~ [[:space:]]--(nodes|to|leader)[[:space:]=] ]] || printf ' --nodes %s' "$(command seq -s , -f n%.0f "$1")"
}

# faultline_simulate SECONDS COUNT: runs one seed or a search.  After a failure, `faultline_failed_seeds` has the seeds to shrink.
faultline_simulate() {
	local - IFS=$' \t\n'
	set +T
	faultline_choose_mode "$2"
	[ -z "${BATS_INTERRUPTED:-}" ] || return 1
	[ "$_mode" = --lockstep ] || _load="$(faultline_virtual_load "$2") $_load"
	faultline_plan_search "$1" "$2"
	if [ -n "$_range" ]; then
		faultline_run_search || return 1
		return 0
	fi
	# --strict needs the history in the run's own directory.
	if [[ " ${_options[*]} " == *[[:space:]]--strict[[:space:]]* ]]; then
		FAULTLINE_SEED=$faultline_seed faultline_run_search || return 1
		return 0
	fi
	faultline_run_simulation "$1" "$2" || return 1
	# Shrinking repeats the nodes' effects on files outside the run, so a test must ask for it.
	[[ $faultline_shrink != *[1-9]* ]] || faultline_failed_seeds=("$faultline_seed")
	faultline_check_simulation && faultline_check_coverage cluster_simulate
}

# faultline_simulation_clients SECONDS COUNT HISTORY DIRECTORY: sets `_clients` to netfault's options.  One client is the load, the
# other asks all nodes in the end.  With -p, bash ignores the suite's exported functions.
faultline_simulation_clients() {
	local _history _home _witness _defaults="--clients 5 --keys 5 --timeout 1s --time $1s"
	_history=$(faultline_quoted "$3") _home=$(faultline_quoted "$4")
	_witness="witness $(($1 + faultline_settling)) $_home/witness $_history $(command seq -s ' ' -f n%.0f "$2")"
	_clients=(--client "load=exec $(faultline_quoted "${faultline_tools}kvload") --history $_history --output $_home/load.1.json $_defaults $_load"
		--client "witness=exec bash -p $(faultline_quoted "$faultline_home/witness.bash") $_witness")
}

# faultline_run_simulation SECONDS COUNT
faultline_run_simulation() {
	local _clients
	faultline_simulation_clients "$1" "$2" "$faultline_dir/history.1" "$faultline_dir"
	faultline_loads=1
	faultline_spawn "$faultline_dir/netfault.out" "$faultline_dir/netfault.log" "${faultline_tools}netfault" "$_mode" --seed "$faultline_seed" \
		--trace "$faultline_dir/trace" --calm "$1s" -n "$2" "${_clients[@]}" "${_options[@]}" -- "${_words[@]}"
	faultline_pid=$!
	faultline_await_netfault || return 1
	[[ $faultline_status == [01] ]] ||
		faultline_fail "netfault exited with status $faultline_status:" "$(faultline_last_words netfault)" || return 1
	[ ! -e "$faultline_dir/history.1" ] || faultline_whole_history >"$faultline_dir/history"
}

# Sets `faultline_status`.  Fails at an interrupt.
faultline_await_netfault() {
	until faultline_eventually faultline_gone "$faultline_pid"; do
		[ -z "${BATS_INTERRUPTED:-}" ] || return 1
	done
	faultline_reap "$faultline_pid"
	faultline_pid=
}

# Checks the run in `faultline_dir`.  The shrinker may cut off the witness, whose missing replies then prove nothing.
faultline_check_simulation() {
	[ -e "$faultline_dir/history" ] || faultline_fail 'kvload did not start:' "$(faultline_last_words load)" || return 1
	[ -n "${faultline_restarts:-}" ] || faultline_no_deaths || return 1
	faultline_check_history || return 1
	[ -z "${faultline_is_search:-}" ] || command grep -qs '^end' "$faultline_dir/witness" ||
		faultline_fail 'cluster_simulate: the run ended before the final reads: remove --until and --requests' || return 1
	faultline_agreed
}

# The nodes that run in the end have applied the same, have the same keys, and a majority answers a read at each of them.
faultline_agreed() {
	local _nodes=() _keys _node _compared='' faultline_difference -
	set +T
	faultline_hear_witness
	[ ${#_nodes[@]} -gt 0 ] || faultline_fail 'cluster_simulate: no node is running at the end' || return 1
	for _node in "${_nodes[@]}"; do
		faultline_went_through "read $_node" ||
			faultline_fail "$_node does not serve a read, $faultline_settling s after the last fault: ${faultline_answers[read $_node]:-no reply}" \
				"$(faultline_last_words "$_node")" || return 1
	done
	mapfile -t _keys <"$faultline_dir/witness.keys"
	faultline_applied_the_same "${_nodes[@]}" && faultline_answers_are_equal "${_nodes[@]}" && faultline_listed_the_same "${_nodes[@]}" ||
		faultline_fail "the nodes differ, $faultline_settling s after the last fault: $faultline_difference" \
			"$(faultline_key_difference faultline_answers_are_equal "${_nodes[@]}")"
}

# Into `_nodes` and faultline_answers.
faultline_hear_witness() {
	local _what _line
	faultline_answers=()
	while IFS=$'\t' read -r _what _line; do
		faultline_body=
		[[ ! $_line =~ \"in_reply_to\":\ *([0-9]+) ]] || faultline_read_body "$_line" "${BASH_REMATCH[1]}"
		[[ $_what != status\ * || -n ${faultline_answers[$_what]+asked} ]] || _nodes+=("${_what#* }")
		faultline_answers[$_what]=$faultline_body
	done <"$faultline_dir/witness"
}

faultline_listed_the_same() {
	local _node
	faultline_all_list "$@" || return 0
	for _node; do
		faultline_difference="$1: ${faultline_answers[list $1]}; $_node: ${faultline_answers[list $_node]}"
		[ "${faultline_answers[list $1]}" = "${faultline_answers[list $_node]}" ] || return 1
	done
}
