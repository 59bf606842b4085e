#!/usr/bin/env bats
# make TOOL compiles and links only what the tool uses, and a build prints little.
# bats file_tags=tool:project,tier:rest,unsanitized
# inputs: all tests/tools/terminal

load ../lib/setup

# A fresh build directory, without the caller's settings.
fresh_make=(env -u MAKEFLAGS -u MAKE_TERMOUT -u V -u SAN make --no-print-directory -C "$top" CFLAGS=-O0)

build() {
	"${fresh_make[@]}" BUILD="$PWD/build" "$@"
}

# build_on_terminal ARGUMENT...: writes what the terminal shows to the file `shown`, without the CR that it adds to a newline.
build_on_terminal() {
	"$top/tests/tools/terminal" "$(printf '%q ' "${fresh_make[@]}" BUILD="$PWD/build" "$@")" >raw </dev/null
	sed 's/\r$//' raw >shown
}

# shellcheck disable=SC2016 # make expands it
variable() {
	build --eval 'variable: ; @echo $($(NAME))' variable NAME="$1"
}

sources_of() {
	build --dry-run "$1" | sed -n 's/.* -c -o [^ ]* //p'
}

# headers_of FILE...: prints the system headers that the files include, also through the project's headers.
headers_of() (
	local files=("$@") count=0
	cd "$top" || return
	while ((${#files[@]} > count)); do
		count=${#files[@]}
		mapfile -t files < <({ printf '%s\n' "${files[@]}" && sed -n 's/^#include "\(.*\)".*/\1/p' "${files[@]}"; } | sort -u)
	done
	sed -n 's/^#include <\(.*\)>.*/\1/p' "${files[@]}" | sort -u
)

@test "a tool compiles no other tool's code, and a node only its own protocol" {
	sources_of hashring >sources
	grep -qx lib/core/ring/ring.c sources
	run -1 grep -vE '^(cmd/hashring/.*|lib/(base|core/ring)/.*|lib/core/kit/[a-z]*\.c|lib/format/[a-z]*_table\.c)$' sources
	run -0 sources_of raft-node
	assert_line lib/core/raft/step.c
	refute_output --partial paxos
	run -0 sources_of paxos-node
	assert_line lib/core/paxos/step.c
	refute_output --partial raft
	run -0 sources_of kv
	refute_output --partial kv-redis
}

@test "make install runs the same commands in a copy without the tests" {
	mkdir copy
	cp -r "$top"/{Makefile,cmd,lib,man} copy
	build --dry-run install >expected
	build -C "$PWD/copy" --dry-run install | diff expected -
}

@test "make help lists the targets of the included files" {
	run -0 build help
	for target in install deb check search sim mutants fuzz bench; do
		assert_line --regexp "^make $target "
	done
}

@test "the sources of each tool include the headers of exactly its libraries" {
	local tool sources
	for tool in $(variable TOOLS); do
		mapfile -t sources < <(sources_of "$tool")
		assert_equal "$tool: $(headers_of "${sources[@]}" | sed 's/^lualib/lua/; s|^openssl/||' |
			grep -oP '^(jansson|lua|lz4|sodium|ssl|uv|xxhash|yaml)(?=\.h)' | sort | xargs)" \
			"$tool: $(variable "${tool}_LIBRARIES" | xargs -n 1 | sort | xargs)"
	done
}

# bats test_tags=long
@test "make hashring needs no libuv, liblz4 or Lua, and prints one line to a pipe" {
	local name
	mkdir -p broken/lua5.1
	for name in uv lz4 lua lauxlib lua5.1/lua lua5.1/lauxlib; do echo '#error' >"broken/$name.h"; done
	for name in uv lz4 lua5.1; do echo 'not a library' >"broken/lib$name.so"; done
	run -0 build -j "$(nproc)" hashring CPPFLAGS="-I$PWD/broken ${CPPFLAGS-}" LDFLAGS="-L$PWD/broken ${LDFLAGS-}"
	assert_output "built $PWD/build/bin/hashring"
	assert_equal "$(ls build/bin)" hashring
	assert_equal "$(build/bin/hashring -n a key)" $'key\ta'
}

@test "make TOOL checks only the packages of the named tools" {
	run -0 build --dry-run hashring
	assert_line --regexp '^tests/tools/packages +libc6-dev libjansson-dev libsodium-dev libxxhash-dev libyaml-dev *$'
	run -0 build --dry-run lincheck kv-redis
	assert_line --regexp '^tests/tools/packages +libc6-dev liblua5.1-0-dev libsodium-dev *$'
}

# fake_compiler NAME GNUC CLANG_MAJOR: adds a program to PATH that expands these two macros.
fake_compiler() {
	mkdir -p compilers
	cat >"compilers/$1" <<-END
		#!/bin/sh
		[ "\$1" = -E ] && sed 's/__GNUC__/$2/; s/__clang_major__/${3:-&}/'
	END
	chmod +x "compilers/$1"
	PATH=$PWD/compilers:$PATH
}

@test "without CC, make chooses a supported compiler, or has Clang 22 installed" {
	unset CC
	fake_compiler cc 15
	fake_compiler gcc-16 0
	fake_compiler clang 4 21
	fake_compiler clang-22 0
	assert_equal "$(variable CC)" clang-22
	run -0 build --dry-run deps
	assert_line --regexp '^tests/tools/packages clang-22 libc6-dev '
	fake_compiler clang 4 22
	assert_equal "$(variable CC)" "$PWD/compilers/clang"
	fake_compiler gcc-16 16
	assert_equal "$(variable CC)" "$PWD/compilers/gcc-16"
	fake_compiler cc 17
	assert_equal "$(variable CC)" "$PWD/compilers/cc"
}

@test "make deps does not install a compiler that works" {
	fake_compiler gcc-99 99
	run -0 build --dry-run deps CC=gcc-99
	assert_line --regexp '^tests/tools/packages +libc6-dev '
}

@test "with the PATH of sudo, make keeps the compiler of the previous build" {
	unset CC
	fake_compiler cc 16
	build "$PWD/build/flags"
	cp build/flags expected
	mkdir sudo && cd sudo
	fake_compiler cc 17
	cd ..
	build "$PWD/build/flags"
	diff expected build/flags
}

@test "a compiler that is too old or missing is refused before anything is compiled" {
	local compiler
	fake_compiler old-gcc 15
	fake_compiler old-clang 4 21
	for compiler in old-gcc old-clang absent; do
		run -2 build CC=$compiler
		assert_line --partial "make: the compiler $compiler is missing, or older than GCC 16 or Clang 22"
		assert [ ! -e build/lib/base ]
	done
}

@test "a terminal shows one line, which counts the steps that remain to be done" {
	local objects=("$PWD"/build/lib/base/{buf,clock,err}.o)
	build_on_terminal -j 2 "${objects[@]}"
	assert_equal "$(grep -v 'is up to date' shown)" $'building: step 1 of 3\rbuilding: step 2 of 3\rbuilding: step 3 of 3'
	rm "${objects[1]}"
	build_on_terminal -s "${objects[@]}"
	assert_equal "$(cat shown)" 'building: step 1 of 1'
	build_on_terminal -s "${objects[@]}"
	assert_equal "$(cat shown)" ''
	build_on_terminal -s "${objects[@]}" CPPFLAGS="-DTEXT='\"a b\"'"
	assert_regex "$(cat shown)" 'step 3 of 3$'
}

@test "the count of steps is right with -B, and with a BUILD that starts with ./" {
	local relative
	relative=./$(realpath --relative-to "$top" "$PWD")/build
	build -s "$PWD/build/lib/base/buf.o"
	build_on_terminal -B "$PWD/build/lib/base/buf.o"
	assert_equal "$(cat shown)" 'building: step 1 of 1'
	build_on_terminal BUILD="$relative" "$relative/lib/base/err.o"
	assert_equal "$(cat shown)" 'building: step 1 of 1'
}

@test "V=1 shows the commands, also on a terminal" {
	build_on_terminal V=1 "$PWD/build/lib/base/buf.o"
	run -0 cat shown
	assert_output --regexp '^[^'$'\r'']* -c -o [^ ]*/buf\.o lib/base/buf\.c$'
}
