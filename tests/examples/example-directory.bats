#!/usr/bin/env bats
# The directory in which the examples keep their data when DIR is not set.
# bats file_tags=tool:faultline,tier:quick,sanitized-only
# inputs: build/share/faultline/examples

bats_require_minimum_version 1.5.0
bats_load_library bats-support
bats_load_library bats-assert

setup() {
	bin=$(cd "${FAULTLINE_BIN:-$BATS_TEST_DIRNAME/../../build/bin}" && pwd)
	export PATH="$bin:$PATH" LC_ALL=C
	cd "$BATS_TEST_TMPDIR" || return
	export HOME=$PWD/home
	unset DIR XDG_DATA_HOME
	mkdir -p home/faultline
}

# uses PARENT: each example sets DIR to its directory in PARENT.  The shell's trace shows the value.
uses() {
	local example
	for example in cache database filestore sql; do
		run timeout 60 bash -x "$bin/../share/faultline/examples/$example" stop
		assert_line --regexp "^\++ (DIR=|mkdir -p -- )'?$1/$example'?$"
	done
}

@test "new data goes to ~/.local/share, even if ~/faultline exists" {
	uses "$HOME/.local/share/faultline"
	rmdir home/faultline
}

@test "an absolute XDG_DATA_HOME is used, and a relative one is ignored" {
	XDG_DATA_HOME=$PWD/data uses "$PWD/data/faultline"
	XDG_DATA_HOME=relative uses "$HOME/.local/share/faultline"
	[ ! -e relative ]
}

@test "data in ~/faultline is still found" {
	mkdir home/faultline/{cache,database,filestore,sql}
	XDG_DATA_HOME=$PWD/data uses "$HOME/faultline"
	[ ! -e data ]
}

@test "cache and sql leave the user's files in DIR alone" {
	mkdir data
	echo mine | tee data/notes.sock >data/starting
	DIR=$PWD/data run "$bin/../share/faultline/examples/cache" stop
	DIR=$PWD/data run -2 "$bin/../share/faultline/examples/sql" start
	assert_equal "$(cat data/notes.sock data/starting)" $'mine\nmine'
}
