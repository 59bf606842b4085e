#!/usr/bin/env bats
# netfault --hosts: disks that return errors, are full or are slow, and the data that a failed flush loses.
# shellcheck disable=SC2016,SC2154
# bats file_tags=tool:netfault,tool:simtime,tier:rest,sanitized-long
# inputs: kvload lincheck netfault simtime spacetime tests/fixtures/disk-faults/store.py tests/fixtures/nodes/echo.c
# inputs: tests/simtime/linux

load netfault
load disk

# disk FIELDS: plans a fault from 1 s to 2 s.
disk() {
	echo "{\"at\":\"1s\",\"type\":\"disk\",\"node\":\"n1\",$1,\"for\":\"1s\"}" >plan
}

# search MODE OPTION...: tests the planted store.
search() {
	local store="/usr/bin/python3 -IS $BATS_TEST_DIRNAME/../fixtures/disk-faults/store.py"
	timeout 600 netfault --hosts --nemesis disk,crash-all --every 500ms --calm 2500ms --until 30s --jobs 1 "${@:2}" \
		--client "c1=kvload --exec '$store adapter' --stay --mix add --keys 1 --rate 20 --time 3s --history history" \
		--judge 'lincheck --model set history' -n "n1=$store $1"
}

# ---- errors and delays ----

@test "EIO fails every kind of write and flush while it lasts, and changes no byte" {
	disk '"error":"EIO"'
	node <<-'EOF'
		f, source, synced = create("f"), create("source"), create("synced", os.O_DSYNC)
		os.write(f, b"old"); os.write(source, b"new"); os.sync(); mapped = mmap.mmap(source, 3); pipe = os.pipe()
		os.write(pipe[1], b"abcdef")
		calls = [(os.write, f, b"x"), (os.pwrite, f, b"x", 0), (os.writev, f, [b"x"]), (os.pwritev, f, [b"x"], 0),
		         (os.sendfile, f, source, 0, 3), (os.copy_file_range, source, f, 3, 0), (os.splice, pipe[0], f, 3),
		         (os.posix_fallocate, f, 0, 9999), (os.write, synced, b"x"),
		         (os.fsync, f), (os.fdatasync, f), (os.fsync, os.open(".", 0)), (mapped.flush,)]
		at(1.2)
		for call in calls: show(*call)
		say(open("f").read())
		at(2.2)
		for call in calls: show(*call)
	EOF
	assert_equal "$(results 1)" "$(printf 'EIO %.0s' {1..13})old$(printf ' ok%.0s' {1..13})"
}

@test "the writes and flushes of Linux AIO fail too, and lose their data" {
	disk '"error":"EIO"'
	crash_at 3s
	aio_node <<-'EOF'
		if restarted: say(os.read(f, 9).hex()); at(99)
		aio.perform(context, aio.write(f, b"x")); at(1.2)
		say(aio.perform(context, aio.write(f, b"y")), aio.perform(context, aio.iocb(aio.FSYNC, f))); at(2.2)
		say(aio.perform(context, aio.iocb(aio.FSYNC, f)))
	EOF
	assert_equal "$(results 1)" "-5 -5 0 00"
}

@test "a disk fault spares reads, pipes, files in memory and the other hosts" {
	disk '"error":"EIO"'
	node <<-'EOF'
		at(1.2)
		shared = f"/dev/shm/faultline-{os.urandom(8).hex()}"
		for f in create(shared), os.memfd_create("m"): show(os.write, f, b"x"); show(os.fsync, f)
		os.unlink(shared)
		show(os.write, os.pipe()[1], b"x"); show(os.read, os.open(sys.argv[0], 0), 1); show(os.write, create("f"), b"")
	EOF
	assert_equal "$(results 1 --client 'c1=sleep 1.5; echo >other && sync other')" "ok ok ok ok ok ok ok"
}

@test "ENOSPC fails what needs space, allows overwrites and preallocated blocks, and shows in statfs" {
	disk '"error":"ENOSPC"'
	node <<-'EOF'
		f, sparse, allocated = create("f"), create("sparse"), create("allocated")
		os.write(f, b"old"); os.ftruncate(sparse, 99999); os.posix_fallocate(allocated, 0, 99999)
		at(1.2)
		show(os.write, f, b"x"); show(os.write, sparse, b"x"); show(os.write, create("new"), b"x")
		show(os.posix_fallocate, f, 0, 9999); say(os.statvfs(".").f_bavail)
		show(os.pwrite, f, b"new", 0); show(os.write, allocated, b"x"); show(os.fsync, f); show(os.unlink, "sparse")
		at(2.2)
		show(os.write, f, b"x"); say(os.statvfs(".").f_bavail > 0)
	EOF
	assert_equal "$(results 1)" "ENOSPC ENOSPC ENOSPC ENOSPC 0 ok ok ok ok ok True"
}

