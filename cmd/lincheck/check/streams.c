/* streams: checks one key as an ordered stream, with the rules of lib/core/stream. */
#include "cmd/lincheck/check/inside.h"
#include "lib/base/stable_sort.h"
#include "cmd/lincheck/history/events.h"
#include "cmd/lincheck/report/streams.h"

#include <stdlib.h>
#include <string.h>

/* A published value, as canonical JSON, and the index of its message. */
struct published {
	struct wire_text value;
	uint32_t message;
};

/* The state of the check of one key.  Each step returns false to end the check. */
struct stream_case {
	struct check *check;
	const struct history *history;
	const struct history_call *call;
	uint32_t calls;
	struct memory memory;
	struct stream stream;
	struct published *published;    /* sorted by value */
	struct streams_finding finding;
	bool found;
	enum judge_lack lack;
};

static bool lack_memory(struct stream_case *s)
{
	s->lack = JUDGE_MEMORY;
	return false;
}

static bool report(struct stream_case *s, struct streams_finding finding)
{
	if (finding.rule == STREAM_NO_MEMORY)
		return lack_memory(s);
	s->finding = finding;
	s->found = true;
	return false;
}

static uint64_t position_of(const struct stream_case *s, uint32_t value)
{
	uint64_t position = 0;

	events_parse_position(history_text(s->history, value), &position);
	return position;
}

static int by_value(const void *left, const void *right)
{
	const struct published *a = left, *b = right;

	if (a->value.len != b->value.len)
		return a->value.len < b->value.len ? -1 : 1;
	return memcmp(a->value.p, b->value.p, a->value.len);
}

static bool check_format(struct stream_case *s)
{
	for (uint32_t i = 0; i < s->calls; i++) {
		uint64_t line;
		const char *problem = events_problem(s->history, &s->call[i], &line);

		if (problem) {
			judge_refuse(s->check, problem, line);
			return false;
		}
	}
	return true;
}

static bool add_publishes(struct stream_case *s)
{
	if (!MEMORY_NEW(&s->memory, s->published, s->calls))
		return lack_memory(s);
	for (uint32_t i = 0; i < s->calls; i++) {
		const struct history_call *call = &s->call[i];
		uint32_t index = s->stream.messages;

		if (!history_call_is(s->history, call, "publish"))
			continue;
		if (!stream_publish(&s->stream, call->argument, call->process, i + 1))
			return lack_memory(s);
		s->published[index] = (struct published){ history_text(s->history, call->argument), index };
		s->stream.message[index].failed = call->outcome == HISTORY_FAIL;
		if (call->outcome == HISTORY_OK)
			stream_place(&s->stream.message[index], position_of(s, call->answer), i + 1);
	}
	stable_sort(s->published, s->stream.messages, sizeof(*s->published), by_value);
	return true;
}

static bool check_unique(struct stream_case *s)
{
	for (uint32_t i = 1; i < s->stream.messages; i++) {
		const struct stream_message *m = &s->stream.message[s->published[i].message];

		if (!by_value(&s->published[i - 1], &s->published[i])) {
			judge_refuse(s->check, "the value was published before: a stream needs unique values",
				     s->call[m->sent - 1].called);
			return false;
		}
	}
	return true;
}

/* Returns the message with this value, if its publish started before the poll ended. */
static struct stream_message *find_message(const struct stream_case *s, struct wire_text value, uint64_t poll)
{
	const struct published wanted = { .value = value };
	const struct published *found = bsearch(&wanted, s->published, s->stream.messages, sizeof(wanted), by_value);
	struct stream_message *m = found ? &s->stream.message[found->message] : nullptr;

	return m && s->call[m->sent - 1].called < s->call[poll - 1].returned ? m : nullptr;
}

static bool add_event(struct stream_case *s, struct stream_move move, struct wire_text value)
{
	struct stream_message *m = find_message(s, value, move.operation);
	enum stream_result result = stream_move(&s->stream, &move);

	if (result != STREAM_VALID)
		return report(s, (struct streams_finding){ .rule = result, .move = move });
	if (!m)
		return report(s, (struct streams_finding){ .kind = STREAMS_GARBAGE, .move = move, .value = value });
	result = stream_place(m, move.to, move.operation);
	if (result != STREAM_VALID)
		return report(s, (struct streams_finding){ .rule = result, .move = move, .message = m });
	return true;
}

