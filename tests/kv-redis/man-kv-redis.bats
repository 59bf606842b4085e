#!/usr/bin/env bats
# The examples of kv-redis that need Redis clients print what the documents show.
# bats file_tags=tool:kv-redis,tool:project,tier:peers
# inputs: README.md kv kv-redis netfault raft-node man/man1/kv-redis.1 tests/tools/man-examples

bats_require_minimum_version 1.5.0
bats_load_library bats-support
bats_load_library bats-assert

setup() {
	top=$BATS_TEST_DIRNAME/../..
	export MAN_EXAMPLES_SECONDS=600
	cd "$BATS_TEST_TMPDIR" || return
}

@test "the examples of kv-redis(1) work with redis-cli and redis-py" {
	# Only Debian's Python has Debian's modules.
	sed 's|^app\$ python3|$ /usr/bin/python3|; s/^app\$ /$ /' "$top/man/man1/kv-redis.1" >page
	grep -q '^\$ redis\\-cli' page
	"$top/tests/tools/man-examples" page
}

@test "the README's example of kv-redis prints the numbers in its comments" {
	grep -A2 '^    kv-redis ' "$top/README.md" >example
	# The functions allow for a slow machine, and for the time that a reader takes between two commands.
	cat >page <<-'END'
		.Bd -literal
		$ netfault -n 3 --listen unix:net -- raft-node --data {id} 2>log &
		$ export FAULTLINE_SERVER=unix:net
		$ kv() { command kv -t 60s "$@"; }
		$ kv-redis() { exec kv-redis -t 60s "$@" 2>>log; }
		$ redis-cli() { socat -u /dev/null "UNIX-CONNECT:$2,retry=600,interval=0.1" && command redis-cli "$@"; }
		$ kv wait leader >/dev/null
	END
	sed -E 's/^ +/$ /; s/ +# prints ([0-9]+).*/\n\1/' example >>page
	run -0 "$top/tests/tools/man-examples" page
	assert_output 'page: 9 examples'
}
