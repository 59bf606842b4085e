/* tags=tool:raft-node,tool:paxos-node,tier:quick */
/* lib/node/kit/queue: the FIFO of waiting requests. */
#include "lib/node/kit/queue.h"
#include "lib/core/kit/splitmix.h"

#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdlib.h>
#include <cmocka.h>

/* The deadline is ten times the key, and the length of the body varies with the key. */
static void push(struct queue *q, uint64_t key)
{
	struct origin from = { .src = wire_text_of("c1"), .deadline_ns = 10 * key };

	queue_push(q, key, &from, (struct wire_text){ "0123456789abc", key % 13 });
}

static void an_empty_queue_has_no_front_and_no_deadline(void **state)
{
	struct queue q = {};

	(void)state;
	assert_null(queue_front(&q));
	assert_null(queue_find(&q, 0));
	assert_null(queue_at(&q, 0));
	assert_int_equal(queue_deadline(&q), UINT64_MAX);
	queue_pop_done(&q);
	queue_release(&q);
}

static void a_request_keeps_a_copy_of_its_origin_and_body(void **state)
{
	char src[] = "n2", msg_id[] = "\"a\"", body[] = "{}";
	struct origin from = {
		.src = wire_text_of(src), .msg_id = wire_text_of(msg_id), .forward = 3, .process = 4, .deadline_ns = 5,
		.sent = true, .admin = true,
	};
	struct queue q = {};

	(void)state;
	queue_push(&q, 1, &from, wire_text_of(body));
	src[0] = msg_id[0] = body[0] = '?';
	from = waiting_origin(queue_front(&q));
	assert_true(wire_text_is(from.src, "n2"));
	assert_true(wire_text_is(from.msg_id, "\"a\""));
	assert_true(wire_text_is(waiting_body(queue_front(&q)), "{}"));
	assert_int_equal(from.forward, 3);
	assert_int_equal(from.process, 4);
	assert_int_equal(from.deadline_ns, 5);
	assert_true(from.sent);
	assert_true(from.admin);
	queue_release(&q);
}

static void requests_leave_in_order_of_arrival_while_the_buffer_grows(void **state)
{
	struct queue q = {};
	uint64_t pushed = 0;

	(void)state;
	for (uint64_t key = 1; key <= 1000; key++) {
		push(&q, ++pushed);
		push(&q, ++pushed);
		assert_int_equal(queue_front(&q)->key, key);
		assert_int_equal(waiting_body(queue_front(&q)).len, key % 13);
		assert_int_equal(queue_deadline(&q), 10 * key);
		queue_pop(&q);
	}
	assert_int_equal(q.count, 1000);
	queue_release(&q);
}

static void a_request_that_is_done_stays_until_it_reaches_the_front(void **state)
{
	struct queue q = {};

	(void)state;
	for (uint64_t key = 1; key <= 3; key++)
		push(&q, key);
	queue_find(&q, 2)->done = true;
	queue_pop_done(&q);
	assert_int_equal(q.count, 3);
	queue_front(&q)->done = true;
	queue_pop_done(&q);
	assert_int_equal(q.count, 1);
	assert_int_equal(queue_front(&q)->key, 3);
	queue_release(&q);
}

static void find_returns_the_first_request_with_the_key_that_is_not_done(void **state)
{
	struct queue q = {};
	struct waiting *first;

	(void)state;
	push(&q, 2);
	push(&q, 2);
	push(&q, 4);
	first = queue_find(&q, 2);
	assert_ptr_equal(first, queue_front(&q));
	first->done = true;
	assert_ptr_equal(queue_find(&q, 2), queue_next(&q, first));
	queue_next(&q, first)->done = true;
	assert_null(queue_find(&q, 2));
	assert_null(queue_find(&q, 3));
	assert_null(queue_find(&q, 5));
	assert_null(queue_next(&q, queue_find(&q, 4)));
	queue_release(&q);
}

