#!/usr/bin/env bats
# A damaged node gives up its data only for a leader that has it, and keeps its former files for a while.
# bats file_tags=tool:raft-node,tool:paxos-node,tier:rest,each-protocol,sanitized-long
# inputs: $NODE netfault paxos-node
# shellcheck disable=SC2016 # the backquotes are text

load ../lib/setup
load repair.bash

NODE=${NODE:-raft-node}

# ask MILLISECONDS NODE FIELDS
ask() {
	echo "{\"at\":${1}000000,\"src\":\"c\",\"dest\":\"$2\",\"body\":{\"msg_id\":$1,$3}}"
}

# writes MILLISECONDS COUNT VALUE: the keys are named after their times.
writes() {
	local at
	for ((at = $1; at < $1 + 20 * $2; at += 20)); do
		ask "$at" n1 "\"type\":\"write\",\"key\":\"k$at\",\"value\":\"$3\""
	done
}

# The second snapshot drops the log before the first.
compactions() {
	local id
	for id in "${@:2}"; do ask "$1" "$id" '"type":"snapshot"'; done
	writes $(($1 + 100)) 1 filler
	for id in "${@:2}"; do ask $(($1 + 200)) "$id" '"type":"snapshot"'; done
}

# simulate UNTIL [FAULT] <REQUESTS: runs the directories n1, n2 and n3.  Each run has another seed unless `seed` is set.
simulate() {
	echo "${2-}" >plan
	netfault --lockstep --seed "${seed:-$((++runs))}" --delay 1ms --until "$1" --plan plan -n 3 -- \
		"$NODE" --data '{id}' --segment-size 64K >replies 2>log || true
}

erase_cluster_id() {
	sed -i 's/"cluster_id"/"CLUSTER_ID"/' "$1"
}

checksums() {
	find "$1" -type f -exec cksum {} + | sort
}

# refuses REASON <REQUESTS: n3 starts after the others have handled the requests.
refuses() {
	local before
	before=$(checksums n3)
	simulate 9s '{"at":"0s","type":"isolate","node":"n3","for":"5s"}'
	assert_regex "$(<log)" "node 'n3' does not rejoin.*$1.*$NODE --salvage"
	assert_equal "$(checksums n3)" "$before"
}

rejoins() {
	simulate 6s
	assert_regex "$(<log)" "node 'n3' has repaired its files from its peers"
}

# Leaves the older copies of n1 and n2, and n3 with six more writes.  They are of a later term, unless the copies are `live`.
roll_back_majority() {
	if [ "${1-}" = live ]; then
		seed=1 simulate 3s < <(writes 2000 2 early)
		mkdir old && mv n1 n2 old && rm -r n3
		seed=1 simulate 5s < <(writes 2000 2 early; writes 3500 6 precious)
	else
		simulate 3s < <(writes 2000 2 early)
		mkdir old && cp -a n1 n2 old
		simulate 4s < <(writes 2000 6 precious)
	fi
	rm -r n1 n2 && mv old/n1 old/n2 .
}

# Leaves n3 from one cluster, and n1 and n2 from another one that has the same keys.
mix_clusters() {
	simulate 4s < <(writes 2000 30 "$(printf 'ours%0200d' 0)"; "$@")
	mv n3 ours && rm -r n1 n2
	simulate 4s < <(writes 2000 30 "$(printf 'else%0200d' 0)"; "$@")
	rm -r n3 && mv ours n3
}

@test "a damaged node refuses a rolled-back majority, and a salvage then returns its writes" {
	roll_back_majority
	flip n3/00000001.log early
	refuses 'lacks entries' </dev/null
	run -0 "$NODE" --salvage n1 n2 n3
	assert_equal "$(grep -c precious <<<"$output")" 6
	assert_output --partial 'are old copies'
	refute_output --partial 'all committed entries'
}

@test "a damaged node refuses a rolled-back majority that has passed and compacted its indexes, and so does a salvage" {
	roll_back_majority live
	flip n3/00000001.log k3520
	refuses 'lacks entries' < <(writes 3000 10 new; compactions 4000 n1 n2)
	run -3 "$NODE" --salvage n1 n2 n3
	assert_output --regexp "the logs of 'n[12]' and 'n3' have diverged"
}

@test "a node with a damaged lineage compares its last entries with the leader's, and remembers a difference" {
	roll_back_majority
	sed -i 's/{"lineage"/{"LINEAGE"/' n3/00000001.log
	refuses 'lacks entries' < <(writes 3000 10 new; compactions 7500 n1 n2)
}

