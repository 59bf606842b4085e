/*
 * node_rig: builds one module of the node runtime, and only the modules below it.
 *
 * The hooks of the module under test record their calls for expect_hooks.  The hooks of the lower modules call the
 * modules above them, as far as those exist.  The module `requests` is the highest, and gets the product's hooks.
 */
#ifndef TESTS_NODE_RIG_H
#define TESTS_NODE_RIG_H

#include "lib/node/hooks.h"
#include "lib/node/kit/snapshot_text.h"
#include "tests/node/unit/node_protocol_rig.h"

#include <ftw.h>

#define NODE_TEST(test) cmocka_unit_test_teardown(test, rig_teardown)

enum module { STORAGE, OUTBOX, CONSENSUS, APPLY, SPACE, REQUESTS };
enum { CLUSTER_ID = 7, SEGMENT_BYTES = 64 << 10 };

struct setup {
	enum module module;
	bool on_disk;                   /* in a temporary directory; otherwise the store is volatile */
	bool founding;                  /* the cluster has no id yet; otherwise it has CLUSTER_ID */
	const struct machine *machine;  /* nullptr: the key-value store */
};

static struct {
	struct setup setup;
	struct buf calls;               /* of the hooks, since the last expect_hooks */
	struct wire_text reply;         /* the body that reply_ready got last */
	struct consensus_view before;   /* the view that the hook `stepped` saw last */
	bool writes_wait, disk_is_full; /* the answers to the queries of `apply` */
	unsigned verifications;
	unsigned large_state_records;   /* that the next hook segment_started appends; a segment has room for one */
} rig;

/* --- Recording hooks --- */

[[gnu::format(printf, 2, 3)]]
static inline void record(enum module module, const char *format, ...)
{
	char call[64];
	va_list ap;

	if (module != rig.setup.module)
		return;
	va_start(ap, format);
	vsnprintf(call, sizeof(call), format, ap);
	va_end(ap);
	buf_printf(&rig.calls, "%s%s", rig.calls.len ? " " : "", call);
}

static inline const char *take_calls(struct buf *calls)
{
	const char *text = json_text("%.*s", (int)calls->len, calls->len ? calls->at : "").p;

	calls->len = 0;
	return text;
}

#define expect_hooks(expected) assert_string_equal(take_calls(&rig.calls), expected)
#define forget_hooks() (rig.calls.len = 0)

static inline void on_flush_starting(struct node *n)
{
	record(STORAGE, "flush_starting");
	if (n->outbox)
		outbox_flush_starting(n->outbox);
}

static inline void on_flush_finished(struct node *n, uint64_t persisted)
{
	record(STORAGE, "flush_finished(%" PRIu64 ")", persisted);
	if (n->outbox)
		outbox_flush_finished(n->outbox);
	if (n->consensus)
		consensus_step(n->consensus, &(struct event){ .kind = EVENT_PERSISTED, .index = persisted });
}

static inline void on_segment_started(struct node *n)
{
	record(STORAGE, "segment_started");
	for (; rig.large_state_records; rig.large_state_records--)
		storage_append_text(n->storage, json_text("{'vote':'%*s'}", SEGMENT_BYTES / 3 * 2, ""));
	if (n->consensus)
		consensus_segment_started(n->consensus);
}

static inline void on_directory_verified(struct node *n)
{
	(void)n;
	rig.verifications++;
}

static inline void on_damage_found(struct node *n, const struct store_damage *damage)
{
	record(STORAGE, "damage_found");
	if (n->apply)
		apply_damage_found(n->apply, damage);
}

static const struct storage_hooks recording_storage_hooks = {
	.flush_starting = on_flush_starting, .flush_finished = on_flush_finished,
	.segment_started = on_segment_started, .directory_verified = on_directory_verified,
	.damage_found = on_damage_found,
};

static inline void on_put_common_fields(struct node *n, const char *dest, struct buf *message)
{
	(void)n;
	buf_printf(message, ",\"common\":\"%s\"", dest);
}

/* The members are called n1, n2 and so on. */
static inline bool on_is_member(struct node *n, const char *name)
{
	(void)n;
	return *name == 'n';
}

