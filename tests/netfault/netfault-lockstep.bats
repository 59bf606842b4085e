#!/usr/bin/env bats
# netfault --lockstep: a network of processes in virtual time, its faults, and that a run is a function of its seed.
# bats file_tags=tool:netfault,tier:rest,sanitized-long,slow
# inputs: netfault raft-node simtime tests/fixtures/nodes/echo.c tests/fixtures/nodes/steady.c

load netfault

setup_file() {
	network_build
	install_node steady steady
}

setup() {
	network_setup
	export PATH="$BATS_FILE_TMPDIR/bin:$PATH"
	# Where a flush costs nothing, if there is such a place.
	TMPDIR=$(mktemp -d -p /dev/shm 2>/dev/null || mktemp -d)
	export TMPDIR
}

teardown() {
	network_teardown
	rm -rf "$TMPDIR"
}

assert_scratch_gone() {
	assert_equal "$(ls "$TMPDIR")" ""
}

# at MS SRC DEST TYPE [MEMBERS]
at() {
	printf '{"src":"%s","dest":"%s","at":%s000000,"body":{"type":"%s"%s}}\n' "$2" "$3" "$1" "$4" "${5:+,$5}"
}

scratch_is_there() {
	[ -n "$(ls "$TMPDIR")" ]
}

# Answers of `echo` say when the line came.
echo_at() {
	sed -n 's/.*"in_reply_to":\([0-9]*\),"line":{"at":\([0-9]*\),.*/\1 \2/p'
}

# All that may befall three nodes under load: trouble SEED OPTION...
trouble() {
	netfault --seed "$1" --delay exponential:5ms --loss 5%~0.3 --duplicate 0.02 --reorder 0.1 --corrupt 0.002 --truncate 0.001 \
		--nemesis all --every 500ms --heal-after 400ms --until 6s --client-links "${@:2}" \
		--client c="exec steady load 20 250 n1 n2 n3" -n 3 -- raft-node --data '{id}' </dev/null
}

# ---- time ----

@test "a line comes with its time as the first member; what came with one has it no more" {
	cat >lines <<-'EOF'
		{"src":"w","dest":"n1","at":5000,"body":{"type":"echo","msg_id":1}}
		{"src":"w","dest":"n1","body":{"type":"echo","msg_id":2},"at":7}
		{ "at" : 8 , "src":"w","dest":"n1","body":{"type":"echo","msg_id":3,"at":9}}
		{"src":"w", "dest":"n1","body":{"type":"echo","msg_id":4}}
	EOF
	run --separate-stderr netfault --lockstep --seed 1 -n 1 -- steady <lines
	assert_success
	assert_line --index 0 '{"src":"n1","dest":"w","body":{"type":"echo_ok","in_reply_to":4,"line":{"at":0,"src":"w", "dest":"n1","body":{"type":"echo","msg_id":4}}}}'
	assert_line --index 1 '{"src":"n1","dest":"w","body":{"type":"echo_ok","in_reply_to":2,"line":{"at":7,"src":"w","dest":"n1","body":{"type":"echo","msg_id":2}}}}'
	assert_line --index 2 '{"src":"n1","dest":"w","body":{"type":"echo_ok","in_reply_to":3,"line":{"at":8,  "src":"w","dest":"n1","body":{"type":"echo","msg_id":3,"at":9}}}}'
	assert_line --index 3 '{"src":"n1","dest":"w","body":{"type":"echo_ok","in_reply_to":1,"line":{"at":5000,"src":"w","dest":"n1","body":{"type":"echo","msg_id":1}}}}'
	assert_equal "${#lines[@]}" 4
}

@test "a process is woken when it wants to be, and not before; an hour passes in a moment" {
	at 0 watcher n1 hello '"msg_id":1' >lines
	run --separate-stderr netfault --lockstep --seed 1 --until 3600s -n 1 -- steady tick 600000 <lines
	assert_success
	assert_equal "$(grep -o '"at":[0-9]*' <<<"$output")" "$(printf '"at":%s\n' 0 600000000000 1200000000000 1800000000000 2400000000000 3000000000000)"
}

