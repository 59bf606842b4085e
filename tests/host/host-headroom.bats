#!/usr/bin/env bats
# faultline-host in a cgroup of 256 MiB whose usage the test sets: what a host refuses near its limit, and what it still serves.
# bats file_tags=tool:faultline-host,tier:rest,unsanitized
# inputs: faultline-certs faultline-host kv kv-redis netfault raft-node tests/fixtures/kill/cgroup.c tests/host/pool.py
# inputs: tests/host/headroom_cases.py
# shellcheck disable=SC2030,SC2031,SC2154  # host.bash sets the ports and `started`

bats_require_minimum_version 1.5.0
bats_load_library bats-support
bats_load_library bats-assert
load pool.bash

setup_file() {
	"${CC:-cc}" -shared -fPIC -D_GNU_SOURCE -o "$BATS_FILE_TMPDIR/cgroup.so" "$BATS_TEST_DIRNAME/../fixtures/kill/cgroup.c"
}

# use MIB: sets the usage beside 100 MiB of caches.  The processes keep the file open, so it changes in place.
use() { printf '%-20d\n' $((($1 + 100) << 20)) 1<>cgroup/memory.current; }

limited() { LD_PRELOAD=$BATS_FILE_TMPDIR/cgroup.so FAKE_CGROUP=$PWD/cgroup "$@"; }

fake_cgroup() {
	mkdir cgroup
	echo 0::/ >cgroup/cgroup
	echo "1 1 0:1 / $PWD/cgroup rw - cgroup2 cgroup2 rw" >cgroup/mountinfo
	echo "${limit:-$((256 << 20))}" >cgroup/memory.max
	printf '%s\n' "inactive_file $((60 << 20))" "active_file $((10 << 20))" "slab_reclaimable $((30 << 20))" >cgroup/memory.stat
	use 20
}

# start_limited [LINE...]: starts the host n1 with these settings, and with the clients alice and bob.
start_limited() {
	fake_cgroup
	make_redis_cluster n1
	add_clients bob
	printf '%s\n' "$@" >>n1/host
	limited start_redis_host n1
}

claim_of_host() { tr '\0' '\n' <"/proc/$(redis_pid n1)/environ" | grep '^FAULTLINE_MEMORY_CLAIM='; }

# redis_case FUNCTION: the host's own kv-redis does not inherit the library, so the case gets another one.
redis_case() {
	start_limited
	(
		export "$(claim_of_host)" LD_PRELOAD=$BATS_FILE_TMPDIR/cgroup.so FAKE_CGROUP=$PWD/cgroup
		exec kv-redis --isolate -t "${patience}s" -s unix:n1/run/clients --listen unix:redis
	) 2>redis.log 3>&- &
	started+=($!)
	eventually listening redis
	python3 -B "$BATS_TEST_DIRNAME/headroom_cases.py" "$1" 3>&-
}

is_low() { [ "$(on_host n1 status | jq .memory_low)" = "$1" ]; }

@test "a host without headroom refuses further connections, but serves those that are open, other clients and the operator" {
	start_limited
	start_pool
	assert_pool 70 open early alice "$redis_port" 70
	use 250
	eventually is_low true
	assert_pool 0 open late alice "$redis_port" 5
	assert_pool 64 open native alice "$clients_port" 70
	assert_pool 70 served early
	assert_pool 3 open other bob "$clients_port" 3
	kv -s unix:n1/run/control -t "${patience}s" backup saved
	grep -q 'too many connections at .*: refused one .* the host is near its memory limit; close idle connections' n1.log
	use 20
	eventually is_low false
	assert_pool 5 open late alice "$redis_port" 5
}

# bats test_tags=long
@test "connections leave the node's reserve free, and are refused before writes" {
	start_limited
	start_pool
	assert_pool 64 open early alice "$redis_port" 64
	use 188
	eventually pool_is 0 open late alice "$redis_port" 1
	on_host n1 put k v
}

# bats test_tags=long
@test "under a small limit, connections leave room for the buffers that clients always get" {
	limit=$((64 << 20)) start_limited
	start_pool
	assert_pool 64 open early alice "$redis_port" 64
	use 46
	eventually pool_is 0 open late alice "$redis_port" 1
	on_host n1 put k v
}

@test "a node refuses writes while other processes use its budget, and recovers" {
	start_limited
	on_host n1 put k v
	use 230
	eventually is_low true
	run -4 kv -s unix:n1/run/clients -t 1s put k w
	assert_equal "$(on_host n1 get k)" v
	grep -q "is low on memory: .* other processes use a part of it; close idle connections" n1.log
	use 20
	on_host n1 put k w
}

@test "without headroom, unfinished handshakes wait for each other" {
	start_limited
	start_pool
	use 250
	eventually is_low true
	pool silent half-open "$peers_port" 70
	eventually pool_is 6 closed half-open
}

# bats test_tags=long
@test "without headroom, netfault closes the connections whose input waits in the kernel" {
	start_limited
	start_pool
	assert_pool 3 open idle alice "$clients_port" 3
	assert_pool 150 open busy alice "$clients_port" 150
	node=$(processes_of n1 | awk '$2 == "raft-node" { print $1 }')
	kill -STOP "$node"
	pool stuff busy
	use 250
	eventually grep -q 'closed a connection with unread input' n1.log || { kill -CONT "$node" && false; }
	kill -CONT "$node"
	use 20
	assert_pool 3 served idle
}

