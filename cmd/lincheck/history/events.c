/* events: see events.h */
#include "cmd/lincheck/history/events.h"
#include "lib/base/cli/value.h"
#include "lib/core/kit/digits.h"
#include "lib/core/stream/stream.h"

bool events_parse_position(struct wire_text json, uint64_t *position)
{
	return digits_read(json.p, json.p + json.len, position) == json.p + json.len && *position <= STREAM_POSITION_MAX;
}

static bool parse_pair(struct wire_value pair, struct event *event)
{
	struct wire_value part[3];      /* a third element makes the pair invalid */

	if (value_elements(pair, part, 3) != 2)
		return false;
	event->value = part[1].json;
	return events_parse_position(part[0].json, &event->position);
}

bool events_walk(struct wire_walk *walk, const struct history *h, const struct history_call *poll)
{
	return poll->outcome == HISTORY_OK && wire_walk_init(walk, history_text(h, poll->answer));
}

bool events_next(struct wire_walk *walk, struct event *event)
{
	struct wire_value pair;

	return wire_walk_next(walk, &pair) && parse_pair(pair, event);
}

static bool is_poll_result(struct wire_text json)
{
	struct wire_value pair;
	struct wire_walk walk;
	struct event event;

	if (!wire_walk_init(&walk, json))
		return wire_text_is(json, "\"compacted\"");
	while (wire_walk_next(&walk, &pair))
		if (!parse_pair(pair, &event))
			return false;
	return true;
}

const char *events_problem(const struct history *h, const struct history_call *call, uint64_t *line)
{
	bool polls = history_call_is(h, call, "poll") || history_call_is(h, call, "final-poll");
	uint64_t position;

	*line = call->called;
	if (!polls && !history_call_is(h, call, "publish"))
		return "f must be publish, poll or final-poll for a stream";
	if (!polls && call->argument == LIN_MISSING)
		return "a publish has no value";
	if (polls && !events_parse_position(history_text(h, call->argument), &position))
		return "the value of a poll must be its first position, a whole number up to 2^63 - 2";
	if (call->outcome != HISTORY_OK)
		return nullptr;
	*line = call->returned;
	if (polls && !is_poll_result(history_text(h, call->answer)))
		return "the result of a poll must be a list of [position,value], or \"compacted\"";
	if (!polls && !events_parse_position(history_text(h, call->answer), &position))
		return "the result of a publish must be its position, a whole number up to 2^63 - 2";
	return nullptr;
}
