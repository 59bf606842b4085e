/*
 * versions: the table of the versions that the other members understand.  upgrade.c explains what a version protects.
 *
 * A node states its version in the field `understands` of `hello`, `hello_ok` and `status_ok`.  Every release replies to
 * `status`.  While the cluster may need a later version, each node polls the others, and shares its table:
 *
 *     {"type":"versions","understands":5,"versions":[["n2",5,1],["n3",4,2]]}   a message to the peers that know it
 *     {"versions":[["n2",5,1],["n3",4,2]],"truncate":0}                        a record in each segment
 *
 * So any later leader knows the version of a member that is down.  The record ends like a commit record (commit_record.c),
 * so older releases read it as one without effect, and the cluster can still be downgraded.
 *
 * A row has a name, a version and a serial number.  A node that observes another version than its row has, as after a
 * downgrade, increments the serial number.  Of two rows the greater serial number wins, and then the lower version.  A
 * member's own recent statement overrides both.  A wrong row can delay a mark or lock out a member, but cannot make
 * replicas differ.
 */
#include "lib/base/clock.h"
#include "lib/base/err.h"
#include "lib/base/cli/value.h"
#include "lib/node/consensus/state.h"

#include <inttypes.h>

enum {
	PEERS_MAX = 2 * NODE_MEMBERS_MAX,
	SHARING_VERSION = 5,            /* the first whose nodes know the message `versions` */
	FOUNDING_POLLS = 4,             /* per election timeout, because a poll can be lost */
	MEMBERS_PER_POLL = 8,           /* a larger cluster polls less often, because each node polls all others */
};
static const uint64_t POLL_NS = UINT64_C(1000000000);
#define RECORD_BEGIN "{\"versions\":"

/* --- The table --- */

static struct peer_version *peer_of(struct versions *versions, struct wire_text name)
{
	struct peer_version *peer;

	for (size_t i = 0; i < versions->peers; i++)
		if (wire_text_is(name, versions->peer[i].name))
			return &versions->peer[i];
	if (!versions->peer)
		versions->peer = must_calloc(PEERS_MAX, sizeof(*versions->peer));
	/* When the table is full, drop the oldest peer.  It is asked again if it is still a member. */
	if (versions->peers == PEERS_MAX)
		memmove(versions->peer, versions->peer + 1, --versions->peers * sizeof(*versions->peer));
	peer = &versions->peer[versions->peers++];
	*peer = (struct peer_version){};
	memcpy(peer->name, name.p, name.len);
	return peer;
}

/* A walk over the other members of the newest configuration. */
struct walk {
	struct standing standing;
	uint32_t position;
};

static struct peer_version *next_member(struct consensus *c, struct walk *walk)
{
	while (walk->position < walk->standing.members.count) {
		const char *name = walk->standing.members.member[walk->position++].name;

		if (!env_is_self(c->env, name))
			return peer_of(&c->versions, wire_text_of(name));
	}
	return nullptr;
}

static struct peer_version *first_member(struct consensus *c, struct walk *walk)
{
	consensus_standing(c, &walk->standing);
	walk->position = 0;
	return next_member(c, walk);
}

static void set_row(struct consensus *c, struct peer_version *peer, uint64_t version, uint64_t serial)
{
	peer->version = version;
	peer->serial = earlier(serial, WIRE_NUMBER_MAX);
	c->versions.changed = true;
}

static struct peer_version *observe(struct consensus *c, const struct wire_line *line)
{
	struct peer_version *peer = peer_of(&c->versions, line->src);
	uint64_t version = wire_line_number(WIRE_NAMES("understands"), line);

	if (version != peer->version || !peer->serial)
		set_row(c, peer, version, peer->serial + 1);
	peer->replied_ns = c->env->now_ns;
	c->versions.has_news = true;
	return peer;
}

/* --- Rows as JSON --- */

static void put_rows(struct consensus *c, struct buf *b)
{
	const char *separator = "";
	struct walk walk;

	buf_putc(b, '[');
	for (const struct peer_version *peer = first_member(c, &walk); peer; peer = next_member(c, &walk)) {
		if (!peer->serial)
			continue;
		buf_printf(b, "%s[", separator);
		wire_put_string(b, peer->name, strlen(peer->name));
		buf_printf(b, ",%" PRIu64 ",%" PRIu64 "]", peer->version, peer->serial);
		separator = ",";
	}
	buf_putc(b, ']');
}

