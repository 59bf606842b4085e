#!/usr/bin/env bats
# The benchmark harness, with invented samples: the pairs, the headline table and chart, and the document.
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
	here=$here out=out headlines=headlines bash -uc 'source "$here/common"; source "$here/tables"; source "$here/pairs"; '"$1" harness
}

# Makes tests/bench with the real `all`, and with a `cluster` and a `run` that measure nothing. The section $BROKEN fails.
invent_tree() {
	mkdir -p tests/bench tests/tools
	cp "$here"/{all,common,document,headline.py,methods} tests/bench
	printf '#!/bin/sh\n' >tests/tools/packages
	cat >tests/bench/cluster <<-'END'
		#!/bin/bash
		[[ $1 != --list ]] || exec printf '%s\n' puts reads flush
		[[ $3 != "${BROKEN-}" ]] || exit 4
		echo "result of $3: $RESULT" >"$2"
		printf '%s\tpeer\t>=\t\traft-node\t2\t1\t3\t\n' "$3" >"$2.tsv"
	END
	cat >tests/bench/run <<-'END'
		#!/bin/bash
		[[ $1 != --list ]] || exec echo speed nodes
		echo "result of ${*:3}: $RESULT" >"$2"
	END
	chmod +x tests/tools/packages tests/bench/{cluster,run}
	export BENCH_BUILT=yes
}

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

@test "a row has the median of the pairs' ratios and their range, not the ratio of the medians" {
	run harness 'declare -A rates=([peer1]=100 [peer2]=200 [peer3]=900 [a1]=300 [a2]=2400 [a3]=1800)
		turn() { record rate "${rates[$server$round]}"; }
		pairs=3; alternate turn peer a; compare rate'
	assert_line '| what | of | measured | peer | ratio | range | goal |'
	assert_line '| rate | a | 1800 | 200 | 3.00 | 2.00 to 12.0 |  |'
}

@test "a turn without a value fails the section" {
	run -4 harness 'turn() { record rate ""; }; pairs=1; alternate turn peer a'
	assert_output "harness: a: no value for 'rate'"
}

@test "the headline table and chart show both protocols with their ranges, and name the one that misses a goal" {
	harness 'declare -A base=([peer]=10 [raft-node]=30 [paxos-node]=10)
		turn() { record time $((base[$server] + round)); record "rate <1>" $((base[$server] * round)); }
		pairs=3; alternate turn peer raft-node paxos-node; headline time "<=" 3; headline "rate <1>" ">=" 2'
	run -0 python3 "$here/headline.py" chart.svg <headlines
	assert_line -n 2 '| rate <1> | peer | higher | **3.00** (3.00 to 3.00) | **1.00** (1.00 to 1.00) | >= 2 | missed by paxos-node |'
	assert_line -n 3 '| time | peer | lower | **2.67** (2.54 to 2.82) | **1.00** (1.00 to 1.00) | <= 3 | met |'
	assert_line --partial '](chart.svg)'
	xmllint --noout chart.svg
	grep -F '>2.67</text>' chart.svg
}

@test "a section that fails is reported, and the document keeps the results of the others" {
	invent_tree
	BROKEN=reads RESULT=1 run -1 tests/bench/all
	assert_line --regexp '^all: the whole run took [0-9]+ s$'
	run grep -E '^(result|\*\*|\| [a-z]+ \| peer \| higher)' tests/bench/RESULTS.md
	assert_output - <<-'END'
		| puts | peer | higher | **2** (1 to 3) |  |  |  |
		| flush | peer | higher | **2** (1 to 3) |  |  |  |
		result of puts: 1
		**The results are incomplete: `tests/bench/cluster reads` failed with status 4.**
		result of flush: 1
		result of speed nodes: 1
	END
	grep "^- Instruction set: $(uname -m)" tests/bench/RESULTS.md
	xmllint --noout tests/bench/headline.svg
}

@test "a repeated section replaces only its own results" {
	invent_tree
	RESULT=0 run -4 tests/bench/all reads
	[ ! -e tests/bench/RESULTS.md ]
	BROKEN=reads RESULT=1 run -1 tests/bench/all
	RESULT=2 tests/bench/all reads
	run grep -E '^(result|\*\*)' tests/bench/RESULTS.md
	assert_output - <<-'END'
		result of puts: 1
		result of reads: 2
		result of flush: 1
		result of speed nodes: 1
	END
}

@test "make bench runs every section that has a method, except the comparisons of faultline with itself" {
	{ "$here/cluster" --list && "$here/run" --list; } | tr ' ' '\n' >listed
	sed -n 's/^\[\(.*\)\]$/\1/p' "$here/methods" | grep -vxE 'baseline|gains|growth|instructions|protocols' | diff listed -
}
