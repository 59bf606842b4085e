#!/usr/bin/env bats
# The player and the animation in Chromium.  Every test also checks that the page raises no error and loads nothing.
# bats file_tags=tool:spacetime,tier:peers,unsanitized
# inputs: netfault paxos-node raft-node spacetime tests/spacetime/browser.js
# shellcheck disable=SC2154 # run sets lines

load ../lib/setup
load player

browse() {
	timeout 300 node "$BATS_TEST_DIRNAME/browser.js" "$@"
}

# play FRAGMENT ACTION...
play() {
	spacetime --play trace >page.html
	run browse "page.html$1" "${@:2}"
	assert_success
}

count() {
	echo "print=document.querySelectorAll('$1').length"
}

first_row='text=#logs .table-row:first-of-type text'

@test "the address opens a moment, with its roles, logs and faults" {
	partition_run raft-node
	play '#t=320ms' text=#time 'text=.node text' "$first_row" text=#faults "$(count .cut)" "$(count '#milestones .fault')" \
		"$(count .election.solid)" 'print=location.hash = "t=1.1s"' 'wait=player.position.at === 1.1e9' "$first_row" "$(count .cut)"
	assert_line --index 0 --regexp '^320.000 ms'
	assert_line --index 1 'n1 leader term 1 n2 follower term 1 n3 follower term 1'
	assert_line --index 2 'n1 1 no-op 1 version 1 x=1 1 x=2'
	assert_line --index 3 'Faults: partition n1 | n2,n3'
	assert_equal "${lines[*]:4}" '4 1 2 t=1.1s n1 1 no-op 1 version 1 x=1 2 no-op 2 x=3 0'
}

# bats test_tags=long
@test "the keyboard steps, jumps, changes the speed, plays and pauses" {
	partition_run raft-node
	play '' key=ArrowRight key=ArrowRight key=ArrowLeft text=#time key=PageDown text=#caption key=Shift+ArrowRight text=#caption \
		key=End key=PageUp text=#caption 'wait=location.hash === "#t=900ms"' key=+ key=+ key=- 'text=#speed :checked' \
		key=Home 'key= ' 'wait=player.position.step > 0' text=#play 'key= ' text=#play \
		key=+ key=+ key=+ key=+ key=+ 'key= ' 'wait=player.frameRequest === null' text=#time
	assert_line --index 0 --partial 'event 1 of'
	assert_line --index 1 --partial 'n1 starts an election for term 1'
	assert_line --index 2 --regexp 'requests pre-votes|votes for n1'
	assert_line --index 3 'A fault ends: partition n1 | n2,n3.'
	assert_equal "${lines[*]:4:3}" '2× Pause Play'
	assert_line --index 7 --regexp '^1200.000 ms'
}

@test "a click or the M key shows a message's JSON, and a click on the timeline seeks" {
	{ header a b && message 1 a b '{"type":"gossip","n":0}' && message 9 b a '{"type":"gossip_ok"}'; } |
		sed 's/"n":0/"n":9007199254740993/' >trace
	play '#t=1.5ms' click=.message text=#json key=Escape "$(count '#detail[hidden]')" click=#timeline text=#time click=#next key=m text=#detail-title
	assert_line '    "n": 9007199254740993'
	assert_line 1
	assert_line --regexp '^(4.99.|5.00.) ms'
	assert_line 'b to a, delivered at 10.000 ms'
}

# bats test_tags=long
@test "the address distinguishes simultaneous events, and opens a quiet moment with its last message" {
	long_trace 10 >trace
	play '#t=2ms&event=3' text=#caption key=ArrowLeft key=ArrowLeft 'wait=location.hash.startsWith("#t=1ms&")' print=location.hash \
		'print=location.hash = "t=3.5ms"' 'wait=player.position.step === 6' "$(count .message)"
	assert_line --index 0 --regexp '^a sends'
	assert_equal "${lines[*]:1}" '#t=1ms&event=1 t=3.5ms 1'
}

# bats test_tags=long
@test "a register, a crash, a pause and a lost message are drawn" {
	register_run
	play '#t=326ms' text=#register-name 'text=#register .table-row:nth-of-type(2) text' 'text=.down ~ text'
	assert_line 'Register colour'
	assert_line --regexp '^n2 [0-9]+.n3 red in [0-9]+.n1$'
	assert_line 'n1 crashed'
	{ header a b && fault 1 '{"type":"pause","node":"b"}' && message 2 a b '{"type":"x"}'; } | sed 's/"deliver"/"drop","why":"loss"/' >trace
	play '#t=3ms' 'text=.node text' "$(count .cross)"
	assert_output $'a b paused\n1'
}

