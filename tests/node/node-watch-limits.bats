#!/usr/bin/env bats
# A node's limit of watches, through netfault and under rights.
# bats file_tags=tool:raft-node,tool:paxos-node,tool:netfault,tier:rest,each-protocol,sanitized-long
# inputs: $NODE kv netfault
# shellcheck disable=SC2154  # setup.bash sets patience

load ../lib/setup

# start_store NODE-ARGUMENT...
start_store() {
	printf 'allow %s\n' 'shop write shop/' 'billing write billing/' >rules
	netfault -n 1 --listen unix:root --rights rules --listen-clients shop=unix:shop --listen-clients billing=unix:billing \
		-- "${NODE:-raft-node}" --volatile --metrics metrics "$@" </dev/null 2>log 3>&- &
	children=($!)
	as root wait leader
}

teardown() {
	kill "${children[@]}" 2>/dev/null || true
	cat log
}

as() { kv -s "unix:$1" -t "${patience}s" "${@:2}" 3>&-; }

# watches CLIENT FIRST LAST [PADDING]: prints the requests for the prefixes CLIENT/N/, each from a sender of its own.
watches() {
	seq "$2" "$3" | awk -v client="$1" -v padding="${4-}" '{
		printf "{\"src\":\"w%d\",\"dest\":\"n1\",\"body\":{\"type\":\"watch\",\"msg_id\":1,\"for\":3600000,", $1
		printf "\"prefix\":\"%s/%d/%s\"}}\n", client, $1, padding }'
}

# connect CLIENT: the descriptor $requests sends to the nodes, and the file CLIENT.out gets their lines.
connect() {
	mkfifo "$1.in"
	: >"$1.out"
	socat -b 65536 - "UNIX-CONNECT:$1" <"$1.in" >"$1.out" 3>&- &
	children+=($!)
	exec {requests}>"$1.in"
}

has_lines() { (($(grep -c "$2" "$1") == $3)); }

# send CLIENT FIRST LAST [PADDING]: waits for the replies after every 10,000 requests, which therefore neither queue nor time out.
send() {
	local first last replies
	for ((first = $2; first <= $3; first = last + 1)); do
		last=$((first + 9999 < $3 ? first + 9999 : $3))
		replies=$(grep -c watch_ok "$1.out" || true)
		watches "$1" "$first" "$last" "${4-}" >&"$requests"
		eventually has_lines "$1.out" watch_ok $((replies + last - first + 1))
	done
}

# bats test_tags=long
@test "a lone client holds and renews 100,000 watches, and beyond that only its own oldest ones end" {
	start_store --request-timeout "${patience}s" --memory 1G
	connect shop
	send shop 1 100000
	send shop 1 100000
	as shop put shop/1/a 1
	as shop put shop/100000/a 1
	eventually has_lines shop.out '"event"' 2
	eventually grep -x 'faultline_watches{id="n1"} 100000' metrics
	run -1 grep error shop.out

	# kv watch would start a second watch if the node were slow to reply, and so change the counts.
	shop_requests=$requests
	connect billing
	send billing 1 1
	eventually grep '"dest":"w1".*"code":11.*of which it keeps 100000' shop.out
	requests=$shop_requests send shop 100001 110000
	as billing put billing/1/a 1
	eventually grep billing/1/a billing.out
	eventually grep -x 'faultline_watches_canceled_total{id="n1"} 10001' metrics
	assert has_lines shop.out '"code":11' 10001
	eventually grep "watch limit reached: canceled a watch of '@shop/w" log
	(($(grep -c 'watch limit' log) < 100))
}

@test "watches take a sixteenth of the memory budget, and the client that holds most of it pays" {
	start_store --request-timeout "${patience}s" --memory 64M
	connect billing
	send billing 1 1000
	connect shop
	send shop 1 2000 "$(printf %03000d 0)"
	grep -q '"dest":"w1".*"code":11.*limit of 4194304 bytes.*--memory' shop.out
	as billing put billing/1/a 1
	eventually grep '"event"' billing.out
	run -1 grep error billing.out
	bytes=$(echo '{"src":"c1","dest":"n1","body":{"type":"status","msg_id":1}}' | socat -t "$patience" - UNIX-CONNECT:root |
		jq .body.watch_bytes)
	((bytes > 4000000 && bytes <= 4194304))
}