@test "without headroom, a client's own kv-redis does not start" {
	start_limited 'allow alice write *'
	start_pool
	use 250
	eventually is_low true
	assert_pool 0 open first alice "$redis_port" 1
	grep -q "no room for the client's server" n1.log
	use 20
	assert_pool 1 open second alice "$redis_port" 1
}

serves_as_usual() {
	start_pool
	assert_pool 70 open all alice "$redis_port" 70
	on_host n1 put k v
}

# bats test_tags=long
@test "a host serves as usual beside a program that uses most of a large cgroup" {
	limit=$((8 << 30)) start_limited
	use 8000
	serves_as_usual
}

# bats test_tags=long
@test "a host serves as usual with a budget far above its limit" {
	start_limited 'option --memory=4G'
	serves_as_usual
}

@test "netfault without faultline-host ignores the usage of its cgroup" {
	start_limited
	# shellcheck disable=SC2016  # netfault's shell expands the variable
	run -0 limited netfault --supervise -n 'n1=echo "claim:$FAULTLINE_MEMORY_CLAIM:" >&2; cat >/dev/null' --until 1s </dev/null
	assert_output --partial claim::
}

# bats test_tags=long
@test "a host without a memory limit refuses nothing" {
	limit=max start_limited
	start_pool
	use 100000
	assert_pool 70 open all alice "$redis_port" 70
	run -1 claim_of_host
}

# runs_requests MIB COUNT
runs_requests() {
	limit=$(($1 << 20)) start_limited "http-port $http_port"
	eventually shows n1 /livez ok
	pgrep -f "^socat .*bind=$(address_of n1),.*max-children=$2,"
}

@test "under a small memory limit, the HTTP port runs 16 requests, and slow ones make way for a probe" {
	runs_requests 128 16
	python3 -B "$BATS_TEST_DIRNAME/headroom_cases.py" slow_requests "$(address_of n1)" "$http_port"
}

# bats test_tags=long
@test "a larger memory limit allows more HTTP requests" {
	runs_requests 1024 64
}

# bats test_tags=long
@test "a large memory limit allows as many HTTP requests as none" {
	runs_requests 8192 500
}

@test "without headroom, local connections wait, and the log has the cause" {
	fake_cgroup
	FAULTLINE_MEMORY_CLAIM='' LD_PRELOAD=$BATS_FILE_TMPDIR/cgroup.so FAKE_CGROUP=$PWD/cgroup \
		netfault --supervise -n 1 --listen unix:all -- raft-node --volatile </dev/null 2>n1.log 3>&- &
	started+=($!)
	kv -s unix:all -t "${patience}s" wait leader
	python3 -B "$BATS_TEST_DIRNAME/headroom_cases.py" waiting_connections
}

@test "a revocation list that would exceed the memory limit is not loaded until it fits" {
	start_limited
	on_host n1 put k v
	faultline-certs revoke bob
	{ cat cluster/clients.pem && yes '# a large file' | head -c 5M; } >n1/certs/clients.pem
	use 220
	run -2 reload n1
	assert_output --partial "no room to load 'n1/certs/clients.pem': it needs 55 MiB"
	as_client bob get k
	use 195
	reload n1
	patience=1 run ! as_client bob get k
}

# bats test_tags=long
@test "without headroom, large Redis commands get OOM and change nothing, and small ones work" {
	redis_case large_commands
}

@test "a Redis command leaves more headroom the more it holds" {
	redis_case cushion
}

@test "without headroom, kv-redis closes the connection whose buffers grow, and refuses new ones" {
	redis_case growing_buffers
	grep -q 'closing connection .* the host is near its memory limit' redis.log
}

@test "without headroom, the sockets of clients that do not read hold little output" {
	redis_case unread_sockets
}

@test "with exhausted memory, a connection in a crowd is closed when it becomes active" {
	redis_case crowds
	grep -q 'closing connections that become active, .* near its memory limit' redis.log
	grep -q 'closing connections that become active, .* near its memory limit' n1.log
}

# bats test_tags=long
@test "with exhausted memory, an unfinished TLS record in a crowd closes its connection" {
	start_limited
	python3 -B "$BATS_TEST_DIRNAME/headroom_cases.py" unfinished_records "$(address_of n1)" "$clients_port" "$redis_port"
}

@test "a host stays live and ready while it refuses local connections" {
	start_limited "http-port $http_port"
	eventually shows n1 /readyz ok
	python3 -B "$BATS_TEST_DIRNAME/headroom_cases.py" probes "$(address_of n1)" "$http_port"
	rm n1/run/clients
	shows n1 /readyz 'cannot serve'
}

# bats test_tags=long
@test "with exhausted memory, a small limit assures smaller buffers" {
	limit=$((64 << 20)) redis_case small_limit_buffers
}

@test "without headroom, SCAN cursors at long keys expire" {
	redis_case long_cursors
}

@test "without headroom, netfault closes a client whose line grows, but not an operator" {
	redis_case growing_lines
}
