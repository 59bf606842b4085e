/* tags=tool:raft-node,tool:paxos-node,tier:quick,sanitized-long */
/* lib/core/flow in scenarios: the speed and the delay on several links, faults, old peers, and the receiver's limits. */
#include "lib/core/flow/labels.h"
#include "tests/node/unit/flow_rig.h"

static const struct link slow = { .mbit = 10, .round_trip_ns = 80 * MS };

static size_t offered_bytes(void)
{
	size_t bytes = 0;

	for (unsigned i = 1; i <= rig.messages; i++)
		bytes += rig.message[i].len;
	return bytes;
}

static void for_each_link(void (*scenario)(struct link))
{
	static const unsigned mbit[] = { 2, 10, 100 }, round_trip_ms[] = { 2, 80, 200 };

	for (int i = 0; i < 9; i++) {
		scenario((struct link){ .mbit = mbit[i / 3], .round_trip_ns = round_trip_ms[i % 3] * MS });
		rig_teardown(nullptr);
	}
}

/* --- Speed and delay --- */

static void fill_clean_link(struct link link)
{
	rig_start(link);
	saturate(5 * link.round_trip_ns + 100 * MS);
	assert_in_range(rig.wait_ns / MS, 0, 130);
	rig.wait_ns = 0;
	assert_in_range(saturate(3 * SECOND), 92, 101);
	assert_in_range(rig.wait_ns / MS, 0, link.mbit > 2 ? 50 : 90);
	run_until_delivered(rig.messages);
	assert_true(rig.data_bytes <= offered_bytes());
	assert_int_equal(rig.overtaken, 0);
}

static void a_transfer_fills_the_link_and_delays_heartbeats_briefly(void **state)
{
	(void)state;
	for_each_link(fill_clean_link);
}

static void fill_faulty_link(struct link link)
{
	link.loss = 2;
	link.duplicates = 2;
	link.jitter_ns = link.round_trip_ns / 4;
	rig_start(link);
	saturate(2 * SECOND);
	assert_in_range(saturate(3 * SECOND), 60, 120);
	assert_in_range(rig.wait_ns / MS, 0, 100 + 2 * link.round_trip_ns / MS);
	run_until_delivered(rig.messages);
	assert_in_range(100 * rig.data_bytes / offered_bytes(), 90, 110);
	assert_int_equal(rig.overtaken, 0);
}

static void loss_and_jitter_cost_few_repetitions(void **state)
{
	(void)state;
	for_each_link(fill_faulty_link);
}

static void short_messages_between_long_ones_do_not_idle_a_lossy_link(void **state)
{
	(void)state;
	rig_start((struct link){ .mbit = 10, .round_trip_ns = 80 * MS, .loss = 5 });
	run_until_delivered(offer(0, 500000));
	for (int i = 0; i < 100; i++) {
		offer(0, 100);
		offer(0, 50000);
	}
	assert_in_range(100 * wire_ns(offered_bytes() - 500000) / run_until_delivered(rig.messages), 70, 100);
	assert_int_equal(rig.overtaken, 0);
}

static void fill_link_with_short_queue(struct link link)
{
	link.queue_bytes = 256 << 10;
	rig_start(link);
	saturate(2 * SECOND);
	assert_in_range(saturate(2 * SECOND), 85, 120);
	run_until_delivered(rig.messages);
	assert_in_range(100 * rig.data_bytes / offered_bytes(), 0, 105);
}

static void a_link_that_drops_on_overflow_is_filled_too(void **state)
{
	(void)state;
	for_each_link(fill_link_with_short_queue);
}

static void the_window_follows_a_changing_rate(void **state)
{
	(void)state;
	rig_start((struct link){ .mbit = 50, .round_trip_ns = 20 * MS });
	saturate(SECOND);
	rig.link.mbit = 2;
	run_until_delivered(rig.messages);
	saturate(3 * SECOND);
	rig.wait_ns = 0;
	assert_in_range(saturate(3 * SECOND), 90, 101);
	assert_in_range(rig.wait_ns / MS, 0, 75);
	rig.link.mbit = 50;
	run_until_delivered(rig.messages);
	saturate(SECOND);
	run_until_delivered(rig.messages);
	assert_in_range(saturate(SECOND), 85, 101);
	assert_true(rig.data_bytes <= offered_bytes());
}

