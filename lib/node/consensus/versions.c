/* versions: see versions.h. */
#include "lib/base/clock.h"
#include "lib/base/err.h"
#include "lib/node/consensus/state.h"

#define QUERY_ID "1"

constexpr uint64_t CHECK_NS = 1'000'000'000;
constexpr uint64_t REPORT_NS = 60 * CHECK_NS;
constexpr size_t MARK_BYTES = 256;      /* in the log, with its records */

/* --- The table --- */

static struct peer_version *find_peer(struct versions *versions, struct wire_text name)
{
	for (struct peer_version *peer = versions->peer; peer < versions->peer + versions->peers; peer++)
		if (wire_text_is(name, peer->name))
			return peer;
	return nullptr;
}

static struct peer_version *add_peer(struct versions *versions, struct wire_text name)
{
	struct peer_version *peer = &versions->peer[versions->peers++];

	*peer = (struct peer_version){ .is_new = true };
	memcpy(peer->name, name.p, name.len);
	return peer;
}

static void follow_configuration(struct consensus *c)
{
	struct versions *versions = &c->versions;
	struct standing standing;

	consensus_standing(c, &standing);
	versions->awaits_join = !standing.members.count;
	if (versions->awaits_join)
		return;
	for (uint32_t i = versions->peers; i-- > 0;)
		if (!members_find(&standing.members, versions->peer[i].name))
			versions->peer[i] = versions->peer[--versions->peers];
	for (uint32_t i = 0; i < standing.members.count; i++) {
		const char *name = standing.members.member[i].name;

		if (!env_is_self(c->env, name) && !find_peer(versions, wire_text_of(name)))
			add_peer(versions, wire_text_of(name))->may_be_old = c->env->options->join;
	}
}

/* An empty node learns the versions from the replies to its hello, so its first check can wait. */
void versions_start(struct consensus *c)
{
	follow_configuration(c);
	if (consensus_started_empty(c))
		c->versions.check_ns = c->env->now_ns + CHECK_NS;
	for (uint32_t i = 0; i < c->versions.peers; i++)
		c->versions.peer[i].may_be_old = !consensus_started_empty(c);
}

static void forget(struct peer_version *peer)
{
	if (peer->release == RELEASE_REFUSED)
		return;
	peer->may_be_old |= peer->release == RELEASE_SUPPORTED;
	peer->release = RELEASE_UNKNOWN;
	peer->has_returned = false;
	peer->awaited_ns = 0;
}

void versions_peer_down(struct consensus *c, const char *name)
{
	struct peer_version *peer = find_peer(&c->versions, wire_text_of(name));

	if (!peer)
		return;
	forget(peer);
	peer->may_be_old = true;
}

/* The mark that founds a cluster has an odd id (identity.c). */
void versions_note_mark(struct consensus *c, const struct mark *mark)
{
	c->versions.has_raising_mark |= mark->version >= NODE_BASE_VERSION && mark->id % 2 == 0;
}

/* --- Asking --- */

/* As a line to a client, the query also reaches a refused member. */
void consensus_ask_status(struct consensus *c, const char *name)
{
	buf_printf(outbox_begin_to_client(c->outbox, wire_text_of(name)),
		   "\"type\":\"status\",\"msg_id\":" QUERY_ID ",\"understands\":%d", NODE_VERSION);
	outbox_end_to_client(c->outbox);
}

static void ask(struct consensus *c, struct peer_version *peer)
{
	consensus_ask_status(c, peer->name);
	peer->is_new = false;
	peer->asked_ns = c->env->now_ns;
	if (peer->has_returned && !peer->awaited_ns)
		peer->awaited_ns = c->env->now_ns;
}

static void ask_unless_recent(struct consensus *c, struct peer_version *peer)
{
	if (c->env->now_ns - peer->asked_ns >= c->env->options->heartbeat_ns)
		ask(c, peer);
}

