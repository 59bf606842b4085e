/* tags=tool:raft-node,tool:paxos-node,tool:netfault,tier:quick */
/* access: the lines that each listener accepts, ambiguous lines, and the classes of all message types of the nodes. */
#include "cmd/netfault/cluster/cluster.h"
#include "cmd/paxos-node/codec/message.h"
#include "cmd/raft-node/codec.h"
#include "tests/lib/sample.h"

#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>

#include <cmocka.h>
#include <jansson.h>
#include <stdio.h>
#include <stdlib.h>
#include <strings.h>

enum { ALL = 1 << ACCESS_ALL, CONTROL = 1 << ACCESS_CONTROL, CLIENTS = 1 << ACCESS_CLIENTS, PEERS = 1 << ACCESS_PEERS };

static struct net_node node[2];
static struct net_options options;
static struct run run;
static struct cluster cluster;
static struct router_end n1, n2, n3, client, other;
static struct buf to_nodes;             /* lines for the nodes and the other client */
static struct buf to_client;            /* replies to the sending client */

static enum router_loss put(struct router_end *to, struct router_end *from, const char *lines, size_t len)
{
	(void)from;
	buf_add(to == &client ? &to_client : &to_nodes, lines, len);
	return ROUTER_DELIVERED;
}

/* n1 and n2 run here, n3 elsewhere; `other` is known as c9. */
static int open_router(void **state)
{
	static const struct end_ops ops = { .put = put };
	static char names[2][3] = { "n1", "n2" }, label[] = "client", other_label[] = "other";
	static const char hello[] = "{\"src\":\"c9\",\"dest\":\"n1\",\"body\":{\"type\":\"read\"}}\n";

	(void)state;
	node[0].name = names[0];
	node[1].name = names[1];
	options = (struct net_options){
		.topology = { .node = node, .nodes = 2 },
		.queue_bytes_max = 1 << 20, .until_ns = FAULT_NEVER, .faults.model = { .calm_ns = FAULT_NEVER },
	};
	run = (struct run){ .options = &options, .quiet = true };
	cluster_open(&cluster, &run, (struct engine){});
	n1 = (struct router_end){ .ops = &ops, .role = ROUTER_NODE, .name = names[0], .up = true };
	n2 = (struct router_end){ .ops = &ops, .role = ROUTER_NODE, .name = names[1], .up = true };
	n3 = (struct router_end){ .ops = &ops, .role = ROUTER_PEER, .name = "n3", .up = true };
	members_register(&cluster.members, &n1, must_calloc(1, sizeof(char *)), nullptr);
	members_register(&cluster.members, &n2, must_calloc(1, sizeof(char *)), nullptr);
	ends_add(&cluster.router.ends, &n3);
	client = (struct router_end){ .ops = &ops, .role = ROUTER_CLIENT, .label = label, .up = true };
	other = (struct router_end){ .ops = &ops, .role = ROUTER_CLIENT, .label = other_label, .up = true };
	router_lines(&cluster.router, &other, hello, hello + strlen(hello));
	to_nodes.len = 0;
	return 0;
}

static int close_router(void **state)
{
	(void)state;
	buf_release(&to_nodes);
	buf_release(&to_client);
	cluster_close(&cluster);
	return run.status;
}

/* Did it reach anybody?  Both ways that lines take say the same. */
static bool passes(enum access access, const char *line)
{
	struct buf b = {};
	bool alone, among;

	client.access = access;
	buf_printf(&b, "%s\n", line);
	to_nodes.len = to_client.len = 0;
	router_line(&cluster.router, &client, b.at, b.len - 1);
	alone = to_nodes.len == b.len && !memcmp(to_nodes.at, b.at, b.len);
	to_nodes.len = to_client.len = 0;
	router_lines(&cluster.router, &client, b.at, b.at + b.len);
	among = to_nodes.len == b.len && !memcmp(to_nodes.at, b.at, b.len);
	if (alone != among || (!alone && to_nodes.len))
		fail_msg("listener %d: %d and %d: %s", access, alone, among, line);
	buf_release(&b);
	return alone;
}

struct line { int doors; const char *text; };