static void the_window_follows_a_longer_route(void **state)
{
	(void)state;
	for (uint64_t round_trip_ms = 40; round_trip_ms <= 160; round_trip_ms *= 2) {
		rig_start((struct link){ .mbit = 20, .round_trip_ns = 10 * MS });
		saturate(2 * SECOND);
		rig.link.round_trip_ns = round_trip_ms * MS;
		saturate(4 * SECOND);
		assert_in_range(saturate(2 * SECOND), 90, 101);
		rig_teardown(nullptr);
	}
}

/* A paused node acknowledges everything together when it resumes.  Here the earlier acknowledgments are dropped instead. */
static void pause_receiver(uint64_t ns)
{
	for (uint64_t until_ns = rig.now_ns + ns; rig.now_ns < until_ns; run_for(MS)) {
		for (struct packet **at = &rig.packets, *p; (p = *at);) {
			if (p->kind != ACK) {
				at = &p->next;
				continue;
			}
			*at = p->next;
			free_packet(p);
		}
	}
}

static void a_transfer_regains_its_speed_after_the_receiver_was_paused(void **state)
{
	(void)state;
	for (uint64_t pause_ms = 500; pause_ms <= 8000; pause_ms *= 2) {
		for (size_t len = 5000; len < 100000; len += 7000) {
			rig_start((struct link){ .mbit = 20, .round_trip_ns = 20 * MS });
			run_until_delivered(offer(0, 100000));
			run_for(100 * MS);
			offer(0, len);
			pause_receiver(pause_ms * MS);
			run_for(200 * MS);
			assert_in_range(run_until_delivered(offer(0, 500000)) / MS, 0, 500);
			rig_teardown(nullptr);
		}
	}
}

static void a_link_that_was_fast_is_measured_again_after_a_pause(void **state)
{
	(void)state;
	rig_start((struct link){ .round_trip_ns = MS });
	for (int i = 0; i < 5; i++)
		run_until_delivered(offer(0, 1000000));
	assert_true(rig.wholes > 0);
	run_for(10 * SECOND);
	rig.link.mbit = 2;
	run_until_delivered(offer(0, 500000));
	assert_in_range(rig.wait_ns / MS, 0, 150);
}

/* A leader's uplink carries the streams to all followers.  Each sender must not take the other's queue for distance. */
static void share_link(struct link link)
{
	uint64_t until_ns;

	rig_start(link);
	saturate(SECOND);
	current = &rigs[1];
	rig_start(link);
	rig.now_ns = rigs->now_ns;
	until_ns = rig.now_ns + 300 * SECOND / MAX(link.mbit, 10);
	do {
		while (flow_sender_wants_more(rig.sender, 0))
			offer(0, 50000);
		current = &rigs[next_event_ns(&rigs[1]) < next_event_ns(&rigs[0])];
	} while (step(until_ns));
	current = &rigs[1];
	assert_in_range(rig.wait_ns / MS, 0, link.mbit > 2 ? 120 + link.round_trip_ns / MS / 2 : 450);
	assert_in_range(100 * rig.data_bytes / (rig.data_bytes + rigs->data_bytes), 30, 70);
	rig_teardown(nullptr);
	current = rigs;
}

static void two_senders_share_a_link_and_keep_its_queue_short(void **state)
{
	(void)state;
	for_each_link(share_link);
}

/* --- Short messages and lanes --- */

static void offer_sparse_short_messages(void)
{
	for (int i = 0; i < 2000; i++) {
		offer(0, 1000);
		run_for(10 * MS);
	}
	assert_int_equal(rig.wholes, 2000);
	assert_int_equal(rig.fragments + rig.probes, 0);
}

static void sparse_short_messages_cause_no_other_line(void **state)
{
	(void)state;
	rig_start(slow);
	offer_sparse_short_messages();
}

