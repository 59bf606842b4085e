"""Files, directories and /proc."""
import ctypes
import mmap
import os
import time

from linux import (BAD, CLOSED, LONG, NOBODY, ST_MODE_OFFSET, address, interrupt, kernel, pack, room, show, timespec,
                   timeval, unpack, when_blocked)

HERE, NOFOLLOW = -100, 0x100


def open_file(name="file"):
    return os.open(name, os.O_RDWR | os.O_CREAT, 0o600)


def case_open():
    how = pack("qqq", os.O_RDWR | os.O_CREAT | os.O_EXCL, 0o600, 0)
    for name in b"new", b"new", b"none/new", b"", BAD:
        show([result if isinstance(result, str) else "opened" for result in (
            kernel.openat2(HERE, name, how, 24), kernel.open(name, os.O_TRUNC | os.O_RDWR), kernel.creat(name, 0o600),
            kernel.openat(HERE, name, os.O_DIRECTORY), kernel.openat(CLOSED, name, 0))])


def case_fifo():
    show(kernel.mknod(b"a", 0o10600), kernel.mknodat(HERE, b"a", 0o10600),
         kernel.open(b"a", os.O_WRONLY | os.O_NONBLOCK))
    for own, other in (os.O_WRONLY, os.O_RDONLY), (os.O_RDONLY, os.O_WRONLY):
        child = when_blocked(lambda: os.open("a", other))
        show(os.get_blocking(fd := kernel.open(b"a", own)), os.waitpid(child, 0)[1], kernel.close(fd))
    results = interrupt(lambda: kernel.open(b"a", os.O_WRONLY), lambda: os.open("a", os.O_RDONLY))
    show(results[0], isinstance(results[1], int))


def case_fifo_by_other_calls():
    os.mkfifo("a")
    reads, writes = (pack("qqq", flags, 0, 0) for flags in (os.O_RDONLY, os.O_WRONLY))
    for call, other in ((lambda: kernel.creat(b"a", 0o602), os.O_RDONLY),
                        (lambda: kernel.openat2(HERE, b"a", writes, 24), os.O_RDONLY),
                        (lambda: kernel.openat2(HERE, b"a", reads, 24), os.O_WRONLY)):
        child = when_blocked(lambda: os.open("a", other))
        show(os.get_blocking(fd := call()), os.waitpid(child, 0)[1], kernel.close(fd))
    show(unpack("q", reads), unpack("q", writes))


def case_names():
    open_file()
    for _ in range(2):
        show(kernel.mkdir(b"d", 0o700), kernel.mkdirat(HERE, b"d/e", 0o700), kernel.link(b"file", b"hard"),
             kernel.linkat(HERE, b"file", HERE, b"d/hard", 0), kernel.symlink(b"file", b"soft"),
             kernel.symlinkat(b"none", HERE, b"d/soft"))
    show(kernel.rename(b"hard", b"moved"), kernel.renameat(HERE, b"hard", HERE, b"x"),
         kernel.renameat2(HERE, b"moved", HERE, b"soft", 1), kernel.rename(BAD, b"x"))
    show(kernel.rmdir(b"d"), kernel.rmdir(b"d/e"), kernel.unlink(b"d"), kernel.unlink(b"moved"),
         kernel.unlinkat(CLOSED, b"x", 0))
    show(sorted(os.listdir()), all(entry.inode() == os.lstat(entry).st_ino for entry in os.scandir()))
    fd = os.open(".", 0)
    show(kernel.getdents64(fd, room(), 1), kernel.getdents64(fd, BAD, 256), kernel.getdents64(CLOSED, room(), 256))


