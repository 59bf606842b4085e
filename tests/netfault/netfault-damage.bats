#!/usr/bin/env bats
# netfault --hosts: damaged files, from a plan and from the nemesis.
# shellcheck disable=SC2016,SC2154
# bats file_tags=tool:netfault,tier:rest,sanitized-long
# inputs: netfault simtime spacetime

load search

# node FIRST-START [EACH-START]: writes a node that runs these commands in its own directory.
node() {
	script node "mkdir \$HOSTNAME 2>/dev/null && (cd \$HOSTNAME; $1)" 'cd $HOSTNAME' "${2-}" 'exec sleep 99'
}

# damage FIELDS [OPTION...]: damages n1 at 1 s, in the current directory.
damage() {
	echo "{\"at\":\"1s\",\"type\":\"damage\",\"node\":\"n1\"${1:+,$1}}" >plan
	netfault --hosts --seed 1 -n 3 --plan plan --until 3s "${@:2}" -- ./node
}

@test "each kind of damage changes exactly its bytes, on one node" {
	node 'for f in flip zero truncate remove; do yes | head -c 10000 >$f; done; chmod 444 *; chmod 555 .'
	for how in flip zero truncate remove; do
		echo "{\"at\":\"1s\",\"type\":\"damage\",\"node\":\"n1\",\"file\":\"$how\",\"offset\":5000,\"how\":\"$how\"}"
	done >plan
	netfault --hosts --seed 1 -n 2 --plan plan --until 2s -- ./node
	chmod 755 n?
	run -1 cmp -l n1/flip n2/flip
	assert_equal "${#lines[@]}" 1
	read -r position new old <<<"$output"
	assert_equal "$position" 5001
	assert_regex "$((0$new ^ 0$old))" '^(1|2|4|8|16|32|64|128)$'
	cmp n1/zero <(head -c 4096 n2/zero; head -c 4096 /dev/zero; tail -c +8193 n2/zero)
	cmp n1/truncate <(head -c 5000 n2/remove)
	assert [ ! -e n1/remove ]
	assert_equal "$(stat -c %a n1/flip)" 444
}

@test "a running node restarts with the damage, and a crashed one stays down" {
	node 'echo abcdef >data; sync' 'echo "has $(cat data) at $(date +%S)"'
	run -0 damage '"how":"truncate","offset":2' --scratch
	assert_line 'n1: has ab at 21'
	echo '{"at":"0.5s","type":"crash","node":"n1","for":"2s"}' >crash
	run -0 damage '"how":"truncate","offset":2' --scratch --plan crash
	refute_line 'n1: has ab at 21'
	assert_line 'n1: has ab at 22'
}

@test "a later power failure does not undo damage" {
	node 'echo abcdef >data; sync; echo ABCDEF 1<>data'
	echo '{"at":"2s","type":"crash","node":"n1"}' >crash
	for seed in 1 2 3 4; do
		damage '"how":"truncate","offset":2' --plan crash --lose-unsynced --seed "$seed"
		assert_equal "$(cat n1/data)" AB
		rm -r n?
	done
}

@test "only files that the node has created are damaged, whatever it links, moves or writes" {
	mkdir mine
	echo precious | tee mine/{soft,hard,moved,written}
	node '[ $HOSTNAME = n1 ] || { echo other >data; exit; }
		ln -s ../mine/soft ../mine ../n2 .; ln ../mine/hard .; mv ../mine/moved .; echo precious >../mine/written'
	for fields in '' '"how":"remove"' '"file":"data"' "\"file\":\"$PWD/mine/soft\""; do
		run -0 damage "$fields"
		assert_output --partial "damage had no effect: node 'n1' has created no file"
		mv n1/moved mine && rm -r n?
		assert_equal "$(cat mine/* | grep -cx precious)" 4
	done
}

@test "the nemesis damages the written bytes of one node, and all omits it" {
	node 'truncate -s 1M log; seq 100 >>log; head -c 100000 /dev/zero >>log'
	for seed in $(seq "$(scaled 4 1)"); do
		netfault --hosts --seed "$seed" -n 3 --nemesis damage --every 1s --until 5s --twice --trace trace -- ./node
		jq -se 'map(select(.event == "damage")) | (map(.node) | unique | length == 1) and
			(.[0].fault | .how == "remove" or (.offset >= 1048576 and .offset < 1048576 + 292))' trace
	done
	netfault --hosts --seed 1 -n 3 --nemesis all --every 100ms --until 3s --scratch --trace trace -- ./node
	run -1 grep '"damage"' trace
}

@test "a replay repeats the damage, and spacetime shows it" {
	node 'seq 1000 >a; seq 50 >b'
	netfault --hosts --seed 2 -n 3 --nemesis damage,crash --every 500ms --until 5s --keep first -- ./node
	netfault --hosts --replay first/trace -n 3 --until 5s --keep second -- ./node
	diff <(sed 1d first/trace) <(sed 1d second/trace)
	run -0 spacetime --text first/trace
	assert_line --regexp "damage +n. 'n./[ab]': "
	spacetime --play first/trace | grep -q 'Damage on n'
}

@test "a damaged minority may refuse to start, but not a majority, and not by a segmentation fault" {
	node 'echo 1 >data' '[ -e data ] || { echo "error: no data"; exit 1; }'
	run -0 damage '"how":"remove"' --scratch
	assert_line "netfault: node 'n1' has stayed down after its damage: error: no data"
	sed s/n1/n2/ plan >second
	run -1 damage '"how":"remove"' --scratch --plan second
	run -1 damage '"how":"remove"' --scratch --plan second --restart
	node 'echo 1 >data' '[ -e data ] || kill -SEGV $$'
	run -1 damage '"how":"remove"' --scratch
}

# bats test_tags=long
@test "a search shrinks to one line with the file and the byte, which the report names" {
	node 'seq 1000 >"da*ta[1]"; sync'
	failing_search --hosts -n 3 --nemesis damage,pause --every 1s --until 5s --seeds 1-9 --keep found \
		--judge '[ "$(cat n?/* | cksum)" = "$({ seq 1000; seq 1000; seq 1000; } | cksum)" ]' -- ./node
	jq -se 'length == 1 and (.[0] | .type == "damage" and .file and (.offset or .how == "remove"))' found/plan
	assert_regex "$(row damage)" "^n. 'n./da.*ta.*': .*(byte [0-9]+|removed).*, at [0-9.]+ s$"
	run -1 sh -c "$(tail -n 1 report)"
}

@test "a shrunk plan has a star for a generated name, so other seeds find their file" {
	node 'seq 1000 >data.$((FAULTLINE_SEED + 1000))'
	echo '{"at":"1s","type":"damage","node":"n1"}' >plan
	failing_search --hosts -n 1 --plan plan --until 2s --seeds 1 --judge 'seq 1000 | cmp -s - n1/data.*' -- ./node
	assert_regex "$(row 'other seeds')" '^10 of 10 '
}

@test "an invalid line and damage without hosts are usage errors" {
	node true
	while IFS='|' read -r fields error; do
		run -2 damage "$fields"
		assert_output --partial "plan:1: $error"
	done <<-'END'
		"how":"melt"|how 'melt': must be flip, zero, truncate or remove
		"offset":-1|offset '-1': must be a whole number of bytes
		"for":"1s"|'for' is not a field of 'damage'
		"file":"../x"|file must not contain '..'
	END
	run -2 netfault --lockstep -n 3 --nemesis damage -- cat
	assert_output --partial '--nemesis damage needs --hosts'
}
