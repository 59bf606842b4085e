#!/usr/bin/env bats
# The examples of the manual that need a server print what their page says.
# bats file_tags=tool:project,tier:peers
# inputs: faultline hashring kv netfault raft-node build/share/faultline/examples man/man7/faultline-examples.7
# inputs: tests/tools/man-examples

bats_require_minimum_version 1.5.0

@test "the examples of faultline-examples(7), which start memcached, print what the page says" {
	MAN_EXAMPLES_SECONDS=600 "$BATS_TEST_DIRNAME/../tools/man-examples" "$BATS_TEST_DIRNAME/../../man/man7/faultline-examples.7"
}
