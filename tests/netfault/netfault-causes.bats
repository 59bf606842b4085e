#!/usr/bin/env bats
# netfault --seeds: the error that a verdict quotes, --keep-going, and the warnings of a search.
# shellcheck disable=SC2016,SC2154
# bats file_tags=tool:netfault,tier:rest,sanitized-long
# inputs: lincheck netfault raft-node simtime spacetime

load search

three_causes() {
	script server 'case $((FAULTLINE_SEED % 4)) in' '1) echo "error: bad checksum in block $FAULTLINE_SEED of $HOSTNAME"; exit 1 ;;' \
		'2) [ -e lock ] && { echo "error: stale lock"; exit 1; } ;;' '3) : >wrong ;;' 'esac' ': >lock; exec sleep 99'
	printf '{"at":"%s","type":"restart","node":"n1"}\n' 1s 2s >plan
	options=(--hosts -n 1 --plan plan --until 3s --judge 'test ! -e wrong' --seeds 1-9 --keep-going)
}

@test "--keep-going groups the failures by cause, and shrinks the first of each" {
	three_causes
	failing_search "${options[@]}" --keep found -- ./server
	assert_line --index 0 '7 of 9 seeds fail, with 3 causes:'
	assert_line --index 1 --partial '3 seeds (1,5,9): n1: error: bad checksum in block 1 '
	assert_line --index 2 --partial '2 seeds (2,6): n1: error: stale lock'
	assert_line --index 3 --partial '2 seeds (3,7): the judge'
	assert_equal "$(echo found/*/index.html)" "$(echo found/seed-{1,2,3}/index.html)"
	assert_equal "$(wc -l <found/seed-2/plan)" 1
}

# bats test_tags=long
@test "--keep-going does not depend on --jobs, passes without a failure, and leaves --kee its meaning" {
	three_causes
	failing_search "${options[@]}" --shrink 0s --jobs 1 --kee found -- ./server
	mv report serial
	failing_search "${options[@]}" --shrink 0s --jobs 9 --kee found -- ./server
	diff serial report
	run -0 netfault "${options[@]/1-9/4,8}" -- ./server
	assert_line '2 seeds, none fails'
}

@test "--keep-going reports the failures before a run that tests nothing" {
	three_causes
	sed -i '2i [ $FAULTLINE_SEED != 3 ] || exit 127' server
	run -2 netfault "${options[@]}" --shrink 0s -- ./server
	assert_line '2 of 2 seeds fail, with 2 causes:'
	assert_line --partial 'seed 3: cannot run'
}

@test "a cause includes Python's frame, an error code and Redis' reason, but no unrelated last line" {
	while IFS='|' read -r causes format death; do
		script server 'set -- $(echo "$FAULTLINE_SEED" | tr 12 XY) $FAULTLINE_SEED' "printf '$format\n' \$1 \$2 >&2; $death"
		failing_search --lockstep -n 1 --seeds 1-2 --shrink 0s --keep-going -- ./server
		assert_line --index 0 --partial "with $causes cause"
	done <<-'END'
		1|served /%s in %s ms|kill -SEGV $$
		1|INFO served /%s in %s ms|exit 1
		1|Error: the adapter has lost %s\nkvload: no write succeeded in %s s|exit 1
		2|cannot open%.0s: errno %s|exit 1
		2|Traceback (most recent call last):\n  File "a.py%.0s", line %s, in f\nAssertionError|exit 1
		2|=== REDIS BUG REPORT START ===\n# Guru Meditation: %s %s|seq 99 >&2; kill -SEGV $$
	END
}

@test "shrinking does not turn a failure into another one" {
	script server '[ -e lock ] && { echo "error: deep"; exit 1; }' ': >lock; sleep 2; echo "error: shallow"; exit 1'
	echo '{"at":"1s","type":"restart","node":"n1"}' >plan
	failing_search --hosts -n 1 --plan plan --until 3s --seeds 1 -- ./server
	assert_line --index 0 --partial 'error: deep'
}

@test "the verdict quotes a logger's error, and neither the banner nor the shutdown" {
	while IFS='|' read -r error after; do
		printf '%s\n' 'Server 1.0 is starting' "$error" "$after"{,,,,,,,,,,,} >lines
		run -1 netfault --lockstep --seed 1 --keep found -n "n1=cat '$PWD/lines' >&2; exit 1" </dev/null
		assert_regex "$(grep '<h1' found/index.html)" 'fails: n1: [^ ].*bad id[^ ]*; node'
	done <<-'END'
		    2023-11-14T22:13:24.388Z [ERROR] store: bad id|    2023-11-14T22:13:24.388Z [INFO]  exit: code=1
		    2023-11-14T22:13:24.388Z store: bad id|
		{"level":"fatal","msg":"bad id"}|{"level":"info","msg":"closed"}
		time=1 level=ERROR msg="bad id"|time=1 level=INFO msg=closed
		[7] 2023/11/14 22:13:24.1 [FTL] bad id|[7] 2023/11/14 22:13:24.1 [INF] Server Exiting..
		2023-11-14 22:13:24 UTC [7] FATAL:  bad id|2023-11-14 22:13:24 UTC [7] LOG:  database system is shut down
		2023-11-14 22:13:24 0 [ERROR] InnoDB: bad id|2023-11-14 22:13:24 0 [ERROR] Aborting
		22:13:24.388 [main] ERROR a.Store - bad id|22:13:24.388 [main] INFO a.Store - closed
		F1114 22:13:24.388 7 store.cc:9] bad id|I1114 22:13:24.388 7 store.cc:9] closed
		  cannot start: bad id|
	END
}

