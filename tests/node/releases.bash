# releases: builds the programs of earlier releases, for the suites on upgrades.

# build COMMIT PROGRAMS DIRECTORIES: builds the programs of an earlier release into $releases/COMMIT, unless they are there.
# They have no sanitizers and no optimization. Precompiled system headers save a quarter of gcc's time.
# clang would refuse them for the files that have other flags.
build() {
	git -C "$top" cat-file -e "$1^{commit}" 2>/dev/null || return 0
	# shellcheck disable=SC2016     # for the other shell
	flock "$releases" env -u MAKEFLAGS bash -euo pipefail -c '
		[ ! -e "$releases/$0/bin" ] || exit 0
		rm -rf "$releases/$0" && mkdir -p "$releases/$0/source" && cd "$releases/$0/source"
		git -C "$top" archive "$0" Makefile cmd $(printf "lib/%s " $2) | tar -x
		printf "#include <%s.h>\n" inttypes stdio stdlib string >system.h
		[[ $(${CC:-cc} --version) == *clang* ]] || ${CC:-cc} -std=c11 -D_GNU_SOURCE -pthread -c system.h
		make -rs -j "$(nproc)" BUILD=build SAN= WARN=-w CFLAGS="-O0 -pipe -include system.h" $(printf "build/bin/%s " $1) >log 2>&1 ||
			{ tail log; exit 1; }
		mv build/bin .. && rm -rf "$PWD"' "$@"
}

# make calls this before the suites start, because the builds take longer than a test may.
build_releases() {
	local modules='layers.awk modules base core/flow core/kit core/paxos core/raft format/log format/redis_value.c format/redis_value.h node'
	export top releases
	top=$(cd "${BASH_SOURCE[0]%/*}/../.." && pwd)
	# Systems that share a home directory differ in their compilers.
	releases=${XDG_CACHE_HOME:-${HOME:-$top/build}/.cache}/faultline/releases-$(${CC:-cc} -v 2>&1 | grep -v ^COLLECT_GCC= | md5sum | cut -c -8)
	mkdir -p "$releases"
	build 47ae399 'netfault raft-node paxos-node' \
		'base fault json kv lockstep net node paxos plan preload proto raft store trace traffic wire'
	build 92190e2 'raft-node paxos-node' 'base json kv node paxos raft store'
	build aa330d5f 'raft-node paxos-node' 'layers.awk base core/kit core/paxos core/raft format/log node'
	build bef8e5e5 'raft-node paxos-node' 'layers.awk base core/flow core/kit core/paxos core/raft format/log node'
	build 964e10be 'raft-node paxos-node' "$modules"
	build c5b20c4e 'raft-node paxos-node' "$modules progress.mk"
}

setup_file() {
	build_releases
}

# from COMMIT: that is the older release.
from() {
	older=$releases/$1
	[ -e "$older/bin" ] || skip "the history here lacks $1: 'git fetch --unshallow' gets it"
}