static void a_gated_or_paused_lane_is_not_a_backlog_of_the_link(void **state)
{
	(void)state;
	rig_start(slow);
	rig.here.paused_lanes = 1 << 2;
	offer_gated(1, 50000, 7);
	offer(2, 50000);
	offer_sparse_short_messages();
	for (int i = 0; i < 200; i++) {
		offer(0, 1000);
		flow_sender_measure_if_idle(rig.sender);
		run_for(10 * MS);
	}
	assert_int_equal(flow_sender_load(rig.sender, 0, rig.now_ns).capacity, 0);
}

static void a_burst_of_short_messages_waits_for_the_window_and_stays_whole(void **state)
{
	(void)state;
	rig_start(slow);
	for (int i = 0; i < 2000; i++)
		offer(0, 4000);
	assert_in_range(100 * wire_ns(offered_bytes()) / run_until_delivered(rig.messages), 85, 100);
	assert_in_range(rig.wait_ns / MS, 0, 90);
	assert_int_equal(rig.wholes, 2000);
	assert_int_equal(rig.fragments + rig.overtaken, 0);
}

static void a_lane_keeps_its_order_and_does_not_block_the_others(void **state)
{
	unsigned large, behind, beside, other_large;

	(void)state;
	rig_start(slow);
	large = offer(0, 2000000);
	run_for(500 * MS);
	behind = offer(0, 100);
	beside = offer(1, 100);
	other_large = offer(2, 100000);
	assert_in_range(run_until_delivered(beside) / MS, 40, 100);
	assert_in_range(run_until_delivered(other_large) / MS, 0, 250);
	assert_int_equal(rig.message[behind].deliveries, 0);
	run_until_delivered(large);
	assert_in_range(run_until_delivered(behind) / MS, 0, 20);
}

static void a_short_message_does_not_overtake_lost_fragments(void **state)
{
	(void)state;
	rig_start((struct link){ .mbit = 10, .round_trip_ns = 80 * MS, .loss = 10 });
	run_until_delivered(offer(0, 500000));
	for (int i = 0; i < 20; i++) {
		offer(0, 100000);
		offer(0, 100);
	}
	run_until_delivered(offer(0, 100000));
	assert_int_equal(rig.overtaken, 0);
}

static void a_gated_message_waits_for_its_number(void **state)
{
	unsigned gated;

	(void)state;
	rig_start(slow);
	gated = offer_gated(0, 50000, 7);
	flow_sender_open_gate(rig.sender, 6);
	run_for(5 * SECOND);
	assert_int_equal(rig.fragments + rig.wholes, 0);
	flow_sender_open_gate(rig.sender, 7);
	run_sender();
	run_until_delivered(gated);
}

static void only_a_message_at_a_closed_gate_is_overtaken(void **state)
{
	unsigned open, closed;

	(void)state;
	rig_start(slow);
	open = offer_gated(0, 50000, 6);
	closed = offer_gated(0, 50000, 7);
	flow_sender_open_gate(rig.sender, 6);
	offer(0, 100);
	offer(0, 50000);
	run_for(5 * SECOND);
	assert_int_equal(rig.message[open].deliveries, 1);
	assert_int_equal(rig.delivered, 3);
	assert_int_equal(rig.overtaken, 0);
	flow_sender_open_gate(rig.sender, 7);
	run_sender();
	run_until_delivered(closed);
}

static void a_message_is_in_transit_until_it_is_acknowledged(void **state)
{
	(void)state;
	rig_start(slow);
	offer(0, 100000);
	offer(0, 1000000);
	assert_int_equal(flow_sender_find(rig.sender, 0, 1, 1).end, 3);
	assert_int_equal(flow_sender_find(rig.sender, 0, 2, 1).end, 1);
	assert_int_equal(flow_sender_find(rig.sender, 1, 1, 1).end, 1);
	run_until_delivered(1);
	assert_int_equal(flow_sender_find(rig.sender, 0, 1, 1).end, 3);
	run_for(slow.round_trip_ns);
	assert_int_equal(flow_sender_find(rig.sender, 0, 1, 1).end, 1);
	assert_true(flow_sender_find(rig.sender, 0, 1, 1).later);
	assert_true(flow_sender_progress_ns(rig.sender, 0) > rig.now_ns - 20 * MS);
	assert_int_equal(flow_sender_progress_ns(rig.sender, 1), 0);
}

