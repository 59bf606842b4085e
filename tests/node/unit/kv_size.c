/* tags=tool:raft-node,tool:paxos-node,tier:rest,slow,sanitized-long */
/*
 * lib/node/keys in bulk: how much memory a key takes, how long the longest operations take, and (printed, not judged)
 * what one costs.  A sanitizer has its own memory and pace: then only that all of it works is judged.
 */
#include "lib/base/clock.h"
#include "lib/core/kit/sort.h"
#include "lib/node/keys/changes.h"
#include "lib/node/keys/kv.h"
#include "lib/node/keys/shrink.h"
#include "tests/lib/sample.h"

#include <malloc.h>
#include <setjmp.h>
#include <stdarg.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <cmocka.h>

/* `make check` sets CHECK_QUICK and uses fewer keys than `make check-long`. */
#define MANY (SANITIZED ? 50000u : getenv("CHECK_QUICK") ? 200000u : 1000000u)
#define SOME (MANY / 4)
enum { FEW = 10000, PAUSE_NS_MAX = 10000000, SNAPSHOTS_MAX = 10 };

static size_t memory_in_use(void)
{
	struct mallinfo2 info = mallinfo2();

	return info.uordblks + info.hblkhd;
}

/* Numbers below `count`, each once, in no order. */
static unsigned shuffled(unsigned i, unsigned count)
{
	return (unsigned)((uint64_t)i * 7919 % count);
}

/* Keys of 16 bytes, values of value_len. */
static size_t write_body(char *out, size_t room, unsigned key, unsigned value_len)
{
	return (size_t)snprintf(out, room, "{\"type\":\"write\",\"msg_id\":%u,\"key\":\"key-%012u\",\"value\":\"%0*u\"}",
				key, key, (int)value_len, key);
}

struct times {
	uint64_t *ns;
	size_t count, room;
};

static void times_init(struct times *t, size_t room)
{
	*t = (struct times){ .ns = malloc(room * sizeof(*t->ns)), .room = room };
	assert_non_null(t->ns);
}

static void sort_and_print(struct times *t, const char *what)
{
	qsort(t->ns, t->count, sizeof(*t->ns), sort_compare_u64);
	printf("# %s: p50 %.2f us, p99.9 %.1f us, longest %.1f us\n", what, (double)t->ns[t->count / 2] / 1e3,
	       (double)t->ns[t->count - 1 - t->count / 1000] / 1e3, (double)t->ns[t->count - 1] / 1e3);
}

/* For a series that is too short to exclude a stall of the machine by a higher percentile. */
static void judge_median(struct times *t, const char *what)
{
	sort_and_print(t, what);
	assert_true(SANITIZED || t->ns[t->count / 2] <= PAUSE_NS_MAX);
	free(t->ns);
}

static void judge(struct times *t, const char *what)
{
	sort_and_print(t, what);
	assert_true(SANITIZED || t->ns[t->count - 1 - t->count / 1000] <= PAUSE_NS_MAX);
	free(t->ns);
}

static void write_timed(struct kv *kv, uint64_t index, unsigned key, unsigned value_len, struct times *t,
			struct buf *answer)
{
	char body[1024];
	size_t len = write_body(body, sizeof(body), key, value_len);
	uint64_t start = clock_read_ns(CLOCK_THREAD_CPUTIME_ID);

	answer->len = 0;
	kv_apply(kv, index, body, len, answer);
	assert_true(t->count < t->room);
	t->ns[t->count++] = clock_read_ns(CLOCK_THREAD_CPUTIME_ID) - start;
	assert_int_equal(answer->at[answer->len - 2], 'k');
}

static void delete(struct kv *kv, uint64_t index, unsigned key, struct buf *answer)
{
	char body[128];
	int len = snprintf(body, sizeof(body), "{\"type\":\"delete\",\"key\":\"key-%012u\"}", key);

	answer->len = 0;
	kv_apply(kv, index, body, (size_t)len, answer);
}

