/* flow: see flow.h.  Symmetric threads, two locks: one to read, one to commit in order. */
#include "cmd/hashring/input/flow.h"

#include <errno.h>
#include <pthread.h>
#include <stdarg.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>
#include <sys/stat.h>

#ifdef __SSE2__
#include <emmintrin.h>
#endif

#include "lib/base/buf.h"
#include "lib/base/clock.h"
#include "lib/base/os/stop.h"
#include "cmd/hashring/input/csv.h"
#include "cmd/hashring/input/flow_io.h"
#include "cmd/hashring/input/progress.h"

enum { BLOCK = 256 << 10 };

struct flow {
	const struct flow_input *input;
	const struct flow_sink *sink;

	pthread_mutex_t read_lock;      /* held through read(2) */
	struct buf carry;               /* a record's begin that the last block left */
	uint64_t blocks;                /* read so far: the next ticket */
	bool ended;
	uint64_t bytes, bytes_total;    /* for progress; total 0: unknown */
	uint64_t started_ns;
	enum { ENDS_UNKNOWN, ENDS_LF, ENDS_CR } ends;   /* with input->table */

	pthread_mutex_t commit_lock;
	pthread_cond_t committed;
	uint64_t turn;                  /* ticket that may commit */
	uint64_t lines;                 /* committed */
	bool warned;
};

struct block {
	uint8_t *at;
	size_t len, cap;
	uint64_t ticket;
	bool too_long;                  /* what follows the block is a record over the limit, */
	int read_errno;                 /* or could not be read */
	bool has_cr;                    /* the record over the limit has a carriage return */
};

/* Walks over the records of a block, 64 bytes of delimiters at a time. */
struct cursor {
	const uint8_t *at, *end;        /* the next record's begin */
	const uint8_t *window;          /* of which mask tells the delimiters */
	uint64_t mask;
	char delimiter;
	char csv;                       /* as in flow_input */
};

char *flow_room(struct flow_work *w, size_t bytes)
{
	MUST_RESERVE(w->out, w->out_cap, w->out_len + bytes + FLOW_SLACK);
	return w->out + w->out_len;
}

void flow_fail(struct flow_work *w, enum exit_status bad, const char *fmt, ...)
{
	va_list ap;

	va_start(ap, fmt);
	vsnprintf(w->why, sizeof w->why, fmt, ap);
	va_end(ap);
	w->bad = bad;
}

void flow_warn(struct flow_work *w, size_t i, const char *text)
{
	if (w->warning)
		return;
	w->warning = text;
	w->warning_record = w->records + i;
}

static inline uint64_t window_mask(const uint8_t *p, char delimiter)
{
	uint64_t mask = 0;

#ifdef __SSE2__
	const __m128i d = _mm_set1_epi8(delimiter);

#pragma GCC unroll 4
	for (int i = 0; i < 4; i++) {
		__m128i v = _mm_loadu_si128((const __m128i *)(const void *)(p + 16 * i));

		mask |= (uint64_t)(uint32_t)_mm_movemask_epi8(_mm_cmpeq_epi8(v, d)) << 16 * i;
	}
#else
	for (int i = 0; i < 64; i++)
		mask |= (uint64_t)(p[i] == (uint8_t)delimiter) << i;
#endif
	return mask;
}

static void cursor_init(struct cursor *c, const struct block *b, const struct flow_input *input)
{
	*c = (struct cursor){ .at = b->at, .end = b->at + b->len, .window = b->at, .delimiter = input->delimiter };
	if (b->len)
		c->mask = window_mask(c->window, c->delimiter);
	if (input->csv && memchr(b->at, '"', b->len))
		c->csv = input->csv;
}

/* The same as cursor_next for CSV.  A record whose quote is never closed extends to the end of the input. */
static size_t cursor_next_csv(struct cursor *c, struct ring_key *record, size_t n)
{
	struct csv_scan scan = { .separator = c->csv, .terminator = c->delimiter };
	size_t i = 0;

	while (i < n && c->at < c->end) {
		const uint8_t *stop = csv_record_end(&scan, c->at, c->end);

		stop = stop ? stop : c->end - 1;
		record[i++] = (struct ring_key){ c->at, (size_t)(stop - c->at) };
		c->at = stop + 1;
	}
	return i;
}

