#!/usr/bin/env bats
# netfault: who can do what at which address, and what strangers get there: nothing.
# shellcheck disable=SC2030,SC2031,SC2034,SC2154    # netfault.bash sets what is read here, and reads what is set
# bats file_tags=tool:netfault,tier:rest,sanitized-long
# inputs: kv netfault raft-node tests/fixtures/nodes/broadcast.py tests/fixtures/nodes/echo.c

load netfault

setup() {
	network_setup
	export ASAN_OPTIONS=quarantine_size_mb=1        # memory is measured
}

# open_doors OPTION... -- COMMAND...: netfault with an address of each kind.
open_doors() {
	start --listen unix:all --listen-control unix:control --listen-clients unix:clients --listen-peers unix:peers "$@"
	eventually listening peers
}

# at DOOR LINE...: says them there, and one more request behind them; `answers` has what came until all were answered.
at() {
	local door=$1
	shift
	answers=$({
		printf '%s\n' "$@"
		message c1 n1 status '"msg_id":99'
	} | socat -t "$patience" - "unix:$door")
	[[ $answers == *'"in_reply_to":99'* ]]
}

# nothing_came TEXT: no node was told a line that has it.
nothing_came() {
	run cat seen-*
	refute_output --partial "$1"
}

# Nodes that keep what they are told in a file, and answer what asks for that.
witnesses() {
	open_doors -n n1="$witness" -n n2="$witness"
	eventually have 1 seen-n1 seen-n2
}

# hand_over ADDRESS: passes a socket to netfault, and connects its other end to stdin and stdout.
hand_over() {
	python3 -c 'import os, socket, subprocess, sys
ours, theirs = socket.socketpair()
status = subprocess.call(["netfault", "--hand-over", sys.argv[1]], stdin=theirs)
ours.set_inheritable(True)
sys.exit(status or os.execlp("socat", "socat", "-t", sys.argv[2], "-", f"FD:{ours.fileno()},shut-down"))' "$1" "$patience"
}

@test "--hand-over gives a connection the rights of a peer, and works only at the address for peers" {
	witnesses
	run -0 hand_over unix:peers < <(message c1 net crash '"msg_id":1,"node":"n1"' && message c1 n1 status '"msg_id":2')
	assert_line --regexp '"type":"error".*"in_reply_to":1'
	assert_line --regexp '"src":"n1".*"in_reply_to":2'
	run -4 hand_over unix:clients </dev/null
	assert_output --partial "'unix:clients' is not an address of --listen-peers"
	run -4 hand_over unix:missing </dev/null
	run -2 hand_over tcp:127.0.0.1:1 </dev/null
	run -2 netfault --hand-over unix:peers </dev/null
	assert_output --partial 'standard input is not a stream socket'
	run -2 netfault --hand-over unix:peers --seed 1
	assert_output --partial 'stands alone'
}

# ---- A cluster ----

@test "each address takes the requests it is for, and says which one takes the others" {
	open_doors -n 3 -- raft-node --volatile
	kv -s unix:clients -t "${patience}s" wait leader
	kv -s unix:clients put x 1
	run kv -s unix:clients get x
	assert_output 1
	run kv -s unix:clients -t 50s join n3
	assert_failure
	assert_output "kv: cannot join 'n3': this address does not take such a request; that of --listen-control does"
	run kv -s unix:clients net crash n1
	assert_failure 2
	assert_output "kv: cannot crash: the network is not asked at this address, but at that of --listen-control"

	kv -s unix:control -t "${patience}s" wait leader
	run kv -s unix:control get x
	assert_failure
	assert_output "kv: cannot get 'x': this address does not take such a request; that of --listen-clients does"
	kv -s unix:control transfer
	kv -s unix:control leave n3
	kv -s unix:control --to n1 snapshot
	run kv -s unix:control net nodes
	assert_output "$(printf '%s\n' n1 n2 n3)"
	kv -s unix:control net crash n3

	run kv -s unix:peers net nodes
	assert_failure 2
	for door in control clients; do
		run kv -s "unix:$door" --json status
		assert_success
		assert_equal "$(jq -r .id <<<"$output" | head -n 1)" n1
	done
}

@test "programs of other people are asked as before, and their nodes talk to each other" {
	cp "$BATS_TEST_DIRNAME/../fixtures/nodes/broadcast.py" .
	open_doors -n 2 -- python3 broadcast.py
	ask() { message c1 "$1" "$2" "$3" | socat -t "$patience" - unix:clients; }
	assert_equal "$(ask n1 broadcast '"msg_id":1,"message":7' | jq -r .body.type)" broadcast_ok
	told() { [ "$(ask n2 read '"msg_id":2' | jq -c .body.messages)" = '[7]' ]; }
	eventually told
	# It takes the last of two members, and would be another node from now on.
	message c1 n1 read '"msg_id":3,"type":"init","node_id":"n9"' | socat -t "$patience" - unix:all >answer
	assert_equal "$(jq .body.code answer)" 12
	assert_equal "$(ask n1 read '"msg_id":4' | jq -r .src)" n1
}

