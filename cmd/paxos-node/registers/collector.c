/* See collector.h. */
#include "cmd/paxos-node/registers/collector.h"

#include <assert.h>
#include <stdio.h>

static const uint64_t RETRY_NS = 200 * UINT64_C(1000000);
static const uint64_t SINCE_ANY_TIME = 1;

void register_collector_init(struct register_collector *collector, const struct register_store *store,
			     struct register_sender *sender)
{
	*collector = (struct register_collector){ .node = store->node, .core = store->core, .store = store, .sender = sender };
	register_table_init(&collector->collection.found, node_seed(collector->node));
}

void register_collector_release(struct register_collector *collector)
{
	register_table_release(&collector->collection.found);
}

/* --- Merging --- */

static void merge_table(struct register_table *found, const struct register_table *table)
{
	for (const struct stored_register *reg = table->oldest; reg; reg = reg->newer) {
		struct paxos_register candidate = {
			.instance = reg->instance,
			.accepted = reg->accepted,
			.change = reg->change,
			.chosen = reg->chosen,
		};

		register_table_merge(found, &candidate, (struct wire_text){ reg->text, reg->len });
	}
}

/* --- Requests --- */

/* Returns config->count if the node is not a member. */
static uint32_t member_index(const struct paxos_config *config, const char *name)
{
	uint32_t index = 0;

	while (index < config->count && strcmp(config->member[index].name, name) != 0)
		index++;
	return index;
}

static bool is_complete(const struct register_collection *collection, uint32_t member)
{
	return collection->complete & (UINT64_C(1) << member);
}

static void mark_complete(struct register_collector *collector, uint32_t member)
{
	struct register_collection *collection = &collector->collection;

	assert(collection->is_running);
	assert(member < PAXOS_MEMBERS_MAX);
	collection->complete |= UINT64_C(1) << member;
	collection->is_running = !paxos_suffices(collector->core, collection->complete);
}

static void request_page(struct register_collector *collector, uint32_t member, bool has_received_page)
{
	const struct paxos_config *config = paxos_config_chosen(collector->core);
	struct register_collection *collection = &collector->collection;
	struct paxos_pages *pages = &collection->pages[member];
	struct paxos_message sync = {
		.type = PAXOS_SYNC,
		.epoch = collection->epoch,
		.after = pages->after,
		.round = collection->nonce,
	};

	assert(config->version == collection->config_version);
	if (!paxos_pages_due(pages, node_now(collector->node), has_received_page))
		return;
	snprintf(sync.peer, sizeof(sync.peer), "%s", config->member[member].name);
	register_sender_send(collector->sender, &sync);
}

static void request_missing_pages(struct register_collector *collector, const struct paxos_config *config)
{
	uint32_t self = member_index(config, node_id(collector->node));

	for (uint32_t i = 0; i < config->count; i++)
		if (i != self && config->member[i].voter && !is_complete(&collector->collection, i))
			request_page(collector, i, false);
	collector->collection.retry_ns = node_now(collector->node) + RETRY_NS;
}

static void start_collection(struct register_collector *collector, const struct paxos_config *config)
{
	register_table_release(&collector->collection.found);
	collector->collection = (struct register_collection){
		.is_running = true,
		.started = node_now(collector->node) + 1,
		.epoch = config->epoch,
		.config_version = config->version,
		.nonce = node_directory_seed(collector->node) % PAXOS_SLOT_MAX + 1,
	};
	register_table_init(&collector->collection.found, node_seed(collector->node));
}

static void collect_local(struct register_collector *collector, const struct paxos_config *config)
{
	uint32_t self = member_index(config, node_id(collector->node));

	if (self == config->count || is_complete(&collector->collection, self))
		return;
	if (!paxos_votes(collector->core) || !register_store_is_synced(collector->store, config->epoch))
		return;
	merge_table(&collector->collection.found, &collector->store->table);
	mark_complete(collector, self);
}

/* Returns true once a quorum has sent its registers, in a collection that started at `since` or later. */
static bool collect(struct register_collector *collector, uint64_t since)
{
	const struct paxos_config *config = paxos_config_chosen(collector->core);
	const struct register_collection *collection = &collector->collection;
	bool is_too_old = !collection->is_running && collection->started < since;

	if (is_too_old || collection->config_version != config->version)
		start_collection(collector, config);
	if (collection->is_running)
		collect_local(collector, config);
	if (collection->is_running && collection->retry_ns <= node_now(collector->node))
		request_missing_pages(collector, config);
	return !collection->is_running && collection->started >= since;
}

/* --- Replies --- */

/* A sync and its reply carry the nonce in the field `round`.  The core's own requests have none. */
static uint64_t nonce_of(const struct paxos_message *m)
{
	return m->round;
}

bool register_collector_owns(const struct paxos_message *m)
{
	return m->type == PAXOS_SYNC_OK && nonce_of(m);
}

static bool is_current_page(const struct register_collection *collection, const struct paxos_message *m)
{
	return m->epoch == collection->epoch && m->complete && nonce_of(m) == collection->nonce;
}

static bool is_from_voting_incarnation(const struct paxos_member *member, const struct paxos_message *m)
{
	if (member->incarnation)
		return member->incarnation == m->incarnation;
	return !m->learner;
}

void register_collector_receive(struct register_collector *collector, const struct paxos_message *m,
				const struct paxos_payload *payload)
{
	const struct paxos_config *config = paxos_config_chosen(collector->core);
	struct register_collection *collection = &collector->collection;
	uint32_t member = member_index(config, m->peer);
	enum paxos_page page;

	assert(m->type == PAXOS_SYNC_OK);
	if (!collection->is_running || collection->config_version != config->version || !is_current_page(collection, m))
		return;
	if (member == config->count || !is_from_voting_incarnation(&config->member[member], m))
		return;
	page = paxos_pages_receive(&collection->pages[member], m);
	if (page == PAXOS_PAGE_STRAY)
		return;
	for (uint32_t i = 0; i < m->count; i++)
		register_table_merge(&collection->found, &m->registers[i], payload->text[i]);
	if (page == PAXOS_PAGE_MORE)
		request_page(collector, member, true);
	else
		mark_complete(collector, member);
}

/* --- Results --- */

static void write_records(struct register_table *found, struct buf *records)
{
	for (struct stored_register *reg = found->oldest; reg; reg = reg->newer)
		stored_register_write_backup(reg, records);
}

static void write_local_records(const struct register_collector *collector, struct buf *records)
{
	struct register_table copy;

	register_table_init(&copy, node_seed(collector->node));
	merge_table(&copy, &collector->store->table);
	write_records(&copy, records);
	register_table_release(&copy);
}

bool register_collector_backup(struct register_collector *collector, uint64_t since, struct buf *records)
{
	struct register_collection *collection = &collector->collection;

	if (!since) {
		if (records)
			write_local_records(collector, records);
		return true;
	}
	if (collection->is_consumed)
		start_collection(collector, paxos_config_chosen(collector->core));
	if (!collect(collector, since))
		return false;
	if (!records)
		return true;
	write_records(&collection->found, records);
	register_table_release(&collection->found);
	register_table_init(&collection->found, node_seed(collector->node));
	collection->is_consumed = true;
	return true;
}

/*
 * A voter that has only accepted a leave still needs a quorum of the former voters.  So the node that left is needed
 * until a quorum of the new voters has stored the new epoch, which is what their complete replies prove.
 */
bool register_collector_may_retire(struct register_collector *collector, const char *name)
{
	if (strcmp(paxos_config_chosen(collector->core)->changed.name, name) != 0)
		return true;
	return collect(collector, SINCE_ANY_TIME);
}
