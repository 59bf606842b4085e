/* checksum: see checksum.h. */
#include "lib/base/err.h"
#include "lib/core/kit/splitmix.h"
#include "lib/node/apply/state.h"

#include <inttypes.h>

static uint64_t *sum_at(struct checksum *c, uint64_t index)
{
	return &c->sum[index % CHECKSUM_HISTORY];
}

static bool has(const struct checksum *c, uint64_t index)
{
	return index >= c->first && index <= c->last;
}

static void restart(struct checksum *c, struct checksum_at at)
{
	c->base = at.base;
	c->first = c->last = at.index;
	*sum_at(c, at.index) = at.sum;
}

/* --- The field --- */

/* Leaves the object open. */
static void put_field(const struct checksum *c, uint64_t index, struct buf *b)
{
	buf_printf(b, ",\"checksum\":{\"index\":%" PRIu64 ",\"base\":%" PRIu64 ",\"sum\":%" PRIu64, index, c->base,
		   c->sum[index % CHECKSUM_HISTORY] & CHECKSUM_MASK);
}

/* A relay that sorts fields or adds white space changes the entries too.  Its checksums are ignored. */
static bool parse_field(const struct wire_value *field, struct checksum_at *at, struct wire_walk *w)
{
	if (field->kind != WIRE_OTHER)
		return false;
	*w = (struct wire_walk){ field->json.p, field->json.p + field->json.len };
	return WIRE_TAKE(w, "{\"index\":") && wire_take_u64(w, &at->index) && WIRE_TAKE(w, ",\"base\":") &&
	       wire_take_u64(w, &at->base) && WIRE_TAKE(w, ",\"sum\":") && wire_take_u64(w, &at->sum) &&
	       at->base <= at->index;
}

void checksum_load(struct apply *a, uint64_t index, struct wire_text header)
{
	struct wire_value field = {};
	struct checksum_at at;
	struct json_scan scan;
	struct wire_walk rest;

	if (index && !json_scan(&scan, header.p, header.len, nullptr, 0, nullptr))
		wire_body(WIRE_NAMES("checksum"), header, &field);
	if (!parse_field(&field, &at, &rest) || at.index != index)
		at = (struct checksum_at){ .index = index, .base = index };
	restart(&a->checksum, at);
}

void checksum_put_header(const struct apply *a, uint64_t index, struct buf *b)
{
	if (!has(&a->checksum, index))
		return;
	put_field(&a->checksum, index, b);
	buf_putc(b, '}');
}

/* --- Comparing --- */

static void adopt(struct checksum *c, struct checksum_at theirs)
{
	uint64_t difference = theirs.sum - *sum_at(c, theirs.index);

	c->base = theirs.base;
	for (size_t i = 0; i < CHECKSUM_HISTORY; i++)
		c->sum[i] += difference;
}

static void compare(struct apply *a, struct checksum_peer *p, struct checksum_at theirs)
{
	struct checksum *c = &a->checksum;

	if (!has(c, theirs.index) || theirs.base > c->base)
		return;
	if (theirs.base < c->base) {
		adopt(c, theirs);
		return;
	}
	outvoted_note_sums(a, &p->difference[DIFFERENCE_OF_ENTRIES], theirs.index, theirs.sum, *sum_at(c, theirs.index));
	if ((*sum_at(c, theirs.index) & CHECKSUM_MASK) != theirs.sum) {
		if (!p->differs)
			warn("node '%s' differs from '%s': they applied different entries at or before index %" PRIu64
			     "; " CHECKSUM_ADVICE, a->env->id, p->name, apply_visible_index(a, theirs.index));
		if (!p->differs || theirs.index < p->differs)
			p->differs = theirs.index;
	} else if (p->differs && theirs.index >= p->differs) {
		warn("node '%s' agrees with '%s' again", a->env->id, p->name);
		p->differs = 0;
	}
}

static void compare_pending(struct apply *a)
{
	struct checksum *c = &a->checksum;

	c->next_pending = 0;
	for (struct checksum_peer *p = c->peer; p < c->peer + c->peers; p++) {
		if (p->pending.index && p->pending.index <= c->last) {
			compare(a, p, p->pending);
			p->pending.index = 0;
		}
		if (p->pending.index && (!c->next_pending || p->pending.index < c->next_pending))
			c->next_pending = p->pending.index;
	}
}

