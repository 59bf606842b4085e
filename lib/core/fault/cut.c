/*
 * cut: who cannot hear whom: a matrix of bits, row FROM, of all partitions and isolations in force together.
 *
 * Each link has a count of the faults that cut it, so a start or an end does not depend on the other faults.  The counts are
 * bit-sliced: one addition serves 64 links.
 */
#include "lib/core/fault/inside.h"

#include <assert.h>
#include <string.h>

static uint64_t *clear_row(const struct fault_net *net, uint64_t *row)
{
	memset(row, 0, net->words * sizeof *row);
	return row;
}

static size_t cut_forces(const struct fault_net *net)
{
	return net->in_force[FAULT_ORDER_PARTITION] + net->in_force[FAULT_ORDER_ISOLATE];
}

bool fault_cut_reserve(struct fault_net *net)
{
	for (; 2 * (cut_forces(net) + 1) >> net->cut_digits; net->cut_digits++) {
		assert(net->cut_digits < FAULT_CUT_DIGITS);
		if (!MEMORY_NEW(&net->memory, net->cut_count[net->cut_digits], net->ends * net->words))
			return false;
	}
	return true;
}

/* Adds 1 to the counts of these links of one word of the matrix, or subtracts 1. */
static void count_links(struct fault_net *net, bool starts, size_t word, uint64_t links)
{
	uint64_t carry = links, positive = 0;

	for (size_t i = 0; i < net->cut_digits; i++) {
		uint64_t *digit = &net->cut_count[i][word];

		*digit ^= carry;
		carry &= starts ? ~*digit : *digit;
		positive |= *digit;
	}
	assert(!carry);
	net->cut_words -= net->cut[word] != 0;
	net->cut_words += positive != 0;
	net->cut[word] = positive;
}

/* What `from` sends is kept from all in `whom` but those in `but` (NULL: from all). */
static void cut(struct fault_net *net, bool starts, size_t from, const uint64_t *whom, const uint64_t *but)
{
	for (size_t i = 0; i < net->words; i++) {
		uint64_t bits = but ? whom[i] & ~but[i] : whom[i];

		if (bits)
			count_links(net, starts, from * net->words + i, bits);
	}
}

/* All nodes that are not in `named` follow as one more group, and are added to `named`. */
static size_t add_rest(struct fault_net *net, uint64_t *named, size_t count)
{
	uint16_t group = (uint16_t)(net->group[count - 1] + 1);

	for (size_t i = 0; i < net->options.node_count; i++) {
		if (fault_bit(named, i))
			continue;
		fault_set_bit(named, i);
		net->member[count] = (uint16_t)i;
		net->group[count++] = group;
	}
	return count;
}

/* A single group is cut off from all the rest. */
static void cut_groups(struct fault_net *net, bool starts, bool one_way, bool single, size_t count)
{
	uint64_t *named = clear_row(net, net->named), *own = net->among;

	if (!count || (one_way && net->group[0]))       /* the nodes that it is about have gone */
		return;
	for (size_t i = 0; i < count; i++)
		fault_set_bit(named, net->member[i]);
	if (single)
		count = add_rest(net, named, count);
	for (size_t first = 0, end; first < count; first = end) {
		clear_row(net, own);
		for (end = first; end < count && net->group[end] == net->group[first]; end++)
			fault_set_bit(own, net->member[end]);
		for (size_t i = first; i < end; i++)
			cut(net, starts, net->member[i], named, own);
		if (one_way)
			break;
	}
}

/* The first and the third group, which only the second sees both of. */
static void cut_bridge(struct fault_net *net, bool starts, bool one_way, size_t count)
{
	size_t kept = 0;

	for (size_t i = 0; i < count; i++) {
		net->member[kept] = net->member[i];
		net->group[kept] = net->group[i];
		kept += net->group[i] != 1;
	}
	cut_groups(net, starts, one_way, false, kept);
}

/*
 * Each is heard by so many before and after it in the ring that all hear a majority.  One way, it is heard by just
 * those before it that make one.
 */
static void cut_ring(struct fault_net *net, bool starts, bool one_way, size_t count)
{
	size_t half = count / 2, before = one_way ? half : (half + 1) / 2, after = one_way ? 0 : before;
	uint64_t *named = clear_row(net, net->named), *hear = net->among;

	if (before + after + 1 >= count)
		return;
	for (size_t i = 0; i < count; i++)
		fault_set_bit(named, net->member[i]);
	for (size_t i = 0; i < count; i++) {
		clear_row(net, hear);
		for (size_t k = 0; k <= before + after; k++)
			fault_set_bit(hear, net->member[(i + count - before + k) % count]);
		cut(net, starts, net->member[i], named, hear);
	}
}

static void cut_isolated(struct fault_net *net, bool starts, bool one_way, size_t count)
{
	uint64_t *all = clear_row(net, net->named), *own = net->among;

	for (size_t i = 0; i < net->options.node_count; i++)
		fault_set_bit(all, i);
	for (size_t i = 0; i < count; i++)
		fault_set_bit(all, net->member[i]);
	for (size_t i = 0; i < count; i++) {
		clear_row(net, own);
		fault_set_bit(own, net->member[i]);
		cut(net, starts, net->member[i], all, own);
		for (size_t from = 0; from < net->options.node_count && !one_way; from++)
			if (from != net->member[i])
				cut(net, starts, from, own, NULL);
	}
}

void fault_cut_count(struct fault_net *net, const struct fault_order *o, bool starts)
{
	size_t count = fault_names_read(net, o->nodes);

	if (o->kind == FAULT_ORDER_ISOLATE)
		cut_isolated(net, starts, o->one_way, count);
	else if (o->shape == FAULT_RING)
		cut_ring(net, starts, o->one_way, count);
	else if (o->shape == FAULT_BRIDGE)
		cut_bridge(net, starts, o->one_way, count);
	else
		cut_groups(net, starts, o->one_way, !strchr(o->nodes, '|'), count);
}

void fault_cut_rebuild(struct fault_net *net)
{
	for (size_t word = 0; net->cut_words; word++) {
		for (size_t i = 0; i < net->cut_digits && net->cut[word]; i++)
			net->cut_count[i][word] = 0;
		net->cut_words -= net->cut[word] != 0;
		net->cut[word] = 0;
	}
	net->stale_cut = false;
	for (const struct fault_force *f = cut_forces(net) ? net->forces.first : NULL; f; f = f->after)
		if (f->order.kind == FAULT_ORDER_PARTITION || f->order.kind == FAULT_ORDER_ISOLATE)
			fault_cut_count(net, &f->order, true);
}

bool fault_net_cut(const struct fault_net *net, int from, int to)
{
	if (from < 0 || to < 0)
		return false;
	return fault_bit(net->cut + (size_t)from * net->words, (size_t)to);
}