static inline bool on_is_refused(struct node *, const char *)
{
	return false;
}

static const struct outbox_hooks recording_outbox_hooks = {
	.put_common_fields = on_put_common_fields, .is_member = on_is_member, .is_refused = on_is_refused,
};

static inline void on_stepped(struct node *n, const struct stepped *step)
{
	rig.before = *consensus_view(n->consensus);
	if (view_wins_epoch(&rig.before, step))
		record(CONSENSUS, "wins_epoch(%" PRIu64 ")", step->epoch);
}

static inline void on_cluster_id_changed(struct node *n)
{
	(void)n;
	record(CONSENSUS, "cluster_id_changed");
}

static inline bool on_snapshot_is_pending(struct node *n)
{
	return n->apply && apply_snapshot_status(n->apply).receiving;
}

static inline uint64_t on_visible_index(struct node *n, uint64_t index)
{
	(void)n;
	return index;
}

static inline bool on_log_fits(struct node *n, size_t bytes)
{
	return n->space ? space_log_fits(n->space, bytes) : !rig.disk_is_full;
}

static inline bool on_is_outvoted(struct node *n, const char *name)
{
	return n->apply && apply_member_is_outvoted(n->apply, name);
}

static const struct consensus_hooks recording_consensus_hooks = {
	.stepped = on_stepped, .cluster_id_changed = on_cluster_id_changed,
	.snapshot_is_pending = on_snapshot_is_pending, .visible_index = on_visible_index, .log_fits = on_log_fits,
	.is_outvoted = on_is_outvoted,
};

static inline void on_state_changed(struct node *n)
{
	(void)n;
	record(APPLY, "changed");
}

static inline void on_reply_ready(struct node *n, uint64_t index, uint32_t position, struct wire_text fields)
{
	assert_true(index <= apply_index(n->apply));
	assert_int_equal(position, 0);
	record(APPLY, "reply(%" PRIu64 ")", index);
	rig.reply = json_text("{%.*s}", (int)fields.len, fields.len ? fields.p : "");
}

static inline void on_command_skipped(struct node *n, uint64_t index)
{
	(void)n;
	record(APPLY, "skipped(%" PRIu64 ")", index);
}

static inline void on_snapshot_installed(struct node *n, uint64_t index)
{
	(void)n;
	record(APPLY, "installed(%" PRIu64 ")", index);
}

static inline void on_nothing(struct node *n)
{
	(void)n;
}

static inline bool on_any_write_waits(struct node *n)
{
	(void)n;
	return rig.writes_wait;
}

static inline bool on_write_waits(struct node *n, uint64_t index)
{
	(void)index;
	return on_any_write_waits(n);
}

static inline void on_write_places(struct node *n, uint64_t index, struct kv_places *places)
{
	(void)n, (void)index;
	*places = (struct kv_places){};
}

static inline bool on_snapshot_fits(struct node *n)
{
	return n->space ? space_snapshot_may_start(n->space) : !rig.disk_is_full;
}

static inline bool on_snapshot_may_write(struct node *n, uint64_t received, size_t bytes)
{
	return n->space ? space_snapshot_may_write(n->space, received, bytes) : !rig.disk_is_full;
}

static inline void on_snapshot_ended(struct node *n, uint64_t estimate, uint64_t bytes, bool complete)
{
	record(APPLY, "snapshot_%s", complete ? "complete" : "abandoned");
	if (n->space)
		space_snapshot_ended(n->space, estimate, bytes, complete);
}

static const struct apply_hooks recording_apply_hooks = {
	.state_changed = on_state_changed, .reply_ready = on_reply_ready, .command_skipped = on_command_skipped,
	.snapshot_installed = on_snapshot_installed, .snapshot_progressed = on_nothing, .serve_backups = on_nothing,
	.any_client_waits = on_any_write_waits, .any_write_waits = on_any_write_waits,
	.write_waits = on_write_waits, .write_places = on_write_places,
	.snapshot_fits = on_snapshot_fits, .snapshot_may_write = on_snapshot_may_write, .snapshot_ended = on_snapshot_ended,
};

/* --- Turns --- */

