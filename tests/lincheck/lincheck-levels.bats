#!/usr/bin/env bats
# lincheck --level: the known anomalies of transactions, each by its name, and which of them plain serializability allows.
# shellcheck disable=SC2154 # bats sets stderr
# bats file_tags=tool:lincheck,tier:rest,unsanitized
# inputs: lincheck man/guide/anomalies.svg

bats_require_minimum_version 1.5.0
bats_load_library bats-support
bats_load_library bats-assert

setup() {
	bin=$(cd "${FAULTLINE_BIN:-$BATS_TEST_DIRNAME/../../build/bin}" && pwd)
	PATH=$bin:$PATH
	cd "$BATS_TEST_TMPDIR" || return
}

# txn PROCESS TYPE VALUE: a line.
txn() {
	echo "{\"process\":$1,\"type\":\"$2\",\"f\":\"txn\",\"value\":$3}"
}

# whole PROCESS VALUE [ANSWER]: one that nothing else is beside.
whole() {
	txn "$1" invoke "$2"
	txn "$1" ok "${3:-$2}"
}

# beside VALUE ANSWER VALUE ANSWER: two at the same time.
beside() {
	txn 1 invoke "$1"
	txn 2 invoke "$3"
	txn 1 ok "$2"
	txn 2 ok "$4"
}

# levels HISTORY: the strongest one that it has; all that are weaker have to fit it, too.
levels() {
	local level no='' strongest=none

	for level in read-uncommitted read-committed snapshot-isolation serializable strict-serializable; do
		if lincheck --level "$level" "$1" >/dev/null 2>&1; then
			[ -z "$no" ] || strongest="$level, but not $no"
			[ -n "$no" ] || strongest=$level
		else
			no=${no:-$level}
		fi
	done
	echo "$strongest"
}

# is NAME LEVEL: the history on standard input has that anomaly, and fits that level and none that is stronger.
is() {
	cat >history
	run --separate-stderr lincheck --svg "$BATS_FILE_TMPDIR/$BATS_TEST_NUMBER.svg" history
	assert_failure 1
	assert_equal "$(lincheck --json history 2>/dev/null | jq -r '"\(.contradictions[0].anomaly) \(.serializable)"')" \
		"$1 $([ "$2" = serializable ] && echo yes || echo no)"
	assert_equal "$(levels history)" "$2"
	[ "$2" = serializable ] ||
		assert_equal "$(lincheck --level serializable --json history 2>/dev/null | jq -r '.contradictions[0].anomaly')" "$1"
}

@test "a dirty write is G0: each transaction overwrote the other" {
	{
		beside '[["append","x",1],["append","y",1]]' '[["append","x",1],["append","y",1]]' \
			'[["append","x",2],["append","y",2]]' '[["append","x",2],["append","y",2]]'
		whole 3 '[["r","x",null],["r","y",null]]' '[["r","x",[1,2]],["r","y",[2,1]]]'
	} | is G0 none
}

@test "an aborted read is G1a: what was read had failed" {
	{
		txn 1 invoke '[["w","x",1]]'
		txn 1 fail '[["w","x",1]]'
		whole 2 '[["r","x",null]]' '[["r","x",1]]'
	} | is G1a read-uncommitted
}

@test "an intermediate read is G1b: what was read was written over by the same transaction" {
	beside '[["w","x",1],["w","x",2]]' '[["w","x",1],["w","x",2]]' '[["r","x",null]]' '[["r","x",1]]' | is G1b read-uncommitted
}

@test "circular information flow is G1c: each transaction read of the other" {
	beside '[["w","x",1],["r","y",null]]' '[["w","x",1],["r","y",1]]' \
		'[["w","y",1],["r","x",null]]' '[["w","y",1],["r","x",1]]' | is G1c read-uncommitted
}

