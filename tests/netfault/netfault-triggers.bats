#!/usr/bin/env bats
# netfault --hosts: faults of a plan that are tied to a call.
# shellcheck disable=SC2016,SC2154
# bats file_tags=tool:netfault,tool:simtime,tier:rest,sanitized-long
# inputs: netfault simtime tests/simtime/linux tests/fixtures/nodes/echo.c

load netfault
load disk

# on_n1 TYPE FIELDS: adds a line to the plan.
on_n1() {
	echo "{\"type\":\"$1\",\"node\":\"n1\",$2}" >>plan
}

points() {
	jq -r 'select(.event == "trigger") | .point' trace
}

# Like `node`, but after a restart the program lists its files with their sizes instead.
lister() {
	node <<-EOF
		if restarted: say(*(f"{name}:{os.stat(name).st_size}" for name in sorted(os.listdir()))); at(99)
		at(1.1)
		$(cat)
	EOF
}

# kill_at FIELDS: prints the results with this one trigger.
kill_at() {
	rm -f plan
	on_n1 kill "$1,\"for\":\"100ms\""
	results 1
}

replace_file() {
	lister <<-'EOF'
		os.write(create("old"), b"1")
		f = create("new"); os.write(f, b"22"); os.write(f, b"333"); os.fsync(f)
		os.ftruncate(f, 4); os.unlink("old"); os.rename("new", "old"); os.mkdir("/tmp/end")
	EOF
}

@test "a kill comes exactly before or after each type of call" {
	replace_file
	[ "$(kill_at '"before":"create","nth":2')" = old:1 ]
	[ "$(kill_at '"after":"create","nth":2')" = 'new:0 old:1' ]
	[ "$(kill_at '"before":"write","file":"n*","nth":2')" = 'new:2 old:1' ]
	[ "$(kill_at '"after":"write","nth":3')" = 'new:5 old:1' ]
	[ "$(kill_at '"before":"truncate"')" = 'new:5 old:1' ]
	[ "$(kill_at '"after":"truncate"')" = 'new:4 old:1' ]
	[ "$(kill_at '"before":"unlink"')" = 'new:4 old:1' ]
	[ "$(kill_at '"after":"unlink"')" = new:4 ]
	[ "$(kill_at '"during":"rename","file":"new"')" = old:4 ]
	[ "$(kill_at '"before":"rename","file":"old"')" = new:4 ]
	[ "$(points)" = 'after unlink old, before rename new to old' ]
}

@test "a kill during a write keeps the first half of its pages, for any call" {
	for call in 'os.write(f, bytes(20000))' 'os.pwritev(f, [bytes(100), bytes(19900)], 9)'; do
		lister <<<"f = create('f', os.O_APPEND); $call"
		[ "$(kill_at '"during":"write"')" = f:8192 ]
	done
	lister <<<"os.write(create('f'), bytes(100)); create('later')"
	[ "$(kill_at '"during":"write"')" = f:100 ]
}

@test "a power failure during a flush can lose the data, and after it cannot" {
	local flushes=('f = create("f"); os.sync(); os.write(f, b"1"); os.fdatasync(f)' 'f = create("f", os.O_DSYNC); os.sync(); os.write(f, b"1")')
	for flush in "${flushes[@]:0:$(scaled 2 1)}"; do
		lister <<<"$flush"
		rm -f plan && on_n1 crash '"during":"flush","file":"f","for":"100ms"'
		[[ $(outcomes --lose-unsynced) == *f:0* ]]
		[ "$(jq -r 'select(.event == "flush") | .result' trace | xargs)" = 'ok interrupted' ]
		rm -f plan && on_n1 crash '"after":"flush","file":"f","for":"100ms"'
		[ "$(outcomes --lose-unsynced)" = f:1 ]
	done
}

@test "a flush that a crash precedes is not in the trace" {
	replace_file
	[ "$(kill_at '"before":"flush"')" = 'new:5 old:1' ]
	[ -z "$(jq 'select(.event == "flush")' trace)" ]
}

@test "a pause during a write delays it, and does not tear it" {
	node <<<'say(os.write(create("f"), bytes(20000)), int(time.monotonic()) - 1000)'
	on_n1 pause '"during":"write","for":"2s"'
	[ "$(results 1)" = '20000 2' ]
}

