# shellcheck shell=bash disable=SC2016,SC2034
# Helpers of the suites of `faultline crash-test`.

load ../lib/setup

# Checks for a program that changes the file f from "old" to "new".
atomic='grep -qxE "old|new" f'
durable='grep -qx new f || { [ "$FAULTLINE_EXITED" = 0 ] && grep -qx old f; }'

crash_test() {
	timeout 600 faultline crash-test "$@" <"${input:-/dev/null}"
}

# updates STATUS SCRIPT [OPTION...]: tests whether the script changes f atomically and durably.
updates() {
	run "-$1" crash_test --setup 'echo old >f' --check "$durable" "${@:3}" -- sh -c "$2"
}

# is_safe ARGUMENT...: the test passes under both disk models, without a warning or a skipped point.
is_safe() {
	local disk
	for disk in ext4 posix; do
		run crash_test --disk $disk "$@"
		assert_success
		refute_output --regexp 'warning|skipped|differ'
	done
}

# is_unsafe REMEDY ARGUMENT...
is_unsafe() {
	local disk
	for disk in ext4 posix; do
		run crash_test --disk $disk "${@:2}"
		assert_failure 1
		assert_line --partial "remedy  $1"
	done
}
