/*
 * backup: serves the state as a backup file (lib/format/log/backup.h), in chunks, while the node keeps running.
 *
 * The file is a snapshot with a backup header in place of its first record.  The data that the protocol keeps beside
 * the log precedes the last record.  A request waits until everything committed at its arrival is applied (unless it
 * has "stale":true), and then for a snapshot that includes the applied entries.
 *
 * The first reply gives the file a number, by which the client requests the other chunks.  An open descriptor keeps the
 * data when the snapshot is replaced.  A backup is dropped when it goes unread for KEPT_NS, or when it is the least
 * recently read of too many.  The next request for it is refused, and the client starts a new backup.
 */
#include "lib/format/log/backup.h"
#include "lib/base/clock.h"
#include "lib/node/consensus/commit_record.h"
#include "lib/node/inside.h"

#include <inttypes.h>
#include <stdlib.h>
#include <time.h>
#include <unistd.h>

enum {
	FIRST_BYTES = 1 << 16,          /* an upper bound on a snapshot's first record */
	LAST_BYTES = 64,                /* the same for its last record */
	PATIENCE = 12,                  /* in request timeouts, as for membership changes */
};
#define CHUNK_BYTES KNOB(BACKUP_CHUNK_BYTES, 1 << 18)
static const uint64_t KEPT_NS = 60 * UINT64_C(1000000000);

enum { BACKUP, OFFSET, STALE };        /* fields of a request */

/* --- Making --- */

static void put_head(struct node *n, struct backup *b, uint64_t index)
{
	time_t now = n->options->lockstep ? (time_t)(n->now_ns / 1000000000) : time(NULL);
	struct members members;
	struct buf json = { 0 };
	struct tm utc;
	char made[32];

	strftime(made, sizeof(made), "%Y-%m-%dT%H:%M:%SZ", gmtime_r(&now, &utc));
	buf_printf(&json, "{\"backup\":%d,\"protocol\":\"%s\",\"state\":\"%s\",\"number\":%" PRIu64 ",\"index\":%" PRIu64
		   ",\"made\":\"%s\",\"node\":", BACKUP_VERSION, n->protocol->name, n->options->machine ? "program" : "keys",
		   b->number, index ? index : 1, made);
	wire_put_string(&json, n->id, n->id_len);
	buf_putc(&json, ',');
	n->protocol->members(n->p, &members);
	members_write(&json, &members);
	buf_putc(&json, '}');
	snapshot_put_line(&b->head, json.at, json.len);
	buf_release(&json);
}

/* Finds the part of the snapshot between its first and last records, which the backup replaces.  False: unreadable. */
static bool cut(struct backup *b, uint64_t index)
{
	char first[FIRST_BYTES], last[LAST_BYTES] = "", *json = first + SNAPSHOT_CHECKSUM_BYTES;
	off_t tail = lseek(b->fd, 0, SEEK_END) - LAST_BYTES;
	ssize_t len = pread(b->fd, first, FIRST_BYTES, 0);
	const char *head_end = len > 0 ? memchr(first, '\n', (size_t)len) : NULL;
	const char *newline = pread(b->fd, last, LAST_BYTES - 1, tail) > 0 ? strrchr(last, '\n') : NULL;
	const char *count = newline ? strstr(newline, "\"lines\":") : NULL;

	/* The file may have been replaced by another snapshot since it was checked. */
	if (!head_end || head_end < json || !count ||
	    snapshot_misnamed((struct wire_text){ json, (size_t)(head_end - json) }, index))
		return false;
	b->from = (uint64_t)(head_end + 1 - first);
	b->upto = (uint64_t)(tail + (newline + 1 - last));
	b->lines = strtoull(count + 8, NULL, 10);
	return b->from <= b->upto;
}

/* Writes the data that the protocol keeps beside the log, and the last record. */
static void put_tail(struct backup *b, const struct buf *beside)
{
	struct buf json = { 0 };

	b->lines += snapshot_put_lines(&b->tail, beside);
	buf_printf(&json, "{\"end\":true,\"lines\":%" PRIu64 "}", b->lines);
	snapshot_put_line(&b->tail, json.at, json.len);
	buf_release(&json);
}

