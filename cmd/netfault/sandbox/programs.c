/* programs: see programs.h */
#include "cmd/netfault/sandbox/programs.h"
#include "cmd/netfault/sandbox/scratch.h"

#include <errno.h>
#include <limits.h>
#include <string.h>
#include <unistd.h>

char *program_simtime(void)
{
	static char path[PATH_MAX];
	ssize_t len = *path ? 0 : readlink("/proc/self/exe", path, sizeof(path) - sizeof("simtime"));

	if (len < 0)
		die(EXIT_SYSTEM, "cannot find simtime, which runs the nodes: '/proc/self/exe': %s", strerror(errno));
	if (len)
		memcpy(strrchr(path, '/') + 1, "simtime", sizeof("simtime"));
	return path;
}

void program_require_simtime(enum exit_status status)
{
	if (access(program_simtime(), F_OK))
		die(status, "this run needs simtime, but '%s' is missing: build it with 'make simtime', or with 'make static' for a "
		    "system without glibc", program_simtime());
}

const char *program_find(const char *program, const char *path)
{
	int why = ENOENT;

	for (const char *end; path; path = *end ? end + 1 : nullptr) {
		const char *file = scratch_text("%.*s/%s", (int)((end = strchrnul(path, ':')) - path), path, program);

		if (!access(file, X_OK))
			return file;
		why = errno == EACCES ? EACCES : why;
	}
	errno = why;
	return nullptr;
}
