/* elements: see elements.h */
#include "cmd/netfault/account/elements.h"
#include "cmd/netfault/kit/settings.h"

#include <stdlib.h>

static enum element_kind kind_of(const struct wire_value *f)
{
	if (wire_is(f, "enqueue") || wire_is(f, "push"))
		return ELEMENT_ENQUEUE;
	if (wire_is(f, "dequeue") || wire_is(f, "pop"))
		return ELEMENT_DEQUEUE;
	if (wire_is(f, "poll") || wire_is(f, "final-poll"))
		return ELEMENT_POLL;
	return wire_is(f, "publish") ? ELEMENT_PUBLISH : ELEMENT_NONE;
}

struct element_request elements_invoke(struct elements *all, const struct wire_value *f, const struct wire_value *key,
				       const struct wire_value *value)
{
	const uint32_t known = all->keys.count;
	struct element_request r = { .kind = kind_of(f) };

	if (!r.kind)
		return r;
	r.step = ++all->steps;
	r.key = must_number(&all->keys, &all->memory, hash_of_value(key));
	MUST_RESERVE(all->key, all->key_room, all->keys.count);
	if (r.key == known)
		all->key[r.key] = (struct element_key){ .oldest = 0 };
	if (r.kind != ELEMENT_POLL || !wire_u64(value, &r.value))
		r.value = hash_of_value(value) + r.key;
	return r;
}

static void acknowledge(struct elements *all, struct element_request r)
{
	MUST_RESERVE(all->acknowledged, all->room, all->count + 1);
	all->acknowledged[all->count++] = r;
}

void elements_succeed(struct elements *all, const struct element_request *request, const struct wire_value *result,
		      const struct wire_value *oldest)
{
	struct element_request r = *request;
	uint64_t position;

	if (r.kind == ELEMENT_ENQUEUE) {
		r.step = ++all->steps;
		acknowledge(all, r);
	} else if (r.kind == ELEMENT_DEQUEUE && (!result->kind || wire_null(result))) {
		all->key[r.key].empty_step = later(all->key[r.key].empty_step, r.step);
	} else if (r.kind == ELEMENT_DEQUEUE) {
		must_number(&all->dequeued, &all->memory, hash_of_value(result) + r.key);
	} else if (r.kind == ELEMENT_PUBLISH && wire_u64(result, &r.value)) {
		acknowledge(all, r);
	} else if (r.kind == ELEMENT_POLL && wire_is(result, "compacted")) {
		all->key[r.key].oldest = later(all->key[r.key].oldest, wire_u64(oldest, &position) ? position : r.value + 1);
	}
}

void elements_excuse(struct elements *all)
{
	all->excused_step = all->steps;
}

struct element_losses elements_losses(const struct elements *all)
{
	struct element_losses found = { .unreturned = 0 };

	for (const struct element_request *r = all->acknowledged; r < all->acknowledged + all->count; r++) {
		const struct element_key *key = &all->key[r->key];

		if (r->kind == ELEMENT_ENQUEUE) {
			found.unreturned += r->step < key->empty_step && numbering_find(&all->dequeued, r->value) == INDEX_NONE;
		} else if (r->value < key->oldest) {
			found.compacted++;
			found.unexcused += r->step > all->excused_step;
		}
	}
	return found;
}

void elements_release(struct elements *all)
{
	memory_release(&all->memory);
	free(all->key);
	free(all->acknowledged);
}