static void drop(struct node *n, struct backup *b)
{
	if (b->fd >= 0)
		close(b->fd);
	backup_free(b->reader);
	buf_release(&b->head);
	buf_release(&b->tail);
	*b = n->backup[--n->backups];
}

static struct backup *least_read(struct node *n)
{
	struct backup *least = n->backup;

	for (size_t i = 1; i < n->backups; i++)
		if (n->backup[i].read_ns < least->read_ns)
			least = &n->backup[i];
	return least;
}

/* A node that has applied nothing has no snapshot, and its backup is empty.  NULL: the snapshot is unreadable. */
static struct backup *make(struct node *n, int fd, uint64_t index, const struct buf *beside)
{
	struct backup *b;

	if (fd < 0 && index)
		return NULL;
	if (n->backups == BACKUPS_MAX)
		drop(n, least_read(n));
	b = &n->backup[n->backups++];
	*b = (struct backup){ .number = cluster_draw(n), .fd = fd, .lines = 1, .reader = backup_new() };
	put_head(n, b, index);
	if (fd >= 0 && !cut(b, index)) {
		drop(n, b);
		return NULL;
	}
	put_tail(b, beside);
	return b;
}

/* --- Serving chunks --- */

/* Reads from the concatenation of head, snapshot and tail.  Returns the number of bytes, or -1 on a read error. */
static ssize_t read_at(const struct backup *b, uint64_t offset, char *out, size_t cap)
{
	uint64_t middle = b->upto - b->from, tail = b->head.len + middle;
	size_t got = 0;

	while (got < cap && offset < tail + b->tail.len) {
		uint64_t end = offset < b->head.len ? b->head.len : offset < tail ? tail : tail + b->tail.len;
		size_t len = end - offset < cap - got ? (size_t)(end - offset) : cap - got;
		ssize_t read = (ssize_t)len;

		if (offset < b->head.len)
			memcpy(out + got, b->head.at + offset, len);
		else if (offset >= tail)
			memcpy(out + got, b->tail.at + (offset - tail), len);
		else
			read = pread(b->fd, out + got, len, (off_t)(b->from + offset - b->head.len));
		if (read <= 0)
			return -1;
		got += (size_t)read;
		offset += (uint64_t)read;
	}
	return (ssize_t)got;
}

/* Also requests a new snapshot, so that the client's retry can succeed. */
static void refuse_unreadable(struct node *n, const struct origin *o)
{
	node_snapshot_want(n);
	answer_error(n, o, WIRE_ABORT, "the snapshot cannot be read");
}

/* The snapshot may be damaged while it is read.  A client that reads in order then never gets the last chunk. */
static bool is_intact(struct backup *b, uint64_t offset, const char *bytes, size_t len, bool done)
{
	if (offset != b->checked)
		return true;
	b->checked += len;
	return !backup_check(b->reader, bytes, len, done);
}

static void give(struct node *n, struct backup *b, const struct origin *o, uint64_t offset)
{
	struct buf inside = { 0 };
	char *bytes = buf_room(&n->chunk, CHUNK_BYTES + 1);
	ssize_t len = read_at(b, offset, bytes, CHUNK_BYTES + 1), sent;

	b->read_ns = n->now_ns;
	buf_printf(&inside, "\"type\":\"backup_ok\",\"backup\":%" PRIu64 ",\"offset\":%" PRIu64, b->number, offset);
	sent = len < 0 ? len : node_put_chunk(&inside, bytes, (size_t)len, CHUNK_BYTES);
	if (sent >= 0 && is_intact(b, offset, bytes, (size_t)sent, sent == len)) {
		answer(n, o, (struct wire_text){ inside.at, inside.len });
	} else if (len > 0 && sent < 0 && offset != b->checked && ((unsigned char)*bytes & 0xc0) == 0x80) {
		answer_error(n, o, WIRE_MALFORMED, "\"offset\" is inside a character");
	} else {
		drop(n, b);
		refuse_unreadable(n, o);
	}
	buf_release(&inside);
}

/* --- Requests --- */

void backup_begin(struct node *n, const struct origin *o, bool stale)
{
	struct origin patient = *o;
	uint64_t since = stale ? 0 : n->now_ns + 1;

	if (!n->applied && n->options->machine) {
		answer_error(n, o, WIRE_UNAVAILABLE, "the machine has no state yet");
		return;
	}
	node_snapshot_want(n);
	patient.deadline_ns = n->now_ns + PATIENCE * n->options->request_timeout_ns;
	queue_push(&n->backups_wanted, n->applied, &patient, (struct wire_text){ (const char *)&since, sizeof(since) });
}

