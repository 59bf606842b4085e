#!/usr/bin/env bats
# netfault --seeds: the commands that debug a failure and test its fix, and --keep-going.
# shellcheck disable=SC2016,SC2154
# bats file_tags=tool:netfault,tier:rest
# inputs: kvload lincheck netfault raft-node simtime spacetime

load search
load ../lib/eventually.bash

teardown() {
	[ -z "${pid-}" ] || { kill "$pid" && wait "$pid"; } || true
}

# A server that fails some time after a restart.
stale_lock() {
	script server "[ -e lock ] && ${1-true} && { sleep 0.2; echo 'error: stale lock'; exit 1; } # BUG" ': >lock' 'exec sleep 99'
}

assert_commands_follow_the_fix() {
	run -1 sh -c "$(tail -n 1 report)"
	run -1 sh -c "$(row regression)"
	sed -i /BUG/d server
	run -0 sh -c "$(tail -n 1 report)"
	run -0 sh -c "$(row regression)"
	assert_line --regexp '^[0-9]{2} seeds, none fails'
}

@test "the printed commands pass with a fixed server, whose client and judge need the whole run" {
	stale_lock
	failing_search --hosts -n 1 --nemesis kill --every 1s --calm 4s --until 30s --seeds 1-3 \
		--client 'c1=sleep 6' --client 'c2=sleep 5; : >done' --judge 'test -e done' -- ./server
	assert_commands_follow_the_fix
}

@test "the regression test still fails if the failure comes later, and a judge gets time for the recovery" {
	for judge in '' 'test -e up'; do
		script server 'rm -f up' '[ -e lock ] && { sleep 0.2; exit 1; } # BUG' ': >lock; sleep 0.5; : >up; exec cat 3>&1 >/dev/null'
		failing_search --virtual -n 1 --nemesis kill --every 1s --calm 4s --until 6s --seeds 1-3 ${judge:+--judge "$judge"} -- ./server
		sed -i s/0.2/0.21/ server
		run -1 sh -c "$(row regression)"
		sed -i s/0.21/0.2/ server
		assert_commands_follow_the_fix
	done
}

@test "--stop does not change the faults that the nemesis aims" {
	script server 'while sleep 0.1; do echo >new; mv new data; done'
	options=(--hosts --scratch -n 1 --seed 3 --nemesis kill --every 1s --until 9s --client 'c1=sleep 8')
	netfault "${options[@]}" --trace plain -- ./server
	netfault "${options[@]}" --trace stopped --stop -- ./server
	netfault "${options[@]}" --trace earlier --stop --until 8500ms -- ./server
	grep -q trigger plain
	diff <(sed 1d plain) <(sed 1d stopped)
	diff <(sed 1d plain) <(sed 1d earlier)
}

@test "a shrunk plan keeps the line that ends its fault" {
	script server 'while sleep 0.1; do date +%s >alive; done'
	script client 'sleep 3' '[ $(($(date +%s) - $(cat alive))) -lt 2 ] || exit 1 # BUG' 'sleep 3; rm alive; sleep 1; test -e alive'
	printf '{"at":"%s","type":"%s","node":"n1"}\n' 0.5s pause 4s resume >plan
	failing_search --hosts -n 1 --plan plan --seeds 1 --client c1=./client -- ./server
	sed -i /BUG/d client
	run -0 sh -c "$(tail -n 1 report)"
}

@test "the shrunk workload of a node that died passes with the fixed node, despite limits" {
	script server '[ -e "started-$1" ] && exit 1 # BUG' ': >"started-$1"' 'exec raft-node --quiet'
	failing_search --lockstep --workload lin-kv:time=4s,availability=30% --nemesis crash --every 1s --seeds 1-3 -n 3 -- ./server '{id}'
	assert_commands_follow_the_fix
}

