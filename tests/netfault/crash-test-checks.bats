#!/usr/bin/env bats
# faultline crash-test: the surroundings of the program and of its checks: ports, locks, paths, input and limits.
# shellcheck disable=SC2016,SC2030,SC2031,SC2154
# bats file_tags=tool:netfault,tool:faultline,tier:rest,unsanitized
# inputs: faultline netfault simtime

load crash-test

replace='echo new >t; sync t; mv t f; sync .'

# Writes server.py, which listens on a port and holds a lock while it runs a shell command.  Sets `port` to a free one.
write_server() {
	cat >server.py <<-'.'
		import fcntl, socket, subprocess, sys
		listener = socket.create_server(("127.0.0.1", int(sys.argv[1])))
		print(listener.getsockname()[1], flush=True)
		lock = open(sys.argv[2])
		fcntl.flock(lock, fcntl.LOCK_EX | fcntl.LOCK_NB)
		sys.exit(subprocess.call(sys.argv[3], shell=True))
	.
	server='/usr/bin/python3 -BIS server.py'
	port=$($server 0 . true 2>/dev/null || true)
}

@test "the program's port and lock are free for each check, with and without namespaces" {
	write_server
	for _ in 1 2; do
		run -0 crash_test --jobs 3 --setup 'echo old >f; : >lock' --check "$server $port lock 'sleep 0.05; $durable'" \
			-- sh -c "exec $server $port lock '$replace'"
		refute_line --partial warning
		export NETFAULT_ISOLATION=0
	done
}

@test "checks that share a lock outside the directory are repeated one at a time" {
	touch lock
	run -0 crash_test --jobs 3 --setup 'echo old >f' --check "flock -n '$PWD/lock' sleep 0.1 && $atomic" -- sh -c "$replace"
	assert_line --partial 'every state'
}

@test "a check can use a server of the machine" {
	write_server
	$server "$port" server.py 'touch ready; while [ ! -e stop ]; do sleep 0.1; done' >/dev/null 3>&- &
	eventually test -e ready
	run crash_test --setup 'echo old >f' --check "bash -c ': </dev/tcp/127.0.0.1/$port' && $atomic" -- sh -c "$replace"
	touch stop
	wait $!
	assert_success
}

@test "a link from outside leads to the damaged state, with and without namespaces" {
	for _ in 1 2; do
		APP=$PWD/app run -1 crash_test --setup 'echo old >f; ln -sfn "$PWD" "$APP"' --check 'grep -qxE "old|new" "$APP/f"' \
			-- sed -i s/old/new/ "$PWD/app/f"
		export NETFAULT_ISOLATION=0
	done
}

@test "a program that changes only files outside is status 2, and its hint brings HOME inside" {
	run -2 crash_test --check true -- touch "$PWD/f"
	assert_line --partial "nothing was tested: the program changes only files outside the scratch directory, such as '$(pwd -P)/f'"
	assert_line --partial 'a relative path'
	run -2 crash_test --check true -- sh -c 'echo new >$(mktemp)'
	mkdir home
	HOME=$PWD/home run -2 crash_test --check true -- sh -c 'echo new >~/f'
	assert_line --partial "'export HOME=\$PWD;'"
	HOME=$PWD/home run -1 bash -c "faultline crash-test --setup 'export HOME=\$PWD; echo old >~/f' --check 'export HOME=\$PWD; [ -s ~/f ]' \
		${lines[1]##*and run: }" </dev/null
}

@test "the hint brings an XDG directory inside" {
	mkdir -p home/.config
	export HOME=$PWD/home XDG_CONFIG_HOME=$PWD/home/.config
	run -2 crash_test --check true -- sh -c 'echo new >$XDG_CONFIG_HOME/f'
	assert_line --partial "'export HOME=\$PWD XDG_CONFIG_HOME=\$PWD;'"
	run -1 bash -c "faultline crash-test --setup 'echo old >f' --check '[ -s f ]' ${lines[1]##*and run: }" </dev/null
}

@test "a file in /dev/shm causes no warning, but is status 2 if nothing else changes" {
	[ -w /dev/shm ] || skip "there is no /dev/shm"
	local shared
	shared=$(mktemp -p /dev/shm)
	run crash_test --check true -- sh -c "echo >$shared"
	local alone=$status
	run crash_test --check true -- sh -c "echo >$shared; : >f"
	rm "$shared"
	assert_equal "$alone $status" '2 0'
	assert_line --partial 'every state'
}

@test "a change outside through a symbolic link or a mapping is status 2" {
	for _ in creation truncation; do
		run -2 crash_test --setup 'ln -s "$FAULTLINE_HOME/x" f' --check true -- sh -c 'echo new >f'
	done
	run -2 crash_test --check true -- /usr/bin/python3 -BIS -c "import mmap, os; mmap.mmap(os.open('$PWD/x', os.O_RDWR), 0)[0] = 0"
	assert_line --partial 'nothing was tested'
}

