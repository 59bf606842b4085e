#!/usr/bin/env bats
# kv with slow readers, late replies and lost lines.  Each test is a script in virtual time.
# bats file_tags=tool:kv,tool:raft-node,tool:paxos-node,tier:rest,each-protocol,unsanitized,second-long
# inputs: $NODE kv netfault simtime tests/node/node.bash tests/node/timing.bash

# shellcheck disable=SC2154     # set by node.bash
load ../node/timing.bash

@test "list and get print everything for a reader that pauses for longer than the timeout" {
	seq 5000 | sed "s/.*/[\"key&\",\"$(printf '%080d' 0)\"]/" >lines
	with_cluster <<-'END'
		kv import lines
		kv list | { sleep 6; wc -l; } >counts
		kv get $(seq -f key%g 1500) | { sleep 6; wc -l; } >>counts
	END
	assert_equal "$(xargs <counts)" '5000 1500'
}

@test "wait-for times out if the key does not appear or change" {
	with_cluster <<-'END'
		kv -t 300ms wait-for k 2>>errors || echo $? >>statuses
		kv put k 1
		kv -t 300ms wait-for k --since "$(kv get --index k | cut -f 1)" 2>>errors || echo $? >>statuses
	END
	assert_equal "$(xargs <statuses)" '4 4'
	assert_equal "$(<errors)" "$(printf "kv: timed out after 300ms waiting for 'k' to %s\n" exist change)"
}

@test "lock and elect report a command that ended in time, although its release is late" {
	with_cluster <<-'END'
		kv lock a -- sh -c 'echo run >>runs; sleep 7.1' &
		lock=$!
		timeout 30 kv elect b -- sh -c 'echo run >>runs; sleep 7.1' &
		elect=$!
		until [ "$(cat runs 2>/dev/null | wc -l)" = 2 ]; do sleep 0.05; done
		kv net link 'client>*' loss=100% for 9.5s
		wait $lock
		wait $elect
	END
	assert_equal "$(wc -l <runs)" 2
}

@test "lock and lease exit 4 when the command outlasts the lease while kv and its guard are stopped" {
	with_cluster <<-'END'
		for loss in 0% 100%; do
			for command in lock lease; do
				case $CHECK_QUICK:$command$loss in 1:lease0% | 1:lock100%) continue ;; esac
				rm -f go
				kv $command --ttl 1s $command$loss -- sh -c 'until [ -e go ]; do sleep 0.1; done' &
				holder=$!
				sleep 0.3
				guard=$(pgrep -P $holder -x kv-guard)
				kill -STOP $holder $guard
				sleep 3
				touch go
				sleep 0.3
				kv net link 'client>*' loss=$loss for 2s
				kill -CONT $holder
				wait $holder || echo $? >>statuses
				sleep 3
			done
		done
	END
	assert_equal "$(xargs <statuses)" "$(scaled '4 4 4 4' '4 4')"
}

@test "a late lease does not release its successor at nodes that ignore lease ids" {
	echo "sed -u 's/,\"lease_id\":[0-9]*//' | socat - UNIX-CONNECT:net" >without-ids
	with_cluster <<-'END'
		socat UNIX-LISTEN:older,fork 'SYSTEM:sh without-ids' 2>socat.log &
		until [ -S older ]; do sleep 0.01; done
		kv -s unix:older lease --ttl 1s a -- sh -c 'until [ -e go ]; do sleep 0.1; done' &
		holder=$!
		sleep 0.3
		kill -STOP $holder $(pgrep -P $holder -x kv-guard)
		sleep 2
		kv lease a
		touch go
		sleep 0.3
		kill -CONT $holder
		wait $holder || echo $? >status
		kv keep a
	END
	assert_equal "$(cat status)" 4
}

@test "elect --wait exits 4 when the cluster has no majority" {
	with_cluster <<-'END'
		kv net partition n1 n2 n3
		for limit in 0s 3s; do timeout 10 kv -t 1s elect --wait $limit x -- true || echo $? >>statuses; done
	END
	assert_equal "$(xargs <statuses)" '4 4'
}

