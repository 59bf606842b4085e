#!/usr/bin/env bats
# README from its top on a bare Debian.  tests/long/deb/run has put the repository beside this file.

@test "a clone installs what it needs, builds, shows the tools at work, and passes the quick tests" {
	cd "$BATS_TEST_TMPDIR"
	apt-get install -q -y --no-install-recommends git make
	git clone file:///packages/faultline.git faultline
	cd faultline
	make demo
	export PATH="$PWD/build/bin:$PATH"
	[ "$(hashring -n a key)" = $'key\ta' ]
	make html
	[ -s build/html/index.html ]
	# The inner bats must not inherit the variables of this one.
	env -i HOME="$HOME" PATH=/usr/sbin:/usr/bin:/sbin:/bin make check >check.log 2>&1 3>&- || {
		grep -a -A 12 '^not ok' check.log || tail check.log
		false
	}
	tail -n 14 check.log | sed 's/^#* */# /' >&3
	make install
	man kv | grep 'kv put'
	tests/bench/cluster --quick failover >failover.log
	grep -i median failover.log
}