def case_stat():
    fd, status = open_file(), room()
    os.symlink("file", "soft")
    for name in b"file", b"soft", b"none", b"", BAD:
        for call in (kernel.stat, kernel.lstat, lambda *a: kernel.newfstatat(HERE, *a, NOFOLLOW)):
            show(call(name, status), oct(unpack("I", status, ST_MODE_OFFSET)[0]), call(name, BAD))
        show(kernel.statx(HERE, name, 0, 0xfff, room()), kernel.statx(HERE, name, 0x6000, 0xfff, room()))
        show(kernel.statfs(name, room()), kernel.statfs(name, BAD))
    show(kernel.fstat(fd, status), kernel.fstat(fd, BAD), kernel.fstat(CLOSED, status), kernel.fstatfs(fd, room()))
    show(kernel.newfstatat(fd, b"", status, 0x1000), kernel.newfstatat(fd, b"", status, 0),
         kernel.newfstatat(fd, BAD, status, 0))
    show(abs(os.stat("file").st_mtime - time.time()) < LONG, os.stat("soft").st_ino == os.fstat(fd).st_ino)


def case_set_times():
    open_file()
    for call, times in ((kernel.utime, pack("qq", 1, 2)), (kernel.utimes, timeval(3, 4)),
                        (lambda *a: kernel.utimensat(HERE, *a), timespec(5, 6))):
        show(call(b"file", times), os.stat("file").st_mtime, call(b"none", times), call(b"file", BAD))
        show(call(b"file", 0), abs(os.stat("file").st_mtime - time.time()) < LONG)


def case_contents():
    fd, data = open_file(), pack("4s", b"text")
    vector = pack("qq", address(data), 4)
    for to in fd, CLOSED, os.pipe()[1]:
        show(kernel.pwrite64(to, data, 4, 0), kernel.pwritev(to, vector, 1, 4), kernel.pwritev2(to, vector, 1, 8, 0, 0),
             kernel.fallocate(to, 0, 0, 20), kernel.ftruncate(to, 14), kernel.fsync(to), kernel.fdatasync(to))
    show(kernel.truncate(b"file", 13), kernel.truncate(b"file", -1), os.pread(fd, 99, 0))
    show(kernel.copy_file_range(fd, 0, open_file("copy"), 0, 99, 0))


def case_proc():
    own, text = b"/proc/%d" % os.getpid(), room()
    for path in own, b"/proc/%d" % NOBODY:
        show(kernel.access(path, 0), kernel.faccessat(HERE, path, 0), kernel.faccessat2(HERE, path, 0, 0),
             kernel.chdir(path),
             kernel.getxattr(path, b"user.x", text, 9), kernel.lgetxattr(path, b"user.x", text, 9))
    show(text.raw[:kernel.readlink(b"/proc/self", text, 99)] == own[6:], kernel.readlink(b"/proc/self", text, 0))
    show(kernel.readlinkat(HERE, own + b"/exe", text, 1), os.listdir(own + b"/task") == [own[6:]])


def case_links_in_proc():
    pid, text, pipe = os.getpid(), room(), os.pipe()[0]
    for path, target in (("self", f"{pid}"), ("thread-self", f"{pid}/task/{pid}"),
                         (f"self/fd/{os.open('/proc/thread-self/stat', 0)}", f"/proc/{pid}/task/{pid}/stat"),
                         (f"self/fd/{pipe}", f"pipe:[{os.fstat(pipe).st_ino}]"),
                         (f"self/fd/{kernel.eventfd2(0, 0)}", "anon_inode:[eventfd]"),
                         ("self/ns/net", f"net:[{os.stat('/proc/self/ns/net').st_ino}]"),
                         (f"self/fd/{open_file('a:[1]')}", os.path.abspath("a:[1]"))):
        sizes = [*range(1, 24), 256]
        lengths = (kernel.readlink(f"/proc/{path}".encode(), text, size) for size in sizes)
        show(all(text[:length] == target[:size].encode() for size, length in zip(sizes, lengths)))


def case_inotify():
    fd, event = kernel.inotify_init1(0), room()
    kernel.inotify_add_watch(fd, b".", 0x100)
    when_blocked(open_file)
    show(kernel.read(fd, event, 256), unpack("iII4x4s", event))


def case_map_code():
    fd = open_file()
    os.write(fd, b"code")
    for source, size in (fd, 4), (fd, 0), (CLOSED, 4):
        result = kernel.mmap(0, size, mmap.PROT_READ | mmap.PROT_EXEC, mmap.MAP_PRIVATE, source, 0)
        show(result if isinstance(result, str) else ctypes.string_at(result, size))
