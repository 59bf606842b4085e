#!/usr/bin/env bats
# The commands that kv's help and the tools' error messages print work when they are pasted.
# bats file_tags=tool:hashring,tool:raft-node,tool:paxos-node,tool:kv,tool:kv-redis,tool:kvload,tier:rest,sanitized-long
# inputs: hashring kv kv-redis kvload netfault paxos-node raft-node tests/tools/terminal
# shellcheck disable=SC2154,SC2030,SC2031 # pasting.bash and `run` set the variables

load pasting.bash

kv_commands() {
	kv --complete fish '' | cut -f 1
}

node_with_role() {
	kv -s unix:net status | jq -r --arg role "$1" 'select(.role == $role).id'
}

nodes_down() {
	kv -s unix:net net nodes | sed -n 's/\tdown//p'
}

# Runs the examples of a command.  Each must succeed, and print what its comment states.
examples_work() {
	local example number=0
	paste_examples kv help "$1"
	assert_regex "$statuses" '^0( 0)*$'
	while IFS= read -r -d '' example; do
		number=$((number + 1))
		[[ $example != *'# prints '* ]] || assert_equal "$(<"out.$number")" "${example#*# prints }"
	done < <(kv help "$1" | examples)
	kv help "$1" | examples | grep -qzE "kv (-s [^ ]+ )?$1\\b"
}

# short-help.bats runs the examples of join.
@test "each command of kv has examples that work on three nodes" {
	(($(kv_commands | wc -l) >= 28))
	for command in $(kv_commands | grep -vx join); do
		mkdir "$BATS_TEST_TMPDIR/$command"
		cd "$BATS_TEST_TMPDIR/$command"
		start_cluster -n 3 -- raft-node --volatile
		FAULTLINE_SERVER=unix:net examples_work "$command"
		teardown
	done
}

@test "kv COMMAND -h is one screen with the command's examples" {
	for command in $(kv_commands); do
		kv "$command" -h >short
		(($(wc -l <short) <= 24 && $(wc -L <short) <= 80)) || fail "$(<short)"
		assert_equal "$(grep '^  \$ ' short)" "$(kv help "$command" | grep '^  \$ ')"
	done
}

@test "kv help net lists the faults that kv net accepts, and so does the error for an unknown fault" {
	faults=$(kv help net | sed -n '/^Faults:/,/^$/s/^  \([a-z-]\+\).*/\1/p')
	assert_equal "$(sort <<<"$faults" | xargs)" 'calm crash disk heal isolate kill link one-way partition pause restart resume skew'
	for fault in $faults; do
		run kv -s - net "$fault" </dev/null
		refute_output --regexp 'is not a fault|is unknown'
		for words in 'net flood' 'net crsh' net; do
			# shellcheck disable=SC2086 # several words
			run -2 kv $words
			assert_line --index 0 --regexp "faults are( [a-z-]+,?)* ${fault}[,; ]"
		done
	done
}

@test "kv net names the fault for another tool's word, without a server" {
	for pair in stop:crash reboot:restart split:partition freeze:pause unpause:resume reconnect:heal CRASH:crash ls:faults; do
		run -2 kv net "${pair%:*}" n1
		assert_line --index 0 --partial "did you mean '${pair#*:}'?"
	done
}

@test "a client without a server prints one line that starts a cluster in sh and in bash" {
	run -2 kv get greeting
	assert_line --index 0 --partial 'kv: no server: use --server ADDR, or set FAULTLINE_SERVER'
	assert_equal "${#lines[@]}" 2
	start=${lines[1]}
	for tool in 'kv status' kvload kv-redis; do
		run -2 sh -c "$tool" </dev/null
		assert_line --index 1 "$start"
		FAULTLINE_SERVER='' run -2 sh -c "$tool" </dev/null
		assert_line --index 1 "$start"
	done
	for shell in sh bash; do
		mkdir "$BATS_TEST_TMPDIR/$shell"
		cd "$BATS_TEST_TMPDIR/$shell"
		run -0 "$shell" -c "$start
			kv -t ${patience}s put greeting hello; kv -t ${patience}s get greeting; kill \$!; wait" 3>&-
		assert_output hello
	done
	run -2 kv start
	assert_line --index 0 --partial "with: ${start#  }"
}

@test "kv leader without a name prints the command that shows the cluster's leader" {
	start_cluster -n 3 -- raft-node --volatile
	paste_advice 'run: ' kv -s unix:net leader
	assert_output --regexp '^healthy: leader n[123]'
	FAULTLINE_SERVER=unix:net paste_advice 'run: ' kv leader
	assert_equal "$advice" 'kv health'
	run -2 kv leader
	assert_output --partial 'run: kv health'
}

# The long election timeout keeps the leader in place on a busy machine.
crashes_by_role() {
	start_cluster -n 3 -- "$1" --data '{id}' --election-timeout 2s-3s
	kv -s unix:net wait caught-up
	leader=$(node_with_role leader)
	paste_advice 'run: ' kv -s unix:net net crash follower
	[[ $(nodes_down) == n[123] && $(nodes_down) != "$leader" ]]
	paste_advice 'run: ' kv -s unix:net net restart follower
	assert_equal "$(nodes_down)" ''
	FAULTLINE_SERVER=unix:net paste_advice 'run: ' kv net crash primary
	assert_equal "$advice" "kv net crash $leader"
	assert_equal "$(nodes_down)" "$leader"
}

@test "kv net crash with a role prints the command for that Raft node" {
	crashes_by_role raft-node
}

@test "kv net crash with a role prints the command for that Paxos node" {
	crashes_by_role paxos-node
}

