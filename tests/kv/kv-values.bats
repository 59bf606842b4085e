#!/usr/bin/env bats
# kv's commands on keys and values: files, any bytes, several keys at once.  NODE names the tool that the nodes are.
# shellcheck disable=SC2154     # run sets stderr
# bats file_tags=tool:kv,tier:rest,sanitized-long
# inputs: kv netfault raft-node

bats_require_minimum_version 1.5.0
bats_load_library bats-support
bats_load_library bats-assert
load messages.bash

# What is asked is waited for as long as it takes.
kv() {
	command kv -t 60s "$@"
}

# One cluster for the suite: each test has keys of its own.
setup_file() {
	bin=$(cd "${FAULTLINE_BIN:-$BATS_TEST_DIRNAME/../../build/bin}" && pwd)
	export PATH="$bin:$PATH" LC_ALL=C.UTF-8 FAULTLINE_SERVER=unix:$BATS_FILE_TMPDIR/s
	cd "$BATS_FILE_TMPDIR" || return
	# Values of 8 MB stall the nodes of a busy machine for longer than the default election timeout.
	netfault -n 3 --listen unix:s -- "${NODE:-raft-node}" --data '{id}' --election-timeout 5s-10s 2>err 3>&- &
	echo $! >pid
	kv wait leader
}

teardown_file() {
	kill "$(cat "$BATS_FILE_TMPDIR/pid")"
}

setup() {
	cd "$BATS_TEST_TMPDIR" || return
}

# gives_back KEY FILE: does get print the file?
gives_back() {
	kv get "$1" | cmp - "$2"
}

@test "put --from: a text comes back as it was, with its newline; what is JSON is JSON" {
	printf 'two lines,\n\t"quoted" \\ Grüße\r\n\n' >notes.txt
	kv put f/text --from notes.txt
	gives_back f/text notes.txt
	kv put f/text --from - <notes.txt
	gives_back f/text notes.txt
	printf '{\n\t"a": [1, 2]\n}\n' >config.json
	kv put f/json --from config.json
	assert_equal "$(kv get f/json)" '{"a":[1,2]}'
	kv put --raw f/json --from config.json
	gives_back f/json config.json
	: >empty
	kv put f/text --from empty
	assert_equal "$(kv get --json f/text)" '""'
}

@test "put --from: text as Windows saves it is that text" {
	printf 'Grüße\n' >text
	for encoding in UTF-16 UTF-16LE UTF-16BE; do
		iconv -f UTF-8 -t $encoding <text >windows
		kv put w --from windows
		gives_back w text
	done
	printf '\xef\xbb\xbfGrüße\n' >windows
	kv put w --from windows
	gives_back w text
}

@test "put --from: what is no text names --binary, and a file that cannot be read its cause" {
	local bytes
	for bytes in '\xff\xd8\xff\xe0' 'a\0b\0\0\0' 'text\0' '\x1f\x8b\x08'; do
		printf '%b' "$bytes" >picture
		run kv put none --from picture
		assert_failure 3
		assert_output "kv: 'picture' is not text: use --binary to store its bytes"
	done
	run kv put none --from nowhere
	assert_failure 4
	assert_output "kv: cannot open 'nowhere': No such file or directory"
	run kv put none --from .
	assert_failure 4
	assert_output "kv: cannot read '.': Is a directory"
	run kv get none
	assert_failure 1
}

@test "--binary: any bytes come back as they were" {
	local i
	for ((i = 0; i < 256; i++)); do
		printf '%b' "\\x$(printf %02x $i)"
	done >all
	head -c 100001 /dev/urandom >random
	: >none
	printf '\n' >newline
	printf x >one
	for i in all random none newline one; do
		kv put --binary b/$i --from $i
		gives_back b/$i $i
	done
	assert_equal "$(kv get --json b/one)" '{"base64":"eA=="}'
	assert_equal "$(kv list b/one)" $'b/one\t{"base64":"eA=="}'
	kv put --binary b/operand $'\xff'
	kv get b/operand | cmp - <(printf '\xff')
}

@test "what only looks like bytes is printed as the JSON that it is" {
	local value
	for value in '{"base64":"eB=="}' '{"base64":"eA="}' '{"base64":"eA==","a":1}' '{"base64":"e*=="}' '{"base64":1}' '{"base64":"===="}' \
		'{"base64":"éé"}' '{"base64":"eA"}' '{"base64":"eA==eA=="}'; do
		kv put like "$value"
		assert_equal "$(kv get like)" "$value"
	done
}

