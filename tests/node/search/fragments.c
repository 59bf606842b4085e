/*
 * Messages that travel in fragments, as faultline-messages(7) describes them.
 *
 * The checks of messages between nodes read only their first fields, so only the head of each message is joined here.
 * The witnesses report each whole message that a node queues or joins, which shows whether one was changed on its way.
 */
#include "lib/base/err.h"
#include "tests/node/search/judge.h"

#include <stdlib.h>

enum { LANES = 4, HEAD_BYTES = 400 };

static struct stream {
	uint64_t id, next;              /* a fragment before `next` is a retransmission */
	struct buf head[LANES];
} streams[NODES][NODES];

static json_t *queued;                  /* has a field for the hash of each message, which includes its src and dest */

/* --- Heads --- */

static uint64_t number_after(const char *line, const char *name)
{
	const char *at = strstr(line, name);

	return at ? strtoull(at + strlen(name), nullptr, 10) : NEVER;
}

static void add_data(struct buf *head, const char *line)
{
	static const char written[] = "\"'\\`", meant[] = "'\"`\\";
	json_t *message = json_loads(line, 0, nullptr);

	if (!message)
		found("a fragment is no JSON", "%s", line);
	for (const char *p = string_of(field(field(message, "body"), "data")); *p; p++) {
		const char *exchanged = strchr(written, *p);

		buf_add(head, exchanged ? &meant[exchanged - written] : p, 1);
	}
	json_decref(message);
}

/* The last field may be cut off in the middle of a number. In a whole message it is one that no check reads. */
static const char *without_last_field(const struct buf *head)
{
	const char *comma = memrchr(head->at, ',', head->len);

	return text_of("%.*s", comma ? (int)(comma - head->at) : 0, head->at);
}

bool is_fragment(const char *line)
{
	return !strncmp(type_in(line), "fragment\"", strlen("fragment\""));
}

const char *fragments_head(const struct node *from, const struct node *to, const char *line)
{
	struct stream *s = &streams[from - world.node][to - world.node];
	uint64_t id = number_after(line, "\"stream\":"), seq = number_after(line, "\"seq\":");
	uint64_t lane = number_after(line, "\"lane\":"), offset = number_after(line, "\"offset\":");
	struct buf *head;

	if (lane >= LANES || (id == s->id && seq < s->next))
		return nullptr;
	world.fragment_ns = world.now_ns;
	s->id = id;
	s->next = seq + 1;
	head = &s->head[lane];
	if (!offset)
		head->len = 0;
	if (offset >= HEAD_BYTES || offset != head->len)
		return nullptr;
	add_data(head, line);
	if (head->len < HEAD_BYTES && head->len < number_after(line, "\"bytes\":"))
		return nullptr;
	return without_last_field(head);
}

/* --- Whole messages --- */

void fragments_note_queued(const char *hash)
{
	if (!queued)
		queued = json_object();
	json_object_set_new(queued, hash, json_true());
}

void fragments_judge_joined(const struct node *n, const char *hash)
{
	world.joined++;
	if (!field(queued, hash))
		found("fragments form a message that was never sent", "at %s", n->name);
}
