/* tags=tool:netfault,tier:quick,sanitized-long */
/*
 * router: the fast path and the general path give every end the same bytes.
 *
 * A seed chooses batches of lines, disconnects, crashes and full queues.  Two routers get them: one without a trace, which
 * allows the fast path, and one with a trace, which selects the general path for every line.
 */
#include "cmd/netfault/cluster/cluster.h"

#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>

#include <cmocka.h>
#include <stdlib.h>
#include <sys/random.h>

enum { SEEDS = 300, STEPS = 120, BATCH_LINES_MAX = 6, RECENT = 16 };
enum { NODES = 5, PEERS = 2, CLIENTS = 5, SERVERS = NODES + PEERS, ENDS = SERVERS + CLIENTS };

/* Of all bytes that the ends receive, for all seeds.  It changes only if the behaviour of the router changes. */
static const uint64_t DIGEST = UINT64_C(0x5339be9d4b99376d);

static const char *const server_name[SERVERS] = { "n1", "n2", "n3", "a.1", "a.2", "p1", "remote" };
static const enum access client_access[CLIENTS] = { ACCESS_NONE, ACCESS_ALL, ACCESS_CLIENTS, ACCESS_CLIENTS, ACCESS_PEERS };

struct fake {
	struct router_end end;
	struct buf received;
	bool is_full;
};

/* A request that a node or a peer has received, and may reply to. */
struct request {
	size_t server;
	char src[WIRE_NAME_BYTES_MAX + 1];
	uint64_t msg_id;
};

struct world {
	struct net_options options;
	struct run run;
	struct cluster cluster;
	struct fake end[ENDS];
	struct request recent[SERVERS][RECENT];
	size_t requests[SERVERS];
	uint64_t random;
	struct buf batch;               /* the lines of the last step */
};

static struct world *world;

/* Aliases depend on the seed of the table of names. */
ssize_t getrandom(void *bytes, size_t len, unsigned flags)
{
	(void)flags;
	memset(bytes, 0, len);
	return (ssize_t)len;
}

static size_t below(size_t bound)
{
	world->random = world->random * UINT64_C(6364136223846793005) + UINT64_C(1442695040888963407);
	return (size_t)(world->random >> 33) % bound;
}

#define ONE_OF(list) ((list)[below(sizeof(list) / sizeof(*(list)))])

/* --- The ends --- */

static void remember_requests(size_t server, const char *lines, const char *end)
{
	for (const char *newline; lines < end; lines = newline + 1) {
		struct request *r = &world->recent[server][world->requests[server] % RECENT];
		struct wire_line line;
		uint64_t msg_id;

		newline = memchr(lines, '\n', (size_t)(end - lines));
		if (wire_parse(&line, lines, (size_t)(newline - lines)) || !wire_u64(&line.msg_id, &msg_id))
			continue;
		snprintf(r->src, sizeof(r->src), "%.*s", (int)line.src.len, line.src.p);
		r->msg_id = msg_id;
		world->requests[server]++;
	}
}

static enum router_loss put(struct router_end *to, struct router_end *from, const char *lines, size_t len)
{
	struct fake *f = (struct fake *)to;

	(void)from;
	if (f->is_full)
		return LOSS_QUEUE;
	buf_add(&f->received, lines, len);
	if (f < world->end + SERVERS)
		remember_requests((size_t)(f - world->end), lines, lines + len);
	return ROUTER_DELIVERED;
}

static const struct end_ops ops = { .put = put };

static void connect_client(size_t i)
{
	static char label[] = "client";

	world->end[i].end = (struct router_end){
		.ops = &ops, .role = ROUTER_CLIENT, .access = client_access[i - SERVERS], .label = label, .up = true,
	};
}

static void reconnect_client(size_t i)
{
	struct router_end *e = &world->end[i].end;

	alias_forget(&world->cluster.router.aliases, e);
	connect_client(i);
}

static struct world *open_world(const char *trace, uint64_t seed)
{
	static struct net_node node[NODES];
	static struct net_peer peer[PEERS];
	static struct net_group group;
	struct net_options *options;

