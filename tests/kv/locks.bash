# For the suites of kv lock and kv elect.

# Writes the program `work COMMAND`. It logs its start and end with the fencing token in work.log.
# It also logs if another `work`, or a descendant of one, is still running.
write_work() {
	cat >work <<-'END'
		#!/bin/bash
		exec 9>busy
		flock --nonblock 9 || echo "not alone" >>work.log
		echo "begin $FAULTLINE_TOKEN" >>work.log
		"$@"
		status=$?
		echo "end $FAULTLINE_TOKEN" >>work.log
		exit $status
	END
	chmod +x work
	: >work.log
}

# No two runs of `work` overlapped, and their tokens increased.
assert_alone() {
	local tokens
	run cat work.log
	refute_line "not alone"
	tokens=$(sed -n 's/^begin //p' work.log)
	assert_equal "$tokens" "$(sort -nu <<<"$tokens")"
}
