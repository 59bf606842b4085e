/* sync: see sync.h. */
#include "lib/core/paxos/registers/sync.h"
#include "lib/core/kit/knob.h"
#include "lib/core/paxos/registers/epoch.h"
#include "lib/core/paxos/registers/requests.h"
#include "lib/core/paxos/registers/table.h"
#include "lib/core/paxos/state/cluster.h"
#include "lib/core/paxos/state/identity.h"

#define SYNC_REGISTERS KNOB(SYNC_REGISTERS, 256)  /* in a page */

enum {
	PROBE_HEARTBEATS = 4,           /* between probes */
	PAGE_HEARTBEATS = 20,           /* until a page is overdue, at least */
	SYNCED_HEARTBEATS = 40,         /* for which a newcomer accepts only a synced source */
	NEWCOMER_SOURCES_MAX = 2,       /* that send pages at the same time */
};

static uint64_t heartbeats_ns(const struct paxos_server *s, uint64_t count)
{
	return count * s->options.heartbeat_ns;
}

void paxos_sync_config_chosen(struct paxos_registers *r, uint64_t previous_epoch)
{
	/* Sources and votes are stored by position, which any change can shift. */
	r->sync = (struct paxos_sync){ .probe_ns = r->sync.probe_ns };
	r->inherited.voters = 0;
	paxos_requests_restart(r);
	if (paxos_epoch(r->server) == previous_epoch)
		return;
	r->sync.probe_ns = r->server->now_ns + 1;
	paxos_epoch_start(r);
}

void paxos_sync_resume(struct paxos_registers *r)
{
	if (r->sync.probe_ns == 0 && !paxos_is_synced(r->server))
		r->sync.probe_ns = r->server->now_ns + 1;
}

/* --- Requests --- */

/* nullptr: it is not a member, and did not leave with this epoch. */
static struct paxos_source *source_of(struct paxos_registers *r, const char *name)
{
	const struct paxos_config *config = paxos_config_in_force(r->server);
	const struct paxos_member *member = paxos_config_find(config, name);

	if (member)
		return &r->sync.source[member - config->member];
	return paxos_name_is(config->changed.name, name) ? &r->sync.source[PAXOS_MEMBERS_MAX] : nullptr;
}

void paxos_sync_source_is_sending(struct paxos_registers *r, const char *name)
{
	struct paxos_source *source = paxos_is_synced(r->server) ? nullptr : source_of(r, name);

	if (source)
		source->alive_ns = r->server->now_ns;
}

static bool may_add_source(const struct paxos_registers *r)
{
	const struct paxos_server *s = r->server;
	uint32_t sending = 0;

	if (!paxos_is_newcomer(s))
		return true;
	for (const struct paxos_source *source = r->sync.source; source < r->sync.source + PAXOS_SOURCES; source++)
		sending += source->is_reading && s->now_ns - source->alive_ns < heartbeats_ns(s, PAGE_HEARTBEATS);
	return s->now_ns >= r->sync.next_source_ns && sending < NEWCOMER_SOURCES_MAX;
}

static void send_request(struct paxos_server *s, const char *name, const struct paxos_source *source)
{
	struct paxos_message *m = paxos_send(s, name, PAXOS_SYNC);

	m->epoch = paxos_epoch(s);
	m->probe = !source->is_reading;
	m->after = source->is_reading ? source->pages.after : "";
}

/* Sends a probe, or repeats the request for a page. */
static void poll_source(struct paxos_registers *r, const char *name)
{
	struct paxos_source *source = source_of(r, name);

	if (source && (source->is_reading || may_add_source(r)) && paxos_pages_due(&source->pages, r->server->now_ns, false))
		send_request(r->server, name, source);
}

static void poll_sources(struct paxos_registers *r)
{
	struct paxos_server *s = r->server;
	const char *changed = paxos_config_in_force(s)->changed.name;
	const struct paxos_peer *p = paxos_peer_find(s, changed);

	if (r->sync.first_probe_ns == 0)
		r->sync.first_probe_ns = s->now_ns;
	for (uint32_t i = 0; i < s->peer_count; i++)
		if (s->peer[i].is_member)
			poll_source(r, s->peer[i].name);
	/* A server that this epoch has removed still has its registers. */
	if (!paxos_name_is_null(changed) && !paxos_name_is(changed, s->self.name) && !(p && p->is_member))
		poll_source(r, changed);
}

