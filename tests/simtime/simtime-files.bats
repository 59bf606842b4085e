#!/usr/bin/env bats
# simtime: what the kernel tells of files, and in /proc of itself, is the same in each run, and true within it.
# bats file_tags=tool:simtime,tier:quick,sanitized-long
# inputs: netfault simtime

bats_require_minimum_version 1.5.0
bats_load_library bats-support
bats_load_library bats-assert

setup() {
	PATH="${FAULTLINE_BIN:-$BATS_TEST_DIRNAME/../../build/bin}:/usr/bin:$PATH"
	mkdir "$BATS_TEST_TMPDIR/work"
	cd "$BATS_TEST_TMPDIR/work" || return
	# top creates a directory for its settings, which must be missing in both runs.
	export PYTHONDONTWRITEBYTECODE=1 XDG_CONFIG_HOME=$PWD/config
}

# same COMMAND...: run twice, in a directory that is empty each time, it prints the same; the last output is kept.
same() {
	local first
	for first in "" again; do
		rm -rf -- *
		run timeout -k 2 60 simtime -- "$@"
		assert_success
		[ "$first" ] || printf '%s\n' "$output" >../first
	done
	assert_equal "$output" "$(cat ../first)"
}

@test "files have the time of who made or changed them, and numbers of the run" {
	same sh -ec '
		date +%s; echo 1 >a; sleep 10; mkdir d; sleep 10; ln -s a d/link; echo 2 >d/b; mv d/b d/c; sleep 10; echo 3 >>a
		stat -c "%n %i %Y %Z %W" a d d/link d/c; ls -ai . d; ls -li --time-style=full-iso; df .; find . -newer d
	'
	assert_line --regexp "^a [0-9]+ $((lines[0] + 30)) $((lines[0] + 30)) ${lines[0]}\$"
	assert_line --regexp "^d [0-9]+ $((lines[0] + 20)) $((lines[0] + 20)) $((lines[0] + 10))\$"
	assert_line --regexp "^d/link [0-9]+ $((lines[0] + 20)) $((lines[0] + 20)) $((lines[0] + 20))\$"
	assert_equal "${lines[-1]}" ./a
}

@test "a number is not used again when its file is gone" {
	same sh -ec 'for i in 1 2 3 4 5; do mktemp -p . >/dev/null; stat -c "%i %n" tmp.*; rm tmp.*; done; echo >a; echo >b; mv a b; ls -i'
	assert_equal "$(printf '%s\n' "${lines[@]}" | awk '{print $1}' | sort -u | wc -l)" 6
}

@test "what was there before keeps its time and number, unless the run changes it" {
	touch -d @1600000000 ../old
	echo 1 >../changed
	run -0 simtime -- sh -c 'sleep 5; echo >x; stat -c "%i %Y %Z" ../old; echo 2 >>../changed; stat -c "%i %Y" ../changed'
	assert_output "$(stat -c '%i %Y %Z' ../old; stat -c "%i $(($(simtime -- date +%s) + 5))" ../changed)"
}

@test "who watches a file sees that it changes; times that a program sets stay" {
	cat >../watch.py <<-'PY'
		import mmap, os, time
		def show(*text): print(*text, os.stat("f").st_mtime_ns, os.stat("f").st_ino, os.path.getmtime("."))
		with open("f", "wb", buffering=0) as f:
		    f.write(b"x" * 4096); show("write")
		    time.sleep(1); os.pwrite(f.fileno(), b"y", 0); show("pwrite")
		    time.sleep(1); os.ftruncate(f.fileno(), 8192); show("truncate")
		assert os.stat("f").st_mtime == time.time() // 1 or abs(os.stat("f").st_mtime - time.time()) < 0.1
		os.utime("f", (1, 2)); show("utime")
		assert os.stat("f").st_mtime == 2
		os.utime("f"); show("now")
		for fd in os.pipe(): print(os.fstat(fd))
		print(os.statvfs("."), [(e.name, e.inode()) for e in os.scandir(".")])
	PY
	same python3 ../watch.py
	assert_equal "$(awk 'NF == 4 {print $2}' <<<"$output" | sort -u | wc -l)" 5
}

