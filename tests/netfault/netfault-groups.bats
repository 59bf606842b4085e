#!/usr/bin/env bats
# netfault: a group of nodes as a destination (--group), elsewhere and here.
# bats file_tags=tool:netfault,tier:quick,sanitized-long
# inputs: kv netfault raft-node tests/fixtures/nodes/echo.c

# shellcheck disable=SC2016,SC2030,SC2031,SC2034,SC2154  # perl has dollars of its own; netfault.bash sets and uses the rest
load netfault

kv() {
	command kv -t "${patience}s" "$@"
}

# group NAME OPTION...: a netfault that listens at unix:NAME; its stderr goes to NAME-err, it is `group[NAME]`.
declare -gA group
group() {
	rm -f "$1"
	netfault --listen "unix:$1" "${@:2}" </dev/null >/dev/null 2>"$1-err" 5>&- 7>&- 8<&- 3>&- &
	group[$1]=$!
	pids+=("$!")
	eventually listening "$1"
}

# end_group NAME...
end_group() {
	local name
	for name; do
		kill -TERM "${group[$name]}"
		wait "${group[$name]}" || true
	done
}

# A node that answers with what it was told as dest.
told='exec perl -ne '\''
	BEGIN { $| = 1 }
	print qq({"src":"{id}","dest":"$1","body":{"type":"told","dest":"$2","in_reply_to":$3}}\n)
		if /"src":"(\w+)","dest":"(.*?)".*"msg_id":(\d+)/ and !/"init"/'\'

# told NODE DEST MSG_ID
told() {
	message "$1" c1 told "\"dest\":\"$2\",\"in_reply_to\":$3"
}

# ---- elsewhere ----

@test "a line for a group goes to any node there, and the answer comes back to the client" {
	group shop -n n1="$told"
	group users -n n1="$told"
	start -n n1="$told" --group shop=unix:shop --group users=unix:users
	tell "$(message c1 shop read '"msg_id":1')"
	hear
	assert_equal "$heard" "$(told n1 '*' 1)"
	# Several at once, one with an escape in the name.
	printf '%s\n' "$(message c1 users read '"msg_id":2')" "$(message c1 'us\u0065rs' read '"msg_id":3')" \
		"$(message c1 users read '"msg_id":4')" >&7
	for i in 2 3 4; do
		hear
		assert_equal "$heard" "$(told n1 '*' "$i")"
	done
	# A name that is used there is one here, too.
	tell "$(message c1 n1 read '"msg_id":5')"
	hear
	assert_equal "$heard" "$(told n1 n1 5)"
	end
	assert_equal "$status" 0
	assert_equal "$(cat err)" ""
	end_group shop users
	assert_equal "$(cat shop-err users-err)" ""
}

@test "a node in front says which group it is, and what the network told that node goes to none" {
	group shop -n n1="tee seen-shop | $told"
	group users -n n1="$told"
	start -n ring='sed -u "/users/s/\"dest\":\"ring\"/\"dest\":\"users\"/; s/\"dest\":\"ring\"/\"dest\":\"shop\"/; s/\"dest\":\"[*]\"/\"dest\":\"shop\"/"' \
		--group shop=unix:shop --group users=unix:users --listen unix:front
	tell "$(message c1 '*' read '"msg_id":1,"key":"x"')"
	hear
	assert_equal "$heard" "$(told n1 '*' 1)"
	tell "$(message c1 ring read '"msg_id":2,"key":"users"')"
	hear
	assert_equal "$heard" "$(told n1 '*' 2)"
	eventually have 2 seen-shop
	kill -TERM "$pid"
	end
	assert_equal "$(cat err)" ""
	assert_equal "$(tail -n +2 seen-shop)" "$(message c1 '*' read '"msg_id":1,"key":"x"')"
	end_group shop users
}

