#!/usr/bin/env bats
# lincheck: the reason that is told, in words and as a picture.
# bats file_tags=tool:lincheck,tier:rest,sanitized-long
# inputs: lincheck tests/lincheck/anomalies tests/lincheck/histories tests/lincheck/legible

bats_require_minimum_version 1.5.0
bats_load_library bats-support
bats_load_library bats-assert
load ../lib/sample.bash

setup() {
	here=$BATS_TEST_DIRNAME
	PATH=$(cd "${FAULTLINE_BIN:-$here/../../build/bin}" && pwd):$PATH
	cd "$BATS_TEST_TMPDIR" || return
}

# op PROCESS TYPE F VALUE [MORE]: a line about key "x".
op() {
	echo "{\"process\":$1,\"type\":\"$2\",\"f\":\"$3\",\"key\":\"x\",\"value\":$4${5:+,$5}}"
}

# whole PROCESS F VALUE [TYPE]: an operation that nothing else is beside.
whole() {
	if [ "$2" = read ]; then op "$1" invoke read null; else op "$1" invoke "$2" "$3"; fi
	op "$1" "${4:-ok}" "$2" "$3"
}

# txn PROCESS TYPE VALUE
txn() {
	echo "{\"process\":$1,\"type\":\"$2\",\"f\":\"txn\",\"value\":$3}"
}

# why SENTENCE: of the history on stdin, which is not right.
why() {
	run --separate-stderr lincheck
	assert_failure 1
	assert_equal "$(tail -n 1 <<<"${stderr-}")" "lincheck: $1"
}

@test "a read of what a failed write wrote names that write" {
	why 'read of a failed write: client 2 read 3 from key "x", but the write of 3 failed on line 2 (history lines 1-4)' \
		< <(whole 1 write 3 fail; whole 2 read 3)
	why 'read of a failed write: client 3 read 3 from key "x", but the write of 3 failed on line 4 (history lines 3-6)' \
		< <(whole 1 write 1; whole 2 cas '[1,3]' fail; whole 3 read 3)
	why 'stale read: client 3 found no key "x" after the write of 1 had completed, and the delete failed on line 4 (history lines 1-6)' \
		< <(whole 1 write 1; whole 2 delete null fail; whole 3 read null)
	# What failed later is no reason.
	why 'read of a value that was never written: client 1 read 3 from key "x", but no operation wrote 3 (history lines 1-2)' < <(whole 1 read 3; whole 2 write 3 fail)
}

@test "of two concurrent reads that differ, the stale one is named" {
	why 'stale read: client 3 read 1 from key "x" after the write of 2 had completed (history lines 3-8)' < <(
		whole 1 write 1
		whole 1 write 2
		op 2 invoke read null
		op 3 invoke read null
		op 2 ok read 2
		op 3 ok read 1
		whole 1 write 1
	)
}

@test "a read of what a failed transaction wrote names that transaction" {
	why 'line 4: client 2 read 1 from "x", but the write of that value failed on line 2 (G1a, aborted read)' \
		< <(txn 1 invoke '[["w","x",1]]'; txn 1 fail '[["w","x",1]]'; txn 2 invoke '[["r","x",null]]'; txn 2 ok '[["r","x",1]]')
	why 'line 4: client 2 read 7 from "x", but the write of that value failed on line 2 (G1a, aborted read)' \
		< <(txn 1 invoke '[["append","x",7]]'; txn 1 fail '[["append","x",7]]'
		    txn 2 invoke '[["r","x",null]]'; txn 2 ok '[["r","x",[7]]]')
}

@test "a lock that two hold is told with the two" {
	why 'lost update: client 2 changed "free" to "held" in key "x", but client 1 also replaced "free" on line 5, and no write restored it (history lines 1-6)' < <(
		whole 0 write '"free"'
		op 1 invoke cas '["free","held"]'
		op 2 invoke cas '["free","held"]'
		op 1 ok cas '["free","held"]'
		op 2 ok cas '["free","held"]'
	)
}

@test "two cas operations that replace one write are a lost update, but not if a write can have restored the value" {
	why 'lost update: client 3 changed 1 to 3 in key "x" after the write of 2 had completed (history lines 1-6)' \
		< <(whole 1 write 1; whole 2 cas '[1,2]'; whole 3 cas '[1,3]')
	run -0 lincheck < <(whole 1 write 1; op 4 invoke write 1; whole 2 cas '[1,2]'; whole 3 cas '[1,3]')
}

@test "a stale read is named even if the listed operations show the newer value only through a failed cas" {
	why 'stale read: client 4 read 1 from key "x" after the write of 2 had completed (history lines 5-10)' < <(
		whole 1 write 1
		whole 1 write 1
		whole 2 write 2
		op 3 invoke cas '[1,3]'
		op 3 fail cas '[1,3]' '"code":22'
		whole 4 read 1
	)
}

