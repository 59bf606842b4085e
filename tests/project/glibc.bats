#!/usr/bin/env bats
# The tools build with glibc 2.34, so they use no function or header that a later version has added.
# bats file_tags=tool:project,tier:quick,unsanitized
# inputs: all

bats_require_minimum_version 1.5.0
bats_load_library bats-support
bats_load_library bats-assert

setup() {
	top=$BATS_TEST_DIRNAME/../..
	bin=${FAULTLINE_BIN:-$top/build/bin}
	cd "$BATS_TEST_TMPDIR" || return
	getconf GNU_LIBC_VERSION >/dev/null || skip "the C library is not glibc"
}

# old_symbols PROGRAM: lists the names that glibc 2.34 had. A later glibc keeps every old version of a symbol.
old_symbols() {
	ldd "$1" | grep -oE '/[^ ]*/(libc\.|libm\.|ld-linux)[^ ]*' | xargs nm -D --defined-only |
		awk -F '[ @]+' '$4 ~ /^GLIBC_2\./ { split($4, version, "."); if (version[2] <= 34) print $3 }'
}

# new_imports PROGRAM...: lists their imports from glibc that are not in the file `old`.
# The headers of a later glibc rename some old functions: strtol to __isoc23_strtol, and inet_pton to __inet_pton_chk.
new_imports() {
	nm -D --undefined-only "$@" | sed -n 's/.* \(.*\)@GLIBC_.*/\1/p' | grep -vxFf old |
		sed 's/^__isoc23_//; s/^__\(.*\)_chk$/\1/' | grep -vxFf old | sort -u
}

@test "no tool imports a function that glibc 2.34 lacks" {
	local source tools=()
	for source in "$top"/cmd/*/main.c; do
		source=$(basename "${source%/*}")
		[ ! -e "$bin/$source" ] || tools+=("$bin/$source")
	done
	old_symbols "$bin/hashring" >old
	grep -qx strtol old
	run -0 new_imports "${tools[@]}"
	assert_output ''
}

@test "the check of imports reports pidfd_open, and accepts old functions with a new name or version" {
	cat >new.c <<-'C'
		#include <math.h>
		#include <stdlib.h>
		int pidfd_open(int, unsigned);
		int main(int argc, char **argv) { return pidfd_open((int)fmod(argc, (double)strtol(argv[0], NULL, 0)), 0); }
	C
	${CC:-cc} -D_GNU_SOURCE -o new new.c -lm || skip "this glibc has no pidfd_open"
	old_symbols ./new >old
	run -0 new_imports new
	assert_output pidfd_open
}

@test "no source includes a header that glibc 2.34 lacks" {
	run -1 grep -rnE --include='*.[ch]' '#\s*include\s*<(sys/(pidfd|rseq|hwprobe)|stdbit)\.h>' "$top"/{cmd,lib,tests}
}
