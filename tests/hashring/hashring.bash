# hashring: what the suites of its input and output share.

bats_load_library bats-support
bats_load_library bats-assert

many=a,b,c,d,e,f,g,h,i,j,k,l,m,n,o,p

setup() {
	bin=$(cd "${FAULTLINE_BIN:-$BATS_TEST_DIRNAME/../../build/bin}" && pwd)
	export PATH="$bin:$PATH" LC_ALL=C TERM=xterm
	cd "$BATS_TEST_TMPDIR" || return
}

# The owners of the keys in a file of lines.
owners() {
	hashring -n "$many" <"$1" | awk -F '\t' '{ print $NF }'
}

assert_same_file() {
	cmp "$1" "$2" || fail "$1 and $2 differ"
}