@test "a lineage with one wrong byte still reveals a rollback" {
	roll_back_majority
	sed -i 's/{"lineage"/{"lineagE"/' n3/00000001.log
	refuses 'lacks entries' < <(writes 3000 10 new; compactions 4000 n1 n2)
}

@test "a snapshot without its log reveals a rollback, to a rejoin and to a salvage" {
	simulate 3s < <(writes 2000 2 early)
	mkdir old && cp -a n1 n2 old
	simulate 4s < <(writes 2000 6 precious; ask 2500 n3 '"type":"snapshot"')
	rm -r n1 n2 n3/*.log && mv old/n1 old/n2 .
	run -3 "$NODE" --salvage n1 n2 n3
	assert_output --partial 'old cop'
	refuses 'lacks entries' < <(writes 3000 12 new)
	run -3 "$NODE" --salvage n1 n2 n3
	assert_output --partial 'have diverged'
}

@test "a damaged paxos-node rejoins only if another node has its chosen registers" {
	long=$(printf '\\u0001%.0s' {1..200})
	propose() { for at; do ask "$at" n3 "\"type\":\"propose\",\"instance\":\"$long$at\",\"value\":{\"b\":1,\"a\":$at}"; done; }
	NODE=paxos-node simulate 4s < <(writes 2000 2 early; propose {2100..2139})
	mkdir old && cp -a n1 n2 old
	NODE=paxos-node simulate 4s '{"at":"2s","type":"crash","node":"n1"}' < <(propose 3500)
	flip n3/00000001.log early
	cp -a n3 old
	NODE=paxos-node rejoins </dev/null
	rm -r n? && mv old/n? .
	NODE=paxos-node refuses 'lack a register' </dev/null
}

@test "a damaged paxos-node rejoins although the network has reformatted its registers" {
	cat >node <<-'END'
		jq -c --unbuffered . | paxos-node --data "$1"
	END
	at=2000
	for value in '"\u00e9"' 1.50 '[1e999]' "[1.50,\"$(printf %05000d 0)\"]"; do
		ask $((++at)) n3 "\"type\":\"propose\",\"instance\":\"r$at\",\"value\":$value"
	done >requests
	netfault --lockstep --seed 9 --until 4s -n n1='sh node n1' -n n2='sh node n2' -n n3='paxos-node --data n3' <requests >replies
	assert_equal "$(grep -c propose_ok replies)" 4
	flip n3/00000001.log r2001
	NODE=paxos-node rejoins </dev/null
}

@test "a node whose files are all empty rejoins, but not one whose snapshot has lost only its header" {
	simulate 3s < <(writes 2000 2 early; ask 2500 n3 '"type":"snapshot"')
	truncate -s 0 n3/*.log
	flip n3/*.snapshot last_included_index
	refuses 'may belong to another cluster' </dev/null
	truncate -s 0 n3/*
	rejoins </dev/null
}

@test "a node that has lost its first block rejoins a leader that has compacted its log" {
	simulate 4s < <(writes 2000 30 "$(printf '%0200d' 0)"; compactions 3000 n1 n2)
	dd if=/dev/zero of=n3/00000001.log bs=4096 count=1 conv=notrunc status=none
	rejoins </dev/null
}

@test "a restored node rejoins without its log" {
	simulate 3s < <(writes 2000 1 early)
	"$NODE" --salvage n1 n2 n3 >backup && rm -r n?
	for id in n1 n2 n3; do "$NODE" --id $id --nodes n1,n2,n3 --data $id --restore backup </dev/null >/dev/null; done
	simulate 3s < <(writes 2000 1 late)
	rm n3/*.log
	rejoins </dev/null
}

@test "a node rejoins its own cluster whichever line of its last term is damaged" {
	simulate 3s < <(writes 2000 2 early)
	simulate 4s < <(writes 2000 1 late)
	mkdir intact && mv n? intact
	for text in '"lineage"' '"cluster_id"' '"commit"' '"noop"\|"late"'; do
		rm -rf n? && cp -a intact/n? .
		sed -i "$(grep -n "$text" n3/00000001.log | tail -n 1 | cut -d : -f 1)s/{/[/" n3/00000001.log
		rejoins </dev/null
	done
}

@test "a damaged node does not compare its sample with the reply to an earlier process" {
	simulate 3s < <(writes 2000 3 early)
	cluster_id=$(grep -o '"cluster_id":[0-9]*' n3/00000001.log | tail -n 1)
	flip n3/00000001.log k2020
	rejoins < <(ask 100 n3 '"type":"status_ok","in_reply_to":1,"role":"leader","voters":["n3"],"sample":[1,2,3,4,5,6],'"$cluster_id")
}

@test "a directory that has lost its cluster id rejoins only a leader that has the same entries" {
	mix_clusters true
	erase_cluster_id n3/00000001.log
	refuses 'may belong to another cluster' </dev/null
	sed -n 's/.*stop this node, run `\(.*\)` and start it again$/\1/p' log | head -n 1 | bash -e
	rejoins </dev/null
	grep -q ours n3.refused/00000001.log

	erase_cluster_id n3/00000001.log
	rejoins </dev/null
}

@test "a snapshot without its log identifies its cluster" {
	mix_clusters compactions 3000 n1 n2 n3
	rm n3/*.log
	refuses "' belongs to another cluster" </dev/null
}

@test "a rejoin keeps the old files for seven days, and then deletes only its own" {
	simulate 3s < <(writes 2000 2 early)
	mkdir n3/before-rejoin && echo mine >n3/before-rejoin/00000001.log
	flip n3/00000001.log k2000
	before=$(cksum <n3/00000001.log)
	rejoins </dev/null
	assert [ ! -e n3/damaged ]
	run -0 "$NODE" --salvage n1 n2 n3
	refute_output --partial 'are damaged'

	touch -d '6 days ago' n3/before-rejoin.2/rejoined
	simulate 2s </dev/null
	assert_equal "$(cksum <n3/before-rejoin.2/00000001.log)" "$before"
	touch -d '8 days ago' n3/before-rejoin*/*
	simulate 2s </dev/null
	assert_regex "$(<log)" "node 'n3' is deleting 'n3/before-rejoin.2'.*expired"
	assert_equal "$(echo n3/before-rejoin*/*)" n3/before-rejoin/00000001.log
}

