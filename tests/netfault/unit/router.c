/* tags=tool:netfault,tier:quick */
/* router: whose a line is, in what order and pieces it goes there, what is lost, and what `net` answers. */
#include "cmd/netfault/kit/failure.h"
#include "cmd/netfault/cluster/cluster.h"

#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>

#include <cmocka.h>
#include <stdio.h>
#include <stdlib.h>

enum { NODES = 3 };

static struct net_node node[NODES];
static struct net_options options;
static struct run run;
static struct cluster cluster;
static struct router_end ends[NODES], client, other;
static struct buf received;             /* `NAME<LINES` of each piece that was put */
static struct deferred_reply *waits;  /* for a node to be down */

static enum router_loss put(struct router_end *to, struct router_end *from, const char *lines, size_t len)
{
	(void)from;
	buf_printf(&received, "%s<", to->label);
	buf_add(&received, lines, len);
	return ROUTER_DELIVERED;
}

/* A crash takes time: the end is heard of later. */
static void apply_fault(struct router_end *e, const struct fault_order *o)
{
	if (o->kind != FAULT_ORDER_CRASH)
		return;
	e->up = false;
	waits = request_defer(&cluster.requests);
}

static const char *refuse(struct router_end *e, enum fault_kind kind)
{
	return kind == FAULT_ORDER_CRASH && !e->up ? "the node is down" : nullptr;
}

static int open_router(void **state)
{
	static const struct end_ops ops = { .put = put, .apply_fault = apply_fault, .refuse = refuse };
	static char names[NODES][3] = { "n1", "n2", "n3" }, client_label[] = "client", other_label[] = "other";

	options = (struct net_options){
		.topology = { .node = node, .nodes = NODES, .members = "n1,n2" },
		.queue_bytes_max = 1 << 20, .until_ns = FAULT_NEVER,
		.faults.model = { .calm_ns = FAULT_NEVER },
	};
	if (*state)
		options.faults.model.settings = *(const struct fault_settings *)*state;
	for (size_t i = 0; i < NODES; i++)
		node[i].name = names[i];
	run = (struct run){ .options = &options, .quiet = true };
	cluster_open(&cluster, &run, (struct engine){});
	for (size_t i = 0; i < NODES; i++) {
		ends[i] = (struct router_end){ .ops = &ops, .role = ROUTER_NODE, .name = names[i], .up = true };
		members_register(&cluster.members, &ends[i], must_calloc(1, sizeof(char *)), nullptr);
	}
	client = (struct router_end){ .ops = &ops, .role = ROUTER_CLIENT, .label = client_label, .up = true };
	other = (struct router_end){ .ops = &ops, .role = ROUTER_CLIENT, .label = other_label, .up = true };
	return 0;
}

static int close_router(void **state)
{
	(void)state;
	buf_release(&received);
	cluster_close(&cluster);
	return run.status;
}

/* A line, in short: its src, dest and the rest of its body. */
static void line(struct buf *b, const char *src, const char *dest, const char *body)
{
	buf_printf(b, "{\"src\":\"%s\",\"dest\":\"%s\",\"body\":{%s}}\n", src, dest, body);
}

static void send_line(struct router_end *from, const char *src, const char *dest, const char *body)
{
	struct buf b = {};

	line(&b, src, dest, body);
	router_lines(&cluster.router, from, b.at, b.at + b.len);
	buf_release(&b);
}

static void assert_received(const char *by, const char *src, const char *dest, const char *body)
{
	struct buf b = {};

	if (by) {
		buf_printf(&b, "%s<", by);
		line(&b, src, dest, body);
	}
	assert_int_equal(received.len, b.len);
	assert_true(!b.len || !memcmp(received.at, b.at, b.len));
	buf_release(&b);
	received.len = 0;
}

static void a_name_leads_to_the_client_that_used_it_last_and_a_node_keeps_its_own(void **state)
{
	(void)state;
	send_line(&client, "c1", "n1", "");
	assert_received("node 'n1'", "c1", "n1", "");
	send_line(&ends[0], "n1", "c1", "");
	assert_received("client", "n1", "c1", "");
	send_line(&other, "c1", "n1", "");
	assert_received("node 'n1'", "c1", "n1", "");
	send_line(&ends[0], "n1", "c1", "");
	assert_received("other", "n1", "c1", "");
	send_line(&other, "n2", "n1", "");
	assert_received("node 'n1'", "n2", "n1", "");
	send_line(&ends[0], "n1", "n2", "");
	assert_received("node 'n2'", "n1", "n2", "");
}