@test "a delay is virtual, and so is --drain" {
	{ at 0 w n1 echo '"msg_id":1'; at 1000 w n1 echo '"msg_id":2'; } >lines
	netfault --lockstep --seed 1 --delay 500ms --client-links -n 1 -- steady <lines >out
	assert_equal "$(echo_at <out)" "$(printf '1 500000000\n2 1500000000\n')"
	run --separate-stderr timeout 300 netfault --lockstep --seed 1 --drain 3600s --trace t -n n1="exec steady bad ignore" -n n2="exec steady tick 1000" <lines
	assert_success
	run --separate-stderr timeout 300 netfault --lockstep --seed 1 --drain 3600s --trace t -n 2 --loss 1 --client-links -- steady tick 1000 <lines
	assert_success
}

@test "lines of one time arrive in the order they were sent" {
	for i in {1..50}; do at 10 w n1 echo '"msg_id":'$i; done >lines
	netfault --lockstep --seed 1 -n 1 -- steady <lines | echo_at >out
	assert_equal "$(cut -d ' ' -f 1 out)" "$(seq 50)"
	netfault --lockstep --seed 1 --delay 1ms --client-links -n 1 -- steady <lines | echo_at >out
	assert_equal "$(cut -d ' ' -f 1 out)" "$(seq 50)"
}

@test "where the time of a line is none, exit 3 and the line" {
	echo '{"src":"w","dest":"n1","at":"soon","body":{"type":"x"}}' >lines
	run --separate-stderr netfault --lockstep --seed 1 -n 1 -- steady <lines
	assert_failure 3
	assert_equal "$stderr" "netfault: stdin: line 1: 'at' is not a whole number of nanoseconds"
}

# ---- one seed, one run ----

@test "three raft-nodes under every fault: the same seed gives the same bytes, another seed others" {
	count=$(scaled 20 3 2)
	for seed in $(seq $count); do
		run --separate-stderr trouble $seed --twice --trace trace.$seed
		[ "$status" -le 1 ] || fail "seed $seed: status $status, $stderr"
		refute_regex "$stderr" "differ"
		grep -q '"event":"end"' trace.$seed
	done
	assert_equal "$(for seed in $(seq $count); do tail -n +2 trace.$seed | sha256sum; done | sort -u | wc -l)" $count
	# The faults did happen, and the cluster did work.
	grep -h -o '"fault":{"type":"[a-z]*"' trace.* | sort -u >kinds
	for kind in partition isolate link crash pause skew restart resume heal; do grep -q "\"$kind\"" kinds; done
	assert_equal "$(grep -l '"write_ok"' trace.* | wc -l)" $count
	assert_scratch_gone
}

@test "--twice names the first line that differs, and whose it is; --trace keeps the first run's" {
	cat >random <<-'EOF'
		while read -r line; do
			echo '{"src":"n2","dest":"n1","body":{"type":"x","now":'$(od -An -N4 -tu4 /dev/urandom)'}}'
			echo '{"src":"n2","dest":"net","body":{"type":"idle","wake":1000000000000}}'
		done
	EOF
	at 0 w n1 read '"msg_id":1' >lines
	run --separate-stderr netfault --twice --seed 1 --trace kept -n n1="exec steady" -n n2="exec sh $PWD/random" <lines
	assert_failure 1
	assert_output '{"src":"n1","dest":"w","body":{"type":"read_ok","in_reply_to":1}}'
	assert_regex "$stderr" "netfault: the two runs differ from line [0-9]+ of their traces on; it is that of 'n2'"
	assert_regex "$stderr" 'netfault:   first: \{"at":0,"event":"send","src":"n2"'
	assert_regex "$stderr" 'netfault:   second: \{"at":0,"event":"send","src":"n2"'
	first=$(sed -n 's/.*first: .*"now": *\([0-9]*\).*/\1/p' <<<"$stderr")
	grep -q "\"now\": *$first" kept
	assert_scratch_gone
}

