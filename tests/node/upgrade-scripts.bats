#!/usr/bin/env bats
# Scripts that were written for an earlier release keep working: their abbreviated options, and their filters for the log.
# bats file_tags=tool:raft-node,tool:paxos-node,tier:peers
# inputs: .git netfault paxos-node raft-node
# shellcheck disable=SC2154 # releases.bash and upgrade.bash set them

load upgrade.bash

# prefixes PROGRAM: prints each prefix of up to five letters of each option, as a word that causes an error with the full name.
prefixes() {
	"$1" --help | awk 'match($0, /^  (-., |    )--[a-z0-9-]+( [A-Z])?/) {
		words = split(substr($0, 7, RLENGTH - 6), word, " ")
		for (len = 3; len <= 7; len++)
			print substr(word[1], 1, len) (words == 1 ? "=x" : "")
	}' | sort -u
}

# meanings PROGRAM <WORDS: prints each word that the program accepts as an abbreviation, with the option's full name.
meanings() {
	# shellcheck disable=SC2016     # for the other shell
	xargs sh -c 'for word; do printf "\n%s " "$word"; "$0" "$word" 2>&1; done; true' "$1" |
		sed -nE "s/^(--[^ ]*) .*option '(--[^']*)' (needs an|takes no) argument.*/\1 \2/p"
}

@test "the abbreviations of every release select the same options" {
	for release in 47ae399 92190e2 aa330d5f bef8e5e5 964e10be c5b20c4e; do
		from $release
		for node in raft-node paxos-node; do
			prefixes "$older/bin/$node" | meanings "$older/bin/$node" >released
			assert [ "$(wc -l <released)" -gt 50 ]
			cut -d ' ' -f 1 released | meanings "$today/$node" | diff released -
		done
	done
}

# bursts SECOND...: 20 writes of the key x at each second, for the leader n1 and for the follower n2 alternately.
bursts() {
	jq -cn '$ARGS.positional[] as $second | (100 * $second + range(20)) as $value | {at: ($second * 1e9), src: "c",
		dest: "n\($second % 2 + 1)", body: {type: "write", msg_id: $value, key: "x", value: $value}}' --jsonargs "$@"
}

# Makes the release `new` of the function `mixed` run with --no-batch.
add_no_batch() {
	local program
	mkdir no-batch
	for program in raft-node paxos-node; do
		printf '#!/bin/bash\nexec %q --no-batch "$@"\n' "$today/$program" >no-batch/$program
		chmod +x no-batch/$program
	done
	today=$PWD/no-batch
}

entries() {
	grep -h . "$1"/*.log | cut -c 10- | jq -c '.command // select(.slot).value | objects'
}

# Runs the two filters that the documents of 0.4.0 have, on the Raft log of n3.
run_released_filters() {
	ln -sfn raft-node-n3 n1.raft
	ln -sfn raft-node-n3 solo
	git -C "$top" show bef8e5e5:man/man5/faultline-log.5 | grep -A 1 '^\$ grep.*n1.raft/\*.log' |
		sed "s/^. //; s/\\\\(aq/'/g; s/\\\\-/-/g" | bash >values
	git -C "$top" show bef8e5e5:man/guide/store.md | sed -n 's/^\$ \(.* solo\/\*\.log .*\)/\1/p' | bash | jq .command.value >writes
}

@test "the filters of 0.4.0 miss batched writes, and list every write with --no-batch" {
	from bef8e5e5
	node=raft-node
	bursts 2 3 4 | mixed new new new
	run_released_filters
	assert [ "$(entries raft-node-n3 | grep -c batch)" = 3 ]
	assert [ "$(cat values writes | wc -l)" -lt 60 ]

	rm -r raft-node-n?
	add_no_batch
	bursts 2 3 4 | mixed new new new
	run_released_filters
	bursts 2 3 4 | jq .body.value | diff - values
	diff values writes
}

@test "with --no-batch, the log has the same commands as that of 0.4.0" {
	from bef8e5e5
	add_no_batch
	for node in raft-node paxos-node; do
		for release in old new; do
			rm -rf "$node"-n?
			{
				bursts 2 3
				request 4 n2 '"type":"cas","key":"x","from":319,"to":0,"session":"s","seq":1'
				request 5 n1 '"type":"txn","txn":[["add","n",1],["append","list",1]]'
				request 6 n2 '"type":"delete","key":"x"'
			} | mixed $release $release $release
			entries "$node-n3" | grep -v noop >$release
		done
		assert_equal "$(wc -l <new)" 43
		diff old new
	done
}

@test "with --no-batch, bursts do not raise the version of a cluster of 0.4.0, which can still be downgraded" {
	from bef8e5e5
	add_no_batch
	for node in raft-node paxos-node; do
		mixed old old old </dev/null
		{ bursts 2 3 4 5 && request 9 n1 '"type":"status"'; } | mixed new new new
		assert_equal "$(reply 9 .store_version)" 3
		request 2 n1 '"type":"read","key":"x"' | mixed old old old
		assert_equal "$(reply 2 .value)" 519
	done
}

@test "a member of 0.5.0 applies batches, and a leader with --no-batch adds none to its log" {
	from 964e10be
	for node in raft-node paxos-node; do
		{ bursts 2 4 && request 5 n3 '"type":"read","key":"x","stale":true'; } | mixed new new old
		assert_equal "$(reply 5 .value) $(entries "$node-n3" | grep -c batch)" '419 2'
	done
	add_no_batch
	for node in raft-node paxos-node; do
		{ bursts 6 7 && request 8 n3 '"type":"read","key":"x","stale":true'; } | mixed new new old
		assert_equal "$(reply 8 .value) $(entries "$node-n3" | grep -c batch)" '719 2'
	done
}