# ---- Strangers ----

@test "an init from a connection reaches no node, at any address" {
	local door n=0
	witnesses
	for door in all clients peers; do
		at "$door" "$(message c1 n1 init '"msg_id":1,"node_id":"evil"')" \
			'{"src":"c1","dest":"n1","body":{"type":"\u0069nit","node_id":"evil"}}' \
			'{"src":"c1","dest":"*","body":{"type":"x","type":"init","node_id":"evil"}}' \
			'{ "body": {"node_id":"evil", "type" : "init"}, "dest":"n1", "src":"c1"}' \
			'{"src":"net","dest":"n1","body":{"type":"init","msg_id":2,"node_id":"evil"}}'
		assert_regex "$answers" '"in_reply_to":1,"code":10,"text":"nodes get their init from the network alone"'
		n=$((n + 1))
	done
	assert_equal "$n" 3
	nothing_came evil
	# Standard input is no connection.
	tell "$(message c1 n1 init '"msg_id":1,"node_id":"mine"')"
	eventually grep -q mine seen-n1
}

@test "at the addresses of clients and of control nobody speaks for a node, for the network or to other clients" {
	local door
	witnesses
	for door in clients control; do
		at "$door" "$(message n2 n1 evil '"msg_id":1')" "$(message n2 n1 append_entries '"term":9,"evil":1')" \
			"$(message net n1 peer_down '"node":"n2","evil":1')" "$(message '*' n1 evil)" \
			"$(message c1 n1 request_vote '"term":99,"evil":1')" "$(message c1 n1 hello '"msg_id":2,"evil":1')" \
			"$(message c1 n1 evil_ok '"in_reply_to":1')" "$(message c1 c7 read_ok '"in_reply_to":1,"evil":1')" \
			'{"src":"c1","dest":"n1","body":{"type":"status","evil":1},"src":"n2"}' \
			'{"src":"c1","dest":"n1","body":{"type":"status","evil":1},"SRC":"n2"}'
		[[ $answers == *'"dest":"n2","body":{"type":"error","in_reply_to":1,"code":10,"text":"nobody speaks for a node'* ]]
	done
	nothing_came evil
	kill -TERM "$pid"
	end
	assert_equal "$(grep -c "for nodes alone to say" err)" 1
	assert_regex "$(tail -n 1 err)" '^netfault: lines lost: [0-9]+ that were no messages, [0-9]+ that were refused$'
}

@test "other hosts speak for their nodes alone, and pass requests of control on" {
	far --listen-peers unix:far --peer n1=unix:near -n n2='exec raft-node --volatile'
	start --listen-peers unix:near --listen-control unix:control --listen-clients unix:clients --peer n2=unix:far \
		-n n1='exec raft-node --volatile'
	kv -s unix:clients -t "${patience}s" wait leader
	kv -s unix:clients --to n2 put x 1
	kv -s unix:control --to n2 snapshot
	run kv -s unix:clients --to n2 snapshot
	assert_failure
	answer=$(message n1 n1 read '"msg_id":1,"key":"x"' | socat -t "$patience" - unix:near)
	assert_regex "$answer" '"code":10,"text":"nobody elsewhere speaks for a node that runs here"'
	answer=$(message c1 net crash '"msg_id":1,"node":"n1"' | socat -t "$patience" - unix:near)
	assert_regex "$answer" '"code":10,"text":"the network is not asked at this address'
}

# far OPTION...: another netfault.
far() {
	netfault "$@" </dev/null >far-out 2>far-err 5>&- 7>&- 8<&- 3>&- &
	pids+=("$!")
	eventually listening far
}

# ---- Addresses ----

@test "an address that others can reach is told what it lets them do, and one of this machine is not" {
	unshare -rn true 2>/dev/null || skip "no network namespace can be made here"
	run unshare -rn sh -c 'ip link set lo up
		netfault --until 1ms -n 1 --listen tcp:0.0.0.0:7000 --listen tcp:[::1]:7001 --listen tcp:localhost:7002 \
			--listen-clients tcp:0.0.0.0:7003 --listen-peers tcp:0.0.0.0:7004 --listen-control tcp:0.0.0.0:7005 -- cat'
	assert_success
	assert_output "netfault: at 'tcp:0.0.0.0:7000' whoever reaches it reads and writes all data, changes the members, speaks as \
any node and kills nodes; --listen-clients, --listen-control and --listen-peers each take a part of that"
}

# ---- Bounds ----

# hold DOOR COUNT BYTES: so many clients, each with a line of so many bytes that does not end; 5 leads to them all.
hold() {
	perl -MIO::Socket::UNIX -e '
		$SIG{PIPE} = "IGNORE";
		my ($door, $count, $bytes) = @ARGV;
		for (1 .. $count) {
			my $client = IO::Socket::UNIX->new($door) or die $!;
			push @clients, $client;
			for (my $said = 0; $said < $bytes; $said += $n) {
				$n = syswrite $client, "x" x ($bytes - $said) or last;
			}
		}
		open my $held, ">", "held"; close $held;
		sleep' "$@" 3>&- 5>&- 7>&- 8<&- &
	pids+=("$!")
	eventually test -e held || fail "not held: $(tail -n 3 err)"
	rm held
}

