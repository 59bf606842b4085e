/* procfs: reads what the kernel shows in /proc.  All ids here are the kernel's. */
#ifndef SIMTIME_PROCFS_H
#define SIMTIME_PROCFS_H

#include <stddef.h>
#include <stdint.h>

struct procfs_path { char text[64]; };

/* Formats a short path.  The macro's result is valid until the end of the calling statement. */
[[gnu::format(printf, 1, 2)]]
struct procfs_path procfs_path(const char *fmt, ...);
#define PROCFS_PATH(...) procfs_path(__VA_ARGS__).text

/* These read the start of a file, and the target of a link.  The text is "" if there is none. */
void procfs_read(char *text, size_t bytes, const char *path);
bool procfs_readlink(char *text, size_t bytes, const char *path);
/* Returns the number after `key` in the text, or 0 if there is none. */
uint64_t procfs_number(const char *text, const char *key, int base);
/* True if /proc is on this device. */
bool procfs_has_device(uint64_t dev);
/* True if a file system of this device is mounted at /sys or below it. */
bool procfs_is_sys_device(uint64_t dev);

/* A line of /proc/PID/maps. */
struct mapping {
	unsigned long from, to, offset, inode;
	unsigned major, minor;
	char permissions[5];
	char name[4096];
};

/* Finds the first mapping that ends after `at`.  Returns false if there is none. */
bool mapping_after(int tid, uint64_t at, struct mapping *);

/* The only file in /sys that is emulated like those in /proc.  sysconf counts the processors in it. */
#define PROCFS_CPUS_ONLINE "/sys/devices/system/cpu/online"

#endif