static void merge_row(struct consensus *c, struct peer_version *peer, uint64_t version, uint64_t serial)
{
	bool is_recent = peer->replied_ns && c->env->now_ns - peer->replied_ns < POLL_NS;

	if (serial < peer->serial || (serial == peer->serial && version >= peer->version))
		return;
	if (is_recent && version != peer->version)
		set_row(c, peer, peer->version, serial + 1);
	else
		set_row(c, peer, version, serial);
}

static void merge_rows(struct consensus *c, struct wire_text object)
{
	char name[WIRE_NAME_BYTES_MAX + 1];
	struct wire_value rows, row, cell[3];
	struct wire_walk walk;
	uint64_t version, serial;

	wire_body(WIRE_NAMES("versions"), object, &rows);
	if (rows.kind != WIRE_OTHER || !wire_walk_init(&walk, rows.json))
		return;
	while (wire_walk_next(&walk, &row))
		if (value_elements(row, cell, 3) == 3 && wire_string(&cell[0], name, WIRE_NAME_BYTES_MAX) &&
		    wire_u64(&cell[1], &version) && wire_u64(&cell[2], &serial) && !env_is_self(c->env, name))
			merge_row(c, peer_of(&c->versions, wire_text_of(name)), version, serial);
}

/* --- The record --- */

void versions_record(struct consensus *c)
{
	struct buf text = {};

	if (!c->versions.recorded || c->upgrade.recorded == NODE_VERSION)
		return;
	buf_puts(&text, RECORD_BEGIN);
	put_rows(c, &text);
	buf_puts(&text, c->protocol->record_end);
	storage_append_text(c->storage, (struct wire_text){ text.at, text.len });
	buf_release(&text);
}

bool versions_load(struct consensus *c, struct wire_text json)
{
	struct wire_walk w = { json.p, json.p + json.len };

	if (!WIRE_TAKE(&w, RECORD_BEGIN))
		return false;
	merge_rows(c, json);
	c->versions.recorded = true;
	c->versions.changed = false;
	return true;
}

/* --- Messages --- */

static void ask(struct consensus *c, struct peer_version *peer)
{
	consensus_ask_version(c, peer->name);
	peer->asked_ns = c->env->now_ns;
}

void consensus_ask_version(struct consensus *c, const char *name)
{
	outbox_send(c->outbox, name, "\"type\":\"status\",\"msg_id\":1");
}

static void send_table(struct consensus *c, struct peer_version peer)
{
	struct buf *message = outbox_begin(c->outbox, peer.name, false);

	buf_printf(message, "\"type\":\"versions\",\"understands\":%d,\"versions\":", NODE_VERSION);
	put_rows(c, message);
	outbox_end(c->outbox);
}

/* The table follows the reply to a poll, which shows that the peer knows the message. */
uint64_t consensus_note_version(struct consensus *c, const struct wire_line *line)
{
	struct peer_version peer = *observe(c, line);

	if (peer.version >= SHARING_VERSION && c->env->now_ns < c->versions.share_due_ns &&
	    wire_text_is(line->type, "status_ok"))
		send_table(c, peer);
	return peer.version;
}

void versions_receive(struct consensus *c, const struct wire_line *line)
{
	if (!consensus_is_same_cluster(c, line))
		return;
	c->versions.received = true;
	observe(c, line);
	merge_rows(c, line->body);
}

uint64_t consensus_share_versions(struct consensus *c, bool may_record)
{
	struct versions *versions = &c->versions;
	bool records = versions->changed && may_record;
	struct walk walk;

	/* In a cluster without an id, the upgraded nodes start the exchange.  A node that has started empty follows them. */
	if (!identity_is_id(c->view.cluster_id) && !c->commit_record.loaded_last && !versions->received)
		return UINT64_MAX;
	if (records) {
		versions->changed = false;
		versions->recorded = true;
		versions_record(c);
	}
	if (records || c->env->now_ns >= versions->share_due_ns) {
		for (struct peer_version *peer = first_member(c, &walk); peer; peer = next_member(c, &walk))
			ask(c, peer);
		versions->share_due_ns = c->env->now_ns + POLL_NS * (1 + walk.standing.members.count / MEMBERS_PER_POLL);
	}
	return versions->share_due_ns;
}

