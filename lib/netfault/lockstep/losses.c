/* losses: records in the trace which changes to its files a node has lost. */
#include "lib/netfault/lockstep/inside.h"
#include "lib/format/unsynced/unsynced.h"

#include <stdlib.h>
#include <string.h>

struct cause { struct party *party; const char *why; };

static const char *below(const char *path, const char *directory)
{
	const size_t n = strlen(directory);

	return !strncmp(path, directory, n) && path[n] == '/' ? path + n + 1 : path;
}

/* The trace must not depend on where netfault runs. */
static const char *relative(const struct lockstep *l, const char *path)
{
	char directory[PATH_MAX];
	const char *inside = below(path, ISOLATION_RUN);

	if (inside != path || !realpath(l->directory ? l->directory : ".", directory))
		return inside;
	return below(path, directory);
}

/* Converts an earlier time of the node's clock.  The result is exact unless the clock's drift has changed since. */
static uint64_t network_time(const struct party *p, uint64_t shown_ns)
{
	const uint64_t now_ns = p->l->router.now_ns, present_ns = clock_shows(&p->clock, now_ns);
	const double age_ns = (double)(present_ns - least(shown_ns, present_ns)) / p->clock.drift;

	return now_ns - least((uint64_t)age_ns, now_ns);
}

static void trace_one(void *with, const struct unsynced_lost *lost)
{
	static const char *const changes[] = {
		[UNSYNCED_WRITE] = "write", [UNSYNCED_TRUNCATE] = "truncate", [UNSYNCED_CREATE] = "create",
		[UNSYNCED_RENAME] = "rename", [UNSYNCED_REMOVE] = "remove",
	};
	const struct cause *cause = with;
	struct party *p = cause->party;
	struct router *r = &p->l->router;
	const struct trace_loss loss = {
		.node = p->end.name, .file = relative(p->l, lost->path), .change = changes[lost->change],
		.from = lost->range.from, .to = lost->range.to, .written = network_time(p, lost->range.written_ns),
		.why = cause->why,
	};

	if (r->faults.trace)
		trace_lost(traffic_trace(r->faults.traffic), r->now_ns, &loss);
}

void losses_trace(struct party *p, const char *why)
{
	if (p->journal)
		unsynced_read_losses(p->journal, trace_one, &(struct cause){ p, why });
}
