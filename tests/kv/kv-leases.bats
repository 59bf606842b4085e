#!/usr/bin/env bats
# kv leases and kv list --keys, and their requests.
# bats file_tags=tool:kv,tool:raft-node,tool:paxos-node,tier:rest,each-protocol
# inputs: $NODE hashring kv netfault
# shellcheck disable=SC2016,SC2154  # child shells expand their variables; setup.bash sets patience, and run sets stderr

load ../lib/setup

NODE=${NODE:-raft-node}
export FAULTLINE_SERVER=unix:net

kv() { command kv -t "${patience}s" "$@" 3>&-; }

# serve SOCKET NETFAULT-ARGUMENT...
serve() {
	netfault --listen "unix:$1" "${@:2}" </dev/null 2>>log 3>&- &
	servers+=($!)
	eventually listening "$1"
}

teardown() {
	touch finished
	kill "${servers[@]}"
	cat log
}

# hold KV-ARGUMENT...: runs a job in the background until the test ends.
hold() {
	command kv --ttl 1h "$@" -- sh -c 'until [ -e finished ]; do sleep 0.05; done' 2>>log 3>&- &
	servers+=($!)
}

shows() { [ "$(kv leases --json "$1" | jq -sc "map($2)")" = "$3" ]; }

# send BODY: prints the reply's body.
send() {
	echo '{"src":"c1","dest":"n1","body":{"msg_id":1,'"$1"'}}' | socat -t "$patience" - "UNIX-CONNECT:${2:-net}" | jq -c .body
}

@test "every node lists the leases and then the locks, with holder, waiters and keys" {
	serve net -n 3 -- "$NODE" --volatile
	run -0 kv leases
	assert_output ''
	kv lease $'tab\tbed' --ttl 1h
	kv lease worker --ttl 1h
	kv put a 1 --lease worker
	kv put b 1 --lease worker
	hold lock jobs/backup
	eventually shows jobs/ .waiters '[0]'
	hold lock jobs/backup
	hold elect jobs/backup
	eventually shows jobs/ '[.waiters, (.queue | length)]' '[[2,2]]'
	holder=$(kv leader jobs/backup)
	kv put c 1 --lease "$holder"
	for node in n1 n2 n3; do
		run -0 kv --to $node leases
		assert_equal "$(cut -f 1-4,6 <<<"$output")" "$(printf '%s\t%s\t%s\t%s\t%s\n' \
			'"tab\tbed"' lease '"tab\tbed"' 0 0 worker lease worker 0 2 jobs/backup lock "$holder" 2 1)"
		assert_line --index 1 --regexp $'\t3[0-9]{3}\\.[0-9]s\t'
	done
	shows work .name '["worker"]'
	shows $'tab\t' .kind '["lease"]'
	shows "$holder" .name '[]'
}

@test "a minimum hold is not a waiter, and is the holder once its job has ended" {
	serve net -n 1 -- "$NODE" --volatile
	run -0 kv lock --min-hold 1h nightly -- kv leases --json
	assert_equal "$(jq -c '[.waiters, (.holder | endswith(".hold"))]' <<<"$output")" '[0,false]'
	shows nightly '[.holder, .waiters, .ttl_ms]' "[[\"$(kv leader nightly)\",0,3600000]]"
}

@test "a client that waits out an earlier hold is a waiter" {
	serve net -n 1 -- "$NODE" --volatile
	kv lock --ttl 1h --min-hold 1h nightly -- sh -c 'until [ -e go ]; do sleep 0.05; done' &
	first=$!
	eventually shows nightly .kind '["lock"]'
	hold lock nightly
	eventually shows nightly .waiters '[1]'
	touch go
	wait $first
	shows nightly '[.holder, .waiters]' "[[\"$(kv leader nightly)\",1]]"
}

@test "more leases and locks than fit into a page are listed once each, in order" {
	serve net -n 1 -- "$NODE" --volatile
	kv wait leader
	seq 12000 | awk '{
		lock = $1 % 2 ? "" : ",\"lock\":\"k" $1 * 7919 % 12007 "\""
		printf "{\"src\":\"c1\",\"dest\":\"n1\",\"body\":{\"type\":\"lease\",\"msg_id\":%d,\"ttl\":3600000,", $1
		printf "\"lease\":\"l%d\"%s}}\n", $1 * 7919 % 12007, lock
	}' | tee requests | socat -t "$patience" - UNIX-CONNECT:net >replies
	jq -r '.body | if .lock then "lock " + .lock else "lease " + .lease end' requests | LC_ALL=C sort >expected
	kv leases | awk '{ print $2, $1 }' | cmp - expected
	run -0 send '"type":"locks","limit":3,"after":"k5"'
	assert_equal "$(jq -r '.items[].name, .more' <<<"$output")" "$(grep -m 3 ' k5.' expected | cut -c 6-; echo true)"
}

