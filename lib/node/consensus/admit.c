/*
 * admit: decides whether a message comes from this node's cluster.
 *
 * Each message carries its sender's restore id (restore_id.c) and cluster id (identity.c).  If they differ from this
 * node's, the node either drops the message or, when it has no data to lose, adopts the sender's ids.
 */
#include "lib/base/err.h"
#include "lib/node/consensus/restore_id.h"
#include "lib/node/consensus/state.h"

#include <inttypes.h>
#include <stdio.h>

static const uint64_t SUSPECT_NS = UINT64_C(2000000000);        /* a sender that stays unconfirmed this long is reported */
static const uint64_t WARN_EVERY_NS = 60 * UINT64_C(1000000000);

static uint64_t restore_id_of(const struct wire_line *line)
{
	return wire_line_number(WIRE_NAMES("cluster"), line);
}

void consensus_put_cluster(const struct consensus *c, struct buf *message)
{
	wire_put_unless_zero(message, "cluster_id", c->view.cluster_id);        /* IDENTITY_NONE is 0 */
	wire_put_unless_zero(message, "cluster", c->view.restore_id);
	if (view_is_founding(&c->view))
		initial_members_put(c, message);
}

bool consensus_is_same_cluster(const struct consensus *c, const struct wire_line *line)
{
	return node_sender(line) == c->view.cluster_id && restore_id_of(line) == c->view.restore_id;
}

bool consensus_is_other_cluster(const struct consensus *c, const struct wire_line *line)
{
	uint64_t id = node_sender(line), restore_id = restore_id_of(line);

	if (restore_id != c->view.restore_id)
		return restore_id || identity_is_id(id);
	return identity_is_id(id) && identity_is_id(c->view.cluster_id) && id != c->view.cluster_id;
}

/* --- Refusing --- */

#define RESTART_EMPTY(whom) "start " whom " with an empty directory and either --restore or --join"

static void refuse(struct consensus *c, const struct wire_line *line, const char *why, const char *advice)
{
	c->env->counters->strangers++;
	if (c->env->now_ns < c->identity.warn_ns)
		return;
	c->identity.warn_ns = c->env->now_ns + WARN_EVERY_NS;
	warn("node '%s' ignores messages from '%.*s', which %s: %s", c->env->id, (int)line->src.len, line->src.p, why, advice);
}

/* A sender without an id may hold the only copy of a former cluster's data, so no directory should be emptied. */
static void refuse_cluster_id(struct consensus *c, const struct wire_line *line)
{
	if (node_sender(line) == IDENTITY_NONE)
		refuse(c, line, "belongs to a cluster without an id", "stop the nodes of the unwanted cluster");
	else
		refuse(c, line, "belongs to another cluster", RESTART_EMPTY("each node of the unwanted cluster"));
}

/* --- Adopting a cluster id --- */

static bool is_empty(const struct consensus *c)
{
	return storage_last_index(c->storage) <= c->identity.inherited && !c->hooks->snapshot_is_pending(c->env->node);
}

/* The log of a FOUNDING node is a few entries long. */
static bool log_has(struct consensus *c, uint64_t id)
{
	uint64_t first = storage_first_index(c->storage);

	for (uint64_t index = storage_last_index(c->storage); index >= first && index > c->identity.inherited; index--)
		if (identity_of_entry(c, index) == id)
			return true;
	return false;
}

/* The sender of the line gets a message with this node's id, and with a number in `field` unless that is nullptr. */
static void send_identity(struct consensus *c, const struct wire_line *line, const char *field, uint64_t number)
{
	char name[WIRE_NAME_BYTES_MAX + 1];
	struct buf *b;

	snprintf(name, sizeof(name), "%.*s", (int)line->src.len, line->src.p);
	b = outbox_begin(c->outbox, name, false);
	buf_puts(b, "\"type\":\"identity\"");
	if (field)
		buf_printf(b, ",\"%s\":%" PRIu64, field, number);
	outbox_end(c->outbox);
}

static bool is_ours(struct consensus *c, const struct wire_line *line, uint64_t id, bool blank, bool from_leader)
{
	char name[WIRE_NAME_BYTES_MAX + 1];
	bool from_member;

	if (c->view.cluster_id == IDENTITY_NONE && !is_empty(c))
		return id % 2 == 0;
	if (log_has(c, id))
		return true;
	if (founding_holds_sole_member(c))
		return false;
	/* The message may be a late one from a former cluster.  An echoed nonce proves that the sender is alive. */
	if (id != c->identity.live_id) {
		if (!c->identity.nonce)
			c->identity.nonce = env_random_id(c->env);
		send_identity(c, line, "nonce", c->identity.nonce);
		return false;
	}
	snprintf(name, sizeof(name), "%.*s", (int)line->src.len, line->src.p);
	from_member = consensus_membership(c, name) != NOT_A_MEMBER;
	if (from_leader && blank && is_empty(c))
		return true;
	return c->protocol->same_cluster(c->driver, from_member, from_leader);
}

