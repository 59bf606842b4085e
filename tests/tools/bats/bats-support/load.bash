# Loads the installed bats-support, and makes each test cheaper. tests/tools/check puts this directory first in BATS_LIB_PATH.
# shellcheck disable=SC1090,SC1091 # the paths are known at run time

# load_installed LIBRARY: reads the library's sources directly. Its own loader starts a process for each source.
load_installed() {
	local loader file LC_ALL=C
	BATS_LIB_PATH=${BATS_LIB_PATH#*:} find_in_bats_lib_path loader "$1" || return
	for file in "${loader%/*}"/src/*.bash; do
		source "$file"
	done
}

load_installed bats-support || return
source "${BASH_SOURCE[0]%/*}/../tracing.bash"
# In CI's tiers, tests/tools/suites starts bats with this value. A locale that the suite has set stays in force.
if [ "${LC_ALL-}" = POSIX ]; then
	unset LC_ALL
	export LC_CTYPE=C.UTF-8
fi
