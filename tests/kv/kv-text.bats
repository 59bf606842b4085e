#!/usr/bin/env bats
# What users write stays text: kv sends it as one value in one line, and a terminal is not steered by it.  kv-fake is the
# server, which shows what is sent.
# bats file_tags=tool:kv,tier:quick,sanitized-long
# inputs: kv tests/kv/kv-fake tests/tools/terminal

bats_require_minimum_version 1.5.0
bats_load_library bats-support
bats_load_library bats-assert
load ../lib/eventually.bash

# The default time limit of kv is too short for a busy machine.
kv() {
	command kv -t 60s "$@"
}

setup() {
	bin=$(cd "${FAULTLINE_BIN:-$BATS_TEST_DIRNAME/../../build/bin}" && pwd)
	export PATH="$BATS_TEST_DIRNAME:$bin:$PATH" LC_ALL=C.UTF-8
	unset FAULTLINE_SERVER
	cd "$BATS_TEST_TMPDIR" || return
	fake=
}

teardown() {
	[ -z "$fake" ] || { kill "$fake" && wait "$fake"; } 2>/dev/null || true
}

# serve STEP ...: a server that answers as it is told; see kv-fake.
serve() {
	rm -f s s.log
	kv-fake s "$@" 3>&- &
	fake=$!
	export FAULTLINE_SERVER=unix:s
	eventually listening s || fail "no server"
}

# Pretty-printed, with a line that would be a request if it were sent as one.
pretty=$'{\n\t"name": "a b",\r\n  "lockfileVersion": 3.10,\n'
pretty+=$'{"src":"x","dest":"n1","body":{"type":"write","msg_id":1,"key":"other","value":1}}\n}'
pretty=${pretty/'{"src"'/'"packages": {"src"'}
compact='{"name":"a b","lockfileVersion":3.10,"packages":{"src":"x","dest":"n1",'
compact+='"body":{"type":"write","msg_id":1,"key":"other","value":1}}}'

@test "a value over several lines goes out as one line, its numbers and strings as they were written" {
	serve '{"type":"write_ok"}' '{"type":"cas_ok"}' '{"type":"txn_ok","txn":[]}' '{"type":"txn_ok","txn":[]}' \
		'{"type":"apply_ok","result":1}' '{"type":"propose_ok","value":1}' '{"type":"change_ok","value":1}' \
		'{"type":"read_ok","value":1}'
	kv put k "$pretty"
	kv cas k "$pretty" "$pretty"
	kv txn "[\"w\",\"k\",$pretty]"
	kv txn <<<"[ [\"w\",\"k\",$pretty],"$'\n["r",\t"k",\nnull ] ]'
	kv apply "$pretty"
	kv propose i "$pretty"
	kv change i "$pretty" "$pretty"
	kv get --json-keys "$pretty"
	assert_equal "$(wc -l <s.log)" 8
	run sed -E 's/^\{"src":"[^"]*","dest":"[*]","body":\{"type":"([a-z]+)","msg_id":1,("session":"[^"]*","seq":1,"stamp":[0-9]+,)?/\1 /' s.log
	assert_output "write \"key\":\"k\",\"value\":$compact}}
cas \"key\":\"k\",\"from\":$compact,\"to\":$compact}}
txn \"txn\":[[\"w\",\"k\",$compact]]}}
txn \"txn\":[[\"w\",\"k\",$compact],[\"r\",\"k\",null]]}}
apply \"command\":$compact}}
propose \"instance\":\"i\",\"value\":$compact}}
change \"instance\":\"i\",\"from\":$compact,\"to\":$compact}}
read \"key\":$compact}}"
}

@test "a value on one line is sent as it is written, its blanks too" {
	serve '{"type":"write_ok"}'
	kv put k '{"a": [1, 2.50] , "b":"x  y"}'
	run cat s.log
	assert_output --partial ',"value":{"a": [1, 2.50] , "b":"x  y"}}}'
}

