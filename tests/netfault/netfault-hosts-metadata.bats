#!/usr/bin/env bats
# netfault --hosts: the times and inode numbers of files, across calls, hosts, kills and power failures.
# shellcheck disable=SC2154,SC2016
# bats file_tags=tool:netfault,tool:simtime,tier:rest,sanitized-long
# inputs: netfault simtime tests/fixtures/nodes/echo.c

load netfault

setup() {
	export PATH="${FAULTLINE_BIN:-$BATS_TEST_DIRNAME/../../build/bin}:$PATH" LC_ALL=C
	cd "$BATS_TEST_TMPDIR" || return
}

# hosts OPTION...: the hosts' output is in $output.
hosts() {
	run -0 timeout 300 netfault --hosts --scratch --seed 1 "$@" </dev/null
}

@test "files keep their times and inode numbers across a kill and a power failure, and new files get other numbers" {
	printf '{"at":"%s","type":"%s","node":"n1","for":"1s"}\n' 2h kill 3h crash >plan
	hosts --lose-unsynced --plan plan --until 4h -n 'n1=[ -e a ] || { echo >a; sleep 1h; mkdir b; ln -s a c; sync; }
		echo $(stat -c "%n %i %w %x %y %z" a b c); stat -c "new %i" "$(mktemp -p .)"; exec sleep 9h'
	assert_equal "$(grep -c ': a ' <<<"$output")" 3
	assert_equal "$(grep ': a ' <<<"$output" | sort -u | wc -l)" 1
	assert_line --regexp ': a [0-9]+ 2023-11-14 22:13:20.* b [0-9]+ 2023-11-14 23:13:20'
	assert_equal "$(grep -oE ' [0-9]{13}' <<<"$output" | sort -u | wc -l)" 6
}

@test "a removal or a write that a power failure undoes leaves the inode number and the modification time" {
	cat >server <<-'SH'
		#!/bin/sh
		mkdir -p "$HOSTNAME" && cd "$HOSTNAME" || exit
		if [ ! -e log ]; then
			mkdir dir && echo >file && echo old >old && ln -s file link && echo >log && sync && sleep 5
			echo >>log && stat -c '%n %i %y' dir file link old log
			rm -r dir file link && echo >new && mv new old
		else
			stat -c '%n %i %y' dir file link log 2>/dev/null
			grep -qs old old && stat -c '%n %i %y' old
		fi
		exec sleep 99
	SH
	chmod +x server
	echo '{"at":"6s","type":"crash","node":"*","for":"1s"}' >plan
	local scratches=("" "$PWD")
	for scratch in "${scratches[@]:0:$(scaled 2 1)}"; do
		TMPDIR=$scratch hosts --lose-unsynced --disk posix --plan plan --until 8s -n 8 -- ./server
		sort <<<"$output" | uniq -c >counts
		assert_equal "$(wc -l <counts)" 40
		assert_equal "$(awk '$1 == 2 { print $3 }' counts | sort -u | xargs)" 'dir file link log old'
	done
}

@test "all hosts see the same time and inode number of a file" {
	hosts -n 'n1=sleep 1; echo >a; stat -c "%i %Y" a; exec sleep 99' --client 'c1=echo >b; sleep 9; stat -c "%i %Y" a'
	assert_equal "${lines[1]}" "${lines[0]/n1/c1}"
	assert_line --index 1 --regexp ' 1700000001$'
}

@test "a rename, a link, a chmod and calls that fail keep the modification time" {
	hosts -n 'n1=exec sleep 99' --client 'c1=mkdir d d/e; echo >d/e/f; echo >a; sleep 5
		mv a b; ln b c; chmod 600 b; rm c; { rmdir d/e; mkdir d/e; mv -T d/e/f d/e; echo 3<b >&3; } 2>/dev/null
		echo $(stat -c "%Y %Z" b d d/e d/e/f) | sed s/170000000//g'
	assert_output 'c1: 0 5 0 0 0 0 0 0'
}

@test "a time that a program sets is kept, in the past and in the future" {
	hosts -n 'n1=exec sleep 99' --client 'c1=touch -d @4000000000 a; touch -d @1000000000 b; echo >c; sleep 5
		cp -p a d; touch -a c; touch -m -d @4100000000 a; stat -c "%X %Y" a b c d; touch a; stat -c "%X %Y" a'
	assert_output "$(printf 'c1: %s %s\n' 4000000000 4100000000 1000000000 1000000000 1700000005 1700000000 \
		4000000000 4000000000 1700000005 1700000005)"
}

