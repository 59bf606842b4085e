# Shared by the suites of netfault --lose-unsynced: a node gets three writes, crashes, and reports what it kept.

load netfault.bash

setup() {
	network_setup
	export PATH="$BATS_FILE_TMPDIR/bin:$PATH"
	TMPDIR=$(mktemp -d -p /dev/shm 2>/dev/null || mktemp -d)
	export TMPDIR
	{ at 0 hello; at 100 write '"value":"a"'; at 200 write '"value":"b"'; at 300 write '"value":"c"'; at 700 read; } >lines
	echo '{"at":"500ms","type":"crash","node":"n1","for":"100ms"}' >plan
}

teardown() {
	network_teardown
	rm -rf "$TMPDIR"
}

at() {
	printf '{"src":"w","dest":"n1","at":%s,"body":{"type":"%s"%s}}\n' "$(($1 * 1000000))" "$2" "${3:+,$3}"
}

# crash SEED COMMAND: what its last answer says that it has kept.
crash() {
	netfault --virtual --scratch --lose-unsynced --seed "$1" --until 2s --plan "$PWD/plan" -n "n1=$2" <lines 2>err |
		tail -n 1 | grep -o '"kept": *[^}]*'
}

# crashes COMMAND: the answers after the crashes of some seeds (5), each once.
crashes() {
	local seed
	for ((seed = 1; seed <= ${seeds:-5}; seed++)); do
		crash "$seed" "$1" || fail "seed $seed: no answer: $(cat err)"
	done | sort -u >kept
}