/* Up to n records; the block ends with a delimiter, so the slack after it never counts. */
static size_t cursor_next(struct cursor *cursor, struct ring_key *record, size_t n)
{
	struct cursor c = *cursor;      /* a copy stays in registers */
	size_t i = 0;

	if (c.csv)
		return cursor_next_csv(cursor, record, n);
	while (i < n && c.at < c.end) {
		const uint8_t *stop;

		while (!c.mask) {
			c.window += 64;
			c.mask = window_mask(c.window, c.delimiter);
		}
		stop = c.window + (unsigned)__builtin_ctzll(c.mask);
		c.mask &= c.mask - 1;
		record[i++] = (struct ring_key){ c.at, (size_t)(stop - c.at) };
		c.at = stop + 1;
	}
	*cursor = c;
	return i;
}

static void show_progress(const struct flow *f)
{
	const double megabytes = (double)f->bytes / 1e6, rate = megabytes * 1e9 / (double)(monotonic_ns() - f->started_ns + 1);

	if (f->bytes_total)
		progress_show("%3d %%, %.0f MB/s", (int)(100 * f->bytes / f->bytes_total), rate);
	else
		progress_show("%.0f MB, %.0f MB/s", megabytes, rate);
}

static void block_reserve(struct block *b, size_t cap)
{
	if (cap + FLOW_SLACK <= b->cap)
		return;
	b->cap = cap + FLOW_SLACK;
	b->at = must_realloc(b->at, b->cap);
}

/* What one read(2) gives; 0 at the end, and on an error, which the block keeps until its turn. */
static size_t read_some(struct flow *f, struct block *b)
{
	ssize_t n = flow_read(f->input->fd, b->at + b->len, b->cap - FLOW_SLACK - b->len);

	b->read_errno = n < 0 ? errno : 0;
	n = n < 0 ? 0 : n;
	f->bytes += (uint64_t)n;
	if (n && f->input->progress)
		show_progress(f);
	if (!n)
		progress_erase();
	return (size_t)n;
}

/* The first line break after a tab decides how lines end.  An earlier carriage return is part of the first field. */
static void detect_ends(struct flow *f, const struct block *b)
{
	const uint8_t *end = b->at + b->len, *newline = memchr(b->at, '\n', b->len), *stop = newline ? newline : end;
	const uint8_t *tab = memchr(b->at, '\t', (size_t)(stop - b->at));
	const uint8_t *at = tab ? memchr(tab, '\r', (size_t)(stop - tab)) : NULL;

	while (at && at < stop && (*at == '\r' || *at == ' '))
		at++;
	if (at && at < stop && *at != '\t')
		f->ends = ENDS_CR;
	else if (newline)
		f->ends = ENDS_LF;
}

/* Converts the line ends after the first `seen` bytes to newlines.  Returns the number of bytes that it left alone. */
static size_t convert_ends(struct flow *f, struct block *b, size_t seen)
{
	const size_t from = f->ends == ENDS_UNKNOWN ? 0 : seen;

	if (f->ends == ENDS_UNKNOWN)
		detect_ends(f, b);
	if (f->ends != ENDS_CR)
		return seen;
	for (size_t i = from; i < b->len; i++)
		if (b->at[i] == '\r')
			b->at[i] = '\n';
	return from;
}

static void keep_carry(struct flow *f, struct block *b, size_t whole)
{
	f->carry.len = 0;
	buf_add(&f->carry, b->at + whole, b->len - whole);
	b->len = whole;
}

/* Returns the end of the last record that ends between `at` and `end`, or NULL.  For CSV, `scan` has seen all before `at`. */
static const uint8_t *last_record_end(struct csv_scan *scan, const uint8_t *at, const uint8_t *end)
{
	const uint8_t *last = NULL;

	if (!scan->separator)
		return memrchr(at, scan->terminator, (size_t)(end - at));
	for (const uint8_t *stop; (stop = csv_record_end(scan, at, end)); at = stop + 1)
		last = stop;
	return last;
}

