#!/usr/bin/env bats
# spacetime: what the picture and the text show, what is left out, and how it fails.
# bats file_tags=tool:spacetime,tier:quick,sanitized-long
# inputs: spacetime tests/fixtures/data/reign.trace tests/tools/terminal

bats_require_minimum_version 1.5.0
bats_load_library bats-support
bats_load_library bats-assert

setup() {
	top=$BATS_TEST_DIRNAME/../..
	bin=$(cd "${FAULTLINE_BIN:-$top/build/bin}" && pwd)
	PATH=$bin:$PATH
	trace=$(cd "$BATS_TEST_DIRNAME/../fixtures/data" && pwd)/reign.trace
	cd "$BATS_TEST_TMPDIR"
	unset NO_COLOR
}

# How many elements of a class the picture has behind the legend.
count() {
	sed '1,/<rect class=.box/d' "$2" | grep -o "class='$1'" | wc -l
}

valid() {
	run xmllint --noout "$1"
	assert_success
	assert_output ""
}

@test "a trace becomes a picture, from a file and from stdin, the same bytes" {
	spacetime "$trace" >a.svg
	spacetime <"$trace" >b.svg
	spacetime - <"$trace" >c.svg
	valid a.svg
	cmp a.svg b.svg
	cmp a.svg c.svg
	run grep -c -e '<script' -e '@font-face' -e 'href' a.svg
	assert_output 0
}

@test "what happened is in it: who led, what was lost, doubled and changed, the crash, the partition, what was asked" {
	spacetime "$trace" >a.svg
	for text in 'term 1' 'term 3' 'partition n1 | n2,n3' crash restart 'cas x 4→4 → ok' 'read z → error 11' 'append_entries t1 +1' c1; do
		grep -q ">$text</text>" a.svg || fail "no '$text'"
	done
	for class in cut0 cut1 death birth cross lead head open; do
		[ "$(count "$class" a.svg)" -gt 0 ] || fail "no $class"
	done
	grep -q 'seed 1 · 0 to 1300.138 ms of virtual time · 110 messages, 87 delivered, 26 lost, 7 duplicated, 7 corrupted' a.svg
	grep -q '>netfault -n 3 --loss 0.04 --nemesis partition,crash -- raft-node</text>' a.svg
	grep -q '<title>n1 → n2 #1: sent ' a.svg
	grep -q '; lost .* ms: partition' a.svg
}

@test "every way to draw it is valid XML" {
	for options in --across --linear '--across --linear' '--from 300ms --to 900ms' '--no-clients' '--nodes n3,n1' '--nodes n*,c1' \
		'--types request_vote*' '--max-events 1' '--from 5s' '--to 0s'; do
		echo "$options"
		spacetime $options "$trace" >a.svg 2>/dev/null
		valid a.svg
	done
}

@test "--nodes is who is shown, and in which order" {
	spacetime --nodes 'n3,n1' "$trace" >a.svg
	run grep -o "class='name'.*>\(n[0-9]\|c1\)</text>" a.svg
	x3=$(grep -o "class='name'[^>]*>n3" a.svg | sed 's/.*translate(\([0-9]*\).*/\1/' | head -1)
	x1=$(grep -o "class='name'[^>]*>n1" a.svg | sed 's/.*translate(\([0-9]*\).*/\1/' | head -1)
	[ "$x3" -lt "$x1" ]
	refute grep -q "class='name'[^>]*>\(n2\|c1\)<" a.svg
	run grep -c '<title>n2' a.svg
	assert_output 0
	run --separate-stderr spacetime --nodes n1,n7 "$trace"
	assert_failure 2
	assert_output ""
	assert_equal "$stderr" "spacetime: --nodes 'n7': no such process in '$trace'
Try 'spacetime --help'."
}

