# clients: what is asked of the nodes and of the network, and who leads.  Loaded by faultline.bash.

# ---- clients ----

# kv, that waits as long as anything here does, and holds nothing of bats meanwhile.
faultline_client() {
	faultline_update_copies
	command "${faultline_tools}kv" --timeout "${FAULTLINE_PATIENCE}s" "$@" 3>&- 4>&-
}

# ask NODE BODY: any request; prints the body of the answer, compact and without its in_reply_to.  `answer` has it too.
ask() {
	faultline_running ask || return 1
	faultline_ask "$FAULTLINE_PATIENCE" "$@" ||
		faultline_fail "no reply to $2 from $1 within $FAULTLINE_PATIENCE s" "$(faultline_last_words "$1")" || return 1
	printf '%s\n' "$faultline_answer"
}

# faultline_ask SECONDS NODE BODY: stores the reply in `faultline_answer`, and in the suite's `answer`.
faultline_ask() {
	local -
	set +T
	faultline_answer=
	faultline_publish answer ''
	faultline_send ask "$2" "$3" && faultline_collect "$1" faultline_all_answered || return 1
	faultline_answer=${faultline_answers[ask]}
	# As others write it, with spaces.
	[[ $faultline_answer != *'": '* ]] || faultline_answer=$(command jq -c . <<<"$faultline_answer")
	faultline_publish answer "$faultline_answer"
}

# insist NODE BODY: asks again and again until the answer is no error that says to, 0 or 11; prints it.
insist() {
	faultline_until insist faultline_is_taken "$@" ||
		faultline_fail "$1 did not accept $2 within $FAULTLINE_PATIENCE s: ${faultline_answer:-no reply}" "$(faultline_last_words "$1")" || return 1
	printf '%s\n' "$faultline_answer"
}

faultline_is_taken() {
	faultline_ask "$@" && ! faultline_has_code "$faultline_answer" 0 11
}

# node_wait NODE FILTER: until the node's status fits the filter of jq; `answer` is the status.
node_wait() {
	command jq -n "def fits: $2; empty" || faultline_fail "node_wait: invalid jq filter: $2" || return 1
	faultline_until node_wait faultline_status_fits "$@" ||
		faultline_fail "the status of $1 does not match $2 after $FAULTLINE_PATIENCE s: ${faultline_answer:-no reply}" \
			"$(faultline_last_words "$1")"
}

faultline_status_fits() {
	faultline_ask "$1" "$2" '{"type":"status"}' && command jq -e "$3" >/dev/null 2>&1 <<<"$faultline_answer"
}

# faultline_until WHO COMMAND ARGUMENT...: `COMMAND SECONDS ARGUMENT...` until it succeeds; a node may be down for a while,
# so that a first question waits for a second, the next for two.
faultline_until() {
	local _end=$((SECONDS + FAULTLINE_PATIENCE)) _seconds=1
	faultline_running "$1" || return 1
	until "$2" "$_seconds" "${@:3}"; do
		((SECONDS < _end)) && [ -z "${BATS_INTERRUPTED:-}" ] || return 1
		[ -n "$faultline_answer" ] || _seconds=$((_seconds * 2 < FAULTLINE_PATIENCE ? _seconds * 2 : FAULTLINE_PATIENCE))
		command sleep 0.02
	done
}

# is_error CODE...: is `answer` one of these?
is_error() {
	faultline_has_code "${answer:-}" "$@"
}

assert_error() {
	faultline_has_code "${answer:-}" "$@" || faultline_fail "expected error $*, but got: ${answer:-no reply}"
}

