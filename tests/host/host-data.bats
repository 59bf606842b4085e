#!/usr/bin/env bats
# faultline-host: a host never starts an empty store in place of the one that it has had.
# bats file_tags=tool:faultline-host,tool:raft-node,tool:paxos-node,tier:rest,each-protocol,unsanitized,second-long
# inputs: $NODE faultline-host kv netfault
# shellcheck disable=SC2154  # host.bash sets started

bats_require_minimum_version 1.5.0
bats_load_library bats-support
bats_load_library bats-assert
load host.bash

export FAULTLINE_SETTING_NODE=${NODE:-raft-node}

# configure DATA [LINE...]: writes the settings of the single host n1.
configure() {
	mkdir -p n1
	printf '%s\n' 'name n1' 'host n1 127.0.0.1' "run $PWD/n1/run # the sockets" "data $PWD/$1" "${@:2}" >n1/host
}

start_with_key() {
	start_host n1
	on_host n1 put k precious
}

assert_serves_key() {
	start_host n1
	assert_equal "$(on_host n1 get k)" precious
	stop_host n1
}

# assert_refused TEXT
assert_refused() {
	local command
	for command in $(scaled 'check run' run); do
		run -3 faultline-host -f n1/host "$command"
		assert_output --partial "$1"
	done
}

@test "a single host does not start an empty store beside the one of its former name" {
	mkdir -p data/old
	touch data/old.has-data data/old/00000001.log
	configure data
	assert_refused "has the store of a host named 'old'"
	mkdir data/n1
	run -0 faultline-host -f n1/host check
}

@test "a single host starts without its files only after the reset that its message names" {
	configure data
	start_with_key
	stop_host n1
	mv data/n1 moved
	assert_refused "rm $PWD/data/n1.has-data"
	run -3 faultline-host -f n1/host check
	mkdir data/n1
	assert_refused "rm $PWD/data/n1.has-data"
	rm data/n1.has-data
	start_host n1
	run -1 on_host n1 get k
}

@test "a single host exits if its whole data directory vanishes, and refuses the next start" {
	configure data
	start_with_key
	mv data moved
	kv -s unix:n1/run/control net restart n1 || true
	status=0
	wait "${started[0]}" || status=$?
	assert_equal "$status" 3
	assert_refused n1.has-data
	mv moved/n1 data
	assert_serves_key
}

# bats test_tags=long
@test "a store without the record gets it at its next start, and a restore replaces a lost directory" {
	configure data
	start_with_key
	kv -s unix:n1/run/control backup backup
	stop_host n1
	rm data/n1.has-data
	assert_serves_key
	rm -r data/n1
	assert_refused n1.has-data
	faultline-host -f n1/host restore backup
	assert_serves_key
}

# bats test_tags=long
@test "a failed first start needs no reset" {
	configure data 'option --restore=missing'
	run -3 faultline-host -f n1/host run
	configure data
	start_with_key
}

@test "a host with peers needs no reset" {
	configure data 'host n2 127.0.0.2'
	mkdir data
	touch data/n1.has-data
	start_host n1
	on_host n1 --to n1 status
}

@test "a comment after the setting data does not move the store" {
	configure data
	start_with_key
	stop_host n1
	configure $'data \t# the fast disk, see /etc/fstab # 2 \r'
	assert_serves_key
	configure 'data#fast'
	assert_refused "'$PWD/data/n1'"
	configure data "option --data=$PWD/data/n1 # fast"
	assert_refused 'on its own line'
}

@test "a comment without a blank after a path with a blank does not move the store" {
	configure 'my data'
	start_with_key
	stop_host n1
	configure 'my data# fast disk'
	assert_refused "'$PWD/my data/n1'"
}

@test "a directory whose name has the comment stays in use, and is not abandoned if the comment changes" {
	mkdir 'data # fast'
	configure 'data # fast'
	start_with_key
	stop_host n1
	assert [ -e 'data # fast/n1/manifest' ]
	for value in data 'data # slow'; do
		configure "$value"
		assert_refused "'$PWD/data # fast/n1'"
	done
}
