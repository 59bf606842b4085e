/*
 * like_redis: reads the slot table of a Redis Cluster from the output of CLUSTER NODES or from nodes.conf.
 *
 *     ID IP:PORT[@BUS_PORT[,HOSTNAME[,NAME=VALUE]...]] FLAGS MASTER PING PONG EPOCH LINK [SLOTS]...
 *
 * SLOTS is N, N-M, [N->-ID] for a slot that is migrating to ID, or [N-<-ID] for one that is being imported from ID.
 * The nodes are the masters, in the order of their first slots.  Masters without slots follow, with weight 0.
 */
#include "cmd/hashring/config/like.h"

#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "lib/base/err.h"
#include "lib/base/stable_sort.h"
#include "cmd/hashring/nodes/server.h"

enum { ID_BYTES = 40, FIELDS = 8, SLOTS = RING_REDIS_SLOTS };

/* The owner of the slots that no master serves. */
static const char unassigned[] = "(unassigned)";

struct master {
	struct wire_text id, address;
	size_t line;
	uint32_t member;                /* position in like->member */
	bool failed;
	uint32_t slots;
	uint32_t node;                  /* RING_NONE until it is added */
};

/* The slots that one line lists as migrating, or as being imported. */
struct transfer {
	uint32_t slots, first;
	struct wire_text peer;          /* the ID at the other end of the first slot's transfer */
	size_t line;
};

struct cluster {
	struct master *master;
	uint32_t masters, room;
	uint32_t *owner;                /* by slot: a position in `master`, or RING_NONE */
	uint32_t assigned;
	struct transfer migrating, importing;
};

static bool is_id(const struct wire_text *w)
{
	size_t i = 0;

	while (i < w->len && ((w->p[i] >= '0' && w->p[i] <= '9') || (w->p[i] >= 'a' && w->p[i] <= 'f')))
		i++;
	return i == w->len && i == ID_BYTES;
}

/* A plain list of nodes may have IDs as names, but then a weight or a comment follows, and not an address. */
static bool is_cluster(struct wire_text text)
{
	struct wire_text line, id, address;

	while (word_next_part(&text, '\n', &line))
		if (word_next(&line, &id) && is_id(&id) && word_next(&line, &address) && *address.p != '#' &&
		    memchr(address.p, ':', address.len))
			return true;
	return false;
}

static bool has_flag(struct wire_text flags, const char *wanted)
{
	struct wire_text flag;

	while (word_next_part(&flags, ',', &flag))
		if (word_among(&flag, wanted))
			return true;
	return false;
}

static int fail_slots(const struct wire_text *w, struct nodes_fault *f)
{
	return nodes_fail(f, "'%.*s' is not a slot from 0 to %d, a range of slots, or a slot in migration", WORD_ARG(*w),
			  SLOTS - 1);
}

/* Parses [N->-ID] or [N-<-ID].  The slot keeps its owner until the migration is complete. */
static int parse_transfer(struct cluster *c, const struct wire_text *w, struct nodes_fault *f)
{
	const struct wire_text inside = word_from(w, 1), number = word_before(&inside, '-');
	const struct wire_text rest = word_from(&inside, number.len), after_arrow = word_from(&rest, 3);
	const struct wire_text peer = word_before(&after_arrow, ']');
	const int64_t slot = word_number(&number, SLOTS - 1);
	struct transfer *t = word_starts(&rest, "->-") ? &c->migrating : &c->importing;

	if (slot < 0 || !is_id(&peer) || (t == &c->importing && !word_starts(&rest, "-<-")))
		return fail_slots(w, f);
	if (!t->slots)
		*t = (struct transfer){ .first = (uint32_t)slot, .peer = peer, .line = f->line };
	t->slots++;
	return 0;
}

/* Gives the slots N or N-M to the last master. */
static int parse_range(struct cluster *c, const struct wire_text *w, struct nodes_fault *f)
{
	const struct wire_text from = word_before(w, '-'), to = from.len < w->len ? word_from(w, from.len + 1) : from;
	const int64_t first = word_number(&from, SLOTS - 1), last = word_number(&to, SLOTS - 1);

	if (first < 0 || last < first)
		return fail_slots(w, f);
	for (uint32_t slot = (uint32_t)first; slot <= last; slot++) {
		if (c->owner[slot] != RING_NONE)
			return nodes_fail(f, "slot %u is already assigned on line %zu: use the output of `cluster nodes` "
					  "from one node only", slot, c->master[c->owner[slot]].line);
		c->owner[slot] = c->masters - 1;
		c->master[c->masters - 1].slots++;
		c->assigned++;
	}
	return 0;
}

