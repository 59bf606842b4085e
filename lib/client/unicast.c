/* unicast: see unicast.h */
#include "lib/client/unicast.h"
#include "lib/client/client.h"

#include <stdio.h>
#include <string.h>

/* The wait for a reply to a probe, and for a better candidate after the first reply. */
static const uint64_t PATIENCE_NS = 250 * MS_NS, CHOICE_NS = 50 * MS_NS;
/* After this time without any reply, the server is assumed to ignore probes. */
static const uint64_t SILENCE_NS = 2 * SECOND_NS;
/* Probes by name count from here, so that a late reply is never taken for the reply to a request. */
static const uint64_t FIRST_PROBE_ID = UINT64_C(1) << 52, ROUTER_PROBE_ID = (UINT64_C(1) << 52) - 1;

enum probe { PROBE_FOUND, PROBE_REJECTED, PROBE_SILENT };

/* The results of the probes that precede one attempt. */
struct search {
	struct client *client;
	uint64_t deadline_ns;
	char confirmed[WIRE_NAME_BYTES_MAX + 1];        /* a node that has replied to its name, or empty */
	char unavailable[CLIENT_TEXT_BYTES];            /* the text of the last error 11, or empty */
	enum wire_reason unavailable_reason;
	bool status_replied;            /* any status probe got a reply */
	bool all_down;                  /* netfault's last reply lists every node as down */
};

static void copy_src(char name[static WIRE_NAME_BYTES_MAX + 1], const struct wire_line *line)
{
	snprintf(name, WIRE_NAME_BYTES_MAX + 1, "%.*s", (int)line->src.len, line->src.p);
}

/* --- Requests without a session --- */

static bool send_probe(struct search *s, const char *to, uint64_t msg_id)
{
	struct client *c = s->client;

	buf_clear(&c->line, SIZE_MAX);
	wire_begin(&c->line, c->name, strlen(c->name), to, strlen(to));
	buf_printf(&c->line, "\"type\":\"%s\",\"msg_id\":%ju", msg_id == ROUTER_PROBE_ID ? "nodes" : "status",
		   (uintmax_t)msg_id);
	wire_end(&c->line);
	return !link_send(&c->link, c->line.at, c->line.len, s->deadline_ns);
}

static void note_router(struct search *s, const struct wire_line *reply)
{
	struct wire_text nodes = client_field(reply, "nodes").json, down = client_field(reply, "down").json;

	s->all_down = client_is(reply, "nodes_ok") && nodes.len > strlen("[]") && nodes.len == down.len;
}

/* Notes a reply to any probe, however late.  Returns false for error 11, which a node sends while it reads its log. */
static bool note_reply(struct search *s, const struct wire_line *reply, uint64_t msg_id)
{
	uint64_t code;

	if (msg_id == ROUTER_PROBE_ID && wire_text_is(reply->src, "net"))
		note_router(s, reply);
	s->status_replied |= !msg_id || msg_id >= FIRST_PROBE_ID;
	if (msg_id >= FIRST_PROBE_ID && client_is(reply, "status_ok"))
		copy_src(s->confirmed, reply);
	if (!client_is_error(reply, WIRE_UNAVAILABLE))
		return true;
	s->unavailable_reason = wire_reason_of(reply);
	return !client_error(reply, &code, s->unavailable);
}

