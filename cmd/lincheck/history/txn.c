/*
 * Transactions of a history: micro-operations (micro.c), and the same again with what was read.
 *
 * A key holds a list if anything is appended to it, wherever that stands; so what was read before is kept as the one value that
 * it is for a register, and taken apart at the end.
 */
#include "cmd/lincheck/history/inside.h"

#include <assert.h>

/* --- Lists --- */

/* The numbers of an array's elements, into h->list. */
static int number_list(struct history *h, struct wire_text json, uint32_t *count)
{
	struct wire_value element;
	struct wire_walk walk;
	int rc = 0;

	*count = 0;
	wire_walk_init(&walk, json);
	while (!rc && walk.p && wire_walk_next(&walk, &element)) {
		if (!MEMORY_RESERVE(&h->memory, h->list, h->list_room, *count + 1))
			return -2;
		rc = history_any_number(h, element.json, &h->list[(*count)++]);
	}
	return rc;
}

static bool begins_with(const uint32_t *list, uint32_t count, const uint32_t *beginning, uint32_t beginning_count)
{
	return count >= beginning_count && (!beginning_count || !memcmp(list, beginning, beginning_count * sizeof(*list)));
}

/* h->list is longer than the longest and begins with it: now it is the longest. */
static int lengthen(struct history *h, struct key_list *longest, uint32_t count)
{
	uint32_t *value = longest->value;

	if (count > longest->room) {
		longest->room = 2 * count;
		value = arena_take(&h->arena, &h->memory, longest->room * sizeof(*value), 8);
		if (!value)
			return -2;
		memcpy(value, h->list, longest->count * sizeof(*value));
		longest->value = value;
	}
	memcpy(value + longest->count, h->list + longest->count, (count - longest->count) * sizeof(*value));
	longest->count = count;
	return 0;
}

int history_read_list(struct history *h, struct wire_text json, struct serial_micro *to)
{
	struct key_state *k = &h->key[to->key];
	uint32_t *list;
	int rc = number_list(h, json, &to->count);

	to->kind = SERIAL_READ_LIST;
	if (!rc && !k->list) {
		k->list = arena_take(&h->arena, &h->memory, sizeof(*k->list), 8);
		if (k->list)
			*k->list = (struct key_list){ .value = NULL };
	}
	if (rc || !k->list)
		return -2;
	if (begins_with(h->list, to->count, k->list->value, k->list->count))
		rc = to->count > k->list->count ? lengthen(h, k->list, to->count) : 0;
	else if (!begins_with(k->list->value, k->list->count, h->list, to->count)) {
		list = arena_take(&h->arena, &h->memory, to->count * sizeof(*list), 8);
		if (!list)
			return -2;
		to->list = memcpy(list, h->list, to->count * sizeof(*list));
		return 0;
	}
	to->list = k->list->value;
	return rc;
}

/* A read that was done before it was known that the key holds a list; and one of a list that has been lengthened since. */
static int settle(struct history *h, struct serial_micro *m)
{
	const struct key_state *k = &h->key[m->key];

	if (m->kind == SERIAL_READ_LIST && !m->unknown && begins_with(k->list->value, k->list->count, m->list, m->count))
		m->list = k->list->value;
	if (m->kind != SERIAL_READ)
		return 0;
	/* Among lists a key that nothing is written to is an empty one. */
	if (h->appends && !k->appended && !k->written && !m->unknown && !strcmp(history_value(h, m->value), "[]"))
		m->value = SERIAL_MISSING;
	if (!k->appended)
		return 0;
	m->kind = SERIAL_READ_LIST;
	if (m->unknown)
		return 0;
	return history_read_list(h, history_text(h, m->value), m);
}

/*
 * A read that ended after an add of unknown outcome started may have seen its unknown sum, so the read proves nothing.
 * An earlier read of that key proves something only where real time counts.
 */
int txn_settle(struct history *h, struct serial_txn *t)
{
	struct serial_micro *micro = (struct serial_micro *)(uintptr_t)t->micro;
	int rc = 0;

	for (uint32_t i = 0; i < t->count && !rc; i++) {
		uint32_t since = h->key[micro[i].key].blind_since;

		micro[i].timed = since && !serial_is_write(&micro[i]);
		if (micro[i].timed && (h->untimed || t->returned > since))
			micro[i] = (struct serial_micro){ .kind = SERIAL_READ, .key = micro[i].key, .unknown = true };
		/* The checker takes no list from what may not have happened. */
		micro[i].unknown |= micro[i].kind == SERIAL_READ && h->key[micro[i].key].appended && !t->certain;
		rc = settle(h, &micro[i]);
	}
	return rc;
}

/* --- Beginning --- */

