# For the suites of --machine: requests to a node or a cluster, and its replies in the file `out`.
# shellcheck disable=SC2034,SC2154      # the suites set `top`, and use what is set here

# Sets `bank` and `bad` to the commands of the two test programs.
find_machines() {
	local awk=awk
	! command -v mawk >/dev/null || awk="mawk -W interactive"
	bank="$awk -f $top/tests/fixtures/machines/bank.awk"
	bad="$awk -f $top/tests/fixtures/machines/bad.awk"
}

# said PATTERN FILE [COUNT]: at least COUNT lines of the file match. The default is 1.
said() {
	[ -e "$2" ] && [ "$(grep -c -e "$1" "$2")" -ge "${3:-1}" ]
}

# back COMMAND...: starts it in the background as `pid`. It reads from descriptor 5, and writes to `out` and `err`.
back() {
	rm -f in out err
	mkfifo in
	"$@" <in >out 2>err 3>&- 5>&- &
	pid=$!
	children+=("$pid")
	exec 5>in
}

# Closes the input of `pid`, waits for its exit, and sets `status`.
end() {
	exec 5>&-
	eventually ended "$pid" || fail "process $pid does not exit; stderr: $(tail -n 5 err)"
	status=0
	wait "$pid" || status=$?
}

# ended PID: a zombie counts as ended.
ended() {
	[[ ! -e /proc/$1 || $(cat "/proc/$1/stat" 2>/dev/null) =~ \)\ [ZX] ]]
}

# apply MSG_ID COMMAND [FIELDS]: prints a request for the node `to`, by default n1.
apply() {
	printf '{"src":"c","dest":"%s","body":{"type":"apply","msg_id":%s,"command":%s%s}}\n' "${to:-n1}" "$1" "$2" "${3:-}"
}

# applies COUNT COMMAND: prints that many requests.
applies() {
	seq "$1" | sed "s/.*/$(apply '&' "$2")/"
}

# Prints the replies on stdin in the order of the requests, as `MSG_ID RESULT` or `MSG_ID error CODE`.
answers() {
	jq -r 'select(.dest == "c").body | "\(.in_reply_to) \(if .type == "apply_ok" then .result | tojson else "error \(.code)" end)"' |
		sort -n
}

# in_two_parts MSG_ID: prints the file `requests`, and the file `last` once that request has its reply.
in_two_parts() {
	cat requests
	eventually said "\"in_reply_to\":$1[,}]" out
	cat last
}

# led_by NODE: requests a transfer of the leadership, and fails if it is refused.
led_by() {
	transfers=$((transfers + 1))
	echo '{"src":"c","dest":"n1","body":{"type":"transfer","msg_id":'$((900000 + transfers))',"to":"'"$1"'"}}' >&5
	eventually said "\"in_reply_to\":$((900000 + transfers))[,}]" out
	said "\"transfer_ok\",\"in_reply_to\":$((900000 + transfers))[,}]" out
}

# ask MSG_ID COMMAND: sends the request and waits for its reply.
ask() {
	apply "$@" >&5
	eventually said "\"in_reply_to\":$1[,}]" out
}
