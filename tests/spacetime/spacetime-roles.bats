#!/usr/bin/env bats
# The player labels the proposers and acceptors of a register, and explains why an election starts.
# bats file_tags=tool:spacetime,tier:rest,sanitized-long
# inputs: netfault paxos-node raft-node spacetime

load ../lib/setup
load player

heartbeat='{"type":"append_entries","term":1}'

# cluster PROGRAM [OPTION...]: n1 is the first leader.
cluster() {
	netfault --lockstep --scratch --seed 32 --delay 5ms --until 1s --trace trace "${@:2}" -n 3 -- "$1" --quiet >replies 2>log
}

register_roles() {
	scene '[final(10) | .text[0] // "none"] | join(" ")'
}

# Prints the explanation of the last election.
explanation() {
	scene '[.pieces[.steps[] | select(.[2] == 4)[3]]] | last | split(". ")[1] // "none"' "$@"
}

# Prints why the node a, which starts at 0 ms, campaigns at 100 ms after the events on stdin.
explanation_after() {
	{
		header a b c
		echo '{"at":0,"event":"start","node":"a"}'
		cat
		message 100 a b '{"type":"request_vote","term":5}'
	} >trace
	explanation
}

@test "both duelling proposers are labelled, in the player and in the animation" {
	{
		request 500 c1 n1 '"type":"propose","instance":"drink","value":"tea"'
		request 502 c2 n3 '"type":"propose","instance":"drink","value":"coffee"'
	} | cluster paxos-node
	assert_equal "$(register_roles)" 'proposer acceptor proposer'
	spacetime --animate --from 499ms trace >a.svg
	assert_equal "$(grep -oE '>(proposer|acceptor|leader|follower)<' a.svg | sort -u | xargs)" '>acceptor< >proposer<'
}

@test "a crash ends the role of a proposer" {
	register_run
	assert_equal "$(register_roles)" 'none acceptor proposer'
}

@test "a write restores the roles of the log, but a heartbeat does not" {
	{
		request 300 c1 n2 '"type":"propose","instance":"drink","value":"tea"'
		request 800 c1 n2 '"type":"write","key":"x","value":1'
	} | cluster paxos-node
	assert_equal "$(scene 'final(9).number' --to 799ms) $(scene 'final(9).number')" '1 0'
}

@test "the first election and one in a partition are explained, also if the evidence is not selected" {
	for program in raft-node paxos-node; do
		partition_run $program
		assert_regex "$(explanation --to 100ms)" '^No heartbeat has arrived since n1 started [0-9]+ ms ago.$'
		assert_regex "$(explanation)" '^No heartbeat from n1 has arrived for [0-9]+ ms: at least one was lost in the partition.$'
		assert_equal "$(explanation --from 350ms --nodes n2,n3 --types write)" "$(explanation)"
	done
}

@test "an election after a crash is explained by the notification, or else by the missing heartbeats" {
	echo '{"at":"300ms","type":"crash","node":"n1"}' >plan
	for program in raft-node paxos-node; do
		cluster $program --plan plan </dev/null
		assert_equal "$(explanation)" 'It has been notified that its leader n1 is down.'
		cluster $program --plan plan --no-hints </dev/null
		assert_regex "$(explanation)" '^No heartbeat from n1 has arrived for [0-9]+ ms, and n1 is down.$'
	done
}

@test "an election after a transfer names the previous leader" {
	for program in raft-node paxos-node; do
		request 300 c1 n1 '"type":"transfer","to":"n2"' | cluster $program
		assert_equal "$(explanation)" 'n1 has handed the leadership over to it.'
	done
}

@test "an election is explained by the node's earlier candidacy, vote, promise or leadership" {
	run -0 explanation_after < <(message 10 a b '{"type":"request_vote","term":1}')
	assert_output 'It has not won its election for term 1 within 90 ms.'
	run -0 explanation_after < <(message 10 a b '{"type":"request_vote_ok","term":1,"vote_granted":true}')
	assert_output --partial 'It voted for b 90 ms ago'
	run -0 explanation_after < <(message 10 a b '{"type":"promise","ballot":[1,"b"]}')
	assert_output --partial 'It promised the ballot of b 90 ms ago'
	run -0 explanation_after < <(message 10 a b "$heartbeat")
	assert_output --partial 'It no longer leads term 1'
}

@test "an earlier loss, a fault that loses nothing and another node's death are not given as causes" {
	{
		message 5 b a "$heartbeat"
		message 10 b a "$heartbeat" | sed 's/"deliver"/"drop","why":"loss"/'
		message 19 b a "$heartbeat"
		fault 30 '{"type":"isolate","node":"b"}'
		message 40 net a '{"type":"peer_down","node":"c"}'
	} >events
	assert_equal "$(explanation_after <events)" 'No heartbeat from b has arrived for 80 ms.'
}

@test "an election is not explained after a message that may be a heartbeat, or on another host" {
	for body in '{"type":"replicate","term":1}' '{"type":"fragment"}'; do
		assert_equal "$(message 10 b a "$body" | explanation_after)" none
	done
	{ header a b && message 10 b a "$heartbeat" && message 100 a b '{"type":"request_vote","term":2}'; } >trace
	assert_equal "$(explanation)" none
}
