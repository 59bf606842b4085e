/* host: see host.h. */
#include "cmd/simtime/host.h"
#include "cmd/simtime/inet/inet.h"
#include "cmd/simtime/kit/config.h"
#include "lib/format/virtual.h"

#include <errno.h>
#include <fcntl.h>
#include <stdlib.h>
#include <sys/mman.h>
#include <sys/resource.h>
#include <sys/utsname.h>
#include <unistd.h>

void host_open(void)
{
	char *list = getenv(VIRTUAL_HOSTS_ENV), *own;

	if (!list || !sim.netfault)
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
	sim.host = sim.disk = true;
}

/* The tracer's stdin and stdout carry the packets, so the program gets no input, and its output joins its log. */
void host_enter(void)
{
	close_range(STDERR_FILENO + 1, ~0u, 0);
	close(STDIN_FILENO);
	if (open("/dev/null", O_RDONLY) != STDIN_FILENO || dup2(STDERR_FILENO, STDOUT_FILENO) < 0)
		_exit(EXIT_SYSTEM);
}

void host_sys_uname(struct thread *t)
{
	const char *name = hosts.name[hosts.own];

	if (!call_execute(t, &t->call))
		tracee_poke(t, t->call.args[0] + offsetof(struct utsname, nodename), name, strlen(name) + 1);
}

/* Writes the host's own version of a file.  Returns false if the host has the machine's. */
static bool write_own(struct buf *out, const char *path)
{
	if (!strcmp(path, "/etc/hosts")) {
		buf_puts(out, "127.0.0.1 localhost\n::1 localhost ip6-localhost\n");
		for (unsigned k = 1; k <= hosts.count; k++)
			buf_printf(out, "10.0.%u.%u %s\nfd00::%x %s %s.ipv6\n", k / 256, k % 256, hosts.name[k], k,
				   hosts.name[k], hosts.name[k]);
	} else if (!strcmp(path, "/etc/hostname") || !strcmp(path, "/proc/sys/kernel/hostname")) {
		buf_printf(out, "%s\n", hosts.name[hosts.own]);
	} else if (!strcmp(path, "/etc/machine-id")) {
		buf_printf(out, "fa017%027x\n", hosts.own);
	} else if (!strcmp(path, "/etc/nsswitch.conf")) {
		buf_puts(out, "passwd: files\ngroup: files\nhosts: files dns\n");
	} else if (!strcmp(path, "/etc/resolv.conf")) {
		buf_puts(out, "nameserver 127.0.0.1\noptions attempts:1 timeout:1\n");
	} else if (!strcmp(path, "/etc/host.conf")) {
		buf_puts(out, "multi off\n");   /* glibc then returns IPv6 addresses only on request */
	} else if (!strcmp(path, "/proc/net/if_inet6")) {
		interfaces_list(out);
	} else if (!strcmp(path, "/proc/self/mountinfo")) {
		buf_puts(out, "1 0 0:1 / / rw - ext4 /dev/root rw\n");  /* the real one has the caller's paths */
	} else if (!strcmp(path, "/proc/mounts") || !strcmp(path, "/proc/self/mounts") || !strcmp(path, "/etc/mtab")) {
		buf_puts(out, "/dev/root / ext4 rw 0 0\n");
	}
	return out->len || !strcmp(path, "/proc/self/cgroup") || !strcmp(path, "/etc/gai.conf");
}

/* These files count the activity of the whole machine.  Programs expect that a system may lack them. */
static bool is_hidden(const char *path)
{
	static const char *const hidden[] = { "/proc/pressure/", "/sys/block/", "/sys/fs/cgroup/" };

	for (size_t i = 0; i < sizeof(hidden) / sizeof(*hidden); i++)
		if (!strncmp(path, hidden[i], strlen(hidden[i])))
			return true;
	return false;
}

/* Opens a memfd with this text in the thread.  `name_at` is any string of the thread. */
static long open_text(struct thread *t, uint64_t name_at, uint64_t flags, const struct buf *text)
{
	const uint64_t memfd_flags = flags & O_CLOEXEC ? MFD_CLOEXEC : 0;
	long fd;
	int own;

	if (flags & O_ACCMODE)
		return -EROFS;
	fd = call_execute(t, &(struct call){ SYS_memfd_create, { name_at, memfd_flags } });
	if (fd < 0)
		return fd;
	own = open(descriptor_path(t, (int)fd).text, O_WRONLY | O_CLOEXEC);
	if (own >= 0) {
		(void)!write(own, text->at, text->len);
		close(own);
	}
	return fd;
}

/* Names must work without namespaces too, so these files are not mounted. */
void host_sys_open(struct thread *t)
{
	const uint64_t *args = t->call.args;
	struct buf text = {};
	char path[128];

	if (t->call.nr == SYS_openat)
		args++;
	if (!tracee_read_string(t, args[0], path, sizeof(path)))
		return;
	if (is_hidden(path))
		call_return(t, -ENOENT);
	else if (write_own(&text, path))
		call_return(t, open_text(t, args[0], args[1], &text));
	buf_release(&text);
}

/* netfault cannot raise its caller's hard limit of open files, so a lower one is hidden. */
void host_sys_prlimit64(struct thread *t)
{
	const uint64_t *args = t->call.args;
	struct rlimit own, shown;

	if (!(int)args[0] && (int)args[1] == RLIMIT_NOFILE && !args[2] && !getrlimit(RLIMIT_NOFILE, &own) &&
	    !call_execute(t, &t->call) && tracee_read(t, args[3], &shown, sizeof(shown)) && shown.rlim_cur == own.rlim_max)
		tracee_poke(t, args[3], &(struct rlimit){ VIRTUAL_FILES_MAX, VIRTUAL_FILES_MAX }, sizeof(shown));
}
