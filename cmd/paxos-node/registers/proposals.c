/* See proposals.h. */
#include "cmd/paxos-node/registers/proposals.h"
#include "lib/base/err.h"
#include "lib/core/kit/lower_bound.h"
#include "lib/core/paxos/paxos.h"

#include <assert.h>
#include <stdlib.h>

/* --- One proposal --- */

static char *copy_text(struct wire_text text)
{
	char *copy = must_malloc(text.len + 1);

	memcpy(copy, text.p, text.len);
	copy[text.len] = '\0';
	return copy;
}

const char *proposal_parse(struct proposal *p, struct wire_text type, struct wire_text body)
{
	enum { INSTANCE, VALUE, FROM, TO, FIELDS };
	char instance[PAXOS_INSTANCE_BYTES_MAX + 1];
	struct wire_value field[FIELDS];

	wire_body(WIRE_NAMES("instance", "value", "from", "to"), body, field);
	if (!wire_string(&field[INSTANCE], instance, PAXOS_INSTANCE_BYTES_MAX) || !*instance)
		return "'instance' must be a string of 1 to 256 bytes";
	if (!wire_text_is(type, "change")) {
		if (field[VALUE].kind == WIRE_ABSENT)
			return "'value' is missing";
		p->kind = PROPOSAL_SYNOD;
		p->requested = copy_text(field[VALUE].json);
	} else if (field[FROM].kind == WIRE_ABSENT && field[TO].kind == WIRE_ABSENT) {
		p->kind = PROPOSAL_READ;
	} else {
		if (field[FROM].kind == WIRE_ABSENT || field[TO].kind == WIRE_ABSENT)
			return "'from' and 'to' must be given together";
		p->kind = PROPOSAL_CHANGE;
		p->expected = copy_text(field[FROM].json);
		p->requested = copy_text(field[TO].json);
	}
	p->instance = must_strdup(instance);
	p->request_bytes = body.len;
	return nullptr;
}

static void proposal_release(struct proposal *p)
{
	free(p->instance);
	free(p->expected);
	free(p->requested);
	free(p->adopted);
}

void proposal_adopt(struct proposal *p, struct wire_text value)
{
	free(p->adopted);
	p->adopted = copy_text(value);
}

struct wire_text proposal_value(const struct proposal *p)
{
	const char *value = p->proposes_requested ? p->requested : p->adopted;

	assert(value);
	return wire_text_of(value);
}

/* --- The list --- */

void proposals_release(struct proposals *list)
{
	for (size_t i = 0; i < list->count; i++)
		proposal_release(&list->at[i]);
	free(list->at);
}

void proposals_add(struct proposals *list, const struct proposal *p)
{
	assert(!list->count || list->at[list->count - 1].number < p->number);
	MUST_RESERVE(list->at, list->room, list->count + 1);
	list->at[list->count++] = *p;
	list->request_bytes += p->request_bytes;
}

struct proposal *proposals_find(const struct proposals *list, uint64_t number)
{
	size_t index = LOWER_BOUND(list->at, 0, list->count, number, number);

	if (index == list->count || list->at[index].number != number)
		return nullptr;
	return &list->at[index];
}

struct proposal *proposals_get(const struct proposals *list, uint64_t number)
{
	struct proposal *p = proposals_find(list, number);

	assert(p);
	return p;
}

void proposals_remove(struct proposals *list, struct proposal *p)
{
	size_t index = (size_t)(p - list->at);

	assert(index < list->count);
	assert(list->request_bytes >= p->request_bytes);
	list->request_bytes -= p->request_bytes;
	proposal_release(p);
	list->count--;
	memmove(p, p + 1, (list->count - index) * sizeof(*p));
}
