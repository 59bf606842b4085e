#!/usr/bin/env bats
# zsh and fish load the completions of every tool.
# shellcheck disable=SC2154 # manners.bash sets `tools`
# bats file_tags=tool:hashring,tool:raft-node,tool:paxos-node,tool:kv,tool:kv-redis,tool:netfault,tool:simtime,tool:kvload,tool:lincheck,tool:spacetime,tier:peers
# inputs: build/bin build/share

load manners.bash

@test "the zsh completion parses and names every long option, or asks the tool for them" {
	for tool in $tools; do
		echo "$tool"
		"$tool" --completion zsh >"$BATS_TEST_TMPDIR/_$tool"
		run zsh -n "$BATS_TEST_TMPDIR/_$tool"
		assert_success
		assert_output ""
		script=$(<"$BATS_TEST_TMPDIR/_$tool")
		offered=$'\n'$("$tool" --complete zsh -- 2>/dev/null </dev/null) || true
		for name in $(long_names "$tool"); do
			[[ $script =~ $name=?[\'}] || $offered == *$'\n'"$name:"* ]] || fail "no $name"
		done
	done
}

@test "the fish completion parses and lists every long option" {
	cd "$BATS_TEST_TMPDIR"
	for tool in $tools; do
		echo "$tool"
		"$tool" --completion fish >"$BATS_TEST_TMPDIR/$tool.fish"
		run fish --no-config -n "$BATS_TEST_TMPDIR/$tool.fish"
		assert_success
		assert_output ""
		run fish --no-config -c "source $BATS_TEST_TMPDIR/$tool.fish; complete -C '$tool --'"
		assert_success
		assert_equal "$(cut -f1 <<<"$output" | sort)" "$(long_names "$tool" | sort)"
	done
}
