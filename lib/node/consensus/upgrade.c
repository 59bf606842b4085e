/*
 * version: guards commands that release 0.1.0 does not understand (MACHINE_WRITE_2) while members may run that release.
 *
 * An old node that applied such a command would diverge unnoticed.  So two conditions precede the first such command:
 * - The leader knows that every member understands it.  Nodes state their version in a field of `hello`, `hello_ok` and
 *   `status_ok`, which old nodes ignore.  Nodes that started together thus know each other's version, even after one
 *   has crashed.  Other members are sent `status`.  Commands wait, and are then refused with the node to upgrade.
 * - The log has the mark `["version",2]`, an entry that is not an object.  An old node rejects any message with the
 *   mark, and cannot accept later entries without it, so a downgraded node falls behind instead of diverging.  A record
 *   in every segment stops an old node that is started on such a directory: it does not know the record, and exits.
 *
 * Once the state machine has applied the mark, these checks stop.
 *
 * Version 3 does not wait for a command that needs it.  A new cluster starts with it, and the leader of an older
 * cluster polls the members until all understand it.  Its entry, which implies version 2, carries the cluster id
 * (identity.c).
 */
#include "lib/base/err.h"
#include "lib/node/inside.h"

#include <stdio.h>
#include <stdlib.h>

enum { PEERS_MAX = 2 * NODE_MEMBERS_MAX, WHY_BYTES = 2 * WIRE_NAME_BYTES_MAX + 100 };
static const uint64_t POLL_NS = UINT64_C(1000000000);
#define RECORD "{\"version\":2}"

struct peer {
	char name[WIRE_NAME_BYTES_MAX + 1];
	uint64_t understands;           /* its version, or 0 */
	uint64_t asked_ns, told_ns;     /* when it was last asked for its version; when it last replied */
};

/* --- Versions of peers --- */

void node_put_version(struct buf *b)
{
	buf_printf(b, ",\"understands\":%d", NODE_VERSION);
}

static struct peer *peer_of(struct node *n, const char *name, size_t len)
{
	struct newer *v = &n->newer;

	for (size_t i = 0; i < v->peers; i++)
		if (wire_text_is((struct wire_text){ name, len }, v->peer[i].name))
			return &v->peer[i];
	if (!v->peer)
		v->peer = must_calloc(PEERS_MAX, sizeof(*v->peer));
	/* When the table is full, drop the oldest peer.  It is asked again if it is still a member. */
	if (v->peers == PEERS_MAX)
		memmove(v->peer, v->peer + 1, --v->peers * sizeof(*v->peer));
	v->peer[v->peers] = (struct peer){ 0 };
	memcpy(v->peer[v->peers].name, name, len);
	return &v->peer[v->peers++];
}

uint64_t version_says(const struct wire_line *line)
{
	return wire_line_number(WIRE_NAMES("understands"), line);
}

void node_heard_version(struct node *n, const struct wire_line *line)
{
	struct peer *p = peer_of(n, line->src.p, line->src.len);

	p->understands = version_says(line);
	p->told_ns = n->now_ns;
	n->newer.heard = true;
}

/* --- The mark --- */

void node_marked(struct node *n)
{
	if (!n->newer.recorded)
		node_record(n, &(struct store_part){ RECORD, sizeof(RECORD) - 1 }, 1);
	n->newer.recorded = true;
}

void version_record(struct node *n)
{
	if (n->newer.recorded)
		node_record(n, &(struct store_part){ RECORD, sizeof(RECORD) - 1 }, 1);
}

bool version_is_record(struct wire_text json)
{
	return wire_text_is(json, RECORD);
}

/* --- Commands that wait --- */

bool version_is_there(const struct node *n)
{
	return !n->machine->version || n->machine->version(n->m) >= 2;
}

void version_hold(struct node *n, const struct origin *o, struct wire_text body)
{
	queue_push(&n->newer.waiting, n->now_ns, o, body);
}

static uint64_t patience(const struct node *n)
{
	return n->options->request_timeout_ns / 2;
}

void version_ask(struct node *n, const char *name)
{
	struct buf *b = node_send(n, name, false);

	buf_puts(b, "\"type\":\"status\",\"msg_id\":1");
	node_send_end(n, b);
}