# faultline_has_code BODY CODE...: succeeds if the body is an error with one of these codes.
faultline_has_code() {
	local IFS='|' _body=$1 _codes
	shift
	_codes="$*"
	[[ $_body =~ \"type\":\ *\"error\" && $_body =~ \"code\":\ *($_codes)[,}] ]]
}

# tell NODE BODY [SRC]: a message to which no answer is awaited, from whom one likes.
tell() {
	faultline_running tell && faultline_connect || return 1
	printf '{"src":"%s","dest":"%s","body":%s}\n' "${3:-bats}" "$1" "$2" >&"$faultline_fd"
}

# A connection for this shell: one in a subshell has its own, so that answers go to who asked.
faultline_connect() {
	[ "$faultline_connection" != "$BASHPID:$faultline_port" ] || return 0
	{ exec {faultline_fd}<>"/dev/tcp/127.0.0.1/$faultline_port"; } 2>/dev/null ||
		faultline_fail "cannot connect to netfault:" "$(faultline_last_words netfault)" || return 1
	faultline_connection=$BASHPID:$faultline_port
}

# faultline_send KEY NODE BODY: the answer will be that of the key.
faultline_send() {
	faultline_connect || return 1
	faultline_msg_id=$((faultline_msg_id + 1))
	faultline_asked[$faultline_msg_id]=$1
	printf '{"src":"bats-%s","dest":"%s","body":{"msg_id":%d,%s}\n' "$BASHPID" "$2" "$faultline_msg_id" "${3#\{}" >&"$faultline_fd"
}

# faultline_collect SECONDS ENOUGH...: hears answers, into faultline_answers, until there are enough or the time is over.
faultline_collect() {
	# SECONDS may be about to turn.
	local _end=$((SECONDS + $1 + 1)) _line _number _enough=0
	shift
	faultline_answers=()
	until "$@"; do
		((SECONDS < _end)) && [ -z "${BATS_INTERRUPTED:-}" ] &&
			read -r -t $((_end - SECONDS)) -u "$faultline_fd" _line || break
		# What comes for others was told by `tell`.
		[[ $_line =~ \"dest\":\ *\"bats-$BASHPID\" && $_line =~ \"in_reply_to\":\ *([0-9]+) ]] || continue
		_number=${BASH_REMATCH[1]}
		[ -n "${faultline_asked[$_number]:-}" ] || continue
		faultline_read_body "$_line" "$_number"
		faultline_answers[${faultline_asked[$_number]}]=$faultline_body
		unset "faultline_asked[$_number]"
	done
	"$@" || _enough=1
	faultline_asked=()
	return $_enough
}

faultline_all_answered() {
	[ ${#faultline_asked[@]} -eq 0 ]
}

# faultline_read_body LINE MSG_ID: into `faultline_body`, with the members in the order in which they came.
faultline_read_body() {
	local _reply="\"in_reply_to\": *$2"
	if [[ $1 =~ ^\{\"src\":\ *\"[^\"]*\",\ *\"dest\":\ *\"[^\"]*\",\ *\"body\":\ *(\{.*\})\}$ ]]; then
		faultline_body=${BASH_REMATCH[1]}
		[[ ! ($faultline_body =~ ,\ *$_reply || $faultline_body =~ $_reply,\ *) ]] ||
			faultline_body=${faultline_body/"${BASH_REMATCH[0]}"/}
	else
		faultline_body=$(command jq -c '.body | del(.in_reply_to)' <<<"$1") || true
	fi
}

# faultline_is_error KEY CODE...: is the answer one of these errors?
faultline_is_error() {
	faultline_has_code "${faultline_answers[$1]:-}" "${@:2}"
}

# ---- who leads ----

# cluster_wait_leader [NODE...]: until one says that it leads and answers a read, which takes a majority; or, of nodes that know no
# status, all do.  With names: until all of these say the same, and answer.  `leader` is its name, `followers` are the rest.
cluster_wait_leader() {
	local _end=$((SECONDS + FAULTLINE_PATIENCE)) _seconds=1 _nodes=("$@") _node _others=()
	faultline_running cluster_wait_leader || return 1
	faultline_publish leader ''
	until
		[ $# -gt 0 ] || faultline_running_nodes
		[ ${#_nodes[@]} -gt 0 ] && faultline_poll "$_seconds" faultline_led $# "${_nodes[@]}"
	do
		[ -z "${BATS_INTERRUPTED:-}" ] || return 1
		[[ ${#_nodes[@]} -gt 0 || -n $faultline_is_hub ]] || faultline_fail 'cluster_wait_leader: no node is running' || return 1
		((SECONDS < _end)) ||
			faultline_fail "no leader within $FAULTLINE_PATIENCE s; the nodes' replies:" "$(faultline_said "${_nodes[@]}")" || return 1
		_seconds=$((_seconds * 2 < FAULTLINE_PATIENCE ? _seconds * 2 : FAULTLINE_PATIENCE))
		command sleep 0.02
	done
	for _node in "${_nodes[@]}"; do
		[ "$_node" = "$faultline_leader" ] || _others+=("$_node")
	done
	faultline_publish leader "$faultline_leader"
	! faultline_can_set followers || followers=("${_others[@]}")
}

# The nodes that run, into `_nodes`.
faultline_running_nodes() {
	local _names=() _node _lists='"nodes":\[(.*)\],"down":\[(.*)\]' -
	set +T
	_nodes=()
	faultline_send nodes net '{"type":"nodes"}' && faultline_collect "$FAULTLINE_PATIENCE" faultline_all_answered || return 1
	[[ ${faultline_answers[nodes]} =~ $_lists ]] || return 1
	IFS=, read -r -a _names <<<"${BASH_REMATCH[1]//\"/}"
	for _node in "${_names[@]}"; do
		[[ ,${BASH_REMATCH[2]}, == *,\"$_node\",* ]] || _nodes+=("$_node")
	done
}

# faultline_poll SECONDS ENOUGH COUNT NODE...: asks each node for its status, then a read.
faultline_poll() {
	local _node -
	set +T
	for _node in "${@:4}"; do
		faultline_send "status $_node" "$_node" '{"type":"status"}' &&
			faultline_send "read $_node" "$_node" '{"type":"read","key":""}' || return 1
	done
	faultline_collect "$1" "${@:2}"
}

faultline_led() {
	local _named=$1 _node _other
	shift
	faultline_leader=
	for _node; do
		_other=$(faultline_leader_of "$_node")
		if ((_named)); then
			faultline_went_through "read $_node" && [ "${faultline_leader:=$_other}" = "$_other" ] || return 1
		elif [ "$_other" = "$_node" ] && faultline_went_through "read $_node"; then
			faultline_leader=$_node
			return 0
		fi
	done
	((_named)) && [ -n "$faultline_leader" ] || faultline_leaderless "$@"
}

faultline_leader_of() {
	[[ ! ${faultline_answers[status $1]:-} =~ \"leader\":\ *\"([^\"]*)\" ]] || echo "${BASH_REMATCH[1]}"
}

faultline_went_through() {
	[ -n "${faultline_answers[$1]:-}" ] && ! faultline_is_error "$1" 0 11 13
}

# Every one has answered the read, and none the status that came before it.
faultline_leaderless() {
	local _node
	for _node; do
		faultline_went_through "read $_node" && [[ ! ${faultline_answers[status $_node]:-} =~ \"status_ok\" ]] || return 1
	done
}

# What each node answered, a line each.
faultline_said() {
	local _node
	for _node; do
		printf '  %s: %s; a read: %s\n' "$_node" "${faultline_answers[status $_node]:-no status}" "${faultline_answers[read $_node]:-no reply}"
		faultline_last_words "$_node"
	done
}

# ---- the trace ----

# trace_mark: what trace_wait waits for comes after this.
trace_mark() {
	faultline_here trace_mark && faultline_running trace_mark && faultline_send mark net '{"type":"nodes"}' &&
		faultline_collect "$FAULTLINE_PATIENCE" faultline_all_answered || return 1
	faultline_mark="\"src\":\"bats-$BASHPID\",\"dest\":\"net\",\"body\":{\"msg_id\":$faultline_msg_id,"
}

# trace_wait PATTERN: until a line of the trace behind the mark, or the start, matches the extended regular expression;
# prints the first that does.
trace_wait() {
	faultline_running trace_wait || return 1
	faultline_eventually faultline_traced "$1" || faultline_fail "nothing in the trace matches $1 after $FAULTLINE_PATIENCE s"
}

faultline_traced() {
	command grep -E -m 1 -e "$1" < <(mark=$faultline_mark command awk 'BEGIN { behind = ENVIRON["mark"] == "" }
		behind
		index($0, ENVIRON["mark"]) { behind = 1 }' "$faultline_dir/trace" 2>/dev/null)
}

# ---- faults ----

# net FAULT...: as `kv net` has it.  Groups of a partition may be parted by a slash, which the shell does not take for itself.
faultline_net() {
	faultline_running net && faultline_client net "${@//\//|}"
}

# Without quotes `net partition n1 | n2,n3` is a pipe, into a command that is called as nodes are.
declare -F command_not_found_handle >/dev/null || command_not_found_handle() {
	local _name IFS=,
	for _name in $1 -; do
		[ "$_name" != - ] || faultline_fail "$1: the shell parsed | as a pipe: write net partition ... / $1" || return 127
		command grep -qx -- "$_name" <<<"$(faultline_cluster_nodes 2>/dev/null)" || break
	done
	printf '%s: command not found\n' "$1" >&2
	return 127
}

node_crash() {
	faultline_net crash "$@"
}

node_restart() {
	faultline_net restart "$@"
}

node_pause() {
	faultline_net pause "$@"
}

node_resume() {
	faultline_net resume "$@"
}
