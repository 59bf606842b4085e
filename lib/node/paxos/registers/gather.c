/*
 * paxos_gather: collects the registers for a backup: for each, the highest-ballot value in a phase 1 quorum.
 *
 * The quorum includes an acceptor of any value chosen before the request, and every proposer with a higher ballot knew
 * that value.  So the highest-ballot value is the chosen one, or a change of it that may still be chosen.  The requests
 * are `sync` messages, as a newly added member sends, but the local acceptor learns nothing from the replies.
 *
 * In the restored cluster all acceptors start with the same value and ballot, which is below any ballot of its members.
 */
#include "lib/base/err.h"
#include "lib/node/paxos/inside.h"

static const uint64_t RETRY_NS = 200 * UINT64_C(1000000);       /* the retry interval for silent acceptors */

static const struct paxos_ballot restored_ballot = { .round = 1, .node = "backup" };

/* Stores `is`, with its value `text`, unless `found` has a chosen value or an equal or higher ballot. */
static void keep(struct register_table *found, const char *instance, const struct paxos_register *is, struct wire_text text)
{
	struct stored_register *r = register_table_find(found, instance);

	if (!is->accepted.round && !is->chosen)
		return;
	if (r && (r->chosen || (!is->chosen && paxos_ballot_cmp(&is->accepted, &r->accepted) <= 0)))
		return;
	r = register_table_put(found, instance, (struct store_pos){ 0 });
	r->accepted = is->accepted;
	r->change = is->change;
	r->chosen = is->chosen;
	stored_register_set_value(r, text);
}

static void keep_own(const struct paxos_driver *d, struct register_table *found)
{
	for (const struct stored_register *r = d->regs.oldest; r; r = r->newer)
		keep(found, r->instance, &(struct paxos_register){ .accepted = r->accepted, .change = r->change, .chosen = r->chosen },
		     (struct wire_text){ r->text, r->len });
}

/* --- Asking --- */

/* Returns the member's position in the configuration, or config->count if it is not a member. */
static uint32_t place_of(const struct paxos_config *config, const char *name)
{
	uint32_t at = 0;

	while (at < config->count && strcmp(config->member[at].name, name) != 0)
		at++;
	return at;
}

static void request_page(struct paxos_driver *d, uint32_t at, bool page_came)
{
	struct gather *g = &d->gather;
	struct paxos_message m = { .type = PAXOS_SYNC, .epoch = g->epoch, .after = g->from[at].after };

	if (!paxos_pages_due(&g->from[at], node_now(d->node), page_came))
		return;
	m.round = g->nonce;
	snprintf(m.peer, sizeof(m.peer), "%s", paxos_config_chosen(d->core)->member[at].name);
	paxos_driver_send(d, &m);
}

static void request_pages(struct paxos_driver *d)
{
	const struct paxos_config *config = paxos_config_chosen(d->core);
	struct gather *g = &d->gather;

	for (uint32_t i = 0; i < config->count; i++)
		if (config->member[i].voter && !(g->complete >> i & 1) && i != place_of(config, node_id(d->node)))
			request_page(d, i, false);
	g->retry_ns = node_now(d->node) + RETRY_NS;
}

static void begin(struct paxos_driver *d)
{
	const struct paxos_config *config = paxos_config_chosen(d->core);
	struct gather *g = &d->gather;

	register_table_release(&g->found);
	*g = (struct gather){ .running = true, .began = node_now(d->node) + 1, .epoch = config->epoch, .version = config->version };
	g->nonce = node_directory_seed(d->node) % PAXOS_SLOT_MAX + 1;
	register_table_init(&g->found, node_seed(d->node));
}

/* True once a quorum has sent its registers, in reply to requests of `since` or later.  Else call again. */
static bool gather(struct paxos_driver *d, uint64_t since)
{
	const struct paxos_config *config = paxos_config_chosen(d->core);
	uint32_t at = place_of(config, node_id(d->node));
	struct gather *g = &d->gather;

	if (g->version != config->version || (!g->running && g->began < since))
		begin(d);
	if (g->running && at < config->count && !(g->complete >> at & 1) && paxos_votes(d->core) &&
	    paxos_synced_epoch(d->core) == config->epoch && node_records_durable(d->node) >= d->synced_records) {
		keep_own(d, &g->found);
		g->complete |= UINT64_C(1) << at;
		g->running = !paxos_suffices(d->core, g->complete);
	}
	if (g->running && g->retry_ns <= node_now(d->node))
		request_pages(d);
	return !g->running && g->began >= since;
}

/*
 * A voter that has only accepted a leave still needs a quorum of the former voters.  So the node that left is needed
 * until a quorum of the new voters has stored the new epoch, which is what their complete replies prove.
 */
bool paxos_driver_may_retire(void *p, const char *name)
{
	struct paxos_driver *d = p;

	return strcmp(paxos_config_chosen(d->core)->changed.name, name) != 0 || gather(d, 1);
}

void paxos_driver_gathered(struct paxos_driver *d, const struct paxos_message *m)
{
	const struct paxos_config *config = paxos_config_chosen(d->core);
	uint32_t at = place_of(config, m->peer);
	struct gather *g = &d->gather;
	enum paxos_page page;

	if (!g->running || at == config->count || g->version != config->version || m->epoch != g->epoch || !m->complete ||
	    (m->digest && m->round != g->nonce))
		return;
	if (config->member[at].incarnation ? config->member[at].incarnation != m->incarnation : m->learner)
		return;
	page = paxos_pages_receive(&g->from[at], m);
	if (page == PAXOS_PAGE_STRAY)
		return;
	for (uint32_t i = 0; i < m->count; i++)
		keep(&g->found, m->registers[i].instance, &m->registers[i], d->in.text[i]);
	if (page == PAXOS_PAGE_MORE) {
		request_page(d, at, true);
		return;
	}
	g->complete |= UINT64_C(1) << at;
	g->running = !paxos_suffices(d->core, g->complete);
}

/* --- Records --- */

static void write_records(struct paxos_driver *d, const struct register_table *found, struct buf *records)
{
	/* Reserve round 1, so that no member's first ballot has the round of the restored registers. */
	if (found->count)
		buf_puts(records, "{\"reserved\":1}\n");
	for (struct stored_register *r = found->oldest; r; r = r->newer) {
		r->promised = r->accepted = restored_ballot;
		paxos_record_register(&d->text, r);
		buf_add(records, d->text.at, d->text.len);
		buf_add(records, r->text, r->len);
		buf_puts(records, "}\n");
	}
}

bool paxos_driver_beside(void *p, uint64_t since, struct buf *records)
{
	struct paxos_driver *d = p;
	struct gather *g = &d->gather;
	struct register_table own;

	if (!since) {
		register_table_init(&own, node_seed(d->node));
		keep_own(d, &own);
		write_records(d, &own, records);
		register_table_release(&own);
		return true;
	}
	if (!gather(d, since))
		return false;
	write_records(d, &g->found, records);
	return true;
}
