/*
 * identity: the random id that keeps the nodes of different clusters apart.
 *
 * Two clusters can have the same node names, terms and indexes, for example after two restores of one backup.  Their logs would
 * match, and their replicas would differ unnoticed.  So each cluster agrees on an id, through its log:
 *
 *     ["version",3,ID,JUMP]                    an entry; the first committed one counts
 *     {"cluster_id":ID,"after":N}              a record in each segment
 *     {"type":...,"cluster_id":ID}             a field in each message between nodes
 *
 * JUMP is 0, except in a cluster that inherits entries from a former one: see jump_target.
 *
 * A new cluster is FOUNDING, and takes no request until it has committed an odd id.  A LEGACY cluster keeps serving, leaves the
 * field out, and commits an even id once all members are upgraded (version.c).
 *
 * Invariants: only a committed id appears in a message.  A node that has entries never changes its id.  A FOUNDING node holds no
 * client's entry.  A LEGACY node that has entries never adopts an odd id, so a new cluster cannot overwrite it.
 */
#include "lib/base/clock.h"
#include "lib/node/inside.h"

#include <inttypes.h>
#include <stdio.h>

#define ENTRY_BEGIN "[\"version\",3,"
#define RECORD_BEGIN "{\"cluster_id\":"
static const uint64_t DOUBT_NS = UINT64_C(2000000000);  /* a sender that stays unconfirmed this long is reported */

/* --- The record --- */

void identity_record(struct node *n)
{
	char text[96];
	int len = snprintf(text, sizeof(text), RECORD_BEGIN "%" PRIu64 ",\"after\":%" PRIu64 "}", n->identity.id,
			   n->identity.after);

	if (n->identity.recorded)
		node_record(n, &(struct store_part){ text, (size_t)len }, 1);
}

/* A directory that was LEGACY from its start gets no record, so the older release can still open it. */
static void set_id(struct node *n, uint64_t id)
{
	n->identity.id = id;
	n->identity.recorded |= id != IDENTITY_LEGACY;
	identity_record(n);
	n->identity.doubt_ends_ns = 0;
	if (id == IDENTITY_FOUNDING)
		n->identity.live = n->identity.nonce = 0;
	n->changed = true;
}

void identity_found(struct node *n, uint64_t after)
{
	n->identity.after = after;
	set_id(n, IDENTITY_FOUNDING);
}

bool identity_load(struct identity *identity, struct wire_text json)
{
	struct wire_walk w = { json.p, json.p + json.len };
	struct identity read = { .recorded = true, .jump = identity->jump };

	if (!WIRE_TAKE(&w, RECORD_BEGIN) || !wire_take_u64(&w, &read.id) || !WIRE_TAKE(&w, ",\"after\":") ||
	    !wire_take_u64(&w, &read.after) || !WIRE_TAKE(&w, "}"))
		return false;
	*identity = read;
	return true;
}

/* --- The entry --- */

/* Returns 0 for an entry of another kind. */
static uint64_t id_of_entry(struct node *n, uint64_t index)
{
	struct wire_text text = node_entry(n, index);
	struct wire_walk w = { text.p, text.p + text.len };
	uint64_t id;

	return index > n->identity.after && WIRE_TAKE(&w, ENTRY_BEGIN) && wire_take_u64(&w, &id) ? id : 0;
}

void identity_loaded(struct identity *identity, uint64_t index, struct wire_text entry)
{
	struct wire_walk w = { entry.p, entry.p + entry.len };
	uint64_t id, target;

	if (!WIRE_TAKE(&w, ENTRY_BEGIN) || !wire_take_u64(&w, &id) || !WIRE_TAKE(&w, ",") || !wire_take_u64(&w, &target))
		return;
	/* Paxos may load a proposal that lost after the one that was chosen. */
	if (identity->jump.id == identity->id && identity_is_id(identity->id))
		return;
	identity->jump.id = id;
	identity->jump.index = index;
	identity->jump.target = target;
}

void identity_apply(struct node *n, uint64_t index)
{
	uint64_t id = id_of_entry(n, index);

	if (identity_is_id(id))
		set_id(n, id);
}

