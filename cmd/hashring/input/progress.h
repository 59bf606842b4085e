/* progress: the line on standard error that shows how far a long run is. */
#ifndef HASHRING_PROGRESS_H
#define HASHRING_PROGRESS_H

/* Enables the line if standard error is a terminal. */
void progress_start(void);

/* Replaces the line, at most once per second.  A run of less than a second prints none.  For one thread at a time. */
[[gnu::format(printf, 1, 2)]]
void progress_show(const char *fmt, ...);

/* Erases the line.  Call this before any other output.  For any thread. */
void progress_erase(void);

#endif
