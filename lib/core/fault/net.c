/*
 * net: a network's faults: what is planned and what is asked for, carried out when it is due.
 *
 * At one time: ends, the calm, what is planned (in its order), the nemesis, what is asked for.  So a list of all that
 * was carried out is a plan of the same faults.
 */
#include "lib/core/fault/inside.h"

#include <assert.h>
#include <stdlib.h>
#include <string.h>

/* --- Names --- */

int fault_net_node(const struct fault_net *net, const char *name, size_t len)
{
	uint32_t node;

	for (struct index_probe p = index_probe(&net->names, fault_absorb(0, name, len)); index_next(&p, &node); )
		if (net->name_len[node] == len && !memcmp(net->name[node], name, len))
			return (int)node;
	return -1;
}

int fault_net_end(const struct fault_net *net, const char *name, size_t len)
{
	int end = fault_net_node(net, name, len);

	for (size_t i = net->first_client; i < net->ends && end < 0; i++)
		if (net->name_len[i] == len && !memcmp(net->name[i], name, len))
			end = (int)i;
	return end;
}

static void index_names(struct fault_net *net)
{
	memset(net->names.slots, 0, net->names.room * sizeof *net->names.slots);
	net->names.count = 0;
	for (uint32_t i = 0; i < net->options.node_count; i++) {
		net->name_len[i] = strlen(net->name[i]);
		if (!index_add(&net->names, &net->memory, fault_absorb(0, net->name[i], net->name_len[i]), i))
			assert(!"the index has room");
	}
}

/* --- Making one --- */

/* The index gets its final size here, so that adding a node needs no memory. */
static bool allocate(struct fault_net *net)
{
	const struct fault_options *o = &net->options;
	size_t nodes = 1 + (o->nodes_max > o->node_count ? o->nodes_max : o->node_count);
	size_t n = nodes + o->clients_known_count;
	struct memory *m = &net->memory;

	net->first_client = nodes;
	net->ends = n;
	net->words = (n + 63) / 64;
	for (net->names.room = 4; net->names.room < 2 * n; net->names.room *= 2)
		;
	for (int h = 0; h < FAULT_HOLDS; h++)
		if (!MEMORY_NEW(m, net->hold[h], n))
			return false;
	return MEMORY_NEW(m, net->name, n) && MEMORY_NEW(m, net->name_len, n) &&
	       MEMORY_NEW(m, net->names.slots, net->names.room) && MEMORY_NEW(m, net->cut, n * net->words) &&
	       MEMORY_NEW(m, net->member, n) && MEMORY_NEW(m, net->pool, n) && MEMORY_NEW(m, net->group, n) &&
	       MEMORY_NEW(m, net->named, net->words) && MEMORY_NEW(m, net->among, net->words) &&
	       MEMORY_NEW(m, net->planned, o->order_count) && fault_lookup_init(&net->lookup, m, o->order_count) &&
	       MEMORY_RESERVE(m, net->heap.due, net->heap.room, o->order_count);
}

void fault_net_free(struct fault_net *net)
{
	if (!net)
		return;
	fault_forces_release(net);
	for (size_t i = 0; net->planned && i < net->options.order_count; i++)
		fault_order_release(&net->planned[i].order);
	for (size_t i = 0; i < net->told.count; i++)
		fault_order_release(&net->told.order[i]);
	memory_release(&net->memory);
	free(net);
}

/* False: no memory. */
static bool plan(struct fault_net *net, size_t i, const struct fault_order *o)
{
	struct fault_planned *p = &net->planned[i];

	if (o->permanent && o->kind == FAULT_ORDER_LINK)
		return fault_force_new(net, o, ++net->options_id);
	if (o->trigger.call)
		return true;
	if (!fault_order_copy(&p->order, o))
		return false;
	p->due = (struct fault_due){ .at_ns = o->at_ns, .number = i, .planned = true };
	fault_heap_add(&net->heap, &p->due);
	return true;
}

