#!/usr/bin/env bats
# netfault: nodes elsewhere that come and go while it runs: kv net peer, kv net forget.
# bats file_tags=tool:netfault,tier:rest,sanitized-long
# inputs: kv netfault raft-node spacetime tests/fixtures/nodes/echo.c

# shellcheck disable=SC2034,SC2154     # netfault.bash reads and sets them
load netfault

setup() {
	network_setup
}

# near OPTION...: the netfault that is told of others, at the socket `near`.
near() {
	start "$@" --listen unix:near
	eventually listening near
	export FAULTLINE_SERVER=unix:near
}

# nodes_are NAME...: as `kv net nodes` has them, with `-` after those that are down.
nodes_are() {
	[ "$(kv net nodes | sed 's/\tdown/-/' | xargs)" = "$*" ]
}

end_near() {
	exec 7>&-
	kill -TERM "$pid"
	end
}

@test "a peer that is told of while netfault runs is reached, and one that is forgotten is nobody" {
	far -n n4="$node" --listen unix:far
	eventually far_is_up
	near -n n1="$keeper"
	kv net peer n4=unix:far
	kv net peer n4=unix:far
	eventually nodes_are n1 n4
	tell "$(message c1 n4 read '"msg_id":1')"
	hear
	assert_equal "$heard" "$(message n4 c1 read_ok '"in_reply_to":1')"
	kv net forget n4
	kv net forget n4
	nodes_are n1
	eventually grep -q '"type":"peer_down","node":"n4"' seen-n1
	tell "$(message c1 n4 read '"msg_id":2')"
	tell "$(message c1 net nodes '"msg_id":3')"
	hear
	# It comes again.
	kv net peer n4=unix:far
	eventually nodes_are n1 n4
	tell "$(message c1 n4 read '"msg_id":4')"
	hear
	assert_equal "$heard" "$(message n4 c1 read_ok '"in_reply_to":4')"
	end_near
	assert_equal "$(cat err)" "netfault: stdin: line 2 is for 'n4', which is neither a node nor a client
netfault: lines lost: 1 for nobody"
	end_far
}

@test "an address that leads back here, or to the clients of another host, is told" {
	local address number=3 port
	far -n n2="$node" --peer n1=unix:nowhere --listen-clients unix:far
	eventually listening far
	near -n n0="$node" --listen-peers unix:peers --listen-peers tcp:0.0.0.0:0 --listen-peers 'tcp:[::1]:0'
	port=$(sed -n "s/.*listening at 'tcp:0.0.0.0:\(.*\)'/\1/p" err)
	for address in unix:peers unix:near "tcp:127.0.0.1:$port" "tcp:[::1]:$(sed -n "s/.*tcp:\[::1\]:\(.*\)'/\1/p" err)"; do
		kv net peer "n$number=$address"
		eventually grep -q "peer 'n$number': cannot connect to '.*': this netfault itself listens there" err
		number=$((number + 1))
	done
	kv net peer n2=unix:far
	eventually nodes_are n0 n2 n3- n4- n5- n6-
	tell "$(message n1 n2 hello '"msg_id":1')"
	eventually grep -q 'nobody speaks for a node at this address; other hosts do at that of --listen-peers' far-err
	end_near
	end_far
}

@test "a peer that gets another address is reached there from then on" {
	far -n n2="exec tee old" --listen unix:old-host
	old=$far
	eventually listening old-host
	near -n n1="$keeper" --peer n2=unix:old-host
	eventually nodes_are n1 n2
	far -n n2="$node" --listen unix:far
	kv net peer n2=unix:far
	eventually nodes_are n1 n2
	tell "$(message c1 n2 read '"msg_id":1')"
	hear
	assert_equal "$heard" "$(message n2 c1 read_ok '"in_reply_to":1')"
	run ! grep '"read"' old
	end_near
	end_far
	far=$old end_far
}

