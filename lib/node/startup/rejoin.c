/* rejoin: see rejoin.h. */
#include "lib/node/startup/rejoin.h"
#include "lib/base/err.h"
#include "lib/format/log/aside.h"
#include "lib/node/startup/directory.h"

static const uint64_t REVIEW_NS = 100 * UINT64_C(1000000);

void rejoin_detect(struct node *node)
{
	node->env.is_rejoining = !node->env.options->is_volatile && aside_is_marked(directory_path(node));
	node->rejoin = (struct rejoin){ .old_bytes = UINT64_MAX };
}

/* --- Deleting --- */

static void delete_files(void *arg)
{
	struct node *node = arg;
	struct rejoin *r = &node->rejoin;

	r->error = aside_delete(store_folder(storage_store(node->storage)), !r->admitted_records, &r->report);
}

static void finish_deleting(void *arg)
{
	struct node *node = arg;
	struct rejoin *r = &node->rejoin;

	node_check(r->error, &r->report);
	r->is_deleting = false;
	r->old_bytes = 0;
	if (!r->admitted_records)
		return;
	node->env.is_rejoining = false;
	node->counters.repairs++;
	warn("node '%s' has repaired its files from its peers, and is re-admitted: check its disk", node->env.id);
}

static void start_deleting(struct node *node)
{
	node->rejoin.is_deleting = true;
	env_run_in_worker(&node->env, delete_files, finish_deleting, node);
}

/* --- Too little room --- */

static bool lacks_room(struct node *node)
{
	struct rejoin *r = &node->rejoin;

	if (r->old_bytes == UINT64_MAX)
		r->old_bytes = aside_bytes(store_folder(storage_store(node->storage)));
	return r->old_bytes && (space_is_stalled(node->space) || space_log_room(node->space) < 2 * (int64_t)r->old_bytes);
}

/* A status shows the newest configuration.  It is committed once the same leader has committed all that it had then. */
void rejoin_receive(struct node *node, const struct wire_line *line)
{
	struct rejoin *r = &node->rejoin;
	const struct consensus_view *view = consensus_view(node->consensus);
	const struct member *self;
	struct members members;
	json_t *status;

	if (!wire_text_is(line->type, "status_ok") || !wire_text_is(line->src, view->leader))
		return;
	status = json_loadb(line->body.p, line->body.len, 0, NULL);
	self = members_read(status, &members) ? members_find(&members, node->env.id) : NULL;
	if (!self || self->voter || r->demoted_epoch != view->epoch)
		r->demoted_index = 0;
	if (self && !self->voter && !r->demoted_index)
		r->demoted_index = wire_line_number(WIRE_NAMES("last_index"), line);
	r->demoted_epoch = view->epoch;
	r->is_demoted = r->demoted_index && wire_line_number(WIRE_NAMES("commit_index"), line) >= r->demoted_index;
	json_decref(status);
}

/* --- A turn --- */

/* The committed configuration may be an old one that lists the former directory.  The protocol then awaits its vote. */
static bool is_admitted(const struct node *node)
{
	const struct member *self;
	struct standing standing;
	struct members committed;
	bool awaits_vote;

	consensus_members(node->consensus, &committed);
	self = members_find(&committed, node->env.id);
	consensus_status(node->consensus, &standing);
	awaits_vote = json_object_get(standing.more, "awaits_vote");
	json_decref(standing.own);
	json_decref(standing.more);
	return self && members_find(&standing.members, node->env.id) && !awaits_vote && apply_index(node->apply) >= standing.commit;
}

void rejoin_turn(struct node *node)
{
	const char *leader = consensus_view(node->consensus)->leader;
	struct rejoin *r = &node->rejoin;

	if (r->is_deleting || (!r->admitted_records && node->env.now_ns < r->review_ns))
		return;
	r->review_ns = node->env.now_ns + REVIEW_NS;
	consensus_request_readmission(node->consensus);
	if (!r->admitted_records && is_admitted(node))
		r->admitted_records = storage_records(node->storage);
	if (r->admitted_records) {
		if (storage_records_durable(node->storage) >= r->admitted_records)
			start_deleting(node);
	} else if (*leader && lacks_room(node)) {
		if (r->is_demoted)
			start_deleting(node);
		else
			consensus_ask_version(node->consensus, leader);
	}
}