@test "a disk error without a duration fails one call" {
	node <<-'EOF'
		f = create("f")
		for call in (os.write, f, b"1"), (os.fsync, f), (os.ftruncate, f, 9), (os.rename, "f", "g"), (os.unlink, "g"), (os.mkdir, "d"):
		    show(*call); show(*call)
	EOF
	for call in write flush truncate rename unlink; do on_n1 disk "\"error\":\"EIO\",\"before\":\"$call\""; done
	on_n1 disk '"error":"ENOSPC","before":"create","file":"d"'
	[ "$(results 1 --heal-after 1s)" = 'EIO ok EIO ok EIO ok EIO ok EIO ok ENOSPC ok' ]
	[ "$(points | sed -n 2p)" = 'after write f, instead of flush f' ]
}

@test "an error before, during or after a write leaves none, half or all of it" {
	node <<-'EOF'
		for name in "before", "during", "after":
		    show(os.write, create(name), bytes(8192)); say(os.stat(name).st_size)
	EOF
	for moment in before during after; do on_n1 disk "\"error\":\"EIO\",\"$moment\":\"write\",\"file\":\"$moment\""; done
	[ "$(results 1)" = 'EIO 0 EIO 4096 EIO 8192' ]
}

@test "the data of one failed flush is lost despite a retry, also if its writeback had started" {
	node <<-'EOF'
		import ctypes
		if restarted: say(open("f").read()); at(99)
		f = create("f"); os.write(f, b"old"); os.sync(); os.pwrite(f, b"new", 0)
		ctypes.CDLL(None).sync_file_range(f, ctypes.c_int64(0), ctypes.c_int64(0), 2)
		show(os.fsync, f); show(os.fsync, f)
	EOF
	on_n1 disk '"error":"EIO","during":"flush","file":"f"'
	crash_at 2s
	[ "$(results 1)" = 'EIO ok old' ]
}

@test "requests of Linux AIO and msync count as writes and flushes" {
	aio_node <<-'EOF'
		for request in aio.write(f, bytes(8192)), aio.iocb(aio.FSYNC, f), aio.iocb(aio.FSYNC, f): say(aio.perform(context, request))
		mapped = mmap.mmap(f, 0); say(len(mapped)); show(mapped.flush); show(mapped.flush)
	EOF
	on_n1 disk '"error":"EIO","during":"write","file":"f"'
	for nth in 1 3; do on_n1 disk "\"error\":\"EIO\",\"before\":\"flush\",\"nth\":$nth"; done
	[ "$(results 1)" = '-5 -5 0 4096 EIO ok' ]
}

@test "a lasting disk fault can start at a call" {
	node <<-'EOF'
		f = create("f")
		for _ in range(3): os.fsync(f); say(int(time.monotonic()) - 1000)
	EOF
	on_n1 disk '"delay":"2s","for":"2s","before":"flush","nth":2'
	[ "$(results 1)" = '0 2 2' ]
}

@test "only a send with unflushed writes counts, and it still arrives" {
	lister <<-'EOF'
		import _socket
		s, f = _socket.socket(type=_socket.SOCK_DGRAM), create("f")
		def send(text): s.sendto(text, ("10.0.0.2", 7))
		send(b"clean"); os.write(f, b"1"); os.rename("f", "g"); os.fsync(f); send(b"flushed")
		os.write(f, b"2"); send(b"first"); send(b"second"); send(b"third")
	EOF
	on_n1 crash '"after":"send","file":"g","nth":2'
	results 1 --client 'c1=sleep 2'
	[ "$(jq -r '.message.body | select(.type == "udp") | .data' trace | xargs)" = 'clean flushed first second' ]
	[ "$(jq -s 'map(select(.event == "deliver" and .src == "n1")) | length' trace)" = 4 ]
	[ "$(points)" = 'after send, with unflushed writes to g' ]
}

@test "calls count from at, and not if they must fail or are outside the disk" {
	node <<-'EOF'
		os.write(create("early"), b"1"); at(1.5)
		for name in "/dev/null", "/dev/shm/f": os.write(create(name), b"1")
		os.unlink("/dev/shm/f"); show(os.unlink, "missing"); show(os.write, os.open("early", os.O_RDONLY), b"1")
		os.mkdir("d"); os.write(create("d/late"), b"1"); os.unlink("early")
	EOF
	on_n1 pause '"at":"1s","after":"write","for":"1ms"'
	on_n1 pause '"after":"unlink","for":"1ms"'
	results 1
	[ "$(points | paste -sd ,)" = 'after write d/late,after unlink early' ]
}

