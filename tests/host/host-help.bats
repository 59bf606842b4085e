#!/usr/bin/env bats
# faultline-host and faultline-certs: -h is one screen, and its examples work.
# bats file_tags=tool:faultline-host,tier:quick,unsanitized
# inputs: faultline-certs faultline-host kv netfault raft-node

bats_require_minimum_version 1.5.0
bats_load_library bats-support
bats_load_library bats-assert
load host.bash

examples_of() { "$1" -h | sed -n 's/^  \$ //p'; }

@test "-h fits 24 lines of 80 columns, and takes its commands and options from --help" {
	for tool in faultline-host faultline-certs; do
		$tool -h >summary
		$tool --help >full
		(($(wc -l <summary) <= 24 && $(wc -L <summary) <= 80))
		assert_equal "$(examples_of $tool | wc -l)" 3
		assert_regex "$(head -n 1 summary)" "^usage: $tool "
		assert_equal "$(tail -n 1 summary)" "More: $tool --help, man $tool"
		sed -n '/^Main commands:/,${/^  /p}' summary >listed
		grep -e '^  -' listed
		run -1 grep -vxFf full listed
	done
}

@test "a closed pipe causes no message" {
	mkfifo pipe
	exec 7<>pipe
	exec 8>pipe 7<&-
	for tool in faultline-host faultline-certs; do
		run -141 env --default-signal=PIPE sh -c "$tool --help >&8"
		assert_output ''
	done
}

@test "the examples of faultline-certs issue and list four certificates" {
	run -0 sh -ec "$(examples_of faultline-certs)"
	assert_line --regexp $'^client\talice\t'
	assert_equal "$(faultline-certs list | wc -l)" 4
}

@test "the examples of faultline-host start a store" {
	eval "$(examples_of faultline-host)" >n1.log 2>&1 3>&-
	started+=($!)
	kv -s unix:clients -t "${patience:?}s" put greeting hello
	assert_equal "$(kv -s unix:clients get greeting)" hello
}
