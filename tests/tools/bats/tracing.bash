# bats 1.8 records the call stack before every command, which doubles the cost of a suite. These replacements record it only when
# a command fails. A failure by `return`, or in a teardown function, is therefore reported without its line.
# shellcheck disable=SC2034,SC2317 # bats calls these functions and reads these variables

if [[ $BATS_VERSION == 1.8.* && $0 == */bats-exec-@(file|test) ]]; then
	# bats-exec-file has already started to record, and bats-exec-test calls bats_setup_tracing later.
	trap - DEBUG
	BATS_DEBUG_LAST_STACK_TRACE=() BATS_DEBUG_LAST_STACK_TRACE_IS_VALID=1 BATS_ERROR_SUFFIX=

	bats_setup_tracing() {
		exec 4<&1
		trap bats_error_trap ERR
	}

	bats_error_trap() {
		bats_check_status_from_trap
		((${#BATS_DEBUG_LAST_STACK_TRACE[@]})) || record_stack
	}

	# Records the frames of the suite and its helpers, in the format of bats_capture_stack_trace.
	record_stack() {
		local i
		for ((i = 2; i < ${#FUNCNAME[@]}; i++)); do
			[[ ${BASH_SOURCE[i]} == "$BATS_ROOT"/lib*/bats-core/* ]] ||
				BATS_DEBUG_LAST_STACK_TRACE+=("${BASH_LINENO[i - 1]} ${FUNCNAME[i]} ${BASH_SOURCE[i]}")
		done
	}

	get_mills_since_epoch() {
		echo $((${EPOCHREALTIME/[.,]/} / 1000))
	}
fi
