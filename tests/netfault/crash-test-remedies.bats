#!/usr/bin/env bats
# faultline crash-test: each remedy is printed for its mistake, and the program passes once it is applied.
# shellcheck disable=SC2016,SC2154
# bats file_tags=tool:netfault,tool:faultline,tier:rest,unsanitized
# inputs: faultline netfault simtime

load crash-test

# fixes REMEDY WRONG RIGHT: the two scripts differ by the remedy.  `initial` and `check` describe the files.
fixes() {
	local options=(--setup "${initial:-echo old >f}" --check "${check:-$durable}")
	run -1 crash_test --disk "${disk:-ext4}" "${options[@]}" -- sh -ec "$2"
	assert_line --regexp "remedy  $1"
	is_safe "${options[@]}" -- sh -ec "$3"
}

replace='echo new >t; sync t; mv t f; sync .'
exchange='/usr/bin/python3 -IS -c "import ctypes; assert not ctypes.CDLL(None).syscall('"$([ "$HOSTTYPE" = x86_64 ] && echo 316 || echo 276)"', -100, b\"t\", -100, b\"f\", 2)"'

@test "a write in place" { fixes "do not write 'f' in place" 'echo new >f' "$replace"; }
@test "a write in place after a chmod" { fixes "do not write 'f' in place" 'exec 3>f; chmod 600 f; echo new >&3' "$replace"; }
@test "a removal before the rename" { fixes "do not remove 'f' first: a rename" 'echo new >t; sync t; rm f; mv t f; sync .' "$replace"; }
@test "a removal before a new file" { fixes "do not remove 'f' first: write and fsync a temporary" 'rm f; echo new >f' "$replace"; }
@test "a missing fsync" { fixes "fsync 't' before the rename to 'f'" 'echo new >t; mv t f; sync .' "$replace"; }
@test "a missing fsync of the directory" { fixes "fsync the directory '.' after the rename" 'echo new >t; sync t; mv t f' "$replace"; }

@test "a backup by a rename" {
	fixes '.*a hard link keeps the old file' 'echo new >t; sync t; mv f b; mv t f; sync .' "ln f b; $replace"
}

@test "a write after the fsync" {
	fixes "'t' is written after its fsync: .*before the rename to 'f'$" 'exec 3>t; sync t; echo new >&3; mv t f; sync .' "$replace"
	fixes "'f' is written after its fsync: .*before reporting success" 'sync f; echo new >>f' 'echo new >>f; sync f'
}

@test "a buffer is mentioned only if the calls suggest one" {
	local start='import os; t = open("t", "w")' end='t.close(); os.rename("t", "f")'
	local test=(crash_test --setup 'echo old >f' --check "$atomic" -- /usr/bin/python3 -IS -c)
	run -1 "${test[@]}" "$start; print('new', file=t); os.fsync(t); $end"
	assert_line --regexp "remedy  't' is written after its fsync: .*if the program buffers its output"
	for mode in a r+; do
		run -1 crash_test --setup 'seq 9000 >f' --check '[ $FAULTLINE_EXITED = 0 ] || grep -q end f' -- /usr/bin/python3 -IS -c \
			"import os; f = open('f', '$mode'); f.write('x' * 9000); f.write('end'); os.fsync(f); f.close()"
		assert_line --partial 'if the program buffers its output'
	done
	run -1 "${test[@]}" "$start; import threading; threading.Timer(1, os.write, (t.fileno(), b'new')).start(); os.fsync(t); os.rename('t', 'f')"
	assert_line --regexp "remedy  'f' is written after the rename: .*before the rename$"
	run -1 crash_test --setup 'seq 9000 >f' --check '[ $FAULTLINE_EXITED = 0 ] || grep -q end f' -- /usr/bin/python3 -IS -c \
		"import os; f = os.open('f', os.O_WRONLY | os.O_APPEND); os.write(f, b'x'); os.fsync(f); os.write(f, b'end')"
	assert_line --regexp "remedy  'f' is written after its fsync: .*before reporting success$"
	run -1 "${test[@]}" "$start; os.write(t.fileno(), b'n'); os.fsync(t); os.write(t.fileno(), b'ew'); $end"
	assert_line --regexp "remedy  't' is written after its fsync: .*before the rename to 'f'$"
}

@test "a missing fsync between two writes to one file" {
	local initial='head -c 8192 /dev/zero >f' check='! grep -aq index f || grep -aq record f' put='dd of=f bs=4096 conv=notrunc status=none'
	local record="echo record | $put seek=1" index="echo index | $put; sync f"
	for earlier in : "echo first | $put; sync f"; do
		fixes ".*: fsync 'f' between the writes" "$earlier; $record; $index" "$earlier; $record; sync f; $index"
	done
}

@test "a write after the rename" {
	fixes "'f' is written after the rename: .*before the rename$" 'exec 3>t; sync t; mv t f; echo new >&3; sync .' "$replace"
}

@test "a missing fsync before the exit, also with a chmod" {
	for mode in '' '; chmod 700 f'; do
		fixes "fsync 'f' before reporting success" "echo new >>f$mode" "echo new >>f; sync f$mode"
	done
}

