#!/usr/bin/env bats
# The example `filestore` with this machine's own files, while hosts, copies and nodes are lost.  One store serves all tests.
# bats file_tags=tool:faultline,tier:rest,unsanitized,slow
# inputs: faultline hashring kv netfault raft-node build/share/faultline/examples/filestore*

# shellcheck disable=SC2154 # filestore.bash sets quarter
load filestore.bash

# bats test_tags=long
@test "names may have any characters; files are empty, one chunk long, and from standard input" {
	local name
	head -c $((4 * quarter)) big >one
	: >empty
	for name in $'new\nline' -x "a  b's \"*\" \\tü" 'dir/../x,y=z'; do
		filestore put /etc/services "$name"
		filestore get "$name" | cmp - /etc/services
	done
	filestore put - "stdin" </etc/passwd
	filestore get "stdin" | cmp - /etc/passwd
	head -c $((13 * quarter)) /dev/zero >zeros
	for name in one empty zeros; do
		filestore put $name
		filestore get $name | cmp - $name
	done
	run filestore list
	assert_output "$(printf '%s\n' -x "a  b's \"*\" \\tü" big 'dir/../x,y=z' empty '"new\nline"' one stdin zeros)"
	# What is in several files is there three times.
	assert_equal "$(copies)" 21
}

@test "what cannot be stored or read is refused, and changes nothing" {
	mkdir -p here
	(cd here && DIR=/dev/null/x run -2 filestore start)
	assert_equal "$(ls here)" ''
	DIR=$PWD/here run -4 filestore list
	assert_output "filestore: the nodes are not running: start them with 'faultline filestore start'"
	run -1 filestore put nothing
	assert_output --partial "'nothing': No such file"
	run -2 filestore put /usr
	assert_output --partial 'Is a directory'
	run -2 filestore put big $'caf\xe9'
	assert_output --regexp '^filestore: invalid file name'
	run -1 filestore get nothing
	assert_output "filestore: cannot get 'nothing': no such file in the store"
	run -1 filestore delete nothing
	run -1 filestore add nothing east
	run -2 filestore add big 'a zone'
	run -2 filestore get
	assert_output --partial 'filestore get NAME'
	run filestore hosts
	assert_output "$(printf '%s\t1 %s\n' east1 east east2 east north1 north north2 north west1 west west2 west)"
}

