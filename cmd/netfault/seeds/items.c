/* items: see inside.h. Reads the removable parts of a run from its trace and its options, and adds them to a recipe. */
#include "lib/core/fault/kinds.h"
#include "lib/format/plan/plan.h"
#include "lib/format/trace/trace.h"
#include "cmd/netfault/seeds/inside.h"

#include <stdlib.h>

static struct item *add(struct items *all, enum item_kind kind)
{
	MUST_RESERVE(all->item, all->room, all->count + 1);
	all->item[all->count] = (struct item){ .kind = kind };
	return &all->item[all->count++];
}

void items_add_fault(struct items *all, const struct fault_order *o)
{
	if (!fault_order_copy(&add(all, ITEM_FAULT)->fault, o))
		die_of_memory(sizeof(*o));
}

void items_release(struct items *all)
{
	for (size_t i = 0; i < all->count; i++)
		fault_order_release(&all->item[i].fault);
	free(all->item);
}

size_t items_left(const struct items *all, enum item_kind kind)
{
	size_t count = 0;

	for (size_t i = 0; i < all->count; i++)
		count += all->item[i].kind == kind && !all->item[i].off;
	return count;
}

static bool can_end(const struct fault_order *end, const struct fault_order *fault)
{
	switch (end->kind) {
	case FAULT_ORDER_LINK:
		return fault->kind == FAULT_ORDER_LINK && !end->for_ns && (end->settings.set & fault->settings.set);
	case FAULT_ORDER_SKEW:
		return fault->kind == FAULT_ORDER_SKEW && !end->for_ns;
	case FAULT_ORDER_HEAL:
		return fault_is_of_network(fault->kind);
	case FAULT_ORDER_RESTART:
		return fault->kind == FAULT_ORDER_CRASH || fault->kind == FAULT_ORDER_PAUSE;
	case FAULT_ORDER_RESUME:
		return fault->kind == FAULT_ORDER_PAUSE;
	case FAULT_ORDER_DISK:
		return fault->kind == FAULT_ORDER_DISK && !end->disk.error && !end->disk.delay_ns;
	default:
		return false;
	}
}

static bool heals_option(const struct fault_order *o)
{
	return o->kind == FAULT_ORDER_HEAL && o->id >= FAULT_OPTIONS_ID;
}

/* An option such as --loss or --link is in force from the start, until a line heals or overrides it. */
static bool ends_option(const struct items *all, const struct fault_order *o)
{
	const bool overrides = o->kind == FAULT_ORDER_LINK && !o->for_ns;

	return (heals_option(o) || overrides) && (all->has_link_options || items_left(all, ITEM_OPTION));
}

bool items_ends_fault(const struct items *all, size_t i)
{
	if (all->item[i].kind == ITEM_FAULT && ends_option(all, &all->item[i].fault))
		return true;
	for (size_t k = 0; all->item[i].kind == ITEM_FAULT && k < i; k++) {
		const struct item *earlier = &all->item[k];

		if (!earlier->off && !earlier->fault.for_ns && can_end(&all->item[i].fault, &earlier->fault))
			return true;
	}
	return false;
}

/* --- From the trace --- */

/* A heal with an id becomes the duration of the fault that it ends, so the two are removed together. */
static bool end_fault(struct items *all, uint64_t id, uint64_t at_ns)
{
	for (size_t i = all->count; i--;) {
		struct fault_order *f = &all->item[i].fault;

		if (f->id != id)
			continue;
		f->for_ns = at_ns - all->item[i].started_ns;
		all->item[i].off = !f->for_ns;
		return true;
	}
	return false;
}

/* True if the order is a heal that needs no line in the shrunk plan. */
static bool is_absorbed(struct items *all, const struct fault_order *o, uint64_t at_ns)
{
	return o->kind == FAULT_ORDER_HEAL && o->id && (end_fault(all, o->id, at_ns) || !heals_option(o));
}

static void add_fault(struct items *all, const struct trace_event *e, struct extent *extent)
{
	struct fault_order order;
	struct plan_error error;

	if (trace_parse_order(&order, e, 0, &error))
		return;
	/* The fault's trigger is the last item. */
	if (e->triggered) {
		all->item[all->count - 1].fault.id = order.id;
		fault_order_release(&order);
		return;
	}
	/* The events of a damage order replace it, because they have the chosen bytes. */
	if (order.kind == FAULT_ORDER_DAMAGE && e->kind == TRACE_FAULT)
		fault_order_release(&order);
	else if (order.kind == FAULT_ORDER_CALM)
		extent->calm_ns = e->at;
	else if (!is_absorbed(all, &order, e->at))
		*add(all, ITEM_FAULT) = (struct item){ ITEM_FAULT, .fault = order, .started_ns = e->at };
}

