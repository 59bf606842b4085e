/* scope: see scope.h. */
#include "cmd/netfault/rights/scope.h"
#include "lib/base/err.h"

#include <assert.h>
#include <search.h>
#include <sodium.h>
#include <stdio.h>
#include <stdlib.h>

enum {
	HASHES_END = 1 + 2 * SCOPE_HASH_DIGITS,
	SENDER_BYTES_MAX = WIRE_NAME_BYTES_MAX - 17,    /* leaves room for the router's alias */
	PAIR_OVERHEAD_BYTES = 40,                       /* the tree's node, and malloc's headers */
};

static struct scope_hash hash_of(struct wire_text text)
{
	unsigned char digest[crypto_generichash_BYTES];
	struct scope_hash hash;

	crypto_generichash(digest, sizeof(digest), (const unsigned char *)text.p, text.len, nullptr, 0);
	sodium_bin2hex(hash.digits, sizeof(hash.digits), digest, SCOPE_HASH_DIGITS / 2);
	return hash;
}

void scope_init(struct scope *s, const char *client)
{
	*s = (struct scope){ .client_hash = hash_of(wire_text_of(client)) };
	s->prefix_len = (size_t)snprintf(s->prefix, sizeof(s->prefix), "@%s/", client);
}

/* --- The hashed names --- */

struct scope_pair {
	struct scope_name private, plain;       /* the first is the key */
	struct scope_recent *recent;
	struct linked_node link;
};

static struct wire_text text_of(const struct scope_name *name)
{
	return (struct wire_text){ name->text, name->len };
}

static struct scope_name name_of(struct wire_text text)
{
	struct scope_name name = { .len = text.len };

	memcpy(name.text, text.p, text.len);
	return name;
}

static int compare_names(const void *left, const void *right)
{
	const struct scope_name *a = left, *b = right;

	return a->len != b->len ? (int)a->len - (int)b->len : memcmp(a->text, b->text, a->len);
}

static struct scope_pair *find_long_name(const struct scope *s, const struct scope_name *private)
{
	struct scope_pair **found = tfind(private, &s->long_names, compare_names);

	return found ? *found : nullptr;
}

static void forget_beyond(struct scope *s, struct scope_recent *recent, size_t most)
{
	while (recent->count > most) {
		struct scope_pair *pair = LINKED_FIRST(&recent->names, struct scope_pair, link);

		linked_queue_remove(&recent->names, &pair->link);
		recent->count--;
		tdelete(pair, &s->long_names, compare_names);
		free(pair);
	}
}

/* A watcher stays one, whatever else it sends. */
static void remember(struct scope *s, const struct scope_name *private, struct wire_text plain, enum scope_use use)
{
	struct scope_pair *pair = find_long_name(s, private);

	if (pair) {
		linked_queue_remove(&pair->recent->names, &pair->link);
		pair->recent->count--;
	} else {
		pair = must_malloc(sizeof(*pair));
		*pair = (struct scope_pair){ .private = *private, .plain = name_of(plain), .recent = &s->others };
		if (!tsearch(pair, &s->long_names, compare_names))
			die(EXIT_SYSTEM, "out of memory");
	}
	if (use == SCOPE_WATCHER)
		pair->recent = &s->watchers;
	linked_queue_append(&pair->recent->names, &pair->link);
	pair->recent->count++;
	forget_beyond(s, &s->watchers, SCOPE_WATCHERS_MAX);
	forget_beyond(s, &s->others, SCOPE_LONG_NAMES_MAX);
}

void scope_release(struct scope *s)
{
	forget_beyond(s, &s->watchers, 0);
	forget_beyond(s, &s->others, 0);
}

size_t scope_bytes(const struct scope *s)
{
	return (s->watchers.count + s->others.count) * (sizeof(struct scope_pair) + PAIR_OVERHEAD_BYTES);
}

/* --- Mapping --- */

static struct scope_name shorten(const struct scope *s, struct wire_text name, size_t bytes)
{
	const char *end = name.p + name.len, *tail = end - (bytes - HASHES_END - 1);
	struct scope_name shorter;

	while (tail < end && (*tail & 0xc0) == 0x80)    /* inside a UTF-8 character */
		tail++;
	shorter.len = (size_t)snprintf(shorter.text, sizeof(shorter.text), "@%s%s~%.*s", s->client_hash.digits,
				       hash_of(name).digits, (int)(end - tail), tail);
	return shorter;
}

bool scope_owns(const struct scope *s, struct wire_text name)
{
	if (wire_text_starts(name, (struct wire_text){ s->prefix, s->prefix_len }))
		return true;
	return name.len > HASHES_END && *name.p == '@' && !memcmp(name.p + 1, s->client_hash.digits, SCOPE_HASH_DIGITS) &&
	       name.p[HASHES_END] == '~' && strspn(name.p + 1, "0123456789abcdef") == HASHES_END - 1;
}

void scope_put(struct scope *s, struct buf *out, struct wire_text name, enum scope_use use)
{
	char whole[sizeof(s->prefix) + WIRE_NAME_BYTES_MAX];
	size_t len = s->prefix_len + name.len;
	size_t len_max = use == SCOPE_SENDER || use == SCOPE_WATCHER ? SENDER_BYTES_MAX : WIRE_NAME_BYTES_MAX;
	struct scope_name shorter;

	assert(name.len <= WIRE_NAME_BYTES_MAX);
	memcpy(whole, s->prefix, sizeof(s->prefix));
	memcpy(whole + s->prefix_len, name.p, name.len);
	if (len <= len_max) {
		wire_put_string(out, whole, len);
		return;
	}
	shorter = shorten(s, (struct wire_text){ whole, len }, len_max);
	if (use != SCOPE_SESSION)
		remember(s, &shorter, name, use);
	wire_put_string(out, shorter.text, shorter.len);
}

struct wire_text scope_plain(const struct scope *s, struct wire_text private)
{
	const struct scope_pair *pair;
	struct scope_name name;

	if (wire_text_starts(private, (struct wire_text){ s->prefix, s->prefix_len }))
		return (struct wire_text){ private.p + s->prefix_len, private.len - s->prefix_len };
	if (!s->long_names || private.len > WIRE_NAME_BYTES_MAX)
		return private;
	name = name_of(private);
	pair = find_long_name(s, &name);
	return pair ? text_of(&pair->plain) : private;
}
