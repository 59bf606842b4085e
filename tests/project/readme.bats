#!/usr/bin/env bats
# The README says what the tools do today: its examples are run, its picture is drawn anew.
# bats file_tags=tool:project,tier:quick,unsanitized
# inputs: all

load ../lib/locale.bash

setup() {
	top=$BATS_TEST_DIRNAME/../..
	export FAULTLINE_BIN=${FAULTLINE_BIN:-$top/build/bin} MAN_EXAMPLES_SECONDS=600
	PATH=$FAULTLINE_BIN:$PATH
	cd "$BATS_TEST_TMPDIR" || return 1
	mapfile -t readmes < <(find "$top/README.md" "$top/cmd" "$top/lib" "$top/tests" -name node_modules -prune -o -name README.md -print)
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
	run "$BATS_TEST_DIRNAME/../tools/man-examples" README.page
	echo "$output"
	[ "$status" -eq 0 ]
	[[ $output =~ ^"README.page: "([0-9]+)" examples"$ ]]
	[ "${BASH_REMATCH[1]}" -ge 6 ]
}

@test "the README's bats test has five lines, and passes under faults without a gap" {
	sed -n '/^    load faultline/,/^    }/p' "$top/README.md" >store.bats
	[ "$(wc -l <store.bats)" -eq 5 ]
	bats store.bats >printed
	grep -E 'after [1-9][0-9]* faults;.* no gaps$' printed
}

@test "every manual page and picture that the README names exists" {
	grep -oE '[a-z-]+\([1-9]\)' "$top/README.md" | sed -E 's|(.*)\((.)\)|man/man\2/\1.\2|' >files
	grep -oE '<img src="[^"]*' "$top/README.md" | cut -d '"' -f 2 >>files
	(cd "$top" && xargs ls) <files
}

@test "each problem of the README links only to the start of its reading path" {
	for path in 1 2 3; do
		start=$(sed -n "/^\.Ss Path $path/,\$s/^\.Pa \([^ ]*\).*/\1/p" "$top/man/man7/faultline.7" | head -n 1)
		[ "$(sed -n "/^## $path\. /,/^## /p" "$top/README.md" | grep -o '](.*)')" = "](man/guide/$start)" ]
	done
}

@test "no README links to a raw manual page" {
	run grep -E '\]\([^)]*\.[1-9]\)' "${readmes[@]}"
	[ "$status" -eq 1 ]
}

@test "the Debian package ships the guides that make install installs" {
	grep -qxF usr/share/doc "$top/lib/share/debian/faultline.install"
}

@test "the picture of a ring is what --draw draws" {
	hashring --diff n1,n2,n3,n4,n5 n1,n2,n3,n4,n5,n6 --draw | cmp - "$top/man/guide/plan.svg"
	grep -q '(man/guide/plan.svg)' "$top/README.md"
}

# Where the nodes talk another way since: run these commands, look at the picture, light and dark, and put it there.
@test "the picture of a run is what the commands in spacetime(1) draw" {
	awk '/^\$ echo .*>crash.plan/ { on = 1 } on && /^\.Ed/ { exit } on && sub(/^(\$|>) /, "")' "$top/man/man1/spacetime.1" |
		sed "s/\\\\-/-/g; s/\\\\(aq/'/g" >commands
	bash commands
	grep -q '(man/guide/run.svg)' "$top/README.md"
	cmp run.svg "$top/man/guide/run.svg"
}

@test "every file that a README links to is there, and its pictures are well-formed" {
	local links=0
	for page in "${readmes[@]}"; do
		while read -r file; do
			links=$((links + 1))
			[ -e "${page%/*}/$file" ] || { echo "$page: no $file"; return 1; }
			[[ $file != *.svg ]] || xmllint --noout "${page%/*}/$file"
		done < <(grep -oE '\]\([^)]*\)' "$page" | sed 's/..\([^#]*\).*)/\1/')
	done
	[ "$links" -ge "${#readmes[@]}" ]
}

# check_figure README-ROW COLUMN RESULTS-ROW COLUMN: a row is named by its start.  The README may round the figure.
check_figure() {
	local shown measured
	shown=$(grep -F "| $1" "$top/README.md" | cut -d '|' -f $(($2 + 1)) | sed 's/.*://' | tr -cd 0-9.)
	measured=$(grep -F "| $3 |" "$top/tests/bench/RESULTS.md" | cut -d '|' -f $(($4 + 1)) | sed 's/(.*//' | tr -cd 0-9.)
	awk -v shown="$shown" -v measured="$measured" 'BEGIN { places = match(shown, /\./) ? length(shown) - RSTART : 0
		exit sprintf("%.*f", places, measured) != shown }' || echo "$1: the README has '$shown', and the results have '$measured'"
}

check_store_row() {
	check_figure "$1" 2 "$2" 2
	check_figure "$1" 3 "$2" 3
	check_figure "$1" 4 "$2" 4
}

check_hashring_row() {
	check_figure "$1" 2 "$2" 2
	check_figure "$1" 3 'libmemcached, 100 nodes' 2
	check_figure "$1" 4 "$2" 8
}

