#!/usr/bin/env bats
# netfault --lose-unsynced and --disk: the states that a power cut can leave, and the time that a flush takes.
# shellcheck disable=SC2016,SC2030,SC2031
# bats file_tags=tool:netfault,tool:simtime,tier:rest,sanitized-long
# inputs: netfault simtime tests/fixtures/disk/power.py

load netfault

setup_file() {
	# ops UNIT SCRIPT: runs the operations of the script, which semicolons separate, and then waits.
	cat >"$BATS_FILE_TMPDIR/ops.c" <<-'C'
		#include <err.h>
		#include <errno.h>
		#include <fcntl.h>
		#include <linux/aio_abi.h>
		#include <linux/fs.h>
		#include <stdio.h>
		#include <stdlib.h>
		#include <string.h>
		#include <sys/ioctl.h>
		#include <sys/mman.h>
		#include <sys/stat.h>
		#include <sys/syscall.h>
		#include <sys/uio.h>
		#include <time.h>
		#include <unistd.h>
		#define IS(word) !strcmp(op, word)
		static long unit, began;
		static char bytes[1 << 16] __attribute__((aligned(4096))), *map;
		static long now(void)
		{
			struct timespec t;
			clock_gettime(CLOCK_MONOTONIC, &t);
			return t.tv_sec * 1000000 + t.tv_nsec / 1000;
		}
		static aio_context_t context;
		static long submit(int opcode, int fd, long n, long at, int flags)
		{
			struct iocb request = { .aio_lio_opcode = opcode, .aio_fildes = fd, .aio_buf = n ? (long)bytes : 0,
				.aio_nbytes = n, .aio_offset = at, .aio_rw_flags = flags }, *list = &request;
			if (!context && syscall(SYS_io_setup, 8, &context))
				return -1;
			return syscall(SYS_io_submit, context, 1, &list);
		}
		static long reap(void)
		{
			struct io_event event;
			return syscall(SYS_io_getevents, context, 1, 1, &event, NULL) == 1 && event.res >= 0 ? 0 : -1;
		}
		static long run(char *op, char *a, char *b, char *c)
		{
			long at = atol(b) * unit, n = strlen(c) * unit;
			struct iovec v = { bytes, n };
			static int unnamed;
			for (long i = 0; i < n; i++)
				bytes[i] = c[i / unit];
			if (IS("create")) return creat(a, 0666);
			if (IS("chmod")) return chmod(a, atoi(b));
			if (IS("reopen")) return sprintf(bytes, "/dev/fd/%d", open(a, O_RDONLY)), creat(bytes, 0666);
			if (IS("noclone")) return ioctl(open(a, O_WRONLY), FICLONE, -1) && errno == EOPNOTSUPP ? 0 : -1;
			if (IS("mkdir")) return mkdir(a, 0777);
			if (IS("remove")) return remove(a);
			if (IS("rename")) return rename(a, b);
			if (IS("swap")) return renameat2(AT_FDCWD, a, AT_FDCWD, b, RENAME_EXCHANGE);
			if (IS("link")) return link(a, b);
			if (IS("symlink")) return symlink(a, b);
			if (IS("truncate")) return truncate(a, at);
			if (IS("allocate")) return fallocate(open(a, O_WRONLY), 0, 0, at);
			if (IS("write")) return pwrite(open(a, O_WRONLY | O_CREAT, 0666), bytes, n, at);
			if (IS("dsync")) return pwrite(open(a, O_WRONLY | O_DSYNC), bytes, n, at);
			if (IS("direct")) return pwrite(open(a, O_WRONLY | O_DIRECT), bytes, n, at);
			if (IS("close")) { for (int fd = 3; fd < 99; fd++) close(fd); return 0; }
			if (IS("rwf")) return pwritev2(open(a, O_WRONLY), &v, 1, at, RWF_DSYNC);
			if (IS("aio-write")) return submit(IOCB_CMD_PWRITE, open(a, O_WRONLY), n, at, 0);
			if (IS("aio-append")) return submit(IOCB_CMD_PWRITE, open(a, O_WRONLY), n, at, RWF_APPEND);
			if (IS("aio-rwf")) return submit(IOCB_CMD_PWRITE, open(a, O_WRONLY), n, at, RWF_DSYNC | RWF_NOWAIT);
			if (IS("aio-dsync")) return submit(IOCB_CMD_PWRITE, open(a, O_WRONLY | O_DSYNC), n, at, 0);
			if (IS("aio-direct")) return submit(IOCB_CMD_PWRITE, open(a, O_WRONLY | O_DIRECT), n, at, 0);
			if (IS("aio-fsync")) return submit(IOCB_CMD_FSYNC, open(a, O_RDONLY), 0, 0, 0);
			if (IS("aio-fdsync")) return submit(IOCB_CMD_FDSYNC, open(a, O_RDONLY), 0, 0, 0);
			if (IS("aio-destroy")) return syscall(SYS_io_destroy, context);
			if (IS("noaio")) return syscall(SYS_io_setup, 8, &context) && errno == ENOSYS ? 0 : -1;
			if (IS("reap")) return reap();
			if (IS("tmpfile")) return write(unnamed = open(a, O_TMPFILE | O_WRONLY, 0666), bytes, n);
			if (IS("name")) return sprintf(bytes, "/proc/self/fd/%d", unnamed),
				linkat(AT_FDCWD, bytes, AT_FDCWD, a, AT_SYMLINK_FOLLOW);
			if (IS("map")) return (long)(map = mmap(0, 4 * unit, atoi(b), MAP_SHARED, open(a, O_RDWR), 0));
			if (IS("protect")) return mprotect(map, 4 * unit, PROT_READ | PROT_WRITE);
			if (IS("store")) return (long)memcpy(map + at, bytes, n);
			if (IS("msync")) return msync(map + at, unit, MS_SYNC);
			if (IS("fsync")) return fsync(open(a, O_RDONLY));
			if (IS("fdatasync")) return fdatasync(open(a, O_RDONLY));
			if (IS("syncfs")) return syncfs(open(a, O_RDONLY));
			if (IS("range")) return sync_file_range(open(a, O_RDONLY), 0, 0, atoi(b));
			if (IS("sync")) return sync(), 0;
			if (IS("sleep")) return usleep(atol(a) * 1000);
			if (IS("until")) return usleep(atol(a) * 1000 - now() % 1000000);
			if (IS("fork")) return fork() ? 0 : (usleep(atol(a)), run("write", "f", b, c), _exit(0), 0);
			if (IS("lap")) return n = now(), fprintf(stderr, "lap %s %ld\n", a, n - began), began = now();
			if (IS("once")) return access(a, F_OK) ? 0 : (run(b, c, "", ""), pause());
			return -1;
		}
		int main(int argc, char **argv)
		{
			unit = atol(argv[1]);
			for (char *step; (step = strsep(&argv[2], ";"));) {
				char op[16] = "", a[256] = "", b[256] = "", c[32] = "";
				sscanf(step, "%s %s %s %s", op, a, b, c);
				if (run(op, a, b, c) == -1)
					err(1, "%s", step);
			}
			while (getenv("FAULTLINE_LOCKSTEP") && fgets(bytes, sizeof(bytes), stdin))
				dprintf(1, "{\"src\":\"n1\",\"dest\":\"net\",\"body\":{\"type\":\"idle\",\"wake\":1000000000000}}\n");
			sleep(1000);
		}
	C
	mkdir "$BATS_FILE_TMPDIR/bin"
	${CC:-cc} -w -D_GNU_SOURCE -o "$BATS_FILE_TMPDIR/bin/ops" "$BATS_FILE_TMPDIR/ops.c"
}

