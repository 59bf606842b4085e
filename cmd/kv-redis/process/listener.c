/* listener: see listener.h */
#include "cmd/kv-redis/process/listener.h"
#include "lib/base/clock.h"
#include "lib/base/err.h"
#include "cmd/kv-redis/protocol/limits.h"

#include <errno.h>
#include <stdio.h>
#include <string.h>
#include <sys/resource.h>
#include <unistd.h>

enum { OTHER_DESCRIPTORS = 32 };        /* listeners, connections to the cluster, and so on */

void listeners_add(struct listeners *l, const char *text)
{
	const char *why;

	if (l->count == LISTENERS_MAX)
		die_usage("more than %d --listen addresses", LISTENERS_MAX);
	if (address_parse(&l->address[l->count++], text, &why))
		die_usage("--listen '%s': %s", text, why);
}

static void announce(const struct address *a, int fd)
{
	bool is_ipv6 = strchr(a->host, ':');

	if (!a->is_unix && !strcmp(a->port, "0"))
		warn("listening at 'tcp:%s%s%s:%u'", is_ipv6 ? "[" : "", a->host, is_ipv6 ? "]" : "", address_port(fd));
	if (!address_is_own(fd))
		warn("at '%s' whoever reaches it reads and writes all data, without a password or encryption; listen on a "
		     "Unix socket or a loopback address, and put a TLS proxy in front", a->text);
}

void listeners_open(struct listeners *l)
{
	for (; l->open < l->count; l->open++) {
		const struct address *a = &l->address[l->open];
		const char *why = nullptr;
		int fd = address_listen(a, &why);

		if (fd < 0) {
			why = errno ? strerror(errno) : why;
			listeners_close(l);
			die(EXIT_USAGE, "cannot listen at '%s': %s", a->text, why);
		}
		l->fd[l->open] = fd;
		if (a->is_unix)
			(void)lstat(a->path, &l->file[l->open]);
		announce(a, fd);
	}
}

void listeners_close(struct listeners *l)
{
	for (; l->open; l->open--) {
		const struct address *a = &l->address[l->open - 1];
		const struct stat *own = &l->file[l->open - 1];
		struct stat st;

		if (a->is_unix && !lstat(a->path, &st) && st.st_dev == own->st_dev && st.st_ino == own->st_ino)
			unlink(a->path);
		close(l->fd[l->open - 1]);
	}
}

unsigned listeners_port(const struct listeners *l)
{
	for (size_t i = 0; i < l->open; i++)
		if (!l->address[i].is_unix)
			return address_port(l->fd[i]);
	return 0;
}

size_t listeners_reserve_descriptors(void)
{
	const rlim_t wanted = REDIS_CONNECTIONS_MAX + OTHER_DESCRIPTORS;
	struct rlimit limit;

	if (getrlimit(RLIMIT_NOFILE, &limit) || limit.rlim_cur >= wanted)
		return REDIS_CONNECTIONS_MAX;
	limit.rlim_cur = earlier(limit.rlim_max, wanted);
	if (setrlimit(RLIMIT_NOFILE, &limit))
		getrlimit(RLIMIT_NOFILE, &limit);
	return later(limit.rlim_cur, OTHER_DESCRIPTORS + 1) - OTHER_DESCRIPTORS;
}