@test "--types chooses messages by name, glob and exception" {
	spacetime --types 'request_vote' "$trace" >a.svg
	run bash -c "grep -o '>[a-z_]*\( t[^<]*\)\?</text>' a.svg | grep -e append -e vote_ok -e read"
	assert_failure 1
	grep -q '>request_vote t1</text>' a.svg
	grep -q 'messages that the options exclude' a.svg
	grep -q '>term 1</text>' a.svg          # who leads is known all the same
	run bash -c "spacetime --text --types '!heartbeats,!request*' '$trace' | grep -c -e 'entries=0' -e request_vote"
	assert_output 0
	run bash -c "spacetime --text --types 'heartbeats' '$trace' | grep -e '>--' | grep -v -e 'entries=0' -e append_entries_ok"
	assert_failure 1
}

@test "heartbeats in a quiet time are counted, not drawn; --linear draws them" {
	spacetime "$trace" >a.svg
	grep -q '>[0-9]* heartbeats</text>' a.svg
	grep -q 'Not drawn: 22 heartbeats in compressed time' a.svg
	spacetime --linear "$trace" >b.svg
	run grep -c '[0-9] heartbeats\?</text>\|time is compressed' b.svg
	assert_output 0
	grep -q "class='m hb'" b.svg
}

@test "--max-events draws the first, and says on stderr and in the picture that there is more" {
	run --separate-stderr bash -c "spacetime --max-events 20 '$trace' >a.svg"
	assert_success
	assert_equal "$stderr" "spacetime: '$trace': only the first 20 events are drawn; 93 are left out (see --from, --to, --types and --max-events)"
	grep -q 'Truncated: only the first 20 events are drawn; 93 are left out' a.svg
	valid a.svg
}

@test "--from and --to are a window: what is in force before it is shown" {
	spacetime --from 400ms --to 460ms "$trace" >a.svg
	grep -q '>partition n1 | n2,n3</text>' a.svg
	grep -q '>term 1</text>' a.svg
	refute grep -q '>term 3</text>' a.svg
	grep -q '400 to 460 ms' a.svg
	run --separate-stderr spacetime --from 2s --to 1s "$trace"
	assert_failure 2
}

# N requests of a client that wait at once, and a node at the far side that is isolated meanwhile.
waiting() {
	echo '{"trace":1,"version":"0.1.0","seed":7,"lockstep":true,"command":["node"],"nodes":["n1","n2","n3","n4"]}'
	echo '{"at":0,"event":"fault","fault":{"type":"isolate","id":1,"node":["n4"]}}'
	for ((i = 1; i <= $1; i++)); do
		m='{"src":"c1","dest":"n1","body":{"type":"write","msg_id":'$i',"key":"a long key '$i'","value":'$i'}}'
		echo '{"at":'$i'000000,"event":"send","src":"c1","dest":"n1","seq":'$i',"message":'"$m"'}'
	done
	for ((i = 1; i <= $1; i++)); do
		m='{"src":"n1","dest":"c1","body":{"type":"write_ok","in_reply_to":'$i'}}'
		echo '{"at":'$((100 + i))'000000,"event":"send","src":"n1","dest":"c1","seq":'$i',"message":'"$m"'}'
		echo '{"at":'$((100 + i))'000000,"event":"deliver","src":"n1","dest":"c1","seq":'$i'}'
	done
	echo '{"at":200000000,"event":"end"}'
}

@test "requests that wait at once have brackets beside each other, up to 12, and further ones are counted" {
	waiting 12 | spacetime >a.svg
	assert_equal "$(count operation a.svg)" 12
	run grep -c 'brackets of concurrent' a.svg
	assert_output 0
	waiting 15 | spacetime >a.svg
	assert_equal "$(count operation a.svg)" 12
	grep -q '>Not drawn: .*3 brackets of concurrent requests' a.svg
}

# assert_on_sheet CLASS FILE: there are labels of the class, and the edge of the picture cuts none.  A character has about 0.55 em.
assert_on_sheet() {
	run jq -Rnr --arg class "$1" '[inputs] | join("\n") as $svg |
		($svg | capture("viewBox=.0 0 (?<w>[0-9.]+) (?<h>[0-9.]+)") | map_values(tonumber)) as $size |
		$svg | scan("class=.\($class). font-size=.([0-9]+). [^>]*translate\\(([0-9.-]+) ([0-9.-]+)\\)[^>]*>([^<]*)<") |
		.[3] as $text | (.[:3] | map(tonumber)) as [$em, $x, $y] | ($text | length * 0.55 * $em / 2 - 6) as $half |
		if $x < $half or $x > $size.w - $half or $y < $em / 2 or $y > $size.h - $em / 2 then "cut: \($text)" else "whole" end' "$2"
	assert_success
	assert_equal "$(sort -u <<<"$output")" whole
}

