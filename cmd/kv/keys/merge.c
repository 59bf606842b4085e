/* merge: see merge.h */
#include "cmd/kv/keys/merge.h"
#include "lib/base/json/canon.h"
#include "cmd/kv/keys/data.h"
#include "cmd/kv/keys/pipeline.h"

/* The first page is short, because the size of the values is not known yet. */
enum { FIRST_PAGE_KEYS = 50, PAGE_BYTES = 256 << 10, ALL_PAGES_BYTES = 2 << 20 };

struct item {
	struct wire_text pair;
	struct wire_value half[2];
};

struct page {
	struct buf text;
	struct item *item;
	size_t count, room, position;
};

/* The pages of one shard. */
struct stream {
	const struct shard *shard;
	struct page current, next;
	enum { NEXT_LISTING, NEXT_LOCATING, NEXT_READY, NEXT_NONE } state;
	struct buf after;               /* the last key that the group has sent */
	uint64_t limit;
	bool has_more;
};

struct merge {
	struct command *command;
	struct pipeline *pipeline;
	const char *prefix;
	struct shards shards;
	struct stream *stream;          /* one per shard */
	struct stream *awaited[PIPELINE_MAX];   /* of each request in flight */
	uint64_t sent, received;
	struct buf last;                /* the last key that was visited */
	struct buf obstacle;            /* why this pass cannot continue, or empty */
	uint64_t deadline_ns;           /* 0: a key was visited since the last obstacle */
};

static void set_text(struct buf *b, struct wire_text text)
{
	b->len = 0;
	buf_add(b, text.p, text.len);
}

/* --- Replies --- */

static void send_for(struct merge *m, struct stream *s, struct request r)
{
	m->awaited[m->sent++ % PIPELINE_MAX] = s;
	pipeline_send(m->pipeline, r);
}

static bool parse_items(struct page *page)
{
	struct wire_walk walk;

	page->count = page->position = 0;
	if (!wire_walk_init(&walk, (struct wire_text){ page->text.at, page->text.len }))
		return false;
	while (!wire_walk_ended(&walk)) {
		struct item *item;

		MUST_RESERVE(page->item, page->room, page->count + 1);
		item = &page->item[page->count++];
		if (wire_walk_tuple(&walk, &item->pair, item->half, 2) != 2)
			return false;
	}
	return true;
}

static void request_owners(struct merge *m, struct stream *s)
{
	struct request r = { .type = "shards", .is_one_line = true };
	struct buf *keys = request_field(&r, "keys");

	for (size_t i = 0; i < s->next.count; i++) {
		struct wire_text key = s->next.item[i].half[0].json;

		buf_putc(keys, i ? ',' : '[');
		buf_add(keys, key.p, key.len);
	}
	buf_putc(keys, ']');
	s->state = NEXT_LOCATING;
	send_for(m, s, r);
}

static void receive_page(struct merge *m, struct stream *s, const struct wire_line *reply)
{
	struct page *page = &s->next;
	struct wire_value field[2];

	data_require_sizes(m->command, reply);
	wire_line_body(WIRE_NAMES("items", "more"), reply, field);
	set_text(&page->text, field[0].json);
	s->has_more = wire_true(&field[1]);
	if (!field[0].kind || !parse_items(page) || (s->has_more && !page->count))
		command_strange(m->command, reply);
	if (!page->count) {
		s->state = NEXT_NONE;
		return;
	}
	set_text(&s->after, page->item[page->count - 1].half[0].json);
	s->limit = 1 + earlier(PAGE_BYTES, ALL_PAGES_BYTES / m->shards.count) * page->count / page->text.len;
	request_owners(m, s);
}

static void receive_owners(struct merge *m, struct stream *s, const struct wire_line *reply)
{
	struct wire_walk owners = data_array(m->command, reply, "owners");
	struct page *page = &s->next;
	struct wire_value owner;
	uint64_t number;
	size_t kept = 0;

	if (!client_number(reply, "version", &number) || number != m->shards.version) {
		buf_puts(&m->obstacle, "the router's groups keep changing");
		return;
	}
	for (size_t i = 0; i < page->count; i++) {
		if (!wire_walk_next(&owners, &owner))
			command_strange(m->command, reply);
		if (wire_u64(&owner, &number) && number == (uint64_t)(s - m->stream))
			page->item[kept++] = page->item[i];
	}
	page->count = kept;
	s->state = NEXT_READY;
}

