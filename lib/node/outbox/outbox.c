/* outbox: the three buffers, and the flush barrier between them.  reply.c builds replies, and link.c runs the links. */
#include "lib/base/err.h"
#include "lib/base/write.h"
#include "lib/node/outbox/state.h"

#include <assert.h>
#include <errno.h>
#include <stdlib.h>

enum { KEEP_BYTES = 1 << 20 };

struct outbox *outbox_new(const struct node_env *env, const struct outbox_hooks *hooks, const struct storage *storage)
{
	struct outbox *o = must_calloc(1, sizeof(*o));

	o->env = env;
	o->hooks = hooks;
	o->storage = storage;
	o->links.deadline_ns = UINT64_MAX;
	return o;
}

void outbox_free(struct outbox *o)
{
	buf_release(&o->ready);
	buf_release(&o->next_flush.lines);
	buf_release(&o->running_flush.lines);
	buf_release(&o->requests.items);
	buf_release(&o->replies.items);
	links_release(&o->links);
	free(o);
}

/* --- The flush barrier --- */

/* Chooses the buffer for a line that depends on all records that have been appended so far. */
static struct buf *buffer_after_flush(struct outbox *o)
{
	uint64_t records = storage_records(o->storage);
	struct held_lines *held;

	if (storage_pending_bytes(o->storage)) {
		held = &o->next_flush;
	} else if (storage_is_flushing(o->storage)) {
		held = &o->running_flush;
	} else {
		assert(storage_records_durable(o->storage) == records);
		return &o->ready;
	}
	held->records = records;
	return &held->lines;
}

void outbox_flush_starting(struct outbox *o)
{
	struct held_lines empty = o->running_flush;

	assert(!o->line_buffer);
	assert(!empty.lines.len);
	o->running_flush = o->next_flush;
	o->next_flush = empty;
}

void outbox_flush_finished(struct outbox *o)
{
	struct buf *released = &o->running_flush.lines;

	assert(!o->line_buffer);
	assert(storage_records_durable(o->storage) >= o->running_flush.records);
	if (o->ready.len) {
		buf_add(&o->ready, released->at, released->len);
	} else {
		struct buf empty = o->ready;

		o->ready = *released;
		*released = empty;
	}
	buf_clear(released, KEEP_BYTES);
}

/* --- Lines --- */

static struct buf *begin_line(struct outbox *o, struct buf *b, struct wire_text dest)
{
	assert(!o->line_buffer);
	o->line_buffer = b;
	o->line_start = b->len;
	wire_begin(b, o->env->id, o->env->id_len, dest.p, dest.len);
	o->fields_start = b->len;
	return b;
}

static size_t output_limit(const struct outbox *o)
{
	return env_budget_share(o->env, BUDGET_OUTPUT, NODE_OUTPUT_BYTES_MAX);
}

__attribute__((cold))
static bool long_output_fits(struct outbox *o, size_t held)
{
	o->env->counters->memory.output_is_backed_up |= outbox_is_backed_up(o);
	return held <= output_limit(o) + env_line_limit(o->env);
}

/* Returns the length of the complete line, or 0 if it is dropped. */
static size_t keep_or_drop_line(struct outbox *o)
{
	struct buf *b = o->line_buffer;
	size_t len = b->len - o->line_start, held = o->ready.len + o->next_flush.lines.len + o->running_flush.lines.len;

	o->line_buffer = NULL;
	if ((held <= KEEP_BYTES || long_output_fits(o, held)) && held <= NODE_OUTPUT_BYTES_MAX)
		return len;
	o->env->counters->dropped_lines++;
	o->env->counters->dropped_bytes += len;
	b->len = o->line_start;
	return 0;
}

struct buf *outbox_begin(struct outbox *o, const char *dest, bool after_flush)
{
	o->line_dest = dest;
	return begin_line(o, after_flush ? buffer_after_flush(o) : &o->ready, wire_text_of(dest));
}