@test "a replay is the same run, but for the first line; and an edited trace is one, too" {
	trouble 7 --lockstep --scratch --calm 5s --trace one >out 2>err || [ $? = 1 ]
	netfault --lockstep --scratch --until 6s --replay one --trace two --client c="exec steady load 20 250 n1 n2 n3" \
		-n 3 -- raft-node --data '{id}' </dev/null >out 2>err || [ $? = 1 ]
	cmp <(tail -n +2 one) <(tail -n +2 two)
	# Without its crashes nobody dies.
	grep -q '"event":"death"' one
	grep -v '"type":"crash"' one >edited
	netfault --lockstep --scratch --until 6s --replay edited --trace three --client c="exec steady load 20 250 n1 n2 n3" \
		-n 3 -- raft-node --data '{id}' </dev/null >out 2>err || [ $? = 1 ]
	refute grep -q '"event":"death"' three
}

@test "in a replay a fault that a message asks for is that of the trace, not one more" {
	{ at 100 w net partition '"groups":[["n1"],["n2"]],"msg_id":1'; at 150 w net crash '"node":"n1","msg_id":2'
	  at 250 w net restart '"node":"n1","msg_id":3'; at 300 w net heal '"msg_id":4'; at 301 w n1 echo '"msg_id":5'; } >lines
	netfault --lockstep --seed 1 --until 1s --trace one -n 2 -- steady tick 100 <lines >out 2>err
	netfault --lockstep --replay one --until 1s --trace two -n 2 -- steady tick 100 <lines >again 2>err
	cmp out again
	cmp <(tail -n +2 one) <(tail -n +2 two)
	grep -v '"fault":{"type":"crash"' one >edited
	netfault --lockstep --replay edited --until 1s --trace three -n 2 -- steady tick 100 <lines >again 2>err
	grep -q '"in_reply_to":2,"code":12,"text":"the replayed trace has no such fault at this time"' again
}

# ---- faults of processes ----

@test "a crash loses what was not read, a restart has a new init, and the others hear at once" {
	{ at 100 w net crash '"node":"n1","msg_id":1'; at 150 w n1 echo '"msg_id":2'; at 151 w net nodes '"msg_id":3'
	  at 152 w net crash '"node":"n1","msg_id":4'; at 200 w net restart '"node":"n1","msg_id":5'; at 250 w n1 echo '"msg_id":6'; } >lines
	run --separate-stderr netfault --lockstep --seed 1 --until 1s --trace t -n 3 -- steady <lines
	assert_success
	assert_line '{"src":"net","dest":"w","body":{"type":"crash_ok","in_reply_to":1}}'
	refute_line --partial '"in_reply_to":2'
	assert_line '{"src":"net","dest":"w","body":{"type":"nodes_ok","in_reply_to":3,"nodes":["n1","n2","n3"],"down":["n1"]}}'
	assert_line '{"src":"net","dest":"w","body":{"type":"error","in_reply_to":4,"code":22,"text":"the node is down"}}'
	assert_line '{"src":"net","dest":"w","body":{"type":"restart_ok","in_reply_to":5}}'
	assert_line --partial '"in_reply_to":6,"line":{"at":250000000,'
	assert_equal "$(grep -c '"type":"init",' t)" 4
	assert_equal "$(jq -c 'select(.message.body.type == "peer_down") | [.at, .dest, .message.body.node]' t)" '[100000000,"n2","n1"]
[100000000,"n3","n1"]'
	assert_equal "$(jq -c 'select(.event == "death")' t)" '{"at":100000000,"event":"death","node":"n1","signal":9,"asked":true}'
	assert_equal "$(jq -c 'select(.why == "down") | [.at, .src, .dest]' t)" '[150000000,"w","n1"]'
	run --separate-stderr netfault --lockstep --no-hints --seed 1 --until 1s --trace t -n 3 -- steady <lines
	refute grep -q peer_down t
}

@test "a node that is paused gets all that came, in order, when it goes on" {
	{ at 100 w net pause '"node":"n1","for":"300ms"'; for i in {1..5}; do at $((100 + i * 50)) w n1 echo '"msg_id":'$i; done
	  at 450 w n1 echo '"msg_id":6'; } >lines
	netfault --lockstep --seed 1 --until 1s -n 2 -- steady <lines | echo_at >out
	assert_equal "$(cat out)" "$(printf '%d 400000000\n' 1 2 3 4 5; echo 6 450000000)"
}

