#!/usr/bin/env bats
# The file of --metrics: its mode, its HELP texts, and its values while the node is idle, leaderless, slow or deposed.
# bats file_tags=tool:raft-node,tool:paxos-node,tier:quick,each-protocol,sanitized-long
# inputs: $NODE kv netfault tests/fixtures/kill/fault.c tests/tools/exposition

# shellcheck disable=SC2030,SC2031,SC2034,SC2154     # node.bash and bats set them

load node.bash
load metrics.bash

setup() {
	node_setup
}

teardown() {
	node_teardown
}

often=(--metrics n1.prom --metrics-every 20ms)

# Waits until the file has been written entirely after this call.
rewritten() {
	eventually metric_is n1 metrics_timestamp_seconds "> $EPOCHREALTIME"
}

# assert_covers_status: each number and list of the status is a metric, so none lacks a HELP text.
assert_covers_status() {
	local name
	ask '{"type":"status"}'
	rewritten
	run -0 "$top/tests/tools/exposition" n1.prom
	for name in $(jq -r '(to_entries[] | select(.value | type | test("number|array")).key),
			(.counters | keys[] + "_total") | sub("_us(?<t>_total|)$"; "_seconds\(.t)")' <<<"$answer"); do
		grep -qE "^# HELP faultline_$name [A-Z1][^ ]* .+\.$" n1.prom || fail "no HELP for $name"
	done
	run ! grep -i '^# HELP.*\bsee\b' n1.prom
}

@test "every numeric field of the status is a metric with a HELP text, also after a restore and with --machine" {
	requests 1 1 '{"type":"backup"}' | "$NODE" "${alone[@]}" | jq -j .body.data >backup
	start_node "${alone[@]}" "${often[@]}" --data d --restore backup
	ask '{"type":"write","key":"x","value":1}'
	assert_covers_status
	metric_is n1 cluster '> 0'
	end_node
	start_node "${alone[@]}" "${often[@]}" --volatile --machine 'jq -c --unbuffered .command'
	ask '{"type":"apply","command":1}'
	assert_covers_status
	metric_is n1 machine_commands '== 1'
}

@test "the file has mode 0644 under any umask, and a symbolic link at the temporary name is not followed" {
	echo secret >private
	for mask in 077 000; do
		ln -s private n1.prom.faultline.new
		(umask $mask && "$NODE" "${alone[@]}" --volatile --metrics n1.prom </dev/null)
		assert_equal "$(stat -c '%a %F' n1.prom) $(cat private)" '644 regular file secret'
	done
}

@test "the user's FILE.new stays" {
	echo mine >n1.prom.new
	"$NODE" "${alone[@]}" --volatile --metrics n1.prom </dev/null
	assert_equal "$(echo n1.prom*) $(cat n1.prom.new)" 'n1.prom n1.prom.new mine'
}

@test "a symbolic link at FILE stays, and its target gets the metrics unless it is a special file" {
	mkdir collector
	ln -s collector/n1.prom link
	"$NODE" "${alone[@]}" --volatile --metrics link </dev/null
	assert_equal "$(readlink link) $(tail -n 1 collector/n1.prom)" 'collector/n1.prom # EOF'
	mkfifo fifo
	ln -sf fifo link
	run -4 "$NODE" "${alone[@]}" --volatile --metrics link </dev/null
	assert_output --partial "cannot write 'fifo': it is not a regular file"
}

@test "a file that cannot be rewritten is exit 4, and the previous file stays complete" {
	NODE=/usr/bin/env start_node --ignore-signal=XFSZ "$protocol-node" "${alone[@]}" --volatile "${often[@]}"
	ask '{"type":"write","key":"x","value":1}'
	rewritten
	prlimit --pid "$pid" --fsize=2000
	reap "$pid"
	assert_equal "$status $(tail -n 1 err)" "4 $NODE: cannot write 'n1.prom': File too large"
	assert_equal "$(echo n1.prom*)" n1.prom
	run -0 "$top/tests/tools/exposition" n1.prom
	metric_is n1 keys '== 1'
}

@test "an idle node without a leader keeps rewriting the file" {
	start_node --id n1 --nodes n1,n2,n3 --volatile "${often[@]}"
	rewritten
	rewritten
	metric_is n1 leader '== 0'
	metric_is n1 'metrics_timestamp_seconds{cluster_id=""}' "<= $EPOCHSECONDS + 3600"
	metric_is n1 'member_voter{member="n3"}' '== 1'
}

@test "the request histogram counts reads and writes, but not administration, watches or bad lines" {
	start_node "${alone[@]}" "${often[@]}"
	for body in '"write","key":"x","value":1' '"read","key":"x"' '"read","key":"y","stale":true' '"status"' \
		'"snapshot"' '"backup"' '"join","node":"n1"' '"watch","key":"x"' '"unknown"'; do
		ask "{\"type\":$body}"
	done
	tell '{"src":"c1","dest":"n1","body":{"msg_id":99}}'
	hear_answer 99
	ask '{"type":"propose","instance":"x","value":1}'
	rewritten
	metric_is n1 request_duration_seconds_count "== 3 + (\"$protocol\" == \"paxos\")"
	metric_is n1 request_duration_seconds_sum "< $patience"
}

@test "a hung flush is visible while it lasts, and enters both histograms when it ends" {
	find_fault
	ASAN_OPTIONS=${ASAN_OPTIONS:+$ASAN_OPTIONS:}verify_asan_link_order=0 FAULTLINE_FAULT=hang:hung NODE=/usr/bin/env \
		start_node LD_PRELOAD="$fault" "$protocol-node" "${alone[@]}" "${often[@]}" --request-timeout 1m
	ask '{"type":"write","key":"x","value":1}'
	touch hung
	tell '{"src":"c1","dest":"n1","body":{"type":"write","msg_id":99,"key":"x","value":2}}'
	eventually metric_is n1 flush_in_progress_seconds '> 0.3'
	rm hung
	hear_answer 99
	eventually metric_is n1 flush_in_progress_seconds '== 0'
	metric_is n1 flush_duration_seconds_count "== $(metric n1 flushes_total)"
	for name in request flush; do
		metric_is n1 ${name}_duration_seconds_sum '> 0.3'
		metric_is n1 ${name}_duration_seconds_count "> $(metric n1 "${name}_duration_seconds_bucket{le=\"0.25\"}")"
	done
}

@test "FAULTLINE_METRICS_INCLUDE is copied before # EOF, and an unusable file is skipped and logged once" {
	FAULTLINE_METRICS_INCLUDE=extra start_node "${alone[@]}" "${often[@]}"
	rewritten
	printf '# HELP extra Text.\n# TYPE extra gauge\nextra 7' >extra
	rewritten
	assert_equal "$(tail -n 2 n1.prom)" $'extra 7\n# EOF'
	truncate -s 65537 extra
	rewritten
	rewritten
	run -0 "$top/tests/tools/exposition" n1.prom
	assert_equal "$(grep include err)" "$NODE: cannot include 'extra' in the metrics: the file is larger than 64 KiB"
	rm extra
	mkfifo extra
	rewritten
	run -0 "$top/tests/tools/exposition" n1.prom
}

@test "the leader reports the lag and silence of a follower that is cut off, until it has caught up" {
	metrics_cluster
	kv net partition n3 n1,n2
	for i in {1..5}; do kv --to n1 put k "$i"; done
	eventually follower_is n3 lag_entries '>= 5'
	eventually follower_is n3 silence_seconds '> 0.5'
	kv net heal
	eventually follower_is n3 lag_entries '== 0'
	eventually follower_is n3 silence_seconds '< 0.5'
	eventually follower_is n3 index ">= $(kv --to n1 status | jq .commit_index)"
	assert_equal "$(grep -ho 'cluster_id="[0-9]*"' n?.prom | sort -u)" \
		"cluster_id=\"$(kv --to n1 status | jq .cluster_id)\""
}

@test "leader_elections_total counts each new leader once, and not the first" {
	start_node "${alone[@]}" "${often[@]}"
	ask '{"type":"write","key":"x","value":1}'
	rewritten
	metric_is n1 leader_elections_total '== 0'
	end_node
	rm -r n1.*
	metrics_cluster --election-timeout 2s-3s
	kv transfer n2
	eventually metric_is n3 'leader{leader="n2"}' '== 1'
	before=$(metric n3 leader_elections_total)
	kv transfer n1
	eventually metric_is n3 'leader{leader="n1"}' '== 1'
	metric_is n3 leader_elections_total "== $before + 1"
}
