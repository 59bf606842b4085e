/* tags=tool:raft-node,tool:paxos-node,tier:quick */
/* The types of lib/core/kit/consensus, each without a core. */
#include "lib/core/kit/consensus/catch_up.h"
#include "lib/core/kit/consensus/election_timer.h"
#include "lib/core/kit/consensus/inflight.h"
#include "lib/core/kit/consensus/read_batches.h"
#include "lib/core/kit/consensus/transfer.h"

#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>

#include <cmocka.h>

enum { MIN = 100, MAX = 200, NOW = 1000, SAMPLES = 2000 };

/* --- election_timer --- */

static struct election_timer timer_of(uint64_t seed, const char *name)
{
	struct election_timer t;

	election_timer_init(&t, MIN, MAX, seed, name);
	return t;
}

static void timeouts_cover_their_whole_range(void **state)
{
	struct election_timer t = timer_of(1, "n1");
	bool seen[MAX + 1] = { false };

	(void)state;
	for (int i = 0; i < SAMPLES; i++) {
		election_timer_reset(&t, NOW);
		assert_in_range(t.deadline_ns, NOW + MIN, NOW + MAX);
		seen[t.deadline_ns - NOW] = true;
	}
	for (int timeout = MIN; timeout <= MAX; timeout++)
		assert_true(seen[timeout]);
	assert_false(election_timer_has_expired(&t, t.deadline_ns - 1));
	assert_true(election_timer_has_expired(&t, t.deadline_ns));
}

static int count_equal_timeouts(struct election_timer a, struct election_timer b)
{
	int equal = 0;

	for (int i = 0; i < SAMPLES; i++) {
		election_timer_reset(&a, NOW);
		election_timer_reset(&b, NOW);
		equal += a.deadline_ns == b.deadline_ns;
	}
	return equal;
}

static void timeouts_depend_on_the_seed_and_the_name(void **state)
{
	(void)state;
	assert_int_equal(count_equal_timeouts(timer_of(1, "n1"), timer_of(1, "n1")), SAMPLES);
	assert_in_range(count_equal_timeouts(timer_of(1, "n1"), timer_of(1, "n2")), 0, SAMPLES / 20);
	assert_in_range(count_equal_timeouts(timer_of(1, "n1"), timer_of(2, "n1")), 0, SAMPLES / 20);
}

static void three_attempts_after_a_leader_get_half_of_the_timeout(void **state)
{
	struct election_timer t;

	(void)state;
	election_timer_init(&t, MIN, MIN, 1, "n1");
	for (int leader = 0; leader < 2; leader++) {
		for (int attempt = 1; attempt <= 5; attempt++) {
			election_timer_retry(&t, NOW);
			assert_int_equal(t.deadline_ns - NOW, attempt <= 3 ? MIN / 2 : MIN);
		}
		election_timer_clear_attempts(&t);
	}
}

static void expediting_respects_the_earliest_time_and_never_delays(void **state)
{
	struct election_timer t = timer_of(1, "n1");

	(void)state;
	for (int i = 0; i < SAMPLES; i++) {
		election_timer_reset(&t, NOW);
		election_timer_expedite(&t, NOW, 10, 0);
		assert_in_range(t.deadline_ns, NOW, NOW + 9);
	}
	election_timer_reset(&t, NOW);
	election_timer_expedite(&t, NOW, 10, NOW + 50);
	assert_int_equal(t.deadline_ns, NOW + 50);
	election_timer_expire(&t, NOW);
	election_timer_expedite(&t, NOW + 20, 0, 0);
	assert_int_equal(t.deadline_ns, NOW);
}

static void the_quiet_period_ends_before_the_shortest_timeout(void **state)
{
	struct election_timer t = timer_of(1, "n1");

	(void)state;
	assert_false(election_timer_is_quiet(&t, 0));
	election_timer_start_quiet(&t, NOW);
	assert_true(election_timer_is_quiet(&t, NOW + 89));
	assert_false(election_timer_is_quiet(&t, NOW + 90));
	election_timer_end_quiet(&t);
	assert_false(election_timer_is_quiet(&t, NOW));
}

/* --- inflight --- */

