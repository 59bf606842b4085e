#!/usr/bin/env bats
# kv and kv-redis receive while they send, because netfault does not read a client whose output is unread.
# bats file_tags=tool:kv,tool:kv-redis,tier:quick,sanitized-only
# inputs: kv kv-redis netfault raft-node
# shellcheck disable=SC2154  # setup.bash sets patience

load ../lib/setup

# The relay stops reading in the middle of a long request, until its client has read 4 MB that are meant for another.
start_relay() {
	printf '{"src":"n1","dest":"other","body":{"type":"event","value":"%04000000d"}}\n' 0 >event
	printf '%02000000d' 0 >value
	cat >relay <<-'END'
		exec 3>&1
		{ stdbuf -o0 head -c 50000; cat event >&3; cat; } | socat - UNIX-CONNECT:net
	END
	netfault -n 1 --listen unix:net -- raft-node --volatile </dev/null 2>log 3>&- &
	servers=($!)
	kv -s unix:net -t "${patience}s" wait caught-up
	socat UNIX-LISTEN:relayed,fork EXEC:'sh relay' 3>&- &
	servers+=($!)
	eventually test -S relayed
}

teardown() {
	kill "${servers[@]}"
	wait "${servers[@]}" || true
}

@test "kv sends a long value although the server writes a long line meanwhile" {
	start_relay
	kv -s unix:relayed -t "${patience}s" put key --from value
	assert_equal "$(kv -s unix:net -t "${patience}s" get key | wc -c)" 2000001
}

@test "kv-redis does so too" {
	start_relay
	# shellcheck disable=SC2016
	run -0 kv-redis -s unix:relayed -t "${patience}s" < <(printf '*3\r\n$3\r\nSET\r\n$1\r\nk\r\n$2000000\r\n%s\r\n' "$(<value)")
	assert_output $'+OK\r'
}
