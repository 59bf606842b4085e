# shellcheck shell=bash disable=SC2034,SC2154
# search: the seeds of cluster_simulate, and the shrinking of a failed simulation.  Loaded by faultline.bash.
#
# A search first runs without shrinking, and its first failing run takes the place of a single simulation.  The teardown shrinks
# that run, so a test that expects the failure does not wait.  Each shrunk run is kept in a directory seed-N.

faultline_shrink_seconds=30

# Moves the options of the search from `_options` to `_range`, `_search` and the variables for the teardown.
faultline_take_search_options() {
	local _others=() IFS=' '
	faultline_shrink='' faultline_search_jobs=()
	set -- "${_options[@]}"
	while [ $# -gt 0 ]; do
		[[ $1 != --@(seeds|shrink|jobs)=* ]] || set -- "${1%%=*}" "${1#*=}" "${@:2}"
		case $#$1 in
		1--seeds | 1--shrink | 1--jobs) faultline_fail "cluster_simulate: $1 needs a value" || return 1 ;;
		esac
		case $1 in
		--seeds) _range=$2 && shift ;;
		--shrink) faultline_shrink=$2 && shift ;;
		--jobs) faultline_search_jobs=("$1" "$2") && shift ;;
		--keep-going) _search+=("$1") ;;
		*) _others+=("$1") ;;
		esac
		shift
	done
	_options=("${_others[@]}")
	[[ -z $_range || " ${_options[*]} " != *\ --keep[\ =]* ]] ||
		faultline_fail 'cluster_simulate: --seeds and --keep do not go together: set FAULTLINE_KEEP instead'
}

# faultline_plan_search SECONDS COUNT: stores the arguments for netfault, and the test's environment for the teardown.
faultline_plan_search() {
	local _clients
	faultline_simulation_clients "$1" "$2" history .
	faultline_search=("$_mode" --calm "$1s" -n "$2" "${_clients[@]}")
	faultline_search_words=("${_words[@]}")
	faultline_search_judge="bash -p $(faultline_quoted "$faultline_home/judge.bash")${faultline_restarts:+ --restart}"
	set -- "${_options[@]}"
	while [ $# -gt 0 ]; do
		[[ $1 != --@(seed|judge)=* ]] || set -- "${1%%=*}" "${1#*=}" "${@:2}"
		case $1 in
		--seed) [ -z "$_range" ] || faultline_search+=("$1" "${2:-}") ;;
		--judge) faultline_search_judge+=" && eval $(faultline_quoted "${2:-}")" ;;
		*) faultline_search+=("$1") && shift && continue ;;
		esac
		shift 2 || break
	done
	mapfile -t -d '' faultline_search_environment < <(command env -0 -u FAULTLINE_SEED -u FAULTLINE_LOCKSTEP)
}

# faultline_start_search NAME JUDGE OPTION...: the search gets the new directory NAME, with its output in `out` and its results in `kept`.
faultline_start_search() {
	local _home=$faultline_dir/$1
	command mkdir -p "$_home/empty" || return 1
	# Without nice, env would take a path with = for an assignment.
	faultline_nodes_dir=$_home/empty faultline_spawn "$_home/out" "$_home/errors" env -i "${faultline_search_environment[@]}" nice -n 0 \
		"${faultline_tools}netfault" "${faultline_search[@]}" --judge "$2" "${@:3}" --keep ../kept -- "${faultline_search_words[@]}"
	faultline_pid=$!
}