/*
 * Fills the block with at least one whole record and all that the same read
 * gave.  false at the end of the input.  The caller holds read_lock.
 */
static bool block_read(struct flow *f, struct block *b)
{
	const size_t limit = f->input->line_bytes_max;
	struct csv_scan scan = { .separator = f->input->csv, .terminator = f->input->delimiter };
	size_t seen = 0;

	if (f->ended)
		return false;
	b->ticket = f->blocks++;
	b->too_long = b->has_cr = false;
	block_reserve(b, f->carry.len + BLOCK);
	if (f->carry.len)
		memcpy(b->at, f->carry.at, f->carry.len);
	b->len = f->carry.len;
	for (;;) {
		size_t n = read_some(f, b);
		const uint8_t *last;

		b->len += n;
		if (f->input->table)
			seen = convert_ends(f, b, seen);
		last = last_record_end(&scan, b->at + seen, b->at + b->len);
		if (last) {
			keep_carry(f, b, (size_t)(last + 1 - b->at));
			/* Known now, said when this block is done. */
			b->too_long = f->carry.len > limit;
			f->ended = b->too_long;
			return true;
		}
		if (b->len > limit) {
			b->has_cr = f->input->delimiter == '\n' && memchr(b->at, '\r', limit);
			b->len = 0;
			b->too_long = f->ended = true;
			return true;
		}
		if (!n) {
			f->ended = true;
			if (b->read_errno)
				b->len = 0;     /* a part of a record is none */
			else if (b->len)
				b->at[b->len++] = (uint8_t)f->input->delimiter;
			return b->len || b->read_errno;
		}
		seen = b->len;
		if (b->cap - FLOW_SLACK - b->len < BLOCK / 2)
			block_reserve(b, b->len < limit / 2 ? 2 * b->len + BLOCK : limit + BLOCK);
	}
}

static void fail_too_long(const struct flow_input *input, struct flow_work *w, bool has_cr)
{
	const char *cause = input->csv ? ", or a quote is not closed" : "";

	flow_fail(w, EXIT_DATA, "longer than %zu bytes (see --line-max)%s%s", input->line_bytes_max, cause,
		  has_cr ? "; " FLOW_CR_ADVICE : "");
}

static uint64_t count_inner_lines(const struct ring_key *record, size_t n, char delimiter)
{
	uint64_t lines = 0;

	for (size_t i = 0; i < n; i++) {
		const uint8_t *end = record[i].p + record[i].len;

		for (const uint8_t *at = record[i].p; (at = memchr(at, delimiter, (size_t)(end - at))); at++)
			lines++;
	}
	return lines;
}

static void block_work(const struct flow *f, const struct block *b, struct flow_work *w)
{
	const struct flow_sink *sink = f->sink;
	struct ring_key record[FLOW_BATCH];
	struct cursor c;
	size_t n, done = 0, ok;

	cursor_init(&c, b, f->input);
	w->block = (struct ring_key){ b->at, b->len };
	w->text_begins = !b->ticket && f->input->delimiter == '\n';
	while (!w->bad && (n = cursor_next(&c, record, FLOW_BATCH))) {
		ok = b->len <= f->input->line_bytes_max ? n : 0;
		while (ok < n && record[ok].len <= f->input->line_bytes_max)
			ok++;
		done = sink->batch(sink->self, w, record, ok);
		w->records += done;
		if (c.csv)
			w->inner_lines += count_inner_lines(record, done, c.delimiter);
		if (done == ok && ok < n)
			fail_too_long(f->input, w, false);
	}
	if (!w->bad)
		sink->batch(sink->self, w, record, 0);
	if (!w->bad && b->too_long)
		fail_too_long(f->input, w, b->has_cr);
}