@test "get --binary prints a text without a newline after it" {
	kv put plain abc
	kv get --binary plain | cmp - <(printf abc)
}

@test "values of 8 MB go in and out; what is too long for a line is refused with the number" {
	head -c 8000000 /dev/zero | tr '\0' '"' >quotes
	tr '"' x <quotes >text
	echo >>text
	kv put large --from text
	gives_back large text
	for i in 1 2; do
		kv put --binary large --from quotes
		gives_back large quotes
	done
	run kv put large --from quotes
	assert_failure 2
	assert_output "kv: cannot put 'large': the line is longer than 12582912 bytes"
	run kv put large --from /dev/zero
	assert_failure 3
	assert_output "kv: /dev/zero: the input is longer than 16777216 bytes"
	gives_back large quotes
	kv delete large
}

@test "get takes several keys, one value a line; a missing one is told and the others are printed" {
	kv put g1 1
	kv put g2 '"x\ny"'
	kv put g3 'x y'
	run --separate-stderr kv get g1 g2 none g3 g1
	assert_failure 1
	assert_output $'1\n"x\\ny"\nx y\n1'
	assert_equal "$stderr" "kv: cannot get 'none': key does not exist"
	run --separate-stderr kv get --json g1 none g3
	assert_failure 1
	assert_output $'["g1",1]\n["g3","x y"]'
	seq -f 'many/%g' 500 >keys
	sed 's/.*/["&",&]/; s/,many.\(.*\)]/,\1]/' keys | kv import
	# shellcheck disable=SC2046      # words
	assert_equal "$(kv get $(cat keys))" "$(seq 500)"
}

@test "delete takes several keys, and tells which are missing" {
	kv put d1 1
	kv put d2 2
	run kv delete d1 none d2
	assert_failure 1
	assert_output "kv: cannot delete 'none': key does not exist"
	assert_equal "$(kv list d)" ""
}

@test "delete --prefix deletes what begins so, all pages of it; --all everything; an empty variable nothing" {
	local wrong
	seq 2500 | sed 's/.*/["p\/&",&]/' | kv import
	kv put p 1
	kv put q 1
	kv delete --prefix p/
	assert_equal "$(kv list p/)" ""
	kv delete --prefix p/
	for wrong in "" "--prefix ''" "--prefix p p" "--all p" "--all --prefix p"; do
		eval "run kv delete $wrong"
		assert_failure 2
	done
	assert_equal "$(kv get p q)" $'1\n1'
	kv delete --all
	assert_equal "$(kv list)" ""
}

@test "add counts and prints the sum; a value that is no whole number stays" {
	assert_equal "$(kv add n; kv add n 41; kv add n -50)" $'1\n42\n-8'
	for i in 1 2 3 4 5; do
		kv add shared &
	done | sort >sums
	assert_equal "$(cat sums)" "$(seq 5)"
	for wrong in 1.5 x 1e3 9007199254740993 ''; do
		run kv add n "$wrong"
		assert_failure 2
	done
	kv put s text
	run kv add s
	assert_failure 1
	assert_equal "$(kv get n s)" $'-8\ntext'
}

@test "get --index prints the index of the last change, which grows with each" {
	local first second value
	kv put i 'a	b'
	IFS=$'\t' read -r first value < <(kv get --index i)
	assert_equal "$value" '"a\tb"'
	kv put i 2
	IFS=$'\t' read -r second value < <(kv get --index i)
	assert_equal "$value" 2
	((second > first))
}

@test "put --lease: the key goes with the lease" {
	kv lease tests --ttl 60s
	kv put --lease tests bound 1
	assert_equal "$(kv get bound)" 1
	kv release tests
	run kv get bound
	assert_failure 1
	run kv put --lease tests bound 1
	assert_failure 1
	assert_output --partial "no such lease"
}

@test "a long request has more time, where nobody gave one" {
	head -c 600000 /dev/zero | tr '\0' x >long
	run command kv -s unix:nowhere put long --from long
	assert_failure 4
	assert_output "kv: no reply from unix:nowhere within 6s: No such file or directory$no_server"
}