/* Of the transaction that is read, into h->micro. */
static int add_micros(struct history *h, const struct serial_micro *micro, uint32_t count, uint32_t *all)
{
	if (!MEMORY_RESERVE(&h->memory, h->micro, h->micro_room, *all + count))
		return -2;
	for (uint32_t i = 0; i < count; i++)
		h->micro[(*all)++] = micro[i];
	return 0;
}

/* They move to where they stay. */
static int keep_micros(struct history *h, struct serial_txn *t, uint32_t count)
{
	struct serial_micro *micro = arena_take(&h->arena, &h->memory, count * sizeof(*micro), 8);

	if (!micro)
		return -2;
	if (count)
		memcpy(micro, h->micro, count * sizeof(*micro));
	t->micro = micro;
	t->count = count;
	return 0;
}

int txn_begin(struct history *h, struct record *r, const struct wire_value *value)
{
	struct serial_txn t = { .called = r->called, .returned = SERIAL_NEVER };
	struct wire_value element;
	struct wire_walk walk;
	uint32_t all = 0;
	int rc = 0;

	if (!wire_walk_init(&walk, value->json))
		return history_refuse(h, "the value of a txn is not a list of micro-operations");
	while (!rc && wire_walk_next(&walk, &element)) {
		struct serial_micro asked[2];
		struct micro m;
		uint32_t count;

		rc = micro_read(h, &element, &m, asked, &count);
		if (!rc)
			rc = micro_note(h, &m, asked[0].key);
		if (!rc)
			rc = add_micros(h, asked, count, &all);
	}
	if (!rc)
		rc = keep_micros(h, &t, all);
	if (rc)
		return rc;
	if (!MEMORY_RESERVE(&h->memory, h->txn, h->txn_room, h->txns + 1))
		return -2;
	r->value = h->txns;
	h->txn[h->txns++] = t;
	return 0;
}

/* --- The end of one --- */

static bool is_same(const struct serial_micro *a, const struct serial_micro *b, uint32_t count)
{
	for (uint32_t i = 0; i < count; i++)
		if (a[i].kind != b[i].kind || a[i].key != b[i].key || a[i].value != b[i].value)
			return false;
	return true;
}

int txn_done(struct history *h, const struct record *r, const struct wire_value *value)
{
	struct serial_txn *t = &h->txn[r->value];
	struct serial_micro *to = (struct serial_micro *)(uintptr_t)t->micro;
	uint32_t left = t->count, count;
	struct wire_value element;
	struct wire_walk walk;
	bool same = wire_walk_init(&walk, value->json);
	int rc = 0;

	t->certain = true;
	t->returned = h->line;
	for (; same && wire_walk_next(&walk, &element); to += count, left -= count) {
		struct serial_micro asked[2];
		struct micro m;

		rc = micro_read(h, &element, &m, asked, &count);
		same = !rc && count <= left && is_same(asked, to, count);
		if (same)
			rc = micro_answered(h, &m, to);
		if (rc)
			return rc;
		if (!same)
			break;
	}
	if (!same || left)
		return history_refuse(h, "the txn differs from its invocation on line %ju", (uintmax_t)r->called);
	return 0;
}

/* --- One that a condition refused --- */

static bool is_changed(const struct history *h, uint32_t all, uint32_t key)
{
	for (uint32_t i = 0; i < all; i++)
		if (h->micro[i].key == key && serial_is_write(&h->micro[i]))
			return true;
	return false;
}

/* What was there instead; `found` absent: no key. */
static int see(struct history *h, const struct micro *m, const struct wire_value *found, struct serial_micro to[2], uint32_t *count)
{
	struct serial_micro saw = { .kind = SERIAL_READ, .key = to->key, .unknown = m->f == MICRO_MISSING && !found->kind };
	int rc = 0;

	if (m->f != MICRO_IS && m->f != MICRO_MISSING && m->f != MICRO_UNCHANGED)
		return history_refuse(h, "the operation field does not point to a condition");
	if (found->kind)
		rc = history_note_read(h, to->key, found->json);
	if (!rc && found->kind)
		rc = history_value_number(h, found->json, &saw.value);
	/* Refused, though it found what it asked for: nothing can be so. */
	*count = m->f == MICRO_IS && saw.value == to->value ? 2 : 1;
	to[1] = (struct serial_micro){ .kind = SERIAL_READ_NOT, .key = to->key, .value = saw.value };
	to[0] = saw;
	return rc;
}

/*
 * The conditions before the one that failed held, and of that one the line has what was found.  Of a key that the transaction would
 * have changed itself before they say nothing.
 */