static void a_cancelled_message_stops_and_its_lane_continues(void **state)
{
	(void)state;
	rig_start(slow);
	offer(0, 3000000);
	offer(0, 100);
	run_for(500 * MS);
	flow_sender_cancel(rig.sender, 0);
	assert_int_equal(flow_sender_find(rig.sender, 0, 1, 1).end, 1);
	assert_in_range(run_until_delivered(offer(0, 50000)) / MS, 0, 200);
	run_for(SECOND);
	assert_int_equal(rig.delivered, 1);
	assert_int_equal(queued_bytes() + rig.there.untrusted.bytes, 0);
}

static void the_messages_before_a_cancelled_one_arrive(void **state)
{
	/* The third message is waiting, partly sent, or sent but not acknowledged. */
	for (uint64_t ms = 100; ms < 1000; ms += 20) {
		rig_start(slow);
		for (int i = 0; i < 3; i++)
			offer(0, 100000);
		run_for(ms * MS);
		flow_sender_cancel_after(rig.sender, 0, 1, 3);
		assert_int_equal(flow_sender_find(rig.sender, 0, 1, 3).end, 3);
		run_until_delivered(offer(0, 50000));
		run_for(SECOND);
		assert_true(rig.message[1].deliveries && rig.message[2].deliveries);
		assert_true(ms > 100 || !rig.message[3].deliveries);
		assert_int_equal(queued_bytes(), 0);
		rig_teardown(state);
	}
}

/* --- Peers that fail --- */

static void silence_repeats_no_data_and_the_transfer_resumes(void **state)
{
	size_t before;

	(void)state;
	rig_start(slow);
	offer(0, 3000000);
	run_for(SECOND);
	rig.link.loss = 100;
	run_for(200 * MS);
	before = rig.data_bytes;
	run_for(5 * SECOND);
	assert_int_equal(rig.data_bytes, before);
	rig.link.loss = 0;
	assert_in_range(run_until_delivered(1) / MS, 0, 2500);
	assert_in_range(rig.data_bytes, 3000000, 3150000);
}

static void a_restarted_receiver_gets_the_message_from_its_start(void **state)
{
	(void)state;
	rig_start(slow);
	run_until_delivered(offer(0, 100000));
	run_for(SECOND);
	restart_receiver();
	offer(0, 1000000);
	run_for(700 * MS);
	restart_receiver();
	run_until_delivered(2);
	assert_int_equal(rig.message[1].deliveries, 1);
}

static void a_peer_that_restarts_after_an_outage_gets_no_stale_message(void **state)
{
	(void)state;
	rig_start(slow);
	offer(0, 1000000);
	offer(1, 1000000);
	run_for(500 * MS);
	rig.is_peer_down = true;
	run_for(2 * SECOND);
	restart_receiver();
	rig.is_peer_down = false;
	offer(0, 100000);
	run_for(5 * SECOND);
	assert_int_equal(rig.message[1].deliveries, 0);
	assert_int_equal(rig.message[2].deliveries, 1);
	assert_int_equal(rig.message[3].deliveries, 1);
}

static void both_ends_free_an_abandoned_message(void **state)
{
	(void)state;
	rig_start(slow);
	offer(0, 3000000);
	run_for(SECOND);
	rig.link.loss = 100;
	run_for(11 * SECOND);
	assert_int_equal(queued_bytes(), 0);
	assert_int_equal(flow_sender_deadline(rig.sender), UINT64_MAX);
	flow_receiver_expire(rig.receiver, rig.now_ns);
	assert_int_equal(rig.there.untrusted.bytes, 3000000);
	run_for(10 * SECOND);
	flow_receiver_expire(rig.receiver, rig.now_ns);
	assert_int_equal(rig.there.untrusted.bytes, 0);
	rig.link.loss = 0;
	run_until_delivered(offer(0, 100000));
}