static void a_window_is_full_by_its_count_across_the_end_of_the_ring(void **state)
{
	struct inflight w;
	uint64_t index = 0;

	(void)state;
	inflight_init(&w, 3, UINT64_MAX);
	for (int turn = 0; turn < 10; turn++) {
		while (!inflight_is_full(&w))
			inflight_add(&w, index += 10, 7);
		assert_int_equal(w.count, 3);
		/* The newest message is acknowledged only in part. */
		inflight_free_upto(&w, index - 1);
		assert_int_equal(w.count, 1);
		assert_int_equal(w.bytes, 7);
	}
	inflight_free_upto(&w, index);
	assert_int_equal(w.count + w.bytes, 0);
	inflight_release(&w);
}

static void a_window_is_full_by_its_bytes_but_always_accepts_one_message(void **state)
{
	struct inflight w;

	(void)state;
	inflight_init(&w, 8, 100);
	inflight_add(&w, 1, 99);
	assert_false(inflight_is_full(&w));
	inflight_add(&w, 2, 1);
	assert_true(inflight_is_full(&w));
	inflight_clear(&w);
	inflight_add(&w, 1, 5);
	assert_int_equal(w.bytes, 5);
	inflight_release(&w);

	inflight_init(&w, 8, 0);
	assert_false(inflight_is_full(&w));
	inflight_add(&w, 1, 1000);
	assert_true(inflight_is_full(&w));
	inflight_release(&w);
}

static void a_message_that_replaces_the_newest_starts_unacknowledged(void **state)
{
	struct inflight w;

	(void)state;
	inflight_init(&w, 2, 100);
	inflight_add(&w, 1, 1);
	inflight_add(&w, 2, 2);
	inflight_free_upto(&w, 1);
	inflight_add(&w, 9, 40)->is_acknowledged = true;
	assert_true(inflight_at(&w, 1)->is_acknowledged);
	inflight_free_newest(&w);
	assert_int_equal(w.bytes, 2);
	assert_int_equal(inflight_at(&w, 0)->last_index, 2);
	assert_false(inflight_add(&w, 3, 4)->is_acknowledged);
	inflight_release(&w);
}

/* --- read_batches --- */

static void a_round_confirms_only_the_batches_that_arrived_before_it(void **state)
{
	struct read_batches b = {};

	(void)state;
	assert_false(read_batches_can_seal(&b));
	assert_int_equal(read_batches_add(&b), 1);
	assert_int_equal(read_batches_add(&b), 2);
	read_batches_start_round(&b, NOW);
	read_batches_seal(&b, 40);
	assert_int_equal(read_batches_add(&b), 3);
	assert_false(read_batches_can_seal(&b));

	/* A heartbeat's round does not make the sealed batches wait longer. */
	read_batches_start_round(&b, NOW + 1);
	assert_int_equal(b.sealed_round, 1);
	assert_int_equal(read_batches_confirm(&b), 2);
	assert_int_equal(b.sealed_index, 40);
	assert_false(read_batches_are_sealed(&b));
	assert_true(read_batches_can_seal(&b));
}

static void an_abort_settles_the_sealed_batches_and_the_later_ones_once(void **state)
{
	struct read_batches b = {};

	(void)state;
	read_batches_add(&b);
	read_batches_seal(&b, 40);
	read_batches_add(&b);
	assert_int_equal(read_batches_abort(&b), 2);
	assert_int_equal(read_batches_abort(&b), 0);
	assert_false(read_batches_are_sealed(&b));
	assert_int_equal(read_batches_add(&b), 3);
}

static void an_acknowledgment_counts_from_the_start_of_its_round(void **state)
{
	struct read_batches b = {};
	struct read_confirmation peer = {};

	(void)state;
	for (uint64_t round = 1; round <= 2; round++)
		read_batches_start_round(&b, NOW + round);
	assert_false(read_batches_acknowledge(&b, &peer, 3));
	assert_true(read_batches_acknowledge(&b, &peer, 2));
	assert_false(read_batches_acknowledge(&b, &peer, 2));
	assert_false(read_batches_acknowledge(&b, &peer, 1));
	assert_int_equal(peer.started_ns, NOW + 2);

	/* The time of round 3 is overwritten, and that of a newer round must not extend a lease. */
	for (uint64_t round = 3; round <= 3 + READ_ROUNDS_TIMED; round++)
		read_batches_start_round(&b, NOW + round);
	assert_true(read_batches_acknowledge(&b, &peer, 3));
	assert_int_equal(peer.started_ns, NOW + 2);
	assert_true(read_batches_acknowledge(&b, &peer, 4));
	assert_int_equal(peer.started_ns, NOW + 4);
}

