# shellcheck shell=bash
# timeline: timed requests and faults for three nodes in virtual time.  Load node.bash first.
# shellcheck disable=SC2154     # bats sets $output

# timeline [NETFAULT_OPTION...] [-- NODE_OPTION...]: reads lines `MS DEST BODY [-> PART]`, and checks that each reply contains
# its PART.  The nodes are n1, n2 and n3, and n1 leads from 1 s on.  The file `said` gets all replies and events.
timeline() {
	local options=()
	while (($#)) && [ "$1" != -- ]; do
		options+=("$1")
		shift
	done
	{ echo '900 n2 {"type":"transfer","to":"n1"}' && cat; } >script
	awk '!/^[\t ]*(#|$)/ {
		sub(/ -> .*/, "")
		at = $1; dest = $2
		sub(/^[\t ]*[^ ]+ +[^ ]+ +{/, "")
		printf "{\"src\":\"w\",\"dest\":\"%s\",\"at\":%d000000,\"body\":{\"msg_id\":%d,%s}\n", dest, at, NR, $0
	}' script >input
	run --separate-stderr timeout 300 netfault --lockstep --scratch --seed 7 --delay 1ms "${options[@]}" -n 3 -- "$NODE" "${@:2}" <input
	assert_success
	printf '%s\n' "$output" >said
	run jq -R -r --slurpfile said said '
		select(contains(" -> ")) | split(" -> ") as [$request, $part] | input_line_number as $id
		| [$said[] | .body | select(.in_reply_to == $id)] as $answer
		| select($answer | length != 1 or (.[0] | contains($part | fromjson) | not)) | "\($request): \($answer)"' script
	assert_success
	assert_output ""
}