static void a_client_of_any_node_stays_with_one_until_it_is_down_or_declines(void **state)
{
	(void)state;
	for (int i = 0; i < 2; i++) {
		send_line(&client, "c1", "*", "\"type\":\"ask\",\"msg_id\":1");
		assert_received("node 'n1'", "c1", "*", "\"type\":\"ask\",\"msg_id\":1");
	}
	send_line(&ends[0], "n1", "c1", "\"type\":\"error\",\"in_reply_to\":1,\"code\":111");
	assert_ptr_equal(client.preferred, &ends[0]);
	send_line(&ends[0], "n1", "c1", "\"type\":\"error\",\"in_reply_to\":1,\"code\":11");
	assert_ptr_equal(client.preferred, &ends[1]);
	assert_int_equal(client.requests, 2);
	assert_int_equal(client.replies, 2);
	received.len = 0;
	/* n3 is none of the members: it is asked where there is no other. */
	ends[1].up = false;
	send_line(&client, "c1", "*", "");
	assert_received("node 'n1'", "c1", "*", "");
	ends[0].up = false;
	send_line(&client, "c1", "*", "");
	assert_received("node 'n3'", "c1", "*", "");
	ends[2].up = false;
	send_line(&client, "c1", "*", "");
	assert_received(nullptr, "", "", "");
	assert_int_equal(cluster.router.losses.count[LOSS_DOWN], 1);
}

static void neighbours_for_one_end_are_one_piece_and_none_passes_another(void **state)
{
	struct buf lines = {}, all = {};

	(void)state;
	line(&lines, "c1", "n1", "\"i\":1");
	line(&lines, "c1", "n1", "\"i\":2");
	buf_puts(&lines, "no message\n");
	line(&lines, "c\\u0031", "n1", "\"type\":\"x\"");
	line(&lines, "c1", "n1", "\"i\":4");
	router_lines(&cluster.router, &client, lines.at, lines.at + lines.len);
	buf_puts(&all, "node 'n1'<");
	line(&all, "c1", "n1", "\"i\":1");
	line(&all, "c1", "n1", "\"i\":2");
	buf_puts(&all, "node 'n1'<");
	line(&all, "c\\u0031", "n1", "\"type\":\"x\"");
	buf_puts(&all, "node 'n1'<");
	line(&all, "c1", "n1", "\"i\":4");
	assert_int_equal(received.len, all.len);
	assert_memory_equal(received.at, all.at, all.len);
	assert_int_equal(cluster.router.losses.count[LOSS_NO_MESSAGE], 1);
	assert_int_equal(client.lines, 5);
	buf_release(&lines);
	buf_release(&all);
}

static void a_crash_request_gets_its_reply_when_the_node_is_down(void **state)
{
	(void)state;
	send_line(&client, "c1", "net", "\"type\":\"crash\",\"msg_id\":7,\"node\":\"n2\"");
	assert_received(nullptr, "", "", "");
	request_complete(&cluster.requests, waits, 0);
	assert_received("client", "net", "c1", "\"type\":\"crash_ok\",\"in_reply_to\":7");
	send_line(&client, "c1", "net", "\"type\":\"crash\",\"msg_id\":8,\"node\":\"n2\"");
	assert_received("client", "net", "c1",
			"\"type\":\"error\",\"in_reply_to\":8,\"code\":22,\"text\":\"the node is down\"");
}

static void a_partition_applies_from_the_line_after_its_request(void **state)
{
	struct buf lines = {};

	(void)state;
	line(&lines, "n2", "n1", "\"i\":1");
	line(&lines, "c1", "net", "\"type\":\"partition\",\"groups\":[[\"n1\"],[\"n2\",\"n3\"]]");
	line(&lines, "n2", "n1", "\"i\":2");
	router_lines(&cluster.router, &other, lines.at, lines.at + lines.len);
	assert_received("node 'n1'", "n2", "n1", "\"i\":1");
	buf_release(&lines);
}

