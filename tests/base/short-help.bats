#!/usr/bin/env bats
# -h is one screen, and its three examples work as printed.
# bats file_tags=tool:hashring,tool:raft-node,tool:paxos-node,tool:kv,tool:kv-redis,tool:netfault,tool:simtime,tool:kvload,tool:lincheck,tool:spacetime,tool:faultline,tier:rest,sanitized-long
# inputs: build/bin build/share man/man1 man/man7
# shellcheck disable=SC2154 # pasting.bash and `run` set the variables

load pasting.bash

tools=(hashring kv kv-redis kvload lincheck netfault paxos-node raft-node simtime spacetime faultline 'faultline crash-test'
	faultline-certs faultline-host)

# help_of TOOL OPTION: the tool's name may be two words.
help_of() {
	local words
	read -r -a words <<<"$1"
	"${words[@]}" "$2"
}

@test "-h has at most 24 lines of 80 columns, three examples, and the name of a manual page" {
	for tool in "${tools[@]}"; do
		echo "$tool"
		run -0 --separate-stderr --keep-empty-lines help_of "$tool" -h
		assert_equal "$stderr" ''
		help_of "$tool" -h >short
		(($(wc -l <short) <= 24 && $(wc -L <short) <= 80)) || fail "$output"
		assert_line --index 0 --regexp "^usage: $tool "
		assert_line 'Examples:'
		assert_line --regexp '^Main (options|commands):$'
		assert_equal "$(grep -c '^  \$ ' short)" 3
		assert_equal "$(tail -n 1 short)" "More: $tool --help, man ${tool// /-}"
		[[ -e $top/man/man1/${tool// /-}.1 || -e $top/man/man7/$tool.7 ]]
	done
}

@test "--help has each main option and command of -h, with the same text" {
	for tool in "${tools[@]}"; do
		whole=$(help_of "$tool" --help | tr -s ' \n' ' ')
		help_of "$tool" -h | sed -n '/^Main /,/^$/s/^  *//p' | tr -s ' ' >main
		(($(wc -l <main) >= 3))
		while read -r line; do
			[[ $whole == *"$line"* ]] || fail "$tool --help lacks: $line"
		done <main
	done
}

@test "-h reports a full disk with status 4" {
	for tool in "${tools[@]}"; do
		run -4 bash -c "$tool -h >/dev/full"
	done
}

@test "the operand help prints --help, unless it can name a file or a program" {
	for tool in hashring kv kv-redis kvload netfault paxos-node raft-node faultline 'faultline crash-test'; do
		run -0 help_of "$tool" help
		assert_output "$(help_of "$tool" --help)"
	done
	run -0 hashring -n a help
	assert_output $'help\ta'
	for tool in lincheck spacetime simtime; do
		run ! "$tool" help
		assert_output --partial "'help': No such file"
	done
}

@test "faultline help NAME prints the help of a tool, an example, a recipe or crash-test" {
	for name in sql hosts-redis pipes-fifo crash-test; do
		run -0 faultline help "$name"
		assert_output "$(faultline "$name" --help)"
	done
	assert_equal "$(faultline pipes-fifo -h)" "$(faultline pipes-fifo --help)"
	assert_equal "$(faultline help netfault)" "$(netfault --help)"
	assert_equal "$(faultline help host)" "$(faultline-host --help)"
	run -2 faultline help xyzzy
	assert_line --index 0 "faultline: there is no 'xyzzy'"
}

@test "the examples of hashring print owners, the balance and the moves" {
	paste_examples hashring -h
	assert_equal "$statuses" '0 0 0'
	assert_regex "$(<out.1)" $'^alice\t[abc]\nbob\t[abc]$'
	assert_equal "$(jq 'select(.summary).keys' out.2)" 1000
	assert_equal "$(cut -f 3 out.3 | sort -u)" d
}

@test "the examples of netfault crash a node and search five seeds" {
	paste_examples netfault -h
	assert_equal "$statuses" '0 0 0'
	assert_equal "$(kv -s unix:net net nodes)" $'n1\tdown\nn2\nn3'
	run cat out.3 errors
	assert_line '5 seeds, none fails'
}

# grow_to_five: follows `kv help join`, and checks the members and the key.
grow_to_five() {
	for id in n4 n5; do
		kv help join | sed "s/n4/$id/" >page
		paste_examples cat page
		assert_equal "$statuses" '0 0 0'
	done
	kv wait caught-up
	assert_equal "$(kv status | jq -c .voters | sort -u)" '["n1","n2","n3","n4","n5"]'
	assert_equal "$(kv -t "${patience}s" --to n5 get greeting)" hello
}

@test "kv -h and kv help join start three nodes, write, crash the leader and grow to five" {
	paste_examples kv -h
	assert_equal "$statuses" '0 0 0'
	assert_equal "$(<out.2)" hello
	crashed=$(kv net nodes | sed -n 's/\tdown//p')
	grep "leader elected: '$crashed'" net.log
	kv net restart "$crashed"
	grow_to_five
}

node_examples_work() {
	paste_examples "$1" -h
	assert_equal "$statuses" '0 0 0'
	assert_equal "$(<out.2)" hello
	assert_equal "$(jq -r .body.type out.3)" status_ok
	grow_to_five
}

@test "the examples of raft-node start a cluster that can grow to five" {
	node_examples_work raft-node
}

@test "the examples of paxos-node start a cluster that can grow to five" {
	node_examples_work paxos-node
}

@test "kv help join grows a single node to seven" {
	export FAULTLINE_SERVER=unix:net
	for node in raft-node paxos-node; do
		mkdir "$BATS_TEST_TMPDIR/$node"
		cd "$BATS_TEST_TMPDIR/$node"
		start_cluster -n 1 -- "$node" --data '{id}'
		kv -t "${patience}s" put greeting hello
		for id in n{2..7}; do
			kv help join | sed "s/n4/$id/" >page
			paste_examples cat page
			assert_equal "$statuses" '0 0 0'
			assert_equal "$(kv -t "${patience}s" get greeting)" hello
		done
		kv wait caught-up
		assert_equal "$(kv status | jq '.voters | length' | sort -u)" 7
		teardown
		wait
	done
}

@test "the examples of kv-redis serve a pipe and a socket" {
	paste_examples kv-redis -h
	assert_equal "$statuses" '0 0 0'
	assert_equal "$(<out.2)" $':1\r'
	eventually listening redis
	assert_equal "$(echo 'INCR visitors' | socat -t "$patience" - UNIX-CONNECT:redis)" $':2\r'
}

@test "the examples of kvload record a history and measure writes" {
	paste_examples kvload -h
	assert_equal "$statuses" '0 0 0'
	run -0 lincheck history
	assert_output --partial 'linearizable: 1000 operations'
	jq -e '.ops > 0' out.3
}

@test "the examples of lincheck check a recorded history" {
	paste_examples lincheck -h
	assert_equal "$statuses" '0 0 0'
	assert_regex "$(<out.3)" '^linearizable: 1000 operations'
}

@test "the examples of spacetime write a diagram and a player" {
	paste_examples spacetime -h
	assert_equal "$statuses" '0 0 0'
	grep -q '<svg' run.svg
	grep -q request_vote run.svg
	grep -qi '<html' run.html
}

@test "the examples of simtime skip a wait, repeat random bytes and set the date" {
	paste_examples simtime -h
	first=$(<out.2)
	paste_examples simtime -h
	assert_equal "$statuses" '0 0 0'
	assert_equal "$(<out.1)" 'done'
	assert_regex "$first" '^ [0-9a-f]{8}$'
	assert_equal "$(<out.2)" "$first"
	assert_equal "$(<out.3)" 2030-01-01
}

@test "the examples of faultline crash-test find a missing fsync, and pass two safe programs" {
	paste_examples faultline crash-test -h
	assert_equal "$statuses" '1 0 0'
	grep "remedy  fsync 't'" out.1
	grep '^passed' out.2
	grep '^passed' out.3
}

@test "the examples of faultline run a crash test and print two help pages" {
	paste_examples faultline -h
	assert_equal "$statuses" '1 0 0'
	grep "remedy  fsync 't'" out.1
	grep '^sql: ' out.2
	grep 'kv join n4' out.3
}