/* Runs a round of shrinking, and times its steps. */
static void shrink(struct kv *kv, struct times *t)
{
	bool more = true;

	kv_shrink_begin(kv);
	while (more) {
		uint64_t start = clock_read_ns(CLOCK_THREAD_CPUTIME_ID);

		more = kv_shrink_step(kv);
		assert_true(t->count < t->room);
		t->ns[t->count++] = clock_read_ns(CLOCK_THREAD_CPUTIME_ID) - start;
	}
}

static void assert_memory(const struct kv *kv, size_t before, const char *what)
{
	size_t used = memory_in_use() - before + kv_slab_bytes(kv);
	size_t live = (size_t)kv_bytes(kv), keys = (size_t)kv_keys(kv);
	uint64_t index = UINT64_MAX, changes;           /* the place behind all: their bytes */

	assert_true(kv_changes_from(kv, &index, &changes));
	changes = changes < KV_CHANGES_BYTES_MAX ? changes + (1 << 20) : KV_CHANGES_BYTES_MAX;
	if (SANITIZED)
		return;
	printf("# %s: %zu keys, %zu live bytes, %zu in use: %.2f x live, or live + %.0f a key\n", what, keys, live, used,
	       (double)used / (double)live, ((double)used - (double)live) / (double)keys);
	assert_true(used <= live / 2 * 5 + keys * 150 + changes);
}

static void memory_and_pauses_are_bounded(unsigned keys)
{
	struct times create, grow, steps;
	struct buf answer = { 0 };
	size_t before;
	struct kv *kv;
	uint64_t index = 0;

	times_init(&create, keys);
	times_init(&grow, 2 * (size_t)keys);
	times_init(&steps, keys);
	buf_room(&answer, 1000);
	before = memory_in_use();
	kv = kv_new(1);
	for (unsigned i = 0; i < keys; i++)
		write_timed(kv, ++index, shuffled(i, keys), 64, &create, &answer);
	assert_int_equal(kv_keys(kv), keys);
	assert_memory(kv, before, "values of 64 bytes");
	for (unsigned i = 0; i < keys; i++)
		write_timed(kv, ++index, i, 200, &grow, &answer);
	shrink(kv, &steps);
	assert_memory(kv, before, "grown to 200");
	for (unsigned i = 0; i < keys; i++)
		write_timed(kv, ++index, shuffled(i, keys), 10 + i % 3 * 30, &grow, &answer);
	shrink(kv, &steps);
	assert_memory(kv, before, "shrunk to 10, 40, 70");
	for (unsigned i = 0; i < keys; i++)
		if (i % 10)
			delete(kv, ++index, i, &answer);
	assert_int_equal(kv_keys(kv), keys / 10);
	shrink(kv, &steps);
	assert_memory(kv, before, "nine in ten deleted");
	shrink(kv, &steps);
	judge(&create, "a new key");
	judge(&grow, "a value of another size");
	judge_median(&steps, "a step of shrinking");
	kv_free(kv);
	buf_release(&answer);
}

static void ten_thousand_keys_fit_their_memory_and_no_write_is_long(void **state)
{
	(void)state;
	memory_and_pauses_are_bounded(FEW);
}

static void a_million_keys_fit_their_memory_and_no_write_is_long(void **state)
{
	(void)state;
	memory_and_pauses_are_bounded(MANY);
}

/* Takes a snapshot while it writes, and returns the time of the longest slice. */
static uint64_t longest_slice_ns(struct kv *kv, uint64_t *index, struct buf *answer)
{
	struct times write;
	struct buf lines = { 0 };
	uint64_t longest = 0, bytes = 0;
	bool more = true;

	times_init(&write, 10 * SOME);
	kv_snapshot_begin(kv);
	while (more) {
		uint64_t start = clock_read_ns(CLOCK_THREAD_CPUTIME_ID), took;

		lines.len = 0;
		more = kv_snapshot_next(kv, 1 << 16, &lines);
		took = clock_read_ns(CLOCK_THREAD_CPUTIME_ID) - start;
		longest = took > longest ? took : longest;
		bytes += lines.len;
		for (unsigned i = 0; i < 200; i++) {
			++*index;
			write_timed(kv, *index, (unsigned)(*index * 7919 % SOME), 64, &write, answer);
		}
	}
	printf("# a snapshot of %zu MB: the longest slice of 64 KiB took %.1f us\n", (size_t)(bytes >> 20), (double)longest / 1e3);
	judge(&write, "a write beside it");
	buf_release(&lines);
	return longest;
}

