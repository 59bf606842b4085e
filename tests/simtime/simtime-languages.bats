#!/usr/bin/env bats
# simtime: programs in the languages that people write are a function of the seed.  (Go and C have simtime-go.bats.)
#
# The programs are in tests/fixtures/nodes/show: each prints time, random numbers, ids, and who of many comes first.  Those in
# tests/fixtures/nodes/chat are nodes, which tell each other of the same.
# bats file_tags=tool:simtime,tier:peers
# inputs: netfault simtime tests/fixtures/nodes/chat tests/fixtures/nodes/show

bats_require_minimum_version 1.5.0
bats_load_library bats-support
bats_load_library bats-assert

setup_file() {
	local nodes=$BATS_TEST_DIRNAME/../fixtures/nodes
	cd "$BATS_FILE_TMPDIR" || return
	# The optimizing compiler of the JVM does not pay off in so short a run.
	! command -v javac >/dev/null ||
		javac -J-XX:TieredStopAtLevel=1 -J-XX:+UseSerialGC -d "$BATS_FILE_TMPDIR" "$nodes/show/Show.java" "$nodes/chat/Chat.java"
}

setup() {
	PATH=$(cd "${FAULTLINE_BIN:-$BATS_TEST_DIRNAME/../../build/bin}" && pwd):$PATH
	nodes=$(cd "$BATS_TEST_DIRNAME/../fixtures/nodes" && pwd)
	python=$(python3 -I -c 'import sys; print(sys.executable)')
	export PYTHONDONTWRITEBYTECODE=1 LC_ALL=C
	unset NODE_EXTRA_CA_CERTS	# it makes each start of node parse all certificate authorities
	cd "$BATS_TEST_TMPDIR" || return
}

needs() {
	command -v "$1" >/dev/null || skip "$1 is missing"
}

# shows LINES COMMAND...: the same twice, with another seed something else; with as many lines, and an hour later at the end.
shows() {
	local least=$1
	shift
	simtime --seed 1 -- "$@" >one 2>err
	simtime --seed 1 -- "$@" >again 2>>err
	simtime --seed 2 -- "$@" >two 2>>err
	diff one again
	run ! cmp -s one two
	assert_equal "$(cat err)" ""
	[ "$(wc -l <one)" -ge "$least" ] || fail "$(cat one)"
}

# chats COMMAND...: two nodes under all faults.
chats() {
	netfault --virtual --twice --seed 6 --until 1500ms --nemesis all --every 500ms --heal-after 300ms --trace trace -n 2 -- "$@" \
		</dev/null 2>err || fail "$(cat err)"
	grep -q '"event":"death"' trace
	[ "$(grep -c '"heard"' trace)" -gt 20 ] || fail "$(tail trace)"
}

@test "node.js: timers, workers, the pool, http, children" {
	needs node
	shows 30 node "$nodes/show/show.js"
	grep '^killed' one
}

# bats test_tags=long
@test "ruby: threads, queues, sockets, children" {
	needs ruby
	shows 25 ruby "$nodes/show/show.rb"
	grep '^late' one
}

@test "python: threads, asyncio, processes of both kinds, signals" {
	shows 25 "$python" "$nodes/show/show.py"
	grep '^late' one
}

@test "java: pools, sockets, children" {
	needs javac
	shows 15 java -cp "$BATS_FILE_TMPDIR" Show
	grep '^.killed' one
}

@test "bash: jobs, pipelines, traps, timeouts" {
	shows 20 bash "$nodes/show/show.sh"
	grep '^end' one
}

# bats test_tags=long
@test "a cluster in node.js under all faults" {
	needs node
	chats node "$nodes/chat/chat.js"
}

# bats test_tags=long
@test "a cluster in ruby under all faults" {
	needs ruby
	chats ruby "$nodes/chat/chat.rb"
}

@test "a cluster in python with threads under all faults" {
	chats "$python" "$nodes/chat/chat.py"
}

# bats test_tags=long
@test "a cluster in java under all faults" {
	needs javac
	chats java -cp "$BATS_FILE_TMPDIR" Chat
}