# causes COUNT SCRIPT OPTION...: searches three seeds of a server that fails.  $S is the seed.
causes() {
	script server 'S=$FAULTLINE_SEED' "$2"
	failing_search --hosts --until 1s --seeds 1-3 --shrink 0s --keep-going "${@:3}"
	assert_line --index 0 --partial "with $1 cause"
}

@test "a cause ignores the names of nodes, ports, offsets, and where a long line is cut" {
	causes 1 'set -- - east west north east; shift $S; [ "$(hostname)" = $1 ] || exec sleep 9; echo "error: $1 has lost $2"; exit 1' \
		-n east=./server -n west=./server -n north=./server
	causes 1 'echo "error: n1.local:3000$S has sent data.db:$S"; exit 1' -n n1=./server
	causes 1 'echo "error: block $(seq -s "" $S) is corrupt:" $(yes unreadable | head -n 40); exit 1' -n n1=./server
}

@test "a cause ignores the name of the scratch directory" {
	failing_search --lockstep --seeds 1-30 --shrink 0s --keep-going -n 'n1=echo "cannot open $PWD/data" >&2; exit 1'
	assert_line --index 0 --partial 'with 1 cause'
}

@test "a cause includes the end of a long line, and the frame of a Go or Java error" {
	causes 3 'echo "fatal:" $(yes context | head -n 40) $(echo $S | tr 123 XYZ); exit 1' -n n1=./server
	causes 3 'printf "panic: nil map\n\ngoroutine 1 [running]:\npanic()\n\t/go/src/runtime/panic.go:7\nmain.f()\n\t/a.go:$S +0x1\n"; exit 2' \
		-n n1=./server
	causes 3 'printf "Exception in thread \"main\" java.lang.NullPointerException\n\tat A.f(A.java:$S)\n"; exit 1' -n n1=./server
}

@test "a workload's limits are different causes" {
	script draw 'echo --workload=lin-kv:time=1s,$([ $FAULTLINE_SEED = 1 ] && echo messages=1 || echo median=1ms)'
	failing_search --lockstep --delay 5ms --draw ./draw --seeds 1-2 --shrink 0s --keep-going -n 3 -- raft-node --quiet
	assert_line --index 0 --partial 'with 2 causes'
}

@test "the verdict has the error of a long JSON line, without its stack trace" {
	padding=$(printf 'x%.0s' {1..600})
	echo "{\"level\":\"fatal\",\"msg\":\"cannot start\",\"path\":\"$padding\",\"error\":\"bad id\",\"stacktrace\":\"$padding\"}" >lines
	failing_search --lockstep --seeds 1 --shrink 0s -n "n1=cat '$PWD/lines' >&2; exit 1"
	assert_line --index 0 --regexp '"cannot start".*"error":"bad id"}; node'
}

@test "the verdict finds the error in a log of several lines" {
	while read -r log; do
		printf '%b\n' "$log" >lines
		failing_search --lockstep --seeds 1 --shrink 0s -n "n1=cat '$PWD/lines' >&2; exit 1"
		assert_line --index 0 --regexp 'bad id; node'
	done <<-'END'
		==> Starting agent...\n==> Failed to load: bad id
		2023-11-14 22:13:20,123 - store - CRITICAL - bad id\n2023-11-14 22:13:20,123 - store - INFO - closed
		Traceback (most recent call last):\n  File "a.py", line 3, in f\nstore.Torn: id, bad id\n22:13:20,123 store INFO closed
		2023-11-14T22:13:20.100Z\terror\tbad id\n2023-11-14T22:13:20.100Z\tinfo\tclosed
		{"level":60} bad id\n{"level":30,"msg":"closed"}
		22:13:20 UTC [9] PANIC:  bad id\n22:13:20 UTC [8] FATAL:  the database system is starting up\n22:13:20 UTC [7] LOG:  closed
		22:13:20 UTC [9] FATAL:  bad id\n22:13:20 UTC [9] CONTEXT:  WAL redo\n22:13:20 UTC [7] LOG:  closed
		java.lang.RuntimeException: no start\nCaused by: java.io.IOException: bad id\n22:13:20 - ERROR [main] - Exiting JVM with code 1
		F1114 22:13:20.1 7 a.cc:9] bad id\n*** Check failure stack trace: ***\n*** SIGABRT (@0x7) received by PID 7; stack trace: ***
	END
}

@test "a search prints each kind of warning, not only those of the first seed that has one" {
	script client 'sleep 1; [ $FAULTLINE_SEED = 1 ] || for i in 1 2 3; do' \
		'echo "{\"type\":\"invoke\",\"f\":\"read\",\"process\":$FAULTLINE_SEED}"; done >history'
	echo '{"type":"kill","node":"n1","after":"rename"}' >plan
	for jobs in 1 3; do
		run -0 --separate-stderr netfault --hosts -n 'n1=exec sleep 9' --client c1=./client --plan plan --seeds 1-3 --jobs $jobs
		assert_line --index 1 --partial 'never fired'
		assert_line --index 2 --regexp '^  warning +seed 2 and 1 more: client 2 never succeeded'
		refute_line --index 3 --partial never
	done
}