@test "a delay slows flushes, but not buffered writes" {
	disk '"delay":"300ms"'
	node <<-'EOF'
		f, synced = create("f"), create("synced", os.O_DSYNC)
		def tenths(call, *arguments):
		    start = time.monotonic(); call(*arguments); say(round((time.monotonic() - start) * 10))
		at(1.1); tenths(os.write, f, b"x"); tenths(os.fsync, f); tenths(os.write, synced, b"x")
		at(2.5); tenths(os.fsync, f)
	EOF
	assert_equal "$(results 1)" "0 3 3 0"
}

@test "a delayed flush completes when the fault ends, also with Linux AIO" {
	disk '"delay":"30s"'
	node <<<'at(1.5); os.fsync(create("f")); say(round(time.monotonic() - 1000, 1))'
	assert_equal "$(results 1)" 2.0
	aio_node <<<'at(1.5); aio.perform(context, aio.iocb(aio.FSYNC, f)); say(round(time.monotonic() - 1000, 1))'
	assert_equal "$(results 1)" 2.0
}

@test "files in memory are neither full nor slow" {
	disk '"error":"ENOSPC","delay":"500ms"'
	node <<-'EOF'
		at(1.1); f = os.memfd_create("m"); os.write(f, b"x"); os.fsync(f); mmap.mmap(f, 1).flush()
		say(round(time.monotonic() - 1000, 1))
		for place in "/dev/shm", f, ".", os.getcwd(), create("f"): say(os.statvfs(place).f_bavail > 0)
	EOF
	assert_equal "$(results 1)" "1.1 True True False False False"
}

@test "a flush that is in progress when the fault starts fails" {
	disk '"error":"EIO"'
	node <<<'f = create("f"); at(0.9997); show(os.write, f, b"x"); show(os.fsync, f)'
	assert_equal "$(results 1)" "ok EIO"
}

@test "a fault outlasts a power failure, and calm ends it" {
	echo '{"at":"1s","type":"disk","node":"n1","error":"EIO"}' >plan
	crash_at 1500ms
	node <<<'if restarted: f = create("f"); show(os.fsync, f); at(3.5); show(os.fsync, f)'
	assert_equal "$(results 1 --calm 3s)" "EIO ok"
}

# ---- after a failed flush ----

# The node's flush of "BBBB" fails, and the retry succeeds.  It then runs the argument, and prints the file after a restart.
fail_flush() {
	disk '"error":"EIO","only":"flush"'
	node <<-EOF
		f = create("f")
		def contents(): say(os.pread(f, 99, 0).replace(b"\0", b".").decode())
		if restarted: contents(); at(99)
		os.write(f, b"aa"); os.sync(); at(1.2); os.write(f, b"BBBB"); show(os.fsync, f); at(2.2); show(os.fsync, f)
		$1
	EOF
}

@test "the cache shows the data of a failed flush, and a power failure loses it although a later flush succeeded" {
	fail_flush 'os.sync(); contents()'
	crash_at 3s
	assert_equal "$(results 1)" "EIO ok aaBBBB aa...."
	assert_equal "$(results 1 --lose-unsynced)" "EIO ok aaBBBB aa...."
	assert_equal "$(jq -c 'select(.event == "lost") | [.at, .file, .from, .to, .why]' trace)" '[3000000000,"f",2,6,"flush"]'
}

@test "a later write to the page saves it, unless the page has left the cache" {
	fail_flush 'os.write(f, b"cc"); os.fsync(f)'
	crash_at 3s
	assert_equal "$(outcomes --lose-unsynced)" $'EIO ok aa....cc\nEIO ok aaBBBBcc'
}

# bats test_tags=long
@test "a later write does not save the page if its flush fails too" {
	fail_flush pass
	sed -i 's/at(2.2)/\nfor text in b"CC", b"DD": os.write(f, text); show(os.fsync, f)\n&/' node
	crash_at 3s
	assert_equal "$(outcomes --lose-unsynced)" 'EIO EIO EIO ok aa........'
}

# bats test_tags=long
@test "a page that a flush has saved stays saved when a later flush fails" {
	fail_flush 'os.write(f, b"cc"); os.fsync(f); at(2.6); os.write(f, b"DD"); show(os.fsync, f)'
	echo '{"at":"2500ms","type":"disk","node":"n1","error":"EIO","only":"flush","for":"200ms"}' >>plan
	# A failed write to another file keeps the earlier records in the journal.
	sed -i 's/at(1.2);/& g = create("g"); os.write(g, b"x"); show(os.fsync, g);/' node
	crash_at 3s
	assert_equal "$(outcomes --lose-unsynced)" $'EIO EIO ok EIO aa....cc..\nEIO EIO ok EIO aaBBBBcc..'
}

