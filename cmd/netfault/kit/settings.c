/* settings: see settings.h */
#include "cmd/netfault/kit/settings.h"
#include "lib/format/trace/trace.h"
#include "lib/base/buf.h"

#include <sys/resource.h>

/* The name must become neither an option nor another directory. */
const char *net_id_wrong(const char *name)
{
	return *name == '.' || *name == '-' ? "this name cannot start with . or -" : wire_name_wrong(name);
}

bool net_is_member(const struct net_options *o, const char *name)
{
	size_t len = strlen(name);

	for (const char *list = o->topology.members; list; list = strchr(list, ','), list += list != nullptr)
		if (!strncmp(list, name, len) && (!list[len] || list[len] == ','))
			return true;
	return !o->topology.members;
}

bool net_cuts_only_nodes(const struct net_options *o)
{
	return !net_is_wire(o) && !o->topology.tcps && !o->topology.proxies;
}

void net_wrong_order(const struct net_place *p, const char *why)
{
	if (!p->file)
		die_usage("--link '%s': %s", p->text, why);
	die(EXIT_USAGE, "%s:%zu: %s", p->file, p->line, why);
}

char *net_fill_in(const char *word, const char *placeholder, const char *name)
{
	struct buf b = {};
	const char *hole;

	for (; (hole = strstr(word, placeholder)); word = hole + strlen(placeholder)) {
		buf_add(&b, word, (size_t)(hole - word));
		buf_puts(&b, name);
	}
	buf_puts(&b, word);
	buf_putc(&b, '\0');
	return b.at;
}

char **net_argv(const struct net_options *o, const struct net_node *node)
{
	const char *shell[] = { "/bin/sh", "-c", node->command, nullptr };
	const char *const *words = node->command ? shell : (const char *const *)o->topology.argv;
	size_t count = 0;
	char **argv;

	while (words[count])
		count++;
	argv = must_calloc(count + 1, sizeof(*argv));
	for (size_t i = 0; i < count; i++)
		argv[i] = net_fill_in(words[i], "{id}", node->name);
	return argv;
}

void net_argv_free(char **argv)
{
	for (char **word = argv; *word; word++)
		free(*word);
	free(argv);
}

size_t net_raise_descriptor_limit(void)
{
	struct rlimit limit;

	if (getrlimit(RLIMIT_NOFILE, &limit))
		return 0;
	limit.rlim_cur = limit.rlim_max;
	setrlimit(RLIMIT_NOFILE, &limit);
	return limit.rlim_max;
}

const struct fault_order *net_orders(const struct net_options *o, size_t *count)
{
	*count = o->faults.model.order_count;
	return o->faults.replayed ? trace_replay_orders(o->faults.replayed, count) : o->faults.model.orders;
}

bool net_has_stalls(const struct net_options *o)
{
	size_t count;
	const struct fault_order *orders = net_orders(o, &count);

	for (size_t i = 0; i < count; i++)
		if (orders[i].kind == FAULT_ORDER_STALL)
			return true;
	return o->faults.model.nemesis & FAULT_NEMESIS_STALL || (o->faults.replayed && trace_replay_has_stalls(o->faults.replayed));
}

static bool sets_short_delay(const struct fault_settings *s)
{
	enum { DEVIATIONS = 6 };
	const uint64_t spread_ns = s->delay.distribution == FAULT_NORMAL ? DEVIATIONS * s->delay.b_ns : 0;

	return s->set & FAULT_SET_DELAY && (s->delay.distribution == FAULT_EXPONENTIAL || s->delay.a_ns < NET_START_SPREAD_NS + spread_ns);
}

bool net_has_short_delay(const struct net_options *o)
{
	const struct fault_options *f = &o->faults.model;
	bool is_short = sets_short_delay(&f->settings);

	if (o->faults.replayed)
		return trace_replay_has_short_delay(o->faults.replayed);
	for (size_t i = 0; i < f->order_count; i++)
		is_short |= !f->orders[i].at_ns && sets_short_delay(&f->orders[i].settings);
	return o->virtual_time.hosts && is_short;
}
