# shellcheck shell=bash disable=SC2154
# page: the index.html of a failed test, which netfault writes (cmd/netfault/report/test.h).  Loaded by faultline.bash.
#
# faultline_fail records its last message in a file, because it may run in a subshell.  A test can tolerate that failure and fail
# later.  So the message is the verdict only if it came from the line at which bats has stopped the test.

# faultline_record_failure LINE...: the first line of the file is the line number of the call in the test, or in its setup.
faultline_record_failure() {
	local _frame=1
	[[ -n $faultline_guarded && -d ${BATS_TEST_TMPDIR:-} ]] || return 0
	while [[ ${FUNCNAME[_frame]:-setup} != @("$BATS_TEST_NAME"|setup) ]]; do
		_frame=$((_frame + 1))
	done
	printf '%s\n' "${BASH_LINENO[_frame - 1]}" "$@" >|"$BATS_TEST_TMPDIR/.faultline-failure"
}

# Sets `_line` and `_message` from the record, and removes it.
faultline_take_failure() {
	local _record=$BATS_TEST_TMPDIR/.faultline-failure
	_line='' _message=''
	[ -e "$_record" ] || return 0
	_message=$(command head -c 8000 "$_record")
	_line=${_message%%$'\n'*} _message=${_message#*$'\n'}
	command rm -f "$_record"
}

# Sets `_verdict` to the reason why the test has failed before its teardown, or to nothing.  Sets `_place` to the failed line.
faultline_find_verdict() {
	local _line _message _stack=() _failed=''
	_verdict='' _place=''
	faultline_take_failure
	[ -z "${BATS_TEST_COMPLETED:-}" ] || return 0
	if declare -F bats_get_failure_stack_trace bats_print_failed_command >/dev/null; then
		bats_get_failure_stack_trace _stack
	fi
	if [ ${#_stack[@]} -gt 0 ]; then
		_failed=$(BATS_ERROR_STATUS=${BATS_ERROR_STATUS:-1} bats_print_failed_command "${_stack[@]}")
		_failed=${_failed#\#   }
		_place="${BATS_TEST_FILENAME#"$BATS_CWD"/}, line ${_stack[-1]%% *}"
	fi
	if [[ -n $_message && -z ${BATS_TIMED_OUT:-} && ${_place:-" $_line"} == *" $_line" ]]; then
		_verdict=$_message
	else
		_verdict=${_failed:-the test failed}$'\n'$(faultline_test_output)
	fi
}

faultline_test_output() {
	command tail -n 20 "${BATS_OUT:-/dev/null}" 2>/dev/null | command tail -c 8000 || true
}

# faultline_row LABEL TEXT
faultline_row() {
	printf '  %-13s %s\n' "$1" "$2"
}

# faultline_write_page DIRECTORY VERDICT ROWS COMMAND [LINK...]
faultline_write_page() {
	local _key='' _lincheck='' _rows _hint
	# The key is in a request, or in the first line of a diff of [KEY,VALUE] pairs.
	local _pattern='the nodes differ[^{[]*("key":|  [-+]\[)("([^"\]|\\.)*"|-?[0-9]+)'
	[[ ! $2 =~ $_pattern ]] || _key=${BASH_REMATCH[2]}
	[[ $2 != *'the history is not linearizable:'* ]] || _lincheck="${faultline_lincheck_options:-} history"
	_rows=$(faultline_row test "$BATS_TEST_DESCRIPTION${_place:+ ($_place)}")$'\n'$3
	_hint=$(command grep -s -m 1 '^netfault: .* flush its output' "$1/netfault.log") && _rows=$(faultline_row hint "${_hint#netfault: }")$'\n'$_rows
	(exec -a 'faultline report' "${faultline_tools}netfault" "$1" "$2" "$_rows" "$4" "$_key" "$_lincheck" "${@:5}" </dev/null 3>&- 4>&-) || true
}

# Prints the command that reruns this test with `faultline_seed`.
faultline_rerun_command() {
	local _filter
	_filter=$(command sed 's/[][\().*+?^$|{}]/\\&/g' <<<"$(faultline_written_name)")
	echo "FAULTLINE_SEED=$faultline_seed bats -f $(faultline_quoted "^$_filter\$") $(faultline_quoted "$BATS_TEST_FILENAME")"
}

# Prints the test's name as the file has it, with backslashes and variables, because `bats -f` matches that text.
faultline_written_name() {
	local _number _line _pattern='^[[:blank:]]*@test[[:blank:]]+(.*[^[:blank:]])[[:blank:]]+\{'
	# bats turns the line of a test into the first line of a function.
	_number=$(shopt -s extdebug && declare -F -- "$BATS_TEST_NAME") || true
	_number=${_number#* }
	_line=$(command sed -n "${_number%% *}{s/\r//g;p;}" "$BATS_TEST_FILENAME" 2>/dev/null) || true
	if [[ -n $_number && $_line =~ $_pattern ]]; then
		_line=${BASH_REMATCH[1]#[\'\"]}
		printf '%s\n' "${_line%[\'\"]}"
	else
		printf '%s\n' "$BATS_TEST_DESCRIPTION"
	fi
}