@test "a change to the setup's file in TMPDIR causes a warning" {
	unset TMPDIR
	run -0 crash_test --setup ': >$TMPDIR/f' --check true -- sh -c 'echo >$TMPDIR/f; : >g'
	assert_line --partial "outside the scratch directory, such as '\$TMPDIR/f'"
}

@test "a program that exits before its background process writes is status 2, until it waits" {
	run -2 crash_test --setup 'echo old >f' --check "$atomic" -- sh -c '(sleep 1; echo new >f) &'
	assert_line --partial 'nothing was tested: the program exits before its background processes'
	run -1 crash_test --setup 'echo old >f' --check "$atomic" -- sh -c '(sleep 1; echo new >f) & wait'
}

@test "the changes of the setup's server are named as not tested, and are status 2 if nothing else changes" {
	local server='echo old >f; (read -r line <"$FAULTLINE_HOME/requests"; echo "$line" >"$PWD/f") &'
	local client='echo new >"$FAULTLINE_HOME/requests"; until grep -q new f; do :; done'
	mkfifo requests
	run -2 crash_test --setup "$server" --check "$atomic" -- sh -c "$client"
	assert_line --regexp 'nothing was tested: .* let the program start its server'
	run -0 crash_test --setup "$server" --check "$atomic" -- sh -c "$client; : >g"
	assert_line --partial "warning: a background process of the setup changes files, such as 'f'"
	refute_line --partial 'every state'
	run -0 crash_test --setup "$server" --check true -- sh -c 'mkdir d; mv f d; mv d e'
	assert_line --partial 'every state'
}

@test "a check that fails on its own leftovers gives no verdict" {
	run -2 crash_test --setup 'echo old >f' --check "mkdir '$PWD/lock' && $atomic" -- sh -c "$replace"
	assert_line --partial 'the check exits with status 1 when it is repeated on the result of a run without a crash'
}

@test "a temporary file outside that is gone again causes no warning" {
	run -0 crash_test --check true -- sh -c 'echo 1 >"$0/t"; mv "$0/t" "$0/u"; rm "$0/u"; : >f' "$PWD"
	assert_line --partial 'every state'
}

# rest PROGRAM: prints what is left of stdin after a test of that script.
rest() {
	timeout 600 faultline crash-test --check true -- sh -c "$1; : >f" >/dev/null
	cat
}

@test "the input that the program has not read is left to the caller" {
	seq 3000 >numbers
	{ declare -f rest; echo 'rest "$program"'; } >rest.sh
	for count in $(scaled '0 1 1500' 1500); do
		program="head -n $count >g"
		seq $((count + 1)) 3000 >expected
		rest "$program" <numbers | cmp - expected
		seq 3000 | rest "$program" | cmp - expected
		program=$program socat -t 600 - SYSTEM:'bash rest.sh' <numbers | cmp - expected
	done
}

@test "a line that the program only polls, or reads in part, is left to the caller" {
	assert_equal "$(seq 10 12 | rest '/usr/bin/python3 -IS -c "import select; select.select([0], [], [])"')" $'10\n11\n12'
	assert_equal "$(seq 10 12 | rest 'dd bs=1 count=4')" $'1\n12'
}

@test "a program that does not read is not delayed by an input that never ends" {
	mkfifo never
	exec 5<>never
	input=never run -0 crash_test --check true -- touch f
}

# Allows the images of one run only 1 MB.
with_little_memory() {
	FAULTLINE_MEMORY_PART=4000000 "$@"
}

@test "images that do not fit are recorded by further runs, with the same input and result" {
	local test=(--setup 'yes | head -c 600000 >ballast; echo old >f' --check "$durable" -- sh -c 'cat >t; sync t; rm f; mv t f; sync .')
	echo new >text
	input=text run -1 crash_test --keep kept "${test[@]}"
	rm -r kept
	input=text with_little_memory crash_test --keep kept "${test[@]}" >report || true
	assert_equal "$(<report)" "$output"
}

@test "a program whose runs differ is not reported as exhaustively tested" {
	run -0 with_little_memory crash_test --setup 'yes | head -c 1200000 >ballast' --check true \
		-- sh -c '! mkdir "$FAULTLINE_HOME/once" || echo >f; echo >g'
	assert_line --partial "Not exhaustive: the program's runs differ"
	refute_line --partial 'every state'
}

@test "both verdicts are reached under ulimit -v and ulimit -f" {
	ulimit -v $((2 << 20)) -f $((1 << 20))
	updates 0 "$replace"
	updates 1 'echo new >f'
}