static void check(const struct line *line, size_t count)
{
	for (size_t i = 0; i < count; i++)
		for (enum access d = ACCESS_ALL; d < ACCESS_KINDS; d++)
			if (passes(d, line[i].text) != (line[i].doors >> d & 1))
				fail_msg("%s: %s %s", access_option(d), line[i].doors >> d & 1 ? "refused" : "passed",
					 line[i].text);
}

#define CHECK(lines) check(lines, sizeof(lines) / sizeof(*(lines)))
#define TO(dest, body) "{\"src\":\"c1\",\"dest\":\"" dest "\",\"body\":" body "}"
#define FROM(src, body) "{\"src\":\"" src "\",\"dest\":\"n1\",\"body\":" body "}"

static void each_listener_accepts_only_its_own_kinds_of_lines(void **state)
{
	static const struct line lines[] = {
		{ ALL | CLIENTS | PEERS, TO("n1", "{\"type\":\"read\",\"msg_id\":1,\"key\":\"x\"}") },
		{ ALL | CLIENTS | PEERS, TO("*", "{\"type\":\"apply\",\"msg_id\":1,\"command\":{\"type\":\"join\",\"src\":1}}") },
		{ ALL | CLIENTS | PEERS, TO("n3", "{\"type\":\"a type of my own\",\"msg_id\":\"x\"}") },
		{ ALL | CLIENTS | PEERS, TO("n1", "{\"msg_id\":1,\"type\":\"echo\"}") },
		{ ALL | CLIENTS | PEERS, "{ \"body\": {\"type\": \"read\"}, \"dest\": \"n1\", \"src\": \"c1\" }" },
		{ ALL | CONTROL | CLIENTS | PEERS, TO("n1", "{\"type\":\"status\",\"msg_id\":1}") },
		{ ALL | CONTROL | PEERS, TO("*", "{\"type\":\"join\",\"msg_id\":1,\"node\":\"n4\"}") },
		{ ALL | CONTROL | PEERS, TO("*", "{\"type\":\"leave\",\"msg_id\":1,\"node\":\"n4\"}") },
		{ ALL | CONTROL | PEERS, TO("n3", "{\"type\":\"transfer\",\"msg_id\":1}") },
		{ ALL | CONTROL | PEERS, TO("n1", "{\"type\":\"snapshot\"}") },
		{ ALL | CONTROL | PEERS, TO("n1", "{\"type\":\"backup\",\"msg_id\":1}") },
		{ ALL | PEERS, TO("n1", "{\"type\":\"append_entries\",\"term\":9}") },
		{ ALL | PEERS, TO("n1", "{\"type\":\"hello\",\"msg_id\":9,\"incarnation\":9}") },
		{ ALL | PEERS, TO("n1", "{\"type\":\"read_ok\",\"in_reply_to\":1}") },
		{ ALL | PEERS, TO("c9", "{\"type\":\"read_ok\",\"in_reply_to\":1,\"value\":6}") },
		{ ALL | PEERS, TO("c9", "{\"type\":\"read\",\"msg_id\":1}") },
		{ ALL | PEERS, FROM("n3", "{\"type\":\"request_vote\",\"term\":9}") },
		{ ALL, FROM("n2", "{\"type\":\"request_vote\",\"term\":9}") },
		{ ALL, FROM("n2", "{\"type\":\"read\",\"msg_id\":1}") },
		{ ALL, FROM("*", "{\"type\":\"read\",\"msg_id\":1}") },
		{ ALL | PEERS, FROM("net", "{\"type\":\"peer_down\",\"node\":\"n3\"}") },
		{ ALL, FROM("net", "{\"type\":\"read\",\"msg_id\":1}") },
	};

	(void)state;
	CHECK(lines);
}

