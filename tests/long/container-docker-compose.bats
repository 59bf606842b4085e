#!/usr/bin/env bats
# The tests of container-compose.bats with Docker Compose, and with a user id that the image does not know.
# bats file_tags=tool:faultline-host,tier:long,unsanitized
# inputs: all

@test "the compose file passes its tests with Docker Compose and another user id" {
	run env COMPOSER=docker-compose FAULTLINE_USER=4242 "$BATS_ROOT/bin/bats" --tap "$BATS_TEST_DIRNAME/container-compose.bats" 3>&-
	echo "$output"
	[ "$status" = 0 ]
	[[ $output != *'# skip '* ]] || skip "${output##*# skip }"
}