@test "a skewed clock runs ahead and faster, in what is handed over and in when it wakes; it never goes back" {
	{ at 0 watcher n1 hello '"msg_id":1'; at 1000 w net skew '"node":"n1","offset":"5s","drift":2,"for":"1s"'
	  at 1500 w n1 echo '"msg_id":2'; at 3000 w n1 echo '"msg_id":3'; at 9000 w n1 echo '"msg_id":4'; } >lines
	netfault --lockstep --seed 1 --until 9500ms -n 1 -- steady tick 250 <lines >out
	# 500 ms at twice the speed are a second; at 3 s its clock stands where it stood when the skew ended.
	assert_equal "$(echo_at <out)" "2 7000000000
3 7750000000
4 9000000000"
	assert_equal "$(sed -n 's/.*"tick_seen","at":\(.*\)000000}}/\1/p' out | tr '\n' ' ')" \
		"250 500 750 6000 6250 6500 6750 7000 7250 7500 7750 7750 8000 8250 8500 8750 9000 9250 "
}

@test "faults by message, and what is in force" {
	{ at 100 w net partition '"groups":[["n1"],["n2"]],"msg_id":1'; at 150 w net links '"msg_id":2'; at 200 w net heal '"msg_id":3'
	  at 250 w net links '"msg_id":4'; at 260 w net partition '"groups":[["n1"],["n9"]],"msg_id":5'; at 261 w net xyzzy '"msg_id":6'; } >lines
	run --separate-stderr netfault --lockstep --seed 1 --until 1s -n 2 -- steady <lines
	assert_success
	assert_line '{"src":"net","dest":"w","body":{"type":"partition_ok","in_reply_to":1,"id":1}}'
	assert_line --partial '"in_reply_to":2,"faults":[{"type":"partition"'
	assert_line --partial '"type":"heal_ok","in_reply_to":3'
	assert_line '{"src":"net","dest":"w","body":{"type":"links_ok","in_reply_to":4,"faults":[]}}'
	assert_line --partial '"type":"error","in_reply_to":5,"code":12'
	assert_line --partial '"type":"error","in_reply_to":6,"code":10'
}

@test "--lose-unsynced: what was not flushed may be gone after a crash, and what was flushed never is" {
	cat >writer <<-'EOF'
		while read -r line; do
			case $line in
			*'"init"'*) echo '{"src":"n1","dest":"w","body":{"type":"has","in_reply_to":0,"loose":'$(cat loose 2>/dev/null | wc -l)',"firm":'$(cat firm 2>/dev/null | wc -l)'}}';;
			*) echo x >>loose; echo x >>firm; sync firm . ;;
			esac
			echo '{"src":"n1","dest":"net","body":{"type":"idle","wake":1000000000000}}'
		done
	EOF
	{ at 0 w n1 hello; for i in {1..5}; do at $((i * 10)) w n1 write; done; at 100 w net crash '"node":"n1"'; at 200 w net restart '"node":"n1"'; } >lines
	for seed in {1..8}; do
		netfault --lockstep --scratch --seed $seed --until 1s --lose-unsynced -n n1="exec sh \$FAULTLINE_HOME/writer" <lines
	done >lossy
	netfault --lockstep --scratch --seed 1 --until 1s -n n1="exec sh \$FAULTLINE_HOME/writer" <lines >safe
	tail -n 1 safe | grep -q '"loose":6,"firm":6'
	grep -v '"firm":0' lossy >again
	assert_equal "$(wc -l <again)" 8
	assert_equal "$(grep -c '"firm":6' again)" 8
	assert_not_equal "$(grep -c '"loose":6' again)" 8
	assert_scratch_gone
}

# ---- processes that do not as they should ----

