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