int txn_refused(struct history *h, struct record *r, const struct wire_value *value, uint64_t failed, const struct wire_value *found)
{
	struct serial_txn *t = &h->txn[r->value];
	struct wire_value element;
	struct wire_walk walk;
	uint32_t all = 0, kept = 0;
	int rc = 0;

	if (!wire_walk_init(&walk, value->json))
		return 0;
	for (uint64_t i = 0; !rc && i <= failed && wire_walk_next(&walk, &element); i++) {
		struct serial_micro seen[2];
		struct micro m;
		uint32_t count;

		rc = micro_read(h, &element, &m, seen, &count);
		if (!rc && i == failed)
			rc = see(h, &m, found, seen, &count);
		if (!rc && (serial_is_write(&seen[0]) || m.f == MICRO_ADD || !is_changed(h, all, seen[0].key)))
			rc = add_micros(h, seen, count, &all);
	}
	if (rc)
		return rc;
	for (uint32_t i = 0; i < all; i++)
		if (!serial_is_write(&h->micro[i]) && !h->micro[i].unknown)
			h->micro[kept++] = h->micro[i];
	t->certain = true;
	t->returned = h->line;
	r->fate = kept ? FATE_OK : FATE_GONE;
	return keep_micros(h, t, kept);
}

/* --- Conditions and adds of unknown outcome --- */

/* A condition that its own writes do not fit: it did not happen. */
static bool is_impossible(const struct serial_txn *t)
{
	for (const struct serial_micro *m = t->micro; m < t->micro + t->count; m++) {
		const struct serial_micro *own = m;

		if (m->kind != SERIAL_READ || m->unknown)
			continue;
		while (own > t->micro && (own->key != m->key || own->kind != SERIAL_WRITE))
			own--;
		if (own->key == m->key && own->kind == SERIAL_WRITE && !own->unknown && own->value != m->value)
			return true;
	}
	return false;
}

/* They are left out, as if they had not happened; txn_settle says what else that takes. */
static void forget_sums(struct history *h, struct serial_txn *t)
{
	struct serial_micro *micro = (struct serial_micro *)(uintptr_t)t->micro;
	uint32_t kept = 0;

	for (uint32_t i = 0; i < t->count; i++) {
		struct key_state *k = &h->key[micro[i].key];

		if (i + 1 < t->count && micro[i + 1].kind == SERIAL_WRITE && micro[i + 1].unknown) {
			i++;
			if (!k->blind_since)
				k->blind_since = (uint32_t)t->called;
		} else {
			micro[kept++] = micro[i];
		}
	}
	t->count = kept;
}

int txn_settle_open(struct history *h)
{
	for (uint32_t i = 0; h->has_conditions && i < h->records; i++) {
		struct record *r = history_record(h, i);

		if (r->f != F_TXN || r->fate != FATE_OPEN)
			continue;
		if (!is_impossible(&h->txn[r->value])) {
			forget_sums(h, &h->txn[r->value]);
			continue;
		}
		r->fate = FATE_GONE;
		r->returned = r->called;
		if (history_note_failed(h, r))
			return -2;
	}
	return 0;
}

/* --- Operations beside them --- */

static struct serial_micro saw(const struct record *r)
{
	struct serial_micro m = { .kind = SERIAL_READ, .key = r->key };

	switch (r->f) {
	case F_READ:
		m.value = r->value;
		break;
	case F_CAS:
		m.value = r->fate == FATE_NO_KEY ? LIN_MISSING : r->from;
		if (r->fate == FATE_OTHER_VALUE)
			m.kind = SERIAL_READ_OTHER;
		else if (r->fate == FATE_NOT_FROM)
			m.kind = SERIAL_READ_NOT;
		else if (r->fate != FATE_NO_KEY && r->create)
			m.kind = SERIAL_READ_OR_MISSING;
		break;
	case F_DELETE:
		m.value = LIN_MISSING;
		if (r->fate != FATE_NO_KEY)
			m.kind = SERIAL_READ_OTHER;
		break;
	default:
		assert(false);
	}
	return m;
}

/* serial.h has the table. */
int txn_of_record(struct history *h, const struct record *r, struct serial_txn *t)
{
	struct serial_micro *micro = arena_take(&h->arena, &h->memory, 2 * sizeof(*micro), 8);

	if (!micro)
		return -2;
	*t = (struct serial_txn){ .micro = micro, .certain = r->fate != FATE_OPEN, .called = r->called,
				  .returned = r->returned ? r->returned : SERIAL_NEVER };
	if (!record_is_blind(r))
		micro[t->count++] = saw(r);
	if (r->f != F_READ && (r->fate == FATE_OK || r->fate == FATE_OPEN))
		micro[t->count++] = (struct serial_micro){ .kind = SERIAL_WRITE, .key = r->key,
							   .value = r->f == F_DELETE ? LIN_MISSING : r->value };
	return 0;
}
