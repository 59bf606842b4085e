#!/usr/bin/env bats
# The directories and backups of earlier releases open, and are salvaged when they are damaged.
# bats file_tags=tool:raft-node,tool:paxos-node,tier:rest,each-protocol
# inputs: $NODE kv netfault tests/fixtures/releases
# shellcheck disable=SC2034,SC2154 # salvage.bash uses suffix and until, and stored.bash sets stored_releases

load salvage.bash
load stored.bash

NODE=${NODE:-raft-node}
until=3s

assert_lists_all_keys() {
	echo '{"type":"list"} {"type":"status"}' | simulate
	assert_equal "$(jq '.body.store_version | values' replies)" 6
	assert_equal "$(grep -o '"k[0-9]*"' replies | wc -l)" 200
}

@test "the directories of each release open with all their keys, and rise to store version 6" {
	for release in "${stored_releases[@]}"; do
		for part in log snapshots; do
			unpack "$release" "$NODE" $part
			assert_lists_all_keys
		done
	done
}

@test "the damaged directories of each release are salvaged" {
	for release in $(scaled "${stored_releases[*]}" '0.1.0 0.3.0 0.6.0'); do
		for part in $(scaled 'log snapshots' snapshots); do
			rm -rf n?.restored
			unpack "$release" "$NODE" "$part"
			damage k10 n1
			damage k190 n1 n2
			damage k195 n2 n3
			salvages n?
			has_keys 200
			restore
			suffix=.restored assert_lists_all_keys
			damage k190 n3
			refuses 3 'is not intact' n?
		done
	done
}

@test "kv backup --check and --restore accept the backups of each release" {
	local registers=
	[ "$NODE" = raft-node ] || registers=', 1 Paxos register'
	for release in "${stored_releases[@]:1}"; do
		unpack "$release" "$NODE" backup
		run -0 kv backup --check backup
		assert_output "valid: index $(head -n 1 backup | cut -c 10- | jq .index), 2 keys$registers"
		echo '{"type":"read","key":"x"}' | simulate --restore backup
		assert_equal "$(jq .body.value replies)" 1
	done
}

@test "a ttl field that its release has ignored sets no timer, before or after the store has timers" {
	for release in 0.1.0 0.2.0 0.3.0; do
		unpack $release "$NODE" ttl
		grep -rqa '"ttl":1' n1
		for _ in before after; do
			simulate <<-'.'
				{"type":"write","key":"timed","value":1,"ttl":3600000}
				{"type":"txn","txn":[["get","a"],["get","b"],["get","c"]]}
			.
			assert_equal "$(jq -sc 'sort_by(.body.in_reply_to) | [.[0].body.type, (.[1].body.txn | map(.[3:]))]' replies)" \
				'["write_ok",[[1],[3],[4]]]'
		done
	done
}

@test "requests keep their order while the first one waits for the store's version" {
	for id in n1 n2; do
		unpack 0.1.0 "$NODE" log
		jq -c --arg id $id '{at: 1000000, src: "c", dest: $id, body: (. + {msg_id: input_line_number})}' >requests <<-'.'
			{"type":"write","key":"a","value":1,"ttl":100000}
			{"type":"cas","key":"a","from":1,"to":2}
			{"type":"txn","txn":[["get","a"],["d","a"]]}
		.
		netfault --lockstep --seed 1 --until 3s --delay 1ms -n 3 -- "$NODE" --data '{id}' <requests >replies
		assert_equal "$(jq -sc 'map(.body) | sort_by(.in_reply_to) | [.[:2][].type, .[2].txn[0][3:]]' replies)" \
			'["write_ok","cas_ok",[2]]'
	done
}

@test "a majority that has only Paxos registers and no cluster id does not found a new cluster" {
	[ "$NODE" = paxos-node ] || skip 'only Paxos has registers'
	unpack 0.2.0 paxos-node registers
	simulate <<-'.'
		{"type":"propose","instance":"r","value":2}
		{"type":"status"}
	.
	assert_equal "$(jq -sc 'map(.body) | [(.[].value | values), (.[].cluster_id | values % 2)]' replies)" '[1,0]'
}

@test "a survivor without a commit index refuses stale reads until it has had a leader" {
	local read='{"at":1000000000,"src":"c","dest":"n1","body":{"msg_id":1,"type":"read","key":"k200","stale":true}}'
	unpack 0.3.0 "$NODE" log
	run -0 "$NODE" --id n1 --data n1 --lockstep <<<"$read"
	assert_output --partial 'does not record what was committed'
	simulate </dev/null
	run -0 "$NODE" --id n1 --data n1 --lockstep <<<"$read"
	assert_output --partial '"read_ok"'
}

@test "a node that 0.3.0 left stuck on a full volume starts again, with all acknowledged writes" {
	mkdir volume
	unshare -rm mount -t tmpfs none volume || skip "no file system can be mounted here"
	unpack 0.3.0 "$NODE" full
	unpack 0.3.0 "$NODE" acknowledged
	for ((i = 1; i <= 100; i++)); do
		printf '{"at":%d,"src":"c","dest":"n1","body":{"type":"write","msg_id":%d,"key":%d,"value":"%0100000d"}}\n' \
			$((i * 1000000)) $i $((i % 10)) $i
	done >requests
	unshare -rm bash -ex -s "$NODE" "$(<acknowledged)" <<-'END'
		mount -t tmpfs -o size=4500k none volume
		cp -r full volume/n1
		cat /dev/zero >volume/filler || true
		node() { "$1" --id n1 --data volume/n1 --lockstep --segment-size 128K --snapshot-every 256K; }
		echo '{"at":1,"src":"c","dest":"n1","body":{"type":"read","msg_id":1,"key":'$(($2 % 10))'}}' | node "$1" >read
		[ "$(jq -r '.body.value // empty | .[-3:]' read)" -ge "$2" ]
		[ "$(node "$1" <requests | grep -c write_ok)" = 100 ]
		sed 's/write/status/; q' requests | node "$1" | grep '"store_version":6'
	END
}