static void a_peer_that_is_reported_down_is_sent_only_the_first_window(void **state)
{
	size_t before;

	(void)state;
	rig_start((struct link){ .mbit = 100, .round_trip_ns = 100 * MS });
	run_until_delivered(offer(0, 4000000));
	run_for(200 * MS);
	before = rig.data_bytes;
	rig.is_peer_down = true;
	flow_sender_slow_start(rig.sender);
	offer(0, 2000000);
	run_for(SECOND);
	assert_in_range(rig.data_bytes - before, 1, 2 * rig.here.window_bytes);
}

static void a_peer_that_is_down_at_first_gets_the_message_when_it_starts(void **state)
{
	(void)state;
	rig_start(slow);
	rig.is_peer_down = true;
	offer(0, 100000);
	run_for(SECOND);
	rig.is_peer_down = false;
	assert_in_range(run_until_delivered(1) / MS, 0, 1000);
}

/* --- The receiver's limits --- */

static void a_message_beyond_a_limit_is_refused_and_later_ones_arrive(void **state)
{
	(void)state;
	rig_start(slow);
	rig.there.message_bytes = 500000;
	rig.there.partial_bytes = 700000;
	offer(0, 600000);
	offer(1, 400000);
	offer(2, 400000);
	run_until_delivered(offer(0, 400000));
	assert_int_equal(rig.refused, 2);
	assert_int_equal(rig.delivered, 2);
}

static void fragments_after_a_gap_stay_within_the_limit(void **state)
{
	(void)state;
	rig_start(slow);
	rig.there.partial_bytes = 100000;
	for (uint64_t seq = 1; seq < 2 * (uint64_t)FLOW_SPAN_MAX; seq += 2)
		receive_fragment(&(struct flow_fragment){ 9, seq, 0, 0, 1000, rig.pattern, 1000 });
	assert_in_range(rig.there.untrusted.bytes, 45000, 50000);
}

static void a_receiver_without_room_for_early_fragments_still_gets_the_message(void **state)
{
	(void)state;
	rig_start((struct link){ .mbit = 10, .round_trip_ns = 20 * MS, .loss = 5 });
	rig.there.partial_bytes = 300000;
	assert_in_range(run_until_delivered(offer(0, 300000)) / SECOND, 0, 30);
}

static bool starts_message(struct flow_receiver *r, unsigned lane, size_t total)
{
	struct flow_delivery refusal;

	flow_receiver_add(r, &(struct flow_fragment){ 9, lane, lane, 0, total, rig.pattern, 1000 }, rig.now_ns);
	return !flow_receiver_next(r, &refusal);
}

static void a_trusted_receiver_has_a_limit_of_its_own(void **state)
{
	struct flow_receiver *other[3];

	(void)state;
	rig_start(slow);
	rig.there.partial_bytes = 700000;
	for (int i = 0; i < 3; i++) {
		other[i] = flow_receiver_new(&rig.there);
		flow_receiver_set_trusted(other[i], i > 0);
	}
	assert_true(starts_message(rig.receiver, 0, 600000));
	assert_false(starts_message(other[0], 0, 600000));
	assert_true(starts_message(other[1], 0, 600000));
	assert_true(starts_message(other[2], 0, 600000));
	assert_false(starts_message(other[2], 1, 600000));
	flow_receiver_set_trusted(rig.receiver, true);
	assert_true(starts_message(other[0], 1, 600000));
	for (int i = 0; i < 3; i++)
		flow_receiver_free(other[i]);
}

static void messages_that_expire_leave_the_queue_of_a_slow_peer_that_replies(void **state)
{
	unsigned kept;

	(void)state;
	rig_start((struct link){ .mbit = 1, .round_trip_ns = 20 * MS });
	rig.expires = true;
	for (int i = 0; i < 100; i++)
		offer(1, 100000);
	rig.expires = false;
	kept = offer(1, 100000);
	assert_in_range(run_until_delivered(kept) / SECOND, 10, 12);
	assert_in_range(rig.delivered, 10, 15);
	run_for(SECOND);
	assert_int_equal(queued_bytes(), 0);
}

