/*
 * snapshot: writes the state to a file, so that the log before it can be dropped (snapshot_compact.c).
 *
 * The machine returns its state in slices between turns, and another thread writes them.  The file gets its name only
 * once what was in the log when it began is durable: a node that has the state of entries has promised at least what
 * these say.  A snapshot that finds no room is abandoned, and space.c decides when the next one may begin.
 */
#include "lib/base/err.h"
#include "lib/base/json/text.h"
#include "lib/node/inside.h"

#include <stdlib.h>
#include <sys/param.h>
#include <unistd.h>

#define SLICE_BYTES KNOB(SNAPSHOT_SLICE_BYTES, 1 << 18)
#define CHUNK_BYTES KNOB(SNAPSHOT_CHUNK_BYTES, 1 << 17)

struct taking {
	struct node *node;
	struct store_writer *writer;
	uint64_t index, bytes;
	uint64_t records, appended;     /* of the log, when it began */
	uint64_t estimate, written;     /* bytes */
	enum { TAKE_SLICE, TAKE_WAIT, TAKE_WRITTEN, TAKE_WRITE, TAKE_FINISH } state;
	bool abandoned, last, in_memory;
	struct buf text, lines;         /* of a slice: as the machine gave it, and with checksums */
	struct store_report report;
	int rc;
};

/* --- Taking --- */

static void forget(struct taking *t)
{
	if (t->writer)
		store_writer_abandon(t->writer);
	t->node->taking = NULL;
	buf_release(&t->text);
	buf_release(&t->lines);
	free(t);
}

void snapshot_warn_no_room(const struct node *n, uint64_t index)
{
	warn("node '%s' has abandoned snapshot %ju, and will retry: its disk is full", n->id,
	     (uintmax_t)node_visible(n, index));
}

/* True if the snapshot has failed for lack of room.  Any other failure is fatal. */
static bool lacks_room(struct taking *t)
{
	if (t->rc != STORE_ESYSTEM || !t->report.no_room) {
		node_check(t->rc, &t->report);
		return false;
	}
	return true;
}

static void give_up(struct taking *t)
{
	struct node *n = t->node;

	if (n->taking && !t->abandoned && !t->last)
		n->machine->snapshot_abandon(n->m);
	snapshot_warn_no_room(n, t->index);
	space_snapshot_ended(n, t->estimate, t->written + t->lines.len, false);
	n->changed = true;
	forget(t);
}

static void finish_work(void *arg)
{
	struct taking *t = arg;

	t->rc = store_writer_finish(t->writer, &t->bytes, &t->report);
	t->writer = NULL;
}

static void finish_done(void *arg)
{
	struct taking *t = arg;
	struct node *n = t->node;

	if (lacks_room(t)) {
		give_up(t);
		return;
	}
	space_snapshot_ended(n, t->estimate, t->bytes, true);
	n->unsent = t->index;
	/* One that was received meanwhile and is newer makes this one useless, and does no harm. */
	if (!t->abandoned && t->index > n->snapshot_index) {
		snapshot_replace_newest(n, t->index, t->bytes);
		n->count.snapshots++;
		n->snapshot_appended = t->appended;
		n->snapshot_overlap = store_appended(n->store) - t->appended;
		n->uncompacted = true;
		if (!snapshot_held(n))
			snapshot_compact(n);
	} else if (t->index == n->damaged) {
		/* The protocol knows a snapshot by its index, and has its size. */
		if (t->bytes != n->snapshot_bytes && t->index == n->snapshot_index)
			die(EXIT_DATA, "node '%s' replaced a damaged snapshot: restart it", n->id);
		n->damaged = 0;
	}
	n->changed = true;
	forget(t);
}

static void write_work(void *arg)
{
	struct taking *t = arg;

	t->rc = store_writer_write(t->writer, t->lines.at, t->lines.len, &t->report);
}

static void write_done(void *arg)
{
	struct taking *t = arg;

	if (lacks_room(t)) {
		give_up(t);
		return;
	}
	t->written += t->lines.len;
	t->lines.len = 0;
	t->state = t->last ? TAKE_WRITTEN : TAKE_SLICE;
}

void snapshot_put_line(struct buf *to, const char *json, size_t len)
{
	char *line = buf_room(to, SNAPSHOT_CHECKSUM_BYTES + len + 1);

	to->len += (size_t)(store_snapshot_line(line, json, len) - line);
}

uint64_t snapshot_put_lines(struct buf *to, const struct buf *text)
{
	uint64_t count = 0;

	for (char *p = text->at, *end = p + text->len, *newline; p < end; p = newline + 1, count++) {
		newline = memchr(p, '\n', (size_t)(end - p));
		snapshot_put_line(to, p, (size_t)(newline - p));
	}
	return count;
}