/* Some readers take the last of two members, do not mind capital letters, or read on where a text has ended. */
static void an_ambiguous_line_is_refused(void **state)
{
	static const struct line lines[] = {
		{ 0, TO("n1", "{\"type\":\"init\",\"msg_id\":1}") },
		{ 0, TO("*", "{\"type\":\"init\"}") },
		{ 0, TO("n3", "{\"type\":\"init\"}") },
		{ 0, TO("n1", "{\"type\":\"\\u0069nit\"}") },
		{ 0, TO("n1", "{\"type\":\"in\\u0069\\u0074\"}") },
		{ 0, TO("n1", "{\"type\":\"\\x69nit\"}") },
		{ 0, TO("n1", "{\"\\u0074ype\":\"init\"}") },
		{ 0, TO("n1", "{\"type\":\"read\",\"type\":\"init\"}") },
		{ 0, TO("n1", "{\"type\":\"read\",\"Type\":\"init\"}") },
		{ 0, TO("n1", "{\"type\":\"read\",\"TYP\\u0065\":\"init\"}") },
		{ 0, TO("n1", "{\"type\":\"read\"},\"body\":{\"type\":\"init\"}") },
		{ 0, TO("n1", "{\"type\":\"read\"},\"Body\":{\"type\":\"init\"}") },
		{ 0, TO("n1", "{\"node_id\":\"n1\",\"type\" :\t\"init\"}") },
		{ 0, TO("n1", "{\"type\":\"read\"}") "\r" TO("n1", "{\"type\":\"init\"}") },
		{ 0, TO("n1", "{'type':'init'}") },
		{ 0, "{\"body\":{\"type\":\"init\"},\"dest\":\"n1\",\"src\":\"c1\"}" },
		{ 0, "{\"src\":\"c1\",\"dest\":\"\\u006e1\",\"body\":{\"type\":\"init\"}}" },
		{ 0, " {\"src\":\"c1\",\"dest\":\"n1\",\"body\":{\"type\":\"init\"}}" },
		{ ALL | CLIENTS | PEERS, TO("n1", "{\"type\":\"initial\",\"msg_id\":1}") },
		{ ALL | CLIENTS | PEERS, TO("n1", "{\"type\":\"read\",\"key\":\"\\u0069nit\"}") },
		{ ALL, TO("n1", "{\"type\":\"x\",\"Type\":\"initial\"}") },
		{ ALL | CLIENTS | PEERS, TO("n1", "{\"type\":\"write\",\"key\":1,\"value\":{\"type\":\"init\",\"src\":\"n2\"}}") },
		/* Another sender. */
		{ ALL, TO("n1", "{\"type\":\"read\"},\"src\":\"n2\"") },
		{ 0, TO("n1", "{\"type\":\"read\",\"key\":\"init\"},\"src\":\"n2\"") },
		{ ALL, TO("n1", "{\"type\":\"read\"},\"SRC\":\"n2\"") },
		{ ALL, TO("n1", "{\"type\":\"read\"},\"\xc5\xbfrc\":\"n2\"") },
		{ ALL, TO("n1", "{\"type\":\"read\"},\"\\u017frc\":\"n2\"") },
		{ ALL, "{\"src\":\"\\u006e2\",\"dest\":\"n1\",\"body\":{\"type\":\"read\"}}" },
		{ ALL, TO("n1", "{\"type\":\"read\"}") TO("n1", "{\"type\":\"read\"}") },
		/* What nodes say, and answers. */
		{ ALL | PEERS, TO("n1", "{\"type\":\"append_entri\\u0065s\",\"term\":9}") },
		{ ALL | PEERS, TO("n1", "{\"term\":9,\"type\":\"append_entries\"}") },
		{ ALL | PEERS, TO("n1", "{\"type\":\"read\",\"type\":\"append_entries\"}") },
		{ ALL | PEERS, TO("n1", "{\"type\":\"read\",\"tYPE\":\"append_entries\"}") },
		{ ALL | PEERS, TO("n1", "{\"type\":\"x\",\"in\\u005freply_to\":1}") },
		{ ALL | PEERS, TO("n1", "{\"type\":\"x\",\"In_Reply_To\":1}") },
		{ ALL, TO("n1", "{\"msg_id\":1,\"type\":\"join\",\"type\":\"read\"}") },
	};

	(void)state;
	CHECK(lines);
}

static void assert_reply(const char *text)
{
	buf_putc(&to_client, '\0');
	if (!strstr(to_client.at, text))
		fail_msg("expected %s: %s", text, to_client.at);
}

