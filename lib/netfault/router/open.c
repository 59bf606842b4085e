/*
 * router: see router.h. Setup and shutdown: registers the ends, builds their commands, and reports lost lines.
 */
#include "lib/base/err.h"
#include "lib/netfault/kit/failure.h"
#include "lib/netfault/router/router.h"

#include <assert.h>
#include <stdarg.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/random.h>
#include <sys/resource.h>

enum { KEPT_COPY_BYTES = 1 << 20 };
enum { UNDER_WAY_QUEUES = 16 };         /* the limit on bytes in flight, in multiples of --queue */

void router_warn(const struct router *r, const char *fmt, ...)
{
	char text[1024];
	va_list args;

	va_start(args, fmt);
	vsnprintf(text, sizeof(text), fmt, args);
	va_end(args);
	if (r->quiet)
		failure_remember(text, false);
	else
		failure_warn(FAILURE_WARNING, fmt, "%s", text);
}

/* --- Ends --- */

/* Natural order: n2 sorts before n10. */
static int natural(const char *a, const char *b)
{
	static const char digits[] = "0123456789";

	while (*a && *b) {
		size_t in_a = strspn(a, digits), in_b = strspn(b, digits);

		if (!in_a || !in_b) {
			if (*a != *b)
				return (unsigned char)*a < (unsigned char)*b ? -1 : 1;
			a++;
			b++;
			continue;
		}
		for (; in_a > in_b && *a == '0'; in_a--)
			a++;
		for (; in_b > in_a && *b == '0'; in_b--)
			b++;
		if (in_a != in_b)
			return in_a < in_b ? -1 : 1;
		if (memcmp(a, b, in_a))
			return memcmp(a, b, in_a);
		a += in_a;
		b += in_b;
	}
	return *a ? 1 : *b ? -1 : 0;
}

static int by_name(const void *a, const void *b)
{
	const char *of_a = (*(struct router_end *const *)a)->name, *of_b = (*(struct router_end *const *)b)->name;
	int order = natural(of_a, of_b);

	return order ? order : strcmp(of_a, of_b);      /* n1 and n01 */
}

/* Sorts the nodes, and decides what "*" means. If all nodes are in one group, it means that group. */
static void nodes_changed(struct router *r)
{
	size_t groups = r->options->topology.groups;
	bool others = r->single.count;

	/* Sorting makes all hosts send the same node_ids, whatever the order of their options. */
	if (r->nodes > r->here)
		qsort(r->listed, r->nodes, sizeof(struct router_end *), by_name);
	r->any = groups ? &r->group[0].end : NULL;
	for (size_t i = r->here; i < r->nodes; i++) {
		others |= !r->node[i]->group;
		groups += r->node[i]->group;
		if (r->node[i]->group)
			r->any = r->node[i];
	}
	r->unclear = !others && groups > 1;
	if (others || groups > 1)
		r->any = NULL;
}

/* Local nodes are added in the order of their groups, after those that are in no group. */
static struct router_group *group_of(struct router *r, const struct router_end *e)
{
	struct router_end **at = &r->node[r->nodes];
	size_t i = r->options->topology.groups;

	if (e->group)
		return NULL;
	if (e->kind != ROUTER_NODE)
		return &r->single;
	while (i && at < r->group[i - 1].node)
		i--;
	return i ? &r->group[i - 1] : &r->single;
}

/* False: there are too many names. */
static bool add(struct router *r, struct router_end *e)
{
	if (!names_put(&r->names, e->name, strlen(e->name), e))
		return false;
	e->router = r;
	e->in = group_of(r, e);
	e->access = e->kind == ROUTER_PEER ? ACCESS_PEERS : ACCESS_NONE;
	e->label = router_label(e->kind == ROUTER_NODE ? "node" : e->group ? "group" : "peer", e->name);
	r->node[r->nodes] = r->listed[r->nodes] = e;
	r->nodes++;
	return true;
}

