/*
 * snapshot_receive: stores and loads a snapshot that another node sends.
 *
 * Chunks go to a file.  When the last has arrived and the log up to then is durable, with any truncation that the
 * snapshot requires, another thread checks and names the file.  Then the state machine loads it.
 */
#include "lib/base/err.h"
#include "lib/base/json/scan.h"
#include "lib/node/inside.h"

#include <stdlib.h>

enum { KEEP_BYTES = 1 << 16 };

struct receiving {
	struct node *node;
	uint64_t index, bytes;
	uint64_t records;               /* of the log, when the last chunk came */
	bool working;
	struct store_report report;
	int rc;
};

/* The header alone. */
static int load_header(void *ctx, const char *json, size_t len, const char **why)
{
	(void)why;
	buf_add(ctx, json, len);
	return 1;
}

static void install_work(void *arg)
{
	struct receiving *r = arg;

	r->rc = store_snapshot_install(r->node->store, r->index, &r->bytes, &r->report);
}

static void installed(struct node *n, const struct receiving *r, const struct buf *header)
{
	driver_event(n, &(struct event){ .kind = EVENT_INSTALLED, .snapshot = {
		.index = r->index, .bytes = r->bytes, .header = { header->at, header->len } } });
}

static void install_done(void *arg)
{
	struct receiving *r = arg;
	struct node *n = r->node;
	struct buf header = { 0 };

	n->receiving = NULL;
	n->unsent = r->index;
	snapshot_check_stop(n);
	if (r->rc == STORE_ESYSTEM && !r->report.no_room)
		node_die(r->rc, "%s", r->report.text);
	space_snapshot_ended(n, 0, r->bytes, r->rc != STORE_ESYSTEM);
	if (r->rc == STORE_ESYSTEM) {
		snapshot_warn_no_room(n, r->index);
		driver_event(n, &(struct event){ .kind = EVENT_INSTALL_FAILED });
	} else if (r->rc) {
		warn("a snapshot came damaged: %s", r->report.text);
		driver_event(n, &(struct event){ .kind = EVENT_INSTALL_FAILED });
	} else if (r->index <= n->given) {
		/* Entries were faster: it is of no use, but whole. */
		if (store_snapshot_load(n->store, r->index, load_header, &header, &r->report) < 0)
			node_die(STORE_ECORRUPT, "%s", r->report.text);
		store_snapshot_leave(n->store);
		installed(n, r, &header);
	} else {
		node_snapshot_abandon(n);
		node_check(load_snapshot(n, r->index, &header, &r->report), &r->report);
		node_snapshot_adopt(n, r->index, r->bytes);
		n->count.snapshots_installed++;
		installed(n, r, &header);
		snapshot_compact_if_large(n);
		request_skipped(n, r->index);
		watch_gap(n);
		n->changed = true;
	}
	buf_release(&header);
	free(r);
}

uint32_t node_take_chunk(struct node *n, const struct wire_value *data)
{
	buf_clear(&n->received, KEEP_BYTES);
	if (data->kind == WIRE_STRING)
		n->received.len = wire_decode(data, buf_room(&n->received, data->json.len));
	return (uint32_t)n->received.len;
}

struct wire_text node_chunk_header(const struct node *n)
{
	const struct buf *chunk = &n->received;
	const char *end = chunk->len ? memchr(chunk->at, '\n', chunk->len) : NULL;
	struct wire_text header = { 0 };
	struct json_scan scan;

	if (!end || end - chunk->at <= SNAPSHOT_CHECKSUM_BYTES)
		return header;
	header.p = chunk->at + SNAPSHOT_CHECKSUM_BYTES;
	header.len = (size_t)(end - header.p);
	return json_scan(&scan, header.p, header.len, NULL, 0, NULL) ? (struct wire_text){ 0 } : header;
}

bool node_snapshot_receive(struct node *n, uint64_t index, uint64_t offset, bool done)
{
	struct store_report report = { .no_room = true };
	int rc = STORE_ESYSTEM;

	if (space_snapshot_may_write(n, n->received.len))
		rc = store_snapshot_receive(n->store, index, offset, n->received.at, n->received.len, &report);
	if (rc == STORE_ESYSTEM && !report.no_room)
		node_die(rc, "%s", report.text);
	if (rc == STORE_ESYSTEM && !n->receiving) {
		store_snapshot_discard(n->store, UINT64_MAX);
		snapshot_warn_no_room(n, index);
		space_snapshot_ended(n, 0, offset + n->received.len, false);
	}
	if (!rc && done && !n->receiving) {
		n->receiving = must_calloc(1, sizeof(*n->receiving));
		*n->receiving = (struct receiving){ .node = n, .index = index, .records = n->records };
	}
	return !rc;
}

void snapshot_receive_turn(struct node *n)
{
	struct receiving *r = n->receiving;

	if (r && !r->working && n->records_durable >= r->records) {
		r->working = true;
		loop_work(n, install_work, install_done, r);
	}
	if (!r)
		store_snapshot_discard(n->store, n->applied);
}

bool snapshot_installing(const struct node *n)
{
	return n->receiving && n->receiving->working;
}
