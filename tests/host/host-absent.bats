#!/usr/bin/env bats
# faultline-host: a host that was down while the others were replaced.
# bats file_tags=tool:faultline-host,tool:raft-node,tool:paxos-node,tier:rest,each-protocol,unsanitized,second-long
# inputs: $NODE faultline-certs faultline-host kv netfault
# shellcheck disable=SC2154  # eventually.bash sets patience

bats_require_minimum_version 1.5.0
bats_load_library bats-support
bats_load_library bats-assert
load host.bash

export FAULTLINE_SETTING_NODE=${NODE:-raft-node}

control() { kv -s "unix:$1/run/control" -t "${patience}s" "${@:2}"; }

# list_hosts NAME PATTERN: keeps the matching hosts of the whole cluster in this host's settings.
list_hosts() {
	sed -i '/^host /d' "$1/host"
	grep "^host $2 " all >>"$1/host"
}

@test "a host starts with the current hosts, catches up and votes, and check still refuses a wrong list" {
	make_cluster n1 n2 n3 n4 n5
	cp n1/host all
	for name in n1 n2 n3; do list_hosts $name 'n[123]'; done
	for name in n4 n5; do echo join >>$name/host; done
	start_host n1 n2 n3
	on_host n1 put k old
	on_host n1 wait caught-up
	stop_host n3
	for name in n1 n2; do
		list_hosts $name 'n.'
		stop_host $name
		start_host $name
	done
	run -2 control n1 net start n4
	assert_output --partial 'no common command'
	start_host n4 n5
	for name in n4 n5; do control n1 join $name; done
	for name in n1 n2; do
		control n4 leave $name
		stop_host $name
	done
	on_host n4 put k missed

	# The check has no network, so it cannot distinguish the first list, which is wrong, from the second.
	for hosts in 'n[2345]' 'n[345]'; do
		list_hosts n3 "$hosts"
		run -2 faultline-host -f n3/host check
		assert_output --partial 'if the members have changed while this node was down, start it while another member is running'
	done
	start_host n3
	on_host n4 wait caught-up
	assert_equal "$(on_host n3 get --stale k)" missed
	stop_host n5
	on_host n3 put k voted

	stop_host n3
	list_hosts n3 n3
	run -2 faultline-host -f n3/host check
	assert_output --partial 'start it with its members'
}
