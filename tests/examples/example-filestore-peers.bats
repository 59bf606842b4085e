#!/usr/bin/env bats
# The example `filestore`: hosts that ssh reaches, races between its commands, lost leases and many chunks.
# bats file_tags=tool:faultline,tier:peers
# inputs: faultline hashring kv netfault raft-node build/share/faultline/examples/filestore* cmd/faultline/examples

load filestore.bash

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
			-o KexAlgorithms=curve25519-sha256 -o ProxyCommand=$PWD/ssh/server "\$@"
	.
	chmod +x ssh/ssh ssh/server
	PATH=$PWD/ssh:$PATH
}

# bats test_tags=long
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

# shellcheck disable=SC2016,SC2088 # no shell must expand these names
# bats test_tags=long
@test "a stored directory name is never an option or code for a shell" {
	local directory directories=(-P - "it's" '$(>injected)' ';>injected' '`>injected`' '*' '~-')
	mock_ssh
	for directory in "${directories[@]}"; do
		mkdir "home/$directory"
		at_store put "host/me@far:$directory" '1 south'
	done
	mkdir home/tilde "$DIR/-x;>injected"
	filestore add 'far:~/tilde' south
	at_store put 'host/-x;>injected' '1 south'
	seq 1000001 1000150 >numbers
	CHUNK=8 filestore put numbers
	filestore repair
	filestore gc
	whole
	filestore get numbers | cmp - numbers
	for directory in "${directories[@]}" tilde; do
		[ -n "$(ls "home/$directory/")" ]
	done
	assert_equal "$(awk '{ print $(NF - 1), $NF }' ssh.log | sort -u | xargs)" '-- far -- me@far'
	assert_equal "$(find . -name injected)" ''

	forget numbers
	at_store delete --prefix host/me@far:
	filestore remove 'far:~/tilde'
	filestore remove '-x;>injected'
	filestore put big
	filestore gc
	whole
}

