#!/usr/bin/env bats
# kvload --exec: ordered streams and operator actions.
# bats file_tags=tool:kvload,tier:rest,sanitized-long
# inputs: kvload lincheck netfault simtime spacetime

# shellcheck disable=SC2016 # adapters expand their own variables
load ../lib/setup
load adapter

# log_adapter [LINE...]: a stream is a file of values, and line N has position 10 N.  The lines run before each operation.
log_adapter() {
	cat >store <<-'.'
		publish() {
			echo "$2" >>"log$1"
			at=10
			while read -r value && [ "$value" != "$2" ]; do at=$((at + 10)); done <"log$1"
			echo ok $at
		}
		poll() {
			: >>"log$1"
			at=0 pairs=
			while read -r value; do
				at=$((at + 10))
				[ $at -lt "$2" ] || [ $at -gt $(($2 + 50)) ] || [ $at = "$hidden" ] || pairs="$pairs $at $value"
			done <"log$1"
			echo ok $pairs
		}
		admin() { echo ok "$1" is done; }
	.
	adapter 'while read -r f key argument; do' "$@" '$f $key $argument' 'done'
	rm -f log?
}

stream_load() {
	virtual --stay --clients 3 --keys 1 --ops 40 "$@"
}

@test "a correct stream passes, and every client reads it again from position 0" {
	log_adapter
	run -0 stream_load --keys 2 --mix publish=4,poll=4,admin:compact
	assert_output ""
	lincheck --model stream history
	assert_equal "$(jq -s 'map(select(.type == "invoke"))[40:] | map(select(.value == 0)) | length' history)" 6
	assert_equal "$(jq -c '[.publish.ops, .poll.ops, .admin.ops] | [min > 0, add]' results)" '[true,40]'
}

@test "a replica that lacks one event, or the end, fails the check" {
	log_adapter '[ $FAULTLINE_CLIENT != 2 ] || hidden=20'
	stream_load --mix publish
	run -1 lincheck --model stream history
	assert_line --index 0 --partial 'poll skip'
	log_adapter '[ $FAULTLINE_CLIENT != 2 ] || hidden=400'
	stream_load --mix publish
	run -1 lincheck --model stream history
	assert_line --index 0 --partial 'stalled reader'
}

@test "an event that no client gets is a lost write" {
	log_adapter 'hidden=10'
	run -0 stream_load --mix publish --ops 1
	assert_output "kvload: './op': no poll returned an event, so the run proves little"
	run -1 lincheck --model stream history
	assert_line --index 0 --partial 'lost write'
}

@test "a replica that lags for 8 s passes, and one that is down gets a warning" {
	log_adapter 'case $f$FAULTLINE_CLIENT in poll1) echo fail; continue ;; poll2) hidden=$((400 * ((polls += 1) < 48))) ;; esac'
	run -0 stream_load --mix publish
	assert_output "kvload: './op': client 1 completed 0 of 1 final reads, so its server is not fully checked; --recovery waits longer"
	lincheck --model stream history
}

@test "a reader continues after a compaction, with or without the oldest position" {
	for reply in compacted 'compacted 300' 'ok compacted'; do
		log_adapter "if [ \$f = poll ] && [ \$argument -lt 300 ]; then echo $reply; continue; fi"
		run -0 stream_load --mix publish
		assert_output ""
		lincheck --model stream history
		assert_equal "$(grep -c '\[300,30\]' history)" 3
		assert_equal "$(grep -c -m 1 '"oldest":300,' history)" "$(grep -c 300 <<<"$reply")"
	done
}

@test "an invalid position or poll result ends the run with one line" {
	: >store
	while IFS='|' read -r mix reply message; do
		adapter "echo '$reply'"
		run -3 virtual --mix "$mix" --keys 1 --ops 1
		assert_output --partial "printed '$reply' for $message"
	done <<-'.'
		publish|ok|publish 0 1: expected the position
		publish|17-0|publish 0 1: expected the position
		publish|9223372036854775807|publish 0 1: expected the position
		poll|1 2 3|poll 0 0: expected compacted, or pairs
		poll|[[5,17,3],[9,18,4]]|poll 0 0: expected compacted, or pairs
		poll|compacted soon|poll 0 0: expected nothing after compacted
	.
}

@test "admin actions fit every mix, and do not count as writes" {
	: >store
	adapter '[ $1 = admin ] || echo fail'
	for kind in write:register append:register add:set enqueue:queue lock:lock publish:stream; do
		run -1 virtual --mix "${kind%:*},admin:a,admin b,admin:c=0" --ops 12
		assert_output --partial 'proves nothing'
		assert_equal "$(jq -sc 'map(select(.f == "admin").value) | unique' history)" '["a","b"]'
		lincheck --model "${kind#*:}" history
	done
	run -0 virtual --mix admin:a --ops 1
	assert_equal "$(wc -l <history)" 2
}