@test "the labels of messages that are lost in the last instant are on the sheet" {
	{
		echo '{"trace":1,"version":"0.1.0","seed":7,"lockstep":true,"command":["node"],"nodes":["n1","n2"]}'
		for i in 1 2 3 4; do
			echo '{"at":1000000,"event":"send","src":"n1","dest":"n2","seq":'$i',"message":{"src":"n1","dest":"n2","body":{"type":"write"}}}'
			echo '{"at":1000000,"event":"drop","src":"n1","dest":"n2","seq":'$i',"why":"loss"}'
		done
		echo '{"at":1000000,"event":"end"}'
	} | spacetime >a.svg
	assert_on_sheet 't k[0-9]' a.svg
}

@test "labels of brackets and faults are all on the sheet, and a fault's is at those it is about" {
	waiting 12 >run.trace
	for options in '' --across; do
		spacetime $options run.trace >a.svg
		assert_on_sheet asked a.svg
		assert_on_sheet fault a.svg
	done
	# The fourth of five lines, in the band that begins half way from the third.
	spacetime run.trace >a.svg
	band=$(sed -n "s/.*class='alone' x='\([0-9]*\).*/\1/p" a.svg | tail -n 1)
	label=$(sed -n "s/.*translate(\([0-9]*\).*>isolated n4<.*/\1/p" a.svg)
	[ "$label" -gt "$band" ] || fail "label at $label, band from $band"
}

@test "--title is the first line, whatever it holds" {
	spacetime --title $'<&"\x01\xff>' "$trace" >a.svg
	valid a.svg
	grep -q '<title>&lt;&amp;"��&gt;</title>' a.svg
}

@test "--text is a line an event in fixed columns, without colour in a pipe" {
	run spacetime --text "$trace"
	assert_success
	assert_line --index 0 '       0.000  n1       +++           starts'
	assert_line '     300.000  net      *** fault     partition n1 | n2,n3'
	assert_line '     650.000  net      *** ends      heal #1'
	assert_line '     800.000  n3       xxx           is ended by signal 9'
	assert_line --partial 'n1       >-- n2        request_vote          term=1 last=0/1'
	assert_line --partial 'n1       >== n2        '
	assert_line --partial '==> '
	assert_line --partial '~~> '
	assert_line --partial '--x '
	refute_output --partial $'\e'
	run bash -c "spacetime --text '$trace' | LC_ALL=C.UTF-8 grep -c -E '.{101}'"
	assert_output 0
	run bash -c "spacetime --text --columns 60 '$trace' | LC_ALL=C.UTF-8 grep -c -E '.{61}'"
	assert_output 0
}

@test "--text --no-clients and --nodes leave out lines" {
	run bash -c "spacetime --text --no-clients '$trace' | grep c1"
	assert_failure 1
	run bash -c "spacetime --text --nodes 'c*,n1' '$trace' | cut -c15-32 | grep -v -e fault -e ends | sort -u"
	assert_output 'c1       --> n1   
c1       >-- n1   
n1       +++      
n1       --> c1   
n1       >-- c1   '
}

@test "--text has colour on a terminal, and none with NO_COLOR" {
	run "$BATS_TEST_DIRNAME/../tools/terminal" "spacetime --text --to 200ms '$trace'"
	assert_output --partial $'\e[32m'
	NO_COLOR=1 run "$BATS_TEST_DIRNAME/../tools/terminal" "spacetime --text --to 200ms '$trace'"
	refute_output --partial $'\e'
}