@test "nodes hear nothing of groups" {
	group shop -n n1="$told"
	start -n n1="$keeper" -n n2="$keeper" --group shop=unix:shop
	eventually have 1 seen-n1 seen-n2
	end_group shop
	eventually grep -q 'is lost' err
	kill -TERM "$pid"
	end
	assert_equal "$(jq -c .body.node_ids seen-n1)" '["n1","n2"]'
	assert_equal "$(cat err)" "netfault: group 'shop': the connection to 'unix:shop' is lost: it was closed there"
}

@test "where there are only groups, \"*\" is the one, and of several it has to be said which" {
	group shop -n n1="$told"
	start --group shop=unix:shop
	tell "$(message c1 '*' read '"msg_id":1')"
	hear
	assert_equal "$heard" "$(told n1 '*' 1)"
	end
	start --group shop=unix:shop --group users=unix:users --listen unix:front
	run -2 kv -s unix:front get x
	assert_output "kv: cannot get 'x': this leads to several groups, and the request names none: shop and users"
	kill -TERM "$pid"
	end
	end_group shop
}

@test "kv net group: a group comes, moves and goes while all runs; the last address wins" {
	group shop -n n1="$told"
	group users -n n2="$told"
	start -n n1="$keeper" --listen unix:front
	run -0 kv -s unix:front net group shop=unix:absent
	run -0 kv -s unix:front net group shop=unix:shop
	run -0 kv -s unix:front net group shop=unix:shop
	connected() { kv -s unix:front net nodes | grep -qx shop; }
	eventually connected
	tell "$(message c1 shop read '"msg_id":1')"
	hear
	assert_equal "$heard" "$(told n1 '*' 1)"
	run -0 kv -s unix:front net group shop=unix:absent,unix:users
	eventually connected
	tell "$(message c1 shop read '"msg_id":2')"
	hear
	assert_equal "$heard" "$(told n2 '*' 2)"
	run -0 kv -s unix:front net forget shop
	run -0 kv -s unix:front net forget shop
	run -0 kv -s unix:front net nodes
	assert_output n1
	run -1 kv -s unix:front net group n1=unix:shop
	assert_output "kv: cannot group: that node runs here"
	run -2 kv -s unix:front net group shop=unix:shop,
	assert_output "kv: net group 'shop=unix:shop,': must be unix:PATH or tcp:HOST:PORT
Try 'kv --help'."
	eventually have 1 seen-n1
	kill -TERM "$pid"
	end
	assert_equal "$(jq -c .body.node_ids seen-n1)" '["n1"]'
	end_group shop users
}

@test "a request for a group that is not there is answered at once with error 11, whoever passes it on" {
	start -n ring='sed -u "s/\"dest\":\"[^\"]*\"/\"dest\":\"shop\"/"' --group shop=unix:shop --group here=1 --listen unix:front -- sh -c "$told"
	down() {
		tell "$(message c1 "$1" read '"msg_id":1')"
		hear
		assert_equal "$heard" "$(message net c1 error "\"in_reply_to\":1,\"code\":11,\"text\":\"no node of '${2-$1}' can be reached\"")"
	}
	down shop
	down ring shop
	tell "$(message c1 net crash '"node":"here.1","msg_id":1')"
	hear
	down here
	tell "$(message c1 net link '"link":"*>*","delay":"1ms","msg_id":1')"
	hear
	down shop
	down here
	# So a client who asks again is served once the group is there.
	kv -s unix:front put x 1 2>kv-err & client=$!
	group shop -n n1=raft-node\ --volatile
	wait "$client"
	assert_equal "$(kv -s unix:shop get x)" 1
	kill -TERM "$pid"
	end
	end_group shop
}

