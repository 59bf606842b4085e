# salvage: what the suites on --salvage share.
# shellcheck disable=SC2034,SC2154 # bats sets stderr, and its assertions read output

load ../lib/setup

# keys: prints the keys of the file `backup` on one line, in the order of their indexes.
keys() {
	cut -c 10- backup | jq -rs 'map(select(.key)) | sort_by(.index) | map(.key) | join(" ")'
}

# salvages ARGUMENT...: writes the file `backup`.  The messages are in `output`.
salvages() {
	"$NODE" --salvage "$@" >backup 2>messages || fail "$(<messages)"
	kv backup --check backup >/dev/null
	output=$(<messages)
}

# refuses STATUS TEXT ARGUMENT...: prints the text, and writes nothing.
refuses() {
	run --separate-stderr "-$1" "$NODE" --salvage "${@:3}"
	assert_output ''
	output=$stderr
	assert_output --partial "$2"
}

# simulate OPTION... <BODIES: sends one request each 20 ms to a cluster in n1, n2 and n3.  The replies are in `replies`.
# A request goes to n1, unless its body has a `dest`.
simulate() {
	jq -cn '[inputs] | to_entries[] | {at: (2e9 + .key * 2e7), src: "c", dest: (.value.dest // "n1"),
		body: (.value + {msg_id: .key} | del(.dest))}' >requests
	netfault --lockstep --seed "${seed:-1}" --until "${until:-12s}" --delay 1ms -n 3 -- \
		"${program:-$NODE}" --data "{id}${suffix-}" --segment-size 64K "$@" <requests >replies 2>log
}

# writes FIRST LAST
writes() {
	seq "$1" "$2" | jq -c '{type: "write", key: "k\(.)", value: ("v" * 400)}'
}

has_keys() {
	assert_equal "$(keys)" "$(seq -s ' ' -f k%g "$1")"
}

# damage KEY DIRECTORY...
damage() {
	local directory
	for directory in "${@:2}"; do
		sed -i "s/\"key\":\"$1\"/\"kex\":\"$1\"/" "$directory"/0*
	done
}

# Runs the commands that the last salvage has printed.
restore() {
	# shellcheck disable=SC2016 # the backquotes are text
	sed -n 's/.*run `\(.*\)`$/\1/p' messages | bash -e
}
