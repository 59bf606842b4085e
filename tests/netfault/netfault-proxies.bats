#!/usr/bin/env bats
# netfault --tcp and --proxies: faults that change on open connections, and proxies that are added and removed.
# shellcheck disable=SC2154 # netfault.bash and bats set them
# bats file_tags=tool:netfault,tier:rest,sanitized-only
# inputs: kv netfault spacetime tests/fixtures/nodes/echo.c tests/fixtures/nodes/proxied.py

load netfault.bash

# proxies OPTION...: starts a netfault whose control socket is unix:net.
proxies() {
	rm -f net
	netfault --listen-control unix:net "$@" </dev/null 2>err 3>&- &
	pid=$!
	pids+=("$pid")
	export FAULTLINE_SERVER=unix:net
	control nodes >/dev/null
}

control() {
	kv -t "${patience}s" net "$@"
}

# drive CASE OPTION...
drive() {
	proxies --proxies --seed 1 "${@:2}"
	run python3 "$BATS_TEST_DIRNAME/../fixtures/nodes/proxied.py" "$1"
	assert_success
}

echo_server() {
	socat UNIX-LISTEN:server,fork PIPE 3>&- &
	pids+=("$!")
	eventually listening server
}

# through SOCKET: prints what comes back for "hello".
through() {
	echo hello | timeout "$patience" socat -t "$patience" - "$1" 2>/dev/null || true
}

stop() {
	kill "$pid"
	reap "$pid"
	assert_equal "$status" 143
}

request='{"src":"c","dest":"net","body":{"type":"proxy","msg_id":1,"node":"new","listen":"0","server":"unix:server"}}'

@test "heal, heal by id, calm, expiry and a new setting free the bytes that a fault holds" {
	drive heal
}

@test "healing one fault does not free the bytes that another fault holds" {
	drive heal_one
}

@test "a reply that precedes a close is delivered, with each fault and in both directions" {
	drive reply
}

@test "a large reply reaches a client that sends before it reads" {
	drive large_reply
}

@test "a reset follows all bytes that preceded it" {
	drive reset_stays_reset
}

@test "a reset after a large read does not become a close" {
	drive reset_after_bulk
}

@test "a crash ends a pause, and a crashed server cannot be paused" {
	drive crash_ends_pause
}

@test "a batch of orders stays intact while the trace records traffic" {
	drive orders_during_events --trace trace
}

# hold: opens a connection to unix:door.  Descriptor 7 writes to it, and the file `got` gets its replies.
hold() {
	mkfifo to
	{ socat -t 0.01 - UNIX:door <to >got 2>/dev/null; touch ended; } 3>&- &
	pids+=("$!")
	exec 7>to
}

@test "another fault does not restart the count of --link limit=+SIZE" {
	echo_server
	proxies --tcp db=unix:door=unix:server --link 'db>client:limit=+10'
	hold
	printf 12345678 >&7
	eventually grep -q 8 got
	control link 'client>db' delay=1ms
	printf abcdefgh >&7
	eventually grep -q b got
	assert_equal "$(<got)" 12345678ab
}

@test "a brief reset takes effect although netfault is late" {
	mkfifo trace
	exec 8<>trace
	drive late --trace trace
}

# bats test_tags=long
@test "thousands of faults on one link leave the newest in force" {
	echo_server
	seq -f '{"at":"%gus","type":"link","link":"db>client","limit":"+1"}' 2000 >plan
	echo '{"at":"2001us","type":"link","link":"db>client","limit":"+3"}' >>plan
	proxies --tcp db=unix:door=unix:server --plan plan
	eventually eval 'control faults | grep -q +3'
	assert_equal "$(through UNIX:door)" hel
}

@test "a fault never gets the id of an option" {
	printf '{"at":"0s","type":"link","link":"db>client","close":"1s"%s}\n' ',"id":1000001' ',"id":999999' '' >plan
	proxies --tcp db=unix:door=unix:server --plan plan --delay 1ms --link 'db>client:limit=1'
	assert_equal "$(control faults | jq -cs 'map(.id)')" '[1000000,1000001,1,999999,1000002]'
}

@test "a proxy does not inherit the addresses of a removed proxy for localhost" {
	local i
	echo_server
	proxies --proxies
	control proxy inner=0=unix:server >inner
	control proxy "db=unix:door=localhost:$(cut -d: -f3 inner)"
	for i in {1..16}; do
		assert_equal "$i $(through UNIX:door)" "$i hello"
	done
	control unproxy db
	control crash inner
	control proxy db=unix:door=unix:server
	assert_equal "$(through UNIX:door)" hello
}