/*
 * Clients hold indexes of the former cluster that the inherited state has never reached.  The indexes of the new cluster start at
 * the time in microseconds, which is greater if the clock is right and no cluster averages a million entries per second.
 */
static uint64_t jump_target(const struct node *n)
{
	const uint64_t lockstep_base = UINT64_C(1) << 50, most = WIRE_NUMBER_MAX / 4 * 3;
	uint64_t us = n->options->lockstep ? lockstep_base + n->now_ns / 1000 : realtime_us();
	uint64_t now = node_visible(n, n->log.last + 1);

	/* The clock is behind an earlier jump: the indexes still skip 2^32 entries or more. */
	if (us <= now)
		us = now + UINT32_MAX + us % UINT32_MAX;
	return earlier(us, most);
}

void identity_turn(struct node *n)
{
	struct identity *i = &n->identity;
	bool founding = i->id == IDENTITY_FOUNDING;
	uint64_t id, seen = n->given > i->after ? n->given : i->after;
	char text[96];
	int len;

	/* A --machine program can be stuck on an inherited command, which only a cluster with an id can skip. */
	while (n->options->machine && i->id == IDENTITY_FOUNDING && seen < n->commit)
		identity_apply(n, ++seen);
	/* Wait until the entries of earlier leaders are applied: one of them may have proposed an id. */
	if (identity_is_id(i->id) || !n->leads || i->epoch == n->epoch ||
	    (n->options->machine ? seen : n->given) < n->led_after)
		return;
	if (!founding && !version_all_upgraded(n))
		return;
	/* All ids have 16 digits, so message sizes do not depend on the random number. */
	id = (WIRE_NUMBER_MAX / 4 + cluster_draw(n) % (WIRE_NUMBER_MAX / 4)) * 2 + founding;
	len = snprintf(text, sizeof(text), ENTRY_BEGIN "%" PRIu64 ",%" PRIu64 "]", id,
		       founding && i->after ? jump_target(n) : 0);
	if (driver_propose(n, &(struct wire_text){ text, (size_t)len }, 1))
		i->epoch = n->epoch;
	n->again |= i->epoch == n->epoch;
}

/* --- Messages --- */

uint64_t node_cluster_id(const struct node *n)
{
	return n->identity.id;
}

uint64_t node_sender(const struct wire_line *line)
{
	return wire_line_number(WIRE_NAMES("cluster_id"), line);        /* IDENTITY_LEGACY is 0 */
}

static bool is_empty(const struct node *n)
{
	return n->log.last <= n->identity.after && !n->receiving;
}

/* The log of a FOUNDING node is a few entries long. */
static bool log_has(struct node *n, uint64_t id)
{
	for (uint64_t index = n->log.last; index >= n->log.first && index > n->identity.after; index--)
		if (id_of_entry(n, index) == id)
			return true;
	return false;
}

/* The sender of the line gets a message with this node's id, and with a number in `field` unless that is NULL. */
static void send_identity(struct node *n, const struct wire_line *line, const char *field, uint64_t number)
{
	char name[WIRE_NAME_BYTES_MAX + 1];
	struct buf *b;

	snprintf(name, sizeof(name), "%.*s", (int)line->src.len, line->src.p);
	b = node_send(n, name, false);
	buf_puts(b, "\"type\":\"identity\"");
	if (field)
		buf_printf(b, ",\"%s\":%" PRIu64, field, number);
	node_send_end(n, b);
}

void identity_message(struct node *n, const struct wire_line *line)
{
	struct wire_value field[2];
	uint64_t number;

	wire_line_body(WIRE_NAMES("nonce", "echo"), line, field);
	if (wire_u64(&field[0], &number)) {
		send_identity(n, line, "echo", number);
		return;
	}
	if (wire_u64(&field[1], &number) && number == n->identity.nonce)
		n->identity.live = node_sender(line);
	node_knows(n, line, false, false);
}

