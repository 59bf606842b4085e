#!/usr/bin/env bats
# Flushes and crash points in the diagram, the text, the player and netfault's report.
# bats file_tags=tool:spacetime,tier:rest,sanitized-long
# inputs: netfault simtime spacetime

load ../lib/setup
load player

# flush START_MS END_MS FILE [RESULT]
flush() {
	jq -nc --argjson from "$1" --argjson to "$2" --arg file "$3" --arg result "${4:-ok}" \
		'{at: ($to * 1e6), event: "flush", node: "n1", $file, start: ($from * 1e6), end: ($to * 1e6), $result}'
}

# trigger MILLISECONDS POINT
trigger() {
	jq -nc --argjson ms "$1" --arg point "$2" \
		'{at: ($ms * 1e6), event: "trigger", node: "n1", $point, fault: {type: "crash", node: "n1", during: "flush"}}'
}

disk_trace() {
	header n1 n2
	flush 10 20 data/log
	message 21 n1 n2 '{"type":"gossip"}'
	flush 30 40 new failed
	trigger 60 'during sync'
	flush 50 60 '' interrupted
}

# bars [OPTION...]: writes a.svg, and prints the hover text of each flush.
bars() {
	spacetime "$@" trace >a.svg && xmllint --noout a.svg && sed -n "s/.*<title>\(.*\)<.title><rect class='flush.*/\1/p" a.svg
}

@test "the diagram shows flushes and crash points in both orientations" {
	disk_trace >trace
	for option in --pixels=800 --across; do
		run -0 bars "$option"
		assert_output $'flush of data/log, 10 to 20 ms\nfailed flush of new, 30 to 40 ms\ninterrupted flush of all files, 50 to 60 ms'
		for text in log flush 'failed flush' 'interrupted flush' 'crash point or stall' 'power failure on n1 during sync'; do
			grep -q ">$text</text>" a.svg
		done
	done
}

@test "a flush that straddles --from or --to is drawn, and unselected ones leave no legend" {
	disk_trace >trace
	assert_equal "$(bars --from 12ms --to 15ms)" 'flush of data/log, 10 to 20 ms'
	assert_equal "$(bars --from 15ms --to 35ms | wc -l)" 2
	spacetime --from 21ms --to 29ms trace >a.svg
	spacetime --nodes n2 trace >b.svg
	run -1 grep -e flush -e trigger a.svg b.svg
}

@test "flushes do not count for --max-events" {
	disk_trace >trace
	bars --max-events 2
	run -1 grep Truncated a.svg
}

@test "successful flushes between two spotlights are only counted" {
	{
		long_trace 200 | sed 's/"a"/"n1"/g'
		flush 40 41 log
		flush 50 51 log failed
	} >trace
	assert_equal "$(bars --max-events 8 --spotlight n1@5ms --spotlight n1@95ms)" 'failed flush of log, 50 to 51 ms'
	grep -q 'Not drawn: 1 flush' a.svg
}

@test "the text prints flushes and triggers, and the player captions triggers and failed flushes" {
	disk_trace >trace
	run -0 spacetime --text trace
	assert_line --regexp '20.000  n1 +=== +flush +10 ms, data/log$'
	assert_line --regexp '60.000  n1 +\*\*\* trigger +power failure on n1 during sync$'
	run -0 scene '.pieces[.steps[][3]]'
	assert_line 'n1 fails to flush new.'
	assert_line 'Crash point: power failure on n1 during sync.'
	refute_output --partial data/log
}

@test "markup and control characters in a file's name stay text" {
	name=$'</title></script><img src=x>&\e[2J'$(printf '%03000d' 0)
	{
		header n1
		flush 1 2 "$name" failed
		trigger 3 "$name"
		trigger 4 '' | jq -c '.fault = {}'
		trigger 5 '' | jq -c 'del(.point) | .point_base64 = "/wA8"'
		flush 6 7 '' | jq -c 'del(.file) | .file_base64 = "/wA8"'
	} >trace
	bars
	spacetime --play trace >page.html
	spacetime --text trace >text
	run -1 grep '<img src=x' a.svg page.html
	run -1 grep $'\e' text
}

@test "a flush with a missing or invalid field is exit 3" {
	for edit in 'del(.node)' 'del(.file)' 'del(.start)' 'del(.result)' '.end = 0' '.file = 1' '.result = "x"'; do
		{
			header n1
			flush 1 2 log | jq -c "$edit"
		} >trace
		run -3 spacetime trace
		assert_output --partial 'line 2'
	done
}

# Leaves the report of a run with a crash point in the directory `kept`.
keep_crash_point() {
	echo '{"type":"crash","node":"n1","before":"rename","for":"100ms"}' >plan
	run -1 netfault --hosts --seeds 1 --shrink 0s --plan plan --until 2s --keep kept --judge false \
		-n 'n1=echo 1 >new; sync new; mv new snapshot; sleep 9'
}

@test "a report draws the last crash point with its flushes" {
	keep_crash_point
	grep -q '>power failure on n1 .*before rename new to snapshot</text>' kept/crash-point.svg
	grep -q '<title>flush of new' kept/crash-point.svg
	grep -q 'around the last crash point' kept/index.html
}

@test "a report without a crash point removes the diagram of an earlier report" {
	for options in '--seed 1' '--seeds 1' '--seeds 1 --shrink 0s'; do
		keep_crash_point
		[ -s kept/crash-point.svg ]
		read -ra words <<<"$options"
		run -1 netfault --hosts "${words[@]}" --until 1s --keep kept --judge false -n 'n1=sleep 9'
		[[ -s kept/index.html && ! -e kept/crash-point.svg ]]
	done
}
