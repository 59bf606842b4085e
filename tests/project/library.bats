#!/usr/bin/env bats
# The cores as a library for programs of others: what `make install` puts there does without the tree it was made in.
# bats file_tags=tool:project,tier:peers
# inputs: all .git build

bats_require_minimum_version 1.5.0
bats_load_library bats-support
bats_load_library bats-assert
load ../lib/sample.bash

setup_file() {
	cd "$BATS_TEST_DIRNAME/../.." || return
	BUILD=$(cd "${BUILD:-build}" && pwd)
	export BUILD top=$PWD prefix="$BATS_FILE_TMPDIR/a prefix"
	# What stands there is installed, whatever options it was built with.
	make -s BUILD="$BUILD" -o "$BUILD/lib/libfaultline.a" -o "$BUILD/lib/pkgconfig/faultline.pc" install-library PREFIX="$prefix"
	export PKG_CONFIG_PATH="$prefix/lib/pkgconfig"
}

setup() {
	cd "$BATS_TEST_TMPDIR" || return
	# A library of sanitized objects wants the sanitizers' own.
	sanitizers=$(grep -o -- '-fsanitize=[^ ]*' "$BUILD/flags" | head -n 1 || true)
}

# displays PAGE: writes the program of its EXAMPLES to program.c, and what that prints to expected.
displays() {
	awk '/^\.Sh/ { examples = $2 == "EXAMPLES" }
		/^\.Ed/ { to = "" }
		to { print >to }
		examples && /^\.Bd/ { to = n++ ? "expected" : "program.c" }' "$1"
	sed -i 's/\\-/-/g; s/\\(aq/'"'"'/g; s/\\(ha/^/g; s/\\(ti/~/g; s/\\&//g; s/\\e/\\/g' program.c expected
}

# compile LANGUAGE FILE [OPTION...]: as strictly as a user may.
compile() {
	local flags standard=
	flags=$(pkg-config --cflags --libs faultline)
	[ "$1" != c ] || standard=-std=c11
	eval "${CC:-cc} -pedantic -Wall -Wextra -Werror $standard -x $1 $2 ${*:3} -x none $sanitizers $flags"
}

# The global symbols that an archive defines.
symbols() {
	nm -g --defined-only "$1" | awk 'NF == 3 { print $3 }' | sort
}

# The functions that the installed headers declare.
declared() {
	local module
	for module in raft paxos ring fault lin; do
		${CC:-cc} -E -P "$prefix/include/faultline/$module.h" | grep -oE "\b${module}_[a-z0-9_]+ *\(" | tr -d ' ('
	done | sort -u
}

@test "the library has the functions that its headers declare, and no other symbol" {
	declared >names
	[ "$(wc -l <names)" -gt 100 ]
	symbols "$prefix/lib/libfaultline.a" | diff names -
}

@test "each header does alone, in C and in C++" {
	for header in "$prefix"/include/faultline/*.h; do
		for language in c c++; do
			printf '#include <faultline/%s>\nint main(void) { return 0; }\n' "${header##*/}" >alone.c
			compile $language alone.c -o alone
		done
	done
}

@test "a program lists the faults of a const network, in C and in C++" {
	cat >program.c <<-'END'
		#include <faultline/fault.h>

		void list(const struct fault_net *net, struct fault_out *out)
		{
			fault_net_in_force(net, 0, out);
			fault_net_list(net, 0, "a", "b", out);
		}

		int main(void) { return 0; }
	END
	for language in c c++; do
		compile $language program.c -o program
	done
}

# prototypes COMMIT MODULE: the function declarations of the module's header in that commit, one per line.
prototypes() {
	git -C "$top" show "$1:$(git -C "$top" ls-tree -r --name-only "$1" lib | grep "/$2/$2.h")" |
		${CC:-cc} -E -P -x c - | grep -v '^#' | tr '\n;' ' \n' | grep -E "^[^{}(]*\b$2_[a-z0-9_]+\([^{}]*$" | sed 's/$/;/'
}

# C rejects a second declaration with another type.
@test "every function of 0.7.0 has the same type" {
	git -C "$top" cat-file -e 'c0feb976^{commit}' || skip "the history lacks 0.7.0: run 'git fetch --unshallow'"
	for module in raft paxos ring fault lin; do
		{
			echo "#include <faultline/$module.h>"
			prototypes c0feb976 $module
			echo 'int main(void) { return 0; }'
		} >program.c
		assert [ "$(wc -l <program.c)" -gt 4 ]
		compile c program.c -o program
		grep -oE "\b${module}_[a-z0-9_]+\(" program.c | tr -d '(' >>released
	done
	assert_equal "$(sort -u released | comm -23 - <(declared))" ''
}

@test "the example of each page does alone, in C and in C++, and prints what the page says" {
	for page in "$top"/man/man3/*.3; do
		displays "$page"
		[ "$(wc -l <program.c)" -le 80 ]
		for language in c c++; do
			compile $language program.c -o program
			./program | diff -u expected - || fail "${page##*/}, as $language"
		done
	done
}

@test "the pages of the library have no warning of mandoc or groff" {
	for page in "$top"/man/man3/*.3; do
		assert_equal "$(mandoc -T lint -W warning "$page")" ''
		assert_equal "$(groff -man -ww -T utf8 "$page" 2>&1 >/dev/null)" ''
	done
}

@test "nothing stands twice in the archive of the tools, so they link with all of it" {
	assert_equal "$(symbols "$BUILD/libfaultline.a" | uniq -d)" ''
	read -r link <"$BUILD/flags"
	for tool in "$BUILD"/cmd/$(scaled '*' kv)/main.o; do
		[[ $tool != */simtime/main.o ]] || continue         # its parts are no other tool's
		eval "$link -o tool '$tool' -Wl,--whole-archive '$BUILD/libfaultline.a' -Wl,--no-whole-archive -ljansson -lsodium -luv -llz4 -lyaml -llua5.1 -lssl -lcrypto -lm"
	done
}