static void slice(struct taking *t)
{
	struct node *n = t->node;
	enum machine_more more = n->machine->snapshot_next(n->m, SLICE_BYTES, &t->text);

	if (more == MACHINE_NONE) {
		n->no_snapshots = true;
		n->changed = true;
		forget(t);
		return;
	}
	if (more == MACHINE_WAIT) {
		t->state = TAKE_WAIT;
		return;
	}
	t->last = more == MACHINE_END;
	snapshot_put_lines(&t->lines, &t->text);
	t->text.len = 0;
	if (!t->in_memory && !space_snapshot_may_write(n, t->lines.len)) {
		give_up(t);
		return;
	}
	t->state = TAKE_WRITE;
	loop_work(n, write_work, write_done, t);
}

/* Not before the log has grown by as much as writing the state would cost, with what it grows by during the writing. */
static bool has_grown(const struct node *n, uint64_t least)
{
	uint64_t bytes = store_appended(n->store) - n->snapshot_appended;

	return least && bytes >= least && bytes + MIN(n->snapshot_overlap, n->snapshot_bytes / 2) >= n->snapshot_bytes;
}

bool node_snapshot_due(const struct node *n)
{
	const struct node_options *o = n->options;
	uint64_t entries = n->applied - n->snapshot_index;

	if (n->no_snapshots || n->taking || n->receiving)
		return false;
	if (n->copy.wanted)
		return true;
	if (!space_snapshot_fits(n))
		return false;
	if (n->damaged && n->damaged == n->snapshot_index)
		return true;
	if (entries && n->snapshot_wanted > n->snapshot_index)
		return true;
	if (entries && n->hurried_index)
		return n->applied >= n->hurried_index || n->now_ns - n->hurried_ns >= n->options->election_max_ns;
	if (!entries || snapshot_held(n))
		return false;
	if (o->snapshot_entries && entries >= o->snapshot_entries)
		return true;
	return has_grown(n, o->snapshot_bytes);
}

static void take(struct node *n)
{
	struct taking *t = must_calloc(1, sizeof(*t));

	t->node = n;
	t->index = n->given;
	t->records = n->records;
	buf_putc(&t->text, '{');
	if (!n->protocol->snapshot_header(n->p, t->index, &t->text)) {
		forget(t);
		return;
	}
	checksum_put_header(n, t->index, &t->text);
	buf_puts(&t->text, "}\n");
	t->appended = store_appended(n->store);
	t->estimate = space_state_bytes(n);
	t->in_memory = n->copy.wanted;
	t->rc = t->in_memory ? store_snapshot_create_in_memory(n->store, t->index, &t->writer, &t->report) :
		store_snapshot_create(n->store, t->index, &t->writer, &t->report);
	if (lacks_room(t)) {
		give_up(t);
		return;
	}
	if (!snapshot_held(n) && !n->damaged)
		snapshot_compact_if_large(n);
	n->hurried_index = 0;
	n->taking = t;
	n->machine->snapshot_begin(n->m);
}

bool node_snapshot_progress(const struct node *n, uint64_t *estimate, uint64_t *written)
{
	bool on_disk = n->taking && !n->taking->in_memory;

	*estimate = on_disk ? n->taking->estimate : 0;
	*written = on_disk ? n->taking->written : 0;
	return on_disk;
}

static void finish_copy(struct taking *t)
{
	struct node *n = t->node;
	int fd = store_writer_detach(t->writer, &t->report);

	node_check(fd < 0 ? fd : 0, &t->report);
	n->copy = (struct snapshot_copy){ .index = t->index, .fd = fd };
	t->writer = NULL;
	forget(t);
}

int node_snapshot_copy(struct node *n, uint64_t *index)
{
	n->copy.wanted = n->copy.index < *index;
	if (n->copy.wanted)
		return -1;
	*index = n->copy.index;
	return dup(n->copy.fd);
}

void node_snapshot_want(struct node *n)
{
	if (n->applied > n->snapshot_wanted)
		n->snapshot_wanted = n->applied;
	if (n->applied == n->snapshot_index)
		snapshot_check(n, n->snapshot_index);
}

void node_snapshot_abandon(struct node *n)
{
	if (!n->taking)
		return;
	n->machine->snapshot_abandon(n->m);
	n->taking->abandoned = true;
}

void node_snapshot_again(struct node *n)
{
	struct store_report report;
	struct buf header = { 0 };

	node_snapshot_abandon(n);
	snapshot_check_stop(n);
	if (!n->snapshot_index) {
		n->machine->reset(n->m);
		n->given = n->applied = 0;
		checksum_load(n, 0, (struct wire_text){ 0 });
		return;
	}
	node_check(load_snapshot(n, n->snapshot_index, &header, &report), &report);
	buf_release(&header);
}

