#!/usr/bin/env bats
# netfault --hosts: what each host has of its own, and the environment that is the same for every caller.
# shellcheck disable=SC2030,SC2031 # setup resets `as` for each test
# shellcheck disable=SC2016,SC2154 # the hosts' shells expand their commands; run sets stderr
# bats file_tags=tool:netfault,tool:simtime,tier:rest,sanitized-long
# inputs: netfault simtime tests/fixtures/nodes/docker.c

bats_require_minimum_version 1.5.0
bats_load_library bats-support
bats_load_library bats-assert

setup_file() {
	local top bin built
	top=$(cd "$BATS_TEST_DIRNAME/../.." && pwd)
	bin=$(cd "${FAULTLINE_BIN:-$top/build/bin}" && pwd)
	built=${BUILD:-$top/build}/tests/fixtures/nodes/docker
	# The directory is below /tmp, which hosts replace, and any user can run its programs.
	share=$(mktemp -d /tmp/isolation.XXXXXX)
	export share
	chmod 755 "$share"
	mkdir "$share/bin"
	cp "$bin/simtime" "$bin/netfault" "$share/bin"
	cp "$built" "$share/bin" 2>/dev/null ||
		${CC:-cc} -std=c23 -D_GNU_SOURCE -o "$share/bin/docker" "$top/tests/fixtures/nodes/docker.c"
	chmod -R a+rX "$share"
}

teardown_file() {
	rm -rf "$share"
}

