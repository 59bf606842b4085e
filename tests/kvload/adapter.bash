# What the suites of kvload --exec share.  Each suite defines its shell functions in ./store.

# adapter LINE...: writes ./op.
adapter() {
	printf '%s\n' '#!/bin/sh' '. ./store' "$@" >op
	chmod +x op
}

# virtual OPTION...: kvload with ./op in virtual time.
virtual() {
	ASAN_OPTIONS=${ASAN_OPTIONS:-}:detect_leaks=0 timeout 300 simtime --seed 1 -- \
		kvload --exec ./op --seed 1 --history history -o results "$@"
}

# outcomes F: the types of the completions of F.
outcomes() {
	jq -r --arg f "$1" 'select(.f == $f and .type != "invoke") | .type' history | paste -sd ' '
}
