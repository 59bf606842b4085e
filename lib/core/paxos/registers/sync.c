/*
 * sync: registers over changes of voters.
 *
 * Registers have no log that would order them with a change, so every change of voters begins an epoch (it is in the
 * configuration), and an acceptor votes on registers only for proposers of its own epoch, and only once it has, of each
 * register, all that was chosen before.  For that it fetches them from so many of the voters before that every quorum of
 * phase 2 has one of them (any quorum of phase 1 does, of two voters either one), each in the new epoch already, so that it
 * votes in the old one no more: one of them took part in whatever the old one chose.  And from one that had all that was
 * chosen before the old one, as one that voted in it has.  Or it fetches them from one that is done.  A leader begins no
 * change before a quorum of phase 2 is done, so one of those is among them.  So the first proposer's quorum finds whatever
 * was chosen, though voters come and go one by one until none of those that chose it is left, and though one lost its disk.
 *
 * The sources also meet every quorum of phase 1, so the acceptor inherits the promise of each ballot that has proposed.
 * Otherwise the new epoch could choose a value in a lower ballot, and a stray acceptance would later replace it.
 *
 * Only voters fetch, and they start with a probe.  Its reply has the source's flags and a summary of its registers.  If
 * that equals the local summary, the pages would change nothing, so the source counts as read.  Otherwise:
 *
 * - A voter of the epoch before reads all useful sources in parallel, because clients wait for it.
 * - A newcomer lacks most values, so it reads one source at a time, and waits a while for one that is done.  If a page
 *   is overdue it adds a second source, and continues with the one that delivers first.
 *
 * An older release replies to a probe with its first page.
 */
#include "lib/core/kit/knob.h"
#include "lib/core/paxos/core.h"

#include <string.h>

#define SYNC_REGISTERS KNOB(SYNC_REGISTERS, 256)  /* in a message */

enum {
	PROBE_HEARTBEATS = 4,           /* between probes */
	PAGE_HEARTBEATS = 20,           /* until a page is overdue, at least */
	COMPLETE_HEARTBEATS = 40,       /* for which a newcomer accepts only a source that is done */
	NEWCOMER_SOURCES_MAX = 2,       /* that send pages at the same time */
};

uint64_t paxos_epoch(const struct paxos *c)
{
	return paxos_config_chosen(c)->epoch;
}

bool paxos_is_synced(const struct paxos *c)
{
	return c->synced_epoch == paxos_epoch(c);
}

/* The next change relies on this epoch's registers, so they must survive a crash. */
uint64_t paxos_durable_epoch(const struct paxos *c)
{
	return c->durable >= c->synced_record ? c->synced_epoch : 0;
}

static void done(struct paxos *c)
{
	c->synced_epoch = paxos_epoch(c);
	c->sync_ns = 0;
	c->out->synced = true;
	c->synced_record = paxos_ask(c);
	/* From now on we vote ourselves. */
	paxos_synod_restart(c);
}

/* The voters of the epoch before: one of them was another. */
static void voters_before(const struct paxos *c, struct paxos_config *before)
{
	const struct paxos_member *was;
	uint32_t at = 0;

	*before = *paxos_config_chosen(c);
	before->quorums = before->quorums_before;
	was = &before->changed;
	if (!was->name[0])
		return;
	while (at < before->count && !paxos_name_is(before->member[at].name, was->name))
		at++;
	if (at == before->count && before->count < PAXOS_MEMBERS_MAX)
		before->count++;
	if (at < before->count)
		before->member[at] = *was;
}

/*
 * All that was chosen before the epoch before this one.  Before the first there was nothing, but who lost its disk
 * cannot say so.
 */
static bool is_whole(const struct paxos *c)
{
	return c->synced_epoch + 1 == paxos_epoch(c) && (c->born || c->synced_epoch > 0);
}

/* This node's bit among the members of the epoch before, if it voted there. */
static uint64_t own_vote(const struct paxos *c, const struct paxos_config *before)
{
	const struct paxos_member *self = paxos_config_find(before, c->id);

	return self && self->voter && paxos_counts(c, NULL, self) ? UINT64_C(1) << (self - before->member) : 0;
}

static void judge(struct paxos *c)
{
	bool whole = c->before_whole || is_whole(c);
	struct paxos_config before;
	uint64_t set;

	voters_before(c, &before);
	set = c->before_told | own_vote(c, &before);
	/* Without stated quorums, a joiner that was given count1 alone may have used the least count2 that meets it. */
	if (!before.stated && c->base.count1 && !paxos_is_quorum(c, &before, PAXOS_PHASE_1, set))
		return;
	if (whole && !paxos_is_quorum(c, &before, PAXOS_PHASE_2, ~set) &&
	    !paxos_is_quorum(c, &before, PAXOS_PHASE_1, ~set))
		done(c);
}

