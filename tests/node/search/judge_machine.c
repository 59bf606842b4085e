/*
 * The --machine program. Later entries decide whether a command stays or is skipped, so its replies are judged when the
 * history is complete. A plan gives each command a number of its own, or 0.
 */
#include "lib/base/err.h"
#include "tests/node/search/judge.h"

#include <inttypes.h>

static struct restored { const struct history *history; uint64_t at, sum; } *restored;
static size_t restored_count, restored_room;

void machine_decide(struct history *h, const json_t *command)
{
	uint64_t index = number_in(command, "index");

	if (has_type(command, "answered") && number_in(command, "upto") > h->answered)
		h->answered = number_in(command, "upto");
	if (!has_type(command, "passed_over") || index <= h->answered || index > h->top)
		return;
	h->entry[index].passed = true;
	if (json_is_integer(field(h->entry[index].command, "command")) && !world.program_faults)
		found("a good command is skipped", "entry %" PRIu64 " %s", index, shown(h->entry[index].command));
}

void machine_restored(uint64_t at, uint64_t sum)
{
	MUST_RESERVE(restored, restored_room, restored_count + 1);
	restored[restored_count++] = (struct restored){ history, at, sum };
}

static bool has_effect(const struct entry *e)
{
	return has_type(e->command, "apply") && e->ran && !e->passed;
}

static bool is_same_turn(const json_t *a, const json_t *b)
{
	return json_equal(field(a, "session"), field(b, "session")) && number_in(a, "seq") == number_in(b, "seq");
}

static void judge_once(const struct entry *e)
{
	if (!field(e->command, "session") || (sessions_may_forget() && !field(e->command, "stamp")))
		return;
	for (const struct entry *earlier = history->entry + 1; earlier < e; earlier++)
		if (has_effect(earlier) && is_same_turn(earlier->command, e->command))
			found("a request runs twice", "%s", shown(e->command));
}

static void judge_result(const struct call *c)
{
	for (uint64_t at = 1; at <= history->top; at++) {
		const struct entry *e = &history->entry[at];

		if (!is_same_turn(e->command, c->request) && (e->meaning != c->meaning || at <= c->low))
			continue;
		if (at > history->answered || (has_effect(e) && e->sum == number_in(c->reply, "result")))
			return;
	}
	found("wrong answer to apply", "%s at %s gets %s", shown(c->request), c->node->name, shown(c->reply));
}

void machine_settle(void)
{
	for (uint64_t at = 1; at <= history->top; at++) {
		struct entry *e = &history->entry[at];

		e->sum = has_effect(e) ? program_step(e[-1].sum, number_in(e->command, "command")) : e[-1].sum;
		if (has_effect(e) && at <= history->answered)
			judge_once(e);
	}
	for (size_t i = 0; i < call_count; i++)
		if (calls[i]->history == history && has_type(calls[i]->reply, "apply_ok"))
			judge_result(calls[i]);
	for (const struct restored *r = restored; r < restored + restored_count; r++)
		if (r->history == history && r->at <= history->answered && r->sum != history->entry[r->at].sum)
			found("a snapshot has a wrong state", "of the program at %" PRIu64, r->at);
}
