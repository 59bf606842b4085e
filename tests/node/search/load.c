/* Actions that send many requests, of the kinds that make a node hold much data for a peer or on its disk. */
#include "lib/base/err.h"
#include "tests/node/search/judge.h"

enum { OVERWRITTEN_KEYS = 4, FLOOD_BYTES = 10000 };

struct request {
	struct node *node;
	const char *type, *fields;
};

static void send_request(void *arg)
{
	const struct request *r = arg;

	if (!world.ending)
		call_own(r->node, r->type, r->fields);
}

static void send_after(uint64_t delay_ns, struct request request)
{
	after(delay_ns, send_request, memcpy(must_malloc(sizeof(request)), &request, sizeof(request)));
}

static void repeat(uint64_t ns, uint64_t count, struct request request)
{
	for (uint64_t i = 0; i < count; i++)
		send_after(ns * i / count, request);
}

static struct request large_write(struct node *n, const char *key, uint64_t bytes)
{
	return (struct request){
		n, set.machine ? "apply" : "write", text_of(",\"command\":0,\"key\":\"%s\",\"value\":\"%*s\"", key, (int)bytes, ""),
	};
}

void load_flood(struct node *n, uint64_t ns, uint64_t count)
{
	world.flood_bytes += count * FLOOD_BYTES;
	repeat(ns, count, large_write(n, "flood", FLOOD_BYTES));
}

void load_overwrite(struct node *n, uint64_t ns, uint64_t count, uint64_t bytes)
{
	world.flood_bytes += count * bytes;
	for (uint64_t i = 0; i < count; i++)
		send_after(ns * i / count, large_write(n, text_of("bulk%u", (unsigned)(i % OVERWRITTEN_KEYS)), bytes));
}

/* The transaction writes, so a follower forwards it, and the leader's reply carries the value. */
void load_large_replies(struct node *n, uint64_t ns, uint64_t count)
{
	if (!set.machine)
		repeat(ns, count, (struct request){ n, "txn", ",\"txn\":[[\"r\",\"bulk0\",null],[\"w\",\"load\",1]]" });
}

/* The number at the start of the value is above those of a plan: see judge_registers.c. */
void load_store_register(struct node *n, uint64_t bytes)
{
	world.register_bytes = bytes > world.register_bytes ? bytes : world.register_bytes;
	if (set.paxos)
		call_own(n, "change", text_of(",\"instance\":\"large\",\"from\":null,\"to\":\"%d%*s\"", REGISTER_VALUES_MAX - 1,
					      (int)bytes, ""));
}

void load_read_register(struct node *n, uint64_t ns, uint64_t count)
{
	world.flood_bytes += count * world.register_bytes;
	if (set.paxos)
		repeat(ns, count, (struct request){ n, "change", ",\"instance\":\"large\"" });
}
