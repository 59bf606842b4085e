/* prefetch: see prefetch.h */
#include "lib/kv/redis/prefetch.h"
#include "lib/kv/redis/transaction.h"

/* All requests fit into a pipe, so sending them cannot block on a node that waits to send its replies. */
enum { KEY_BYTES_MAX = 16 << 10 };

static struct wire_text key_of(const struct prefetched_key *k)
{
	return (struct wire_text){ k->key.at, k->key.len };
}

static const struct prefetched_key *find_key(const struct prefetch *p, struct wire_text key)
{
	for (const struct prefetched_key *k = p->keys; k < p->keys + p->count; k++)
		if (wire_text_equal(key_of(k), key))
			return k;
	return NULL;
}

bool prefetch_add(struct prefetch *p, struct wire_text key)
{
	if (find_key(p, key))
		return true;
	if (p->count == PREFETCH_KEYS_MAX || p->key_bytes + key.len > KEY_BYTES_MAX)
		return false;
	buf_add(&p->keys[p->count++].key, key.p, key.len);
	p->key_bytes += key.len;
	return true;
}

bool prefetch_find(const struct prefetch *p, struct wire_text key, uint64_t *index)
{
	const struct prefetched_key *k = find_key(p, key);

	if (!k || !k->has_result)
		return false;
	*index = k->index;
	return true;
}

void prefetch_clear(struct prefetch *p)
{
	for (size_t i = 0; i < p->count; i++) {
		buf_release(&p->keys[i].key);
		p->keys[i] = (struct prefetched_key){ 0 };
	}
	p->count = p->key_bytes = 0;
}

/* Returns true if the line is the first reply to one of the reads. */
static bool handle_reply(struct prefetch *p, const struct wire_line *line)
{
	for (struct prefetched_key *k = p->keys; k < p->keys + p->count; k++) {
		if (!k->msg_id || !client_is_reply(line, k->msg_id))
			continue;
		k->msg_id = 0;
		if (client_is_ok(line, "read"))
			k->has_result = client_number(line, "index", &k->index);
		else
			k->has_result = client_is_error(line, WIRE_NO_KEY);
		return true;
	}
	return false;
}

static enum backend_outcome check_size(const struct prefetch *p, struct backend *b)
{
	struct request *r = backend_begin(b, "txn");

	for (const struct prefetched_key *k = p->keys; k < p->keys + p->count; k++)
		transaction_put_read(r, key_of(k));
	buf_putc(&r->members, ']');
	return backend_query(b);
}

static void read_indexes(struct prefetch *p, struct backend *b, uint64_t round_trip_ns)
{
	uint64_t now = monotonic_ns(), deadline_ns = now + b->timeout_ns / 2;
	uint64_t until_ns = now + b->client.patience_ns + round_trip_ns;
	struct wire_line line;
	size_t pending = 0;

	for (struct prefetched_key *k = p->keys; k < p->keys + p->count; k++) {
		backend_begin_read(b, key_of(k));
		k->msg_id = backend_send(b);
		if (!k->msg_id)
			return;
		pending++;
	}
	while (pending && client_await(&b->client, &line, until_ns, deadline_ns) == 1)
		pending -= handle_reply(p, &line);
}

void prefetch_run(struct prefetch *p, struct backend *b)
{
	uint64_t start_ns = monotonic_ns();

	if (check_size(p, b) == BACKEND_OK)
		read_indexes(p, b, monotonic_ns() - start_ns);
}
