#!/usr/bin/env bats
# TAB completes the arguments of kv in interactive shells.
# bats file_tags=tool:kv,tier:peers
# inputs: kv netfault raft-node build/share tests/kv tests/tools/terminal

load keyboard.bash

setup() {
	cd "$BATS_TEST_TMPDIR" || return
}

# typed SHELL: the lines of stdin are typed into it on a terminal, \\t for TAB; what kv then got, each word in <>.
typed() {
	mkdir -p bin
	cat >bin/kv <<-END
		#!/bin/bash
		[ "\$1" != --complete ] || exec "$(command -v kv)" "\$@"
		printf '<%s>' "\$@" >>"$PWD/got"
		echo >>"$PWD/got"
	END
	chmod +x bin/kv
	kv --completion "$1" >_kv
	echo 'PS1=; source ./_kv' >rc
	# shellcheck disable=SC2016  # for zsh
	echo 'PS1=; fpath=($PWD $fpath); autoload -Uz compinit; compinit -D -u' >.zshrc
	declare -A start=([bash]='bash --noprofile --rcfile rc -i' [zsh]='zsh -i' [fish]='fish -C "source _kv"')
	PATH=$PWD/bin:$PATH ZDOTDIR=$PWD timeout -k 1 60 terminal --type "$(printf '%b\nexit' "$(cat)")"$'\n' "${start[$1]}" >shown
	cat got
}

@test "TAB offers commands, options, keys as one word, and nodes, in bash, zsh and fish" {
	kv put 'my key' 1
	kv put "it's" 1
	kv put user:1 1
	kv put $'\e[31mred' 1
	for shell in bash zsh fish; do
		rm -f got
		run typed $shell <<-'END'
			kv ge\tmy\t
			kv get it\t
			kv get user:\t
			kv get --stal\tx
			kv --to=n\t2 wait cau\tn3\t
			kv put x --from bi\tkv\t
		END
		assert_success
		assert_output "<get><my key>
<get><it's>
<get><user:1>
<get><--stale><x>
<--to=n2><wait><caught-up><n3>
<put><x><--from><bin/kv>"
	done
}
