/* tenants: see tenants.h */
#include "cmd/netfault/realtime/ends/tenants.h"
#include "lib/base/err.h"

#include <assert.h>

enum { LOG_PERIOD_MS = 60000, LOG_LINES_PER_PERIOD = 10 };

struct tenant *tenants_get(struct tenants *all, const char *name)
{
	struct tenant *t;

	LINKED_EACH(t, &all->list, link)
		if (!strcmp(t->name, name))
			return t;
	t = must_calloc(1, sizeof(*t));
	snprintf(t->name, sizeof(t->name), "%s", name);
	linked_queue_append(&all->list, &t->link);
	return t;
}

static void end_log_period(void *tenants)
{
	static const char *const kinds[TENANT_EVENTS] = { "connections", "refusals" };
	const struct tenants *all = tenants;
	struct tenant *t;

	LINKED_EACH(t, &all->list, link) {
		for (enum tenant_event kind = 0; kind < TENANT_EVENTS; kind++) {
			if (t->events[kind] > LOG_LINES_PER_PERIOD)
				warn("client '%s' had %ju %s within a minute, of which %d were logged", t->name,
				     (uintmax_t)t->events[kind], kinds[kind], LOG_LINES_PER_PERIOD);
			t->events[kind] = 0;
		}
	}
}

bool tenants_count_event(struct tenants *all, struct tenant *t, enum tenant_event kind)
{
	if (!all->log_period)
		timer_set(&all->log_period, all->loop, LOG_PERIOD_MS, false, end_log_period, all);
	return ++t->events[kind] <= LOG_LINES_PER_PERIOD;
}

void tenants_close(struct tenants *all)
{
	end_log_period(all);
	timer_free(&all->log_period);
	for (struct tenant *t = LINKED_FIRST(&all->list, struct tenant, link), *next; t; t = next) {
		next = LINKED_NEXT(t, link);
		assert(!t->connections);
		free(t);
	}
}
