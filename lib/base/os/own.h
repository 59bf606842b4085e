/*
 * own: prepares an inherited descriptor for an event loop, without changing it for the other processes that have it.
 *
 * O_NONBLOCK belongs to the open file description, which the caller shares.  So a pipe or a terminal is opened again.
 * A socket cannot be opened again, nor can another user's pipe or terminal.  lib/base/sharing.h handles those.
 */
#ifndef BASE_OWN_H
#define BASE_OWN_H

/* Opens a pipe or a terminal again, with this access mode, O_NONBLOCK and O_CLOEXEC.  Returns -1 if that is impossible. */
int own_reopen(int fd, int access);

/*
 * Returns a close-on-exec descriptor for the same stream, or -1 and sets errno.  `fd` stays open.
 * Pass sharing_of(result) to each read and write.
 */
__attribute__((warn_unused_result))
int own_descriptor(int fd);

/* The same for standard input and output.  Exits with status 4 if either is unusable. */
void must_own_stdio(int *in, int *out);

/*
 * uv_poll_init sets O_NONBLOCK, so call it between these two.  Meanwhile, a placeholder has the number of a shared
 * descriptor.  own_unmask takes the result of own_mask.
 */
int own_mask(int fd);
void own_unmask(int fd, int original);

#endif