/* In a raised store, a follower also asks the members that it has not heard, so that its first entries as a leader need not wait. */
static bool needs_query(const struct versions *versions, const struct peer_version *peer)
{
	if (peer->release == RELEASE_UNKNOWN)
		return peer->is_new || peer->has_returned || (versions->has_raising_mark && !peer->was_supported);
	return peer->release == RELEASE_REFUSED;
}

static uint64_t silence_ns(const struct consensus *c)
{
	return later(CHECK_NS, c->env->options->election_max_ns);
}

/* Without hints from the network, only its silence shows that a member may have restarted. */
static bool is_silent(const struct consensus *c, const struct peer_version *peer)
{
	return c->env->now_ns - peer->heard_ns >= silence_ns(c);
}

static void report_refusal(struct consensus *c, struct peer_version *peer)
{
	if (c->env->now_ns < peer->report_ns)
		return;
	peer->report_ns = c->env->now_ns + REPORT_NS;
	warn("node '%s' " CONSENSUS_REFUSED_RELEASE, peer->name);
}

void consensus_watch_versions(struct consensus *c)
{
	struct versions *versions = &c->versions;

	if (c->env->now_ns < versions->check_ns)
		return;
	versions->check_ns = c->env->now_ns + CHECK_NS;
	follow_configuration(c);
	for (struct peer_version *peer = versions->peer; peer < versions->peer + versions->peers; peer++) {
		if (peer->release == RELEASE_REFUSED)
			report_refusal(c, peer);
		if (is_silent(c, peer))
			forget(peer);
		if (needs_query(versions, peer))
			ask(c, peer);
	}
}

/* The other checks can wait for a turn that happens anyway. */
uint64_t consensus_versions_deadline(const struct consensus *c)
{
	for (uint32_t i = 0; i < c->versions.peers; i++)
		if (c->versions.peer[i].release == RELEASE_REFUSED)
			return c->versions.check_ns;
	return UINT64_MAX;
}

/* --- Statements --- */

enum peer_release consensus_stated_release(const struct wire_line *line)
{
	bool is_status = wire_text_is(line->type, "status_ok");
	struct wire_value field;
	uint64_t version;

	if (!is_status && !wire_text_is(line->type, "status") && !wire_text_starts(line->type, TEXT("hello")))
		return RELEASE_UNKNOWN;
	wire_line_body(WIRE_NAMES("understands"), line, &field);
	if (wire_u64(&field, &version))
		return version >= NODE_BASE_VERSION ? RELEASE_SUPPORTED : RELEASE_REFUSED;
	return is_status && wire_text_is(line->in_reply_to.json, QUERY_ID) ? RELEASE_REFUSED : RELEASE_UNKNOWN;
}

static void refuse(struct consensus *c, struct peer_version *peer, const struct wire_line *line)
{
	/* The member's replies to hello are dropped, so empty nodes would found another cluster beside its data. */
	if (wire_line_number(WIRE_NAMES("last_index"), line))
		members_add(&c->founding.announced, line->src);
	if (peer->release == RELEASE_REFUSED)
		return;
	peer->release = RELEASE_REFUSED;
	for (enum lane lane = 0; lane < LANES; lane++)
		outbox_cancel(c->outbox, peer->name, lane);
	report_refusal(c, peer);
}

/* A leader is about to send data, so it does not wait for the next check. */
static void note_return(struct consensus *c, struct peer_version *peer)
{
	peer->has_returned = true;
	if (c->view.leads)
		ask_unless_recent(c, peer);
}

void versions_meet_leader(struct consensus *c, const struct wire_line *line)
{
	struct versions *versions = &c->versions;
	struct peer_version *peer;

	if (!versions->awaits_join || versions->peers == MEMBERS_MAX || find_peer(versions, line->src))
		return;
	peer = add_peer(versions, line->src);
	if (consensus_stated_release(line) == RELEASE_UNKNOWN)
		ask(c, peer);
}

/* A leader sends this request before it adds a joiner.  Unlike that of a client, it has a version or a cluster id. */
static bool is_check_of_joiner(const struct wire_line *line)
{
	return wire_text_is(line->type, "status") &&
	       (consensus_stated_release(line) != RELEASE_UNKNOWN || node_sender(line) != IDENTITY_NONE);
}