@test "a node deletes no copy of its old files, whatever the operator has named it" {
	simulate 3s < <(writes 2000 1 early)
	flip n3/00000001.log early
	rejoins </dev/null
	copies=(before-rejoin-KEEP before-rejoin.2 before-rejoin.20270109 damaged-evidence damaged.2)
	for name in "${copies[@]}"; do cp -a n3/before-rejoin "n3/$name"; done
	cp -a n3/before-rejoin elsewhere && ln -s ../elsewhere n3/damaged
	touch -d '8 days ago' n3/*/rejoined
	simulate 2s </dev/null
	assert [ ! -e n3/before-rejoin ]
	for name in "${copies[@]}" damaged; do assert [ -f "n3/$name/00000001.log" ]; done
}

@test "a lack of memory does not delete the files from before a rejoin" {
	simulate 3s < <(writes 2000 1 early)
	flip n3/00000001.log early
	rejoins </dev/null
	writes 2000 100 "$(printf '%0100000d' 0)" | netfault --lockstep --seed 9 --until 5s -n n1="$NODE --data n1" \
		-n n2="$NODE --data n2" -n n3="$NODE --data n3 --memory 8M" >replies 2>log
	assert_regex "$(<log)" "'n3'[^']*low on memory"
	assert [ -f n3/before-rejoin/00000001.log ]
}

@test "a start keeps the segments that an older copy of the manifest omits, and any unfinished snapshot" {
	simulate 3s < <(writes 2000 1 early)
	cp -a n3 older
	simulate 4s < <(writes 2000 16 "$(printf '%010000d' 0)")
	cp -a older/. n3/
	echo unfinished >n3/0000000000000009.snapshot.part
	before=$(checksums n3)
	run -3 "$NODE" --id n3 --data n3 </dev/null
	assert_output --partial 'there are records in a later one'
	assert_equal "$(checksums n3)" "$before"
}

@test "a file that cannot be opened is damage, for a salvage and for a rejoin" {
	simulate 4s < <(writes 2000 2 early; compactions 3000 n1 n2 n3)
	mkdir intact && mv n? intact
	for pattern in '*.snapshot' '*.log'; do
		rm -rf n? && cp -a intact/n? .
		for file in n3/$pattern; do rm "$file" && ln -s "${file#n3/}" "$file"; done
		run -0 "$NODE" --salvage n3 n2 n1
		assert_output --regexp "cannot open 'n3/.*all committed entries"
		rejoins </dev/null
	done
}

@test "a start replaces a manifest that cannot be opened" {
	simulate 3s < <(writes 2000 1 early)
	ln -sf manifest n3/manifest
	simulate 3s < <(ask 2000 n3 '"type":"read","key":"k2000"')
	assert_regex "$(<replies)" early
	assert [ -f n3/manifest ]
}

@test "a damaged node that has left can join again" {
	simulate 4s < <(writes 2000 1 early; ask 2500 n1 '"type":"leave","node":"n3"')
	flip n3/00000001.log early
	simulate 12s < <(ask 3000 n1 '"type":"join","node":"n3"')
	assert_regex "$(<replies)" join_ok
}
