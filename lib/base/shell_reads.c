/* shell_reads: see shell.h.  Signals are as they were before we waited for them. */
#include "lib/base/err.h"
#include "lib/base/shell.h"
#include "lib/base/spawn.h"

#include <errno.h>
#include <limits.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>

enum { READ_BYTES = 1 << 16 };

/* Where we were started from comes first in PATH. */
static void find_own_tools(void *unused)
{
	const char *path = getenv("PATH");
	struct buf b = { 0 };
	char own[PATH_MAX];
	ssize_t len = readlink("/proc/self/exe", own, sizeof(own) - 1);

	(void)unused;
	own[len > 0 ? len : 0] = '\0';
	buf_printf(&b, "%.*s:%s", (int)(strrchr(own, '/') ? strrchr(own, '/') - own : 0), own, path ? path : "");
	buf_putc(&b, '\0');
	setenv("PATH", b.at, 1);
	buf_release(&b);
}

bool shell_reads(const char *directory, const char *command, const char *argument, struct buf *printed)
{
	const struct spawn s = { SPAWN_SHELL(command, argument), .directory = directory, .out = SPAWN_PIPE,
				 .err = directory ? STDOUT_FILENO : 0, .function = directory ? find_own_tools : NULL };
	struct spawned child;
	int why = spawn_start(&s, &child);
	ssize_t got;

	if (why && directory && access(directory, X_OK))
		return false;
	if (why)
		die(EXIT_SYSTEM, "cannot run '%s': %s", command, strerror(why));
	while ((got = read(child.out, buf_room(printed, READ_BYTES), READ_BYTES)) > 0 || (got < 0 && errno == EINTR))
		printed->len += got > 0 ? (size_t)got : 0;
	close(child.out);
	return !spawn_wait(child.pid);
}