@test "lock --wait and elect --wait exit 4 when they get the lock but cannot renew it" {
	with_cluster <<-'END'
		for command in lock elect; do
			kv lock --ttl 5s $command -- sleep 100 2>/dev/null &
			sleep 0.3
			{ timeout -s KILL 60 kv $command --wait 8s $command -- true || echo $? >>statuses; } &
			waiters+=($!)
		done
		sleep 0.3
		kv net link 'client>*' loss=100% for 200s
		wait "${waiters[@]}"
	END
	assert_equal "$(xargs <statuses)" '4 4'
}

@test "lock gives way to the next client when its replies take longer than a third of --ttl" {
	with_cluster <<-'END'
		kv net link '*>client' delay=400ms
		timeout -s KILL 60 kv lock --wait 3s --ttl 1s a -- touch ran 2>warnings || echo $? >status
		timeout -s KILL 90 kv elect --ttl 1s a -- touch ran.later 2>/dev/null &
		sleep 2
		kv lock --wait 20s a -- touch ran.next
		test ! -e ran.later
		kv net link '*>client' delay=0s
		wait $!
	END
	assert_equal "$(cat status)" 4
	assert_regex "$(cat warnings)" 'a third of --ttl'
	assert_equal "$(echo ran*)" 'ran.later ran.next'
}

# bats test_tags=long
@test "lock --wait and lease exit 4 when replies take longer than a third of --ttl, or than all of it" {
	with_cluster <<-'END'
		for delay in 400ms 1100ms; do
			kv net link '*>client' delay=$delay
			timeout -s KILL 60 kv lock --wait 3s --ttl 1s lock$delay -- true || echo $? >>statuses
			timeout -s KILL 60 kv lease --ttl 1s lease$delay -- true || echo $? >>statuses
		done
	END
	assert_equal "$(xargs <statuses)" '4 4 4 4'
}

@test "lock starts its command at once when the lock arrives just as --wait ends" {
	with_cluster <<-'END'
		kv net link 'client>*' delay=50ms
		kv lock a -- sh -c 'touch held; until [ -e go ]; do sleep 0.005; done' &
		until [ -e held ]; do sleep 0.01; done
		{ sleep 0.03; touch go; } &
		timeout -s KILL 5 kv lock --wait 0s --ttl 5m a -- touch ran
	END
	assert [ -e ran ]
}

@test "get, list and txn wait for a long reply that arrives slowly" {
	head -c 2000000 /dev/zero | tr '\0' x >value
	# shellcheck disable=SC2016     # Perl's variables
	echo 'while (sysread STDIN, $_, 65536) { syswrite STDOUT, $_; select undef, undef, undef, 0.05 }' >slowly
	with_cluster -n 1 -- "$NODE" --volatile <<-'END'
		# 64 KiB every 50 ms, in pieces that are not whole lines.
		socat -b 65536 UNIX-LISTEN:slow,fork 'SYSTEM:socat - UNIX-CONNECT\:net | perl slowly' 2>socat.log &
		kv put big --from value
		export FAULTLINE_SERVER=unix:slow
		kv -t 20s get big >got
		kv -t 20s list >listed
		kv -t 20s txn '["r","big",null]' >read
	END
	assert_equal "$(cat got listed read | tr -cd x | wc -c)" 6000000
}

@test "a watch that the node has forgotten continues without fetching its earlier events again" {
	seq 300 | sed "s/.*/[\"key&\",\"$(printf '%010000d' 0)\"]/" >lines
	with_cluster -n 1 -- "$NODE" --volatile <<-'END'
		kv watch --from 1 >events &
		watch=$!
		kv import lines
		kv put first 1
		sleep 3
		before=$(kv status | jq .counters.bytes_out)
		kill -STOP $watch
		sleep 12
		kill -CONT $watch
		kv put second 1
		sleep 3
		echo $(($(kv status | jq .counters.bytes_out) - before)) >bytes
	END
	assert_equal "$(wc -l <events)" 302
	assert [ "$(<bytes)" -lt 2000000 ]
}

