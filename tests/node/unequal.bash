# shellcheck shell=bash
# unequal: clusters in virtual time whose nodes have different memory budgets.  A request's time in ms is also its msg_id.

# text BYTES [CHARACTERS]: prints a JSON string of that length, without its quotes.
text() {
	yes "${2:-x}" | tr -d '\n' | head -c "$1"
}

# send MS NODE FIELDS: adds a request.  An @ in the fields stands for the content of the file `value`.
send() {
	{
		printf '{"at":%d000000,"src":"c%d","dest":"%s","body":{"msg_id":%d,%s' "$1" "$1" "$2" "$1" "${3%%@*}"
		[[ $3 != *@* ]] || { cat value && printf %s "${3#*@}"; }
		echo '}}'
	} >>requests
}

put_value() {
	send "$1" "$2" "\"type\":\"write\",\"key\":\"${3:-large}\",\"value\":\"@\""
}

fault() {
	echo "{\"at\":\"${1}ms\",\"type\":\"$2\",\"node\":\"$3\"}" >>plan
}

# run_nodes UNTIL BUDGET...: runs one node per budget, which options may follow.  A node with 8M or 12M also has a hard limit of 12 MiB.
# FIRST_RUN is a command that precedes each node.
run_nodes() {
	local nodes=() i=0 budget limit
	for budget in "${@:2}"; do
		limit=
		[[ ( $budget != 8M* && $budget != 12M* ) || -n ${SAN:-} ]] || limit='ulimit -d 12288;'
		nodes+=(-n "n$((++i))=${FIRST_RUN:-} $limit exec $NODE --memory $budget")
	done
	touch plan
	timeout 100 netfault --lockstep --scratch --seed 1 --delay 1ms --until "$1" --plan "$PWD/plan" --members n1,n2,n3 "${nodes[@]}" \
		<requests 2>log | jq -c '.body | .value |= if type == "string" then length else . end' >replies
	run ! grep -E "node 'n.' (ended with status|was killed by signal (6|11))" log
}

# reply MS FILTER: prints a part of that request's reply.  A value that is a string is replaced by its length.
reply() {
	jq -cr "select(.in_reply_to == $1) | $2" replies
}

assert_reply() {
	assert_equal "$1: $(reply "$1" "$2")" "$1: $3"
}