static bool is_ours(struct node *n, const struct wire_line *line, uint64_t id, bool blank, bool from_leader)
{
	char name[WIRE_NAME_BYTES_MAX + 1];

	if (n->identity.id == IDENTITY_LEGACY && !is_empty(n))
		return id % 2 == 0;
	if (log_has(n, id))
		return true;
	/* The message may be a late one from a former cluster.  An echoed nonce proves that the sender is alive. */
	if (id != n->identity.live) {
		n->identity.nonce = n->identity.nonce ? n->identity.nonce : cluster_draw(n);
		send_identity(n, line, "nonce", n->identity.nonce);
		return false;
	}
	snprintf(name, sizeof(name), "%.*s", (int)line->src.len, line->src.p);
	/* The initial members, which could vouch for this node, may all have left. */
	if (from_leader && is_empty(n) && (blank || !driver_member(n, name)))
		return true;
	return n->protocol->same_cluster(n->p, driver_member(n, name), from_leader);
}

/* The sender has an id, and this node has no id or no entries. */
static bool adopt(struct node *n, const struct wire_line *line, uint64_t id, bool blank, bool from_leader)
{
	if (is_ours(n, line, id, blank, from_leader)) {
		set_id(n, id);
		return true;
	}
	if (!n->identity.doubt_ends_ns)
		n->identity.doubt_ends_ns = n->now_ns + DOUBT_NS;
	else if (n->now_ns >= n->identity.doubt_ends_ns && !is_empty(n))        /* an empty node may just wait for a leader */
		cluster_refuse(n, line);
	return false;
}

bool identity_admits(struct node *n, const struct wire_line *line, bool blank, bool from_leader)
{
	uint64_t ours = n->identity.id, theirs = node_sender(line);
	bool greeting;

	if (theirs == ours && ours != IDENTITY_FOUNDING)
		return true;
	/* These two messages tell a node without an id whether it has taken part before, so they pass. */
	greeting = wire_text_is(line->type, "hello") || wire_text_is(line->type, "hello_ok");
	if (theirs == ours) {
		if (!greeting && !n->identity.recorded)
			set_id(n, ours);        /* before the first entry, which would make the directory look LEGACY */
		return true;
	}
	if (blank && from_leader && !identity_is_id(theirs)) {
		set_id(n, theirs);
		return true;
	}
	if (identity_is_id(theirs) && (!identity_is_id(ours) || is_empty(n)))
		return wire_text_is(line->type, "hello") || adopt(n, line, theirs, blank, from_leader) || greeting;
	/* One of the two is LEGACY, and the other FOUNDING.  A node without entries follows the other. */
	if (!identity_is_id(ours)) {
		if (is_empty(n) && (theirs == IDENTITY_LEGACY || from_leader))
			set_id(n, theirs);
		return n->identity.id == theirs || greeting;
	}
	/* A blank node must not carry an emptied cluster's id into a new one. It keeps its id while it has a leader. */
	if (theirs == IDENTITY_FOUNDING && greeting && blank && *n->leader)
		return false;
	if (theirs == IDENTITY_FOUNDING && greeting && blank)
		set_id(n, theirs);
	/* A forwarded request can do nothing that a client's own request could not. */
	if (theirs == IDENTITY_LEGACY &&
	    (wire_text_is(line->type, "forward") || wire_text_is(line->type, "forward_ok")))
		return true;
	if (identity_is_id(theirs) || (theirs == IDENTITY_LEGACY && ours % 2 && !is_empty(n))) {
		cluster_refuse(n, line);
		return false;
	}
	/* The sender has not learned the id, and this node may have no other reason to write to it. */
	if (!greeting && !wire_text_is(line->type, "identity"))
		send_identity(n, line, NULL, 0);
	return greeting;
}

uint64_t node_visible(const struct node *n, uint64_t index)
{
	const struct identity *i = &n->identity;
	uint64_t offset;

	if (!index || !n->machine->store)
		return index;
	offset = kv_offset(n->machine->store(n->m));
	/* The entry with the cluster's id is committed, even if a restarted node has not applied it yet. */
	if (i->jump.id == i->id && n->applied < i->jump.index && i->jump.target > i->jump.index + offset)
		offset = i->jump.target - i->jump.index;
	return index + offset;
}
