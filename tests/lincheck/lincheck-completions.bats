#!/usr/bin/env bats
# lincheck: histories of transactions that have completions but no invocations.
# bats file_tags=tool:lincheck,tier:rest,sanitized-long
# inputs: lincheck tests/lincheck/histories tests/lincheck/legible

bats_require_minimum_version 1.5.0
bats_load_library bats-support
bats_load_library bats-assert
load ../lib/sample.bash

levels=(serializable snapshot-isolation read-committed read-uncommitted)

setup() {
	bin=$(cd "${FAULTLINE_BIN:-$BATS_TEST_DIRNAME/../../build/bin}" && pwd)
	PATH=$bin:$PATH
	cd "$BATS_TEST_TMPDIR" || return
	cat >cycle.edn <<-'.'
		[{:type :ok, :value [[:append :a 5] [:r :b [6]]]}
		 {:type :ok, :value [[:append :b 6] [:r :a [5]]]}]
	.
}

# completions TYPE VALUE...: prints one line per pair of arguments, without f and process.
completions() {
	printf '{"type":"%s","value":%s}\n' "$@"
}

# verdicts STATUSES: expects these exit statuses at the four levels, for stdin's lines and for their reverse.
verdicts() {
	local level order got
	cat >lines
	for order in cat tac; do
		got=
		for level in "${levels[@]}"; do
			run lincheck --level "$level" < <($order lines)
			got+=$status
		done
		assert_equal "$order $got" "$order $1"
	done
}

@test "a cycle in a history without invocations is found, reported as JSON and drawn" {
	run --separate-stderr lincheck --level serializable --json --svg why.svg cycle.edn
	assert_failure 1
	assert_equal "$(jq -c '.contradictions[0] | [.anomaly, .others, .operations[].lines]' <<<"$output")" \
		'["G1c","at any time",[1,1],[2,2]]'
	run -0 "$BATS_TEST_DIRNAME/legible" why.svg
	run -0 grep -F '>appended 5 to "a"</text>' why.svg
	run -0 grep -F 'position does not show time' why.svg
	run -1 grep -F 'Time runs' why.svg
}

@test "strict serializability is refused without invocations, and the error names the other levels" {
	completions fail '[["w","x",1]]' >failed.json
	for arguments in cycle.edn '--json cycle.edn' '--level strict-serializable cycle.edn' failed.json; do
		# shellcheck disable=SC2086
		run --separate-stderr lincheck $arguments
		assert_failure 3
		assert_output ''
		assert_regex "${stderr-}" "line 1: the history has no invocations, so real time is unknown: use --level \
serializable, snapshot-isolation, read-committed or read-uncommitted"
	done
}

@test "each level gives its verdict whatever the order of the completions" {
	completions ok '[["r","x",2]]' ok '[["w","x",2]]' ok '[["r","x",null]]' | verdicts 0000
	completions ok '[["r","x",null],["w","y",1]]' ok '[["r","y",null],["w","x",1]]' | verdicts 1000
	completions ok '[["r","x",null],["w","x",1]]' ok '[["r","x",null],["w","x",2]]' | verdicts 1100
	completions ok '[["w","x",1],["w","x",2]]' ok '[["r","x",1]]' | verdicts 1110
	completions ok '[["append","x",1]]' ok '[["r","x",[2]]]' | verdicts 1111
}

@test "without invocations an info may have happened and a fail has not" {
	completions info '[["append","x",1],["r","y",[9]]]' ok '[["r","x",[1]]]' info '[["append","x",2]]' | verdicts 0000
	completions fail '[["append","x",1]]' ok '[["r","x",[1]]]' | verdicts 1110
	completions ok '[["r","x",5]]' info '[["add","x",5]]' | verdicts 0000
	# Without a value the writes are unknown, so no verdict is possible.
	completions info null ok '[["r","x",1]]' | verdicts 3333
}

@test "without invocations a process imposes no order" {
	completions ok '[["w","x",1]]' ok '[["r","x",null]]' info '[["w","x",2]]' |
		jq -c '. + {process: 0, f: "txn"}' | verdicts 0000
}

@test "a history that lost one invocation is refused at every level" {
	for value in '[["w","x",1]]' '[["w","x",2]]'; do completions invoke "$value" ok "$value"; done |
		jq -c '. + {process: 7, f: "txn"}' >whole
	for level in strict-serializable "${levels[@]}"; do
		for line in 1 3; do
			run --separate-stderr lincheck --level "$level" < <(sed "${line}d" whole)
			assert_failure 3
			assert_equal "$stderr" "lincheck: 'stdin', line $line: a completion of process 7 has no invocation"
		done
	done
}

@test "register operations without invocations are refused" {
	run --separate-stderr lincheck --level serializable <<<'{:process 0, :type :ok, :f :write, :value 1}'
	assert_failure 3
	assert_regex "$stderr" 'line 1: a completion of process 0 has no invocation; only a txn may lack one'
}

@test "random histories keep their verdicts without invocations and in any order" {
	local seed kind level name
	for seed in $(seq "$(scaled 10 4)"); do
		for kind in append register; do
			name=$kind$seed
			"$BATS_TEST_DIRNAME/histories" kind=$kind seed="$seed" ops=14 keys=3 unknown=0.2 damage=0.06 >"$name.whole"
			grep -v invoke "$name.whole" | shuf --random-source "$name.whole" >"$name.ends"
		done
	done
	for level in "${levels[@]}"; do
		lincheck --level "$level" --json -- *.whole 2>/dev/null | jq -r .verdict >>whole
		lincheck --level "$level" --json -- *.ends 2>/dev/null | jq -r .verdict >>ends
	done
	assert_equal "$(sort -u whole | tr '\n' ' ')" 'no yes '
	run -0 diff whole ends
}

@test "a transaction without a process is client ? in text and null in JSON" {
	completions ok '[["r","x",5]]' >history
	run -1 lincheck --level serializable --svg why.svg history
	assert_line --regexp '^  1 +client \? +read 5 from "x"$'
	assert_line --partial 'line 1: client ? read 5'
	grep -q 'client ?' why.svg
	run -1 lincheck --level serializable --json history
	assert_output --partial '"process":null'
}