@test "a read skew is G-single: half of a transaction was seen" {
	beside '[["w","x",1],["w","y",1]]' '[["w","x",1],["w","y",1]]' \
		'[["r","x",null],["r","y",null]]' '[["r","x",null],["r","y",1]]' | is G-single read-committed
}

@test "a write skew is G2: each transaction missed what the other wrote" {
	beside '[["r","x",null],["r","y",null],["w","x",1]]' '[["r","x",null],["r","y",null],["w","x",1]]' \
		'[["r","x",null],["r","y",null],["w","y",1]]' '[["r","x",null],["r","y",null],["w","y",1]]' | is G2 snapshot-isolation
}

@test "a lost update is G-single: both replaced the same version" {
	{
		whole 1 '[["w","x",10]]'
		beside '[["r","x",null],["w","x",11]]' '[["r","x",10],["w","x",11]]' \
			'[["r","x",null],["w","x",12]]' '[["r","x",10],["w","x",12]]'
	} | is G-single read-committed
}

@test "a stale read is G-single-realtime, and serializable" {
	{
		whole 1 '[["w","x",1]]'
		whole 1 '[["w","x",2]]'
		whole 2 '[["r","x",null]]' '[["r","x",1]]'
	} | is G-single-realtime serializable
}

@test "a lost append is G0-realtime, and serializable" {
	{
		whole 1 '[["append","x",1]]'
		whole 2 '[["append","x",2]]'
		whole 3 '[["r","x",null]]' '[["r","x",[2]]]'
	} | is G0-realtime serializable
}

@test "a long fork is G2: two see the same writes in different orders" {
	{
		beside '[["w","x",1]]' '[["w","x",1]]' '[["w","y",1]]' '[["w","y",1]]'
		beside '[["r","x",null],["r","y",null]]' '[["r","x",1],["r","y",null]]' \
			'[["r","x",null],["r","y",null]]' '[["r","x",null],["r","y",1]]'
	} >history
	assert_equal "$(levels history)" read-committed
}

@test "of a list that was rolled back, read uncommitted may have seen what failed" {
	{
		whole 1 '[["append","x",1]]'
		txn 2 invoke '[["append","x",2]]'
		whole 3 '[["r","x",null]]' '[["r","x",[1,2]]]'
		txn 2 fail '[["append","x",2]]'
		whole 1 '[["append","x",3]]'
		whole 3 '[["r","x",null]]' '[["r","x",[1,3]]]'
	} | is G1a read-uncommitted
}

@test "at read uncommitted, an append of unknown outcome may be seen and then rolled back" {
	{
		txn 2 invoke '[["append","x",2],["is","y",9]]'
		whole 3 '[["r","x",null]]' '[["r","x",[2]]]'
		whole 1 '[["append","x",3]]'
		whole 3 '[["r","x",null]]' '[["r","x",[3]]]'
	} >history
	assert_equal "$(levels history)" read-uncommitted
	whole 3 '[["r","x",null]]' '[["r","x",[2,2]]]' >>history
	assert_equal "$(named read-uncommitted <history)" 'duplicate-elements (duplicate-elements)'
}

@test "what nobody wrote, and an order of a list that another read denies, fit no level" {
	whole 1 '[["r","x",null]]' '[["r","x",7]]' | is garbage-read none
	{
		beside '[["append","x",1]]' '[["append","x",1]]' '[["append","x",2]]' '[["append","x",2]]'
		beside '[["r","x",null]]' '[["r","x",[1,2]]]' '[["r","x",null]]' '[["r","x",[2,1]]]'
	} | is incompatible-order none
}

# named LEVEL: the name in JSON, and the names in the sentence, of the history on standard input.
named() {
	lincheck --json --level "$1" 2>/dev/null | jq -r '.contradictions[0] | .anomaly + " " + (.why | scan("[(].*?[)]"))'
}

