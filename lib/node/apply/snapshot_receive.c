/*
 * snapshot_receive: stores and installs a snapshot that another node sends, or that an earlier process has left.
 *
 * Chunks go to a file.  When the last has arrived and the log up to then is durable, with any truncation that the
 * snapshot requires, another thread checks and names the file.  Then the state machine loads it.
 *
 * Loading discards the old state, so the file is read back first.  If the disk has damaged it, the node keeps its state, and
 * requests the snapshot again.
 */
#include "lib/base/err.h"
#include "lib/base/json/scan.h"
#include "lib/node/apply/state.h"
#include "lib/node/kit/snapshot_text.h"

#include <stdlib.h>

enum { KEEP_BYTES = 1 << 16 };

struct receiving {
	struct apply *apply;
	struct store *store;
	struct snapshot_load load;
	uint64_t records;               /* of the log, in the turn of the last chunk; 0 before */
	bool in_worker;
	struct store_report report;
	int rc;
};

static struct wire_text header_of(const struct snapshot_load *load)
{
	return (struct wire_text){ load->header.at, load->header.len };
}

/* The machine has loaded a snapshot that is newer than all that it has applied. */
static void adopt(struct apply *a, const struct snapshot_load *load)
{
	struct snapshots *s = &a->snapshots;

	snapshot_replace_newest(a, load->index, load->bytes);
	consensus_snapshot_loaded(a->consensus, load->index);
	s->hurried_index = 0;
	s->log_bytes = storage_total_bytes(a->storage);
	s->overlap_bytes = 0;
	s->compaction_due = false;
	poison_reset(a, load->index);
}

int apply_load_snapshot(struct apply *a, uint64_t *budget, struct store_report *report)
{
	struct snapshot_load *load = &a->snapshots.startup;
	int rc;

	if (!load->index)
		return 0;
	rc = snapshot_load_some(a, load, budget, report);
	if (rc)
		return rc;
	adopt(a, load);
	consensus_load_snapshot(a->consensus, header_of(load), load->bytes);
	storage_load_snapshot(a->storage, load->index);
	buf_release(&load->header);
	load->index = 0;
	return 0;
}

/* --- Installing --- */

static void report_installed(struct apply *a, const struct snapshot_load *load)
{
	consensus_step(a->consensus, &(struct event){ .kind = EVENT_INSTALLED, .snapshot = {
		.index = load->index, .bytes = load->bytes, .header = header_of(load) } });
}

static void install(struct apply *a, struct snapshot_load *load)
{
	snapshot_take_abandon(a);
	snapshot_load_whole(a, load);
	adopt(a, load);
	a->env->counters->snapshots_installed++;
	report_installed(a, load);
	snapshot_compact_if_large(a);
	a->hooks->snapshot_installed(a->env->node, load->index);
}

static int copy_first_line(void *ctx, const char *json, size_t len, const char **why)
{
	(void)why;
	buf_add(ctx, json, len);
	return 1;
}

/* The entries have overtaken the snapshot.  The protocol still needs its header. */
static void install_outdated(struct apply *a, struct receiving *r)
{
	if (store_snapshot_load(r->store, r->load.index, copy_first_line, &r->load.header, &r->report) < 0)
		node_die(STORE_ECORRUPT, "%s", r->report.text);
	store_snapshot_leave(r->store);
	report_installed(a, &r->load);
}

static void install_work(void *arg)
{
	struct receiving *r = arg;

	r->rc = store_snapshot_install(r->store, r->load.index, &r->load.bytes, &r->report);
}

static void install_done(void *arg)
{
	struct receiving *r = arg;
	struct apply *a = r->apply;

	a->snapshots.receiving = nullptr;
	a->snapshots.unsent = r->load.index;
	snapshot_check_stop(a);
	if (r->rc == STORE_ESYSTEM && !r->report.no_room)
		node_die(r->rc, "%s", r->report.text);
	a->hooks->snapshot_ended(a->env->node, 0, r->load.bytes, r->rc != STORE_ESYSTEM);
	if (r->rc == STORE_ESYSTEM)
		snapshot_warn_no_room(a, r->load.index);
	else if (r->rc)
		warn("received a damaged snapshot: %s", r->report.text);
	if (r->rc || !snapshot_check_whole(a, r->load.index))
		consensus_step(a->consensus, &(struct event){ .kind = EVENT_INSTALL_FAILED });
	else if (r->load.index <= a->submitted)
		install_outdated(a, r);
	else
		install(a, &r->load);
	buf_release(&r->load.header);
	free(r);
}