/* In the turn of the block: hands on what was made, and ends the process if a record was bad. */
static void block_commit(struct flow *f, struct flow_work *w, int read_errno)
{
	if (w->bad || read_errno || (w->warning && !f->warned))
		progress_erase();
	if (w->warning && !f->warned) {
		warn("%s:%llu: %s", f->input->name, (unsigned long long)(f->lines + w->warning_record + 1), w->warning);
		f->warned = true;
	}
	stop_hold();
	if (f->sink->commit)
		f->sink->commit(f->sink->self, w);
	else
		flow_print(w->out, w->out_len);
	stop_release();
	f->lines += w->records + w->inner_lines;
	if (read_errno && !w->bad)
		die(EXIT_SYSTEM, "cannot read '%s': %s", f->input->name, strerror(read_errno));
	if (w->bad)
		die(w->bad, "%s:%llu: %s", f->input->name, (unsigned long long)f->lines + 1, w->why);
	w->out_len = 0;
	w->records = w->inner_lines = 0;
}

struct thread {
	pthread_t id;
	struct flow *flow;
	struct flow_work work;
};

static void *thread_main(void *arg)
{
	struct thread *t = arg;
	struct flow *f = t->flow;
	struct block b = { 0 };
	bool more;

	for (;;) {
		pthread_mutex_lock(&f->read_lock);
		more = block_read(f, &b);
		pthread_mutex_unlock(&f->read_lock);
		if (!more)
			break;
		memset(b.at + b.len, 0, FLOW_SLACK);
		block_work(f, &b, &t->work);
		pthread_mutex_lock(&f->commit_lock);
		while (f->turn != b.ticket)
			pthread_cond_wait(&f->committed, &f->commit_lock);
		block_commit(f, &t->work, b.read_errno);
		f->turn++;
		pthread_cond_broadcast(&f->committed);
		pthread_mutex_unlock(&f->commit_lock);
	}
	free(b.at);
	return NULL;
}

void flow_run(const struct flow_input *input, const struct flow_sink *sink, unsigned threads)
{
	struct flow f = { .input = input, .sink = sink, .lines = input->lines_before, .started_ns = monotonic_ns() };
	struct thread thread[FLOW_THREADS_MAX] = { 0 };
	struct stat st;
	off_t at = lseek(input->fd, 0, SEEK_CUR);

	if (!fstat(input->fd, &st) && S_ISREG(st.st_mode) && at >= 0 && st.st_size > at)
		f.bytes_total = (uint64_t)(st.st_size - at);
	if (input->progress)
		progress_start();
	pthread_mutex_init(&f.read_lock, NULL);
	pthread_mutex_init(&f.commit_lock, NULL);
	pthread_cond_init(&f.committed, NULL);
	for (unsigned i = 0; i < threads; i++) {
		thread[i].flow = &f;
		thread[i].work.scratch = sink->open ? sink->open(sink->self) : NULL;
	}
	for (unsigned i = 1; i < threads; i++) {
		int rc = pthread_create(&thread[i].id, NULL, thread_main, &thread[i]);

		if (rc)
			die(EXIT_SYSTEM, "cannot start thread %u: %s", i + 1, strerror(rc));
	}
	thread_main(&thread[0]);
	for (unsigned i = 1; i < threads; i++)
		pthread_join(thread[i].id, NULL);
	for (unsigned i = 0; i < threads; i++) {
		if (sink->close)
			sink->close(sink->self, thread[i].work.scratch);
		free(thread[i].work.out);
	}
	pthread_cond_destroy(&f.committed);
	pthread_mutex_destroy(&f.commit_lock);
	pthread_mutex_destroy(&f.read_lock);
	buf_release(&f.carry);
}

void flow_records(const char *name, const struct flow_sink *sink, const struct ring_key *records, size_t n)
{
	struct flow_input input = { .name = name };
	struct flow f = { .input = &input, .sink = sink };
	struct flow_work w = { .scratch = sink->open ? sink->open(sink->self) : NULL, .text_begins = true };

	for (size_t i = 0; i < n && !w.bad; i += FLOW_BATCH)
		w.records += sink->batch(sink->self, &w, records + i, n - i < FLOW_BATCH ? n - i : FLOW_BATCH);
	if (!w.bad)
		sink->batch(sink->self, &w, records, 0);
	block_commit(&f, &w, 0);
	if (sink->close)
		sink->close(sink->self, w.scratch);
	free(w.out);
}