static int parse_node(struct like *like, struct cluster *c, struct wire_text line, struct nodes_fault *f)
{
	struct wire_text field[FIELDS], w;
	size_t n = 0;
	bool more;

	while (n < FIELDS && word_next(&line, &field[n]))
		n++;
	if (n < FIELDS || !word_among(&field[FIELDS - 1], "connected disconnected"))
		return nodes_fail(f, "incomplete node line: the eighth field must be 'connected' or 'disconnected'; "
				  "check that the line was not truncated or wrapped");
	MUST_RESERVE(like->member, like->member_room, like->members + 1);
	like->member[like->members++] = (struct like_member){ .id = field[0], .master_id = field[3], .node = RING_NONE };
	more = word_next(&line, &w);
	if (!more && !has_flag(field[2], "master primary"))
		return 0;
	if (c->masters == SLOTS)
		return nodes_fail(f, "more than %d masters, which is the limit of Redis Cluster", SLOTS);
	MUST_RESERVE(c->master, c->room, c->masters + 1);
	c->master[c->masters++] = (struct master){
		.id = field[0], .address = field[1], .line = f->line, .failed = has_flag(field[2], "fail"), .node = RING_NONE,
		.member = like->members - 1,
	};
	for (; more; more = word_next(&line, &w))
		if (*w.p == '[' ? parse_transfer(c, &w, f) : parse_range(c, &w, f))
			return -1;
	return 0;
}

static int parse_lines(struct like *like, struct cluster *c, struct wire_text text, struct nodes_fault *f)
{
	struct wire_text line;

	for (f->line = 1; word_next_part(&text, '\n', &line); f->line++) {
		struct wire_text rest = line, first;

		/* "Warning:" starts the notice that redis-cli prints about a password on its command line. */
		if (!word_next(&rest, &first) || *first.p == '#' || word_among(&first, "vars Warning:"))
			continue;
		if (!is_id(&first))
			like_warn(like, f->line, "ignored a line that starts with '%.*s' and not with a node ID",
				  WORD_ARG(first));
		else if (parse_node(like, c, line, f))
			return -1;
	}
	f->line = 0;
	return c->assigned ? 0 : nodes_fail(f, "no master has a slot: the cluster has not been created yet, or this node "
					    "has not joined it");
}

/* Returns IP:PORT.  In nodes.conf, a node that accepts only TLS has port 0, and its port in the field tls-port. */
static struct wire_text endpoint(struct nodes *nodes, struct wire_text address)
{
	const struct wire_text both_ports = word_before(&address, ','), plain = word_before(&both_ports, '@');
	struct wire_text field;
	char text[RING_NAME_BYTES_MAX];

	if (plain.len < 2 || memcmp(plain.p + plain.len - 2, ":0", 2) != 0)
		return plain;
	while (word_next_part(&address, ',', &field)) {
		const struct wire_text ip = { plain.p, plain.len - 2 }, port = word_from(&field, strlen("tls-port="));
		size_t len;

		if (!word_starts(&field, "tls-port="))
			continue;
		len = (size_t)snprintf(text, sizeof text, "%.*s:%.*s", WORD_ARG(ip), WORD_ARG(port));
		return (struct wire_text){ nodes_keep(nodes, text, len), len };
	}
	return plain;
}

/* A master is named by its ID if its address is unknown, or was taken over by another node. */
static int add_master(struct like *like, struct nodes *nodes, struct master *m, struct nodes_fault *f)
{
	struct wire_text name = endpoint(nodes, m->address);

	if (!name.len || !server_is(like->algo, name.p, name.len) || nodes_find(nodes, name.p, name.len) != RING_NONE) {
		if (m->slots)
			like_warn(like, m->line, "the master at '%.*s' has no complete address of its own, so the output "
				  "names it by its node ID", WORD_ARG(name));
		name = m->id;
	}
	if (m->failed && m->slots)
		like_warn(like, m->line, "master %.*s has failed and still owns %u of the slots: read the cluster's nodes "
			  "again after the failover", WORD_ARG(name), m->slots);
	f->line = m->line;
	m->node = like->member[m->member].node = nodes->n;
	return nodes_add(nodes, name.p, name.len, m->slots > 0, nullptr, 0, f);
}