@test "a read of half of each of two register transactions is not named G0 or G1" {
	{
		beside '[["w","x",2],["w","y",3]]' '[["w","x",2],["w","y",3]]' '[["w","x",4],["w","y",5]]' '[["w","x",4],["w","y",5]]'
		whole 3 '[["r","y",null],["r","x",null]]' '[["r","y",5],["r","x",2]]'
	} >history
	assert_equal "$(levels history)" read-committed
	for level in strict-serializable serializable snapshot-isolation; do
		assert_equal "$(named "$level" <history)" 'G-single-or-worse (G-single-or-worse)'
	done
}

@test "a read skew is named only if the reads fix the version order" {
	skew() {
		whole 1 '[["w","x",1],["w","y",1]]'
		beside "$1" "$1" '[["r","x",null],["r","y",null]]' '[["r","x",1],["r","y",2]]'
	}
	assert_equal "$(skew '[["r","x",1],["w","x",2],["w","y",2]]' | named serializable)" 'G-single (G-single, read skew)'
	assert_equal "$(skew '[["w","x",2],["w","y",2]]' | named serializable)" 'G-single-or-worse (G-single-or-worse)'
}

@test "two reads of one key that differ are a non-repeatable read" {
	beside '[["w","x",1]]' '[["w","x",1]]' '[["r","x",null],["r","x",null]]' '[["r","x",null],["r","x",1]]' >history
	assert_equal "$(named serializable <history)" 'G-single (G-single, non-repeatable read)'
}

@test "interleaved appends are G0, not an intermediate read" {
	{
		beside '[["append","x",1],["append","x",3]]' '[["append","x",1],["append","x",3]]' \
			'[["r","y",null],["append","x",2]]' '[["r","y",null],["append","x",2]]'
		whole 3 '[["r","x",null]]' '[["r","x",[1,2,3]]]'
	} >history
	for level in serializable snapshot-isolation read-uncommitted; do
		assert_equal "$(named "$level" <history)" 'G0 (G0, dirty write)'
	done
}

@test "reads that disagree on an append of unknown outcome are not a lost update" {
	{
		txn 1 invoke '[["append","x",1],["append","x",2]]'
		whole 2 '[["append","x",3],["r","x",null],["append","x",4],["r","x",null]]' \
			'[["append","x",3],["r","x",[3]],["append","x",4],["r","x",[3,4]]]'
		whole 2 '[["r","x",null],["append","x",5]]' '[["r","x",[1,2]],["append","x",5]]'
	} >history
	assert_equal "$(named serializable <history)" 'incompatible-order (incompatible-order)'
}

@test "at read uncommitted, a cas can find another value only if some transaction wrote one" {
	{
		echo '{"process":1,"type":"invoke","f":"cas","key":"x","value":[2,3]}'
		echo '{"process":1,"type":"fail","f":"cas","key":"x","value":[2,3],"code":22}'
		whole 2 '[["w","x",2]]'
	} >history
	assert_equal "$(levels history)" none
	{ txn 3 invoke '[["w","x",4]]' && txn 3 fail '[["w","x",4]]'; } >>history
	assert_equal "$(levels history)" read-uncommitted
}

@test "the picture is titled by the level that was asked for" {
	beside '[["w","x",1],["r","y",null]]' '[["w","x",1],["r","y",1]]' \
		'[["w","y",1],["r","x",null]]' '[["w","y",1],["r","x",1]]' >history
	run bash -c 'lincheck --level read-committed --svg - history 2>/dev/null'
	assert_output --partial 'Not read committed'
}

# Where they are drawn another way since: look at the page, light and dark, and put it there.
@test "the page of these nine is what --svg draws" {
	local n y=0

	for n in {1..9}; do
		sed "1s/^<svg /<svg y='$y' /" "$BATS_FILE_TMPDIR/$n.svg"
		y=$((y + $(sed -E "s/.* height='([0-9]+).*/\1/; q" "$BATS_FILE_TMPDIR/$n.svg")))
	done >column
	{
		echo "<svg xmlns='http://www.w3.org/2000/svg' width='720' height='$y' viewBox='0 0 720 $y'>"
		cat column
		echo '</svg>'
	} >anomalies.svg
	cmp anomalies.svg "$BATS_TEST_DIRNAME/../../man/guide/anomalies.svg"
}