void paxos_epoch_begins(struct paxos *c, uint64_t before)
{
	/* Both go by position, which any change can shift. */
	memset(c->source, 0, sizeof(c->source));
	c->before_told = c->first_probe_ns = c->next_source_ns = 0;
	paxos_synod_restart(c);
	if (before == paxos_epoch(c))
		return;
	/* What we say in it goes only once we are in it for good. */
	c->out->epoch = true;
	paxos_ask(c);
	c->before_whole = false;
	c->sync_ns = c->now_ns + 1;
	if (!paxos_is_synced(c))
		judge(c);
}

/* --- Fetching --- */

/* NULL: it is not a member, and did not leave with this epoch. */
static struct paxos_source *source_of(struct paxos *c, const char *peer)
{
	const struct paxos_config *config = paxos_config_chosen(c);
	const struct paxos_member *m = paxos_config_find(config, peer);

	if (m)
		return &c->source[m - config->member];
	return paxos_name_is(config->changed.name, peer) ? &c->source[PAXOS_MEMBERS_MAX] : NULL;
}

/* A learner would have to fetch again after its promotion, which begins an epoch. */
static bool needs_registers(const struct paxos *c)
{
	const struct paxos_member *self = paxos_config_find(paxos_config_chosen(c), c->id);

	return !paxos_is_synced(c) && self && self->voter && paxos_counts(c, NULL, self);
}

static bool is_newcomer(const struct paxos *c)
{
	struct paxos_config before;

	voters_before(c, &before);
	return !is_whole(c) || !own_vote(c, &before);
}

static uint64_t heartbeats(const struct paxos *c, uint64_t count)
{
	return count * c->options.heartbeat_ns;
}

void paxos_source_alive(struct paxos *c, const char *name)
{
	struct paxos_source *source = paxos_is_synced(c) ? NULL : source_of(c, name);

	if (source)
		source->alive_ns = c->now_ns;
}

static bool may_add_source(const struct paxos *c)
{
	uint32_t sending = 0;

	if (!is_newcomer(c))
		return true;
	for (size_t i = 0; i < PAXOS_SOURCES; i++)
		sending += c->source[i].reading && c->now_ns - c->source[i].alive_ns < heartbeats(c, PAGE_HEARTBEATS);
	return c->now_ns >= c->next_source_ns && sending < NEWCOMER_SOURCES_MAX;
}

static void send_sync(struct paxos *c, const char *peer, const struct paxos_source *source)
{
	struct paxos_message *m = paxos_send(c, peer, PAXOS_SYNC);

	m->epoch = paxos_epoch(c);
	m->probe = !source->reading;
	m->after = source->reading ? source->pages.after : "";
}

/* Sends a probe, or repeats the request for a page. */
static void ask(struct paxos *c, const char *peer)
{
	struct paxos_source *source = source_of(c, peer);

	if (source && (source->reading || may_add_source(c)) && paxos_pages_due(&source->pages, c->now_ns, false))
		send_sync(c, peer, source);
}

static void request_page(struct paxos *c, const char *peer, struct paxos_source *source)
{
	uint64_t took_ns = source->reading ? c->now_ns - source->requested_ns : 0;

	c->next_source_ns = c->now_ns + heartbeats(c, PAGE_HEARTBEATS) + 2 * took_ns;
	source->reading = true;
	source->requested_ns = source->alive_ns = c->now_ns;
	paxos_pages_due(&source->pages, c->now_ns, true);
	send_sync(c, peer, source);
}

void paxos_sync_tick(struct paxos *c)
{
	const struct paxos_peer *p;
	const char *left;

	if (!needs_registers(c)) {
		c->sync_ns = 0;
		return;
	}
	if (c->now_ns < c->sync_ns)
		return;
	c->sync_ns = c->now_ns + heartbeats(c, PROBE_HEARTBEATS);
	judge(c);
	if (paxos_is_synced(c))
		return;
	if (!c->first_probe_ns)
		c->first_probe_ns = c->now_ns;
	for (uint32_t i = 0; i < c->peers; i++)
		if (c->peer[i].member)
			ask(c, c->peer[i].name);
	/* Who left with this change has its registers still. */
	left = paxos_config_chosen(c)->changed.name;
	p = paxos_peer_find(c, left);
	if (left[0] && !paxos_name_is(left, c->id) && !(p && p->member))
		ask(c, left);
}

static size_t position_behind(struct paxos *c, const char *after)
{
	const struct paxos_acceptor *a = after && after[0] ? paxos_register_find(c, after, 0) : NULL;

	return a ? (size_t)(a - c->acceptor) + 1 : 0;
}

