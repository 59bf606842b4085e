#!/usr/bin/env bats
# The examples of kv-redis that need Redis clients print what the documents show.
# bats file_tags=tool:kv-redis,tool:project,tier:peers
# inputs: kv kv-redis netfault raft-node man/man1/kv-redis.1 tests/tools/man-examples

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
