#!/usr/bin/env bats
# The example `filestore` with a host that is reached through OpenSSH.

load ../cli/filestore.bash

# ssh to any host leads to this one, without a port.
by_ssh() {
	mkdir ssh
	ssh-keygen -q -t ed25519 -N '' -f ssh/key
	printf '%s\n' "HostKey $PWD/ssh/key" "AuthorizedKeysFile $PWD/ssh/key.pub" 'StrictModes no' 'UsePAM no' >ssh/sshd
	# As root it wants a directory that only its service makes.
	cat >ssh/server <<-.
		#!/bin/sh
		set -- /usr/sbin/sshd -i -f $PWD/ssh/sshd
		[ -d /run/sshd ] || [ "\$(id -u)" != 0 ] ||
			exec unshare --mount sh -c 'mount -t tmpfs tmpfs /run && mkdir /run/sshd && exec "\$@"' sh "\$@"
		exec "\$@"
	.
	cat >ssh/ssh <<-.
		#!/bin/sh
		exec $(command -v ssh) -F none -i $PWD/ssh/key -o StrictHostKeyChecking=no -o UserKnownHostsFile=/dev/null -o LogLevel=ERROR \
			-o ProxyCommand=$PWD/ssh/server "\$@"
	.
	chmod +x ssh/ssh ssh/server
	PATH=$PWD/ssh:$PATH
}

@test "a host that ssh reaches: chunks move to it alone, and back" {
	local before far
	before=$(copies)
	by_ssh
	# Placement depends on the host's name, which contains a temporary directory. Find a name that gets a chunk.
	for far in far{1..20}; do
		mkdir "$far"
		filestore add "far:$PWD/$far" south
		filestore scrub >/dev/null 2>&1 || break
		filestore remove "far:$PWD/$far"
	done
	run -1 filestore scrub
	refute_line --regexp ' (east|west|north)'
	filestore repair
	filestore gc
	assert_equal "$(($(copies) + $(find "$far" -type f | wc -l)))" "$before"
	filestore get big | cmp - big
	filestore remove "far:$PWD/$far"
	filestore repair
	whole
}
