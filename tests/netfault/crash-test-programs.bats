#!/usr/bin/env bats
# faultline crash-test: Python programs, and the tools of faultline that replace files.
# shellcheck disable=SC2016,SC2154
# bats file_tags=tool:netfault,tool:faultline,tool:kv,tool:hashring,tier:rest,unsanitized
# inputs: faultline faultline-certs hashring kv netfault raft-node simtime

load crash-test

# needs_flush REMEDY <PROGRAM: the Python program is safe, but not without its lines that end in "# flush".
needs_flush() {
	{ echo 'import mmap, os, threading'; cat; } >safe.py
	grep -v '# flush$' safe.py >unsafe.py
	is_safe --setup 'echo old >f' --check "$durable" -- /usr/bin/python3 -BIS safe.py
	is_unsafe "$1" --setup 'echo old >f' --check "$durable" -- /usr/bin/python3 -BIS unsafe.py
}

@test "an atomic replacement in Python needs an fsync before the rename" {
	needs_flush "fsync 't' before the rename to 'f'" <<-'.'
		with open("t", "w") as t:
		    print("new", file=t, flush=True)
		    os.fsync(t)  # flush
		os.replace("t", "f")
		os.fsync(os.open(".", os.O_RDONLY))
	.
}

@test "a store through a mapping needs an msync" {
	needs_flush "fsync 'f'" <<-'.'
		mapped = mmap.mmap(os.open("f", os.O_RDWR), 0)
		mapped[:3] = b"new"
		mapped.flush()  # flush
	.
	refute_line --partial hint
}

@test "a write of another thread is durable with O_DSYNC" {
	needs_flush "fsync 'f'" <<-'.'
		flags = os.O_WRONLY
		flags |= os.O_DSYNC  # flush
		threading.Thread(target=os.write, args=(os.open("f", flags), b"new")).start()
	.
}

@test "a check that hangs on a damaged state fails" {
	run -1 crash_test --point 2 --setup 'echo old >f' --check '[ -s f ] || sleep 600' -- sh -c 'echo new >f'
	assert_line '   check   does not finish in time'
}

@test "hashring --state is updated atomically and durably" {
	is_safe --setup 'hashring --update --state old -a anchor -n a,b,c && tee f <old >new && hashring --update --state new -n a,c' \
		--check 'cmp f new || { [ $FAULTLINE_EXITED = 0 ] && cmp f old; }' -- hashring --update --state f -n a,c
}

@test "kv backup replaces a backup atomically and durably" {
	FAULTLINE_SERVER=unix:$PWD/net is_safe --setup 'env -C "$(mktemp -dp "$FAULTLINE_HOME")" netfault -n 1 --listen "$FAULTLINE_SERVER" -- raft-node &
		kv -t 1m put a 1 && kv -t 1m backup old && cp old f && kv -t 1m put b 2' \
		--check 'kv backup --check f | grep " 2 keys" || { [ $FAULTLINE_EXITED = 0 ] && cmp f old; }' -- kv -t 1m backup f
}

# Prints a check: each of these files is complete, or it is missing before the exit.
whole_files() {
	echo 'for f in '"$*"'; do
		[ $FAULTLINE_EXITED = 0 -a ! -e $f ] || grep -IqE "END CERTIFICATE|^host n1" $f || exit
	done'
}

# bats test_tags=long
@test "faultline-certs creates each file atomically and durably" {
	is_safe --check "$(whole_files cluster/{hosts.pem,clients.pem,hosts/n1/{host,certs/{own,hosts,clients}.pem}})" \
		-- faultline-certs host n1=127.0.0.1
}

# bats test_tags=long
@test "a revocation by faultline-certs is durable, and a crash during it leaves a usable authority" {
	is_safe --setup 'faultline-certs host n1=127.0.0.1 && faultline-certs client a && rm -r cluster/clients/a/*' --check '
		[ $FAULTLINE_EXITED = 0 ] || { [ ! -e cluster/clients/a ] && cmp cluster/clients.pem cluster/hosts/n1/certs/clients.pem; } || exit
		grep -q END cluster/hosts/n1/certs/clients.pem && grep -q END cluster/clients.key || exit
		[ ! -s cluster/next.pem ] || [ -e cluster/next.key ] || [ ! -e cluster/clients.chain ] || faultline-certs client a' \
		-- faultline-certs shut-out a
}
