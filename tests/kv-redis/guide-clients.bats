#!/usr/bin/env bats
# The guide clients.md: its commands print what it shows, and its native client applies each change exactly once.
# bats file_tags=tool:kv-redis,tool:project,tier:peers
# inputs: faultline faultline-host kv kv-redis lincheck netfault raft-node simtime spacetime
# inputs: build/share/faultline/examples/hosts-kv-redis build/share/faultline/examples/hosts-lock
# inputs: build/share/faultline/examples/hosts-sentinel build/share/faultline/examples/lock-client man/guide/clients.md
# inputs: tests/kv-redis/clients tests/project/guide.bash tests/tools/man-examples

load clients/servers
load ../project/guide

setup_file() {
	start_kv_redis
}

setup() {
	guide=$(cd "$BATS_TEST_DIRNAME/../.." && pwd)/man/guide/clients.md
	FAULTLINE_BIN=$(dirname "$(command -v kv)")
	export FAULTLINE_BIN
	cd "$BATS_TEST_TMPDIR" || return
}

extract_native_client() {
	sed -n '/^\$ cat >native.py/,/^EOF$/p' "$guide" | sed '1d; $d' >native.py
}

# examples_work GUIDE
examples_work() {
	run -0 follow "$1"
	assert_output "clients.md.page: $(($(grep -c '^\$ ' "$1") + 1)) examples"
}

# bats test_tags=long
@test "every command of the guide to clients prints what the guide shows" {
	examples_work "$guide"
}

@test "the commands of the guide to clients, except its searches, print what the guide shows" {
	sed '/^## Test the lock under faults$/,/^## /s/.*//' "$guide" >clients.md
	grep -q '^\$ .*count.py' clients.md
	examples_work "$PWD/clients.md"
}

@test "the guide's native client has the 40 lines that the guide states" {
	extract_native_client
	assert_equal "$(wc -l <native.py)" 40
	grep -q 'native client of 40' "$guide"
}

@test "the guide's native client retries a change whose reply is lost, and the change applies once" {
	extract_native_client
	run -0 /usr/bin/python3 -B - "${FAULTLINE_SERVER#unix:}" <<'EOF'
import sys
import native

class Unlucky(native.Client):
    """Loses the first successful reply to each transaction."""
    lost = set()

    def exchange(self, stream, dest, body):
        reply = super().exchange(stream, dest, body)
        if reply["type"] == "txn_ok" and str(body) not in self.lost:
            self.lost.add(str(body))
            raise TimeoutError
        return reply

client = Unlucky(sys.argv[1])

def add(send, key, amount=1):
    reply = send(type="txn", txn=[["add", key, amount]])
    return reply.get("code") or reply["txn"][0][3]

print(add(client.change, "a"), add(client.change, "a"))
print(add(client.change, "a", "not a number"), add(client.change, "a"))
print(add(client.request, "without a session") > 1)
EOF
	assert_output $'1 2\n12 3\nTrue'
}