setup() {
	bin=$(cd "${FAULTLINE_BIN:-$BATS_TEST_DIRNAME/../../build/bin}" && pwd)
	export PATH="$bin:$BATS_FILE_TMPDIR/bin:$PATH" LC_ALL=C
	SEEDS_MIN=$(scaled 20 2) STATES_MAX=$(scaled 99 2)
	export SEEDS_MIN STATES_MAX
	cd "$BATS_TEST_TMPDIR" || return
	crash_at 1s
}

crash_at() {
	echo '{"at":"'"$1"'","type":"crash","node":"n1"}' >plan
}

power() {
	"${wrapper[@]}" /usr/bin/python3 -I -S "$BATS_TEST_DIRNAME/../fixtures/disk/power.py" "$@"
}

# posix|ext4 SCRIPT PATHS STATES: the seeds leave exactly these states.  The quick sample needs to see only two.
posix() {
	power states "$@" --virtual
}

ext4() {
	power states "$@" --hosts
}

# As ext4, but the quick sample also needs each state.
ext4_exactly() {
	SEEDS_MIN=$(scaled 48 8) STATES_MAX=99 ext4 "$@"
}

# ---- the POSIX model ----

@test "posix: a new name can be lost until its directory is flushed" {
	posix 'write f 0 a; fsync f' f 'a -'
	posix 'mkdir s; write s/f 0 a; fsync s/f; fsync s' s/f 'a -'
	posix 'mkdir s; write s/f 0 a; write f 0 b; rename f g; sync' g,s/f b,a
}