void snapshot_receive_turn(struct apply *a)
{
	struct receiving *r = a->snapshots.receiving;

	if (!r) {
		store_snapshot_discard(storage_store(a->storage), a->applied);
		return;
	}
	if (!r->records) {
		snapshot_mark_needed(a, r->load.index);
		r->records = storage_records(a->storage);
	}
	if (!r->in_worker && storage_records_durable(a->storage) >= r->records) {
		r->in_worker = true;
		env_run_in_worker(a->env, install_work, install_done, r);
	}
}

bool snapshot_is_installing(const struct apply *a)
{
	return a->snapshots.receiving && a->snapshots.receiving->in_worker;
}

/* --- Chunks --- */

uint32_t apply_decode_chunk(struct apply *a, const struct wire_value *data)
{
	struct buf *chunk = &a->snapshots.chunk_in;

	buf_clear(chunk, KEEP_BYTES);
	if (data->kind == WIRE_STRING)
		chunk->len = wire_decode(data, buf_room(chunk, data->json.len));
	return (uint32_t)chunk->len;
}

struct wire_text apply_chunk_header(const struct apply *a)
{
	const struct buf *chunk = &a->snapshots.chunk_in;
	const char *end = chunk->len ? memchr(chunk->at, '\n', chunk->len) : nullptr;
	struct wire_text header = {};
	struct json_scan scan;

	if (!end || end - chunk->at <= SNAPSHOT_CHECKSUM_BYTES)
		return header;
	header.p = chunk->at + SNAPSHOT_CHECKSUM_BYTES;
	header.len = (size_t)(end - header.p);
	return json_scan(&scan, header.p, header.len, nullptr, 0, nullptr) ? (struct wire_text){} : header;
}

/* A leader of release 0.7.0 sends whichever snapshot it has found at its start. */
static bool is_foreign(struct apply *a, uint64_t index)
{
	if (consensus_owns_snapshot(a->consensus, apply_chunk_header(a)))
		return false;
	if (a->snapshots.refused != index)
		warn("node '%s' refuses snapshot %ju, which belongs to another cluster: remove that file from the leader's directory",
		     a->env->id, (uintmax_t)index);
	a->snapshots.refused = index;
	return true;
}

bool apply_store_chunk(struct apply *a, uint64_t index, uint64_t offset, bool done)
{
	struct snapshots *s = &a->snapshots;
	struct store *store = storage_store(a->storage);
	struct store_report report = { .no_room = true };
	int rc = STORE_ESYSTEM;

	if (!offset && is_foreign(a, index))
		return false;
	if (!offset)
		s->offered_lines = (struct line_meter){};
	s->offered_index = index;
	snapshot_measure_lines(&s->offered_lines, &s->chunk_in);
	if (a->hooks->snapshot_may_write(a->env->node, offset, s->chunk_in.len))
		rc = store_snapshot_receive(store, index, offset, s->chunk_in.at, s->chunk_in.len, &report);
	if (rc == STORE_ESYSTEM && !report.no_room)
		node_die(rc, "%s", report.text);
	if (rc == STORE_ESYSTEM && !s->receiving) {
		store_snapshot_discard(store, UINT64_MAX);
		snapshot_warn_no_room(a, index);
		a->hooks->snapshot_ended(a->env->node, 0, offset + s->chunk_in.len, false);
	}
	if (!rc && done && !s->receiving) {
		s->receiving = must_malloc(sizeof(*s->receiving));
		*s->receiving = (struct receiving){
			.apply = a, .store = store, .load.index = index,
		};
	}
	return !rc;
}
