#!/usr/bin/env bats
# What users write stays text in the output of hashring, lincheck and netfault; of kv: kv-text.bats.
# bats file_tags=tool:hashring,tool:lincheck,tool:netfault,tier:quick,sanitized-only
# inputs: hashring kvload lincheck netfault paxos-node raft-node spacetime tests/tools/terminal

bats_require_minimum_version 1.5.0
bats_load_library bats-support
bats_load_library bats-assert

setup() {
	bin=$(cd "${FAULTLINE_BIN:-$BATS_TEST_DIRNAME/../../build/bin}" && pwd)
	export PATH="$bin:$PATH" LC_ALL=C.UTF-8
	cd "$BATS_TEST_TMPDIR" || return
}

@test "an operand that is JSON over several lines is one record; with --null as it was written" {
	local record=$'{\n  "user": "a b",\r\n\t"size": 1.50\n}'
	run hashring -n n --json-key user "$record"
	assert_output $'{"user":"a b","size":1.50}\tn'
	run hashring -n n --json-key user --json-set node "$record"
	assert_output '{"user":"a b","size":1.50,"node":"n"}'
	hashring -n n --json-key user --null "$record" >out
	printf '%s\tn\0' "$record" | cmp - out
	run hashring -n n --json-key user $'{"user":tru\ne}'
	assert_failure 3
	assert_output 'hashring: operand:1: invalid JSON at byte 9: a value expected'
}

# Escape, C1, DEL, an override of the direction, a byte that is no UTF-8.
nasty=$'\e[31m\u009b0m\x7f\u202eabc\xff'
shown='\u{1B}[31m\u{9B}0m\u{7F}\u{202E}abc\x{FF}'

on_terminal() {
	"$BATS_TEST_DIRNAME/../tools/terminal" --columns 200 "$1"
}

@test "hashring: a terminal is shown what would steer it, in a pipe the bytes stay" {
	printf '%s\n' "$nasty" >keys
	run hashring -n n <keys
	assert_output "$nasty"$'\tn'
	run on_terminal 'hashring -n n <keys'
	assert_output "$shown"$'\tn'
	run on_terminal 'hashring -n n -k 2 -d "[" --only n <keys'
	assert_output "$shown"
	run on_terminal "hashring -n n --explain '$nasty'"
	assert_line "key        $shown"
	run on_terminal $'hashring -n "a\u202eb" --stats <keys 2>/dev/null'
	assert_line --partial 'a\u{202E}b'
}

@test "lincheck: a terminal is shown keys and values that would steer it" {
	printf '%s\n' '{"process":1,"type":"invoke","f":"read","key":"a\u202eb","value":null}' \
		'{"process":1,"type":"ok","f":"read","key":"a\u202eb","value":"\u009b1"}' >history
	run on_terminal 'lincheck history 2>/dev/null'
	assert_line --index 0 'not linearizable: key "a\u{202E}b": read of a value that was never written'
	assert_line --index 1 --regexp 'read "\\u\{9B\}1"$'
	run lincheck --json history
	assert_output --partial $'"a\u202eb"'
	run on_terminal 'lincheck --json history'
	assert_output --partial '"a\u{202E}b"'
	: >$'h\xff'
	run bash -c "lincheck --json *h* 2>/dev/null | jq -r .history"
	assert_output $'history\nh\\x{FF}'
}

@test "netfault: a terminal is shown what a node says on stderr, and is not steered by it" {
	cat >node <<-END
		printf '%s\n' '$nasty' >&2
		cat >/dev/null
	END
	run on_terminal 'netfault -n 1 -- bash node 2>&1 </dev/null'
	assert_line "n1: $shown"
	run bash -c 'netfault -n 1 -- bash node 2>&1 </dev/null'
	assert_line "n1: $nasty"
}

@test "files that people edit may begin with a byte order mark, and have blank lines in them" {
	printf '\xef\xbb\xbf%s\r\n' '{"at":"10ms","type":"crash","node":"n1"}' >plan
	run netfault --lockstep --until 20ms --plan plan --trace trace -n 2 -- raft-node --volatile </dev/null
	assert_success
	sed -i $'1s/^/\xef\xbb\xbf/' trace
	run spacetime --text trace
	assert_success
	assert_line --partial 'crash n1'
	printf '\xef\xbb\xbf%s\r\n' '{"process":1,"type":"invoke","f":"write","key":"a","value":1}' >history
	run lincheck history
	assert_success
	printf '\xef\xbb\xbf# seconds ops/s p50_us p99_us errors/s\r\n1.000 20 1.0 2.0 0\r\n\r\n2.000 20 1.0 2.0 0\r\n' >p.data
	run kvload --redraw --plot p
	assert_success
	assert_equal "$(grep -c 'xrange \[0:2.000000\]' p.gnuplot)" 1
}

@test "files that people edit may be in UTF-16, as editors and shells of Windows save them" {
	for encoding in UTF-16 UTF-16LE UTF-16BE; do
		printf '%s\r\n' '{"at":"10ms","type":"crash","node":"n1"}' | iconv -t $encoding >plan
		run netfault --lockstep --until 20ms --plan plan --trace trace -n 2 -- raft-node --volatile </dev/null
		assert_success
		iconv -t $encoding trace >wide
		spacetime --text trace >expected
		spacetime --text wide | cmp - expected
		grep -q 'crash n1' expected
		printf '%s\r\n' '{"process":1,"type":"invoke","f":"write","key":"a","value":"ä"}' \
			'{"process":1,"type":"ok","f":"write","key":"a","value":"ä"}' '{"process":1,"type":"invoke","f":"read","key":"a"}' \
			'{"process":1,"type":"ok","f":"read","key":"a","value":"b"}' | iconv -t $encoding >history
		run lincheck history
		assert_failure 1
		printf 'n1 n2\r\nn3 n4\r\n' | iconv -t $encoding >grid
		run paxos-node --id n1 --nodes n1,n2,n3,n4 --quorum-grid grid --volatile </dev/null
		assert_success
		printf 'n1\r\nn2 3\r\nn3\r\n' | iconv -t $encoding >nodes
		assert_equal "$(hashring -f nodes {1..30})" "$(hashring -n n1,n2=3,n3 {1..30})"
	done
}