# shellcheck disable=SC2016 # no shell must expand this name
@test "a remote directory whose name has shell syntax stores a chunk, and runs no code" {
	local directory='-P'\''$(>injected);>injected'
	mock_ssh
	mkdir "home/$directory"
	# With this weight the host gets a copy of the chunk.
	at_store put "host/me@far:$directory" '100 south'
	echo remote | filestore put - file
	rm "$DIR"/*/"$(chunks_of file)"
	assert_equal "$(filestore get file)" remote
	assert_equal "$(find . -name injected)" ''
	at_store delete --prefix host/me@far:
	filestore delete file
}

@test "a manifest with anything but chunk names is refused, and gc deletes nothing" {
	local before value command values=('["; touch injected"]' '["../pid"]' '"text"')
	before=$(copies)
	for value in "${values[@]:0:$(scaled 3 1)}"; do
		at_store put file/a "$value"
		for command in 'get a' scrub repair gc; do
			# shellcheck disable=SC2086 # the command has an operand
			run -3 filestore $command
			assert_output 'filestore: the key "file/a" is not a list of chunks: delete it'
		done
	done
	filestore delete a
	assert_equal "$(copies)" "$before"
}

# bats test_tags=long
@test "small chunks are stored, repaired and read in batches" {
	local before
	before=$(copies)
	# Some chunks repeat, within a batch and across batches.  The last one is short.
	{ seq 1000001 1000450 && seq 1000440 1000450 && seq 1000001 1000005 && echo end; } >numbers
	CHUNK=8 filestore put numbers
	assert_equal "$(copies)" $((before + 3 * 451))
	rm "$DIR"/{east,west}?/*
	filestore get numbers | cmp - numbers
	filestore repair
	whole
	forget numbers
	assert_equal "$(copies)" "$before"
}

# bats test_tags=long
@test "put fails with a message if the nodes refuse its hold" {
	local put status=0
	mkfifo in
	CHUNK=8 filestore put - refused <in 2>errors 3>&- & put=$!
	exec 9>in
	seq 1000001 1000001 >&9
	eventually has_holds
	fill_lease "$(first_lease)" 9999
	seq 1000002 1000030 >&9
	exec 9>&-
	wait "$put" || status=$?
	assert_equal "$status" 4
	grep -q 'could not be protected from gc' errors
	run -1 filestore get refused
	filestore gc
}

@test "a put that has lost its lease does not replace the file" {
	local put status=0
	echo old | filestore put - file
	echo new >new
	# The first transaction holds the chunk, and the second one writes the manifest.
	paused put '*txn' 2 put new file 2>errors 3>&- & put=$!
	eventually test -e put.paused
	at_store release "$(first_lease)"
	filestore gc
	touch put.resume
	wait "$put" || status=$?
	assert_equal "$status" 4
	run -0 filestore get file
	assert_output old
	forget file
}

# bats test_tags=long
@test "gc keeps the chunks of a put that commits between any two of its reads" {
	local read put gc
	for read in $(scaled '1 2 3' 2); do
		echo "$read" >new
		paused put '*txn' 2 put new file 3>&- & put=$!
		eventually test -e put.paused
		paused gc 'list*--json*' "$read" gc 3>&- & gc=$!
		eventually test -e gc.paused
		touch put.resume
		wait "$put"
		touch gc.resume
		wait "$gc"
		filestore get file | cmp - new
		rm put.paused gc.paused
	done
	forget file
}

# bats test_tags=long
@test "a put waits for a gc that is about to delete the same chunk, and a get does not wait" {
	local put gc
	echo garbage >new
	filestore put new file
	filestore delete file
	paused gc '*txn*unchanged*' 1 gc 3>&- & gc=$!
	eventually test -e gc.paused
	filestore put new file 2>errors 3>&- & put=$!
	filestore get big | cmp - big
	eventually grep -q 'waiting for gc' errors
	touch gc.resume
	wait "$gc"
	wait "$put"
	filestore get file | cmp - new
	whole
	forget file
}

# bats test_tags=long
@test "a get whose file is replaced and collected before its hold prints the new file" {
	local get
	echo old | filestore put - file
	paused get '*put*--lease*' 1 get file >got 3>&- & get=$!
	eventually test -e get.paused
	echo new | filestore put - file
	filestore gc
	touch get.resume
	wait "$get"
	assert_equal "$(cat got)" new
	forget file
}

# bats test_tags=long
@test "a deletion that reaches a host after gc has lost its lock does not remove a chunk that was stored again" {
	local gate chunk
	mock_ssh
	mkdir home/slow
	# With this weight the host gets a copy of the chunk.
	at_store put host/far:slow '100 south'
	chunk=$(echo again | sha)
	for gate in link directory; do
		echo again | filestore put - file
		filestore delete file
		echo 'xargs -r rm' >ssh.delay
		filestore gc
		: >ssh.delay
		grep -q "$chunk" delayed.input
		echo again | filestore put - file
		(cd home && sh ../delayed.command <../delayed.input)
		[ -e "home/slow/$chunk" ]
		forget file
		assert_equal "$gate: $(ls -A home/slow)" "$gate: "
		# The second round has a file system without links.
		ln -sf /bin/false mock/ln
	done
	filestore remove far:slow
}

# bats test_tags=long
@test "gc keeps a surplus copy while the required copies are damaged" {
	local chunk copy host
	echo precious | filestore put - file
	chunk=$(chunks_of file)
	for copy in "$DIR"/*/"$chunk"; do
		echo damaged >"$copy"
	done
	for host in east1 east2; do
		[ -e "$DIR/$host/$chunk" ] || echo precious >"$DIR/$host/$chunk"
	done
	filestore gc
	filestore repair
	filestore gc
	assert_equal "$(cat "$DIR"/*/"$chunk" | xargs)" 'precious precious precious'
	forget file
}

# bats test_tags=long
@test "scrub and repair do not report a file that is deleted and collected while they run" {
	local command pid
	for command in scrub repair; do
		echo brief | filestore put - file
		rm "$DIR"/*/"$(chunks_of file)"
		# The last read of the manifests follows the check of the copies.
		paused check 'list*file/' "$([ $command = scrub ] && echo 2 || echo 3)" $command 3>&- & pid=$!
		eventually test -e check.paused
		forget file
		touch check.resume
		wait "$pid"
		rm check.paused
	done
}

# bats test_tags=long
@test "gc cleans the other hosts if one is down, and names that host" {
	local before
	before=$(copies)
	echo garbage | filestore put - file
	filestore delete file
	at_store put host/absent '1 south'
	run -4 filestore gc
	assert_line --partial 'gc failed on absent'
	filestore remove absent
	assert_equal "$(copies)" "$before"
}

# bats test_tags=long
@test "a file or stream with the greatest number of chunks is stored, and one more chunk is refused" {
	# The real limit takes minutes to reach, so a copy of the scripts gets a lower one.
	mkdir lowered
	cp "$BATS_TEST_DIRNAME"/../../cmd/faultline/examples/filestore* lowered
	sed -i 's/FILE_CHUNKS_MAX=180000$/FILE_CHUNKS_MAX=400/' lowered/filestore-file
	head -c 800 /dev/zero >largest
	head -c 801 /dev/zero >larger
	export CHUNK=2
	lowered/filestore put largest file
	lowered/filestore put <(cat largest) file
	run -2 lowered/filestore put larger file
	assert_output --partial 'at most 400 chunks'
	run -2 lowered/filestore put <(cat larger) file
	assert_output --partial 'at most 400 chunks'
	# Only the unread part of standard input counts.
	{ head -c 1 >/dev/null && lowered/filestore put - file; } <larger
	filestore get file | cmp - largest
	forget file
}
