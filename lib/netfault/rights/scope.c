/* scope: see scope.h. */
#include "lib/netfault/rights/scope.h"
#include "lib/base/err.h"

#include <assert.h>
#include <sodium.h>
#include <stdio.h>
#include <stdlib.h>

enum {
	HASHES_END = 1 + 2 * SCOPE_HASH_DIGITS,
	SENDER_BYTES_MAX = WIRE_NAME_BYTES_MAX - 17,    /* leaves room for the router's alias */
};

static struct scope_hash hash_of(struct wire_text text)
{
	unsigned char digest[crypto_generichash_BYTES];
	struct scope_hash hash;

	crypto_generichash(digest, sizeof(digest), (const unsigned char *)text.p, text.len, NULL, 0);
	sodium_bin2hex(hash.digits, sizeof(hash.digits), digest, SCOPE_HASH_DIGITS / 2);
	return hash;
}

void scope_init(struct scope *s, const char *client)
{
	*s = (struct scope){ .client_hash = hash_of(wire_text_of(client)) };
	s->prefix_len = (size_t)snprintf(s->prefix, sizeof(s->prefix), "@%s/", client);
}

void scope_release(struct scope *s)
{
	free(s->long_names);
}

static struct wire_text text_of(const struct scope_name *name)
{
	return (struct wire_text){ name->text, name->len };
}

static const struct scope_pair *find_long_name(const struct scope *s, struct wire_text private)
{
	for (size_t i = 0; i < s->added && i < SCOPE_LONG_NAMES_MAX; i++)
		if (wire_text_equal(text_of(&s->long_names[i].private), private))
			return &s->long_names[i];
	return NULL;
}

static void remember(struct scope *s, const struct scope_name *private, struct wire_text plain)
{
	size_t slot = s->added++ % SCOPE_LONG_NAMES_MAX;

	MUST_RESERVE(s->long_names, s->room, slot + 1);
	s->long_names[slot] = (struct scope_pair){ .private = *private, .plain.len = plain.len };
	memcpy(s->long_names[slot].plain.text, plain.p, plain.len);
}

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
	size_t len = s->prefix_len + name.len, len_max = use == SCOPE_SENDER ? SENDER_BYTES_MAX : WIRE_NAME_BYTES_MAX;
	struct scope_name shorter;

	assert(name.len <= WIRE_NAME_BYTES_MAX);
	memcpy(whole, s->prefix, sizeof(s->prefix));
	memcpy(whole + s->prefix_len, name.p, name.len);
	if (len <= len_max) {
		wire_put_string(out, whole, len);
		return;
	}
	shorter = shorten(s, (struct wire_text){ whole, len }, len_max);
	if (use != SCOPE_SESSION && !find_long_name(s, text_of(&shorter)))
		remember(s, &shorter, name);
	wire_put_string(out, shorter.text, shorter.len);
}

struct wire_text scope_plain(const struct scope *s, struct wire_text private)
{
	const struct scope_pair *pair;

	if (wire_text_starts(private, (struct wire_text){ s->prefix, s->prefix_len }))
		return (struct wire_text){ private.p + s->prefix_len, private.len - s->prefix_len };
	pair = find_long_name(s, private);
	return pair ? text_of(&pair->plain) : private;
}