/* As one who is asked: in the order of the table, which only grows. */
void paxos_recv_sync(struct paxos *c, const struct paxos_message *m)
{
	bool complete = paxos_is_synced(c);
	struct paxos_message *reply;
	size_t at = position_behind(c, m->after), end;

	if (m->epoch != paxos_epoch(c))
		return;
	end = c->acceptors - at < SYNC_REGISTERS ? c->acceptors : at + SYNC_REGISTERS;
	if (m->probe)
		end = at;
	for (size_t i = at; i < end; i++) {
		PAXOS_RESERVE(&c->memory, c->telling, c->telling_room, c->tellings + 1);
		paxos_register_at(c, i, &c->telling[c->tellings++]);
	}
	reply = paxos_send(c, m->peer, PAXOS_SYNC_OK);
	reply->epoch = m->epoch;
	reply->after = at > 0 ? c->acceptor[at - 1].instance : "";
	reply->digest = at > 0 ? c->acceptor[at - 1].digest : PAXOS_DIGEST_EMPTY;
	reply->round = m->round;
	reply->count = (uint32_t)c->tellings;
	reply->more = end < c->acceptors;
	reply->summary = m->probe ? paxos_registers_summary(c) : 0;
	reply->complete = complete;
	reply->known = is_whole(c);
	reply->incarnation = c->options.incarnation;
	reply->learner = !c->born;
	reply->after_persist = paxos_is_pending(c);
}

/* The full tables of two nodes can differ, so the limit on registers does not apply here. */
static void take(struct paxos *c, const struct paxos_register *r, uint32_t at)
{
	struct paxos_acceptor *a = r->instance ? paxos_register_find(c, r->instance, SIZE_MAX) : NULL;
	bool news = false, text = false;
	struct paxos_register_out *o;

	if (!a)
		return;
	if (paxos_ballot_cmp(&r->promised, &a->promised) > 0) {
		a->promised = r->promised;
		news = true;
	}
	if (paxos_ballot_cmp(&r->accepted, &a->accepted) > 0) {
		a->accepted = r->accepted;
		a->change = r->change;
		news = true;
		text = !a->chosen;
	}
	if (r->chosen && !a->chosen)
		a->chosen = news = text = true;
	if (paxos_ballot_cmp(&a->accepted, &a->promised) > 0)
		a->promised = a->accepted;
	if (!news)
		return;
	o = paxos_register_persist(c, a);
	o->take = text;
	o->at = at;
	if (a->chosen)
		paxos_register_is(c, a);
}

/* The sender's bit among the members of the epoch before, if this directory of it voted there. */
static uint64_t vote_of(const struct paxos *c, const struct paxos_message *m)
{
	const struct paxos_member *member;
	struct paxos_config before;

	voters_before(c, &before);
	member = paxos_config_find(&before, m->peer);
	if (!member || !member->voter || (member->incarnation ? member->incarnation != m->incarnation : m->learner))
		return 0;
	return UINT64_C(1) << (member - before.member);
}

/* We have every register of the sender, as of a time at which it had these flags. */
static void count_source(struct paxos *c, const struct paxos_message *m, bool complete, bool whole)
{
	if (complete) {
		done(c);
		return;
	}
	c->before_whole |= whole;
	c->before_told |= vote_of(c, m);
	judge(c);
}

static bool should_read(const struct paxos *c, const struct paxos_message *m)
{
	bool useful = (vote_of(c, m) & ~c->before_told) || (m->known && !c->before_whole && !is_whole(c));
	bool waits = is_newcomer(c) && c->now_ns - c->first_probe_ns < heartbeats(c, COMPLETE_HEARTBEATS);

	return may_add_source(c) && (m->complete || (useful && !waits));
}

static void recv_summary(struct paxos *c, const struct paxos_message *m, struct paxos_source *source)
{
	/* The backoff is for a probe that is lost, or that an older release answers with a page. */
	if (!source->reading)
		source->pages.asked_ns = source->pages.wait_ns = 0;
	if (m->summary == paxos_registers_summary(c))
		count_source(c, m, m->complete, m->known);
	else if (!source->reading && should_read(c, m))
		request_page(c, m->peer, source);
}

static void recv_page(struct paxos *c, const struct paxos_message *m, struct paxos_source *source)
{
	enum paxos_page page = paxos_pages_take(&source->pages, m);

	if (page == PAXOS_PAGE_STRAY)
		return;
	for (uint32_t i = 0; i < m->count; i++)
		take(c, &m->registers[i], i);
	if (source->reading && is_newcomer(c))
		for (size_t i = 0; i < PAXOS_SOURCES; i++)
			c->source[i].reading = &c->source[i] == source;
	if (page == PAXOS_PAGE_MORE) {
		if (source->reading || should_read(c, m))
			request_page(c, m->peer, source);
		return;
	}
	if (source->reading)
		c->next_source_ns = 0;
	source->reading = false;
	count_source(c, m, source->pages.complete, source->pages.known);
}

void paxos_recv_sync_ok(struct paxos *c, const struct paxos_message *m)
{
	struct paxos_source *source = source_of(c, m->peer);

	if (!source || m->epoch != paxos_epoch(c) || paxos_is_synced(c))
		return;
	if (m->summary)
		recv_summary(c, m, source);
	else
		recv_page(c, m, source);
}
