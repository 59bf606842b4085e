# Shared by the suites of the example `filestore`. One store serves all tests of a suite.

bats_require_minimum_version 1.5.0
bats_load_library bats-support
bats_load_library bats-assert
load ../lib/eventually.bash
load ../lib/sample.bash

# Sizes are multiples of a quarter of a chunk.  A quarter overfills a pipe, and a chunk is larger than a batch.
quarter=$((280 * 1024))

setup_file() {
	PATH=$(cd "${FAULTLINE_BIN:-$BATS_TEST_DIRNAME/../../build/bin}" && pwd):$PATH
	export PATH DIR=$BATS_FILE_TMPDIR/store CHUNK=$((4 * quarter))
	cd "$BATS_FILE_TMPDIR" || return
	filestore start 3>&-
	# Three chunks, the last one short.
	tar -c /usr/bin /usr/lib /usr/share 2>/dev/null | head -c $((9 * quarter)) >big
	filestore put big
}

teardown_file() {
	filestore stop
}

setup() {
	cd "$BATS_FILE_TMPDIR" || return
	rm -f ./*.paused
}

filestore() { timeout -k 2 100 faultline filestore "$@"; }
at_store() { (cd "$DIR" && kv -s unix:net "$@"); }
chunks_of() { at_store get "file/$1" | jq -r '.[]'; }
copies() { find "$DIR"/{east,west,north}? -maxdepth 1 -name '[0-9a-f]*' -type f | wc -l; }	# whole ones
copies_are() { [ "$(copies)" = "$1" ]; }

whole() {
	run filestore scrub
	assert_success
	assert_output ''
}

sha() { sha256sum | cut -c -64; }
has_holds() { [ -n "$(at_store list held/)" ]; }
first_lease() { at_store list held/ | sed -n '1s,^held/\([^/]*\)/.*,\1,p'; }

# forget NAME...: deletes the files and their chunks.
forget() {
	local name
	for name; do
		filestore delete "$name"
	done
	filestore gc
}

# Puts an ssh into PATH that logs its options and destination to ssh.log, and runs the command locally in ./home.  If
# the command contains the text in the file ssh.delay, it only saves the command and its input for a later run.
mock_ssh() {
	mkdir -p mock home
	: >ssh.log
	: >ssh.delay
	cat >mock/ssh <<-EOF
		#!/bin/bash
		cd '$PWD' || exit 255
		echo "\${*:1:\$# - 1}" >>ssh.log
		if read -r text <ssh.delay && [[ \${!#} == *"\$text"* ]]; then
			printf '%s\n' "\${!#}" >delayed.command
			exec cat >delayed.input
		fi
		cd home && HOME=\$PWD exec sh -c "\${!#}"
	EOF
	chmod +x mock/ssh
	PATH=$PWD/mock:$PATH
}

# paused NAME PATTERN N ARGUMENT...: runs filestore, and pauses it before its Nth kv command that matches the pattern.
# The file NAME.paused appears then.  The command continues when the file NAME.resume exists.
paused() {
	local name=$PWD/$1 pattern=$2 nth=$3 script
	rm -rf "$name".{bin,calls,resume}
	mkdir "$name.bin"
	cat >"$name.bin/kv" <<-EOF
		#!/bin/bash
		if [[ \$* == $pattern ]] && echo >>'$name.calls' && [ "\$(wc -l <'$name.calls')" = $nth ]; then
			touch '$name.paused'
			until [ -e '$name.resume' ]; do sleep 0.1; done
		fi
		exec '$(command -v kv)' "\$@"
	EOF
	chmod +x "$name.bin/kv"
	# `faultline` would put the real kv first in PATH.
	script=$(dirname "$(realpath "$(command -v faultline)")")/examples/filestore
	PATH=$name.bin:$PATH timeout -k 2 100 "$script" "${@:4}"
}

# fill_lease LEASE COUNT: binds this many further keys to the lease.
fill_lease() {
	seq "$2" | sed "s|.*|[\"w\",\"held/$1/filler&\",[]]\n[\"bind\",\"held/$1/filler&\",\"$1\"]|" |
		at_store -t 1m import --operations
}
