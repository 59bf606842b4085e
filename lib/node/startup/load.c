/*
 * load: loads the newest snapshot, then the log, into the state machine and the protocol.
 *
 * A long load proceeds in slices between turns, so that the node can report its progress and can be stopped.  In
 * lockstep everything is loaded in one call: otherwise the progress at each input line would depend on the host's
 * speed.
 */
#include "lib/base/err.h"
#include "lib/node/consensus/commit_record.h"
#include "lib/node/inside.h"
#include "lib/node/consensus/lineage.h"
#include "lib/node/kit/repair.h"

#include <errno.h>
#include <stdlib.h>

enum {
	SLICE_BYTES = 2 << 20,          /* read per turn */
	FIRST_SLICES = 24,              /* read before the first turn, so that a small node never reports loading */
};
static const uint64_t TELL_NS = UINT64_C(1000000000);

struct loading {
	struct node *node;
	uint64_t snapshot, bytes;       /* the snapshot's index until it is loaded; its size */
	struct buf header;              /* the snapshot's first record */
	uint64_t left;                  /* bytes still to read in this turn */
	uint64_t told_ns;
	bool promised;                  /* a Paxos acceptor can have taken part without any entry */
};

static int pause_after(struct loading *l, size_t len)
{
	l->left -= len < l->left ? len : l->left;
	return !l->left;
}

static int load_line(void *ctx, const char *json, size_t len, const char **why)
{
	struct loading *l = ctx;
	struct node *n = l->node;

	if (!l->header.len) {
		buf_add(&l->header, json, len);
		*why = snapshot_misnamed((struct wire_text){ json, len }, l->snapshot);
		return *why ? STORE_ECORRUPT : 0;
	}
	if (n->machine->load(n->m, json, len))
		return pause_after(l, len);
	/* Its checksum is right, so the directory needs no repair. */
	repair_set_directory(NULL);
	*why = "not a line of this machine's state (check --machine and the release)";
	return STORE_ECORRUPT;
}

static int load_record(void *ctx, const char *json, size_t len, struct store_pos pos, const char **why)
{
	struct loading *l = ctx;
	struct wire_text text = { json, len };

	if (cluster_load(&l->node->cluster, text) || identity_load(&l->node->identity, text))
		return 0;
	if (commit_record_load(l->node, text)) {
		lineage_load_commit(l->node);
		return 0;
	}
	if (lineage_load(l->node, text))
		return 0;
	if (version_is_record(text)) {
		l->node->newer.recorded = true;
		return 0;
	}
	l->promised |= len > 12 && !memcmp(json, "{\"promised\":", 12);
	*why = l->node->protocol->load_record(l->node->p, text, pos);
	return *why ? STORE_ECORRUPT : pause_after(l, len);
}

static void has_snapshot(struct node *n, uint64_t index, const struct buf *header)
{
	checksum_load(n, index, (struct wire_text){ header->at, header->len });
	n->machine->loaded(n->m, index);
	n->given = n->applied = index;
}

int load_snapshot(struct node *n, uint64_t index, struct buf *header, struct store_report *report)
{
	struct loading l = { .node = n, .snapshot = index, .left = UINT64_MAX };
	int rc;

	n->machine->reset(n->m);
	rc = store_snapshot_load(n->store, index, load_line, &l, report);
	*header = l.header;
	if (!rc)
		has_snapshot(n, index, header);
	return rc;
}

/* --- At the start --- */

void load_begin(struct node *n)
{
	struct loading *l = n->loading = must_calloc(1, sizeof(*l));
	struct members first = { 0 };
	const char *why = NULL;
	int rc;

	node_first_members(n, &first);
	log_init(&n->log);
	n->p = n->protocol->open(n, n->options, &first, &why);
	if (!n->p)
		die_usage("%s", why);
	rc = store_snapshot_newest(n->store, &l->snapshot, &l->bytes);
	if (rc && rc != STORE_ENONE)
		node_die(rc, "cannot find the newest snapshot of '%s': %s", n->id, strerror(errno));
	if (l->snapshot)
		n->machine->reset(n->m);
	l->node = n;
	l->told_ns = n->now_ns;
}

void load_release(struct node *n)
{
	if (n->loading)
		buf_release(&n->loading->header);
	free(n->loading);
	n->loading = NULL;
}

/* Loads a slice of the snapshot.  Returns false if more remains. */
static bool read_snapshot(struct loading *l)
{
	struct node *n = l->node;
	struct store_report report;
	const char *why;
	int rc = store_snapshot_load(n->store, l->snapshot, load_line, l, &report);

	if (rc > 0)
		return false;
	node_check(rc, &report);
	has_snapshot(n, l->snapshot, &l->header);
	node_snapshot_adopt(n, l->snapshot, l->bytes);
	why = n->protocol->load_snapshot(n->p, (struct wire_text){ l->header.at, l->header.len }, l->bytes);
	if (why)
		node_die(STORE_ECORRUPT, "the newest snapshot of '%s': %s", n->id, why);
	log_reset(&n->log, l->snapshot);
	l->snapshot = 0;
	return true;
}

void load_text(const struct node *n, char text[LOAD_TEXT_BYTES])
{
	snprintf(text, LOAD_TEXT_BYTES, "loading: %u %% of the %s is read", store_read_percent(n->store),
		 n->loading->snapshot ? "snapshot" : "log");
}

static void tell(struct loading *l)
{
	struct node *n = l->node;
	char text[LOAD_TEXT_BYTES];

	if (n->now_ns - l->told_ns < TELL_NS)
		return;
	l->told_ns = n->now_ns;
	load_text(n, text);
	warn("node '%s' is %s", n->id, text);
	notify_loading(n, text);
}

static bool read_slice(struct loading *l)
{
	struct node *n = l->node;
	struct store_report torn, report;
	int rc;

	l->left = SLICE_BYTES;
	heap_grow(&n->heap);
	rc = l->snapshot && !read_snapshot(l) ? 1 : store_replay(n->store, load_record, l, &torn, &report);
	if (rc > 0)
		return false;
	node_check(rc, &report);
	node_check(store_check_complete(n->store, &report), &report);
	if (*torn.text)
		warn("%s", torn.text);
	if (n->identity.id == IDENTITY_FOUNDING && n->identity.after > n->log.last)
		die(EXIT_USAGE, "the restore of node '%s' was interrupted: start it with --restore again", n->id);
	if (!n->identity.recorded && !n->log.last && !l->promised)
		n->identity.id = IDENTITY_FOUNDING;
	commit_record_loaded(n);
	n->rotated = false;
	n->heap.upto = n->log.last;
	load_release(n);
	return true;
}

bool load_some(struct node *n, bool first)
{
	for (int slices = first ? FIRST_SLICES : 1; slices || n->options->lockstep; slices--)
		if (read_slice(n->loading))
			return true;
	tell(n->loading);
	return false;
}