@test "a node that dies, at its init or later, is told of, its last words arrive, exit 1" {
	at 10 w n1 read '"msg_id":1' >lines
	for how in die:1 "die 2:2"; do
		run --separate-stderr netfault --lockstep --seed 1 --trace t -n n1="exec steady bad ${how%:*}" -n n2="exec steady" <lines
		assert_failure 1
		assert_regex "$stderr" "netfault: node 'n1' ended with status 3"
		assert_equal "$(jq -c 'select(.event == "death")' t)" '{"at":'$([ "$how" = die:1 ] && echo 0 || echo 10000000)',"event":"death","node":"n1","status":3}'
	done
	run --separate-stderr netfault --lockstep --seed 1 -n n1='read -r i; echo "{\"src\":\"n1\",\"dest\":\"w\",\"body\":{\"type\":\"bye\"}}"; echo so long >&2' <lines
	assert_failure 1
	assert_regex "$stderr" "n1: so long"
}

@test "--restart brings a node back that died, later each time, in virtual time" {
	for i in {1..30}; do at $((i * 100)) w n1 read '"msg_id":'$i; done >lines
	run --separate-stderr netfault --lockstep --restart --seed 1 --until 4s --trace t -n 1 -- steady bad die 3 <lines
	assert_success
	assert_regex "$stderr" "node 'n1' ended with status 3; it is started again in 100 ms"
	assert_regex "$stderr" "node 'n1' ended with status 3; it is started again in 200 ms"
	assert_equal "$(jq -c 'select(.event == "start" or .event == "death") | .at / 1000000' t | head -n 5 | tr '\n' ' ')" "0 200 300 500 700 "
}

@test "a node that says nothing is named, exit 4; so is one that closes its output, exit 1" {
	at 10 w n1 read '"msg_id":1' >lines
	run --separate-stderr netfault --lockstep --seed 1 --scratch -n 1 -- "$node" <lines
	assert_failure 4
	assert_equal "$stderr" "netfault: node 'n1' sends no idle message: a program without lockstep support needs --virtual"
	run --separate-stderr netfault --lockstep --seed 1 -n n1="exec steady bad deaf" -n n2="exec steady" <lines
	assert_failure 1
	assert_regex "$stderr" "node 'n1' closed its output: sending SIGKILL"
	assert_nothing_left
	assert_scratch_gone
}

@test "a node that prints without end is named, exit 4" {
	run --separate-stderr netfault --lockstep --seed 1 --scratch -n 1 -- yes "$(printf %0999d 0)" </dev/null
	assert_failure 4
	assert_equal "$stderr" "netfault: node 'n1' prints more than 256 MiB in one turn: end each turn with an idle message"
	assert_nothing_left
	assert_scratch_gone
}

@test "garbage is counted and told; so is what is printed out of turn" {
	at 10 w n1 read '"msg_id":1' >lines
	run --separate-stderr netfault --lockstep --seed 1 -n n1="exec steady bad garbage" <lines
	assert_success
	assert_output '{"src":"n1","dest":"w","body":{"type":"read_ok","in_reply_to":1}}'
	assert_equal "$stderr" "netfault: node 'n1': line 1 is not a message: an object expected
netfault: lines lost: 6 that were no messages"
	run --separate-stderr netfault --lockstep --seed 1 --drain 1s -n n1="exec steady bad late" <lines
	assert_regex "$stderr" "node 'n1' printed output after its idle message: that output is discarded"
}

@test "a node that prints, or says on stderr, more than a pipe holds stops nobody" {
	at 10 w n1 read '"msg_id":1' >lines
	for how in flood words; do
		run --separate-stderr netfault --lockstep --seed 1 -n n1="exec steady bad $how" -n n2="exec steady" <lines
		assert_success
		assert_output '{"src":"n1","dest":"w","body":{"type":"read_ok","in_reply_to":1}}'
	done
	assert_equal "$(grep -c '^n1: a word of' <<<"$stderr")" 32768
}