# bats test_tags=long
@test "the circles show the roles of the register while it is in use" {
	register_run
	play '#t=326ms' 'text=.node text' 'print=location.hash = "t=290ms"' 'wait=player.position.at === 290e6' 'text=.node text'
	assert_line --index 0 --regexp '^n1 crashed +n2 acceptor ballot [0-9]+.n3 n3 proposer ballot [0-9]+.n3$'
	assert_line --index 2 --partial leader
}

# bats test_tags=long
@test "a message has a line from its sender, and an arrowhead towards its destination, in both formats" {
	{ header a b && message 1 b a '{"type":"gossip"}'; } >trace
	left_to_right='print=[".trail", ".direction", ".direction + rect"]
		.map(name => [document.querySelector(name).getBoundingClientRect().x, name]).sort((a, b) => a[0] - b[0]).map(pair => pair[1])'
	play '#t=1.5ms' "$left_to_right"
	assert_output '.direction,.direction + rect,.trail'
	spacetime --animate trace >run.svg
	run -0 browse run.svg 'print=document.rootElement.pauseAnimations(), document.rootElement.setCurrentTime(0.5)' wait=true "$left_to_right"
	assert_line '.direction,.direction + rect,.trail'
}

# bats test_tags=long
@test "the logs follow the run, and scroll back by keyboard" {
	entries=$(jq -nc '[range(30) | {term: 1, command: "c\(. + 1)"}]')
	{ header a b && message 1 a b '{"type":"append_entries","term":1,"prev_log_index":0,"entries":'"$entries}"; } >trace
	play '#t=2ms' "$first_row" 'key=[' 'key=[' 'key=[' 'key=[' "$first_row"
	assert_line --index 0 --regexp ' c30$'
	assert_line --index 1 --regexp '^a 1 c1 1 c2 '
}

# bats test_tags=long
@test "seven nodes fit into a narrow window, and the page follows the dark theme" {
	partition_run paxos-node 7
	background='print=getComputedStyle(document.body).backgroundColor'
	play '#t=805ms' size=340x700 key=m 'print=document.documentElement.scrollWidth <= innerWidth' "$(count .node)" \
		theme=light "$background" theme=dark "$background"
	assert_output $'true\n7\nrgb(255, 255, 255)\nrgb(13, 17, 23)'
}

@test "text from the trace and the address stays text" {
	hostile_trace >trace
	play '#t=<img>' text=#caption key=ArrowRight key=m text=#json key=End key=m "$(count 'img, script')"
	assert_line --index 0 --partial 'Cannot open #t=<img>'
	assert_line --partial '"type": "</script><img src=x onerror=alert(1)><!--]]>&amp;@SCRIPT@"'
	assert_line 2
}

# bats test_tags=long
@test "a trace without events plays" {
	header >trace
	play '' key=m key=PageDown key=Home 'key= ' 'wait=player.frameRequest === null' text=#caption
	assert_output 'The trace ends.'
}

# bats test_tags=long
@test "the number of elements does not grow with the trace" {
	long_trace 100000 >trace
	play '#t=40s' text=#time "$(count '*')"
	assert_line --index 0 '40000.000 ms · event 80000 of 100001'
	assert [ "${lines[1]}" -lt 200 ]
}

# bats test_tags=long
@test "the animation shows the overwritten entry at first, and its replacement at the end" {
	partition_run raft-node
	spacetime --animate --from 320ms --types '!heartbeats' trace >run.svg
	seek='const svg = document.documentElement; svg.pauseAnimations(); svg.setCurrentTime(svg.querySelector("animate").getSimpleDuration()'
	cells='print=[...document.querySelectorAll("text")].filter(t => t.getBoundingClientRect().width).map(t => t.textContent).filter(t => /^x=[23]/.test(t))'
	run -0 browse run.svg "print={ $seek * 0.001); 'start' }" wait=true "$cells" "print={ $seek * 0.99); 'end' }" wait=true "$cells"
	assert_output $'start\nx=2\nend\nx=3,x=3,x=3'
}