@test "the other faults replace a role too, and keep their other operands" {
	start_cluster -n 3 -- raft-node --volatile --election-timeout 2s-3s
	export FAULTLINE_SERVER=unix:net
	kv wait caught-up
	leader=$(node_with_role leader)
	paste_advice 'run: ' kv net link 'primary>*' delay=1ms
	assert_equal "$advice" "kv net link '$leader>*' delay=1ms"
	paste_advice 'run: ' kv net partition leader followers for 1ms
	assert_regex "$advice" "^kv net partition $leader n[123],n[123] for 1ms\$"
	paste_advice 'run: ' kv net isolate primary for 1ms
	assert_equal "$advice" "kv net isolate $leader for 1ms"
	paste_advice 'run: ' kv net kill all
	assert_equal "$(nodes_down | xargs)" 'n1 n2 n3'
	run -2 kv net pause follower
	assert_line --index 1 --partial 'no node with that role'
}

@test "a node that is named leader is crashed, and causes no advice" {
	start_cluster -n leader='raft-node --volatile' -n b='raft-node --volatile' -n c='raft-node --volatile'
	run -2 kv -s unix:net net crash leader,n9
	assert_output "kv: cannot crash: there is no node 'n9'"
	run -0 kv -s unix:net net crash leader
	assert_output ''
	assert_equal "$(nodes_down)" leader
}

@test "a fault without the word net, and a setting without a link, print a command with the same server" {
	start_cluster -n 3 -- raft-node --volatile
	paste_advice 'run: ' kv -s unix:net crash n2
	assert_equal "$(nodes_down)" n2
	paste_advice 'run: ' kv -s unix:net link 'n1>n2' loss=1%
	paste_advice 'use: ' kv -s unix:net net delay 1ms
	assert_equal "$(kv -s unix:net net faults | grep -c '"link"')" 2
	run -2 kv crash
	assert_line --index 0 --partial 'kv net crash NODES'
	run -2 kv help crash
	assert_line --index 0 --partial "see 'kv help net'"
}

@test "kv join and kv leave print one command for each of several nodes" {
	start_cluster -n 3 --members n1 -- raft-node --volatile
	paste_advice 'run: ' kv -s unix:net join n2 n3
	assert_equal "$(kv -s unix:net --to n1 status | jq -c .voters)" '["n1","n2","n3"]'
	paste_advice 'run: ' kv -s unix:net leave n2,n3
	assert_equal "$advice" 'kv -s unix:net leave n2 && kv -s unix:net leave n3'
	run -2 kv join n4 tcp:127.0.0.1:7000
	assert_line --index 0 --partial "see 'kv help join'"
}

@test "the commands that kv prints work for a name that starts with a dash" {
	start_cluster -n a='raft-node --volatile' -n -b='raft-node --volatile' -n -c='raft-node --volatile' --members a
	paste_advice 'run: ' kv -s unix:net join -- -b,-c
	paste_advice 'run: ' kv -s unix:net pause -- -b for 1ms
	run -2 kv -s unix:net net crash followers
	assert_output --regexp 'run: kv -s unix:net net crash -- .*-[bc]'
}

@test "hashring and netfault quote the names in their advice" {
	touch 'my list'
	run -0 hashring -n a,b 'my list'
	assert_output --partial "use <'my list'"
	touch 'a;b'
	run -0 hashring -n 'a;b' key
	assert_output --partial "use -f 'a;b'"
	run -2 netfault --tcp 'tcp:[::1]:0=[::1]:1'
	assert_output --partial "as in NAME='tcp:[::1]:0=[::1]:1'"
}

@test "kv join points to its help if the node has not been started" {
	start_cluster -n 1 -- raft-node --volatile
	# kv waits only briefly for the network to refuse the name.
	eventually sh -c "kv -s unix:net join n4 2>&1 | grep \"'kv help join' shows how to start a new node\""
}

@test "hashring prints a working command for the options of other hash rings" {
	for pair in vnodes:points virtual-nodes:points add:diff remove:diff replication-factor:replicas weights:nodes \
		lookup:nodes balance:stats; do
		paste_advice 'as in: ' hashring -n a,b "--${pair%:*}" 3
		[[ -n $output && ${advice/ -n / --nodes } == *"--${pair#*:} "* || $advice == *"--${pair#*:}" ]]
	done
	run -2 hashring -n a,b --replication 2
	assert_line --index 0 --partial 'use --replicas R'
}

# type_into COMMAND LINE...: types the lines and ^D on a terminal, and sets `output` to what the command prints.
type_into() {
	"$top/tests/tools/terminal" --type "$(printf '%s\n' "${@:2}")"$'\n\4' "$1 >shown 2>&1"
	run -0 cat shown
	echo "$output"
}

# Prints the last sample request in the output.
sample() {
	grep '^  {' <<<"$output" | tail -n 1
}

@test "a node on a terminal shows a request that works after a line that is not JSON" {
	for node in $(scaled 'raft-node paxos-node' paxos-node); do
		for options in '--id a --nodes a' '--id a --nodes a,b,c' '--id a --join'; do
			type_into "$node --volatile $options" hello
			type_into "$node --volatile $options" "$(sample)"
			assert_output --partial '"type":"status_ok"'
		done
	done
}

@test "a node without members shows an init first, and then a request" {
	for node in raft-node paxos-node 'raft-node --id b' 'paxos-node --id b'; do
		type_into "$node" hello
		init=$(sample)
		type_into "$node --volatile" "$init" hello
		assert_output --partial '"type":"init_ok"'
		type_into "$node --volatile" "$init" "$(sample)"
		assert_output --partial '"type":"status_ok"'
	done
}

@test "a node on a pipe shows no sample" {
	for node in raft-node paxos-node; do
		run -0 "$node" <<<hello
		assert_output "$node: <stdin>:1:1: an object expected: 'hello'"
	done
}
