#!/usr/bin/env bats
# paxos-node: true replies, quorums that intersect, complete register transfers and bounded lines.  All in virtual time.
# bats file_tags=tool:paxos-node,tier:rest,each-protocol,sanitized-long
# inputs: $NODE netfault

NODE=${NODE:-paxos-node}
load node.bash
load paxos.bash

setup() {
	paxos_setup
	: >plan
}

# request MS NODE FIELDS: a request whose msg_id is its time.
request() {
	printf '{"at":%d000000,"src":"c%d","dest":"%s","body":{"msg_id":%d,%s}}\n' "$1" "$1" "$2" "$1" "$3"
}

# cluster UNTIL OPTION... <REQUESTS: runs netfault with the file `plan`.
cluster() {
	netfault --lockstep --seed 1 --plan plan --until "$@" >replies 2>log
}

# reply MS FILTER: prints a part of the reply to that request.
reply() {
	jq -c "select(.body.in_reply_to == $1).body | $2" replies
}

# writer_scene <SCENE: n1 leads, and a client's write waits in slot 1.
writer_scene() {
	leader_scene <<-.
		210 c1 $write
		> *
		$(cat)
	.
}
write='{"type":"write","msg_id":1,"key":"x","value":1}'

@test "deposed leader: an equal text from another ballot makes the waiting write indefinite" {
	writer_scene <<-.
		220 n2 {"type":"accept","ballot":[2,"n2"],"slot":1,"upto":1,"incarnation":2,"values":[$write]}
		> n2 {"type":"accepted"}
		> c1 {"type":"error","code":0}
	.
}

@test "deposed leader: a write that the successor found in the old ballot succeeds" {
	writer_scene <<-.
		220 n2 {"type":"accept","ballot":[2,"n2"],"in":[1,"n1"],"slot":1,"upto":1,"incarnation":2,"values":[$write]}
		> n2 {"type":"accepted"}
		> c1 {"type":"write_ok"}
	.
}

@test "quorums: a joiner uses those of the cluster, whatever its options" {
	echo '{"at":"3s","type":"crash","node":"n1"}' >plan
	for options in '' '--quorum2 2' '--quorum1 1 --quorum2 5'; do
		{
			request 1000 n1 '"type":"leave","node":"n5"'
			request 1500 n1 '"type":"join","node":"n6"'
			request 3500 n6 '"type":"status"'
		} | cluster 4s -n 5 -n n6="paxos-node --volatile --join $options" --members n1,n2,n3,n4,n5 -- \
			paxos-node --volatile --quorum2 2
		assert_equal "$(reply 3500 '[.votes, .quorums]')" '[true,{"quorum1":4,"quorum2":2}]'
	done
}

@test "quorums: a cluster of majorities states them before it promotes a joiner with other options" {
	{
		request 1000 n1 '"type":"join","node":"n4"'
		request 3500 n4 '"type":"status"'
	} | cluster 4s -n 3 -n n4="paxos-node --volatile --join --quorum2 1" --members n1,n2,n3 -- paxos-node --volatile
	assert_equal "$(reply 3500 '[.votes, .quorums]')" '[true,null]'
	grep -q "node 'n4' uses the cluster's quorums" log
}

@test "quorums: initial members with different options do not start, and report it" {
	request 3500 n1 '"type":"status"' | cluster 4s -n 2 -n n3='paxos-node --volatile --quorum1 1' -- paxos-node --volatile
	assert_equal "$(reply 3500 '[.votes, .leader]')" '[false,null]'
	grep -q "node 'n1' does not vote: its quorum options differ from those of 'n3'" log
}