@test "--text prints a line as soon as it came, and ends with its reader" {
	mkfifo in out
	timeout 300 spacetime --text <in >out &
	exec 7>in 8<out
	head -2 "$trace" >&7
	read -r -t 50 line <&8
	assert_equal "$line" "0.000  n1       +++           starts"
	exec 7>&- 8<&-
	wait
	timeout 300 spacetime --text in >out &   # a pipe by its name, which is opened after its output
	exec 8<out 7>in
	head -2 "$trace" >&7
	read -r -t 50 line <&8
	assert_equal "$line" "0.000  n1       +++           starts"
	exec 7>&- 8<&-
	wait
	run bash -c "(cat '$trace'; yes '{\"at\":1,\"event\":\"start\",\"node\":\"n1\"}') | timeout 50 spacetime --text | head -1"
	assert_success
	assert_line --index 0 '       0.000  n1       +++           starts'
}

@test "a trace that ends in the midst is drawn as far as it goes, with a note" {
	head -c 20000 "$trace" >torn.trace
	whole=$(wc -l <torn.trace)
	run --separate-stderr bash -c "spacetime torn.trace >a.svg"
	assert_success
	assert_equal "$stderr" "spacetime: 'torn.trace', line $((whole + 1)): the last line is incomplete"
	grep -q "Line $((whole + 1)) of the trace is incomplete" a.svg
	valid a.svg
	head -n 50 "$trace" >short.trace
	spacetime short.trace >b.svg
	grep -q 'The trace is unfinished: the run was killed or continues' b.svg
	valid b.svg
}

@test "what ends in the midst of its first line is no trace: exit 3" {
	head -n 1 "$trace" | head -c 40 >torn.trace
	for bad in torn.trace <(printf garbage); do
		run --separate-stderr spacetime "$bad"
		assert_failure 3
		assert_output ""
		assert_regex "$stderr" "^spacetime: '.*', line 1: "
	done
}

@test "a bad trace is exit 3 and the line" {
	for bad in '' 'no JSON' '{"at":1}' '{"trace":99,"seed":1}'; do
		run --separate-stderr spacetime <<<"$bad"
		assert_failure 3
		assert_output ""
		assert_regex "$stderr" "^spacetime: 'stdin', line [0-9]+: "
	done
	{ head -n 20 "$trace"; echo '{"at":"never","event":"end"}'; tail -n +21 "$trace"; } >bad.trace
	for option in '' --text; do
		run --separate-stderr spacetime $option bad.trace
		assert_failure 3
		assert_regex "$stderr" "^spacetime: 'bad.trace', line 21: "
	done
}

@test "wrong options are exit 2" {
	for wrong in '--nodes ,n1' '--types a,,b' '--from 3' '--max-events 0' '--columns 59' '--columns 80' '--text --across' '--text --title x' \
		'a b'; do
		run --separate-stderr spacetime $wrong
		assert_failure 2
		assert_output ""
		assert_regex "$stderr" "Try 'spacetime --help'.\$"
	done
}

@test "what cannot be read or written is exit 4" {
	run --separate-stderr spacetime nowhere.trace
	assert_failure 4
	assert_equal "$stderr" "spacetime: cannot open 'nowhere.trace': No such file or directory"
	run --separate-stderr spacetime .
	assert_failure 4
	for option in '' --text; do
		run --separate-stderr bash -c "spacetime $option '$trace' >/dev/full"
		assert_failure 4
		assert_equal "$stderr" "spacetime: cannot write 'stdout': No space left on device"
	done
}