@test "posix: a rename is atomic, and independent of the data and of other renames" {
	export UNIT=512
	local replace='write f 0 old; sync; write t 0 new; fsync t; rename t f'
	posix "$replace" f 'old new'
	posix "$replace; fsync ." f new
	posix 'write f 0 a; sync; write t 0 b; rename t f; fsync .' f '"" 0 b'
	posix "$replace; write u 0 two; fsync u; rename u f" f,t 'old,- old,new new,- two,- two,new'
}

@test "posix: a removed file comes back, and a file that is gone for good harms no new file" {
	export UNIT=512
	local remove='write f 0 abc; sync; write f 3 d; remove f; write g 0 ggggg'
	posix "$remove" f '- abc abcd abc0'
	posix "$remove; fsync .; write h 0 hhhhh; fsync h; fsync ." f,h -,hhhhh
	posix 'symlink a l; sync; symlink b t; rename t l' l '@a @b'
}

@test "posix: changes are undone in directories that were renamed or removed" {
	export UNIT=512
	posix 'mkdir t; write t/f 0 a; fsync t; rename t d; fsync .' d/f '"" 0 a'
	posix 'mkdir t; write t/f 0 a; fsync t/f; rename t d; fsync .' d/f '- a'
	posix 'mkdir a; mkdir a/b; sync; remove a/b; remove a' a,a/b '-,- /,- /,/'
	posix 'mkdir a; write a/f 0 x; sync; remove a/f; remove a; mkdir a; fsync .' a/f -
}

@test "posix: a file that gets its name by linkat can lose its data" {
	UNIT=512 posix 'tmpfile . 0 a; name f; fsync .' f '"" 0 a'
}

# ---- both models ----

@test "a synchronous write is never lost, also in a mapped file" {
	for model in posix ext4; do
		$model 'write f 0 aa; sync; map f 3; dsync f 0 b' f ba
		$model 'write f 0 a; sync; rwf f 1 b' f ab
	done
}

@test "a synchronous write and msync flush only their range, and sync_file_range alone flushes nothing" {
	for model in posix ext4; do
		UNIT=512 $model 'write f 0 a; write f 8 a; sync; write f 0 b; rwf f 8 c' f 'a0000000c b0000000c'
		UNIT=512 $model 'write f 0 a; write f 8 a; sync; write f 0 b; dsync f 8 c' f 'a0000000c b0000000c'
	done
	ext4 'write f 0 aa; sync; map f 3; store - 0 bb; msync - 1' f 'ab bb'
	ext4 'write f 0 a; sync; write f 0 b; range f 7' f 'a b'
}