/* A node whose state is not recent needs a leader, as for any other backup. */
static void take_stale(struct node *n, const struct origin *o, struct wire_text body)
{
	const char *refusal = commit_record_refusal(n);

	if (!refusal)
		backup_begin(n, o, true);
	else if (*n->leader)
		read_take(n, o, body);
	else
		answer_error(n, o, WIRE_UNAVAILABLE, refusal);
}

void backup_take(struct node *n, const struct origin *o, struct wire_text body)
{
	struct wire_value field[3];
	uint64_t number, offset = 0;

	wire_body(WIRE_NAMES("backup", "offset", "stale"), body, field);
	if ((field[BACKUP].kind != WIRE_ABSENT && !wire_u64(&field[BACKUP], &number)) ||
	    (field[OFFSET].kind != WIRE_ABSENT && !wire_u64(&field[OFFSET], &offset))) {
		answer_error(n, o, WIRE_MALFORMED, "\"backup\" and \"offset\" have to be numbers");
		return;
	}
	if (field[BACKUP].kind == WIRE_ABSENT) {
		if (n->backups_wanted.count >= NODE_CHANGES_MAX)
			answer_error(n, o, WIRE_UNAVAILABLE, "too many backups wait here");
		else if (wire_true(&field[STALE]))
			take_stale(n, o, body);
		else
			read_take(n, o, body);
		return;
	}
	for (size_t i = 0; i < n->backups; i++)
		if (n->backup[i].number == number) {
			give(n, &n->backup[i], o, offset);
			return;
		}
	answer_error(n, o, WIRE_ABORT, "the node has this backup no more: it was restarted, nobody read on for a minute, or "
		     "more than 4 are read");
}

/* Fetches the data that the protocol keeps beside the log.  False: it is not complete yet. */
static bool has_beside(struct node *n, struct waiting *w, struct buf *beside)
{
	uint64_t since;

	memcpy(&since, waiting_body(w).p, sizeof(since));
	return !n->protocol->beside || n->protocol->beside(n->p, since, beside);
}

/* Opens a snapshot that includes `least`.  If the disk has none, one is taken in memory; false until that is complete. */
static bool open_snapshot(struct node *n, uint64_t least, int *fd, uint64_t *index)
{
	struct store_report report;

	if (!node_snapshot_ready(n, least)) {
		*index = least;
		*fd = node_snapshot_copy(n, index);
		return *fd >= 0;
	}
	*index = n->snapshot_index;
	*fd = *index ? store_snapshot_open(n->store, *index, &report) : -1;
	return true;
}

void backup_turn(struct node *n)
{
	struct buf beside = { 0 };
	struct backup *made;
	struct waiting *w;

	while ((w = queue_front(&n->backups_wanted))) {
		struct origin o = waiting_origin(w);
		uint64_t index;
		int fd;

		if (n->no_snapshots)
			answer_error(n, &o, WIRE_NOT_SUPPORTED, "this machine gives no snapshots");
		else if (!(node_snapshot_ready(n, w->key) || space_snapshot_blocked(n)) || !has_beside(n, w, &beside) ||
			 !open_snapshot(n, w->key, &fd, &index))
			break;
		else if ((made = make(n, fd, index, &beside)))
			give(n, made, &o, 0);
		else
			refuse_unreadable(n, &o);
		queue_pop(&n->backups_wanted);
		beside.len = 0;
	}
	buf_release(&beside);
}

uint64_t backup_deadline(struct node *n)
{
	return earlier(queue_deadline(&n->backups_wanted), n->backups ? least_read(n)->read_ns + KEPT_NS : UINT64_MAX);
}

void backup_expire(struct node *n)
{
	queue_expire(n, &n->backups_wanted, WIRE_UNAVAILABLE, "the copy was not ready in time");
	while (n->backups && least_read(n)->read_ns + KEPT_NS <= n->now_ns)
		drop(n, least_read(n));
}

void backup_release(struct node *n)
{
	while (n->backups)
		drop(n, n->backup);
	queue_release(&n->backups_wanted);
}
