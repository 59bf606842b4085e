#!/usr/bin/env bats
# gnuplot renders the script that kvload --plot writes.
# shellcheck disable=SC2154 # run sets stderr
# bats file_tags=tool:kvload,tier:peers
# inputs: kvload netfault raft-node tests/fixtures/nodes/echo.c tests/netfault/netfault.bash

load ../netfault/netfault.bash
load kvload.bash

@test "gnuplot draws it" {
	drawn_run
	kvload --redraw --plot p --plot-trace t
	run --separate-stderr gnuplot p.gnuplot
	assert_success
	assert_equal "$stderr" ""
	run xmllint --noout --nonet p.svg
	assert_success
	run grep -c '<path' p.svg
	((output > 20))
	assert_equal "$(grep -c 'n1|n2,n3' p.svg)" 1
}