@test "data that is written again after a failed flush is never lost, or reported as lost" {
	fail_flush 'os.pwrite(f, b"BBBB", 2); os.fsync(f)'
	crash_at 3s
	for seed in 1 2 3 4 5 6 7 8; do
		assert_equal "$(results $seed --lose-unsynced)" "EIO ok aaBBBB"
		run ! grep '"lost"' trace
	done
}

@test "the data stays in the cache when the process is killed, until the power fails" {
	fail_flush pass
	echo '{"at":"2500ms","type":"kill","node":"n1","for":"100ms"}' >>plan
	crash_at 3s
	assert_equal "$(results 1)" "EIO ok aaBBBB aa...."
}

@test "POSIX_FADV_DONTNEED and O_DIRECT show what the disk holds" {
	fail_flush 'os.posix_fadvise(f, 0, 0, os.POSIX_FADV_DONTNEED); contents()'
	assert_equal "$(results 1)" "EIO ok aa...."
	fail_flush 'os.open("f", os.O_DIRECT); contents()'
	assert_equal "$(results 1)" "EIO ok aa...."
}

@test "each descriptor that was open reports a failed flush once" {
	disk '"error":"EIO"'
	node <<-'EOF'
		first, second = create("f"), create("f"); os.write(first, b"x"); os.write(second, b"y")
		at(1.2); show(os.fsync, first); at(2.2)
		for f in first, second, second, create("f"): show(os.fsync, f)
	EOF
	assert_equal "$(results 1)" "EIO ok EIO ok ok"
}

@test "without --lose-unsynced, a power failure keeps the other unflushed writes" {
	fail_flush 'os.pwrite(create("g"), b"new", 0)'
	crash_at 3s
	sed -i 's/^if restarted: contents()/if restarted: say(open("g").read())/' node
	assert_equal "$(outcomes)" "EIO ok new"
}

# ---- servers that exit ----

@test "a server that exits after a disk error is restarted, and the run passes" {
	disk '"error":"EIO"'
	node <<<'at(1.2); os.fsync(create("f")); say("serves")'
	assert_equal "$(results 1)" "serves"
	grep -q 'it is started again' log
}

@test "a server fails the run if it exits long after its last error, unless a pause has held it" {
	disk '"error":"ENOSPC"'
	node <<<'restarted and at(99); at(1.2); show(os.write, create("f"), b"x"); at(12.5); sys.exit(1)'
	echo '{"at":"9s","type":"disk","node":"n1","error":"EIO","for":"1s"}' >>plan
	run -1 timeout 300 netfault --hosts --scratch --seed 1 --plan plan --until 20s -n 1 -- ./node
	echo '{"at":"11s","type":"pause","node":"n1","for":"12s"}' >>plan
	run -0 timeout 300 netfault --hosts --scratch --seed 1 --plan plan --until 30s -n 1 -- ./node
	assert_output --partial 'it is started again'
}

@test "a server may exit when a descriptor reports a failed flush long after the fault" {
	disk '"error":"EIO"'
	node <<-'EOF'
		if restarted: at(99)
		first, second = create("f"), create("f"); os.write(first, b"x"); os.write(second, b"y")
		at(1.2); show(os.fsync, first); at(30); show(os.fsync, second); at(31); sys.exit(1)
	EOF
	echo '{"at":"30500ms","type":"pause","node":"n1","for":"20s"}' >>plan
	run -0 timeout 300 netfault --hosts --seeds 1 --plan plan --until 60s -n 1 -- ./node
	assert_line 'netfault: 1 server restart after a disk error'
}

@test "a server fails the run if it crashes after a disk error, or exits without one" {
	disk '"error":"EIO"'
	node <<<'at(1.2); show(os.fsync, create("f")); os.kill(os.getpid(), 11)'
	run -1 timeout 300 netfault --hosts --scratch --seed 1 --plan plan --until 5s -n 1 -- ./node
	node <<<'at(1.2); sys.exit(1) if restarted else os.fsync(create("f"))'
	run -1 timeout 300 netfault --hosts --scratch --seed 1 --plan plan --until 5s -n 1 -- ./node
}

# ---- the search ----

@test "garbage that a client reads after a failed flush fails the seed, and is not an error of the setup" {
	fail_flush 'os.posix_fadvise(f, 0, 0, os.POSIX_FADV_DONTNEED)'
	printf '%s\n' '#!/bin/sh' '! grep -qaP "\x00" f || cat f' >adapter
	chmod +x adapter
	run -1 timeout 300 netfault --hosts --plan plan --seeds 1 --shrink 0s -n 1 \
		--client 'c1=sleep 3; kvload --exec ./adapter --mix read --ops 1' -- ./node
	assert_line --index 0 --regexp '^seed 1 fails: .*null byte'
	assert_line --regexp "lost data +n1 'f': bytes 2-5"
}