@test "writes through a mapping can be lost after mprotect, growth or a rename" {
	ext4 'write f 0 a; sync; map f 1; protect; store - 0 b' f 'a b'
	ext4 'write f 0 a; sync; map f 3; truncate f 2; store - 1 b; fsync .' f 'a0 ab'
	ext4 'write f 0 a; sync; map f 3; dsync f 2 c; store - 1 b' f 'a0c abc'
	ext4 'write t 0 a; map t 3; rename t f; fsync f; store - 0 b' f 'a b'
}

@test "a flushed truncation stays if the block was only written through a large mapping" {
	local stored='create f; truncate f 9000; map f 3; store - 0 ab; sync; mkdir s'
	UNIT=2048 ext4_exactly "$stored; truncate f 1; truncate f 2; fsync f; write f 2 c" f 'a0 (a00) a0c'
}

@test "a truncation through /dev/fd can be lost" {
	ext4 'write f 0 a; sync; reopen f' f 'a ""'
}

@test "a clone of a file's blocks is refused, because it would bypass the journal" {
	power states 'write f 0 a; sync; noclone f' f a --lockstep
}

@test "a new file can lose its data if it has the inode number of a removed file" {
	TMPDIR=/dev/shm ext4 'write f 0 a; sync; remove f; write g 0 b; fsync .' g '"" (0) b'
}

@test "a lost rename restores an unreadable file, even if that must be copied" {
	local wrapper=()
	[ "$(stat -c %d .)" != "$(stat -c %d /dev/shm)" ] || skip "only one file system"
	((EUID)) || wrapper=(setpriv '--bounding-set=-dac_override,-dac_read_search')
	"${wrapper[@]}" true || skip "cannot drop capabilities"
	TMPDIR=/dev/shm posix 'write f 0 a; chmod f 0; write t 0 b; sync; rename t f' f 'a b'
}

@test "random operations leave only what the model allows" {
	UNIT=512 power random "$(scaled 300 20)" posix --lockstep
	power random "$(scaled 300 20)" ext4 --virtual
}

# bats test_tags=long
@test "random operations leave only what the model allows if removed files must be copied" {
	[ "$(stat -c %d .)" != "$(stat -c %d /dev/shm)" ] || skip "only one file system"
	TMPDIR=/dev/shm UNIT=512 power random "$(scaled 300 12)" posix --virtual
	TMPDIR=/dev/shm power random "$(scaled 300 12)" ext4 --hosts
}

# ---- the ext4 model ----

@test "ext4: directory operations are kept in order, and the flush of a new file keeps the earlier ones" {
	ext4 'mkdir a; mkdir b; rename a c' a,b,c '-,-,- /,-,- /,/,- -,/,/'
	ext4 'mkdir a; mkdir a/b; write a/b/f 0 x; fdatasync a/b/f' a/b/f x
}

# bats test_tags=long
@test "ext4: a flush keeps an earlier rename only if it must commit metadata" {
	local rename='write f 0 a; write t 0 b; sync; sleep 20; rename t f'
	ext4_exactly "write log 0 ww; $rename; write log 0 x; fdatasync log" f,log 'a,xw b,xw'
	ext4 "write log 0 ww; $rename; dsync log 0 x" f,log 'a,xw b,xw'
	ext4 "write log 0 w; $rename; fsync log" f 'a b'
	ext4 "write log 0 w; $rename; truncate log 1; fdatasync log" f 'a b'
	ext4_exactly "write log 0 w; $rename; write log 0 x; fsync log" f b
	ext4 "write log 0 w; $rename; write log 1 x; fdatasync log" f b
	ext4_exactly "create log; allocate log 2; $rename; write log 0 x; fdatasync log" f b
	ext4 "create log; allocate log 2; write log 0 w; $rename; write log 0 x; fdatasync log" f 'a b'
}

