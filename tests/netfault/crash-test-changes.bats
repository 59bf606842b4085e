#!/usr/bin/env bats
# faultline crash-test: each way to change a file is modelled, or the verdict states that it is not.
# shellcheck disable=SC2016,SC2154
# bats file_tags=tool:netfault,tool:faultline,tier:rest,unsanitized
# inputs: faultline netfault simtime

load crash-test

python=(/usr/bin/python3 -BIS -c)
whole='[ ! -e f ] || grep -qx new f'

# unprivileged ARGUMENT...: runs a crash test as a user to whom modes apply.
unprivileged() {
	local as=(setpriv --reuid 65534 --regid 65534 --clear-groups env -u TMPDIR -C /) copy status=0
	"${as[@]}" true 2>/dev/null || as=(env)
	copy=$("${as[@]}" mktemp -d)
	install "$FAULTLINE_BIN"/{netfault,simtime} "$copy"
	"${as[@]}" bash -c 'cd "$0" && exec -a "faultline crash-test" ./netfault "$@"' "$copy" "$@" </dev/null || status=$?
	chmod -R u+rwX "$copy"
	rm -r "$copy"
	return $status
}

# store SIZE STATEMENT
store() {
	run crash_test --setup "echo old >f; truncate -s $1 f" --check '[ $FAULTLINE_EXITED = 0 ] || [ $(head -c 3 f) = new ]' \
		-- "${python[@]}" "import mmap, os; m = mmap.mmap(os.open('f', os.O_RDWR), 0); m[:3] = b'new'; $2"
}

# bats test_tags=long
@test "a store to a mapped file of 100 MB is lost without an msync" {
	store 100M ''
	assert_failure 1
	store 100M 'm.flush()'
	assert_success
	assert_line 'Not exhaustive: crashes between stores through a mapping are not modelled.'
}

@test "a store is lost after mprotect has made its mapping writable" {
	run -1 crash_test --setup 'echo old >f' --check "$durable" -- "${python[@]}" 'import ctypes as c, os
libc = c.CDLL(None); libc.mmap.restype = c.c_void_p
at = c.c_void_p(libc.mmap(None, 4, 1, 1, os.open("f", os.O_RDWR), c.c_long(0)))
libc.mprotect(at, 4, 3); c.memmove(at, b"new", 3)'
}

@test "an msync flushes nothing through a mapping of a read-only descriptor" {
	local program='import ctypes as c, os, sys
libc = c.CDLL(None); libc.mmap.restype = c.c_void_p
os.write(os.open("f", os.O_WRONLY), b"new")
libc.msync(c.c_void_p(libc.mmap(None, 4, 1, 1, os.open("f", getattr(os, sys.argv[1])), c.c_long(0))), 4, 4)'
	run -1 crash_test --setup 'echo old >f' --check "$durable" -- "${python[@]}" "$program" O_RDONLY
	run -0 crash_test --setup 'echo old >f' --check "$durable" -- "${python[@]}" "$program" O_RDWR
}

@test "a mapped file above the limit gets no verdict" {
	store 3G ''
	assert_failure 2
	assert_line --regexp '^no verdict: '
	assert_line 'Not exhaustive: stores to a mapped file that is too large are not modelled.'
}

@test "a file from O_TMPFILE must be flushed before it is linked" {
	local write='import os; fd = os.open(".", os.O_TMPFILE | os.O_WRONLY); os.write(fd, b"new\n")'
	local link='os.link(f"/proc/self/fd/{fd}", "f", src_dir_fd=0, follow_symlinks=True)'
	is_unsafe "fsync the file before linking it to 'f'" --check "$whole" -- "${python[@]}" "$write; $link; os.fsync(fd)"
	is_safe --check "$whole" -- "${python[@]}" "$write; os.fsync(fd); $link"
}

@test "a write is a crash point after the file's first name is removed" {
	run -1 crash_test --check '[ "$(cat f)" != a ]' -- sh -c 'exec 3>t; ln t f; rm t; sync .; echo a >&3; echo b >&3; sync f'
	assert_line --partial 'kill after write f, before write f'
}