memory_kb() {
	awk '/^VmHWM/ { print $2 }' "/proc/$pid/status"
}

@test "an address that cannot be had is told with its option" {
	local option
	for option in --listen-control --listen-clients --listen-peers; do
		run -2 netfault "$option" unix:no/such/folder -n 1 -- cat
		assert_line --index 0 "netfault: $option 'unix:no/such/folder': cannot listen there: No such file or directory"
	done
}

@test "lines that do not end have 256 MiB together, and one of 16 MiB goes through" {
	open_doors --queue 64M -n n1="$node"
	hold clients 40 15000000
	perl -e 'my $begin = q({"src":"c1","dest":"n1","body":{"type":"write","msg_id":1,"value":");
		print $begin, "x" x ((16 << 20) - length($begin) - 3), "\"}}\n"' >long
	assert_equal "$(wc -c <long)" $(((16 << 20) + 1))
	assert_equal "$(socat -b 65536 -t "$patience" - unix:clients <long)" "$(message n1 c1 write_ok '"in_reply_to":1')"
	[ "$(memory_kb)" -lt 330000 ]
	kill -TERM "$pid"
	end
	assert_equal "$(grep -c 'too many lines are incomplete' err)" 1
	assert_regex "$(cat err)" 'connections closed: [0-9]+ whose lines did not end'
}

resident_below() {
	[ "$(awk '/^VmRSS/ { print $2 }' "/proc/$pid/status")" -lt "$1" ]
}

# bats test_tags=long
@test "the memory that strangers took comes back when they go" {
	open_doors -n n1="$node"
	for _ in $(seq "$(scaled 3 1)"); do
		hold clients 40 15000000
		kill "${pids[-1]}"
		wait "${pids[-1]}" || true
	done
	eventually resident_below 60000
}

@test "what waits for those who do not read is bounded for all of them, and others are answered" {
	open_doors --queue 1M -n n1="$node"
	perl -MIO::Socket::UNIX -e '
		$SIG{PIPE} = "IGNORE";
		my $value = "x" x 100000;
		for my $i (1 .. 60) {
			my $client = IO::Socket::UNIX->new("clients") or die $!;
			push @clients, $client;
			print $client qq({"src":"u$i","dest":"n1","body":{"type":"echo","msg_id":$_,"value":"$value"}}\n) for 1 .. 6;
			$client->flush;
		}
		open my $held, ">", "held"; close $held;
		sleep' 3>&- 7>&- 8<&- &
	pids+=("$!")
	eventually test -e held
	eventually grep -q 'it has not read for the longest time' err
	kv -s unix:clients -t "${patience}s" put x 1
	[ "$(memory_kb)" -lt 60000 ]
}

@test "strangers who come again and again with what is no message do not fill the log" {
	open_doors -n n1="$node"
	perl -MIO::Socket::UNIX -e '
		for (1 .. 500) {
			my $client = IO::Socket::UNIX->new("clients") or die $!;
			syswrite $client, "HELLO";
		}'
	kv -s unix:clients -t "${patience}s" put x 1
	kill -TERM "$pid"
	end
	assert_regex "$(cat err)" '500 that were no messages'
	assert_equal "$(grep -c 'is not a message' err)" 100
}

@test "strangers who take all places of clients keep neither clients nor others out" {
	through=(sh -c 'ulimit -n 256; exec "$@"' sh)
	open_doors -n n1="$node"
	hold clients 200 0
	hold all 60 0
	kv -s unix:control net nodes
	assert_regex "$(message c1 n1 read '"msg_id":1' | socat -t "$patience" - unix:peers)" read_ok
	# They say nothing: who does gets a place.
	kv -s unix:clients -t "${patience}s" put x 1
	kv -s unix:all -t "${patience}s" put x 1
	kill -TERM "$pid"
	end
	assert_regex "$(grep 'too many connections at' err)" "^netfault: too many connections at 'unix:clients': refused one \(1 so far\)"
	(($(grep -c 'too many connections at' err) < 10))
	assert_regex "$(cat err)" 'connections closed: [0-9]+ that were silent while others waited, [0-9]+ that were too many'
}

@test "who has said a request stays, however quiet it is" {
	local quiet
	through=(sh -c 'ulimit -n 256; exec "$@"' sh)
	open_doors -n n1="$node"
	mkfifo says
	socat -t "$patience" - unix:clients <says >hears 3>&- 7>&- 8<&- &
	quiet=$!
	pids+=("$quiet")
	exec 5>says
	say "$(message c1 n1 watch '"msg_id":1')"
	eventually test -s hears
	hold clients 200 0
	kv -s unix:clients -t "${patience}s" put x 1
	eventually grep -q 'sent no complete line' err
	say "$(message c1 n1 read '"msg_id":2')"
	eventually have 2 hears
}
