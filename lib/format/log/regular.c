/* regular: see regular.h. */
#include "lib/format/log/regular.h"

#include <fcntl.h>
#include <string.h>
#include <sys/stat.h>
#include <unistd.h>

/* Other users must not read the stored data, whatever the umask is.  An existing file keeps its mode. */
enum { FILE_MODE = 0600 };

bool is_irregular_file(int directory, const char *path)
{
	int saved = errno;
	struct stat st;
	bool is_irregular = !fstatat(directory, path, &st, 0) && !S_ISREG(st.st_mode);

	errno = saved;
	return is_irregular;
}

bool is_symbolic_link(int directory, const char *path)
{
	int saved = errno;
	struct stat st;
	bool is_link = !fstatat(directory, path, &st, AT_SYMLINK_NOFOLLOW) && S_ISLNK(st.st_mode);

	errno = saved;
	return is_link;
}

/* O_NONBLOCK has no effect on the reads and writes of a regular file. */
static int open_with_retry(int directory, const char *path, int flags)
{
	int fd = openat(directory, path, flags | O_NONBLOCK, FILE_MODE);

	/* A single I/O error must not make an intact file count as damaged. */
	if (fd < 0 && errno == EIO)
		fd = openat(directory, path, flags | O_NONBLOCK, FILE_MODE);
	/* Another process, such as a file server, has a lease on the file.  The kernel limits the wait for its release. */
	if (fd < 0 && errno == EWOULDBLOCK && !is_irregular_file(directory, path))
		fd = openat(directory, path, flags, FILE_MODE);
	return fd;
}

int regular_open(int directory, const char *path, int flags)
{
	int fd = open_with_retry(directory, path, flags | O_CLOEXEC | O_NOCTTY);
	struct stat st;

	if (fd < 0 && errno != ENOENT && is_irregular_file(directory, path))
		errno = REGULAR_EIRREGULAR;
	if (fd < 0 || fstat(fd, &st) || S_ISREG(st.st_mode))
		return fd;
	close(fd);
	errno = REGULAR_EIRREGULAR;
	return -1;
}

const char *regular_strerror(int error)
{
	return error == REGULAR_EIRREGULAR ? "it is not a regular file" : strerror(error);
}
