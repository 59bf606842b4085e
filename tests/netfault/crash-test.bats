#!/usr/bin/env bats
# faultline crash-test: verdicts, reports, errors and cleanup, with shell scripts as programs.
# shellcheck disable=SC2016,SC2154
# bats file_tags=tool:netfault,tool:faultline,tier:rest,sanitized-only
# inputs: faultline netfault simtime man/man1/faultline-crash-test.1

load crash-test

replace='sync t; mv t f; sync .'

@test "sed -i lacks an fsync; the damaged state is kept, and the printed command reproduces it" {
	run -1 crash_test --setup 'echo old >f' --check "$atomic" -- sed -i s/old/new/ f
	assert_line --regexp '^unsafe: 1 weakness; '
	assert_line --regexp '^1\. power failure after rename sed.* to f, and after the exit'
	assert_line --regexp 'files   f: (empty|4 bytes, all zero)'
	assert_line --regexp "remedy  fsync 'sed.*' before the rename to 'f'"
	run -1 bash -c "${lines[-1]}" </dev/null
	diff -r crash-test crash-test.2
	run -1 grep -E 'old|new' crash-test/files/f
}

@test "a safe script passes with its counts, and each state is checked once" {
	run -0 crash_test --setup 'echo old >f' --check "echo >>\"\$FAULTLINE_HOME/checks\"; $durable" -- sh -c "echo new >t; $replace"
	assert_output "passed: the check accepts $(wc -l <checks) states at 6 crash points
That is every point, and every state of the ext4 model."
	[ ! -e crash-test ]
}

@test "an overwrite of four blocks or four sectors has all 16 states" {
	for model in ext4:16384 posix:2048; do
		run -0 crash_test --disk ${model%:*} --point 2 --setup "yes | head -c ${model#*:} >new; tr y n <new >f" --check true \
			-- dd if=new of=f bs=16k conv=notrunc status=none
		assert_line 'passed: the check accepts 16 states at 1 crash point'
	done
}

@test "a sample includes the extremes, is reported as a sample, and does not depend on --jobs" {
	for jobs in 1 3; do
		run -1 crash_test --jobs $jobs --setup 'yes | head -c 99999 >new; tr y n <new | tee old >f' \
			--check '[ $FAULTLINE_EXITED = 0 ] || ! cmp -s f old' -- dd if=new of=f bs=1M conv=notrunc status=none
		assert_line --partial 'Not exhaustive: at 1 point, only a sample'
		echo "$output" >$jobs
		rm -r crash-test
	done
	cmp 1 3
}

@test "each usual mistake is one weakness with its remedy" {
	while IFS='|' read -r script remedy; do
		updates 1 "$script"
		assert_line --partial 'unsafe: 1 weakness;'
		assert_line --partial "remedy  $remedy"
	done <<-.
		echo new >f|do not write 'f' in place
		echo new >t; sync t; rm f; mv t f; sync .|do not remove 'f' first
		echo new >t; sync t; mv t f|fsync the directory '.' after the rename to 'f'
		echo new >>f|fsync 'f' before reporting success
	.
}

@test "the contents of a renamed directory must be flushed before the rename" {
	run -1 crash_test --disk posix --check '[ ! -e d ] || grep -q x d/s/f' -- sh -c 'mkdir -p t/s; echo x >t/s/f; mv t d'
	assert_line --partial "fsync the files in 't' before the rename to 'd'"
	assert_line --partial "fsync the directory 't/s' before the rename to 'd'"
}

@test "a state that both a kill and a later power failure leave is one weakness" {
	run -1 crash_test --setup 'echo 1 | tee a >b; echo 2 | tee c >d' --check 'cmp a b' -- sh -c 'mv c a; mv d b'
	assert_line --partial 'unsafe: 1 weakness;'
	assert_line '1. kill after rename c to a, before rename d to b (point 2)'
}

@test "the check reads what the program has printed" {
	local check='! cat "$FAULTLINE_STDOUT" "$FAULTLINE_STDERR" | grep -avxFf f'
	is_safe --setup ': >f' --check "$check" -- sh -c 'for i in 1 2; do echo $i >>f; sync f; echo $i; done'
	for fd in 1 2; do
		is_unsafe "fsync 'f' before reporting" --setup ': >f' --check "$check" -- sh -c "echo 1 >>f; echo 1 >&$fd; sync f"
	done
}

@test "a recovery in the check affects neither the program nor the kept state" {
	run -1 crash_test --keep new/kept/ --setup 'echo old >f' --check 'mv f g && [ -s g ]' -- sh -c 'echo new >f; cat f'
	assert_equal "$(ls new/kept/files)" f
}

@test "states that differ only in a hard link are both checked" {
	run -1 crash_test --setup 'touch f g' --check '[ ! f -ef g ]' -- sh -c 'rm g; ln f g; rm g'
}

@test "absolute paths lead to the state under test, with and without namespaces" {
	for _ in 1 2; do
		run -1 crash_test --setup 'echo old >g; ln -s "$PWD/g" f' --check "$atomic" -- sed -i s/old/new/ g
		run -1 crash_test --setup 'echo old >f; pwd >where' --check "cd \"\$(cat where)\" && $atomic" -- sed -i s/old/new/ f
		updates 0 "pwd >where; echo new >\"\$PWD/t\"; $replace"
		export NETFAULT_ISOLATION=0
	done
}

