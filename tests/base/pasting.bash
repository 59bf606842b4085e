# shellcheck shell=bash disable=SC2154
# pasting: runs the commands that the tools print, as a user who pastes them would.

load ../lib/setup

setup() {
	common_setup
	unset FAULTLINE_SERVER
}

# Stops the servers that pasted commands have left in the background.
teardown() {
	local pid
	[ -e "$BATS_TEST_TMPDIR/pids" ] || return 0
	while read -r pid; do
		kill "$pid" 2>/dev/null || continue
		eventually has_exited "$pid"
	done <"$BATS_TEST_TMPDIR/pids"
}

has_exited() {
	[[ $(ps -o stat= -p "$1") != [!Z]* ]]
}

# Reads a help text, and prints each example without its prompt and followed by a NUL.
examples() {
	local line example=
	while IFS= read -r line; do
		[[ -n $example || $line == '  $ '* ]] || continue
		example+=${line#'  $ '}
		if [[ $line == *\\ ]]; then
			example+=$'\n'
		else
			printf '%s\0' "$example"
			example=
		fi
	done
}

# paste_examples COMMAND...: runs the examples that the command prints, in the test's shell.
# Example N leaves its output in the file out.N.  `statuses` gets the exit statuses, separated by spaces.
paste_examples() {
	local all number code
	mapfile -d '' all < <("$@" | examples)
	statuses=
	for number in "${!all[@]}"; do
		echo "\$ ${all[number]}"
		jobs >/dev/null # Like a prompt, this removes finished jobs.  Otherwise `kill %netfault` can be ambiguous.
		code=0
		eval "${all[number]}" </dev/null >"out.$((number + 1))" 2>errors 3>&- || code=$?
		jobs -p >"$BATS_TEST_TMPDIR/pids"
		cat errors
		statuses+=${statuses:+ }$code
	done
}

# start_cluster NETFAULT-ARGUMENT...: starts nodes at unix:net, and waits for a leader.
start_cluster() {
	netfault --listen unix:net "$@" </dev/null >net.out 2>net.log 3>&- &
	echo $! >>"$BATS_TEST_TMPDIR/pids"
	kv -s unix:net -t "${patience}s" wait leader
}

# paste_advice MARK COMMAND...: the command is a usage error.  Runs what its message has after MARK.
paste_advice() {
	run -2 "${@:2}" </dev/null
	assert_output --partial "$1"
	advice=${output#*"$1"}
	advice=${advice%%$'\n'*}
	run -0 sh -c "$advice"
}