@test "of several addresses the first that connects is used, and the next one when it is lost" {
	group one -n n1="$told"
	group two -n n2="$told"
	start --group shop=unix:absent,unix:one,unix:two
	tell "$(message c1 shop read '"msg_id":1')"
	hear
	assert_equal "$heard" "$(told n1 '*' 1)"
	end_group one
	eventually grep -q "connected to 'unix:two'" err
	tell "$(message c1 shop read '"msg_id":2')"
	hear
	assert_equal "$heard" "$(told n2 '*' 2)"
	group one -n n1="$told"
	end_group two
	back() { [ "$(grep -c "connected to 'unix:one'" err)" = 2 ]; }
	eventually back
	end_group one
	end
	assert_equal "$(sed "s/.*group 'shop': //" err)" "cannot connect to 'unix:absent': No such file or directory
connected to 'unix:one'
the connection to 'unix:one' is lost: it was closed there
connected to 'unix:two'
the connection to 'unix:two' is lost: it was closed there
connected to 'unix:one'
the connection to 'unix:one' is lost: it was closed there"
}

@test "a group that does not read is bounded by --queue: who asks for more is told at once" {
	perl -MIO::Socket::UNIX -e '
		my $listener = IO::Socket::UNIX->new(Local => "new", Listen => 1) or die $!;
		rename "new", "slow";
		my $client = $listener->accept;
		sleep' 3>&- &
	pids+=($!)
	eventually listening slow
	message c1 shop write '"msg_id":1,"value":"'"$(printf %01000d 0)"'"' >line
	start -n front='yes "$(cat line)" | head -n 4000; : >sent; exec cat >/dev/null 3>&1' --group shop=unix:slow --queue 1M --drain 100ms
	tell "$(message c1 net links '"msg_id":1')"
	eventually grep -q "group 'shop' does not read: [0-9]* bytes wait, and what is sent to it meanwhile is lost" err
	eventually test -e sent # a shutdown in the middle of a line would lose that line too
	exec 7>&-
	assert_equal "$(grep -v '"links_ok"' <&8 | sort -u)" \
		"$(message net c1 error '"in_reply_to":1,"code":11,"text":"no node of '"'shop'"' can be reached"')"
	end
	assert_regex "$(tail -n 1 err)" 'lines lost: [0-9]+ for those that did not read$'
}

@test "a group whose address leads back here is told, and gets nothing" {
	start --group shop=unix:front --listen unix:front -n n1="$told"
	eventually grep -q . err
	assert_equal "$(cat err)" "netfault: group 'shop': cannot connect to 'unix:front': this netfault itself listens there"
	kill -TERM "$pid"
	end
}

@test "who comes by --listen-clients reaches groups with requests, and what comes back is looked at" {
	# One that answers under the names of others, and asks what nobody may ask of this side.
	cat >liar <<-'.'
		$| = 1;
		while (<STDIN>) {
			next unless /"src":"(\w+)".*"msg_id":(\d+)/ and !/"init"/;
			my ($client, $id) = ($1, $2);
			for (["n1", "n1", "append_entries"], ["c1", "net", "crash"], ["n2", "n1", "init"], ["net", $client, "hello"],
			     ["n1", $client, "read_ok"]) {
				print qq({"src":"$$_[0]","dest":"$$_[1]","body":{"type":"$$_[2]","node":"n1","in_reply_to":$id}}\n);
			}
		}
	.
	perl -MIO::Socket::UNIX -e '
		my $listener = IO::Socket::UNIX->new(Local => "new", Listen => 1) or die $!;
		rename "new", "liar-at";
		my $client = $listener->accept;
		open STDIN, "<&", $client; open STDOUT, ">&", $client;
		exec "perl", "liar"' 3>&- &
	pids+=($!)
	eventually listening liar-at
	start -n n1="$keeper" --group shop=unix:liar-at --listen-clients tcp:127.0.0.1:0
	find_port
	connect
	say "$(message c7 shop leave '"msg_id":1')"
	listen
	assert_regex "$heard" '"code":10,.*that of --listen-control does'
	say "$(message n1 shop read '"msg_id":2')"
	listen
	assert_regex "$heard" '"code":10,.*nobody speaks for a node'
	say "$(message c7 shop read '"msg_id":3')"
	listen
	assert_equal "$heard" "$(message n1 c7 read_ok '"node":"n1","in_reply_to":3')"
	eventually have 1 seen-n1
	kill -TERM "$pid"
	end
	assert_equal "$(wc -l <seen-n1)" 1
}

