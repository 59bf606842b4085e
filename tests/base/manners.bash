# Shared by the suites that test every tool in turn.

bats_require_minimum_version 1.5.0
bats_load_library bats-support
bats_load_library bats-assert
load ../lib/sample.bash

setup() {
	top=$BATS_TEST_DIRNAME/../..
	bin=$(cd "${FAULTLINE_BIN:-$top/build/bin}" && pwd)
	tools=$(cd "$bin" && find . -maxdepth 1 -type f -perm -u+x | sed 's|^\./||' | sort)
	[ -n "$tools" ] || fail "no tools in $bin"
	export PATH="$bin:$PATH" HOME="$BATS_TEST_TMPDIR" LC_ALL=C
	unset XDG_CONFIG_HOME XDG_DATA_HOME XDG_CACHE_HOME
}

# An option of --help or of a page as a line: `-n --nodes ARGUMENT`, what there is of these.
options_of_help() {
	"$1" --help | awk '/^  -., --/ || /^      --/ {
		sub(/^ */, "")
		sub(/  .*/, "")
		sub(/,/, "")
		sub(/ [^- ].*/, " ARGUMENT")
		print
	}' | sort
}

long_names() {
	options_of_help "$1" | grep -o -- '--[^ ]*'
}
