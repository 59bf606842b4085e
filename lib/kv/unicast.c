/* unicast: see unicast.h */
#include "lib/kv/unicast.h"
#include "lib/kv/client.h"

#include <stdio.h>
#include <string.h>

/* The wait for a reply to a probe, and for a better candidate after the first reply. */
static const uint64_t PATIENCE_NS = 250 * MS_NS, CHOICE_NS = 50 * MS_NS;
/* Probes by name count from here, so that a late reply is never taken for the reply to a request. */
static const uint64_t FIRST_PROBE_ID = UINT64_C(1) << 52;

enum probe { PROBE_FOUND, PROBE_REJECTED, PROBE_SILENT };

static void copy_src(char name[static WIRE_NAME_BYTES_MAX + 1], const struct wire_line *line)
{
	snprintf(name, WIRE_NAME_BYTES_MAX + 1, "%.*s", (int)line->src.len, line->src.p);
}

/* --- Requests without a session --- */

static bool send_probe(struct client *c, const char *to, uint64_t msg_id, uint64_t deadline_ns)
{
	buf_clear(&c->line, SIZE_MAX);
	wire_begin(&c->line, c->name, strlen(c->name), to, strlen(to));
	buf_printf(&c->line, "\"type\":\"status\",\"msg_id\":%ju", (uintmax_t)msg_id);
	wire_end(&c->line);
	return !link_send(&c->link, c->line.at, c->line.len, deadline_ns);
}

/* Waits for a reply to a probe.  Skips error 11, which a node sends while it reads its log. */
static bool hear_probe(struct client *c, struct wire_line *reply, uint64_t msg_id, uint64_t until_ns)
{
	char *line;
	size_t len;

	while (link_line(&c->link, &line, &len, until_ns) == 1) {
		if (!wire_parse(reply, line, len) && wire_text_is(reply->dest, c->name) &&
		    client_is_reply(reply, msg_id) && !client_is_error(reply, WIRE_UNAVAILABLE))
			return true;
		if (monotonic_ns() >= until_ns)
			break;
	}
	return false;
}

static bool is_voter(const struct wire_line *status, const char *name)
{
	struct wire_value voter;
	struct wire_walk walk;

	if (!wire_walk_init(&walk, client_field(status, "voters").json))
		return false;
	while (wire_walk_next(&walk, &voter))
		if (wire_is(&voter, name))
			return true;
	return false;
}

/*
 * Finds a candidate among the nodes that reply to "*".  The fastest may be waiting to join, or have no leader, or have
 * failed the last try.  Such a node is chosen only if no better one follows.
 */
static enum probe probe_any(struct client *c, char node[static WIRE_NAME_BYTES_MAX + 1], uint64_t deadline_ns)
{
	enum { NONE, OUTSIDER, VOTER, SERVING, FRESH } best = NONE, rank;
	uint64_t until_ns = earlier(deadline_ns, monotonic_ns() + PATIENCE_NS);
	char name[WIRE_NAME_BYTES_MAX + 1];
	struct wire_line reply;

	if (!send_probe(c, "*", 0, deadline_ns))
		return PROBE_REJECTED;
	while (best != FRESH && hear_probe(c, &reply, 0, until_ns)) {
		if (!client_is(&reply, "status_ok") || !client_field(&reply, "voters").kind)
			return PROBE_REJECTED;
		copy_src(name, &reply);
		if (!is_voter(&reply, name))
			rank = OUTSIDER;
		else if (client_field(&reply, "leader").kind != WIRE_STRING)
			rank = VOTER;
		else
			rank = strcmp(name, c->unicast.last) ? FRESH : SERVING;
		if (rank > best) {
			best = rank;
			copy_src(node, &reply);
		}
		until_ns = earlier(until_ns, monotonic_ns() + CHOICE_NS);
	}
	return best == NONE ? PROBE_SILENT : PROBE_FOUND;
}

/* A router may reach a node through "*" or a group, and yet not know its name. */
static enum probe probe_name(struct client *c, const char *node, uint64_t deadline_ns)
{
	uint64_t msg_id = FIRST_PROBE_ID + c->unicast.probes++;
	struct wire_line reply;

	if (!send_probe(c, node, msg_id, deadline_ns))
		return PROBE_REJECTED;
	if (!hear_probe(c, &reply, msg_id, earlier(deadline_ns, monotonic_ns() + c->unicast.probes * PATIENCE_NS)))
		return PROBE_SILENT;
	return client_is(&reply, "status_ok") ? PROBE_FOUND : PROBE_REJECTED;
}

const char *unicast_find(struct client *c, uint64_t deadline_ns)
{
	uint64_t now = monotonic_ns(), until_ns = now + (deadline_ns > now ? (deadline_ns - now) / 2 : 0);
	char node[WIRE_NAME_BYTES_MAX + 1];
	enum probe result;

	do {
		result = probe_any(c, node, until_ns);
		if (result == PROBE_FOUND && c->link.in >= 0)
			result = probe_name(c, node, until_ns);
	} while (result == PROBE_SILENT && c->link.in >= 0 && monotonic_ns() < until_ns);
	if (result != PROBE_FOUND)
		return "*";
	return memcpy(c->unicast.last, node, sizeof(node));
}

/* --- Changes with a session --- */

void unicast_expect(struct unicast *u, const struct wire_line *reply)
{
	if (wire_u64(&reply->in_reply_to, &u->read_id))
		copy_src(u->reader, reply);
}

void unicast_observe(struct unicast *u, const struct wire_line *line)
{
	if (u->read_id && client_is_reply(line, u->read_id) && !wire_text_is(line->src, u->reader))
		u->broadcast = true;
	if (u->broadcast && !*u->writer && (client_is(line, "txn_ok") || client_is(line, "write_ok")))
		copy_src(u->writer, line);
}

const char *unicast_writer(struct unicast *u, const struct request *r)
{
	if (r->seq)
		*u->writer = '\0';
	return *u->writer ? u->writer : "*";
}
