#!/usr/bin/env bats
# --salvage on damaged directories that earlier releases have written.
# bats file_tags=tool:raft-node,tool:paxos-node,tier:peers,slow
# inputs: .git kv netfault paxos-node raft-node
# shellcheck disable=SC2034,SC2154 # salvage.bash uses NODE and program, and releases.bash sets older

load salvage.bash
load releases.bash

# salvages_release COMMIT: first without a snapshot, and then with snapshots and a compacted log.
salvages_release() {
	from "$1"
	for NODE in raft-node paxos-node; do
		for every in $(scaled "100000 90" 90); do
			rm -rf n?*
			writes 1 200 | program=$older/bin/$NODE simulate --snapshot-every "$every"
			damage k10 n1
			damage k190 n1 n2
			damage k195 n2 n3
			salvages n?
			has_keys 200
			restore
			echo '{"type":"list"}' | suffix=.restored simulate
			assert_equal "$(grep -o '"k[0-9]*"' replies | wc -l)" 200
			damage k190 n3
			refuses 3 'is not intact' n?
		done
	done
}

@test "directories of 0.1.0 are salvaged" {
	salvages_release 47ae399
}

# bats test_tags=long
@test "directories of 0.2.0 are salvaged" {
	salvages_release 92190e2
}

# bats test_tags=long
@test "directories of 0.3.0 are salvaged" {
	salvages_release aa330d5f
}

# bats test_tags=long
@test "directories of 0.4.0 are salvaged" {
	salvages_release bef8e5e5
}

# bats test_tags=long
@test "directories of 0.5.0 are salvaged" {
	salvages_release 964e10be
}

@test "directories of 0.6.0 are salvaged" {
	salvages_release c5b20c4e
}