/* Builds the node_ids for init. If --members names no node of the group, all its nodes are members. */
static void list_members(struct router *r, struct router_group *g)
{
	bool none = true;

	for (size_t i = 0; i < r->nodes; i++)
		none &= r->node[i]->in != g || r->node[i]->outside;
	buf_putc(&g->members, '[');
	for (size_t i = 0; i < r->nodes; i++) {
		struct router_end *e = r->listed[i];

		e->outside &= !none || e->in != g;
		if (e->in == g && !e->outside)
			router_put_name(&g->members, e->name);
	}
	buf_putc(&g->members, ']');
}

bool net_is_member(const struct net_options *o, const char *name)
{
	size_t len = strlen(name);

	for (const char *list = o->topology.members; list; list = strchr(list, ','), list += list != NULL)
		if (!strncmp(list, name, len) && (!list[len] || list[len] == ','))
			return true;
	return !o->topology.members;
}

void router_add(struct router *r, struct router_end *e)
{
	const struct net_options *o = r->options;

	e->outside = !net_is_member(o, e->name);
	if (!add(r, e))
		die(EXIT_USAGE, "'%s' cannot be the name of a node", e->name);
	r->here += e->kind == ROUTER_NODE;
	if (r->nodes < o->topology.nodes + o->topology.peers)
		return;
	nodes_changed(r);
	list_members(r, &r->single);
	for (size_t i = 0; i < o->topology.groups; i++)
		list_members(r, &r->group[i]);
}

bool router_add_peer(struct router *r, struct router_end *e)
{
	if (!add(r, e))
		return false;
	nodes_changed(r);
	/* The traffic has room for NET_PEERS_MAX peers. */
	if (!traffic_add_node(r->faults.traffic, e->name, false))
		assert(!"there was room for it");
	return true;
}

static void remove_from(struct router_end **list, size_t count, const struct router_end *e)
{
	for (size_t i = 0, kept = 0; i < count; i++)
		if (list[i] != e)
			list[kept++] = list[i];
}

void router_remove_peer(struct router *r, struct router_end *e)
{
	remove_from(r->node, r->nodes, e);
	remove_from(r->listed, r->nodes, e);
	r->nodes--;
	nodes_changed(r);
	names_forget(&r->names, e, 0);
	names_drop(&r->names, e->name, strlen(e->name));
	traffic_remove_node(r->faults.traffic, e->name);
}

char *router_label(const char *what, const char *name)
{
	struct buf label = { 0 };

	buf_printf(&label, "%s '%s'%c", what, name, '\0');
	return label.at;
}

/* `word` with {id} replaced by the name. */
static char *fill_in(const char *word, const char *name)
{
	struct buf b = { 0 };
	const char *hole;

	for (; (hole = strstr(word, "{id}")); word = hole + 4) {
		buf_add(&b, word, (size_t)(hole - word));
		buf_puts(&b, name);
	}
	buf_puts(&b, word);
	buf_putc(&b, '\0');
	return b.at;
}

char **router_words(const struct net_options *o, const struct net_node *node)
{
	const char *shell[] = { "/bin/sh", "-c", node->command, NULL };
	const char *const *words = node->command ? shell : (const char *const *)o->topology.argv;
	size_t count = 0;
	char **argv;

	while (words[count])
		count++;
	argv = must_calloc(count + 1, sizeof(*argv));
	for (size_t i = 0; i < count; i++)
		argv[i] = fill_in(words[i], node->name);
	return argv;
}

void router_free_words(char **argv)
{
	for (char **word = argv; *word; word++)
		free(*word);
	free(argv);
}

/* --- Opening and closing --- */

size_t router_raise_limit(void)
{
	struct rlimit limit;

	if (getrlimit(RLIMIT_NOFILE, &limit))
		return 0;
	limit.rlim_cur = limit.rlim_max;
	setrlimit(RLIMIT_NOFILE, &limit);
	return limit.rlim_max;
}