@test "names and messages of any bytes are drawn as text" {
	cat >odd.trace <<'.'
{"trace":1,"version":"0","seed":1,"lockstep":true,"nodes":["<n&1>","n\u00002","日本語","a-name-that-is-much-longer-than-any-column-of-the-picture-or-text"]}
{"at":1000,"event":"send","src":"<n&1>","dest":"日本語","seq":1,"message":{"src":"<n&1>","dest":"日本語","body":{"type":"]]><b>\u202e","x":"\u0000\u001b[31m"}}}
{"at":1000,"event":"corrupt","src":"<n&1>","dest":"日本語","seq":1,"text":"\u001b]0;x\u0007<!--"}
{"at":2000,"event":"deliver","src":"<n&1>","dest":"日本語","seq":1}
{"at":2000,"event":"send","src":"a-name-that-is-much-longer-than-any-column-of-the-picture-or-text","dest":"<n&1>","seq":1,"text":"\u001b[2J"}
{"at":3000,"event":"drop","src":"a-name-that-is-much-longer-than-any-column-of-the-picture-or-text","dest":"<n&1>","seq":1,"why":"\u001b<"}
{"at":3000,"event":"fault","fault":{"type":"\u001b[31m"}}
{"at":3000,"event":"end"}
.
	# A name has 64 bytes at the most.
	sed -i 's/a-name-that-is-much-longer-than-any-column-of-the-picture-or-text/a-name-that-is-longer-than-any-column-of-a-picture-or-a-text/' odd.trace
	spacetime odd.trace >a.svg
	valid a.svg
	spacetime --text odd.trace >text
	run grep -c $'[\001-\010\013-\037]' text
	assert_output 0
	run grep -c $'[\001-\010\013-\037]' a.svg
	assert_output 0
}

# busy NODES CLIENTS: prints a trace of 6 s.  In each millisecond i, client i % CLIENTS writes the value i with the
# msg_id i, and its node forwards the value to the next node.  n0 is isolated from 0.5 s on, a partition lasts from 2 to
# 3 s, n1 is down from 3.5 to 4 s, and n2 exits at 5.9 s.  The write at 5.7 s gets no reply.
busy() {
	awk -v nodes="$1" -v clients="$2" '
		function event(at, text) { printf "{\"at\":%.0f,\"event\":%s}\n", at * 1e6, text }
		function message(at, from, to, body,    link) {
			link = "\"src\":\"" from "\",\"dest\":\"" to "\""
			event(at, "\"send\"," link ",\"seq\":" ++seq ",\"message\":{" link ",\"body\":{" body "}}")
			event(at, "\"deliver\"," link ",\"seq\":" seq)
		}
		BEGIN {
			for (i = 0; i < nodes; i++)
				names = names (i ? "," : "") "\"n" i "\""
			print "{\"trace\":1,\"seed\":1,\"lockstep\":true,\"command\":[\"node\"],\"nodes\":[" names "]}"
			also[500] = "\"fault\",\"fault\":{\"type\":\"isolate\",\"id\":1,\"node\":\"n0\"}"
			also[2000] = "\"fault\",\"fault\":{\"type\":\"partition\",\"id\":2,\"groups\":[[\"n1\"],[\"n2\"]]}"
			also[3000] = "\"fault\",\"fault\":{\"type\":\"heal\",\"id\":2}"
			also[3500] = "\"death\",\"node\":\"n1\",\"signal\":9,\"asked\":true"
			also[4000] = "\"start\",\"node\":\"n1\""
			also[5900] = "\"death\",\"node\":\"n2\",\"status\":3"
			for (i = 0; i < 6000; i++) {
				if (i in also)
					event(i, also[i])
				c = "c" i % clients
				n = "n" i % nodes
				message(i, c, n, "\"type\":\"write\",\"msg_id\":" i ",\"key\":\"x\",\"value\":" i)
				message(i + 0.25, n, "n" (i + 1) % nodes, "\"type\":\"forward\"")
				if (i != 5700)
					message(i + 0.5, n, c, "\"type\":\"write_ok\",\"in_reply_to\":" i)
			}
			event(6000, "\"end\"")
		}'
}

height() {
	xmllint --xpath 'ceiling(/*/@height)' "$1"
}

# texts CLASS FILE: prints the texts of a class, one per line.
texts() {
	sed -n "s/^<text class='$1'[^>]*>\(.*\)<\/text>/\1/p" "$2"
}

