#!/usr/bin/env bats
# Everything but simtime compiles with musl's headers. tests/long/musl.bats links the tools and runs them.
# bats file_tags=tool:project,tier:peers,unsanitized
# inputs: all
# shellcheck disable=SC2154 # tests/lib sets `top`

load ../lib/setup

# musl-gcc searches only musl's own headers, so those of the libraries and of the kernel get a directory.
setup() {
	common_setup
	(($(gcc -dumpversion | cut -d . -f 1) >= 16)) || skip 'musl-gcc needs GCC 16'
	export REALGCC=gcc
	mkdir include
	ln -s /usr/include/{jansson*.h,lua5.1,lz4.h,sodium{,.h},uv{,.h},xxhash.h,yaml.h,linux,asm-generic} include
	ln -s "/usr/include/$(gcc -print-multiarch)"/{asm,lua5.1-deb-multiarch.h} include
}

with_musl() {
	env -u MAKEFLAGS -u SAN make -s -C "$top" BUILD="$PWD/build" CC=musl-gcc CPPFLAGS="-isystem $PWD/include" WERROR=1 "$@"
}

@test "the sources of nine tools compile without a warning" {
	with_musl --dry-run all | grep -e ' -c -o ' | sed 's/ -MMD.* -o [^ ]*/ -fsyntax-only/' >commands
	assert_equal "$(grep -c ' cmd/[^/]*/main.c' commands)" 9
	run -1 grep simtime commands
	# A quick run compiles lib/base, which all tools use, and one in 40 of the other sources.
	awk -v step="$(scaled 1 40)" '/ lib\/base\// || NR % step == 0' commands >sample
	(cd "$top" && xargs -d '\n' -n 1 -P "$(nproc)" sh -c) <sample
}

@test "make simtime says what it needs" {
	run -2 with_musl simtime
	assert_line 'make: simtime needs glibc on x86-64 or arm64, and musl-gcc builds for another system'
}

# musl declares these, but they behave differently.
@test "no source outside simtime relies on GNU's basename, on execvp for scripts, or on a time zone in strptime" {
	run -1 grep -rnE --include='*.[ch]' --exclude-dir=simtime '\b(basename|execvp)\(|strptime\(.*%z' "$top"/{cmd,lib}/
}
