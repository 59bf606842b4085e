/* watch_table: see watch_table.h */
#include "lib/node/requests/watch_table.h"
#include "lib/base/clock.h"
#include "lib/base/err.h"
#include "lib/core/kit/heap.h"
#include "lib/node/keys/shares.h"

#include <stdlib.h>

struct watch_id {
	struct watch *watch;
	struct trie_node node;
};

struct watch_expiry {
	uint64_t ends_ns;
	struct watch *watch;
};

/* Halves an array that is three quarters empty, so that a heap's room follows its count. */
static void *shrink(void *array, size_t *room, size_t count, size_t size)
{
	if (count >= *room / 4)
		return array;
	*room /= 2;
	return must_realloc(array, *room * size);
}

/* --- Clients --- */

/* The larger of the client's two fractions, times both limits. */
static uint64_t share_of(const struct watch_table *table, const struct watch_client *client)
{
	return later((uint64_t)client->count * table->bytes_max, (uint64_t)client->bytes * table->count_max);
}

static bool has_larger_share(const void *table, const void *a, const void *b)
{
	return share_of(table, *(struct watch_client *const *)a) > share_of(table, *(struct watch_client *const *)b);
}

static void client_moved(const void *item, size_t place)
{
	(*(struct watch_client *const *)item)->place = place;
}

static const struct heap_order by_share = { sizeof(struct watch_client *), has_larger_share, client_moved };

static void join_client(struct watch_table *table, struct watch *w, struct wire_text src)
{
	uint64_t id = client_id_of(src);
	struct trie_node *node = trie_hold(&table->clients, &table->client_memory, (struct wire_text){ (const char *)&id, sizeof(id) });
	struct watch_client *client = TRIE_ITEM(node, struct watch_client);

	if (!client->count++) {
		MUST_RESERVE(table->by_share, table->client_room, table->client_count + 1);
		client->place = table->client_count++;
	}
	client->bytes += w->bytes;
	heap_put(&by_share, table, table->by_share, table->client_count, client->place, &client);
	linked_queue_append(&client->by_age, &w->by_age);
	w->client = client;
}

static void leave_client(struct watch_table *table, struct watch *w)
{
	struct watch_client *client = w->client;

	linked_queue_remove(&client->by_age, &w->by_age);
	client->bytes -= w->bytes;
	if (--client->count) {
		heap_put(&by_share, table, table->by_share, table->client_count, client->place, &client);
	} else {
		heap_remove(&by_share, table, table->by_share, table->client_count--, client->place);
		table->by_share = shrink(table->by_share, &table->client_room, table->client_count, by_share.size);
		memset(client, 0, offsetof(struct watch_client, node));
	}
	trie_drop(&table->clients, &table->client_memory, &client->node);
}

struct watch *watch_table_excess(const struct watch_table *table, const struct watch *newest)
{
	const struct watch_client *payer;

	if (table->count <= table->count_max && watch_table_bytes(table) <= table->bytes_max)
		return nullptr;
	payer = share_of(table, table->by_share[0]) > share_of(table, newest->client) ? table->by_share[0] : newest->client;
	return LINKED_FIRST(&payer->by_age, struct watch, by_age);
}

/* --- Expiry --- */

static bool ends_earlier(const void *context, const void *a, const void *b)
{
	(void)context;
	return ((const struct watch_expiry *)a)->ends_ns < ((const struct watch_expiry *)b)->ends_ns;
}

static void expiry_moved(const void *item, size_t place)
{
	((const struct watch_expiry *)item)->watch->expiry_place = (uint32_t)place;
}

static const struct heap_order by_end = { sizeof(struct watch_expiry), ends_earlier, expiry_moved };

void watch_table_expire_at(struct watch_table *table, struct watch *w, uint64_t ends_ns)
{
	if (!w->has_for) {
		MUST_RESERVE(table->expiry, table->expiry_room, table->expiries + 1);
		w->expiry_place = (uint32_t)table->expiries++;
		w->has_for = true;
	}
	heap_put(&by_end, nullptr, table->expiry, table->expiries, w->expiry_place, &(struct watch_expiry){ ends_ns, w });
}

static void remove_expiry(struct watch_table *table, struct watch *w)
{
	heap_remove(&by_end, nullptr, table->expiry, table->expiries--, w->expiry_place);
	table->expiry = shrink(table->expiry, &table->expiry_room, table->expiries, by_end.size);
}

struct watch *watch_table_expired(const struct watch_table *table, uint64_t now_ns)
{
	return table->expiries && table->expiry[0].ends_ns <= now_ns ? table->expiry[0].watch : nullptr;
}

/* --- Ids: one byte with the length of the sender, the sender, and the msg_id --- */

