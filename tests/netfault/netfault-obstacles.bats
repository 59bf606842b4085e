#!/usr/bin/env bats
# A full disk, an inherited limit or a failure of simtime is status 4 with its cause, and never a failing seed.
# shellcheck disable=SC2016,SC2154
# bats file_tags=tool:netfault,tool:simtime,tier:rest,sanitized-long
# inputs: netfault raft-node simtime spacetime tests/fixtures/nodes/echo.c tests/fixtures/seccomp/refuse.py

load netfault

setup() {
	bin=$(cd "${FAULTLINE_BIN:-$BATS_TEST_DIRNAME/../../build/bin}" && pwd)
	export PATH="$bin:$PATH" LC_ALL=C
	cd "$BATS_TEST_TMPDIR" || return
	writer='n1=head -c 3000000 /dev/zero >file && exec sleep 99'
	node=(-n 1 -- raft-node --volatile --quiet)
}

# limited OPTIONS ARGUMENT...: runs netfault under `ulimit OPTIONS`.
limited() {
	bash -c "ulimit $1"' && exec netfault "$@"' bash "${@:2}" </dev/null
}

need_mounts() {
	mkdir small
	unshare -rm mount -t tmpfs none small || skip "no file system can be mounted here"
}

# on_disk DIRECTORY SIZE COMMAND...: runs the command with a private file system on the directory.
on_disk() {
	unshare -rm sh -c 'mount -t tmpfs -o "size=$2" none "$1" && shift 2 && exec "$@"' sh "$@" </dev/null
}

# blames CAUSE COMMAND...: a single run and a search both end with status 4 and name the cause.
blames() {
	local command=("${@:2}") option
	for option in --seed=1 --seeds=1-2; do
		run -4 "${command[@]/#--SEED/$option}"
		assert_output --partial "$1"
		refute_output --partial " fails"
	done
	assert_line --partial "netfault: seed 1: "
}

@test "a full scratch directory is named, whether a host, the trace or a workload fills it" {
	need_mounts
	local small=(on_disk small 64k env "TMPDIR=$PWD/small" netfault --SEED --keep=kept)
	cause="the disk of '$(realpath small)' has run out of space: set TMPDIR"
	blames "$cause" "${small[@]}" --hosts --until 9s -n "$writer"
	blames "$cause" "${small[@]}" --hosts --until 9s -n 'n1=head -c 99999 /dev/zero >file 2>&-'
	blames "$cause" "${small[@]}" --lockstep --judge true --until 60s -n 3 -- raft-node --volatile
	blames "$cause" "${small[@]}" --lockstep --workload lin-kv:time=9s "${node[@]}"
}

@test "a node that cannot preallocate on a small disk is not blamed" {
	need_mounts
	blames "has run out of space" on_disk small 8m env "TMPDIR=$PWD/small" \
		netfault --SEED --lockstep --scratch --until 9s -n 'n1=fallocate -l 100M file'
}

