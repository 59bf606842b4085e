#!/usr/bin/env bats
# hashring refuses options that cannot work together.
# bats file_tags=tool:hashring,tier:quick

bats_require_minimum_version 1.5.0
bats_load_library bats-support
bats_load_library bats-assert

setup() {
	bin=$(cd "${FAULTLINE_BIN:-$BATS_TEST_DIRNAME/../../build/bin}" && pwd)
	export PATH="$bin:$PATH" LC_ALL=C
	cd "$BATS_TEST_TMPDIR" || return
}

# refused MESSAGE TOOL ARGUMENT...
refused() {
	run -2 "${@:2}"
	assert_output "$2: $1"$'\n'"Try '$2 --help'."
}

@test "hashring refuses --summary with --draw" {
	refused "--summary and --draw exclude each other" hashring --diff a,b a,b,c --draw --summary </dev/null
}

@test "hashring refuses to draw replicas" {
	local message="--draw shows first owners only: it does not go with --replicas or --replication"

	refused "$message" hashring -n a,b,c --draw -r 2
	refused "$message" hashring -n a,b,c --draw -a cassandra --replication 2
	run -0 hashring -n a,b,c --draw -r 1
	assert_output "$(hashring -n a,b,c --draw)"
}

@test "hashring refuses --points when another option selects a layout without points" {
	hashring -n a,b -a jump --state state --update
	refused "--points is for ring" hashring --state state --points 16 key
	refused "--points is for ring, and --bound uses hrw unless -a is given" \
		hashring -n a,b --bound 2 --points 16 key
	run -0 hashring -n a,b -a ring --bound 2 --points 16 key
	assert_output "$(hashring -n a,b --points 16 key)"
}

@test "hashring refuses to read both the secret and the keys from standard input" {
	local message="--key-file -: standard input has the secret, so the keys must be operands"

	echo 0123456789abcdef >secret
	refused "$message" hashring -n a,b --key-file - <secret
	refused "$message" hashring --diff a,b a,b,c --key-file - <secret
	run -0 hashring -n a,b --key-file - --stats <secret
	run -0 hashring -n a,b --key-file - k1 k2 k3 <secret
	assert_output "$(hashring -n a,b --key-file secret k1 k2 k3)"
}
