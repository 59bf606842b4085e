#!/usr/bin/env bats
# Nodes that are joined by what there is: sockets, multicast, FIFOs; and nodes written for Maelstrom.
# bats file_tags=tool:netfault,tier:quick,sanitized-long
# inputs: kv netfault raft-node tests/fixtures/nodes/broadcast.py tests/fixtures/nodes/echo.c

load compose.bash

# ---- nodes elsewhere ----

@test "bare nodes behind socat, at a Unix and a TCP socket, and one here: one cluster" {
	back socat UNIX-LISTEN:n2 EXEC:'raft-node --id n2 --nodes n1\,n2\,n3'
	back socat -d -d TCP4-LISTEN:0,bind=127.0.0.1 EXEC:'raft-node --id n3 --nodes n1\,n2\,n3' 2>socat
	eventually listening n2
	eventually grep -q 'listening on' socat
	port=$(sed -n 's/.*listening on .*:\([0-9]*\)$/\1/p' socat)
	start -n n1=raft-node --peer n2=unix:n2 --peer "n3=tcp:127.0.0.1:$port" --listen unix:here
	eventually listening here
	kv -t 60s -s unix:here put x 1
	for id in n1 n2 n3; do
		assert_equal "$(kv -t 60s -s unix:here --to $id get x)" 1
	done
	assert [ -d n2.raft ]
	kill -TERM "$pid"
	end
}

# ---- a bus: every node hears everything, and ignores what is not for it ----

@test "nodes on a multicast address" {
	port=$((10000 + RANDOM % 20000))
	on_bus() {
		local script
		script=$(mktemp bus-XXXXXX)
		printf '%s\n' "$1" >"$script"
		echo "exec socat -b 65000 UDP4-DATAGRAM:239.7.7.7:$port,bind=239.7.7.7:$port,reuseaddr,ip-add-membership=239.7.7.7:127.0.0.1,ip-multicast-if=127.0.0.1 EXEC:'sh $script'"
	}
	start_on_bus
	check_bus
}

@test "a ring of FIFOs: each node passes on what it hears, and its own words when they come round end" {
	mkfifo r1 r2 r3 r4
	exec 5<>r1 7<>r2 8<>r3 9<>r4            # so that nobody waits for the other end
	i=1
	for id in n1 n2 n3; do
		group "grep --line-buffered -v '^{\"src\":\"$id\"' <r$i | tee r$((i + 1)) | raft-node --id $id --nodes n1,n2,n3 >r$((i + 1))"
		i=$((i + 1))
	done
	# The fourth is the client: what passes by is in `seen`.
	group "grep --line-buffered -v '^{\"src\":\"c1\"' <r4 | tee -a seen >r1"
	ask() { message c1 "$2" "$3" "\"msg_id\":$1,$4" >r1; eventually grep -q "\"in_reply_to\":$1[,}]" seen; }
	written() { i=$((i + 1)); ask "$i" n2 write '"key":"x","value":1'; grep -q "\"write_ok\",\"in_reply_to\":$i}" seen; }
	eventually written
	# n3 may not know yet who leads.
	read_by_n3() { i=$((i + 1)); ask "$i" n3 read '"key":"x"'; ! grep "\"in_reply_to\":$i[,}]" seen | grep -q '"error"'; }
	eventually read_by_n3
	assert_equal "$(grep "\"in_reply_to\":$i[,}]" seen)" '{"src":"n3","dest":"c1","body":{"type":"read_ok","value":1,"in_reply_to":'$i'}}'
	exec 9<&-
}

# ---- nodes written for Maelstrom ----

@test "a Maelstrom node in Python runs as it is" {
	start -n 3 -- /usr/bin/python3 "$BATS_TEST_DIRNAME/../fixtures/nodes/broadcast.py"
	tell '{"id":0,"src":"c1","dest":"n1","body":{"type":"echo","msg_id":1,"echo":"Please echo 35"}}'
	hear
	assert_equal "$(jq -c . <<<"$heard")" '{"src":"n1","dest":"c1","body":{"type":"echo_ok","echo":"Please echo 35","in_reply_to":1}}'
	for id in n1 n2 n3; do
		tell "$(message c1 $id topology '"msg_id":2,"topology":{"n1":["n2"],"n2":["n1","n3"],"n3":["n2"]}')"
		hear
		assert_regex "$heard" '"topology_ok"'
	done
	# The top-level id is Maelstrom's; this node passes it on.
	tell '{"id":7,"src":"c1","dest":"n1","body":{"type":"broadcast","msg_id":3,"message":1000}}'
	hear
	assert_equal "$(jq -r .body.type <<<"$heard")" broadcast_ok
	arrived() {
		tell "$(message c1 n3 read '"msg_id":4')"
		hear && [ "$(jq -c .body.messages <<<"$heard")" = "[1000]" ]
	}
	eventually arrived
	end
	assert_equal "$status" 0
	assert_equal "$(cat err)" ""
}
