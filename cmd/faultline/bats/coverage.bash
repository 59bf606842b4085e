# shellcheck shell=bash disable=SC2154
# coverage: the account of what a test has covered, and the setting FAULTLINE_STRICT.  Loaded by faultline.bash.
#
# netfault computes the account (cmd/netfault/report/test_coverage.h), as it does for its own runs.

faultline_ending_seconds=40     # that kvload's final reads and probes can take

faultline_is_strict() {
	[[ ${FAULTLINE_STRICT:-0} != 0 ]]
}

# faultline_spread_load OPTION...: in a strict test, adds all nodes to `_options`, unless these options of kvload choose any.
faultline_spread_load() {
	local _option _nodes _pattern='"nodes":\[([^]]+)\]'
	faultline_is_strict || return 0
	for _option; do
		[[ $_option != --@(no?(d|de|des)|to|le?(a|ad|ade|ader)|ex?(e|ec))?(=*) ]] || return 0
	done
	faultline_running_nodes || return 1
	[[ ! ${faultline_answers[nodes]} =~ $_pattern ]] || _options+=(--pin --nodes "${BASH_REMATCH[1]//\"/}")
}

# Waits until the load has exited.  A strict load may first wait for nodes that do not serve.
faultline_await_load() {
	FAULTLINE_PATIENCE=$((FAULTLINE_PATIENCE + ${faultline_load_is_strict:-0} * faultline_ending_seconds)) \
		faultline_eventually faultline_gone "$faultline_load_pid"
}

# faultline_check_coverage CALLER: prints the account of `history`, once per load.  A strict test fails for a gap.
faultline_check_coverage() {
	local _nodes _account _strict=() _status=0
	[[ $faultline_loads -gt 0 && ${faultline_covered:-} != "$faultline_dir $faultline_loads" ]] || return 0
	# This request makes netfault flush its trace.
	[ -z "$faultline_pid" ] || faultline_running_nodes || return 1
	! faultline_is_strict || _strict=(--strict)
	_account=$(exec -a 'faultline coverage' "${faultline_tools}netfault" "$faultline_dir" "${_strict[@]}" 2>&1 </dev/null 3>&- 4>&-) ||
		_status=$?
	[[ $_status == 0 || ${#_strict[@]} -eq 0 ]] || faultline_fail "$1: ${_account#faultline coverage: --strict: }" || return 1
	faultline_covered="$faultline_dir $faultline_loads"
	faultline_comment <<<"$_account"
}

# Copies its input to the output of bats, which hides any other output of a test that passes.
faultline_comment() {
	command sed 's/^/# faultline: /' 2>/dev/null >&3 || true
}
