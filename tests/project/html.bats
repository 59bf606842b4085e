#!/usr/bin/env bats
# tests/tools/html renders the whole manual, and every link in the result works.
# bats file_tags=tool:project,tier:rest,unsanitized
# inputs: lib/core man tests/tools/html tests/tools/html_scenes.py netfault paxos-node raft-node spacetime

bats_require_minimum_version 1.5.0
bats_load_library bats-support
bats_load_library bats-assert

setup_file() {
	top=$(cd "$BATS_TEST_DIRNAME/../.." && pwd)
	export top
	"$top/tests/tools/html" "$BATS_FILE_TMPDIR/html"
}

setup() {
	cd "$BATS_FILE_TMPDIR/html" || return
}

# Prints the local links in the current directory whose file or anchor is missing.
dead_links() {
	{
		printf '%s\n' *
		grep -oH ' id="[^"]*"' ./*.html | sed 's|^\./||; s/: id="/#/; s/"$//'
	} >"$BATS_TEST_TMPDIR/targets"
	grep -oHE ' (href|src)="[^"]*"' ./*.html | sed -E 's|^\./||; s/: (href|src)="/ /; s/"$//; s/#t=.*//' | awk '
		FNR == NR { exists[$0]; next }
		$2 !~ /^(https|data):/ && !((($2 ~ /^#/ ? $1 : "") $2) in exists)' "$BATS_TEST_TMPDIR/targets" -
}

@test "every local link leads to an existing file and anchor" {
	run -0 dead_links
	assert_output ''
}

@test "the link check finds a missing file and a missing anchor" {
	mkdir "$BATS_TEST_TMPDIR/site"
	cd "$BATS_TEST_TMPDIR/site"
	echo '<a id="x" href="#x"><a href="a.html#x"><a href="#y"><a href="a.html#z"><img src="b.svg">' >a.html
	run -0 dead_links
	assert_output $'a.html #y\na.html a.html#z\na.html b.svg'
}

@test "the index links once to every page and guide" {
	for source in "$top"/man/man*/*.[1-9] "$top"/man/guide/*.md; do
		assert_equal "$source: $(grep -c "href=\"$(basename "$source" .md).html\"" index.html)" "$source: 1"
	done
}

@test "the index opens with three numbered paths, which the reference follows" {
	assert_equal "$(grep -oE 'id="Path_.|<ol|<h2>Reference' index.html | paste -sd ' ')" \
		'id="Path_1 <ol id="Path_2 <ol id="Path_3 <ol <h2>Reference'
}

@test "a long page or guide has a list of contents, and a short one has none" {
	grep -q '<li class="level1"><a href="#EXIT_STATUS">' netfault.1.html
	grep -q '<li class="level2"><a href="#Link_faults">' netfault.1.html
	grep -q '<li class="level2"><a href="#add-a-node">' pipes.html
	run -1 grep 'class="contents"' faultline.1.html own-node.html
}

@test "the guide to consensus links to the functions of the rules" {
	grep -q 'href="lib-core-raft-rules-commit.c.html#raft_advance_commit_index"' consensus.html
}

@test "each scene of the guide to consensus has a player, to which its picture and its moments link" {
	run -0 grep -oP '^[$] scene \K\S+' "$top/man/guide/consensus.md"
	assert_line duel
	for name in "${lines[@]}"; do
		grep -q "href=\"consensus-$name.html\">Play this run" consensus.html
		grep -q "href=\"consensus-$name.html#t=[0-9]*ms\"" consensus.html
	done
	grep -q 'n1 overwrites entry 3' consensus-partition.html
	grep -q '"proposer"' consensus-duel.html
}

@test "a scene that writes no player is an error" {
	cd "$BATS_TEST_TMPDIR"
	mkdir -p tests/tools man/guide
	cp "$top"/tests/tools/html* tests/tools
	printf '%s\n' '```console' '$ scene() { :; }' '$ scene empty' '```' >man/guide/consensus.md
	run -1 tests/tools/html out
	assert_output "html: the scene 'empty' has written no player"
}

@test "references link to our pages, to their sections, and to Debian's manual for other pages" {
	grep -q 'href="netfault.1.html"' kv.1.html
	grep -q 'href="faultline-recovery.7.html#Backups"' paxos-node.1.html
	grep -q 'href="https://manpages.debian.org/jq.1"' kv.1.html
	grep -q 'href="faultline-log.5.html"' store.html
	run -1 grep -E 'manpages.debian.org/(faultline|(raft|paxos)-node)|<a class="(Xr|Sx)">' ./*.html
}

@test "a reference to a section that does not exist is an error" {
	cd "$BATS_TEST_TMPDIR"
	mkdir -p tests/tools man/man7
	cp "$top"/tests/tools/html* tests/tools
	printf '%s\n' '.Dd May 1, 2026' '.Dt FAULTLINE 7' .Os '.Sh NAME' '.Nm faultline' '.Nd a page' '.Sh DESCRIPTION' '.Sx Nowhere' \
		>man/man7/faultline.7
	run -1 tests/tools/html out
	assert_output "html: faultline.7 refers to the section 'Nowhere', which does not exist"
}

# bats test_tags=long
@test "without an argument, the pages go to the html directory of BUILD" {
	BUILD=$BATS_TEST_TMPDIR/build "$top/tests/tools/html"
	diff -r . "$BATS_TEST_TMPDIR/build/html"
}
