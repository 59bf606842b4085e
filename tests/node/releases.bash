# releases: builds the nodes of the previous release, for the suites on upgrades.

previous_release=0.7.0
previous_commit=c0feb976

# Sets `older` to the directory of the previous release's programs, and builds them unless they are there.
# They have no sanitizers and no optimization.  make calls this before the suites start, because it takes longer than a test may.
build_previous_release() {
	local releases
	top=$(cd "${BASH_SOURCE[0]%/*}/../.." && pwd)
	# Systems that share a home directory differ in their compilers.
	releases=${XDG_CACHE_HOME:-${HOME:-$top/build}/.cache}/faultline/releases-$(${CC:-cc} -v 2>&1 | grep -v ^COLLECT_GCC= | md5sum | cut -c -8)
	export top older=$releases/$previous_commit/bin
	git -C "$top" cat-file -e "$previous_commit^{commit}" 2>/dev/null || return 0
	mkdir -p "$releases"
	# shellcheck disable=SC2016     # for the other shell
	flock "$releases" env -u MAKEFLAGS bash -euo pipefail -c '
		[ ! -e "$older" ] || exit 0
		source=${older%/*}/source
		rm -rf "$source" && mkdir -p "$source" && cd "$source"
		git -C "$top" archive "$0" Makefile cmd lib | tar -x
		make -s -j "$(nproc)" BUILD=build SAN= WARN=-w CFLAGS="-O0 -pipe" build/bin/{raft,paxos}-node >log 2>&1 ||
			{ tail log; exit 1; }
		mv build/bin "$older" && rm -rf "$source"' "$previous_commit"
}

setup_file() {
	build_previous_release
}

require_previous_release() {
	[ -e "$older" ] || skip "the history here lacks $previous_release: 'git fetch --unshallow' gets it"
}
