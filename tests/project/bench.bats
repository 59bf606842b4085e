#!/usr/bin/env bats
# The benchmark harness, with invented samples: the pairs, the headline table and chart, and the documents.
# bats file_tags=tool:project,tier:rest,unsanitized
# inputs: tests/bench
# shellcheck disable=SC2016 # the harness expands its scripts, and backquotes are Markdown

setup() {
	bats_require_minimum_version 1.5.0
	bats_load_library bats-support
	bats_load_library bats-assert
	here=$BATS_TEST_DIRNAME/../bench
	cd "$BATS_TEST_TMPDIR" || return
	export WORK=$PWD/work
	mkdir "$WORK"
}

# harness SCRIPT: runs a shell script with the functions of `tables` and `pairs`.
harness() {
	here=$here out=out all_samples=samples bash -uc 'source "$here/common"; source "$here/tables"; source "$here/pairs"; '"$1" harness
}

# Makes tests/bench with the real `all`, and with a `cluster` and a `run` that measure nothing. The section $BROKEN fails.
invent_tree() {
	mkdir -p tests/bench tests/tools
	cp "$here"/{all,common,machine,document.py,chart.py,methods} tests/bench
	printf '#!/bin/sh\n' >tests/tools/packages
	printf '%s\n' '## Main' '' '@puts rate *' '@puts time' '@reads rate *' '' '{machine}' >tests/bench/summary
	cat >tests/bench/cluster <<-'END'
		#!/bin/bash
		[[ $1 != --list ]] || exec printf '%s\n' puts reads flush
		[[ $1 != --list-optional ]] || exec echo gains
		[[ $3 != "${BROKEN-}" ]] || exit 4
		printf '%s\n' "Command: \`tests/bench/cluster $3\`" '' '| what | measured |' '|---|--:|' "| rate of $3 | $RESULT |" >"$2"
	END
	cat >tests/bench/run <<-'END'
		#!/bin/bash
		[[ $1 != --list ]] || exec echo speed nodes
		for section in "${@:3}"; do
			printf '%s\n' '## Title' "Command: \`tests/bench/run $section\`" '' "result of $section: $RESULT"
		done >"$2"
	END
	chmod +x tests/tools/packages tests/bench/{cluster,run}
	export BENCH_BUILT=yes
}

# results DOCUMENT: prints the invented results and the reported failures.
results() { grep -E '^(result of|\| rate of|\*\*)' "tests/bench/$1.md"; }

@test "an option without its value prints the usage" {
	for script in cluster run; do
		run -2 "$here/$script" --out
		assert_output --regexp "^$script: benchmarks of "
	done
}

@test "the peer runs between the subjects, and the order alternates" {
	run harness 'turn() { printf "%s " "$server"; }; pairs=3; alternate turn peer a b'
	assert_output 'a peer b b peer a a peer b '
}

@test "a row has the pair with the median ratio, and the range of the ratios" {
	run harness 'declare -A rates=([peer1]=100 [peer2]=200 [peer3]=900 [a1]=300 [a2]=2400 [a3]=1800)
		turn() { record rate "${rates[$server$round]}"; }
		pairs=3; alternate turn peer a; compare rate'
	assert_line '| what | of | measured | peer | ratio | range | goal |'
	assert_line '| rate | a | 300 | 100 | 3.00× | 2.00–12.0× |  |'
}

@test "a turn without a value fails the section" {
	run -4 harness 'turn() { record rate ""; }; pairs=1; alternate turn peer a'
	assert_output "harness: a: no value for 'rate'"
}

