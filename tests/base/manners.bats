#!/usr/bin/env bats
# The manners all tools share.  A test goes through every tool and prints its name first, so
# that the last name shown is the tool that failed.
# bats file_tags=tool:hashring,tool:raft-node,tool:paxos-node,tool:kv,tool:kv-redis,tool:netfault,tool:simtime,tool:kvload,tool:lincheck,tool:spacetime,tier:quick,sanitized-long
# inputs: build/bin build/share man/man1 man/man7

load manners.bash

# mdoc: `.It Fl n , Fl -nodes Ar list`; an argument is a word of any other macro.
options_of_page() {
	awk '$1 == ".It" && $2 == "Fl" {
		short = long = argument = ""
		for (i = 2; i <= NF; i++) {
			word = $i
			gsub(/\\-/, "-", word)
			gsub(/\\&|"/, "", word)
			if (word ~ /^[A-Z][a-z]$/)
				macro = word
			else if (word ~ /^[][,|=]*$/)
				continue
			else if (macro != "Fl")
				argument = " ARGUMENT"
			else if (word ~ /^-/)
				long = " -" word
			else
				short = " -" word
		}
		print substr(short long argument, 2)
	}' "$@" | sort
}

@test "the last option does not take an earlier operand as its missing argument" {
	for words in 'hashring --nodes' 'hashring -n' 'kv --ttl' 'kvload --seed' 'netfault --seed' 'raft-node --data'; do
		run -2 "${words% *}" operand "${words#* }" </dev/null
		assert_line --partial "option '${words#* }' needs an argument"
	done
}

@test "--help is on stdout, in 80 columns, and exit 0" {
	local LC_ALL=C.UTF-8
	for tool in $tools; do
		echo "$tool"
		run --separate-stderr "$tool" --help
		assert_success
		assert_equal "$stderr" ""
		assert_line --index 0 --regexp "^usage: $tool( |\$)"
		for line in "${lines[@]}"; do
			[ "${#line}" -le 80 ] || fail "${#line} columns: $line"
		done
	done
}

@test "--version is the name and three numbers" {
	for tool in $tools; do
		echo "$tool"
		run --separate-stderr "$tool" --version
		assert_success
		assert_equal "$stderr" ""
		assert_output --regexp "^$tool [0-9]+\.[0-9]+\.[0-9]+\$"
	done
}

@test "an unknown option is two lines on stderr and exit 2" {
	for tool in $tools; do
		echo "$tool"
		run --separate-stderr "$tool" --xyzzy-plugh
		assert_failure 2
		assert_output ""
		assert_equal "$stderr" "$tool: unknown option '--xyzzy-plugh'
Try '$tool --help'."
	done
}

@test "an option with a slip in it is told the near miss" {
	for tool in $tools; do
		echo "$tool"
		run --separate-stderr "$tool" --verison
		assert_failure 2
		assert_output ""
		assert_equal "$stderr" "$tool: unknown option '--verison': did you mean '--version'?
Try '$tool --help'."
	done
}

@test "a full disk is exit 4, never 0" {
	for tool in $tools; do
		for option in --help --version '--completion bash'; do
			echo "$tool $option"
			run --separate-stderr bash -c "'$tool' $option >/dev/full"
			assert_failure 4
			assert_equal "$stderr" "$tool: cannot write 'stdout': No space left on device"
		done
	done
}

# paxos-node(1) refers to raft-node(1) for the shared options, and other tools have several pages.
# An option that is in two pages is a difference too.
@test "the options of --help and of the man page are the same" {
	for tool in $tools; do
		echo "$tool"
		pages=("$top/man/man1/$tool.1")
		[ "$tool" != paxos-node ] || pages+=("$top/man/man1/raft-node.1")
		[ "$tool" != kv ] || pages+=("$top"/man/man1/kv-{admin,lock,net}.1)
		[ "$tool" != netfault ] || pages+=("$top"/man/man7/{netfault-search,faultline-routing}.7)
		[ -n "$(options_of_help "$tool")" ] || fail "no options in --help"
		run diff -U99 --label "$tool --help" <(options_of_help "$tool") \
			--label "man1/$tool.1" <(options_of_page "${pages[@]}")
		assert_success
	done
}

@test "a man page has no warnings, an EXIT STATUS and EXAMPLES" {
	for tool in $tools; do
		page=$top/man/man1/$tool.1
		echo "$page"
		run mandoc -Tlint -W warning "$page"
		assert_success
		run grep -c -x -e '\.Sh EXIT STATUS' -e '\.Sh EXAMPLES' "$page"
		assert_output 2
	done
}

# What bash offers for `TOOL WORD`, a line each.
bash_offers() {
	bash --norc --noprofile -c '
		eval "$("$1" --completion bash)"
		function=$(complete -p "$1" | sed "s/.*-F \([^ ]*\).*/\1/")
		COMP_WORDS=("$1" "$2") COMP_CWORD=1 COMP_LINE="$1 $2"
		COMP_POINT=${#COMP_LINE}
		"$function" "$1" "$2" "$1"
		((${#COMPREPLY[@]} == 0)) || printf "%s\n" "${COMPREPLY[@]}"
	' bash "$1" "$2" | sort
}

@test "bash completes every long option from its beginning" {
	for tool in $tools; do
		echo "$tool"
		run bash_offers "$tool" --
		assert_success
		names=$(long_names "$tool" | sort)
		assert_output "$names"
		for name in $(sed -n "1~$(scaled 1 40)p" <<<"$names"); do
			begun=${name%??}
			run bash_offers "$tool" "$begun"
			assert_output "$(grep -e "^$begun" <<<"$names")"
		done
		run bash_offers "$tool" --xyzzy
		assert_output ""
	done
}

@test "bash offers the short options too" {
	for tool in $tools; do
		echo "$tool"
		run bash_offers "$tool" -
		assert_output "$(options_of_help "$tool" | tr ' ' '\n' | grep -e ^- | sort)"
	done
}