@test "a read is non-monotonic only if the same client had read the newer value" {
	run -1 lincheck < <(whole 1 write 1; op 1 invoke write 2; whole 2 read 2; whole 2 read 1)
	assert_line --index 0 'not linearizable: key "x": non-monotonic read'
	run -1 lincheck < <(whole 1 write 1; op 1 invoke write 2; whole 2 read 2; whole 3 read 1)
	assert_line --index 0 'not linearizable: key "x": stale read'
}

@test "a contradiction does not wait for the completion of a write that a read has proved" {
	{ op 1 invoke write 1; whole 2 read 1; whole 2 write 2; whole 2 read 1; op 1 ok write 1; } >register
	printf '{"process":%s,"type":"%s","f":"txn","value":[%s]}\n' 1 invoke '["append",1,1]' 2 invoke '["r",1,null]' 2 ok '["r",1,[1]]' \
		3 invoke '["r",1,null]' 3 ok '["r",1,[]]' 1 ok '["append",1,1]' >list
	for case in 'register 6 7' 'list 4 5'; do
		read -r file culprit last <<<"$case"
		run -1 --separate-stderr lincheck --json "$file"
		assert_equal "$(jq -c '.contradictions[] | [.culprit, .last_line]' <<<"$output")" "[$culprit,$last]"
		run -1 lincheck < <(head -n "$last" "$file")
	done
}

@test "--all --json lists the earliest contradiction first, and the history fails when cut at its last line" {
	{ whole 1 write 1; whole 1 read 1; op 2 invoke write 3; whole 1 read 3; op 2 fail write 3; whole 1 read 7 | sed 's/"x"/"y"/'; } >bad
	run -1 --separate-stderr lincheck --all --json bad
	assert_equal "$(jq -c '.contradictions[] | [.key, .anomaly, .last_line, .operations[].lines]' <<<"$output")" \
		'["x","read of a failed write",8,[6,7]]
["y","read of a value that was never written",10,[9,10]]'
	run -1 lincheck < <(head -n 8 bad)
	run -0 lincheck < <(head -n 7 bad)
}

@test "every anomaly name of random histories satisfies its definition, and every name occurs" {
	local shared='future read,read of a value that was never written,no-order' model names count

	while read -r model names; do
		# A non-monotonic read of a set is rare.
		[ "$model" = set ] && count=4000 || count=$(scaled 4000 1200)
		run -0 "$here/anomalies" "$model" "$count"
		assert_equal "$(LC_ALL=C sort <<<"$output")" "$(tr , '\n' <<<"$shared,$names" | LC_ALL=C sort)"
	done <<-END
		register stale read,non-monotonic read,lost update,read of a failed write
		queue duplicate dequeue,lost element,out-of-order dequeue
		stack duplicate pop,lost element,out-of-order pop
		set duplicate element,lost write,stale read,non-monotonic read
		log duplicate element,lost write,stale read,incompatible order
	END
}

@test "a circle of transactions has the name that people know, and a reason for each step" {
	why 'lines 3 and 4 form a dependency cycle (G2, write skew): line 4 wrote 1 to "x", which line 3 did not see; line 3 wrote 1 to "y", which line 4 did not see' < <(
		txn 1 invoke '[["r","x",null],["w","y",1]]'
		txn 2 invoke '[["r","y",null],["w","x",1]]'
		txn 1 ok '[["r","x",null],["w","y",1]]'
		txn 2 ok '[["r","y",null],["w","x",1]]'
	)
	why 'lines 5 and 6 form a dependency cycle (G-single, lost update): line 6 wrote 12 to "x", which line 5 did not see; line 5 wrote 11 to "x", which line 6 did not see' < <(
		txn 1 invoke '[["w","x",10]]'
		txn 1 ok '[["w","x",10]]'
		txn 1 invoke '[["r","x",null],["w","x",11]]'
		txn 2 invoke '[["r","x",null],["w","x",12]]'
		txn 1 ok '[["r","x",10],["w","x",11]]'
		txn 2 ok '[["r","x",10],["w","x",12]]'
	)
	why 'lines 3 and 4 form a dependency cycle (G-single, lost update): line 4 appended 2 to "x", which line 3 did not see; line 3 appended 1 to "x", which line 4 did not see' < <(
		txn 1 invoke '[["r","x",null],["append","x",1]]'
		txn 2 invoke '[["r","x",null],["append","x",2]]'
		txn 1 ok '[["r","x",null],["append","x",1]]'
		txn 2 ok '[["r","x",null],["append","x",2]]'
	)
	why 'lines 3 and 4 form a dependency cycle (G0, dirty write): line 4 appended 2 to "x" after the append of line 3, as line 6 shows; line 3 appended 1 to "y" after the append of line 4, as line 6 shows' < <(
		txn 1 invoke '[["append","x",1],["append","y",1]]'
		txn 2 invoke '[["append","x",2],["append","y",2]]'
		txn 1 ok '[["append","x",1],["append","y",1]]'
		txn 2 ok '[["append","x",2],["append","y",2]]'
		txn 3 invoke '[["r","x",null],["r","y",null]]'
		txn 3 ok '[["r","x",[1,2]],["r","y",[2,1]]]'
	)
}