static void discard_line(struct outbox *o)
{
	o->line_buffer->len = o->line_start;
	o->line_buffer = nullptr;
}

/* Returns false if it has discarded the message. */
static bool complete_message(struct outbox *o)
{
	struct buf *b = o->line_buffer;

	assert(b);
	if (o->hooks->is_refused(o->env->node, o->line_dest)) {
		discard_line(o);
		return false;
	}
	links_hurry_notice(o, o->line_dest);
	o->hooks->put_common_fields(o->env->node, o->line_dest, b);
	wire_end(b);
	return true;
}

void outbox_end(struct outbox *o)
{
	if (complete_message(o))
		keep_or_drop_line(o);
}

void outbox_end_commit_notice(struct outbox *o)
{
	struct buf *b = o->line_buffer;
	struct wire_text fields = { b->at + o->fields_start, b->len - o->fields_start };

	if (b == &o->ready && links_delay_notice(o, o->line_dest, fields))
		discard_line(o);
	else
		outbox_end(o);
}

void outbox_ship(struct outbox *o, const struct shipment *shipment)
{
	struct buf *b = o->line_buffer;
	struct wire_text line;

	if (!complete_message(o))
		return;
	line = (struct wire_text){ b->at + o->line_start, b->len - o->line_start - 1 };
	if (links_pass(o, o->line_dest, shipment, line, b != &o->ready))
		keep_or_drop_line(o);
	else
		discard_line(o);
}

void outbox_add_message(struct outbox *o, struct wire_text line)
{
	assert(!o->line_buffer);
	o->line_buffer = &o->ready;
	o->line_start = o->ready.len;
	buf_add(&o->ready, line.p, line.len);
	buf_putc(&o->ready, '\n');
	keep_or_drop_line(o);
}

void outbox_send(struct outbox *o, const char *dest, const char *fields)
{
	buf_puts(outbox_begin(o, dest, false), fields);
	outbox_end(o);
}

struct buf *outbox_begin_to_client(struct outbox *o, struct wire_text client)
{
	return begin_line(o, &o->ready, client);
}

size_t outbox_end_to_client(struct outbox *o)
{
	assert(o->line_buffer == &o->ready);
	wire_end(&o->ready);
	return keep_or_drop_line(o);
}

void outbox_add_reply(struct outbox *o, const struct origin *to, struct wire_text fields)
{
	assert(!o->line_buffer);
	o->line_buffer = &o->ready;
	o->line_start = o->ready.len;
	wire_reply(&o->ready, (struct wire_text){ o->env->id, o->env->id_len }, to->src, fields, to->msg_id);
	keep_or_drop_line(o);
}

void outbox_add_line(struct outbox *o, const struct buf *line)
{
	assert(!o->line_buffer);
	buf_add(&o->ready, line->at, line->len);
}

/* --- Writing --- */

struct wire_text outbox_ready(const struct outbox *o)
{
	return (struct wire_text){ o->ready.at, o->ready.len };
}

bool outbox_is_backed_up(const struct outbox *o)
{
	return o->ready.len > KEEP_BYTES && o->ready.len >= output_limit(o);
}

/* Entries wait to be applied while the output is backed up. */
static void note_drained(struct outbox *o)
{
	if (!o->env->counters->memory.output_is_backed_up || outbox_is_backed_up(o))
		return;
	o->env->counters->memory.output_is_backed_up = false;
	env_repeat_turn(o->env);
}

int outbox_write(struct outbox *o, int fd)
{
	size_t before = o->ready.len;
	int error;

	assert(!o->line_buffer);
	error = write_buf_shared(fd, o->env->output_sharing, &o->ready) ? 0 : errno;
	o->env->counters->bytes_out += before - o->ready.len;
	if (!error)
		buf_clear(&o->ready, KEEP_BYTES);
	note_drained(o);
	return error;
}

void outbox_discard(struct outbox *o)
{
	buf_release(&o->ready);
	note_drained(o);
}
