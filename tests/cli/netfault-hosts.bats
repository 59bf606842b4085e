#!/usr/bin/env bats
# netfault --hosts: the mode, its options, the kill fault, and what a failing seed leaves.
# shellcheck disable=SC2016,SC2154

load netfault

setup() {
	bin=$(cd "${FAULTLINE_BIN:-$BATS_TEST_DIRNAME/../../build/bin}" && pwd)
	export PATH="$bin:$PATH" LC_ALL=C
	cd "$BATS_TEST_TMPDIR" || return
}

hosts() {
	timeout 300 netfault --hosts --seed 1 "$@"
}

# Removes the notice of a system that forbids namespaces.
messages() {
	grep -v -i 'namespace' <<<"$stderr" || true
}

# ---- the mode ----

@test "hosts get no init, and an open stdin does not delay the run" {
	mkfifo open
	run -0 --separate-stderr hosts -n 2 --client 'c1=sleep 1' --look-cost 20us --trace t -- sleep 9 0<>open
	assert_equal "$(messages)" ""
	assert_equal "$(jq -r '.event // empty' t | xargs)" "start start end"
	run -0 timeout 300 netfault --hosts -n 1 --client c1=true --seeds 1-2 -- sleep 9 0<>open
}

@test "options for JSON nodes or real time are refused with --hosts" {
	for option in '--members n1' '--drain 1s' '--requests 1' '--fault-chain 2' --maelstrom '--service lin-kv' \
		'--workload echo' '--listen unix:x' '--peer p=unix:x' '--tcp 0=unix:x' --supervise; do
		# shellcheck disable=SC2086
		run -2 hosts -n 1 --client c1=true --nemesis crash $option -- true
		assert_line --index 0 --regexp "^netfault: (--hosts and ${option%% *}|${option%% *} and --hosts) do not go"
	done
	run -2 hosts
	assert_line --partial "--hosts needs nodes"
	run -2 netfault --hosts -n 1 --seeds 1-2 -- true
	assert_line --partial "needs --client or --until"
}

@test "--disk needs --lose-unsynced and a known model" {
	run -2 hosts -n 1 --disk ext4 -- true
	assert_line "netfault: --disk needs --lose-unsynced"
	run -2 hosts -n 1 --lose-unsynced --disk ext3 -- true
	assert_line --partial "did you mean 'ext4'?"
}

@test "an invalid host name, an unknown host and a missing program each get one line" {
	for name in a:b localhost 10.0.0.1 .a; do
		run -2 hosts -n "$name=true"
		assert_output --regexp "^netfault: '$name' cannot be a host name[^"$'\n'"]*$"
	done
	run -2 hosts -n db=true --client DB=true
	assert_output "netfault: the host names 'db' and 'DB' differ only in case"
	echo '{"at":"1s","type":"partition","groups":[["n1","c1"],["n9"]]}' >plan
	run -2 --separate-stderr hosts -n 2 --client c1=true --plan plan -- true
	assert_equal "$(messages)" "netfault: plan:1: there is no node 'n9'"
	run -2 --separate-stderr hosts -n 2 -- no-such-server
	assert_equal "$(messages)" "netfault: cannot start node 'n1': 'no-such-server': No such file or directory"
}

@test "a node that exits by itself fails the run, after its last log lines" {
	run -1 --separate-stderr hosts -n 'n1=sleep 1; echo disk full; exit 3' --client 'c1=sleep 2'
	assert_equal "$(messages)" "n1: disk full
netfault: node 'n1' ended with status 3"
}

@test "a client that has not finished at --until fails the run, even if the judge passes" {
	run -1 --separate-stderr hosts -n 1 --client 'c1=sleep 5' --until 2s --judge 'echo judged' -- sleep 9
	assert_equal "$(messages)" "netfault: client 'c1' has not finished at --until 2s
judged"
	run -0 hosts -n 1 --client 'c1=sleep 1' --until 2s -- sleep 9
}

@test "--nemesis all includes kill only with --hosts" {
	hosts -n 1 --nemesis all --every 100ms --until 5s --trace with -- sleep 9
	netfault --virtual --seed 1 -n 1 --nemesis all --every 100ms --until 5s --trace without -- sleep 9 </dev/null
	grep -q '"type":"kill"' with
	grep -q '"type":"crash"' without
	run ! grep -q '"type":"kill"' without
}
