#!/usr/bin/env bats
# The scenes of --play and --animate, their selections and their limits.  spacetime-browser.bats tests the page itself.
# bats file_tags=tool:spacetime,tier:rest,sanitized-long
# inputs: netfault paxos-node raft-node spacetime
# shellcheck disable=SC2016,SC2154 # jq expands its variables; run sets stderr

load ../lib/setup
load player

# row NODE [OPTION...]: prints the node's cells as TERM:COMMAND, with "?" after an unproven one.
row() {
	scene '[final(2) | select(.node == "'"$1"'" and .text[0]) | "\(.text[0]):\(.text[1])\(if .unproven then "?" else "" end)"] | join(" ")' "${@:2}"
}

cut_links() {
	scene '[final(5) | select(.text[0] == "cut") | "\(.node)>\($names[.key])"] | join(" ")' "$@"
}

append='{"type":"append_entries","term":1,"prev_log_index":0,"entries":[{"term":1,"command":"x"}]}'

@test "raft: a partitioned leader's entry is not committed, and is overwritten" {
	partition_run raft-node
	assert_equal "$(row n1 --to 890ms)" '1:no-op 1:version 1:x=1 1:x=2'
	assert_equal "$(scene '[final(3).number]' --to 890ms)" '[3,5,5]'
	assert_equal "$(row n1)" '1:no-op 1:version 1:x=1 2:no-op 2:x=3'
	run -0 scene '.pieces[.steps[][3]]'
	assert_line 'n1 is elected leader of term 1.'
	assert_line --partial 'n1 overwrites entry 4 (x=2, term 1)'
	assert_line --regexp 'append 4.* from n1 to n3 is lost in the partition'
	assert_line 'n1 is cut off from the majority, and has not committed entry 4 (x=2).'
	refute_line --regexp 'n[23] is cut off'
	assert_equal "$(scene 'any(.pieces[]; . == "")')" false
}

@test "paxos: a partitioned leader's proposal is replaced by the chosen value" {
	partition_run paxos-node
	assert_equal "$(row n1 --to 890ms)" '1.n1:version 1.n1:x=1 1.n1:x=2'
	assert_regex "$(row n1)" '^1.n1:version 1.n1:x=1 2.n[23]:x=3'
	assert_equal "$(scene '[final(0).text[0]] | sort')" '["follower","follower","leader"]'
}

@test "a batch is one cell that shows its number of writes, with either protocol" {
	seq 16 | jq -c '{at: 1000000000, src: "c", dest: "n1", body: {type: "write", msg_id: ., key: "x", value: .}}' >requests
	for program in raft-node paxos-node; do
		netfault --lockstep --scratch --seed 1 --delay 1ms --until 1100ms --trace trace -n 3 -- $program --quiet <requests >replies
		grep -q '"type":"batch".*"count":9' trace
		assert_regex "$(row n3)" ':x=7 [^ ]*:9 writes$'
		run -0 scene '.pieces[.steps[][3]]'
		assert_line --partial '9 writes'
	done
}

@test "a register shows promises and acceptances, and the caption explains an adopted value" {
	register_run
	run -0 scene 'final(4) | select(.node == "n2").text' --to 326ms
	assert_output --regexp '^\["[0-9]+.n3","red in [0-9]+.n1",null\]$'
	run -0 scene '.pieces[.steps[][3]]'
	assert_line --regexp 'n3 proposes red .* phase 1 found it'
}

@test "a delivery alone proves no entry, and a crash makes only unacknowledged entries unproven" {
	{
		header a b c
		message 1 a b "$append"
		message 3 a c "$append"
		message 5 b a '{"type":"append_entries_ok","term":1,"success":true,"match_index":1}'
		printf '{"at":9000000,"event":"death","node":"%s","signal":9,"asked":true}\n' a b
	} >trace
	assert_equal "$(row a)|$(row b)|$(row c)" '1:x?|1:x|'
	assert_equal "$(scene 'final(6).text[0]')" 'a crashed; b crashed'
}

