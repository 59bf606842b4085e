#!/usr/bin/env bats
# An option without effect causes a warning and changes nothing else.  Only a command that cannot work is refused.
# bats file_tags=tool:hashring,tool:netfault,tool:kvload,tool:kv,tier:quick,sanitized-long
# inputs: hashring kv kvload lincheck netfault raft-node

bats_require_minimum_version 1.5.0
bats_load_library bats-support
bats_load_library bats-assert

setup() {
	bin=$(cd "${FAULTLINE_BIN:-$BATS_TEST_DIRNAME/../../build/bin}" && pwd)
	export PATH="$bin:$PATH" LC_ALL=C
	cd "$BATS_TEST_TMPDIR" || return
	: >input
}

# refused MESSAGE TOOL ARGUMENT...
refused() {
	run -2 "${@:2}"
	assert_output "$2: $1"$'\n'"Try '$2 --help'."
}

# ignores WARNING OPTIONS TOOL ARGUMENT...: with OPTIONS, the command succeeds, prints the same, and adds one warning.
ignores() {
	local options
	read -ra options <<<"$2"
	"${@:3}" <input >expected 2>expected.log
	"$3" "${options[@]}" "${@:4}" <input >actual 2>actual.log
	diff expected actual
	assert_equal "$(grep -vxFf expected.log actual.log)" "$3: $1"
}

@test "hashring --draw ignores --summary and replicas" {
	local why="has no effect with --draw, which shows first owners only"

	ignores "--summary has no effect with --draw" --summary hashring --diff a,b a,b,c --draw
	ignores "--replicas $why" "--replicas 2" hashring -n a,b,c --draw
	ignores "--replication $why" "--replication 2" hashring -n a,b,c --draw -a cassandra
	run -0 hashring -n a,b,c --draw -r 1
	assert_output "$(hashring -n a,b,c --draw)"
}

@test "hashring ignores --points when another option selects a layout without points" {
	seq 100 >input
	hashring -n a,b -a jump --state state --update
	ignores "--points has no effect with --state" "--points 16" hashring --state state
	ignores "--points has no effect with --bound, which uses hrw unless -a is given" "--points 16" \
		hashring -n a,b --bound 2
	run -0 hashring -n a,b -a ring --bound 2 --points 16 key
	assert_output "$(hashring -n a,b --points 16 key)"
}

@test "hashring refuses to read both the secret and the keys from standard input" {
	local message="--key-file -: standard input has the secret, so the keys must be operands"

	echo 0123456789abcdef >secret
	refused "$message" hashring -n a,b --key-file - <secret
	refused "$message" hashring --diff a,b a,b,c --key-file - <secret
	run -0 hashring -n a,b --key-file - --stats <secret
	run -0 hashring -n a,b --key-file - k1 k2 k3 <secret
	assert_output "$(hashring -n a,b --key-file secret k1 k2 k3)"
}

@test "a netfault filter ignores --drain, and warns once" {
	seq 5 >input
	ignores "--drain has no effect without local nodes" "--drain 1s --drain 2s" netfault --seed 1 --delay 1ms
}

@test "a netfault relay ignores --members and the crashes of --nemesis" {
	local relay=(netfault --seed 1 --until 10ms --listen unix:front --peer n1=unix:back)

	run -0 "${relay[@]}" --members n1 <input
	assert_line "netfault: --members has no effect without local nodes"
	run -0 "${relay[@]}" --nemesis crash,pause --every 1ms <input
	assert_line "netfault: --nemesis: crash, crash-all, kill and pause have no effect without local nodes"
}

@test "a netfault proxy ignores the options for JSON lines" {
	for option in --truncate=1 --cut-at=send --queue=1M --drain=1s --service=lin-kv --maelstrom; do
		run -0 netfault --seed 1 --until 1ms --tcp db=unix:front=unix:back "$option" <input
		assert_line "netfault: ${option%=*} has no effect with --tcp and without --listen"
	done
}

@test "netfault ignores --drain with a workload" {
	local workload=(--seed 1 --keep /dev/null --workload lin-kv:time=1s -n 1 -- raft-node --volatile --quiet)

	ignores "--drain has no effect with --workload in virtual time" "--drain 1s" netfault --lockstep "${workload[@]}"
	# A run in real time depends on the machine's speed, so this one ends at its missing command.
	run -2 netfault --drain 1s --workload echo -n 1 <input
	assert_line --index 0 "netfault: --drain has no effect with --workload and without --listen"
}

@test "netfault ignores --tcp in virtual time, and a search warns once" {
	local warning="--tcp has no effect in virtual time" tcp="--tcp db=unix:front=unix:back"
	local run=(--lockstep --until 2s --nemesis all --every 100ms -n 2 -- raft-node --volatile --quiet)

	echo '{"src":"c","dest":"n1","body":{"type":"status","msg_id":1}}' >input
	ignores "$warning" "$tcp" netfault --seed 1 "${run[@]}"
	: >input
	ignores "$warning" "$tcp" netfault --seeds 1-3 "${run[@]}"
}

@test "netfault --check-plan checks one file, and warns about the others" {
	local warning="--check-plan takes one file: only 'input' is checked"

	echo invalid >other
	ignores "$warning" other netfault --check-plan input
	ignores "$warning" "--check-plan other" netfault --check-plan input
}

# load_history OPTIONS: prints the history of a short kvload run in virtual time.
load_history() {
	netfault --lockstep --seed 1 -n 1 --client "c1=kvload --ops 20 --history history -o results $1" \
		-- raft-node --volatile --quiet <input 2>log
	cat history
}

@test "kvload ignores --resend without --sessions, and --first-value with --values" {
	load_history "--values 3" >expected
	load_history "--values 3 --resend 1ms" >actual
	diff expected actual
	assert_regex "$(<log)" "kvload: --resend has no effect without --sessions"
	load_history "--values 3 --first-value 10" >actual
	diff expected actual
	assert_regex "$(<log)" "kvload: --first-value has no effect with --values, unless --mix has append"
}

@test "kvload --redraw ignores --output" {
	load_history "--plot plot" >/dev/null
	ignores "--output has no effect with --redraw" "--output unused" kvload --redraw --plot plot
	assert [ ! -e unused ]
}

@test "an abbreviation selects a name instead of the names that extend it" {
	for option in --l --le --lea --leas; do
		run -2 kv -s unix:absent get "$option" job key
		assert_line --index 0 "kv: --lease does not apply to get"
	done
	run -2 kv -s unix:absent get --lease-=1 key
	assert_line --index 0 "kv: --lease-id does not apply to get"
	run -0 hashring -n a --js key
	assert_output "$(hashring -n a --json key)"
}