setup() {
	mkdir -m 777 "$share/$BATS_TEST_NUMBER"
	cd "$share/$BATS_TEST_NUMBER" || return
	export PATH="$share/bin:$PATH"
	nobody=(env)
	[ "$(id -u)" != 0 ] || nobody=(setpriv --reuid 65534 --regid 65534 --clear-groups)
	as=(env)
	seed=(--seed 1)
	own=own.${share##*.}
}

need_namespaces() {
	"${nobody[@]}" unshare -cmniu --keep-caps mount --rbind /run /run 2>/dev/null || skip "no namespaces"
}

# script FILE: makes a shell script of stdin.
script() {
	{ echo '#!/bin/bash' && cat; } >"$1"
	chmod 755 "$1"
}

# plan TIME FAULT...: writes a plan for n1.
plan() {
	printf '{"at":"%s","type":"%s","node":"n1"}\n' "$@" >plan
}

hosts() {
	timeout -k 2 120 "${as[@]}" netfault --hosts --until 10s "${seed[@]}" "$@" </dev/null
}

# Each host prints its names, and those of the others.
check_names() {
	cat >names.py <<-'PY'
		import os, socket, time
		def read(path): return open(path).read().strip()
		def find(name, family=0): return [a[4][0] for a in socket.getaddrinfo(name, 1, family, socket.SOCK_STREAM)]
		print(os.uname()[1], os.environ["HOSTNAME"], read("/etc/hostname"), read("/proc/sys/kernel/hostname"))
		print(*find("n2"), *find("c1"), *find("n2", socket.AF_INET6), *find("n2.ipv6"), *find("localhost"))
		print(socket.gethostbyaddr("10.0.0.3")[0], socket.gethostbyaddr("fd00::1")[0], socket.getfqdn())
		print(read("/etc/machine-id"), read("/proc/sys/kernel/random/boot_id"), flush=True)
		time.sleep(99)
	PY
	run -0 hosts -n 2 --client 'c1=sleep 1' -- /usr/bin/python3 names.py
	assert_line 'n1: n1 n1 n1 n1'
	assert_line 'n2: n2 n2 n2 n2'
	assert_line 'n1: 10.0.0.2 10.0.0.3 fd00::2 fd00::2 127.0.0.1'
	assert_line 'n2: c1 n1 n2'
	assert_equal "$(grep -E '^n.: [0-9a-f]{32} ' <<<"$output" | cut -d' ' -f2,3 | tr ' ' '\n' | sort -u | wc -l)" 4
}

@test "each host has its own name, and resolves all hosts forward and in reverse" {
	check_names
}

@test "names work without namespaces, and one line lists what is shared" {
	as=(docker)
	check_names
	assert_equal "$(grep -c 'forbids namespaces, so hosts share /tmp' <<<"$output")" 1
	script node <<<'exec sleep 99'
	script op <<<'uname -n >seen'
	seed=(--seeds 1-3)
	run -0 hosts -n 1 --client 'c1=./op' --judge 'grep -qx c1 seen' -- ./node
	assert_equal "$(grep -c 'forbids namespaces' <<<"$output")" 1
}

@test "in a container, a timerfd keeps its expirations during a synchronous write" {
	cat >ticks.py <<-'PY'
		import ctypes, os, struct, time
		libc = ctypes.CDLL(None)
		file, timer = os.open("file", os.O_WRONLY | os.O_CREAT | os.O_DSYNC), libc.timerfd_create(time.CLOCK_MONOTONIC, 0)
		began = time.monotonic()
		libc.timerfd_settime(timer, 0, struct.pack("4l", 0, 1000000, 0, 1000000), None)
		for _ in range(20): os.write(file, b"x")
		ticks, = struct.unpack("Q", os.read(timer, 8))
		print("lost", int((time.monotonic() - began) * 1000) - ticks > 1)
	PY
	as=(docker)
	run -0 hosts -n 'n1=sleep 9' --client 'c1=/usr/bin/python3 -S ticks.py'
	assert_line 'c1: lost False'
}

@test "a limit of zero user namespaces counts as forbidden" {
	need_namespaces
	as=(unshare -Ur bash -c 'echo 0 | tee /proc/sys/user/max_{user,mnt}_namespaces >/dev/null && exec "$@"' sh)
	run -0 hosts -n 1 -- sh -c 'uname -n; exec sleep 99'
	assert_line --index 0 --partial 'forbids namespaces'
	assert_line 'n1: n1'
}

@test "a host cannot write the machine's /etc/hosts" {
	run -0 hosts -n 1 -- sh -c '(: >>/etc/hosts); exec sleep 99'
	assert_output --partial 'Read-only file system'
}

check_private() {
	cat >private.py <<-'PY'
		import ctypes, os, socket, sys, time
		libc, name = ctypes.CDLL(None), sys.argv[1]
		for directory in "/tmp", "/var/tmp", "/dev/shm", "/run", "/var/run/netfault/..":
		    open(f"{directory}/{name}{len(directory)}", "x")
		assert libc.shmget(0x0fa17135, 4096, 0o3600) >= 0       # IPC_CREAT | IPC_EXCL
		assert libc.mq_open(b"/" + name.encode(), os.O_CREAT | os.O_EXCL | os.O_RDWR, 0o600, None) >= 0
		abstract = socket.socket(socket.AF_UNIX)
		abstract.bind("\0" + name)
		open(os.uname()[1], "w")
		print("private", os.getuid(), flush=True)
		time.sleep(99)
	PY
	mkdir -m 777 tmp
	TMPDIR=$PWD/tmp run -0 hosts -n 2 -- /usr/bin/python3 private.py "$own"
	assert_output "$(printf 'n%d: private %d\n' 1 "$("${as[@]}" id -u)" 2 "$("${as[@]}" id -u)")"
	assert_equal "$(find /tmp /var/tmp /dev/shm /run -maxdepth 1 -name "$own*")$(ls -A tmp)" ''
	assert_equal "$(echo n?)" 'n1 n2'
	run -1 grep -w $((0x0fa17135)) /proc/sysvipc/shm
}

@test "temporary files, IPC keys and socket names are private, and nothing is left" {
	need_namespaces
	check_private
}

@test "hosts are isolated for a user without privileges" {
	need_namespaces
	as=("${nobody[@]}")
	check_private
}

@test "a host of root can become another user" {
	[ "$(id -u)" = 0 ] && unshare -m true || skip "only root can become another user"
	script node <<-'SH'
		install -d -o 65534 data
		exec setpriv --reuid 65534 --regid 65534 --clear-groups sh -c 'touch data/a /tmp/a /run/a && id -u && getent ahosts n1
			exec sleep 99'
	SH
	run -0 hosts -n 1 --scratch -- ./node
	assert_line 'n1: 65534'
	assert_line --regexp '^n1: 10.0.0.1 +STREAM n1'
}

@test "a power cut empties /run and /dev/shm, and a kill does not" {
	need_namespaces
	script node <<-'SH'
		for d in /tmp /var/tmp /dev/shm /run; do echo -n x >>"$d/$1"; done
		echo $(paste {/tmp,/var/tmp,/dev/shm,/run}/"$1")
		exec sleep 99
	SH
	plan 1s kill 2s restart 3s crash 4s restart
	run -0 hosts -n 1 --plan plan -- ./node "$own"
	assert_output "$(printf 'n1: %s\n' 'x x x x' 'xx xx xx xx' 'xxx xxx x x')"
}

@test "--lose-unsynced applies to a host's /tmp and working directory, and spares the machine's /tmp" {
	need_namespaces
	script node <<-'SH'
		if [ -e file ]; then
			for f in "/tmp/$1" file; do echo "$(head -n 1 "$f") $(tr -cd x <"$f" | wc -c)"; done
		else
			echo flushed | tee "/tmp/$1" >file && sync
			printf 'x%.0s' {1..50000} | tee -a "/tmp/$1" >>file
		fi
		exec sleep 99
	SH
	echo machine >"/tmp/$own"
	plan 1s crash 2s restart
	for n in 1 2 3 4; do
		seed=(--seed "$n")
		rm -f file
		hosts -n 1 --lose-unsynced --plan plan -- ./node "$own" 2>&1 | paste -s >>said
	done
	assert_equal "$(cat "/tmp/$own" && rm "/tmp/$own")" machine
	assert_equal "$(grep -c '^n1: flushed [0-9]*.n1: flushed [0-9]*$' said)" 4
	cut -f1 said | grep -qv 50000
	cut -f2 said | grep -qv 50000
}

@test "a restart finds the locks of the host's daemons released" {
	script node <<-'SH'
		exec 7>lock
		flock -n 7 && echo locked
		setsid sleep 99 &
		exec sleep 99
	SH
	plan 1s restart 2s restart
	run -0 --separate-stderr hosts -n 1 --plan plan -- ./node
	assert_equal "$(grep -c locked <<<"$stderr")" 3
}

@test "commands reach scripts, PATH directories and variables' directories from a scratch directory" {
	other=$(mktemp -d /tmp/isolation.XXXXXX)
	mkdir -p "here/a b" up
	script 'here/a b/in-path' <<<'cat "$(dirname "$0")/beside"'
	echo path >'here/a b/beside'
	script here/node <<<'. "$(dirname "$0")/settings"; exec sleep 99'
	echo 'echo node' >here/settings
	script here/op <<<'echo op'
	script up/tool <<<'echo up'
	echo other >"$other/file"
	echo stale >here/history
	cd here
	PATH="a b:$PATH" run -0 hosts -n 1 --judge 'cat ./history' \
		--client "c1=D=$other; echo \$(in-path) \$(sh -c './op') \$(../up/tool) \$(cat \$D/file) >./history" -- ./node
	rm -r "$other"
	assert_line 'n1: node'
	assert_line 'path op up other'
	assert_equal "$(cat history)" stale
}

@test "one line names the programs of the caller's PATH that a system program hides" {
	mkdir venv
	for program in uname id tac only-here; do
		script "venv/$program" <<<'echo venv'
	done
	ln -s "$(command -v sleep)" venv
	script node <<<'uname -n; only-here; exec sleep 99'
	script op <<<'./helper || true'
	script helper <<<'id; uname'
	as=(env "PATH=$PWD/venv:$PATH")
	run -0 hosts -n 2 -- ./node
	assert_line 'n1: n1'
	assert_line "netfault: hosts use the system's version instead of '$PWD/venv/uname' from your PATH; give a path to choose one"
	seed=(--seeds 1-2)
	run -0 hosts -n 'n1=exec ./node' --client c1=./op
	assert_equal "$(grep -c "instead of '$PWD/venv/uname', '$PWD/venv/id' from" <<<"$output")" 1
	run -0 hosts -n 1 --client 'c1=./venv/uname; only-here' -- sleep 99
	refute_output --partial PATH
}

@test "comments, messages, shell functions and the package of a path do not count as hidden programs" {
	mkdir venv
	for program in uname id tac; do
		script "venv/$program" <<<'echo venv'
	done
	script node <<-'END'
		# Not tac.
		id() { : /usr/bin/uname uname; echo "run tac"; }
		id; exec sleep 99 # nor tac
	END
	as=(env "PATH=$PWD/venv:$PATH")
	run -0 hosts -n 1 -- ./node id
	refute_output --partial PATH
	run -0 hosts -n 1 --client 'c1=/usr/bin/uname; timeout 9 uname' -- ./node
	assert_output --partial "instead of '$PWD/venv/uname' from"
}

@test "the caller's directory, environment, limits, signals and descriptors do not change a run" {
	need_namespaces
	mkdir -p a/bin 'b/much longer/name/bin' tmp
	script a/bin/tool <<<'echo "$0 $SRANDOM"'
	cat >a/node.py <<-'PY'
		import os, resource, signal, sys, time
		print(os.getcwd(), sys.path[0], os.environ, os.umask(0), os.listdir("/proc/self/fd"), id([]), time.time_ns())
		print(signal.pthread_sigmask(0, []), [signal.getsignal(s) for s in range(1, 32)], os.urandom(4))
		print(open("/proc/self/mountinfo").read(), open("/proc/self/cgroup").read())
		print([resource.getrlimit(r)[0] for r in (resource.RLIMIT_NOFILE, resource.RLIMIT_STACK, resource.RLIMIT_CPU)])
	PY
	script a/node <<<'/usr/bin/python3 "$(dirname "$0")/node.py"; tool; date; echo "$EPOCHREALTIME $RANDOM"; exec sleep 99'
	cp -R a/. 'b/much longer/name'
	(cd a && PATH=$PWD/bin:$PATH hosts -n 2 -- ./node) >first 2>&1
	(
		cd 'b/much longer/name'
		umask 077
		ulimit -n 300
		ulimit -S -s 4000 -t 500
		as=(env -i '--ignore-signal=USR1,QUIT,CHLD' --block-signal=USR2 "PATH=/bin:/none:/usr/bin:bin:$share/bin" TZ=Asia/Tokyo
			LC_ALL=POSIX PYTHONHASHSEED=3 "TMPDIR=$share/$BATS_TEST_NUMBER/tmp")
		hosts -n 2 --scratch -- ./node 9</dev/null
	) >second 2>&1
	grep -q '^n2: /run/netfault/home/bin/tool [0-9]' first
	diff first second
}

@test "the end of a run cuts hosts off without SIGTERM" {
	run -0 --separate-stderr hosts -n 1 -- sh -c 'trap "touch signalled" TERM; touch started; while :; do sleep 1; done'
	assert_equal "$(ls)" started
	refute_regex "$stderr" SIGTERM
}

@test "a missing program gets one line that names it" {
	need_namespaces
	touch plain
	for program in no-such-server ./no-such-node; do
		run -2 hosts -n 3 --scratch -- "$program"
		assert_output "netfault: cannot start node 'n1': '$program': No such file or directory"
	done
	run -2 hosts -n 3 -- ./plain
	assert_output --regexp "^netfault: cannot start node 'n1': '.*plain': Permission denied$"
}
