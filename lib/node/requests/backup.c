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
#include "lib/base/err.h"
#include "lib/node/kit/snapshot_text.h"
#include "lib/node/requests/handover.h"
#include "lib/node/requests/local_state.h"
#include "lib/node/requests/read.h"

#include <inttypes.h>
#include <stdlib.h>
#include <time.h>
#include <unistd.h>

enum {
	FIRST_BYTES = 1 << 16,          /* an upper bound on a snapshot's first record */
	LAST_BYTES = 64,                /* the same for its last record */
	WAIT_TIMEOUTS = 12,             /* request timeouts, as for membership changes */
	BACKUPS_MAX = 4,
};
#define CHUNK_BYTES KNOB(BACKUP_CHUNK_BYTES, 1 << 18)
static const uint64_t KEPT_NS = 60 * UINT64_C(1000000000);

enum { BACKUP, OFFSET, STALE, ANY, FIELDS };        /* fields of a request */

/* A file that is being read: `head`, the bytes from .. upto of a snapshot, and `tail`. */
struct backup {
	uint64_t number, read_ns;       /* when it was last read from */
	int fd;
	uint64_t index;                 /* of the snapshot */
	struct buf head, tail;
	uint64_t from, upto, lines, checked;    /* lines: before the last record; checked: bytes given to `reader` */
	uint64_t memory_bytes;          /* of the tail, and of a snapshot in memory */
	bool is_sent;                   /* its last chunk has been sent */
	bool is_for_any_node;           /* see local_state.h */
	struct backup_reader *reader;
};

struct backups {
	/* Key: the index that the snapshot must include.  Body: the time for consensus_export_state, as a uint64_t. */
	struct queue queue;
	struct backup backup[BACKUPS_MAX];
	size_t count;
	struct buf chunk;
};

/* --- Making --- */

static void put_head(struct requests *r, struct backup *b, uint64_t index)
{
	const struct node_options *options = r->env->options;
	time_t now = options->lockstep ? (time_t)(r->env->now_ns / 1000000000) : time(nullptr);
	struct members members;
	struct buf json = {};
	struct tm utc;
	char made[32];

	strftime(made, sizeof(made), "%Y-%m-%dT%H:%M:%SZ", gmtime_r(&now, &utc));
	buf_printf(&json, "{\"backup\":%d,\"protocol\":\"%s\",\"state\":\"%s\",\"number\":%" PRIu64 ",\"index\":%" PRIu64
		   ",\"made\":\"%s\",\"node\":", BACKUP_VERSION, options->protocol->name, options->machine ? "program" : "keys",
		   b->number, index ? index : 1, made);
	wire_put_string(&json, r->env->id, r->env->id_len);
	buf_putc(&json, ',');
	consensus_members(r->consensus, &members);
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
	const char *head_end = len > 0 ? memchr(first, '\n', (size_t)len) : nullptr;
	const char *newline = pread(b->fd, last, LAST_BYTES - 1, tail) > 0 ? strrchr(last, '\n') : nullptr;
	const char *count = newline ? strstr(newline, "\"lines\":") : nullptr;

	/* The file may have been replaced by another snapshot since it was checked. */
	if (!head_end || head_end < json || !count ||
	    store_snapshot_misnamed(json, (size_t)(head_end - json), index))
		return false;
	b->from = (uint64_t)(head_end + 1 - first);
	b->upto = (uint64_t)(tail + (newline + 1 - last));
	b->lines = strtoull(count + 8, nullptr, 10);
	return b->from <= b->upto;
}

/* Writes the data that the protocol keeps beside the log, and the last record. */
static void put_tail(struct backup *b, const struct buf *protocol_state)
{
	struct buf json = {};

	b->lines += snapshot_put_lines(&b->tail, protocol_state);
	buf_printf(&json, "{\"end\":true,\"lines\":%" PRIu64 "}", b->lines);
	snapshot_put_line(&b->tail, json.at, json.len);
	buf_release(&json);
}

/* The snapshot may have been deleted meanwhile.  The next turn then starts to free its blocks. */
static void drop(struct requests *r, struct backup *b)
{
	struct backups *all = r->backups;

	if (b->fd >= 0) {
		store_close_file(storage_store(r->storage), b->fd);
		env_repeat_turn(r->env);
	}
	backup_free(b->reader);
	buf_release(&b->head);
	buf_release(&b->tail);
	*b = all->backup[--all->count];
}

