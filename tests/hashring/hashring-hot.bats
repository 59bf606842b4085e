#!/usr/bin/env bats
# hashring --stats --top: the keys that a stream has most.
# bats file_tags=tool:hashring,tier:quick,unsanitized
# inputs: hashring tests/tools/terminal

bats_require_minimum_version 1.5.0
bats_load_library bats-support
bats_load_library bats-assert
load ../lib/eventually.bash

setup() {
	bin=$(cd "${FAULTLINE_BIN:-$BATS_TEST_DIRNAME/../../build/bin}" && pwd)
	export PATH="$bin:$PATH" LC_ALL=C TERM=xterm
	cd "$BATS_TEST_TMPDIR" || return
}

@test "--top tells counts and owners of the most frequent words of a text, with any number of threads" {
	cat /usr/include/*.h | tr -cs 'a-zA-Z_' '\n' >words
	sort words | uniq -c | sort -k 1,1nr -k 2,2 | head -n 20 | awk '{ print $2 "\t" $1 }' >counts
	cut -f 1 counts | hashring -n a,b,c >owners
	for threads in 1 3; do
		hashring -n a,b,c --stats --top 20 -j "$threads" <words >report
		jq -r 'select(.key) | "\(.key)\t\(.count)"' report | diff counts -
		jq -r 'select(.key) | "\(.key)\t\(.node)"' report | diff owners -
		run -0 jq -c 'select(.summary) | [.keys, .count_error]' report
		assert_output "[$(wc -l <words),0]"
		run -0 jq -s 'map(select(.weight)) | length' report
		assert_output 3
	done
}

@test "--top is a table on a terminal, which no key can steer" {
	printf '%s\n' x x x y $'\e[2J' $'\e[2J' >keys
	run -0 "$BATS_TEST_DIRNAME/../tools/terminal" --columns 80 'hashring -n a,b -r 2 --stats --top 2 <keys 2>/dev/null'
	assert_line --regexp '^node +count +share  key.?$'
	assert_line --regexp '^(a,b|b,a) +3  50\.000%  x.?$'
	assert_line --regexp '^(a,b|b,a) +2  33\.333%  \\u\{1B\}\[2J.?$'
	refute_line --regexp ' y.?$'
}

@test "--top tells the owners as --hash-tag places them" {
	seq -f '{tag}%g' 20 >keys
	run -0 jq -rs 'map(select(.key).node) | unique[]' <(hashring -n a,b,c,d --hash-tag --stats --top 20 <keys)
	assert_output "$(hashring -n a,b,c,d tag | cut -f 2)"
}

@test "a key that is not UTF-8 is told, too, and none is no error" {
	printf 'caf\xe9\n' | hashring -n a --stats --top 3 >report
	run -0 jq -r 'select(.key).key' report
	assert_output 'caf\x{E9}'
	hashring -n a --stats --top 3 </dev/null >report
	run -0 jq -s length report
	assert_output 2
}

# The input stays open, as that of `tail -f access.log | hashring` does.
@test "an interrupt ends the input of --stats: the report is printed, and hashring dies of the signal" {
	mkfifo stream
	env --default-signal=INT "$(command -v hashring)" -n a,b --stats --top 1 <stream >report 3>&- &
	local pid=$! status=0
	exec 9>stream
	printf '%s\n' x y y >&9
	eventually sh -c "grep -q '^rchar: [1-9]' /proc/$pid/io && grep -q 'pipe_read\|^0' /proc/$pid/syscall"
	kill -INT "$pid"
	wait "$pid" || status=$?
	exec 9>&-
	assert_equal "$status" 130
	run -0 jq -c 'select(.key) | [.key, .count]' report
	assert_output '["y",2]'
}

@test "--top stands beside --stats alone" {
	run -2 hashring -n a,b --top 3 x
	assert_line "hashring: --top requires --stats"
	run -2 hashring -n a,b --stats --top 3 --bound 1.2 x
	assert_line "hashring: --top and --bound exclude each other"
}