@test "make builds what is older, once" {
	same sh -ec '
		printf "b: a\n\tcp a b; echo built\n" >Makefile
		echo 1 >a; make; make; sleep 1; echo 2 >a; make; make
	'
	assert_equal "$(grep -c '^built' <<<"$output")" 2
	refute_output --partial 'clock'
}

@test "/proc tells of the run alone, as if each were the first on its machine" {
	same sh -ec '
		sleep 5 & ps -ef; ps aux; top -b -n 2; free; uptime; ls -d /proc/[0-9]*; cat /proc/$$/stat /proc/$!/status; wait
		cat /proc/uptime /proc/loadavg /proc/stat /proc/meminfo /proc/cpuinfo /proc/sys/kernel/random/*id /proc/self/stat*
		cat /proc/self/maps; find /proc -maxdepth 1 -name "[0-9]*"; ls -l /proc/self /proc/self/fd /proc/$$/task; test -d /proc/$$; readlink /proc/self
	'
	assert_line --regexp '^[^ ]+ +[0-9]+ +[0-9]+ .* sleep 5$'
	assert_line '1005.00 1005.00'
	assert_equal "$(grep -c '^processor' <<<"$output")" 1
}

# A newly mounted sysfs has no inodes in the kernel's cache, and the first run loads them.
# shellcheck disable=SC2016 # the inner shell expands it
@test "a run is the same whether or not the kernel has cached the files in /sys that it examines" {
	unshare -rnm mount -t sysfs none /sys || skip 'this user cannot mount a sysfs'
	echo 'touch before; stat -c "%n %i %Y %Z" /sys/kernel; ls -i /sys/class; touch after; stat -c %i after' >../examine
	run -0 unshare -rnm sh -ec 'mount -t sysfs none /sys
		for run in cold warm; do
			mkdir $run
			env -C $run simtime -- sh -e ../../examine >$run.out
		done'
	diff cold.out warm.out
}

@test "a process is in no cgroup, so that the caller's limits change no run" {
	run -0 simtime -- cat /proc/self/cgroup
	assert_output ''
}

@test "the values in /proc are possible on Linux, and agree with each other" {
	cat >../values.py <<-'PY'
		import ctypes, os, struct
		def rows(path):
		    return [line.split() for line in open(path)]
		m = {row[0][:-1]: int(row[1]) for row in rows('/proc/meminfo')}
		vm = {row[0]: int(row[1]) for row in rows('/proc/vmstat')}
		for name in 'Hugepagesize CommitLimit Committed_AS VmallocTotal Slab KernelStack PageTables AnonPages Mapped'.split():
		    assert m.get(name, 1) > 0, name
		assert m['MemTotal'] == sum(m[name] for name in 'MemFree Active Inactive Slab KernelStack PageTables'.split())
		assert m['Active'] == m['Active(anon)'] + m['Active(file)'] and m['Slab'] == m['SReclaimable'] + m['SUnreclaim']
		assert sum(kib for name, kib in m.items() if name.startswith('DirectMap')) in (0, m['MemTotal'])
		assert vm['nr_free_pages'] * os.sysconf('SC_PAGESIZE') == m['MemFree'] * 1024 and vm['nr_dirty_threshold'] > 0
		assert os.sysconf('SC_NPROCESSORS_ONLN') == 1 and open('/sys/devices/system/cpu/online').read() == '0\n'
		assert all(row[-1] == '1' for row in rows('/proc/cpuinfo') if row[:1] == ['siblings'] or row[:2] == ['cpu', 'cores'])
		assert rows('/proc/interrupts')[:1] in ([], [['CPU0']])
		disks = [tuple(row[:2]) for row in rows('/proc/diskstats')]
		assert len(set(disks)) == len(disks) and ('0', '0') not in disks
		stat = {row[0]: int(row[1]) for row in rows('/proc/stat')}
		threads = int(rows('/proc/loadavg')[0][3].split('/')[1])
		assert stat['processes'] >= threads > 1 and stat['ctxt'] > 0
		info = ctypes.create_string_buffer(128)
		ctypes.CDLL(None).sysinfo(info)
		assert struct.unpack_from('10qH', info)[-1] == threads
		assert all(int(row[1]) > 0 for row in rows('/proc/self/status') if row[0] == 'VmPTE:')
	PY
	run -0 simtime -- sh -c 'sleep 9 & python3 ../values.py'
}

# shellcheck disable=SC2016 # the inner shells expand these
@test "/proc lists processes in the order of their creation when the real ids wrap around" {
	# The shell stays process 1, because timeout of coreutils 9.10 fails in that role.
	local wrap='echo $(($(cat /proc/sys/kernel/pid_max) - 10)) >/proc/sys/kernel/ns_last_pid && "$@"; exit'
	local wrapping=(unshare --user --map-root-user --pid --fork --mount-proc sh -c "$wrap" sh)
	"${wrapping[@]}" true || skip 'needs a PID namespace'
	run -0 "${wrapping[@]}" timeout -k 2 60 simtime -- sh -c 'for i in $(seq 20); do sleep 1 & done; ls -U /proc | grep "^[0-9]"; wait'
	[ "${#lines[@]}" -gt 20 ]
	assert_output "$(sort -n <<<"$output")"
}

@test "a program finds itself and its children in /proc" {
	cat >../self.py <<-'PY'
		import os, subprocess, threading, uuid
		child = subprocess.Popen(["sleep", "1"])
		def status(pid): return dict(l.split(":", 1) for l in open(f"/proc/{pid}/status"))
		assert int(status("self")["Pid"]) == os.getpid() == int(os.readlink("/proc/self"))
		assert os.stat(f"/proc/{os.getpid()}/exe").st_size > 1000
		assert int(status(child.pid)["PPid"]) == os.getpid()
		assert {str(os.getpid()), str(child.pid)} <= set(os.listdir("/proc"))
		done = threading.Event()
		thread = threading.Thread(target=done.wait)
		thread.start()
		assert os.listdir("/proc/self/task") == [str(os.getpid()), str(thread.native_id)]
		done.set()
		with open("/proc/uptime") as f:
		    was = f.read(); child.wait(); f.seek(0); print(was, f.read())
		    parts = [bytearray(3), bytearray(99)]; f.seek(0); n = os.readv(f.fileno(), parts); f.seek(0)
		    assert b"".join(parts)[:n] == f.read().encode() and os.readv(f.fileno(), parts) == 0
		assert not os.path.exists(f"/proc/{child.pid}")
		print(uuid.uuid4(), open("/proc/sys/kernel/random/uuid").read())
	PY
	same python3 ../self.py
}

@test "a node that is started again sees its files as it would each time" {
	cat >node.py <<-'PY'
		import json, os, sys
		there = os.path.exists("data")
		with open("data", "a") as f: f.write("x")
		shown = os.stat("data") if there else os.stat(".")
		print(json.dumps({"src": "n1", "dest": "w", "body": {"there": there, "shown": [str(n) for n in shown]}}), flush=True)
		sys.stdin.read()
	PY
	printf '{"src":"w","dest":"n1","at":0,"body":{"type":"hello"}}\n' >lines
	run -0 --separate-stderr timeout -k 2 60 netfault --virtual --twice --seed 3 --until 20s --every 3s --nemesis crash \
		-n "n1=exec python3 $PWD/node.py" <lines
	assert_output --partial '"there": true'
}

@test "reads of a file rarely stop, which would take 100 ns each, with one thread and with two" {
	[ "$(uname -m)" = x86_64 ] || skip "only x86-64 has the fast path"
	head -c 2000 /dev/zero >file
	cat >reads.py <<-'PY'
		import os, sys, threading, time
		if sys.argv[1] == "2":
		    threading.Thread(target=time.sleep, args=(9,)).start()
		    time.sleep(1)
		fd, start = os.open("file", os.O_RDONLY), time.monotonic_ns()
		count = sum(len(os.read(fd, 1)) for _ in range(2001))
		print(count, time.monotonic_ns() - start < 50000)
	PY
	for threads in 1 2; do
		run -0 simtime -- python3 -S reads.py $threads </dev/null
		assert_output '2000 True'
	done
}