@test "reset=+T and limit=+SIZE count from the start of the fault, and +0 acts immediately" {
	drive relative
}

@test "share=only:P applies to one fault, and share=P to the whole link" {
	drive share
}

@test "unproxy resets the connections and closes the port" {
	drive removal
}

@test "reset=0s and limit=0 turn the fault off, and kv warns of that" {
	echo_server
	proxies --tcp db=unix:door=unix:server --link 'db>client:reset=+0s,limit=+0'
	assert_equal "$(through UNIX:door)" ""
	run -0 --separate-stderr control link 'db>client' reset=0s limit=0
	assert_output ""
	assert_equal "$stderr" "kv: reset=0s turns resets off; reset=+0s resets connections immediately
kv: limit=0 turns the limit off; limit=+0 closes connections immediately"
	assert_equal "$(through UNIX:door)" hello
	run -0 control link 'db>client' reset=+0s limit=+0
	assert_output ""
}

@test "plans, traces and replays keep the + and only: forms" {
	local fault='"type":"link","id":1,"link":"db>client","reset":"+1h","limit":"+2","share":"only:1"'
	echo_server
	echo "{\"at\":\"0s\",$fault}" >plan
	proxies --tcp db=unix:door=unix:server --plan plan --delay 1ms --trace trace
	assert_equal "$(through UNIX:door)" he
	stop
	assert_equal "$(jq -c 'select(.event == "fault").fault' trace)" "{$fault}"
	proxies --tcp db=unix:door=unix:server --replay trace
	eventually eval 'control links | grep -q .'
	assert_equal "$(control links)" "{$fault}"
	assert_equal "$(through UNIX:door)" he
}

@test "faults lists every fault with the id that ends it, also those of the options" {
	echo_server
	proxies --tcp db=unix:door=unix:server --delay 1h --link 'db>client:limit=1' --link 'client>db:loss=100%'
	control link 'db>client' reset=+0s
	control pause db
	control crash db
	control isolate db
	run -0 control faults
	assert_output - <<-'END'
		{"type":"link","id":1000000,"link":"*>*","delay":"1h"}
		{"type":"link","id":1000001,"link":"db>client","limit":"1"}
		{"type":"link","id":1000002,"link":"client>db","loss":"1"}
		{"type":"link","id":1,"link":"db>client","reset":"+0s"}
		{"type":"crash","id":3,"node":"db"}
		{"type":"isolate","id":4,"node":"db"}
	END
	assert_equal "$(control links | jq -cs 'map(.id)')" '[null,1,3,4]'
	control heal
	assert_equal "$(control faults | jq -cs 'map(.id)')" '[1000000,1000001,1000002,3]'
	control faults | jq .id | xargs -n 1 kv net heal
	assert_equal "$(control faults)$(control links)" ""
	assert_equal "$(through UNIX:door)" hello
	run -1 control heal 1000001
}

@test "proxy prints the port, proxies lists it, and unproxy ends only the faults of that proxy" {
	local a name
	echo_server
	proxies --proxies --trace trace
	a=$(control proxy a=0=unix:server)
	assert_regex "$a" '^tcp:127\.0\.0\.1:[1-9][0-9]*$'
	for name in b c; do
		assert_equal "$(control proxy "$name=unix:$name=unix:server")" "unix:$name"
	done
	assert_equal "$(through "$a") $(through UNIX:b)" "hello hello"
	assert_equal "$(control proxies | head -n 1)" "{\"node\":\"a\",\"listen\":\"$a\",\"server\":\"unix:server\"}"
	assert_equal "$(kv --complete zsh net unproxy '')" $'a\nb\nc'
	control link 'a>client' limit=1
	control link '*>client' chunk=1
	control crash a,c
	control pause b
	control partition b,a client
	control isolate a
	control unproxy a
	run -0 control faults
	assert_output - <<-'END'
		{"type":"link","id":2,"link":"*>client","chunk":"1"}
		{"type":"crash","id":3,"node":"c"}
		{"type":"pause","id":4,"node":"b"}
		{"type":"partition","id":5,"groups":[["b"],["client"]]}
	END
	assert_equal "$(control nodes)" $'b\nc\tdown'
	control proxy "a=$a=unix:server"
	assert_equal "$(through "$a")" hello
	control restart c
	control unproxy b
	assert [ ! -e b ]
	assert_equal "$(through UNIX:c) $(control faults | jq .id)" "hello 2"
	stop
	assert [ ! -e c ]
	assert_equal "$(jq -cs 'map(select(.fault.type == "heal").fault.id)' trace)" '[1,6,4,5]'
	assert_equal "$(jq -cs 'map(select(.event == "connect").src) | sort' trace)" '["a.1","a.2","b.1","c.1"]'
	spacetime trace >/dev/null
}