@test "ext4: an append can be short or have zeros, and overwrites are lost by blocks in any order" {
	ext4 'write f 0 a; sync; write f 1 bc' f 'a ab abc a00 (a0) (ab0) (a0c)'
	ext4 'write f 0 aa; sync; write f 0 b; write f 1 c' f 'aa ba ac bc'
	UNIT=512 ext4 'write f 0 aa; sync; write f 0 bb' f 'aa bb'
	ext4 'create f; allocate f 2; fsync f; write f 0 ab' f '00 a0 0b ab'
}

@test "ext4: an append within a block leaves zeros if the commit precedes the writeback" {
	crash_at 8s
	UNIT=1 ext4_exactly 'write f 0 old; sync; write f 3 new' f 'old000 oldnew'
}

@test "ext4: a replacing rename starts the writeback, unless the blocks are preallocated" {
	ext4 'write t 0 a; rename t f; fsync .' f '"" (0) a'
	ext4 'write f 0 a; sync; write t 0 b; rename t f' f 'a 0 b'
	crash_at 11s
	ext4_exactly 'write f 0 a; sync; write t 0 b; rename t f' f b
	ext4 'write f 0 a; sync; create t; allocate t 1; write t 0 b; rename t f' f '0 b'
}

# bats test_tags=long
@test "ext4: only the first close after a truncation starts the writeback" {
	crash_at 11s
	ext4_exactly 'write f 0 a; sync; close; create f; close; write f 0 b; close; mkdir s' f '"" (0) b'
	ext4 'write f 0 a; sync; close; create f; write f 0 b; mkdir s' f '"" (0) b'
	ext4_exactly 'write f 0 a; sync; close; create f; write f 0 b; close; mkdir s' f b
	ext4_exactly 'write f 0 a; sync; close; create f; write f 0 b; close' f b
	ext4_exactly 'write f 0 a; sync; close; create f; write f 0 b; close; write f 1 c' f 'b (b0) bc'
}

# bats test_tags=long
@test "ext4: the flush of another file keeps what sync_file_range or O_DIRECT has written" {
	ext4_exactly 'write f 0 a; sync; write f 0 bc; range f 7; write g 0 x; fsync g' f bc
	ext4 'write f 0 a; write g 0 w; sync; write f 0 bc; range f 7; write g 0 x; fdatasync g' f 'b (b0) bc'
	dd if=/dev/zero of=probe bs=4096 count=1 oflag=direct || skip "no O_DIRECT on this file system"
	ext4_exactly 'write f 0 a; sync; direct f 0 bc; write g 0 x; fsync g' f bc
	ext4 'write f 0 a; sync; direct f 0 b' f 'a b'
}

# bats test_tags=long
@test "ext4: names are durable after 5 s and data after 40 s, but a store to an old mapping can be lost" {
	crash_at 6s
	ext4 'mkdir d; sleep 5500; mkdir s' d,s '/,- /,/'
	crash_at 41s
	ext4 'write f 0 a; sleep 36000; write f 1 b' f 'a (a0) ab'
	ext4_exactly 'write f 0 a; map f 3; sync; sleep 40000; store - 0 b' f 'a b'
	crash_at 81s
	ext4_exactly 'create f; truncate f 1; sleep 40000; write f 0 a' f a
	UNIT=512 posix 'write f 0 a' f '- "" 0 a'
}

# ---- hosts ----

@test "on a host, every kind of flush takes virtual time, and a plain write does not" {
	local script='write f 0 aa; map f 3; lap start' step
	for step in 'fsync f' 'fsync .' 'fdatasync f' sync 'syncfs f' 'msync - 0' 'range f 7' 'dsync f 0 a' 'rwf f 0 a'; do
		script+="; $step; lap slow"
	done
	script+='; write f 0 a; range f 2; lap fast'
	for lose in '' --lose-unsynced; do
		netfault --hosts --scratch $lose --seed 1 --until 1s -n 1 -- ops 4096 "$script" 2>err
		assert_equal "$(awk '/lap slow/ && $NF >= 500 && $NF < 5000 || /lap fast/ && $NF < 100' err | wc -l)" 10
	done
}