@test "--order of what is serializable alone ignores real time" {
	{
		whole 1 '[["w","x",1]]'
		whole 1 '[["w","x",2]]'
		whole 2 '[["r","x",null]]' '[["r","x",1]]'
	} >history
	run bash -c 'lincheck --level serializable --order - history | jq -c .lines'
	assert_output '[1,2]
[5,6]
[3,4]'
}

@test "a contradiction without real time is told without it" {
	# The stale read of x comes first in the file; what is not serializable are the last two.
	{
		whole 1 '[["w","x",1]]'
		whole 2 '[["r","x",null]]'
		beside '[["r","y",null],["w","z",1]]' '[["r","y",null],["w","z",1]]' \
			'[["r","z",null],["w","y",1]]' '[["r","z",null],["w","y",1]]'
	} >history
	run --separate-stderr lincheck --level serializable --json history
	assert_failure 1
	assert_equal "$(jq -c '[.contradictions[0] | .anomaly, (.operations | map(.lines))]' <<<"$output")" '["G2",[[5,7],[6,8]]]'
}

@test "a level that there is none of is refused" {
	run --separate-stderr lincheck --level strict history
	assert_failure 2
	assert_regex "$stderr" "^lincheck: --level 'strict': there is no level 'strict': there are strict-serializable, serializable, snapshot-isolation, read-committed and read-uncommitted"
}

@test "without real time, a read may have seen a later add of unknown outcome" {
	{
		whole 1 '[["r","x",null]]' '[["r","x",5]]'
		txn 2 invoke '[["add","x",5]]'
		txn 2 info '[["add","x",5]]'
	} >history
	for level in serializable snapshot-isolation read-committed read-uncommitted; do
		run -0 lincheck --level "$level" history
	done
	run -1 --separate-stderr lincheck --json history
	assert_equal "$(jq -c '[.serializable, .contradictions[0].anomaly]' <<<"$output")" '["yes","no-order"]'
}

@test "an add of unknown outcome excuses neither a read of another key nor a missed own write" {
	for seen in '[["r","y",5]]' '[["w","x",1],["r","x",5]]'; do
		{ whole 1 "$seen"; txn 2 invoke '[["add","x",5]]'; } >history
		run -1 lincheck --level serializable history
	done
}

@test "the first line of the verdict names each anomaly that the history proves" {
	first() {
		lincheck --level serializable --svg why.svg 2>/dev/null | sed -n 1p
	}
	assert_equal "$(whole 1 '[["r","x",7]]' | first)" 'not serializable: garbage read'
	grep -q '>Not serializable: garbage read<' why.svg
	assert_equal "$(whole 1 '[["r","x",7],["w","x",7]]' | first)" 'not serializable: future read'
	assert_equal "$(whole 1 '[["w","x",1],["r","x",null]]' | first)" 'not serializable: internal inconsistency'
	assert_equal "$({ whole 1 '[["append","x",1]]'; whole 2 '[["r","x",[1,1]]]'; } | first)" \
		'not serializable: duplicate element'
	assert_equal "$({ whole 1 '[["append","x",1],["append","x",2]]'; whole 2 '[["r","x",[2,1]]]'; } | first)" \
		'not serializable: incompatible order'
	{ whole 1 '[["w","x",1],["w","y",1]]'; whole 2 '[["w","x",2],["w","y",2]]'; } >writers
	assert_equal "$({ cat writers; whole 3 '[["r","x",1],["r","y",2]]'; } | first)" \
		'not serializable: G-single-or-worse'
	assert_equal "$({ txn 1 invoke '[["add","x",1]]'; txn 1 fail '[["add","x",1]]'; whole 2 '[["r","x",1]]'; } | first)" \
		'not serializable: no valid order exists for this transaction'
}