static void a_message_that_expires_replaces_the_waiting_one_of_its_subject(void **state)
{
	unsigned started, kept, last = 0;

	(void)state;
	rig_start((struct link){ .mbit = 1, .round_trip_ns = 20 * MS });
	rig.expires = true;
	started = offer(0, 100000);
	run_for(200 * MS);
	rig.expires = false;
	kept = offer(0, 100000);
	rig.expires = true;
	for (int i = 0; i < 100; i++)
		last = offer(0, 100000);
	assert_in_range(queued_bytes(), 300000, 301000);
	run_until_delivered(last);
	assert_int_equal(rig.delivered, 3);
	assert_int_equal(rig.message[started].deliveries, 1);
	assert_int_equal(rig.message[kept].deliveries, 1);
	run_for(SECOND);
	assert_int_equal(queued_bytes(), 0);
}

static void expiring_the_unlabelled_messages_spares_started_and_lasting_ones(void **state)
{
	unsigned started, dropped, lasting;

	(void)state;
	rig_start(slow);
	rig.expires = true;
	started = offer(1, 100000);
	dropped = offer(1, 100000);
	rig.expires = false;
	lasting = offer(1, 100000);
	flow_sender_expire_unlabelled(rig.sender, 1);
	run_until_delivered(lasting);
	assert_int_equal(rig.message[started].deliveries, 1);
	assert_int_equal(rig.message[dropped].deliveries, 0);
}

static void each_of_many_subjects_is_found_until_its_message_is_dropped(void **state)
{
	enum { SUBJECTS = 20000 };

	(void)state;
	rig_start(slow);
	for (uint64_t i = 1; i <= SUBJECTS; i++)
		for (uint64_t piece = 0; piece < 2; piece++)
			flow_sender_offer(rig.sender, &(struct flow_message){
				.text = "x", .len = 1, .label = { i, piece * i, piece * i + i }, .gate = 1 }, rig.now_ns);
	for (uint64_t i = 1; i <= SUBJECTS; i++)
		assert_int_equal(flow_sender_find(rig.sender, 0, i, 0).end, 2 * i);
	assert_int_equal(flow_sender_find(rig.sender, 0, SUBJECTS + 1, 0).end, 0);
	flow_sender_cancel(rig.sender, 0);
	assert_int_equal(flow_sender_find(rig.sender, 0, 1, 0).end, 0);
	assert_int_equal(queued_bytes(), 0);
}

/* A lookup walks one chain.  If the chains grew with the lane, a dead peer would make the sender's work quadratic. */
static void the_chains_of_labels_stay_short(void **state)
{
	static struct flow_labelled item[30000];
	struct flow_labels labels = {};

	(void)state;
	for (size_t i = 0; i < sizeof(item) / sizeof(*item); i++) {
		item[i].label.subject = i + 1;
		flow_labels_add(&labels, &item[i]);
	}
	for (size_t i = 0; i < labels.chains; i++) {
		size_t length = 0;

		for (const struct flow_labelled *each = labels.chain[i].first; each; each = each->next)
			length++;
		assert_in_range(length, 0, 12);
	}
	for (size_t i = 0; i < sizeof(item) / sizeof(*item); i++)
		flow_labels_remove(&labels, &item[i]);
	assert_null(labels.chain);
}

/* --- Random faults --- */

static void disturb(void)
{
	switch (draw(12)) {
	case 0:
		restart_receiver();
		break;
	case 1:
		flow_sender_cancel(rig.sender, (unsigned)draw(FLOW_LANES));
		break;
	case 2:
		rig.link = (struct link){
			(unsigned)draw(3), draw(50 * MS), draw(2) * draw(100 * MS), (unsigned)draw(60), (unsigned)draw(30), draw(2000),
		};
		break;
	case 3:
		rig.is_peer_down = draw(2);
		break;
	case 4:
		run_for(draw(10) ? draw(SECOND) : 15 * SECOND);
		flow_receiver_expire(rig.receiver, rig.now_ns);
		break;
	default:
		rig.expires = !draw(3);
		offer((unsigned)draw(FLOW_LANES), 10 + draw(draw(2) ? 60 : 2000));
		rig.expires = false;
		run_for(draw(30 * MS));
	}
	run_sender();
}

