/* fault_spans: see fault_spans.h. */
#include "cmd/spacetime/fault_spans.h"
#include "lib/base/err.h"
#include "cmd/spacetime/inside.h"

static void append(struct spacetime *s, struct span_list *list, size_t span)
{
	if (!MEMORY_RESERVE(&s->memory, list->span, list->room, list->count + 1))
		die_of_memory(list->count * sizeof span);
	list->span[list->count++] = span;
}

static struct span_list *list_of_id(struct spacetime *s, uint64_t id)
{
	struct fault_spans *f = &s->fault_spans;
	uint32_t count = f->ids.count, number = numbering_add(&f->ids, &s->memory, id);

	if (number == INDEX_NONE || !MEMORY_RESERVE(&s->memory, f->of_id, f->id_room, number + 1))
		die_of_memory(count * sizeof *f->of_id);
	if (number == count)
		f->of_id[number] = (struct span_list){};
	return &f->of_id[number];
}

static struct span_list *list_of_kind(struct spacetime *s, const struct lane *lane, unsigned kind)
{
	struct fault_spans *f = &s->fault_spans;

	switch (kind) {
	case SPAN_PAUSE:
		return &f->of_lane[lane - s->lane].pause;
	case SPAN_SKEW:
		return &f->of_lane[lane - s->lane].skew;
	case SPAN_DISK:
		return &f->of_lane[lane - s->lane].disk;
	default:
		return &f->network;
	}
}

void fault_spans_add(struct spacetime *s)
{
	size_t latest = s->spans - 1;
	const struct span *span = &s->span[latest];

	append(s, &s->fault_spans.all, latest);
	append(s, list_of_kind(s, span->lane, span->kind), latest);
	if (span->id)
		append(s, list_of_id(s, span->id), latest);
}

static void end_list(struct spacetime *s, struct span_list *list, uint64_t at)
{
	for (uint32_t i = 0; i < list->count; i++) {
		struct span *span = &s->span[list->span[i]];

		if (span->to == UINT64_MAX) {
			span->to = at;
			append(s, &s->fault_spans.ended, list->span[i]);
		}
	}
	list->count = 0;
}

void fault_spans_end_all(struct spacetime *s, uint64_t at)
{
	end_list(s, &s->fault_spans.all, at);
}

void fault_spans_heal(struct spacetime *s, uint64_t id, uint64_t at)
{
	end_list(s, id ? list_of_id(s, id) : &s->fault_spans.network, at);
}

void fault_spans_end_on_lane(struct spacetime *s, const struct lane *lane, unsigned kind, uint64_t at)
{
	end_list(s, list_of_kind(s, lane, kind), at);
}
