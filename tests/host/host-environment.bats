#!/usr/bin/env bats
# faultline-host: settings from the environment, and one directory for all hosts.
# bats file_tags=tool:faultline-host,tier:rest,unsanitized
# inputs: faultline-certs faultline-host kv netfault raft-node
# shellcheck disable=SC2030,SC2031,SC2154  # host.bash sets the ports and `started`

bats_require_minimum_version 1.5.0
bats_load_library bats-support
bats_load_library bats-assert
load host.bash

share_directory() {
	make_cluster n1 n2
	cp -r n1 shared
	mv shared/certs/own.pem shared/certs/own-n1.pem
	cp n2/certs/own.pem shared/certs/own-n2.pem
}

# bats test_tags=long
@test "two hosts run from one directory, with their names in the environment" {
	share_directory
	for name in n1 n2; do
		FAULTLINE_SETTING_NAME=$name FAULTLINE_SETTING_RUN=$PWD/$name/run faultline-host -f shared/host run 2>$name.log 3>&- &
		started+=($!)
	done
	on_host n2 put k v
	assert_equal "$(as_client alice get k)" v
}

@test "a shared directory that lacks this host's key is an error" {
	share_directory
	rm shared/certs/own-n1.pem
	run -2 faultline-host -f shared/host check
	assert_output --partial "cannot read 'shared/certs/own-n1.pem'"
}

@test "a host without a name uses the machine's, and not that of a replaced list of hosts" {
	printf '%s\n' 'name n1' 'host n1 127.0.0.1' >host
	mkdir fakes
	printf '#!/bin/sh\necho pod-1.example.org\n' >fakes/uname
	chmod +x fakes/uname
	PATH=$PWD/fakes:$PATH
	FAULTLINE_SETTING_HOST=$'pod-0 127.0.0.1\npod-1 127.0.0.2\n' run -0 faultline-host -f host check
	FAULTLINE_SETTING_HOST='n1 127.0.0.1' run -2 faultline-host -f host check
	assert_output --partial 'this host has no name'
}

@test "an error names the variable and its line, and an empty variable is ignored" {
	printf '%s\n' 'name n1' 'host n1 127.0.0.1' >host
	FAULTLINE_SETTING_HOST=$'n1 127.0.0.1\nn2' run -2 faultline-host -f host check
	assert_output "faultline-host: FAULTLINE_SETTING_HOST:2: host 'n2': the address is missing"
	FAULTLINE_SETTING_NO_SUCH=1 run -2 faultline-host -f host check
	assert_output --partial "unknown setting 'no-such'"
	FAULTLINE_SETTING_JOIN=maybe run -2 faultline-host -f host check
	FAULTLINE_SETTING_NAME='' FAULTLINE_SETTING_JOIN=yes run -0 faultline-host -f host check
}
