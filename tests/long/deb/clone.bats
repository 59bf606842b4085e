#!/usr/bin/env bats
# README from its top on a bare Debian.  tests/long/deb/run has put the repository beside this file.

@test "a clone installs what it needs, builds, and shows the tools at work" {
	cd "$BATS_TEST_TMPDIR"
	apt-get install -q -y --no-install-recommends git make
	git clone file:///packages/faultline.git faultline
	cd faultline
	make demo
	export PATH="$PWD/build/bin:$PATH"
	[ "$(hashring -n a key)" = $'key\ta' ]
	make install
	man kv | grep 'kv put'
}