	world = must_calloc(1, sizeof(*world));
	options = &world->options;
	for (size_t i = 0; i < NODES; i++)
		node[i].name = (char *)(uintptr_t)server_name[i];
	for (size_t i = 0; i < PEERS; i++)
		peer[i] = (struct net_peer){ .name = (char *)(uintptr_t)server_name[NODES + i], .group = i == PEERS - 1 };
	group = (struct net_group){ .name = (char *)(uintptr_t)"a", .count = 2 };
	*options = (struct net_options){
		.topology = { .node = node, .nodes = NODES, .peer = peer, .peers = PEERS, .group = &group, .groups = 1 },
		.faults.trace = trace,
		.queue_bytes_max = 1 << 20, .until_ns = FAULT_NEVER, .faults.model.calm_ns = FAULT_NEVER,
	};
	world->random = seed;
	world->run = (struct run){ .options = options, .quiet = true };
	cluster_open(&world->cluster, &world->run, (struct engine){});
	for (size_t i = 0; i < SERVERS; i++) {
		world->end[i].end = (struct router_end){
			.ops = &ops, .role = i < NODES ? ROUTER_NODE : ROUTER_PEER, .name = server_name[i],
			.is_group = i == SERVERS - 1, .up = true,
		};
		if (i < NODES)
			members_register(&world->cluster.members, &world->end[i].end, must_calloc(1, sizeof(char *)), nullptr);
		else
			ends_add(&world->cluster.router.ends, &world->end[i].end);
	}
	for (size_t i = SERVERS; i < ENDS; i++)
		connect_client(i);
	assert_int_equal(traffic_idle(world->cluster.network.traffic), !trace);
	return world;
}

static void close_world(struct world *w)
{
	cluster_close(&w->cluster);
	assert_int_equal(w->run.status, EXIT_DONE);
	for (size_t i = 0; i < ENDS; i++)
		buf_release(&w->end[i].received);
	buf_release(&w->batch);
	free(w);
}

/* --- The lines --- */

static void put_request(struct buf *b)
{
	static const char *const src[] = { "c1", "c1", "c1", "c2", "c3", "c\\u0031", "kv-0123456789abcdef", "n1", "n9" };
	static const char *const dest[] = { "n1", "n1", "n2", "*", "*", "a", "a", "a.1", "p1", "remote", "c2", "nobody", "\\u0061" };
	static const char *const type[] = { "read", "read", "read", "read", "read", "status", "watch", "init" };
	const char *from = ONE_OF(src), *to = ONE_OF(dest), *what = ONE_OF(type);

	/* A batch often repeats its names, which the fast path caches. */
	for (size_t count = 1 + below(3); count; count--) {
		buf_printf(b, "{\"src\":\"%s\",\"dest\":\"%s\",\"body\":{\"type\":\"%s\"", from, to, what);
		if (below(8))
			buf_printf(b, ",\"msg_id\":%zu", below(10));
		buf_puts(b, "}}\n");
	}
}

static void put_reply(struct buf *b, size_t server)
{
	static const char *const body[] = { "\"type\":\"read_ok\"", "\"type\":\"read_ok\"", "\"type\":\"error\",\"code\":11" };
	const size_t count = least(world->requests[server], RECENT);
	const struct request *r = &world->recent[server][(world->requests[server] - 1 - below(least(count, 4))) % RECENT];

	buf_printf(b, "{\"src\":\"%s\",\"dest\":\"%s\",\"body\":{", server_name[server], r->src);
	if (below(8))
		buf_printf(b, "%s,\"in_reply_to\":%ju}}\n", ONE_OF(body), (uintmax_t)r->msg_id);
	else
		buf_puts(b, "\"type\":\"event\",\"watch\":1}}\n");
}