@test "quorums: new options take effect once all members have them, and registers survive" {
	request 1000 n1 '"type":"propose","instance":"r","value":1' | cluster 2s -n 3 -- paxos-node --data '{id}'
	{
		request 1000 n1 '"type":"status"'
		request 2000 n1 '"type":"status"'
	} | cluster 3s -n n1='paxos-node --data n1 --quorum1 1' -n n2='paxos-node --data n2' -n n3='paxos-node --data n3'
	assert_equal "$(reply 2000 '[.quorums, .last_index]')" "$(reply 1000 '[null, .last_index]')"
	{
		request 1000 n2 '"type":"status"'
		request 1100 n3 '"type":"propose","instance":"r","value":2'
	} | cluster 2s -n 3 -- paxos-node --data '{id}' --quorum1 1
	assert_equal "$(reply 1000 .quorums) $(reply 1100 .value)" '{"quorum1":1,"quorum2":3} 1'
}

@test "roles: initial members that only learn become learners, even if they are the majority" {
	local learner='paxos-node --volatile --roles learner'
	echo '{"at":"3s","type":"crash","node":"n3"}' >plan
	for options in '' '--quorum2 2'; do
		# shellcheck disable=SC2086      # words
		{
			request 4000 n7 '"type":"write","key":"a","value":1'
			request 4500 n7 '"type":"status"'
		} | cluster 5s -n 3 -n n4="$learner $options" -n n5="$learner $options" -n n6="$learner $options" \
			-n n7="$learner $options" -- paxos-node --volatile $options
		assert_equal "$(reply 4000 .type) $(reply 4500 '[.voters, .votes]')" '"write_ok" [["n1","n2","n3"],false]'
	done
}

@test "roles: the join of a node that is not an acceptor succeeds when it has caught up" {
	for roles in learner proposer; do
		{
			request 1000 n1 '"type":"join","node":"n4"'
			request 2000 n2 '"type":"join","node":"n4"'
			request 2500 n4 '"type":"status"'
		} | cluster 3s -n 3 -n n4="paxos-node --volatile --join --roles $roles" --members n1,n2,n3 -- paxos-node --volatile
		assert_equal "$(reply 1000 .type) $(reply 2000 .type) $(reply 2500 .learners)" '"join_ok" "join_ok" ["n4"]'
	done
}

@test "join: a joiner that has waited long gets no advice to use --founding" {
	request 4000 n1 '"type":"join","node":"n4"' |
		cluster 5s --delay 5ms -n 3 -n n4="paxos-node --volatile --join" --members n1,n2,n3 -- paxos-node --volatile
	assert_equal "$(reply 4000 .type) $(grep -c -e --founding log)" '"join_ok" 0'
}

@test "grid: a member that lost its disk votes again" {
	printf 'n1 n2\nn3 n4\n' >grid
	printf '%s\n' '{"at":"2s","type":"crash","node":"n4","for":"100ms"}' '{"at":"4s","type":"crash","node":"n3"}' >plan
	{
		request 1000 n1 '"type":"transfer","to":"n1"'
		request 4500 n1 '"type":"write","key":"a","value":1'
	} | cluster 5s -n 4 -- paxos-node --volatile --quorum-grid grid
	assert_equal "$(reply 4500 .type)" '"write_ok"'
}

promotion='{"type":"config","voters":["n2","n1"],"learners":[],"version":1,"epoch":1,'
promotion+='"changed":{"node":"n1","voter":false}}'

# promoted_scene <SCENE: n1 is a joiner that n2 has promoted, and it has requested the registers.
promoted_scene() {
	play --join --data d --seed 1 --election-timeout 100s <<-.
		1 n2 {"type":"accept","ballot":[1,"n2"],"slot":1,"upto":1,"incarnation":2,"values":[$promotion]}
		> *
		2 net {"type":"tick"}
		> *
		$(cat)
	.
}

# digest NAME...: prints the field of a page that follows these registers (paxos_digest).
digest() {
	local digest=1 name byte
	for name; do
		((digest ^= 0xcbf29ce484222325))
		for byte in $(printf '%s\0' "$name" | od -An -tu1); do digest=$(((digest ^ byte) * 0x100000001b3)); done
		digest=$((((digest ^ (digest >> 32 & 0xffffffff)) & ((1 << 52) - 1)) + 1))
	done
	echo ",\"digest\":$digest"
}