/* --- Queries --- */

struct peer_version consensus_peer_version(struct consensus *c, const char *name)
{
	return *peer_of(&c->versions, wire_text_of(name));
}

/* Prefers the member that has replied most recently. */
bool consensus_find_outdated(struct consensus *c, uint32_t version, uint64_t ask_every_ns, struct peer_version *found)
{
	struct walk walk;

	*found = (struct peer_version){};
	for (struct peer_version *peer = first_member(c, &walk); peer; peer = next_member(c, &walk)) {
		if (peer->version >= version)
			continue;
		if (!peer->asked_ns || c->env->now_ns - peer->asked_ns >= ask_every_ns)
			ask(c, peer);
		if (!*found->name || peer->replied_ns > found->replied_ns)
			*found = *peer;
	}
	return *found->name;
}

bool consensus_refresh_versions(struct consensus *c, uint64_t since_ns)
{
	bool complete = true;
	struct walk walk;

	for (struct peer_version *peer = first_member(c, &walk); peer; peer = next_member(c, &walk)) {
		if (peer->replied_ns >= since_ns)
			continue;
		complete = false;
		if (peer->asked_ns < since_ns)
			ask(c, peer);
	}
	return complete;
}

bool versions_has_older_member(struct consensus *c)
{
	struct walk walk;

	for (const struct peer_version *peer = first_member(c, &walk); peer; peer = next_member(c, &walk))
		if (peer->serial && peer->version < KV_FOUNDING_VERSION)
			return true;
	return false;
}

/* A quorum must understand the first mark, or it is never committed.  Any other member gets one election timeout to reply. */
bool versions_allow_founding(struct consensus *c)
{
	struct versions *versions = &c->versions;
	uint64_t now_ns = c->env->now_ns, timeout_ns = c->env->options->election_min_ns;
	uint64_t members = 0, known = 0;
	struct standing standing;

	if (versions_has_older_member(c))
		return true;
	if (versions->founding_epoch != c->view.epoch) {
		versions->founding_epoch = c->view.epoch;
		versions->founding_ns = now_ns + timeout_ns;
	}
	consensus_standing(c, &standing);
	for (uint32_t i = 0; i < standing.members.count; i++) {
		const char *name = standing.members.member[i].name;
		struct peer_version *peer = env_is_self(c->env, name) ? nullptr : peer_of(versions, wire_text_of(name));

		members |= UINT64_C(1) << i;
		if (!peer || peer->serial)
			known |= UINT64_C(1) << i;
		else if (!peer->asked_ns || now_ns - peer->asked_ns >= timeout_ns / FOUNDING_POLLS)
			ask(c, peer);
	}
	return known == members || (now_ns >= versions->founding_ns && consensus_is_quorum(c, known, members));
}

/* Unless a command requires the id, only recent replies count: a member may have gone back to the older release. */
bool versions_allow_id(struct consensus *c)
{
	struct versions *versions = &c->versions;
	uint64_t now_ns = c->env->now_ns;
	bool complete = true, due = now_ns >= versions->poll_due_ns, poll = due && versions->poll_due_ns;
	uint64_t recent_ns = due ? 2 * POLL_NS : POLL_NS / 2;   /* between polls, only the last poll counts */
	struct walk walk;

	if (!due && !versions->has_news)
		return false;
	versions->has_news = false;
	if (due)
		versions->poll_due_ns = now_ns + (poll ? POLL_NS : POLL_NS / 10);
	for (const struct peer_version *peer = first_member(c, &walk); peer; peer = next_member(c, &walk)) {
		complete &= peer->version >= 3 && now_ns - peer->replied_ns < recent_ns;
		if (poll)
			consensus_ask_version(c, peer->name);
	}
	return complete;
}
