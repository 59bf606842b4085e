/* tags=tool:raft-node,tool:paxos-node,tier:quick,sanitized-long */
/* lib/core/flow/stream: what a sender concludes from repeated fragments and their acknowledgments. */
#include "lib/core/flow/stream.h"

#include <setjmp.h>
#include <stdarg.h>
#include <cmocka.h>

static const uint64_t MS = 1'000'000, SECOND = 1'000'000'000;

static struct flow flow = { .fragment_bytes = 4096, .window_bytes = 32768, .reorder_max_ns = 600'000'000, .next_id = 1 };
static struct flow_stream stream;

static int open_stream(void **state)
{
	(void)state;
	flow_stream_init(&stream, &flow);
	return 0;
}

static int close_stream(void **state)
{
	(void)state;
	flow_stream_release(&stream);
	return 0;
}

#define STREAM_TEST(test) cmocka_unit_test_setup_teardown(test, open_stream, close_stream)

/* Otherwise each needless repetition causes more, and their acknowledgments keep a slow reverse link full. */
static void a_late_acknowledgment_of_a_repeated_fragment_proves_no_other_loss(void **state)
{
	(void)state;
	for (int i = 0; i < 10; i++)
		flow_stream_send(&stream, &(struct flow_fragment){ .len = 4000 }, true, SECOND);
	flow_stream_ack(&stream, &(struct flow_ack){ .ranges = 1, .range = { { 1, 1 } } }, SECOND + MS);
	flow_stream_find_losses(&stream, SECOND + 10 * MS);
	assert_int_equal(flow_stream_resend(&stream, SECOND + 10 * MS).seq, 0);
	flow_stream_ack(&stream, &(struct flow_ack){ .next = 2 }, SECOND + 100 * MS);
	assert_int_equal(stream.lost, 0);
	flow_stream_find_losses(&stream, SECOND + 200 * MS);
	assert_int_equal(stream.lost, 8);
}

/* The base is too high if it was measured behind a queue. */
static void a_repetition_that_is_faster_than_the_base_is_no_sign_of_reordering(void **state)
{
	(void)state;
	flow_stream_send(&stream, &(struct flow_fragment){}, false, SECOND);
	flow_stream_ack(&stream, &(struct flow_ack){ .next = 1 }, SECOND + 20 * MS);
	flow_stream_send(&stream, &(struct flow_fragment){}, false, 2 * SECOND);
	flow_stream_ack(&stream, &(struct flow_ack){ .next = 2 }, 2 * SECOND + 60 * MS);
	flow_stream_send(&stream, &(struct flow_fragment){}, false, 3 * SECOND);
	flow_stream_send(&stream, &(struct flow_fragment){}, false, 3 * SECOND);
	flow_stream_ack(&stream, &(struct flow_ack){ .next = 2, .ranges = 1, .range = { { 3, 3 } } }, 3 * SECOND + 60 * MS);
	flow_stream_find_losses(&stream, 3 * SECOND + 100 * MS);
	flow_stream_resend(&stream, 3 * SECOND + 100 * MS);
	flow_stream_ack(&stream, &(struct flow_ack){ .next = 4 }, 3 * SECOND + 125 * MS);
	assert_int_equal(stream.reorder_ns, 0);
}

/* Otherwise a drain would end early, and measure the base round trip through a queue. */
static void a_repeated_probe_carries_the_short_messages_before_it(void **state)
{
	(void)state;
	flow_stream_send(&stream, &(struct flow_fragment){}, false, SECOND);
	flow_stream_send(&stream, &(struct flow_fragment){}, false, SECOND);
	flow_stream_ack(&stream, &(struct flow_ack){ .ranges = 1, .range = { { 1, 1 } } }, SECOND + 80 * MS);
	flow_stream_find_losses(&stream, 2 * SECOND);
	flow_stream_send_whole(&stream, 8000, 2 * SECOND);
	flow_stream_resend(&stream, 2 * SECOND);
	assert_true(flow_stream_carries_data(&stream));
}

int main(void)
{
	const struct CMUnitTest tests[] = {
		STREAM_TEST(a_late_acknowledgment_of_a_repeated_fragment_proves_no_other_loss),
		STREAM_TEST(a_repetition_that_is_faster_than_the_base_is_no_sign_of_reordering),
		STREAM_TEST(a_repeated_probe_carries_the_short_messages_before_it),
	};

	return cmocka_run_group_tests(tests, nullptr, nullptr);
}