@test "a transaction that saw what is written only later is told with the line of that" {
	why 'line 2: client 1 read 7 from "x", but the first write of that value starts on line 3' < <(
		txn 1 invoke '[["r","x",null]]'
		txn 1 ok '[["r","x",7]]'
		for process in 2 3; do
			txn $process invoke '[["w","x",7]]'
			txn $process ok '[["w","x",7]]'
		done
	)
}

# bats test_tags=long
@test "the names of arrows in a picture touch nothing" {
	for seed in 1 2 3 4 5 6; do
		for kind in append register mixed; do
			"$here/histories" kind=$kind seed=$seed keys=3 ops=60 clients=9 unknown=0.05 damage=0.05 >bad
			lincheck --svg $kind$seed.svg bad >/dev/null 2>&1 || [ $? -eq 1 ]
		done
	done
	[ "$(grep -l edgename ./*.svg | wc -l)" -ge 6 ] || fail "there are too few arrows"
	run "$here/legible" ./*.svg
	assert_success
}

@test "what comes later does not change the reason" {
	for seed in 1 2 3 4 5 6 7 8; do
		"$here/histories" seed=$seed keys=1 ops=20 clients=3 damage=0.25 | sed 's/"k0"/"x"/' >bad
		lincheck bad >before 2>&1 && continue
		{ cat bad; op 900 invoke cas '[4000,5000]' '"create_if_not_exists":true'; op 900 ok cas '[4000,5000]'; } >create
		{ cat bad; whole 900 write 5000; whole 901 write 5000; } >twice
		for later in create twice; do
			lincheck $later >after 2>&1 || [ $? -eq 1 ]
			cmp before after || fail "seed $seed, $later: $(cat before after)"
		done
	done
	assert [ -s after ]
}

@test "a read of the value of a cas whose comparison failed is a read of a failed write" {
	why 'read of a failed write: client 3 read 3 from key "x", but the write of 3 failed on line 4 (history lines 3-6)' \
		< <(whole 1 write 1; op 2 invoke cas '[2,3]'; op 2 fail cas '[2,3]' '"code":22'; whole 3 read 3)
}

@test "a failed write explains a read even if a later write of the value failed sooner" {
	why 'read of a failed write: client 2 read 3 from key "x", but the write of 3 failed on line 6 (history lines 1-6)' \
		< <(op 1 invoke write 3; whole 2 read 3; whole 3 write 3 fail; op 1 fail write 3)
}

# named NAME OPTION...: asserts the anomaly of the history on standard input.
named() {
	assert_equal "$(lincheck --json "${@:2}" 2>/dev/null | jq -r '.contradictions[0].anomaly')" "$1"
}

@test "a non-monotonic read or a lost update needs a known order of the two values" {
	concurrent() {
		op 1 invoke write 1
		whole 2 write 2
		op 1 ok write 1
		whole 3 read 2
	}
	{ concurrent; whole 3 read 1; } | named 'stale read'
	{ concurrent; whole 3 cas '[1,3]'; } | named 'stale read'
	ordered() {
		whole 1 write 1
		op 2 invoke write 2
		whole 3 read 2
	}
	{ ordered; whole 3 read 1; } | named 'non-monotonic read'
	{ ordered; whole 3 cas '[1,3]'; } | named 'lost update'
}

@test "a set's element that vanishes is a non-monotonic read only if an add came before" {
	{ op 1 invoke add 3; whole 2 read '[3]'; whole 2 read '[]'; } | named 'non-monotonic read' --model set
	{ whole 2 read '[3]'; op 1 invoke add 3; whole 2 read '[]'; } | named 'future read' --model set
	{ whole 2 read '[3]'; whole 2 read '[]'; } | named no-order --model set --initial '[3]'
}

@test "the sum of a failed add is not garbage, and read uncommitted allows it" {
	{ txn 1 invoke '[["add","x",1]]'; txn 1 fail '[["add","x",1]]'; } >history
	{ txn 2 invoke '[["r","x",null]]'; txn 2 ok '[["r","x",1]]'; } >>history
	named no-order --level read-committed <history
	run -0 lincheck --level read-uncommitted history
}

@test "last_line does not wait for an unlisted operation whose failure the contradiction needs" {
	{ whole 1 add 1; op 2 invoke remove 1; whole 3 read '[]'; op 2 fail remove 1; } >history
	run -1 --separate-stderr lincheck --model set --json history
	assert_equal "$(jq -c '.contradictions[] | [.culprit, .last_line]' <<<"$output")" '[4,5]'
	run -0 lincheck --model set < <(head -n 5 history)
}
