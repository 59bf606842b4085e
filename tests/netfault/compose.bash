# Shared by the suites that connect nodes through other programs.
# shellcheck disable=SC2034,SC2154 # the suites share these variables

load netfault.bash

setup() {
	network_setup
	patience=${PATIENCE:-60}
	groups=()
}

teardown() {
	local pid
	for pid in "${groups[@]}"; do
		kill -KILL -- "-$pid" 2>/dev/null
		wait "$pid" 2>/dev/null
	done
	network_teardown
}

store=${NODE:-raft-node}

k() {
	kv -t "${patience}s" "$@"
}

# back COMMAND...: a process of the test in the background.
back() {
	"$@" 3>&- 5>&- 7>&- 8<&- &
	pids+=($!)
}

# group SCRIPT: the same for a pipeline, which is ended as a whole.
group() {
	setsid sh -c "$1" 3>&- 5>&- 7>&- 8<&- 9<&- &
	groups+=($!)
}

# The bus's nodes and its clients: `on_bus COMMAND` is a script that joins one.  `kv` says there what it has found out on stderr.
start_on_bus() {
	local id
	for id in n1 n2 n3; do
		group "$(on_bus "raft-node --id $id --nodes n1,n2,n3")"
	done
}

ask_on_bus() {
	timeout 150 sh -c "$(on_bus "kv -t 60s -s - -o answer $*; echo \$? >rc")" 3>&- 2>/dev/null || true
	status=$(cat rc)
	output=$(cat answer)
	rm rc answer
}

check_bus() {
	ask_on_bus --to n2 put x 1
	assert_equal "$status" 0
	ask_on_bus --to n3 get x
	assert_equal "$status $output" "0 1"
	ask_on_bus get y
	assert_equal "$status $output" "1 "
}
