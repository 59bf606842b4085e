#!/usr/bin/env bats
# kv's timeouts and retries, with kv-fake as the server.  Each test is a script in virtual time.
# bats file_tags=tool:kv,tier:rest,unsanitized
# inputs: kv netfault raft-node simtime tests/kv/kv-fake tests/node/node.bash tests/node/timing.bash tests/tools/terminal

# shellcheck disable=SC2154     # set by node.bash
load ../node/timing.bash

# with_fakes <SCRIPT: in the script, `serve NAME STEP...` starts kv-fake at unix:NAME and makes it the default server.
# `record FILE COMMAND...` writes the command's stdout and stderr to the file, followed by `status N`.
with_fakes() {
	{
		cat <<-'END'
			serve() { kv-fake "$@" & eventually test -S "$1"; export FAULTLINE_SERVER=unix:$1; }
			record() { "${@:2}" && echo "status 0" || echo "status $?"; } >"$1" 2>&1
		END
		cat
	} | PATH=$BATS_TEST_DIRNAME:$BATS_TEST_DIRNAME/../tools:$PATH in_virtual_time
}

# assert_recorded FILE STATUS OUTPUT
assert_recorded() {
	assert_equal "$1: $(cat "$1")" "$1: ${3:+$3$'\n'}status $2"
}

@test "put and wait leader report the server's last error when their timeout expires" {
	with_fakes <<-'END'
		for command in 'put k 1' 'wait leader'; do
			serve ${command%% *} '{"type":"error","code":11,"text":"no leader is known"}'
			record ${command%% *}.out kv -t 2s $command
		done
	END
	assert_recorded put.out 4 "kv: no reply from unix:put within 2s: no leader is known"
	assert_recorded wait.out 4 "kv: no reply from unix:wait within 2s: no leader is known"
}

@test "kv retries at a node that is loading until the timeout, and then reports the node's progress" {
	with_fakes <<-'END'
		loading='{"type":"error","code":11,"text":"loading: 40 %"}'
		serve first "$loading" "$loading" '{"type":"change_ok","value":2}'
		record changed kv change i 1 2
		yes "$loading" | head -n 2000 >steps # bash reads a pipe one byte per system call, which is slow under simtime
		mapfile -t steps <steps
		serve s "${steps[@]}"
		for command in 'get k' 'put k 1' 'watch' 'status' 'wait leader' 'wait caught-up' 'join n2' 'change i 1 2'; do
			record "$command.out" kv -t 5s $command
		done
	END
	assert_recorded changed 0 2
	set -- *.out
	assert_equal $# 8
	for file; do
		assert_recorded "$file" 4 "kv: no reply from unix:s within 5s: loading: 40 %"
	done
}

@test "kv tries the first address once, and the next one after error 11" {
	with_fakes <<-'END'
		serve a '{"type":"error","code":11}' '{"type":"error","code":11}' '{"type":"error","code":11}'
		serve b '{"type":"read_ok","value":"b"}'
		record out kv -s unix:a,unix:b get k
	END
	assert_recorded out 0 b
	assert_equal "$(wc -l <a.log)" 1
}

@test "watch and list --keys --json exit 4 if a reply lacks the index or the sizes" {
	with_fakes <<-'END'
		serve s '{"type":"watch_ok"}' '{"type":"list_ok","items":[["k",7]],"more":false}'
		record watch kv watch
		record list kv list --keys --json
	END
	assert_recorded watch 4 "kv: watch: unexpected reply 'watch_ok' from n1"
	assert_recorded list 4 "kv: list: unexpected reply 'list_ok' from n1"
}