@test "the nemesis crashes a proxy that was added, and survives its removal" {
	proxies --proxies --nemesis crash --every 1ms --heal-after 1h
	for _ in 1 2; do
		control proxy db=unix:door=unix:server
		eventually eval 'control nodes | grep -q down'
		control unproxy db
		assert_equal "$(control faults)" ""
	done
	stop
}

@test "an invalid proxy is refused with its reason, and changes nothing" {
	local words wanted why i
	proxies --tcp db=unix:door=unix:server
	: >file
	while IFS=$'\t' read -r words wanted why; do
		# shellcheck disable=SC2086 # words
		run control $words
		assert_equal "$status $output" "$wanted kv: cannot ${words%% *}: $why"
	done <<-'END'
		proxy db=0=unix:server	1	the name 'db' is in use
		proxy client=0=unix:server	2	'client': 'client' is no name of one: in links it stands for all clients
		proxy a=x=unix:server	2	'x': must be a port, HOST:PORT or unix:PATH
		proxy a=0=localhost	2	'localhost': must be HOST:PORT, [IPV6]:PORT or unix:PATH, and the port from 1 to 65535
		proxy a=unix:door=unix:server	1	cannot listen at 'unix:door': Address already in use
		proxy a=unix:file=unix:server	1	cannot listen at 'unix:file': Address already in use
		proxy a=unix:a=unix:a	1	cannot listen at 'unix:a': this is the server's own address
		unproxy a	1	there is no proxy 'a'
		peer db=unix:server	1	that is the name of a proxy
	END
	assert_equal "$(control nodes)" db
	assert [ -f file -a -S door -a ! -e a ]
	for i in {2..64}; do
		control proxy "p$i=unix:p$i=unix:server" >/dev/null
	done
	run -1 control proxy more=0=unix:server
	assert_output "kv: cannot proxy: there are 64 proxies already, which is the limit"
}

@test "a netfault with nodes, peers or services does not change proxies" {
	local option
	for option in '--node=n1=exec cat >/dev/null' --peer=n2=unix:nowhere --service=lin-kv; do
		proxies --tcp db=unix:door=unix:server "$option"
		run -2 control proxy new=0=unix:server
		assert_output "kv: cannot proxy: proxies can change only with --proxies or --tcp, and without nodes, peers or services"
		run -2 control unproxy db
		stop
		run -2 netfault --proxies --listen unix:net "$option"
		assert_line --index 0 --regexp '^netfault: --proxies and --[a-z]+ do not go together$'
	done
	run -2 netfault --proxies
	assert_line --index 0 "netfault: --proxies needs --listen-control or --listen"
}

@test "stdin and the output of a node cannot add a proxy" {
	echo "$request" >request
	run -0 --separate-stderr netfault --tcp db=unix:door=unix:server \
		-n 'n1=cat request; exec cat 3>&1 >/dev/null' < <(cat request; message c net proxies '"msg_id":2')
	assert_equal "$(jq -c '.body | .code // [.proxies[].node]' <<<"$output")" $'10\n["db"]'
	netfault --proxies --listen unix:net <request 3>&- &
	pids+=("$!")
	assert_equal "$(kv -s unix:net -t "${patience}s" net proxies)" ""
}

@test "only a socket that allows control can change proxies" {
	local address
	proxies --tcp db=unix:door=unix:server --listen-clients unix:clients --listen-peers unix:peers --listen tcp:127.0.0.1:0
	for address in unix:clients unix:peers; do
		run -2 kv -s "$address" net proxy new=0=unix:server
		assert_output --partial --listen-control
		run -2 kv -s "$address" net unproxy db
	done
	assert_equal "$(control nodes)" db
	find_port
	kv -s "127.0.0.1:$port" net unproxy db
	assert_equal "$(control nodes)" ""
}

# Runs the script on stdin with its own network and mounts.  Its processes end with it.
isolated() {
	PATH=$PATH:/usr/sbin unshare -rmnpf --mount-proc ip link set lo up 2>/dev/null || skip "no namespaces"
	run timeout -k 1 "$patience" unshare -rmnpf --kill-child --mount-proc bash -ec "
		PATH=\$PATH:/usr/sbin ip link set lo up
		$(cat)" 3>&-
}

