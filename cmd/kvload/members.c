/*
 * members: lists the nodes at which a strict run reads and probes.
 *
 * 1. The voters and learners in a status.  They exclude nodes that never joined, have left or belong to another group.
 *    A foreign node may exit at an unknown request, so a node gets a status only after it has stamped a read.
 * 2. The nodes of the network, unless the load went to something else, such as a service or a ring.
 * 3. The destinations of the load.
 */
#include "lib/base/clock.h"
#include "lib/base/err.h"
#include "cmd/kvload/inside.h"

#include <stdlib.h>
#include <string.h>

enum { ROUND_MS = 250, SEARCH_MS = 3000 };

/* The msg_id of each request, above those that the finder has used. */
enum request { ASK_NODES = 1000000000, ASK_READ, ASK_STATUS };

struct names {
	char at[LOAD_NODES_MAX][WIRE_NAME_BYTES_MAX + 1];
	size_t count;
};

struct members {
	struct names store, network, load;
	bool has_leader;                /* `store` comes from a node that knows a leader, so it is current */
	bool is_foreign, is_ring;
	bool has_network_reply;
};

static bool contains(const struct names *names, const char *name)
{
	for (size_t i = 0; i < names->count; i++)
		if (!strcmp(names->at[i], name))
			return true;
	return false;
}

static void add_name(struct names *names, const char *name)
{
	if (names->count < LOAD_NODES_MAX && !contains(names, name))
		memcpy(names->at[names->count++], name, strlen(name) + 1);
}

static void add_names(struct names *names, const struct wire_value *list)
{
	char name[WIRE_NAME_BYTES_MAX + 1];
	struct wire_value element;
	struct wire_walk walk;

	if (!list->kind || !wire_walk_init(&walk, list->json))
		return;
	while (wire_walk_next(&walk, &element))
		if (wire_string(&element, name, WIRE_NAME_BYTES_MAX))
			add_name(names, name);
}

/* --- Requests and replies --- */

static void ask_round(struct load *l)
{
	const struct members *m = l->members;

	if (!m->has_network_reply)
		finder_send(l, "net", "nodes", ASK_NODES);
	for (size_t i = 0; i < m->load.count && !m->is_foreign; i++) {
		if (l->options->node_count)
			finder_send(l, m->load.at[i], "read", ASK_READ);
		else
			finder_send(l, "*", "status", ASK_STATUS);
	}
}

void members_take(struct load *l, const struct answer *a, const char *line, size_t len)
{
	enum { NODES, STAMP, VOTERS, LEARNERS, LEADER, FIELDS };
	struct members *m = l->members;
	struct wire_value field[FIELDS];
	struct wire_line reply;

	if (a->code == WIRE_UNAVAILABLE || wire_parse(&reply, line, len))
		return;
	wire_line_body(WIRE_NAMES("nodes", "stamp", "voters", "learners", "leader"), &reply, field);
	if (a->msg_id == ASK_NODES) {
		m->has_network_reply = true;
		add_names(&m->network, &field[NODES]);
	} else if (a->msg_id == ASK_READ && field[STAMP].kind) {
		/* A reply through a ring or a group names a node that the load could not address. */
		finder_send(l, contains(&m->load, a->src) ? a->src : m->load.at[0], "status", ASK_STATUS);
	} else if (a->msg_id == ASK_READ) {
		m->is_foreign |= a->code == ANSWER_OK || a->code == WIRE_NO_KEY || a->code == WIRE_NOT_SUPPORTED;
	} else if (a->msg_id == ASK_STATUS && a->code != ANSWER_OK) {
		m->is_ring |= strcmp(a->src, "net") != 0;
	} else if (a->msg_id == ASK_STATUS && !field[VOTERS].kind) {
		m->is_foreign = true;
	} else if (a->msg_id == ASK_STATUS && !m->has_leader && !wire_text_is(field[VOTERS].json, "[]")) {
		m->store.count = 0;
		add_names(&m->store, &field[VOTERS]);
		add_names(&m->store, &field[LEARNERS]);
		m->has_leader = field[LEADER].kind == WIRE_STRING;
	}
}

/* --- The whole --- */

static bool is_decided(const struct members *m)
{
	return m->has_leader || m->is_ring || (m->is_foreign && m->has_network_reply);
}

static struct names *choose(struct members *m)
{
	if (m->store.count)
		return &m->store;
	for (size_t i = 0; i < m->load.count && m->network.count && !m->is_ring; i++)
		if (!strcmp(m->load.at[i], "*") || contains(&m->network, m->load.at[i]))
			return &m->network;
	return &m->load;
}

void members_assign(struct load *l, uint32_t lanes, const sigset_t *signals)
{
	const uint64_t until_ns = l->now + SEARCH_MS * LOAD_MS;
	struct members *m = must_calloc(1, sizeof(*m));
	struct names *nodes;

	l->members = m;
	l->probes = (struct finder){ .enabled = false };
	for (size_t i = 0; i < l->dests; i++)
		add_name(&m->load, l->dest[i].node);
	if (!l->dests)
		add_name(&m->load, "*");
	for (uint64_t round_ns = l->now; !is_decided(m) && l->now < until_ns && !load_is_broken_off(l);) {
		if (l->now >= round_ns) {
			ask_round(l);
			round_ns = l->now + ROUND_MS * LOAD_MS;
		}
		load_await(l, round_ns, signals);
	}
	nodes = choose(m);
	load_assign_clients(l, nodes->at, nodes->count, lanes);
	l->members = nullptr;
	free(m);
}
