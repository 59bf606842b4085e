/*
 * unsynced: tracks a program's unflushed file changes, so that a simulated crash can undo them.
 *
 * simtime traces the program, and records the previous state for each change to a regular file or a directory entry.
 * The journal is in the directory FAULTLINE_UNSYNCED (an absolute path), and survives SIGKILL. A flush makes changes
 * durable. fsync and fdatasync cover a file's data and length, or a directory's entries. msync covers the mapped files,
 * a write with O_SYNC or O_DSYNC its file, sync and syncfs everything, and sync_file_range nothing. No flush is really
 * executed, because only the process is killed. A node therefore runs at the speed of memory.
 *
 * After the kill, unsynced_crash undoes a subset that the seed chooses, like a file system that orders nothing without
 * a flush. It drops 512-byte sectors, so a write can be torn, or survive while an earlier one is lost. It also undoes
 * length changes, renames, removals and creations. A rename is atomic, and a flush of either directory makes it
 * durable.
 *
 * Limits: writes through a mapping are not traced. A mapped file of up to 16 MiB is saved whole when it is mapped and
 * after each flush. A longer file keeps such writes. fallocate's shifts, RENAME_EXCHANGE, modes, times and attributes
 * are not undone. At most 16 GiB can be unflushed.
 */
#ifndef UNSYNCED_UNSYNCED_H
#define UNSYNCED_UNSYNCED_H

#include <stdint.h>

#define UNSYNCED_ENV "FAULTLINE_UNSYNCED"

/*
 * Undoes some unflushed changes of the dead processes, using the journal in `directory`, and empties the directory.
 * `undone` counts the changes. Returns 0 or an errno value.
 */
__attribute__((warn_unused_result))
int unsynced_crash(const char *directory, uint64_t seed, uint64_t *undone);

/* The process ended by itself: its writes stay.  Empties the directory. */
void unsynced_forget(const char *directory);

#endif