static void receive(struct merge *m)
{
	struct stream *s = m->awaited[m->received++ % PIPELINE_MAX];
	const struct wire_line *reply = pipeline_receive(m->pipeline);

	if (!reply && s->state == NEXT_LISTING)
		die(EXIT_SYSTEM, "%s is incomplete: no reply from group '%s' within %s", m->command->name, s->shard->group,
		    m->command->timeout);
	if (!reply)
		command_no_answer(m->command);
	if (m->obstacle.len)
		return;
	if (shards_is_unavailable(reply))
		shards_explain(&m->obstacle, s->shard->group, reply);
	else if (s->state == NEXT_LISTING)
		receive_page(m, s, command_require(m->command, reply, "list"));
	else
		receive_owners(m, s, command_require(m->command, reply, "shards"));
}

/* --- Streams --- */

static void request_page(struct merge *m, struct stream *s)
{
	struct request r = { .type = "list", .to = s->shard->group, .is_final = shards_is_unavailable };

	while (pipeline_full(m->pipeline))
		receive(m);
	request_string(&r, "prefix", m->prefix);
	if (s->after.len)
		request_json(&r, "after", (struct wire_text){ s->after.at, s->after.len });
	request_number(&r, "limit", s->limit);
	request_flag(&r, "stale", m->command->stale);
	request_flag(&r, "sizes", m->command->keys);
	request_json(&r, "needs", s->shard->needs);
	s->state = NEXT_LISTING;
	send_for(m, s, r);
}

static void turn_page(struct merge *m, struct stream *s)
{
	struct page finished = s->current;

	s->current = s->next;
	s->next = finished;
	s->state = NEXT_NONE;
	buf_clear(&s->next.text, 2 * (size_t)PAGE_BYTES);
	if (s->has_more)
		request_page(m, s);
}

/* Returns the stream's next item, or nullptr at its end or after an obstacle. */
static const struct item *peek(struct merge *m, struct stream *s)
{
	while (s->current.position == s->current.count) {
		if (s->state == NEXT_NONE || m->obstacle.len)
			return nullptr;
		if (s->state == NEXT_READY)
			turn_page(m, s);
		else
			receive(m);
	}
	return &s->current.item[s->current.position];
}

/* The same for the least item of all streams, which it consumes. */
static const struct item *pop_least(struct merge *m)
{
	const struct item *least = nullptr;
	struct stream *source = nullptr;

	for (struct stream *s = m->stream; s < m->stream + m->shards.count; s++) {
		const struct item *item = peek(m, s);

		if (item && (!least || canon_order(item->half[0].json, least->half[0].json) < 0)) {
			least = item;
			source = s;
		}
	}
	if (!least || m->obstacle.len)
		return nullptr;
	source->current.position++;
	return least;
}

static void open_streams(struct merge *m)
{
	m->obstacle.len = 0;
	m->stream = must_calloc(m->shards.count, sizeof(*m->stream));
	for (size_t i = 0; i < m->shards.count; i++) {
		m->stream[i] = (struct stream){ .shard = &m->shards.shard[i], .limit = FIRST_PAGE_KEYS };
		buf_add(&m->stream[i].after, m->last.at, m->last.len);
		request_page(m, &m->stream[i]);
	}
}

static void close_streams(struct merge *m)
{
	while (!pipeline_empty(m->pipeline))
		receive(m);
	for (struct stream *s = m->stream; s < m->stream + m->shards.count; s++) {
		buf_release(&s->current.text);
		buf_release(&s->next.text);
		buf_release(&s->after);
		free(s->current.item);
		free(s->next.item);
	}
	free(m->stream);
}

/* --- Passes --- */

/* Returns false if an obstacle has ended the pass. */
static bool run_pass(struct merge *m, merge_visit *visit, void *context)
{
	const struct item *item;

	open_streams(m);
	while ((item = pop_least(m))) {
		visit(context, item->pair, item->half);
		set_text(&m->last, item->half[0].json);
		m->deadline_ns = 0;
	}
	close_streams(m);
	return !m->obstacle.len;
}

static void await_new_shards(struct merge *m)
{
	const struct command *c = m->command;

	if (!m->deadline_ns)
		m->deadline_ns = monotonic_ns() + c->timeout_ns;
	link_sleep_until(monotonic_ns() + SHARDS_PAUSE_NS);
	if (monotonic_ns() >= m->deadline_ns || !shards_fetch(&m->shards, c))
		die(EXIT_SYSTEM, "%s is incomplete after waiting %s: %.*s", c->name, c->timeout, (int)m->obstacle.len, m->obstacle.at);
}

bool merge_list(const struct command *c, const char *prefix, merge_visit *visit, void *context)
{
	struct merge m = { .prefix = prefix };
	bool is_router = shards_fetch(&m.shards, c);

	if (is_router) {
		m.command = shards_open_command(c, nullptr);
		m.pipeline = pipeline_new(m.command);
		while (!run_pass(&m, visit, context))
			await_new_shards(&m);
		pipeline_free(m.pipeline);
		shards_close_command(m.command);
	}
	shards_release(&m.shards);
	buf_release(&m.last);
	buf_release(&m.obstacle);
	return is_router;
}