@test "without nodes of its own, what is for anyone goes to whoever is there" {
	far -n n4="$node" --listen unix:far
	eventually far_is_up
	near --peer n2=unix:absent
	kv net forget n2
	nodes_are ""
	tell "$(message c1 '*' lost)"
	kv net peer n4=unix:far
	eventually nodes_are n4
	tell "$(message c1 '*' read '"msg_id":1')"
	hear
	assert_equal "$heard" "$(message n4 c1 read_ok '"in_reply_to":1')"
	end_near
	assert_equal "$(tail -n 1 err)" "netfault: lines lost: 1 for nodes that were down"
	end_far
}

@test "init names the members of the beginning, whoever has come or gone since" {
	near -n n1="${keeper/>seen/>>seen}" --peer n2=unix:absent
	eventually test -s seen-n1
	kv net peer n3=unix:absent
	kv net forget n2
	nodes_are n1 n3-
	kv net restart n1
	eventually have 2 seen-n1
	assert_equal "$(jq -sc 'map(.body.node_ids)' seen-n1)" '[["n1","n2"],["n1","n2"]]'
	end_near
}

@test "a node that is started again is told that it took the list before" {
	near -n n1="tee -a seen-n1 | raft-node --volatile --id n1" --peer n2=unix:absent
	kv --to n1 -t "${patience}s" status >/dev/null
	kv net restart n1
	kv --to n1 -t "${patience}s" status >/dev/null
	assert_equal "$(jq -c 'select(.body.type == "init").body | [.node_ids, .restarted]' seen-n1)" '[["n1","n2"],null]
[["n1","n2"],true]'
	end_near
}

@test "what cannot be a peer is refused with a reason" {
	near -n n1="$keeper"
	ask() {
		tell "$(message c1 net "$1" "\"msg_id\":1$2")"
		hear
		jq -r '"\(.body.code) \(.body.text)"' <<<"$heard"
	}
	while IFS='	' read -r type members why; do
		assert_equal "$(ask "$type" "$members")" "$why"
	done <<-'END'
		peer	,"node":"n1","address":"unix:far"	22 that node runs here
		forget	,"node":"n1"	22 that node runs here
		peer	,"node":"net","address":"unix:far"	12 a node's name has letters, digits and . _ : - @, 64 at the most, and is not 'net'
		peer	,"node":"n2"	12 address has to be unix:PATH or tcp:HOST:PORT
		peer	,"node":"n2","address":"far"	12 must be unix:PATH or tcp:HOST:PORT
		forget	,"address":"unix:far"	12 node has to be a name
	END
	run kv net peer n1=unix:far
	assert_failure 1
	assert_output "kv: cannot peer: that node runs here"
	nodes_are n1
	end_near
	netfault --lockstep --seed 1 --scratch -n 1 -- "$bin/raft-node" >out \
		<<<"$(message c1 net peer '"msg_id":1,"node":"n2","address":"unix:far"')"
	assert_equal "$(jq -r .body.text out)" "in virtual time the network stays as it began"
}

@test "peers may be told of and forgotten at once, whatever is being done about them" {
	far -n n4="$node" --listen tcp:127.0.0.1:0
	eventually grep -q 'listening at' far-err
	port=$(sed -n "s/.*'tcp:127.0.0.1:\([0-9]*\)'.*/\1/p" far-err)
	near -n n1="$keeper"
	for i in {1..100}; do
		for at in "tcp:localhost:$port" unix:absent "tcp:127.0.0.1:$port"; do
			message c1 net peer '"node":"n4","address":"'"$at"'"'
			message c1 n4 read '"x":1'
			((i % 3)) || message c1 net forget '"node":"n4"'
		done
		((i % 10)) || sleep 0.01        # sleep: varies the interleaving, and any interleaving must pass
	done >&7
	eventually nodes_are n1 n4
	tell "$(message c1 n4 read '"msg_id":1')"
	until hear && [[ $heard == *'"in_reply_to":1'* ]]; do :; done
	kv net forget n4
	end_near
	end_far
}

