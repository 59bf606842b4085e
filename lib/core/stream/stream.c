/* stream: see stream.h */
#include "lib/core/stream/stream.h"
#include "lib/core/kit/lower_bound.h"
#include "lib/core/kit/sort.h"

#include <assert.h>

bool stream_publish(struct stream *s, uint64_t value, uint64_t process, uint64_t operation)
{
	assert(operation);
	if (!MEMORY_RESERVE(s->memory, s->message, s->message_room, s->messages + 1))
		return false;
	s->message[s->messages++] = (struct stream_message){ .value = value, .process = process, .sent = operation };
	return true;
}

enum stream_result stream_place(struct stream_message *m, uint64_t position, uint64_t operation)
{
	assert(operation);
	assert(position <= STREAM_POSITION_MAX);
	if (!m->seen && operation != m->sent)
		m->seen = operation;
	if (!m->placed) {
		m->placed = operation;
		m->position = position;
	}
	return m->position == position ? STREAM_VALID : STREAM_DUPLICATE;
}

enum stream_result stream_move(struct stream *s, const struct stream_move *move)
{
	if (move->to < move->from)
		return STREAM_WENT_BACK;
	if (move->to == move->from)
		return STREAM_VALID;
	if (!MEMORY_RESERVE(s->memory, s->gap, s->gap_room, s->gaps + 1))
		return STREAM_NO_MEMORY;
	s->gap[s->gaps++] = *move;
	return STREAM_VALID;
}

const struct stream_message *stream_next(const struct stream *s, uint64_t position)
{
	size_t i = LOWER_BOUND(s->known, 0, s->known_count, position, position);

	return i < s->known_count ? &s->known[i] : nullptr;
}

/* Returns copies of the placed messages, sorted by a field and then by publication.  Returns nullptr without memory. */
static struct stream_message *sort_placed(struct stream *s, const uint64_t *first_field)
{
	struct stream_message *sorted;
	uint32_t *order;

	if (!MEMORY_NEW(s->memory, sorted, s->messages) || !MEMORY_NEW(s->memory, order, 2 * (size_t)s->messages))
		return nullptr;
	s->known_count = 0;
	for (uint32_t i = 0; i < s->messages; i++)
		if (s->message[i].placed)
			order[s->known_count++] = i;
	sort_by_key(first_field, sizeof(*s->message), order, order + s->messages, s->known_count);
	for (uint32_t i = 0; i < s->known_count; i++)
		sorted[i] = s->message[order[i]];
	memory_free(s->memory, order);
	return sorted;
}

static enum stream_result check_messages(const struct stream *s, struct stream_evidence *e)
{
	for (uint32_t i = 0; i < s->known_count; i++) {
		const struct stream_message *m = &s->known[i];

		*e = (struct stream_evidence){ .message = m };
		if (m->failed && m->seen)
			return STREAM_ABORTED_READ;
		if (i && m[-1].position == m->position) {
			e->earlier = m - 1;
			return STREAM_SHARED_POSITION;
		}
	}
	return STREAM_VALID;
}

static enum stream_result check_publishers(struct stream *s, struct stream_evidence *e)
{
	const struct stream_message *by_process = sort_placed(s, &s->message->process);

	if (!by_process)
		return STREAM_NO_MEMORY;
	for (uint32_t i = 1; i < s->known_count; i++) {
		*e = (struct stream_evidence){ .message = &by_process[i], .earlier = &by_process[i - 1] };
		if (e->earlier->process == e->message->process && e->earlier->position > e->message->position)
			return STREAM_REORDERED;
	}
	return STREAM_VALID;
}

static enum stream_result check_gaps(const struct stream *s, struct stream_evidence *e)
{
	for (uint32_t i = 0; i < s->gaps; i++) {
		*e = (struct stream_evidence){ .message = stream_next(s, s->gap[i].from), .gap = &s->gap[i] };
		if (e->message && e->message->position < e->gap->to)
			return e->message->seen ? STREAM_SKIPPED : STREAM_LOST;
	}
	return STREAM_VALID;
}

enum stream_result stream_check(struct stream *s, struct stream_evidence *e)
{
	enum stream_result result;

	assert(!s->known);
	*e = (struct stream_evidence){};
	if (!s->messages)
		return STREAM_VALID;
	s->known = sort_placed(s, &s->message->position);
	if (!s->known)
		return STREAM_NO_MEMORY;
	result = check_messages(s, e);
	if (result == STREAM_VALID)
		result = check_publishers(s, e);
	if (result == STREAM_VALID)
		result = check_gaps(s, e);
	return result;
}

const char *stream_anomaly(enum stream_result result)
{
	static const char *const name[] = {
		[STREAM_DUPLICATE] = "duplicate message",
		[STREAM_WENT_BACK] = "nonmonotonic poll",
		[STREAM_SHARED_POSITION] = "inconsistent offsets",
		[STREAM_REORDERED] = "nonmonotonic send",
		[STREAM_ABORTED_READ] = "aborted read",
		[STREAM_SKIPPED] = "poll skip",
		[STREAM_LOST] = "lost write",
	};

	assert(name[result]);
	return name[result];
}
