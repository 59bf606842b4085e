#!/usr/bin/env bats
# A node refuses a member whose release is too old.  That member is a current node whose output is edited.
# bats file_tags=tool:raft-node,tool:paxos-node,tier:quick,each-protocol,unsanitized
# inputs: $NODE kv netfault simtime tests/fixtures/releases

load stored.bash
load timing.bash

# with_members NETFAULT-OPTION... <SCRIPT: while the file ID.edit exists, a node starts with that script of sed on its output.
# Such a node accepts others of its kind, and appends its input to ID.input.
# The script can call `states VERSION ID`, where `none` stands for no version.
with_members() {
	cat >node <<-'END'
		run() { exec "$NODE" --data "$1" --segment-size 64K --snapshot-every 10; }
		[ -e "$1.edit" ] || run "$1"
		tee -a "$1.input" | stdbuf -oL sed 's/"understands":5/"understands":6/' | run "$1" | stdbuf -oL sed -f "$1.edit"
	END
	{
		cat <<-'END'
			states() {
				echo "s/,\"understands\":[0-9]*/,\"understands\":$1/; s/,\"understands\":none//" >"$2.edit"
			}
			start() {
				netfault --listen unix:net $options -n 3 "$@" -- bash node '{id}' 2>>log </dev/null &
			}
			# types ID: lists the types of the messages that its peers have sent to that node.
			types() {
				jq -r 'select(.src | test("^n[0-9]")).body.type' "$1.input"
			}
		END
		cat
	} | NODE=$NODE options=$* in_virtual_time
}

# refuses_and_admits VERSION NETFAULT-OPTION...: n3 returns with that version after the others have dropped the log that it needs.
refuses_and_admits() {
	version=$1 with_members "${@:2}" <<-'END'
		start
		kv put a 1 && kv transfer n1 && kv wait caught-up
		kv net crash n3
		printf '%040000d' 0 >value
		until kv status | jq -es 'map(select(.role)) | all(.first_index > 5)' >/dev/null; do
			for i in {1..10}; do kv put large --from value; done
		done
		sleep 2
		states "$version" n3
		kv net restart n3
		sleep 3
		[ ! "$(find n3 -name '*snapshot*')" ] || fail 'n3 got a snapshot'
		: >n3.input
		sleep 3
		# Each peer asks in its first turn after a second has passed.
		[[ "$(types n3 | sort | uniq -c | xargs)" = [456]' status' ]] || fail "$(types n3 | sort | uniq -c)"
		kv put a 2
		kv health >health 2>&1 && fail 'the cluster is healthy'
		grep 'n3 runs a release that is too old' health
		[ "$(kv --to n1 status | jq -c .outdated)" = '["n3"]' ]
		[ "$(grep -c "node 'n3' runs a release before 0.6.0: upgrade it and keep its directory" log)" = 2 ] || fail "$(<log)"

		rm n3.edit
		kv net restart n3
		kv wait caught-up
		[ "$(kv --to n3 get a)" = 2 ]
		kv --to n3 status | jq -e '.counters.snapshots_installed > 0'
		kv health
	END
}

@test "a member that states version 5 gets only status, and is admitted after its upgrade" {
	refuses_and_admits 5
}

@test "a member that states no version is refused too, also without hints from the network" {
	refuses_and_admits none --no-hints
}

# returns_after_the_mark COMMANDS: n3 is down while the others raise a store of version 5, and returns without an upgrade.
# The commands run before its return.
returns_after_the_mark() {
	unpack 0.5.0 "$NODE" log
	echo '{"at":"0ms","type":"crash","node":"n3"}' >plan
	meanwhile=$1 with_members --plan plan --no-hints --delay 5ms <<-'END'
		# Without a snapshot, the mark stays in the log.
		sed -i 's/ --snapshot-every 10//' node
		states 5 n3
		# An old node is silent at its start.
		printf '/"type":"%s",/d\n' status request_vote >>n3.edit
		start --members n1,n2,n3 -n "n4=$NODE --data n4 --join"
		kv --to n1 put a 1
		[ "$(kv --to n1 status | jq -c '[.store_version, .outdated]')" = '[6,null]' ]
		eval "$meanwhile"
		kv --to n1 put a 2
		kv net restart n3
		sleep 3
		! grep -F '["version",6' n3.input || fail 'n3 got the mark'
		kv health >health 2>&1 && fail 'the cluster is healthy'
		grep 'n3 runs a release that is too old' health

		rm n3.edit
		kv net restart n3
		kv wait caught-up
		[ "$(kv --to n3 get a)" = 2 ]
	END
}

@test "a member that is too old and starts late is refused before it gets the mark" {
	returns_after_the_mark ''
}

@test "a late member gets no mark from nodes that have loaded it from their logs" {
	returns_after_the_mark 'kv net restart n1; kv net restart n2'
}

@test "a late member gets no mark from a leader that has joined in its absence" {
	returns_after_the_mark 'kv join n4; kv transfer n4'
}

@test "a node among members that are too old changes no file, and keeps running" {
	with_members <<-'END'
		start
		kv put a 1 && kv transfer n2 && kv wait caught-up
		kv net crash n1
		for id in n2 n3; do states 5 $id && kv net restart $id; done
		kv --to n2 put a 2
		kv net restart n1
		sleep 2
		cksum n1/* >before
		kv --to n2 put a 3
		sleep 3
		cksum n1/* | diff before -
		[ "$(kv --to n1 status | jq -c '[.leader, (.outdated | sort)]')" = '[null,["n2","n3"]]' ]
		[ "$(kv --to n3 get a)" = 3 ]
	END
}

@test "empty nodes found no cluster beside the data of a member that is too old" {
	with_members <<-'END'
		start
		kv put a precious && kv wait caught-up
		kill $! && wait
		rm -r n1 n2
		states 5 n3
		# Each node has a netfault of its own, which cannot report the directories of the others.
		for id in n1 n2 n3; do
			netfault --listen unix:$id.sock $(printf -- '--peer %s=unix:%s.sock\n' n1{,} n2{,} n3{,} | grep -v $id) \
				-n "$id=bash node $id" 2>>log </dev/null &
		done
		sleep 4
		grep "node 'n1' is empty, .* while 'n3' holds data" log
		[ "$(kv -s unix:n1.sock --to n1 status | jq .cluster_id)" = null ]
	END
}

@test "a joiner does not become a voter under a leader that is too old" {
	with_members <<-'END'
		states 5 n1
		# An old leader's request for the status has no version.
		sed -i '1i s/"type":"status","msg_id":1,"understands":[0-9]*/"type":"status","msg_id":1/' n1.edit
		netfault --listen unix:net --members n1 -n 'n1=bash node n1' -n "n2=$NODE --data n2 --join" 2>log </dev/null &
		kv --to n1 put a 1
		kv --to n1 join n2 && fail 'n2 has joined'
		grep "^n2: .*node 'n1' runs a release before 0.6.0" log
		[ "$(kv --to n1 status | jq -c .voters)" = '["n1"]' ]
		kv --to n1 put a 2
	END
}