# bats test_tags=long
@test "a file is read and another one written while a host and a node are lost" {
	local last host
	last=$(chunks_of big | tail -n 1)
	host=$(find "$DIR" -maxdepth 2 -name "$last" -printf '%P\n' | head -n 1)
	host=${host%/*}
	filestore get big | { head -c "$quarter" && rm -r "$DIR/${host:?}" && at_store net crash n1 && cat; } | cmp - big
	filestore put /etc/group 2>said
	filestore get /etc/group | cmp - /etc/group
	at_store net restart n1
	run -1 filestore scrub
	assert_line "$last $host"
	run -4 filestore repair
	assert_line --partial "$last to $host: if this host is lost, run 'faultline filestore remove'"
	filestore remove "$host"
	filestore repair
	whole
	filestore gc
	assert_equal "$(copies)" 24
	mkdir "$DIR/$host"
	at_store put "host/$host" "1 ${host%?}"
	filestore repair
	filestore gc
	assert_equal "$(copies)" 24
	whole
}

@test "a damaged chunk is never given out" {
	local second copy
	second=$(chunks_of big | sed -n 2p)
	for copy in "$DIR"/*/"$second"; do
		printf damage | dd of="$copy" bs=1 seek=1000000 conv=notrunc status=none
		[[ $copy != */east? ]] || filestore get big | cmp - big
	done
	run -1 filestore scrub
	assert_equal "$(cut -d ' ' -f 1 <<<"$output" | uniq -c | xargs)" "3 $second"
	filestore get big >got 2>said && fail "it was given out"
	assert_equal "$(cat said)" "filestore: cannot get 'big': no host has an intact copy of chunk $second"
	head -c $((4 * quarter)) big | cmp - got
	run -4 filestore repair
	# One whole copy is enough.
	tail -c +$((4 * quarter + 1)) big | head -c $((4 * quarter)) >"$copy"
	filestore get big | cmp - big
	filestore repair
	whole
}

@test "gc leaves what a put or a get that is under way needs, and clears the rest" {
	local before put get
	before=$(copies)
	tail -c $((6 * quarter)) big >late
	mkfifo in out
	filestore put - late <in 3>&- & put=$!
	exec 9>in
	head -c $((5 * quarter)) late >&9
	eventually copies_are $((before + 3))
	filestore gc
	assert_equal "$(copies)" $((before + 3))
	tail -c "$quarter" late >&9
	exec 9>&-
	wait "$put"
	filestore get late >out 3>&- & get=$!
	{ head -c "$quarter"; filestore delete late; filestore gc; cat; } <out | cmp - late
	wait "$get"
	filestore gc
	assert_equal "$(copies)" "$before"
	whole
}

# bats test_tags=long
@test "repair also restores the copies of a put that is in progress" {
	local before put chunk
	before=$(copies)
	filestore put - late <in 3>&- & put=$!
	exec 9>in
	head -c $((5 * quarter)) late >&9
	eventually copies_are $((before + 3))
	chunk=$(head -c $((4 * quarter)) late | sha256sum | cut -c -64)
	rm "$(find "$DIR" -name "$chunk" -print -quit)"
	# Another put has marked a chunk that it has not stored yet.
	at_store put held/other "[\"$(printf 'b%.0s' {1..64})\"]"
	run -0 filestore repair
	assert_output ''
	at_store delete held/other
	tail -c "$quarter" late >&9
	exec 9>&-
	wait "$put"
	whole
	filestore delete late
	filestore gc
}

# bats test_tags=long
@test "of a put that was killed nothing is seen, and gc clears it" {
	local before pid
	before=$(copies)
	setsid faultline filestore put - big <in 3>&- & pid=$!
	exec 9>in
	tail -c $((7 * quarter)) big >&9     # one chunk, and a part of the next
	eventually copies_are $((before + 3))
	kill -KILL -- "-$pid"
	exec 9>&-
	filestore get big | cmp - big
	# Its lease ends a minute later, or when somebody ends it.
	at_store release "$(at_store list held/ | sed 's,held/\(.*\)/.*,\1,' | uniq)"
	filestore gc
	assert_equal "$(copies)" "$before"
}

@test "gc and scrub leave other files in a host's folder alone, and gc deletes old parts of chunks" {
	local host=$DIR/east1 hash
	hash=$(printf 'a%.0s' {1..64})
	local other=("$host"/{thesis.tex,"it's mine",-out=x,.new-thesis,"$hash.bak","mine/$hash","mine/.$hash.new-123456"})
	mkdir "$host/mine"
	touch -d yesterday "${other[@]}" "$host/$hash" "$host/.$hash.new-123456"
	whole
	filestore gc
	rm "${other[@]}"
	[ ! -e "$host/$hash" ]
	[ ! -e "$host/.$hash.new-123456" ]
}

# bats test_tags=long
@test "where a host is full, the next one takes the chunk" {
	local second host
	unshare --mount true 2>/dev/null || skip "no namespaces"
	head -c 3M /usr/bin/bash /usr/bin/openssl -q >three
	# shellcheck disable=SC2016     # for the sh that is started
	unshare --mount sh -c 'for host in "$DIR"/*1; do mount -t tmpfs -o size=64K tmpfs "$host"; done; faultline filestore put three' 2>said
	grep -q 'cannot write to .*1, which may be down or full' said
	filestore get three | cmp - three
	filestore repair
	filestore gc
	whole
}

# bats test_tags=long
@test "put does not need one key of its lease per chunk" {
	local put
	seq 1000001 1000030 >numbers
	CHUNK=8 filestore put - numbers <in 3>&- & put=$!
	exec 9>in
	head -c 20 numbers >&9
	eventually has_holds
	fill_lease "$(first_lease)" 9995
	tail -c +21 numbers >&9
	exec 9>&-
	wait "$put"
	filestore get numbers | cmp - numbers
	forget numbers
}

@test "put refuses a file with one chunk too many, and an invalid CHUNK, before it stores anything" {
	local before size
	before=$(copies)
	head -c 180001 big >long
	CHUNK=1 run -2 filestore put long
	assert_output --partial "cannot put 'long': a file has at most 180000 chunks"
	# shellcheck disable=SC2016 # the script must not expand it either
	for size in 0 -5 1.5M 99999999999999T 'x[$(touch injected)]'; do
		CHUNK=$size run -2 filestore put long
		assert_output --partial 'invalid CHUNK'
	done
	assert_equal "$(copies)" "$before"
}

# bats test_tags=long
@test "CHUNK takes the suffixes of head -c" {
	local size
	head -c 2049 big >sized
	for size in 1b:5 +2b:3 K:3 2kB:2; do
		CHUNK=${size%:*} filestore put sized
		assert_equal "$(chunks_of sized | wc -l)" "${size#*:}"
	done
	filestore get sized | cmp - sized
	forget sized
}

# bats test_tags=long
@test "gc keeps the chunks of a get that starts while gc reads the keys" {
	local gc get
	filestore put late
	paused gc 'list*file/' 1 gc 3>&- & gc=$!
	eventually test -e gc.paused
	filestore get late >out 3>&- & get=$!
	{
		head -c 1
		filestore delete late
		touch gc.resume
		wait "$gc"
		cat
	} <out >got
	wait "$get"
	cmp got late
	filestore gc
}

@test "add refuses a host that ssh could take for an option, and put ignores one that is already stored" {
	local host
	mock_ssh
	for host in -oProxyCommand=x:dir user@-oProxyCommand=x:dir -l@server:dir :dir "server:$(printf %0250d 0)"; do
		run -2 filestore add "$host" south
		assert_output --partial 'invalid host'
	done
	run -2 filestore add "$DIR/east1" south
	assert_output --partial "already the host 'east1'"
	at_store put host/-oProxyCommand=x:dir '1 south'
	run -0 filestore put /etc/passwd
	assert_output "filestore: ignoring the invalid host '-oProxyCommand=x:dir': remove it with 'faultline filestore remove'"
	filestore remove -oProxyCommand=x:dir
	assert_equal "$(cat ssh.log)" ''
}