static bool add_polls(struct stream_case *s)
{
	for (uint32_t i = 0; i < s->calls; i++) {
		struct stream_move move = { .operation = i + 1 };
		struct wire_walk walk;
		struct event event;

		if (!events_walk(&walk, s->history, &s->call[i]))
			continue;
		for (move.from = position_of(s, s->call[i].argument); events_next(&walk, &event); move.from = move.to + 1) {
			move.to = event.position;
			if (!add_event(s, move, event.value))
				return false;
		}
	}
	return true;
}

static bool check_rules(struct stream_case *s)
{
	struct stream_evidence e;
	const enum stream_result result = stream_check(&s->stream, &e);
	struct streams_finding finding = { .rule = result, .message = e.message, .earlier = e.earlier };

	if (result == STREAM_VALID)
		return true;
	if (e.gap)
		finding.move = *e.gap;
	else if (e.message)
		finding.move.operation = result == STREAM_REORDERED ? e.message->sent : e.message->placed;
	return report(s, finding);
}

/* Returns the history line from which the position of a message is known. */
static uint64_t known_since(const struct stream_case *s, const struct stream_message *m)
{
	return s->call[m->placed - 1].returned;
}

/* A final poll may be empty only if no message from its position on was known when it started. */
static bool check_ends(struct stream_case *s)
{
	uint64_t *earliest;             /* by known message: the minimum of known_since from that message on */
	uint64_t line = UINT64_MAX;

	if (!MEMORY_NEW(&s->memory, earliest, s->stream.known_count))
		return lack_memory(s);
	for (uint32_t i = s->stream.known_count; i > 0; i--) {
		if (known_since(s, &s->stream.known[i - 1]) < line)
			line = known_since(s, &s->stream.known[i - 1]);
		earliest[i - 1] = line;
	}
	for (uint32_t i = 0; i < s->calls; i++) {
		const struct history_call *poll = &s->call[i];
		const struct stream_message *m;

		if (!history_call_is(s->history, poll, "final-poll") || !wire_text_is(history_text(s->history, poll->answer), "[]"))
			continue;
		m = stream_next(&s->stream, position_of(s, poll->argument));
		if (!m || earliest[m - s->stream.known] > poll->called)
			continue;
		while (known_since(s, m) > poll->called)
			m++;
		return report(s, (struct streams_finding){ .kind = STREAMS_STALLED, .message = m, .move.operation = i + 1 });
	}
	return true;
}

/* The order of a stream consists of the publishes that are known to have taken effect. */
static enum judge_lack keep_order(struct stream_case *s, uint32_t turn)
{
	uint32_t *order;

	if (!MEMORY_NEW(&s->memory, order, s->stream.known_count))
		return JUDGE_MEMORY;
	for (uint32_t i = 0; i < s->stream.known_count; i++)
		order[i] = (uint32_t)s->stream.known[i].sent - 1;
	return judge_keep_order(s->check, turn, order, s->stream.known_count);
}

static void keep_finding(const struct stream_case *s, uint32_t key, struct judge_contradiction *wrong)
{
	uint32_t member[STREAMS_MEMBERS_MAX], bytes;
	struct buf why = {};

	*wrong = (struct judge_contradiction){ .key = key, .member = member };
	streams_explain(&why, s->history, &s->finding, wrong);
	buf_putc(&why, '\0');
	bytes = (uint32_t)why.len;
	wrong->member = JUDGE_KEEP(s->check, member, wrong->members);
	wrong->why = JUDGE_KEEP(s->check, why.at, bytes);
	if (!wrong->why)
		wrong->members = 0;
	buf_release(&why);
}

enum judge_lack judge_stream(struct check *c, uint32_t turn, struct judge_contradiction *wrong)
{
	struct stream_case s = { .check = c, .history = c->history, .stream.memory = &s.memory };
	bool valid;

	if (!judge_share(c, &s.memory.max))
		return JUDGE_MEMORY;
	s.call = history_calls(c->history, c->turn[turn], &s.calls);
	valid = check_format(&s) && add_publishes(&s) && check_unique(&s) && add_polls(&s) && check_rules(&s) &&
		check_ends(&s);
	if (valid && c->options->want_order)
		s.lack = keep_order(&s, turn);
	if (s.found)
		keep_finding(&s, c->turn[turn], wrong);
	judge_count(c, s.calls, 0, s.memory.peak, true);
	memory_release(&s.memory);
	return s.lack;
}