@test "a report before the write" {
	check='[ ! -s "$FAULTLINE_STDOUT" ] || grep -q new f' \
		fixes 'report success only after' 'echo done; echo new >>f; sync f' 'echo new >>f; sync f; echo done'
}

@test "a missing fsync before a dependent change" {
	check='[ ! -e done ] || grep -q new f' \
		fixes "fsync 'f' before the changes that depend on it" 'echo new >>f; : >done' 'echo new >>f; sync f; : >done'
}

@test "an overwrite of several blocks" {
	initial='yes | head -c 9000 >new; tr y n <new | tee old >f' check='cmp f old || cmp f new' \
		fixes 'a write is not atomic' 'dd if=new of=f bs=1M conv=notrunc,fsync status=none' 'cp new t; sync t; mv t f'
}

@test "an overwrite of several blocks after a harmless write" {
	initial='yes | head -c 9000 >new; tr y n <new | tee old >f' check='cmp -n 9000 f old || cmp -n 9000 f new' \
		fixes 'a write is not atomic' 'echo more >>f; dd if=new of=f bs=1M conv=notrunc,fsync status=none' 'cp new t; sync t; mv t f'
}

@test "a link before the fsync" {
	initial=: check='[ ! -e f ] || grep -q new f' \
		fixes "fsync the file before linking it to 'f'" 'echo new >t; ln t f' 'echo new >t; sync t; ln t f'
	initial=: check='[ ! -e f ] || grep -q new f' \
		fixes "'t' is written after its fsync: .*before linking" 'exec 3>t; sync t; echo new >&3; ln t f' 'echo new >t; sync t; ln t f'
}

@test "a removal before a new symbolic link" {
	initial='touch a b; ln -s a f' check='[ -e f ]' \
		fixes "do not remove 'f' first: create the new one under a temporary name" 'rm f; ln -s b f' 'ln -s b t; mv t f'
}

@test "a store after the msync" {
	local map='/usr/bin/python3 -IS -c "import mmap, os; m = mmap.mmap(os.open(\"f\", os.O_RDWR), 0)' store='m[:3] = b\"new\"'
	fixes "'f' is changed after its flush: msync" "$map; m.flush(); $store\"" "$map; $store; m.flush()\""
}

@test "the swap of a directory, by an exchange or by a symbolic link" {
	local check='grep -qxE "old|new" f/a'
	for wrong in 'mv f b; mv t f' 'rm -r f; mv t f'; do
		initial='mkdir f t; echo old >f/a; echo new >t/a' fixes 'a rename cannot replace a directory' "$wrong" "$exchange"
	done
	is_safe --setup 'mkdir b t; echo old >b/a; echo new >t/a; ln -s b f' --check "$check" -- sh -c 'ln -s t link; mv -T link f'
}

@test "a directory whose files or names are not flushed before its rename" {
	local initial=: check='[ ! -e d ] || grep -q x d/f' fill='mkdir t; echo x >t/f'
	fixes "fsync the files in 't' before the rename to 'd'" "$fill; sync t; mv t d" "$fill; sync t/f t; mv t d"
	disk=posix fixes "fsync the directory 't' before the rename to 'd'" "$fill; sync t/f; mv t d" "$fill; sync t/f t; mv t d"
}

# bats test_tags=long
@test "a mode that is set too late, or not flushed" {
	local initial='echo old >f; chmod 755 f' check='[ "$(stat -c %a f)" = 755 ]'
	fixes "set the mode of 'f' before" "$replace; chmod 755 f" 'echo new >t; chmod 755 t; sync t; mv t f'
	disk=posix fixes "fsync 't' after the chmod, and before the rename" 'echo new >t; sync t; chmod 755 t; mv t f' \
		'echo new >t; chmod 755 t; sync t; mv t f'
	initial='echo old >f; chmod 644 f' check="[ \$FAULTLINE_EXITED = 0 ] || $check" \
		fixes "fsync 'f' after the chmod, and before reporting" 'chmod 755 f; sync -d f' 'chmod 755 f; sync f'
}

@test "a rename across file systems" {
	local other script
	[[ -w /dev/shm && $(stat -c %d /dev/shm) != "$(stat -c %d .)" ]] || skip "there is no second file system"
	other=$(mktemp -d -p /dev/shm)
	script='t=$(mktemp -p '$other'); echo new >$t; sync $t; mv $t f; sync .'
	TMPDIR=$PWD updates 1 "$script" || true
	local across=$output
	TMPDIR=$PWD run crash_test --check true -- /usr/bin/python3 -IS -c "import os; open('$other/t', 'w'); os.rename('$other/t', 'f')"
	local refused="$status $output"
	TMPDIR=$other run crash_test --setup 'echo old >f' --check "$durable" -- sh -c "$script"
	rm -r "$other"
	assert_success
	assert_regex "$across" "remedy  the rename of '$other/tmp[^']*' to 'f' has failed across file systems"
	assert_regex "$refused" "^2 .*the rename of '$other/t' to 'f' has failed, because they are on different file systems"
}