void node_snapshot_adopt(struct node *n, uint64_t index, uint64_t bytes)
{
	snapshot_replace_newest(n, index, bytes);
	n->commit = index;
	n->hurried_index = 0;
	n->snapshot_appended = store_appended(n->store);
	n->snapshot_overlap = 0;
	n->uncompacted = false;
	passed_loaded(n, index);
}

ssize_t node_put_chunk(struct buf *b, const char *bytes, size_t len, size_t most)
{
	size_t whole = len > most ? most : len;

	/* A chunk ends where a character does. */
	while (whole && whole < len && ((unsigned char)bytes[whole] & 0xc0) == 0x80)
		whole--;
	if ((len && !whole) || !json_utf8(bytes, whole))
		return -1;
	buf_puts(b, ",\"data\":");
	b->len += json_escape(bytes, whole, buf_room(b, 6 * whole + 2));
	buf_puts(b, len > most ? ",\"done\":false" : ",\"done\":true");
	return (ssize_t)whole;
}

void node_send_chunk(struct node *n, struct buf *b, uint64_t index, uint64_t offset)
{
	struct store_report report;
	/* One byte more than is sent, which says whether there is more. */
	ssize_t len = store_snapshot_chunk(n->store, index, offset, buf_room(&n->chunk, CHUNK_BYTES + 1), CHUNK_BYTES + 1, &report);

	snapshot_chunk_sent(n, index, offset);
	if (index == n->unsent && offset == 0)
		n->unsent = 0;
	if (len < 0)
		snapshot_check(n, index);
	if (len < 0 || index == n->damaged)
		buf_puts(b, ",\"data\":\"\",\"done\":false");
	/* The follower has the start of another file, or is in the middle of a character: it has to start again. */
	else if (index == n->unsent || node_put_chunk(b, n->chunk.at, (size_t)len, CHUNK_BYTES) < 0)
		buf_puts(b, ",\"data\":\"\",\"done\":true");
}

/* --- A turn --- */

/* A copy in memory is offered to the backups that wait when it is complete, and to no later one. */
static void serve_backups(struct node *n)
{
	bool wanted = n->copy.wanted;

	n->copy.wanted = false;
	backup_turn(n);
	n->again |= n->copy.wanted && !wanted;
	if (n->copy.index)
		close(n->copy.fd);
	n->copy.index = 0;
}

void node_snapshot_turn(struct node *n)
{
	snapshot_receive_turn(n);
	if (n->checking)
		snapshot_check_turn(n);
	if (n->damaged && n->no_snapshots)
		node_die(STORE_ECORRUPT, "node '%s' has a damaged snapshot, and its machine gives none", n->id);
	if ((n->uncompacted && !snapshot_held(n)) || (n->damaged && n->damaged < n->snapshot_index))
		snapshot_compact(n);
	if (n->taking && n->taking->abandoned && n->taking->state < TAKE_WRITE)
		forget(n->taking);
	/* Paxos registers fill the log without entries.  Only a snapshot deletes segments, and it needs a new entry. */
	if (n->leads && n->log.last == n->snapshot_index && has_grown(n, n->options->snapshot_bytes))
		n->again |= driver_propose(n, &TEXT("{\"type\":\"noop\"}"), 1) != 0;
	if (node_snapshot_due(n) && passed_settled(n))
		take(n);
	if (n->taking && n->taking->state == TAKE_WAIT && n->machine_ready)
		n->taking->state = TAKE_SLICE;
	n->machine_ready = false;
	if (n->taking && n->taking->state == TAKE_SLICE)
		slice(n->taking);
	if (n->taking && n->taking->state == TAKE_WRITTEN && n->taking->in_memory && !n->taking->abandoned)
		finish_copy(n->taking);
	if (n->taking && n->taking->state == TAKE_WRITTEN && !n->taking->in_memory && n->records_durable >= n->taking->records) {
		n->taking->state = TAKE_FINISH;
		loop_work(n, finish_work, finish_done, n->taking);
	}
	serve_backups(n);
}

bool node_snapshot_working(const struct node *n)
{
	return (n->taking && (n->taking->state == TAKE_WRITE || n->taking->state == TAKE_FINISH)) ||
		snapshot_installing(n);
}

void node_snapshot_release(struct node *n)
{
	if (n->taking)
		forget(n->taking);
	free(n->receiving);
	backup_release(n);
	buf_release(&n->chunk);
	buf_release(&n->received);
}
