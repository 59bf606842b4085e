#!/usr/bin/env bats
# netfault --tcp before servers that others wrote: redis, postgresql and nginx, each with the faults that matter.
# shellcheck disable=SC2154,SC2119,SC2120 # netfault.bash sets them; curl's options may be none
# bats file_tags=tool:netfault,tier:peers
# inputs: kv netfault spacetime

load netfault.bash

# The servers run once, with no rights, at Unix sockets in a folder of theirs; one netfault is before all of them.
setup_file() {
	export PATH="${FAULTLINE_BIN:-$BATS_TEST_DIRNAME/../../build/bin}:$PATH" LC_ALL=C
	local bin nobody=()
	bin=$(find /usr/lib/postgresql -name initdb -printf '%h\n' | sort -V | tail -n 1)
	export servers
	servers=$(mktemp -d /tmp/servers-XXXXXX)
	cd "$servers" || return
	if [ "$(id -u)" = 0 ]; then
		nobody=(setpriv --reuid 65534 --regid 65534 --clear-groups)
		chown 65534:65534 .
	fi
	head -c 100000 /dev/zero | tr '\0' x >page
	cat >nginx.conf <<-END
		daemon off; pid $servers/nginx.pid; error_log $servers/nginx.log;
		events {}
		http {
			access_log off; client_body_temp_path b; proxy_temp_path p; fastcgi_temp_path f; uwsgi_temp_path u; scgi_temp_path s;
			server { listen unix:$servers/http; root $servers; }
		}
	END
	"${nobody[@]}" redis-server --port 0 --unixsocket "$servers/redis" --save '' >redis.log 2>&1 3>&- &
	echo $! TERM >pids
	"${nobody[@]}" nginx -p "$servers" -c "$servers/nginx.conf" >nginx.out 2>&1 3>&- &
	echo $! TERM >>pids
	"${nobody[@]}" "$bin/initdb" --no-sync -A trust -U app -D data >initdb.log 2>&1 3>&-
	"${nobody[@]}" "$bin/postgres" -D data -F -k "$servers" -c listen_addresses= >postgres.log 2>&1 3>&- &
	echo $! QUIT >>pids
	netfault --tcp "redis=0=unix:$servers/redis" --tcp "db=0=unix:$servers/.s.PGSQL.5432" --tcp "http=0=unix:$servers/http" \
		--listen "unix:$servers/net" </dev/null >out 2>err 3>&- &
	echo $! TERM >>pids
	export FAULTLINE_SERVER=unix:$servers/net
	eventually have 3 err
	eventually [ -S net ]
	redis=$(port_of redis) db=$(port_of db) http=$(port_of http)
	export redis db http
	eventually all_answer 2>/dev/null
}

teardown_file() {
	local pid signal
	# Postgresql waits for its clients where it is told to end politely.
	while read -r pid signal; do
		kill "-$signal" "$pid" 2>/dev/null || true
		eventually gone "$pid"
	done <"$servers/pids"
	rm -rf "$servers"
}

setup() {
	cd "$BATS_TEST_TMPDIR" || return
}

teardown() {
	kv net heal
	kv net resume redis db http
}

port_of() {
	sed -n "s/.*server '$1': listening at 'tcp:127.0.0.1:\([0-9]*\)'.*/\1/p" err
}

ask_redis() {
	timeout "$patience" redis-cli -p "$redis" "$@" 2>&1
}

ask_db() {
	timeout "$patience" psql -h 127.0.0.1 -p "$db" -U app -d postgres -XAtc "$1" 2>&1
}

get() {
	timeout "$patience" curl -sS --noproxy '*' "$@" "http://127.0.0.1:$http/page" 2>&1
}

all_answer() {
	[[ $(ask_redis ping) == PONG && $(ask_db 'select 7') == 7 && $(get | wc -c) == 100000 ]]
}

# took MS COMMAND...: it succeeds, and takes so long at least.
took() {
	local begun=${EPOCHREALTIME/./} least=$1
	shift
	"$@" >/dev/null || return
	((${EPOCHREALTIME/./} - begun >= least * 1000)) || fail "$*: took $(((${EPOCHREALTIME/./} - begun) / 1000)) ms"
}

@test "each way has its own delay, and each server its own faults" {
	kv net link 'client>redis' delay=150ms
	kv net link 'redis>client' delay=150ms
	kv net link '*<>db' delay=20ms
	took 300 ask_redis ping
	took 100 ask_db 'select 1'
	run ask_db 'select count(*) from generate_series(1, 1000)'
	assert_output 1000
	assert_equal "$(kv net links | wc -l)" 3
}

@test "TAB offers the servers and their links" {
	assert_equal "$(kv --complete zsh net crash '')" $'redis\ndb\nhttp'
	assert_equal "$(kv --complete zsh net link d)" 'db>client'
}

@test "what comes slowly, or in small pieces, comes whole" {
	kv net link 'http>client' rate=1600kbit
	took 400 get
	kv net link 'http>client' rate=0 chunk=1000,1ms
	took 100 get
	kv net link '*<>*' chunk=1
	assert_equal "$(get | sha256sum)" "$(sha256sum <"$servers/page")"
	assert_equal "$(ask_db "select repeat('x', 5)")" xxxxx
	ask_redis set key "a value" >/dev/null
	assert_equal "$(ask_redis get key)" "a value"
}