@test "a list in a session, or with a wrong field, is refused" {
	serve net -n 1 -- "$NODE" --volatile
	kv wait leader
	for fields in '"locks","session":"s","seq":1' '"leases","scope":"*","session":"s","seq":1' '"leases"' '"leases","scope":""' \
		'"leases","scope":"*","after":1' '"leases","scope":"*","prefix":{"json":"["}' '"locks","limit":0'; do
		assert_equal "$(send "\"type\":$fields" | jq .code)" 12
	done
}

@test "a client under rights sees its own leases, and the locks that it may read" {
	long=$(printf 'l%063d' 0)
	printf 'allow %s\n' 'shop write shop/' 'billing write billing/' "$long write long/" >rules
	serve net -n 3 --rights rules --listen-clients={shop=unix:shop,billing=unix:billing,"$long"=unix:long} -- "$NODE" --volatile
	kv lease shop/secret --ttl 1h
	for client in shop billing long; do
		kv -s unix:$client lease shop/worker --ttl 1h
		kv -s unix:$client lock $client/job --min-hold 1h -- true
	done
	run -0 kv -s unix:shop leases shop/
	assert_equal "$(cut -f 1 <<<"$output")" $'@shop/shop/worker\nshop/job'
	run -2 --separate-stderr kv -s unix:shop leases
	assert_equal "$(cut -f 1 <<<"$output")" @shop/shop/worker
	assert_equal "$stderr" "kv: cannot list the locks: client 'shop' may not list all keys: it may read \"shop/\""
	run -2 --separate-stderr kv -s unix:shop leases billing/
	assert_output ''
	run -2 --separate-stderr kv -s unix:long leases
	assert_output --regexp $'^@[0-9a-f]{24}~[^\n]*$'
	run -0 kv -s unix:long lock long/other --min-hold 1h -- kv leases long/other
	refute_output --partial .hold
	assert_equal "$(send '"type":"leases","scope":"@billing/x"' shop | jq -c .items)" '[]'
	assert_equal "$(kv leases | wc -l)" 8
	kv -s unix:shop put shop/a 1
	assert_equal "$(kv -s unix:shop list --keys --json shop/a)" '{"key":"shop/a","size":1}'
}

@test "a client behind two netfaults with rights sees only its own leases" {
	echo 'allow front write *' >group-rules
	printf 'allow %s\n' 'shop write shop/' 'billing write billing/' >rules
	serve a -n 1 --rights group-rules --listen-clients front=unix:front -- "$NODE" --volatile
	serve net -n ring='hashring -n a --requests' --group a=unix:front --rights rules \
		--listen-clients={shop=unix:shop,billing=unix:billing}
	for server in shop billing net; do kv -s unix:$server --to a lease shop/worker --ttl 1h; done
	assert_equal "$(kv -s unix:shop --to a leases shop/ | cut -f 1)" @front/@shop/shop/worker
}

@test "list --keys prints keys and sizes, and no value leaves the node" {
	serve net -n 1 --trace trace -- "$NODE" --volatile
	{
		printf '%s\n' '["a\nb","value"]' '["b",[1, 2]]' '[7,null]'
		seq -f '["k%04.0f","value"]' 2500
	} | kv import
	run -0 kv list --keys
	assert_equal "$output" "$(kv list | cut -f 1)"
	run -0 kv list --keys --json
	assert_line --index 0 '{"key":"a\nb","size":7}'
	assert_line --index 2502 '{"key":7,"size":4}'
	assert_equal "$(kv list --keys --stale k0001)" k0001
	kv net nodes
	run -0 grep '"sizes":true,"items"' trace
	refute_output --partial value
	run -2 kv list --keys --sessions
	run -0 send '"type":"list","prefix":"k0001","sizes":true,"session":"s","seq":1'
	assert_equal "$(jq -c '[.sizes, .items]' <<<"$output")" '[null,[["k0001","value"]]]'
}

@test "both commands cover all groups behind a shard router" {
	for group in a b meta; do serve $group -n 1 -- "$NODE" --volatile; done
	serve net -n ring='hashring -n a,b --requests' --group={a=unix:a,b=unix:b,meta=unix:meta}
	seq -f '["k%04.0f","value"]' 3000 | kv import
	assert_equal "$(kv list --keys)" "$(seq -f k%04.0f 3000)"
	assert_equal "$(kv list --keys --json k3)" '{"key":"k3000","size":7}'
	for group in a b; do
		kv --to $group lease worker --ttl 1h
		kv --to $group lock job-$group --min-hold 1h -- true
	done
	kv --to meta lease mover --ttl 1h
	assert_equal "$(kv leases | cut -f 1,7 | xargs)" 'worker a job-a a worker b job-b b mover meta'
	shows job .group '["a","b"]'
}