/* Adds the nodes, and fills like->slot with their positions. */
static int add_nodes(struct like *like, struct nodes *nodes, struct cluster *c, struct nodes_fault *f)
{
	for (uint32_t slot = 0; slot < SLOTS; slot++) {
		struct master *m = c->owner[slot] == RING_NONE ? nullptr : &c->master[c->owner[slot]];

		if (m && m->node == RING_NONE && add_master(like, nodes, m, f))
			return -1;
	}
	for (uint32_t i = 0; i < c->masters; i++)
		if (!c->master[i].slots && add_master(like, nodes, &c->master[i], f))
			return -1;
	like->set.slot = like->slot = must_calloc(SLOTS, sizeof *like->slot);
	for (uint32_t slot = 0; slot < SLOTS; slot++)
		like->slot[slot] = c->owner[slot] == RING_NONE ? nodes->n : c->master[c->owner[slot]].node;
	if (c->assigned == SLOTS)
		return 0;
	like->placeholders = 1;
	return nodes_add(nodes, nodes_keep(nodes, unassigned, strlen(unassigned)), strlen(unassigned), 0, nullptr, 0, f);
}

static void warn_unassigned(struct like *like, const struct cluster *c)
{
	uint32_t first = 0;

	while (first < SLOTS && c->owner[first] != RING_NONE)
		first++;
	if (first < SLOTS)
		like_warn(like, 0, "no master serves %u of the %d slots, starting with slot %u: their keys get the owner "
			  "'%s'; check that the file is complete, or run `redis-cli --cluster fix`", SLOTS - c->assigned,
			  SLOTS, first, unassigned);
}

static void warn_transfer(struct like *like, const struct nodes *nodes, const struct cluster *c, const struct transfer *t,
			  const char *verb)
{
	struct wire_text peer = t->peer;
	char others[40] = "";

	if (!t->slots)
		return;
	for (uint32_t i = 0; i < c->masters; i++) {
		const struct ring_node *node = &nodes->at[c->master[i].node];

		if (wire_text_equal(c->master[i].id, t->peer))
			peer = (struct wire_text){ node->name, node->name_len };
	}
	if (t->slots > 1)
		snprintf(others, sizeof others, " (%u slots in all)", t->slots);
	like_warn(like, t->line, "slot %u is %s %.*s%s: hashring prints the source, which owns the slot until the migration "
		  "ends, but some keys may already be on the target", t->first, verb, WORD_ARG(peer), others);
}

/* redis-cli prints CLUSTER SLOTS and CLUSTER SHARDS with one value per line, which can pass for a list of nodes. */
static bool is_other_reply(struct wire_text text)
{
	struct wire_text line, first;
	bool id = false, number = false;

	while (word_next_part(&text, '\n', &line)) {
		if (!word_next(&line, &first))
			continue;
		id |= is_id(&first);
		number |= word_number(&first, SLOTS - 1) >= 0;
	}
	return id && number;
}

static int read_list(struct like *like, struct nodes *nodes, struct wire_text text, struct nodes_fault *f)
{
	size_t len;

	if (!nodes_parse_file(nodes, text.p, text.len, f)) {
		if (is_other_reply(text))
			like_warn(like, 0, "the file looks like the output of `cluster slots` or `cluster shards`, but is read as a "
				  "list of masters: pass the output of `redis-cli cluster nodes` instead");
		like_summarize(like, "list of masters, with the slots of a new cluster");
		return 0;
	}
	len = strlen(f->why);
	if (!f->too_many)
		snprintf(f->why + len, sizeof f->why - len, "; --like redis reads the output of `redis-cli cluster nodes`, "
			 "nodes.conf, or a list of masters");
	return -1;
}

int like_redis(struct like *like, struct nodes *nodes, const char *text, size_t len, struct nodes_fault *f)
{
	const struct wire_text all = { text, len };
	struct cluster c = {};
	int rc = -1;

	if (!is_cluster(all))
		return read_list(like, nodes, all, f);
	c.owner = must_malloc(SLOTS * sizeof *c.owner);
	for (uint32_t slot = 0; slot < SLOTS; slot++)
		c.owner[slot] = RING_NONE;
	if (!parse_lines(like, &c, all, f) && !add_nodes(like, nodes, &c, f)) {
		stable_sort(like->member, like->members, sizeof *like->member, like_member_order);
		warn_transfer(like, nodes, &c, &c.migrating, "migrating to");
		warn_transfer(like, nodes, &c, &c.importing, "being imported from");
		warn_unassigned(like, &c);
		like_summarize(like, "cluster nodes, %u of %d slots assigned", c.assigned, SLOTS);
		rc = 0;
	}
	free(c.master);
	free(c.owner);
	return rc;
}
