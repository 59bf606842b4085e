/*
 * durable: makes a file's name durable. An fsync of the file does not cover its directory entry.
 */
#ifndef BASE_DURABLE_H
#define BASE_DURABLE_H

/* Flushes the parent directory of `path`. Returns 0, or -1 with errno set. */
[[nodiscard]]
int durable_name(const char *path);

#endif