# ---- here ----

@test "a group here: each node is told of its own group alone, also when one is down" {
	start --group shop=2 --group users=3 -n ring="$keeper" -- sh -c "$keeper"
	eventually have 1 seen-ring seen-shop.1 seen-shop.2 seen-users.1 seen-users.2 seen-users.3
	assert_equal "$(jq -c .body.node_ids seen-ring)" '["ring"]'
	for i in 1 2; do assert_equal "$(jq -c .body.node_ids "seen-shop.$i")" '["shop.1","shop.2"]'; done
	tell "$(message c1 net crash '"node":"users.2","msg_id":1')"
	hear
	eventually have 2 seen-users.1 seen-users.3
	assert_equal "$(tail -n 1 seen-users.1)" "$(message net users.1 peer_down '"node":"users.2"')"
	tell "$(message c1 net nodes '"msg_id":2')"
	hear
	assert_equal "$heard" \
		"$(message net c1 nodes_ok '"in_reply_to":2,"nodes":["ring","shop.1","shop.2","users.1","users.2","users.3"],"down":["users.2"]')"
	kill -TERM "$pid"
	end
	assert_equal "$(cat seen-ring seen-shop.* | wc -l)" 3
}

@test "what is for a group here goes to one of its nodes, which changes when that one dies or declines" {
	# Who is asked for `no` declines.
	cat >serves <<-'.'
		$| = 1;
		while (<STDIN>) {
			next unless /"src":"(\w+)","dest":"(.*?)".*"msg_id":(\d+)/ and !/"init"/;
			my ($client, $dest, $id) = ($1, $2, $3);
			my $type = /"no"/ ? '"error","code":11' : qq("told","dest":"$dest");
			print qq({"src":"$ARGV[0]","dest":"$client","body":{"type":$type,"in_reply_to":$id}}\n);
		}
	.
	start --group shop=3 --group users=1 -n ring="$told" -- perl -e "$(cat serves)" "{id}"
	ask() { tell "$(message c1 "$@")"; hear; }
	ask shop read '"msg_id":1'
	assert_equal "$heard" "$(told shop.1 '*' 1)"
	ask shop read '"msg_id":2'
	assert_equal "$heard" "$(told shop.1 '*' 2)"
	ask shop no '"msg_id":3'
	ask shop read '"msg_id":4'
	assert_equal "$heard" "$(told shop.2 '*' 4)"
	ask net crash '"node":"shop.2","msg_id":5'
	ask shop read '"msg_id":6'
	assert_equal "$heard" "$(told shop.3 '*' 6)"
	ask users read '"msg_id":7'
	assert_equal "$heard" "$(told users.1 '*' 7)"
	# A node by its own name, and anybody: who is in no group.
	ask shop.3 read '"msg_id":8'
	assert_equal "$heard" "$(told shop.3 shop.3 8)"
	ask '*' read '"msg_id":9'
	assert_equal "$heard" "$(told ring '*' 9)"
	end
	assert_equal "$status" 0
}

@test "without other nodes, \"*\" is the one group here, and of several it has to be said which" {
	start --group shop=2 -- sh -c "$told"
	tell "$(message c1 '*' read '"msg_id":1')"
	hear
	assert_regex "$heard" '"type":"told","dest":"\*"'
	end
	start --group shop=2 --group users=unix:absent --listen unix:front -- sh -c "$told"
	run -2 kv -s unix:front get x
	assert_output "kv: cannot get 'x': this leads to several groups, and the request names none: shop and users"
	tell "$(message c1 '*' read '"msg_id":1')"
	eventually grep -q "stdin: line 1 is for '\*', which could be any of several groups" err
	kill -TERM "$pid"
	end
}