@test "a node with a new data directory has an empty row" {
	{
		header a b
		message 1 a b '{"type":"hello","incarnation":7}'
		message 3 a b "$append"
		message 5 a b '{"type":"hello","incarnation":8}'
	} >trace
	assert_equal "$(row a --to 4ms)|$(row a)" '1:x|'
}

@test "two clusters in one trace have separate logs" {
	{ header a b c d && message 1 a b "$append" && message 3 c d "${append/\"x\"/\"y\"}"; } >trace
	assert_equal "$(row a)|$(row c)" '1:x|1:y'
}

@test "a log that starts before the trace costs no time or memory" {
	{
		header a b
		message 1 a b '{"type":"append_entries","term":9,"prev_log_index":4000000000000,"prev_log_term":8,"leader_commit":4000000000000}'
	} >trace
	assert_equal "$(scene '[final(2) | .key, .text]')" '[4000000000000,["8",null,null]]'
}

@test "each kind of partition cuts its links until it is healed" {
	{
		header a b c d
		fault 1 '{"type":"partition","id":1,"groups":[["a","c1"],["b","c"]],"one_way":true}'
		fault 2 '{"type":"link","id":2,"link":"c<>d","loss":"1"}'
		fault 3 '{"type":"heal","id":1}'
		fault 4 '{"type":"heal"}'
		fault 4 '{"type":"partition","id":3,"shape":"ring","groups":[["a","b","c","d"]]}'
		fault 5 '{"type":"calm"}'
	} >trace
	assert_equal "$(cut_links --to 2ms)" 'a>b a>c c>d d>c c1>b c1>c'
	assert_equal "$(cut_links --to 3ms)" 'c>d d>c'
	assert_equal "$(cut_links --to 4ms --nodes a,b,c)" 'a>c c>a'
	assert_equal "$(cut_links)" ''
}

@test "a link stays cut until the last of its faults ends" {
	{
		header a b
		fault 1 '{"type":"link","id":1,"link":"a>b","loss":"1"}'
		fault 2 '{"type":"isolate","id":2,"node":"a"}'
		fault 3 '{"type":"link","id":3,"link":"a>b","delay":"1ms"}'
		fault 4 '{"type":"heal","id":2}'
		fault 5 '{"type":"heal","id":2}'
		fault 6 '{"type":"heal","id":1}'
	} >trace
	assert_equal "$(cut_links --to 3ms)|$(cut_links --to 5ms)" 'a>b b>a|a>b'
	assert_equal "$(scene '[final(5, 6).text[0]]')" '["faulty",null,"a>b delay=1ms"]'
}