@test "lines of 16 MiB go both ways; a longer one is none" {
	pad=$(head -c $((16 * 1024 * 1024 - 400)) /dev/zero | tr '\0' x)
	printf '{"src":"w","dest":"n1","body":{"type":"echo","msg_id":1,"pad":"%s"}}\n' "$pad" >lines
	netfault --lockstep --seed 1 -n 1 -- steady <lines >out
	assert_equal "$(wc -l <out)" 1
	assert_equal "$(tr -cd x <out | wc -c)" "${#pad}"
	sed -i 's/"pad":"/&'"$(printf '%0512d' 0)/" lines
	run --separate-stderr netfault --lockstep --seed 1 -n 1 -- steady <lines
	assert_equal "$stderr" "netfault: stdin: line 1 is not a message: it is longer than 16 MiB
netfault: lines lost: 1 that were no messages"
}

# ---- clients, and the end ----

@test "the run ends when the processes that are clients have ended; with a status, exit 1" {
	run --separate-stderr netfault --lockstep --seed 1 --client c="exec steady load 100 30 n1 n2" --client d="exec steady load 10 5 n1" -n 2 --trace t -- steady </dev/null
	assert_success
	assert_regex "$stderr" "c: 30 of 30 answered"
	assert_equal "$(jq -c 'select(.event == "end") | .at' t)" 2900000000
	run --separate-stderr netfault --lockstep --seed 1 --client c="read -r tick; exit 3" -n 1 -- steady </dev/null
	assert_failure 1
	assert_equal "$stderr" "netfault: client 'c' ended with status 3"
}

@test "a client that waits for what will not come is told of, exit 1" {
	run --separate-stderr netfault --lockstep --seed 1 --client c="exec steady" -n 1 -- steady </dev/null
	assert_failure 1
	assert_equal "$stderr" "netfault: client 'c' is blocked, and no message or timer is pending"
}

# bats test_tags=long
@test "a thousand nodes" {
	for i in 1 500 1000; do at 5 w n$i read '"msg_id":'$i; done >lines
	run --separate-stderr netfault --lockstep --seed 1 -n 1000 -- steady <lines
	assert_success
	assert_equal "$(jq -c .body.in_reply_to <<<"$output" | tr '\n' ' ')" "1 500 1000 "
}

@test "a signal in the midst leaves neither process nor directory" {
	start --lockstep --scratch --seed 1 --delay 1ms --until 100000s -n n1="echo \$\$ >$PWD/pid-n1; exec steady ring 1 n2" -n n2="exec steady ring 0 n1"
	exec 7>&-
	eventually test -s pid-n1
	eventually scratch_is_there
	kill -TERM "$pid"
	end
	assert_equal "$status" 143
	refute kill -0 "$(cat pid-n1)"
	assert_scratch_gone
}

# The third has to come between half a second and two seconds after the first one was heard: a try where the machine was busy
# elsewhere meanwhile says nothing, status 2.
third_signal() {
	rm -f pid-n1
	start --lockstep --seed 1 --delay 1ms --until 100000s -n n1="trap '' TERM; echo \$\$ >$PWD/pid-n1; exec steady ring 1 n2" -n n2="exec steady ring 0 n1"
	exec 7>&-
	eventually test -s pid-n1 || return 1
	kill -TERM "$pid"
	kill -TERM "$pid"
	sleep 0.8
	kill -TERM "$pid"
	end || return 1
	! grep -q 'did not end' err || return 2
	assert_equal "$(cat err)" "" && assert_equal "$status" 143 && refute kill -0 "$(cat pid-n1)"
}

@test "a second signal, half a second later, kills what does not end; one at once changes nothing" {
	for try in {1..10}; do
		said=0
		third_signal || said=$?
		[ "$said" = 2 ] || return "$said"
	done
	fail "ten times: $(cat err)"
}

@test "SIGKILL: no node outlives it" {
	start --lockstep --seed 1 --delay 1ms --until 100000s -n n1="echo \$\$ >pid-n1; exec steady ring 1 n2" -n n2="exec steady ring 0 n1"
	exec 7>&-
	eventually test -s pid-n1
	kill -KILL "$pid"
	end
	gone() { ! kill -0 "$(cat pid-n1)" 2>/dev/null || [ "$(sed 's/.*) \(.\).*/\1/' "/proc/$(cat pid-n1)/stat")" = Z ]; }
	eventually gone
}

