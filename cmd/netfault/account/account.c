/* account: see account.h.  Collects the faults and the packets, and reports the result. */
#include "cmd/netfault/account/inside.h"
#include "cmd/netfault/kit/failure.h"
#include "lib/core/kit/lower_bound.h"

#include <math.h>
#include <stdlib.h>

struct account *account_new(const struct net_options *o)
{
	struct account *a = must_calloc(1, sizeof(*a));

	*a = (struct account){ .options = o, .coverage = &failure_record()->coverage, .nodes = o->topology.nodes };
	a->node = must_calloc(a->nodes + 1, sizeof(*a->node));
	for (size_t i = 0; i < a->nodes; i++) {
		const struct net_node *n = &o->topology.node[i];

		a->node[i].name = n->name;
		/* A workload sends no requests to a node that has its own command. */
		a->node[i].must_serve = net_is_member(o, n->name) && !(o->cluster.workload && n->command);
	}
	return a;
}

void account_free(struct account *a)
{
	if (!a)
		return;
	for (uint32_t i = 0; i < a->contacts.count; i++)
		free(a->contact[i].ns);
	free(a->contact);
	free(a->change);
	free(a->target);
	free(a->node);
	elements_release(&a->elements);
	recovery_release(&a->recovery);
	memory_release(&a->memory);
	buf_release(&a->gaps);
	free(a);
}

/* --- Faults --- */

bool account_is_fault(const struct fault_order *o)
{
	if (o->ends || o->kind == FAULT_ORDER_HEAL || o->kind == FAULT_ORDER_CALM || o->kind == FAULT_ORDER_RESUME)
		return false;
	if (o->kind == FAULT_ORDER_DISK)
		return o->disk.error || o->disk.delay_ns;
	if (o->kind == FAULT_ORDER_SKEW)
		return o->offset_ns || o->drift < 1 || o->drift > 1;
	return o->kind != FAULT_ORDER_RESTART;
}

void account_add_change(struct account *a, uint64_t at_ns, uint64_t started, bool in_force, uint64_t history_bytes)
{
	a->coverage->counts.faults += started;
	if (!a->coverage->counts.faults)
		return;
	MUST_RESERVE(a->change, a->change_room, a->changes + 1);
	a->change[a->changes++] = (struct change){ .at_ns = at_ns, .history_bytes = history_bytes, .in_force = in_force };
	if (started)
		a->changes_to_last_start = a->changes;
}

void account_add_bands(struct account *a, const struct bands *bands)
{
	uint64_t until_ns = 0;          /* the end of the last fault so far */

	for (const struct band *b = bands->band; b < bands->band + bands->count; b++) {
		const uint64_t from_ns = (uint64_t)(b->from_s * 1e9);

		if (a->changes && until_ns <= from_ns)
			account_add_change(a, until_ns, 0, false, UINT64_MAX);
		account_add_change(a, from_ns, !b->unasked, true, UINT64_MAX);
		until_ns = later(until_ns, isinf(b->to_s) ? FAULT_NEVER : (uint64_t)(b->to_s * 1e9));
	}
	if (until_ns != FAULT_NEVER)
		account_add_change(a, until_ns, 0, false, UINT64_MAX);
}

size_t account_changes_until(const struct account *a, uint64_t ns)
{
	return LOWER_BOUND(a->change, 0, a->changes, at_ns, ns + 1);
}

/* --- Packets --- */

static uint64_t contact_key(const struct account *a, uint64_t adapter, size_t node, bool is_reply)
{
	return (adapter * a->nodes + node) * 2 + is_reply;
}

void account_add_contact(struct account *a, uint64_t adapter, size_t node, bool is_reply, uint64_t at_ns)
{
	const uint32_t known = a->contacts.count, number = must_number(&a->contacts, &a->memory, contact_key(a, adapter, node, is_reply));
	struct times *t;

	MUST_RESERVE(a->contact, a->contact_room, a->contacts.count);
	t = &a->contact[number];
	if (number == known)
		*t = (struct times){ .count = 0 };
	MUST_RESERVE(t->ns, t->room, t->count + 1);
	t->ns[t->count++] = at_ns;
}

bool account_had_contact(const struct account *a, uint64_t adapter, size_t node, bool is_reply, uint64_t from_ns, uint64_t until_ns)
{
	const uint32_t number = numbering_find(&a->contacts, contact_key(a, adapter, node, is_reply));

	if (number != INDEX_NONE) {
		const struct times *t = &a->contact[number];
		const size_t first = lower_bound_u64(t->ns, sizeof(*t->ns), 0, 0, t->count, from_ns);

		if (first < t->count && t->ns[first] <= until_ns)
			return true;
	}
	return adapter && account_had_contact(a, 0, node, is_reply, from_ns, until_ns);
}

/* --- The result --- */

void account_add_gap(struct account *a, const char *text)
{
	buf_add(&a->gaps, text, strlen(text) + 1);
}

bool account_settle(struct account *a, bool with_chance_gaps, struct buf *warnings)
{
	char *chance_gaps, *rest;

	account_find_gaps(a);
	a->coverage->counts.with_gap |= a->gaps.len > 0;
	rest = chance_gaps = must_strdup(with_chance_gaps ? a->coverage->chance_gaps : "");
	while (*rest)
		account_add_gap(a, strsep(&rest, "\n"));
	free(chance_gaps);
	for (const char *gap = nullptr; (gap = buf_next_string(&a->gaps, gap));)
		if (!strstr(failure_record()->rows, gap) && (gap != a->gaps.at || !a->options->trial.strict))
			buf_printf(warnings, "%s\n", gap);
	if (!a->gaps.len || !a->options->trial.strict)
		return true;
	failure_warn(FAILURE_GAP, "", "--strict: %s", a->gaps.at);
	failure_narrow(a->gaps.at);
	failure_record()->gap_line = a->gap_line;
	return false;
}

uint64_t account_gap_line(const struct account *a)
{
	return a->gap_line;
}

void account_put(const struct account *a, struct buf *b)
{
	coverage_put(b, &a->coverage->counts, a->gaps.len || *a->coverage->chance_gaps);
}

void account_put_json(const struct account *a, struct buf *b)
{
	const struct coverage_counts *c = &a->coverage->counts;

	buf_printf(b, "{\"faults\":%ju,\"nodes\":{", (uintmax_t)c->faults);
	for (const struct account_node *n = a->node; n < a->node + a->nodes; n++) {
		buf_puts(b, n == a->node ? "" : ",");
		wire_put_string(b, n->name, strlen(n->name));
		buf_printf(b, ":{\"reads\":%ju,\"writes\":%ju}", (uintmax_t)n->reads.successes, (uintmax_t)n->writes.successes);
	}
	buf_printf(b, "},\"writes_recovered\":%s,\"nodes_recovered\":%s,\"unknown\":%ju,\"complete\":%s}",
		   c->writes_recovered ? "true" : "false", c->nodes_recovered ? "true" : "false", (uintmax_t)c->unknown,
		   a->gaps.len || *a->coverage->chance_gaps ? "false" : "true");
}