@test "on a host, fallocate gives the length and the errors of Linux" {
	netfault --hosts --seed 1 --until 1s -n n1='echo a >f; {
		for how in "-o 5 -l 5" "-l 3" "-n -l 99"; do fallocate $how f && stat -c %s f; done
		fallocate -l 1 /dev/null || echo refused; head -n 1 f; } >out; sleep 2'
	assert_equal "$(xargs <out)" "10 10 10 refused a"
}

@test "on a host, O_DIRECT succeeds even if the real file system lacks it" {
	local wrapper=(unshare --map-root-user --mount sh -c 'mount -t ramfs none ram && cd ram && exec "$@"' sh)
	mkdir ram
	"${wrapper[@]}" true || skip "cannot mount a ramfs"
	! "${wrapper[@]}" dd if=/dev/zero of=probe bs=4096 count=1 oflag=direct || skip "ramfs has O_DIRECT"
	cat >direct.py <<-'PY'
		import fcntl, mmap, os
		for path, flags in ("f", os.O_CREAT | os.O_EXCL), ("f", os.O_TRUNC), ("f", 0), (".", os.O_TMPFILE):
		    fd = os.open(path, os.O_RDWR | os.O_DIRECT | flags)
		    fcntl.fcntl(fd, fcntl.F_SETFL, os.O_DIRECT | os.O_APPEND)
		    os.write(fd, mmap.mmap(-1, 4096))
		    print(os.fstat(fd).st_size, int(os.fstat(fd).st_mtime), end=" ")
	PY
	for lose in '' --lose-unsynced; do
		run -0 "${wrapper[@]}" netfault --hosts $lose --seed 1 -n 'n1=sleep 9' --client "c1=/usr/bin/python3 -IS $PWD/direct.py"
		assert_output --partial 'c1: 4096 1700000000 4096 1700000000 8192 1700000000 4096 1700000000'
	done
}

@test "a flush counts when it returns, and only for earlier writes" {
	ext4 'write f 0 aa; sync; fork 200 1 c; write f 0 b; fsync f' f 'ba bc'
	crash_at 400us
	ext4 'create f; dsync f 0 a' f '- "" (0) a'
}

@test "a power cut loses what a killed incarnation has not flushed, unless the next one flushes it" {
	echo '{"at":"500ms","type":"kill","node":"n1","for":"100ms"}' >>plan
	ext4 'once f fsync .; write f 0 a; sync; write f 1 b' f 'a (a0) ab'
	ext4 'once f fsync f; write f 0 a; sync; write f 1 b' f ab
	echo '{"at":"500ms","type":"kill","node":"n1"} {"at":"1s","type":"crash","node":"n1"}' | jq -c . >plan
	ext4 'write f 0 a; sync; write f 1 b' f 'a (a0) ab'
}