bool consensus_admits_release(struct consensus *c, const struct wire_line *line)
{
	struct peer_version *peer;

	if (c->versions.awaits_join && is_check_of_joiner(line))
		versions_meet_leader(c, line);
	peer = find_peer(&c->versions, line->src);
	if (!peer)
		return true;
	peer->heard_ns = c->env->now_ns;
	switch (consensus_stated_release(line)) {
	case RELEASE_SUPPORTED:
		peer->release = RELEASE_SUPPORTED;
		peer->is_new = false;
		peer->was_supported = true;
		break;
	case RELEASE_REFUSED:
		refuse(c, peer, line);
		break;
	case RELEASE_UNKNOWN:
		if (peer->release == RELEASE_UNKNOWN && !peer->has_returned)
			note_return(c, peer);
		break;
	}
	return peer->release != RELEASE_REFUSED;
}

/* --- Queries --- */

bool consensus_refuses(struct consensus *c, const char *name)
{
	const struct peer_version *peer = find_peer(&c->versions, wire_text_of(name));

	return peer && peer->release == RELEASE_REFUSED;
}

json_t *consensus_refused_members(const struct consensus *c)
{
	json_t *names = json_array();

	for (uint32_t i = 0; i < c->versions.peers; i++)
		if (c->versions.peer[i].release == RELEASE_REFUSED)
			json_array_append_new(names, json_string(c->versions.peer[i].name));
	return names;
}

/* The configuration may have changed since the last check. */
static struct peer_version *find_member(struct consensus *c, const char *name)
{
	if (!find_peer(&c->versions, wire_text_of(name)))
		follow_configuration(c);
	return find_peer(&c->versions, wire_text_of(name));
}

/* Returns true if the member has ignored the query for this long since its return.  Otherwise it repeats the query. */
static bool ignores_query(struct consensus *c, struct peer_version *peer, uint64_t patience_ns)
{
	if (peer->awaited_ns && c->env->now_ns - peer->awaited_ns >= patience_ns)
		return true;
	ask_unless_recent(c, peer);
	return false;
}

/* An old release stores a snapshot that it cannot load, and exits.  So a member that returns gets time to state its version. */
bool consensus_may_send_snapshot(struct consensus *c, const char *name)
{
	struct peer_version *peer = find_member(c, name);

	if (!peer || peer->release == RELEASE_SUPPORTED)
		return true;
	if (peer->release == RELEASE_REFUSED || !consensus_may_send_entries(c, name))
		return false;
	return !peer->may_be_old || ignores_query(c, peer, c->env->options->election_min_ns);
}

/* An old release exits at the mark too.  A member that has stated a supported version once does not wait again. */
bool consensus_may_send_entries(struct consensus *c, const char *name)
{
	struct peer_version *peer = c->versions.has_raising_mark ? find_member(c, name) : nullptr;

	if (!peer || peer->was_supported)
		return true;
	return peer->release != RELEASE_REFUSED && ignores_query(c, peer, silence_ns(c));
}

bool consensus_may_log_mark(struct consensus *c)
{
	uint64_t voters = 0, supported = 0;
	struct standing standing;
	bool can_commit;

	consensus_standing(c, &standing);
	for (uint32_t i = 0; i < standing.members.count; i++) {
		const struct member *member = &standing.members.member[i];
		const struct peer_version *peer = find_peer(&c->versions, wire_text_of(member->name));

		if (!member->voter)
			continue;
		voters |= UINT64_C(1) << i;
		if (env_is_self(c->env, member->name) || (peer && peer->release == RELEASE_SUPPORTED))
			supported |= UINT64_C(1) << i;
	}
	/* The mark locks the others out, so the supported voters must be able to elect a leader as well as to commit. */
	can_commit = !c->protocol->can_commit || c->protocol->can_commit(c->driver, supported);
	return can_commit && consensus_is_quorum(c, supported, voters) && c->hooks->log_fits(c->env->node, MARK_BYTES);
}
