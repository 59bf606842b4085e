/* host: see host.h. */
#include "lib/simtime/host.h"
#include "lib/format/virtual.h"

#include <fcntl.h>
#include <stdlib.h>
#include <sys/utsname.h>
#include <unistd.h>

struct hosts hosts;

void host_open(void)
{
	char *list = getenv(VIRTUAL_HOSTS_ENV), *own;

	if (!list || sim.control < 0)
		return;
	list = must_strdup(list);
	unsetenv(VIRTUAL_HOSTS_ENV);
	hosts.name = must_calloc(strlen(list), sizeof(*hosts.name));
	hosts.name[0] = own = strsep(&list, ",");
	while (list) {
		hosts.name[++hosts.count] = strsep(&list, ",");
		if (!strcmp(hosts.name[hosts.count], own))
			hosts.own = hosts.count;
	}
	sim.host = true;
}

/* The tracer's stdin and stdout carry the packets, so the program gets no input, and its output joins its log. */
void host_enter(void)
{
	close(STDIN_FILENO);
	if (open("/dev/null", O_RDONLY) != STDIN_FILENO || dup2(STDERR_FILENO, STDOUT_FILENO) < 0)
		_exit(EXIT_SYSTEM);
}

static void on_uname(struct thread *t)
{
	const char *name = hosts.name[hosts.own];

	if (!call_make(t, &t->call))
		tracee_put(t, t->call.a[0] + offsetof(struct utsname, nodename), name, strlen(name) + 1);
}

const struct handler host_calls[] = {
	{ SYS_uname, on_uname },
	{ 0, NULL },
};
