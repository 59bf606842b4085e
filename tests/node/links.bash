# links: what the suites on slow and distant links share.  A test prints timed requests, and `simulate` sends them to three nodes
# in virtual time.  Times are in milliseconds.
# shellcheck disable=SC2153,SC2154 # node.bash sets NODE, and a test sets node_options and launcher

load node.bash

setup() {
	node_setup
}

# request TIME NODE FIELDS: a request whose reply goes to the client `admin`.
request() {
	echo "{\"at\":${1}000000,\"src\":\"admin\",\"dest\":\"$2\",\"body\":{\"msg_id\":$1,$3}}"
}

# writes START INTERVAL COUNT NODE BYTES: each write has its time as its key, and a value that differs from all others.
writes() {
	awk -v at="$1" -v interval="$2" -v count="$3" -v node="$4" -v bytes="$5" 'BEGIN {
		for (; count--; at += interval) {
			for (value = at "."; length(value) < bytes; value = value length(value) value)
				continue
			printf "{\"at\":%d000000,\"src\":\"writer\",\"dest\":\"%s\",", at, node
			printf "\"body\":{\"type\":\"write\",\"msg_id\":%d,\"key\":%d,\"value\":\"", at, at
			print substr(value, 1, bytes) "\"}}"
		}
	}'
}

# statuses TIME: requests the status of all nodes.
statuses() {
	local node
	for node in n1 n2 n3; do
		request "$1" $node '"type":"status"'
	done
}

# simulate END NETFAULT-OPTION... <REQUESTS: n1 leads from 4 s on.  All statuses are taken then, and at END.
# The nodes get the options in the array `node_options`.  The array `launcher` can name a command that runs netfault.
simulate() {
	{
		request 3000 n1 '"type":"transfer","to":"n1"'
		statuses 4000
		cat
		statuses "$1"
	} >requests
	timeout 600 "${launcher[@]}" netfault --lockstep --scratch --seed 1 --until "$(($1 + 1))ms" "${@:2}" \
		-n 3 -- "$NODE" "${node_options[@]}" <requests >replies 2>log
	grep '"status_ok"' replies >statuses
}

# last_status NODE FILTER
last_status() {
	jq -s --arg node "$1" "map(select(.src == \$node)) | last.body | $2" statuses
}

assert_all_writes_succeed() {
	assert_equal "$(grep '"dest":"writer"' replies | grep -v '"write_ok"' | head -n 3)" ''
	assert_equal "$(grep '"dest":"writer"' replies | sort -u | wc -l)" "$(grep -c '"src":"writer"' requests)"
}

# assert_no_election NODE...: these nodes have followed n1 without a break.
assert_no_election() {
	local node
	for node; do
		jq -es --arg node "$node" 'map(select(.src == $node).body | [.leader, .term, .ballot, .counters.leader_changes]) |
			length > 1 and first == last and first[0] == "n1"' statuses >/dev/null ||
			fail "the leader of $node has changed: $(tail log)"
	done
}

# assert_received_below BYTES NODE: since its last start.
assert_received_below() {
	assert [ "$(last_status "$2" .counters.bytes_in)" -lt "$1" ]
}

# read_back TIME NODE: requests all of that node's own keys and values, for assert_values_intact.
read_back() {
	request "$1" "$2" '"type":"list","stale":true'
}

assert_values_intact() {
	grep '"src":"writer"' requests | jq -c '.body | [.key, .value]' | sort >written
	grep '"list_ok"' replies | jq -c '.body.items[]' | sort | cmp - written
}