# page AFTER NAME MORE [FIELDS]: a sync_ok with one register.
page() {
	printf '{"type":"sync_ok","epoch":1,"after":"%s","more":%s,"complete":true,"incarnation":2%s,' "$1" "$3" "${4-}"
	printf '"registers":[{"instance":"%s","promised":[1,"n2"],"accepted":{"ballot":[1,"n2"],"value":1}}]}' "$2"
}

@test "sync: a page that does not continue the earlier pages starts the transfer again" {
	promoted_scene <<-.
		3 n2 $(page x y false)
		4 n2 $(page '' a true)
		> n2 {"type":"sync","after":"a"}
		5 n2 $(page a b false ',"digest":7')
		> n2 {"type":"sync","after":""}
	.
	run -1 grep synced d/*.log
}

@test "sync: a page for a backup does not start the transfer again" {
	promoted_scene <<-.
		3 n2 $(page '' a true)
		> n2 {"type":"sync","after":"a"}
		4 n2 $(page a b true "$(digest a)")
		> n2 {"type":"sync","after":"b"}
		5 n2 $(page '' a true ',"nonce":7')
		6 n2 $(page b c false "$(digest a b)")
	.
	grep -q synced d/*.log
}

@test "snapshot: a chunk that is empty or has a wrong header causes at most one request" {
	founder_scene <<-'.'
		1 n2 {"type":"chosen","ballot":[1,"n2"],"upto":0,"incarnation":2}
		> *
		2 n2 {"type":"install_snapshot","ballot":[1,"n2"],"last_included_index":9,"offset":0,"data":"","done":false}
		3 n2 {"type":"install_snapshot","ballot":[1,"n2"],"last_included_index":9,"offset":0,"data":"x\n","done":false}
		> n2 {"type":"install_snapshot_ok","offset":2}
		60 net {"type":"tick"}
		> n2 {"type":"install_snapshot_ok","offset":0}
	.
}

@test "status: a re-admitted member votes once its promotion is chosen" {
	play --join --data d --seed 1 --election-timeout 100s <<-'.'
		1 n2 {"type":"accept","ballot":[1,"n2"],"slot":1,"incarnation":2,"values":[{"type":"noop"}]}
		> *
	.
	local named
	named="${promotion%\}},\"incarnations\":{\"n1\":$(jq -s 'map(.body.incarnation // empty)[0]' scene.out)}}"
	play --join --data d --seed 1 --election-timeout 100s <<-.
		2 n2 {"type":"accept","ballot":[1,"n2"],"slot":2,"incarnation":2,"values":[$named]}
		> *
		3 c1 {"type":"status","msg_id":1}
		> c1 {"voters":["n2","n1"],"votes":false}
		> n2 {"type":"hello"}
		4 n2 {"type":"chosen","ballot":[1,"n2"],"upto":2,"incarnation":2}
		> *
		4 c1 {"type":"status","msg_id":2}
		> c1 {"votes":true}
	.
}

@test "first start: a register of an earlier attempt does not reach a member that has no cluster id yet" {
	founder_scene <<-'.'
		1 n2 {"type":"prepare","ballot":[1,"n2"],"instance":"r","incarnation":2,"cluster_id":1}
		> *
		2 n2 {"type":"chosen","instance":"r","value":"old","incarnation":77,"cluster_id":1}
		3 n2 {"type":"prepare","ballot":[2,"n2"],"instance":"r","incarnation":2,"cluster_id":1}
		> n2 {"type":"promise","accepted":null}
	.
}

@test "identity: --founding on two wiped members does not overwrite the survivor" {
	request 1000 n1 '"type":"write","key":"k","value":1' | cluster 2s -n 3 -- paxos-node --data '{id}'
	rm -r n1 n2
	for n in n1 n2; do "$NODE" --id $n --nodes n1,n2,n3 --data $n --founding </dev/null; done
	{
		request 1000 n1 '"type":"write","key":"k","value":2'
		request 2000 n1 '"type":"status"'
		request 2001 n3 '"type":"status"'
		request 2002 n3 '"type":"read","key":"k","stale":true'
	} | cluster 3s --seed 2 -n 3 -- paxos-node --data '{id}'
	assert_not_equal "$(reply 2000 .cluster_id)" "$(reply 2001 .cluster_id)"
	assert_not_equal "$(reply 2002 .value)" 2
	grep -q 'belongs to another cluster' log
}

@test "backup: a reply to an earlier request for registers does not count" {
	with_nonce writer_scene <<-'.'
		211 n2 {"type":"accepted","ballot":[1,"n1"],"slot":1,"count":1,"incarnation":2}
		> *
		212 c2 {"type":"backup","msg_id":1}
		> *
		213 n2 {"type":"accepted","ballot":[1,"n1"],"chosen":1,"round":1,"incarnation":2}
		> *
		214 n2 {"type":"sync_ok","after":"","complete":true,"digest":1,"nonce":7,"incarnation":2,"registers":[]}
		215 n2 {"type":"sync_ok","after":"","complete":true,"nonce":NONCE,"incarnation":2,"registers":[]}
		> c2 {"type":"backup_ok"}
	.
}

@test "lines: large values that arrived out of order are sent one per message" {
	local value
	value="{\"type\":\"write\",\"key\":\"x\",\"value\":\"$(printf '%0600000d' 0)\"}"
	"$NODE" --id n1 --nodes n1,n2,n3 --data d --founding </dev/null
	{
		at 1 n2 "{\"type\":\"accept\",\"ballot\":[1,\"n2\"],\"slot\":2,\"values\":[$value,$value]}"
		at 2 n2 "{\"type\":\"accept\",\"ballot\":[1,\"n2\"],\"slot\":1,\"upto\":3,\"values\":[$write]}"
		at 3 n2 '{"type":"prepare","ballot":[2,"n2"],"from":2}'
		at 4 n3 '{"type":"catchup","from":2}'
	} | "$NODE" --id n1 --data d --lockstep --seed 1 >replies
	run -0 jq -c '.body | select(.offset == 0) | [(.data | capture("type.:.(?<type>[a-z_]*)").type), .bytes < 700000]' replies
	assert_output $'["promise",true]\n["chosen_values",true]'
}

@test "lines: large registers reach a joiner in several pages" {
	local value
	value=$(printf '%0600000d' 0)
	{
		for i in 1 2 3; do request $((1000 + i)) n1 "\"type\":\"propose\",\"instance\":\"r$i\",\"value\":\"$value\""; done
		request 1200 n1 '"type":"join","node":"n2"'
		request 1900 n2 '"type":"status"'
	} | cluster 2s --trace trace -n 1 -n n2='paxos-node --volatile --join' --members n1 -- paxos-node --volatile
	assert_equal "$(reply 1900 .registers)" 3
	assert [ "$(wc -L <trace)" -lt 700000 ]
}

@test "blank joiner: late messages of a former cluster leave nothing that keeps it from joining" {
	{
		at 1 n2 '{"type":"accept","ballot":[9,"n2"],"slot":5,"from":1,"incarnation":77,"values":[]}'
		at 2 n2 "{\"type\":\"accept\",\"ballot\":[9,\"n2\"],\"slot\":5,\"incarnation\":77,\"values\":[$write]}"
		at 3 n2 '{"type":"chosen","instance":"r","value":"old"}'
		at 4 n2 '{"type":"prepare","ballot":[10,"n2"],"from":1,"incarnation":77}'
	} | "$NODE" --id n1 --join --data n1 --lockstep --seed 1 >/dev/null
	{
		request 1000 n2 '"type":"join","node":"n1"'
		request 2000 n1 '"type":"write","key":"a","value":1'
		request 2100 n1 '"type":"propose","instance":"r","value":"new"'
	} | cluster 3s -n n1='paxos-node --join --data n1' -n n2='paxos-node --data n2' --members n2
	assert_equal "$(reply 1000 .type) $(reply 2000 .type) $(reply 2100 .value)" '"join_ok" "write_ok" "new"'
}

@test "join: the reply waits until a quorum of the new voters has stored the change" {
	sed 's/$/\n> */' <<-. | with_nonce leader_scene
		203 n2 {"type":"accepted","ballot":[1,"n1"],"incarnation":2}
		210 c2 {"type":"join","msg_id":1,"node":"n4"}
		211 n4 {"type":"status_ok","in_reply_to":1,"understands":6,"ballot":null,"voters":[]}
		231 n2 {"type":"accepted","ballot":[1,"n1"],"slot":1,"count":1,"incarnation":2}
		232 n4 {"type":"accepted","ballot":[1,"n1"],"slot":1,"count":1,"incarnation":4}
		233 n2 {"type":"accepted","ballot":[1,"n1"],"slot":2,"count":1,"incarnation":2}
		260 c3 {"type":"status","msg_id":1}
		$(sync_ok 261 n2 '"complete":true,"incarnation":2')
		$(sync_ok 262 n4 '"complete":true,"incarnation":4')
		290 net {"type":"tick"}
	.
	run -0 jq -c 'select(.dest == "c2" or .dest == "c3").body | [.type, .commit_index]' scene.out
	assert_output $'["status_ok",2]\n["join_ok",null]'
}