static void a_position_stays_valid_until_its_request_is_popped(void **state)
{
	struct queue q = {};
	uint64_t position;

	(void)state;
	push(&q, 1);
	position = queue_position(&q, nullptr);
	assert_null(queue_at(&q, position));
	push(&q, 2);
	queue_pop(&q);
	assert_int_equal(queue_at(&q, position)->key, 2);
	assert_int_equal(queue_position(&q, queue_front(&q)), position);
	queue_pop(&q);
	queue_shrink(&q, 0);
	push(&q, 3);
	assert_null(queue_at(&q, position));
	queue_release(&q);
}

static void truncation_removes_a_request_and_all_later_ones(void **state)
{
	struct queue q = {};

	(void)state;
	for (uint64_t key = 1; key <= 4; key++)
		push(&q, key);
	queue_pop(&q);
	queue_truncate(&q, queue_position(&q, nullptr));
	assert_int_equal(q.count, 3);
	queue_truncate(&q, queue_position(&q, queue_find(&q, 3)));
	assert_int_equal(q.count, 1);
	push(&q, 5);
	assert_int_equal(queue_next(&q, queue_front(&q))->key, 5);
	queue_release(&q);
}

static void only_an_empty_queue_shrinks(void **state)
{
	struct queue q = {};

	(void)state;
	push(&q, 1);
	queue_shrink(&q, 0);
	assert_int_equal(queue_front(&q)->key, 1);
	queue_pop(&q);
	queue_shrink(&q, 0);
	assert_int_equal(q.bytes.room, 0);
}

static void mark_done(void *ctx, struct waiting *w)
{
	assert_false(w->done);
	assert_true(w->deadline_ns <= *(const uint64_t *)ctx);
	w->done = true;
}

static void requests_expire_on_time_whatever_the_order_of_their_deadlines(void **state)
{
	struct queue q = {};

	(void)state;
	for (uint64_t now_ns = 1; now_ns < 5000; now_ns++) {
		uint64_t random = splitmix_mix(now_ns * SPLITMIX_GAMMA);
		struct origin from = { .src = wire_text_of("c1"), .deadline_ns = now_ns + 50 - (random % 8 ? 0 : random / 8 % 50) };

		/* Nothing arrives in the second half of each period, so the queue also runs empty. */
		if (now_ns % 200 < 100)
			queue_push(&q, 0, &from, wire_text_of(""));
		if (queue_deadline(&q) <= now_ns) {
			queue_expire(&q, now_ns, mark_done, &now_ns);
			queue_pop_done(&q);
		}
		assert_true(queue_deadline(&q) > now_ns);
		for (struct waiting *w = queue_front(&q); w; w = queue_next(&q, w))
			assert_true(w->done || w->deadline_ns >= queue_deadline(&q));
	}
	assert_int_equal(q.count, 0);
	queue_release(&q);
}

static void a_truncated_straggler_does_not_expire_the_request_that_takes_its_position(void **state)
{
	struct queue q = {};
	uint64_t position, now_ns = 50;

	(void)state;
	push(&q, 9);
	push(&q, 5);
	position = queue_position(&q, nullptr);
	push(&q, 2);
	queue_truncate(&q, position);
	push(&q, 12);
	assert_int_equal(queue_deadline(&q), 50);
	queue_expire(&q, now_ns, mark_done, &now_ns);
	assert_true(queue_next(&q, queue_front(&q))->done);
	assert_false(queue_at(&q, position)->done);
	assert_int_equal(queue_deadline(&q), 90);
	queue_release(&q);
}

static void postpone_key_1(void *ctx, struct waiting *w)
{
	if (w->key == 1 && !w->postponed_ns)
		queue_postpone(ctx, w, 100);
	else
		w->done = true;
}

static void a_postponed_request_keeps_its_deadline_and_does_not_delay_the_others(void **state)
{
	struct queue q = {}, other = {};
	struct origin from;

	(void)state;
	push(&q, 1);
	push(&q, 2);
	queue_expire(&q, 10, postpone_key_1, &q);
	assert_int_equal(queue_deadline(&q), 20);
	queue_expire(&q, 99, postpone_key_1, &q);
	assert_false(queue_front(&q)->done);
	assert_true(queue_next(&q, queue_front(&q))->done);
	assert_int_equal(queue_deadline(&q), 100);

	from = waiting_origin(queue_front(&q));
	assert_int_equal(from.deadline_ns, 10);
	queue_push(&other, 1, &from, wire_text_of(""));
	queue_expire(&other, 99, postpone_key_1, &other);
	assert_int_equal(queue_deadline(&other), 100);

	queue_expire(&q, 100, postpone_key_1, &q);
	assert_true(queue_front(&q)->done);
	queue_release(&q);
	queue_release(&other);
}

