#!/usr/bin/env bats
# The advice for histories of Jepsen's and Maelstrom's workloads.
# bats file_tags=tool:lincheck,tier:quick,sanitized-only
# inputs: lincheck

load ../lib/setup

# edn F ARGUMENT RESULT: prints one operation.
edn() {
	echo "{:index 0, :type :invoke, :f :$1, :value $2, :process 0}"
	echo "{:index 1, :type :ok, :f :$1, :value $3, :process 0}"
}

@test "a kafka history is refused by name, whatever its first operation, its format and the built-in model" {
	edn send '[[:send "a" 1]]' '[[:send "a" [0 1]]]' >send.history
	edn poll '[[:poll]]' '[[:poll {}]]' >poll.history
	edn txn '[[:poll] [:send 3 1]]' '[[:poll {}] [:send 3 [0 1]]]' >txn.history
	edn assign '[3]' '[3]' >assign.history
	echo '{"index":0,"type":"invoke","f":"poll","value":[["poll"]],"process":0}' >lines.history
	echo '[{"type":"invoke","f":"send","value":[["send",3,1]],"process":0}]' >document.history
	for history in *.history; do
		for model in register stream log queue; do
			run -3 lincheck --model "$model" "$history"
			assert_line --regexp "^lincheck: '$history', line 1: .*kafka workload: convert them"
			refute_output --partial 'use --model'
		done
	done
}

@test "a kafka history that starts with the crash of a client is refused by name" {
	run -3 lincheck < <(edn crash nil nil)
	assert_output --partial 'kafka workload: convert them'
}

@test "a model program still gets the operations of a kafka history" {
	edn send '[[:send 3 1]]' '[[:send 3 [0 1]]]' >history
	run -0 lincheck --model 'sh -c "while read -r _; do echo true; done"' history
}

@test "no built-in model is suggested for broadcast, echo or unique-ids" {
	for workload in broadcast:broadcast echo:echo generate:unique-ids; do
		run -3 lincheck < <(edn "${workload%:*}" 1 1)
		assert_output --partial "no built-in model reads the ${workload#*:} workload"
		refute_output --partial 'use --model'
	done
}

@test "the models that are suggested for add read the history" {
	edn add 1 1 >history
	run -3 lincheck history
	assert_output --partial 'use --model set or --model counter'
	run -0 lincheck --model set history
	run -0 lincheck --model counter history
}
