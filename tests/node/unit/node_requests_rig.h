/* node_requests_rig: clients and peers that send requests to a whole node. */
#ifndef TESTS_NODE_REQUESTS_RIG_H
#define TESTS_NODE_REQUESTS_RIG_H

#include "tests/node/unit/node_rig.h"

#define WRITE "{'type':'write','key':'x','value':1}"
#define SESSION_WRITE "{'type':'write','key':'x','value':1,'session':'s','seq':1}"
#define READ "{'type':'read','key':'x'}"
#define STALE_READ "{'type':'read','key':'x','stale':true}"
#define LEASE "{'type':'lease','lease':'l','ttl':60000}"
#define KEEP "{'type':'keep','lease':'l'}"

/* With "", no leader is known. */
static inline void start(const char *leader)
{
	rig_start((struct setup){ .module = REQUESTS });
	elect(leader);
	settle();
}

static inline void commit_and_settle(void)
{
	commit_all();
	settle();
}

/* Applies an entry for which no request waits here. */
static inline void apply_entry(struct wire_text command)
{
	append_entry(command);
	commit_and_settle();
}

/* Passes a request to the node without running a turn. */
static inline void receive(const char *client, const struct wire_line *line)
{
	struct origin from = { .src = wire_text_of(client), .msg_id = TEXT("1"), .deadline_ns = node.env.now_ns + TIMEOUT_NS };

	requests_receive(node.requests, &from, line->type, line->body, line);
}

static inline void request(const char *client, const char *body)
{
	receive(client, line_from(client, "%s", body));
	settle();
}

/* Starts a leader whose cluster has applied the version mark and the lease `l`. */
static inline void start_with_lease(void)
{
	start("n1");
	apply_entry(TEXT(KV_COMMAND_VERSION));
	apply_entry(json_text(LEASE));
}

/* --- This node as a follower --- */

/* The next line to the leader must forward one request of this type.  Returns that message. */
static inline json_t *expect_forward(const char *leader, const char *type)
{
	return expect_sent(leader, "{'type':'forward','cluster_id':%d,'epoch':%" PRIu64 ",'requests':[{'body':{'type':'%s'}}]}",
			   CLUSTER_ID, core.step.epoch, type);
}

static inline uint64_t forward_id(const json_t *forward)
{
	return number_in(json_array_get(json_object_get(forward, "requests"), 0), "id");
}

/* The leader answers the forwarded request.  `fields` follow the answer's id; "" returns the request. */
static inline void answer(const char *leader, const json_t *forward, const char *fields)
{
	assert_true(requests_receive_forward(node.requests, line_from(leader,
		"{'type':'forward_ok','cluster_id':%d,'process':%" PRIu64 ",'answers':[{'id':%" PRIu64 "%s%s}]}",
		CLUSTER_ID, number_in(forward, "process"), forward_id(forward), *fields ? "," : "", fields)));
	settle();
}

static inline void answer_read_index(const char *leader, const json_t *forward, uint64_t index)
{
	answer(leader, forward, json_text("'body':{'type':'read_index_ok','index':%" PRIu64 "}", index + 1).p);
}

/* --- This node as the leader --- */

/* A process of n2 forwards one request. */
static inline void forward_from_peer(uint64_t epoch, int process, int id, const char *body)
{
	assert_true(requests_receive_forward(node.requests, line_from("n2",
		"{'type':'forward','cluster_id':%d,'epoch':%" PRIu64 ",'process':%d,'requests':[{'id':%d,'body':%s}]}",
		CLUSTER_ID, epoch, process, id, body)));
	settle();
}

static inline void confirm_and_settle(void)
{
	confirm_round(core.step.commit);
	settle();
}

/* --- Deadlines --- */

/* The client's request must wait for exactly this long, and then get this error once. */
static inline void expect_expiry(const char *client, uint64_t after_ns, enum wire_code code)
{
	pass_time(after_ns - 1);
	settle();
	expect_nothing_sent(client);
	assert_true(requests_deadline(node.requests) <= node.env.now_ns + 1);
	pass_time(1);
	settle();
	expect_error(client, code);
	assert_int_equal(requests_count(node.requests), 0);
	pass_time(after_ns);
	settle();
	expect_nothing_sent(client);
}

#endif
