/* peek: looks at input without consuming it, so that another reader can get the rest. */
#ifndef BASE_OS_PEEK_H
#define BASE_OS_PEEK_H

#include <sys/types.h>

/* Like read, for a regular file, a pipe or a socket.  Any other descriptor is an error. */
ssize_t peek(int fd, void *bytes, size_t len);

#endif