# Runs the seeds of `_range`.  After a failure, `faultline_dir` has the files of the first failing run.
faultline_run_search() {
	local _out=$faultline_dir/seeds/out _run=$faultline_dir/seeds/kept _file
	faultline_seed=${FAULTLINE_SEED:-$_range}
	faultline_start_search seeds "$faultline_search_judge" --seeds "$faultline_seed" --shrink 0s "${faultline_search_jobs[@]}" "${_search[@]}" &&
		faultline_await_netfault || return 1
	command cp "$faultline_dir/seeds/errors" "$faultline_dir/netfault.log"
	((faultline_status != 0)) || { faultline_show_account "$_out" && return 0; }
	mapfile -t faultline_failed_seeds < <(command sed -n 's/^seed \([0-9]*\) fails: .*/\1/p' "$_out")
	# With --strict, the search can fail as a whole.
	[[ ${#faultline_failed_seeds[@]} -gt 0 || $faultline_status != 1 ]] || faultline_fail "$(<"$_out")" || return 1
	[ ${#faultline_failed_seeds[@]} -gt 0 ] ||
		faultline_fail "netfault exited with status $faultline_status:" "$(faultline_last_words netfault)" || return 1
	faultline_seed=${faultline_failed_seeds[0]}
	faultline_publish cluster_seed "$faultline_seed"
	[ ! -d "$_run/seed-$faultline_seed" ] || _run+=/seed-$faultline_seed
	for _file in trace history witness witness.keys load.1.json; do
		[ ! -e "$_run/$_file" ] || command cp "$_run/$_file" "$faultline_dir"
	done
	faultline_log_of "$_run" >|"$faultline_dir/netfault.log"
	# With --keep-going, the output starts with the table of causes.
	command sed '/^$/Q; /^seed [0-9]* fails: /q' "$_out" >&2
	faultline_check_search_run "$_out"
}

# faultline_show_account OUTPUT: repeats the account and the warnings of a search that has passed.
faultline_show_account() {
	command sed -En 's/^netfault: ([0-9]+ operations? succeeded|warning)/\1/p; s/^  warning +/warning: /p; / did not run /p' \
		"$faultline_dir/netfault.log" "$1" | faultline_comment
}

# faultline_log_of DIRECTORY: prints the standard error of a search's run, without the judge's message.
faultline_log_of() {
	[ ! -e "$1/log" ] || command sed '/^faultline: /Q' "$1/log"
}

# faultline_check_search_run OUTPUT: fails with the message for the run in `faultline_dir`.  If the library's checks pass, the
# run has failed for a reason that only netfault knows.
faultline_check_search_run() {
	local faultline_is_search=1
	faultline_check_simulation || return 1
	faultline_fail "$(command grep -m 1 '^seed [0-9]* fails: ' "$1")"
}

# faultline_kind_of_failure MESSAGE: prints a line that is the same for all failures of one kind.
faultline_kind_of_failure() {
	case $1 in
	*'not linearizable'*) printf '%s\n' "${1##*$'\n'}" ;;
	*'the nodes differ'*': no reply' | *'the nodes differ'*'"error"'*) echo 'a node does not serve a stale read' ;;
	*'does not serve a read'*) echo 'a node does not serve a read' ;;
	*) command sed 's/^faultline: //; s/^assert_linearizable: //; s/[,:].*//; s/[0-9]\+ //; q' <<<"$1" ;;
	esac
}

# ---- shrinking, in the teardown ----

# Prints the time for shrinking one seed, which must end well before BATS_TEST_TIMEOUT.  Fails if there is no time.
# The failing run is repeated before and after the shrinking, and may have taken all of the test's time so far.
faultline_shrink_time() {
	local _seconds=$((${BATS_TEST_TIMEOUT:-1000000} - SECONDS))
	[[ -z ${BATS_INTERRUPTED:-}${BATS_TIMED_OUT:-} ]] && ((_seconds > 10 + 4 * SECONDS)) || return 1
	echo "${faultline_shrink:-$((_seconds / 4 < faultline_shrink_seconds ? _seconds / 4 : faultline_shrink_seconds))s}"
}

# faultline_shrink_seed SEED: leaves the shrunk run in seed-SEED, and its message in the file `verdict` there.
# netfault cuts a run short only under lincheck, which accepts any prefix of a correct history.  That judge also suits an exit.
faultline_shrink_seed() {
	local _run=$faultline_dir/seeds/kept/seed-$1 _home=$faultline_dir/shrink-$1 _judge=$faultline_search_judge _before _after _time
	_time=$(faultline_shrink_time) || return 1
	[ -d "$_run" ] || _run=$faultline_dir
	[ -e "$_run/history" ] || return 1
	_before=$(faultline_message_of "$_run" /dev/null)
	[[ $_before != 'faultline: '@(the history is not linearizable|a node exited unexpectedly):* ]] ||
		_judge="$(faultline_quoted "${faultline_tools}lincheck") history"
	faultline_start_search "shrink-$1" "$_judge" --seeds "$1" --shrink "$_time" "${faultline_search_jobs[@]}" || return 1
	faultline_await_netfault || { faultline_end "$faultline_pid" && faultline_pid='' && return 1; }
	((faultline_status != 2)) || faultline_fail "cannot shrink seed $1:" "$(<"$_home/errors")" || return 1
	[[ $faultline_status == 1 && -e $_home/kept/trace ]] || return 1
	_after=$(faultline_message_of "$_home/kept" "$_home/out")
	# The suite's teardown may have removed a file of the nodes, or the program is not deterministic.
	[[ $_before == 'faultline: ' || $(faultline_kind_of_failure "$_before" | command cut -d : -f 1) == \
		"$(faultline_kind_of_failure "$_after" | command cut -d : -f 1)" ]] || return 1
	printf '%s\n' "${_after#faultline: }" >|"$_home/kept/verdict"
	command mv "$_home/kept" "$faultline_dir/seed-$1"
}

# faultline_message_of DIRECTORY OUTPUT: prints the library's message for the run of a search.
faultline_message_of() {
	[ -e "$1/netfault.log" ] || faultline_log_of "$1" >"$1/netfault.log"
	faultline_dir=$1 faultline_guarded='' faultline_check_search_run "$2" 2>&1 || true
}

# Copies the files of bats's temporary directories that the search names, with their small neighbours, to `inputs`.
faultline_save_inputs() {
	local _rest="${faultline_search[*]} ${faultline_search_words[*]}" _file _to
	_rest=${_rest//"$faultline_dir/files"/}
	while [[ $_rest == *"$BATS_RUN_TMPDIR"/* ]]; do
		_rest=${_rest#*"$BATS_RUN_TMPDIR"}
		_file=${_rest%%[[:space:]\'\"\;\&\|]*} _to=$faultline_dir/inputs${_file%/*}
		[ -d "$BATS_RUN_TMPDIR${_file%/*}" ] || continue
		command mkdir -p "$_to"
		command find "$BATS_RUN_TMPDIR${_file%/*}" -maxdepth 1 -xtype f \( -size -1025k -o -name "${_file##*/}" \) ! -name '.faultline-*' \
			-exec cp -L -t "$_to" {} +
	done
}

# faultline_search_report SEED: prints the search's report, with the paths that last after the test.
faultline_search_report() {
	local _text _inputs
	_text=$(<"$faultline_dir/shrink-$1/out")
	_inputs=$(faultline_quoted "$_kept/inputs")
	_text=${_text//"$faultline_dir/files"/}
	_text=${_text//"$BATS_RUN_TMPDIR"/"$_inputs"}
	printf '%s\n' "${_text//..\/kept/"$(faultline_quoted "$_kept/seed-$1")"}"
}

# Writes the pages of the shrunk runs.  Sets `_page` to that of the first failing seed, and `_shrunk` to the lines about it.
faultline_write_shrunk_pages() {
	local _seed _run _links=(../message ../trace ../history) _size _command _rows
	for _run in "$faultline_dir"/seed-*; do
		[ ! -d "$_run" ] || _links+=("../${_run##*/}/index.html")
	done
	for _seed in "${faultline_failed_seeds[@]}"; do
		_run=$faultline_dir/seed-$_seed
		[ -d "$_run" ] || continue
		faultline_search_report "$_seed" >|"$_run/search"
		_size=$(command sed -n 's/^  \(shrunk in \|not shrunk: \)/\1/p' "$_run/search")
		_command=$(command sed -n '$s/^  //p' "$_run/search")
		_rows=$(faultline_row seed "$_seed${_size:+, $_size}" && faultline_row rerun "$(faultline_seed=$_seed faultline_rerun_command)" &&
			command sed -n '/^  \(hint\|warning\) /p' "$_run/search")
		faultline_write_page "$_run" "$(<"$_run/verdict")" "$_rows"$'\n' "$_command" "${_links[@]}"
		[ "$_seed" = "$faultline_seed" ] || continue
		_page=seed-$_seed/index.html
		_shrunk="faultline: to repeat seed $_seed without bats${_size:+ ($_size)}:"$'\n'"  $_command"
	done
}