# bats test_tags=long
@test "10000 lasting faults cost less than ten times the CPU time of as many brief ones" {
	local TIMEFORMAT=%3U
	seq 10000 | sed "s/.*/$(fault 1 '{"type":"link","id":&,"link":"a>b","delay":"&us"}')/" >starts
	seq 10000 | sed "s/.*/$(fault 1 '{"type":"heal","id":&}')/" >ends
	{ header a b c && cat starts ends; } >lasting
	{ header a b c && paste -d '\n' starts ends; } >brief
	for name in lasting brief; do
		{ time spacetime --play $name >$name.html; } 2>&1 | tr -d ., >$name.ms
		grep -q 'A fault ends: a>b delay=10ms' $name.html
	done
	assert [ $((10#$(<lasting.ms))) -lt $((10 * 10#$(<brief.ms))) ]
}

@test "a partition of a client cuts its links, also if the client appears later" {
	for name in c1 client; do
		{ header a && fault 1 '{"type":"partition","groups":[["a"],["'$name'"]]}' && message 2 c1 a '{"type":"read"}'; } >trace
		assert_equal "$(cut_links)" 'a>c1 c1>a'
	done
}

@test "a leader that has left is not shown as a leader, nor as an acceptor of its own proposal" {
	for program in raft-node paxos-node; do
		{
			request 150 c n1 '"type":"transfer","to":"n1"'
			request 500 c n1 '"type":"leave","node":"n1"'
			request 1500 c n1 '"type":"propose","instance":"r","value":9'
		} | netfault --lockstep --scratch --seed 1 --delay 5ms --until 2s --trace trace -n 3 -- $program --quiet >replies
		assert_regex "$(scene 'final(0) | select(.text[0] == "leader").node')" '^n[23]$'
	done
	assert_equal "$(scene '[final(4) | select(.text[1]).node]')" '["n2","n3"]'
}

@test "another program's unknown message with a term makes the role unknown, and Maelstrom's replies are known" {
	{
		header a b
		message 1 a b '{"type":"request_vote","term":1}'
		message 3 b a '{"type":"request_vote_res","term":1,"vote_granted":true}'
		message 5 a b '{"type":"replicate","term":1}'
	} >trace
	assert_equal "$(scene '[final(0).text[:2]]')" '[[null,"term 1"],["follower","term 1"]]'
}

@test "a leader without a candidacy is not an election, and the end of a run is not a fault" {
	{ header a b && message 1 a b "$append" && echo '{"at":9000000,"event":"death","node":"a","signal":15,"asked":true}'; } >trace
	assert_equal "$(scene '[.pieces[.steps[1][3]], final(0).text[0], final(6)]')" '["a is the leader of term 1.","leader"]'
}

@test "selections hide messages and processes, but do not change the derived state" {
	partition_run raft-node
	whole=$(row n2)
	assert_equal "$(row n2 --from 1s)|$(row n2 --types write)|$(row n2 --nodes n2)" "$whole|$whole|$whole"
	assert_equal "$(scene '[.transits[][8]]' --types write --from 300ms)" '["write x 2","write x 3"]'
	assert_equal "$(scene '[$names[.settings.nodes[]]]' --nodes n3,n1)" '["n3","n1"]'
	assert_equal "$(scene '$names' --no-clients)" '["n1","n2","n3"]'
	assert_equal "$(scene '[.steps[0, -1][0], .transits[][8]]' --from 252ms --to 253ms --types '!heartbeats')" \
		'[252000000,253000000,"append 3","append 3"]'
	run -2 spacetime --play --nodes n9 trace
}

# bats test_tags=long
@test "a selection beyond the limit is refused with a remedy that works" {
	long_trace 150002 >trace
	run -2 --separate-stderr spacetime --play trace
	assert_output ''
	assert_regex "$stderr" "'trace': --play shows at most 150000 events: use --to 75s, or select less"
	spacetime --play --to 75s trace >page.html
	run -2 spacetime --animate trace
	assert_output --partial 'at most 1000 events: use --to 500ms'
}

@test "an animation is well-formed, has no script, and is the same each time" {
	partition_run raft-node
	spacetime --animate --title 'A partition' trace >a.svg
	spacetime --animate --title 'A partition' <trace | cmp - a.svg
	xmllint --noout a.svg
	grep -q '>n1 overwrites entry 4' a.svg
	run -1 grep -e '<script' -e href a.svg
}

@test "text from the trace is escaped in both formats" {
	hostile_trace >trace
	spacetime --animate trace >a.svg
	xmllint --noout a.svg
	spacetime --play trace | iconv -f UTF-8 -t UTF-8 >page.html
	assert_equal "$(grep -o '</script' page.html | wc -l)" 2
	run -1 grep -e '<img' -e '<!--' page.html a.svg
}

@test "an empty, torn or invalid trace and a full disk have the statuses of a diagram" {
	for format in --play --animate; do
		header >trace
		spacetime $format trace >out
		run -4 sh -c "spacetime $format trace >/dev/full"
		printf '{"at":1,' >>trace
		run -0 --separate-stderr spacetime $format trace
		assert_regex "$stderr" 'line 2: the last line is incomplete'
		echo >>trace
		run -3 --separate-stderr spacetime $format trace
		assert_output ''
	done
}

@test "the options of other outputs are refused" {
	header a >trace
	for option in --text --animate --across --linear --pixels=900 --max-events=5 --spotlight=a@1s; do
		run -2 spacetime --play $option trace
		assert_output --partial "${option%=*} cannot be used with --play"
	done
}

@test "a diagram's arrows have their term or ballot, and a pre-vote differs from a vote" {
	partition_run raft-node
	spacetime --to 100ms trace >raft.svg
	grep -q '>pre-vote t1<' raft.svg
	grep -qE '>(request_)?vote t1<' raft.svg
	partition_run paxos-node
	spacetime --to 100ms trace >paxos.svg
	grep -q '>pre-prepare 1.n1<' paxos.svg
	grep -q '>prepare 1.n1<' paxos.svg
}

@test "a diagram does not draw a register's proposer as a leader" {
	{
		header a b
		message 1 a b '{"type":"chosen","ballot":[1,"a"],"upto":0}'
		message 9 b a '{"type":"accept","ballot":[2,"b"],"instance":"x","value":1}'
		message 19 a b '{"type":"accepted","ballot":[2,"b"],"instance":"x"}'
		message 29 a b '{"type":"chosen","ballot":[1,"a"],"upto":0}'
	} >trace
	assert_equal "$(spacetime trace | grep -o '>ballot [0-9a-z.]*<')" '>ballot 1.a<'
}

@test "the replies to the heartbeats of Paxos count as heartbeats" {
	partition_run paxos-node
	run -0 spacetime --text --from 1100ms trace
	assert_output --partial accepted
	run -0 spacetime --text --from 1100ms --types '!heartbeats' trace
	refute_output --partial accepted
}

@test "a message that is in flight at the end of the run does not count as lost" {
	{ header a b && message 1 a b '{"type":"gossip"}'; } | sed 's/"deliver"/"drop","why":"asleep"/' >trace
	assert_equal "$(scene '.transits[][9]')" null
	run -0 spacetime trace
	refute_output --partial '1 lost'
}

@test "--types pre-vote selects the pre-votes, which their own types still select" {
	partition_run raft-node
	labels='[.transits[][8] | sub("[?:].*"; "")] | unique | join(" ")'
	assert_equal "$(scene "$labels" --types pre-vote)" pre-vote
	assert_equal "$(scene "$labels" --types 'request_vote*')" 'pre-vote vote'
	assert_equal "$(scene "$labels" --types 'request_vote*,!pre-vote')" vote
	partition_run paxos-node
	assert_equal "$(scene "$labels" --types 'pre-vote,!nack')" 'pre-prepare pre-promise'
}

@test "--nodes accepts a client whose messages are all hidden" {
	partition_run raft-node
	for format in --play --animate --linear; do
		spacetime $format --nodes n2,c1 trace >out
		spacetime $format --nodes 'n*,c*' --types request_vote trace >out
		run -2 spacetime $format --nodes n2,c3 trace
	done
}

@test "an animation does not shorten a late time or a name of 11 characters" {
	{
		header node-east-1 node-west-1
		message 12345 node-east-1 node-west-1 "$append" | sed 's/12345000000/12345670000/'
	} >trace
	spacetime --animate trace >a.svg
	grep -q '>12.34567 s<' a.svg
	run -1 grep … a.svg
}

@test "raft: replies to heartbeats and to entries are distinguished while both are in flight" {
	start='{"type":"append_entries","term":1,"prev_log_index"' reply='{"type":"append_entries_ok","term":1,"success":true,"match_index"'
	{
		header a b
		message 1 a b "$start:0}"
		message 3 a b "$append"
		message 5 b a "$reply:0}"
		message 7 a b "$start:1}"
		message 9 b a "$reply:1}"
		message 11 b a "$reply:1}"
	} >trace
	assert_equal "$(scene '[.transits[][8]]' --types '!heartbeats')" '["append 1","stored 1"]'
}

@test "an animation accepts times that count from 1970" {
	{
		header a
		message 1 c1 a '{"type":"read"}' | sed 's/"at":/&170000000000/'
	} >trace
	spacetime --animate trace >a.svg
	xmllint --noout a.svg
}

@test "--nodes accepts a client that appears only outside the time range" {
	{
		header n1
		message 200 c1 n1 '{"type":"read"}'
		message 400 c2 n1 '{"type":"read"}'
	} >trace
	for format in --linear --play --animate; do
		spacetime "$format" --nodes 'n*,c1' --to 100ms trace >out
		spacetime "$format" --nodes 'n*,c1' --from 300ms trace >out
		run -2 spacetime "$format" --nodes 'n*,c3' --to 100ms trace
	done
}
