# shellcheck shell=bash
# A small project with suites of its own, for the tests of tests/tools/check. Its suites append their names to the file $log.
# shellcheck disable=SC2034,SC2154 # the suites use `passes`; ../lib/setup sets `top`

load ../lib/setup

setup() {
	common_setup
	[[ ,$(findmnt -no OPTIONS -T .), != *,noatime,* ]] || skip 'the cache and the traps need access times'
	log=$PWD/log passes=$PWD/cache/faultline/passes
	export XDG_CACHE_HOME=$PWD/cache
	mkdir -p project/{build/{bin,tests/base/unit},tests/{base/unit,fixtures,kv,lib,tools}}
	cd project || return
	cp -r "$top"/tests/tools/{check,suites,runner,bats} tests/tools/
	touch "$log"
}

# script FILE COMMAND...
script() {
	mkdir -p "${1%/*}"
	printf '%s\n' '#!/bin/bash' "${@:2}" >"$1"
	chmod +x "$1"
}

# unit NAME SCRIPT [INPUTS]: creates a unit of the tier `rest`, whose program is a script.
unit() {
	printf '/* %s */\n' tags=tool:base,tier:rest "inputs: ${3:-}" "$1" >"tests/base/unit/$1.c"
	script "build/tests/base/unit/$1" "echo $1 >>'$log'" "$2"
}

# passing_unit NAME [INPUTS [COMMAND]]: creates a unit that runs the command, ignores its status, and passes.
passing_unit() {
	unit "$1" "${3:-:}; echo 1..1; echo 'ok 1 - $1'" "${2:-}"
}

# suite PATH TAGS [INPUTS [TEST]]: creates the bats suite tests/PATH.bats with one test.
suite() {
	mkdir -p "tests/${1%/*}"
	printf '%s\n' "# bats file_tags=$2" "# inputs: ${3:-}" "@test '$1' {" "echo $1 >>'$log'" "${4:-}" '}' >"tests/$1.bats"
}

# runner [VARIABLE=VALUE...] TIERS: runs all units and suites, without the variables of the run that contains this test.
runner() {
	local units
	mapfile -t units < <(find tests -path '*/unit/*.c' | sed 's|^tests/||; s/\.c$//' | sort)
	env -u BATS_LIB_PATH -u SAN -u TOOL -u V -u CACHE -u STRESS -u ONLY BUILD=build CHECK_JOBS=2 PATH="${PATH//"$BATS_LIBEXEC:"/}" "${@:1:$#-1}" \
		tests/tools/check "${@: -1}" "${units[@]}"
}

# check [VARIABLE=VALUE...]: runs the tier `rest` with an empty log.
check() {
	: >"$log"
	run runner "$@" rest
}

# assert_ran NAME...: exactly these suites ran in the last check, each as often as it is named.
assert_ran() {
	assert_equal "$(sort "$log" | paste -sd ' ')" "$*"
}