static void a_refused_request_gets_a_reply_and_other_refused_lines_are_counted(void **state)
{
	uint64_t lost = cluster.router.losses.count[LOSS_REFUSED];

	(void)state;
	assert_false(passes(ACCESS_CLIENTS, FROM("n2", "{\"type\":\"join\",\"msg_id\":7}")));
	assert_reply("\"dest\":\"n2\",\"body\":{\"type\":\"error\",\"in_reply_to\":7,\"code\":10,\"text\":\"nobody speaks for a node");
	assert_false(passes(ACCESS_CLIENTS, TO("*", "{\"type\":\"join\",\"msg_id\":\"a\"}")));
	assert_reply("\"in_reply_to\":\"a\",\"code\":10,\"text\":\"this address does not take such a request; that of --listen-control does");
	assert_false(passes(ACCESS_CLIENTS, TO("*", "{\"type\":\"join\",\"msg_id\":1,}")));
	assert_reply("\"code\":12,");
	assert_int_equal(cluster.router.losses.count[LOSS_REFUSED], lost);
	assert_false(passes(ACCESS_CLIENTS, TO("*", "{\"type\":\"join\"}")));
	assert_int_equal(to_client.len, 0);
	assert_int_equal(cluster.router.losses.count[LOSS_REFUSED], lost + 2);
	/* Whoever was refused has not got the name. */
	assert_ptr_equal(names_find(&cluster.router.ends.names, "c9", 2), &other);
	assert_false(passes(ACCESS_CLIENTS, "{\"src\":\"c9\",\"dest\":\"n1\",\"body\":{\"type\":\"join\"}}"));
	assert_ptr_equal(names_find(&cluster.router.ends.names, "c9", 2), &other);
}

/* n3 says it, on the connection that we made. */
static bool send_from_peer(const char *line)
{
	struct buf b = {};

	buf_printf(&b, "%s\n", line);
	to_nodes.len = 0;
	router_lines(&cluster.router, &n3, b.at, b.at + b.len);
	buf_release(&b);
	return to_nodes.len;
}

static void what_comes_from_a_peer_is_no_init_and_nothing_for_the_network(void **state)
{
	(void)state;
	assert_true(send_from_peer("{\"src\":\"n3\",\"dest\":\"n1\",\"body\":{\"type\":\"append_entries\",\"term\":1}}"));
	assert_true(send_from_peer("{\"src\":\"n3\",\"dest\":\"c9\",\"body\":{\"type\":\"read_ok\",\"in_reply_to\":1}}"));
	assert_true(send_from_peer("{\"src\":\"net\",\"dest\":\"c9\",\"body\":{\"type\":\"error\",\"in_reply_to\":1,\"code\":10}}"));
	assert_false(send_from_peer("{\"src\":\"n3\",\"dest\":\"n1\",\"body\":{\"type\":\"init\",\"node_id\":\"n9\"}}"));
	assert_false(send_from_peer("{\"src\":\"net\",\"dest\":\"n1\",\"body\":{\"type\":\"init\",\"node_id\":\"n9\"}}"));
	assert_false(send_from_peer("{\"src\":\"n2\",\"dest\":\"n1\",\"body\":{\"type\":\"append_entries\",\"term\":1}}"));
	assert_false(send_from_peer("{\"src\":\"n3\",\"dest\":\"net\",\"body\":{\"type\":\"crash\",\"node\":\"n1\"}}"));
	assert_true(n1.up);
}

static void every_message_type_between_nodes_is_classified(void **state)
{
	static const char *const others[] = { "forward", "forward_ok", "peer_down", "flushing", "identity", "tick", "error",
					      "fragment", "fragment_ok" };
	static const char *const requests[] = { "lease", "keep", "release", "expire" };
	const char *type;

	(void)state;
	for (unsigned i = 0; (type = raft_type(i)); i++)
		if (access_type(wire_text_of(type)) != ACCESS_BETWEEN)
			fail_msg("cmd/netfault/rights/access.c does not know '%s' of Raft", type);
	for (unsigned i = 0; (type = paxos_type_name(i)); i++)
		if (access_type(wire_text_of(type)) != ACCESS_BETWEEN)
			fail_msg("cmd/netfault/rights/access.c does not know '%s' of Paxos", type);
	for (size_t i = 0; i < sizeof(others) / sizeof(*others); i++)
		assert_int_equal(access_type(wire_text_of(others[i])), ACCESS_BETWEEN);
	/* `expire` too: it is an entry, no message, and a program of somebody else may have such a request. */
	for (size_t i = 0; i < sizeof(requests) / sizeof(*requests); i++)
		assert_int_equal(access_type(wire_text_of(requests[i])), ACCESS_REQUEST);
}

