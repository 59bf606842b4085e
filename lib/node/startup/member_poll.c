/* member_poll: see member_poll.h. */
#include "lib/node/startup/member_poll.h"
#include "lib/base/clock.h"
#include "lib/base/err.h"
#include "lib/node/startup/announce.h"
#include "lib/node/startup/directory.h"
#include "lib/node/startup/member_list.h"

#include <inttypes.h>
#include <stdio.h>
#include <stdlib.h>
#include <unistd.h>

#define SECOND_NS UINT64_C(1000000000)
enum { WAIT_S = 30 };
/* Nodes that start together with a wrong list reply to each other for LINGER_NS, so that none waits for a node that has exited. */
static const uint64_t POLL_NS = SECOND_NS / 10, LINGER_NS = SECOND_NS;

struct member_poll {
	struct members listed;          /* without this node */
	struct members replied;         /* those of them that have not confirmed the list */
	uint64_t started_ns;            /* or when a listed node last reported that it is loading */
	uint64_t poll_ns;               /* 0 before the first turn */
	uint64_t poll_id;               /* the msg_id of this process */
	bool is_confirmed;
	bool is_logged;
};

static void add_members(struct node *node, const struct members *members)
{
	for (uint32_t i = 0; i < members->count; i++)
		if (!env_is_self(&node->env, members->member[i].name))
			members_add(&node->member_poll->listed, wire_text_of(members->member[i].name));
}

static void add_listed(struct node *node, const char *list)
{
	struct members members;

	directory_parse_members(list ? list : "", &members);
	add_members(node, &members);
}

/* True if netfault runs this node beside the listed ones, as after `kv net start`, and no --nodes contradicts the directory. */
static bool is_extra_node(const struct node *node)
{
	return node->init.is_unlisted && !node->init.other_nodes;
}

/* A sole member takes part in every change.  Without a cluster id, no reply could prove that it is from this cluster. */
static bool may_be_confirmed(const struct node *node, const struct members *stored)
{
	bool is_sole_member = stored->count <= 1 && !is_extra_node(node);

	return !is_sole_member && identity_is_id(consensus_view(node->consensus)->cluster_id);
}

void member_poll_begin(struct node *node)
{
	struct member_poll *poll = node->member_poll = must_calloc(1, sizeof(*poll));
	struct standing standing;

	consensus_standing(node->consensus, &standing);
	add_listed(node, node->init.members);
	add_listed(node, node->init.other_nodes);
	if (is_extra_node(node))
		add_members(node, &standing.members);
	if (!poll->listed.count || !may_be_confirmed(node, &standing.members) || isatty(STDIN_FILENO))
		member_list_refuse(node, "");
	poll->poll_id = env_random_id(&node->env);
}

void member_poll_release(struct node *node)
{
	free(node->member_poll);
	node->member_poll = nullptr;
}

/* --- Lines --- */

static uint64_t number_of(const json_t *status, const char *name)
{
	return (uint64_t)json_integer_value(json_object_get(status, name));
}

static bool confirms(const struct node *node, const struct wire_line *line)
{
	json_t *status = json_loadb(line->body.p, line->body.len, 0, nullptr);
	uint64_t commit = later(consensus_loaded_commit(node->consensus), apply_index(node->apply));
	struct members members;
	bool is_same_cluster = number_of(status, "cluster_id") == consensus_view(node->consensus)->cluster_id;
	bool is_witness = is_same_cluster && number_of(status, "last_index") >= apply_visible_index(node->apply, commit) &&
			  members_read(status, &members);

	json_decref(status);
	if (is_extra_node(node))
		return is_same_cluster;
	return is_witness && members_find(&members, node->env.id) && member_list_fits(node, &members);
}

static void receive_reply(struct node *node, const struct wire_line *line)
{
	struct member_poll *poll = node->member_poll;
	uint64_t id;

	if (!wire_u64(&line->in_reply_to, &id) || id != poll->poll_id || wire_text_is(line->src, "net"))
		return;
	if (wire_text_is(line->type, "status_ok") && confirms(node, line))
		poll->is_confirmed = true;
	else if (wire_reason_of(line) == REASON_LOADING)
		poll->started_ns = node->env.now_ns;
	else
		members_add(&poll->replied, line->src);
}

static void put_wait(const struct node *node, struct buf *text)
{
	struct standing standing;

	consensus_standing(node->consensus, &standing);
	buf_printf(text, "node '%s' has stored the members", node->env.id);
	members_put_list(text, &standing.members);
	buf_printf(text, ", and waits up to %d s for one of", WAIT_S);
	members_put_list(text, &node->member_poll->listed);
	buf_puts(text, " to confirm that they have changed");
	buf_putc(text, '\0');
}

void member_poll_receive(struct node *node, const struct wire_line *line)
{
	struct origin from = { .src = line->src, .msg_id = line->msg_id.json };
	struct buf text = {};

	if (wire_text_is(line->type, "hello")) {
		announce_data(node, line->src);
	} else if (line->in_reply_to.kind != WIRE_ABSENT) {
		receive_reply(node, line);
	} else if (line->msg_id.kind != WIRE_ABSENT) {
		put_wait(node, &text);
		outbox_reply_unavailable(node->outbox, &from, REASON_NO_QUORUM, text.at);
		buf_release(&text);
	}
}

/* --- The decision --- */

static bool have_all_replied(const struct member_poll *poll)
{
	for (uint32_t i = 0; i < poll->listed.count; i++)
		if (!members_find(&poll->replied, poll->listed.member[i].name))
			return false;
	return true;
}

void member_poll_give_up(struct node *node)
{
	member_list_refuse(node, have_all_replied(node->member_poll) ? "" :
			   "; if the members have changed while this node was down, start it while another member is running");
}

static void send_polls(struct node *node)
{
	const struct member_poll *poll = node->member_poll;
	char body[64];

	snprintf(body, sizeof(body), "\"type\":\"status\",\"msg_id\":%" PRIu64, poll->poll_id);
	for (uint32_t i = 0; i < poll->listed.count; i++)
		announce_send(node, wire_text_of(poll->listed.member[i].name), body);
}

static void log_wait(struct node *node)
{
	struct buf text = {};

	put_wait(node, &text);
	warn("%s", text.at);
	buf_release(&text);
	node->member_poll->is_logged = true;
}

bool member_poll_turn(struct node *node)
{
	struct member_poll *poll = node->member_poll;
	uint64_t waited_ns = node->env.now_ns - poll->started_ns;

	if (poll->is_confirmed) {
		member_poll_release(node);
		return true;
	}
	/* In lockstep, the time is unknown before the first turn.  A node whose input has ended prints only the error. */
	if (!poll->poll_ns) {
		poll->started_ns = node->env.now_ns;
		poll->poll_ns = node->env.now_ns + POLL_NS;
	}
	if (node->env.now_ns < poll->poll_ns)
		return false;
	if (waited_ns >= (have_all_replied(poll) ? LINGER_NS : WAIT_S * SECOND_NS))
		member_poll_give_up(node);
	if (waited_ns >= LINGER_NS && !poll->is_logged)
		log_wait(node);
	poll->poll_ns = node->env.now_ns + POLL_NS;
	send_polls(node);
	return false;
}

uint64_t member_poll_deadline(const struct node *node)
{
	return node->member_poll->poll_ns;
}
