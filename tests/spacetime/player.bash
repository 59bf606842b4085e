# player: runs for the tests of the player, and access to the scene in its page.

# request MILLISECONDS CLIENT NODE FIELDS
request() {
	printf '{"at":%d000000,"src":"%s","dest":"%s","body":{"msg_id":%d,%s}}\n' "$1" "$2" "$3" "$1" "$4"
}

# partition_run PROGRAM [NODES]: n1 leads, and is cut off from 300 to 900 ms.  It receives x=2, and the others commit x=3.
partition_run() {
	echo '{"at":"300ms","type":"partition","groups":[["n1"],["*"]],"for":"600ms"}' >plan
	{
		request 150 c1 n1 '"type":"transfer","to":"n1"'
		request 250 c1 n1 '"type":"write","key":"x","value":1'
		request 310 c1 n1 '"type":"write","key":"x","value":2'
		request 800 c2 n2 '"type":"write","key":"x","value":3'
	} | netfault --lockstep --scratch --seed 3 --delay 5ms --plan plan --until 1200ms --trace trace -n "${2:-3}" -- "$1" --quiet >replies 2>log
}

# n1 proposes red, and n2 accepts it.  n1 crashes before it learns that, and n3 then proposes blue.
register_run() {
	printf '%s\n' '{"at":"300ms","type":"link","link":"n1>n3","loss":"1"}' '{"at":"317ms","type":"crash","node":"n1"}' >plan
	{
		request 300 c1 n1 '"type":"propose","instance":"colour","value":"red"'
		request 320 c2 n3 '"type":"propose","instance":"colour","value":"blue"'
	} | netfault --lockstep --scratch --seed 3 --delay 5ms --plan plan --until 400ms --trace trace -n 3 -- paxos-node --quiet >replies 2>log ||
		[ $? = 1 ]
}

# header NODE...
header() {
	jq -nc '{trace: 1, seed: 1, lockstep: true, command: [], options: [], nodes: $ARGS.positional}' --args "$@"
}

# message MILLISECONDS SRC DEST BODY: it arrives 1 ms later.
message() {
	jq -nc --argjson ms "$1" --arg src "$2" --arg dest "$3" --argjson body "$4" '{$src, $dest} as $link | $link + {seq: $ms}
		| . + {at: ($ms * 1e6), event: "send", message: ($link + {$body})}, . + {at: (($ms + 1) * 1e6), event: "deliver"}'
}

# fault MILLISECONDS JSON
fault() {
	echo "{\"at\":${1}000000,\"event\":\"fault\",\"fault\":$2}"
}

# long_trace EVENTS: one message per millisecond.
long_trace() {
	header a b
	awk -v count=$(($1 / 2)) 'BEGIN {
		for (i = 1; i <= count; i++) {
			start = sprintf("{\"at\":%d000000,\"src\":\"a\",\"dest\":\"b\",\"seq\":%d,\"event\":", i, i)
			print start "\"send\",\"message\":{\"src\":\"a\",\"dest\":\"b\",\"body\":{\"type\":\"gossip\"}}}\n" start "\"deliver\"}"
		}
	}'
}

hostile_trace() {
	local text='</script><img src=x onerror=alert(1)><!--]]>&amp;@SCRIPT@' json
	json=$(jq -n --arg text "$text" '$text')
	header "$text" b
	message 1 "$text" b "{\"type\":$json}"
	message 3 "$text" b "{\"type\":\"append_entries\",\"term\":1,\"prev_log_index\":0,\"entries\":[{\"term\":1,\"command\":$json}]}"
	message 5 "$text" b "{\"type\":\"accept\",\"ballot\":[1,$json],\"instance\":$json,\"value\":$json}"
	echo '{"at":7000000,"event":"send","src_base64":"/wA8","dest":"b","seq":1,"text_base64":"/wA8L3NjcmlwdD4="}'
}

# scene FILTER [OPTION...]: applies a jq filter to the scene of the file `trace`.  final(KIND) yields the facts at its end.
scene() {
	spacetime --play "${@:2}" trace >page.html || return
	grep '^{"settings"' page.html | jq -rc '[.settings.processes[].name] as $names
		| def final($kind): .facts | map(select(.[0] == $kind)) | group_by(.[1:3])[] | last
			| {node: $names[.[1]], key: .[2], number: .[4], unproven: (.[6] == 1), text: .[7]};'"$1"
}