/* Makes the settings of the options the first permanent order.  Returns false if memory runs out. */
static bool set_all_links(struct fault_net *net)
{
	const struct fault_order all = { .kind = FAULT_ORDER_LINK, .nodes = (char[]){ "*>*" }, .permanent = true,
					 .settings = net->options.settings };

	net->options_id = FAULT_OPTIONS_ID;
	return !all.settings.set || fault_force_new(net, &all, FAULT_OPTIONS_ID);
}

static const char *options_wrong(const struct fault_options *o)
{
	if (o->node_count > FAULT_NODES_MAX || o->nodes_max > FAULT_NODES_MAX)
		return "there are more than 2112 nodes";
	if (o->local_count > o->node_count)
		return "there are more local nodes than nodes";
	if (o->server_count && (o->server_first > o->node_count || o->server_count > o->node_count - o->server_first))
		return "a server is not among the nodes";
	if (o->clients_known_count >= UINT16_MAX - FAULT_NODES_MAX)
		return "there are too many known clients";
	return fault_settings_wrong(&o->settings);
}

struct fault_net *fault_net_new(const struct fault_options *options, size_t *bad, const char **why)
{
	static char clause[FAULT_WHY_BYTES];    /* the net's own goes with it */
	struct fault_net *net;

	*bad = 0;
	*why = options_wrong(options);
	if (*why) {
		*bad = options->order_count;
		return NULL;
	}
	net = calloc(1, sizeof *net);
	if (!net)
		return NULL;
	net->options = *options;
	if (options->order_count > FAULT_ORDERS_MAX) {
		net->options.order_count = 0;
		*bad = FAULT_ORDERS_MAX;
		*why = "more faults are planned than 65536";
	}
	if (*why || !allocate(net) || !set_all_links(net)) {
		fault_net_free(net);
		return NULL;
	}
	if (options->node_count)
		memcpy(net->name, options->nodes, options->node_count * sizeof *net->name);
	for (size_t i = net->first_client; i < net->ends; i++) {
		net->name[i] = options->clients_known[i - net->first_client];
		net->name_len[i] = strlen(net->name[i]);
	}
	net->options.nodes = net->name;
	index_names(net);
	net->draws.order = fault_stream(options->seed, "order", "", 0, "", 0);
	net->draws.plan = fault_stream(options->seed, "plan", "", 0, "", 0);
	for (size_t i = 0; i < options->order_count; i++) {
		const char *wrong = fault_check(net, &options->orders[i]);

		if (wrong) {
			*bad = i;
			*why = fault_clause(clause, wrong, "", 0, "");
		}
		if (wrong || !plan(net, i, &options->orders[i])) {
			fault_net_free(net);
			return NULL;
		}
	}
	fault_nemesis_init(net);
	return net;
}

/* --- Carrying out --- */

static bool begins(const struct fault_order *o)
{
	return o->kind != FAULT_ORDER_HEAL && o->kind != FAULT_ORDER_CALM && o->kind != FAULT_ORDER_RESTART &&
	       o->kind != FAULT_ORDER_RESUME && o->kind != FAULT_ORDER_DAMAGE;
}

/* A stream of its own for an order that draws; one that does not takes none, and moves no other's. */
static struct fault_stream draws_of(struct fault_stream all, uint64_t *count, const struct fault_order *o)
{
	bool names = o->nodes && *o->nodes;

	if (names ? !strchr(o->nodes, '?') : o->kind != FAULT_ORDER_PARTITION)
		return (struct fault_stream){ 0 };
	return (struct fault_stream){ fault_bits(all, (*count)++) };
}

