# shellcheck shell=bash
# full-replies: fills volumes with stored replies.  Load volumes.bash first.

# Writes k1, k2 and so on until a write is refused, and sets `keys` to their number.
write_until_full() {
	for ((keys = 0; keys < 100; keys++)); do
		! is_refused put "k$((keys + 1))" --from value || return 0
	done
	return 1
}

# take NUMBER: reads and deletes that key in a session of its own, and prints the reply.
take() {
	request "\"type\":\"txn\",\"session\":\"s$1\",\"seq\":1,\"stamp\":$1,\"txn\":[[\"r\",\"k$1\",null],[\"d\",\"k$1\"]]"
}

is_taken() {
	[[ $(take "$1") == *txn_ok* ]]
}

take_all_keys() {
	local i
	for ((i = 1; i <= keys; i++)); do
		eventually is_taken $i
	done
}

# --- Virtual time ---

# send DELAY_MS DESTINATION FIELDS [CLIENT]: prints a request for simulate_on, that long after the previous one.
send() {
	echo "$1 $2 ${4:-c} $3"
}

# fill_keys COUNT BYTES: writes k1, k2 and so on.  The writes that do not fit are refused.
fill_keys() {
	awk -v count="$1" -v value="$(head -c "$2" value)" 'BEGIN {
		for (i = 1; i <= count; i++)
			print 1, "n1", "fill", "\"type\":\"write\",\"key\":\"k" i "\",\"value\":\"" value "\""
	}'
	send 3000 n1 '"type":"status"'
}

# each_key COUNT CLIENT FIELDS STAMPED [REQUESTS_PER_SESSION]: sends requests in new sessions, with 1, 2 and so on for #.
each_key() {
	sessions=$((${sessions:-0} + 100000))
	awk -v count="$1" -v client="$2" -v fields="$3" -v stamped="$4" -v per="${5:-1}" -v base="$sessions" 'BEGIN {
		for (i = 0; i < count; i++) {
			body = fields
			gsub(/#/, i + 1, body)
			printf "1 n1 %s %s,\"session\":\"%032d\",\"seq\":%d", client, body, base + int(i / per), i % per + 1
			print stamped ? ",\"stamp\":" (base + i) : ""
		}
	}'
}

write_and_restart() {
	send 5000 n1 '"type":"write","key":"z","value":1' final
	send 1000 net '"type":"restart","node":"n1"'
	send 5000 n1 '"type":"write","key":"z","value":2' final
}

# simulate_on SIZE... <REQUESTS: one node per size, of which n1 leads.  It writes the files `replies` and `log`.
simulate_on() {
	local mounts='' count=0 size
	for size; do
		mkdir -p "n$((++count))"
		mounts+="mount -t tmpfs -o size=$size none n$count && "
	done
	{ send 1000 n1 '"type":"transfer","to":"n1"' && send 500 n1 '"type":"status"' && cat; } | awk '{
		at += $1
		printf "{\"at\":%d000000,\"dest\":\"%s\",\"src\":\"%s\",\"body\":{\"msg_id\":%d,%s}}\n", at, $2, $3, NR, $4
	}' >requests
	# shellcheck disable=SC2016
	unshare -rm sh -c "$mounts"' "$@"' sh \
		timeout 300 netfault --lockstep --seed 1 --delay 1ms -n $count -- "$NODE" --data '{id}/d' \
		<requests >replies 2>log
}

require_mounts() {
	unshare -rm mount -t tmpfs none . || skip "no file system can be mounted here"
}

# assert_recovered CLIENT: a node was low, no request of that client was refused, and both final writes have succeeded.
assert_recovered() {
	grep -q 'is low on disk space' log
	assert_equal "$(grep "\"dest\":\"$1\"" replies | grep -c '"code":11')" 0
	assert_equal "$(grep '"dest":"final"' replies | grep -c write_ok)" 2
}