/* Finds a member not known to understand version 2, preferably one that has replied.  False: there is none. */
static bool find_outdated(struct node *n, struct peer *lacks)
{
	struct standing is;

	driver_standing(n, &is);
	*lacks = (struct peer){ 0 };
	for (uint32_t i = 0; i < is.members.count; i++) {
		const char *name = is.members.member[i].name;
		struct peer *p = strcmp(name, n->id) ? peer_of(n, name, strlen(name)) : NULL;

		if (!p || p->understands >= 2)
			continue;
		if (!p->asked_ns || n->now_ns - p->asked_ns >= patience(n) / 8) {
			version_ask(n, name);
			p->asked_ns = n->now_ns;
		}
		if (!*lacks->name || p->told_ns > lacks->told_ns)
			*lacks = *p;
	}
	return *lacks->name;
}

/* Only recent replies count: a member may have gone back to the older release. */
bool version_all_upgraded(struct node *n)
{
	bool all = true, due = n->now_ns >= n->newer.poll_due_ns, poll = due && n->newer.poll_due_ns;
	uint64_t recent_ns = due ? 2 * POLL_NS : POLL_NS / 2;   /* between polls, only the last poll counts */
	struct standing is;

	if (!due && !n->newer.heard)
		return false;
	n->newer.heard = false;
	n->newer.poll_due_ns = due ? n->now_ns + (poll ? POLL_NS : POLL_NS / 10) : n->newer.poll_due_ns;
	driver_standing(n, &is);
	for (uint32_t i = 0; i < is.members.count; i++) {
		const char *name = is.members.member[i].name;
		struct peer *p = strcmp(name, n->id) ? peer_of(n, name, strlen(name)) : NULL;

		all &= !p || (p->understands >= NODE_VERSION && n->now_ns - p->told_ns < recent_ns);
		if (p && poll)
			version_ask(n, name);
	}
	return all;
}

static void refuse(struct node *n, const struct origin *o, struct wire_text body, const char *name, bool told)
{
	char why[WHY_BYTES];
	struct wire_text what = n->machine->newest(body);

	snprintf(why, sizeof(why), told ? "'%.*s' needs node '%s' upgraded" : "'%.*s' needs every node upgraded, and '%s' is not answering",
		 (int)what.len, what.p, name);
	answer_error(n, o, WIRE_UNAVAILABLE, why);
}

/* This node found the request valid, so "not supported" (10) or "malformed" (12) means an older leader. */
bool version_refused(struct node *n, const struct origin *o, struct wire_text request, struct wire_text said)
{
	static const char error[] = "{\"type\":\"error\",\"code\":1";
	const char *fault, *code = said.p + sizeof(error) - 1;
	struct wire_value type;
	enum machine_class class;

	if (said.len < sizeof(error) + 1 || memcmp(said.p, error, sizeof(error) - 1) != 0 || (*code != '0' && *code != '2'))
		return false;
	wire_body(WIRE_NAMES("type"), request, &type);
	class = n->machine->classify(n->m, (struct wire_text){ type.json.p + 1, type.json.len - 2 }, request, &fault);
	if (class != MACHINE_WRITE_2 && class != MACHINE_KEEP)
		return false;
	refuse(n, o, request, n->leader, true);
	return true;
}

void version_turn(struct node *n)
{
	struct newer *v = &n->newer;
	struct waiting *w = queue_front(&v->waiting);
	struct peer lacks;

	if (!w)
		return;
	if (!n->leads || version_is_there(n)) {
		request_take_again(n, &v->waiting);
		return;
	}
	if (!find_outdated(n, &lacks)) {
		if (v->epoch != n->epoch && driver_propose(n, &TEXT(KV_COMMAND_VERSION), 1))
			v->epoch = n->epoch;
		return;
	}
	for (; w; w = queue_front(&v->waiting)) {
		struct origin o = waiting_origin(w);
		bool told = lacks.told_ns && lacks.told_ns + patience(n) / 8 > w->key;

		if (!told && n->now_ns - w->key < patience(n))
			return;
		refuse(n, &o, waiting_body(w), lacks.name, told);
		queue_pop(&v->waiting);
	}
}

uint64_t version_deadline(const struct node *n)
{
	return n->newer.waiting.count && driver_leads(n) ? n->now_ns + patience(n) / 8 : UINT64_MAX;
}

void version_release(struct node *n)
{
	queue_release(&n->newer.waiting);
	free(n->newer.peer);
}
