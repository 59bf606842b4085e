#!/usr/bin/env bats
# hashring: every way keys come in, and that each is answered, in order, byte for byte.
#
# Over the one node `n` the whole output is known; over $many a wrong key gets another owner.
# bats file_tags=tool:hashring,tier:quick,sanitized-long
# inputs: hashring

bats_require_minimum_version 1.5.0
load hashring.bash

@test "a line is a key: it is printed as it came, a TAB and its node, in the order of the input" {
	printf 'user:2\nuser:1\nuser:2\n' >keys
	run --separate-stderr hashring -n n <keys
	assert_success
	assert_output $'user:2\tn\nuser:1\tn\nuser:2\tn'
	assert_equal "$stderr" ""
	hashring -n "$many" <keys >out
	assert_equal "$(cut -f1 out)" "$(cat keys)"
	assert_equal "$(sed -n 1p out)" "$(sed -n 3p out)"
	cut -f2 out | grep -qvx '[a-p]' && fail "an owner that is no node"
	true
}

@test "no input is no output" {
	for input in '' $'\n'; do
		printf '%s' "$input" | hashring -n n >out
		printf '%s' "$input" | sed 's/$/\tn/' >expected
		assert_same_file expected out
	done
}

@test "the last line needs no newline, and its answer gets one" {
	printf 'a\nb' | hashring -n n >out
	printf 'a\tn\nb\tn\n' >expected
	assert_same_file expected out
}

@test "an empty line is an empty key" {
	printf '\n\na\n\n' | hashring -n n >out
	printf '\tn\n\tn\na\tn\n\tn\n' >expected
	assert_same_file expected out
	run hashring -n n --json '' a
	assert_output '{"key":"","node":"n"}
{"key":"a","node":"n"}'
}

@test "a carriage return is a part of the key" {
	printf 'a\r\nb\r' | hashring -n n >out
	printf 'a\r\tn\nb\r\tn\n' >expected
	assert_same_file expected out
	printf 'a\r\n' | hashring -n n --json >out
	assert_equal "$(cat out)" '{"key":"a\r","node":"n"}'
	seq 500 >lf
	sed 's/$/\r/' lf >crlf
	refute [ "$(owners lf)" = "$(owners crlf | tr -d '\r')" ]
}

@test "a key may hold NUL and every other byte" {
	for ((i = 0; i < 256; i++)); do
		((i == 10)) || printf "%b\\n" "a\\x$(printf %02x "$i")b"
	done >keys
	hashring -n n <keys >out
	sed 's/$/\tn/' keys >expected
	assert_same_file expected out
	printf 'a\0b\na\0c\na\n' | hashring -n n --json >out
	assert_equal "$(cat out)" '{"key":"a\u0000b","node":"n"}
{"key":"a\u0000c","node":"n"}
{"key":"a","node":"n"}'
}

@test "bytes after a NUL count" {
	for ((i = 0; i < 200; i++)); do printf 'k\0%d\n' "$i"; done >keys
	assert [ "$(owners keys | sort -u | wc -l)" -gt 8 ]
}

@test "-0 takes records that end with NUL, newlines in them, and answers so" {
	printf 'a\nb\0\0c\0' | hashring -0 -n n >out
	printf 'a\nb\tn\0\tn\0c\tn\0' >expected
	assert_same_file expected out
	printf 'a\nb\0c' | hashring --null-input -n n >out
	printf 'a\nb\tn\0c\tn\0' >expected
	assert_same_file expected out
}

@test "a record of -0 has the owner that its bytes have as a line" {
	seq 1000 >lines
	tr '\n' '\0' <lines >records
	hashring -0 -n "$many" <records | tr '\0' '\n' >out
	hashring -n "$many" <lines >expected
	assert_same_file expected out
}

@test "operands are keys, in their order, and stdin is not read" {
	run --separate-stderr hashring -n n b a '' 'x y' -- -q
	assert_success
	assert_output $'b\tn\na\tn\n\tn\nx y\tn\n-q\tn'
	run --separate-stderr bash -c 'yes | hashring -n n a'
	assert_success
	assert_output $'a\tn'
	assert_equal "$stderr" ""
	run --separate-stderr bash -c 'hashring -n n a <&-'
	assert_success
	assert_output $'a\tn'
}

@test "an operand has the owner that it has as a line" {
	seq 2000 >keys
	hashring -n "$many" <keys >expected
	xargs hashring -n "$many" <keys >out
	assert_same_file expected out
}

@test "-k takes the key from a field, the line stays whole" {
	seq 1000 | awk '{ print "x" NR % 7 "\t" $1 "\t\ttail " NR }' >table
	cut -f2 table >keys
	hashring -n "$many" -k 2 <table >out
	paste table <(owners keys) >expected
	assert_same_file expected out
	hashring -n "$many" --field=2 -j 4 <table >out
	assert_same_file expected out
}