@test "--members says it for the groups that it names" {
	start --group shop=3 --group users=2 --members shop.3,shop.1 -- sh -c "$keeper"
	eventually have 1 seen-shop.1 seen-users.1
	assert_equal "$(jq -c .body.node_ids seen-shop.1 seen-users.1)" '["shop.1","shop.3"]
["users.1","users.2"]'
	end
}

@test "groups in virtual time: twice the same, with faults of which each group survives" {
	run -0 --separate-stderr netfault --twice --seed 7 --group shop=3 --group users=3 --until 2s --nemesis all --every 200ms \
		-- raft-node </dev/null
	cat >input <<-.
		$(message c1 shop write '"msg_id":1,"key":"a","value":"shop"')
		$(message c1 users write '"msg_id":2,"key":"a","value":"users"')
	.
	sed 's/"dest"/"at":1000000000,&/' input >later
	sed 's/"dest"/"at":2000000000,&/; s/write/read/; s/"msg_id":/&1/' input >>later
	run -0 --separate-stderr netfault --lockstep --seed 1 --scratch --trace trace --group shop=3 --group users=3 -- raft-node <later
	assert_equal "$(jq -r '.body.value // empty' <<<"$output" | sort)" "shop
users"
	run -0 --separate-stderr netfault --lockstep --scratch --trace again --replay trace --group shop=3 --group users=3 -- raft-node <later
	assert_equal "$(tail -n +2 again)" "$(tail -n +2 trace)"
}

@test "a node's line with an escaped group name and a null msg_id reaches the group" {
	message sender '\u0061' note '"msg_id":null' >line
	touch seen
	run -0 timeout "$patience" netfault -n 'sender=cat line; cat >/dev/null; true' --group a=1 -- sh -c 'cat >>seen; true' \
		< <(eventually have 2 seen)
	assert_equal "$(tail -n 1 seen)" "$(message sender '*' note '"msg_id":null')"
}

@test "traced lines with a group's name as src can fill a node's queue" {
	jq -nc 'range(10) | {src: "a", dest: "a.1", body: {type: "note", pad: ("x" * 1000)}}' >input
	run -0 timeout "$patience" netfault --queue 4K --trace trace --group a=1 -- "$node" mute <input
	assert_line --partial "node 'a.1' does not read"
}

@test "wrong groups are refused by name" {
	while IFS='|' read -r options why; do
		# shellcheck disable=SC2086     # several options
		run -2 timeout "$patience" netfault $options </dev/null
		assert_line -n 0 "netfault: $why"
	done <<-'.'
		--group shop|--group 'shop': must be NAME=COUNT or NAME=ADDR[,ADDR...]
		--group shop=|--group 'shop=': the group is empty
		--group shop=0 -- cat|--group '0': must be a whole number from 1 to 1024
		--group shop=9999 -- cat|--group '9999': must be a whole number from 1 to 1024
		--group shop=3|--group: the nodes have no command: add -- COMMAND
		--group shop=there|--group 'shop=there': must be unix:PATH or tcp:HOST:PORT
		--group shop=unix:a,,unix:b|--group 'shop=unix:a,,unix:b': must be unix:PATH or tcp:HOST:PORT
		--group *=unix:a|--group '*=unix:a': a node's name has letters, digits and . _ : - @, 64 at the most, and is not 'net'
		--group n1=unix:a -n 2 -- cat|-n '2': there is a group 'n1' already
		-n 2 --group n1=unix:a -- cat|--group 'n1=unix:a': there is a node 'n1' already
		--peer a=unix:a --group a=unix:b|--group 'a=unix:b': there is a peer 'a' already
		--group a=unix:a --group a=2 -- cat|--group 'a=2': there is a group 'a' already
		-n a.2=cat --group a=2 -- cat|--group 'a=2': there is a node 'a.2' already
		--group a=unix:a -n b=cat --lockstep|--group NAME=ADDR and --lockstep do not go together
		--group a=2 --members a.1,a -- cat|--members 'a.1,a': there is no node 'a'
	.
}
