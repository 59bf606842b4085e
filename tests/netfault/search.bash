# shellcheck shell=bash
# search.bash: the setup of the suites that run shell scripts as hosts.

bats_require_minimum_version 1.5.0
bats_load_library bats-support
bats_load_library bats-assert
load ../lib/sample.bash

setup() {
	PATH=$(cd "${FAULTLINE_BIN:-$BATS_TEST_DIRNAME/../../build/bin}" && pwd):$PATH
	export LC_ALL=C
	cd "$BATS_TEST_TMPDIR" || return
}

# script NAME LINE...: writes a shell script.
script() {
	printf '%s\n' '#!/bin/sh' "${@:2}" >"$1"
	chmod +x "$1"
}

# row LABEL: prints the text of that row of the file `report`.
row() {
	sed -n "s/^  $1  *//p" report
}

# failing_search OPTION...: writes the file `report`.
failing_search() {
	run -1 --separate-stderr netfault --shrink 1h "$@" </dev/null
	# shellcheck disable=SC2154 # bats sets output
	echo "$output" | tee report
}
