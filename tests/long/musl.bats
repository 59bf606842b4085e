#!/usr/bin/env bats
# The musl build computes the same bytes as the glibc build, and passes the tools' suites.
# bats file_tags=tool:project,tier:long,unsanitized,slow
# inputs: all build/tests/fixtures
# shellcheck disable=SC2154 # tests/lib sets `top`

load ../lib/setup
load results

# shellcheck disable=SC2034 # for results.bash
builds=(glibc musl)
musl=$BATS_FILE_TMPDIR/build

# simtime comes from the static glibc build, as it would on a system with musl.
setup_file() {
	grep -qx ID=debian /etc/os-release || skip "the libraries' sources come from Debian"
	"$top/tests/tools/packages" busybox-static
	"$top/tests/long/musl/build" "$musl" all static
	env -u MAKEFLAGS -u SAN make -s -C "$top" -j "$(nproc)" BUILD="$BATS_FILE_TMPDIR/glibc" "$BATS_FILE_TMPDIR/glibc/static/bin/simtime"
	cp "$BATS_FILE_TMPDIR/glibc/static/bin/simtime" "$musl/bin"
	mkdir -p "$musl/tests"
	cp -r "${FAULTLINE_BIN:-$top/build/bin}/../tests/fixtures" "$musl/tests"
}

on() {
	case $1 in
	glibc) "${@:2}" ;;
	musl) PATH=$musl/bin:$PATH "${@:2}" ;;
	*) return 2 ;;
	esac
}

# passes VARIABLE=VALUE SUITE...
passes() {
	(cd "$top" && env CHECK_QUICK=1 "$1" bats --tap "${@:2}") >tap 3>&- || fail "$(grep -v '^ok ' tap)"
	echo "# $(grep -c '^ok ' tap) tests" >&3
}

@test "nine tools are built with musl, and their threads get a large stack" {
	local tool
	assert_equal "$(find "$musl/static/bin" -type f | wc -l)" 9
	for tool in "$musl"/static/bin/*; do
		run -0 readelf --wide --program-headers "$musl/bin/${tool##*/}"
		assert_output --partial ld-musl
		assert_line --regexp 'GNU_STACK .* 0x200000 RW '
	done
}

@test "every layout gives each key the same owner, also with weights, replicas and threads" {
	compare_layouts
	compare_weighted_layouts
	compare_hashring_options
}

@test "both protocols in lockstep under faults give the same traces, histories and data directories" {
	compare_lockstep raft-node
	compare_lockstep paxos-node
}

@test "Maelstrom's workloads give the same traces" {
	compare_workloads
}

@test "the static tools run in a root that has only busybox" {
	passes STATIC_BIN="$musl/static/bin" tests/project/static.bats
}

@test "netfault refuses TLS, because it has no OpenSSL" {
	run -2 "$musl/bin/netfault" -n n1=cat --listen-clients tls:127.0.0.1:0
	assert_output --partial 'built without OpenSSL'
}

@test "deep recursion crashes no tool" {
	passes FAULTLINE_BIN="$musl/bin" tests/base/stack.bats tests/kv-redis/kv-redis-stack.bats
}

@test "each tool passes its main suites" {
	passes FAULTLINE_BIN="$musl/bin" tests/base/manners.bats tests/hashring/hashring.bats tests/kv/kv{,-backup,-locks}.bats \
		tests/kv-redis/kv-redis-{manners,pubsub,sandbox,scripts}.bats tests/kvload/kvload.bats tests/lincheck/lincheck.bats \
		tests/netfault/{netfault{,-lost-files,-start},crash-test}.bats tests/node/node-cluster.bats tests/spacetime/spacetime.bats
}
