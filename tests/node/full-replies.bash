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
