#!/usr/bin/env bats
# Requests that wait for the mark of version 4, in a cluster that 0.4.0 has created.
# bats file_tags=tool:raft-node,tool:paxos-node,tier:peers,each-protocol
# inputs: .git $NODE netfault

# shellcheck disable=SC2154       # node.bash and releases.bash set them
load node.bash
load releases.bash
load timeline.bash

setup() {
	node_setup
	from bef8e5e5
}

teardown() {
	node_teardown
}

# upgraded_timeline [NODE_OPTION...]: a timeline in which each node runs 0.4.0 until its first restart.
upgraded_timeline() {
	local starts
	starts=$(mktemp -d "$PWD/starts.XXXXXX")
	cat >upgraded <<-END
		#!/bin/sh
		id=\$1; shift
		mkdir "$starts/\$id" 2>/dev/null && exec '$older/bin/$NODE' "\$@"
		exec $NODE "\$@"
	END
	chmod +x upgraded
	NODE=$PWD/upgraded timeline -- '{id}' "$@"
}

@test "a pipelined write does not overtake the write that waits for the mark of version 4" {
	for id in n1 n2; do
		upgraded_timeline <<-EOF
			1000 net {"type":"restart","node":"*"}
			1800 n1 {"type":"transfer","to":"n1"} -> {"type":"transfer_ok"}
			2000 $id {"type":"write","key":"a","value":1,"ttl":100} -> {"type":"write_ok"}
			2000 $id {"type":"write","key":"a","value":2} -> {"type":"write_ok"}
			2500 $id {"type":"read","key":"a"} -> {"value":2}
		EOF
	done
}

@test "a pipelined read sees the write that waits for the mark of version 4" {
	for id in n1 n2; do
		upgraded_timeline <<-EOF
			1000 net {"type":"restart","node":"*"}
			1800 n1 {"type":"transfer","to":"n1"} -> {"type":"transfer_ok"}
			2000 $id {"type":"write","key":"a","value":1,"ttl":1000} -> {"type":"write_ok"}
			2000 $id {"type":"read","key":"a"} -> {"value":1}
		EOF
	done
}

@test "a timer that waits for a silent member delays a follower's other writes briefly, and only once" {
	upgraded_timeline <<-'EOF'
		2000 net {"type":"crash","node":"*"}
		2100 net {"type":"restart","node":["n1","n2"]}
		3000 n1 {"type":"transfer","to":"n1"}
		4000 n2 {"type":"write","key":"a","value":1,"ttl":1000} -> {"code":11}
		4010 n2 {"type":"write","key":"b","value":1}
		4400 n1 {"type":"read","key":"b"} -> {"value":1}
		4500 n2 {"type":"write","key":"a","value":1,"ttl":1000} -> {"code":11}
		4510 n2 {"type":"write","key":"b","value":2}
		4520 n1 {"type":"read","key":"b"} -> {"value":2}
	EOF
}

@test "the first timer is refused while a member has been down since before the upgrade" {
	upgraded_timeline --request-timeout 1s <<-'EOF'
		2000 net {"type":"crash","node":"*"}
		2100 net {"type":"restart","node":["n1","n2"]}
		3500 n2 {"type":"write","key":"a","value":1,"ttl":1000} -> {"code":11,"text":"node 'n3' is not responding"}
		3500 n2 {"type":"write","key":"b","value":1} -> {"type":"write_ok"}
		4500 n2 {"type":"read","key":"a"} -> {"code":20}
		4500 net {"type":"restart","node":"n3"}
		5500 n2 {"type":"write","key":"a","value":1,"ttl":1000} -> {"type":"write_ok"}
	EOF
}

@test "a time to live beyond ten years is refused until all members are upgraded" {
	upgraded_timeline <<-'EOF'
		1000 net {"type":"restart","node":["n1","n2"]}
		2500 n1 {"type":"transfer","to":"n3"} -> {"type":"transfer_ok"}
		3000 n2 {"type":"write","key":"a","value":1,"ttl":315619200001} -> {"code":11}
		4000 n1 {"type":"transfer","to":"n1"} -> {"type":"transfer_ok"}
		5000 n1 {"type":"write","key":"a","value":2,"ttl":315619200000} -> {"type":"write_ok"}
		6000 n2 {"type":"txn","txn":[["w","a",3],["ttl","a",315619200001]]} -> {"code":11}
		9000 n3 {"type":"read","key":"a"} -> {"value":2}
		9500 net {"type":"restart","node":"n3"}
		12000 n2 {"type":"write","key":"a","value":4,"ttl":3155760000000} -> {"type":"write_ok"}
		13000 n3 {"type":"snapshot"} -> {"type":"snapshot_ok"}
		14000 net {"type":"restart","node":"n3"}
		16000 n3 {"type":"read","key":"a"} -> {"value":4}
	EOF
}
