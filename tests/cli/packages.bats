#!/usr/bin/env bats
# tests/tools/packages, with an apt-get that has all and does as the real one: what it installs, and what starts at boot thereafter.
# bats file_tags=tool:project,tier:quick,unsanitized

bats_require_minimum_version 1.5.0
bats_load_library bats-support
bats_load_library bats-assert

# shellcheck disable=SC2016 # what the programs do is theirs to expand
setup() {
	packages=$(cd "$BATS_TEST_DIRNAME/../tools" && pwd)/packages
	cd "$BATS_TEST_TMPDIR" || return
	export DPKG_ROOT=$PWD PATH=$PWD/bin:$PATH
	mkdir -p bin etc/rc2.d
	touch etc/rc2.d/S01cron
	echo jq >installed
	fake id 'echo 0'
	fake dpkg-query 'grep -qx "${@: -1}" installed && echo "install ok installed"'
	fake apt-get '[ "$1" = install ] || exit 0
		echo "$RUNLEVEL $SYSTEMD_OFFLINE" >how
		for p; do case $p in broken) exit 100 ;; *-server) touch etc/rc2.d/S02${p%-server} ;; esac; echo "$p" >>installed; done'
	fake update-rc.d '[ "$2" = disable ] && mv etc/rc2.d/S*"$1" "etc/rc2.d/K01$1"'
}

fake() {
	printf '#!/bin/bash\n%s\n' "$2" >"bin/$1"
	chmod +x "bin/$1"
}

@test "what is missing is installed; a daemon that comes along starts neither now nor at boot, one that was there does" {
	run "$packages" jq ssh-server mqtt-server bats
	assert_success
	assert_line 'packages: installing ssh-server mqtt-server bats'
	assert_equal "$(cat how)" '1 1'
	assert_equal "$(ls etc/rc2.d)" "$(printf '%s\n' K01mqtt K01ssh S01cron)"
	run "$packages" jq bats
	assert_success
	assert_output ''
}

@test "where apt-get fails, the daemons that it had installed are still seen to" {
	run "$packages" ssh-server broken
	assert_failure 100
	assert_equal "$(ls etc/rc2.d)" "$(printf '%s\n' K01ssh S01cron)"
}

@test "who may not install is told what to install" {
	fake id 'echo 1000'
	fake sudo 'exit 1'
	run "$packages" jq bats socat </dev/null
	assert_failure 1
	assert_output 'packages: not root, and no sudo; please install: bats socat'
}