@test "a small /dev/shm is not used" {
	need_mounts
	(($(df --output=avail /tmp | tail -n 1) > 100000)) || skip "/tmp is small too"
	[[ $PWD$bin != */dev/shm/* ]] || skip "the test itself is in /dev/shm"
	run -0 on_disk /dev/shm 1m env -u TMPDIR netfault --lockstep --seed 1 --until 1s --judge pwd "${node[@]}"
	assert_line --regexp "^$(realpath /tmp)/netfault\\."
}

@test "a full --keep directory is status 4, and does not hide a failing seed" {
	need_mounts
	local run=(on_disk small 64k netfault --hosts --until 1s --keep small/kept -n "$writer")
	run -4 "${run[@]}" --seed 1
	assert_line --regexp "^netfault: cannot keep the run in 'small/kept': .*No space left on device"
	run -4 "${run[@]}" --seeds 1 --shrink 0s --judge 'echo wrong sum; false'
	assert_line --regexp "^netfault: the report is incomplete: .*No space left on device"
	assert_line "seed 1 fails: wrong sum; the judge ended with status 1"
}

@test "ulimit -f is named for a host, a judge, simtime's journal and a workload's node" {
	local cause="the run has reached the inherited limit on file size (ulimit -f 1000)"
	blames "$cause" limited '-f 1000' --SEED --hosts --until 9s -n "$writer"
	blames "$cause" limited '-f 1000' --SEED --lockstep --until 1s --judge 'head -c 3000000 /dev/zero >f' "${node[@]}"
	blames "$cause" limited '-f 1000' --SEED --hosts --until 9s --lose-unsynced -n "$writer"
	blames "$cause" limited '-f 1000' --SEED --virtual --workload echo -n 1 -- sh -c "${writer#n1=}"
	run -4 limited '-f 1000' --workload echo -n 1 -- sh -c "${writer#n1=}"
	assert_line "echo: no verdict"
	assert_output --partial "$cause"
}

@test "ulimit -v is named for a host and for a judge" {
	limited '-v 500000' --version || skip "a sanitizer needs more address space"
	local cause="the run has reached the inherited limit on memory (ulimit -v 500000)"
	local hungry='dd bs=1G count=1 if=/dev/null'
	blames "$cause" limited '-v 500000' --SEED --hosts --until 9s -n "n1=$hungry"
	blames "$cause" limited '-v 500000' --SEED --lockstep --until 1s --judge "$hungry" "${node[@]}"
	blames "has probably reached" limited '-v 500000' --SEED --hosts --until 9s -n 'n1=kill -ABRT $$'
	run -1 limited '-v 500000' --hosts --seeds 1 --shrink 0s --until 9s -n 'n1=sleep 1; kill -ABRT $$'
	assert_line --regexp "^  hint +the programs have inherited these limits: ulimit -v 500000"
}

@test "a crash without a message is blamed on ulimit -v if the program has grown close to it" {
	limited '-v 150000' --version || skip "a sanitizer needs more address space"
	blames "has probably reached the inherited limit on memory" limited '-v 150000' --SEED --hosts --until 9s \
		-n 'n1=sleep 1; dd bs=80M count=1 if=/dev/zero of=/dev/null; kill -SEGV $$'
}

@test "an ordinary crash or log line under a generous ulimit -v is a failing seed" {
	limited '-v 4000000' --version || skip "a sanitizer needs more address space"
	local search=(limited '-v 4000000' --hosts --seeds 1 --shrink 0s --until 1s --judge false) command
	for command in 'kill -SEGV $$' 'kill -ABRT $$' 'echo failed to reserve seat 3; exit 1' \
		'echo cannot allocate a port, ENOMEM is unlikely; exec sleep 99'; do
		run -1 "${search[@]}" -n "n1=$command"
		assert_line --partial "seed 1 fails"
	done
	run -4 "${search[@]}" -n 'n1=echo failed to allocate 5 GB; exit 1'
}

@test "ulimit -n is named for netfault and for a host" {
	blames "Too many open files" limited '-n 64' --SEED --hosts --until 9s -n 'n1=sleep 99'
	blames "limit on open files (ulimit -n 300)" limited '-n 300' --SEED --hosts --until 9s \
		-n "n1=exec bash -ec 'for i in {1..400}; do exec {fd}</dev/null; done'"
}

@test "a failure that only sounds like a limit is still a failing seed" {
	[[ $(ulimit -Hf)$(ulimit -Hv)$(ulimit -Hd) == unlimitedunlimitedunlimited ]] || skip "this shell has limits"
	run -1 netfault --hosts --seeds 1 --shrink 0s --until 9s \
		-n 'n1=echo "simtime: out of memory, File too large"; exit 4' </dev/null
	assert_line --index 0 --partial "seed 1 fails: n1: simtime: out of memory"
	run -1 limited '-f 100000' --hosts --seeds 1 --shrink 0s --until 9s -n 'n1=exit 3'
}

@test "a missing simtime is named, and the node's program is not blamed" {
	local mode
	mkdir tools
	cp "$bin/netfault" tools
	for mode in --virtual --hosts; do
		run -2 tools/netfault "$mode" --seed 1 --until 1s -n 1 -- cat </dev/null
		assert_line --partial "this run needs simtime, but '$(pwd -P)/tools/simtime' is missing: build it with 'make simtime'"
	done
}

@test "a simtime that cannot start is not the node's failure, and is not restarted" {
	mkdir tools
	cp "$bin/netfault" tools
	printf '#!/bin/sh\necho "libc is missing" >&2; exit 127\n' >tools/simtime
	chmod +x tools/simtime
	blames "simtime has failed for node 'n1': libc is missing" \
		tools/netfault --SEED --virtual --restart --until 9s -n 1 -- cat </dev/null
}

@test "a kernel that refuses seccomp filters is not the node's failure" {
	local refusing=(/usr/bin/python3 -S "$BATS_TEST_DIRNAME/../fixtures/seccomp/refuse.py")
	"${refusing[@]}" true || skip "no filter can be installed here"
	for mode in --hosts --virtual; do
		blames "cannot filter system calls" "${refusing[@]}" netfault --SEED "$mode" --until 9s -n 1 -- cat </dev/null
	done
}

@test "a system error while shrinking stops the shrinking, and is named beside the failure" {
	run -4 netfault --lockstep --seeds 1 --until 1s "${node[@]:0:2}" \
		--judge "mkdir '$PWD/once' || rmdir '$PWD/once/twice' || { mkdir '$PWD/once/twice'; kill -KILL \$\$; }; false" \
		"${node[@]:2}" </dev/null
	assert_line --partial "netfault: cannot finish shrinking: the judge was killed by signal 9"
	assert_line --regexp "^seed 1 fails: .*the judge ended with status 1"
	assert_line "  not shrunk: a system error has stopped it"
}

@test "a search passes on status 3 for input that is not valid" {
	run -3 netfault --lockstep --seeds 1-2 "${node[@]}" <<<'{"src":"c","dest":"n1","at":"soon","body":{"type":"x"}}'
	refute_output --partial " fails"
}