@test "a wrong mix of streams or actions is a usage error" {
	for mix in admin admin=1 admin:a/b publish,read "$(seq -s , -f admin:%g 17)"; do
		run -2 kvload --exec true --mix "$mix"
	done
	run -2 kvload --exec true --mix publish --values 2
	run -2 kvload -s - --mix admin:a
}

# bats test_tags=long
@test "netfault shrinks, reports, repeats and replays a failure of a stream" {
	log_adapter 'hidden=30'
	sed -i -e '/^\. \.\/store/{r store' -e 'd}' op
	local options=(--hosts -n 1 --until 60s --judge 'lincheck --model stream history'
		--client 'c1=kvload --exec ./op --stay --keys 1 --mix publish=4,poll=4,admin:compact --time 3s --history history')
	run -1 netfault "${options[@]}" --nemesis crash --every 1s --calm 2s --seeds 1 --jobs 1 --twice --shrink 5m -- sleep 999
	assert_line --regexp '^seed 1 fails: .*lost write'
	assert_line --regexp 'involved .* publish key 0 value 3 -> ok 30'
	assert_line --partial shrunk
	grep -q 'Not ordered' seed-1/why.svg
	run -1 netfault "${options[@]}" --replay seed-1/trace -- sleep 999
	assert_output --partial 'lost write'
}

@test "a replica that lags for 40 s passes with --recovery" {
	log_adapter '[ $f$FAULTLINE_CLIENT != poll2 ] || hidden=$((20 * ((polls += 1) < 200)))'
	run -0 stream_load --mix publish --ops 2 --recovery 1m
	assert_output ""
	lincheck --model stream history
}

@test "a replica that reports everything as compacted gets a warning" {
	for reply in compacted 'compacted 9999'; do
		log_adapter "if [ \$f\$FAULTLINE_CLIENT = poll1 ]; then echo $reply; continue; fi"
		run -0 stream_load --mix publish --ops 5
		assert_output --regexp "^kvload: './op': client 1 never received the newest event: [a-z, ]*$"
	done
}

@test "the final polls continue beyond the last acknowledged position" {
	# The first poll returns the five published values.  The sixth line is a copy.
	log_adapter '[ $f != poll ] || [ "$(wc -l <log0)" != 5 ] || echo 5 >>log0'
	stream_load --mix publish --ops 5
	run -1 lincheck --model stream history
	assert_line --index 0 --partial 'duplicate message'
}

@test "the final polls end although a server invents events forever" {
	log_adapter 'if [ $f = poll ]; then echo ok $argument 1 $((argument + 1)) 1; continue; fi'
	stream_load --mix publish --ops 1
	run -1 lincheck --model stream history
}

@test "a failed poll beyond the known end causes no warning" {
	log_adapter 'if [ $f = poll ] && [ $argument -gt 20 ]; then echo fail; continue; fi'
	run -0 stream_load --mix publish --ops 2
	assert_output ""
}

@test "a client that has finished polls again for an event that a slower client finds" {
	for expected in 0:0 20:1; do
		log_adapter 'case $f$argument in publish2) echo 2 >>log0; echo unknown; continue ;; esac' \
			'case $f$FAULTLINE_CLIENT in poll2) sleep 1; : >found ;; poll*) hidden=20; [ ! -e found ] || hidden=$LACKS ;; esac'
		rm -f found
		LACKS=${expected%:*} run -0 stream_load --mix publish --ops 2
		assert_output ""
		run "-${expected#*:}" lincheck --model stream history
	done
	assert_line --index 0 --partial 'stalled reader'
}

@test "a stalled replica fails the check although one round of its polls takes a minute" {
	log_adapter 'if [ $f$FAULTLINE_CLIENT = poll1 ]; then sleep 2; echo ok; continue; fi'
	stream_load --mix publish --keys 30 --ops 90
	run -1 lincheck --model stream history
	assert_line --index 0 --partial 'stalled reader'
}

@test "a run that only polls must reach the events of a run that shares its history" {
	local common='--exec ./op --stay --keys 2 --tags 2 --seed 1 --history history -o /dev/null'
	for expected in 'ok $(poll $key $argument | cut -c 3-):0' 'ok:1'; do
		log_adapter "if [ \$f\$FAULTLINE_CLIENT = poll1 ]; then echo ${expected%:*}; continue; fi"
		rm -f log*
		ASAN_OPTIONS=${ASAN_OPTIONS:-}:detect_leaks=0 timeout 300 simtime --seed 1 -- \
			sh -c "kvload $common --mix publish --time 2s & sleep 1; kvload $common --mix poll --time 2s; wait"
		run "-${expected#*:}" lincheck --model stream history
	done
	assert_line --index 0 --partial 'stalled reader'
}