static void open_groups(struct router *r)
{
	const struct net_options *o = r->options;
	struct router_end **node = r->node + o->topology.nodes;

	r->group = must_calloc(o->topology.groups + 1, sizeof(*r->group));
	for (size_t i = o->topology.groups; i--;) {
		struct router_group *g = &r->group[i];

		g->end = (struct router_end){ .router = r, .kind = ROUTER_GROUP, .name = o->topology.group[i].name, .group = true };
		g->count = o->topology.group[i].count;
		g->node = node -= g->count;
		if (!names_put(&r->names, g->end.name, strlen(g->end.name), &g->end))
			die(EXIT_USAGE, "'%s' cannot be the name of a group", g->end.name);
	}
	r->single = (struct router_group){ .node = r->node, .count = (size_t)(node - r->node) };
}

void router_open(struct router *r, const struct net_options *o, const struct router_calls *calls, bool quiet)
{
	bool wire = net_is_wire(o);
	uint64_t seed = o->faults.model.seed;

	*r = (struct router){ .options = o, .calls = calls, .quiet = quiet, .all_ready = !o->topology.nodes };
	r->held_bytes_max = o->queue_bytes_max;
	failure_clock(&r->now_ns);
	/* A wire applies backpressure instead of dropping lines, so it needs no limit. */
	fault_setup_open(&r->faults, o, wire ? 0 : UNDER_WAY_QUEUES * o->queue_bytes_max);
	/* A random seed keeps clients from choosing colliding names. If getrandom fails, the run's seed will do. */
	(void)!getrandom(&seed, sizeof(seed), GRND_NONBLOCK);
	names_init(&r->names, seed);
	open_groups(r);
	router_builtin_open(r);
}

void router_trim(struct router *r)
{
	struct buf *copies[] = { &r->numbered, &r->line, &r->for_any, &r->aliased, &r->unaliased };

	for (size_t i = 0; i < sizeof(copies) / sizeof(struct buf *); i++)
		if (copies[i]->room > KEPT_COPY_BYTES)
			buf_release(copies[i]);
}

static void log_losses(struct router *r)
{
	static const char *const why[LOSSES] = {
		[LOSS_UNKNOWN_DEST] = "for nobody", [LOSS_LEFT] = "for clients that had gone",
		[LOSS_DOWN] = "for nodes that were down", [LOSS_QUEUE] = "for those that did not read",
		[LOSS_NO_MESSAGE] = "that were no messages", [LOSS_REFUSED] = "that were refused",
	};
	struct buf text = { 0 };

	r->lost[LOSS_QUEUE] += r->faults.traffic->overflowed;
	/* Packets to a host that is down are part of a normal run. */
	if (r->options->virtual_time.hosts)
		r->lost[LOSS_DOWN] = r->lost[LOSS_LEFT] = 0;
	for (int i = 0; i < LOSSES; i++)
		if (r->lost[i] && why[i])
			buf_printf(&text, "%s%ju %s", text.len ? ", " : "", (uintmax_t)r->lost[i], why[i]);
	if (text.len && !r->quiet)
		warn("lines lost: %.*s", (int)text.len, text.at);
	buf_release(&text);
}

enum exit_status router_close(struct router *r, enum exit_status status)
{
	log_losses(r);
	router_update_clock(r);
	status = fault_setup_close(&r->faults, r->now_ns, status);
	for (size_t i = 0; i < r->nodes; i++) {
		free(r->node[i]->label);
		free(r->node[i]->last_exit.message);
	}
	names_release(&r->names);
	buf_release(&r->single.members);
	for (size_t i = 0; i < r->options->topology.groups; i++)
		buf_release(&r->group[i].members);
	free(r->group);
	router_builtin_close(r);
	buf_release(&r->line);
	buf_release(&r->for_any);
	buf_release(&r->aliased);
	buf_release(&r->unaliased);
	failure_clock(NULL);
	return status;
}