@test "a power cut spares the files that other nodes and clients have written" {
	for seed in $(seq "$(scaled 20 4)"); do
		mkdir "$seed"
		(cd "$seed" && netfault --hosts --lose-unsynced --seed "$seed" --plan ../plan --until 2s \
			-n n1='exec ops 1 "mkdir s; write both 0 aa; write log 0 a; create made; create empty;
				write t 0 aa; rename t moved"' \
			-n n2='exec ops 1 "sleep 100; write both 1 b; write s/own 0 c; write made 0 f;
				write moved 0 g"' \
			--client 'c1=sleep .2; echo d >>log; echo e >s/history; echo h >>empty; sleep 1.5')
		assert_equal "$(cd "$seed" && cat both s/own log s/history made moved empty | xargs)" "abcad e fgah"
	done
}

@test "a host sees the same directory order, sizes and statfs on every file system" {
	local script='mkdir d; (cd d && seq -f %0200g 200 | xargs touch); seq 3000 >d/7; ln -s 7 d/link; ls -f d
		stat -c "%s %b %o" . d d/7 d/link; stat -f -c "%T %b %c %f %i %S" . /tmp /proc
		/usr/bin/python3 -I -S -c "import os; [os.remove(e.path) for e in os.scandir(\"d\")]"; ls -f d' memory
	memory=$(mktemp -d /dev/shm/disk.XXXXXX)
	mkdir disk
	for directory in disk "$memory"; do
		(cd "$directory" && netfault --hosts --seed 1 --until 9s -n n1="{ $script; } >out; sleep 10")
	done
	mv "$memory" memory
	cmp disk/out memory/out
	assert_equal "$(head -n 204 disk/out | sort -u | wc -l)" 204
	assert_equal "$(sed -n 205,208p disk/out | xargs)" "4096 8 4096 4096 8 4096 13893 32 4096 1 0 4096"
	assert_equal "$(tail -n +209 disk/out | cut -d ' ' -f 1 | xargs)" "ext2/ext3 ext2/ext3 proc . .."
}

# ---- Linux AIO ----

@test "aio: a completed write can be lost until it is flushed" {
	UNIT=512 posix 'write f 0 a; sync; aio-write f 0 b; reap' f 'a b'
	ext4_exactly 'write f 0 a; sync; aio-write f 0 b; reap' f 'a b'
	ext4 'write f 0 a; sync; aio-append f 0 b; reap' f 'a (a0) ab'
	dd if=/dev/zero of=probe bs=4096 count=1 oflag=direct || skip "no O_DIRECT on this file system"
	ext4 'write f 0 a; sync; aio-direct f 0 b; reap' f 'a b'
	ext4 'write f 0 a; sync; aio-direct f 0 b; reap; write g 0 x; fsync g' f b
}

@test "aio: a completed synchronous write or flush is never lost" {
	for model in posix ext4; do
		$model 'write f 0 a; sync; aio-rwf f 1 b; reap' f ab
		$model 'write f 0 a; sync; aio-dsync f 1 b; reap' f ab
		$model 'write f 0 a; sync; aio-write f 1 b; aio-fdsync f; reap; reap' f ab
		$model 'write f 0 a; aio-fsync f; aio-fsync .; reap; reap' f a
	done
}

@test "aio: a synchronous write flushes only its range, and a flush only earlier writes" {
	ext4_exactly 'write f 0 aa; sync; write f 0 b; aio-rwf f 1 c; reap' f 'ac bc'
	ext4_exactly 'write f 0 aa; sync; write f 0 b; aio-fdsync f; write f 1 c; reap' f 'ba bc'
}

@test "aio: on a host, a synchronous write or flush in flight can be lost" {
	crash_at 100400us
	ext4_exactly 'write f 0 a; sync; until 100; aio-rwf f 0 b; reap' f 'a b'
	ext4_exactly 'write f 0 a; sync; until 100; write f 0 b; aio-fsync f; reap' f 'a b'
}

@test "aio: on a host, a flush takes virtual time, in which the submitter continues" {
	local script='write f 0 a; lap start' step
	for step in 'aio-rwf f 0 a' 'aio-dsync f 0 a' 'aio-fsync f' 'aio-fdsync f'; do
		script+="; $step; lap fast; reap; lap slow"
	done
	script+='; aio-write f 0 a; reap; lap fast; aio-fsync f; aio-destroy; lap slow'
	for lose in '' --lose-unsynced; do
		netfault --hosts --scratch $lose --seed 1 --until 1s -n 1 -- ops 4096 "$script" 2>err
		assert_equal "$(awk '/lap slow/ && $NF >= 490 && $NF < 5000 || /lap fast/ && $NF < 100' err | wc -l)" 10
	done
}

@test "aio: in real time, io_setup is refused, because its writes would bypass the journal" {
	power states 'write f 0 a; sync; noaio' f a --lockstep
}
