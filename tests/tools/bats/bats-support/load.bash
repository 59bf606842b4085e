# bats-support as it is installed, and a bats that notes in less time where it is.  It does so before each command of a test, and
# half of what a suite computes would be that.  What is noted here is the line of the suite itself, not those of functions elsewhere.

BATS_LIB_PATH=${BATS_LIB_PATH#*:} bats_load_library bats-support

# As in bats' own tracing.bash, with one frame of the stack.
# shellcheck disable=SC2034 # bats reads them
bats_debug_trap() {
	[[ $1 == "$BATS_TEST_SOURCE" ]] || return 0
	BATS_DEBUG_LASTLAST_STACK_TRACE=("${BATS_DEBUG_LAST_STACK_TRACE[@]}")
	BATS_DEBUG_LAST_LINENO=("${BASH_LINENO[@]}")
	BATS_DEBUG_LAST_SOURCE=("${BASH_SOURCE[@]}")
	BATS_DEBUG_LAST_STACK_TRACE=("${BASH_LINENO[0]} ${FUNCNAME[1]} ${BASH_SOURCE[1]}")
}