@test "a file that is left with another hard link has crash points, and loses its unflushed data" {
	local place moved kept='[ "$FAULTLINE_EXITED" = 0 ] || grep -qx new d/f'
	for place in $(scaled 'd . $TMPDIR' '$TMPDIR'); do
		moved="exec 3>$place/t; ln $place/t d/f; rm $place/t; sync"
		run -1 crash_test --setup 'mkdir d' --check '[ "$(cat d/f)" != a ]' -- sh -c "$moved; printf a >&3; printf b >&3; sync"
		run -1 crash_test --setup 'mkdir d' --check "$kept" -- sh -c "$moved; echo new >&3"
		run -0 crash_test --setup 'mkdir d' --check "$kept" -- sh -c "$moved; echo new >&3; sync d/f"
		run -1 crash_test --setup 'mkdir d; : >d/f' --check "$kept" \
			-- sh -c "ln d/f $place/t; sync; echo new >>$place/t; rm $place/t; sync $place"
	done
}

# bats test_tags=long
@test "a directory that is filled in TMPDIR can lose its files, and its rename" {
	local fill='t=$(mktemp -d); mkdir $t/s; echo new >$t/s/a' check='[ ! -e d ] || grep -qx new d/s/a'
	is_unsafe "fsync the files in '" --check "$check" -- sh -c "$fill; mv \$t d; sync ."
	is_safe --check "$check" -- sh -c "$fill; sync \$t/s/a \$t/s \$t; mv \$t d"
	is_unsafe "fsync the directory '.'" --check '[ $FAULTLINE_EXITED = 0 ] || [ -e d ]' -- sh -c "$fill; sync; mv \$t d"
	is_unsafe "fsync the directory '.'" --check '[ $FAULTLINE_EXITED = 0 ] || [ -e a ]' -- sh -c "$fill; sync; mv \$t/s/a .; mv \$t d"
}

@test "mktemp, sync and mv are judged as on one disk" {
	unset TMPDIR
	is_safe --setup 'echo old >f' --check "$durable"' && [ "$(ls -A)" = f ]' -- sh -c 't=$(mktemp); echo new >$t; sync $t; mv $t f; sync .'
	is_unsafe "fsync '\$TMPDIR/tmp." --setup 'echo old >f' --check "$atomic" -- sh -c 't=$(mktemp); echo new >$t; mv $t f; sync .'
}

@test "a file that is renamed out of the directory can return" {
	unset TMPDIR
	is_unsafe "fsync the directory '.'" --setup ': >f' --check '[ $FAULTLINE_EXITED = 0 ] || [ ! -e f ]' \
		-- sh -c 't=$(mktemp -d); mv f $t/a; mv $t/a $t/b'
}

@test "a rename from a temporary directory is lost, also after that directory is removed, renamed or created again" {
	local move='t=$(mktemp -u); move() { mkdir $t; echo $1 >$t/f; sync $t/f; mv $t/f f; }'
	unset TMPDIR
	local rests=('move new; mv $t $t.2' 'move old; rmdir $t; move new; rmdir $t' 'move new; rmdir $t' 'move old; rmdir $t; move new')
	for rest in "${rests[@]:0:$(scaled 4 2)}"; do
		updates 1 "$move; $rest"
		assert_line --partial "remedy  fsync the directory '.'"
		is_safe --setup 'echo old >f' --check "$durable" -- sh -c "$move; $rest; sync ."
	done
}

@test "a directory that is renamed out returns with its files, whatever happens to it there" {
	unset TMPDIR
	for rest in 'rm -r $t' 'mv $t/d/a $t/a; mv $t $t.2'; do
		local test=(--setup 'mkdir d; echo x >d/a' -- sh -c "t=\$(mktemp -d); mv d \$t/d; $rest")
		run -1 crash_test --check '[ $FAULTLINE_EXITED = 0 ] || [ ! -e d/a ]' "${test[@]}"
		run -0 crash_test --check '[ ! -e d ] || grep -q x d/a' "${test[@]}"
	done
}

@test "an open follows symbolic links, also to a missing file" {
	local links='mkdir d; ln -s d/m f; ln -s x d/m' check='[ $FAULTLINE_EXITED = 0 ] || [ -e d/x ]'
	is_unsafe "fsync the directory 'd' after the creation of 'd/x'" --setup "$links" --check "$check" -- sh -c ': >f'
	is_safe --setup "$links; ln -s loop loop" --check "$check" -- sh -c ': >f; sync d; ! echo >loop'
	is_unsafe "do not write 'f' in place" --setup 'echo old >f' --check '[ -s f ]' -- sh -c '{ echo new >/dev/stdout; } >>f'
}

@test "a change through a hard link from outside is a crash point" {
	unset TMPDIR
	is_unsafe "do not write 'f' in place" --setup 'echo old >f' --check "$atomic" -- sh -c 't=$(mktemp -u); ln f $t; echo new >$t; sync; rm $t'
	updates 1 't=$(mktemp -u); ln f $t; echo new >>$t'
}