/* Lists the node names, with a NUL before and after each. */
static void list_nodes(const struct trace_event *header, struct buf *nodes)
{
	char name[WIRE_NAME_BYTES_MAX + 1];

	buf_putc(nodes, '\0');
	for (size_t i = 0; trace_header_string(header, "nodes", i, name, sizeof(name)); i++)
		buf_add(nodes, name, strlen(name) + 1);
}

static bool is_request(const struct trace_event *e, const struct buf *nodes)
{
	char name[WIRE_NAME_BYTES_MAX + 2] = "";

	if (!e->message.p || !memmem(e->message.p, e->message.len, "\"msg_id\"", 8) || e->src.len > WIRE_NAME_BYTES_MAX)
		return false;
	memcpy(name + 1, e->src.p, e->src.len);
	return strcmp(name + 1, "net") != 0 && nodes->len && !memmem(nodes->at, nodes->len, name, e->src.len + 2);
}

struct extent items_read_trace(struct items *all, const char *path)
{
	struct trace_reader *r = trace_reader_open(path);
	struct extent extent = { .requests = 0 };
	struct buf nodes = {};
	uint64_t ready_ns = 0;
	struct trace_event e;

	while (r && trace_next(r, &e) > 0) {
		/* The times of a plan, --calm and --until count from readiness. */
		if (e.kind == TRACE_READY)
			ready_ns = e.at;
		e.at -= ready_ns;
		if (e.kind == TRACE_HEADER)
			list_nodes(&e, &nodes);
		if ((e.kind == TRACE_FAULT && !e.ends) || e.kind == TRACE_TRIGGER || e.kind == TRACE_DAMAGE)
			add_fault(all, &e, &extent);
		extent.requests += e.kind == TRACE_SEND && is_request(&e, &nodes);
		extent.end_ns = e.at;
	}
	trace_reader_free(r);
	buf_release(&nodes);
	return extent;
}

/* --- From the options --- */

void items_add_late_ends(struct items *all, const struct net_setup *net, struct extent *extent)
{
	for (size_t i = 0; i < net->orders; i++) {
		const struct fault_order *o = &net->order[i];

		if (o->at_ns <= extent->end_ns)
			continue;
		if (o->kind == FAULT_ORDER_CALM && !extent->calm_ns) {
			extent->calm_ns = o->at_ns;
		} else if (!is_absorbed(all, o, o->at_ns)) {
			items_add_fault(all, o);
			if (!heals_option(o) && !items_ends_fault(all, all->count - 1))
				fault_order_release(&all->item[--all->count].fault);
		}
	}
}

void items_move_options(struct items *all, struct recipe *copy, const struct recipe *original)
{
	static const char *const faults[] = { "loss", "duplicate", "reorder", "corrupt", "truncate", "rate", nullptr };

	all->has_link_options = recipe_find(original, "link");
	for (const char *const *name = faults; *name; name++) {
		const struct item item = { ITEM_OPTION, .option = *name, .argument = recipe_find(original, *name) };

		if (item.argument)
			*add(all, ITEM_OPTION) = item;
		recipe_remove(copy, *name);
	}
}

void items_add_requests(struct items *all, uint64_t count)
{
	for (uint64_t i = 1; i <= count; i++)
		add(all, ITEM_REQUEST)->number = i;
}

/* --- Into a recipe --- */

static bool is_sent(const struct items *all, size_t i)
{
	return i < all->count && all->item[i].kind == ITEM_REQUEST && !all->item[i].off;
}

static void put_request(const struct items *all, size_t i, struct buf *only)
{
	uintmax_t number = all->item[i].number;

	if (!i || !is_sent(all, i - 1))
		buf_printf(only, "%s%ju", only->len ? "+" : "", number);
	else if (!is_sent(all, i + 1))
		buf_printf(only, "-%ju", number);
}

struct recipe items_put(const struct items *all, const struct recipe *base)
{
	struct recipe r = recipe_copy(base);
	struct buf only = {};

	for (size_t i = 0; i < all->count; i++) {
		struct item item = all->item[i];

		if (item.off)
			continue;
		if (item.kind == ITEM_OPTION) {
			recipe_add(&r, item.option, item.argument);
		} else if (item.kind == ITEM_REQUEST) {
			put_request(all, i, &only);
		} else {
			if (!heals_option(&item.fault))
				item.fault.id = 0;
			plan_print(&r.plan, &item.fault, true);
			buf_putc(&r.plan, '\n');
		}
	}
	buf_putc(&only, '\0');
	if (*only.at)
		recipe_set(&r, "only", only.at);
	buf_release(&only);
	return r;
}