@test "the headline table and chart show both protocols with their ranges, and name the one that misses a goal" {
	invent_tree
	RESULT=1 tests/bench/all
	harness 'declare -A base=([peer]=1000 [raft-node]=3000 [paxos-node]=1000)
		turn() { record time $((base[$server] / 100 + round)); record "rate <1>" ${base[$server]}; }
		pairs=3; alternate turn peer raft-node paxos-node
		compare_with_goal time "<=" 3; compare_with_goal "rate <1>" ">=" 2' >>work/parts/puts.md
	tests/bench/all --render
	run cat tests/bench/RESULTS.md
	assert_line '| rate <1> | 3,000 | 1,000 | **3.00×** | 1,000 | 1,000 | **1.00×** | >= 2×: missed by paxos-node |'
	assert_line --regexp '^\| time \| 32.0 \| 12.0 \| \*\*2.67×\*\*<br>\(2.54–2.82×\) \| .* \| \*\*1.00×\*\* \| <= 3×: met \|$'
	xmllint --noout tests/bench/headline.svg
	grep -F '>2.67×</text>' tests/bench/headline.svg
}

@test "a section that fails is reported under its heading, and each other result is in one document" {
	invent_tree
	BROKEN=reads RESULT=1 run -1 tests/bench/all
	assert_line --regexp '^all: the whole run took [0-9]+ s$'
	failure='**The results are incomplete: `tests/bench/cluster reads` failed with status 4.**'
	results RESULTS | diff - <(printf '%s\n' '| rate of puts | 1 |' "$failure")
	results DETAILS | diff - <(printf '%s\n' "$failure" '| rate of flush | 1 |' 'result of '{speed,nodes}': 1')
	grep '^## Linearizable reads' tests/bench/DETAILS.md
	grep "^- Instruction set: $(uname -m)" tests/bench/RESULTS.md
	xmllint --noout tests/bench/headline.svg
}

# bats test_tags=long
@test "a repeated section replaces only its own results" {
	invent_tree
	RESULT=0 run -4 tests/bench/all reads
	[ ! -e tests/bench/RESULTS.md ]
	BROKEN=reads RESULT=1 run -1 tests/bench/all
	RESULT=2 tests/bench/all reads
	run results RESULTS
	assert_output $'| rate of puts | 1 |\n| rate of reads | 2 |'
}

# bats test_tags=long
@test "--render uses the saved results and the current texts, and reports a selected row that is missing" {
	invent_tree
	run -4 tests/bench/all --render
	RESULT=1 tests/bench/all
	sed -i 's/^Three nodes of each store/Reworded/' tests/bench/methods
	RESULT=2 run -0 tests/bench/all --render
	assert_output "document: \`tests/bench/cluster puts\` has no row 'time'"
	grep -F '| rate of puts | 1 |' tests/bench/RESULTS.md
	grep ^Reworded tests/bench/DETAILS.md
}

# bats test_tags=long
@test "an optional section stays in the details until the next whole run" {
	invent_tree
	export RESULT=1
	tests/bench/all
	tests/bench/all gains
	tests/bench/all --render
	grep 'rate of gains' tests/bench/DETAILS.md
	tests/bench/all
	run ! grep gains tests/bench/DETAILS.md
	[ -s work/parts.old/gains.md ]
}

# bats test_tags=long
@test "a negative measurement is reported, and is not published" {
	invent_tree
	RESULT=-272 run -0 tests/bench/all
	assert_line "document: 'rate of puts' is negative: -272"
	grep -F '| rate of puts | invalid sample |' tests/bench/RESULTS.md
	grep -F '| rate of flush | invalid sample |' tests/bench/DETAILS.md
}

@test "the published results are complete, and RESULTS.md has at most 2,500 words" {
	run -1 grep -E 'results are incomplete|has not run|invalid sample' "$here"/{RESULTS,DETAILS}.md
	[ "$(wc -w <"$here/RESULTS.md")" -le 2500 ]
}

@test "make bench runs every section that has a method, except the comparisons of faultline with itself" {
	{ "$here/cluster" --list && "$here/run" --list; } | tr ' ' '\n' >listed
	sed -n 's/^\[\(.*\)\]$/\1/p' "$here/methods" | grep -vxE 'baseline|gains|growth|instructions|protocols' | diff listed -
}
