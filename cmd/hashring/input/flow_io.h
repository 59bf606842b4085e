/* flow_io: blocking reads and writes on inherited descriptors, and temporary files for copies of input. */
#ifndef HASHRING_FLOW_IO_H
#define HASHRING_FLOW_IO_H

#include <stdint.h>
#include <sys/types.h>

/* read(2) that waits, whatever the descriptor's flags and signals.  -1 and errno on an error. */
ssize_t flow_read(int fd, void *p, size_t len);

/* Creates a file without a name in flow_temporary_directory().  Returns -1 and sets errno on an error. */
int flow_temporary_file(void);
const char *flow_temporary_directory(void);

/* Prints all on stdout, visible on a terminal, or ends the process as flow_write does. */
void flow_print(const char *p, size_t len);

/* Writes all to a descriptor, or ends the process: `cannot write 'NAME': WHY`, status 4. */
void flow_write(int fd, const char *name, const char *p, size_t len);

/* True for a file, and for a pipe or socket whose writer closes it within that time.  Stops waiting if much input is pending. */
bool flow_ends_soon(int fd, uint64_t wait_ms);

#endif
