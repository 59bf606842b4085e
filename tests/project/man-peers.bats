#!/usr/bin/env bats
# The examples of the manual that need a server print what their page says.
# bats file_tags=tool:project,tier:peers
# inputs: faultline hashring kv netfault raft-node build/share/faultline/examples
# inputs: man/man7/faultline-cache.7 man/man7/faultline-database.7 man/man7/faultline-filestore.7 man/man7/faultline-sql.7
# inputs: tests/tools/man-examples

bats_require_minimum_version 1.5.0

run_page() {
	MAN_EXAMPLES_SECONDS=600 "$BATS_TEST_DIRNAME/../tools/man-examples" "$BATS_TEST_DIRNAME/../../man/man7/faultline-$1.7"
}

@test "the examples of faultline-cache(7) print what the page says" {
	run_page cache
}

@test "the examples of faultline-database(7) print what the page says" {
	run_page database
}

@test "the examples of faultline-filestore(7) print what the page says" {
	run_page filestore
}

@test "the examples of faultline-sql(7) print what the page says" {
	run_page sql
}
