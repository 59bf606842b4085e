#!/usr/bin/env bats
# make install and uninstall, and that the same sources are the same bytes wherever they are built.
# bats file_tags=tool:project,tier:peers
# inputs: all build

bats_require_minimum_version 1.5.0
bats_load_library bats-support
bats_load_library bats-assert

setup() {
	top=$(cd "$BATS_TEST_DIRNAME/../.." && pwd)
	cd "$BATS_TEST_TMPDIR" || return
}

# What stands in the build folder is installed, whatever options it was built with.
from_build() {
	local build=${BUILD:-build}
	make -s -C "$top" BUILD="$build" FLAGS="$(sed 's/\$/$$/g' "$top/$build/flags")" "$@"
}

# bats test_tags=long
@test "a PREFIX with spaces and a quote: the tools run there, and uninstall leaves nothing" {
	prefix="$PWD/it's my home/.local"
	from_build install PREFIX="$prefix"
	assert_equal "$("$prefix/bin/hashring" -n a key)" 'key	a'
	for tool in "$top"/cmd/*/main.c; do
		[ -x "$prefix/bin/$(basename "${tool%/*}")" ]
	done
	for file in "$top"/cmd/faultline-*/* "$top"/lib/share/tool.sh; do
		name=$(basename "$file")
		case $file in
		*/faultline-certs | */faultline-host) [ -x "$prefix/bin/$name" ] ;;
		*.service | *.timer) unit=$(<"$prefix/lib/systemd/system/$name") ;;
		*) cmp "$file" "$prefix/share/faultline/$name" ;;
		esac
		# Systemd's words end at a space.
		[[ ${unit:-} != *@PREFIX@* && ${unit:-} != *"my home"* ]]
	done
	for recipe in "$top"/cmd/faultline/examples/hosts-*; do
		recipe=${recipe##*/}
		run -0 "$prefix/bin/faultline" "$recipe" --help
		assert_line --index 0 --regexp "^$recipe: "
	done
	[ "$(timeout 60 "$prefix/bin/simtime" -- sh -c 'sleep 3600; echo rested')" = rested ]
	[ -s "$prefix/share/man/man1/kv.1" ]
	[ -s "$prefix/share/bash-completion/completions/kv" ]
	[ "$prefix/bin/faultline" -ef "$prefix/share/faultline/faultline.bash" ]
	from_build install PREFIX="$prefix"
	from_build uninstall PREFIX="$prefix"
	assert_equal "$(find . -mindepth 1)" ''
}

@test "uninstall also removes the files that only the previous release installed" {
	from_build install PREFIX="$PWD/usr"
	touch usr/share/faultline/host-{client,legacy}.sh
	from_build uninstall PREFIX="$PWD/usr"
	assert_equal "$(find . -mindepth 1)" ''
}

@test "what was there stays, empty folders too; DESTDIR may have spaces" {
	mkdir -p 'a package/usr/bin' 'a package/usr/share/man/man1'
	touch 'a package/usr/share/man/man1/other.1'
	before=$(find . | sort)
	from_build install DESTDIR="$PWD/a package" PREFIX=/usr
	[ -x 'a package/usr/bin/kv' ]
	run -1 grep -r "$PWD" 'a package/usr/share'
	from_build uninstall DESTDIR="$PWD/a package" PREFIX=/usr
	assert_equal "$(find . | sort)" "$before"
}

@test "every guide is installed with the files that it links to, and names source files without a link" {
	from_build install PREFIX="$PWD/prefix"
	cd prefix/share/doc/faultline
	diff -r -I lib/core/ "$top/man/guide" .
	grep -ohE '\]\([^)#:]+[)#]' -- *.md | tr -d '](#)' | xargs ls
	# shellcheck disable=SC2016 # the backticks are Markdown
	grep -F '`raft_advance_commit_index` (`lib/core/raft/rules/commit.c`)' consensus.md
}

@test "every function of the library, and no other name, leads to a manual page that names it" {
	from_build install PREFIX="$PWD/prefix"
	for header in prefix/include/faultline/*.h; do
		cc -E -P "$header" | grep -oP "\b$(basename "$header" .h)_\w+(?=\()"
	done | sort -u >functions
	grep -qx ring_new functions
	find prefix/share/man/man3 -type l -printf '%f\n' | sed 's/\.3$//' | sort | diff functions -
	while read -r name; do grep -qw "F[no] $name" "prefix/share/man/man3/$name.3"; done <functions
	run -0 mman -M prefix/share/man -c ring_new
	assert_output --partial 'RING(3)'
}

# bats test_tags=long
@test "two installations from one build directory run concurrently, and uninstall removes each" {
	from_build install PREFIX="$PWD/first" &
	from_build install PREFIX="$PWD/second"
	wait $!
	run -1 grep "$PWD/second" first/share/faultline/folders
	run -1 grep "$PWD/first" second/share/faultline/folders
	from_build uninstall PREFIX="$PWD/first"
	from_build uninstall PREFIX="$PWD/second"
	assert_equal "$(find . -mindepth 1)" ''
}

@test "two folders, one with a space, make the same bytes; CPPFLAGS are honoured" {
	for folder in here 'over there'; do
		mkdir "$folder"
		cp -r "$top"/{Makefile,lib,cmd} "$folder"
		# A part of it is enough, and quick.
		env -u MAKEFLAGS make -s -C "$folder" BUILD=build SAN= CC="${CC:-cc}" CFLAGS='-O0 -g' CPPFLAGS='-DIN_CPPFLAGS=1' \
			PARTS='lib/base/err.c lib/base/buf.c' \
			build/lib/base.a build/cmd/spacetime/main.o
	done
	diff -r here/build 'over there/build' --exclude=flags
	grep -q -- -DIN_CPPFLAGS=1 here/build/flags
}