static void put_server_line(struct buf *b, size_t server)
{
	static const char *const dest[] = { "n1", "n2", "n3", "a", "a.2", "p1", "remote", "c1", "nobody", "*" };

	if (world->requests[server] && below(4)) {
		put_reply(b, server);
	} else if (server >= NODES && below(2)) {
		put_request(b);
	} else {
		/* Compilers evaluate arguments in different orders, so a call has only one random argument. */
		const char *msg_id = below(2) ? ",\"msg_id\":1" : "";

		buf_printf(b, "{\"src\":\"%s\",\"dest\":\"%s\",\"body\":{\"type\":\"append\"%s}}\n", server_name[server], ONE_OF(dest),
			   msg_id);
	}
}

static void send_batch(size_t i)
{
	static const char *const malformed[] = { "\n", "text\n", "{\"src\":\"\",\"dest\":\"n1\",\"body\":{}}\n" };
	struct buf *lines = &world->batch;

	for (size_t count = 1 + below(BATCH_LINES_MAX); count; count--) {
		if (!below(30))
			buf_puts(lines, ONE_OF(malformed));
		else if (i < SERVERS)
			put_server_line(lines, i);
		else
			put_request(lines);
	}
	router_lines(&world->cluster.router, &world->end[i].end, lines->at, lines->at + lines->len);
}

static void step(struct world *w)
{
	size_t i, action;
	struct fake *f;

	world = w;
	w->batch.len = 0;
	i = below(ENDS);
	action = below(10);
	f = &w->end[i];
	if (action == 0)
		f->is_full = !f->is_full && below(2);
	else if (action == 1 && i < SERVERS)
		f->end.up = !f->end.up || below(2);
	else if (action <= 2 && i >= SERVERS)
		reconnect_client(i);
	else if (f->end.up)
		send_batch(i);
}

/* --- The comparison --- */

/* The counts decide whether a later client of the same name gets an alias. */
static void describe(struct buf *text, const struct world *w, size_t end)
{
	const struct fake *f = &w->end[end];

	buf_add(text, f->received.at, f->received.len);
	buf_printf(text, "%ju requests, %ju replies, %ju lines, owed %ju%c", (uintmax_t)f->end.requests, (uintmax_t)f->end.replies,
		   (uintmax_t)f->end.lines, (uintmax_t)alias_owed(&w->cluster.router.aliases, &f->end), '\0');
}

static void assert_same(const struct world *fast, const struct world *general, size_t end, uint64_t seed)
{
	struct buf one = {}, other = {};

	describe(&one, fast, end);
	describe(&other, general, end);
	if (strcmp(one.at, other.at) != 0)
		fail_msg("seed %ju, end %zu, after the batch\n%.*s\nfast path:\n%s\ngeneral path:\n%s", (uintmax_t)seed, end,
			 (int)fast->batch.len, fast->batch.at, one.at, other.at);
	buf_release(&one);
	buf_release(&other);
}

/* FNV-1a. */
static uint64_t add_to_digest(uint64_t digest, const struct buf *bytes)
{
	for (size_t i = 0; i < bytes->len; i++)
		digest = (digest ^ (unsigned char)bytes->at[i]) * UINT64_C(0x100000001b3);
	return digest;
}

static void both_paths_give_every_end_the_same_bytes(void **state)
{
	uint64_t digest = UINT64_C(0xcbf29ce484222325);

	(void)state;
	for (uint64_t seed = 1; seed <= SEEDS; seed++) {
		struct world *fast = open_world(nullptr, seed), *general = open_world("/dev/null", seed);

		for (int steps = 0; steps < STEPS; steps++) {
			step(fast);
			step(general);
			for (size_t i = 0; i < ENDS; i++) {
				assert_same(fast, general, i, seed);
				digest = add_to_digest(digest, &general->end[i].received);
				fast->end[i].received.len = general->end[i].received.len = 0;
			}
		}
		close_world(fast);
		close_world(general);
	}
	assert_int_equal(digest, DIGEST);
}

int main(void)
{
	const struct CMUnitTest tests[] = { cmocka_unit_test(both_paths_give_every_end_the_same_bytes) };

	return cmocka_run_group_tests(tests, nullptr, nullptr);
}