@test "the figures in the README are those of the benchmark document" {
	# shellcheck disable=SC2016 # the backticks are Markdown
	{
		check_store_row 'writes of 64 bytes' 'writes per second, 1000 in flight, C client'
		check_store_row 'the same, against' 'writes per second, 1000 in flight, WAITAOF per pipeline'
		check_store_row 'overwrites of 256 KB' 'writes per second, 256 KB values, overwriting'
		check_store_row 'pipelined SETs' 'SET per second, `-c 50 -P 20`'
		check_hashring_row 'million keys' 'hashring, default, -j 1'
		check_hashring_row 'the same, with libmemcached' 'hashring -a libmemcached, -j 1'
	} | diff /dev/null -
	[ "$(grep -c '× |$' "$top/README.md")" -eq 6 ]
}

@test "every link to a heading of the benchmark documents has its target" {
	cd "$top"
	for document in RESULTS DETAILS; do
		sed -n 's/^## //p' "tests/bench/$document.md" | tr 'A-Z ' a-z- | tr -cd 'a-z0-9\n-' | sed "s/^/$document.md#/"
	done >"$BATS_TEST_TMPDIR/anchors"
	grep -rhoE '(RESULTS|DETAILS)\.md#[^)]*' README.md cmd/ lib/ man/ tests/ --include='*.md' >"$BATS_TEST_TMPDIR/links"
	grep -vxFf "$BATS_TEST_TMPDIR"/{anchors,links} | diff /dev/null -
}

@test "every benchmark section has a method" {
	sed -n 's/^all_sections=(\(.*\))$/\1/p' "$top"/tests/bench/{cluster,run} | tr ' ' '\n' >sections
	sed -n 's/^\[\(.*\)\]$/\1/p' "$top/tests/bench/methods" | diff sections -
}

@test "every planted bug is in the table of make mutants, and tests/long/README.md has their number" {
	cd "$top"
	ls tests/node/mutants/*.patch | sed 's|.*/||; s/\.patch$//' | diff <(sed -n 's/^| \([a-z]*-[a-z0-9-]*\) |.*/\1/p' tests/node/mutants/RESULTS.md) -
	count=$(ls tests/node/mutants/*.patch | wc -l)
	grep -q "^| mutants | $count bugs " tests/long/README.md
}

@test "the targets and folders that the READMEs name are there" {
	cat "${readmes[@]}" >all
	find "$top"/{Makefile,lib,tests} \( -name Makefile -o -name '*.mk' \) -exec cat {} + >rules
	grep -oE '^ *make [a-z-]+|`make [a-z-]+' all | sed 's/.*make //' | sort -u | while read -r target; do
		grep -q "^$target:" rules || [ -e "$top/cmd/$target/main.c" ] || { echo "no target $target"; exit 1; }
	done
	grep -oE '`(lib|tests|cmd)/[a-z_./-]*`' all | tr -d '`' | while read -r path; do
		[ -e "$top/$path" ] || { echo "no $path"; exit 1; }
	done
	for folder in "$top"/lib/*/; do
		folder=$(basename "$folder")
		grep -q "^| \`lib/$folder\`" "$top/lib/README.md" || { echo "not described: lib/$folder"; return 1; }
	done
}

# check_table_of_rules PROTOCOL [CITATION]: by default, each function must cite the start of its row.
check_table_of_rules() {
	local core=$top/lib/core/$1 function file scenario rule rows=0
	# shellcheck disable=SC2016 # the backticks are Markdown
	while read -r function file scenario rule; do
		# The comment before the definition starts after an empty line.
		awk -v RS= -v name="$function" -v citation="${2:-$rule}" '
			$0 ~ "\n[a-z][a-z_ ]* " name "\\(" && index($0, citation) { found = 1 }
			END { exit !found }' "$core/$file" || { echo "$file: no citation for $function"; return 1; }
		[ -e "$top/tests/node/scenario/$1/$scenario.txt" ]
		rows=$((rows + 1))
	done < <(sed -n 's/^| \([^|:]*\):[^|]* | `\(.*\)` | .*](\(.*\)) | `\(.*\)` |$/\2 \3 \4 \1/p' "$core/README.md")
	[ "$rows" -eq "$(($(sed '/^## /q' "$core/README.md" | grep -c '^| ') - 1))" ]
}

@test "each function in the table of Raft's rules cites Figure 2, and each scenario exists" {
	check_table_of_rules raft 'Figure 2'
}

@test "each function in the table of Paxos' rules cites its place in the paper, and each scenario exists" {
	check_table_of_rules paxos
}

@test "the README has every tool and no more than 130 lines" {
	for tool in "$top"/cmd/*/main.c; do
		grep -q "\*\*\`$(basename "${tool%/*}")\`\*\*" "$top/README.md"
	done
	[ "$(wc -l <"$top/README.md")" -le 130 ]
}

@test "every script of an example prints its help" {
	for script in "$top"/cmd/faultline/examples/*; do
		run "$script" --help </dev/null
		[[ $status$output == "0${script##*/}: "* ]] || { echo "$script says: $output"; return 1; }
	done
}

@test "no document names a commit" {
	cd "$top"
	run grep -rnE '\b(47ae399|92190e2|aa330d5f|bef8e5e5|964e10be|c5b20c4e|c0feb976)' README.md cmd lib man tests --include='*.md' --include='*.[1-9]'
	[ "$status" -eq 1 ]
}
