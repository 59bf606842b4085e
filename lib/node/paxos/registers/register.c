/*
 * paxos_register: the registers as their records have them: the texts, and where the last record of each is.
 *
 * A register's record is needed as long as no newer one of it is durable, whatever its age.  So that old segments can go all
 * the same, each rotation writes the oldest anew, a quarter of a segment: what registers cost of the log is bounded by about
 * four times what they hold.  A larger one waits until so many rotations have come, or to write it, which fills segments,
 * would be a reason to write the next one.
 */
#include "lib/base/err.h"
#include "lib/node/keys/records.h"
#include "lib/node/paxos/inside.h"

#include <assert.h>
#include <stdlib.h>

enum { LINE_EXTRA_BYTES = 16 };         /* at most, for a record's checksum and newline */

/* --- By name --- */

void register_table_init(struct register_table *rs, uint64_t seed)
{
	*rs = (struct register_table){ 0 };
	memcpy(rs->seed, &seed, sizeof(seed));
	table_init(&rs->table);
}

void register_table_release(struct register_table *rs)
{
	struct stored_register *newer;

	for (struct stored_register *r = rs->oldest; r; r = newer) {
		newer = r->newer;
		free(r->text);
		free(r);
	}
	table_release(&rs->table);
}

static bool has_name(const void *reg, const void *instance)
{
	return !strcmp(((const struct stored_register *)reg)->instance, instance);
}

struct stored_register *register_table_find(const struct register_table *rs, const char *instance)
{
	return table_find(&rs->table, records_hash(rs->seed, instance, strlen(instance)), has_name, instance);
}

static void unlink_age(struct register_table *rs, struct stored_register *r)
{
	*(r->older ? &r->older->newer : &rs->oldest) = r->newer;
	*(r->newer ? &r->newer->older : &rs->newest) = r->older;
}

static void make_newest(struct register_table *rs, struct stored_register *r)
{
	r->older = rs->newest;
	r->newer = NULL;
	*(rs->newest ? &rs->newest->newer : &rs->oldest) = r;
	rs->newest = r;
}

struct stored_register *register_table_put(struct register_table *rs, const char *instance, struct store_pos pos)
{
	struct stored_register *r = register_table_find(rs, instance);
	size_t len = strlen(instance);

	if (r) {
		unlink_age(rs, r);
	} else {
		r = must_calloc(1, sizeof(*r) + len + 1);
		memcpy(r->instance, instance, len + 1);
		table_add(&rs->table, records_hash(rs->seed, instance, len), r);
		rs->count++;
	}
	make_newest(rs, r);
	r->pos = pos;
	return r;
}

void stored_register_set_value(struct stored_register *r, struct wire_text text)
{
	char *copy = must_malloc(text.len + 1);

	memcpy(copy, text.p, text.len);
	free(r->text);
	r->text = copy;
	r->len = text.len;
}

void register_table_set_record_bytes(struct register_table *rs, struct stored_register *r, size_t json_len)
{
	rs->record_bytes -= r->record_bytes;
	r->record_bytes = json_len + LINE_EXTRA_BYTES;
	rs->record_bytes += r->record_bytes;
	if (r->record_bytes > rs->largest_bytes)
		rs->largest_bytes = r->record_bytes;
}

/* --- Records --- */

static void write_record(struct paxos_driver *d, struct stored_register *r)
{
	struct store_pos was = r->pos;

	paxos_record_register(&d->text, r);
	register_table_set_record_bytes(&d->regs, r, d->text.len + r->len + 1);
	register_table_put(&d->regs, r->instance,
		 paxos_driver_record(d, &d->text, (struct wire_text){ r->text ? r->text : "", r->text ? r->len : 0 }));
	paxos_driver_hold(d, was);
}

/* The text that comes with it: of the request that is proposed, or of the message. */
static struct wire_text taken(struct paxos_driver *d, const struct paxos_in *in, const struct paxos_register_out *o)
{
	if (o->request) {
		struct proposal *p = paxos_driver_proposal(d, o->request);

		assert(p);
		return paxos_driver_proposal_text(p);
	}
	assert(in->message && o->at < d->in.count);
	return d->in.text[o->at];
}

void paxos_driver_register_persist(struct paxos_driver *d, const struct paxos_in *in, const struct paxos_register_out *o)
{
	struct stored_register *r = register_table_find(&d->regs, o->instance);

	if (!r)
		r = register_table_put(&d->regs, o->instance, (struct store_pos){ 0 });
	if (o->take)
		stored_register_set_value(r, taken(d, in, o));
	r->promised = o->promised;
	r->accepted = o->accepted;
	r->change = o->change;
	r->chosen = o->chosen;
	write_record(d, r);
}

void paxos_driver_register_move(struct paxos_driver *d)
{
	d->move_bytes += d->segment_bytes / 4;
	/* Those of this segment are new enough. */
	for (struct stored_register *r; (r = d->regs.oldest) && r->pos.segment < d->segment;) {
		if (!node_may_move_register(d->node, r->pos, r->record_bytes))
			break;
		if (r->record_bytes > d->move_bytes)
			return;
		d->move_bytes -= r->record_bytes;
		write_record(d, r);
	}
	d->move_bytes = 0;
}

/* --- Sent --- */

void paxos_driver_register_write(struct paxos_driver *d, struct buf *b, const char *instance, const struct paxos_register *is)
{
	const struct stored_register *r = register_table_find(&d->regs, instance);

	if (!is->accepted.round && !(is->chosen && r && r->text)) {
		buf_puts(b, "null");
		return;
	}
	assert(r && r->text);
	buf_puts(b, "{\"ballot\":");
	paxos_ballot_write(b, &is->accepted);
	buf_puts(b, ",\"value\":");
	buf_add(b, r->text, r->len);
	buf_puts(b, is->change ? ",\"change\":true}" : "}");
}