static inline void request_turn(struct node *n)
{
	n->repeat_turn = true;
}

/* One turn of the modules that exist, in the order of lib/node/turn.c.  It finishes no job, and runs no timer of consensus. */
static inline void turn(void)
{
	node.repeat_turn = false;
	if (node.requests)
		requests_propose(node.requests);
	if (node.apply)
		apply_run(node.apply);
	if (node.requests) {
		requests_run_reads(node.requests);
		requests_turn(node.requests);
	}
	if (node.space)
		space_turn(node.space);
	if (node.apply)
		apply_snapshot_turn(node.apply);
	if (node.consensus)
		outbox_send_forwards(node.outbox, consensus_view(node.consensus)->epoch);
	if (node.outbox)
		outbox_run_links(node.outbox);
	storage_turn(node.storage);
	if (node.requests)
		requests_expire(node.requests);
	node.repeat_turn |= node.apply && apply_is_behind(node.apply);
	node.repeat_turn |= node.requests && requests_need_turn(node.requests);
}

/* Runs turns and finishes jobs until the node is idle.  No time passes. */
static inline void settle(void)
{
	int turns = 0;

	do {
		assert_true(++turns < 1000);
		finish_all_jobs();
		turn();
	} while (worker.jobs || node.repeat_turn);
}

/* --- Starting and stopping --- */

static inline void create_modules(enum module top)
{
	const struct node_env *env = &node.env;
	bool whole = top == REQUESTS;

	node.storage = storage_new(env, whole ? &node_storage_hooks : &recording_storage_hooks);
	if (top >= OUTBOX)
		node.outbox = outbox_new(env, whole ? &node_outbox_hooks : &recording_outbox_hooks, node.storage);
	if (top >= CONSENSUS)
		node.consensus = consensus_new(env, whole ? &node_consensus_hooks : &recording_consensus_hooks, node.storage,
					       node.outbox);
	if (top >= APPLY)
		node.apply = apply_new(env, whole ? &node_apply_hooks : &recording_apply_hooks, node.storage, node.consensus);
	if (top >= SPACE)
		node.space = space_new(env, node.storage, node.outbox, node.consensus, node.apply);
	if (whole)
		node.requests = requests_new(env, node.storage, node.outbox, node.consensus, node.apply, node.space);
}

static inline int load_record(void *ctx, const char *json, size_t len, struct store_pos pos, const char **why)
{
	struct wire_text text = { json, len };

	(void)ctx;
	*why = node.consensus ? consensus_load_record(node.consensus, text, pos) : core_load_record(nullptr, text, pos);
	return *why ? STORE_ECORRUPT : 0;
}

static inline void load_directory(void)
{
	static const struct members initial = { 3, { { "n1", true, 0 }, { "n2", true, 0 }, { "n3", true, 0 } } };
	const struct machine *machine = rig.setup.machine;
	struct store_report torn, report;
	uint64_t budget = UINT64_MAX;

	assert_false(storage_open(node.storage, &(struct store_options){
		.dir = *disk.directory ? disk.directory : nullptr, .kind = "raft", .id = "n1", .cluster = "[\"n1\",\"n2\",\"n3\"]",
		.segment_bytes = rig.setup.on_disk ? SEGMENT_BYTES : 0,
	}, &report));
	if (node.consensus)
		consensus_open(node.consensus, &initial);
	if (node.apply) {
		apply_open(node.apply, machine ? machine : &kv_machine, machine ? nullptr : kv_machine_open(1));
		assert_int_equal(apply_load_snapshot(node.apply, &budget, &report), 0);
	}
	assert_int_equal(store_replay(storage_store(node.storage), load_record, nullptr, &torn, &report), 0);
}

static inline void boot(bool first)
{
	node = (struct node){ .serving = true, .env = {
		.options = &options, .id = "n1", .id_len = 2, .now_ns = 1000 * SECOND, .real_time = true,
		.counters = &node.counters, .node = &node,
		.run_in_worker = queue_job, .repeat_turn = request_turn, .wake = request_turn,
	} };
	create_modules(rig.setup.module);
	load_directory();
	if (!node.consensus)
		return;
	if (first && !rig.setup.founding)
		consensus_load_record(node.consensus, json_text("{'cluster_id':%d,'after':0}", CLUSTER_ID),
				      (struct store_pos){});
	consensus_load_finished(node.consensus);
	if (node.requests)
		requests_start(node.requests);
	if (node.space)
		space_start(node.space);
	consensus_start(node.consensus);
}

