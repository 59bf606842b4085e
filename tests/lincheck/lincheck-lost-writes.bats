#!/usr/bin/env bats
# lincheck counts lost writes, and the labels of its diagram name the elements that a long read lacks or must not have.
# shellcheck disable=SC2154 # bats sets stderr
# bats file_tags=tool:lincheck,tier:quick,sanitized-only
# inputs: lincheck

bats_require_minimum_version 1.5.0
bats_load_library bats-support
bats_load_library bats-assert

setup() {
	PATH="${FAULTLINE_BIN:-$BATS_TEST_DIRNAME/../../build/bin}:$PATH"
	cd "$BATS_TEST_TMPDIR" || return
	key=0
}

# did F VALUE [RESULT [TYPE]]: adds an operation of a new process to the history.
did() {
	((++process))
	printf '{"process":%s,"type":"%s","f":"%s","key":%s,"value":%s}\n' \
		"$process" invoke "$1" "$key" "$2" "$process" "${4:-ok}" "$1" "$key" "${3:-$2}" >>history
}

# txn STEPS [RESULT]
txn() {
	key=null did txn "$@"
}

# each F COUNT: performs F with the numbers from 1 to COUNT.
each() {
	for n in $(seq "$2"); do
		if [ "$1" = txn ]; then txn "[[\"append\",\"x\",$n]]"; else did "$1" "$n"; fi
	done
}

# labels OPTION...: prints the texts in the bars of the diagram, separated by '|'.
labels() {
	lincheck --svg - "$@" history 2>/dev/null | grep "^<g class='bar" | grep -o "text-anchor='middle'>[^<]*" |
		cut -d '>' -f 2 | paste -sd '|'
}

lost() {
	lincheck --json "$@" history 2>/dev/null | jq -c .lost_writes
}

@test "the verdict, the explanation, JSON and the diagram give the lost adds of a long read" {
	each add 40
	did read null "[$(seq -s , 10),$(seq -s , 15 40)]"
	run -1 --separate-stderr lincheck --model set history
	assert_line '  4 of 40 acknowledged writes are lost: 11, 12, 13 and 14'
	assert_regex "$stderr" '^lincheck: lost write: 4 of 40 acknowledged writes are lost; client 41 read '
	assert_equal "$(lost --model set)" '{"count":4,"acknowledged":40,"first":[11,12,13,14]}'
	assert_equal "$(labels --model set)" 'added 11|read 36 elements|without 11|4 are missing: 11, 12, 13 and 14'
}

@test "many lost writes are counted over all keys, and only the first are listed" {
	for key in 0 1; do
		each append 100
		did read null "[$(seq -s , 30)]"
	done
	run -1 lincheck --model log history
	assert_line '  140 of 200 acknowledged writes are lost: 31, 32, 33, 34, 35, 36, 37, 38 and 132 more'
	assert_equal "$(lost --model log --key 1 | jq .count)" 70
	assert_regex "$(labels --model log)" '\|70 are missing: 31, .* and 6[0-9] more$'
}

@test "a write is not lost if it was removed, read later, not acknowledged, or completed after the last read" {
	each add 4
	did remove 2 2 info
	did add 5 5 info
	did read null '[4]'
	did read null '[3,4]'
	did add 6
	assert_equal "$(lost --model set)" '{"count":1,"acknowledged":5,"first":[1]}'
}

@test "an element that was read and then vanished for good is a lost write, and otherwise a stale read" {
	did add 1
	did read null '[1]'
	did add 2
	did read null '[2]'
	run -1 lincheck --model set history
	assert_line 'not linearizable: key 0: lost write'
	did read null '[1,2]'
	run -1 lincheck --model set history
	assert_line 'not linearizable: key 0: stale read'
}

@test "a stale read has no lost writes" {
	each add 1
	did read null '[]'
	did read null '[1]'
	assert_equal "$(lost --model set)" null
}

@test "the label of a long read names an unwritten, repeated or reordered element" {
	each append 40
	cp history appends
	did read null "[$(seq -s , 20),99,$(seq -s , 21 40)]"
	assert_regex "$(labels --model log)" 'read 41 elements\|with 99$'
	cp appends history
	did read null "[$(seq -s , 20),$(seq -s , 20 40)]"
	assert_regex "$(labels --model log)" 'read 41 elements\|with 20 \(2 times\)$'
}

@test "lost appends of transactions are counted only where real time counts" {
	each txn 20
	txn '[["r","x",null]]' "[[\"r\",\"x\",[$(seq -s , 17)]]]"
	assert_equal "$(lost)" '{"count":3,"acknowledged":20,"first":[18,19,20]}'
	assert_regex "$(labels)" 'read \[\.\.\.15,16,17\] from "x", without (18|19|20)'
	lincheck --level serializable history
}

@test "the label of a long list shows where two reads differ" {
	each txn 30
	txn '[["r","x",null]]' "[[\"r\",\"x\",[$(seq -s , 30)]]]"
	txn '[["r","x",null]]' "[[\"r\",\"x\",[$(seq -s , 9),$(seq -s , 11 30)]]]"
	run labels
	assert_output --regexp '9,10[.,].*28,29,30\]'
	assert_output --partial '9,11...28,29,30]'
}

@test "the bar of a long transaction shows the steps of the cycle" {
	local others
	others=$(printf '["r",%s,null],' {1..10})
	printf '{"type":"ok","value":[%s["r","%s",[]],["append","%s",1]]}\n' "$others" x y "$others" y x >history
	assert_regex "$(labels --level serializable)" '^read \[\] from "x", without 1\|appended 1 to "y"\|\(10 on other keys\)\|'
	assert_equal "$(lincheck --json --level serializable history 2>/dev/null | jq -c '.contradictions[] | [.anomaly, .name]')" \
		'["G2","write skew"]'
}

@test "verdicts and diagrams shorten a list only between whole elements" {
	for format in '7%04g7' '"<%g,]>"' '[7%04g7,{"a":7%%7}]' "7$(printf %070d 0)%g7"; do
		rm -f history
		list=$(seq -s , -f "${format/\%\%/00}" 40)
		did write 1
		did read null "[$list]"
		txn '[["r","x",null]]' "[[\"r\",\"x\",[[$list]]]]"
		for lines in 1,4 5,6; do
			sed -n ${lines}p history >part
			run -1 lincheck --svg picture part
			shown=$(sed 's/&quot;/"/g; s/&lt;/</g; s/&gt;/>/g' picture - <<<"$output" | grep -o 'read \[.*' | sed 's/<\/text.*//')
			assert_regex "$shown" '\.\.\.'
			refute_regex "$shown" '…|[^,[]\.\.\.|\.\.\.[^],]'
			grep -o 'read \[[^ ]*' <<<"$shown" | grep -oE '[0-9]+' >numbers || true
			assert_equal "$(grep -vxFf <(grep -oE '[0-9]+' <<<"$list") numbers)" ''
		done
	done
}

@test "input errors shorten a list only between whole elements, and mark every omission" {
	key="[$(seq -s , 1000001 1000009)]"
	txn "[[\"append\",$key,$key]]"
	txn "[[\"append\",$key,$key]]"
	run -3 lincheck history
	assert_output --partial 'append [1000001,1000002,1000003,1000004,... to key [1000001,1000002,1000003,1000004,...: '
	assert_output --partial 'must be unique per key'
	run -3 lincheck <<<"{\"process\":\"$(printf %050d 7)\",\"type\":\"ok\",\"f\":\"read\"}"
	assert_output --partial '000... has no invocation'
}