@test "the printed command repeats the input, the options and an unusual file name" {
	echo new >text
	input=text run -1 crash_test --disk posix --seed 7 --time 10m --check '[ -z "$(find . -type f -empty)" ]' \
		-- sh -c 'grep new >"$0"' $'it\'s\n*'
	assert_line --partial ' --disk posix --seed 7 --time 600s '
	run -1 bash -c "${lines[-1]}"
	diff -r crash-test crash-test.2
}

@test "scripts that the commands name are copied, and other files are not" {
	mkdir sub
	echo 'echo >f; echo "# changed" >>sub/save.sh' | tee original >sub/save.sh
	run -0 crash_test --check '[ ! -e original ]' -- sh sub/save.sh
	cmp original sub/save.sh
}

@test "a failure without a crash is status 2" {
	run -2 crash_test --setup 'echo reason; false' --check true -- touch f
	assert_output $'faultline crash-test: the setup exits with status 1\n  reason'
	updates 2 'echo "simtime: this run is not repeatable" >&2; exit 4'
	assert_line --partial 'the program exits with status 4 without a crash'
	updates 2 'echo wrong >f'
	assert_line --partial 'the check exits with status 1 on the result of a run without a crash'
	run -2 crash_test --time 1s --check 'sleep 600' -- touch f
	assert_line --partial 'does not finish in time'
}

@test "invalid usage is status 2" {
	run -2 crash_test -- true
	run -2 crash_test --check true
	for option in --keep=. --disk=xfs --point=9; do updates 2 'echo new >f' $option; done
}

@test "a simtime that is missing or cannot trace is status 4" {
	mkdir bin
	cp "$FAULTLINE_BIN/netfault" bin
	run -4 bash -c 'exec -a "faultline crash-test" bin/netfault --check true -- touch f' </dev/null
	assert_line --partial "this run needs simtime, but '$(pwd -P)/bin/simtime' is missing"
	printf '#!/bin/sh\necho "simtime: nothing can be traced here" >&2; exit 4\n' >bin/simtime
	chmod +x bin/simtime
	run -4 bash -c 'exec -a "faultline crash-test" bin/netfault --check true -- touch f' </dev/null
	assert_line --partial 'cannot run the program in virtual time'
}

@test "a program that changes no file gets a warning" {
	run -0 crash_test --check true -- true
	assert_line --partial 'warning: the program changes no file'
}

@test "changes outside the directory get a warning, and are never rolled back" {
	mkdir outside
	TMPDIR=$PWD run -0 crash_test --disk posix --setup 'mkdir d; touch d/old; echo a >f' --check true \
		-- sh -c 'rm -r d; ln -s "$FAULTLINE_HOME/outside" d; echo b >>f; mv f d; echo c >d/g'
	assert_line --partial 'warning: the program changes files outside'
	refute_line --partial 'every state'
	assert_equal "$(echo outside/*; cat outside/*)" $'outside/f outside/g\na\nb\nc'
}

@test "unflushed data behind a hard link is one weakness, and unrelated files are not blamed" {
	run -1 crash_test --setup ': >b' --check 'test ! -e a || grep -q 1 a' -- sh -c 'echo 1 >t; ln t a; rm t; echo 2 >u; echo 3 >b'
	assert_line --regexp '^unsafe: 1 weakness; '
	assert_line "   remedy  fsync the file before linking it to 'a'"
}

@test "a program that leaves a background process gets a warning" {
	run -0 crash_test --check 'test ! -e b' -- sh -c 'touch a; (sleep 1; touch b) &'
	assert_line --partial 'warning: the program exits before its background processes'
	refute_line --partial 'every state'
	run -1 crash_test --check 'test ! -e b' -- sh -c 'touch a; (sleep 1; touch b; rm b) & wait'
	refute_line --partial warning
}

@test "the initial files include what a short background process of the setup writes" {
	run -0 crash_test --setup '(while kill -0 $$; do :; done; sh -c "echo old >f") &' --check 'grep -qx old f' -- touch g
	assert_line --partial 'every state'
}

# bats test_tags=long
@test "--time skips points, but not the exit, and a terminal shows the progress" {
	echo 'for i in $(seq 60); do echo $i >>f; done' >append.sh
	echo 'sleep 0.2; [ $FAULTLINE_EXITED = 0 ] || grep -q 60 f' >check.sh
	run -1 script -qec 'faultline crash-test --time 8s --jobs 1 --check "sh check.sh" -- sh append.sh' /dev/null </dev/null
	assert_output --regexp 'point [0-9]+ of 62.*--time has skipped.*after the exit'
}

@test "no process or directory is left after a verdict, a closed pipe or a signal" {
	local daemon='setsid sleep 600 & echo $! >>"$FAULTLINE_HOME/pids"'
	mkdir tmp
	export TMPDIR=$PWD/tmp
	run -0 crash_test --setup "$daemon" --check "$daemon" -- touch f
	crash_test --check "$daemon" -- touch f | head -n 0
	for signal in 2 15; do
		env --default-signal=INT faultline crash-test --check "$daemon; touch '$PWD/$signal'; wait" -- touch f </dev/null 3>&- &
		eventually test -e $signal
		kill -$signal $!
		wait $! || status=$?
		assert_equal "$status" $((128 + signal))
	done
	rmdir tmp
	while read -r pid; do [ ! -e "/proc/$pid" ]; done <pids
}

@test "--help fits in 80 columns, and has the options of the manual page" {
	run -0 crash_test --help
	refute_line --regexp '.{81}'
	diff <(sed -nE 's/^ +(-., )?--([a-z]+).*/\2/p' <<<"$output") \
		<(sed -nE 's/^\.It .*Fl -([a-z]+).*/\1/p' "$top/man/man1/faultline-crash-test.1")
}