@test "a socket that other hosts can reach cannot change proxies, even from this host" {
	isolated <<-'END'
		netfault --tcp db=unix:door=unix:server --listen 0.0.0.0:1001 --listen-control 0.0.0.0:1002 2>err &
		for port in 1001 1002; do
			kv -t 1m -s 127.0.0.1:$port net proxy new=0=unix:server || echo "status $?"
			kv -t 1m -s 127.0.0.1:$port net unproxy db 2>/dev/null || kv -s 127.0.0.1:$port net nodes
		done
	END
	local refused=$'kv: cannot proxy: only a Unix or loopback address of --listen-control or --listen accepts this request\nstatus 2\ndb'
	assert_output "$refused"$'\n'"$refused"
}

# Names come from the file `hosts` alone.  Two servers share a port, and reply with their addresses.
# shellcheck disable=SC2016 # the isolated shell expands it
resolver='
	echo "hosts: files" >nss
	mount --bind nss /etc/nsswitch.conf
	mount --bind hosts /etc/hosts
	for host in 127.0.0.2 127.0.0.3; do
		socat TCP4-LISTEN:80,bind=$host,fork SYSTEM:"echo $host" &
		socat -u TCP4:$host:80,forever,interval=0.01 /dev/null
	done
	netfault --tcp named=unix:named=db:80 --tcp number=unix:number=127.0.0.3:80 --listen unix:net 2>err &
	netfault=$!
	kv -t 1m -s unix:net net nodes >/dev/null
'

@test "the name of a server may be unknown at the start, and is resolved for each connection" {
	: >hosts
	isolated <<-END
		$resolver
		socat -u UNIX:named -
		until grep cannot err; do sleep 0.01; done
		for address in 127.0.0.2 127.0.0.3 127.0.0.2; do
			echo "\$address db" >hosts
			socat -u UNIX:named -
		done
	END
	assert_output - <<-'END'
		netfault: server 'named': cannot connect to 'db:80': Name or service not known
		127.0.0.2
		127.0.0.3
		127.0.0.2
	END
}

@test "a lookup that hangs delays neither other proxies, nor unproxy, nor the exit" {
	mkfifo hosts
	isolated <<-END
		$resolver
		for i in 1 2 3 4 5 6 7 8; do
			socat -u /dev/null UNIX:named
			socat -u UNIX:number -
		done | uniq -c | sed 's/^ *//'
		kv -s unix:net net unproxy named
		kill \$netfault
		wait \$netfault || echo "status \$?"
	END
	assert_output $'8 127.0.0.3\nstatus 143'
}

@test "a netfault that has the control socket as a peer does not forward a proxy request" {
	proxies --proxies
	far --listen unix:far --peer n1=unix:net --group g=unix:net
	run -2 kv -s unix:far -t "${patience}s" net proxy new=0=unix:server
	printf '%s\n' "${request/\"net\"/\"n1\"}" "${request/\"net\"/\"g\"}" "${request/\"net\"/\"*\"}" | socat -u - UNIX:far
	kv -s unix:far net nodes >/dev/null
	assert_equal "$(control proxies)" ""
}

@test "a proxy does not connect to the control socket, however its address is written" {
	local server
	proxies --listen-control tcp:127.0.0.1:0 --tcp first=unix:first=unix:net
	find_port
	ln -s net link
	for server in unix:net "unix:$PWD/link" "127.0.0.1:$port" "localhost:$port" "0.0.0.0:$port" "[::ffff:127.0.0.1]:$port"; do
		run -1 control proxy "a=unix:a=$server"
		assert_output "kv: cannot proxy: cannot listen at 'unix:a': a proxy must not lead to the control socket"
	done
	control proxy later=unix:later=unix:not-yet
	ln -s net not-yet
	for server in first later; do
		assert_equal "$(socat -t "$patience" - "UNIX:$server" <<<"$request" 2>/dev/null)" ""
		eventually grep -q "server '$server': cannot connect to .*: a proxy must not lead to the control socket" err
	done
	assert_equal "$(control nodes)" $'first\nlater'
}

@test "a request inside HTTP or after a malformed line cannot add a proxy" {
	proxies --proxies --listen tcp:127.0.0.1:0
	find_port
	run socat -t "$patience" - "TCP:127.0.0.1:$port" < <(printf 'POST / HTTP/1.1\r\nHost: localhost\r\n\r\n%s\n' "$request")
	refute_output --partial proxy_ok
	run socat -t "$patience" - "TCP:127.0.0.1:$port" < <(printf '\1\2\n%s\n' "$request")
	assert_output --partial 'this connection has sent a malformed line'
	assert_equal "$(control proxies)" ""
	run socat -t "$patience" - "TCP:127.0.0.1:$port" <<<"$request"
	assert_output --partial proxy_ok
}