@test "a client that is held back for a peer goes on when that is forgotten" {
	# It has its name once it listens, and reads nothing.
	perl -MIO::Socket::UNIX -e '
		my $listener = IO::Socket::UNIX->new(Local => "new", Listen => 1) or die $!;
		rename "new", "far";
		my $client = $listener->accept;
		sleep' 3>&- &
	pids+=($!)
	eventually listening far
	near -n n1="$keeper" --peer n4=unix:far --queue 4M
	eventually nodes_are n1 n4
	yes "$(message c2 n4 big '"x":"'"$(printf %01000d 0)"'"')" | head -n 20000 | socat -u - UNIX-CONNECT:near 3>&- &
	client=$!
	pids+=("$client")
	much_written() { awk '/^wchar/ { exit $2 < 1048576 }' "/proc/$client/io"; }
	eventually much_written
	run ! gone "$client"
	kv net forget n4
	eventually gone "$client"
	end_near
	assert_regex "$(tail -n 1 err)" '^netfault: lines lost: [0-9]+ for nobody, [0-9]+ for nodes that were down$'
	read -r _ _ _ nobody _ _ down _ <<<"$(tail -n 1 err)"
	((nobody > 0 && down > 0))
}

@test "faults in force are for a newcomer too, and what is under way to one that goes is lost and counted" {
	far -n n4="$keeper" --listen unix:far
	eventually test -s seen-n4
	# shellcheck disable=SC2016     # for the shell of n1
	say='while read -r line; do case $line in *go*) echo "{\"src\":\"n1\",\"dest\":\"n4\",\"body\":{\"type\":\"${line#*:::}" ;; esac; done'
	near -n n1="$say" -n n2="$keeper" --trace run.trace
	go() { tell "$(message c1 n1 go '"x":":::'"$1"'"}}')"; }
	kv net isolate n1
	kv net peer n4=unix:far
	eventually nodes_are n1 n2 n4
	go cut
	run kv net crash n4
	assert_failure 2
	assert_output "kv: cannot crash: the node 'n4' runs elsewhere"
	kv net heal
	go first
	eventually grep -q first seen-n4
	run ! grep cut seen-n4
	kv net link 'n1>n4' delay=5s
	go late
	eventually grep -q '"send","src":"n1","dest":"n4",.*late' run.trace
	kv net forget n4
	run kv net crash n4
	assert_output "kv: cannot crash: there is no node 'n4'"
	eventually grep -q '"why":"nobody"' run.trace
	end_near
	assert_equal "$(tail -n 1 err)" "netfault: lines lost: 1 for nobody"
	end_far
	run ! grep late seen-n4
}

@test "a trace tells who came and went, spacetime draws it, and it can be replayed" {
	far -n n4="$node" --listen unix:far
	eventually far_is_up
	near -n n1="$keeper" --trace run.trace
	kv net peer n4=unix:far
	eventually nodes_are n1 n4
	kv net partition n1 n4
	kv net heal
	kv net forget n4
	kv net forget n4
	end_near
	end_far
	assert_equal "$(jq -c 'select(.event == "peer" or .event == "forget") | [.event, .node]' run.trace)" '["peer","n4"]
["forget","n4"]'
	spacetime run.trace | grep -q '>n4<'
	run netfault --replay run.trace -n n1=cat </dev/null
	assert_failure 3
	assert_output "netfault: run.trace: its fault 1: there is no node 'n4'"
	netfault --replay run.trace -n n1='cat >/dev/null' --peer n4=unix:far </dev/null
}

@test "there are 1023 peers at the most" {
	near -n n1="$keeper"
	for i in {1..1024}; do message c1 net peer '"msg_id":'"$i"',"node":"p'"$i"'","address":"unix:absent"'; done >&7
	for i in {1..1024}; do hear; done
	assert_equal "$(jq -c '[.body.in_reply_to, .body.code, .body.text]' <<<"$heard")" '[1024,22,"there are 1023 peers already"]'
	kv net forget p7
	kv net peer p1024=unix:absent
	end_near
}