@test "--spotlight shows operations 5 s apart, and the faults between them, within --pixels" {
	for size in '3 6' '25 100' '70 100'; do
		busy $size >trace
		spacetime --pixels 2400 --spotlight 'c0@599.5ms=the write' --spotlight 'c1@5401ms=<stale> & late' trace >a.svg
		valid a.svg
		assert [ "$(height a.svg)" -le 2400 ]
		assert_equal "$(texts callout a.svg)" $'1. the write: write x 600 → ok\n2. &lt;stale&gt; &amp; late: write x 5401 → ok'
		assert_equal "$(count 'k k8 lit' a.svg)" 4
		assert_equal "$(texts fault a.svg)" $'isolated n0\npartition n1 | n2'
		assert_equal "$(texts dead a.svg) $(texts born a.svg)" 'crash restart'
		grep -q '>1. the write: write x 600 → ok (c0 at 600 ms)<' a.svg
		grep -Eq '^<desc>seed 1 · 5[89][0-9.]+ to 540[0-9.]+ ms of virtual time' a.svg
		grep -Eq '>1[0-4][0-9]{3} messages left out here<' a.svg
	done
}

@test "--spotlight draws or counts each message between the times in the caption" {
	busy 3 6 | spacetime --max-events 40 --spotlight c0@600ms --spotlight c0@900ms --spotlight c0@906ms >a.svg
	read -r from to < <(sed -n 's/^<desc>.* \([0-9.]*\) to \([0-9.]*\) ms of.*/\1 \2/p' a.svg)
	sent=$(busy 3 6 | spacetime --text --from "${from}ms" --to "${to}ms" | grep -c -e '>--')
	counted=$(texts skip a.svg | awk '/left out/ { n += $1 } END { print n }')
	assert_equal "$((counted + $(grep -c ': sent ' a.svg)))" "$sent"
	assert_equal "$(texts asked a.svg | grep -c '?')" 0     # each reply closes its bracket, drawn or not
}

@test "--spotlight gives no line to clients that are idle around it" {
	busy 3 100 | spacetime --max-events 8 --spotlight c50@3s >a.svg
	assert_equal "$(texts name a.svg | paste -sd ' ')" 'n0 n1 n2 c50 c48 c49 c51'
	refute grep -q -e 'left out' -e 'crash' a.svg
}

@test "--spotlight marks a request without a reply, and a node at its death" {
	busy 3 6 | spacetime --spotlight 'n2@5.9s=assertion failed' --spotlight c0@5.7s --spotlight n0@0s >a.svg
	assert_equal "$(texts callout a.svg)" $'1. assertion failed\n2. write x 5700 → no reply\n3. n0'
	assert_equal "$(texts dead a.svg)" $'crash\nexit 3'
}

@test "--spotlight takes a name with @, and a label with @ and =" {
	busy 3 6 | sed 's/"n2"/"n@2"/g' | spacetime --spotlight 'n@2@1s=a@b=c' >a.svg
	assert_equal "$(texts callout a.svg)" '1. a@b=c'
}

@test "a message whose msg_id is null has its type as its label" {
	sed 's/"type":"request_vote",/&"msg_id":null,/' "$trace" >null.trace
	refute cmp -s null.trace "$trace"
	assert_equal "$(spacetime --text null.trace | grep -c 'request_vote ')" "$(spacetime --text "$trace" | grep -c 'request_vote ')"
}

@test "--spotlight shows its messages even if --types excludes them" {
	busy 3 6 | spacetime --types forward --spotlight c0@600ms >a.svg
	assert_equal "$(grep -c '<title>c' a.svg) $(count 'k k8 lit' a.svg)" '1 2'
}

@test "sixteen spotlights, far apart or at one point, all have a label within the least height" {
	busy 3 6 >trace
	for step in 0 350; do
		spots=()
		for i in {1..16}; do spots+=(--spotlight "c0@$((i * step))ms=number $i"); done
		spacetime --pixels 800 "${spots[@]}" trace >a.svg
		assert [ "$(height a.svg)" -le 800 ]
		assert_equal "$(texts callout a.svg | wc -l)" 16
	done
	run -2 spacetime "${spots[@]}" --spotlight c0@0s trace
	assert_line 'spacetime: --spotlight can be given at most 16 times'
}