/* What cannot be carried out is left out: its fault has ended or its nodes have gone before, there are too many, or no memory. */
static void carry_out_planned(struct fault_net *net, struct fault_planned *p)
{
	const struct fault_order *o = &p->order;
	bool lacks_nodes = !(net->options.late_nodes && o->kind == FAULT_ORDER_LINK) && fault_check(net, o);
	bool gone = lacks_nodes || (o->kind == FAULT_ORDER_HEAL && o->id && !fault_lookup_id(&net->lookup, o->id));

	net->skipped += lacks_nodes && !net->calm_done;
	fault_heap_remove(&net->heap, &p->due);
	if (!net->calm_done && !gone && !(begins(o) && fault_full(net)))
		gone = !fault_carry_out(net, p->due.at_ns, o, draws_of(net->draws.plan, &net->draws.plans, o));
	fault_order_release(&p->order);
}

static uint64_t next_due(const struct fault_net *net)
{
	uint64_t due = net->heap.count ? net->heap.due[0]->at_ns : FAULT_NEVER;

	if (!net->calm_done && net->options.calm_ns < due)
		due = net->options.calm_ns;
	return net->nemesis.next_ns < due ? net->nemesis.next_ns : due;
}

/* The first thing that is due, at that time.  False: there is no memory for what must not be left out; it stays due. */
static bool carry_out_next(struct fault_net *net, uint64_t at_ns)
{
	static const struct fault_order calm = { .kind = FAULT_ORDER_CALM };
	struct fault_due *first = net->heap.count && net->heap.due[0]->at_ns == at_ns ? net->heap.due[0] : NULL;

	if (first && !first->planned)
		return fault_force_ends(net, at_ns, (struct fault_force *)(void *)first);
	if (!net->calm_done && net->options.calm_ns == at_ns) {
		net->calm_done = fault_carry_out(net, at_ns, &calm, (struct fault_stream){ 0 });
		return net->calm_done;
	}
	if (first)
		carry_out_planned(net, (struct fault_planned *)(void *)first);
	else
		fault_nemesis_strike(net);
	return true;
}

static void run_due(struct fault_net *net, uint64_t now_ns)
{
	if (net->handed) {
		for (size_t i = 0; i < net->told.count; i++)
			fault_order_release(&net->told.order[i]);
		net->told.count = 0;
		net->handed = false;
	}
	if (now_ns > net->now_ns)
		net->now_ns = now_ns;
	for (uint64_t at; (at = next_due(net)) <= net->now_ns && at != FAULT_NEVER;)
		if (!carry_out_next(net, at))
			break;
}

static void hand_out(struct fault_net *net, struct fault_out *out)
{
	net->handed = true;
	*out = (struct fault_out){ net->told.order, net->told.count };
}

void fault_net_advance(struct fault_net *net, uint64_t now_ns, struct fault_out *out)
{
	run_due(net, now_ns);
	hand_out(net, out);
}

const char *fault_net_order(struct fault_net *net, uint64_t now_ns, const struct fault_order *o, struct fault_out *out)
{
	const char *wrong = fault_check(net, o);

	*out = (struct fault_out){ 0 };
	if (wrong)
		return wrong;
	run_due(net, now_ns);
	if (o->kind == FAULT_ORDER_HEAL && o->id && !fault_lookup_id(&net->lookup, o->id))
		wrong = "no fault in force has that id";
	else if (begins(o) && fault_full(net))
		wrong = "more than 65536 faults would be in force";
	else if (!fault_carry_out(net, net->now_ns, o, draws_of(net->draws.order, &net->draws.orders, o)))
		wrong = "there is no memory";
	if (!wrong)
		hand_out(net, out);
	return wrong;
}

uint64_t fault_net_deadline(const struct fault_net *net)
{
	return net->told.count && !net->handed ? net->now_ns : next_due(net);
}

size_t fault_net_skipped(const struct fault_net *net)
{
	return net->skipped;
}

/* --- Nodes that come and go --- */

static void nodes_changed(struct fault_net *net)
{
	index_names(net);
	fault_cut_rebuild(net);
	net->version++;
}

