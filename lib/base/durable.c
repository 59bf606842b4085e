/* durable: see durable.h */
#include "lib/base/durable.h"
#include "lib/base/err.h"
#include "lib/base/path.h"

#include <errno.h>
#include <fcntl.h>
#include <stdlib.h>
#include <unistd.h>

int durable_name(const char *path)
{
	char *copy = must_strdup(path);
	int fd = open(dirname(copy), O_RDONLY | O_DIRECTORY | O_CLOEXEC), why = 0;

	free(copy);
	if (fd < 0)     /* a directory without read permission cannot be flushed */
		return errno == EACCES ? 0 : -1;
	if (fsync(fd))
		why = errno;
	close(fd);
	errno = why;
	return why ? -1 : 0;
}
