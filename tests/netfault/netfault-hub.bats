#!/usr/bin/env bats
# netfault as a hub: who is a node, names, faults and access.  Shell code plays the nodes; hub-stores.bats has real ones.
# bats file_tags=tool:netfault,tier:quick,sanitized-long
# inputs: kv netfault tests/fixtures/nodes/echo.c
# shellcheck disable=SC2030,SC2031,SC2154 # each test has its own variables; netfault.bash sets port, heard and patience

load compose.bash

hub() {
	start --listen tcp:127.0.0.1:0 "$@"
	find_port
	export FAULTLINE_SERVER=tcp:127.0.0.1:$port
}

# open VARIABLE: stores the descriptor of a new connection.
open() {
	eval "exec {$1}<>/dev/tcp/127.0.0.1/$port"
}

is_listed() {
	kv net nodes | grep -qx "$1"
}

# declare_node NAME: connects a node, whose descriptor is then in the variable NAME.
declare_node() {
	open "$1"
	message "$1" net hello >&"${!1}"
	eventually is_listed "$1"
}

# receive DESCRIPTOR: reads the next line that is not a probe into `heard`.
receive() {
	while read -r -t "$patience" heard <&"$1"; do
		[[ $heard == '{"src":"net","dest":"*","body":{"type":"status",'* ]] || return 0
	done
	return 1
}

assert_receives() {
	receive "$1"
	assert_equal "$heard" "$2"
}

# from_a DEST TYPE [FIELDS]: sends a line as the node a.
from_a() {
	message a "$@" >&"$a"
}

@test "a silent connection gets one probe, and its reply makes it a node" {
	hub
	open a
	read -r -t "$patience" heard <&"$a"
	assert_equal "$heard" "$(message net '*' status '"msg_id":1')"
	message a net error '"in_reply_to":1,"code":10' >&"$a"
	eventually is_listed a
	tell "$(message c1 '*' ping)"
	read -r -t "$patience" heard <&"$a"
	assert_equal "$heard" "$(message c1 '*' ping)"
}

@test "a client stays a client, also after status and under the name of a node" {
	hub
	declare_node a
	connect
	say "$(message c1 a status '"msg_id":1')"
	say "$(message b a request_vote)"
	say "$(message a net hello)"
	say "$(message c1 a last)"
	for type in status request_vote last; do
		receive "$a"
		assert_regex "$heard" "\"type\":\"$type\""
	done
	run -0 kv net nodes
	assert_output a
	refute grep closing err
}

@test "a request gets error 11 until its node has connected" {
	hub
	run -4 kv -t 300ms get x
	assert_output --partial 'no node is connected to the hub'
	declare_node a
	run -4 kv -t 300ms --to b get x
	assert_output --partial "no node 'b' has connected to the hub, only a"
}

@test "a closed connection sends peer_down, and the node returns into its partition" {
	hub
	declare_node a
	declare_node b
	declare_node c
	kv net partition 'a|b'
	exec {b}>&-
	assert_receives "$a" "$(message net a peer_down '"node":"b"')"
	assert_receives "$c" "$(message net c peer_down '"node":"b"')"
	is_listed $'b\tdown'
	declare_node b
	from_a b cut
	from_a c passes
	assert_receives "$c" "$(message a c passes)"
	kv net heal
	from_a b healed
	assert_receives "$b" "$(message a b healed)"
}

@test "--no-hints: a hub sends no peer_down" {
	hub --no-hints
	declare_node a
	declare_node b
	exec {b}>&-
	eventually is_listed $'b\tdown'
	tell "$(message c1 a ping)"
	assert_receives "$a" "$(message c1 a ping)"
}

@test "a second node of one name is refused while the first replies" {
	hub
	declare_node a
	open second
	message a net hello >&"$second"
	read -r -t "$patience" heard <&"$a"
	from_a net status_ok '"in_reply_to":1'
	receive "$second"
	assert_regex "$heard" '"type":"error".*already connected, and still replies'
	refute receive "$second"
	grep "closing the connection of 'a': a node of that name is already connected" err
	refute grep disconnected err
}

@test "a second node replaces a first that does not reply" {
	hub
	declare_node a
	first=$a
	open a
	message a net hello >&"$a"
	receive "$first"
	assert_regex "$heard" '"type":"error".*has not replied for 2 s'
	tell "$(message c1 a ping)"
	assert_receives "$a" "$(message c1 a ping)"
}

@test "a node that has replaced another gets its own probe before a further rival can replace it" {
	hub
	declare_node a
	for _ in 1 2; do
		open rival
		message a net hello >&"$rival"
		cat <&"$rival" >>received 3>&- &
		pids+=($!)
	done
	eventually grep -q '"type":"error"' received
	assert_equal "$(jq -r .body.type received | tail -n 2 | xargs)" 'status error'
}

@test "an invalid name, the name of a service and an echo are refused with their causes" {
	hub --service lin-kv
	for case in 'a/b:has letters, digits' 'lin-kv:a service has that name'; do
		open a
		message "${case%%:*}" net hello >&"$a"
		receive "$a"
		assert_regex "$heard" "${case#*:}"
	done
	open a
	read -r -t "$patience" heard <&"$a"
	printf '%s\r\n' "$heard" >&"$a"
	receive "$a"
	assert_regex "$heard" 'echoes its input'
	run -0 kv net nodes
	assert_output ''
}

@test "the echo of a node is dropped and reported, but its line to itself is delivered" {
	hub
	declare_node a
	message c1 a add '"msg_id":1' >&"$a"
	from_a a timer
	assert_receives "$a" "$(message a a timer)"
	grep "node 'a' echoes its input" err
}

