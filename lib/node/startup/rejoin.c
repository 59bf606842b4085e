/* rejoin: see rejoin.h. */
#include "lib/node/startup/rejoin.h"
#include "lib/base/clock.h"
#include "lib/base/err.h"
#include "lib/node/startup/directory.h"

enum { KEEP_DAYS = 7, DAY_S = 24 * 60 * 60 };
static const uint64_t SECOND_NS = UINT64_C(1000000000), REVIEW_NS = 100 * UINT64_C(1000000);

/* --- Moving --- */

static void log_deletion_for_room(const char *directory, const char *name)
{
	warn("deleted '%s/%s', which dates from before a rejoin, because the node needs the room", directory, name);
}

void rejoin_move_files(struct folder *folder)
{
	struct store_report report;

	node_check(aside_move(folder, log_deletion_for_room, &report), &report);
}

void rejoin_detect(struct node *node)
{
	const char *path = directory_path(node);
	struct store_report report;
	struct folder folder;

	node->env.is_rejoining = !node->env.options->is_volatile && aside_is_marked(path);
	if (!node->env.is_rejoining || !aside_is_moving(path))
		return;
	node_check(folder_init(&folder, path, &report), &report);
	rejoin_move_files(&folder);
	folder_release(&folder);
}

/* --- The old files --- */

static struct folder *folder_of(const struct node *node)
{
	return store_folder(storage_store(node->storage));
}

/* A stamp from the future counts as new. */
static void set_expiry(struct node *node)
{
	struct rejoin *r = &node->rejoin;
	uint64_t now_s = realtime_us() / 1000000, keep_s = (uint64_t)KEEP_DAYS * DAY_S;
	uint64_t age_s = now_s - earlier((uint64_t)r->old.since_s, now_s);

	if (!*r->old.oldest)
		r->expiry_ns = 0;
	else if (r->old.since_s == ASIDE_UNFINISHED)
		r->expiry_ns = UINT64_MAX;
	else
		r->expiry_ns = node->env.now_ns + 1 + (keep_s - earlier(age_s, keep_s)) * SECOND_NS;
}

void rejoin_start(struct node *node)
{
	if (node->env.options->is_volatile)
		return;
	aside_find(folder_of(node), &node->rejoin.old);
	set_expiry(node);
}

static void start_worker(struct node *node, void (*work)(void *), void (*done)(void *))
{
	node->rejoin.is_busy = true;
	env_run_in_worker(&node->env, work, done, node);
}

/* The operator may have claimed the subdirectory since it was found. */
static void delete_oldest(void *arg)
{
	struct node *node = arg;
	struct rejoin *r = &node->rejoin;
	struct aside_files now;

	aside_find(folder_of(node), &now);
	r->error = 0;
	if (!strcmp(now.oldest, r->old.oldest) && now.since_s == r->old.since_s)
		r->error = aside_delete(folder_of(node), r->old.oldest, &r->report);
	aside_find(folder_of(node), &r->old);
}

/* The node can do without the room of a file that its failing disk does not release. */
static void finish_deleting(void *arg)
{
	struct node *node = arg;
	struct rejoin *r = &node->rejoin;

	r->is_busy = false;
	set_expiry(node);
	if (!r->error)
		return;
	warn("%s", r->report.text);
	r->expiry_ns = 0;
}

static void start_deleting(struct node *node, const char *why)
{
	warn("node '%s' is deleting '%s/%s', which has its files from before a rejoin, because %s", node->env.id, directory_path(node),
	     node->rejoin.old.oldest, why);
	start_worker(node, delete_oldest, finish_deleting);
}

/* The new files are about as large as the old ones, and a snapshot needs as much again. */
static bool lacks_room(const struct node *node)
{
	return space_lacks_disk(node->space, 2 * (int64_t)node->rejoin.old.bytes);
}

/* The files of the running rejoin stand for this node's vote in a salvage, until the leader has demoted it. */
static void review_old_files(struct node *node)
{
	const char *leader = consensus_view(node->consensus)->leader;
	const struct rejoin *r = &node->rejoin;

	if (node->env.now_ns >= r->expiry_ns && !node->env.is_rejoining)
		start_deleting(node, "they have expired");
	else if (!lacks_room(node))
		return;
	else if (r->old.since_s != ASIDE_UNFINISHED || r->is_demoted)
		start_deleting(node, "it needs the room");
	else if (*leader)
		consensus_ask_status(node->consensus, leader);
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
	status = json_loadb(line->body.p, line->body.len, 0, nullptr);
	self = members_read(status, &members) ? members_find(&members, node->env.id) : nullptr;
	if (!self || self->voter || r->demoted_epoch != view->epoch)
		r->demoted_index = 0;
	if (self && !self->voter && !r->demoted_index)
		r->demoted_index = wire_line_number(WIRE_NAMES("last_index"), line);
	r->demoted_epoch = view->epoch;
	r->is_demoted = r->demoted_index && wire_line_number(WIRE_NAMES("commit_index"), line) >= r->demoted_index;
	json_decref(status);
}

/* --- The re-admission --- */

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

static void remove_marker(void *arg)
{
	struct node *node = arg;
	struct rejoin *r = &node->rejoin;

	r->error = aside_finish(folder_of(node), realtime_us() / 1000000, &r->report);
	aside_find(folder_of(node), &r->old);
}

static void finish_rejoin(void *arg)
{
	struct node *node = arg;
	struct rejoin *r = &node->rejoin;

	node_check(r->error, &r->report);
	r->is_busy = node->env.is_rejoining = false;
	r->admitted_records = 0;
	set_expiry(node);
	node->counters.repairs++;
	warn("node '%s' has repaired its files from its peers, and is re-admitted: check its disk", node->env.id);
	if (r->expiry_ns)
		warn("node '%s' keeps its former files in '%s/" ASIDE_KEPT "*' for %d days, or until it needs the room", node->env.id,
		     directory_path(node), KEEP_DAYS);
}

void rejoin_turn(struct node *node)
{
	struct rejoin *r = &node->rejoin;

	if (r->is_busy)
		return;
	if (node->env.is_rejoining && !r->admitted_records) {
		if (node->env.now_ns < r->review_ns)
			return;
		r->review_ns = node->env.now_ns + REVIEW_NS;
		if (is_admitted(node))
			r->admitted_records = storage_records(node->storage);
	}
	if (r->admitted_records && storage_records_durable(node->storage) >= r->admitted_records)
		start_worker(node, remove_marker, finish_rejoin);
	else if (!r->admitted_records && r->expiry_ns)
		review_old_files(node);
}
