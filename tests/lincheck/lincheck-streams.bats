#!/usr/bin/env bats
# lincheck --model stream, and the lines of operator actions.
# bats file_tags=tool:lincheck,tier:quick
# inputs: lincheck

load ../lib/setup

# record 'PROCESS F ARGUMENT TYPE [RESULT]'...: writes a history of consecutive operations.
record() {
	local process f argument type result
	printf '%s\n' "$@" | while read -r process f argument type result; do
		printf '{"process":%s,"type":"%s","f":"%s","key":"k","value":%s}\n' \
			"$process" invoke "$f" "$argument" "$process" "$type" "$f" "${result:-$argument}"
	done >history
}

passes() {
	record "$@"
	run -0 lincheck --model stream history
}

# fails ANOMALY OPERATION...
fails() {
	record "${@:2}"
	run -1 lincheck --model stream --svg why.svg history
	assert_line --index 0 "not ordered: key \"k\": $1"
	grep -q "$1" why.svg
}

@test "sparse positions, empty polls, repeated reads and compaction are valid" {
	passes '1 publish 7 ok 0' '1 publish "x" ok 9223372036854775806' '2 poll 0 ok []' '2 poll 0 ok [[0,7]]' \
		'2 poll 0 ok [[0,7],[9223372036854775806,"x"]]' '3 final-poll 0 ok "compacted"'
	assert_output "ordered: 6 operations"
}

@test "a publish of unknown outcome counts only once a poll has returned it" {
	local start=('1 publish 7 info' '2 publish 8 ok 5' '3 poll 0 ok [[5,8]]')
	passes "${start[@]}" '3 final-poll 6 ok []'
	passes "${start[@]}" '3 final-poll 6 ok []' '4 poll 6 ok [[9,7]]'
	fails 'poll skip' "${start[@]}" '4 poll 0 ok [[2,7]]'
}

@test "each broken rule has its name" {
	local two=('1 publish 7 ok 3' '1 publish 8 ok 5')
	fails 'lost write' "${two[@]}" '2 poll 3 ok [[5,8]]'
	fails 'nonmonotonic poll' "${two[@]}" '2 poll 4 ok [[3,7]]'
	fails 'nonmonotonic poll' "${two[@]}" '2 poll 0 ok [[3,7],[3,7]]'
	fails 'nonmonotonic send' "${two[@]}" '1 publish 9 ok 4'
	fails 'inconsistent offsets' "${two[@]}" '2 publish 9 ok 5'
	fails 'inconsistent offsets' "${two[@]}" '2 publish 9 info' '3 poll 5 ok [[5,9]]'
	fails 'duplicate message' "${two[@]}" '2 poll 6 ok [[6,7]]'
	fails 'aborted read' '1 publish 7 fail' '2 poll 0 ok [[1,7]]'
	fails 'garbage read' '2 poll 0 ok [[1,7]]'
	fails 'garbage read' '2 poll 0 ok [[1,7]]' '1 publish 7 ok 1'
}

@test "only an empty final poll shows that a reader does not reach the end" {
	passes '1 publish 7 ok 3' '2 poll 0 ok []' '2 final-poll 0 fail' '2 final-poll 0 info'
	fails 'lost write' '1 publish 7 ok 3' '2 final-poll 0 ok []'
	fails 'stalled reader' '1 publish 7 ok 3' '1 poll 0 ok [[3,7]]' '2 final-poll 3 ok []'
}

@test "--json has the culprit and the operations, and --order the publishes by position" {
	record '1 publish 7 ok 3' '1 publish 8 ok 5' '2 poll 3 ok [[5,8]]'
	run -1 --separate-stderr lincheck --model stream --json history
	assert_equal "$(jq -c '[.of, (.contradictions[] | .anomaly, .culprit, .last_line, .operations[].lines)]' <<<"$output")" \
		'["ordered","lost write",5,6,[1,2],[5,6]]'
	record '1 publish 7 ok 5' '2 publish 8 ok 3'
	assert_equal "$(lincheck --model stream --order - history | jq -sc 'map(.value)')" '[8,7]'
}

@test "a malformed stream is refused with its line" {
	while IFS='|' read -r operation message; do
		record '1 publish 7 ok 3' "$operation"
		run -3 lincheck --model stream history
		assert_output --partial "$message"
	done <<-'.'
		1 publish 7 ok 4|line 3: the value was published before
		1 publish 8 ok -1|line 4: the result of a publish must be
		1 poll null ok []|line 3: the value of a poll must be
		1 poll 0 ok [3,7]|line 4: the result of a poll must be
		1 read null ok 1|line 3: f must be publish, poll or final-poll
	.
	run -3 lincheck history
	assert_output --partial 'use --model stream'
	run -2 lincheck --model stream --initial 1 history
}

@test "every model ignores an operator's action, but no admin operation without the marker" {
	printf '%s\n' '#!/bin/sh' 'while read -r query; do echo false; done' >never && chmod +x never
	printf '{"process":1,"type":"%s","f":"admin","value":"compact","operator_action":true}\n' invoke ok >history
	for model in register set queue lock stream ./never; do
		run -0 lincheck --model "$model" history
	done
	sed -i 's/,"operator_action":true//' history
	run -3 lincheck history
	run -1 lincheck --model ./never history
}

@test "a model program named stream takes precedence, but ImageMagick's stream does not" {
	mkdir bin
	printf '%s\n' '#!/bin/sh' 'while read -r query; do echo true; done' >bin/stream && chmod +x bin/stream
	record '1 publish 7 ok 3'
	PATH=$PWD/bin:$PATH run -0 lincheck --model stream --initial 1 history
	assert_output "linearizable: 1 operation"
	printf '\177ELF\0libMagickCore-6.Q16.so.6\0' >bin/stream
	PATH=$PWD/bin:$PATH run -0 lincheck --model stream history
	assert_output "ordered: 1 operation"
}

@test "an empty final poll is compared with every event that was known at its start" {
	passes '3 final-poll 0 ok []' '1 publish 7 ok 5' '3 final-poll 6 ok []' '2 publish 8 ok 9'
	fails 'lost write' '1 publish 7 ok 5' '3 final-poll 0 ok []' '2 publish 8 ok 3'
}