@test "a spotlight that matches nothing is exit 2 and draws nothing" {
	for wrong in c9@0s c1@2s n1@2s net@0s 'c1@0s --no-clients' 'n1@0s --nodes n2'; do
		run -2 --separate-stderr spacetime --spotlight $wrong "$trace"
		assert_output ''
		assert_regex "$stderr" "^spacetime: --spotlight '${wrong%@*}': .* shows no such node"
	done
	for wrong in c1 c1@ @1s c1@1 c1=a@ 'c1@0s --from 1s' 'c1@0s --to 1s' 'c1@0s --linear' 'c1@0s --text'; do
		run -2 --separate-stderr spacetime --spotlight $wrong "$trace"
		assert_output ''
	done
	run -2 spacetime --pixels 799 "$trace"
	run -2 spacetime --pixels 800 --across "$trace"
}

@test "--pixels bounds the height with every note, sign and number of events" {
	busy 25 100 >trace
	for options in '' --linear '--max-events 500' '--from 3s'; do
		spacetime --pixels 2400 $options trace >a.svg 2>/dev/null
		assert [ "$(height a.svg)" -le 2400 ]
		head -n -3 "$trace" | spacetime --pixels 800 --types '!read' $options >a.svg 2>/dev/null
		assert [ "$(height a.svg)" -le 800 ]
	done
}

@test "faults before --from do not count toward --max-events" {
	busy 3 6 | spacetime --from 2500ms --max-events 2 >a.svg 2>/dev/null
	assert_equal "$(grep -c ': sent ' a.svg)" 2
}

@test "a message without delay at the first instant is a whole arrow" {
	busy 3 6 | spacetime --from 6ms --to 6.1ms --nodes n0,c0 >a.svg
	read -r from to < <(sed -n "s/.*class='hit' d='M\([0-9]*\) [0-9.]*L\([0-9]*\) .*/\1 \2/p" a.svg)
	assert [ "$((from - to))" -gt 150 ]
}

@test "every style rule and id is limited to the diagram, so a page can include it" {
	spacetime "$trace" >a.svg
	assert_equal "$(xmllint --xpath 'string(/*/@class)' a.svg)" spacetime
	xmllint --xpath 'string(//*[local-name() = "style"])' a.svg | sed '/^@media/d; s/{[^}]*}/,/g' | tr , '\n' >selectors
	assert [ "$(grep -c '^\.spacetime [^ ]' selectors)" -gt 50 ]
	run -1 grep -v -e '^\.spacetime [^ ]' -e '^}\?$' selectors
	assert_equal "$(grep -o "id='[^']*" a.svg | sed "s/id='//" | sort)" "$(grep -o '(#spacetime-[^)]*' a.svg | cut -c3- | sort)"
}

@test "a heal with an id ends a pause or a skew, and a heal without an id does not" {
	cat >trace <<'.'
{"trace":1,"seed":1,"nodes":["n1","n2"]}
{"at":1000000,"event":"fault","fault":{"type":"pause","id":1,"node":"n1"}}
{"at":1000000,"event":"fault","fault":{"type":"skew","id":2,"node":"n2","offset":"5s"}}
{"at":2000000,"event":"fault","fault":{"type":"heal"}}
{"at":4000000,"event":"fault","fault":{"type":"heal","id":1}}
{"at":6000000,"event":"fault","fault":{"type":"heal","id":2}}
{"at":9000000,"event":"end"}
.
	assert_equal "$(spacetime --from 3ms trace | texts fault -)" $'paused\nskew +5000 ms'
	assert_equal "$(spacetime --from 5ms trace | texts fault -)" 'skew +5000 ms'
	assert_equal "$(spacetime --from 7ms trace | texts fault -)" ''
}

@test "a link fault shades a client only if it names the clients" {
	for case in '* 4' 'client 2'; do
		waiting 1 | sed "\$i{\"at\":150000000,\"event\":\"fault\",\"fault\":{\"type\":\"link\",\"id\":2,\"link\":\"n1>${case% *}\",\"loss\":0.5}}" |
			spacetime >a.svg
		assert_equal "$(count links a.svg)" "${case#* }"
	done
}
