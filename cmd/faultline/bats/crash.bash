# shellcheck shell=bash disable=SC2154
# crash: `faultline crash-test` as an assertion.  Loaded by faultline.bash.

# assert_crash_safe [OPTION...] --check COMMAND -- PROGRAM [ARGUMENT...]
assert_crash_safe() {
	local _kept _status=0 _report _place=''
	[ -n "${BATS_TEST_TMPDIR:-}" ] || faultline_fail 'assert_crash_safe belongs in a test or in setup' || return 1
	faultline_choose_kept
	# The teardown of a cluster replaces the directory without this suffix.
	_kept+=.crash
	faultline_make_room
	_report=$(mktemp "$BATS_TEST_TMPDIR/crash.XXXXXX") || return
	(exec -a 'faultline crash-test' "${faultline_tools}netfault" --seed "${FAULTLINE_SEED:-1}" --keep "$_kept" "$@" \
		>"$_report" 2>"$_report.errors" 3>&- 4>&-) || _status=$?
	cat "$_report.errors" >&2
	cat "$_report"
	# bats hides the output of a test that passes.
	((_status)) || sed -n '/: warning: \|^Not exhaustive: /s/^/# /p' "$_report.errors" "$_report" 2>/dev/null >&3 || true
	# The teardown writes the page of a test with a cluster or a proxy.
	if [[ $_status == 1 && -d $_kept && -z $faultline_dir$faultline_proxy_log ]]; then
		faultline_write_page "$_kept" "$(command head -c 16000 "$_report")" '' "$(faultline_seed=${FAULTLINE_SEED:-1} faultline_rerun_command)"
		[ ! -e "$_kept/index.html" ] || echo "faultline: the report is $_kept/index.html" >&2
	fi
	rm "$_report" "$_report.errors"
	faultline_record_evidence
	return "$_status"
}
