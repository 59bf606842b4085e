#!/usr/bin/env bats
# The example `cache` with memcached servers, and the names and sizes of all files below /usr/include as data.
# bats file_tags=tool:faultline,tier:peers
# inputs: faultline hashring build/share/faultline/examples/cache*

# shellcheck disable=SC2154      # run sets them
bats_require_minimum_version 1.5.0
bats_load_library bats-support
bats_load_library bats-assert
load ../lib/eventually.bash
load ../lib/sample.bash

setup() {
	bin=$(cd "${FAULTLINE_BIN:-$BATS_TEST_DIRNAME/../../build/bin}" && pwd)
	export PATH="$bin:$PATH" LC_ALL=C DIR=$BATS_TEST_TMPDIR/c HOME=$BATS_TEST_TMPDIR
	unset SERVERS
	cd "$BATS_TEST_TMPDIR" || return
	pids=()
	find /usr/include -type f ! -path '* *' -printf '%P\t%s\n' |
		awk -v most="$(scaled 10000000 1200)" 'NR <= most || /^(stdio|stdlib|sys\/stat)\.h\t/' >files
}

teardown() {
	faultline cache stop || true
	[ ${#pids[@]} = 0 ] || kill "${pids[@]}" || true
}

cache() {
	faultline cache "$@"
}

# The lines KEY<tab>VALUE on standard input that pylibmc does not find on these servers.
missing() {
	/usr/bin/python3 -c '
import sys
import pylibmc
client = pylibmc.Client(sys.argv[1].split(","), behaviors={"ketama_weighted": True})
lines = [line.rstrip(b"\n").split(b"\t", 1) for line in sys.stdin.buffer]
found = client.get_multi([key.decode() for key, _ in lines])
for key, value in lines:
    if found.get(key.decode()) != value:
        sys.stdout.buffer.write(key + b"\t" + value + b"\n")
' "$1"
}

# pylibmc SERVERS STATEMENT: with a `client`.
pylibmc() {
	/usr/bin/python3 -c "
import pylibmc
client = pylibmc.Client('$1'.split(','), behaviors={'ketama_weighted': True})
$2"
}

# same FILE: standard input has the same lines; of those that differ, a few are told.
same() {
	diff "$1" - >differ || fail "$(head differ)"
}

# The process that listens at a socket.
pid_of() {
	socat - "UNIX-CONNECT:$1" <<<stats | sed -n 's/^STAT pid \([0-9]*\).*/\1/p'
}

@test "pylibmc and memccat read what the script wrote, and the script what pylibmc wrote" {
	local servers key
	servers=$(cache start)
	assert_equal "$servers" "$DIR/1.sock,$DIR/2.sock,$DIR/3.sock"
	[ "$(wc -l <files)" -gt 1000 ]
	printf 'any\t\tbytes\0 \xff\r\nempty\t\n' >odd
	cat files odd | cache put
	run -0 missing "$servers" < <(cat files odd)
	assert_output ''
	while read -r key; do
		memccat --servers="$(hashring -a libmemcached -n "$servers" "$key" | cut -f 2)" "$key"
	done < <(head -n 5 files | cut -f 1) >values
	diff <(head -n 5 files | cut -f 2) values
	pylibmc "$servers" "for n in range(20): client.set('key%d' % n, 'value %d' % n)"
	run -0 cache get key{0..19}
	assert_output "$(printf 'value %d\n' {0..19})"
	run -1 --separate-stderr cache get key1 none key2
	assert_output $'value 1\nvalue 2'
	assert_regex "$stderr" "^cache: cannot get 'none' from $DIR/[123].sock\$"
}

@test "a server comes: what --diff foretold misses and is moved, and nothing else, whole as it was" {
	local old new
	old=$(cache start)
	cache put 99999999 <files
	pylibmc "$old" "
for n in range(30):
    client.set('lines%d' % n, b'VA 3 kx f0 t-1\r\n' * n + b'\n')
    client.set('object%d' % n, {'n': n}, time=3000 + n)"
	new=$(cache start 4)
	assert_equal "$new" "$old,$DIR/4.sock"
	hashring -a libmemcached --diff --lines -k 1 "$old" "$new" <files | cut -f 1,2 >foretold
	[ -s foretold ]
	missing "$new" <files | same foretold
	# Somebody writes with the new list before the keys are moved.
	head -n 1 foretold | sed 's/\t.*/\tnewer/' | cache put
	cache move "$old"
	missing "$new" <files | same <(head -n 1 foretold)
	run -0 cache get "$(head -n 1 foretold | cut -f 1)"
	assert_output newer
	pylibmc "$new" "
for n in range(30):
    assert client.get('lines%d' % n) == b'VA 3 kx f0 t-1\r\n' * n + b'\n'
    assert client.get('object%d' % n) == {'n': n}"
	# Each key is at one server, and has the time to live that it had.
	for server in ${new//,/ }; do
		socat - "UNIX-CONNECT:$server" <<<'lru_crawler metadump hash' | grep ^key=
	done >items
	assert_equal "$(wc -l <items)" $(($(wc -l <files) + 60))
	assert_equal "$(grep -c ' exp=-1 ' items)" 31
	run -0 cache move "$old"
	assert_output ''
	# And back, as the fourth is to go.
	SERVERS=$old cache move "$new"
	missing "$old" <files | same <(head -n 1 foretold)
}

# bats test_tags=long
@test "a server dies: its keys miss and no others, and it comes back under its name" {
	local servers
	SERVERS=elsewhere cache start 3>&- &
	servers=$(cache start)
	wait $!
	assert_equal "$(pgrep -fc "unix-socket=$DIR")" 3
	cache put <files
	kill -KILL "$(pid_of "$DIR/2.sock")"
	hashring -a libmemcached -n "$servers" -k 1 --only "$DIR/2.sock" <files >lost
	missing "$servers" <files | same lost
	run -1 --separate-stderr cache put <files
	assert_equal "$stderr" "cache: $DIR/2.sock does not respond"
	same <(sed 's/\t.*/\tno answer/' lost) <<<"$output"
	run -0 cache start
	assert_output "$servers"
	missing "$servers" <files | same lost
	run -0 cache put <lost
	run -0 missing "$servers" <files
	assert_output ''
}

# hot is told the truth: it looks on while these are asked for.
look_on() {
	cache hot 2 >report 3>&- &
	while kill -0 $! 2>/dev/null; do
		cache get sys/stat.h stdio.h sys/stat.h stdlib.h sys/stat.h stdio.h >/dev/null
	done
	jq -r 'select(.key) | "\(.key)\t\(.node)"' report | diff owners -
}

# bats test_tags=long
@test "hot tells what is asked for most, and whose it is" {
	local servers
	servers=$(cache start)
	cache put <files
	hashring -a libmemcached -n "$servers" sys/stat.h stdio.h stdlib.h >owners
	eventually look_on
	run -0 jq -s 'map(select(.key).count) | .[0] > .[1] and .[1] > .[2]' report
	assert_output true
}

@test "what memcached cannot take is told, and the rest is stored" {
	cache start 1 >/dev/null
	{
		printf 'a b\tx\n\tx\nalone\n%0251d\tx\n%0250d\tlong\nlarge\t' 1 2
		head -c 1100000 /dev/zero
		printf '\ngood\tyes\n'
	} >input
	run -1 --separate-stderr cache put <input
	assert_output $'large\tSERVER_ERROR object too large for cache'
	assert_equal "${#stderr_lines[@]}" 4
	assert_equal "${stderr_lines[2]}" 'cache: line 3: expected KEY<tab>VALUE, with a key of 1 to 250 bytes and no spaces'
	run -0 cache get good "$(printf %0250d 2)"
	assert_output $'yes\nlong'
	run -2 cache get 'good x'
	assert_output "cache: invalid key 'good x': it has a space or a control character"
	cache put 1 <<<$'short\tlife'
	eventually sh -c '! faultline cache get short'
}

@test "servers elsewhere have ports and weights, and none is an error" {
	local n servers
	run -2 cache get x
	assert_output "cache: no servers: run 'faultline cache start', or set SERVERS"
	run -2 env DIR='a b' faultline cache start
	assert_output --partial "has a space"
	run -2 cache get
	assert_line --regexp '^  cache get KEY'
	for n in 1 2; do
		MEMCACHED_PORT_FILENAME=port$n memcached -u "$(id -un)" -l 127.0.0.1 -p -1 3>&- &
		pids+=($!)
		eventually grep -q 'TCP INET: [0-9]' "port$n"
	done
	servers=$(sed 's/TCP INET: /127.0.0.1:/' port1),$(sed 's/TCP INET: /127.0.0.1:/' port2)
	SERVERS=$servers=3 cache put <files
	run -0 env SERVERS="$servers=3" faultline cache get stdio.h
	assert_output "$(stat -c %s /usr/include/stdio.h)"
}

@test "a missing program is named, with status 2, before anything is done" {
	local case program
	cache start 1 >/dev/null
	mkdir path
	ln -s /usr/bin/* path/
	for case in 'memcached start' 'socat start' 'flock start' 'socat put' 'awk put' 'memccat get x' 'socat move a:1' \
		'socat hot' 'socat stop' 'find stop'; do
		program=${case%% *}
		mv "path/$program" hidden
		# shellcheck disable=SC2086 # the command has arguments
		PATH=$PWD/path run -2 "$bin/faultline" cache ${case#* } <<<$'x\t1'
		assert_output "cache: cannot find '$program': install it, or add it to PATH"
		mv hidden "path/$program"
	done
	assert_equal "$(ls "$DIR")" 1.sock
}