void paxos_sync_tick(struct paxos_registers *r)
{
	const struct paxos_server *s = r->server;

	/* A learner would have to fetch again after its promotion, which starts an epoch. */
	if (paxos_is_synced(s) || !paxos_own_vote(s, paxos_config_in_force(s))) {
		r->sync.probe_ns = 0;
		return;
	}
	if (s->now_ns < r->sync.probe_ns)
		return;
	r->sync.probe_ns = s->now_ns + heartbeats_ns(s, PROBE_HEARTBEATS);
	paxos_epoch_review(r);
	if (!paxos_is_synced(s))
		poll_sources(r);
}

/* --- The source --- */

static void add_page(struct paxos_registers *r, struct paxos_message *reply, size_t first)
{
	r->sync_registers.count = 0;
	reply->count = (uint32_t)paxos_min(r->table.count - first, SYNC_REGISTERS);
	for (size_t i = first; i < first + reply->count; i++)
		*PAXOS_APPEND(&r->memory, r->sync_registers) = paxos_table_describe(&r->table.item[i]);
	if (reply->count > 0)
		reply->registers = r->sync_registers.item;
}

void paxos_sync_receive_request(struct paxos_registers *r, const struct paxos_message *m)
{
	struct paxos_server *s = r->server;
	const struct paxos_register_state *after = m->after ? paxos_table_find(r, m->after) : nullptr;
	size_t first = after ? (size_t)(after - r->table.item) + 1 : 0;
	struct paxos_message *reply;

	if (m->epoch != paxos_epoch(s))
		return;
	reply = paxos_send(s, m->peer, PAXOS_SYNC_OK);
	reply->epoch = m->epoch;
	reply->round = m->round;        /* the requester's nonce */
	reply->complete = paxos_is_synced(s);
	reply->known = paxos_has_history(s);
	reply->after_persist = paxos_has_unflushed_records(s);
	paxos_sign_vote(s, reply);

	reply->after = after ? after->name : "";
	reply->digest = after ? after->names_digest : PAXOS_DIGEST_EMPTY;
	if (m->probe)
		reply->summary = paxos_table_summary(r);
	else
		add_page(r, reply, first);
	reply->more = first + reply->count < r->table.count;
}

/* --- Replies --- */

static bool should_read(const struct paxos_registers *r, const struct paxos_message *m)
{
	const struct paxos_server *s = r->server;
	bool awaits_synced = paxos_is_newcomer(s) && s->now_ns - r->sync.first_probe_ns < heartbeats_ns(s, SYNCED_HEARTBEATS);

	return may_add_source(r) && (m->complete || (!awaits_synced && paxos_epoch_needs_source(r, m)));
}

static void request_page(struct paxos_registers *r, const char *name, struct paxos_source *source)
{
	struct paxos_server *s = r->server;
	uint64_t last_page_ns = source->is_reading ? s->now_ns - source->requested_ns : 0;

	r->sync.next_source_ns = s->now_ns + heartbeats_ns(s, PAGE_HEARTBEATS) + 2 * last_page_ns;
	source->is_reading = true;
	source->requested_ns = source->alive_ns = s->now_ns;
	paxos_pages_due(&source->pages, s->now_ns, true);
	send_request(s, name, source);
}

static void receive_summary(struct paxos_registers *r, const struct paxos_message *m, struct paxos_source *source)
{
	/* The backoff is for a probe that is lost. */
	if (!source->is_reading)
		source->pages.requested_ns = source->pages.timeout_ns = 0;
	if (m->summary == paxos_table_summary(r))
		paxos_epoch_count_source(r, m, m->complete, m->known);
	else if (!source->is_reading && should_read(r, m))
		request_page(r, m->peer, source);
}

static void receive_page(struct paxos_registers *r, const struct paxos_message *m, struct paxos_source *source)
{
	enum paxos_page page = paxos_pages_receive(&source->pages, m);

	if (page == PAXOS_PAGE_STRAY)
		return;
	paxos_epoch_merge(r, m);
	if (source->is_reading && paxos_is_newcomer(r->server))
		for (size_t i = 0; i < PAXOS_SOURCES; i++)
			r->sync.source[i].is_reading = &r->sync.source[i] == source;
	if (page == PAXOS_PAGE_MORE) {
		if (source->is_reading || should_read(r, m))
			request_page(r, m->peer, source);
		return;
	}
	if (source->is_reading)
		r->sync.next_source_ns = 0;
	source->is_reading = false;
	paxos_epoch_count_source(r, m, source->pages.complete, source->pages.known);
}

void paxos_sync_receive_reply(struct paxos_registers *r, const struct paxos_message *m)
{
	struct paxos_source *source = source_of(r, m->peer);

	if (!source || m->epoch != paxos_epoch(r->server) || paxos_is_synced(r->server))
		return;
	if (m->summary)
		receive_summary(r, m, source);
	else
		receive_page(r, m, source);
}