static struct wire_text put_id(struct buf *b, struct wire_text src, struct wire_text msg_id)
{
	assert(src.len <= WIRE_NAME_BYTES_MAX);
	buf_putc(b, (char)src.len);
	buf_add(b, src.p, src.len);
	if (msg_id.p)
		buf_add(b, msg_id.p, msg_id.len);
	return (struct wire_text){ b->at, b->len };
}

struct origin watch_origin(const struct watch *w)
{
	struct wire_text id = trie_text(w->id);
	size_t src_len = (unsigned char)*id.p;

	return (struct origin){
		.src = { id.p + 1, src_len }, .msg_id = { id.p + 1 + src_len, id.len - 1 - src_len }, .admin = true,
	};
}

struct watch *watch_table_find(const struct watch_table *table, struct wire_text src, struct wire_text msg_id)
{
	struct buf b = {};
	struct wire_text id = put_id(&b, src, msg_id);
	struct trie_node *node = msg_id.p ? trie_find(&table->ids, id) : trie_find_any(&table->ids, id);

	buf_release(&b);
	return node ? TRIE_ITEM(node, struct watch_id)->watch : nullptr;
}

/* --- Watches --- */

static size_t watch_size(size_t terms)
{
	return sizeof(struct watch) + terms * sizeof(struct watch_term);
}

struct watch *watch_table_add(struct watch_table *table, const struct origin *from, const struct kv_filter *filter)
{
	size_t terms = watch_index_count_terms(filter), bytes = trie_block_bytes(watch_size(terms));
	struct watch *w = must_calloc(1, watch_size(terms));
	struct buf id = {};

	table->count++;
	table->watch_bytes += bytes;
	w->state = WATCH_PAUSED;
	w->terms = (uint16_t)terms;
	w->id = trie_hold(&table->ids, &table->id_memory, put_id(&id, from->src, from->msg_id));
	assert(w->id->references == 1);
	TRIE_ITEM(w->id, struct watch_id)->watch = w;
	bytes += trie_block_bytes(sizeof(struct watch_id) + id.len) + watch_index_add(&table->index, filter, w->term);
	w->bytes = (uint32_t)bytes;
	join_client(table, w, from->src);
	buf_release(&id);
	return w;
}

void watch_table_remove(struct watch_table *table, struct watch *w)
{
	watch_table_set_state(table, w, WATCH_PAUSED);
	if (w->has_for)
		remove_expiry(table, w);
	leave_client(table, w);
	watch_index_remove(&table->index, w->term, w->terms);
	TRIE_ITEM(w->id, struct watch_id)->watch = nullptr;
	trie_drop(&table->ids, &table->id_memory, w->id);
	table->watch_bytes -= trie_block_bytes(watch_size(w->terms));
	table->count--;
	free(w);
}

/* A watch that is behind already moves to the end of its client's queue.  The client keeps its place. */
void watch_table_set_state(struct watch_table *table, struct watch *w, enum watch_state state)
{
	struct watch_client *client = w->client;
	bool was_lagging = client->behind.first;

	if (w->state == WATCH_CURRENT) {
		watch_index_unlink(w->term, w->terms);
		table->current--;
	} else if (w->state == WATCH_BEHIND) {
		linked_queue_remove(&client->behind, &w->behind);
	}
	w->state = state;
	if (state == WATCH_CURRENT) {
		watch_index_link(w->term, w->terms, WATCH_LIST_CURRENT);
		table->current++;
	} else if (state == WATCH_BEHIND) {
		linked_queue_append(&client->behind, &w->behind);
	}
	if (!was_lagging && client->behind.first)
		linked_queue_append(&table->lagging, &client->lagging);
	else if (was_lagging && !client->behind.first)
		linked_queue_remove(&table->lagging, &client->lagging);
}

void watch_table_each(struct watch_table *table, void (*visit)(struct watch_table *, struct watch *))
{
	struct watch *w;

	for (size_t i = 0; i < table->client_count; i++)
		LINKED_EACH(w, &table->by_share[i]->by_age, by_age)
			visit(table, w);
}

/* --- The table --- */

void watch_table_init(struct watch_table *table, size_t count_max, size_t bytes_max)
{
	*table = (struct watch_table){
		.count_max = count_max, .bytes_max = bytes_max,
		.id_memory.node_offset = offsetof(struct watch_id, node),
		.client_memory.node_offset = offsetof(struct watch_client, node),
	};
	watch_index_init(&table->index);
}

void watch_table_release(struct watch_table *table)
{
	while (table->count)
		watch_table_remove(table, LINKED_FIRST(&table->by_share[0]->by_age, struct watch, by_age));
	watch_index_release(&table->index);
	free(table->expiry);
	free(table->by_share);
}

/* The arrays count by their items, so that the growth of an array does not end many watches at once. */
size_t watch_table_bytes(const struct watch_table *table)
{
	return table->watch_bytes + table->id_memory.bytes + table->client_memory.bytes + watch_index_bytes(&table->index) +
	       table->expiries * by_end.size + table->client_count * by_share.size;
}
