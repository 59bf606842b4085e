/*
 * output: lines to stdout, some of them not before a flush.
 *
 * Whoever reads stdout may be slow: what waits is bounded, and a line beyond the bound is lost and
 * counted, as on a network.
 */
#include "lib/base/err.h"
#include "lib/base/write.h"
#include "lib/node/inside.h"

#include <errno.h>
#include <signal.h>
#include <unistd.h>

enum { KEEP_BYTES = 1 << 20 };
#define LONG_BYTES KNOB(LONG_LINE_BYTES, 1 << 20)

struct buf *output_begin(struct node *n, bool after_persist)
{
	struct buf *b = &n->out;

	if (after_persist && store_pending(n->store))
		b = &n->held;
	else if (after_persist && n->flushing)
		b = &n->holding;
	n->line_start = b->len;
	return b;
}

void output_end(struct node *n, struct buf *b)
{
	if (n->out.len + n->held.len + n->holding.len <= NODE_OUTPUT_BYTES_MAX)
		return;
	n->count.dropped_lines++;
	n->count.dropped_bytes += b->len - n->line_start;
	b->len = n->line_start;
}

void output_flush_began(struct node *n)
{
	struct buf empty = n->holding;

	n->holding = n->held;
	n->held = empty;
}

void output_flush_ended(struct node *n)
{
	if (!n->out.len) {
		struct buf empty = n->out;

		n->out = n->holding;
		n->holding = empty;
	}
	buf_add(&n->out, n->holding.at ? n->holding.at : "", n->holding.len);
	buf_clear(&n->holding, KEEP_BYTES);
}

/* The reader is gone: what is durable stays so, and the process ends as a filter does, unless its parent ignores that. */
static void die_of_pipe(struct node *n)
{
	if (n->open)
		disk_close(n);
	if (n->sigpipe_ignored)
		return;
	signal(SIGPIPE, SIG_DFL);
	raise(SIGPIPE);
}

bool output_write(struct node *n)
{
	size_t waiting = n->out.len;
	int failed = write_buf(STDOUT_FILENO, &n->out) ? 0 : errno;

	n->count.bytes_out += waiting - n->out.len;
	if (failed == EAGAIN)
		return false;
	if (failed == EPIPE)
		die_of_pipe(n);
	if (failed)
		die(EXIT_SYSTEM, "cannot write 'stdout': %s", strerror(failed));
	buf_clear(&n->out, KEEP_BYTES);
	return true;
}

/* --- For the protocol --- */

struct buf *node_send(struct node *n, const char *dest, bool after_persist)
{
	struct buf *b = output_begin(n, after_persist);

	n->line_dest = dest;
	wire_begin(b, n->id, n->id_len, dest, strlen(dest));
	return b;
}

static void put_cluster(const struct node *n, struct buf *b)
{
	wire_put_unless_zero(b, "cluster_id", n->identity.id);  /* IDENTITY_LEGACY is 0 */
	wire_put_unless_zero(b, "cluster", n->cluster);
}

/* A line of megabytes keeps back all that this node says behind it, heartbeats too.  So all are told before it. */
static void announce(struct node *n, struct buf *b)
{
	size_t start = n->line_start, len = b->len - start;
	struct members all;
	struct buf words = { 0 };

	n->protocol->members(n->p, &all);
	for (size_t i = 0; i < all.count; i++) {
		if (!strcmp(all.member[i].name, n->id))
			continue;
		wire_begin(&words, n->id, n->id_len, all.member[i].name, strlen(all.member[i].name));
		buf_printf(&words, "\"type\":\"long_line\",\"bytes\":%zu", len);
		put_cluster(n, &words);
		wire_end(&words);
	}
	if (!words.len)
		return;
	(void)buf_room(b, words.len);
	memmove(b->at + start + words.len, b->at + start, len);
	memcpy(b->at + start, words.at, words.len);
	b->len += words.len;
	buf_release(&words);
}

void node_send_end(struct node *n, struct buf *b)
{
	checksum_put(n, wire_text_of(n->line_dest), b);
	space_put_room(n, b);
	put_cluster(n, b);
	wire_end(b);
	if (b->len - n->line_start > LONG_BYTES && n->loop)
		announce(n, b);
	output_end(n, b);
}