/* As of a front, whose clients come and go for months by one connection. */
static void names_that_a_client_has_not_used_for_long_make_room(void **state)
{
	char name[32];

	(void)state;
	for (int i = 0; i < NAMES_MAX + NAMES_MAX / 4; i++) {
		snprintf(name, sizeof(name), "c%d", i);
		send_line(&client, name, "n1", "");
		if (i % 10000 == 0)
			send_line(&client, "busy", "n1", "");
		received.len = 0;
	}
	assert_int_equal(client.malformed, 0);
	assert_true(cluster.router.ends.names.owned <= NAMES_MAX);
	send_line(&ends[0], "n1", "busy", "");
	assert_received("client", "n1", "busy", "");
	send_line(&ends[0], "n1", name, "");
	assert_received("client", "n1", name, "");
}

/* --- What `net` says --- */

static void init_lists_the_members_and_no_other(void **state)
{
	(void)state;
	cluster_node_started(&cluster, members_get(&cluster.members, &ends[2]));
	assert_received("node 'n3'", "net", "n3",
			"\"type\":\"init\",\"msg_id\":1,\"node_id\":\"n3\",\"node_ids\":[\"n1\",\"n2\"]");
}

static void a_node_is_notified_when_a_peer_is_down(void **state)
{
	(void)state;
	ends[1].up = ends[2].up = false;
	cluster_announce_down(&cluster, &ends[1]);
	assert_received("node 'n1'", "net", "n1", "\"type\":\"peer_down\",\"node\":\"n2\"");
}

static void only_an_error_in_reply_to_init_is_reported(void **state)
{
	static const struct { const char *body, *why; } cases[] = {
		{ "\"type\":\"error\",\"in_reply_to\":1,\"code\":13,\"text\":\"no \\u00e9\"", "error: no \xc3\xa9" },
		{ "\"type\":\"error\",\"in_reply_to\":1", "error: no reason given" },
		{ "\"type\":\"error\",\"in_reply_to\":2,\"text\":\"x\"", nullptr },
		{ "\"type\":\"error\",\"text\":\"x\"", nullptr },
		{ "\"type\":\"init_ok\",\"in_reply_to\":1", nullptr },
	};
	char *message = failure_record()->message;

	(void)state;
	run.quiet = false;
	for (size_t i = 0; i < sizeof(cases) / sizeof(*cases); i++) {
		*message = '\0';
		send_line(&ends[0], "n1", "net", cases[i].body);
		assert_true(cases[i].why ? strstr(message, cases[i].why) != nullptr : !*message);
	}
}

static void nodes_lists_all_nodes_and_those_that_are_down(void **state)
{
	(void)state;
	ends[1].up = false;
	send_line(&client, "c1", "net", "\"type\":\"nodes\",\"msg_id\":7");
	assert_received("client", "net", "c1",
			"\"type\":\"nodes_ok\",\"in_reply_to\":7,\"nodes\":[\"n1\",\"n2\",\"n3\"],\"down\":[\"n2\"]");
}

static void a_reply_has_the_id_of_a_fault_that_lasts_and_of_no_other(void **state)
{
	(void)state;
	send_line(&client, "c1", "net", "\"type\":\"pause\",\"msg_id\":7,\"node\":\"n2\"");
	assert_received("client", "net", "c1", "\"type\":\"pause_ok\",\"in_reply_to\":7,\"id\":1");
	send_line(&client, "c1", "net", "\"type\":\"heal\",\"msg_id\":8");
	assert_received("client", "net", "c1", "\"type\":\"heal_ok\",\"in_reply_to\":8");
}

static void assert_links(const char *faults)
{
	char body[512];

	send_line(&client, "c1", "net", "\"type\":\"links\",\"msg_id\":7");
	snprintf(body, sizeof(body), "\"type\":\"links_ok\",\"in_reply_to\":7,\"faults\":[%s]", faults);
	assert_received("client", "net", "c1", body);
}