/* Starts an idle node.  Its first segment has begun, it has no entries, and it knows no leader. */
static inline void rig_start(struct setup setup)
{
	rig.setup = setup;
	options = (struct node_options){
		.protocol = &scripted_protocol, .election_min_ns = ELECTION_MIN_NS, .election_max_ns = ELECTION_MAX_NS,
		.heartbeat_ns = HEARTBEAT_NS, .request_timeout_ns = TIMEOUT_NS, .line_max = NODE_LINE_BYTES, .quiet = true,
	};
	kept.unread = json_array();
	kept.read = json_array();
	if (setup.on_disk) {
		snprintf(disk.directory, sizeof(disk.directory), "/tmp/faultline-node-XXXXXX");
		assert_non_null(mkdtemp(disk.directory));
	}
	boot(true);
	storage_append_text(node.storage, json_text("{'first':true}"));
	settle();
	node.counters = (struct counters){};
	forget_hooks();
}

static inline void free_modules(void)
{
	finish_all_jobs();
	if (node.apply)
		apply_free(node.apply);
	if (node.requests)
		requests_free(node.requests);
	if (node.space)
		space_free(node.space);
	if (node.consensus)
		consensus_free(node.consensus);
	if (node.outbox)
		outbox_free(node.outbox);
	storage_free(node.storage);
}

/* Starts the node again from its directory.  Pending records are lost. */
static inline void rig_restart(void)
{
	free_modules();
	boot(false);
	forget_hooks();
}

static inline int remove_file(const char *path, const struct stat *status, int type, struct FTW *place)
{
	(void)status, (void)type, (void)place;
	return remove(path);
}

static inline int rig_teardown(void **state)
{
	(void)state;
	free_modules();
	if (*disk.directory)
		nftw(disk.directory, remove_file, 4, FTW_DEPTH | FTW_PHYS);
	while (kept.texts)
		free(kept.text[--kept.texts]);
	free(kept.text);
	json_decref(kept.unread);
	json_decref(kept.read);
	buf_release(&rig.calls);
	memset(&kept, 0, sizeof(kept));
	memset(&disk, 0, sizeof(disk));
	memset(&rig, 0, sizeof(rig));
	return 0;
}

/* --- The key-value store --- */

static inline struct wire_text write_of(int value)
{
	return json_text("{'type':'write','key':'x','value':%d}", value);
}

/* Delivers a peer's snapshot, in which the key x has this value, in one chunk. */
static inline bool receive_snapshot(uint64_t index, int value)
{
	void *state = kv_machine_open(1);
	struct buf text = {}, file = {}, string = {};
	struct wire_text last;
	struct wire_value data;
	struct json_scan scan;

	kv_machine.apply(state, index, write_of(value), &text);
	text.len = 0;
	buf_printf(&text, "{\"last_included_index\":%" PRIu64 "}\n", index);
	kv_machine.snapshot_begin(state);
	while (kv_machine.snapshot_next(state, 1 << 16, &text) == MACHINE_MORE)
		;
	kv_machine.close(state);
	last = json_text("{'end':true,'lines':%" PRIu64 "}", snapshot_put_lines(&file, &text));
	snapshot_put_line(&file, last.p, last.len);
	wire_put_string(&string, file.at, file.len);
	data = wire_alone(string.at, string.len, &scan);
	assert_int_equal(apply_decode_chunk(node.apply, &data), file.len);
	buf_release(&text);
	buf_release(&file);
	buf_release(&string);
	return apply_store_chunk(node.apply, index, 0, true);
}

static inline void peer_states_version(const char *peer, int version)
{
	consensus_admits_release(node.consensus, line_from(peer, "{'type':'status_ok','in_reply_to':1,'understands':%d}", version));
}

#endif