@test "-k: the first, an empty and the last field are fields" {
	printf 'a\t\tc\n' >line
	for field in 1:a 2: 3:c; do
		run hashring -n n --json -k "${field%%:*}" <line
		assert_output "{\"key\":\"${field#*:}\",\"node\":\"n\"}"
	done
	run hashring -n n --json -k 1 <<<''
	assert_output '{"key":"","node":"n"}'
}

@test "-d is any one byte, TAB where it is not given" {
	run hashring -n n --json -k 2 -d , <<<$'a\tb,c d,e'
	assert_output '{"key":"c d","node":"n"}'
	run hashring -n n --json -k 3 -d ' ' <<<'a  b'
	assert_output '{"key":"b","node":"n"}'
	run hashring -n n --json -k 2 -d '\t' <<<$'a\tb'
	assert_output '{"key":"b","node":"n"}'
	printf 'a\377b\n' | hashring -n n --json -k 2 -d $'\377' >out
	assert_equal "$(cat out)" '{"key":"b","node":"n"}'
	run hashring -n n --json -k 2 <<<$'a,b\tc'
	assert_output '{"key":"c","node":"n"}'
}

@test "-k: a line without that field is exit 3 with its number, and all before it is printed" {
	for threads in 1 4; do
		run --separate-stderr hashring -n n -k 2 -j $threads <<<$'a\tb\n\t\nc\nd\te'
		assert_failure 3
		assert_output $'a\tb\tn\n\t\tn'
		assert_equal "$stderr" "hashring: stdin:3: no field 2; check the delimiter (-d), or use --else NODE for such lines"
	done
}

@test "-k and -0 go together, and the newline is then no end" {
	printf 'a,b\nc\0' | hashring -n n -0 -k 2 -d , >out
	printf 'a,b\nc\tn\0' >expected
	assert_same_file expected out
	printf 'a,b\nc\0' | hashring -n n -0 -k 2 -d , --json | tr '\0' '\n' >out
	assert_equal "$(cat out)" '{"key":"b\nc","node":"n"}'
}

@test "--hash-tag: keys with the same text in braces have one owner, that of the text" {
	for number in $(seq 40); do
		run hashring -n a,b,c,d,e --hash-tag "user:{$number}:name" "{$number}{x}" "$number"
		assert_equal "$(cut -f2 <<<"$output" | sort -u | wc -l)" 1
		assert_line --index 0 --regexp "^user:\\{$number\\}:name"
	done
	printf '%s\n' {,x}{,\{}{1..9}{,\}} {}{1..9} {1..9}{}{x} >keys
	hashring -a redis -n a,b,c,d,e <keys >expected
	hashring -a redis -n a,b,c,d,e --hash-tag <keys | cmp - expected
	grep -v '{.*}' keys | hashring -n a,b,c,d,e >expected
	grep -v '{.*}' keys | hashring -n a,b,c,d,e --hash-tag | cmp - expected
	hashring -n a,b,c,d,e '{}{7}' '{' '' >expected
	hashring -n a,b,c,d,e --hash-tag '{}{7}' '{' '' | cmp - expected
}

@test "--hash-tag holds for fields, for --diff, which prints the whole key, and for --explain" {
	printf 'x {%s}y\n' {1..99} >lines
	seq 99 | hashring --diff a,b a,b,c | sed 's/^[0-9]*/{&}y/' >expected
	hashring --diff a,b a,b,c -k 2 -d ' ' --hash-tag <lines | cmp - expected
	assert_equal "$(hashring -n a,b,c --hash-tag --explain 'x{7}' | grep ^hash)" "$(hashring -n a,b,c --explain 7 | grep ^hash)"
}

# ---- limits and flow ----

@test "a line of exactly --line-max bytes is taken, with its newline or without" {
	printf '12345\n1234\n12345' >keys
	for threads in 1 4; do
		run --separate-stderr hashring -n n --line-max 5 -j $threads <keys
		assert_success
		assert_output $'12345\tn\n1234\tn\n12345\tn'
	done
	for end in '' '\n'; do
		{ head -c 1048576 /dev/zero | tr '\0' x; printf '%b' "$end"; } >keys
		hashring -n n <keys >out
		assert_equal "$(wc -c <out)" 1048579
	done
}

@test "a line over --line-max is exit 3 with its number, and all before it is printed" {
	{ seq 100000; echo 123456789; seq 1000; } >keys
	seq 100000 | sed 's/$/\tn/' >expected
	for threads in 1 4; do
		status=0
		hashring -n n --line-max 8 -j $threads <keys >out 2>err || status=$?
		assert_equal "$status" 3
		assert_same_file expected out
		assert_equal "$(cat err)" "hashring: stdin:100001: longer than 8 bytes (see --line-max)"
	done
}