static void a_slice_of_a_snapshot_is_short_and_so_is_a_write_beside_it(void **state)
{
	struct times create;
	struct buf answer = { 0 };
	struct kv *kv = kv_new(1);
	uint64_t index = 0;

	(void)state;
	times_init(&create, SOME);
	for (unsigned i = 0; i < SOME; i++)
		write_timed(kv, ++index, shuffled(i, SOME), 64, &create, &answer);
	judge(&create, "a new key");
	/* A virtual machine can count a stall of its host as CPU time. A slice that does too much is long in every snapshot. */
	for (int tries = 1; longest_slice_ns(kv, &index, &answer) > PAUSE_NS_MAX && !SANITIZED; tries++)
		assert_true(tries < SNAPSHOTS_MAX);
	kv_free(kv);
	buf_release(&answer);
}

/* --- What an operation costs --- */

enum { BODIES = 10000, BODY_ROOM = 256, ROUNDS = SANITIZED ? 1 : 20 };

struct bodies {
	char text[BODIES][BODY_ROOM];
	size_t len[BODIES];
};

static void measure(struct kv *kv, uint64_t *index, const struct bodies *b, bool read, const char *what)
{
	struct buf answer = { 0 };
	uint64_t best = UINT64_MAX;

	for (int round = 0; round < ROUNDS; round++) {
		uint64_t start = clock_read_ns(CLOCK_THREAD_CPUTIME_ID), took;

		for (unsigned i = 0; i < BODIES; i++) {
			answer.len = 0;
			if (read)
				kv_read(kv, b->text[i], b->len[i], &answer);
			else
				kv_apply(kv, ++*index, b->text[i], b->len[i], &answer);
		}
		took = clock_read_ns(CLOCK_THREAD_CPUTIME_ID) - start;
		best = took < best ? took : best;
	}
	printf("# %s: %.0f ns\n", what, (double)best / BODIES);
	buf_release(&answer);
}

static void what_an_operation_costs_is_printed(void **state)
{
	struct bodies *b = malloc(sizeof(*b));
	struct kv *kv = kv_new(1);
	uint64_t index = 0;

	(void)state;
	assert_non_null(b);
	for (unsigned i = 0; i < BODIES; i++)
		b->len[i] = write_body(b->text[i], BODY_ROOM, shuffled(i, FEW), 62);
	measure(kv, &index, b, false, "write");
	for (unsigned i = 0; i < BODIES; i++)
		b->len[i] = (size_t)snprintf(b->text[i], BODY_ROOM, "{\"type\":\"read\",\"msg_id\":%u,\"key\":\"key-%012u\"}", i,
					     shuffled(i, FEW));
	measure(kv, &index, b, true, "read");
	for (unsigned i = 0; i < BODIES; i++)
		b->len[i] = (size_t)snprintf(b->text[i], BODY_ROOM, "{\"type\":\"cas\",\"msg_id\":%u,\"key\":\"key-%012u\","
					     "\"from\":\"%062u\",\"to\":\"%062u\"}", i, shuffled(i, FEW), shuffled(i, FEW),
					     shuffled(i, FEW));
	measure(kv, &index, b, false, "cas");
	assert_int_equal(kv_keys(kv), FEW);
	kv_free(kv);
	free(b);
}

int main(void)
{
	const struct CMUnitTest tests[] = {
		cmocka_unit_test(ten_thousand_keys_fit_their_memory_and_no_write_is_long),
		cmocka_unit_test(a_million_keys_fit_their_memory_and_no_write_is_long),
		cmocka_unit_test(a_slice_of_a_snapshot_is_short_and_so_is_a_write_beside_it),
		cmocka_unit_test(what_an_operation_costs_is_printed),
	};

	return cmocka_run_group_tests(tests, NULL, NULL);
}
