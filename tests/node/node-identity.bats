#!/usr/bin/env bats
# Cluster identity: empty directories, cluster ids, and the indexes after a restore.  All runs use virtual time.
# bats file_tags=tool:raft-node,tool:paxos-node,tier:rest,each-protocol
# inputs: $NODE netfault

load node.bash

setup() {
	node_setup
	: >plan
}

# request MS NODE FIELDS
request() {
	printf '{"at":%d000000,"src":"c","dest":"%s","body":{"msg_id":%d,%s}}\n' "$1" "$2" "$1" "$3"
}

# isolate NODE SECONDS: from the start of the next run.
isolate() {
	echo '{"at":"0s","type":"isolate","node":"'"$1"'","for":"'"$2"'s"}' >>plan
}

# simulate SEED SECONDS [OPTION...] <REQUESTS: three initial members and those in $joiners; writes `replies` and `log`.
simulate() {
	local command="$NODE --data {id} ${*:3}" name more=()
	for name in ${joiners:-}; do more+=(-n "$name=$NODE --data {id} --join"); done
	# shellcheck disable=SC2086     # a command line
	netfault --lockstep --seed "$1" --until "$2s" --delay 1ms --plan plan -n 3 "${more[@]}" \
		--members n1,n2,n3 -- $command >replies 2>log
	: >plan
}

# reply MS FILTER
reply() {
	jq -c "select(.body.in_reply_to == $1).body | $2" replies
}

write_old() {
	request 1500 n1 '"type":"write","key":"old","value":1' | simulate 1 2 "$@"
	assert_equal "$(reply 1500 .type)" '"write_ok"'
}

make_backup() {
	{
		request 1000 n1 '"type":"write","key":"old","value":1'
		request 1500 n1 '"type":"backup"'
	} | simulate 1 2
	jq -j 'select(.body.type == "backup_ok").body.data' replies >backup
	rm -r n1 n2 n3
}

# message MS SENDER CLUSTER_ID FIELDS
message() {
	printf '{"at":%d000000,"src":"%s","dest":"n1","body":{%s,"cluster_id":%d}}\n' "$1" "$2" "$4" "$3"
}

# n1_of MEMBERS [OPTION...] <LINES: runs n1 alone, from an empty directory.
n1_of() {
	rm -rf n1
	"$NODE" --lockstep --seed 1 --id n1 --nodes "$1" --data n1 "${@:2}" >replies 2>log
}

# sent FIELD: its first value in a message of n1.
sent() {
	jq -s "map(.body.$1 // empty)[0]" replies
}

raft_only() {
	[ "$NODE" = raft-node ] || skip "paxos-node always waits for all initial members"
}

@test "a new cluster has one id on all nodes, keeps it over a restart, and differs from the next cluster" {
	for n in 1 2 3; do request 100$n n$n '"type":"status"'; done >requests
	simulate 1 2 <requests
	id=$(reply 1001 .cluster_id)
	assert_regex "$id" '^[0-9]{16}$'
	assert_equal "$(reply 1002 .cluster_id) $(reply 1003 .cluster_id)" "$id $id"
	simulate 2 2 <requests
	assert_equal "$(reply 1003 .cluster_id)" "$id"
	rm -r n1 n2 n3
	simulate 3 2 <requests
	refute [ "$(reply 1001 .cluster_id)" = "$id" ]
}

@test "the first transaction of version 2 succeeds with a member down since a power failure" {
	write_old
	isolate n3 9
	request 1500 n1 '"type":"txn","txn":[["add","n",1]]' | simulate 2 6
	assert_equal "$(reply 1500 .type)" '"txn_ok"'
}

@test "two empty directories of three do not start a cluster when the survivor replies within the wait" {
	write_old
	rm -r n1 n2
	isolate n3 1
	request 3000 n1 '"type":"read","key":"old"' | simulate 2 8
	assert_equal "$(reply 3000 .code)" 11
}

@test "two empty directories of a restored cluster do not start a cluster beside the survivor" {
	make_backup
	simulate 2 2 --restore backup </dev/null
	rm -r n1 n2
	request 3000 n1 '"type":"read","key":"old"' | simulate 3 8
	assert_equal "$(reply 3000 .code)" 11
}

