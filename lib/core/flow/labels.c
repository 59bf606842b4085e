/* labels: see labels.h. */
#include "lib/core/flow/labels.h"
#include "lib/core/kit/splitmix.h"

#include <assert.h>
#include <stdlib.h>

enum { CHAINS_MIN = 8 };

static struct flow_chain *chain_of(const struct flow_labels *all, uint64_t subject)
{
	return &all->chain[splitmix_mix(subject) & (all->chains - 1)];
}

static const struct flow_labelled *first_of(const struct flow_labels *all, uint64_t subject)
{
	return all->count ? chain_of(all, subject)->first : nullptr;
}

static void append(struct flow_labels *all, struct flow_labelled *item)
{
	struct flow_chain *chain = chain_of(all, item->label.subject);

	item->previous = chain->last;
	item->next = nullptr;
	*(chain->last ? &chain->last->next : &chain->first) = item;
	chain->last = item;
}

static void grow(struct flow_labels *all)
{
	struct flow_labels old = *all;

	all->chains = old.chains ? 2 * old.chains : CHAINS_MIN;
	all->chain = calloc(all->chains, sizeof(*all->chain));
	assert(all->chain);
	for (size_t i = 0; i < old.chains; i++) {
		for (struct flow_labelled *item = old.chain[i].first, *next; item; item = next) {
			next = item->next;
			append(all, item);
		}
	}
	free(old.chain);
}

void flow_labels_add(struct flow_labels *all, struct flow_labelled *item)
{
	if (!item->label.subject)
		return;
	if (all->count++ == all->chains)
		grow(all);
	append(all, item);
}

void flow_labels_remove(struct flow_labels *all, struct flow_labelled *item)
{
	struct flow_chain *chain;

	if (!item->label.subject)
		return;
	chain = chain_of(all, item->label.subject);
	*(item->previous ? &item->previous->next : &chain->first) = item->next;
	*(item->next ? &item->next->previous : &chain->last) = item->previous;
	item->label.subject = 0;
	if (--all->count)
		return;
	free(all->chain);
	*all = (struct flow_labels){};
}

struct flow_labelled *flow_labels_last(const struct flow_labels *all, uint64_t subject)
{
	struct flow_labelled *item = all->count ? chain_of(all, subject)->last : nullptr;

	while (item && item->label.subject != subject)
		item = item->previous;
	return item;
}

struct flow_transit flow_labels_find(const struct flow_labels *all, uint64_t subject, uint64_t position)
{
	struct flow_transit transit = { .end = position };
	uint64_t greatest_end = 0;

	for (const struct flow_labelled *item = first_of(all, subject); item; item = item->next) {
		const struct flow_label *label = &item->label;

		if (label->subject != subject)
			continue;
		if (label->first <= transit.end && label->end > transit.end)
			transit.end = label->end;
		if (label->end > greatest_end)
			greatest_end = label->end;
	}
	transit.later = greatest_end > transit.end;
	return transit;
}

bool flow_labels_ends_at(const struct flow_labels *all, uint64_t subject, uint64_t end, uint64_t since_ns)
{
	for (const struct flow_labelled *item = first_of(all, subject); item; item = item->next)
		if (item->label.subject == subject && item->label.end == end && item->queued_ns >= since_ns)
			return true;
	return false;
}