@test "watch prints all changes of a large entry although lines are lost and repeated" {
	seq 1000 | sed 's/.*/["key&",&]/' >lines
	with_cluster <<-'END'
		kv import lines
		kv net link '*>client' loss=1% duplicate=1% delay=10ms
		kv watch --from 1 | timeout 120 head -n 1000 >events
	END
	assert_equal "$(jq -c '[.key, .value]' events | sort)" "$(sort lines)"
}

@test "watch --exec runs every command when SIGCHLD is ignored" {
	with_cluster <<-'END'
		for value in 1 2 3; do kv put a $value; done
		env --ignore-signal=CHLD kv watch --from 1 --exec 'echo $FAULTLINE_VALUE' >values &
		sleep 2
	END
	assert_equal "$(xargs <values)" '1 2 3'
}

@test "watch prints a backlog in order although its lines are reordered" {
	seq 2000 | sed 's/.*/["key&",&]/' >lines
	with_cluster <<-'END'
		kv import lines
		kv net link '*>client' delay=uniform:50ms,60ms
		timeout 10 kv watch --from 1 | head -n 2000 >events
	END
	assert_equal "$(jq -c '[.key, .value]' events | sort)" "$(sort lines)"
	jq .index events | sort -cn
}

# A node does not store a reply above a megabyte, and the reply to a txn contains the values.
@test "import stores a long value although the first reply is lost" {
	jq -nc '["long", 2000000 * "x"]' >pair
	jq -nc '["w", "other", 2000000 * "x"]' >operation
	with_cluster -n 1 --client-links -- "$NODE" --volatile <<-'END'
		for input in pair '--operations operation'; do
			kv net link 'n1>client' loss=1 for 300ms
			SECONDS=0
			# kv allows 20 s for the transfer of this request and its reply before it retries.
			kv -t 120s import --if '["missing","owner"]' $input
			((SECONDS >= 10)) || fail "no retry: $input"
		done
		kv get long other >values
	END
	assert_equal "$(wc -c <values)" 4000002
}

@test "wait caught-up for an unknown node exits 2 and lists the nodes" {
	with_cluster <<<'kv wait --timeout 1200ms caught-up n7 2>errors || echo $? >>errors'
	assert_equal "$(cat errors)" "kv: cannot wait: there is no node 'n7', only n1, n2 and n3"$'\n2'
}

# bats test_tags=long
@test "kv leaves a follower whose lines to the other nodes are lost" {
	head -c 1000000 /dev/zero | tr '\0' x >value
	with_cluster <<-'END'
		kv transfer n1
		kv net link 'n3>n1' loss=100%
		kv net link 'n3>n2' loss=100%
		for round in 1 2 3; do kv -t 20s transfer n1; done
		for round in 1 2 3; do kv -t 20s put big --from value; done
		for round in 1 2 3; do echo "[\"big\",\"$(cat value)\"]" | kv -t 20s import; done
	END
}

# The node ignores renewals until kv, at the end of --wait, has read that it holds the lock.
@test "lock: a late reply to the read at the end of --wait is not taken for the reply to a renewal" {
	cat >node.py <<'END'
import json, socket, subprocess, sys
listener = socket.socket(socket.AF_UNIX)
listener.bind("s")
listener.listen()
kv = subprocess.Popen("kv -s unix:s lock --ttl 3s --wait 1200ms x -- echo ran".split())
listener.settimeout(10)
read = holder = None

def reply(kind, to, **fields):
    body = dict(type=kind + "_ok", in_reply_to=to, **fields)
    print(json.dumps(dict(src="n1", dest=line["src"], body=body)), file=connection.makefile("w"), flush=True)

while kv.poll() is None:
    try:
        connection = listener.accept()[0]
        for line in map(json.loads, connection.makefile()):
            kind, msg_id = line["body"]["type"], line["body"]["msg_id"]
            holder = line["body"].get("lease") or holder
            read = msg_id if kind == "read" else read
            if kind != "keep":
                reply(kind, msg_id, index=7, value=holder)
            elif read:
                reply("read", read, value=holder)
                reply("keep", msg_id, token=9)
    except OSError:
        pass
sys.exit(kv.returncode)
END
	run -0 simtime --seed 1 -- python3 node.py
	assert_output ran
}