# steps <PROGRAM: runs Python on a host.  `show` prints the seconds of a file's access, modification and change.
steps() {
	{
		echo 'import ctypes, os, socket; from time import sleep'
		echo 'def show(file): print(*(time - 1700000000 for time in os.stat(file)[7:10]))'
		cat
	} >steps.py
	hosts -n 'n1=exec sleep 99' --client "c1=exec $(python3 -I -c 'import sys; print(sys.executable)') -S ./steps.py"
}

@test "a write keeps the access time" {
	steps <<-'PY'
		fd = os.open("a", os.O_RDWR | os.O_CREAT)
		sleep(1), os.write(fd, b"x"), sleep(1), show("a")
	PY
	assert_output 'c1: 0 1 1'
}

@test "a removed file keeps its inode number and times when a program looks at it through /proc" {
	steps <<-'PY'
		fd = os.open("a", os.O_RDWR | os.O_CREAT)
		number = os.fstat(fd).st_ino
		sleep(1), os.unlink("a"), sleep(1), show(f"/proc/self/fd/{fd}")
		print(os.fstat(fd).st_ino == number)
	PY
	assert_output $'c1: 0 0 1\nc1: True'
}

@test "sendfile and splice set the modification time" {
	steps <<-'PY'
		source, copy = (os.open(name, os.O_RDWR | os.O_CREAT) for name in "ab")
		pipe = os.pipe()
		os.write(source, b"x"), os.write(pipe[1], b"x")
		sleep(1), os.sendfile(copy, source, 0, 1), sleep(1), show("b")
		sleep(1), os.splice(pipe[0], copy, 1), sleep(1), show("b")
	PY
	assert_output $'c1: 0 1 1\nc1: 0 3 3'
}

@test "a Unix socket, an unnamed file and the target of a link get the time of their creation" {
	steps <<-'PY'
		AT_FDCWD, AT_SYMLINK_FOLLOW = -100, 0x400
		os.mkdir("d"), os.symlink("d/target", "link")
		sleep(1), socket.socket(socket.AF_UNIX).bind("d/socket"), sleep(1), show("d/socket"), show("d")
		sleep(1), open("link", "w"), sleep(1), show("d")
		fd = os.open("d", os.O_TMPFILE | os.O_RDWR)
		sleep(1), ctypes.CDLL(None).linkat(AT_FDCWD, b"/proc/self/fd/%d" % fd, AT_FDCWD, b"named", AT_SYMLINK_FOLLOW)
		sleep(1), show("named")
	PY
	assert_output $'c1: 1 1 1\nc1: 0 1 1\nc1: 0 3 3\nc1: 4 4 5'
}

@test "unnamed files get new inode numbers, even if the kernel reuses one within a tick" {
	cat >unnamed.py <<-'PY'
		import os
		numbers = set()
		for _ in range(50):
		    fd = os.open(".", os.O_TMPFILE | os.O_RDWR)
		    numbers.add(os.fstat(fd).st_ino), os.close(fd)
		print(len(numbers))
	PY
	python3 unnamed.py || skip "the file system has no O_TMPFILE"
	run -0 timeout 300 simtime -- "$(python3 -I -c 'import sys; print(sys.executable)')" -S unnamed.py </dev/null
	assert_output 50
}

@test "a restored file keeps its inode number if another file has used its real inode meanwhile" {
	cat >server <<-'SH'
		#!/bin/sh
		mkdir "$HOSTNAME" 2>/dev/null && { mkdir "$HOSTNAME/d" && echo >"$HOSTNAME/f" && sync; }
		stat -c '%n %i' "$HOSTNAME"/[df] 2>/dev/null
		sleep 1 && rm -rf "${HOSTNAME:?}"/* && exec sleep 99
	SH
	chmod +x server
	echo '{"at":"2s","type":"crash","node":"*","for":"1s"}' >plan
	TMPDIR=$PWD hosts --lose-unsynced --disk posix --plan plan -n 4 --client 'c1=sleep 1.5
		for n in n1 n2 n3 n4; do mkdir $n/a $n/b; touch $n/x $n/y; done; rm -r n?/*; sleep 2' -- ./server
	((${#lines[@]} > 8))
	assert_equal "$(sort -u <<<"$output" | wc -l)" 8
}
