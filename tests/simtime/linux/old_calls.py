"""The old system calls of x86-64 that arm64 lacks, in terms of the calls that replace them."""
import ctypes
import os
import signal

AT_FDCWD, AT_SYMLINK_NOFOLLOW, AT_REMOVEDIR = -100, 0x100, 0x200

# The C library converts the arguments of these calls, so an invalid pointer would crash the case.
CONVERTED_POINTER = {"time": 0, "utime": 1, "utimes": 1, "select": 4}


def through_libc(name, call_libc):
    def call(*arguments):
        pointer = arguments[CONVERTED_POINTER[name]]
        if isinstance(pointer, int) and pointer != 0:
            return "EFAULT"
        return call_libc(name, *arguments)
    return call


def replacements(kernel, call_libc):
    """Returns a function for each old call, by name."""
    def poll(fds, count, timeout_ms):
        timeout = (ctypes.c_long * 2)(*divmod(timeout_ms * 10**6, 10**9))
        return kernel.ppoll(fds, count, timeout if timeout_ms >= 0 else 0)

    return {
        **{name: through_libc(name, call_libc) for name in CONVERTED_POINTER},
        "access": lambda *arguments: kernel.faccessat(AT_FDCWD, *arguments),
        "alarm": signal.alarm,
        "chmod": lambda *arguments: kernel.fchmodat(AT_FDCWD, *arguments),
        "chown": lambda *arguments: kernel.fchownat(AT_FDCWD, *arguments),
        "creat": lambda path, mode: kernel.openat(AT_FDCWD, path, os.O_CREAT | os.O_WRONLY | os.O_TRUNC, mode),
        "dup2": lambda old, new: call_libc("dup2", old, new),
        "epoll_wait": kernel.epoll_pwait,
        "fork": lambda: kernel.clone(signal.SIGCHLD),
        "getdents": kernel.getdents64,
        "getpgrp": kernel.getpgid,
        "lchown": lambda *arguments: kernel.fchownat(AT_FDCWD, *arguments, AT_SYMLINK_NOFOLLOW),
        "link": lambda old, new: kernel.linkat(AT_FDCWD, old, AT_FDCWD, new),
        "lstat": lambda path, status: kernel.newfstatat(AT_FDCWD, path, status, AT_SYMLINK_NOFOLLOW),
        "mkdir": lambda *arguments: kernel.mkdirat(AT_FDCWD, *arguments),
        "mknod": lambda *arguments: kernel.mknodat(AT_FDCWD, *arguments),
        "open": lambda *arguments: kernel.openat(AT_FDCWD, *arguments),
        "pause": kernel.ppoll,
        "pipe": kernel.pipe2,
        "poll": poll,
        "readlink": lambda *arguments: kernel.readlinkat(AT_FDCWD, *arguments),
        "rename": lambda old, new: kernel.renameat(AT_FDCWD, old, AT_FDCWD, new),
        "rmdir": lambda path: kernel.unlinkat(AT_FDCWD, path, AT_REMOVEDIR),
        "signalfd": kernel.signalfd4,
        "stat": lambda path, status: kernel.newfstatat(AT_FDCWD, path, status),
        "symlink": lambda target, path: kernel.symlinkat(target, AT_FDCWD, path),
        "unlink": lambda path: kernel.unlinkat(AT_FDCWD, path),
    }
