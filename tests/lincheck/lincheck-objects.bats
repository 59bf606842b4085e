#!/usr/bin/env bats
# lincheck --model: sets, counters, queues, stacks, locks, banks and logs.
# shellcheck disable=SC2154 # bats sets stderr
# bats file_tags=tool:lincheck,tier:rest,sanitized-only
# inputs: lincheck

bats_require_minimum_version 1.5.0
bats_load_library bats-support
bats_load_library bats-assert
load ../lib/sample.bash

setup() {
	PATH="${FAULTLINE_BIN:-$BATS_TEST_DIRNAME/../../build/bin}:$PATH"
	cd "$BATS_TEST_TMPDIR" || return
}

# did PROCESS F VALUE ANSWER: an operation that began and ended; with ? it never did.
did() {
	printf '{"process":%s,"type":"invoke","f":"%s","value":%s}\n' "$1" "$2" "$3"
	[ "$4" = "?" ] || printf '{"process":%s,"type":"ok","f":"%s","value":%s}\n' "$1" "$2" "$4"
}

# is_right MODEL, is_wrong MODEL SENTENCE: of the history on standard input.
is_right() {
	cat >history
	run --separate-stderr lincheck "$@" history
	assert_success
	assert_output --partial "linearizable: "
}

is_wrong() {
	local sentence=${!#}

	cat >history
	run --separate-stderr lincheck "${@:1:$#-1}" history
	assert_failure 1
	assert_equal "$stderr" "lincheck: $sentence"
}

@test "a set has what was added, and not what was removed" {
	{ did 1 add 1 1; did 2 add 2 '?'; did 1 read null '[2,1]'; did 1 remove 1 1; did 1 read null '[2]'; } | is_right --model set
	{ did 1 add 1 1; did 1 add 2 2; did 2 read null '[2]'; } |
		is_wrong --model set "lost write: 1 of 2 acknowledged writes is lost; client 2 read [2], which lacks 1, after the add of 1 had completed, and no later read has that element (history lines 1-6)"
	{ did 1 add 1 1; did 1 remove 1 1; did 2 read null '[1]'; } |
		is_wrong --model set "stale read: client 2 read [1] after the remove of 1 had completed (history lines 1-6)"
}

@test "an element that nobody added is told by itself" {
	{ did 1 add 1 1; did 2 add 3 3; did 1 read null '[1,2,3,4]'; did 2 add 4 4; } |
		is_wrong --model set "read of a value that was never written: client 1 read [1,2,3,4], but no operation added 2 (history lines 5-6)"
	{ did 1 add 1 1; did 1 read null '[0,1,4]'; } |
		is_wrong --model set --initial '[0]' "read of a value that was never written: client 1 read [0,1,4], but no operation added 4 (history lines 3-4)"
	{ did 1 add 1 1; did 1 read null '[1,4]'; did 2 add 4 4; } |
		is_wrong --model set "future read: client 1 read [1,4] before the add of 4 had started (history lines 3-6)"
	{ did 1 add 1 1; did 2 add 2 '?'; did 1 read null '[1,2]'; did 3 read null '[1]'; } |
		is_wrong --model set "stale read: client 3 read [1], which lacks 2, after client 1 had read that element (history lines 4-7)"
	{ did 1 append 1 1; did 1 read null '[1,"a"]'; } |
		is_wrong --model log "read of a value that was never written: client 1 read [1,\"a\"], but no operation appended \"a\" (history lines 3-4)"
	{ did 1 add 1 1; did 1 read null '[1,1]'; } |
		is_wrong --model set "duplicate element: client 1 read [1,1], but 1 was returned 2 times and added only once (history lines 3-4)"
}

@test "a missing element is a lost write only if no later read has it" {
	{ did 1 add 1 1; did 2 read null '[]'; did 2 read null '[1]'; } |
		is_wrong --model set "stale read: client 2 read [], which lacks 1, after the add of 1 had completed (history lines 1-4)"
	{ did 1 enqueue 1 1; did 2 drain null '[]'; } |
		is_wrong --model queue "lost element: client 2 drained [] after the enqueue of 1 had completed, and no operation returned that element (history lines 1-4)"
}

@test "an element of --initial is not called unwritten, and a read that misses one is not called a duplicate" {
	did 1 dequeue null 2 >history
	run -1 lincheck --model queue --initial '[1,2]' history
	assert_line --index 0 'not linearizable: no valid order exists for this operation'
	did 1 read null '[]' >history
	run -1 lincheck --model set --initial '[1]' history
	assert_line --index 0 'not linearizable: no valid order exists for this operation'
	refute_output --partial added
}

@test "a counter is the sum of what was added, where an add of unknown outcome may be missing" {
	{ did 1 add 5 null; did 2 add 2 '?'; did 1 read null 7; did 1 add -3 null; did 1 read null 4; } | is_right --model counter
	{ did 1 add 5 null; did 2 add 2 '?'; did 1 read null 9; } |
		is_wrong --model counter "counter out of bounds: client 1 read 9, but the sum was between 5 and 7 (history lines 4-5)"
}

@test "a queue gives what came first" {
	{ did 1 enqueue 1 1; did 2 enqueue 2 2; did 1 dequeue null 1; did 3 drain null '[2]'; did 1 dequeue null null; } | is_right --model queue
	{ did 1 enqueue 1 1; did 2 enqueue 2 2; did 1 dequeue null 2; did 1 dequeue null 1; } |
		is_wrong --model queue "out-of-order dequeue: client 1 dequeued 2 before 1, which had been enqueued earlier (history lines 1-8)"
	{ did 1 enqueue 1 1; did 1 dequeue null 1; did 2 dequeue null 1; } |
		is_wrong --model queue "duplicate dequeue: client 2 dequeued 1, but 1 was returned 2 times and enqueued only once (history lines 1-6)"
}

@test "a queue into which a value is put again and again is decided by who took which" {
	{ did 1 enqueue 1 1; did 2 enqueue 1 1; did 2 enqueue 2 2; did 1 dequeue null 1; did 1 dequeue null 1; did 1 dequeue null 2; } | is_right --model queue
	{ did 1 enqueue 1 1; did 2 enqueue 1 1; did 2 enqueue 2 2; did 1 dequeue null 1; did 1 dequeue null 2; } >history
	run -1 --separate-stderr lincheck --model queue --stats history
	assert_regex "$stderr" "client 1 dequeued 2, but only 1 could be next"
	assert_regex "$stderr" "1 keys decided by their values, 0 by search"
}

@test "a stack gives what came last" {
	{ did 1 push 1 1; did 2 push 2 2; did 1 pop null 2; did 1 pop null 1; did 1 pop null null; } | is_right --model stack
	{ did 1 push 1 1; did 2 push 2 2; did 1 pop null 1; } |
		is_wrong --model stack "out-of-order pop: client 1 popped 1 before 2, which had been pushed on top of it (history lines 1-6)"
}

@test "a lock has one holder, and its tokens grow" {
	{ did 1 acquire null 1; did 1 release null null; did 2 acquire null 2; } | is_right --model lock
	{ did 1 acquire null null; did 2 acquire null null; } |
		is_wrong --model lock "two holders of a lock: client 2 acquired the lock while client 1 held it (history lines 1-4)"
	{ did 1 acquire null 5; did 1 release null null; did 2 acquire null 5; } |
		is_wrong --model lock "non-monotonic fencing token: client 2 acquired the lock with token 5 after token 5 had been issued (history lines 1-6)"
	{ did 1 acquire null null; did 1 acquire null null; } |
		is_wrong --model lock "no valid order exists for these 2 operations: client 1 acquired the lock, but already held it (history lines 1-4)"
}

@test "a lock held twice is told with the two holders, whatever was before" {
	{
		did 1 acquire null null
		echo '{"process":3,"type":"invoke","f":"acquire"}'
		did 1 release null null
		did 2 acquire null null
		did 2 release null null
		did 1 acquire null null
		echo '{"process":3,"type":"ok","f":"acquire"}'
		did 1 release null null
	} | is_wrong --model lock "two holders of a lock: client 3 acquired the lock while client 1 held it (history lines 3-12)"
	run -1 lincheck --model lock history
	assert_equal "${#lines[@]}" 4   # with the verdict, and the sentence on standard error
}

@test "a holder whose acquire has an unknown outcome may have the lock for ever, or never have had it" {
	{ did 1 acquire null '?'; did 2 acquire null null; did 2 release null null; } | is_right --model lock
}

@test "a lock whose lease ends goes to the next, and who had it may not know yet" {
	local expires='{"process":9,"type":"invoke","f":"expire","value":5}' ended='{"process":9,"type":"ok","f":"expire","value":5}'
	local not='{"process":9,"type":"fail","f":"expire","value":5}'

	{ did 1 acquire null 5; echo "$expires"; did 2 acquire null 6; echo "$ended"; did 1 acquire null 7; } |
		is_wrong --model lock "two holders of a lock: client 1 acquired the lock with token 7 while client 2 held it (history lines 4-8)"
	{ did 1 acquire null 5; echo "$expires"; did 2 acquire null 6; echo "$ended"; did 2 release null null; did 1 acquire null 7; } |
		is_right --model lock
	{ did 1 acquire null 5; echo "$expires"; did 2 acquire null 6; echo "$not"; did 1 release null null; } |
		is_wrong --model lock "two holders of a lock: client 2 acquired the lock with token 6 while client 1 held it (history lines 1-5)"
	{ did 1 acquire null 5; echo "$expires"; did 2 acquire null 5; } |
		is_wrong --model lock "non-monotonic fencing token: client 2 acquired the lock with token 5 after token 5 had been issued (history lines 1-5)"
	# It ended before its holder heard of it.
	late() { echo '{"process":1,"type":"invoke","f":"acquire"}'; did 2 acquire null 6; echo '{"process":1,"type":"ok","f":"acquire","value":5}'; }
	{ late; echo "$expires"; echo "$ended"; did 2 release null null; } | is_right --model lock
	{ late; echo "$expires"; did 2 release null null; } | is_right --model lock
	{ late; echo "$expires"; echo "$not"; } |
		is_wrong --model lock "two holders of a lock: client 1 acquired the lock with token 5 while client 2 held it (history lines 1-4)"
	{ did 1 acquire null 5; did 2 expire 4 null; did 2 acquire null 6; } |
		is_wrong --model lock "two holders of a lock: client 2 acquired the lock with token 6 while client 1 held it (history lines 1-6)"
}

@test "a lease can expire by an operation that was invoked before the acquire" {
	{
		echo '{"process":3,"type":"invoke","f":"expire","value":1}'
		did 1 acquire null 1
		did 2 acquire null 2
		echo '{"process":3,"type":"ok","f":"expire","value":1}'
	} | is_right --model lock
}

@test "a bank loses no money, and its balances follow from the first read" {
	{ did 1 read null '{"a":10,"b":10}'; did 2 transfer '{"from":"a","to":"b","amount":5}' null; did 2 read null '{"a":5,"b":15}'; } |
		is_right --model bank
	{ did 1 read null '{"a":10,"b":10}'; did 2 transfer '{"from":"a","to":"b","amount":5}' null; did 2 read null '{"a":5,"b":10}'; } |
		is_wrong --model bank 'wrong total: client 2 read {"a":5,"b":10}: the total is 20 on line 2, but 15 on line 6 (history lines 1-6)'
	did 1 read null '{"a":1}' |
		is_wrong --model bank --initial '{"a":2}' 'wrong total: client 1 read {"a":1}, a total of 1, but the initial total was 2 (history lines 1-2)'
}

@test "a bank's wrong balances are told with the read before them, however much was moved" {
	local i

	{
		did 1 read null '{"a":100,"b":0}'
		for i in {1..50}; do
			did 2 transfer '{"from":"a","to":"b","amount":1}' null
		done
		did 1 read null '{"a":50,"b":50}'
		did 2 transfer '{"from":"a","to":"b","amount":5}' null
		did 1 read null '{"a":48,"b":52}'
	} | is_wrong --model bank 'no valid order exists for these 2 operations: client 1 read {"a":48,"b":52}, which contradicts line 104 (client 1 read {"a":50,"b":50}) (history lines 103-108)'
}

@test "a log has all that was appended, in one order" {
	{ did 1 append '"a"' '[7,"a"]'; did 2 append '"b"' '?'; did 1 read null '["a","b"]'; did 1 append '"c"' '[9,"c"]'; } | is_right --model log
	{ did 1 append 1 1; did 1 append 2 2; did 2 read null '[2]'; } |
		is_wrong --model log "lost write: 1 of 2 acknowledged writes is lost; client 2 read [2], which lacks 1, after the append of 1 had completed, and no later read has that element (history lines 1-6)"
	{ did 1 append 1 1; did 1 append 1 1; did 2 append 2 '?'; did 3 append 2 '?'; did 1 read null '[1,2,1,2]'; did 1 read null '[1,2,2,1]'; } |
		is_wrong --model log "incompatible order: client 1 read [1,2,2,1], with 2 at position 3, but client 1 read 1 there (history lines 7-10)"
}

@test "--initial is what an object begins with" {
	did 1 read null '[1,2]' | is_right --model set --initial '[2,1]'
	did 1 dequeue null 1 | is_right --model queue --initial '[1,2]'
	did 1 pop null 2 | is_right --model stack --initial '[1,2]'
	did 1 read null 4 | is_right --model counter --initial 4
	run -2 --separate-stderr lincheck --model lock --initial 1 history
	assert_regex "$stderr" "a lock has no initial value: it starts free"
}

@test "each key is an object of its own, and --order has what took effect" {
	sed 's/"value"/"key":"x",&/' <(did 1 enqueue 1 1; did 1 dequeue null 1) >history
	sed 's/"value"/"key":"y",&/' <(did 1 dequeue null null; did 1 enqueue 1 1) >>history
	run -0 lincheck --model queue -j 2 history
	assert_output "linearizable: 4 operations on 2 keys"
	run -0 lincheck --model queue --order - history
	assert_line --index 0 '{"lines":[1,2],"process":1,"f":"enqueue","key":"x","value":1,"answer":1,"outcome":"ok"}'
	assert_equal "${#lines[@]}" 4
}

# busy OPERATIONS: a bank with 10 clients; one transfer in 50 has no answer, and happened or not.
busy() {
	awk -v operations="$1" '
	function below(n) { seed = (seed * 16807) % 2147483647; return int(seed / 7) % n }
	function line(c, type, f, value) { printf "{\"process\":%d,\"type\":\"%s\",\"f\":\"%s\",\"value\":%s}\n", process[c], type, f, value }
	function balances(   i, text) { for (i = 0; i < 5; i++) text = text (i ? "," : "{") "\"" i "\":" has[i] + 0; return text "}" }
	BEGIN {
		seed = 1
		for (c = 0; c < 10; c++) process[c] = last++
		while (done < operations) {
			c = below(10)
			if (!stage[c]) {
				from[c] = below(5); to[c] = (from[c] + 1 + below(4)) % 5; amount[c] = 1 + below(4)
				f[c] = below(10) < 7 ? "transfer" : "read"
				value[c] = f[c] == "read" ? "null" : "{\"from\":" from[c] ",\"to\":" to[c] ",\"amount\":" amount[c] "}"
				line(c, "invoke", f[c], value[c]); stage[c] = 1; done++
			} else if (stage[c] == 1 && below(2)) {
				lost = f[c] == "transfer" && !below(50)
				if (f[c] == "transfer" && !(lost && below(2))) { has[from[c]] -= amount[c]; has[to[c]] += amount[c] }
				if (f[c] == "read") value[c] = balances()
				stage[c] = lost ? 0 : 2
				if (lost) { line(c, "info", f[c], value[c]); process[c] = last++ }
			} else if (stage[c] == 2) {
				line(c, "ok", f[c], value[c]); stage[c] = 0
			}
		}
	}'
}

@test "a busy bank is decided though some transfers have no answer" {
	busy "$(scaled 5000 1000)" | is_right --model bank --timeout 10m
}

@test "what cannot be decided in time is unknown" {
	# What was read needs one of so many transfers that was never begun: all that may have happened have to be tried.
	for i in {1..24}; do did "$i" transfer "{\"from\":\"a\",\"to\":\"b$i\",\"amount\":$i}" '?'; done >history
	{ did 98 read null '{"a":0}'; did 99 read null '{"a":1,"b1":-1}'; } >>history
	run -4 --separate-stderr lincheck --model bank --timeout 0.3s history
	assert_output "unknown: timed out"
}

@test "a history of something else is refused: exit 3 with the line" {
	did 1 enqueue 1 1 >history
	run -3 --separate-stderr lincheck --model stack history
	assert_equal "$stderr" "lincheck: 'history', line 2: the stack model has no operation \"enqueue\""
	did 1 add '"x"' null >history
	run -3 --separate-stderr lincheck --model counter history
	assert_equal "$stderr" "lincheck: 'history', line 2: the value of the add is not an integer"
}