@test "a file from O_TMPFILE loses what is written through a second descriptor, also in TMPDIR" {
	TMPDIR=$PWD run -1 crash_test --check "$whole" -- "${python[@]}" 'import os
link = "/proc/self/fd/%d" % os.open(os.environ["TMPDIR"], os.O_TMPFILE | os.O_WRONLY)
os.write(os.open(link, os.O_WRONLY), b"new"); os.link(link, "f", src_dir_fd=0, follow_symlinks=True)'
	refute_line --partial warning
}

@test "the scratch directory itself can lose its mode" {
	run -1 crash_test --check '[ $FAULTLINE_EXITED = 0 -o $(stat -c %a .) = 700 ]' -- chmod 700 .
}

@test "a flush of another directory's file is a crash point" {
	run -1 crash_test --check '[ ! -s "$FAULTLINE_STDOUT" ] || [ -e f ]' -- sh -c ': >f; echo done; t=$(mktemp); sync $t; rm $t'
}

@test "without root, files and directories lose changes whatever their modes" {
	run -1 unprivileged --check "$whole" -- sh -c 'umask 777; echo new >t; chmod 644 t; mv t f'
	run -0 unprivileged --check "$whole" -- sh -c 'umask 777; echo new >t; chmod 444 t; sync t; mv t f'
	for mode in $(scaled '555 311 0' 0); do
		local check='[ $FAULTLINE_EXITED = 0 ] || { chmod 755 d d/e; grep -q x d/e/a; }'
		run -1 unprivileged --setup 'mkdir -p d/e' --check "$check" -- sh -c "echo x >d/e/a; sync d/e/a; mv d/e/a d/e/b; sync; mv d/e/b d/e/a; chmod $mode d/e d"
		run -1 unprivileged --setup 'mkdir -p d/e; : >d/e/a' --check "$check" -- sh -c "echo x >>d/e/a; chmod $mode d/e d; sync ."
		run -0 unprivileged --setup 'mkdir -p d/e' --check "[ \$FAULTLINE_EXITED = 0 -o \$(stat -c %a d) = $mode ] && { $check; }" \
			-- sh -c "echo x >d/e/a; chmod $mode d/e d; sync"
	done
}

@test "without root, a creation below a directory without search permission gets no verdict" {
	run -2 unprivileged --setup 'mkdir -p d/e' --check true -- sh -c 'cd d/e; chmod 0 ..; : >f'
	assert_line --partial 'without search permission are not modelled'
}

@test "without root, a directory gets its old mode back" {
	run -1 unprivileged --setup 'mkdir -m 555 d' --check '[ $FAULTLINE_EXITED = 0 -o $(stat -c %a d) != 555 ]' \
		-- sh -c 'chmod 755 d; : >d/a; chmod 500 d'
	assert_line --partial 'power failure after chmod d, and after the exit'
}

@test "a mode that cp sets through an ACL can be lost" {
	run -1 crash_test --setup 'echo new >a; chmod 751 a' --check '[ $FAULTLINE_EXITED = 0 -o $(stat -c %a f) = 751 ]' \
		-- sh -c ': >f; sync; cp --attributes-only --preserve=mode a f'
	assert_line --partial 'f: empty, mode 6'
	refute_line --partial 'extended attributes'
}

@test "timestamps, owners and extended attributes are named as not modelled" {
	run -0 crash_test --setup ': >f' --check true -- sh -c 'touch g; touch -d 2001-01-01 f; chown 1 f || true'
	assert_line 'Not exhaustive: lost changes of timestamps are not modelled.'
	assert_line 'Not exhaustive: lost changes of owner are not modelled.'
	refute_line --partial 'every state'
	run -0 crash_test --check true -- "${python[@]}" 'import os; open("f", "w")
try: os.setxattr("f", "user.a", b"1")
except OSError: pass'
	assert_line 'Not exhaustive: extended attributes are not modelled.'
}

@test "a touch of an old file is named as not modelled, and is status 2 if nothing else changes" {
	run -0 crash_test --setup ': >f' --check true -- touch f g
	assert_line 'Not exhaustive: lost changes of timestamps are not modelled.'
	run -2 crash_test --setup ': >f' --check true -- touch f
	assert_line --partial 'nothing was tested: lost changes of timestamps are not modelled'
}

@test "a check that fails beside extended attributes gets a hint" {
	run -2 crash_test --check false -- "${python[@]}" 'import contextlib, os; open("f", "w")
with contextlib.suppress(OSError): os.setxattr("f", "user.a", b"1")'
	assert_line --partial 'hint: the check cannot see the extended attributes'
}