int fault_net_add(struct fault_net *net, const char *name)
{
	size_t node = net->options.node_count;

	if (node >= net->options.nodes_max || fault_net_node(net, name, strlen(name)) >= 0)
		return -1;
	net->name[node] = name;
	net->options.node_count++;
	nodes_changed(net);
	return (int)node;
}

/* The kinds of faults that the nemesis can choose depend on the servers. */
static void count_servers(struct fault_net *net, size_t count)
{
	uint64_t next_ns = net->nemesis.next_ns;

	net->options.server_count = count;
	net->options.local_count = net->options.server_first + count;
	if (!net->calm)
		fault_nemesis_init(net);
	if (net->nemesis.next_ns != FAULT_NEVER)
		net->nemesis.next_ns = next_ns != FAULT_NEVER ? next_ns : net->now_ns + net->nemesis.next_ns;
}

static int add_last_local(struct fault_net *net, const char *name, bool is_server)
{
	size_t node = net->options.local_count;

	if (fault_net_add(net, name) < 0)
		return -1;
	memmove(net->name + node + 1, net->name + node, (net->options.node_count - 1 - node) * sizeof *net->name);
	net->name[node] = name;
	if (!is_server)
		net->options.server_first = node + 1;
	count_servers(net, net->options.server_count + is_server);
	nodes_changed(net);
	return (int)node;
}

int fault_net_add_server(struct fault_net *net, const char *name)
{
	return add_last_local(net, name, true);
}

int fault_net_add_local(struct fault_net *net, const char *name)
{
	return net->options.server_count ? -1 : add_last_local(net, name, false);
}

void fault_net_remove(struct fault_net *net, int node)
{
	size_t i = (size_t)node, local = net->options.local_count;

	if (i >= net->options.node_count || (i < local && i - net->options.server_first >= net->options.server_count))
		return;
	if (i < local) {
		run_due(net, net->now_ns);      /* releases what has been reported */
		fault_force_forget(net, net->name[i]);
		for (int h = 0; h < FAULT_HOLDS; h++)
			memmove(net->hold[h] + i, net->hold[h] + i + 1, (local - i) * sizeof(struct fault_force *));
	}
	net->options.node_count--;
	memmove(net->name + i, net->name + i + 1, (net->options.node_count - i) * sizeof *net->name);
	if (i < local)
		count_servers(net, net->options.server_count - 1);
	nodes_changed(net);
}

/* --- What is so now --- */

uint64_t fault_net_version(const struct fault_net *net)
{
	return net->version;
}

bool fault_net_quiet(const struct fault_net *net)
{
	return !net->cut_words && !net->biting;
}

bool fault_net_calm(const struct fault_net *net)
{
	return net->calm;
}

void fault_net_list(const struct fault_net *net, uint64_t now_ns, const char *from, const char *to,
		    struct fault_out *out)
{
	size_t count = 0;

	assert(net->forces.count <= net->listed_room);
	for (const struct fault_force *f = net->forces.first; f; f = f->after) {
		if (f->due.at_ns <= now_ns ||
		    (from && (f->order.kind != FAULT_ORDER_LINK ||
			      !fault_pattern_matches(&f->pattern, from, strlen(from), true, to, strlen(to), true))))
			continue;
		net->listed[count] = f->order;
		net->listed[count++].for_ns = f->due.at_ns == FAULT_NEVER ? 0 : f->due.at_ns - now_ns;
	}
	*out = (struct fault_out){ net->listed, count };
}

size_t fault_net_count(const struct fault_net *net, unsigned kinds)
{
	size_t count = 0;

	for (unsigned kind = 0; kind < FAULT_ORDERS; kind++)
		if (kinds >> kind & 1)
			count += net->in_force[kind];
	return count;
}

void fault_net_in_force(const struct fault_net *net, uint64_t now_ns, struct fault_out *out)
{
	for (fault_net_list(net, now_ns, NULL, NULL, out); out->count && out->orders->permanent; out->count--)
		out->orders++;
}