/* deliver() compares each message with the one that was offered. */
static void random_faults_damage_no_message_and_leave_the_link_usable(void **state)
{
	(void)state;
	for (uint64_t seed = 1; seed <= 60; seed++) {
		rig_start(slow);
		rig.random = seed;
		rig.here.short_bytes = 40;
		rig.here.fragment_bytes = 4 + draw(60);
		rig.here.window_bytes = 1 + draw(500);
		rig.there.partial_bytes = 2000 + draw(8000);
		for (int i = 0; i < 300; i++)
			disturb();
		rig.link = slow;
		rig.is_peer_down = false;
		run_for(1000 * SECOND);
		assert_int_equal(queued_bytes(), 0);
		assert_int_equal(flow_sender_deadline(rig.sender), UINT64_MAX);
		flow_receiver_expire(rig.receiver, rig.now_ns);
		assert_int_equal(rig.there.untrusted.bytes, 0);
		run_until_delivered(offer(0, 1500));
		rig_teardown(nullptr);
	}
}

int main(void)
{
	const struct CMUnitTest tests[] = {
		FLOW_TEST(a_transfer_fills_the_link_and_delays_heartbeats_briefly),
		FLOW_TEST(loss_and_jitter_cost_few_repetitions),
		FLOW_TEST(short_messages_between_long_ones_do_not_idle_a_lossy_link),
		FLOW_TEST(a_link_that_drops_on_overflow_is_filled_too),
		FLOW_TEST(the_window_follows_a_changing_rate),
		FLOW_TEST(the_window_follows_a_longer_route),
		FLOW_TEST(a_transfer_regains_its_speed_after_the_receiver_was_paused),
		FLOW_TEST(a_link_that_was_fast_is_measured_again_after_a_pause),
		FLOW_TEST(two_senders_share_a_link_and_keep_its_queue_short),
		FLOW_TEST(sparse_short_messages_cause_no_other_line),
		FLOW_TEST(a_gated_or_paused_lane_is_not_a_backlog_of_the_link),
		FLOW_TEST(a_burst_of_short_messages_waits_for_the_window_and_stays_whole),
		FLOW_TEST(a_lane_keeps_its_order_and_does_not_block_the_others),
		FLOW_TEST(a_short_message_does_not_overtake_lost_fragments),
		FLOW_TEST(a_gated_message_waits_for_its_number),
		FLOW_TEST(only_a_message_at_a_closed_gate_is_overtaken),
		FLOW_TEST(a_message_is_in_transit_until_it_is_acknowledged),
		FLOW_TEST(a_cancelled_message_stops_and_its_lane_continues),
		FLOW_TEST(the_messages_before_a_cancelled_one_arrive),
		FLOW_TEST(silence_repeats_no_data_and_the_transfer_resumes),
		FLOW_TEST(a_restarted_receiver_gets_the_message_from_its_start),
		FLOW_TEST(a_peer_that_restarts_after_an_outage_gets_no_stale_message),
		FLOW_TEST(both_ends_free_an_abandoned_message),
		FLOW_TEST(a_peer_that_is_reported_down_is_sent_only_the_first_window),
		FLOW_TEST(a_peer_that_is_down_at_first_gets_the_message_when_it_starts),
		FLOW_TEST(a_message_beyond_a_limit_is_refused_and_later_ones_arrive),
		FLOW_TEST(fragments_after_a_gap_stay_within_the_limit),
		FLOW_TEST(a_receiver_without_room_for_early_fragments_still_gets_the_message),
		FLOW_TEST(a_trusted_receiver_has_a_limit_of_its_own),
		FLOW_TEST(messages_that_expire_leave_the_queue_of_a_slow_peer_that_replies),
		FLOW_TEST(a_message_that_expires_replaces_the_waiting_one_of_its_subject),
		FLOW_TEST(expiring_the_unlabelled_messages_spares_started_and_lasting_ones),
		FLOW_TEST(the_chains_of_labels_stay_short),
		FLOW_TEST(each_of_many_subjects_is_found_until_its_message_is_dropped),
		FLOW_TEST(random_faults_damage_no_message_and_leave_the_link_usable),
	};

	return cmocka_run_group_tests(tests, nullptr, nullptr);
}
