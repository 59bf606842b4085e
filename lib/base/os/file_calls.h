/* file_calls: Linux system calls on files, for which not every C library has a function. */
#ifndef BASE_OS_FILE_CALLS_H
#define BASE_OS_FILE_CALLS_H

/* Swaps two names atomically. Returns 0 or an errno. */
int file_exchange(const char *one, const char *other);

/* True if a file system is mounted at the path, also by a bind mount. False if the kernel does not report that. */
bool file_is_mount_point(const char *path);

#endif