@test "the report counts the other seeds, and its test omits those with another failure" {
	stale_lock '[ $((FAULTLINE_SEED % 2)) = 1 ]'
	sed -i '2i [ $FAULTLINE_SEED != 4 ] || exit 7' server
	echo '{"at":"1s","type":"restart","node":"n1"}' >plan
	failing_search --hosts -n 1 --plan plan --until 2s --seeds 1 --keep found -- ./server
	assert_equal "$(row 'other seeds')" '5 of 10 seeds fail in this way with the shrunk faults; the test below omits 1 with another failure'
	assert_regex "$(row regression)" 'netfault --seeds 1-3,5-10 '
	grep -q -e '--seeds 1-3,5-10' found/index.html
}

@test "the debug command stops the server at its death, with --ready, shrunk or not" {
	local -A death=([1h]='exit 1' [0s]='kill -ABRT $$')
	for time in 1h 0s; do
		script server "[ -e lock ] && { echo dying; ${death[$time]}; }" ': >lock; exec sleep 99'
		failing_search --hosts -n 1 --ready 'sleep 3' --nemesis kill --every 1s --until 4s --seeds 1-3 --shrink "$time" -- ./server
		sh -c "$(row debug | sed 's/&& /&exec /')" 2>"log-$time" 3>&- &
		pid=$!
		eventually grep 'gdb ' "log-$time"
		eventually grep 'State:.T' "/proc/$(sed -n 's/.*gdb -p //p' "log-$time")/status"
		teardown
		grep dying "log-$time"
	done
}

@test "the debug command of a workload prints its gdb commands, although the nodes' logs go to a file" {
	script server '[ -e started ] && exit 1' ': >started; exec raft-node --quiet'
	echo '{"at":"100ms","type":"restart","node":"n0"}' >plan
	failing_search --virtual --workload lin-kv:time=1s --plan plan --seeds 1 --shrink 0s -n 1 -- ./server
	sh -c "exec $(row debug)" >/dev/null 2>stopped 3>&- &
	pid=$!
	eventually grep 'n0: .*gdb -p' stopped
}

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

@test "the shrunk load of a node that died leaves the fixed node time to recover" {
	script server '[ -e lock ] && exit 1 # BUG' '[ -e lock ] && sleep 2' ': >lock; exec socat -u TCP-LISTEN:7,fork,reuseaddr /dev/null'
	echo '{"at":"0s","type":"kill","node":"n1","for":"500ms"}' >plan
	script adapter 'exec socat -u /dev/null TCP:n1:7 2>/dev/null'
	for calm in '' --calm=4s; do
		failing_search --hosts -n 1 --plan plan --ready './adapter && sleep 0.1' $calm --seeds 1 \
			--client 'c1=kvload --exec ./adapter --clients 1 --keys 1 --mix write --rate 2 --time 5s' -- ./server
		tail -n 1 report >"command$calm"
	done
	sed -i /BUG/d server
	run -0 sh command
	run -0 sh command--calm=4s
}

@test "the shrunk load has a successful write, although the fix fails those during the fault" {
	script server ': >"$([ -e started ] && echo lossy || echo started)"; sleep 1; rm -f lossy; exec sleep 99'
	script adapter 'case $1 in read) cat value 2>/dev/null; exit 0 ;; esac' '[ -e lossy ] && exit 0 # BUG' '[ ! -e lossy ] && echo $3 >value'
	echo '{"at":"0s","type":"restart","node":"n1"}' >plan
	failing_search --hosts -n 1 --plan plan --ready 'sleep 0.1' --seeds 1 --judge 'lincheck history' \
		--client 'c1=sleep 0.1; kvload --exec ./adapter --clients 1 --keys 1 --mix read,write --rate 10 --time 3s --history history' -- ./server
	sed -i /BUG/d adapter
	run -0 sh -c "$(tail -n 1 report)"
}

@test "a user's judge keeps the whole time between the calm and the end of the load" {
	script server 'rm -f up' '[ -e lock ] && exec sleep 99 # BUG' '[ -e lock ] && sleep 7' ': >lock; : >up; exec sleep 99'
	echo '{"at":"1s","type":"kill","node":"n1","for":"100ms"}' >plan
	for calm in '' --calm=2s; do
		failing_search --hosts -n 1 --plan plan $calm --seeds 1 --judge 'test -e up' \
			--client 'c1=kvload --exec true --clients 1 --keys 1 --mix write --rate 1 --time 10s' -- ./server
		tail -n 1 report >"command$calm"
	done
	sed -i /BUG/d server
	run -0 sh command
	run -0 sh command--calm=2s
}