@test "a server that is down resets its connections and refuses others, and comes back" {
	ask_db 'select pg_sleep(100)' >slept &
	local pid=$!
	eventually sleeps
	kv net crash db
	wait "$pid" || true
	run cat slept
	assert_output --regexp 'closed the connection|Connection reset'
	run ask_db 'select 1'
	assert_output --partial 'Connection refused'
	assert_equal "$(kv net nodes)" $'redis\ndb\tdown\nhttp'
	assert_equal "$(ask_redis ping)" PONG
	kv net restart db
	assert_equal "$(ask_db 'select 1')" 1
}

# Past netfault.
sleeps() {
	[[ $(psql -h "$servers" -U app -d postgres -XAtc "select count(*) from pg_stat_activity where wait_event = 'PgSleep'") == 1 ]]
}

@test "a server that is started again has lost its connections" {
	ask_redis blpop nothing 0 >answer &
	local pid=$!
	eventually waits
	kv net restart redis
	wait "$pid" || true
	assert_equal "$(cat answer)" "Error: Connection reset by peer"
	assert_equal "$(ask_redis ping)" PONG
}

waits() {
	redis-cli -s "$servers/redis" client list | grep -q cmd=blpop
}

@test "a silent server keeps what it is asked, and answers when it is heard again" {
	local fault pid
	for fault in 'pause redis' 'isolate redis' 'one-way client redis' 'one-way redis client' 'link client>redis loss=100%'; do
		# shellcheck disable=SC2086 # words
		kv net $fault
		ask_redis incr asked >answer &
		pid=$!
		run timeout 0.2 redis-cli -p "$redis" ping
		assert_equal "$status:$output" 124:
		[ ! -s answer ]
		kv net heal
		kv net resume redis
		wait "$pid"
	done
	assert_equal "$(cat answer)" 5
}

@test "connections are reset when they are old, cut after some bytes, and closed late" {
	kv net link 'redis>client' reset=100ms
	run ask_redis blpop nothing 0
	assert_output --partial 'reset by peer'
	kv net link 'http>client' limit=50000
	run get -o /dev/null
	assert_equal "$status" 18
	assert_output --partial 'transfer closed'
	kv net heal
	kv net link 'http>client' close=300ms
	took 300 read_to_end
}

# As a client that takes the end of the connection for that of the page.
read_to_end() {
	exec 5<>"/dev/tcp/127.0.0.1/$http"
	printf 'GET /page HTTP/1.0\r\n\r\n' >&5
	timeout "$patience" cat <&5
	exec 5>&-
}

@test "a share of the connections has the faults" {
	local failed=0
	kv net link 'client>redis' reset=1ns share=50%
	for _ in {1..16}; do
		[[ $(ask_redis ping) == PONG ]] || ((++failed))
	done
	((failed > 1 && failed < 15)) || fail "$failed of 16"
}

@test "the options for links are for servers both ways, beside nodes too" {
	netfault -n 1 --tcp "cache=0=unix:$servers/redis" --delay 100ms --until 60s --listen unix:net -- sleep 60 </dev/null >out 2>err 3>&- &
	local pid=$!
	eventually grep -q listening err
	redis=$(port_of cache)
	took 200 ask_redis ping
	kill "$pid"
	wait "$pid" || true
}

@test "faults of a plan and at random, and a trace of what they did" {
	local pid calm
	is_refused() { [[ $(ask_redis ping) == *refused* ]]; }
	# These pings meet the faults, and may all fail. A ping that is killed could cause a reset after the calm.
	is_calm() { ask_redis ping >/dev/null; grep -q '"type":"calm"' trace; }
	is_served() { [ "$(ask_redis ping)" = PONG ]; }
	# This crash has no end, because a slow client could miss a short one.
	echo '{"at":"0s","type":"crash","node":"db"}' >plan
	netfault --tcp "db=0=unix:$servers/redis" --plan plan --until 10m </dev/null >out 2>err 3>&- &
	pid=$!
	eventually have 1 err
	redis=$(port_of db)
	eventually is_refused
	kill "$pid"
	wait "$pid" || true
	rm err
	echo '{"at":"0s","type":"crash","node":"db","for":"500ms"}' >plan
	netfault --seed 1 --tcp "db=0=unix:$servers/redis" --plan plan --nemesis all --every 50ms --calm 1s --until 10m --trace trace \
		</dev/null >out 2>err 3>&- &
	pid=$!
	eventually have 1 err
	redis=$(port_of db)
	eventually is_calm
	eventually is_served
	kill "$pid"
	wait "$pid" || [ $? = 143 ] || fail "$(cat err)"
	calm=$(jq 'select(.fault.type == "calm").at' trace)
	assert_equal "$(jq -r 'select(.event == "fault") | .fault.type' trace | sort -u | grep -cE '^(crash|pause|isolate|partition|link)$')" 5
	assert_equal "$(jq -c "select(.at > $calm and .event == \"reset\")" trace)" ""
	jq -r 'select(.event == "connect").src' trace | grep -qx db.1
	spacetime trace | grep -q '>+PONG<'
}
