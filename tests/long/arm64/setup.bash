# shellcheck shell=bash disable=SC2154  # tests/lib/setup.bash sets `top`
# What the arm64 suites share: the cross build, and the two ways to run it.

load ../lib/setup

arm64_build=$BATS_FILE_TMPDIR/build
# This directory has a script for each tool, which runs its arm64 build under qemu-user.
arm64_bin=$BATS_FILE_TMPDIR/bin

# build_for_arm64 [PROGRAM...]: for setup_file. See `build` for the programs.
build_for_arm64() {
	local source tool
	[ "$(uname -m)" = x86_64 ] || skip "these tests emulate arm64 on x86-64"
	grep -qx ID=debian /etc/os-release || skip "the arm64 packages come from Debian's sources"
	"$top/tests/tools/packages" clang-22 binutils-aarch64-linux-gnu qemu-user qemu-system-arm ccache cpio
	ARM64_SYSTEM=$("$top/tests/long/arm64/system")
	export ARM64_SYSTEM QEMU_LD_PREFIX=$ARM64_SYSTEM/root
	"$top/tests/long/arm64/build" "$arm64_build" "$@"
	mkdir "$arm64_bin"
	for source in "$top"/cmd/*/main.c; do
		tool=$(basename "${source%/*}")
		# A tool looks for other tools in its own directory, and must find the scripts there.
		cp "$arm64_build/bin/$tool" "$arm64_bin/$tool.elf"
		printf '#!/bin/bash\nexec qemu-aarch64 %q "$@"\n' "$arm64_bin/$tool.elf" >"$arm64_bin/$tool"
		chmod +x "$arm64_bin/$tool"
	done
}

# on x86-64|arm64 COMMAND...: runs the command with that architecture's tools in PATH.
on() {
	case $1 in
	x86-64) "${@:2}" ;;
	arm64) PATH=$arm64_bin:$PATH "${@:2}" ;;
	*) return 2 ;;
	esac
}

require_kernel() {
	[ -e "$ARM64_SYSTEM/kernel-$1" ] || skip "the package sources have no kernel with $1 pages"
}

# bats_in_guest 4k|16k ARGUMENT...: runs bats in the guest, and reports how many tests have passed there.
bats_in_guest() {
	local passed skipped
	require_kernel "$1"
	"$top/tests/long/arm64/guest" "$1" "$arm64_build" bats --tap "${@:2}" >guest.tap 3>&- || fail "$(cat guest.tap)"
	skipped=$(grep -c '^ok .* # skip' guest.tap) || true
	passed=$(($(grep -c '^ok ' guest.tap) - skipped))
	((passed > 0))
	echo "# in the guest: $passed passed, $skipped skipped" >&3
}
