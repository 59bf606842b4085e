/* tags=tool:raft-node,tool:paxos-node,tier:quick */
/* The links of lib/node/outbox: the text of fragments, the flush barrier, and transfers that are sent ahead. */
#include "tests/node/unit/node_rig.h"

enum { PIECE_BYTES = 100000, SUBJECT = 5 };

static struct buf pieces;       /* the positions that a transfer has sent */

static void ship(bool after_flush, size_t bytes, const struct shipment *shipment)
{
	buf_printf(outbox_begin(node.outbox, "n2", after_flush), "\"type\":\"long\",\"padding\":\"%*s\"", (int)bytes, "");
	outbox_ship(node.outbox, shipment);
}

static void receive_from_peer(const char *body)
{
	struct link_news news;

	assert_true(outbox_receive(node.outbox, line_from("n2", "%s", body), &news));
	assert_null(news.why);
	turn();
}

static void start_with_long_message(void)
{
	rig_start((struct setup){ .module = OUTBOX });
	ship(false, 9000, &(struct shipment){ .lane = LANE_OTHER });
	turn();
}

/* Acknowledges the fragments that are ready. */
static void acknowledge(void)
{
	json_t *last = nullptr;

	for (json_t *body; (body = next_sent("n2"));)
		last = body;
	receive_from_peer(json_text("{'type':'fragment_ok','stream':%" PRIu64 ",'receiver':1,'next':%" PRIu64 "}",
				    number_in(last, "stream"), number_in(last, "seq") + 1).p);
}

static void start_with_measured_link(void)
{
	start_with_long_message();
	acknowledge();
}

static void quotation_marks_in_a_fragment_need_no_escape(void **state)
{
	const json_t *fragment;

	(void)state;
	start_with_long_message();
	fragment = expect_sent("n2", "{'type':'fragment','seq':0,'lane':3,'offset':0,'common':'n2'}");
	assert_memory_equal(json_string_value(json_object_get(fragment, "data")), "{'src':'n1','dest':'n2','body':{'type'", 38);
}

static void a_long_message_waits_for_its_flush_and_an_urgent_one_overtakes_it(void **state)
{
	(void)state;
	start_with_measured_link();
	append_entry(write_of(1));
	ship(true, PIECE_BYTES, &(struct shipment){ .lane = LANE_ENTRIES });
	outbox_send(node.outbox, "n2", "\"type\":\"heartbeat\"");
	turn();
	turn();
	expect_sent("n2", "{'type':'heartbeat'}");
	expect_nothing_sent("n2");
	settle();
	expect_sent("n2", "{'type':'fragment','lane':0,'offset':0}");
}

static void send_piece(void *bytes, uint64_t position)
{
	buf_printf(&pieces, "%s%" PRIu64, pieces.len ? " " : "", position);
	ship(false, *(size_t *)bytes, &(struct shipment){ LANE_TRANSFERS, { SUBJECT, position, position + 1 }, .tracked = true });
}

static const char *pieces_for(uint64_t position, uint64_t end, size_t bytes)
{
	const char *text;

	outbox_transfer(node.outbox, &(struct transfer){ "n2", LANE_TRANSFERS, SUBJECT, position, end, send_piece, &bytes });
	text = take_calls(&pieces);
	buf_release(&pieces);
	return text;
}

static void a_transfer_is_sent_ahead_and_no_piece_twice(void **state)
{
	(void)state;
	start_with_measured_link();
	assert_string_equal(pieces_for(1, 3, PIECE_BYTES), "1 2");
	assert_string_equal(pieces_for(1, 3, PIECE_BYTES), "");
	assert_string_equal(pieces_for(0, 9, PIECE_BYTES), "");
	assert_string_equal(pieces_for(2, 4, PIECE_BYTES), "3");
	outbox_cancel(node.outbox, "n2", LANE_TRANSFERS);
	assert_string_equal(pieces_for(2, 3, PIECE_BYTES), "2");
}

static void short_pieces_go_one_per_request(void **state)
{
	(void)state;
	start_with_measured_link();
	assert_string_equal(pieces_for(1, 9, 100), "1");
}

int main(void)
{
	const struct CMUnitTest tests[] = {
		NODE_TEST(quotation_marks_in_a_fragment_need_no_escape),
		NODE_TEST(a_long_message_waits_for_its_flush_and_an_urgent_one_overtakes_it),
		NODE_TEST(a_transfer_is_sent_ahead_and_no_piece_twice),
		NODE_TEST(short_pieces_go_one_per_request),
	};

	return cmocka_run_group_tests_name("node_links", tests, nullptr, nullptr);
}