@test "lines of 16 MiB from two nodes stay whole" {
	hub
	for id in a b c; do declare_node $id; done
	for id in a b; do
		printf '{"src":"%s","dest":"c","body":{"type":"x","v":"%s"}}\n' $id "$(head -c 16777100 /dev/zero | tr '\0' $id)" >"long-$id"
		back cat "long-$id" >&"${!id}"
	done
	timeout "$patience" grep -m 2 -v '^{"src":"net"' <&"$c" | sort >received
	cat long-a long-b | cmp - received
}

@test "a node that does not read stops neither a node nor a client that floods it" {
	hub --queue 4M
	for id in a b c; do declare_node $id; done
	value=$(printf '%060000d' 0)
	for sender in a c1; do
		{ for _ in $(seq 500); do message "$sender" b fill "\"v\":\"$value\""; done; message "$sender" c last; } >"flood-$sender"
	done
	connect
	timeout "$patience" cat flood-c1 >&5
	assert_receives "$c" "$(message c1 c last)"
	timeout "$patience" cat flood-a >&"$a"
	assert_receives "$c" "$(message a c last)"
	grep "node 'b' does not read" err
}

@test "--link and --plan apply to nodes that connect later, and a name that never connects is reported" {
	printf '%s\n' '{"at":"0s","type":"partition","groups":[["a"],["c"]]}' '{"at":"1h","type":"isolate","node":"typo"}' \
		'{"at":"1h","type":"isolate","node":"?2"}' >plan
	hub --link 'a>b*:loss=1' --plan plan --trace trace
	for id in a b1 c d; do declare_node $id; done
	for id in b1 c d; do from_a $id x; done
	assert_receives "$d" "$(message a d x)"
	kill -TERM "$pid"
	end
	run -0 jq -r 'select(.event == "drop") | "\(.dest) \(.why)"' trace
	assert_output $'b1 loss\nc partition'
	run -0 grep 'no such node' err
	assert_output "netfault: a fault names 'typo', but no such node has connected"
}

@test "a planned link's pattern applies to nodes that connect later, and a skipped fault is reported" {
	printf '%s\n' '{"at":"0s","type":"link","link":"*>b*","loss":"1"}' '{"at":"0s","type":"isolate","node":"?"}' >plan
	hub --plan plan --trace trace
	for id in a b1 c; do declare_node $id; done
	for id in b1 c; do from_a $id x; done
	assert_receives "$c" "$(message a c x)"
	kill -TERM "$pid"
	end
	run -0 jq -r 'select(.event == "drop") | "\(.dest) \(.why)"' trace
	assert_output 'b1 loss'
	grep 'planned faults skipped: 1, because too few nodes had connected' err
}

@test "--loss spares the clients of a hub, and a link that names them does not" {
	hub --loss 1 --link 'a>b:loss=0'
	declare_node a
	declare_node b
	tell "$(message c1 a ping)"
	assert_receives "$a" "$(message c1 a ping)"
	kv net link 'a>client' loss=1
	from_a c1 lost
	from_a b marker
	receive "$b"
	kv net heal
	from_a c1 passes
	assert_receives 8 "$(message a c1 passes)"
}

has_partition() {
	kv net faults | grep -q '"type":"partition"'
}

@test "the nemesis partitions nodes that have connected after its start" {
	hub --nemesis partition --every 20ms
	declare_node a
	declare_node b
	eventually has_partition
}

@test "a fault that needs the process is refused with that reason" {
	hub
	declare_node a
	for fault in crash kill restart pause resume; do
		run -2 kv net $fault a
		assert_output --partial "needs the node's process"
	done
	echo '{"at":"1s","type":"crash","node":"a"}' >plan
	run -2 netfault --listen unix:bus --plan plan
	assert_output --partial "plan:1: this fault needs the node's process"
	netfault --trace trace -n a='exec cat >/dev/null' <<<'{"src":"c","dest":"net","body":{"type":"crash","msg_id":1,"node":"a"}}'
	run -3 timeout "$patience" netfault --listen unix:bus --replay trace
	assert_output --partial "its fault 1: this fault needs the node's process"
	run -2 netfault --listen unix:bus --nemesis partition,pause
	assert_output --partial "need the nodes' processes"
	run -2 netfault --listen unix:bus --restart
	assert_output --partial '--restart needs nodes that netfault starts'
}

@test "forget removes a node that is down, also for a client that was using it" {
	hub
	declare_node a
	tell "$(message c1 '*' ping)"
	receive "$a"
	declare_node b
	run -1 kv net forget a
	assert_output --partial 'is connected'
	exec {a}>&-
	receive "$b"
	kv net forget a
	run -0 kv net nodes
	assert_output b
	tell "$(message c1 '*' ping)"
	assert_receives "$b" "$(message c1 '*' ping)"
}

@test "a restricted client cannot become a node, nor receive the messages of one" {
	hub --listen-clients tcp:127.0.0.1:0 --listen-control tcp:127.0.0.1:0
	eventually have 3 err
	mapfile -t ports < <(sed -n "s/.*listening at 'tcp:127.0.0.1:\([0-9]*\)'/\1/p" err)
	port=${ports[0]} FAULTLINE_SERVER=tcp:127.0.0.1:${ports[0]}
	declare_node a
	for port in "${ports[@]:1}"; do
		open client
		message "b$port" net hello >&"$client"
		message "b$port" a hello >&"$client"
		message "b$port" a status '"msg_id":1' >&"$client"
		assert_receives "$a" "$(message "b$port" a status '"msg_id":1')"
		from_a "b$port" append_entries
		from_a "b$port" event
		read -r -t "$patience" heard <&"$client"
		assert_equal "$heard" "$(message a "b$port" event)"
	done
	run -0 kv net nodes
	assert_output a
}
