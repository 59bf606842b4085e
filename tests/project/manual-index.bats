#!/usr/bin/env bats
# Readers can find their way through the manual: its index, its reading paths, and the words that apropos searches.
# bats file_tags=tool:project,tier:quick,unsanitized
# inputs: man tests/tools/manual-words
# shellcheck disable=SC2154 # setup.bash sets top

load ../lib/setup

# listed HEADING: prints the files that faultline(7) lists between this heading and the next of its level or above.
listed() {
	awk -v heading="$1" -v man="$top/man" '
		$1 == ".Sh" || ($1 == ".Ss" && heading ~ /^\.Ss/) { inside = index($0, heading) == 1 }
		{ item = previous == ".It" || sub(/^\.It /, "."); previous = $0 }
		inside && item && $1 == ".Xr" { print man "/man" $3 "/" $2 "." $3 }
		inside && item && $1 == ".Pa" { print man "/guide/" $2 }' "$top/man/man7/faultline.7"
}

# words FILE...
words() { "$top/tests/tools/manual-words" "$@" | sed -n 's/ total$//p'; }

@test "faultline(7) lists every other page and guide once, in a path or as reference" {
	printf '%s\n' "$top"/man/{man*/*.[1-9],guide/*.md} | grep -v '/faultline\.7$' | sort >expected
	{ listed '.Ss Path' && listed '.Sh REFERENCE'; } | sort | diff expected -
}

@test "each reading path has fewer than 4,000 words" {
	for path in 1 2 3; do
		mapfile -t steps < <(listed ".Ss Path $path")
		count=$(words "${steps[@]}")
		((${#steps[@]} && count < 4000)) || fail "path $path has $count words"
	done
}

@test "the descriptions that apropos searches have the usual words" {
	for word in socat partition join backup shard; do
		grep -qi "^\.Nd .*$word" "$top"/man/man*/* || fail "no description has '$word'"
	done
}

@test "a page that uses the word 'host' unqualified states its meaning" {
	for page in "$top"/man/{man*/*.[1-9],guide/*.md}; do
		[[ $page != */faultline.7 ]] || continue
		# shellcheck disable=SC2016 # the backticks are Markdown
		text=$(sed -E '/^\.Bd/,/^\.Ed/d; /^```/,/^```/d; /^\./d; s/`[^`]*`//g' "$page" | tr '\n' ' ')
		grep -qP '(?<![-/\w]|[Ss]imulated )[Hh]osts?(?![-\w]| names?\b)' <<<"$text" || continue
		[[ $text =~ 'In this '(page|guide)', a host is' ]] || fail "$page does not state what a host is"
	done
}