@test "two empty directories of three never start a cluster, and name the absent member and the option" {
	write_old --wait-for-all
	rm -r n1 n2
	isolate n3 20
	request 5000 n1 '"type":"read","key":"old"' | simulate 2 10
	assert_equal "$(reply 5000 .code)" 11
	assert_regex "$(reply 5000 .text)" "from 'n3'; .*--(start-with-majority|founding)"
	grep -Eq "from 'n3'.*--(start-with-majority|founding)" log
}

@test "with --start-with-majority an empty majority starts after 2 s with a warning, and never merges with the survivor" {
	raft_only
	write_old
	rm -r n1 n2
	isolate n3 4
	{
		request 1800 n1 '"type":"status"'
		request 3000 n1 '"type":"write","key":"new","value":2'
		request 7000 n1 '"type":"list"'
		request 7001 n3 '"type":"status"'
	} | simulate 2 8 --wait-for-all --start-with-majority
	assert_equal "$(reply 1800 .role)" '"learner"'
	assert_equal "$(reply 7000 .items)" '[["new",2]]'
	assert_equal "$(reply 7001 .leader)" null
	grep -q "starts without a reply from 'n3'" log
	grep -q "'n3' ignores messages from 'n[12]', which belongs to another cluster" log
	grep -q '"key":"old"' n3/*.log
	run ! grep -q '"key":"new"' n3/*.log
}

@test "a late initial member with an empty directory does not vote on the word of one running member" {
	raft_only
	isolate n3 9
	request 3000 n1 '"type":"write","key":"old","value":1' | simulate 1 4 --start-with-majority
	isolate n2 5
	{
		request 4500 n3 '"type":"status"'
		request 7000 n3 '"type":"status"'
	} | simulate 2 8
	assert_equal "$(reply 4500 .role)" '"learner"'
	refute [ "$(reply 7000 .role)" = '"learner"' ]
}

@test "five voters lose nothing when two of the three initial members lose their directories" {
	joiners='n4 n5'
	{
		request 1000 n1 '"type":"join","node":"n4"'
		request 1500 n1 '"type":"join","node":"n5"'
		request 2500 n1 '"type":"write","key":"old","value":1'
	} | simulate 1 3
	rm -r n1 n2
	isolate n3 1
	{
		request 100 n1 '"type":"read","key":"old"'
		request 5000 n1 '"type":"status"'
	} | simulate 2 6
	assert_equal "$(reply 100 .value)" 1
	assert_equal "$(reply 5000 '.voters | length')" 5
}

@test "seven voters lose nothing when all initial members lose their directories" {
	raft_only
	joiners='n4 n5 n6 n7'
	{
		for n in 4 5 6 7; do request $((n * 300)) n1 '"type":"join","node":"n'$n'"'; done
		request 2900 n1 '"type":"write","key":"old","value":1'
	} | simulate 1 3
	rm -r n1 n2 n3
	request 100 n1 '"type":"read","key":"old"' | simulate 2 5
	assert_equal "$(reply 100 .value)" 1
}

@test "two restores of one backup get different ids and indexes, all above those of the backup" {
	make_backup
	{
		request 1 n1 '"type":"read","key":"old","index":true'
		request 1500 n1 '"type":"status"'
	} >requests
	simulate 2 2 --restore backup <requests
	id=$(reply 1500 .cluster_id) index=$(reply 1 .index)
	((index > 2 ** 50 && index < 2 ** 53 && $(reply 1500 .last_applied) >= index))
	rm -r n1 n2 n3
	simulate 3 2 --restore backup <requests
	refute [ "$(reply 1500 .cluster_id)" = "$id" ]
	refute [ "$(reply 1 .index)" = "$index" ]
}

@test "a node of an earlier restore of the same backup takes no entries from the next restore" {
	make_backup
	request 1500 n1 '"type":"write","key":"rehearsal","value":1' | simulate 2 2 --restore backup
	mv n3 kept
	rm -r n1 n2
	request 1500 n1 '"type":"write","key":"real","value":1' | simulate 3 2 --restore backup
	rm -r n3
	mv kept n3
	request 2000 n1 '"type":"write","key":"later","value":1' | simulate 4 4
	assert_equal "$(reply 2000 .type)" '"write_ok"'
	grep -q "belongs to another cluster" log
	run ! grep -q '"key":"later"' n3/*.log
}

@test "--new-cluster-may-lose-writes gives a new id and makes the indexes jump" {
	write_old
	request 1000 n1 '"type":"status"' | simulate 2 2
	id=$(reply 1000 .cluster_id)
	"$NODE" --id n1 --data n1 --new-cluster-may-lose-writes 2>log
	{
		request 1 n1 '"type":"read","key":"old","index":true'
		request 1000 n1 '"type":"status"'
	} | simulate 3 2
	(($(reply 1 .index) >= 2 ** 50))
	assert_regex "$(reply 1000 .cluster_id)" '^[0-9]{16}$'
	refute [ "$(reply 1000 .cluster_id)" = "$id" ]
}

@test "a restore of a restored cluster jumps again, even if the clock is behind its indexes" {
	make_backup
	{
		request 1000 n1 '"type":"read","key":"old","index":true'
		request 1500 n1 '"type":"backup"'
	} | simulate 2 2 --restore backup
	index=$(reply 1000 .index)
	jq -j 'select(.body.type == "backup_ok").body.data' replies >second
	rm -r n1 n2 n3
	request 1000 n1 '"type":"read","key":"old","index":true' | simulate 2 2 --restore second
	(($(reply 1000 .index) > index + 2 ** 31))
}

@test "a restored cluster does not adopt the id of a former member that still runs" {
	[ "$NODE" = paxos-node ] || skip "raft-node waits for the former cluster"
	make_backup
	joiners=n4
	{
		request 1000 n1 '"type":"join","node":"n4"'
		request 1900 n4 '"type":"status"'
	} | simulate 2 2 --restore backup
	id=$(reply 1900 .cluster_id)
	for seed in 3 4 5 6; do
		rm -r n1 n2 n3
		request 2000 n1 '"type":"status"' | simulate $seed 3 --restore backup
		assert_regex "$(reply 2000 .cluster_id)" '^[0-9]{16}$'
		refute [ "$(reply 2000 .cluster_id)" = "$id" ]
	done
}

@test "a node that has the id sends it to a member that has not learned it" {
	write_old
	echo '{"src":"n2","dest":"n1","at":1,"body":{"type":"flushing","cluster_id":1}}' |
		"$NODE" --lockstep --seed 1 --id n1 --data n1 >replies
	run -0 jq -r 'select(.body.type == "identity") | "\(.dest) \(.body.cluster_id)"' replies
	assert_output --regexp '^n2 [0-9]{16}$'
}

@test "a node whose first start ended before its log had a header starts by init" {
	mkdir n1
	: >n1/00000001.log
	request 1000 n1 '"type":"write","key":"x","value":1' | simulate 1 2 --id '{id}'
	assert_equal "$(reply 1000 .type)" '"write_ok"'
}

@test "a late message from a former cluster does not give an empty node its id" {
	late='"type":"append_entries","term":1,"leader_id":"n2","prev_log_index":0,"prev_log_term":0,"leader_commit":0'
	[ "$NODE" = raft-node ] || late='"type":"accept","ballot":[1,"n2"],"slot":1,"chosen":0,"values":[]'
	{
		echo '{"src":"n2","dest":"n1","at":1,"body":{'"$late"',"cluster_id":4503599627370497}}'
		request 1 n1 '"type":"status"'
	} | "$NODE" --lockstep --seed 1 --id n1 --nodes n1,n2,n3 --data n1 >replies
	assert_equal "$(reply 1 '[.cluster_id, .leader]')" '[null,null]'
	grep -q '"dest":"n2".*"type":"identity","nonce"' replies
}

@test "a founding voter takes entries only from a message that names its directory" {
	raft_only
	append='"type":"append_entries","term":1,"leader_id":"n2","prev_log_index":0,"prev_log_term":0,"leader_commit":0,'
	append+='"entries":[{"term":1,"command":{"type":"noop"}}]'
	request 1 n1 '"type":"status"' | n1_of n1,n2 --start-with-majority
	own=$(sent incarnation)
	{
		message 1 n2 1 '"type":"hello_ok","in_reply_to":'"$own"',"incarnation":7'
		message 2 n2 1 "$append"',"echo":5'
		request 3 n1 '"type":"status"'
		message 4 n2 1 "$append"',"echo":'"$own"
		request 5 n1 '"type":"status"'
	} | n1_of n1,n2 --start-with-majority
	assert_equal "$(reply 3 .last_index) $(reply 5 .last_index)" '0 1'
}

@test "an empty majority that has heard of a survivor's id does not start a cluster with that id" {
	raft_only
	id=5000000000000001
	request 1 n1 '"type":"status"' | tee lines | n1_of n1,n2,n3 --start-with-majority
	{
		message 2 n2 1 '"type":"hello_ok","in_reply_to":'"$(sent incarnation)"',"incarnation":7'
		message 3 n3 $id '"type":"request_vote","term":2,"last_log_index":9,"last_log_term":1,"pre_vote":true'
	} >>lines
	n1_of n1,n2,n3 --start-with-majority <lines
	{
		message 4 n3 $id '"type":"identity","echo":'"$(sent nonce)"
		for ms in 2100 2600; do request $ms n1 '"type":"status"'; done
	} >>lines
	n1_of n1,n2,n3 --start-with-majority <lines
	assert_equal "$(jq -s -c 'map(.body | select(.type == "request_vote").cluster_id) | unique' replies)" '[1]'
}

@test "an empty majority that has started without a survivor without an id does not merge with it" {
	raft_only
	vote='"type":"request_vote","term":2,"last_log_index":9,"last_log_term":1,"pre_vote":true'
	request 1 n1 '"type":"status"' | tee lines | n1_of n1,n2,n3 --start-with-majority
	{
		message 2 n2 1 '"type":"hello_ok","in_reply_to":'"$(sent incarnation)"',"incarnation":7'
		request 2010 n1 '"type":"status"'
		echo '{"at":2020000000,"src":"n3","dest":"n1","body":{'"$vote"'}}'
		request 2600 n1 '"type":"status"'
	} >>lines
	n1_of n1,n2,n3 --start-with-majority <lines
	grep -q "starts without a reply from 'n3'" log
	assert_equal "$(jq -s -c 'map(.body | select(.type == "request_vote").cluster_id) | unique' replies)" '[1]'
}

@test "a joiner whose snapshot waits to be loaded keeps the number of its cluster" {
	raft_only
	request 1500 n1 '"type":"snapshot"' | simulate 1 2
	head='"term":1,"leader_id":"n2","prev_log_index":0,"prev_log_term":0,"leader_commit":0'
	# In real time the lines of a file are taken in one turn, before the snapshot is loaded.
	{
		jq -Rsc '(split("\n")[0][9:] | fromjson | {last_included_index, last_included_term}) as $of |
			{src: "n2", dest: "n4", body: ($of + {type: "install_snapshot", term: $of.last_included_term,
			offset: 0, data: ., done: true, cluster: 5})}' n1/*.snapshot
		echo '{"src":"n2","dest":"n4","body":{"type":"append_entries",'"$head"',"cluster":4}}'
		request 1 n4 '"type":"status"'
	} >lines
	"$NODE" --id n4 --join --data n4 <lines >replies 2>log
	assert_equal "$(reply 1 .cluster)" 5
}

@test "a leave of a learner ends its join with error 14" {
	echo '{"at":"1005ms","type":"isolate","node":"n4","for":"1s"}' >>plan
	{
		request 1000 n1 '"type":"join","node":"n4"'
		request 1200 n1 '"type":"leave","node":"n4"'
	} | joiners=n4 simulate 1 3
	assert_equal "$(reply 1200 .type) $(reply 1000 .code)" '"leave_ok" 14'
}

@test "an emptied member that waits for a leader does not report its own cluster as another one" {
	write_old
	rm -r n3
	isolate n2 9
	request 5000 n3 '"type":"status"' | simulate 2 6
	assert_equal "$(reply 5000 .leader)" null
	run ! grep "another cluster" log
}
