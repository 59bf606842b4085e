#!/usr/bin/env bats
# A busy cluster of 0.4.0 is upgraded one node at a time. It logs batches only after the last upgrade.
# bats file_tags=tool:raft-node,tool:paxos-node,tier:peers,slow
# inputs: .git kv kvload lincheck netfault paxos-node raft-node
# shellcheck disable=SC2154 # releases.bash and upgrade.bash set them

load upgrade.bash

# Wraps the programs of both releases, so that each appends its input to the file `received-older` or `received-today`.
record_input() {
	local release
	local -A bin=([older]=$older/bin [today]=$today)
	for release in older today; do
		mkdir -p "$release/bin"
		printf '#!/bin/bash\nexec %q "$@" < <(exec tee -a received-%s)\n' "${bin[$release]}/$1" "$release" >"$release/bin/$1"
		chmod +x "$release/bin/$1"
	done
	older=$PWD/older today=$PWD/today/bin
}

# Its keys are longer than those of the history.
burst() {
	kvload -s unix:clients --nodes n1,n2 --clients 100 --mix write=1 --ops 1000 --key-bytes 40 >/dev/null
}

burst_makes_batch() {
	burst
	grep -q '"batch' received-today
}

upgrade_under_load() {
	from bef8e5e5
	record_input "$1"
	begin "$1"
	for name in n1 n2; do
		restart "$name"
		leads "$name"
		run ! burst_makes_batch
		works
	done
	stop n3
	run ! burst_makes_batch
	is n1 '.store_version < 5'

	host "$today" n3
	eventually burst_makes_batch
	works
	judge
	is n3 '.store_version == 5'
	grep -qE '"key":"[^"]{40}"' received-older
	run -1 grep '"batch' received-older
}

@test "raft-node: no member of 0.4.0 receives a batch during an upgrade under load" {
	upgrade_under_load raft-node
}

# bats test_tags=long
@test "paxos-node: no member of 0.4.0 receives a batch during an upgrade under load" {
	upgrade_under_load paxos-node
}