@test "a full disk is exit 4; a closed pipe ends it quietly; a program that is not there is exit 2" {
	for i in {1..3000}; do message w n1 read '"msg_id":'$i; done >lines
	run --separate-stderr bash -c 'netfault --lockstep --seed 1 -n 1 -- steady <lines >/dev/full'
	assert_failure 4
	assert_equal "$stderr" "netfault: cannot write 'stdout': No space left on device"
	run --separate-stderr bash -c 'netfault --lockstep --seed 1 -n 1 -- steady <lines | head -n 1; echo "${PIPESTATUS[0]}"'
	assert_line --index 1 141
	assert_equal "$stderr" ""
	run --separate-stderr netfault --lockstep --seed 1 -n 1 -- "$PWD/nothing" </dev/null
	assert_failure 2
	assert_equal "$stderr" "netfault: cannot start node 'n1': '$PWD/nothing': No such file or directory"
}

@test "--scratch: nodes run in an empty directory and see the caller's files all the same" {
	echo hello >file
	cp "$BATS_FILE_TMPDIR/bin/steady" here
	cat >look <<-'EOF'
		read -r line
		echo "$(ls | tr '\n' ' ')$(cat "$1") $(cat "$FAULTLINE_HOME/file")" >&2
	EOF
	run --separate-stderr netfault --lockstep --scratch --seed 1 -n 1 -- sh look file </dev/null
	assert_regex "$stderr" "n1: hello hello"
	at 0 w n1 read '"msg_id":1' | run --separate-stderr netfault --lockstep --scratch --seed 1 -n 1 -- ./here
	PATH=.:$PATH run --separate-stderr netfault --lockstep --scratch --seed 1 -n 1 -- here < <(at 0 w n1 read '"msg_id":1')
	assert_success
	assert_output --partial read_ok
	assert_scratch_gone
}

@test "what a node does in its directory is there after a crash, and gone after the run" {
	{ for i in {1..5}; do at $((i * 500)) c n1 write '"msg_id":'$i',"key":"x","value":'$i; done
	  at 2600 w net crash '"node":"*"'; at 2700 w net restart '"node":"*"'; at 4000 c n2 read '"msg_id":9,"key":"x"'; } >lines
	run --separate-stderr netfault --lockstep --scratch --seed 1 --until 5s --delay 1ms -n 3 -- raft-node <lines
	assert_success
	assert_line '{"src":"n2","dest":"c","body":{"type":"read_ok","value":5,"in_reply_to":9}}'
	assert_equal "$(ls -d n*)" node
	assert_scratch_gone
}

# ---- programs that know nothing of it ----

@test "--virtual: a program that knows nothing of virtual time takes part, and its run is one, too" {
	{ at 1000 w n1 write '"msg_id":1,"key":"x","value":7'; at 2000 w n1 read '"msg_id":2,"key":"x"'; } >lines
	run --separate-stderr netfault --twice --virtual --seed 1 --delay 10ms --client-links --trace t -n 2 -- "$node" keep <lines
	assert_success
	assert_line '{"src":"n1","dest":"w","body":{"type":"read_ok","in_reply_to":2,"value":7}}'
	assert_equal "$(jq -c 'select(.event == "end") | .at / 1e6 | floor' t)" 2020
}

@test "\"*\": who declines with error 11 gets no more of it while there are others, as in real time" {
	cat >answer.jq <<-'END'
		select(.body.type == "ask") | {src: $id, dest: .src, body: ({in_reply_to: .body.msg_id} +
		if $id == "n1" then {type: "error", code: 11} else {type: "ask_ok", code: 11} end)}
	END
	for i in 1 2 3 4; do at "$((100 * i))" c1 '*' ask "\"msg_id\":$i"; done >lines
	run --separate-stderr netfault --virtual --seed 1 -n 2 -- jq -c --unbuffered --arg id '{id}' -f answer.jq <lines
	assert_success
	assert_equal "$(jq -r .src <<<"$output" | paste -sd ' ')" "n1 n2 n2 n2"
}