static struct backup *least_read(struct backups *all)
{
	struct backup *least = all->backup;

	for (size_t i = 1; i < all->count; i++)
		if (all->backup[i].read_ns < least->read_ns)
			least = &all->backup[i];
	return least;
}

/* A node that has applied nothing has no snapshot, and its backup is empty.  nullptr: the snapshot is unreadable. */
static struct backup *make(struct requests *r, int fd, uint64_t index, const struct buf *protocol_state)
{
	struct backups *all = r->backups;
	struct backup *b;

	if (fd < 0 && index)
		return nullptr;
	if (all->count == BACKUPS_MAX)
		drop(r, least_read(all));
	b = &all->backup[all->count++];
	*b = (struct backup){ .number = env_random_id(r->env), .fd = fd, .index = index, .lines = 1, .reader = backup_new() };
	put_head(r, b, index);
	if (fd >= 0 && !cut(b, index)) {
		drop(r, b);
		return nullptr;
	}
	put_tail(b, protocol_state);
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
static void refuse_unreadable(struct requests *r, const struct origin *to)
{
	apply_request_snapshot(r->apply);
	outbox_reply_error(r->outbox, to, WIRE_ABORT, "the snapshot cannot be read");
}

/* The snapshot may be damaged while it is read.  A client that reads in order then never gets the last chunk. */
static bool is_intact(struct backup *b, uint64_t offset, const char *bytes, size_t len, bool done)
{
	if (offset != b->checked)
		return true;
	b->checked += len;
	return !backup_check(b->reader, bytes, len, done);
}

static void send_chunk(struct requests *r, struct backup *b, const struct origin *to, uint64_t offset)
{
	struct buf fields = {};
	char *bytes = buf_room(&r->backups->chunk, CHUNK_BYTES + 1);
	ssize_t len = read_at(b, offset, bytes, CHUNK_BYTES + 1), sent;

	/* A copy writes the header first, so this check follows the read. */
	if (store_snapshot_is_foreign(storage_store(r->storage), b->fd))
		len = -1;
	b->read_ns = r->env->now_ns;
	buf_printf(&fields, "\"type\":\"backup_ok\",\"backup\":%" PRIu64 ",\"offset\":%" PRIu64, b->number, offset);
	sent = len < 0 ? len : snapshot_put_chunk(&fields, bytes, (size_t)len, CHUNK_BYTES);
	if (sent >= 0 && is_intact(b, offset, bytes, (size_t)sent, sent == len)) {
		outbox_reply(r->outbox, to, (struct wire_text){ fields.at, fields.len });
		b->is_sent |= sent == len;
	} else if (len > 0 && sent < 0 && offset != b->checked && ((unsigned char)*bytes & 0xc0) == 0x80) {
		outbox_reply_error(r->outbox, to, WIRE_MALFORMED,
				   "'offset' points into the middle of a UTF-8 character");
	} else {
		drop(r, b);
		refuse_unreadable(r, to);
	}
	buf_release(&fields);
}

/* --- Requests --- */

static void wait_for_snapshot(struct requests *r, const struct origin *origin, struct wire_text body, bool stale)
{
	const struct waiting *retried = wait_find_retried(&r->backups->queue, origin, body);
	struct origin from = *origin;
	uint64_t before_ns = stale ? 0 : r->env->now_ns + 1;

	if (!apply_index(r->apply) && r->env->options->machine) {
		outbox_reply_error(r->outbox, &from, WIRE_UNAVAILABLE, "the state machine has no state to back up yet");
		return;
	}
	if (!retried)
		apply_request_snapshot(r->apply);
	from.deadline_ns = r->env->now_ns + WAIT_TIMEOUTS * r->env->options->request_timeout_ns;
	queue_push(&r->backups->queue, retried ? retried->key : apply_index(r->apply), &from,
		   (struct wire_text){ (const char *)&before_ns, sizeof(before_ns) });
}

static bool refuse_if_unfit(struct requests *r, const struct origin *from)
{
	struct wire_failure refusal = local_state_refusal(r);

	if (!from->is_for_any_node || !refusal.text)
		return false;
	outbox_reply_failure(r->outbox, from, refusal, nullptr, 0);
	return true;
}

/* A node whose state is not recent needs a leader, as for any other backup. */
static void start_stale(struct requests *r, const struct origin *from, struct wire_text body)
{
	struct wire_failure refusal = consensus_stale_refusal(r->consensus, apply_index(r->apply));

	if (!refusal.text)
		wait_for_snapshot(r, from, body, true);
	else if (*r->view->leader)
		read_barrier(r, WAIT_CLASS_backups, from, body);
	else
		outbox_reply_failure(r->outbox, from, refusal, nullptr, 0);
}

/* A client that has chosen this node itself, because only one node may run the request, sets "any":true. */
static void start_backup(struct requests *r, const struct origin *origin, struct wire_text body, const struct wire_value field[FIELDS])
{
	struct origin from = *origin;

	from.is_for_any_node |= wire_true(&field[ANY]);
	if (refuse_if_unfit(r, &from))
		return;
	if (!wire_true(&field[STALE]))
		read_barrier(r, WAIT_CLASS_backups, &from, body);
	else if (!from.is_for_any_node || !local_state_await_poll(r, &from, body))
		start_stale(r, &from, body);
}

static void continue_backup(struct requests *r, const struct origin *from, uint64_t number, uint64_t offset)
{
	for (struct backup *b = r->backups->backup; b < r->backups->backup + r->backups->count; b++) {
		if (b->number != number)
			continue;
		if (b->is_for_any_node && apply_is_outvoted(r->apply))
			outbox_reply_failure(r->outbox, from, (struct wire_failure){ WIRE_ABORT, REASON_OUTVOTED, ERROR_OUTVOTED }, nullptr, 0);
		else
			send_chunk(r, b, from, offset);
		return;
	}
	outbox_reply_error(r->outbox, from, WIRE_ABORT,
			   "the backup is no longer available: the node restarted, the download was idle for a minute, "
			   "or more than 4 backups were in progress");
}

/* Fetches the data that the protocol keeps beside the log.  False: it is not complete yet. */
static bool fetch_protocol_state(struct requests *r, const struct waiting *w, struct buf *protocol_state)
{
	uint64_t before_ns;

	memcpy(&before_ns, waiting_body(w).p, sizeof(before_ns));
	return consensus_export_state(r->consensus, before_ns, protocol_state);
}

/* Drops the backups that are sent, if memory is short.  False: the others hold too much. */
static bool make_room(struct requests *r, uint64_t room)
{
	struct backups *all = r->backups;
	uint64_t held = 0;

	for (size_t i = 0; i < all->count; i++)
		held += all->backup[i].memory_bytes;
	for (size_t i = all->count; i-- > 0 && held > room;) {
		if (all->backup[i].is_sent) {
			held -= all->backup[i].memory_bytes;
			drop(r, &all->backup[i]);
		}
	}
	return held <= room;
}

/* Replies with the first chunk, or with an error.  False: the request has to wait. */
static bool serve(struct requests *r, const struct waiting *w, struct buf *protocol_state)
{
	struct origin to = waiting_origin(w);
	uint64_t index = w->key, room = space_memory_for_backups(r->space), copy_bytes = 0;
	struct backup *made;
	int fd;

	if (w->done || refuse_if_unfit(r, &to))
		return true;
	if (apply_snapshot_status(r->apply).unsupported) {
		outbox_reply_error(r->outbox, &to, WIRE_NOT_SUPPORTED, "the state machine does not provide snapshots");
		return true;
	}
	/* A snapshot is taken in memory only if the disk has no room for one. */
	if (!apply_snapshot_is_ready(r->apply, index)) {
		if (!space_snapshot_is_blocked(r->space))
			return false;
		copy_bytes = apply_state_bytes(r->apply);
	}
	if (copy_bytes > room) {
		outbox_reply_unavailable(r->outbox, &to, space_snapshot_reason(r->space),
					 WIRE_DISK_FULL "the snapshot fits neither on the disk nor in memory; add space");
		return true;
	}
	if (!make_room(r, room - copy_bytes) || !fetch_protocol_state(r, w, nullptr) || !apply_open_snapshot(r->apply, &index, &fd))
		return false;
	/* The protocol then frees what it has collected, so this has to come last. */
	fetch_protocol_state(r, w, protocol_state);
	made = make(r, fd, index, protocol_state);
	if (!made) {
		refuse_unreadable(r, &to);
		return true;
	}
	made->memory_bytes = made->tail.len + (copy_bytes ? made->upto : 0);
	made->is_for_any_node = to.is_for_any_node;
	send_chunk(r, made, &to, 0);
	return true;
}

void requests_serve_backups(struct requests *r)
{
	struct queue *queue = &r->backups->queue;
	struct buf protocol_state = {};

	while (queue->count && serve(r, queue_front(queue), &protocol_state)) {
		queue_pop(queue);
		protocol_state.len = 0;
	}
	buf_release(&protocol_state);
}

/* --- The class --- */

static struct queue *open_class(struct requests *r)
{
	r->backups = must_calloc(1, sizeof(*r->backups));
	return &r->backups->queue;
}

static void close_class(struct requests *r)
{
	while (r->backups->count)
		drop(r, r->backups->backup);
	buf_release(&r->backups->chunk);
	free(r->backups);
}

static bool receive(struct requests *r, const struct origin *from, struct wire_text type, struct wire_text body)
{
	struct wire_value field[FIELDS];
	uint64_t number, offset = 0;

	if (!wire_text_is(type, "backup"))
		return false;
	wire_body(WIRE_NAMES("backup", "offset", "stale", "any"), body, field);
	if ((field[BACKUP].kind != WIRE_ABSENT && !wire_u64(&field[BACKUP], &number)) ||
	    (field[OFFSET].kind != WIRE_ABSENT && !wire_u64(&field[OFFSET], &offset)))
		outbox_reply_error(r->outbox, from, WIRE_MALFORMED,
				   "'backup' and 'offset' must be non-negative integers");
	else if (field[BACKUP].kind != WIRE_ABSENT)
		continue_backup(r, from, number, offset);
	else if (r->backups->queue.count >= NODE_CHANGES_MAX)
		outbox_reply_unavailable(r->outbox, from, REASON_BUSY,
					 "too many backup requests are pending on this node: the limit is 1000");
	else
		start_backup(r, from, body, field);
	return true;
}

static void resume(struct requests *r, const struct origin *from, struct wire_text body, uint64_t index)
{
	(void)index;
	wait_for_snapshot(r, from, body, false);
}

/* When the least recently read backup is dropped. */
static uint64_t deadline(const struct requests *r)
{
	return r->backups->count ? least_read(r->backups)->read_ns + KEPT_NS : UINT64_MAX;
}

/* With --volatile, a backup keeps its snapshot in memory after a newer one has replaced it. */
static void turn(struct requests *r)
{
	struct backups *all = r->backups;
	uint64_t *replaced_bytes = &r->env->counters->memory.replaced_snapshot_bytes;

	while (all->count && deadline(r) <= r->env->now_ns)
		drop(r, least_read(all));
	*replaced_bytes = 0;
	for (size_t i = all->count; i-- > 0 && r->env->options->is_volatile;) {
		if (all->backup[i].index == apply_snapshot_status(r->apply).index)
			continue;
		if (all->backup[i].is_sent && all->backup[i].upto > space_memory_for_backups(r->space) / 4)
			drop(r, &all->backup[i]);
		else
			*replaced_bytes += all->backup[i].upto;
	}
}

/* A retry would need a newer snapshot.  Under load, one that takes longer than the timeout would satisfy no request. */
static uint64_t progress(struct requests *r, const struct waiting *w)
{
	(void)w;
	return apply_snapshot_status(r->apply).progress_ns;
}

static void expire(struct requests *r)
{
	wait_expire(r, &r->backups->queue, WIRE_UNAVAILABLE, "timed out waiting for the backup's snapshot");
}

const struct wait_class backups_class = {
	.open = open_class, .close = close_class,
	.receive = receive, .resume = resume, .turn = turn, .deadline = deadline, .expire = expire, .progress = progress,
};