/* --- transfer --- */

static void a_transfer_has_its_target_and_deadline_until_it_is_cancelled(void **state)
{
	struct leader_transfer t = {};

	(void)state;
	assert_false(transfer_has_target(&t, ""));
	transfer_start(&t, "n2", NOW);
	assert_true(transfer_has_target(&t, "n2"));
	assert_false(transfer_has_target(&t, "n3"));
	assert_int_equal(transfer_deadline(&t), NOW);
	assert_true(transfer_voids_lease(&t));
	transfer_cancel(&t);
	assert_false(transfer_is_running(&t));
	assert_true(transfer_deadline(&t) == UINT64_MAX);
	assert_false(transfer_voids_lease(&t));
}

static void a_notification_voids_the_lease_until_the_leadership_ends(void **state)
{
	struct leader_transfer t = {};

	(void)state;
	transfer_start(&t, "n2", NOW);
	transfer_notify(&t);
	transfer_cancel(&t);
	assert_true(transfer_voids_lease(&t));
	transfer_start(&t, "n3", NOW);
	assert_false(t.is_notified);
	transfer_clear(&t);
	assert_false(transfer_voids_lease(&t));
}

/* --- catch_up --- */

static void a_learner_is_caught_up_after_a_short_round(void **state)
{
	struct catch_up c = {};

	(void)state;
	catch_up_start(&c, 500, NOW);
	assert_false(catch_up_round_is_complete(&c, 499));
	assert_true(catch_up_round_is_complete(&c, 500));
	catch_up_next_round(&c, 600, NOW + 900, MIN);
	assert_false(c.is_caught_up);
	assert_false(catch_up_round_is_complete(&c, 599));
	catch_up_next_round(&c, 610, NOW + 900 + MIN, MIN);
	assert_true(c.is_caught_up);
	catch_up_start(&c, 610, NOW + 2000);
	assert_false(c.is_caught_up);
}

static void a_learner_is_caught_up_while_its_lag_is_steady(void **state)
{
	static const struct {
		uint64_t duration_ns;
		bool is_caught_up;
	} rounds[] = { { 900, false }, { 799, false }, { 899, true }, { 799, true }, { 900, false } };
	struct catch_up c = {};
	uint64_t now_ns = NOW;

	(void)state;
	catch_up_start(&c, 1, now_ns);
	for (size_t i = 0; i < sizeof(rounds) / sizeof(*rounds); i++) {
		now_ns += rounds[i].duration_ns;
		catch_up_next_round(&c, 2 + i, now_ns, MIN);
		assert_int_equal(c.is_caught_up, rounds[i].is_caught_up);
	}
}

int main(void)
{
	const struct CMUnitTest tests[] = {
		cmocka_unit_test(timeouts_cover_their_whole_range),
		cmocka_unit_test(timeouts_depend_on_the_seed_and_the_name),
		cmocka_unit_test(three_attempts_after_a_leader_get_half_of_the_timeout),
		cmocka_unit_test(expediting_respects_the_earliest_time_and_never_delays),
		cmocka_unit_test(the_quiet_period_ends_before_the_shortest_timeout),
		cmocka_unit_test(a_window_is_full_by_its_count_across_the_end_of_the_ring),
		cmocka_unit_test(a_window_is_full_by_its_bytes_but_always_accepts_one_message),
		cmocka_unit_test(a_message_that_replaces_the_newest_starts_unacknowledged),
		cmocka_unit_test(a_round_confirms_only_the_batches_that_arrived_before_it),
		cmocka_unit_test(an_abort_settles_the_sealed_batches_and_the_later_ones_once),
		cmocka_unit_test(an_acknowledgment_counts_from_the_start_of_its_round),
		cmocka_unit_test(a_transfer_has_its_target_and_deadline_until_it_is_cancelled),
		cmocka_unit_test(a_notification_voids_the_lease_until_the_leadership_ends),
		cmocka_unit_test(a_learner_is_caught_up_after_a_short_round),
		cmocka_unit_test(a_learner_is_caught_up_while_its_lag_is_steady),
	};

	return cmocka_run_group_tests_name("consensus_kit", tests, nullptr, nullptr);
}
