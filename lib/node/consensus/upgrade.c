/*
 * upgrade: guards commands that release 0.1.0 does not understand (MACHINE_WRITE_2) while members may run that release.
 *
 * An old node that applied such a command would diverge unnoticed.  So two conditions precede the first such command:
 * - The leader knows that every member understands it.  Nodes state their version in a field of `hello`, `hello_ok` and
 *   `status_ok`, which old nodes ignore.  Nodes that started together thus know each other's version, even after one
 *   has crashed.  Other members are sent `status`.  Commands wait meanwhile (requests/upgrade_wait.c).
 * - The log has the mark `["version",2]`, an entry that is not an object.  An old node rejects any message with the
 *   mark, and cannot accept later entries without it, so a downgraded node falls behind instead of diverging.  A record
 *   in every segment stops an old node that is started on such a directory: it does not know the record, and exits.
 *
 * Once the state machine has applied the mark, these checks stop.
 *
 * Version 3 does not wait for a command that needs it.  A new cluster starts with it, and the leader of an older
 * cluster polls the members until all understand it.  Its entry, which implies version 2, carries the cluster id
 * (identity.c).
 *
 * Version 4 (MACHINE_WRITE_4) is guarded like version 2, against releases up to 0.3.0, by the mark `["version",4]`.  That
 * mark follows the entry of version 3.  A cluster that needs no such command can still be downgraded.
 */
#include "lib/base/err.h"
#include "lib/node/consensus/state.h"

enum { PEERS_MAX = 2 * NODE_MEMBERS_MAX };
static const uint64_t POLL_NS = UINT64_C(1000000000);
#define RECORD_2 "{\"version\":2}"
#define RECORD_4 "{\"version\":4}"

/* --- The record --- */

void upgrade_record(struct consensus *c)
{
	if (c->upgrade.recorded)
		storage_append_text(c->storage, c->upgrade.recorded == 4 ? TEXT(RECORD_4) : TEXT(RECORD_2));
}

void consensus_record_version_mark(struct consensus *c, uint32_t version)
{
	if (c->upgrade.recorded >= version)
		return;
	c->upgrade.recorded = version;
	upgrade_record(c);
}

bool upgrade_load(struct consensus *c, struct wire_text json)
{
	if (wire_text_is(json, RECORD_2))
		c->upgrade.recorded = 2;
	else if (wire_text_is(json, RECORD_4))
		c->upgrade.recorded = 4;
	else
		return false;
	return true;
}

/* --- Versions of peers --- */

static struct peer_version *peer_of(struct upgrade *upgrade, struct wire_text name)
{
	struct peer_version *peer;

	for (size_t i = 0; i < upgrade->peers; i++)
		if (wire_text_is(name, upgrade->peer[i].name))
			return &upgrade->peer[i];
	if (!upgrade->peer)
		upgrade->peer = must_calloc(PEERS_MAX, sizeof(*upgrade->peer));
	/* When the table is full, drop the oldest peer.  It is asked again if it is still a member. */
	if (upgrade->peers == PEERS_MAX)
		memmove(upgrade->peer, upgrade->peer + 1, --upgrade->peers * sizeof(*upgrade->peer));
	peer = &upgrade->peer[upgrade->peers++];
	*peer = (struct peer_version){ 0 };
	memcpy(peer->name, name.p, name.len);
	return peer;
}

uint64_t consensus_note_version(struct consensus *c, const struct wire_line *line)
{
	struct peer_version *peer = peer_of(&c->upgrade, line->src);

	peer->version = wire_line_number(WIRE_NAMES("understands"), line);
	peer->replied_ns = c->env->now_ns;
	c->upgrade.has_news = true;
	return peer->version;
}

void consensus_ask_version(struct consensus *c, const char *name)
{
	outbox_send(c->outbox, name, "\"type\":\"status\",\"msg_id\":1");
}

/* Prefers the member that has replied most recently. */
bool consensus_find_outdated(struct consensus *c, uint32_t version, uint64_t ask_every_ns, struct peer_version *found)
{
	struct standing standing;

	consensus_standing(c, &standing);
	*found = (struct peer_version){ 0 };
	for (uint32_t i = 0; i < standing.members.count; i++) {
		const char *name = standing.members.member[i].name;
		struct peer_version *peer;

		if (env_is_self(c->env, name))
			continue;
		peer = peer_of(&c->upgrade, wire_text_of(name));
		if (peer->version >= version)
			continue;
		if (!peer->asked_ns || c->env->now_ns - peer->asked_ns >= ask_every_ns) {
			consensus_ask_version(c, name);
			peer->asked_ns = c->env->now_ns;
		}
		if (!*found->name || peer->replied_ns > found->replied_ns)
			*found = *peer;
	}
	return *found->name;
}

bool consensus_refresh_versions(struct consensus *c, uint64_t since_ns)
{
	struct standing standing;
	bool complete = true;

	consensus_standing(c, &standing);
	for (uint32_t i = 0; i < standing.members.count; i++) {
		const char *name = standing.members.member[i].name;
		struct peer_version *peer;

		if (env_is_self(c->env, name))
			continue;
		peer = peer_of(&c->upgrade, wire_text_of(name));
		if (peer->replied_ns >= since_ns)
			continue;
		complete = false;
		if (peer->asked_ns < since_ns) {
			consensus_ask_version(c, name);
			peer->asked_ns = c->env->now_ns;
		}
	}
	return complete;
}

/* Only recent replies count: a member may have gone back to the older release. */
bool upgrade_is_complete(struct consensus *c)
{
	struct upgrade *upgrade = &c->upgrade;
	uint64_t now_ns = c->env->now_ns;
	bool complete = true, due = now_ns >= upgrade->poll_due_ns, poll = due && upgrade->poll_due_ns;
	uint64_t recent_ns = due ? 2 * POLL_NS : POLL_NS / 2;   /* between polls, only the last poll counts */
	struct standing standing;

	if (!due && !upgrade->has_news)
		return false;
	upgrade->has_news = false;
	if (due)
		upgrade->poll_due_ns = now_ns + (poll ? POLL_NS : POLL_NS / 10);
	consensus_standing(c, &standing);
	for (uint32_t i = 0; i < standing.members.count; i++) {
		const char *name = standing.members.member[i].name;
		const struct peer_version *peer;

		if (env_is_self(c->env, name))
			continue;
		peer = peer_of(upgrade, wire_text_of(name));
		complete &= peer->version >= 3 && now_ns - peer->replied_ns < recent_ns;
		if (poll)
			consensus_ask_version(c, name);
	}
	return complete;
}