@test "leave: the reply waits until a quorum of the remaining voters has stored the change" {
	sed 's/$/\n> */' <<-. | with_nonce writer_scene
		211 n2 {"type":"accepted","ballot":[1,"n1"],"slot":1,"count":1,"incarnation":2}
		212 c2 {"type":"leave","msg_id":1,"node":"n3"}
		213 n2 {"type":"accepted","ballot":[1,"n1"],"slot":2,"count":1,"incarnation":2}
		$(sync_ok 214 n2 '"known":true,"incarnation":2')
		240 c3 {"type":"status","msg_id":1}
		$(sync_ok 241 n2 '"complete":true,"incarnation":2')
		270 net {"type":"tick"}
	.
	run -0 jq -r 'select(.dest == "c2" or .dest == "c3").body.type' scene.out
	assert_output $'status_ok\nleave_ok'
}

@test "lost majority: a node with a missing slot keeps only the slots before it" {
	founder_scene <<-.
		10 n2 {"type":"accept","ballot":[1,"n2"],"slot":1,"incarnation":2,"values":[$write]}
		> *
		20 n2 {"type":"accept","ballot":[1,"n2"],"slot":4,"incarnation":2,"values":[{"type":"write","key":"x","value":4},{"type":"config","voters":["n2","n3"],"learners":[],"version":1}]}
		> *
	.
	run "$NODE" --id n1 --data d --new-cluster-may-lose-writes
	assert_success
	assert_output --partial "up to index 1. "
	run "$NODE" --id n1 --data d <<<'{"src":"c1","dest":"n1","body":{"type":"read","msg_id":1,"key":"x"}}'
	assert_output --partial '"type":"read_ok","value":1,'
}

@test "snapshot: a transfer is not continued from a new file of the same index" {
	founder_scene <<-'.'
		1 n2 {"type":"accept","ballot":[1,"n2"],"slot":1,"incarnation":2,"values":[{"type":"noop"}]}
		> *
		2 n2 {"type":"chosen","ballot":[1,"n2"],"upto":1,"incarnation":2}
		> *
		3 c1 {"type":"snapshot","msg_id":1}
		> *
		4 n3 {"type":"install_snapshot_ok","last_included_index":1,"offset":10}
		> n3 {"type":"install_snapshot","offset":10,"data":"","done":true}
		5 n3 {"type":"install_snapshot_ok","last_included_index":1,"offset":0}
		> n3 {"type":"install_snapshot","offset":0}
		6 n3 {"type":"install_snapshot_ok","last_included_index":1,"offset":10}
		> n3 {"type":"install_snapshot","offset":10}
	.
	assert_equal "$(grep -c '"data":""' scene.out)" 1
}
