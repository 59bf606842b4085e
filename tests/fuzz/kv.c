/* tags=tool:raft-node,tool:paxos-node,tier:rest */
/*
 * libFuzzer: whatever bodies come, lib/node/keys answers with JSON, the same with any seed and by way of a snapshot; and
 * whatever lines are taken for a snapshot, what they make is a state as any other.
 *
 * An input is lines.  One that is a body once it stands in an envelope is a command; any other may be a line
 * of a snapshot.  A snapshot begins at the first line that starts with '#', and goes on with one slice a command.  A line
 * that starts with '!' applies the marks of versions 3 and 4.
 */
#include "lib/node/keys/filter.h"
#include "lib/node/keys/kv.h"
#include "lib/base/json/scan.h"
#include "lib/base/json/wire.h"
#include "tests/fuzz/fuzz.h"
#include "tests/node/unit/kv_lines.h"

#include <stdio.h>
#include <stdlib.h>
#include <string.h>

enum { SLICE_BYTES = 100, TURN_NS = 50 * 1000 * 1000 };

struct play {
	struct kv *kv, *twin;           /* of another seed */
	struct kv *from_lines;          /* loaded from the input */
	uint64_t index;
	bool on;                        /* a snapshot of kv is under way */
	uint64_t fingerprint;           /* at its beginning */
	struct buf snapshot, answer, twin_answer;
};

/* --- Snapshots --- */

static struct kv *load(const struct buf *lines)
{
	struct kv *kv = kv_new(3);

	CHECK(load_lines(kv, lines));
	return kv;
}

static void snapshot_slice(struct play *p)
{
	struct kv *loaded;

	if (!p->on)
		return;
	p->on = kv_snapshot_next(p->kv, SLICE_BYTES, &p->snapshot);
	if (p->on)
		return;
	loaded = load(&p->snapshot);
	CHECK(kv_fingerprint(loaded) == p->fingerprint);
	kv_free(loaded);
}

static void snapshot_begin(struct play *p)
{
	while (p->on)
		snapshot_slice(p);
	p->snapshot.len = 0;
	p->fingerprint = kv_fingerprint(p->kv);
	p->on = true;
	kv_snapshot_begin(p->kv);
}

/* --- Commands --- */

static void check_answer(const struct buf *answer)
{
	struct buf whole = { 0 };
	struct json_scan scan;

	buf_putc(&whole, '{');
	CHECK(answer->len > 0);
	buf_add(&whole, answer->at, answer->len);
	buf_putc(&whole, '}');
	CHECK(!json_scan(&scan, whole.at, whole.len, NULL, 0, NULL));
	buf_release(&whole);
}

static void check_same(const struct play *p)
{
	CHECK(p->answer.len == p->twin_answer.len && !memcmp(p->answer.at, p->twin_answer.at, p->answer.len));
	check_answer(&p->answer);
}

static bool is(const struct wire_text *text, const char *word)
{
	return text->len == strlen(word) && !memcmp(text->p, word, text->len);
}

static void check_filter(struct wire_text body)
{
	struct kv_filter filter;

	if (!kv_filter_read(&filter, body))
		kv_filter_release(&filter);
}

/* What time does to leases is no part of the state, until its command is applied. */
static void check_time(struct play *p, const char *body, size_t len)
{
	uint64_t before = kv_fingerprint(p->kv), next;
	struct buf command = { 0 };

	p->answer.len = 0;
	kv_keep(p->kv, body, len, p->index * TURN_NS, &p->answer);
	check_answer(&p->answer);
	while (kv_lease_over(p->kv, p->index * TURN_NS, &command, &next)) {
		CHECK(kv_fingerprint(p->kv) == before);
		p->answer.len = p->twin_answer.len = 0;
		kv_apply(p->kv, ++p->index, command.at, command.len, &p->answer);
		kv_apply(p->twin, p->index, command.at, command.len, &p->twin_answer);
		check_same(p);
		before = kv_fingerprint(p->kv);
		command.len = 0;
	}
	buf_release(&command);
}

/* An older leader may have logged a command with an invalid field that it did not know. */
static bool is_checked_only_on_arrival(const char *error)
{
	return strstr(error, "'needs'") || strstr(error, "'ttl' must be an integer from 1 to");
}

