#!/usr/bin/env bats
# Requests that a node queues a second time, behind newer ones, keep their deadline and their order.
# bats file_tags=tool:paxos-node,tool:raft-node,tier:quick,each-protocol,sanitized-long
# inputs: $NODE netfault

load node.bash

setup() {
	node_setup
}

# simulate <SCRIPT: runs three nodes with a request timeout of 1 s in virtual time. n1 leads from 2 s on.
# A line of the script is `MS SRC DEST BODY`.
simulate() {
	{ echo '1000 c0 n1 {"type":"transfer","msg_id":1,"to":"n1"}' && cat; } |
		while read -r ms src dest body; do
			echo "{\"at\":${ms}000000,\"src\":\"$src\",\"dest\":\"$dest\",\"body\":$body}"
		done >script
	netfault --lockstep --scratch --no-hints --seed 1 --until "${until:-5s}" --cut-at send --delay 1ms --trace "$PWD/trace" \
		-n 3 -- "$NODE" --request-timeout 1s <script >/dev/null 2>err || fail "$(cat err)"
}

# assert_reply CLIENT MSG_ID MS RESULT: the request gets one reply, at that time. RESULT is its value, or else its type.
assert_reply() {
	run jq -r --arg client "$1" --argjson id "$2" '
		select(.event == "send" and .dest == $client and .message.body.in_reply_to == $id)
		| "\(.at / 1000000 | floor) \(.message.body | .value // .type)"' trace
	assert_output --regexp "^$3 $4\$"
}

# A fault for the script: link MS LINK FIELDS
link() {
	echo "$1 c0 net {\"type\":\"link\",\"link\":\"$2\",$3}"
}

# delayed_forward [BODY]: n2 forwards a request of c1 at 2001 ms. It reaches n1 at 2601 ms. n1 no longer leads, and returns it.
delayed_forward() {
	local write='{"type":"write","msg_id":1,"key":"x","value":"first"}'
	link 2000 'n2>n1' '"delay":"600ms"'
	echo "2001 c1 n2 ${1:-$write}"
	link 2002 'n2>n1' '"delay":"1ms"'
}

@test "a write that is forwarded to a second leader times out on time" {
	simulate <<-END
		$(link 2000 'n2>*' '"loss":1')
		2001 c1 n2 {"type":"write","msg_id":1,"key":"x","value":1,"session":"s","seq":1}
		2800 c2 n2 {"type":"write","msg_id":1,"key":"y","value":1}
		2850 c0 n1 {"type":"transfer","msg_id":2,"to":"n3"}
	END
	assert_reply c1 1 3001 error
	assert_reply c2 1 3800 error
}

@test "a returned write times out on time while no leader is known" {
	simulate <<-END
		$(delayed_forward)
		$(link 2100 'n3>n2' '"loss":1')
		2101 c0 n1 {"type":"transfer","msg_id":2,"to":"n3"}
		2590 c2 n2 {"type":"write","msg_id":1,"key":"y","value":1}
	END
	assert_reply c1 1 3001 error
	assert_reply c2 1 3590 error
}

@test "a returned write and a held read time out on time at a leader without a quorum" {
	simulate <<-END
		$(delayed_forward)
		2100 c0 n1 {"type":"transfer","msg_id":2,"to":"n2"}
		$(link 2580 'n2>*' '"loss":1')
		2590 c2 n2 {"type":"write","msg_id":1,"key":"y","value":1}
		2605 c1 n2 {"type":"read","msg_id":2,"key":"x"}
		2609 c3 n2 {"type":"read","msg_id":1,"key":"x"}
		$(link 2620 'n1>n2' '"loss":1')
		$(link 2620 'n3>n2' '"loss":1')
	END
	assert_reply c1 1 3001 error
	assert_reply c1 2 3605 error
	assert_reply c2 1 3590 error
	assert_reply c3 1 3609 error
}

@test "a returned change of members times out on time" {
	until=15s simulate <<-END
		$(delayed_forward '{"type":"leave","msg_id":1,"node":"n3"}')
		2100 c0 n1 {"type":"transfer","msg_id":2,"to":"n2"}
		$(link 2580 'n2>*' '"loss":1')
		2590 c2 n2 {"type":"leave","msg_id":1,"node":"n1"}
		$(link 2620 'n1>n2' '"loss":1')
		$(link 2620 'n3>n2' '"loss":1')
	END
	assert_reply c1 1 14001 error
}

@test "a returned write stays ahead of a later write of its client that waits for a leader" {
	simulate <<-END
		$(delayed_forward)
		$(link 2100 'n3>n2' '"loss":1')
		2101 c0 n1 {"type":"transfer","msg_id":2,"to":"n3"}
		2590 c1 n2 {"type":"write","msg_id":2,"key":"x","value":"second"}
		$(link 2700 'n3>n2' '"loss":0')
		4000 c1 n2 {"type":"read","msg_id":3,"key":"x"}
	END
	assert_reply c1 1 '[0-9]+' write_ok
	assert_reply c1 3 '[0-9]+' second
}

@test "a leader's read does not overtake a returned write that waits behind another client's write" {
	simulate <<-END
		$(delayed_forward)
		$(link 2010 'n2>n1' '"delay":"588ms"')
		2011 c2 n2 {"type":"write","msg_id":1,"key":"y","value":1}
		$(link 2012 'n2>n1' '"delay":"1ms"')
		2100 c0 n1 {"type":"transfer","msg_id":2,"to":"n2"}
		2604 c1 n2 {"type":"read","msg_id":2,"key":"x"}
	END
	assert_reply c1 1 '[0-9]+' write_ok
	assert_reply c1 2 '[0-9]+' first
}