@test "status queries all addresses, then the other members by name, and waits a second for each" {
	local leader='{"id":"n10","role":"leader","ballot":[3,"n10"],"leader":"n10","commit_index":9,"last_applied":7,'
	leader+='"voters":["n10","n2"],"learners":["n4"]}'
	leads='{"type":"status_ok",'${leader#\{} with_fakes <<-'END'
		serve a "$leads" drop 'also {"type":"status_ok","id":"n4","in_reply_to":%id,"role":"learner"}'
		serve b '{"type":"status_ok","id":"n2","role":"follower","leader":null}'
		kv -s unix:a,unix:b,unix:c status >lines
		serve d "$leads" drop
		serve e '{"type":"status_ok","id":"n2","role":"follower","leader":null,"commit_index":5,"last_applied":5}'
		record table terminal 'kv -s unix:d,unix:e status'
	END
	assert_equal "$(cat lines)" '{"id":"n2","role":"follower","leader":null}
{"id":"n4","role":"learner"}
'"$leader"
	assert_equal "$(jq -c '[.dest, .body.type]' a.log)" $'["*","status"]\n["n4","status"]'
	sed -i 's/ \+/ /g; s/\r//' table
	assert_recorded table 4 'NODE ROLE BALLOT LEADER COMMITTED APPLIED LAG SNAPSHOT
n2 follower - - 5 5 4 0
n4 no reply within 1s
n10 leader [3,"n10"] n10 9 7 2 0'
}

@test "wait leader polls the status of a node without reads until it names a leader" {
	with_fakes <<-'END'
		serve s '{"type":"error","code":10}' '{"type":"status_ok","leader":null}' '{"type":"status_ok","leader":"n2"}'
		kv wait leader
	END
	assert_equal "$(jq -r .body.type s.log | xargs)" 'read status status'
}

@test "wait caught-up polls until the node has applied what the leader had committed at the start" {
	with_fakes <<-'END'
		status() { printf '{"type":"status_ok","id":"n1","role":"%s","commit_index":%d,"last_applied":%d,"voters":["n1"]}' "$@"; }
		serve s "$(status leader 9 5)" "$(status leader 20 8)" "$(status leader 30 9)"
		kv wait caught-up
		serve led "$(status follower 1 1)" "$(status leader 9 8)" "$(status leader 9 8)" "$(status leader 9 9)"
		kv wait caught-up n1
	END
	assert_equal "$(wc -l <s.log) $(wc -l <led.log)" '3 4'
}

@test "a long request is not retried while its reply may be in flight" {
	jq -nc '["w", "k", 2000000 * "x"]' >operation
	with_fakes <<-'END'
		serve s drop drop drop
		record out kv -t 2s txn <operation
	END
	assert_equal "$(tail -n 1 out)" 'status 4'
	assert_equal "$(wc -l <s.log)" 1
}

@test "get succeeds when each of several hosts takes longer than its first try waits" {
	cat >node <<-'END'
		while read -r line; do
			reply=$(jq -c '{src: .dest, dest: .src,
				body: {type: (.body.type + "_ok"), in_reply_to: .body.msg_id, value: 1}}' <<<"$line")
			if [[ $reply = *read_ok* ]]; then sleep 0.7 && echo "$reply" & else echo "$reply"; fi
		done
	END
	in_virtual_time <<-'END'
		for host in a b c; do
			netfault -n 1 --listen unix:$host -- bash node </dev/null 2>$host.err &
			kv -s unix:$host snapshot
		done
		kv -s unix:a,unix:b,unix:c -t 20s get k >value
	END
	assert_equal "$(cat value)" 1
}

@test "import exits 4 when some lines are refused and the outcome for later ones is unknown" {
	# A file, because import sends a shorter request when a pipe is empty for a moment.
	seq 3000 | sed 's/.*/[&,1]/' >lines
	with_fakes <<-'END'
		serve s '{"type":"txn_ok"}' '{"type":"read_ok"}' '{"type":"error","code":14,"text":"refused"}' gone
		record out kv -t 5s import lines
	END
	run cat out
	assert_line --partial 'all other lines up to 2000 are stored'
	assert_line --partial 'the outcome is unknown for lines 2001 to 3000'
	assert_line 'status 4'
}

@test "kv reports an unknown outcome when another address rejects the retry of a change" {
	with_fakes <<-'END'
		long='{"type":"error","code":12,"text":"the line is too long"}'
		for command in import 'add n'; do
			serve ${command% *} close "$long" "$long" "$long"
			record ${command% *}.out kv -s $FAULTLINE_SERVER,unix:nowhere -t 1s $command <<<'["a",1]'
		done
	END
	for command in import add; do
		run cat $command.out
		assert_line 'status 4'
		refute_output --regexp 'stored|cannot'
		assert [ "$(wc -l <$command.log)" -ge 2 ]
	done
}