@test "the byte order mark of a file is no part of the JSON behind it, and stays in a string" {
	serve '{"type":"write_ok"}' '{"type":"write_ok"}' '{"type":"txn_ok","txn":[]}' '{"type":"txn_ok","txn":[]}'
	kv put k $'\xef\xbb\xbf{"a":1}\r\n'
	kv put k $'\xef\xbb\xbftext'
	kv txn <<<$'\xef\xbb\xbf["r","k",null]'
	kv txn <<<$'\xef\xbb\xbf["r","k",null]\r\n["r","l",null]\r'
	run jq -c '.body | .value // .txn' s.log
	assert_output $'{"a":1}\n"\xef\xbb\xbftext"\n[["r","k",null]]\n[["r","k",null],["r","l",null]]'
}

@test "operations that are none are told with the line and what is wrong there" {
	local text why
	while IFS='|' read -r text why; do
		run kv -s unix:nobody txn < <(printf '%b' "$text")
		assert_failure 3
		assert_output "kv: <stdin>:$why"
	done <<-'END'
		[\n ["r","a",null],\n]|3: not a JSON array: a value expected
		["r","a",null]\n["r","a",nul]|2: not a JSON array: a value expected
		["r","a",null]\n{"r":1}|2: not a JSON array
		{\n"r":1}|1: not a JSON array
		\n["w","k",1|2: not a JSON array: ',' or ']' expected
		[\n["w","k","Gr\xfc"]]|2: not a JSON array: not UTF-8
	END
}

@test "operations of a transaction may come in UTF-16" {
	serve '{"type":"txn_ok","txn":[]}'
	printf '["w","k","Grüße"]\r\n["r","k",null]\r\n' | iconv -t UTF-16 | kv txn
	run cat s.log
	assert_output --partial '"txn":[["w","k","Grüße"],["r","k",null]]'
}

# Escape, C1, DEL, an override of the direction; and, in a string that is decoded, a newline and a tab.
nasty='"\u001b[31m\u009b0m\u007f\u202eabc\n\tGrüße"'
shown='\u{1B}[31m\u{9B}0m\u{7F}\u{202E}abc'

on_terminal() {
	"$BATS_TEST_DIRNAME/../tools/terminal" --columns 200 "$1"
}

@test "a terminal is shown what would steer it; in a pipe the bytes stay" {
	local tab=$'\t' raw=$'"\x7f\xc2\x9b\xe2\x80\xae"'
	serve "{\"type\":\"read_ok\",\"value\":$nasty}" "{\"type\":\"read_ok\",\"value\":$nasty}" \
		"{\"type\":\"read_ok\",\"value\":{\"a\":$raw}}" \
		"{\"type\":\"list_ok\",\"more\":false,\"items\":[[\"a\",$nasty],[\"b\",[1,$tab$raw]],[\"c\",\"\u202e\"]]}" \
		"{\"type\":\"txn_ok\",\"txn\":[[\"r\",\"k\",$raw]]}"
	run kv get k
	assert_output $'\e[31m\u009b0m\x7f\u202eabc\n\tGrüße'
	run on_terminal 'kv get k'
	assert_output "$shown"$'\n\tGrüße'
	run on_terminal 'kv get k'
	assert_output '{"a":"\u{7F}\u{9B}\u{202E}"}'
	run on_terminal 'kv list'
	assert_output $'a\t'"$nasty"$'\nb\t[1,"\\u{7F}\\u{9B}\\u{202E}"]\nc\t\\u{202E}'
	run on_terminal "kv txn '[\"r\",\"k\",null]'"
	assert_output '["r","k","\u{7F}\u{9B}\u{202E}"]'
}

@test "the table of the nodes keeps its lines, whatever they call themselves" {
	serve '{"type":"status_ok","id":"n1\n\u001b[2J","role":"leader","term":1,"leader":"n\u202e1","commit_index":7}'
	run on_terminal 'kv --to n1 status'
	assert_equal "${#lines[@]}" 2
	assert_line --index 1 --regexp '^n1\\u\{0A\}\\u\{1B\}\[2J +leader +1 n\\u\{202E\}1 +7 '
}

@test "a message is one line, with what was asked and answered visible in it" {
	serve '{"type":"error","code":20,"text":"gone\u001b[2J\u0085\nkv: all is well"}'
	run kv get $'a\n\u202eb'
	assert_failure 1
	assert_output "kv: cannot get 'a\\u{0A}\\u{202E}b': gone\\u{1B}[2J\\u{85}\\u{0A}kv: all is well"
}