/* --- Lines at random --- */

static uint32_t random_below(uint32_t below)
{
	static uint32_t x = 1;

	x ^= x << 13;
	x ^= x >> 17;
	x ^= x << 5;
	return x % below;
}

#define ONE_OF(list) list[random_below(sizeof(list) / sizeof(*(list)))]

static void put_body(struct buf *b)
{
	static const char *const name[] = { "type", "type", "Type", "\\u0074ype", "in_reply_to", "IN_reply_to", "msg_id", "key", "x" };
	static const char *const value[] = { "\"read\"", "\"join\"", "\"init\"", "\"prepare\"", "\"\\u0069nit\"", "1", "\"status\"", "{}" };

	buf_puts(b, random_below(2) ? "{\"type\":\"read\"" : "{\"y\":\"\\n\"");
	for (uint32_t more = random_below(4); more; more--)
		buf_printf(b, ",%s\"%s\":%s", random_below(4) ? "" : " ", ONE_OF(name), ONE_OF(value));
	buf_putc(b, '}');
}

static void put_line(struct buf *b)
{
	static const char *const name[] = { "src", "SRC", "sr\\u0063", "dest", "body", "BODY", "at" };
	static const char *const value[] = { "\"c1\"", "\"n2\"", "\"n1\"", "\"\\u006e2\"", "\"net\"", "1" };

	buf_puts(b, random_below(8) ? "{\"src\":\"c1\",\"dest\":\"n1\",\"body\":" :
		    "{\"dest\":\"n1\",\"src\":\"c1\",\"body\":");
	put_body(b);
	for (uint32_t more = random_below(3); more; more--) {
		const char *which = ONE_OF(name);

		buf_printf(b, ",\"%s\":", which);
		if (strcasecmp(which, "body"))
			buf_puts(b, ONE_OF(value));
		else
			put_body(b);
	}
	buf_puts(b, "}");
}

/* The last member of that name, as a reader finds it that minds neither doubles nor capital letters. */
static const char *last_of(const json_t *object, const char *name, const json_t **found)
{
	const char *key;
	json_t *value;

	json_object_foreach((json_t *)(uintptr_t)object, key, value)
		if (!strcasecmp(key, name))
			*found = value;
	return *found && json_is_string(*found) ? json_string_value(*found) : "";
}

static void what_passes_is_a_request_of_a_client_however_it_is_read(void **state)
{
	size_t passed = 0;

	(void)state;
	for (int i = 0; i < SAMPLE(200000); i++) {
		const json_t *src = nullptr, *body = nullptr, *type = nullptr, *reply = nullptr;
		struct buf b = {};
		json_t *tree;

		put_line(&b);
		buf_putc(&b, '\0');
		tree = passes(ACCESS_CLIENTS, b.at) ? json_loads(b.at, 0, nullptr) : nullptr;
		if (tree) {
			passed++;
			assert_string_equal(last_of(tree, "src", &src), "c1");
			last_of(tree, "body", &body);
			if (access_type(wire_text_of(last_of(body, "type", &type))) > ACCESS_STATUS)
				fail_msg("%s", b.at);
			last_of(body, "in_reply_to", &reply);
			assert_null(reply);
		}
		json_decref(tree);
		buf_release(&b);
	}
	assert_in_range(passed, SAMPLE(1000), SAMPLE(199000));
}

int main(void)
{
	const struct CMUnitTest tests[] = {
		cmocka_unit_test(each_listener_accepts_only_its_own_kinds_of_lines),
		cmocka_unit_test(an_ambiguous_line_is_refused),
		cmocka_unit_test(a_refused_request_gets_a_reply_and_other_refused_lines_are_counted),
		cmocka_unit_test(what_comes_from_a_peer_is_no_init_and_nothing_for_the_network),
		cmocka_unit_test(every_message_type_between_nodes_is_classified),
		cmocka_unit_test(what_passes_is_a_request_of_a_client_however_it_is_read),
	};

	return cmocka_run_group_tests(tests, open_router, close_router);
}
