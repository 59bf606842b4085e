#!/usr/bin/env bats
# faultline-host restore.
# bats file_tags=tool:faultline-host,tool:raft-node,tool:paxos-node,tier:rest,each-protocol,unsanitized,second-long
# inputs: $NODE faultline-certs faultline-host kv netfault

bats_require_minimum_version 1.5.0
bats_load_library bats-support
bats_load_library bats-assert
load host.bash

export FAULTLINE_SETTING_NODE=${NODE:-raft-node}

# start_with_backup NAME...: the file `backup` has k=saved, and the cluster k=later.
start_with_backup() {
	make_cluster "$@"
	start_host "$@"
	on_host n1 put k saved
	kv -s unix:n1/run/control backup backup
	on_host n1 put k later
}

assert_unchanged() {
	assert_equal "$(ls -A n1/data)" $'n1\nn1.has-data'
	start_host n1
	assert_equal "$(on_host n1 get k)" later
}

# bats test_tags=long
@test "three hosts restore a backup, also one that has joined and one without data" {
	start_with_backup n1 n2 n3
	for name in n1 n2 n3; do stop_host $name; done
	echo join >>n2/host
	rm -r n3/data
	for name in n1 n2 n3; do faultline-host -f $name/host restore backup; done
	start_host n1 n2 n3
	on_host n1 wait caught-up
	stop_host n1
	assert_equal "$(on_host n2 get k)" saved
}

# bats test_tags=long
@test "a later start keeps the writes since the restore, and the former data can be put back" {
	start_with_backup n1
	stop_host n1
	run -0 faultline-host -f n1/host restore - <backup
	assert_line "The former data is in '$(realpath n1/data/n1.before-*)'."
	start_host n1
	on_host n1 cas k saved newest
	stop_host n1
	start_host n1
	assert_equal "$(on_host n1 get k)" newest
	stop_host n1
	rm -r n1/data/n1
	mv n1/data/n1.before-* n1/data/n1
	assert_unchanged
}

@test "the data directory may be a link to a directory that has the longest name" {
	start_with_backup n1
	stop_host n1
	longest=$(printf 'x%.0s' {1..255})
	mv n1/data/n1 "$longest"
	ln -s "$PWD/$longest" n1/data/n1
	faultline-host -f n1/host restore backup
	ls "$longest/restored" ./*.before-*/manifest
}

@test "a running host is refused, even if its sockets are elsewhere" {
	start_with_backup n1
	run -4 faultline-host -f n1/host restore backup
	assert_output --partial 'this host is running'
	FAULTLINE_SETTING_RUN=$PWD/elsewhere run -4 faultline-host -f n1/host restore backup
	assert_output --partial 'a running host or another restore uses'
	stop_host n1
	assert_unchanged
}

@test "a missing, damaged or unsuitable backup changes nothing" {
	start_with_backup n1
	stop_host n1
	run -2 faultline-host -f n1/host restore missing
	sed s/saved/saves/ backup >damaged
	run -3 faultline-host -f n1/host restore damaged
	assert_output --partial "nothing was restored: 'damaged', line"
	run -3 faultline-host -f n1/host restore /dev/null
	FAULTLINE_SETTING_OPTION=--machine=cat run -2 faultline-host -f n1/host restore backup
	assert_output --partial 'cannot be used with --machine'
	assert_unchanged
}