@test "the default limit of a line is 1 MiB, and an endless line is refused when it is over" {
	for threads in 1 4; do
		status=0
		{ printf 'a\nb\n'; yes | tr -d '\n'; } 2>/dev/null | hashring -n n -j $threads >out 2>err || status=$?
		assert_equal "$status" 3
		printf 'a\tn\nb\tn\n' >expected
		assert_same_file expected out
		assert_equal "$(cat err)" "hashring: stdin:3: longer than 1048576 bytes (see --line-max)"
	done
	{ head -c 1048577 /dev/zero | tr '\0' x; echo; } >keys
	run --separate-stderr hashring -n n <keys
	assert_failure 3
	run hashring -n n --line-max 1048577 --only n <keys
	assert_success
}

@test "--line-max holds for records that end with NUL, and for the whole line of -k" {
	printf '123456\0' >keys
	run --separate-stderr hashring -n n -0 --line-max 5 <keys
	assert_failure 3
	run --separate-stderr hashring -n n --line-max 5 -k 1 <<<$'1\t23456'
	assert_failure 3
}

@test "a held line is answered at once, with any number of threads and in every form" {
	for options in '' '-j 4' '--json' '--only n' '--json-key k' '--json-key k --json-set o' '-r 1' '-j 64' '--total 9 --bound 9'; do
		echo "$options"
		# shellcheck disable=SC2086
		coproc HELD { exec hashring -n n $options 2>err; }
		for key in 1 2 3; do
			printf '{"k":%d}\n' $key >&"${HELD[1]}"
			read -r -t 60 answer <&"${HELD[0]}" || fail "no answer to line $key"
			assert_regex "$answer" "$key"
		done
		pid=$HELD_PID
		eval "exec ${HELD[1]}>&-"
		wait "$pid"
		assert_equal "$(cat err)" ""
	done
}

@test "a line that comes in parts is answered when it is whole" {
	coproc HELD { exec hashring -n n; }
	# Descriptors of our own: bash closes a coprocess's when it ends.
	pid=$HELD_PID
	exec 5<&"${HELD[0]}"
	printf 'ab' >&"${HELD[1]}"
	printf 'c\nd' >&"${HELD[1]}"
	read -r -t 60 answer <&5
	assert_equal "$answer" $'abc\tn'
	eval "exec ${HELD[1]}>&-"
	read -r -t 60 answer <&5
	assert_equal "$answer" $'d\tn'
	wait "$pid"
}

@test "a held line is in its file at once with --split" {
	coproc HELD { exec hashring -n n --split d; }
	echo k >&"${HELD[1]}"
	for ((tries = 0; tries < 600; tries++)); do
		[ ! -s d/n ] || break
		sleep 0.1
	done
	assert_equal "$(cat d/n)" k
	pid=$HELD_PID
	eval "exec ${HELD[1]}>&-"
	wait "$pid"
}

@test "a million lines are the same bytes from one thread and from many, from a file and from a pipe" {
	seq 1000000 >keys
	hashring -n "$many" <keys >expected
	assert_equal "$(wc -l <expected)" 1000000
	hashring -n "$many" -j 4 <keys >out
	assert_same_file expected out
	cat keys | hashring -n "$many" -j 4 >out
	assert_same_file expected out
	dd if=keys bs=4099 status=none | hashring -n "$many" -j 64 | cat >out
	assert_same_file expected out
}

@test "lines of every length are the same from one thread and from many" {
	awk 'BEGIN { for (i = 0; i < 3000; i++) { s = s "k" i % 10; print substr(s, 1, i) } }' >keys
	hashring -n "$many" <keys >expected
	cut -f1 expected | cmp - keys
	dd if=keys bs=1009 status=none | hashring -n "$many" -j 4 >out
	assert_same_file expected out
}

@test "a mark or a carriage return that an editor added belongs to the key, and is told once" {
	printf '\xef\xbb\xbfone\r\ntwo\r\n' >keys
	run --separate-stderr hashring -n a,b,c,d -j 2 <keys
	assert_success
	assert_equal "$output" "$(hashring -n a,b,c,d $'\ufeffone\r' $'two\r')"
	assert_equal "$stderr" "hashring: the first key starts with a byte order mark, which is hashed too; save the file without it
hashring: the first key ends with a carriage return, which is hashed too; remove it with tr -d '\\r'"
	# Not of the key that is asked for, nor of records that are no lines.
	run --separate-stderr hashring -n a,b,c,d -k 1 < <(printf 'one\ttwo\r\n')
	assert_equal "$stderr" ''
	run --separate-stderr hashring -n a,b,c,d -0 < <(printf '\xff\xfeone\r\0')
	assert_success
	assert_equal "$stderr" ''
}

@test "lines in UTF-16 are refused" {
	run hashring -n a,b < <(printf 'one\n' | iconv -t UTF-16)
	assert_failure 3
	assert_output 'hashring: stdin:1: the input is UTF-16; convert it to UTF-8'
}
