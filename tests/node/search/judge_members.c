/* The replies to join, leave and transfer are true, and the members change only as somebody has asked. */
#include "lib/base/err.h"
#include "tests/node/search/judge.h"

#include <inttypes.h>

static struct hand_over { const char *to; uint64_t ns; } *hand_overs;
static size_t hand_over_count, hand_over_room;

static nodeset named_by(const struct call *c, const char *name)
{
	return nodes_in(json_pack("[O?]", field(c->request, name)));
}

static nodeset members_after(uint64_t at)
{
	return history->entry[at].voters | history->entry[at].learners;
}

void judge_transfer(const struct call *c)
{
	EACH_NODE(n, named_by(c, "to"))
		if (!n->report.leads && !n->report.hands_over && n->led_ns < c->sent_ns)
			found("transfer_ok is not true", "%s at %s", shown(c->request), c->node->name);
}

void members_hand_over(const struct node *leader, const char *to)
{
	/* A transfer to a higher priority needs no request. */
	EACH_NODE(n, nodes_in(json_pack("[s]", to)))
		if (priority_of(n) > priority_of(leader))
			return;
	MUST_RESERVE(hand_overs, hand_over_room, hand_over_count + 1);
	hand_overs[hand_over_count++] = (struct hand_over){ text_of("%s", to), world.now_ns };
}

/* judge_unequal.c has stricter rules for its stage. */
void members_judge_yielding(const struct node *leader, const char *to)
{
	if (!bandwidth_has_been_limited())
		found("a leader gives way although no link has been slow", "%s to %s at %" PRIu64 " us", leader->name, to,
		      world.now_ns / 1000);
}

/* The time until which a request can take effect. */
static uint64_t end_of(const struct call *c)
{
	return c->reply && code_of(c->reply) != TIMEOUT ? c->replied_ns : NEVER;
}

/* A leader that knows a slow node chooses the target of a request without one. */
static bool may_cause(const struct call *c, const struct hand_over *h)
{
	const json_t *to = field(c->request, "to");

	return has_type(c->request, "transfer") && (!to || !strcmp(string_of(to), h->to));
}

/*
 * A request starts at most one transfer, or two requests could undo each other for ever. Taking the request that ends
 * first as the cause leaves most of them for later transfers.
 */
static void judge_hand_over(const struct hand_over *h)
{
	struct call *cause = nullptr;

	for (size_t i = 0; i < call_count && calls[i]->sent_ns <= h->ns; i++) {
		struct call *c = calls[i];

		if (may_cause(c, h) && !c->transferred && end_of(c) >= h->ns && (!cause || end_of(c) < end_of(cause)))
			cause = c;
	}
	if (cause)
		cause->transferred = true;
	else if (!space_may_lack())     /* a leader without room hands over by itself */
		found("a transfer starts more often than requested", "to %s at %" PRIu64 " us", h->to, h->ns / 1000);
}

/* The reply was true at some time after the request. Its entry was committed by then, but perhaps not applied. */
static void judge_reply(const struct call *c)
{
	bool joins = has_type(c->reply, "join_ok");
	nodeset node = named_by(c, "node");

	if (history->top < entry_of(history, c->high))
		return;
	for (uint64_t at = c->low; at <= entry_of(history, c->high); at++)
		if (joins ? (history->entry[at].voters | (members_after(at) & set.voteless)) & node :
		    !(members_after(at) & node))
			return;
	found(joins ? "join_ok is not true" : "leave_ok is not true", "%s at %s", shown(c->request), c->node->name);
}

/* Could a request still cause this entry? One that timed out always can. */
static bool is_asked_for(const char *type, nodeset node, uint64_t at)
{
	for (size_t i = 0; i < call_count; i++) {
		const struct call *c = calls[i];

		if (c->history == history && has_type(c->request, type) && named_by(c, "node") == node && c->low < at &&
		    (!c->reply || code_of(c->reply) == TIMEOUT || entry_of(history, c->high) >= at))
			return true;
	}
	return false;
}

void members_settle(void)
{
	for (size_t i = 0; i < hand_over_count; i++)
		judge_hand_over(&hand_overs[i]);
	hand_over_count = 0;
	for (size_t i = 0; i < call_count; i++)
		if (calls[i]->history == history && (has_type(calls[i]->reply, "join_ok") ||
						     has_type(calls[i]->reply, "leave_ok")))
			judge_reply(calls[i]);
	for (uint64_t at = history->inherited + 1; at <= history->top; at++) {
		EACH_NODE(n, members_after(at) & ~members_after(at - 1))
			if (!is_asked_for("join", n->bit, at))
				found("a node joins unasked", "%s in entry %" PRIu64, n->name, at);
		EACH_NODE(n, history->entry[at - 1].voters & ~members_after(at))
			if (!is_asked_for("leave", n->bit, at))
				found("a voter leaves unasked", "%s in entry %" PRIu64, n->name, at);
	}
}
