#!/usr/bin/env bats
# The README says what the tools do today: its examples are run, its picture is drawn anew.

setup() {
	top=$BATS_TEST_DIRNAME/../..
	export FAULTLINE_BIN=${FAULTLINE_BIN:-$top/build/bin} MAN_EXAMPLES_SECONDS=600
	PATH=$FAULTLINE_BIN:$PATH
	cd "$BATS_TEST_TMPDIR" || return 1
}

# As those of a page: in order, by one shell, in an empty directory.
@test "every example in the README prints what it says" {
	awk '
		/^    / {
			if (!open++)
				print ".Bd -literal"
			gsub(/\\/, "\\e")
			print substr($0, 5)
			next
		}
		open { print ".Ed"; open = 0 }
	' "$top/README.md" >README.page
	run "$BATS_TEST_DIRNAME/man-examples" README.page
	echo "$output"
	[ "$status" -eq 0 ]
	[[ $output =~ ^"README.page: "([0-9]+)" examples"$ ]]
	[ "${BASH_REMATCH[1]}" -ge 10 ]
}

@test "the suite in the README is the first of faultline-bats(7), which is run" {
	sed -n '/^```bash$/,/^```$/{/^```/!p}' "$top/README.md" >suite
	[ "$(wc -l <suite)" -ge 5 ]
	sed -n '/^\.Bd -literal/,/^\.Ed/{/^\.Ed/q; /^\.Bd/!p}' "$top/man/man7/faultline-bats.7" | sed 's/\\-/-/g' | diff suite -
}

@test "the picture of a ring is what --draw draws" {
	hashring --diff n1,n2,n3,n4,n5 n1,n2,n3,n4,n5,n6 --draw | cmp - "$top/tests/fixtures/data/plan.svg"
	grep -q '(tests/fixtures/data/plan.svg)' "$top/README.md"
}

# Where the nodes talk another way since: run these commands, look at the picture, light and dark, and put it there.
@test "the picture of a run is what the commands in spacetime(1) draw" {
	awk '/^\$ echo .*>crash.plan/ { on = 1 } on && /^\.Ed/ { exit } on && sub(/^(\$|>) /, "")' "$top/man/man1/spacetime.1" |
		sed "s/\\\\-/-/g; s/\\\\(aq/'/g" >commands
	bash commands
	grep -q '(tests/fixtures/data/run.svg)' "$top/README.md"
	cmp run.svg "$top/tests/fixtures/data/run.svg"
}

@test "every file that a README links to is there, and its pictures are well-formed" {
	for page in "$top/README.md" "$top/tests/README.md"; do
		files=$(grep -oE '\]\([^)]*\)' "$page" | sed 's/..\(.*\)./\1/')
		[ "$(wc -l <<<"$files")" -ge 2 ]
		while read -r file; do
			[ -e "${page%/*}/$file" ] || { echo "$page: no $file"; return 1; }
			[[ $file != *.svg ]] || xmllint --noout "${page%/*}/$file"
		done <<<"$files"
	done
}

# Each is one of the tables', rounded perhaps, or a share that is one as per cent.
@test "the figures in the README are those of the last benchmark" {
	sed -n 's/^| \([^|]*\) | \([^|]*\) | \([^|]*\) | `tests\/bench\/.*/\2 \3/p' "$top/README.md" |
		sed 's/etcd [0-9.]*//g; s/\([0-9]\) \([0-9]\)/\1\2/g' | grep -oE '[0-9]+(\.[0-9]+)?' >figures
	[ "$(wc -l <figures)" -ge 8 ]
	grep -ohE '[0-9]+(\.[0-9]+)?' "$top"/tests/bench/{CLUSTER,RESULTS}.md | sort -u >measured
	awk '
		FNR == NR { measured[$1]; next }
		{
			places = match($1, /\./) ? length($1) - RSTART : 0
			found = 0
			for (m in measured)
				if (sprintf("%.*f", places, m) == $1 || sprintf("%.*f", places, m * 100) == $1 && m < 1)
					found = 1
			if (!found) { print "not in the tables: " $1; bad = 1 }
		}
		END { exit bad }' measured figures
}

@test "every planted bug is in the table of make mutants, and the READMEs have their number" {
	cd "$top"
	ls tests/mutants/*.patch | sed 's|.*/||; s/\.patch$//' | diff <(sed -n 's/^| \([a-z]*-[a-z0-9-]*\) |.*/\1/p' tests/mutants/RESULTS.md) -
	count=$(ls tests/mutants/*.patch | wc -l)
	grep -q "^| bugs planted .* | $count of $count | " README.md
	grep -q "bugs planted .* | $count, all of them found | " tests/README.md
}

@test "the targets and folders that the READMEs name are there" {
	cat "$top/README.md" "$top/tests/README.md" >both
	grep -oE '^ *make [a-z]+|`make [a-z-]+' both | sed 's/.*make //' | sort -u | while read -r target; do
		grep -q "^$target:" "$top/Makefile" || { echo "no target $target"; exit 1; }
	done
	grep -oE '`(lib|tests|cmd)/[a-z/]*`' both | tr -d '`' | while read -r path; do
		[ -e "$top/$path" ] || { echo "no $path"; exit 1; }
	done
	for folder in "$top"/lib/*/; do
		folder=$(basename "$folder")
		[ "$folder" = bats ] || grep -q "\`lib/$folder\`" "$top/tests/README.md" || { echo "not described: lib/$folder"; return 1; }
	done
}

@test "the README has every tool, every page, and no more than 150 lines" {
	for tool in "$top"/cmd/*.c; do
		grep -q "\*\*\`$(basename "$tool" .c)\`\*\*" "$top/README.md"
	done
	for page in "$top"/man/man*/*.[1-9]; do
		page=$(basename "$page")
		grep -qE "^\|.*\b${page%.*}\(${page##*.}\)" "$top/README.md" || { echo "not in the table: $page"; return 1; }
	done
	[ "$(wc -l <"$top/README.md")" -le 150 ]
}

@test "every script of an example has at most 60 lines, and says what it is" {
	for script in "$top"/lib/share/examples/*; do
		[ "$(wc -l <"$script")" -le 60 ] || { echo "too long: $script"; return 1; }
		run "$script" --help </dev/null
		[[ $status$output == "0${script##*/}: "* ]] || { echo "$script says: $output"; return 1; }
	done
}