/* The sender has an id, and this node has no id or no entries. */
static bool adopt(struct consensus *c, const struct wire_line *line, uint64_t id, bool blank, bool from_leader)
{
	/* An empty node may just wait for a leader. */
	bool is_conflict = !is_empty(c) || (from_leader && id == c->identity.live_id && !founding_holds_sole_member(c));

	if (is_ours(c, line, id, blank, from_leader)) {
		identity_set(c, id);
		return true;
	}
	if (!c->identity.suspect_ns)
		c->identity.suspect_ns = c->env->now_ns + SUSPECT_NS;
	else if (c->env->now_ns >= c->identity.suspect_ns && is_conflict)
		refuse_cluster_id(c, line);
	return false;
}

/* These two messages tell a node without an id whether it has taken part before. */
static bool is_greeting(const struct wire_line *line)
{
	return wire_text_is(line->type, "hello") || wire_text_is(line->type, "hello_ok");
}

static bool admits_cluster_id(struct consensus *c, const struct wire_line *line, bool blank, bool from_leader)
{
	uint64_t ours = c->view.cluster_id, theirs = node_sender(line);
	bool greeting;

	if (theirs == ours && ours != IDENTITY_FOUNDING)
		return true;
	greeting = is_greeting(line);
	if (theirs == ours) {
		if (!greeting && !c->identity.recorded)
			identity_set(c, ours);  /* before the first entry, with which the directory would have the id NONE */
		return true;
	}
	if (blank && from_leader && !identity_is_id(theirs)) {
		identity_set(c, theirs);
		return true;
	}
	if (identity_is_id(theirs) && (!identity_is_id(ours) || is_empty(c)))
		return wire_text_is(line->type, "hello") || adopt(c, line, theirs, blank, from_leader) || greeting;
	/* One of the two ids is NONE, and the other FOUNDING.  A node without entries follows the other. */
	if (!identity_is_id(ours)) {
		if (is_empty(c) && (theirs == IDENTITY_NONE || from_leader))
			identity_set(c, theirs);
		return c->view.cluster_id == theirs || greeting;
	}
	/* A blank node must not carry an emptied cluster's id into a new one. It keeps its id while it has a leader. */
	if (theirs == IDENTITY_FOUNDING && greeting && blank && *c->view.leader)
		return false;
	if (theirs == IDENTITY_FOUNDING && greeting && blank)
		identity_set(c, theirs);
	/* A forwarded request can do nothing that a client's own request could not. */
	if (theirs == IDENTITY_NONE &&
	    (wire_text_is(line->type, "forward") || wire_text_is(line->type, "forward_ok")))
		return true;
	if (identity_is_id(theirs) || (theirs == IDENTITY_NONE && ours % 2 && !is_empty(c))) {
		refuse_cluster_id(c, line);
		return false;
	}
	/* The sender has not learned the id, and this node may have no other reason to write to it. */
	if (!greeting && !wire_text_is(line->type, "identity"))
		send_identity(c, line, nullptr, 0);
	return greeting;
}

/* --- Messages --- */

/* A blank node may have its restore id from a late message.  That must not keep it out of a new, empty cluster. */
static bool ends_late_restore_id(const struct consensus *c, const struct wire_line *line)
{
	return is_greeting(line) && node_sender(line) == IDENTITY_FOUNDING && !restore_id_of(line) && !*c->view.leader &&
	       consensus_is_empty(c);
}

bool consensus_admits(struct consensus *c, const struct wire_line *line, bool blank, bool from_leader)
{
	uint64_t ours = c->view.restore_id, theirs = restore_id_of(line);

	founding_note_sender(c, line);
	if ((is_greeting(line) && !founding_admits_greeting(c, line)) || !initial_members_admit(c, line))
		return false;
	if (from_leader)
		versions_meet_leader(c, line);
	blank = blank && !c->hooks->snapshot_is_pending(c->env->node);
	if (theirs != ours && !blank)
		refuse(c, line, ours ? "does not belong to this new cluster" : "belongs to a new cluster",
		       ours ? RESTART_EMPTY("that node") : RESTART_EMPTY("this node"));
	else if (theirs != ours && (from_leader || ends_late_restore_id(c, line)))
		restore_id_set(c, theirs);
	return theirs == c->view.restore_id && admits_cluster_id(c, line, blank, from_leader);
}

void identity_receive(struct consensus *c, const struct wire_line *line)
{
	struct wire_value field[2];
	uint64_t number;

	wire_line_body(WIRE_NAMES("nonce", "echo"), line, field);
	if (wire_u64(&field[0], &number)) {
		send_identity(c, line, "echo", number);
		return;
	}
	if (wire_u64(&field[1], &number) && number == c->identity.nonce)
		c->identity.live_id = node_sender(line);
	consensus_admits(c, line, false, false);
}