static void links_lists_the_settings_of_the_options_until_all_is_calm(void **state)
{
	*state = &(struct fault_settings){ .set = FAULT_SET_LOSS, .loss.p = 0.5 };
	open_router(state);
	assert_links("{\"type\":\"link\",\"link\":\"*>*\",\"loss\":\"0.5\"}");
	send_line(&client, "c1", "net", "\"type\":\"pause\",\"node\":\"n2\"");
	assert_links("{\"type\":\"link\",\"link\":\"*>*\",\"loss\":\"0.5\"},"
		     "{\"type\":\"pause\",\"id\":1,\"node\":\"n2\"}");
	send_line(&client, "c1", "net", "\"type\":\"calm\"");
	assert_links("");
}

/* --- Two clients of one name --- */

static const char read_1[] = "\"type\":\"read\",\"msg_id\":1", reply_1[] = "\"type\":\"read_ok\",\"in_reply_to\":1";

/* Sends a request, and stores the src with which n1 gets it. */
static void request_as(struct router_end *from, const char *name, const char *body,
		       char src[static WIRE_NAME_BYTES_MAX + 1])
{
	send_line(from, name, "n1", body);
	buf_putc(&received, '\0');
	assert_int_equal(sscanf(received.at, "node 'n1'<{\"src\":\"%64[^\"]", src), 1);
	received.len--;
	assert_received("node 'n1'", src, "n1", body);
}

static void two_clients_of_one_name_get_their_own_replies(void **state)
{
	static const char *const name[] = { "c1", "a name of 64 bytes, which leaves no room for a tag in its alias." };
	char first[WIRE_NAME_BYTES_MAX + 1], second[WIRE_NAME_BYTES_MAX + 1];

	(void)state;
	for (size_t i = 0; i < 2; i++) {
		request_as(&client, name[i], read_1, first);
		request_as(&other, name[i], read_1, second);
		assert_string_equal(first, name[i]);
		send_line(&ends[0], "n1", first, reply_1);
		assert_received("client", "n1", name[i], reply_1);
		send_line(&ends[0], "n1", second, reply_1);
		assert_received("other", "n1", name[i], reply_1);
	}
}

static void a_reply_for_a_client_that_left_does_not_reach_the_next_of_its_name(void **state)
{
	char first[WIRE_NAME_BYTES_MAX + 1], second[WIRE_NAME_BYTES_MAX + 1];

	(void)state;
	request_as(&client, "c1", read_1, first);
	alias_forget(&cluster.router.aliases, &client);
	send_line(&other, "c1", "n1", "\"type\":\"write\"");
	received.len = 0;
	request_as(&other, "c1", read_1, second);
	send_line(&ends[0], "n1", first, reply_1);
	assert_received(nullptr, nullptr, nullptr, nullptr);
	send_line(&ends[0], "n1", second, reply_1);
	assert_received("other", "n1", "c1", reply_1);
	send_line(&ends[0], "n1", "c1", "\"type\":\"news\"");
	assert_received("other", "n1", "c1", "\"type\":\"news\"");
}

/* A half-closed connection is closed when its counts are equal. */
static void under_a_fault_a_reply_for_a_client_that_left_is_not_counted_for_the_next(void **state)
{
	char first[WIRE_NAME_BYTES_MAX + 1], second[WIRE_NAME_BYTES_MAX + 1];

	(void)state;
	send_line(&other, "c2", "net", "\"type\":\"partition\",\"groups\":[[\"n1\"],[\"n2\",\"n3\"]]");
	request_as(&client, "c1", read_1, first);
	alias_forget(&cluster.router.aliases, &client);
	request_as(&other, "c1", read_1, second);
	send_line(&ends[0], "n1", first, reply_1);
	assert_int_equal(other.requests - other.replies, 1);
	send_line(&ends[0], "n1", second, reply_1);
	assert_int_equal(other.requests - other.replies, 0);
}