# bats test_tags=long
@test "the search finds a store that retries a failed fsync, shrinks the run, and names the lost bytes" {
	run -1 search retry --seeds 1-30 --keep found
	assert_line --index 0 --partial "lost write"
	assert_line --regexp "lost data +n1 'log': bytes [0-9]+-[0-9]+, written from .*a failed flush"
	assert_equal "$(jq -r .type found/plan | sort -u | grep -c disk)" 1
	(($(wc -l <found/plan) <= 3))
	# The node's file has the same name as the search's log.
	assert [ -e found/netfault-log ]
	grep -Eq 'disk n1 error=EIO|one EIO on n1' found/index.html
	run -1 eval "${lines[-1]}"
	assert_output --partial "lost write"
}

@test "a search warns if no power failure follows a failed flush" {
	fail_flush pass
	echo '{"at":"2500ms","type":"kill","node":"n1","for":"100ms"}' >>plan
	run -0 timeout 300 netfault --hosts --seeds 1 --plan plan --until 5s -n 1 -- ./node
	assert_line --partial '1 of 1 seed: no power failure followed an EIO'
	crash_at 3s
	run -0 timeout 300 netfault --hosts --seeds 1 --plan plan --until 5s -n 1 -- ./node
	refute_line --partial 'warning: no power failure'
}

@test "the report of a run that is not shrunk also names the bytes that a failed fsync lost" {
	run -1 search retry --seeds 1-30 --shrink 0s
	assert_line --index 0 --partial "lost write"
	assert_line --regexp "lost data +n1 'log': bytes [0-9]+-[0-9]+, written from .*a failed flush"
}

@test "the same store passes if it exits after a failed fsync" {
	run -0 search exit --seeds "1-$(scaled 20 2)" --lose-unsynced
}

@test "--nemesis disk chooses each kind, its trace replays, and --nemesis all has no disk fault" {
	local run=(timeout 300 netfault --hosts --scratch --until 20s -n 3)
	"${run[@]}" --seed 1 --nemesis disk --every 200ms --trace first -- sleep 99
	run jq -r 'select(.fault and (.ends | not)).fault | "\(.type) \(.error // "delay") \(.only // "")"' first
	assert_equal "$(sort -u <<<"$output")" $'disk EIO \ndisk EIO flush\ndisk ENOSPC \ndisk delay '
	"${run[@]}" --replay first --trace second -- sleep 99
	assert_equal "$(tail -n +2 second)" "$(tail -n +2 first)"
	spacetime first | grep -q 'disk error=ENOSPC'
	run -0 spacetime --text first
	assert_line --regexp 'ends +disk repair of n[1-3]'
	"${run[@]}" --seed 1 --nemesis all --every 200ms --trace all -- sleep 99
	run ! grep '"disk"' all
}

@test "with crash in the nemesis, many faults with EIO are followed by a crash of their node within 200 ms" {
	timeout 300 netfault --hosts --scratch --until 400s -n 3 --seed 1 --nemesis disk,crash --every 4s --trace t -- sleep 999
	run jq -s '[.[] | select(.fault and (.ends | not))] | [.[:-1], .[1:]] | transpose |
		map(select(.[0].fault.error == "EIO" and .[1].fault.type == "crash" and .[0].fault.node == .[1].fault.node) |
		    .[1].at - .[0].at - (.[0].fault.for | rtrimstr("ns") | tonumber) | select(. > 0 and . <= 2e8)) | length' t
	((output >= 5))
}

# ---- bad input ----

@test "an invalid disk fault gets one line that names it" {
	while IFS='|' read -r fields message; do
		disk "$fields"
		run -2 netfault --hosts -n 1 --plan plan -- true
		assert_output "netfault: plan:1: $message"
	done <<-'EOF'
		"error":"EBADF"|error 'EBADF': must be EIO or ENOSPC
		"error":5|error '5': must be EIO or ENOSPC
		"error":"ENOSPC","only":"flush"|only needs the error EIO
		"error":"EIO","only":"write"|only 'write': must be flush
		"id":1|a disk fault needs error or delay
	EOF
}

@test "disk faults need --hosts" {
	disk '"error":"EIO"'
	run -2 netfault --virtual -n 1 --plan plan -- true
	assert_output "netfault: plan:1: a disk fault needs --hosts"
	run -2 netfault -n 1 --nemesis disk -- true
	assert_line --index 0 "netfault: --nemesis disk needs --hosts"
}