static void the_order_of_arrival_keeps_the_requests_of_one_line_in_queue_order(void **state)
{
	static const uint64_t arrival[] = { 7, 3, 7, 3, 5 }, expected[] = { 1, 3, 4, 0, 2 };
	struct queue q = {};
	struct waiting **sorted;

	(void)state;
	for (size_t i = 0; i < 5; i++)
		queue_push(&q, i, &(struct origin){ .src = wire_text_of("c1"), .arrival = arrival[i] }, wire_text_of(""));
	sorted = queue_by_arrival(&q);
	for (size_t i = 0; i < 5; i++)
		assert_int_equal(sorted[i]->key, expected[i]);
	free(sorted);
	queue_release(&q);
}

static struct waiting *find_by_scan(const struct queue *q, uint64_t key)
{
	struct waiting *w = queue_front(q);

	while (w && (w->key != key || w->done))
		w = queue_next(q, w);
	return w;
}

static void a_search_finds_the_same_request_as_a_scan(void **state)
{
	struct queue q = {};
	uint64_t seed = 1, last = 1;

	(void)state;
	for (int step = 0; step < 50000; step++) {
		uint64_t dice = splitmix_next(&seed), key = 1 + last - (dice >> 32) % earlier(last, 400);
		struct waiting *w = queue_find(&q, key);

		assert_ptr_equal(w, find_by_scan(&q, key));
		if (dice % 1000 == 0 && w)
			queue_truncate(&q, queue_position(&q, w));
		else if (dice % 4 == 1 && w)
			w->done = true;
		else
			push(&q, last += dice >> 8 & 1);
		while (q.count > (step % 9000 ? 1000 : 0))
			queue_pop(&q);
		queue_shrink(&q, 0);
		assert_true(q.indexed < 200);
	}
	queue_release(&q);
}

/* A search that started at the front again would stop at the key that is planted near it. */
static void a_search_does_not_visit_all_earlier_requests_again(void **state)
{
	struct queue q = {};

	(void)state;
	for (uint64_t key = 1; key <= 10000; key++)
		push(&q, key);
	assert_non_null(queue_find(&q, 10000));
	queue_next(&q, queue_front(&q))->key = UINT64_MAX;
	for (uint64_t key = 100; key <= 10000; key++)
		assert_non_null(queue_find(&q, key));
	queue_release(&q);
}

int main(void)
{
	const struct CMUnitTest tests[] = {
		cmocka_unit_test(an_empty_queue_has_no_front_and_no_deadline),
		cmocka_unit_test(a_request_keeps_a_copy_of_its_origin_and_body),
		cmocka_unit_test(requests_leave_in_order_of_arrival_while_the_buffer_grows),
		cmocka_unit_test(a_request_that_is_done_stays_until_it_reaches_the_front),
		cmocka_unit_test(find_returns_the_first_request_with_the_key_that_is_not_done),
		cmocka_unit_test(a_position_stays_valid_until_its_request_is_popped),
		cmocka_unit_test(truncation_removes_a_request_and_all_later_ones),
		cmocka_unit_test(only_an_empty_queue_shrinks),
		cmocka_unit_test(requests_expire_on_time_whatever_the_order_of_their_deadlines),
		cmocka_unit_test(a_truncated_straggler_does_not_expire_the_request_that_takes_its_position),
		cmocka_unit_test(a_postponed_request_keeps_its_deadline_and_does_not_delay_the_others),
		cmocka_unit_test(the_order_of_arrival_keeps_the_requests_of_one_line_in_queue_order),
		cmocka_unit_test(a_search_finds_the_same_request_as_a_scan),
		cmocka_unit_test(a_search_does_not_visit_all_earlier_requests_again),
	};

	return cmocka_run_group_tests_name("node_queue", tests, nullptr, nullptr);
}