void checksum_add(struct apply *a, uint64_t index, struct wire_text entry)
{
	struct checksum *c = &a->checksum;
	uint64_t hash = splitmix_mix(index * SPLITMIX_GAMMA + store_crc32c(entry.p, entry.len));

	if (!has(c, index - 1))
		restart(c, (struct checksum_at){ .index = index - 1, .base = index - 1 });
	*sum_at(c, index) = *sum_at(c, index - 1) + hash;
	c->last = index;
	if (index - c->first >= CHECKSUM_HISTORY)
		c->first = index - (CHECKSUM_HISTORY - 1);
	if (c->next_pending && index >= c->next_pending)
		compare_pending(a);
}

/* --- Peers --- */

void apply_forget_peers(struct apply *a)
{
	for (struct checksum_peer *p = a->checksum.peer; p < a->checksum.peer + a->checksum.peers; p++)
		p->pending.index = 0;
	if (!a->applied)
		outvoted_load(a, &(struct mismatch_record){});
}

/* Members come and go.  In a full table, the peer that was sent a checksum longest ago makes way. */
static struct checksum_peer *peer_of(struct apply *a, struct wire_text name)
{
	struct checksum *c = &a->checksum;
	struct checksum_peer *oldest = c->peer;
	uint64_t now_ns = a->env->now_ns;

	for (struct checksum_peer *p = c->peer; p < c->peer + c->peers; p++) {
		if (wire_text_is(name, p->name))
			return p;
		if (now_ns - p->sent_ns > now_ns - oldest->sent_ns)
			oldest = p;
	}
	if (c->peers < MEMBERS_MAX)
		oldest = &c->peer[c->peers++];
	/* A restarted node has just read its entries from the disk, so it sends its first checksum without delay. */
	*oldest = (struct checksum_peer){ .sent_ns = now_ns };
	if (!store_fresh(storage_store(a->storage)))
		oldest->sent_ns -= CHECKSUM_EVERY_NS;
	memcpy(oldest->name, name.p, name.len);
	return oldest;
}

void apply_put_checksum(struct apply *a, const char *dest, struct buf *b)
{
	struct checksum_peer *p = peer_of(a, wire_text_of(dest));
	bool is_due = a->env->now_ns - p->sent_ns >= CHECKSUM_EVERY_NS && a->checksum.last;

	outvoted_put_field(a, is_due, b);
	if (!is_due)
		return;
	p->sent_ns = a->env->now_ns;
	put_field(&a->checksum, a->checksum.last, b);
	comparison_put_field(a, b);
	buf_putc(b, '}');
}

void checksum_send_soon(struct apply *a)
{
	for (struct checksum_peer *p = a->checksum.peer; p < a->checksum.peer + a->checksum.peers; p++)
		if (a->env->now_ns - p->sent_ns < CHECKSUM_EVERY_NS)
			p->sent_ns -= CHECKSUM_EVERY_NS;
}

void apply_compare_checksum(struct apply *a, struct wire_text peer, const struct wire_value *field)
{
	struct checksum_peer *p;
	struct checksum_at theirs;
	struct wire_walk rest;

	if (!parse_field(field, &theirs, &rest))
		return;
	p = peer_of(a, peer);
	comparison_read_field(a, p, rest);
	/* A node that lags by more than a second would never reach the newest index. */
	if (theirs.index <= a->checksum.last)
		compare(a, p, theirs);
	else if (p->pending.index <= a->checksum.last || theirs.index < p->pending.index)
		p->pending = theirs;
	compare_pending(a);
}

/* Followers exchange no messages, so a mismatch with a former leader could never end.  It is left to the new leader. */
bool checksum_reports_peer(const struct apply *a, const struct checksum_peer *p)
{
	if (consensus_membership(a->consensus, p->name) == NOT_A_MEMBER)
		return false;
	return !consensus_can_forward(a->consensus) || !strcmp(p->name, a->view->leader);
}

json_t *apply_checksum_differences(const struct apply *a)
{
	json_t *all = json_object();

	for (const struct checksum_peer *p = a->checksum.peer; p < a->checksum.peer + a->checksum.peers; p++) {
		uint64_t index = p->differs ? p->differs : p->state.differs;

		if (index && checksum_reports_peer(a, p))
			json_object_set_new(all, p->name, json_integer((json_int_t)apply_visible_index(a, index)));
	}
	return all;
}
