/* queue_senders: see queue_senders.h */
#include "lib/node/kit/queue_senders.h"

struct indexed_request {
	uint64_t position;
	struct trie_node *name;
};

static void drop_before(struct queue_senders *s, uint64_t position)
{
	struct indexed_request first;

	for (; s->requests.len; buf_drop(&s->requests, sizeof(first))) {
		memcpy(&first, s->requests.at, sizeof(first));
		if (first.position >= position)
			return;
		trie_drop(&s->names, &s->memory, first.name);
	}
	buf_release(&s->requests);
}

void queue_senders_trim(struct queue_senders *s, const struct queue *q)
{
	if (s->requests.len)
		drop_before(s, q->popped);
}

void queue_senders_release(struct queue_senders *s)
{
	drop_before(s, UINT64_MAX);
}

bool queue_senders_has(struct queue_senders *s, const struct queue *q, struct wire_text src)
{
	queue_senders_trim(s, q);
	for (struct waiting *w = queue_at(q, later(s->end, q->popped)); w; w = queue_next(q, w)) {
		struct indexed_request request = { queue_position(q, w), trie_hold(&s->names, &s->memory, waiting_origin(w).src) };

		buf_add(&s->requests, &request, sizeof(request));
	}
	s->end = queue_position(q, nullptr);
	return trie_find(&s->names, src);
}