static void events_reach_only_the_client_that_started_the_watch(void **state)
{
	static const char event[] = "\"type\":\"event\",\"watch\":1";
	char first[WIRE_NAME_BYTES_MAX + 1], second[WIRE_NAME_BYTES_MAX + 1];

	(void)state;
	request_as(&client, "c1", "\"type\":\"watch\",\"msg_id\":1", first);
	send_line(&ends[0], "n1", first, reply_1);
	received.len = 0;
	request_as(&other, "c1", read_1, second);
	send_line(&ends[0], "n1", first, event);
	assert_received("client", "n1", "c1", event);
	alias_forget(&cluster.router.aliases, &client);
	request_as(&other, "c1", read_1, second);
	send_line(&ends[0], "n1", first, event);
	assert_received(nullptr, nullptr, nullptr, nullptr);
}

static void a_name_without_a_conflict_or_a_random_name_gets_no_alias(void **state)
{
	char src[WIRE_NAME_BYTES_MAX + 1];

	(void)state;
	request_as(&client, "c1", read_1, src);
	send_line(&ends[0], "n1", src, reply_1);
	received.len = 0;
	alias_forget(&cluster.router.aliases, &client);
	request_as(&other, "c1", read_1, src);
	assert_string_equal(src, "c1");
	request_as(&other, "kv-0123456789abcdef", read_1, src);
	request_as(&client, "kv-0123456789abcdef", read_1, src);
	send_line(&ends[0], "n1", "kv-0123456789abcdef", reply_1);
	assert_received("client", "n1", "kv-0123456789abcdef", reply_1);
}

static void a_node_that_is_not_a_peer_keeps_its_name_when_it_reconnects(void **state)
{
	char src[WIRE_NAME_BYTES_MAX + 1];

	(void)state;
	request_as(&client, "n9", "\"type\":\"status\",\"msg_id\":1", src);
	request_as(&other, "n9", "\"type\":\"status\",\"msg_id\":1", src);
	request_as(&other, "n9", "\"type\":\"forward\",\"requests\":[{\"body\":{\"msg_id\":1}}]", src);
	assert_string_equal(src, "n9");
	send_line(&ends[0], "n1", "n9", "\"type\":\"forward_ok\"");
	assert_received("other", "n1", "n9", "\"type\":\"forward_ok\"");
}

#define WITH_ROUTER(test) cmocka_unit_test_setup_teardown(test, open_router, close_router)

int main(void)
{
	const struct CMUnitTest tests[] = {
		cmocka_unit_test_setup_teardown(a_name_leads_to_the_client_that_used_it_last_and_a_node_keeps_its_own, open_router,
						close_router),
		cmocka_unit_test_setup_teardown(a_client_of_any_node_stays_with_one_until_it_is_down_or_declines,
						open_router, close_router),
		cmocka_unit_test_setup_teardown(neighbours_for_one_end_are_one_piece_and_none_passes_another, open_router,
						close_router),
		cmocka_unit_test_setup_teardown(a_crash_request_gets_its_reply_when_the_node_is_down, open_router,
						close_router),
		cmocka_unit_test_setup_teardown(names_that_a_client_has_not_used_for_long_make_room, open_router, close_router),
		cmocka_unit_test_setup_teardown(a_partition_applies_from_the_line_after_its_request, open_router,
						close_router),
		WITH_ROUTER(init_lists_the_members_and_no_other),
		WITH_ROUTER(a_node_is_notified_when_a_peer_is_down),
		WITH_ROUTER(only_an_error_in_reply_to_init_is_reported),
		WITH_ROUTER(nodes_lists_all_nodes_and_those_that_are_down),
		WITH_ROUTER(a_reply_has_the_id_of_a_fault_that_lasts_and_of_no_other),
		cmocka_unit_test_teardown(links_lists_the_settings_of_the_options_until_all_is_calm, close_router),
		WITH_ROUTER(two_clients_of_one_name_get_their_own_replies),
		WITH_ROUTER(a_reply_for_a_client_that_left_does_not_reach_the_next_of_its_name),
		WITH_ROUTER(under_a_fault_a_reply_for_a_client_that_left_is_not_counted_for_the_next),
		WITH_ROUTER(events_reach_only_the_client_that_started_the_watch),
		WITH_ROUTER(a_name_without_a_conflict_or_a_random_name_gets_no_alias),
		WITH_ROUTER(a_node_that_is_not_a_peer_keeps_its_name_when_it_reconnects),
	};

	return cmocka_run_group_tests(tests, nullptr, nullptr);
}
