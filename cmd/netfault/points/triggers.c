/* triggers: see triggers.h. */
#include "cmd/netfault/points/triggers.h"
#include "lib/base/err.h"
#include "lib/core/fault/aimed.h"
#include "lib/format/plan/plan.h"

#include <errno.h>
#include <stdlib.h>

char *triggers_resolve_nodes(struct fault_net *net, uint64_t seed, const struct fault_order *o)
{
	const struct fault_stream draws = fault_stream(seed, "trigger", "", 0, "", 0);
	char *nodes = fault_names_drawn(net, o, (struct fault_stream){ fault_bits(draws, o->line) });

	if (!nodes)
		die_of_memory(strlen(o->nodes));
	return nodes;
}

void triggers_add(struct triggers *all, const struct fault_order *order, const struct net_place *place)
{
	size_t i = all->count;

	MUST_RESERVE(all->trigger, all->room, all->count + 1);
	for (all->count++; i > 0 && all->trigger[i - 1].order.at_ns > order->at_ns; i--)
		all->trigger[i] = all->trigger[i - 1];
	all->trigger[i] = (struct trigger){ .order = *order, .place = place, .matches = must_calloc(all->node_count, sizeof(uint64_t)) };
}

static void trigger_release(struct trigger *t)
{
	fault_order_release(&t->order);
	free(t->matches);
	free(t->point);
}

void triggers_release(struct triggers *all)
{
	for (size_t i = 0; i < all->count; i++)
		trigger_release(&all->trigger[i]);
	free(all->trigger);
}

/* --- Matching --- */

static bool matches_file(const char *pattern, const struct host_calls *h, const struct file_call *c)
{
	if (!*pattern || plan_file_matches(pattern, c->path) || plan_file_matches(pattern, c->new_path))
		return true;
	for (size_t i = 0; c->type == FAULT_CALL_SEND && !c->caller && i < h->unflushed.count; i++)
		if (plan_file_matches(pattern, h->unflushed.use[i].path))
			return true;
	return false;
}

static bool matches_host(const struct fault_order *o, const char *name)
{
	return *o->trigger.host ? !strcmp(o->trigger.host, name) : !o->nodes || plan_mentions(o, name);
}

bool triggers_is_match(const struct fault_order *o, const char *name, const struct host_calls *h, const struct file_call *c)
{
	return (o->trigger.call == c->type || o->trigger.call == FAULT_CALL_ANY) && matches_host(o, name) &&
	       matches_file(o->trigger.file, h, c) && (!fault_is_single_error(o) || call_can_fail(c));
}

/* Only death or an error interrupts a write. */
static bool interrupts(const struct fault_order *o, const char *name)
{
	return fault_is_single_error(o) || (o->kind == FAULT_ORDER_CRASH && plan_mentions(o, name));
}

void triggers_match(struct triggers *all, const struct host_calls *h, const struct file_call *c, struct call_verdict *verdict)
{
	const char *name = all->nodes[c->node];

	for (size_t i = 0; i < all->count && all->trigger[i].order.at_ns <= c->at_ns; i++) {
		struct trigger *t = &all->trigger[i];
		const struct fault_trigger *wanted = &t->order.trigger;

		if (t->state != TRIGGER_WAITING || !triggers_is_match(&t->order, name, h, c))
			continue;
		if (t->matches[c->node]++ < wanted->skipped)
			continue;
		t->state = TRIGGER_BOUND;
		t->node = c->node;
		t->call_id = c->id;
		t->kind = c->kind;
		free(t->point);
		t->point = must_strdup(c->caller ? calls_describe_stall(c, wanted->moment).s :
				       calls_describe(h, c, wanted->moment, fault_is_single_error(&t->order)).s);
		verdict->follows |= wanted->moment != FAULT_BEFORE;
		verdict->tears |= wanted->moment == FAULT_DURING && interrupts(&t->order, name);
	}
}

/* --- Firing --- */

void triggers_reach(struct triggers *all, size_t node, const struct call_report *report, struct call_verdict *verdict)
{
	for (size_t i = 0; i < all->count; i++) {
		struct trigger *t = &all->trigger[i];

		if (t->state != TRIGGER_BOUND || t->node != node || t->call_id != report->id || t->order.trigger.moment != report->moment)
			continue;
		t->state = TRIGGER_STOPPED;
		verdict->stops = true;
		verdict->tears = false;         /* after this fault, a later one is no longer certain */
		if (fault_is_single_error(&t->order))
			verdict->error = t->order.disk.error == FAULT_DISK_EIO ? EIO : ENOSPC;
	}
}

struct triggers triggers_remove_stopped(struct triggers *all, size_t node)
{
	struct triggers stopped = {};
	size_t kept = 0;

	for (size_t i = 0; i < all->count; i++) {
		if (all->trigger[i].state != TRIGGER_STOPPED || all->trigger[i].node != node) {
			all->trigger[kept++] = all->trigger[i];
			continue;
		}
		MUST_RESERVE(stopped.trigger, stopped.room, stopped.count + 1);
		stopped.trigger[stopped.count++] = all->trigger[i];
	}
	all->count = kept;
	return stopped;
}

void triggers_unbind(struct triggers *all, size_t node)
{
	for (size_t i = 0; i < all->count; i++)
		if (all->trigger[i].node == node)
			all->trigger[i].state = TRIGGER_WAITING;
}

bool triggers_any_stopped(const struct triggers *all)
{
	for (size_t i = 0; i < all->count; i++)
		if (all->trigger[i].state == TRIGGER_STOPPED)
			return true;
	return false;
}

bool triggers_await_send(const struct triggers *all)
{
	for (size_t i = 0; i < all->count; i++)
		if (all->trigger[i].order.trigger.call == FAULT_CALL_SEND)
			return true;
	return false;
}