/* Waits for a reply to this probe, or until a node is confirmed. */
static bool hear_probe(struct search *s, struct wire_line *reply, uint64_t msg_id, uint64_t until_ns)
{
	struct client *c = s->client;
	uint64_t replied;
	char *line;
	size_t len;

	while (!*s->confirmed && link_line(&c->link, &line, &len, until_ns) == 1) {
		if (!wire_parse(reply, line, len) && wire_text_is(reply->dest, c->name) &&
		    wire_u64(&reply->in_reply_to, &replied) && note_reply(s, reply, replied) && replied == msg_id)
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
 * failed the last try.  Such a node is chosen only if no better one follows.  A node that is outvoted refuses a backup, and may be
 * the only one that "*" leads to.  Its leader is the candidate in its place.
 */
static enum probe probe_any(struct search *s, char node[static WIRE_NAME_BYTES_MAX + 1], uint64_t until_ns)
{
	enum { NONE, OUTSIDER, VOTER, SERVING, FRESH } best = NONE, rank;
	char name[WIRE_NAME_BYTES_MAX + 1];
	struct wire_value leader, outvoted;
	struct wire_line reply;

	until_ns = earlier(until_ns, monotonic_ns() + PATIENCE_NS);
	if (!send_probe(s, "*", 0))
		return PROBE_REJECTED;
	while (best != FRESH && hear_probe(s, &reply, 0, until_ns)) {
		if (!client_is(&reply, "status_ok") || !client_field(&reply, "voters").kind)
			return PROBE_REJECTED;
		leader = client_field(&reply, "leader");
		outvoted = client_field(&reply, "outvoted");
		if (!wire_true(&outvoted) || !wire_string(&leader, name, WIRE_NAME_BYTES_MAX))
			copy_src(name, &reply);
		if (!is_voter(&reply, name))
			rank = OUTSIDER;
		else if (leader.kind != WIRE_STRING)
			rank = VOTER;
		else
			rank = strcmp(name, s->client->unicast.last) ? FRESH : SERVING;
		if (rank > best) {
			best = rank;
			memcpy(node, name, sizeof(name));
		}
		until_ns = earlier(until_ns, monotonic_ns() + CHOICE_NS);
	}
	return best == NONE ? PROBE_SILENT : PROBE_FOUND;
}

/* A router may reach a node through "*" or a group, and yet not know its name. */
static enum probe probe_name(struct search *s, const char *node, uint64_t until_ns)
{
	struct unicast *u = &s->client->unicast;
	uint64_t msg_id = FIRST_PROBE_ID + u->probes++;
	struct wire_line reply;

	if (!send_probe(s, node, msg_id))
		return PROBE_REJECTED;
	if (!hear_probe(s, &reply, msg_id, earlier(until_ns, monotonic_ns() + u->probes * PATIENCE_NS)))
		return PROBE_SILENT;
	return client_is(&reply, "status_ok") ? PROBE_FOUND : PROBE_REJECTED;
}

/*
 * Probes until a node is confirmed or the time is up.  Returns false if the request must go to "*".
 *
 * A node that replies to "*" in both halves of the time, but never to its name, is behind a router that drops that name.
 */
static bool run_search(struct search *s, bool idempotent)
{
	uint64_t now = monotonic_ns(), half_ns = now + (s->deadline_ns > now ? (s->deadline_ns - now) / 2 : 0);
	uint64_t silence_ns = earlier(half_ns, now + SILENCE_NS);
	const struct link *link = &s->client->link;
	char node[WIRE_NAME_BYTES_MAX + 1];
	bool named_early = false;

	for (; !*s->confirmed && now < s->deadline_ns; now = monotonic_ns()) {
		bool late = now >= half_ns;
		enum probe result;

		if (late && idempotent)
			return false;
		if (!idempotent && !s->status_replied && !s->all_down && now >= silence_ns) {
			s->client->unicast.unprobed = true;
			/* A node that receives the request replies to this probe first. */
			send_probe(s, "*", 0);
			return false;
		}
		result = probe_any(s, node, late ? s->deadline_ns : half_ns);
		if (*s->confirmed)
			break;
		if (result == PROBE_SILENT && !idempotent && !s->status_replied)
			send_probe(s, "net", ROUTER_PROBE_ID);
		if (result == PROBE_FOUND && late && named_early)
			return false;
		if (result == PROBE_FOUND && link->in >= 0) {
			named_early |= !late;
			/* An idempotent request keeps the second half of its time for the reply. */
			result = probe_name(s, node, idempotent ? half_ns : s->deadline_ns);
		}
		if (result == PROBE_REJECTED || link->in < 0)
			return false;
	}
	return *s->confirmed || !idempotent;
}

const char *unicast_find(struct client *c, const struct request *r, uint64_t deadline_ns)
{
	struct search s = { .client = c, .deadline_ns = deadline_ns };

	if (!run_search(&s, r->idempotent))
		return "*";
	if (*s.confirmed)
		return memcpy(c->unicast.last, s.confirmed, sizeof(s.confirmed));
	if (*s.unavailable) {
		c->why = memcpy(c->answered, s.unavailable, sizeof(s.unavailable));
		c->answered_reason = s.unavailable_reason;
	}
	return nullptr;
}

/* Another server may imitate the rest of a status, and ignore the field. */
bool unicast_is_refused(const struct unicast *u, const struct wire_line *line)
{
	return u->unprobed && client_is(line, "status_ok") && client_field(line, "understands").kind;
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