@test "mv onto an existing file counts as one rename" {
	on_n1 kill '"before":"rename","nth":2'
	run -0 netfault --hosts --scratch --plan plan --until 1s -n 1 -- sh -c 'touch a b; mv a b; sleep 9'
	[[ $output == *'and saw 1' ]]
}

@test "one host's call can crash others, and a replay repeats the trace" {
	echo '{"type":"crash","node":"*","host":"n2","before":"write","nth":3,"for":"1s"}' >plan
	echo '{"type":"pause","node":"?","during":"flush","for":"10ms"}' >>plan
	on_n1 disk '"error":"EIO","after":"write","nth":4'
	on_n1 kill '"after":"write","nth":999'
	set -- --hosts --scratch --lose-unsynced --ready 'sleep 0.1' --until 3s -n 2 -- sh -c 'while sleep 0.3; do echo >>$HOSTNAME; sync; done'
	netfault --seed 1 --plan plan --trace trace --twice "$@"
	netfault --replay trace --trace again "$@"
	cmp <(tail -n +2 trace) <(tail -n +2 again)
	[ "$(jq -c 'select(.event == "trigger" and .fault.type == "crash") | [.node, .fault.node]' trace)" = '["n2",["n1","n2"]]' ]
	[ "$(points | wc -l)" = 3 ]
}

@test "a trigger that never fires gets a warning, also in a search" {
	replace_file
	on_n1 kill '"before":"write","file":"new","nth":3'
	results 1
	grep -Fx "netfault: plan:1: the trigger 'before write new' never fired: it needs 3 matching calls, and saw 2" log
	run -0 netfault --hosts --seeds 1-2 --plan plan --until 2s -n 1 -- ./node
	[[ $output == *'2 passed with a warning'*'never fired'* ]]
}

@test "no trigger fires after the calm" {
	replace_file
	on_n1 kill '"before":"write"'
	results 1 --calm 1s
	[ -z "$(points)" ]
	grep -q 'never fired' log
}

@test "a trigger that the calm prevents neither tears its write nor counts as tested" {
	node <<<'say(os.write(create("f"), bytes(9000)))'
	on_n1 pause '"before":"write","for":"2s"'
	on_n1 kill '"during":"write"'
	[ "$(results 1 --calm 1s)" = 9000 ]
	rm plan && on_n1 disk '"at":"0s","delay":"9s"' && on_n1 kill '"after":"flush"'
	run -0 netfault --hosts --seeds 1 --plan plan --calm 1s --until 2s -n 1 -- sh -c 'sleep 0.1; sync; sleep 9'
	[[ $output == *'and tested 0'* ]]
}

@test "without namespaces, triggers fire, and the trace has no temporary path" {
	on_n1 pause '"after":"flush","for":"1ms"'
	export NETFAULT_ISOLATION=0
	netfault --hosts --scratch --plan plan --trace trace --until 1s -n 1 -- sh -c 'echo >f; sync f; sleep 9'
	[ "$(points)" = 'after flush f' ]
	TMPDIR=$PWD netfault --hosts --scratch --plan plan --trace trace --until 1s -n 1 -- sh -c 'echo >~/f; sync ~/f; sleep 9'
	[[ $(points) != */* ]]
}

@test "a wrong trigger is refused with its line and the reason" {
	while IFS='|' read -r type fields why; do
		rm -f plan && on_n1 "$type" "$fields"
		run -2 netfault --hosts --plan plan -n 1 -- true
		[[ $output == "netfault: plan:1: "*"$why"* ]]
	done <<-EOF
		kill|"before":"fsync"|must be write, flush, create
		kill|"before":"write","after":"write"|only one of
		kill|"before":"send"|only after a send
		kill|"before":"write","nth":0|from 1 on
		kill|"before":"write","file":"$(printf %0256d 0)"|1 to 255 bytes
		kill|"before":"write","host":"n2"|host 'n2' is not a node
		kill|"at":"1s","file":"f"|add before, during or after
		isolate|"before":"write"|not a field of 'isolate'
		disk|"after":"send","error":"EIO"|cannot fail a send
		disk|"after":"flush","error":"EIO","delay":"1s"|takes no delay
	EOF
	rm plan && on_n1 kill '"before":"write"'
	run -2 netfault --virtual --plan plan -n 1 -- true
	[[ $output == *'needs --hosts' ]]
}