@test "a workload that exceeds a limit keeps its whole load" {
	echo '{"at":"100ms","type":"crash","node":"*","for":"500ms"}' >plan
	failing_search --lockstep --workload lin-kv:time=2s,timeout=50ms,availability=99% --plan plan --seeds 1 -n 1 -- raft-node --quiet
	assert_regex "${lines[-1]}" ' --workload lin-kv:time=2s,timeout=50ms,availability=99% '
}

@test "shrinking does not prolong a fault by removing the line that ends it" {
	script server 'exec socat TCP-LISTEN:7,fork,reuseaddr SYSTEM:date\ +%Y'
	script other '[ -e lock ] && : >wrong # BUG' ': >lock; exec sleep 99'
	script client 'sleep 4; year=$(timeout 1 socat -u TCP:n1:7 - 2>/dev/null); sleep 5; [ "$year" = 2023 ] && [ ! -e wrong ]'
	while IFS='|' read -r option start end; do
		cp other n2
		printf '{"at":"%s","type":%s}\n' 1s "$start" 2s "$end" 3s '"restart","node":"n2"' >plan
		failing_search --hosts -n n1=./server -n n2=./n2 --plan plan "$option" --seeds 1 --client c1=./client
		sed -i /BUG/d n2
		run -0 sh -c "$(tail -n 1 report)" </dev/null
	done <<-'END'
		--calm=8s|"pause","node":"n1"|"resume","node":"n1"
		--scratch|"link","link":"c1>n1","loss":"100%"|"link","link":"c1>n1","loss":"0"
		--scratch|"skew","node":"n1","offset":"2000h"|"skew","node":"n1","offset":"0s"
		--link=c1>n1:loss=100%|"pause","node":"n2","for":"1ms"|"link","link":"c1>n1","loss":"0"
		--loss=100%|"pause","node":"n2","for":"1ms"|"heal","id":1000000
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
		assert_equal "${#lines[@]}" 3
	done
}

@test "a node that exits with unacknowledged data fails the run, even if a kill or a crash follows soon" {
	script server '[ -e lock ] && exec sleep 99' ': >lock; sleep 1 | socat -t 0 - TCP-LISTEN:7; exit 1'
	for fault in kill crash; do
		echo '{"at":"500ms","type":"partition","groups":[["n1"],["c1"]]}' >plan
		echo "{\"at\":\"2s\",\"type\":\"$fault\",\"node\":\"n1\",\"for\":\"100ms\"}" >>plan
		run -1 netfault --hosts --scratch --seed 1 -n 1 --plan plan --client 'c1=sleep 0.1; sleep 2.4 | socat -t 0 - TCP:n1:7; true' -- ./server
		assert_line "netfault: node 'n1' ended with status 1"
	done
}

@test "a segmentation fault with unacknowledged data also fails the run after a disk fault or damage" {
	script server '[ -e lock ] || { echo 1 >lock; sleep 0.1; }' 'sleep 1 | socat -t 0 - TCP-LISTEN:7; kill -SEGV $$'
	for fault in '"type":"damage"' '"type":"disk","delay":"1ms","for":"1ms"'; do
		printf '%s\n' "{\"at\":\"50ms\",$fault,\"node\":\"n1\"}" '{"at":"500ms","type":"partition","groups":[["n1"],["c1"]]}' \
			'{"at":"2s","type":"kill","node":"n1","for":"100ms"}' >plan
		run -1 netfault --hosts --scratch --seed 1 -n 1 --plan plan --client 'c1=sleep 0.2; sleep 2.2 | socat -t 0 - TCP:n1:7; true' -- ./server
		assert_line "netfault: node 'n1' was killed by signal 11"
	done
}
