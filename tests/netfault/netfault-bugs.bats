#!/usr/bin/env bats
# The classic Raft bugs of tests/fixtures/raft-bugs: a client can observe each, and netfault --seeds finds them.
# bats file_tags=tool:netfault,tier:rest,unsanitized
# inputs: kvload lincheck netfault simtime spacetime tests/fixtures/nodes/raft.py tests/fixtures/raft-bugs

bats_require_minimum_version 1.5.0
bats_load_library bats-support
bats_load_library bats-assert
load ../lib/sample.bash

setup() {
	export PATH="${FAULTLINE_BIN:-$BATS_TEST_DIRNAME/../../build/bin}:$PATH" LC_ALL=C
	python=$(python3 -I -c 'import sys; print(sys.executable)')
	bugs=$BATS_TEST_DIRNAME/../fixtures/raft-bugs
	cd "$BATS_TEST_TMPDIR" || return
}

search() {
	netfault --workload lin-kv --virtual --nemesis all -n 3 "$@" </dev/null
}

@test "each bug's plan gives a stale read with the bug, and a linearizable history without it" {
	run -0 "$python" "$bugs/plant"
	assert_equal "${#lines[@]}" 10
	for bug in $(scaled "$output" local-read); do
		echo "$bug"
		"$python" "$bugs/plant" "$bug" >node.py
		run -1 "$python" "$bugs/observe" "$bugs/$bug.jsonl" node.py
		assert_line --index 0 "not linearizable: stale read"
		run -0 "$python" "$bugs/observe" "$bugs/$bug.jsonl" "$bugs/../nodes/raft.py"
		assert_output --regexp '^linearizable: [1-9]'
	done
}

# bats test_tags=long
@test "the default search finds the bugs, and shrinks each run to 3 faults and 30 requests" {
	for bug in $("$python" "$bugs/plant" | grep -vx old-term-commit); do
		echo "$bug"
		"$python" "$bugs/plant" "$bug" >node.py
		run -1 --separate-stderr search --seeds 1-199 --shrink 10m --keep "$bug" -- "$python" "$PWD/node.py"
		assert_line --index 0 --partial "not linearizable"
		assert_line --index 1 --regexp '^  shrunk in [0-9]+ runs to [0-3] faults?, ([12]?[0-9]|30) requests?,'
		read -r _ _ _ _ _ _ _ requests _ <<<"${lines[1]}"
		assert_equal "$(grep -v '"final":true' "$bug/history" | grep -c '"type":"invoke"')" "$requests"
		run -1 bash -c "${lines[-1]}"
		assert_output --partial "not linearizable"
	done
}

# bats test_tags=long
@test "the default search passes the node without a bug" {
	seeds=$(scaled 200 2)
	run -0 search --seeds "1-$seeds" -- "$python" "$bugs/../nodes/raft.py"
	assert_line --regexp "^$seeds seeds, none fails"
	run -0 search --strict --seeds "1-$seeds" -- "$python" "$bugs/../nodes/raft.py"
	assert_line "$seeds seeds, none fails"
}

# bats test_tags=long
@test "crash-all on hosts finds a node that forgets its term and vote, within 20 seeds" {
	sed 's/^\( *\)self.file.truncate(whole)/&\n\1self.term, self.vote = 0, None/' "$bugs/../nodes/raft.py" >node.py
	run -1 --separate-stderr "$bugs/hosts" ./node.py --seeds 1-20 --shrink 0s
	assert_line --index 0 --regexp '^seed [0-9]+ fails: lincheck: '
	cp "$bugs/../nodes/raft.py" node.py
	run -0 sh -c "${lines[-1]}"
}