static bool is_from_leader(const struct wire_text *type)
{
	return is(type, "expire") || is(type, "tick");
}

static void apply_marks(struct play *p)
{
	static const char *const marks[] = { "[\"version\",3,7,0]", "[\"version\",4]" };

	for (size_t i = 0; i < sizeof(marks) / sizeof(*marks); i++) {
		kv_apply(p->kv, ++p->index, marks[i], strlen(marks[i]), &p->answer);
		kv_apply(p->twin, p->index, marks[i], strlen(marks[i]), &p->twin_answer);
	}
}

static void command(struct play *p, const struct wire_line *line)
{
	const char *body = line->body.p, *error, *same_error;
	struct kv_places places;
	size_t len = line->body.len;
	uint64_t before = kv_fingerprint(p->kv);
	enum kv_class_kind class = kv_classify(line->type.p, line->type.len, body, len, &error).kind;

	p->answer.len = p->twin_answer.len = 0;
	kv_read(p->kv, body, len, &p->answer);
	kv_read(p->twin, body, len, &p->twin_answer);
	check_same(p);
	CHECK(kv_fingerprint(p->kv) == before);

	p->answer.len = p->twin_answer.len = 0;
	kv_apply(p->kv, ++p->index, body, len, &p->answer);
	/* One of them has read it before its turn. */
	CHECK(kv_classify_line(line, &places, &same_error).kind == class && same_error == error);
	kv_expect(p->twin, p->index, body, len, &places);
	kv_apply(p->twin, p->index, body, len, &p->twin_answer);
	check_same(p);
	if (error && is_checked_only_on_arrival(error))
		error = NULL;
	else if (error || class == KV_READ || class == KV_KEEP || (class == KV_UNKNOWN && !is_from_leader(&line->type)))
		CHECK(kv_fingerprint(p->kv) == before);
	if (error)
		CHECK(memmem(p->answer.at, p->answer.len, "\"code\":12", 9) != NULL);
	check_filter(line->body);
	check_time(p, body, len);
	snapshot_slice(p);
}

/* A refused line changes nothing. */
static void load_line(struct kv *kv, const char *text, size_t len)
{
	uint64_t before = kv_fingerprint(kv);
	bool taken = kv_snapshot_load(kv, text, len);

	CHECK(taken == (kv_fingerprint(kv) != before));
}

static void input_line(struct play *p, const char *text, size_t len)
{
	struct wire_line line;
	struct buf whole = { 0 };

	buf_puts(&whole, "{\"src\":\"c\",\"dest\":\"n\",\"body\":");
	buf_add(&whole, text, len);
	buf_puts(&whole, "}");
	if (*text == '#')
		snapshot_begin(p);
	else if (*text == '!')
		apply_marks(p);
	else if (!wire_parse(&line, whole.at, whole.len))
		command(p, &line);
	else
		load_line(p->from_lines, text, len);
	buf_release(&whole);
}

/* A snapshot of what was loaded. */
static void check_from_lines(struct play *p)
{
	struct kv *loaded;

	p->snapshot.len = 0;
	kv_snapshot_begin(p->from_lines);
	while (kv_snapshot_next(p->from_lines, SLICE_BYTES, &p->snapshot))
		;
	loaded = load(&p->snapshot);
	CHECK(kv_fingerprint(loaded) == kv_fingerprint(p->from_lines));
	kv_free(loaded);
}

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size)
{
	struct play p = { .kv = kv_new(1), .twin = kv_new(2), .from_lines = kv_new(4) };
	const char *text = (const char *)data, *end = text + size, *newline;

	for (; text < end; text = newline + 1) {
		newline = memchr(text, '\n', (size_t)(end - text));
		if (!newline)
			newline = end;
		if (newline > text)
			input_line(&p, text, (size_t)(newline - text));
	}
	while (p.on)
		snapshot_slice(&p);
	CHECK(kv_fingerprint(p.kv) == kv_fingerprint(p.twin));
	check_from_lines(&p);
	kv_free(p.kv);
	kv_free(p.twin);
	kv_free(p.from_lines);
	buf_release(&p.snapshot);
	buf_release(&p.answer);
	buf_release(&p.twin_answer);
	return 0;
}
