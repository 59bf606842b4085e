#!/usr/bin/env bats
# The recipes hosts-redis and hosts-sentinel, and the guide to real servers.  RUNS (2) runs of one seed are compared.
# bats file_tags=tool:netfault,tool:simtime,tier:peers
# inputs: README.md faultline kvload lincheck netfault simtime spacetime build/share/faultline/examples/hosts-postgres
# inputs: build/share/faultline/examples/hosts-postgres-txn build/share/faultline/examples/hosts-redis
# inputs: build/share/faultline/examples/hosts-sentinel cmd/faultline/examples man/guide tests/project/guide.bash
# inputs: tests/tools/man-examples

bats_require_minimum_version 1.5.0
bats_load_library bats-support
bats_load_library bats-assert
load ../project/guide

setup() {
	top=$(cd "$BATS_TEST_DIRNAME/../.." && pwd)
	FAULTLINE_BIN=$(cd "${FAULTLINE_BIN:-$top/build/bin}" && pwd)
	PATH=$FAULTLINE_BIN:$PATH
	cd "$BATS_TEST_TMPDIR" || return
}

# loses_only_if_unsafe COMMAND...: one of the default seeds loses a write, and the safe setting passes that seed.
loses_only_if_unsafe() {
	run -1 "$@" unsafe --shrink 0s --jobs 1
	[[ $output =~ seed\ ([0-9]+)\ fails:\ lincheck:\ lost\ write ]] || fail "$output"
	local seed=${BASH_REMATCH[1]}
	xmllint --noout "seed-$seed"/{why,picture}.svg
	run -0 "$@" safe --seeds "$seed"
	assert_line '1 seed, none fails'
	refute_output --partial warning
}

# repeats RECIPE FAULT: the safe setting passes a run with that fault, and all runs have the same trace.
repeats() {
	local n
	for ((n = 1; n <= ${RUNS:-2}; n++)); do
		run -0 faultline "$1" safe --seed 1 --trace "$PWD/trace$n"
		cmp trace1 "trace$n"
	done
	grep -q "\"$2\"" trace1
	grep -q sadd trace1
}

@test "hosts-redis, copied to a path with a space and a quote: everysec loses a write, and always does not" {
	mkdir "it's mine"
	cp "$top/cmd/faultline/examples/hosts-redis" "it's mine/recipe"
	loses_only_if_unsafe "./it's mine/recipe"
}

# bats test_tags=long
@test "a recipe is strict, unless the options change more than the search" {
	run -0 faultline hosts-redis safe --seed 1 --keep strict
	head -n 1 strict/trace | grep -e --strict
	run -0 faultline hosts-redis safe --seed 1 --cal 0s
	assert_line --partial 'the nemesis started no fault'
}

# bats test_tags=long
@test "hosts-sentinel: asynchronous replication loses a write, and WAIT for both replicas does not" {
	loses_only_if_unsafe faultline hosts-sentinel
	grep -q +switch-master seed-*/log
}

# bats test_tags=long
@test "hosts-redis: runs of one seed have identical traces" {
	repeats hosts-redis crash
}

# bats test_tags=long
@test "hosts-sentinel: runs of one seed have identical traces" {
	repeats hosts-sentinel partition
}

@test "a recipe reports a missing program or a wrong setting in one line" {
	mkdir bin
	ln -s "$FAULTLINE_BIN/netfault" bin
	for recipe in hosts-redis hosts-sentinel; do
		run -2 env PATH="$PWD/bin" "$top/cmd/faultline/examples/$recipe" safe
		assert_output "$recipe: cannot find 'redis-server': install redis-server, or add it to PATH"
		run -2 faultline "$recipe" save
		assert_output "usage: $recipe safe|unsafe [NETFAULT-OPTION...]"
	done
}

# The guide's diagrams show one seed of one version, so they are not compared.
# bats test_tags=long
@test "every command of the guide to real servers prints what the guide shows" {
	sed 's/^!\[.*//' "$top/man/guide/real-servers.md" >guide.md
	run -0 follow "$PWD/guide.md"
	assert_output "guide.md.page: $(($(grep -c '^\$ ' guide.md) + 1)) examples"
	xmllint --noout "$top"/man/guide/real-servers-*.svg
}

@test "the guide lists every recipe, and the README names only recipes that exist" {
	for recipe in "$top"/cmd/faultline/examples/hosts-*; do
		grep -q "^| \`${recipe##*/}\` " "$top/man/guide/real-servers.md"
	done
	names=$(grep -oE 'faultline hosts-[a-z]+' "$top/README.md")
	while read -r _ recipe; do
		[ -x "$top/cmd/faultline/examples/$recipe" ]
	done <<<"$names"
}

# bats test_tags=long
@test "the README's output of hosts-redis is the real one, apart from its numbers" {
	without_numbers() { sed -E 's/[0-9]+([.,] ?[0-9]+)*/N/g; s/ (faults?|runs?|writes? (is|are))\b//g'; }
	sed -n '/^\$ faultline hosts-redis/,/^```/p' "$top/README.md" >example
	run -1 sh -c "$(sed -n 's/^\$ //p' example) --shrink 1h"
	output=$(without_numbers <<<"$output")
	while IFS= read -r line; do
		assert_output --partial "${line% ...}"
	done < <(sed '1d; $d' example | without_numbers)
}
